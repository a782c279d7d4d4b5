#include "tools/migration/survey.hpp"

#include <algorithm>
#include <limits>
#include <sstream>
#include <utility>

#include "actors/config/zoo_cfg_translation.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/members/members_record.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::migration {

namespace {

/// The rest of the line that begins with `key`.
std::string srvr_field(const std::string& answer, std::string_view key) {
  std::istringstream lines(answer);
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with(key)) return line.substr(key.size());
  return {};
}

std::string ask_word(zkclient::client_options options, const std::string& address, std::string_view word) {
  options.servers = address;
  return zkclient::client::ask_once(std::move(options), word);
}

zk::err error_of(zkclient::client& to, zk::op op, const std::function<void(jute::writer&)>& body) {
  std::string bytes;
  jute::writer out(bytes);
  body(out);
  return to.request(op, bytes).error;
}

void note_acl(const std::string& path, jute::reader& in, tree_survey& to) {
  for (const auto& entry : zk::read_acl(in)) {
    to.schemes.try_emplace(entry.who.scheme, path);
    const auto hash = entry.who.name.substr(entry.who.name.find(':') + 1);
    // A client that may not administer the znode sees "x" in place of the hash.
    if (entry.who.scheme == "digest" && hash != "x") to.digest_lengths.insert(hash.size());
  }
}

void note_children(const std::string& path, jute::reader& in, tree_survey& to, std::vector<std::string>& children) {
  const auto prefix = path == "/" ? path : path + "/";
  for (auto n = in.count(4); n != 0 && in.ok(); --n) children.push_back(prefix + std::string(in.ustring()));
  const auto stat = zk::read_stat(in);
  to.ephemerals += stat.ephemeral_owner != 0 ? 1 : 0;
  to.data_bytes += static_cast<std::uint64_t>(stat.data_length);
  if (stat.data_length <= to.largest_bytes) return;
  to.largest_bytes = stat.data_length;
  to.largest_path = path;
}

void survey_znode(zkclient::client& from, const std::string& path, tree_survey& to,
                  std::vector<std::string>& children) {
  from.send(
      zk::op::get_acl, [&](jute::writer& w) { w.ustring(path); },
      [path, &to](zk::err error, jute::reader& in) {
        if (error == zk::err::ok) note_acl(path, in, to);
      });
  const auto without_watch = [&](jute::writer& w) {
    w.ustring(path);
    w.boolean(false);
  };
  from.send(zk::op::get_children2, without_watch, [path, &to, &children](zk::err error, jute::reader& in) {
    if (error == zk::err::no_node) return;
    ++to.znodes;
    if (error == zk::err::ok)
      note_children(path, in, to, children);
    else
      ++to.unreadable;
  });
}

}  // namespace

std::vector<std::string> addresses_of(const zkclient::client_options& options) {
  return zoo::split_list(options.servers);
}

server_report ask_server(const zkclient::client_options& options, const std::string& address) {
  server_report out;
  out.address = address;
  std::string answer;
  try {
    answer = ask_word(options, address, "srvr");
  } catch (const zkclient::connection_lost& e) {
    out.problem = e.what();
    return out;
  }
  out.mode = srvr_field(answer, "Mode: ");
  if (out.mode.empty()) {
    out.problem = address + ": " + answer.substr(0, answer.find('\n'));
    return out;
  }
  const auto version = srvr_field(answer, "Zookeeper version: ");
  out.version = version.substr(0, version.find_first_of("-,"));
  out.is_troupe = version.find("-troupe") != std::string::npos;
  out.zxid = zoo::parse_number(srvr_field(answer, "Zxid: ")).value_or(0);
  out.znodes = zoo::parse_number(srvr_field(answer, "Node count: ")).value_or(0);
  out.connections = std::max<std::int64_t>(zoo::parse_number(srvr_field(answer, "Connections: ")).value_or(0) - 1, 0);
  return out;
}

std::optional<std::vector<client_report>> ask_for_clients(const zkclient::client_options& options,
                                                          const std::string& address) {
  const auto answer = ask_word(options, address, "cons");
  if (!answer.starts_with(" /")) return {};
  std::vector<client_report> out;
  std::istringstream lines(answer);
  // " /10.0.0.5:41234[1](queued=0,recved=7,sent=7,sid=0x100000a1b2c0001,lop=PING,..."
  for (std::string line; std::getline(lines, line);) {
    const auto session = line.find("sid=");
    if (session == std::string::npos) continue;
    const auto id = line.substr(session + 4, line.find_first_of(",)", session) - session - 4);
    out.push_back({line.substr(2, line.rfind('[', session) - 2), id});
  }
  return out;
}

member_list read_members(zkclient::client& from) {
  member_list out;
  auto result = zk::err::ok;
  const auto without_watch = [](jute::writer& w) {
    w.ustring(members::config_path);
    w.boolean(false);
  };
  from.send(
      zk::op::sync, [](jute::writer& w) { w.ustring(members::config_path); }, [](zk::err, jute::reader&) {});
  from.send(zk::op::get_data, without_watch, [&](zk::err error, jute::reader& in) {
    result = error;
    if (error == zk::err::ok) out = parse_member_list(in.buffer());
  });
  from.wait();
  if (result != zk::err::ok && result != zk::err::no_node)
    throw std::runtime_error("/zookeeper/config cannot be read: " + zkclient::text_of(result) +
                             "; try again with ZooKeeper's superuser in --auth");
  return out;
}

reconfig_state probe_reconfig(zkclient::client& to, const member_list& members) {
  if (members.servers.empty()) return reconfig_state::unsupported;  // 3.4 would close the connection.
  const auto asked = error_of(to, zk::op::reconfig, [&](jute::writer& w) {
    // Nobody joins, nobody leaves, there is no new list, and the version is not the present one.
    w.null_buffer();
    w.null_buffer();
    w.null_buffer();
    w.i64(std::numeric_limits<std::int64_t>::max());
  });
  if (asked == commit::reconfig_disabled) return reconfig_state::disabled;
  if (asked == zk::err::unimplemented) return reconfig_state::unsupported;
  // A reconfig checks its version before the ACL of this znode. A setData checks the same permission first.
  const auto written = error_of(to, zk::op::set_data, [](jute::writer& w) {
    w.ustring(members::config_path);
    w.buffer("");
    w.i32(std::numeric_limits<std::int32_t>::min());
  });
  return written == zk::err::no_auth ? reconfig_state::needs_identity : reconfig_state::allowed;
}

tree_survey survey_tree(zkclient::client& from, const persistence::progress& told) {
  tree_survey out;
  for (std::vector<std::string> level{"/"}, next; !level.empty(); level = std::exchange(next, {})) {
    for (const auto& path : level) {
      survey_znode(from, path, out, next);
      told(out.znodes, 0);
    }
    from.wait();
  }
  return out;
}

}  // namespace troupe::migration
