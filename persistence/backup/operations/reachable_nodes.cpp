#include "persistence/backup/operations/reachable_nodes.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>

#include "cluster/members/addresses.hpp"

namespace troupe::backup {

namespace {

/// After so long the operator is told what the command waits for.
constexpr std::int64_t wait_notice_ms = 10'000;
/// A node closes its peer port for a moment between the steps of its start.
constexpr std::int64_t start_gap_ms = 3'000;

}  // namespace

reachable_nodes::reachable_nodes(environment& env, node_channel& channel, std::int64_t timeout_ms)
    : env_(env), channel_(channel), timeout_ms_(timeout_ms), ticket_(std::uint64_t{env.random()} + 1) {}

void reachable_nodes::describe_all(const zab::membership& first, bool rehearses) {
  found_ = {};
  std::set<std::pair<node_id, std::string>> tried;
  for (auto named = first.members; !named.empty();) {
    std::vector<node_channel::call> calls;
    for (const auto& one : std::exchange(named, {})) {
      if (one.address.port == 0 || zab::is_unlisted(one) || found_.find(one.id) != nullptr) continue;
      if (tried.emplace(one.id, one.address.text()).second)
        calls.push_back({one.address, {.to = one.id, .ticket = rehearses ? ticket_ : 0}});
    }
    const auto answers = channel_.exchange(calls);
    for (std::size_t index = 0; index < calls.size(); ++index) {
      const auto id = calls[index].order.to;
      const auto& answer = answers[index];
      if (answer.denied)
        throw std::runtime_error(node_list_text({id}) + " runs, but cannot be asked: " + answer.problem +
                                 ". Nothing was changed; use the configuration of a node, as root or as its user");
      if (found_.find(id) != nullptr) continue;
      if (answer.starting) note_start(id);
      if (!answer.state) {
        if (found_.absent.emplace(id, answer.problem).second) found_.addresses[id] = calls[index].address;
        continue;
      }
      found_.absent.erase(id);
      found_.addresses[id] = calls[index].address;
      const auto& members = found_.states.emplace_back(*answer.state).members.members;
      named.insert(named.end(), members.begin(), members.end());
    }
  }
  std::ranges::sort(found_.states, {}, &orders::node_state::id);
}

void reachable_nodes::note_start(node_id id) {
  if (seen_starting_ms_.insert_or_assign(id, env_.now_ms()).second)
    env_.warn("waiting for " + node_list_text({id}) +
              ", which is still starting, and may have the latest writes. Stop that node only if its start cannot end");
}

const ensemble_survey& reachable_nodes::survey(const zab::membership& first, bool rehearses) {
  // The source of an interrupted command has the newest data, and may still be rewriting it.
  const auto source_due_ms = env_.now_ms() + timeout_ms_ / 20;
  await("the end of a start, or of another recovery or restore", [&] {
    // A port refuses at once, but the calls end only when that to a lost machine has timed out.
    const auto asked_ms = env_.now_ms();
    describe_all(first, rehearses);
    std::vector<node_id> busy;
    for (const auto& node : found_.states) {
      const bool awaits_source =
          found_.absent.contains(node.claimed_for) && !node.serving && env_.now_ms() < source_due_ms;
      if (node.restarting || awaits_source || (node.claimed_by != 0 && node.claimed_by != ticket_))
        busy.push_back(node.id);
    }
    for (const auto& [id, seen_ms] : seen_starting_ms_)
      if (found_.absent.contains(id) && asked_ms - seen_ms < start_gap_ms) busy.push_back(id);
    return busy;
  });
  return found_;
}

void reachable_nodes::leave_out(node_id id) {
  std::erase_if(found_.states, [id](const orders::node_state& node) { return node.id == id; });
}

bool reachable_nodes::still_answers(node_id id) {
  if (found_.find(id) == nullptr) return false;
  return channel_.exchange({{found_.addresses.at(id), {.to = id}}}).front().state.has_value();
}

orders::order reachable_nodes::order_for(node_id id, orders::order given) const {
  given.to = id;
  given.ticket = ticket_;
  given.source = source_;
  if (const auto* node = found_.find(id)) given.expected = node->offered();
  return given;
}

/// Returns the nodes that are not done.
std::vector<node_id> reachable_nodes::repeat_orders(const condition& is_done) {
  std::vector<node_channel::call> calls;
  calls.reserve(standing_.size());
  for (const auto& [id, given] : standing_) calls.push_back({found_.addresses.at(id), given});
  const auto answers = channel_.exchange(calls);
  std::vector<node_id> pending;
  answered_.clear();
  for (std::size_t index = 0; index < calls.size(); ++index) {
    const auto id = calls[index].order.to;
    const auto& state = answers[index].state;
    if (state && !state->refusal.empty())
      throw std::runtime_error(
          node_list_text({id}) + " refuses: " + state->refusal +
          ". No data was deleted; see `troupe status`, and run this command again if no node serves");
    if (state || answers[index].starting)
      silent_since_ms_.erase(id);
    else
      silent_since_ms_.try_emplace(id, env_.now_ms());
    if (state && !state->restarting) answered_.push_back(*state);
    if (!state || state->restarting || !is_done(*state)) pending.push_back(id);
  }
  return pending;
}

void reachable_nodes::tolerate_losses(const zab::membership& members) {
  for (const auto& node : found_.states) quorums_.push_back(node.members);
  quorums_.push_back(members);
}

/// Empty if the command cannot do without them.
std::vector<node_id> reachable_nodes::lost_followers() const {
  if (quorums_.empty()) return {};
  const auto is_lost = [this](const orders::node_state& node) {
    const auto since = silent_since_ms_.find(node.id);
    return node.id != source_ && since != silent_since_ms_.end() && env_.now_ms() - since->second >= silent_follower_ms;
  };
  const auto left = found_.ids_where(std::not_fn(is_lost));
  if (!std::ranges::all_of(quorums_, [&](const zab::membership& members) { return members.quorum(left); })) return {};
  return found_.ids_where(is_lost);
}

void reachable_nodes::await(const std::string& what, const std::function<std::vector<node_id>()>& pending) {
  const auto begin_ms = env_.now_ms();
  bool has_warned = false;
  for (auto nodes = pending(); !nodes.empty(); nodes = pending()) {
    const auto waited_ms = env_.now_ms() - begin_ms;
    const auto text = "waiting for " + what + " on " + node_list_text(nodes) +
                      "; see the server log. It is safe to run this command again, also if a node is lost meanwhile";
    if (waited_ms > timeout_ms_) throw std::runtime_error("gave up " + text);
    if (waited_ms > wait_notice_ms && !std::exchange(has_warned, true)) env_.warn("still " + text);
    env_.sleep_ms(poll_ms);
  }
}

void reachable_nodes::claim(node_id source) {
  source_ = source;
  // One by one, so that of two commands the first at the lowest id gets all nodes.
  for (const auto& node : found_.states) {
    standing_[node.id] = order_for(node.id, {.what = orders::verb::claim});
    const auto changed = repeat_orders([this](const orders::node_state& now) {
      const auto& planned = *found_.find(now.id);
      return now.done_ticket == planned.done_ticket &&
             (planned.serving || (!now.serving && ends_alike(now.offered(), planned.offered())));
    });
    if (!changed.empty())
      throw std::runtime_error("the state of " + node_list_text(changed) +
                               " has changed since the plan was made. Nothing was changed; run this command again");
  }
}

lineage reachable_nodes::await_founding(const orders::order& given, bool sends) {
  if (sends) standing_[source_] = given;
  lineage founded;
  await("the new timeline", [&] {
    return repeat_orders([&](const orders::node_state& now) {
      if (now.id != source_) return true;
      founded = now.data.origin();
      return now.has_carried_out(given);
    });
  });
  return founded;
}

void reachable_nodes::make_follow(const lineage& target, const zab::membership& members, bool even_if_serving,
                                  std::uint8_t wanted_voters) {
  const orders::order follow{.what = orders::verb::follow,
                             .even_if_serving = even_if_serving,
                             .target = {target.mark, target.history},
                             .members = members,
                             .wanted_voters = wanted_voters};
  for (const auto& node : found_.states)
    if (node.id != source_) standing_[node.id] = order_for(node.id, follow);
  await("the restart", [&] {
    bool serves = false;
    auto pending = repeat_orders([&](const orders::node_state& now) {
      serves |= now.has_written && now.done_ticket == ticket_;
      return now.has_carried_out(standing_.at(now.id));
    });
    std::erase(pending, source_);
    for (const auto id : lost_followers()) std::erase(pending, id);
    // A node may have died since the bootstrap.
    return serves ? std::vector<node_id>{} : pending;
  });
}

std::vector<node_id> reachable_nodes::await_write(const restore_id& mark) {
  std::vector<node_id> late;
  std::vector<node_id> lost_voters;
  auto unwritten_ms = env_.now_ms();
  await("the first write", [&] {
    late = repeat_orders([&](const auto& now) { return now.has_written && now.data.mark == mark; });
    if (late.size() == standing_.size()) unwritten_ms = env_.now_ms();
    const auto lost = lost_followers();
    const auto is_idle = [&](const orders::node_state& now) { return !now.serving && now.data.mark == mark; };
    if (answered_.size() + lost.size() == standing_.size() && std::ranges::all_of(answered_, is_idle))
      std::ranges::copy_if(lost, std::back_inserter(lost_voters),
                           [this](node_id id) { return quorums_.back().votes(id); });
    return lost_voters.empty() && env_.now_ms() - unwritten_ms < wait_notice_ms ? late : std::vector<node_id>{};
  });
  if (lost_voters.empty() && !late.empty())
    env_.warn("the ensemble serves without " + node_list_text(late) + " so far; see `troupe status`");
  send_to_all(orders::verb::release);
  return lost_voters;
}

const ensemble_survey& reachable_nodes::begin_again() {
  found_.states = std::exchange(answered_, {});
  standing_.clear();
  silent_since_ms_.clear();
  ticket_ = std::uint64_t{env_.random()} + 1;  // A node carries out one order for each ticket.
  return found_;
}

/// The answers have the order of `found_.states`.
std::vector<node_channel::answer> reachable_nodes::send_to_all(orders::verb what) {
  std::vector<node_channel::call> calls;
  calls.reserve(found_.states.size());
  for (const auto& node : found_.states)
    calls.push_back({found_.addresses.at(node.id), order_for(node.id, {.what = what})});
  return channel_.exchange(calls);
}

void reachable_nodes::require_followers() {
  const auto answers = send_to_all(orders::verb::describe);
  // A claim may have expired by now, but only a restart or another command makes a node forget its source.
  const auto remembers_claim = [this](const std::optional<orders::node_state>& now) {
    return now && !now->restarting && now->claimed_for == source_ &&
           (now->claimed_by == 0 || now->claimed_by == ticket_);
  };
  std::vector<node_id> lost;
  for (std::size_t index = 0; index < answers.size(); ++index)
    if (const auto id = found_.states[index].id; id != source_ && !remembers_claim(answers[index].state))
      lost.push_back(id);
  if (lost.empty()) return;
  send_to_all(orders::verb::release);
  throw std::runtime_error(
      "the plan is outdated, because " + node_list_text(lost) +
      " stopped or restarted while the new data was written. Nothing was changed; run this command again");
}

}  // namespace troupe::backup
