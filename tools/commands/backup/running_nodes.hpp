#pragma once
/// Reaches the peer ports of an ensemble with the credentials in one node's configuration.

#include "actors/config/configuration.hpp"
#include "persistence/backup/operations/reachable_nodes.hpp"
#include "persistence/directory/pause.hpp"

namespace troupe::tools {

using persistence::paused_node;

class running_nodes final : public backup::node_channel {
 public:
  /// Throws std::runtime_error if this user cannot read the credentials.
  explicit running_nodes(node_config file);

  /// Those of the data directory, and those of the file. An id may occur with two addresses.
  zab::membership members() const;

  std::vector<answer> exchange(const std::vector<call>&) override;
  void carry_out_here(backup::environment&, const orders::order&) override;

 private:
  answer ask(const call&, bool with_tls) const;

  node_config file_;
  std::vector<std::string> secrets_;
  std::shared_ptr<SSL_CTX> tls_;
};

/// Throws usage_error unless this user may replace the node's data.
void require_owner_rights(const node_config&);

}  // namespace troupe::tools
