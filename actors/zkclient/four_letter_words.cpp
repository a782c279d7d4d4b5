#include "actors/zkclient/four_letter_words.hpp"

#include <openssl/ssl.h>

#include <algorithm>
#include <cerrno>
#include <future>

#include "actors/io/tls_client.hpp"
#include "base/clock.hpp"

namespace troupe::zkclient {

namespace {

constexpr int max_connect_ms = 5000;

std::shared_ptr<SSL_CTX> tls_context_for(const word_port& port) {
  if (!port.tls.authorities.empty()) return io::tls_client_context(port.tls.authorities, port.tls.certificate, {});
  if (!port.node_tls) return nullptr;
  try {
    auto context = port.node_tls();
    // The CAs of a node's clients need not have signed its own certificate, so check_server_certificate decides.
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_NONE, nullptr);
    return context;
  } catch (const std::runtime_error& e) {
    throw socket_error(e.what());
  }
}

void check_server_certificate(const io::tls_stream& stream, const word_port& port) {
  const auto* presented = SSL_get0_peer_certificate(stream.ssl());
  if (presented == nullptr) throw socket_error("it has presented no certificate");
  const auto* own = SSL_CTX_get0_certificate(SSL_get_SSL_CTX(stream.ssl()));
  if (port.node_tls && own != nullptr && X509_cmp(presented, own) == 0) return;
  if (const auto result = SSL_get_verify_result(stream.ssl()); result != X509_V_OK)
    throw socket_error(std::string("its certificate is not trusted: ") + X509_verify_cert_error_string(result));
  if (stream.is_for(port.where.host) || (!port.other_name.empty() && stream.is_for(port.other_name))) return;
  throw socket_error("its certificate is for " + stream.names_of_other_end() + ", not for " + port.where.host);
}

std::string converse(connection& server, const word_port& port, const std::string& word, std::size_t max_answer_bytes) {
  if (const auto context = tls_context_for(port)) check_server_certificate(server.start_tls(*context), port);
  server.send(word);
  std::string answer;
  std::vector<char> buffer(64 << 10);
  try {
    while (const auto size = server.receive(buffer.data(), buffer.size()))
      if (answer.append(buffer.data(), size).size() >= max_answer_bytes) throw socket_error("its answer is too long");
  } catch (const socket_error& e) {
    if (e.number != ECONNRESET || answer.empty()) throw;
  }
  return answer;
}

}  // namespace

word_result exchange_word(const word_port& port, const std::string& word, int timeout_ms,
                          std::size_t max_answer_bytes) {
  const auto deadline_ms = steady_clock_ms() + timeout_ms;
  std::string problem = "the host name cannot be resolved";
  for (const auto& address : resolve_host(port.where.host, port.where.port).addresses) {
    try {
      const auto connect_ms = std::min<std::int64_t>(deadline_ms - steady_clock_ms(), max_connect_ms);
      connection server(connect_to({{address}, {}}, connect_ms), {timeout_ms, "the request timed out", deadline_ms});
      return {converse(server, port, word, max_answer_bytes), {}};
    } catch (const socket_error& e) {
      problem = e.what();
    }
  }
  return {std::nullopt, problem};
}

bool accepts_connections(const endpoint& where, int timeout_ms) try {
  return static_cast<bool>(connect_to(resolve_host(where.host, where.port), std::min(timeout_ms, max_connect_ms)));
} catch (const socket_error&) {
  return false;
}

std::optional<endpoint> find_listener(const std::vector<endpoint>& addresses) {
  std::vector<std::future<bool>> tried;
  tried.reserve(addresses.size());
  for (const auto& address : addresses)
    tried.push_back(std::async(std::launch::async, accepts_connections, address, max_connect_ms));
  for (std::size_t i = 0; i < tried.size(); ++i)
    if (tried[i].get()) return addresses[i];
  return std::nullopt;
}

std::string client::ask_once(client_options options, std::string_view bytes) {
  constexpr std::size_t max_answer_bytes = 64 << 20;
  const auto address = parse_endpoint(options.servers);
  if (!address) throw connection_lost("'" + options.servers + "' is not HOST:PORT");
  auto result = exchange_word({*address, std::move(options.tls)}, std::string(bytes), options.reply_timeout_s * 1000,
                              max_answer_bytes);
  if (!result.answer) throw connection_lost(options.servers + ": " + result.problem);
  if (result.answer->empty())
    throw connection_closed(options.servers +
                            ": closed the connection: the server is not serving, or refused a request");
  return std::move(*result.answer);
}

}  // namespace troupe::zkclient
