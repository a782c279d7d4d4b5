#include "actors/client/named/logic/router.hpp"

#include <algorithm>

#include "actors/client/recipes/logic/leader.hpp"

namespace troupe::named {

namespace {

/// A new singleton may learn of its election just after the proxy, so the first pause is short.
constexpr std::int64_t first_dial_pause_ms = 2;
constexpr std::int64_t longest_dial_pause_ms = 1'000;

/// FNV-1a. Proxies in programs of different compilers must agree, which std::hash does not promise.
std::uint64_t stable_hash(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const unsigned char byte : text) hash = (hash ^ byte) * 0x100000001b3;
  return hash;
}

/// The finalizer of SplitMix64.
std::uint64_t mixed(std::uint64_t value) {
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

/// A tick looks at all messages, so deadlines share their ticks.
std::int64_t deadline_after(std::int64_t now_ms, std::int64_t time_ms) {
  constexpr std::int64_t step_ms = 50;
  return (now_ms + time_ms + step_ms - 1) / step_ms * step_ms;
}

void fail_message(message_number number, std::int32_t code, std::string why, router_effects& fx) {
  fx.verdicts.push_back({number, 0, code, std::move(why)});
}

/// The first candidate of a singleton, or else all children.
std::vector<std::string> serving_znodes(const std::string& path, const recipes::mirror::contents& znodes) {
  if (auto first = recipes::leading_znode(path, znodes)) return {std::move(*first)};
  std::vector<std::string> children;
  for (const auto& [znode, content] : znodes)
    if (znode != path && recipes::parent_of(znode) == path) children.push_back(znode);
  return children;
}

}  // namespace

void router::on_message(std::int64_t now_ms, message_number number, bool is_request,
                        const std::optional<std::string>& key, router_effects& fx) {
  if (buffer_.size() + in_flight_.size() >= settings_.max_messages)
    return fail_message(number, client::code::too_many,
                        std::to_string(settings_.max_messages) + " messages are buffered or unanswered (max_messages)",
                        fx);
  waiting message{number, is_request, std::nullopt, deadline_after(now_ms, settings_.buffer_ms)};
  if (key) message.key = stable_hash(*key);
  if (try_to_settle(now_ms, message, fx)) return;
  buffer_.push_back(message);
  tick_at(message.deadline_ms, fx);
}

router::problem router::check(const std::string& znode, const std::optional<announcement>& found) const {
  if (!found)
    return {static_cast<std::int32_t>(zk::err::marshalling_error),
            znode + " is not the entry of a named actor, because it lacks address=HOST:PORT or actor=ID; delete it"};
  for (const auto& signature : settings_.needs)
    if (!found->accepts.contains(signature))
      return {static_cast<std::int32_t>(zk::err::bad_arguments),
              "the actor at " + found->address.text() + " has the wrong interface: it " +
                  (found->accepts.empty() ? "is untyped, but the proxy needs " : "lacks ") + signature};
  return {};
}

void router::on_znodes(std::int64_t now_ms, const recipes::mirror::contents& znodes, router_effects& fx) {
  has_view_ = true;
  fatal_ = {};
  std::map<std::string, target> former;
  for (auto& one : std::exchange(targets_, {})) former[one.znode] = one;
  const auto logged = std::exchange(rejected_, {});
  for (const auto& znode : serving_znodes(settings_.path, znodes)) {
    const auto found = parse_announcement(znodes.at(znode).data);
    if (auto wrong = check(znode, found); wrong.code != 0) {
      if (rejected_.insert(wrong.why).second && !logged.contains(wrong.why)) fx.notes.push_back(wrong.why);
      fatal_ = std::move(wrong);
    } else if (const auto known = former.find(znode); known != former.end() && known->second.where == *found) {
      targets_.push_back(std::move(known->second));
      former.erase(known);
    } else {
      targets_.push_back({.znode = znode, .where = *found, .hash = mixed(stable_hash(found->actor))});
    }
  }
  if (!targets_.empty()) fatal_ = {};
  for (const auto& [znode, gone] : former) retire(now_ms, gone, fx);
  flush(now_ms, fx);
  dial(now_ms, fx);
}

void router::retire(std::int64_t now_ms, const target& gone, router_effects& fx) {
  if (!gone.is_connected) return;
  fx.drops.push_back(gone.link);
  for (auto& [number, request] : in_flight_) {
    if (request.link != gone.link) continue;
    request.deadline_ms = std::min(request.deadline_ms, deadline_after(now_ms, reply_grace_ms));
    tick_at(request.deadline_ms, fx);
  }
}

void router::on_refusal(std::int64_t now_ms, std::int32_t code, const std::string& why, router_effects& fx) {
  fatal_ = {code, "cannot read the path: " + why};
  fx.notes.push_back(fatal_.why);
  flush(now_ms, fx);
}

void router::on_connected(std::int64_t now_ms, link_number link, router_effects& fx) {
  auto* reached = target_of(link);
  if (reached == nullptr) return fx.drops.push_back(link);
  reached->is_connected = true;
  reached->was_reported = false;
  reached->pause_ms = 0;
  flush(now_ms, fx);
  dial(now_ms, fx);
}

void router::on_broken(std::int64_t now_ms, link_number link, const std::string& why, router_effects& fx) {
  auto* lost = target_of(link);
  if (lost == nullptr) return;
  lost->last_error = lost->where.address.text() + ": " + why;
  std::erase_if(in_flight_, [&](const auto& request) {
    if (request.second.link != link) return false;
    fail_message(request.first, client::code::connection_loss, lost->last_error, fx);
    return true;
  });
  if (std::exchange(lost->is_connected, false)) fx.drops.push_back(link);
  lost->link = 0;
  lost->pause_ms = std::clamp(2 * lost->pause_ms, first_dial_pause_ms, longest_dial_pause_ms);
  lost->retry_at_ms = now_ms + lost->pause_ms;
  if (lost->pause_ms == longest_dial_pause_ms && !std::exchange(lost->was_reported, true))
    fx.notes.push_back("cannot reach " + lost->last_error + "; retrying");
  dial(now_ms, fx);
}

void router::on_tick(std::int64_t now_ms, router_effects& fx) {
  if (now_ms < tick_at_ms_) return;
  tick_at_ms_ = INT64_MAX;
  flush(now_ms, fx);
  std::erase_if(in_flight_, [&](const auto& entry) {
    const auto& [number, request] = entry;
    if (request.deadline_ms > now_ms) {
      tick_at(request.deadline_ms, fx);
      return false;
    }
    const auto* silent = target_of(request.link);
    fail_message(number, client::code::connection_loss,
                 silent != nullptr ? silent->where.address.text() + " did not reply within " +
                                         std::to_string(settings_.reply_ms) + " ms (reply_timeout)"
                                   : "the actor lost its registration before it replied",
                 fx);
    return true;
  });
  dial(now_ms, fx);
}

void router::close(router_effects& fx) {
  fatal_ = {client::code::closed, "the proxy has ended"};
  for (const auto& [number, request] : std::exchange(in_flight_, {}))
    fail_message(number, client::code::connection_loss, "the proxy has ended before the reply", fx);
  for (const auto& message : std::exchange(buffer_, {})) fail_message(message.number, fatal_.code, fatal_.why, fx);
  for (const auto& one : std::exchange(targets_, {}))
    if (one.is_connected) fx.drops.push_back(one.link);
}

router::target* router::target_of(link_number link) {
  const auto found = std::ranges::find(targets_, link, &target::link);
  return found == targets_.end() ? nullptr : &*found;
}

/// Rendezvous hashing over all members, connected or not: all proxies agree, and a change moves only the keys of one member.
const router::target* router::owner_of(std::uint64_t key) const {
  const auto best = std::ranges::max_element(targets_, {}, [key](const target& one) { return mixed(one.hash ^ key); });
  return best == targets_.end() ? nullptr : &*best;
}

const router::target* router::next_in_turn() {
  for (std::size_t tried = 0; tried < targets_.size(); ++tried)
    if (const auto& next = targets_[turn_++ % targets_.size()]; next.is_connected) return &next;
  return nullptr;
}

bool router::try_to_settle(std::int64_t now_ms, const waiting& message, router_effects& fx) {
  if (fatal_.code != 0) {
    fail_message(message.number, fatal_.code, fatal_.why, fx);
    return true;
  }
  const auto* chosen = message.key ? owner_of(*message.key) : next_in_turn();
  if (chosen == nullptr || !chosen->is_connected) return false;
  if (const auto later = overtakers_.find(chosen->hash); later != overtakers_.end() && later->second > message.number) {
    fail_message(message.number, client::code::cancelled,
                 "the member for its key has left, and later messages have already gone to the new one", fx);
    return true;
  }
  if (!buffer_.empty()) overtakers_[chosen->hash] = message.number;
  fx.verdicts.push_back({message.number, chosen->link});
  if (!message.is_request) return true;
  const auto deadline_ms = deadline_after(now_ms, settings_.reply_ms);
  in_flight_.emplace_hint(in_flight_.end(), message.number, sent{chosen->link, deadline_ms});
  tick_at(deadline_ms, fx);
  return true;
}

std::string router::why_undelivered(const waiting& message) const {
  const auto within = " within " + std::to_string(settings_.buffer_ms) + " ms (buffer_timeout)";
  if (!has_view_) return "the ensemble did not answer" + within;
  if (targets_.empty()) return "no actor was registered" + within + ", or this client may not read its znode";
  const auto& wanted = message.key ? *owner_of(*message.key) : targets_.front();
  const auto detail = wanted.last_error.empty() ? wanted.where.address.text() + " has not answered" : wanted.last_error;
  return "no actor was reached" + within + ": " + detail;
}

void router::flush(std::int64_t now_ms, router_effects& fx) {
  for (const auto& message : std::exchange(buffer_, {})) {
    if (message.deadline_ms <= now_ms) {
      fail_message(message.number, client::code::deadline_passed, why_undelivered(message), fx);
    } else if (!try_to_settle(now_ms, message, fx)) {
      buffer_.push_back(message);
      tick_at(message.deadline_ms, fx);
    }
  }
  std::erase_if(overtakers_, [&](const auto& one) { return buffer_.empty() || one.second < buffer_.front().number; });
}

/// Targets that have waited longest go first, so that unreachable ones cannot occupy all dials.
void router::dial(std::int64_t now_ms, router_effects& fx) {
  std::size_t dialing = 0;
  std::vector<target*> idle;
  for (auto& one : targets_) {
    if (one.link == 0) idle.push_back(&one);
    if (one.link != 0 && !one.is_connected) ++dialing;
  }
  std::ranges::sort(idle, {}, &target::retry_at_ms);
  for (auto* one : idle) {
    if (one->retry_at_ms > now_ms) return tick_at(one->retry_at_ms, fx);
    if (dialing++ >= max_dials) return;
    one->link = ++last_link_;
    fx.dials.push_back({one->link, one->where});
  }
}

void router::tick_at(std::int64_t time_ms, router_effects& fx) {
  if (time_ms >= tick_at_ms_) return;
  tick_at_ms_ = time_ms;
  fx.tick_at_ms = time_ms;
}

}  // namespace troupe::named
