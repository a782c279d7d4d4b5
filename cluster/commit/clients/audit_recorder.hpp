#pragma once
/// Makes the entries of the audit log: writes when they are answered, logins, and requests refused for lack of permission.
/// With the audit log off, each function costs one inline test.

#include <span>
#include <string_view>

#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/connection.hpp"

namespace troupe::commit {

class audit_recorder {
 public:
  using changes = std::span<const tree::applied_change>;

  explicit audit_recorder(bool enabled) : enabled_(enabled) {}

  bool enabled() const { return enabled_; }

  void record_committed(const connection& client, const waiting& request, changes applied, effects& fx) const {
    if (enabled_) add_write(client, request, zk::err::ok, {}, applied, fx);
  }
  /// A write that left no transaction.
  void record_outcome(const connection& client, const waiting& request, const reply_only& outcome, effects& fx) const {
    if (enabled_) add_write(client, request, outcome.error, outcome.body, {}, fx);
  }
  /// Every node records the deletions at the end of a session, as in ZooKeeper, because no client requested them.
  void record_session_end(session_id session, changes applied, effects& fx) const {
    if (enabled_) add_deleted_ephemerals(session, applied, fx);
  }
  void record_refusal(const connection&, const credentials_pointer&, zk::op, std::string_view body, zk::err,
                      effects&) const;
  void record_login(const connection&, std::string_view scheme, bool succeeded, effects&) const;

 private:
  static void add_write(const connection&, const waiting&, zk::err, std::string_view reply_body, changes, effects&);
  static void add_deleted_ephemerals(session_id, changes, effects&);

  bool enabled_;
};

}  // namespace troupe::commit
