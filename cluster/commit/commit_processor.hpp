#pragma once
/// What a node does with requests: prepares them (as leader), applies what is committed, answers reads at a zxid, and
/// keeps each session's order. ZooKeeper's PrepRequestProcessor, CommitProcessor and FinalRequestProcessor in one pure
/// machine, because all three need the one copy of the tree.
///
/// Order: the replies of a connection leave in the order of its requests. Writes are handed on at once (the pipeline
/// never waits); a read behind a write of its own connection waits for it; reads of other connections don't,
/// except for freshness (pipeline/proposal_wait.hpp, pipeline/read_barrier.hpp).
/// A request that fails preparation costs a reply, not a transaction; because it may depend on proposals that are
/// still pending, it goes through the leader's order like a write (`prepared` without a transaction) and its reply is
/// given only when everything before it is applied.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/commit/audited.hpp"
#include "cluster/commit/client_ahead.hpp"
#include "cluster/commit/kerberos_step.hpp"
#include "cluster/commit/namespace_traffic.hpp"
#include "cluster/commit/past_records.hpp"
#include "cluster/commit/requests.hpp"
#include "cluster/commit/roll_call.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/commit/tenants/tenant_report.hpp"
#include "cluster/doors/withdrawal.hpp"
#include "cluster/extension/executor.hpp"
#include "cluster/flow/memory_pool.hpp"
#include "cluster/log_record.hpp"
#include "cluster/members/members_file.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/tree/digest_md5.hpp"
#include "cluster/tree/hold.hpp"
#include "cluster/tree/tree_sum.hpp"
#include "schema/expiring.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::commit {

