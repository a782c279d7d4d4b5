#include "cluster/members/member_lines.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <optional>

#include "base/text.hpp"
#include "cluster/members/server_line.hpp"

namespace troupe::members {

namespace {

using zab::member;

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view blanks = " \t\r";
  const auto first = text.find_first_not_of(blanks);
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

template <class Number>
std::optional<Number> number_in(std::string_view text) {
  Number value{};
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (failed != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

using second_port = int (*)(std::uint16_t first);

int same_port(std::uint16_t first) { return first; }

/// As 3888 is to 2888.
int made_up_port(std::uint16_t first) {
  constexpr int apart = 1000;
  return first + apart <= UINT16_MAX ? first + apart : first - apart;
}

std::string line_of(const member& m, second_port second) {
  const bool is_given = m.election_port != 0 && m.election_port != m.address.port;
  const auto port = std::to_string(is_given ? m.election_port : second(m.address.port));
  auto line = "server." + std::to_string(m.id) + "=" + m.address.text() + ":" + port +
              (m.observer ? ":observer" : ":participant");
  if (m.clients.port != 0) line += ";" + m.clients.text();
  return line;
}

/// Reads one line after the other; the first error stays.
class reader {
 public:
  void take(std::string_view line) {
    line = trimmed(line);
    if (line.empty() || line.front() == '#' || !error_.empty()) return;
    const auto equals = line.find('=');
    const auto key = trimmed(line.substr(0, equals));
    const auto value = equals == line.npos ? std::string_view{} : trimmed(line.substr(equals + 1));
    if (key == "version") return take_version(line, value);
    if (const auto id = number_in<std::uint32_t>(key))
      return take_server(line, *id, std::string(value));  // as in ZooKeeper's manual
    const auto dot = key.find('.');
    const auto kind = key.substr(0, dot);
    const auto number = dot == key.npos ? std::nullopt : number_in<std::uint32_t>(key.substr(dot + 1));
    if (!number || equals == line.npos)
      return fail(line, "does not have the form server.N=HOST:PORT:PORT[:ROLE][;CLIENTPORT]");
    if (kind == "server") return take_server(line, *number, std::string(value));
    if (kind == "weight") return take_weight(line, *number, value);
    if (kind == "group") return take_group(line, *number, value);
    fail(line, "is not a server, weight or group line");
  }

  parsed finish() {
    for (auto& [id, weight] : weights_) {
      auto known = members_.find(id);
      if (known == members_.end()) return {{}, 0, "weight." + std::to_string(id) + ": there is no such server"};
      known->second.weight = weight;
    }
    for (auto& [id, group] : groups_) {
      auto known = members_.find(id);
      if (known == members_.end())
        return {{}, 0, "group." + std::to_string(group) + ": there is no server " + std::to_string(id)};
      known->second.group = group;
    }
    parsed out{{}, version_, error_};
    for (auto& [id, one] : members_) {
      const bool has_group = groups_.empty() || one.group != 0 || one.observer;
      if (!has_group && out.error.empty()) out.error = "server." + std::to_string(id) + " belongs to no group";
      out.members.push_back(one);
    }
    return out;
  }

 private:
  void fail(std::string_view line, const std::string& what) { error_ = "'" + std::string(line) + "' " + what; }

  void take_version(std::string_view line, std::string_view value) {
    const auto [end, failed] = std::from_chars(value.data(), value.data() + value.size(), version_, 16);
    if (failed != std::errc{} || end != value.data() + value.size()) fail(line, "has no hexadecimal number");
  }

  void take_server(std::string_view line, std::uint32_t id, const std::string& value) {
    if (id == 0) id = node_of_server_zero;
    if (id > 255) return fail(line, "has an id that is not 0 to 255");
    const auto server = parse_server_line(value);
    if (!server) return fail(line, "does not have the form server.N=HOST:PORT:PORT[:ROLE][;CLIENTPORT]");
    member one;
    one.id = static_cast<node_id>(id);
    one.observer = server->observer;
    one.address = server->address;
    const auto second = server->election_port;
    if (second != one.address.port && second != made_up_port(one.address.port)) one.election_port = second;
    if (server->client_port != 0) one.clients = {server->client_host.value_or("0.0.0.0"), server->client_port};
    if (!members_.emplace(one.id, one).second) fail(line, "repeats an id");
  }

  void take_weight(std::string_view line, std::uint32_t id, std::string_view value) {
    if (id == 0) id = node_of_server_zero;
    const auto weight = number_in<std::uint32_t>(value);
    if (!weight || *weight > most_weight || id > 255) return fail(line, "has a weight that is not 0 to 1000");
    weights_[static_cast<node_id>(id)] = *weight;
  }

  void take_group(std::string_view line, std::uint32_t group, std::string_view value) {
    if (group == 0) return fail(line, "has no number above 0");
    while (!value.empty()) {
      const auto colon = std::min(value.find(':'), value.size());
      const auto id = number_in<node_id>(value.substr(0, colon));
      if (!id) return fail(line, "does not list ids, as in group.1=1:2:3");
      if (!groups_.emplace(*id == 0 ? node_of_server_zero : *id, group).second)
        return fail(line, "has a server that is in another group");
      value.remove_prefix(std::min(colon + 1, value.size()));
    }
  }

  static constexpr std::uint32_t most_weight = 1000;
  std::map<node_id, member> members_;
  std::map<node_id, std::uint32_t> weights_;
  std::map<node_id, std::uint32_t> groups_;
  std::int64_t version_ = 0;
  std::string error_;
};

std::string lines_of(const std::vector<member>& list, second_port second) {
  std::map<node_id, const member*> by_id;
  for (auto& m : list)
    if (!m.leaving) by_id[m.id] = &m;
  std::string servers;
  std::string weights;
  std::map<std::uint32_t, std::string> groups;
  for (auto& [id, m] : by_id) {
    append_item(servers, "\n", line_of(*m, second));
    if (m->weight != 1) weights += "\nweight." + std::to_string(id) + "=" + std::to_string(m->weight);
    if (m->group == 0) continue;
    auto& ids = groups[m->group];
    append_item(ids, ":", std::to_string(id));
  }
  for (auto& [number, ids] : groups) servers += "\ngroup." + std::to_string(number) + "=" + ids;
  return servers + weights;
}

std::string with_version(const std::vector<member>& list, std::int64_t version, second_port second) {
  std::array<char, 16> digits{};
  const auto end = std::to_chars(digits.begin(), digits.end(), static_cast<std::uint64_t>(version), 16).ptr;
  return lines_of(list, second) + "\nversion=" + std::string(digits.begin(), end);
}

}  // namespace

std::string to_lines(const std::vector<member>& list) { return lines_of(list, same_port); }
std::string to_text(const zab::membership& all) { return with_version(all.members, all.version, same_port); }
std::string to_config(const zab::membership& all) {
  return with_version(all.members, all.version == 0 ? initial_config_version : all.version, made_up_port);
}

zab::membership with_listed_ports(zab::membership all, const std::vector<member>& listed) {
  if (all.version != 0 && !all.moved) return all;
  for (auto& one : all.members) {
    const auto entry = std::find_if(listed.begin(), listed.end(), [&](const member& m) { return m.id == one.id; });
    if (entry == listed.end()) continue;
    one.election_port = entry->election_port;
    one.clients = entry->clients;
  }
  return all;
}

parsed parse_lines(std::string_view text) {
  reader lines;
  while (!text.empty()) {
    const auto end = std::min(text.find_first_of("\n,"), text.size());
    lines.take(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines.finish();
}

}  // namespace troupe::members
