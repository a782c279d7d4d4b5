/// What a node says to the machine.

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <algorithm>

#include "client/core/codec.hpp"
#include "client/core/failure.hpp"
#include "client/core/machine.hpp"
#include "schema/actor_error.hpp"
#include "schema/flat_message.hpp"
#include "schema/settlement.hpp"

namespace troupe::client {

using wire::view;

namespace {

constexpr std::uint32_t request_header_bytes = 8;  ///< xid and op

capnp::ReaderOptions limits(std::size_t words) {
  capnp::ReaderOptions o;
  o.traversalLimitInWords = 1'024 + 8 * words;  // bytes of a body count once for the list, once for what reads it
  o.nestingLimit = 16;
  return o;
}

kj::ArrayPtr<const capnp::word> words_of(std::span<const std::uint64_t> s) {
  return kj::arrayPtr(reinterpret_cast<const capnp::word*>(s.data()), s.size());
}

}  // namespace

void machine::on_message(std::int64_t now_ms, std::span<const std::uint64_t> message) {
  if (phase_ != phase::greeting && phase_ != phase::logging_in && phase_ != phase::up) return;
  heard_ms_ = now_ms;
  try {
    capnp::FlatArrayMessageReader reader(words_of(message), limits(message.size()));
    take_message(now_ms, reader.getRoot<wire::ToClient>());
  } catch (const kj::Exception&) {
    lose(now_ms, "the node sent a malformed message");
  }
}

void machine::take_message(std::int64_t now_ms, wire::ToClient::Reader m) {
  switch (m.which()) {
    case wire::ToClient::WELCOME:
      if (phase_ != phase::greeting) return lose(now_ms, "the node sent a second handshake reply");
      return take_welcome(now_ms, m.getWelcome());
    case wire::ToClient::REFUSED:
      return take_refused(now_ms, m.getRefused());
    case wire::ToClient::ITEMS:
      if (phase_ == phase::logging_in && m.getItems().size() == 1 && m.getItems()[0].isResponse())
        return take_login_step(now_ms, m.getItems()[0].getResponse());
      if (phase_ != phase::up) return lose(now_ms, "the node sent a reply before the handshake");
      proven_ = true;
      choice_.served();
      for (auto i : m.getItems())
        if (!take_item(now_ms, i)) return;
      return;
  }
  lose(now_ms, "the node sent a message of an unknown type");
}

void machine::take_welcome(std::int64_t now_ms, wire::Welcome::Reader w) {
  refused_by_.clear();
  if (!w.getSession()) {
    bool had_one = session_ != 0;
    if (had_one) expire();
    if (phase_ == phase::closed) return;
    proven_ = had_one;  // it serves: it knows of the session's end
    return lose(now_ms, had_one ? "the session has expired" : "the node refused to open a session");
  }
  without_quorum_ = w.getReadOnly();
  if (!without_quorum_) {               // else a session that is new to us ends with the connection
    password_ = view(w.getPassword());  // first: no session without its password if it is malformed
    session_ = w.getSession();
  }
  // The transactions of a local session do not name it.
  node_zxid_ = options_.local_session ? 0 : w.getZxid();
  timeout_ms_ = std::max(w.getTimeoutMs(), 3);
  max_body_bytes_ = std::max(w.getMaxRequestBytes(), request_header_bytes) - request_header_bytes;
  options_.sasl ? begin_login() : begin_service(now_ms);
}

void machine::begin_service(std::int64_t now_ms) {
  phase_ = phase::up, sent_ms_ = now_ms;
  refusals_.clear(), told_refusals_ms_ = INT64_MIN;
  for (std::size_t i = 0; i < queue_.size(); ++i) check_size(queue_[i]);
  prepare_openings();
  if (without_quorum_) out_.note("no node has a quorum: the connection is read-only until a quorum is back");
  out_.session_is(session());
  out_.output_waits();
}

void machine::take_refused(std::int64_t now_ms, wire::Refused::Reader r) {
  std::string why(r.getWhy().begin(), r.getWhy().size());
  if (phase_ == phase::greeting && (r.getNewest() < 1 || r.getOldest() > wire::CLIENT_VERSION)) {
    refused_by_.insert(choice_.current());
    if (refused_by_.size() == options_.nodes)
      return end(r.getNewest() < 1 ? why : "no node supports this client's protocol version: " + why);
  }
  out_.note("refused: " + why);
  if (phase_ == phase::up) refuse_on_their_way(why);
  lose(now_ms, "the node refused the connection: " + why);
}

/// One of them is what the node does not take: none of them is to be asked again.
void machine::refuse_on_their_way(std::string_view why) {
  for (std::size_t i = 0; i < queue_.on_their_way(); ++i) {
    auto& r = queue_[i];
    if (r.call == 0 || r.answered) continue;
    if (r.what == kind::read) answer(r, static_cast<std::int32_t>(zk::err::bad_arguments), why);
    if (r.is_write()) r.what = kind::write_once;
  }
}

/// The requests without a response were not carried out, so they count as unsent. A write after one that has got CONNECTIONLOSS is
/// an exception, because it must not be applied.
void machine::take_stopping(std::int64_t now_ms) {
  for (std::size_t i = 0; i < queue_.on_their_way() && !has_lost_write_; ++i) {
    auto& r = queue_[i];
    if (r.answered && r.call && r.is_write()) break;  // Its deadline has passed in flight.
    r.call = 0;
  }
  lose(now_ms, "the node is stopping");
}

/// False if the connection is not used any more.
bool machine::take_item(std::int64_t now_ms, wire::Item::Reader i) {
  switch (i.which()) {
    case wire::Item::RESPONSE:
      return take_response(now_ms, i.getResponse());
    case wire::Item::EVENT:
      saw(i.getEvent().getZxid());
      return true;
    case wire::Item::ALIVE:
      saw(i.getAlive());
      subscriptions_.on_told(i.getAlive());
      return true;
    case wire::Item::STOPPING:
      take_stopping(now_ms);
      return false;
    case wire::Item::NOTIFICATION: {
      auto bytes = i.getNotification();
      // Data stands at a word of the message, in whole words.
      capnp::FlatArrayMessageReader reader(
          kj::arrayPtr(reinterpret_cast<const capnp::word*>(bytes.begin()), bytes.size() / 8),
          limits(bytes.size() / 8));
      auto n = reader.getRoot<wire::Notification>();
      saw(n.getZxid());
      if (subscriptions_.on_notification(n, out_)) return true;
      lose(now_ms, "the node sent changes in the middle of a subscription's initial state");
      return false;
    }
  }
  return true;  // of a later version
}

bool machine::take_response(std::int64_t now_ms, wire::Response::Reader r) {
  auto z = r.getZxid();
  saw(z);
  if (openings_sent_ && take_opening(r)) return phase_ == phase::up;
  auto call = r.getCall();
  auto sent = queue_.on_their_way();
  std::size_t at = 0;
  if (!sent || queue_.front().call != call) {  // only the answer to `auth` may overtake others
    while (at < sent && (queue_[at].call != call || queue_[at].what != kind::auth)) ++at;
    if (at >= sent) return lose(now_ms, "the node sent a reply that matches no request"), false;
  }
  auto& q = queue_[at];
  if (q.is_write() && r.getError() == code::connection_loss) {
    if (view(r.getBody()) == wire::interrupted_call) return take_interrupted_call(now_ms), false;
    has_lost_write_ = true;
  }
  // The next connection begins with this login, which the writes that it has overtaken must not get.
  for (std::size_t i = 0; i < at; ++i)
    if (queue_[i].is_write()) queue_[i].what = kind::write_once;
  if (!q.answered) settle(q, r);
  subscriptions_.on_told(z);
  if (phase_ != phase::up) return false;
  q.call = 0, q.answered = true;
  release_answered();
  return true;
}

/// Tells the asker what the node says.
void machine::settle(request& q, wire::Response::Reader r) {
  auto error = r.getError();
  // As where no node can be told: the session ends by its timeout.
  if (q.what == kind::close && without_quorum_) error = 0;
  auto body = view(r.getBody());  // first: what is malformed throws, and then nothing was answered
  const bool is_linearizable = q.what == kind::read && q.reference != 0;
  if (is_linearizable && q.op == zk::op::sync) {
    answered_sync_ = q.reference;
    sync_error_ = error;
  } else if (is_linearizable && (answered_sync_ != q.reference || sync_error_ != 0)) {
    error = answered_sync_ == q.reference ? sync_error_ : code::connection_loss;
    body = "the node could not confirm with a quorum that its data is current";
  }
  if (q.op == zk::op::call || q.op == zk::op::ask) error = wire::take_application_code(error, body);
  const auto path = error ? path_of(q) : std::string();
  q.answered = true;
  switch (q.what) {
    case kind::auth:
      if (!error) auth_.push_back(std::move(asked_auth_[q.reference]));
      asked_auth_.erase(q.reference);
      break;
    case kind::subscribe:
      if (error)
        subscriptions_.remove(q.reference);
      else
        subscriptions_.on_taken(q.reference, r.getZxid());
      break;
    default:
      break;
  }
  auto closes = q.what == kind::close;
  if (auto who = std::exchange(q.who, nobody); who != nobody)
    out_.answer(who, {error, r.getZxid(), body, error ? body : std::string_view{}, q.subscription(),
                      error ? operation_name(q.op) : std::string_view{}, path});
  if (closes) end("the application closed the client");
}

/// True if it answers what the connection began with.
bool machine::take_opening(wire::Response::Reader r) {
  std::size_t at = 0;
  while (at < openings_sent_ && openings_[at].call != r.getCall()) ++at;
  if (at == openings_sent_) return false;
  auto& o = openings_[at];
  if (o.op == zk::op::settle) {
    take_settlement(r.getError(), view(r.getBody()));
  } else if (!o.subscription) {
    if (r.getError()) return end("the node does not accept the client's credentials"), true;
  } else if (!r.getError()) {
    subscriptions_.on_taken(o.subscription, r.getZxid());
  } else if (subscriptions_.has(o.subscription)) {
    subscriptions_.remove(o.subscription);
    out_.tell(subscription_ended{
        o.subscription, "the node refused to resume the subscription: " + failure(r.getError(), {}, {}, {}).reason()});
  }
  o.call = 0;
  while (openings_sent_ && !openings_.front().call) openings_.pop_front(), --openings_sent_;
  return true;
}

}  // namespace troupe::client
