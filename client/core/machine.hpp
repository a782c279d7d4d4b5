#pragma once
/// A client of the actor port (schema/client.capnp) without sockets, actors or a clock: events in, effects to `outside`.
///
/// Owns    the session (id, password, what it has seen), the requests that are not answered, the positions of the
///         subscriptions, the choice of the node to try.
/// Takes   what is asked; that a dial has succeeded, or a connection broken; that bytes came; whole frames; ticks
/// Gives   frames to send (`fill`, which gathers everything that has come up into as few as possible), answers, events
/// Invariants: every request is answered exactly once, unless nobody wants it any more. A write is told `done` only by a node, and
/// `nothing was done` only if it did not go out, or a node has said so. Only then may a write that went out be sent again.
/// After `closed` nothing is dialled and every request is refused.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "client/core/framing.hpp"
#include "client/core/node_choice.hpp"
#include "client/core/outside.hpp"
#include "client/core/sasl_user.hpp"

namespace troupe::client {

struct machine_options {
  std::size_t nodes = 1;
  std::vector<std::string> names{};  ///< of the nodes, for people
  std::int32_t timeout_ms = 10'000;  ///< of the session; the node may have bounds of its own
  std::int64_t connect_timeout_ms = 3'000;
  std::int64_t min_backoff_ms = 20, max_backoff_ms = 1'000;
  std::int64_t deadline_ms = 30'000;  ///< of requests that give none
  std::size_t max_requests = 65'536, max_bytes = std::size_t{64} << 20;
  std::vector<add_auth> auth;
  std::uint32_t seed = 1;
  std::optional<sasl_user> sasl{};
  std::string nonce_secret{};  ///< for SASL: not to be guessed
  bool read_only = false;      ///< a node without a quorum will do, once each node has turned us away
  bool local_session = false;
};

class machine {
 public:
  machine(machine_options, outside&);

  void start(std::int64_t now_ms);
  void on_dialled(std::int64_t now_ms);
  void on_lost(std::int64_t now_ms, std::string_view why);
  /// Something came, if only a part of a message, which may take long on a slow link: the node is there.
  void on_bytes(std::int64_t now_ms) { heard_ms_ = now_ms; }
  /// The connection is not to be used any more if this lost it: see `connected`.
  void on_message(std::int64_t now_ms, std::span<const std::uint64_t> message);
  void on_tick(std::int64_t now_ms);
  /// Some node has a quorum: one without is left for it.
  void on_quorum_found(std::int64_t now_ms);

  /// Why a request would be refused now; 0: it would not.
  std::int32_t refusal() const;
  /// `encode(jute::writer&)` writes the body. `deadline_ms`: from now, 0 for the default. Only if there is no refusal.
  template <class F>
  void ask(std::int64_t now_ms, ticket who, kind what, zk::op op, std::int64_t deadline_ms, F&& encode) {
    queue_.add(make_request(now_ms, who, what, op, deadline_ms, 0), encode);
    if (phase_ != phase::up) return;  // the next node says what it takes
    check_size(queue_[queue_.size() - 1]);
    out_.output_waits();
  }
  /// Sends a sync and the read together. The read fails unless the sync has succeeded.
  template <class F>
  void read_linearizable(std::int64_t now_ms, ticket who, zk::op op, std::int64_t deadline_ms, F&& encode) {
    const auto reference = add_confirmed_sync(now_ms, deadline_ms);
    queue_.add(make_request(now_ms, who, kind::read, op, deadline_ms, reference), encode);
    if (phase_ != phase::up) return;
    check_size(queue_[queue_.size() - 1]);
    out_.output_waits();
  }
  void authenticate(std::int64_t now_ms, ticket, std::int64_t deadline_ms, add_auth);
  std::int64_t subscribe(std::int64_t now_ms, ticket, std::int64_t deadline_ms, std::string path, scope, bool with_data,
                         zxid_t since);
  /// By whoever asked for it (with a ticket), or because the subscriber has ended (nobody).
  void unsubscribe(std::int64_t now_ms, ticket, std::int64_t deadline_ms, std::int64_t subscription);
  void close(std::int64_t now_ms, ticket, std::int64_t deadline_ms);
  /// Ends without a word to the node: the session stays until its timeout.
  void abandon(std::string_view why) {
    closing_ = true;  // nobody needs to be told: its owner wants it so
    end(why);
  }
  /// Drops what has not gone out and of whose ticket `which` is true; they are answered with `cancelled`. Never `close`:
  /// the session would live on, in a client that refuses everything.
  template <class F>
  std::size_t cancel(F&& which) {
    std::size_t n = 0;
    for (auto i = queue_.on_their_way(); i < queue_.size(); ++i)
      if (auto& r = queue_[i];
          !r.answered && r.lost_call == 0 && !r.is_held() && r.what != kind::close && r.who != nobody && which(r.who)) {
        answer(r, code::cancelled, "the request was cancelled");
        ++n;
      }
    queue_.drop_answered();
    return n;
  }

  /// Appends frames of what is to be sent, up to about `most` bytes. False: there is nothing more.
  bool fill(std::int64_t now_ms, word_buffer& out, std::size_t most);

  bool connected() const { return phase_ == phase::up; }
  bool greeting() const { return phase_ == phase::greeting; }
  bool closed() const { return phase_ == phase::closed; }
  session_event session() const;
  std::string_view why_closed() const { return closing_ ? "the client is closed" : std::string_view(why_closed_); }
  zxid_t last_zxid() const { return last_zxid_; }
  std::size_t outstanding() const { return queue_.size(); }

