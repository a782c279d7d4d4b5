#include "actors/zkclient/four_letter_words.hpp"

#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>

#include "actors/io/tls_client.hpp"
#include "actors/io/tls_stream.hpp"
#include "base/socket_address.hpp"
#include "base/unique_fd.hpp"

namespace troupe::zkclient {

namespace {

using steady = std::chrono::steady_clock;

constexpr int max_connect_ms = 5000;

bool ready(int fd, short events, steady::time_point deadline) {
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady::now()).count();
    if (left <= 0) return false;
    pollfd polled{fd, events, 0};
    const int count = ::poll(&polled, 1, static_cast<int>(left));
    if (count >= 0 || errno != EINTR) return count == 1;
  }
}

/// Returns 0, or the error number.
int connect_in_time(int fd, const socket_address& to, steady::time_point deadline) {
  if (::connect(fd, to.get(), to.size) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  deadline = std::min(deadline, steady::now() + std::chrono::milliseconds(max_connect_ms));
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
    auto context = port.node_tls();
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

std::string converse(int fd, const word_port& port, std::string word, steady::time_point deadline,
                     std::size_t max_answer_bytes) {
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
  while (answer.size() < max_answer_bytes && ((secured && secured->has_more()) || ready(fd, POLLIN, deadline))) {
    const auto n = secured ? secured->read(buffer.data(), buffer.size()) : ::recv(fd, buffer.data(), buffer.size(), 0);
    if (n == 0) return answer;  // the node closes the connection after its answer
    if (n < 0 && errno == ECONNRESET && !answer.empty()) return answer;
    if (n > 0)
      answer.append(buffer.data(), static_cast<std::size_t>(n));
    else if (errno != EAGAIN && errno != EINTR)
      throw word_failure(transfer_problem(secured.get()));
  }
  throw word_failure(answer.size() < max_answer_bytes ? "the request timed out" : "its answer is too long");
}

unique_fd probe_socket(const socket_address& to) {
  return unique_fd(::socket(to.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

}  // namespace

word_result exchange_word(const word_port& port, const std::string& word, int timeout_ms,
                          std::size_t max_answer_bytes) {
  const auto deadline = steady::now() + std::chrono::milliseconds(timeout_ms);
  std::string problem = "the host name cannot be resolved";
  for (const auto& address : resolve_host(port.where.host, port.where.port).addresses) {
    const auto socket = probe_socket(address);
    if (const int error = socket ? connect_in_time(socket.get(), address, deadline) : errno; error != 0) {
      problem = std::generic_category().message(error);
      continue;
    }
    try {
      return {converse(socket.get(), port, word, deadline, max_answer_bytes), {}};
    } catch (const word_failure& e) {
      problem = e.what();
    }
  }
  return {std::nullopt, problem};
}

bool accepts_connections(const endpoint& where, int timeout_ms) {
  for (const auto& address : resolve_host(where.host, where.port).addresses) {
    const auto deadline = steady::now() + std::chrono::milliseconds(timeout_ms);
    const auto socket = probe_socket(address);
    if (socket && connect_in_time(socket.get(), address, deadline) == 0) return true;
  }
  return false;
}

std::string client::ask_once(client_options options, std::string_view bytes) {
  constexpr std::size_t max_answer_bytes = 64 << 20;
  const auto address = parse_endpoint(options.servers);
  if (!address) throw connection_lost("'" + options.servers + "' is not HOST:PORT");
  auto result = exchange_word({*address, std::move(options.tls)}, std::string(bytes), options.reply_timeout_s * 1000,
                              max_answer_bytes);
  if (!result.answer) throw connection_lost(options.servers + ": " + result.problem);
  if (result.answer->empty())
    throw connection_lost(options.servers + ": closed the connection: the server is not serving, or refused a request");
  return std::move(*result.answer);
}

bool client::is_listening(const std::string& server) {
  const auto address = parse_endpoint(server);
  if (!address) throw std::runtime_error("'" + server + "' is not HOST:PORT");
  return accepts_connections(*address, max_connect_ms);
}

}  // namespace troupe::zkclient
