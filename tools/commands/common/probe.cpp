#include "tools/commands/common/probe.hpp"

#include <fcntl.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <stdexcept>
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

/// Returns 0, or the error number.
int connect_in_time(int fd, const socket_address& to, steady::time_point deadline) {
  if (::connect(fd, to.get(), to.size) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  if (!ready(fd, POLLOUT, deadline)) return ETIMEDOUT;
  int failed = 0;
  socklen_t size = sizeof failed;
  return ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &size) == 0 ? failed : errno;
}

struct word_failure : std::runtime_error {
  using std::runtime_error::runtime_error;
};

std::shared_ptr<SSL_CTX> tls_context_for(const word_port& port) {
  if (!port.tls.authorities.empty()) return io::tls_client_context(port.tls.authorities, port.tls.certificate, {});
  if (!port.node_tls) return nullptr;
  try {
    auto context = tls::load(*port.node_tls, tls::other_end::node).context;
    // The CAs of a node's clients need not have signed its own certificate, so check_server_certificate decides.
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_NONE, nullptr);
    return context;
  } catch (const std::runtime_error& e) {
    throw word_failure(e.what());
  }
}

void check_server_certificate(const io::tls_stream& stream, const word_port& port) {
  const auto* presented = SSL_get0_peer_certificate(stream.ssl());
  if (presented == nullptr) throw word_failure("it has presented no certificate");
  const auto* own = SSL_CTX_get0_certificate(SSL_get_SSL_CTX(stream.ssl()));
  if (port.node_tls && own != nullptr && X509_cmp(presented, own) == 0) return;
  if (const auto result = SSL_get_verify_result(stream.ssl()); result != X509_V_OK)
    throw word_failure(std::string("its certificate is not trusted: ") + X509_verify_cert_error_string(result));
  if (stream.is_for(port.where.host) || (!port.other_name.empty() && stream.is_for(port.other_name))) return;
  throw word_failure("its certificate is for " + stream.names_of_other_end() + ", not for " + port.where.host);
}

void handshake_in_time(io::tls_stream& stream, int fd, steady::time_point deadline) {
  using progress = io::tls_stream::progress;
  for (auto now = stream.shake_hands(); now != progress::done; now = stream.shake_hands()) {
    if (now == progress::failed) throw word_failure("the TLS handshake failed: " + stream.trouble());
    if (!ready(fd, now == progress::wants_read ? POLLIN : POLLOUT, deadline))
      throw word_failure("the TLS handshake timed out");
  }
}

std::string transfer_problem(const io::tls_stream* secured) {
  return secured != nullptr && errno == EPROTO ? secured->trouble() : std::generic_category().message(errno);
}

std::string converse(int fd, const word_port& port, std::string word, steady::time_point deadline) {
  constexpr std::size_t max_word_answer_bytes = 1 << 20;
  const auto context = tls_context_for(port);
  std::unique_ptr<io::tls_stream> secured;
  if (context) {
    secured = std::make_unique<io::tls_stream>(*context, fd, io::tls_stream::side::dials);
    handshake_in_time(*secured, fd, deadline);
    check_server_certificate(*secured, port);
  }
  const iovec part{word.data(), word.size()};
  const auto sent = secured ? secured->write(&part, 1) : ::send(fd, word.data(), word.size(), MSG_NOSIGNAL);
  if (sent != static_cast<ssize_t>(word.size())) throw word_failure(transfer_problem(secured.get()));
  std::string answer;
  std::vector<char> buffer(64 << 10);
  while (answer.size() < max_word_answer_bytes && ((secured && secured->has_more()) || ready(fd, POLLIN, deadline))) {
    const auto n = secured ? secured->read(buffer.data(), buffer.size()) : ::recv(fd, buffer.data(), buffer.size(), 0);
    if (n == 0) return answer;  // the node closes the connection after its answer
    if (n > 0)
      answer.append(buffer.data(), static_cast<std::size_t>(n));
    else if (errno != EAGAIN && errno != EINTR)
      throw word_failure(transfer_problem(secured.get()));
  }
  throw word_failure(answer.size() < max_word_answer_bytes ? "the request timed out" : "its answer is too long");
}

io::descriptor probe_socket(const socket_address& to) {
  return io::descriptor(::socket(to.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

struct word_result {
  std::optional<std::string> answer;
  std::string problem;
};

word_result exchange_word(const word_port& port, const std::string& word, int timeout_ms) {
  // After failed handshakes a node delays the next ones by a second. Giving up sooner would count as another failure.
  constexpr int handshake_ms = 2000;
  const auto deadline = steady::now() + std::chrono::milliseconds(timeout_ms + (port.uses_tls() ? handshake_ms : 0));
  std::string problem = "the host name cannot be resolved";
  for (const auto& address : resolve_host(port.where.host, port.where.port).addresses) {
    const auto socket = probe_socket(address);
    if (const int error = socket ? connect_in_time(socket.get(), address, deadline) : errno; error != 0) {
      problem = std::generic_category().message(error);
      continue;
    }
    try {
      return {converse(socket.get(), port, word, deadline), {}};
    } catch (const word_failure& e) {
      problem = e.what();
    }
  }
  return {std::nullopt, problem};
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

word_port port_of(const node_config& c, const zkclient::client_options::tls_files& given) {
  const bool has_files = !given.authorities.empty();
  const bool uses_secure_port = c.secure_client_port != 0 && (c.client_port == 0 || has_files);
  word_port port{
      on_this_machine(uses_secure_port ? endpoint{c.secure_client_address, c.secure_client_port} : c.clients())};
  if (uses_secure_port || c.client_port_tls) port.tls = given;
  if (uses_secure_port && !has_files) port.node_tls = c.tls;
  const auto listed = c.membership();
  if (const auto* own = listed.find(c.id); own != nullptr && own->address.port != 0)
    port.other_name = own->address.host;
  return port;
}

std::optional<std::string> ask(const word_port& port, const std::string& word, int timeout_ms) {
  return exchange_word(port, word, timeout_ms).answer;
}

std::string problem_of(const word_port& port, int timeout_ms) {
  const auto result = exchange_word(port, "srvr", timeout_ms);
  return result.answer && result.answer->empty() ? "it closed the connection without an answer" : result.problem;
}

bool accepts_connections(const endpoint& where, int timeout_ms) {
  const auto deadline = steady::now() + std::chrono::milliseconds(timeout_ms);
  for (const auto& address : resolve_host(where.host, where.port).addresses) {
    const auto socket = probe_socket(address);
    if (socket && connect_in_time(socket.get(), address, deadline) == 0) return true;
  }
  return false;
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