struct settings {
  node_id self = 1;
  std::int32_t tick_ms = 2000, min_session_timeout_ms = 4000, max_session_timeout_ms = 40000;
  std::int32_t max_request = zk::max_frame;  ///< bytes; a transaction above it is refused before it is proposed
  /// Positions in the stream have 32 bits, so a read past this closes its connection. Reads wait for memory long before.
  std::size_t max_step_bytes = std::size_t{1} << 30;
  /// That one connection may add by auth: each is checked against every ACL entry, and goes with each request to the leader.
  std::size_t max_identities = 64;
  std::size_t max_ephemeral_bytes = std::size_t{16} << 20;  ///< of one session, by overlay::ephemeral_cost
  bool enforces_quotas = false;                             ///< their hard limits: else they only warn
  std::string super_digest{};  ///< "super:HASH": whose password may do everything. Empty: nobody's
  std::vector<std::string>
      enforced_schemes{};             ///< a client must have an identity of one before anything else. Empty: none
  bool demands_certificates = false;  ///< the ports admit no client without one
  tree::sasl_users users{};           ///< of SASL DIGEST-MD5. Empty: none is offered
  std::vector<std::string> sasl_super_users{};
  std::string x509_super_user{};  ///< the subject of the certificate whose owner may do everything. Empty: nobody's
  bool audits = false;            ///< effects.audit is wanted
  std::string nonce_secret{};     ///< nobody else's, another one in each life of the node
  /// Connections stay so long without a leader, and what they ask waits for the next one. 0: they are closed at once.
  std::int64_t patience_without_leader_ms = 0;
  zxid_t committed_at_start = 0;         ///< no read-only client is served before the log is replayed up to here
  std::int64_t read_only_after_ms = 0;   ///< without a leader, those who are content to read are served then. 0: never
  bool local_sessions = false;           ///< new sessions are known to their node only
  bool upgrades_local_sessions = false;  ///< until they create an ephemeral znode; else they can't
  level_t known = known_level;           ///< tests play older releases
  bool alone = false;                    ///< no other node can have what this one lacks
  std::vector<std::string> operator_tokens{};  ///< the proof of any makes a superuser, by the scheme "operator"
  std::string http_token{};  ///< marks the connections of the node's own HTTP port; it never leaves the process
  std::string digest_algorithm = "sha1";  ///< OpenSSL's name
  bool accepts_digest = true;
  bool accepts_kerberos = false;    ///< somebody answers effects.kerberos
  bool allows_failed_sasl = false;  ///< the client continues without the identity, unless SASL is enforced
  bool skips_acls = false;
  std::vector<std::string> bootstrap_acls{};  ///< as bootstrap_acl.hpp reads them
  bool allows_reconfig = true;                ///< false: only with the operator's token
  std::vector<std::string> ensemble_names{};  ///< of the scheme "ensemble". Empty: every name is accepted
  std::int64_t container_check_interval_ms = sweep_interval_ms;
  std::int64_t unused_container_timeout_ms = 0;             ///< 0: a container that never had a child is kept
  std::size_t closing_bytes = std::size_t{16} << 20;        ///< preparation::closing_bytes
  std::size_t max_tombstone_bytes = std::size_t{16} << 20;  ///< of the ACLs of deleted znodes (acl_history.hpp)
  std::vector<zab::member> listed_members{};  ///< of the configuration file, for members::with_listed_ports
  bool clickhouse_keeper = false;             ///< the znodes below /keeper announce ClickHouse's extensions
  tenant_limits limits{};                     ///< of the configuration
  std::size_t write_window_bytes = std::size_t{256} << 10;  ///< the least window of pipeline/write_scheduler.hpp
  std::size_t max_queued_write_bytes = std::size_t{1} << 30;
  bool takes_mirror_orders = false;  ///< somebody answers effects.mirror_orders
  bool linearizable_reads = false;   ///< for all connections (pipeline/read_barrier.hpp)
  /// A learner forwards the questions for these.
  std::vector<std::string> leader_only_actors{};
  std::size_t max_refused_writes = 256;  ///< that wait for room (pipeline/refused_writes.hpp)
  bool fails_refused_writes = false;     ///< every client gets SYSTEMERROR at once
  /// A container is deleted only after it has been empty for so long. Listeners such as Dubbo's stop for good if their znode goes
  /// while its only child restarts. ZooKeeper looks once a minute.
  std::int64_t empty_container_ms = 60'000;
  /// A session that was opened with a certificate resumes only under that certificate's identity (session/password.hpp).
  bool binds_sessions = false;
  doors::deployed_history deployed{};                           ///< at the start
  std::size_t max_recent_result_bytes = std::size_t{16} << 20;  ///< pipeline/recent_results.hpp

  bool admits_anonymous() const { return enforced_schemes.empty() && !demands_certificates; }
};

/// A tenant's rate or a lack of memory has begun or ceased to hold the requests of a connection.
struct throttle_change {
  conn_id conn = 0;
  bool is_throttled = false;
  bool for_memory = false;
};

/// What one step wants done. Reused by the caller: `clear` keeps the capacity.
struct effects {
  stream_batch stream;                      ///< -> watch notifier
  std::vector<prepared> proposals;          ///< leading -> broadcast
  std::vector<forwarded_request> forward;   ///< following -> leader
  std::vector<question> questions;          ///< -> actors of one's own in this node; each is answered by on_outcome
  std::vector<kerberos_step> kerberos;      ///< -> Kerberos acceptor; each comes back by on_kerberos_result
  std::vector<mirror_order> mirror_orders;  ///< -> mirror; each comes back by on_mirror_answer
  struct session_change {
    session_id session;
    std::int32_t timeout_ms;
    bool open;
  };
  std::vector<session_change> sessions;     ///< -> session tracker
  std::vector<tree::tree_sum> tree_sums;    ///< -> broadcast: of our tree, oldest first
  std::size_t memory_refusals = 0;          ///< requests that were refused for lack of memory
  level_t level_missing = 0;                ///< a request was refused, because the ensemble is below this; 0: none was
  std::vector<audited> audit;               ///< -> the audit trail
  std::vector<std::string> log;             ///< warnings about what clients do; the caller may leave some out
  std::vector<client_ahead> clients_ahead;  ///< -> the status, and `troupe why`
  std::vector<throttle_change> throttled;   ///< -> gateways
  std::optional<tenant_limits> limits;      ///< -> watch notifier: the limits in force, if they have changed
  void clear();
};

