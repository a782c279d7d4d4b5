/// The machine's requests: how they come in, and how they go out.

#include <capnp/message.h>

#include <algorithm>
#include <stdexcept>

#include "client/core/codec.hpp"
#include "client/core/longest_wait.hpp"
#include "client/core/machine.hpp"
#include "schema/linearizable_reads.hpp"

namespace troupe::client {

namespace {

constexpr std::size_t item_words = capnp::sizeInWords<wire::ClientRequest>();
constexpr std::size_t frame_words = 16;  ///< everything around the items, generously
constexpr std::size_t words_for(std::size_t bytes) { return (bytes + 7) / 8; }

/// Appends a frame whose message takes at most `most` words: built where it leaves from.
template <class F>
void append_frame(word_buffer& out, std::size_t most, F&& build) {
  auto at = out.size();
  out.resize(at + 2 + most);  // zeros, as a builder wants them
  capnp::FlatMessageBuilder message(kj::arrayPtr(reinterpret_cast<capnp::word*>(out.data() + at + 2), most));
  build(message.initRoot<wire::FromClient>());
  auto words = message.getSegmentsForOutput()[0].size();
  frame_header h{static_cast<std::uint32_t>((1 + words) * 8), frame_kind, 0};
  std::memcpy(&out[at], &h, sizeof h);
  const std::uint32_t table[2] = {0, static_cast<std::uint32_t>(words)};  // one segment
  std::memcpy(&out[at + 1], table, sizeof table);
  out.resize(at + 2 + words);
}

capnp::Data::Reader data_of(std::string_view s) { return {reinterpret_cast<const kj::byte*>(s.data()), s.size()}; }

}  // namespace

std::int32_t machine::refusal() const {
  if (phase_ == phase::closed || closing_) return code::closed;
  if (queue_.size() >= options_.max_requests || queue_.bytes() >= options_.max_bytes) return code::too_many;
  return 0;
}

request machine::make_request(std::int64_t now_ms, ticket who, kind what, zk::op op, std::int64_t deadline_ms,
                              std::int64_t reference) {
  request r;
  r.who = who, r.what = what, r.op = op, r.reference = reference;
  r.waited = phase_ != phase::up;
  if (!deadline_ms) deadline_ms = options_.deadline_ms;
  if (deadline_ms > 0) r.deadline_ms = now_ms + capped(std::chrono::milliseconds(deadline_ms)).count();
  return r;
}

/// If the connection breaks between the two replies, only the read is repeated. That is enough, because no node accepts
/// a client that has seen a later zxid than its own.
std::int64_t machine::add_confirmed_sync(std::int64_t now_ms, std::int64_t deadline_ms) {
  ++last_sync_;
  queue_.add(make_request(now_ms, nobody, kind::read, zk::op::sync, deadline_ms, last_sync_),
             [](jute::writer& out) { out.ustring(confirmed_sync_path); });
  return last_sync_;
}

void machine::authenticate(std::int64_t now_ms, ticket who, std::int64_t deadline_ms, add_auth a) {
  auto reference = ++last_auth_;
  queue_.add(make_request(now_ms, who, kind::auth, zk::op::auth, deadline_ms, reference),
             [&](jute::writer& w) { w.i32(0), w.ustring(a.scheme), w.buffer(a.auth); });
  asked_auth_.emplace(reference, std::move(a));
  if (phase_ == phase::up) out_.output_waits();
}

std::int64_t machine::subscribe(std::int64_t now_ms, ticket who, std::int64_t deadline_ms, std::string path,
                                scope where, bool with_data, zxid_t since) {
  // From what somebody else was told, or a former life of the program: a node that has not got there yet would refuse it.
  if (since > last_zxid_)
    ask(now_ms, nobody, kind::read, zk::op::sync, deadline_ms, [&](jute::writer& w) { w.ustring(path); });
  auto id = subscriptions_.add(std::move(path), where, with_data, since);
  // The body is made when it goes out: where the subscription stands may be further by then.
  queue_.add(make_request(now_ms, who, kind::subscribe, zk::op::subscribe, deadline_ms, id), [](auto&) {});
  if (phase_ == phase::up) out_.output_waits();
  return id;
}

void machine::unsubscribe(std::int64_t now_ms, ticket who, std::int64_t deadline_ms, std::int64_t id) {
  subscriptions_.remove(id);
  queue_.add(make_request(now_ms, who, kind::unsubscribe, zk::op::unsubscribe, deadline_ms, id),
             [&](jute::writer& w) { w.out().append(subscriptions::end_request_for(id)); });
  if (phase_ == phase::up) return out_.output_waits();
  answer(queue_[queue_.size() - 1], 0, {});  // no node knows of it
  queue_.drop_answered();
}

void machine::close(std::int64_t now_ms, ticket who, std::int64_t deadline_ms) {
  queue_.add(make_request(now_ms, who, kind::close, zk::op::close_session, deadline_ms, 0), [](auto&) {});
  closing_ = true;
  if (phase_ == phase::up) return out_.output_waits();
  if (!session_ && !has_waiting_write()) end("the application closed the client");
}

/// Of those that have one it stands first in the body.
std::string machine::path_of(const request& r) const {
  if (r.what == kind::subscribe) return subscriptions_.path_of(r.reference);
  switch (r.op) {
    case zk::op::create2:
    case zk::op::create_ttl:
    case zk::op::set_data:
    case zk::op::set_acl:
    case zk::op::del:
    case zk::op::get_data:
    case zk::op::exists:
    case zk::op::get_children2:
    case zk::op::get_acl:
    case zk::op::get_all_children_number:
    case zk::op::sync: {
      jute::reader body(queue_.body(r));
      return std::string(body.ustring());
    }
    default:
      return {};
  }
}

/// Tells the asker. What is on its way stays in the queue for its response. A held write gets its reply instead.
void machine::answer(request& r, std::int32_t code, std::string_view why) {
  if (r.is_held()) return answer_held(r);
  const auto path = code ? path_of(r) : std::string();
  r.answered = true;
  auto who = std::exchange(r.who, nobody);
  if (r.what == kind::auth) asked_auth_.erase(r.reference);
  if (r.what == kind::subscribe && code) subscriptions_.remove(r.reference);
  if (who != nobody)
    out_.answer(who, {code,
                      code ? 0 : last_zxid_,
                      {},
                      why,
                      r.subscription(),
                      code ? operation_name(r.op) : std::string_view{},
                      path});
}

/// The node would refuse it, and the connection with it: on every connection again.
void machine::check_size(request& r) {
  if (!r.answered && r.lost_call == 0 && r.size > max_body_bytes_)
    answer(r, static_cast<std::int32_t>(zk::err::bad_arguments), "the request exceeds the node's max-request-size");
}

void machine::pass_deadlines(std::int64_t now_ms) {
  if (now_ms < queue_.earliest_ms()) return;
  auto earliest = INT64_MAX;
  bool closes = false;
  bool has_unknown_write = false;
  std::size_t next_held = 0;
  const auto unreachable =
      phase_ == phase::up || refusals_.empty() ? std::string() : "; no node accepts the connection: " + refusals();
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    auto& r = queue_[i];
    if (r.answered) continue;
    if (r.deadline_ms > now_ms) {
      earliest = std::min(earliest, r.deadline_ms);
      if (has_unknown_write) stop_write(r);
    } else if (r.what == kind::close) {
      closes = true;
    } else if (r.is_held()) {
      for (; next_held <= i; ++next_held)  // The replies to writes keep their order.
        if (queue_[next_held].is_held()) answer_held(queue_[next_held]);
    } else if (r.is_write() && r.has_gone_out()) {
      answer(r, code::connection_loss, "the deadline passed while the request was in flight" + unreachable);
      has_unknown_write = has_unknown_write || r.changes_tree();
    } else {
      bool subscribes = r.what == kind::subscribe && r.call;
      answer(r, code::deadline_passed,
             std::string(r.call ? "no reply arrived before the deadline"
                                : "the deadline passed before the request could be sent, so it was not done") +
                 unreachable);
      if (subscribes)  // the node has it, or will
        queue_.add(make_request(now_ms, nobody, kind::unsubscribe, zk::op::unsubscribe, 0, r.reference),
                   [&](jute::writer& w) { w.out().append(subscriptions::end_request_for(queue_[i].reference)); });
    }
  }
  queue_.set_earliest(earliest);
  if (has_unknown_write) lost_since();
  queue_.drop_answered();
  if (closes) end("the application closed the client; no node confirmed the end of the session in time");
}

