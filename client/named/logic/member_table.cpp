#include "client/named/logic/member_table.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace troupe::named {

namespace {

/// A new singleton may learn of its election just after the proxy, so the first pause is short.
constexpr std::int64_t first_dial_pause_ms = 2;
constexpr std::int64_t longest_dial_pause_ms = 1'000;

/// The finalizer of SplitMix64.
std::uint64_t mixed(std::uint64_t value) {
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

member_table::problem tls_mismatch(const announcement& actor) {
  return {static_cast<std::int32_t>(zk::err::bad_arguments),
          "the actor at " + actor.address.text() +
              (actor.tls ? " uses TLS, but this program does not" : " does not use TLS, but this program does") +
              "; pass tls_options to troupe::named::prepare in all programs or in none"};
}

member_table::problem unchecked_answer(const announcement& actor, const std::string& type) {
  return {static_cast<std::int32_t>(zk::err::bad_arguments),
          "the program at " + actor.address.text() + " has other fields in the message type '" + type +
              "', and the proxy cannot check the answers to a plain message or to a handle; register the changed type "
              "under a new name, or use a request that holds no handle"};
}

std::set<std::string> changed_types_of(const announcement& actor, const type_layouts& own) {
  std::set<std::string> changed;
  for (const auto& [type, fingerprint] : own) {
    const auto found = actor.layouts.find(type);
    if (found == actor.layouts.end() || found->second != fingerprint) changed.insert(type);
  }
  return changed;
}

/// For a signature such as "caf::replies_to<put,@str>::with<@i32,std::vector<receipt>>".
bool replies_with(const std::string& signature, const std::string& type) {
  const auto reply = signature.find(">::with<");
  if (reply == signature.npos) return false;
  for (auto at = signature.find(type, reply + 1); at != signature.npos; at = signature.find(type, at + 1)) {
    const char before = signature[at - 1];
    const char after = signature[at + type.size()];
    if ((before == '<' || before == ',') && (after == '>' || after == ',')) return true;
  }
  return false;
}

}  // namespace

std::uint64_t stable_hash(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const unsigned char byte : text) hash = (hash ^ byte) * 0x100000001b3;
  return hash;
}

void member_table::apply(std::int64_t now_ms, const entry_changes& changes, router_effects& fx) {
  has_view_ = true;
  is_singleton_ = changes.is_singleton;
  for (const auto& znode : changes.removed) remove(now_ms, znode, fx);
  for (const auto& entry : changes.added) add(now_ms, entry, fx);
}

void member_table::add(std::int64_t now_ms, const entry_changes::entry& entry, router_effects& fx) {
  const auto reject = [&](problem wrong) {
    fx.notes.push_back(wrong.why);
    rejected_[entry.znode] = std::move(wrong);
  };
  const auto found = parse_announcement(entry.data);
  if (!found)
    return reject({static_cast<std::int32_t>(zk::err::marshalling_error),
                   entry.znode +
                       " is not the entry of a named actor, because it lacks address=HOST:PORT, actor=ID or layouts=1; "
                       "give locks, elections and named actors separate paths, and rebuild programs of release 0.10.0 "
                       "or earlier"});
  if (!settings_.member_name.empty() && found->name != settings_.member_name) return;
  if (found->tls != settings_.uses_tls) return reject(tls_mismatch(*found));
  member added{.where = *found, .czxid = entry.czxid, .joining_until_ms = now_ms + spread_wait_ms};
  added.hash = mixed(stable_hash(found->name.empty() ? found->actor : found->name));
  std::ranges::set_difference(settings_.needs, found->accepts, std::back_inserter(added.lacks));
  if (!added.lacks.empty() && added.lacks.size() == settings_.needs.size())
    return reject(missing_signature(*found, added.lacks.front()));
  added.changed_types = changed_types_of(*found, settings_.layouts);
  const auto conflict =
      std::ranges::find_if(added.changed_types, [&](const auto& type) { return found->layouts.contains(type); });
  if (conflict != added.changed_types.end()) added.conflicting_type = *conflict;
  added.where.layouts.clear();
  ++untried_;
  dial(now_ms, entry.znode, members_[entry.znode] = std::move(added), fx);
}

