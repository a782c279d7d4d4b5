/// Which writes the leader admits while the disks or the memory are full, and after it has refused a write of their connection.

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/preparation.hpp"

namespace troupe::commit {

namespace {

/// With less free memory the next write is likely to be refused again, and a reconnect would gain nothing.
constexpr std::uint64_t room_worth_reconnect_bytes = std::uint64_t{1} << 20;

constexpr std::string_view full_disks_reason = "the ensemble's disks are nearly full";
constexpr std::string_view full_memory_reason = "the ensemble is at its memory limit";

}  // namespace

preparation::room_need preparation::need_of(const request_view& request, std::span<const operation> operations) const {
  const auto is_create = [](const operation& one) { return about(one.op).prepare == prepare_create; };
  // Applications create their parents without looking first, and ignore NODEEXISTS.
  if (request.op != zk::op::multi) {
    const auto& only = operations.front();
    const bool may_be_refused = space_low_ || follows_refusal(request);
    if (may_be_refused && is_create(only) && !creates_sequential(only) && pending_.look(only.path).exists)
      return room_need::none;
  }
  auto need = room_need::none;
  for (const auto& one : operations) {
    if (!about(one.op).needs_space) continue;
    // Curator creates the parents of a lock as containers, which go away with their last child.
    const bool is_temporary = is_create(one) && (creates_ephemeral(one) || creates_container(one));
    if (!is_temporary || request.body.size() > ephemeral_reserve::max_request_bytes)
      return may_use_spare_room(request) ? room_need::spare : room_need::ordinary;
    need = room_need::reserve;
  }
  return need;
}

bool preparation::may_use_spare_room(const request_view& request) const {
  return blocked_sessions_.contains(request.session) && request.body.size() <= ephemeral_reserve::max_request_bytes &&
         !follows_error(request) && reserve_.may_spare(request.session, request.body.size());
}

bool preparation::follows_refusal(const request_view& request) const {
  return refused_pipelines_.follows_refusal(request.origin, request.pipeline, request.id);
}

bool preparation::follows_error(const request_view& request) const {
  return request.pipeline != after_lost_write &&
         failed_pipelines_.follows_refusal(request.origin, request.pipeline, request.id);
}

/// This comes before the checks of the write, which could fail only because the refused write is missing.
bool preparation::refuse_early(const request_view& request, room_need need, std::int64_t now_ms,
                               std::vector<prepared>& out) {
  const bool is_ordinary = need == room_need::ordinary;
  if (is_ordinary && space_low_) {
    refuse_for_room(request, std::string(full_disks_reason), out);
    return true;
  }
  const bool needs_new_connection = follows_refusal(request);
  if (is_ordinary && (needs_new_connection || follows_error(request)) &&
      !growth_.has_room_for(request.body.size() + room_worth_reconnect_bytes)) {
    refuse_for_room(request, std::string(full_memory_reason), out);
    return true;
  }
  if (!needs_new_connection) return false;
  // The client's node closes the connection, and the next connection can make this write.
  answer(request, zk::err::session_moved, out);
  const bool creates_existing_znode = need == room_need::none && about(request.op).prepare == prepare_create;
  if (!is_ordinary && !creates_existing_znode && pending_.level() >= refused_alone_level)
    blocked_sessions_.add(request.session, now_ms);
  return true;
}

preparation::admission preparation::admit(const request_view& request, room_need need, std::vector<prepared>& out) {
  const bool lacks_space = space_low_ && need != room_need::none;
  if (!lacks_space && growth_.admits(txn_.changes)) return admission::fits;
  const bool may_use_reserve = need == room_need::reserve;
  const bool fits_reserve = may_use_reserve
                                ? reserve_.admits(request.session, txn_.changes)
                                : need == room_need::spare && reserve_.spares(request.session, txn_.changes);
  if (fits_reserve && growth_.stays_below_ceiling(txn_.changes)) return admission::from_reserve;
  if (!lacks_space) {
    refusal_ = growth_.refusal();
    ++memory_refusals_;
  }
  std::string reason(lacks_space ? full_disks_reason : full_memory_reason);
  if (may_use_reserve) reason += ", and the reserve for ephemeral znodes has no room for this session";
  refuse_for_room(request, std::move(reason), out);
  return admission::refused;
}

void preparation::count_in_reserve(session_id session, admission admitted) {
  if (admitted != admission::from_reserve && reserve_.is_unused()) return;
  for (const auto& change : txn_.changes) {
    reserve_.release(change, space_low_);
    if (admitted == admission::from_reserve) reserve_.charge(session, change);
  }
}

void preparation::refill_reserve(std::int64_t now_ms) {
  const bool has_room = !space_low_ && growth_.has_room_for(0);
  if (has_room) reserve_.clear();
  reserve_.on_tick(now_ms);
  blocked_sessions_.on_tick(now_ms, has_room);
}

void preparation::refuse_for_room(const request_view& request, std::string reason, std::vector<prepared>& out) {
  // Every client gets SYSTEMERROR for these, so their connections go on.
  const bool gets_error =
      request.op == zk::op::reconfig || request.op == zk::op::call || calls(request.op, request.body);
  if (!gets_error && blocked_sessions_.gets_errors(request.session)) {
    failed_pipelines_.add(request.origin, request.pipeline);
    return answer(request, refused_alone, out, std::move(reason));
  }
  if (!gets_error) refused_pipelines_.add(request.origin, request.pipeline);
  answer(request, zk::err::system_error, out, std::move(reason));
}

}  // namespace troupe::commit