std::int32_t machine::next_call() {
  last_call_ = last_call_ == INT32_MAX ? 1 : last_call_ + 1;
  return last_call_;
}

bool machine::fill(std::int64_t now_ms, word_buffer& out, std::size_t most) {
  auto begin = out.size();
  bool more = false;
  if (phase_ == phase::greeting) {
    if (!std::exchange(greeted_, true)) fill_hello(out);
  } else if (phase_ == phase::logging_in) {
    fill_openings(out);
  } else if (phase_ == phase::up) {
    if (std::exchange(keep_alive_, false)) {  // before requests: behind `close` nothing is answered
      append_frame(out, frame_words, [](wire::FromClient::Builder m) { m.setKeepAlive(); });
      kept_alive_ms_ = now_ms;
    }
    do more = fill_openings(out) || fill_requests(out);
    while (more && (out.size() - begin) * 8 < most);
  }
  if (out.size() != begin) sent_ms_ = now_ms;
  return more;
}

void machine::fill_hello(word_buffer& out) {
  append_frame(out, frame_words + words_for(password_.size()), [&](wire::FromClient::Builder m) {
    auto h = m.initHello();
    h.setVersion(wire::CLIENT_VERSION), h.setOldest(1);
    h.setSession(session_), h.setPassword(data_of(password_));
    h.setTimeoutMs(options_.timeout_ms), h.setLastZxidSeen(last_zxid_);
    h.setReadOnly(options_.read_only && refusals_.size() == options_.nodes);
    h.setLocal(options_.local_session);
  });
}