void member_table::remove(std::int64_t now_ms, const std::string& znode, router_effects& fx) {
  rejected_.erase(znode);
  auto removed = members_.extract(znode);
  if (!removed) return;
  auto& gone = removed.mapped();
  set_tried(gone);
  set_connected(gone, false, fx);
  if (gone.link == 0) return;
  links_.at(gone.link).retired_at_ms = now_ms;
  drop_if_done(gone.link, fx);
}

void member_table::on_connected(std::int64_t now_ms, link_number link, router_effects& fx) {
  const auto* state = find_link(link);
  if (state == nullptr) return fx.drops.push_back(link);
  auto& reached = members_.at(state->znode);
  set_tried(reached);
  if (connected_ == 0 && untried_ != 0) {
    spread_until_ms_ = now_ms + spread_wait_ms;
    timer_.set(spread_until_ms_, fx);
  }
  set_connected(reached, true, fx);
  reached.joining_until_ms = 0;
  reached.was_reported = false;
  reached.pause_ms = 0;
}

void member_table::on_broken(std::int64_t now_ms, link_number link, const std::string& why, router_effects& fx) {
  const auto broken = links_.extract(link);
  if (!broken) return;
  end_batch(link, fx);
  fx.drops.push_back(link);
  if (broken.mapped().retired_at_ms) return;
  auto& lost = members_.at(broken.mapped().znode);
  // The pause counts from the start of a failed dial, so that a member is dialed again at once after a timeout.
  const auto since_ms = lost.is_connected ? now_ms : lost.dialed_at_ms;
  set_tried(lost);
  set_connected(lost, false, fx);
  lost.link = 0;
  lost.last_error = lost.where.address.text() + ": " + why;
  lost.pause_ms = std::clamp(2 * lost.pause_ms, first_dial_pause_ms, longest_dial_pause_ms);
  const bool is_lasting = std::max(lost.pause_ms, now_ms - since_ms) >= longest_dial_pause_ms;
  if (is_lasting && !std::exchange(lost.was_reported, true))
    fx.notes.push_back("cannot reach " + lost.last_error + "; retrying");
  const auto redial_ms = std::max(since_ms + lost.pause_ms, now_ms + first_dial_pause_ms);
  redials_.emplace(redial_ms, broken.mapped().znode);
  timer_.set(redial_ms, fx);
}

/// A member that stops never serves again under the same znode, so it is removed before its znode is.
void member_table::on_stopping(std::int64_t now_ms, link_number link, router_effects& fx) {
  const auto found = links_.find(link);
  if (found == links_.end()) return;
  found->second.is_stopping = true;
  const auto znode = found->second.znode;
  if (!found->second.retired_at_ms) remove(now_ms, znode, fx);
}

void member_table::on_tick(std::int64_t now_ms, router_effects& fx) {
  while (!redials_.empty() && redials_.begin()->first <= now_ms) {
    const auto due = redials_.extract(redials_.begin());
    const auto found = members_.find(due.mapped());
    if (found != members_.end() && found->second.link == 0) dial(now_ms, found->first, found->second, fx);
  }
  if (!redials_.empty()) timer_.set(redials_.begin()->first, fx);
  while (!batches_.empty()) end_batch(batches_.begin()->first, fx);
  if (is_starting(now_ms)) timer_.set(spread_until_ms_, fx);
}

void member_table::close(router_effects& fx) {
  while (!batches_.empty()) end_batch(batches_.begin()->first, fx);
  for (const auto& [link, state] : std::exchange(links_, {})) fx.drops.push_back(link);
  members_.clear();
  redials_.clear();
  connected_ = 0;
  untried_ = 0;
}

void member_table::end_request(link_number link, router_effects& fx) {
  --links_.at(link).open_requests;
  drop_if_done(link, fx);
}

void member_table::on_plain_message(std::int64_t now_ms, link_number link, router_effects& fx) {
  auto& batch = batches_[link];
  if (++batch.messages != 1) return;
  batch.link = link;
  batch.address = links_.at(link).address;
  timer_.set(tick_timer::deadline_after(now_ms, batch_ms), fx);
}

void member_table::end_batch(link_number link, router_effects& fx) {
  if (auto batch = batches_.extract(link)) fx.batches.push_back(std::move(batch.mapped()));
}

