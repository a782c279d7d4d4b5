#include "tools/deployment/directory/members_text.hpp"

#include <algorithm>
#include <format>
#include <iterator>
#include <ranges>
#include <set>
#include <sstream>

#include "base/printable.hpp"
#include "base/text.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/certificates.hpp"

namespace troupe::tools::deployment {

namespace {

constexpr auto unknown_member_word =
    "is unknown: after the id and the host, a line takes `observer`, further names, address=, own-address=, weight=, "
    "group=, clients= and election-port=. A name without a dot needs name= before it, and each machine needs a line "
    "of its own";

/// A misspelled role looks like a short name, so only these names may stand alone.
bool is_evident_name(const std::string& word) { return word.contains('.') || is_ip_address(word); }

std::string further_name_word(const std::string& name) { return is_evident_name(name) ? name : "name=" + name; }

/// What a word after the host sets: "role", "name", or the key before its '='.
std::string member_field_of(const std::string& word) {
  if (word.contains('=')) return word.substr(0, word.find('='));
  const auto role = lower_case(word);
  return role == "observer" || role == "voter" || role == "participant" ? "role" : "name";
}

void read_member_key(const std::string& word, const std::string& place, machine& to) {
  const auto key = member_field_of(word);
  const auto value = word.substr(key.size() + 1);
  const auto wrong = [&](const std::string& what) {
    return usage_error(place + ": '" + printable(word) + "' " + what);
  };
  const auto address = [&] {
    const auto parsed = parse_endpoint(value);
    if (!parsed || parsed->port == 0) throw wrong("needs a host and a port, such as " + key + "=zoo1:2888");
    return *parsed;
  };
  const auto number = [&](int least, int most) {
    const auto parsed = parse_integer<int>(value).value_or(-1);
    if (parsed < least || parsed > most)
      throw wrong("needs a number from " + std::to_string(least) + " to " + std::to_string(most));
    return static_cast<std::uint16_t>(parsed);
  };
  if (key == "address")
    to.member.address = address();
  else if (key == "own-address")
    to.own_address = address();
  else if (key == "clients")
    to.member.clients = address();
  else if (key == "election-port")
    to.member.election_port = number(1, UINT16_MAX);
  else if (key == "weight")
    to.member.weight = number(0, 1000);
  else if (key == "group")
    to.member.group = number(1, 1000);
  else if (key == "name")
    to.further_names.push_back(checked_host(value, place));
  else
    throw wrong(unknown_member_word);
}

void read_member_word(const std::string& word, const std::string& place, machine& to) {
  if (word.contains('='))
    read_member_key(word, place, to);
  else if (member_field_of(word) == "role")
    to.member.observer = lower_case(word) == "observer";
  else if (is_evident_name(word))
    to.further_names.push_back(checked_host(word, place));
  else
    throw usage_error(std::format("{}: '{}' {}", place, printable(word), unknown_member_word));
}

std::string recorded_member_line(const std::string& line) {
  const auto comment = std::min(line.find_first_of(";#"), line.size());
  std::istringstream content(line.substr(0, comment));
  const std::vector<std::string> former{std::istream_iterator<std::string>(content),
                                        std::istream_iterator<std::string>()};
  constexpr std::size_t id_and_host = 2;
  std::vector<std::string> words;
  for (std::size_t index = 0; index < former.size(); ++index) {
    const auto& word = former[index];
    const auto field = member_field_of(word);
    if (index >= id_and_host && field == "name" && !word.contains('='))
      words.push_back(further_name_word(word));
    else if (index < id_and_host || field == "name" ||
             !std::ranges::contains(former | std::views::drop(index + 1), field, member_field_of))
      words.push_back(word);
  }
  return words == former ? line : joined(words, " ") + (comment < line.size() ? " " : "") + line.substr(comment);
}

}  // namespace

std::vector<machine> listed_machines(const std::string& text, const std::filesystem::path& file) {
  std::vector<machine> machines;
  std::istringstream lines(text);
  int line_number = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto place = file.string() + ":" + std::to_string(++line_number);
    std::istringstream words(line.substr(0, line.find_first_of(";#")));
    std::string id_text;
    std::string host;
    words >> id_text >> host;
    if (id_text.empty()) continue;
    machine listed;
    listed.id = parse_integer<int>(id_text).value_or(0);
    if (listed.id < 1 || listed.id > max_machine_id || host.empty())
      throw usage_error(place + ": a line must have an id from 1 to 255 and a host, such as `1 zoo1`");
    listed.host = checked_host(host, place);
    std::set<std::string> given;
    for (std::string word; words >> word;) {
      read_member_word(word, place, listed);
      if (const auto field = member_field_of(word); field != "name" && !given.insert(field).second)
        throw usage_error(
            std::format("{}: '{}' gives the {} a second time; keep one of them", place, printable(word), field));
    }
    if (std::ranges::contains(machines, listed.host, &machine::host) ||
        std::ranges::contains(machines, listed.id, &machine::id))
      throw usage_error(place + ": an earlier line has the id " + id_text + " or the host " + host +
                        "; list each machine once");
    machines.push_back(listed);
  }
  return machines;
}

std::string member_line(const machine& one) {
  const auto& member = one.member;
  auto line = std::to_string(one.id) + " " + one.host + (member.observer ? " observer" : "");
  for (const auto& name : one.further_names) line += " " + further_name_word(name);
  line += " address=" + member.address.text();
  if (one.own_address) line += " own-address=" + one.own_address->text();
  if (member.weight != 1) line += " weight=" + std::to_string(member.weight);
  if (member.group != 0) line += " group=" + std::to_string(member.group);
  if (member.election_port != 0) line += " election-port=" + std::to_string(member.election_port);
  if (member.clients.port != 0) line += " clients=" + member.clients.text();
  return line;
}

std::string with_further_name(const std::string& text, int id, const std::string& name) {
  std::string result;
  for (auto line : split(text, '\n')) {
    const auto content = line.substr(0, line.find_first_of(";#"));
    int listed_id = 0;
    std::istringstream(content) >> listed_id;
    if (listed_id == id) line.insert(content.find_last_not_of(" \t") + 1, " " + further_name_word(name));
    result += line + "\n";
  }
  return result;
}

std::string recorded_members(const std::string& text) {
  return joined(split(text, '\n'), "\n", recorded_member_line) + (text.ends_with('\n') ? "\n" : "");
}

}  // namespace troupe::tools::deployment