 private:
  enum class phase : std::uint8_t { waiting, dialling, greeting, logging_in, up, closed };
  /// What every connection begins with.
  struct opening {
    std::int32_t call = 0;
    std::int64_t subscription = 0;  ///< 0: authentication
    zk::op op = zk::op::auth;
    std::string body;
  };
  struct held_reply {
    zxid_t zxid = 0;
    std::string body;
  };

  // ---- machine.cpp: the life of the session and of its connections
  void dial(std::int64_t now_ms);
  void lose(std::int64_t now_ms, std::string_view why);
  void remember_refusal(std::int64_t now_ms, std::string_view why);
  std::string refusals() const;
  void expire();
  void end(std::string_view why);
  void recall_requests();
  bool has_waiting_write();
  void refuse_all(std::int32_t code, std::string_view why);
  void prepare_openings();
  bool only_reads() const { return phase_ == phase::up && without_quorum_; }

  // ---- logging_in.cpp: SASL
  void begin_login();
  void send_token(std::string_view);
  void take_login_step(std::int64_t now_ms, wire::Response::Reader);
  void take_challenge(std::int64_t now_ms, std::string_view);

  // ---- asking.cpp: requests
  request make_request(std::int64_t now_ms, ticket, kind, zk::op, std::int64_t deadline_ms, std::int64_t reference);
  std::int64_t add_confirmed_sync(std::int64_t now_ms, std::int64_t deadline_ms);
  void answer(request&, std::int32_t code, std::string_view why);
  void check_size(request&);
  std::string path_of(const request&) const;
  void pass_deadlines(std::int64_t now_ms);
  void fill_hello(word_buffer&);
  bool fill_openings(word_buffer&);
  bool fill_requests(word_buffer&);
  std::int32_t next_call();

  // ---- receiving.cpp: what the node says
  void take_message(std::int64_t now_ms, wire::ToClient::Reader);
  void take_welcome(std::int64_t now_ms, wire::Welcome::Reader);
  void begin_service(std::int64_t now_ms);
  void take_refused(std::int64_t now_ms, wire::Refused::Reader);
  void refuse_on_their_way(std::string_view why);
  void take_stopping(std::int64_t now_ms);
  bool take_item(std::int64_t now_ms, wire::Item::Reader);
  bool take_response(std::int64_t now_ms, wire::Response::Reader);
  bool take_opening(wire::Response::Reader);
  void settle(request&, wire::Response::Reader);
  void saw(zxid_t z) {
    if (z > last_zxid_) last_zxid_ = z;
    if (node_zxid_ != 0 && z > node_zxid_) node_zxid_ = z;
  }

  // ---- settling.cpp: the writes of a broken connection
  bool can_settle(const request&) const;
  /// The zxid for `settle`. Returns 0, and forgets the lost writes, if all of them have been answered.
  zxid_t lost_since();
  void give_up_lost_writes(std::string_view why);
  void stop_write(request&);
  void take_settlement(std::int32_t error, std::string_view body);
  void take_interrupted_call(std::int64_t now_ms);
  void answer_held(request&);
  /// Answers the held writes at the front of the queue, and removes the requests there that are over.
  void release_answered();

  machine_options options_;
  outside& out_;
  node_choice choice_;
  phase phase_ = phase::waiting;
  std::int64_t dial_at_ms_ = 0, since_ms_ = 0, heard_ms_ = 0, sent_ms_ = 0;
  std::int64_t kept_alive_ms_ = 0;  ///< when keepAlive last went out
  bool started_ = false, greeted_ = false, proven_ = false, closing_ = false, keep_alive_ = false;
  bool has_lost_write_ = false;  ///< The node has answered a write of this connection with CONNECTIONLOSS.
  bool without_quorum_ = false;  ///< the node that welcomed us last

  session_id session_ = 0;
  std::string password_;
  std::int32_t timeout_ms_;
  std::size_t max_body_bytes_ = 0;  ///< of a request that the node takes
  zxid_t last_zxid_ = 0;
  /// The last zxid that this connection has shown. Unlike `last_zxid_`, it cannot stem from data that was lost since. It is 0 if the
  /// writes of this connection cannot be settled.
  zxid_t node_zxid_ = 0;
  std::set<std::size_t> refused_by_;             ///< nodes that do not speak our version
  std::map<std::size_t, std::string> refusals_;  ///< what each node answered since one took us
  std::int64_t told_refusals_ms_ = INT64_MIN;    ///< when people were last told

  std::vector<add_auth> auth_;                   ///< that hold
  std::map<std::int64_t, add_auth> asked_auth_;  ///< by the reference of its request
  std::int64_t last_auth_ = 0;
  std::int64_t last_sync_ = 0;      ///< the reference that the last linearizable read shares with its sync
  std::int64_t answered_sync_ = 0;  ///< of the last such sync that a node has answered
  std::int32_t sync_error_ = 0;     ///< in that answer
  std::uint64_t nonces_ = 0;
  std::string nodes_proof_;  ///< that ends the login. Empty: its challenge is still to come
  ring<opening> openings_;
  std::size_t openings_sent_ = 0;
  request_queue queue_;
  bool is_settling_ = false;                 ///< The reply to `settle` is still to come on this connection.
  std::map<std::int64_t, held_reply> held_;  ///< By the reference of the write.
  std::int64_t last_held_ = 0;
  subscriptions subscriptions_;
  std::int32_t last_call_ = 0;
  std::string why_closed_;
};

}  // namespace troupe::client
