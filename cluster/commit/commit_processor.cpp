#include "cluster/commit/commit_processor.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "cluster/commit/look_ahead.hpp"
#include "cluster/commit/processor.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/session/password.hpp"

namespace troupe::commit {

namespace {

/// Request ids start at the boot time with room for a million requests each millisecond, so that no later life of this
/// node uses one again.
constexpr int request_id_shift = 20;

}  // namespace

void effects::clear() {
  stream.bytes.clear();
  stream.text.clear();
  stream.items.clear();
  stream.acls.clear();
  stream.change_acls.clear();
  stream.creds.clear();
  stream.subscriptions.clear();
  stream.transactions.clear();
  stream.state_bytes = 0;
  proposals.clear();
  forward.clear();
  questions.clear();
  sessions.clear();
  tree_sums.clear();
  level_missing = 0;
  audit.clear();
  log.clear();
}

commit_processor::impl::impl(settings given, std::unique_ptr<tree::database> database, std::int64_t boot_ms,
                             std::shared_ptr<const extension::request_types> known_types)
    : cfg(given),
      db(std::move(database)),
      types(std::move(known_types)),
      preparing(given.max_request, types, given.enforces_quotas, given.max_ephemeral_bytes),
      pending(static_cast<std::uint64_t>(boot_ms) << request_id_shift),
      next_session(session::first_session_id(given.self, boot_ms)),
      now_ms(boot_ms),
      acls(db->zxid(), given.max_tombstone_bytes) {
  preparing.ensemble.self = given.self;
  preparing.closing_bytes = given.closing_bytes;
}

commit_processor::commit_processor(settings s, std::unique_ptr<tree::database> database, std::int64_t boot_ms,
                                   std::shared_ptr<const extension::request_types> types)
    : impl_(std::make_unique<impl>(s, std::move(database), boot_ms, std::move(types))) {}

commit_processor::~commit_processor() = default;

void commit_processor::on_requests(const request_batch& batch, std::int64_t now_ms, effects& fx) {
  auto& self = *impl_;
  ++self.step;
  self.now_ms = now_ms;
  constexpr std::size_t header_bytes = 8;  // xid and opcode
  for (auto& item : batch.items) {
    look_ahead(*self.db, batch.items, item, [&](auto& next) { return likely_path(batch.view(next), header_bytes); });
    switch (item.what) {
      case request_batch::kind::opened:
        self.on_opened(item.conn, batch.view(item), fx);
        break;
      case request_batch::kind::certificate:
        if (auto* client = self.find(item.conn)) self.on_certificate(*client, batch.view(item), fx);
        break;
      case request_batch::kind::closed:
        self.on_closed(item.conn, fx);
        break;
      case request_batch::kind::frame:
        if (auto* client = self.find(item.conn)) self.on_frame(*client, batch.view(item), now_ms, fx);
        break;
      case request_batch::kind::alive:
        if (auto* client = self.find(item.conn)) self.touch(*client);
        break;
    }
  }
}

void commit_processor::on_forwarded(node_id from, const std::vector<forwarded_request>& list, std::int64_t now_ms,
                                    effects& fx) {
  auto& self = *impl_;
  if (self.current != role::leading) return;  // of a term that is over: the follower drops it, too
  self.now_ms = now_ms;
  for (auto& one : list) {
    look_ahead(*self.db, list, one, [](auto& next) { return likely_path(next.body, 0); });
    // It lives, whatever it asks. Its node says so as well, but only with the next pong: a session that has just come to
    // another node would expire meanwhile (ZooKeeper touches it when the leader is asked for it, too).
    self.heard_of(one.session);
    self.prepare(view_of(from, one), one.creds, now_ms, fx);
  }
}

void commit_processor::on_allowed_level(level_t to, std::int64_t now_ms, effects& fx) {
  auto& p = *impl_;
  if (p.current == role::leading) p.preparing.raise(to, now_ms, fx.proposals);
}

void commit_processor::found_ensemble(const zab::ensemble_identity& identity, effects& fx) {
  auto& self = *impl_;
  if (self.current == role::leading) self.preparing.found_ensemble(identity, self.db->level(), fx.proposals);
}

void commit_processor::on_members(const zab::membership& now) {
  auto& self = *impl_;
  self.preparing.ensemble.members = now;
  self.cfg.alone = now.members.size() == 1 && now.find(self.cfg.self) != nullptr;
  const auto* config = self.db->find(members::config_path);
  const auto in_tree = config ? self.db->data_of(*config) : std::string_view();
  const auto has_no_address = [](const zab::member& member) { return member.address.port == 0; };
  const bool says_nothing = std::any_of(now.members.begin(), now.members.end(), has_no_address);
  const bool is_in_tree = now.version != 0 && members::parse_lines(in_tree).version == now.version;
  if (is_in_tree || says_nothing) self.configured_members.clear();
  if (now.version == 0 && now.former.empty() && !says_nothing) self.configured_members = members::to_config(now);
}

void commit_processor::on_client_address(node_id node, const endpoint& where) {
  if (where.port != 0) impl_->preparing.ensemble.clients[node] = where;
}

void commit_processor::on_in_step(std::vector<node_id> nodes) { impl_->preparing.ensemble.in_step = std::move(nodes); }

void commit_processor::on_end_of_member_change(const shared_bytes& transaction, effects& fx) {
  if (impl_->current == role::leading) impl_->preparing.end_member_change(transaction, fx.proposals);
}

void commit_processor::on_tick(std::int64_t now_ms, effects& fx) {
  auto& self = *impl_;
  self.pass_time(now_ms, fx);
  if (self.current == role::leading) {
    self.preparing.sweep(now_ms, self.cfg.container_check_interval_ms, fx.proposals);
    self.preparing.delete_orphans(now_ms, fx.proposals);
  }
  // On a quiet ensemble every node is at the same zxid now.
  const auto zxid = self.db->zxid();
  if (std::exchange(self.summed, zxid) != zxid) fx.tree_sums.push_back({zxid, self.db->sum()});
}

void commit_processor::on_expired(const std::vector<session_id>& list, std::int64_t now_ms, effects& fx) {
  auto& self = *impl_;
  if (self.current != role::leading) return;
  self.now_ms = now_ms;
  for (auto s : list) self.preparing.expire(s, now_ms, fx.proposals);
}

void commit_processor::on_space(bool low) { impl_->preparing.space_low(low); }

void commit_processor::on_committed(const log_records& records, effects& fx) {
  ++impl_->step;
  for (auto& record : records) {
    look_ahead(*impl_->db, records, record, [](auto& next) { return likely_path(next.payload); });
    impl_->apply(record, fx);
  }
  impl_->prepare_kept(fx);
  if (impl_->current == role::leading) impl_->preparing.delete_orphans(impl_->now_ms, fx.proposals);
}

void commit_processor::on_replies(std::vector<reply_only> list, effects& fx) {
  ++impl_->step;
  for (auto& one : list) impl_->held.push_back(std::move(one));
  impl_->release_replies(fx);
}

void commit_processor::on_state_wanted(conn_id conn, std::int64_t subscription, std::uint64_t serial, effects& fx) {
  impl_->state_wanted(conn, subscription, serial, fx);
}

std::optional<past_records_wanted> commit_processor::add_acls(past_records& past) {
  return impl_->acls.add_acls(*impl_->db, past);
}

void commit_processor::on_outcome(std::uint64_t id, zk::err e, std::string_view body, effects& fx) {
  ++impl_->step;
  impl_->settle_question(id, e, body, fx);
}

void commit_processor::on_role(role next, effects& fx, epoch_t epoch) {
  auto& self = *impl_;
  const bool waits = next == role::looking && self.current != role::looking && self.cfg.patience_without_leader_ms > 0;
  const bool goes_on = next != role::looking && self.between_leaders;
  if (!waits && !goes_on) self.give_up_waiting(fx);
  self.held.clear();
  self.kept.clear();
  fx.forward.clear();  // to a leader that is gone, or as one that we are no more
  fx.proposals.clear();
  self.current = next;
  self.read_only = false;
  self.since_ms = self.uptime_ms;
  if (next == role::leading)
    self.preparing.start(*self.db);
  else
    self.preparing.stop();
  if (waits) self.between_leaders = true;
  if (goes_on) self.go_on(epoch != 0 && epoch == self.served_epoch, fx);
  if (next != role::looking) self.served_epoch = epoch;
}

void commit_processor::on_database(std::unique_ptr<tree::database> database, effects& fx) {
  auto& self = *impl_;
  if (self.current != role::looking) throw std::logic_error("commit: a checkpoint came while the node serves");
  self.give_up_waiting(fx);  // what they wait for may be in there, and its answer is not
  self.db = std::move(database);
  self.check_level();
  self.listed.clear();
  self.acls.reset(self.db->zxid());
  self.db->for_each_session([&](session_id session, const tree::database::session_info& info) {
    fx.sessions.push_back({session, info.timeout_ms, true});
  });
}

std::vector<session_id> commit_processor::take_touched() {
  ++impl_->touch_round;
  return std::exchange(impl_->touched, {});
}

std::vector<std::pair<conn_id, session_id>> commit_processor::sessions_of_connections() const {
  std::vector<std::pair<conn_id, session_id>> out;
  for (auto& [id, c] : impl_->connections) out.emplace_back(id, c.session);
  return out;
}

tree::database& commit_processor::database() { return *impl_->db; }
const tree::database& commit_processor::database() const { return *impl_->db; }
role commit_processor::current_role() const { return impl_->current; }
bool commit_processor::read_only() const { return impl_->read_only; }
std::size_t commit_processor::local_sessions() const { return impl_->local.size(); }
std::size_t commit_processor::outstanding() const { return impl_->pending.outstanding(); }

}  // namespace troupe::commit