member_table::problem member_table::refusal_of(const member& one, message_number number) const {
  for (const auto& signature : one.lacks)
    if (settings_.matches(number, signature)) return missing_signature(one.where, signature);
  if (one.is_connected && settings_.has_foreign_handle(number, one.link))
    return {static_cast<std::int32_t>(zk::err::bad_arguments), foreign_handle};
  if (one.changed_types.empty()) return {};
  const auto refuse = [&](const std::string& type) {
    return problem{static_cast<std::int32_t>(zk::err::bad_arguments), why_type_differs(one.where.address.text(), type)};
  };
  for (const auto& type : settings_.types_of(number))
    if (one.changed_types.contains(type)) return refuse(type);
  for (const auto& signature : one.where.accepts) {
    if (!settings_.matches(number, signature)) continue;
    for (const auto& type : one.changed_types)
      if (replies_with(signature, type)) return refuse(type);
  }
  if (!one.conflicting_type.empty() && settings_.invites_direct_answer(number))
    return unchecked_answer(one.where, one.conflicting_type);
  return {};
}

std::string member_table::why_type_differs(const std::string& address, const std::string& type) {
  return "the program at " + address + " lacks the message type '" + type +
         "', or has it with other fields; register a changed type under a new name in both programs, or use a "
         "named::capnp_message, which can gain fields";
}

/// Rendezvous hashing: all proxies agree, and a change moves only the keys of one member. Of two members with the same name, the older
/// one keeps the keys until it leaves. A member that lacks a part of the interface gets keys only if all members do.
const member_table::member* member_table::owner_of(std::uint64_t key) const {
  const auto best = std::ranges::max_element(members_, {}, [key](const auto& one) {
    return std::tuple(one.second.lacks.empty(), mixed(one.second.hash ^ key), -one.second.czxid);
  });
  return best == members_.end() ? nullptr : &best->second;
}

const member_table::member* member_table::next_in_turn(const std::function<bool(const member&)>& qualifies) {
  if (connected_ == 0) return nullptr;
  auto next = members_.upper_bound(last_turn_);
  for (std::size_t tried = 0; tried < members_.size(); ++tried, ++next) {
    if (next == members_.end()) next = members_.begin();
    if (!next->second.is_connected || !qualifies(next->second)) continue;
    last_turn_ = next->first;
    return &next->second;
  }
  return nullptr;
}

const member_table::problem* member_table::only_problem() const {
  return members_.empty() && !rejected_.empty() ? &rejected_.begin()->second : nullptr;
}

const member_table::link_state* member_table::find_link(link_number link) const {
  const auto found = links_.find(link);
  return found == links_.end() ? nullptr : &found->second;
}

std::string member_table::why_unreached(const member& wanted) {
  return wanted.last_error.empty() ? wanted.where.address.text() + " has not answered" : wanted.last_error;
}

member_table::problem member_table::missing_signature(const announcement& actor, const std::string& signature) {
  return {static_cast<std::int32_t>(zk::err::bad_arguments),
          "the actor at " + actor.address.text() + " has the wrong interface: it " +
              (actor.accepts.empty() ? "is untyped, but the proxy needs " : "lacks ") + signature};
}

void member_table::dial(std::int64_t now_ms, const std::string& znode, member& wanted, router_effects& fx) {
  wanted.link = ++last_link_;
  wanted.dialed_at_ms = now_ms;
  links_[wanted.link] = {.znode = znode, .address = wanted.where.address.text(), .changed_types = wanted.changed_types};
  fx.dials.push_back({wanted.link, wanted.where});
}

void member_table::set_tried(member& one) {
  if (!std::exchange(one.was_tried, true)) --untried_;
}

void member_table::set_connected(member& one, bool is_connected, router_effects& fx) {
  if (std::exchange(one.is_connected, is_connected) == is_connected) return;
  is_connected ? ++connected_ : --connected_;
  fx.member_changes.push_back({one.link, is_connected, one.where});
}

void member_table::drop_if_done(link_number link, router_effects& fx) {
  const auto& state = links_.at(link);
  if (!state.retired_at_ms || state.open_requests != 0) return;
  end_batch(link, fx);
  links_.erase(link);
  fx.drops.push_back(link);
}

}  // namespace troupe::named
