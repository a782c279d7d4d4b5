#include "actors/peer/hello.hpp"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>
#include <spdlog/fmt/fmt.h>

#include <algorithm>

#include "actors/peer/admission.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/zab/own_trees.hpp"
#include "schema/link.capnp.h"
#include "schema/orders.capnp.h"
#include "schema/version.hpp"

namespace troupe::peer {

namespace {

shared_bytes flat(capnp::MallocMessageBuilder& message) {
  auto words = capnp::messageToFlatArray(message);
  auto bytes = words.asChars();
  return shared_bytes::copy_of({bytes.begin(), bytes.size()});
}

capnp::Data::Reader data_of(const std::string& s) { return {reinterpret_cast<const capnp::byte*>(s.data()), s.size()}; }

std::string text_of(capnp::Data::Reader d) { return {reinterpret_cast<const char*>(d.begin()), d.size()}; }

/// The message in what somebody sent whom we don't know yet.
class first_message {
 public:
  first_message(const options& o, const shared_bytes& body)
      : message_(kj::arrayPtr(reinterpret_cast<const capnp::word*>(body.data()), body.size() / sizeof(capnp::word)),
                 limits(o)) {}
  template <class T>
  typename T::Reader as() {
    return message_.getRoot<T>();
  }

 private:
  static capnp::ReaderOptions limits(const options& o) {
    capnp::ReaderOptions result;
    result.traversalLimitInWords = o.max_hello / 8;
    result.nestingLimit = 4;
    return result;
  }
  capnp::FlatArrayMessageReader message_;
};

/// What a stranger sent, for a line of the log: short, and nothing in it that ends the line or moves the cursor.
std::string harmless(std::string text, std::size_t max_size = 128) {
  if (text.size() > max_size) text.resize(max_size);
  for (auto& c : text)
    if (c < ' ' || c > '~') c = '?';
  return text;
}

constexpr std::size_t max_refusal_size = 400;

constexpr std::string_view marked = " restored ";

/// "troupe", or "troupe restored 1a2b3c4d".
std::string full_name(const std::string& ensemble, const std::string& mark) {
  return mark.empty() ? ensemble : ensemble + std::string(marked) + mark;
}

std::string mark_in(const std::string& full, const std::string& name) {
  const auto begin = name + std::string(marked);
  return full.starts_with(begin) ? full.substr(begin.size()) : "";
}

/// The introductions then decide which tree stays (cluster/zab/own_trees.hpp).
bool is_single_that_lists(const options& o, node_id peer) {
  // `configured` is the file at the start. The nodes that a reload has added are members already.
  const bool is_listed =
      find_member(o.configured, peer) != nullptr || (o.membership.from_file && find_member(o.members, peer) != nullptr);
  return zab::lone_member(o.membership) != 0 && is_listed;
}

wire::Hello::Builder fill_hello(capnp::MallocMessageBuilder& message, const options& o, const std::string& mark,
                                node_id to, level_t level, const secret_words& secret) {
  auto h = message.initRoot<wire::Hello>();
  h.setVersion(o.release.known);
  h.setOldest(level);
  h.setHighest(o.release.highest);
  h.setEnsemble(full_name(o.ensemble, mark).c_str());
  h.setEnsembleId(o.ensemble_id);
  h.setHistory(o.history.text().c_str());
  h.setInstance(o.instance);
  h.setMembersVersion(o.members_version);
  h.setFrom(o.self);
  h.setTo(to);
  h.setBoot(o.boot);
  h.setRanAlone(is_single_that_lists(o, to));
  h.setAnswersProbes(true);
  h.setRelease(TROUPE_VERSION_TEXT);
  if (o.clients.port != 0) h.setClients(o.clients.text().c_str());
  if (!secret.challenge.empty()) h.setChallenge(data_of(secret.challenge));
  if (!secret.proof.empty()) h.setProof(data_of(secret.proof));
  if (secret.more_proofs.empty()) return h;
  auto proofs = h.initMoreProofs(static_cast<unsigned>(secret.more_proofs.size()));
  for (unsigned i = 0; i < proofs.size(); ++i) proofs.set(i, data_of(secret.more_proofs[i]));
  return h;
}

/// Which side is the older one, if their identities tell.
std::string kinship_text(const zab::history_identity& ours, const zab::history_identity& theirs) {
  if (theirs.descends_from(ours.id)) return ". This node has the data from before the restore or recovery";
  if (ours.descends_from(theirs.id)) return ". That node has the data from before the restore or recovery";
  return {};
}

/// Sets `error` unless the peer belongs to our ensemble, or to one that we may come to belong to.
void check_ensemble(const options& o, wire::Hello::Reader h, hello_result& out) {
  const std::string theirs(h.getEnsemble().begin(), h.getEnsemble().size());
  const auto ours = full_name(o.ensemble, o.mark);
  out.mark = mark_in(theirs, o.ensemble);
  out.another_mark = out.mark != o.mark && (theirs == o.ensemble || !out.mark.empty());
  // The introductions decide whether a node that has bootstrapped itself gives way.
  const bool may_give_way = o.provisional && !o.fresh && out.another_mark && h.getEnsembleId() != 0;
  if (theirs != ours && !may_give_way) {
    const auto names = fmt::format("belongs to ensemble '{}', but this node belongs to '{}'", harmless(theirs), ours);
    out.mismatch =
        fmt::format("ensemble id mismatch: node {} {}{}{}", h.getFrom(), names, kinship_text(o.history, out.history),
                    h.getEnsembleId() == 0 ? ". That node has not served with this data" : "");
    if (would_join(o, out)) return;
    if (out.another_mark)
      out.refuse_for_mark();
    else
      out.error = names;
  } else if (o.ensemble_id != 0 && h.getEnsembleId() != 0 && h.getEnsembleId() != o.ensemble_id && !h.getRanAlone() &&
             !is_single_that_lists(o, h.getFrom())) {
    out.another_ensemble = true;
    out.cause = status::connection_cause::other_ensemble_id;
    out.error = zab::another_ensemble(h.getFrom(), h.getEnsembleId(), o.ensemble_id);
  }
}

}  // namespace

void hello_result::refuse_for_mark() {
  error = mismatch;
  cause = ensemble_id == 0 ? status::connection_cause::unserved_restore_id : status::connection_cause::other_restore_id;
}

shared_bytes make_hello(const options& o, node_id to, level_t level, const secret_words& secret,
                        zab::instance_id probed) {
  capnp::MallocMessageBuilder message;
  fill_hello(message, o, o.mark, to, level, secret).setProbed(probed);
  return flat(message);
}

shared_bytes answer_hello(const options& o, const hello_result& dialer, level_t level, const secret_words& secret) {
  capnp::MallocMessageBuilder message;
  auto h = fill_hello(message, o, dialer.error.empty() ? dialer.mark : o.mark, dialer.from, level, secret);
  if (dialer.expected_at.port != 0) h.setExpectedAt(dialer.expected_at.text().c_str());
  return flat(message);
}

shared_bytes make_proof(const std::string& proof) {
  capnp::MallocMessageBuilder message;
  message.initRoot<wire::Proof>().setProof(data_of(proof));
  return flat(message);
}

std::string read_proof(const options& o, const shared_bytes& body) {
  std::string result;
  const auto malformed =
      kj::runCatchingExceptions([&] { result = text_of(first_message(o, body).as<wire::Proof>().getProof()); });
  return malformed == nullptr ? result : std::string();
}

shared_bytes make_refusal(const std::string& reason) {
  capnp::MallocMessageBuilder message;
  message.initRoot<wire::CommandFrame>().setDenial(reason.substr(0, max_refusal_size).c_str());
  return flat(message);
}

std::string read_refusal(const options& o, const shared_bytes& body) {
  std::string reason;
  const auto malformed =
      kj::runCatchingExceptions([&] { reason = first_message(o, body).as<wire::CommandFrame>().getDenial().cStr(); });
  return malformed == nullptr ? harmless(reason, max_refusal_size) : "a malformed refusal";
}

hello_result check_hello(const options& o, const shared_bytes& body, level_t level) {
  hello_result out;
  auto e = kj::runCatchingExceptions([&] {
    first_message message(o, body);
    const auto h = message.as<wire::Hello>();
    out.history = zab::parse_history_identity(h.getHistory().cStr()).value_or(zab::history_identity{});
    out.boot = h.getBoot();
    out.ensemble_id = h.getEnsembleId();
    out.instance = h.getInstance();
    out.members_version = h.getMembersVersion();
    out.expects_us_at = parse_endpoint(harmless(h.getExpectedAt())).value_or(endpoint{});
    if (h.getVersion() < first_level)
      out.error = "reports no feature level";
    else
      check_ensemble(o, h, out);
    out.stranger = std::none_of(o.members.begin(), o.members.end(), [&](auto& m) { return m.id == h.getFrom(); });
    if (out.error.empty() && (h.getTo() != o.self || h.getFrom() == o.self)) {
      out.wrong_id = !out.stranger || h.getFrom() == o.self;
      out.error = h.getFrom() == o.self ? fmt::format("has the id {}, which is also the id of this node", o.self)
                                        : fmt::format("expects node {}, but this is node {}", h.getTo(), o.self);
    }
    if (out.error.empty() && h.getFrom() == 0) out.error = "claims to be node 0, which is not a valid id";
    out.from = h.getFrom();
    out.clients = parse_endpoint(h.getClients()).value_or(endpoint{});
    out.says = {h.getVersion(), h.getHighest()};
    out.ensemble = h.getOldest();
    out.secret = {text_of(h.getChallenge()), text_of(h.getProof())};
    for (const auto proof : h.getMoreProofs()) out.secret.more_proofs.push_back(text_of(proof));
    out.is_probe = out.error.empty() && h.getProbed() != 0 && h.getProbed() == o.instance;
    if (out.is_probe) out.error = "has only checked the address of this node";
    if (!out.error.empty()) return;
    const bool is_unsupported = h.getVersion() < base_level || h.getRelease().size() == 0;
    out.peer_too_old = is_unsupported || h.getVersion() < level;
    out.we_too_old = h.getOldest() > o.release.known;
    if (is_unsupported)
      out.error = fmt::format(
          "node {} runs a release of Troupe before 0.11.0, which cannot serve beside this release: upgrade that node",
          out.from);
    else if (out.peer_too_old)
      out.error = fmt::format(
          "node {} runs a release of Troupe that supports feature level {}, but the ensemble is at level {}: upgrade "
          "that node",
          out.from, h.getVersion(), level);
    else if (out.we_too_old)
      out.error = too_old_for(h.getOldest(), o.release.known);
  });
  if (e != nullptr) out.error = "sent no Hello";
  return out;
}

}  // namespace troupe::peer
