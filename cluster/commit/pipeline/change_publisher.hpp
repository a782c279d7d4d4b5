#pragma once
/// Puts what a transaction did into the stream, for watches and subscriptions, with the ACLs that decide who may see it.

#include <optional>

#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/pipeline/replica.hpp"
#include "cluster/commit/reads/acl_history.hpp"
#include "cluster/commit/reads/subscription_service.hpp"

namespace troupe::commit {

class change_publisher {
 public:
  change_publisher(const settings& config, const replica& state, const connection_table& connections,
                   const subscription_service& subscriptions)
      : replica_(state),
        connections_(connections),
        subscriptions_(subscriptions),
        acls_(state.zxid(), config.max_tombstone_bytes) {}

  /// The replica has just applied `record`. `previous`: the zxid before it.
  void publish(const log_record& record, zxid_t previous, stream_batch&);
  /// As commit_processor::add_acls.
  std::optional<past_records_wanted> add_acls(past_records& past) { return acls_.add_acls(replica_.db(), past); }
  /// A checkpoint has replaced the tree.
  void on_tree_replaced() { acls_.reset(replica_.zxid()); }

 private:
  void publish_transaction(const log_record&, zxid_t previous, stream_batch&) const;
  void publish_change(zxid_t, const tree::applied_change&, zk::event, stream_batch&) const;

  const replica& replica_;
  const connection_table& connections_;
  const subscription_service& subscriptions_;
  acl_history acls_;
};

}  // namespace troupe::commit
