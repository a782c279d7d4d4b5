#pragma once
/// What a node reports about itself at its client port, asked by four-letter words.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/config/configuration.hpp"
#include "actors/zkclient/client.hpp"

namespace troupe::tools {

struct word_port {
  endpoint where;
  zkclient::client_options::tls_files tls{};
  /// Used if `tls` is empty: a node's own TLS files. The port must present that node's certificate, or one of its CAs.
  std::optional<troupe::tls::settings> node_tls{};
  std::string other_name{};  ///< the port's certificate may be for this host instead

  bool uses_tls() const { return !tls.authorities.empty() || node_tls.has_value(); }
  /// Another port, asked with the same TLS files.
  word_port at(const endpoint& address) const { return {address, tls, node_tls}; }
};

bool is_wildcard(const endpoint&);
/// A port that listens on all addresses is reached on loopback.
endpoint on_this_machine(endpoint);
/// The TLS port if the node has no other, or if the user has given TLS files.
word_port port_of(const node_config&, const zkclient::client_options::tls_files& given = {});

/// The answer to a four-letter word, limited to 1 MiB; nothing if the node does not answer within `timeout_ms`.
std::optional<std::string> ask(const word_port&, const std::string& word, int timeout_ms);
/// Why the port does not answer. Empty if it does.
std::string problem_of(const word_port&, int timeout_ms);
bool accepts_connections(const endpoint&, int timeout_ms);

struct node_report {
  std::string mode;  ///< leader, follower, observer, standalone; never empty
  std::int64_t zxid = 0;
  epoch_t epoch = 0;                      ///< of the leader that it leads or follows
  std::optional<std::uint64_t> sessions;  ///< of the ensemble, as this node knows them
  level_t ensemble_level = 0;
  level_t known_level = 0;  ///< 0: unknown
  /// Of the newest backup, and of the last restore test; -1: there is none. Nothing: no backups are taken.
  std::optional<std::int64_t> backup_age_ms, backup_proven_age_ms;
  std::optional<std::int64_t> backup_late_ms;  ///< the lag of the repository, if it is late
};

/// Nothing unless the node serves: `srvr` has a Mode line.
std::optional<node_report> probe(const word_port&, int timeout_ms);
/// Also checks that `conf` has the node's data directory, because another node may have taken the port.
std::optional<node_report> probe(const node_config&, int timeout_ms);
/// Adds what `mntr` has.
void add_metrics(const word_port&, int timeout_ms, node_report&);

struct node_identity {
  node_id id = 0;                    ///< 0: the node does not allow `conf`
  std::vector<zab::member> members;  ///< empty: likewise, or it is standalone
};
/// Nothing if the port does not answer.
std::optional<node_identity> identify(const word_port&, int timeout_ms);

}  // namespace troupe::tools