class commit_processor {
 public:
  /// `boot_ms`: wall clock at start; seeds session ids and request ids so that neither repeats over restarts. `types`: of
  /// one's own; null: none.
  commit_processor(settings, std::unique_ptr<tree::database>, std::int64_t boot_ms,
                   std::shared_ptr<const extension::request_types> types = {});
  ~commit_processor();

  /// The calls from here to the next `begin_step` do about so much work (base/work.hpp), and leave the rest for `resume`.
  /// Before the first call, nothing is left.
  void begin_step(std::uint64_t work, std::int64_t monotonic_us = 0);
  bool is_budget_spent() const;
  /// Whether `resume` may have something to do in a new step.
  bool wants_turn() const;
  /// Goes on with deferred requests, with writes that wait for preparation, and with overdue sessions.
  void resume(std::int64_t now_ms, effects&);

  /// What the gateway's connections sent. `now_ms`: wall clock (ctime, mtime).
  void on_requests(const request_batch&, std::int64_t now_ms, effects&);
  /// Leading: what a follower forwarded.
  void on_forwarded(node_id from, const std::vector<forwarded_request>&, std::int64_t now_ms, effects&);
  /// The feature level for a tree below `base_level`. A leader proposes it now, and a new leader does so before any request.
  void on_allowed_level(level_t, std::int64_t now_ms, effects&);
  /// The feature level that `troupe raise-feature-level` would get now.
  void on_level_offer(level_offer);
  /// Leading: gives the ensemble this identity and writes its members to the log, unless it has an identity.
  void found_ensemble(const zab::ensemble_identity&, effects&);
  /// Who belongs to the ensemble from now on, committed or not.
  void on_members(const zab::membership&);
  /// Where another node serves clients, or this one.
  void on_client_address(node_id, const endpoint&);
  /// The configuration file was read again. Takes its client addresses and election ports if it is followed.
  void on_file(const zab::membership&);
  /// The last membership, with those addresses and ports.
  zab::membership members_as_listed() const;
  /// Leading: a membership change has been accepted and is not applied yet. It may still wait to be proposed.
  bool is_changing_members() const;
  /// Leading: who has everything and takes part.
  void on_in_step(std::vector<node_id>, std::vector<zab::node_instance> synchronized = {});
  /// Leading: binds the node ids of the synchronized members to their data directories, where the membership does not yet.
  void bind_instances(std::int64_t now_ms, effects&);
  /// Leading: begins the change that the files agree on, and returns its server lines. Empty: none is due.
  std::string follow_files(const std::vector<members::members_file>&, std::int64_t now_ms, effects&);
  /// Leading: these nodes may not become members, for these reasons.
  void on_refused_newcomers(std::map<node_id, std::string>);
  /// Leading: this transaction is to end a change of members.
  void on_end_of_member_change(const shared_bytes&, effects&);
  /// Some ten times a second: what happens by the clock alone.
  void on_tick(std::int64_t now_ms, effects&);
  /// Leading: sessions whose deadline has passed.
  void on_expired(const std::vector<session_id>&, std::int64_t now_ms, effects&);
  /// Throws std::runtime_error when the ensemble is raised to a level that our release does not know.
  /// Committed transactions, in zxid order without a hole. While leading, those that this leader prepared and no
  /// others: what came before is to be delivered before the role. May yield proposals and forwards, too: of requests
  /// that waited for their session. Applies the records from number `first` on until the budget is spent, and returns
  /// the number of the first one that it did not apply.
  std::size_t on_committed(const log_records&, effects&, std::size_t first = 0);
  /// Another node may apply these proposals first. Reads of the znodes that they change, and new connections that have seen
  /// them, wait a short time for their commit. A record without a payload holds no reads.
  void on_proposed(log_records);
  /// Outcomes of our requests that left no transaction. Each waits until its `after` is applied.
  void on_replies(std::vector<reply_only>, effects&);
  /// The log does not reach back to where a subscription goes on from: it begins anew, with the state as it is now.
  void on_state_wanted(conn_id, std::int64_t subscription, std::uint64_t serial, effects&);
  /// Adds to records from the log the ACLs that decide who may see them now. The watch notifier must get no others.
  /// If a read is returned, the records are not ready: do that read and pass its result here, until none is returned.
  /// Only one such sequence may be in progress.
  [[nodiscard]] std::optional<past_records_wanted> add_acls(past_records&);
  /// The answer to a question, or its error, whose body is a text.
  void on_outcome(std::uint64_t id, zk::err, std::string_view body, effects&);
  void on_kerberos_result(kerberos_step, effects&);
  void on_mirror_answer(const mirror_order&, effects&);
  /// ZooKeeper serves the export of the hold that began at this zxid.
  void on_export_served(zxid_t hold, effects&);
  /// See way_back::on_tls_successor.
  void on_tls_successor(zxid_t hold, bool listens, effects&);
  /// Takes the SASL users, the superusers and the demand for certificates from `fresh`. Closes the connections of removed accounts.
  void replace_accounts(const settings& fresh, effects&);
  /// The node runs with the files of these deployments now.
  void on_deployed_history(doors::deployed_history, effects&);
  /// `looking` drops the overlay; connections and their requests wait for the next leader, if the settings say so, or go. The
  /// epoch is that in which we serve; 0: one that is new for us. `mirrors`: the leader is ZooKeeper's.
  /// `transfers`: the leader has not failed, but hands over its leadership.
  void on_role(role, effects&, epoch_t = 0, bool mirrors = false, bool transfers = false);
  /// Before each leadership: a random number other than 0 (schema/epoch_chain.hpp).
  void set_epoch_id(epoch_id);
  /// The ensemble lacks disk space, or not any more: while leading, requests that need space are refused (SYSTEMERROR).
  void on_space(bool low);
  /// While leading, writes that would make the tree larger than `node` has room for are refused (SYSTEMERROR).
  void on_tree_limit(std::uint64_t bytes, node_id node, std::uint64_t ceiling_bytes = UINT64_MAX);
  /// Reads whose replies would take too much of it are refused.
  void fit_to_free_memory(std::size_t free_bytes, std::size_t request_bytes = SIZE_MAX);
  /// From the first call on, reads wait for room, and the gateway must report the replies that it has sent.
  void on_pool(const flow::memory_pool&);
  std::size_t unsent_reply_bytes() const;
  /// A checkpoint took the place of our state (SNAP). Only while looking. effects.sessions has every session of it.
  void on_database(std::unique_ptr<tree::database>, effects&);

  /// The configuration was reloaded.
  void on_configured_limits(tenant_limits, effects&);
  tenant_report report_tenants() const;

  /// Sessions of our connections that sent anything since the last call.
  std::vector<session_id> take_touched();

  std::vector<std::pair<conn_id, session_id>> sessions_of_connections() const;

  tree::database& database();
  const tree::database& database() const;
  const std::optional<tree::hold>& hold() const;
  const doors::withdrawal_state& withdrawal() const;
  role current_role() const;
  bool read_only() const;  ///< without a leader we serve those who are content to read
  std::size_t local_sessions() const;
  std::size_t outstanding() const;  ///< requests that wait for a commit
  /// Of each top-level znode, since the start. Without names if not everybody may list the root.
  traffic_report traffic() const;

 private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

}  // namespace troupe::commit