/// One frame of what the connection begins with. True if there is more of it.
bool machine::fill_openings(word_buffer& out) {
  auto begin = openings_sent_;
  if (begin == openings_.size()) return false;
  std::size_t words = frame_words, n = 0;
  for (; begin + n < openings_.size() && n < wire::MAX_BATCH_REQUESTS; ++n) {
    auto more = item_words + words_for(openings_[begin + n].body.size());
    if (n && (words + more) * 8 > wire::MAX_BATCH_BYTES) break;
    words += more;
  }
  append_frame(out, words, [&](wire::FromClient::Builder m) {
    for (auto r : m.initRequests(static_cast<unsigned>(n))) {
      auto& o = openings_[openings_sent_++];
      o.call = next_call();
      r.setCall(o.call), r.setOp(static_cast<std::int32_t>(o.op)), r.setBody(data_of(o.body));
    }
  });
  return openings_sent_ < openings_.size();
}

/// One frame of requests. True if there are more.
bool machine::fill_requests(word_buffer& out) {
  if (openings_sent_ < openings_.size()) return true;
  if (is_settling_) return false;
  auto begin = queue_.on_their_way(), end = begin;
  std::size_t words = frame_words, n = 0;
  for (; end < queue_.size() && n < wire::MAX_BATCH_REQUESTS; ++end) {
    auto& r = queue_[end];
    if (r.is_held()) continue;
    if (!r.answered && r.waited && r.who != nobody && !out_.wanted(r.who)) {
      r.who = nobody;
      if (r.what != kind::close) answer(r, code::cancelled, {});  // the session is to end all the same
    }
    if (!r.answered && r.what == kind::subscribe && !subscriptions_.has(r.reference))
      answer(r, code::cancelled, "the subscriber has ended");
    if (r.answered) continue;  // it does not go out: nobody waits for it
    auto size = r.what == kind::subscribe ? subscriptions_.request_for(r.reference).size() : r.size;
    auto more = item_words + words_for(size);
    if (n && (words + more) * 8 > wire::MAX_BATCH_BYTES) break;
    words += more, ++n;
  }
  if (n)
    append_frame(out, words, [&](wire::FromClient::Builder m) {
      auto list = m.initRequests(static_cast<unsigned>(n));
      unsigned k = 0;
      for (auto i = begin; i < end; ++i) {
        auto& r = queue_[i];
        if (r.answered || r.is_held()) continue;
        auto to = list[k++];
        r.call = next_call();
        r.since = node_zxid_;
        to.setCall(r.call), to.setOp(static_cast<std::int32_t>(r.op));
        if (r.what == kind::subscribe) {
          auto body = subscriptions_.request_for(r.reference);
          to.setBody(data_of(body));
        } else if (r.size) {
          to.setBody(data_of(queue_.body(r)));
        }
      }
    });
  queue_.went_out(end - begin);
  release_answered();
  return queue_.has_unsent();
}

}  // namespace troupe::client
