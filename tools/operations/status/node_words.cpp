#include "tools/operations/status/node_words.hpp"

#include <sstream>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::operations {

namespace {

/// What follows `key` on the line that starts with it.
std::string value_of(const std::string& answer, const std::string& key) {
  std::istringstream lines(answer);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(key)) return line.substr(key.size());
  }
  return {};
}

}  // namespace

bool is_of_zookeeper(const std::string& srvr) {
  const auto version = value_of(srvr, "Zookeeper version: ");
  return !version.empty() && !version.contains("-troupe");
}

std::optional<status::node_role> serving_role(node_access& access, const endpoint& port, const std::string& data_dir) {
  const auto srvr = access.ask(port, "srvr").value_or("");
  const auto mode = value_of(srvr, "Mode: ");
  const auto conf = mode.empty() || is_of_zookeeper(srvr) ? std::nullopt : access.ask(port, "conf");
  if (!conf) return std::nullopt;
  // A node that does not allow `conf` names no directory.
  const auto reported = value_of(*conf, "dataDir=");
  if (!reported.empty() && !access.is_same_directory(reported, data_dir)) return std::nullopt;
  using enum status::node_role;
  for (const auto role : {leader, follower, observer, standalone, read_only})
    if (mode == status::name_of(role)) return role;
  return unknown;
}

}  // namespace troupe::operations
