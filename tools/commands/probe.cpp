#include "tools/commands/probe.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "actors/io/descriptor.hpp"
#include "actors/io/tls_client.hpp"
#include "base/socket_address.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::tools {
namespace {

using steady = std::chrono::steady_clock;

bool ready(int fd, short events, steady::time_point deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady::now()).count();
  pollfd p{fd, events, 0};
  return left > 0 && ::poll(&p, 1, static_cast<int>(left)) == 1;
}

bool connect_in_time(int fd, const socket_address& to, steady::time_point deadline) {
  if (::connect(fd, to.get(), to.size) == 0) return true;
  if (errno != EINPROGRESS || !ready(fd, POLLOUT, deadline)) return false;
  int failed = 0;
  socklen_t size = sizeof failed;
  return ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &size) == 0 && failed == 0;
}

bool handshake_in_time(io::tls_stream& stream, int fd, const std::string& host, steady::time_point deadline) {
  using progress = io::tls_stream::progress;
  for (auto now = stream.shake_hands(); now != progress::done; now = stream.shake_hands())
    if (now == progress::failed || !ready(fd, now == progress::wants_read ? POLLIN : POLLOUT, deadline)) return false;
  return stream.is_for(host);
}

std::optional<std::string> converse(int fd, const word_port& port, std::string word, steady::time_point deadline) {
  constexpr std::size_t max_word_answer_bytes = 1 << 20;
  std::shared_ptr<SSL_CTX> context;
  std::unique_ptr<io::tls_stream> secured;
  if (!port.tls.authorities.empty()) {
    context = io::tls_client_context(port.tls.authorities, port.tls.certificate, {});
    secured = std::make_unique<io::tls_stream>(*context, fd, io::tls_stream::side::dials);
    if (!handshake_in_time(*secured, fd, port.where.host, deadline)) return std::nullopt;
  }
  const iovec part{word.data(), word.size()};
  const auto sent = secured ? secured->write(&part, 1) : ::send(fd, word.data(), word.size(), MSG_NOSIGNAL);
  if (sent != static_cast<ssize_t>(word.size())) return std::nullopt;
  std::string answer;
  std::vector<char> buffer(64 << 10);
  while (answer.size() < max_word_answer_bytes && ((secured && secured->has_more()) || ready(fd, POLLIN, deadline))) {
    const auto n = secured ? secured->read(buffer.data(), buffer.size()) : ::recv(fd, buffer.data(), buffer.size(), 0);
    if (n == 0) return answer;  // the node closes the connection after its answer
    if (n > 0)
      answer.append(buffer.data(), static_cast<std::size_t>(n));
    else if (errno != EAGAIN && errno != EINTR)
      return std::nullopt;
  }
  return std::nullopt;
}

/// What follows `key` on the line that starts with it.
std::string value_of(const std::string& answer, const std::string& key) {
  std::istringstream lines(answer);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(key)) return line.substr(key.size());
  }
  return {};
}

/// Another node may have taken the port. One that is not allowed to answer conf is taken at its word.
bool is_itself(const node_config& c, int timeout_ms) {
  const auto answer = ask(port_of(c), "conf", timeout_ms);
  if (!answer) return false;
  const std::string directory = value_of(*answer, "dataDir=");
  std::error_code failed;
  return directory.empty() || std::filesystem::equivalent(directory, c.data_dir, failed);
}

}  // namespace

bool is_wildcard(const endpoint& address) { return address.host == "0.0.0.0" || address.host == "::"; }

endpoint on_this_machine(endpoint address) {
  if (is_wildcard(address)) address.host = address.host == "::" ? "::1" : "127.0.0.1";
  return address;
}

word_port port_of(const node_config& c) { return {on_this_machine(c.clients())}; }

std::optional<std::string> ask(const word_port& port, const std::string& word, int timeout_ms) {
  const auto deadline = steady::now() + std::chrono::milliseconds(timeout_ms);
  for (const auto& address : resolve_host(port.where.host, port.where.port).addresses) {
    const io::descriptor socket(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket || !connect_in_time(socket.get(), address, deadline)) continue;
    if (auto answer = converse(socket.get(), port, word, deadline)) return answer;
  }
  return std::nullopt;
}

std::optional<node_report> probe(const word_port& port, int timeout_ms) {
  const auto answer = ask(port, "srvr", timeout_ms);
  if (!answer) return std::nullopt;
  node_report report;
  report.mode = value_of(*answer, "Mode: ");
  if (report.mode.empty()) return std::nullopt;
  report.zxid = static_cast<std::int64_t>(std::strtoull(value_of(*answer, "Zxid: ").c_str(), nullptr, 16));
  return report;
}

std::optional<node_report> probe(const node_config& c, int timeout_ms) {
  auto report = probe(port_of(c), timeout_ms);
  if (report && !is_itself(c, timeout_ms)) report.reset();
  return report;
}

void add_metrics(const word_port& port, int timeout_ms, node_report& report) {
  const auto answer = ask(port, "mntr", timeout_ms).value_or("");
  const auto metric = [&](const char* name) -> std::optional<std::int64_t> {
    const auto text = value_of(answer, std::string("zk_") + name + "\t");
    if (text.empty()) return std::nullopt;
    return std::strtoll(text.c_str(), nullptr, 10);
  };
  const auto sessions = metric("global_sessions");
  if (!sessions) return;
  report.sessions = static_cast<std::uint64_t>(*sessions);
  report.epoch = static_cast<epoch_t>(metric("current_epoch").value_or(0));
  // The first release has no metrics of feature levels.
  report.ensemble_level = static_cast<level_t>(metric("ensemble_level").value_or(first_level));
  report.known_level = static_cast<level_t>(metric("known_level").value_or(first_level));
  report.backup_age_ms = metric("backup_age");
  report.backup_proven_age_ms = metric("backup_proven_age");
  if (metric("backup_late") == 1) report.backup_late_ms = metric("backup_lag");
}

std::optional<node_identity> identify(const word_port& port, int timeout_ms) {
  const auto answer = ask(port, "conf", timeout_ms);
  if (!answer || answer->empty()) return std::nullopt;
  node_identity found;
  found.id = static_cast<node_id>(std::strtoul(value_of(*answer, "serverId=").c_str(), nullptr, 10));
  if (const auto list = answer->find("\nserver."); list != std::string::npos)
    found.members = members::parse_lines(std::string_view(*answer).substr(list + 1)).members;
  return found;
}

}  // namespace troupe::tools
