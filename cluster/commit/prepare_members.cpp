/// Changes of the ensemble itself: who belongs to it, and who leads.

#include <algorithm>
#include <charconv>
#include <limits>

#include "base/text.hpp"
#include "cluster/commit/preparation.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/members/file_agreement.hpp"
#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/members/server_line.hpp"

namespace troupe::commit {

using members::config_path;
using zk::err;

namespace {

bool lacks_binding(const ensemble_view& ensemble, const zab::membership& list, const zab::node_instance& one) {
  return ensemble.instances().of(one.node) != one.instance && one.instance != 0 && list.find(one.node);
}

/// A voter that is not bound makes up no quorum, so the first table waits until it can name every voter.
bool can_bind(const ensemble_view& ensemble, const zab::membership& list) {
  const auto is_known = [&](const zab::member& member) {
    const auto found = std::ranges::find(ensemble.synchronized, member.id, &zab::node_instance::node);
    return !list.votes(member.id) || (found != ensemble.synchronized.end() && found->instance != 0);
  };
  return !ensemble.instances().bound.empty() || std::ranges::all_of(list.members, is_known);
}

/// The identity for the next members record, which binds the synchronized members of `list`.
zab::ensemble_identity with_instances(const ensemble_view& ensemble, const zab::membership& list, node_id except = 0) {
  auto identity = ensemble.members.identity;
  identity.instances = ensemble.instances();
  for (const auto& one : ensemble.synchronized)
    if (one.node != except && lacks_binding(ensemble, list, one)) identity.instances.bind(one);
  return identity;
}

/// The members with a vote for one more spare machine, or none if no vote is vacant or no observer is in sync.
std::vector<zab::member> with_promoted_spare(const ensemble_view& ensemble) {
  const auto& now = ensemble.members;
  if (now.identity.wanted_voters == 0 || now.voters() >= now.identity.wanted_voters) return {};
  if (ensemble.changing || !now.former.empty()) return {};
  const auto spare = std::ranges::find_if(now.members, [&](const zab::member& one) {
    return one.observer && std::ranges::count(ensemble.in_step, one.id) != 0;
  });
  if (spare == now.members.end()) return {};
  auto next = ensemble.shown();
  std::ranges::find(next.members, spare->id, &zab::member::id)->observer = false;
  if (!next.quorum(ensemble.in_step)) return {};
  return next.members;
}

/// Whether a server line is valid in ZooKeeper, whose ids have 64 bits, and has an id that no node can have.
bool has_oversized_id(const members::change_request& wanted) {
  constexpr std::string_view prefix = "server.";
  for (auto& line : split_list(wanted.joining + ',' + wanted.members)) {
    if (line.starts_with(prefix)) line.erase(0, prefix.size());
    std::int64_t id = 0;
    const char* rest = std::from_chars(line.data(), line.data() + line.size(), id).ptr;
    if (id > std::numeric_limits<node_id>::max() && *rest == '=' && parse_server_line(rest + 1)) return true;
  }
  return false;
}

}  // namespace

/// Whoever may write /zookeeper/config, as in ZooKeeper: at first only the super user.
bool preparation::is_operator(const request_view& request) const {
  return tree::allowed(pending_.look(config_path).acl, zk::perm::write, request.creds);
}

bool preparation::is_in_step(node_id id) const {
  return std::find(ensemble.in_step.begin(), ensemble.in_step.end(), id) != ensemble.in_step.end();
}

void preparation::refuse(const request_view& r, err e, const std::string& why, std::vector<prepared>& out) {
  refusal_ = "refused a membership change or leadership transfer: " + why;
  answer(r, e, out);
}

void preparation::reconfigure(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  jute::reader body(request.body);
  members::change_request wanted;
  wanted.joining = body.ustring();
  wanted.leaving = body.ustring();
  wanted.members = body.ustring();
  const auto version = body.i64();
  if (!body.ok()) return answer(request, err::marshalling_error, out);
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  const auto& now = ensemble.members;
  const auto lacks_address = [](const zab::member& m) { return m.address.port == 0; };
  if (std::any_of(now.members.begin(), now.members.end(), lacks_address))
    return refuse(request, err::unimplemented,
                  "this node is standalone and has no peer address: list it in `members`, and restart it", out);
  if (ensemble.changing || !now.former.empty() || (ensemble.founding && now.identity.id == 0))
    return refuse(request, err::reconfig_in_progress,
                  "another membership change is in progress; retry when it is complete", out);
  const bool is_initial = now.version == 0 && version == members::initial_config_version;
  if (version != -1 && version != now.version && !is_initial)
    return refuse(request, err::bad_version,
                  "the membership version in the request is not the current one; read it again and retry", out);
  if (!is_operator(request) && has_oversized_id(wanted)) return answer(request, err::no_auth, out);
  auto next = members::changed(ensemble.shown(), wanted);
  if (next.error != err::ok) return refuse(request, next.error, next.why, out);
  // ZooKeeper checks the permission last, after the arguments and the quorum of the new members.
  if (!is_operator(request)) {
    const bool has_quorum = zab::membership{next.members}.quorum(ensemble.in_step);
    return answer(request, has_quorum ? err::no_auth : err::new_config_no_quorum, out);
  }
  next = members::checked(now, std::move(next), ensemble.in_step);
  if (next.error != err::ok) return refuse(request, next.error, next.why, out);

  if (const auto why = begin_member_change(request, std::move(next.members), now_ms, out); !why.empty())
    refuse(request, err::bad_arguments, why, out);
}

std::string preparation::follow_files(const std::vector<members::members_file>& files, std::int64_t now_ms,
                                      std::vector<prepared>& out) {
  // Until the founding record, each node goes by its own file anyway.
  if (ensemble.members.identity.id == 0 || ensemble.changing) return {};
  // A lone clone may be a member whose file was corrected. After a change it would no longer give way to its ensemble.
  const bool is_lone_clone = ensemble.members.is_provisional() && !ensemble.members.identity.ancestors.empty();
  if (is_lone_clone && ensemble.in_step.size() < 2) return {};
  const auto next = members::plan_from_files(ensemble.shown(), files, ensemble.in_step).next;
  if (next.members.empty()) return {};
  if (const auto why = begin_member_change({}, next.members, now_ms, out); !why.empty()) {
    refusal_ = "cannot apply the members of the configuration files: " + why;
    return {};
  }
  return members::to_lines(next.members);
}

std::string preparation::begin_member_change(const request_view& request, std::vector<zab::member> next,
                                             std::int64_t now_ms, std::vector<prepared>& out) {
  const auto& now = ensemble.members;
  for (const auto& [id, reason] : ensemble.refused_newcomers)
    if (now.find(id) == nullptr && std::ranges::contains(next, id, &zab::member::id)) return reason;
  // The first change applies before the next one is prepared, so this grows.
  const auto list_version = std::max<std::int64_t>(pending_.applied_zxid(), members::initial_config_version + 1);
  const zab::membership after{std::move(next), {}, list_version};
  if (auto why = members::why_unreadable(now) + members::why_unreadable(after); !why.empty()) return why;
  const auto joint = zab::between(now, after.members);
  const bool binds = now.identity.id != 0 && can_bind(ensemble, joint);
  auto identity = binds ? with_instances(ensemble, joint) : now.identity;
  if (after.members != with_promoted_spare(ensemble) && !members::has_same_members(now, after))
    identity.wanted_voters = 0;
  ensemble.proposed_instances = identity.instances;
  const auto text = members::to_config(after);
  const auto node = pending_.look(config_path);
  txn_.clear();
  txn_.changes.push_back(
      {change_draft::kind::set_data, zk::op::reconfig, config_path, text, {}, 0, tree::next_version(node.version)});
  txn_.result = members::identity_result(identity);
  const auto end = txn_.build(request.session, now_ms, request.origin, request.id);
  txn_.clear();
  pending_.begin();
  txn_.changes.push_back({change_draft::kind::check, zk::op::reconfig, config_path, {}, {}, 0, 0});
  txn_.result = members::begin_members(now, end);
  propose({}, now_ms, false, out);
  ensemble.changing = true;
  return {};
}

void preparation::end_member_change(const shared_bytes& transaction, std::vector<prepared>& out) {
  ensemble.changing = true;
  pending_.begin();
  auto& node = pending_.touch(config_path);
  node.version = tree::next_version(node.version);
  const auto payload = placed_in_epoch(transaction, drawn_epoch_id, previous_zxid());
  pending_.commit(payload);
  has_proposed_ = true;
  out.emplace_back().txn = payload;
}

void preparation::found_ensemble(const zab::ensemble_identity& identity, std::vector<prepared>& out) {
  const auto& now = ensemble.members;
  if (now.identity.id != 0 || ensemble.founding || ensemble.changing || !now.former.empty()) return;
  ensemble.founding = true;
  restate_members(identity, identity.created_ms, out);
}

void preparation::bind_instances(std::int64_t now_ms, std::vector<prepared>& out) {
  if (auto promoted = with_promoted_spare(ensemble); !promoted.empty())
    refusal_ = begin_member_change({}, std::move(promoted), now_ms, out);
  const auto& now = ensemble.members;
  if (now.identity.id == 0 || ensemble.changing || !now.former.empty()) return;
  const auto is_unbound = [&](const auto& one) { return lacks_binding(ensemble, now, one); };
  if (std::ranges::none_of(ensemble.synchronized, is_unbound) || !can_bind(ensemble, now)) return;
  // A leader without another voter may be an old copy of a single voter, which must not retire the original.
  const auto is_other_voter = [&](const auto& one) { return one.node != ensemble.self && now.votes(one.node); };
  const auto is_other_unbound = [&](const auto& one) { return one.node != ensemble.self && is_unbound(one); };
  const bool is_alone = std::ranges::none_of(ensemble.synchronized, is_other_voter);
  if (is_alone && std::ranges::none_of(ensemble.synchronized, is_other_unbound)) return;
  const bool keeps_original = is_alone && ensemble.instances().of(ensemble.self) != 0;
  const auto identity = with_instances(ensemble, now, keeps_original ? ensemble.self : 0);
  ensemble.proposed_instances = identity.instances;
  restate_members(identity, now_ms, out);
}

/// Proposes a members record that keeps the list.
void preparation::restate_members(const zab::ensemble_identity& identity, std::int64_t now_ms,
                                  std::vector<prepared>& out) {
  const auto now = zab::with_recorded_addresses(ensemble.members);
  if (const auto why = members::why_unreadable(now); !why.empty()) {
    refusal_ = "cannot write the members to the transaction log: " + why + "; correct `members` and restart this node";
    return;
  }
  txn_.clear();
  pending_.begin();
  txn_.changes.push_back({change_draft::kind::check, zk::op::reconfig, config_path, {}, {}, 0, 0});
  txn_.result = members::founding_result(now, identity);
  propose({}, now_ms, false, out);
}

void preparation::hand_over(const request_view& request, std::vector<prepared>& out) {
  jute::reader body(request.body);
  const auto to = body.i32();
  if (!body.ok()) return answer(request, err::marshalling_error, out);
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  if (!is_operator(request)) return answer(request, err::no_auth, out);
  if (to == ensemble.self) return answer(request, err::ok, out);
  const auto id = static_cast<node_id>(to);
  if (to < 1 || to > 255 || !ensemble.members.votes(id))
    return refuse(request, err::bad_arguments,
                  "node " + std::to_string(to) + " has no vote, so it cannot become the leader", out);
  if (!is_in_step(id))
    return refuse(request, err::new_config_no_quorum,
                  "node " + std::to_string(to) + " is not in sync; retry when it has caught up", out);
  auto& next = out.emplace_back();
  next.origin = request.origin;
  next.reply.id = request.id;
  next.hand_over_to = id;
}

}  // namespace troupe::commit
