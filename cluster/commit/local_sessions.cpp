// Sessions that only this node knows: of clients that came while there was no quorum and are content to read, and, where the
// configuration has it so, of every new client (of actor clients: that asks for it) until it creates an ephemeral znode.

#include <algorithm>

#include "cluster/commit/call.hpp"
#include "cluster/commit/processor.hpp"
#include "schema/levels.hpp"

namespace troupe::commit {

namespace {

/// A tick that comes later than this means that the clock was set, or that the machine slept: nobody was silent for so long.
constexpr std::int64_t longest_tick_ms = 1'000;

/// Nor did we hear in time of those who left meanwhile.
constexpr std::int64_t late_tick_ms = 300;

bool wants_ephemeral(zk::op op, std::string_view body) {
  if (op == zk::op::multi) {
    std::vector<operation> list;
    return decode_multi(body, list) && std::any_of(list.begin(), list.end(), creates_ephemeral);
  }
  operation one;
  jute::reader record(body);
  return decode(op, record, one) && creates_ephemeral(one);
}

}  // namespace

bool commit_processor::impl::connect_locally(connection& client, const connect_request& request,
                                             std::int32_t timeout_ms, effects& fx) {
  if (auto own = local.find(request.session); own != local.end()) {
    own->second = {timeout_ms, uptime_ms};
    client.local = true;
    welcome(client, request.session, timeout_ms, fx);
    return true;
  }
  if (request.session != 0) {
    if (!read_only) return false;
    // Whoever we do not know may be known to the others: it is not for us to say that it has expired.
    auto* known = db->find_session(request.session);
    // An actor client reads under another one meanwhile, and keeps its own for a node with a quorum.
    if (known || !on_actor_port(client.id)) {
      known ? welcome(client, request.session, known->timeout_ms, fx) : close(client, fx);
      return true;
    }
  }
  constexpr auto since = level_since("Request.session: 0 for a local one");
  const bool configured = cfg.local_sessions && db->level() >= since && request.may_be_local;
  if (!read_only && !configured) return false;
  const auto id = next_session++;
  local[id] = {timeout_ms, uptime_ms};
  client.local = true;
  welcome(client, id, timeout_ms, fx);
  return true;
}

bool commit_processor::impl::make_global(connection& client, zk::op op, std::string_view body, std::int64_t now_ms,
                                         effects& fx) {
  const bool call = op == zk::op::call || calls(op, body);  // nobody knows what it will create
  if (!call && !wants_ephemeral(op, body)) return true;
  if (!cfg.upgrades_local_sessions) return call;
  const auto timeout_ms = local.at(client.session).timeout_ms;
  local.erase(client.session);
  client.local = false;
  client.made_global = client.queue.front_number() + client.queue.size();
  submit(client, {waiting::kind::write, zk::op::create_session, 0, {}}, encode({client.session, timeout_ms, false}),
         now_ms, fx);
  return true;
}

void commit_processor::impl::end_local_session(connection& c, std::int32_t xid, effects& fx) {
  local.erase(c.session);
  tell(c, xid, zk::err::ok, fx, true);
}

void commit_processor::impl::pass_time(std::int64_t wall_ms, effects& fx) {
  now_ms = wall_ms;
  const auto passed_ms = wall_ms - std::exchange(ticked_ms, wall_ms);
  uptime_ms += std::clamp<std::int64_t>(passed_ms, 0, longest_tick_ms);
  if (passed_ms > late_tick_ms) stood_still_ms = uptime_ms;
  if (between_leaders) wait_for_leader(fx);
  if (current == role::looking && !between_leaders && cfg.read_only_after_ms > 0)
    read_only = uptime_ms - since_ms >= cfg.read_only_after_ms && db->zxid() >= cfg.committed_at_start;
  for (auto next = local.begin(); next != local.end();) {
    auto at = next++;
    if (uptime_ms - at->second.heard_ms <= at->second.timeout_ms + cfg.tick_ms) continue;
    auto its = attached.find(at->first);
    auto* client = its == attached.end() ? nullptr : find(its->second);
    local.erase(at);
    if (client) close(*client, fx);
  }
}

}  // namespace troupe::commit
