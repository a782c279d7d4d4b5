#include "simulator/peer_port.hpp"

#include <algorithm>
#include <utility>

#include "actors/config/listen_addresses.hpp"
#include "actors/peer/admission.hpp"

namespace troupe::sim {

namespace {

/// Releases are left to the commit actor, which hears of each one when the link is up.
bool refuses(const peer::hello_result& said) { return !said.error.empty() && !said.peer_too_old && !said.we_too_old; }

}  // namespace

peer_port::peer_port(peer::options o, node_config file, const std::string& host, std::int64_t now_ms)
    : options_(std::move(o)),
      file_(std::move(file)),
      listening_{host, file_.peer_address.value_or(endpoint{}).port},
      level_(options_.ensemble_level),
      started_ms_(now_ms),
      looking_since_ms_(now_ms) {
  const peer::options shipped;
  options_.call_all_after_ms = options_.timeout_ms * shipped.call_all_after_ms / shipped.timeout_ms;
}

void peer_port::on_members(const zab::membership& now) {
  if (const auto wanted = wanted_peer_address(file_, now); wanted && wanted->host == listening_.host)
    listening_ = *wanted;
  peer::take_membership(options_, now);
  is_stranger_ = !now.find(options_.self);
}

void peer_port::on_role(commit::role role, std::int64_t now_ms) {
  serves_ = role != commit::role::looking;
  if (serves_) options_.fresh = false;
  looking_since_ms_ = now_ms;
}

bool peer_port::connect(peer_port& a, peer_port& b, std::int64_t now_ms) {
  return (b.dials(a, now_ms) && b.greet(a)) || (a.dials(b, now_ms) && a.greet(b));
}

bool peer_port::dials(const peer_port& other, std::int64_t now_ms) const {
  const auto id = other.options_.self;
  const auto lists = [&](const std::vector<peer::member>& list) {
    return std::ranges::any_of(list, [&](const auto& m) {
      return m.id == id && endpoint{m.host, m.port} == other.listening_;
    });
  };
  const bool leaderless = !serves_ && now_ms - looking_since_ms_ > options_.call_all_after_ms;
  if (leaderless && lists(options_.configured)) return true;
  const auto linked = linked_ms_.find(id);
  const auto unlinked_ms = now_ms - (linked == linked_ms_.end() ? started_ms_ : linked->second);
  return lists(options_.members) && (id < options_.self || is_stranger_ || unlinked_ms > options_.call_all_after_ms);
}

bool peer_port::greet(peer_port& acceptor) {
  const auto hello = peer::make_hello(options_, acceptor.options_.self, level_);
  const auto heard = peer::check_hello(acceptor.options_, hello, acceptor.level_);
  if (refuses(heard) && !heard.refusal_is_answered()) return false;
  if (!refuses(heard)) acceptor.join(heard);
  const auto answer = peer::answer_hello(acceptor.options_, heard, acceptor.level_);
  const auto answered = peer::check_hello(options_, answer, level_);
  if (refuses(answered)) return false;
  news_.retired = news_.retired || answered.we_are_retired;
  join(answered);
  return !refuses(heard);
}

void peer_port::join(const peer::hello_result& other) {
  joining_ = true;
  if (peer::join_history(options_, other)) news_.joined_history = true;
  joining_ = false;
}

}  // namespace troupe::sim
