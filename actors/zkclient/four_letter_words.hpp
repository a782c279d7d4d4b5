#pragma once
/// Requests to a client port that need no session: four-letter words, and the orders of a live migration.

#include <openssl/types.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/zkclient/client.hpp"
#include "schema/endpoint.hpp"

namespace troupe::zkclient {

struct word_port {
  endpoint where;
  client_options::tls_files tls{};
  /// Used if `tls` is empty: loads a node's TLS files. The port must present that node's certificate, or one of its CAs.
  std::function<std::shared_ptr<SSL_CTX>()> node_tls{};
  std::string other_name{};  ///< the port's certificate may be for this host instead

  bool uses_tls() const { return !tls.authorities.empty() || node_tls != nullptr; }
  /// Another port, asked with the same TLS files.
  word_port at(const endpoint& address) const { return {address, tls, node_tls}; }
};

struct word_result {
  std::optional<std::string> answer;
  std::string problem;  ///< why there is no answer
};

/// Returns all that the server sends before it closes the connection. The timeout is for the whole exchange.
word_result exchange_word(const word_port&, const std::string& word, int timeout_ms, std::size_t max_answer_bytes);

/// Sends nothing.
bool accepts_connections(const endpoint&, int timeout_ms);
/// The first of the addresses that accepts connections. They are tried at the same time.
std::optional<endpoint> find_listener(const std::vector<endpoint>&);

}  // namespace troupe::zkclient
