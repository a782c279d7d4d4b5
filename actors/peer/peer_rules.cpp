#include "actors/peer/peer_rules.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <format>
#include <utility>

#include "actors/peer/secret.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/zab/discovery_quorum.hpp"

namespace troupe::peer {

namespace {

using outcome = handshake_step::outcome;

std::string claimed_twice(node_id id, const std::string& one, const std::string& other) {
  return fmt::format("{} and {} both claim to be node {}: give each node its own `id`", one, other, id);
}

std::string another_secret(node_id from) {
  return fmt::format("node {} has a different secret than this node (peer-secret)", from);
}

std::string retired_stranger_text(node_id id) {
  return fmt::format(
      "node {} is not a member, and runs on a data directory that was replaced; stop it, or empty that directory", id);
}

/// A peer that is refused is dialled again about once a second.
constexpr std::int64_t answer_memory_ms = 5'000;
/// Callers cannot make the node read its configuration more often than this, for each member.
constexpr std::int64_t file_reading_interval_ms = 1'000;

/// So many proofs fit into a Hello of `max_hello` bytes.
constexpr std::size_t max_more_proofs = 32;

/// The first of our secrets from which one of the proofs was made. Null if there is none.
const std::string* proven_secret(const options& own, const proving& how, const std::vector<std::string>& proofs) {
  const auto is_proven = [&](const std::string& secret) {
    const auto expected = prove(secret, how);
    return std::ranges::any_of(proofs, [&](const std::string& proof) { return is_equal(proof, expected); });
  };
  if (is_proven(own.secret)) return &own.secret;
  const auto found = std::ranges::find_if(own.more_secrets, is_proven);
  return found == own.more_secrets.end() ? nullptr : &*found;
}

/// Only a member has an address at which a replaced machine could prove that it is back. A peer with a later membership may be one.
bool is_retired_stranger(const options& own, const hello_result& peer) {
  return own.instances.is_retired(peer.instance) && find_member(own.members, peer.from) == nullptr &&
         peer.members_version <= own.members_version;
}

/// For a member. A stale file must not bring back a retired directory, so that needs the address which the ensemble has recorded.
endpoint expected_address(const options& own, const hello_result& peer) {
  const auto recorded = zab::with_recorded_addresses(own.membership);
  const auto* entry = recorded.find(peer.from);
  if (own.instances.is_retired(peer.instance) && !recorded.moved && entry && zab::names_host(entry->address))
    return entry->address;
  const auto* dialed = find_member(own.members, peer.from);
  return {dialed->host, dialed->port};
}

std::string host_of(const std::string& address) { return address.substr(0, address.rfind(':')); }

/// A machine with several addresses may call from another one than that at which it serves.
bool is_at_host(const edited_host& edited, const std::string& peer_address, const std::string& client_host) {
  const auto source = host_of(peer_address);
  return client_host == edited.host ||
         std::ranges::any_of(edited.ips, [&](const auto& ip) { return ip == source || ip == client_host; });
}

/// Whether a quorum of the members has last called from retired directories. Their replacements may then have committed writes that
/// this node lacks.
bool are_retired_callers_a_quorum(const options& own, const std::map<node_id, zab::instance_id>& callers) {
  std::vector<node_id> retired;
  for (const auto& [id, instance] : callers)
    if (own.instances.is_retired(instance)) retired.push_back(id);
  return zab::could_have_committed_alone(own.membership, retired);
}

const std::string* secret_of_acceptor(const options& own, const handshake& state) {
  const auto& theirs = state.said.secret;
  auto proofs = theirs.more_proofs;
  proofs.push_back(theirs.proof);
  return proven_secret(own, {false, state.said.from, own.self, state.challenge, theirs.challenge}, proofs);
}

}  // namespace

void peer_rules::on_members(const zab::membership& now, std::int64_t now_ms) {
  // The same name may now stand for the machine of a replacement.
  std::erase_if(answers_, [&](const auto& one) {
    return options_.instances.of(one.first) != now.committed_instances.of(one.first);
  });
  take_membership(options_, now);
  dialer_.on_members(now_ms);
}

shared_bytes peer_rules::first_hello(handshake& state) const {
  if (!options_.secret.empty()) state.challenge = draw_challenge();
  if (doubts_address(state.dialed)) state.probed = connected_.at(state.dialed).instance;
  return make_hello(options_, state.dialed, options_.ensemble_level, {state.challenge, {}}, state.probed);
}

handshake_step peer_rules::on_hello(handshake& state, const shared_bytes& body, std::int64_t now_ms) {
  state.said = check_hello(options_, body, options_.ensemble_level);
  const auto& said = state.said;
  if (state.dialed == 0) callers_[said.from] = said.instance;
  handshake_step step{.error = objection(state, now_ms)};
  const bool has_secret = !options_.secret.empty() && !said.secret.challenge.empty();
  if (state.dialed != 0) {
    if (!step.error.empty()) return step;
    step.result = outcome::accepted;
    if (!has_secret) return step;
    const auto proof = prove(*secret_of_acceptor(options_, state),
                             {true, options_.self, said.from, said.secret.challenge, state.challenge});
    step.reply = {kind::proof, make_proof(proof)};
    return step;
  }
  if (!step.error.empty() && said.error.empty()) ask_file_about(said.from, now_ms);
  if (!step.error.empty() && !said.refusal_is_answered()) return step;
  step.reply = acceptor_hello(state);
  if (step.error.empty()) step.result = has_secret ? outcome::awaits_proof : outcome::accepted;
  return step;
}

handshake_step::frame peer_rules::acceptor_hello(handshake& state) const {
  const auto& said = state.said;
  secret_words ours;
  if (!options_.secret.empty() && !said.secret.challenge.empty() && !said.wrong_id) {
    state.challenge = draw_challenge();
    const proving how{false, options_.self, said.from, said.secret.challenge, state.challenge};
    ours = {state.challenge, prove(options_.secret, how)};
    for (const auto& secret : options_.more_secrets)
      if (ours.more_proofs.size() < max_more_proofs) ours.more_proofs.push_back(prove(secret, how));
  }
  return {kind::hello, answer_hello(options_, said, options_.ensemble_level, ours)};
}

/// The caller needs to prove no secret: if it can verify one of our proofs, then it has a secret that we accept.
handshake_step::frame peer_rules::answer_check(handshake& state, const shared_bytes& body, std::int64_t now_ms) const {
  state.said = check_hello(options_, body, options_.ensemble_level);
  const auto& said = state.said;
  // As in a real handshake, a caller that does not know the name of the ensemble learns nothing about it.
  if (!said.error.empty() && !said.refusal_is_answered() && !said.we_too_old)
    return {kind::check, make_refusal("the ensemble's name or the ids differ; compare `ensemble`, `id` and `members`")};
  // A node without data takes the restore id from our Hello and dials again, so only its credentials can be wrong.
  const bool may_join = said.another_mark && said.mark.empty() && said.ensemble_id == 0 && said.error == said.mismatch;
  auto error = may_join ? credentials_objection(state, now_ms) : identity_objection(state, now_ms);
  if (error.empty() && is_retired_stranger(options_, said)) error = retired_stranger_text(said.from);
  return error.empty() ? acceptor_hello(state) : handshake_step::frame{kind::check, make_refusal(error)};
}

std::string peer_rules::refusal_in_answer(handshake& state, const handshake_step::frame& answer) const {
  if (answer.what == kind::check) return "it reports: " + read_refusal(options_, answer.body);
  state.said = check_hello(options_, answer.body, options_.ensemble_level);
  return identity_objection(state, 0);
}

handshake_step peer_rules::on_proof(const handshake& state, const shared_bytes& body, std::int64_t now_ms) const {
  const auto& said = state.said;
  const proving how{true, said.from, options_.self, state.challenge, said.secret.challenge};
  if (proven_secret(options_, how, {read_proof(options_, body)}) == nullptr)
    return {.error = another_secret(said.from)};
  // Another instance may have connected since the Hello.
  const auto present = connected_.find(said.from);
  const bool is_contested = present != connected_.end() && present->second.instance != said.instance;
  const auto error = is_contested ? instance_objection(state, now_ms) : "";
  return {error.empty() ? outcome::accepted : outcome::refused, error};
}

/// Only an answer at a member's address counts, because a clone can call from anywhere with the same ids and secrets.
bool peer_rules::is_fenced_by(const handshake& refused, std::int64_t now_ms) {
  const bool lists_us = callers_.contains(refused.dialed) && callers_.at(refused.dialed) == refused.said.instance;
  if (!options_.store_fence || !has_superseded_us(options_, refused.said, lists_us)) return false;
  if (refused.dialed != refused.said.from || std::ranges::count(options_.members, refused.dialed_at) == 0) return false;
  if (!certificate_objection(refused, now_ms).empty() || !secret_objection(refused).empty()) return false;
  std::exchange(options_.store_fence, nullptr)(options_.ensemble_id, refused.dialed);
  return true;
}

void peer_rules::on_connected(const handshake& done) {
  const bool has_proved_secret = !options_.secret.empty() && !done.said.secret.challenge.empty();
  connected_[done.said.from] = {done.said.instance, done.peer_address, done.said.clients.host, has_proved_secret};
  dialer_.on_connected(done.said.from);
}

void peer_rules::on_connection_lost(node_id peer, std::int64_t lasted_ms, std::int64_t now_ms) {
  connected_.erase(peer);
  dialer_.on_connection_lost(peer, lasted_ms, now_ms);
}

std::string peer_rules::identity_objection(const handshake& state, std::int64_t now_ms) const {
  const auto& said = state.said;
  if (said.wrong_id && said.from == options_.self)
    return claimed_twice(said.from, state.peer_address, state.own_address);
  if (!said.error.empty()) return said.error;
  if (state.dialed != 0 && said.from != state.dialed)
    return fmt::format("expected node {}, but node {} answered: correct `members` on this node or `id` on that node",
                       state.dialed, said.from);
  return credentials_objection(state, now_ms);
}

std::string peer_rules::credentials_objection(const handshake& state, std::int64_t now_ms) const {
  if (auto error = certificate_objection(state, now_ms); !error.empty()) return error;
  return secret_objection(state);
}

std::string peer_rules::objection(handshake& state, std::int64_t now_ms) {
  if (auto error = identity_objection(state, now_ms); !error.empty()) {
    // The Hello itself is in order, so the objection is to the certificate or the secret.
    if (state.said.error.empty() && state.said.from == state.dialed)
      state.said.cause = status::connection_cause::credentials;
    return error;
  }
  if (auto error = displacement_objection(state); !error.empty()) return error;
  const auto of_address = address_objection(state, now_ms);
  if (auto error = joining_objection(state, now_ms); !error.empty()) return error;
  const auto of_instance = instance_objection(state, now_ms);
  return of_instance.empty() ? of_address : of_instance;
}

bool peer_rules::is_replaced(const handshake& open) const {
  return is_retired_stranger(options_, open.said) ||
         (options_.instances.is_retired(open.said.instance) && is_misplaced(open.said));
}

bool peer_rules::has_answered_at_address(node_id id, zab::instance_id instance) const {
  const auto found = answers_.find(id);
  return found != answers_.end() && found->second.instance == instance &&
         std::ranges::count(options_.members, found->second.address) != 0;
}

/// Only where files are followed can a voter join from any address.
bool peer_rules::doubts_address(node_id id) const {
  const auto present = connected_.find(id);
  if (!options_.membership.from_file || present == connected_.end()) return false;
  return options_.membership.votes(id) && zab::names_host(options_.membership.find(id)->address) &&
         !has_answered_at_address(id, present->second.instance);
}

std::string peer_rules::on_probe_ended(node_id id, std::int64_t now_ms) {
  if (!doubts_address(id)) return {};
  ask_file_about(id, now_ms);
  const auto& present = connected_.at(id);
  const auto* edited = edited_host_of(id, now_ms);
  return edited != nullptr && is_at_host(*edited, present.address, present.client_host) ? "" : host_of(present.address);
}

/// A refused caller tries again at once, and by then the answer has arrived.
void peer_rules::ask_file_about(node_id id, std::int64_t now_ms) {
  const auto* applied = find_member(options_.members, id);
  if (!options_.membership.from_file || applied == nullptr) return;
  auto& reading = readings_[id];
  if (now_ms < reading.ask_again_ms) return;
  reading.ask_again_ms = now_ms + file_reading_interval_ms;
  options_.ask_file(*applied);
}

void peer_rules::on_edited_host(edited_host found, std::int64_t now_ms) {
  auto& reading = readings_[found.id];
  reading.found = std::move(found);
  reading.expires_ms = now_ms + answer_memory_ms;
}

const edited_host* peer_rules::edited_host_of(node_id id, std::int64_t now_ms) const {
  const auto reading = readings_.find(id);
  if (reading == readings_.end() || now_ms >= reading->second.expires_ms) return nullptr;
  return reading->second.found.host.empty() ? nullptr : &reading->second.found;
}

/// Where files are followed, a successor at a new address must join before the others restart, or those restarts cost the quorum.
/// The successor's directory may be retired: until the nodes reload their files, the old machine can take its place back.
/// Only an edit that this node has not yet applied admits a retired directory, so a stale file does not.
bool peer_rules::is_successor(const handshake& state, std::int64_t now_ms) const {
  const auto& said = state.said;
  if (!options_.membership.from_file || state.dialed != 0) return false;
  if (connected_.contains(said.from) && connected_.at(said.from).instance != said.instance) return false;
  const bool is_retired = options_.instances.is_retired(said.instance);
  if (!is_retired && may_call_from_anywhere(options_, said)) return true;
  if (is_retired && are_retired_callers_a_quorum(options_, callers_)) return false;
  const auto* edited = edited_host_of(said.from, now_ms);
  return edited != nullptr && is_at_host(*edited, state.peer_address, said.clients.host);
}

bool peer_rules::is_misplaced(const hello_result& peer) const {
  if (!must_prove_address(options_, peer)) return false;
  const auto found = answers_.find(peer.from);
  if (found == answers_.end() || found->second.instance != peer.instance) return true;
  const auto& address = found->second.address;
  // The file may be ahead of the log. But a stale file has the very address at which a replaced machine boots.
  if (options_.instances.is_retired(peer.instance))
    return expected_address(options_, peer) != endpoint{address.host, address.port};
  return std::ranges::count(options_.members, address) == 0 && std::ranges::count(options_.configured, address) == 0;
}

/// Only a dial proves where a peer is, because names, NAT and wildcard addresses make any claim ambiguous. A refusal counts as an
/// answer too, so that two nodes can each prove their address to the other.
std::string peer_rules::address_objection(handshake& state, std::int64_t now_ms) {
  auto& said = state.said;
  if (state.dialed != 0)
    answers_[said.from] = {said.instance, state.dialed_at, {said.mark, said.history, said.ensemble_id != 0}, now_ms};
  if (said.expects_us_at.port != 0)
    return fmt::format("node {} accepts the data directory of this node only if it answers at {}", said.from,
                       said.expects_us_at.text());
  if (is_retired_stranger(options_, said)) return retired_stranger_text(said.from);
  if (!is_misplaced(said) || is_successor(state, now_ms)) return {};
  said.expected_at = expected_address(options_, said);
  // A replaced machine may call for ever. If it is back at the address, the next regular dial finds it.
  if (state.dialed == 0 && !options_.instances.is_retired(said.instance)) dialer_.call_back(said.from, now_ms);
  return fmt::format("node {} has another data directory than the member, so it is accepted only if it answers at {}",
                     said.from, said.expected_at.text());
}

std::vector<const peer_rules::answer*> peer_rules::recent_answers(const std::string& mark, std::int64_t now_ms) const {
  std::vector<const answer*> found;
  for (const auto& [id, one] : answers_) {
    const bool is_connected = connected_.contains(id) && connected_.at(id).instance == one.instance;
    if (one.said.mark == mark && (is_connected || now_ms - one.at_ms <= answer_memory_ms)) found.push_back(&one);
  }
  return found;
}

faction peer_rules::with_answers(faction side, std::int64_t now_ms) const {
  std::vector<node_id> serving;
  for (const auto* one : recent_answers(side.mark.text(), now_ms)) {
    if (!one->said.has_served) continue;
    side = one->said;
    serving.push_back(one->address.id);
  }
  side.has_quorum = !serving.empty() && options_.membership.quorum(serving);
  return side;
}

/// A drill or a clone can call from anywhere with the ids and secrets of the members, so only an answer at their addresses counts.
/// That leaves no way to check a caller whose id no list has: it may have been added after the file was written.
std::string peer_rules::joining_objection(handshake& state, std::int64_t now_ms) {
  auto& said = state.said;
  if (!would_join(options_, said)) return {};
  const auto ours = with_answers({options_.mark, options_.history}, now_ms);
  const auto theirs = with_answers({said.mark, said.history, said.ensemble_id != 0}, now_ms);
  const auto* listed = find_member(options_.members, said.from);
  if (listed == nullptr) listed = find_member(options_.configured, said.from);
  if (!should_leave(ours, theirs)) {
    said.refuse_for_mark();
  } else if (listed != nullptr && recent_answers(said.mark, now_ms).empty()) {
    dialer_.call_back(said.from, now_ms);
    said.error = fmt::format(
        "this node has no data, and joins the ensemble of node {} only if that node answers at {}, its address in "
        "`members`",
        said.from, endpoint{listed->host, listed->port}.text());
  }
  return said.error;
}

std::string peer_rules::instance_objection(const handshake& state, std::int64_t now_ms) const {
  const auto& said = state.said;
  if (state.probed != 0 && state.probed == said.instance) return "it has only confirmed its address";
  if (!connected_.contains(said.from)) return {};
  const auto& present = connected_.at(said.from);
  // Of two machines, the one that the file names wins, even if the other is bound. An edit on disk makes that address stale.
  // The winner counts only once a quorum has bound it, so the quorum must not need the other machine.
  std::vector<node_id> others{options_.self};
  for (const auto& [id, one] : connected_)
    if (id != said.from) others.push_back(id);
  const bool file_decides = options_.membership.from_file && said.instance != present.instance &&
                            edited_host_of(said.from, now_ms) == nullptr && options_.membership.quorum(others);
  if (file_decides && has_answered_at_address(said.from, said.instance)) return {};
  const bool keeps_place = file_decides && has_answered_at_address(said.from, present.instance);
  if ((!keeps_place || would_join(options_, said)) &&
      replaces_connection(options_, said, present.instance, state.dialed == 0))
    return {};
  return fmt::format("node {} is already connected; if this recurs, {}", said.from,
                     claimed_twice(said.from, present.address, state.peer_address));
}

/// The CA may have signed other certificates too, such as those of clients.
std::string peer_rules::certificate_objection(const handshake& state, std::int64_t now_ms) const {
  if (!state.is_certificate_for || !options_.verifies_names) return {};
  const auto from = state.said.from;
  const auto* listed = find_member(options_.members, from);
  // A lone clone adds the nodes of its file only once one of them is in sync.
  if (listed == nullptr && options_.provisional && options_.membership.from_file)
    listed = find_member(options_.configured, from);
  if (listed == nullptr) {  // No list says which name its certificate must have.
    if (!options_.secret.empty() && options_.secret_required) return {};
    return fmt::format(
        "node {} is not a member; add it as an observer first, with `troupe member add {} HOST:PORT --observer`", from,
        from);
  }
  if (state.is_certificate_for(listed->host)) return {};
  // The member may have moved while this node was down, and only the file knows its new host. A followed file may have
  // been reloaded ahead of a move.
  const auto* fallback =
      options_.membership.from_file ? find_member(options_.configured, from) : dialer_.fallback_address(from, now_ms);
  if (fallback != nullptr && state.is_certificate_for(fallback->host)) return {};
  const auto* edited = state.dialed == 0 ? edited_host_of(from, now_ms) : nullptr;
  if (edited != nullptr && state.is_certificate_for(edited->host)) return {};
  return fmt::format("node {} is {} in members, and its certificate is for {} (peer-tls-certificate)", from,
                     listed->host, state.certificate_names);
}

std::string peer_rules::secret_objection(const handshake& state) const {
  const auto from = state.said.from;
  const auto& challenge = state.said.secret.challenge;
  if (options_.secret.empty()) return {};
  if (challenge.empty()) {
    if (options_.secret_required)
      return std::format("node {} has no secret, but this node requires one (peer-secret)", from);
    // The secret is optional only so that it can be given to the members, or taken from them, one at a time.
    if (find_member(options_.members, from) != nullptr) return {};
    return std::format("node {} has no secret, and is not a member: give it the secret of this node (peer-secret)",
                       from);
  }
  if (challenge.size() != challenge_bytes) return "sent a challenge of the wrong length";
  if (state.dialed == 0) return {};  // The dialer's proof comes in its second frame.
  return secret_of_acceptor(options_, state) != nullptr ? "" : another_secret(from);
}

/// Anybody can claim a member's id and data directory. If that member has really restarted without its secret, its former connection
/// ends within `peer-timeout`.
std::string peer_rules::displacement_objection(const handshake& state) const {
  const auto present = connected_.find(state.said.from);
  if (present == connected_.end() || !present->second.has_proved_secret || !state.said.secret.challenge.empty())
    return {};
  return std::format(
      "a node without the secret claims to be node {}, which is connected and has proved it (peer-secret)",
      state.said.from);
}

}  // namespace troupe::peer
