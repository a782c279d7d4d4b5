#pragma once
/// A port for clients, ZooKeeper's or actors: connections, framing, back-pressure, four-letter words.
///
/// Owns    the listening socket, the connections, their buffers.
/// Takes   gateway::start (the wiring): accept, and where requests go; delivery_batch (watch notifier); msg::role
///         (broadcast), for the four-letter words; msg::tick (the I/O thread), for deadlines
///         msg::report (tracker, notifier): the answer to a four-letter word that they know; adopted (TLS, HTTP);
///         io::listener (port mover), which replaces its own
///         from another gateway of the port: adopted, departed, survey
/// Sends   request_batch -> commit: one for all that a wake-up brought; msg::drained -> notifier: a piece that was marked
///         `paced` is out, but for half of pause_output; msg::report -> commit
/// Dies    with the node, closing every connection.
/// Invariants: what is between `opened` and `closed` of a connection in the batches is one frame after another as the
/// client sent them (or as its translator made them of what an actor client sent); a piece of a delivery is written whole or the connection is closed; an id is never used again.

#include <caf/actor.hpp>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/gateway/connection.hpp"
#include "actors/gateway/descriptor_count.hpp"
#include "actors/gateway/options.hpp"
#include "actors/gateway/port_load.hpp"
#include "actors/io/io_thread.hpp"
#include "actors/io/pinned_actor.hpp"
#include "actors/io/socket.hpp"
#include "actors/messages.hpp"

namespace troupe::gateway {

/// Wiring -> gateway. Of a port that several I/O threads serve, each has one: connections come in at the first, which passes them on.
struct start {
  caf::actor commit;
  std::vector<caf::actor> others{};  ///< the first is told
  caf::actor first{};                ///< the others are told
};

/// Whoever takes connections elsewhere (TLS, HTTP) -> gateway, boxed: one that it is to serve as if it had come in here. The first
/// gateway -> another: the same, with what the client has said already.
struct adopted {
  io::descriptor fd;   ///< a stream socket that does not block, such as one end of a socketpair
  io::peer_name peer;  ///< the client's own, for its bounds, its ACLs of the scheme ip, and the log
  bool every_word = false;
  std::string certificate{};  ///< the subject of that which the client has shown; empty: none
  std::string said{};
  std::unique_ptr<io::tls_stream> secured{};  ///< over `fd`, with its handshake done
};

/// Another gateway -> the first, boxed: a connection that it was given is gone.
struct departed {
  std::size_t thread;
  std::string address;
};

/// The first gateway -> each of the others, one after the other, and back, boxed: what a four-letter word has to know of all
/// connections, or does to them.
struct survey {
  conn_id asked_by;
  std::string word;
  std::string text{};  ///< of the answer, so far
  std::vector<connection_facts> connections{};
  std::size_t asked = 0;  ///< of the others
};

/// Which of a port's gateways this is.
struct gateway_place {
  std::size_t thread = 0;
  std::shared_ptr<port_load> load{};  ///< null: it is alone
};

class gateway_actor final : public io::pinned_actor,
                            public io::turn_hook,
                            public io::fd_handler,
                            public connection_owner {
 public:
  /// `loop` and `stats` outlive the actor. Throws std::logic_error for options out of range.
  gateway_actor(caf::actor_config&, io::io_thread* loop, io::listener, options, node_stats* stats, gateway_place);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "gateway"; }

 private:
  // ---- gateway.cpp: the actor, deliveries, flushing
  void begin(const start&);
  void on_role(const zab::role_change&);
  using pieces = std::vector<delivery_batch::item>;
  void deliver(const std::string& bytes, const pieces&);
  void deliver_plain(const std::string& bytes, const pieces&);
  void deliver_translated(const std::string& bytes, const pieces&);
  void write_frames(connection&);
  bool too_far_behind(const connection&) const;
  void tell_outstanding();
  void take_reply(connection&, std::string_view, std::int64_t now_us);
  /// `zxid`: of the transaction that the request became, or 0.
  void settle(connection&, std::int64_t now_us, zxid_t);
  void name_slow(const connection&, const unanswered_requests::request&, std::int64_t now_us, zxid_t);
  void on_connected(connection&, jute::reader&);
  void after_events() override;
  void before_wait() override;
  void flush(connection&);
  void send_group();
  void on_tick(std::int64_t now_ms);
  void vouch_for_unheard();
  void give_back_buffers();
  static bool takes_output(connection&);
  static bool has_all(const connection&);

  // ---- acceptor.cpp: the life of connections
  void on_ready(int, std::uint32_t) override;
  void accept_all();
  void replace_listener(io::listener);
  void refuse_for_lack_of_descriptors();
  void accept_at_next_tick();
  /// Why no further connection is taken from there. Empty: it is.
  std::string full(const io::peer_name&) const;
  /// Null: it is turned away.
  connection* admit(io::descriptor, io::peer_name, bool every_word = false, std::string certificate = {});
  void turn_away(const io::peer_name&, const std::string& why);
  /// For one that came when there was none but for a word, and asks more. False: it is gone.
  bool find_room(connection&);
  connection* find(conn_id);
  void arm(connection&);
  std::int64_t patience(connection::phase) const;
  void close_after_flush(connection&);
  void linger(connection&);
  void leave_session(connection&);
  void drop(connection&);
  io::descriptor forget(connection&);
  void forget_address(const std::string&);

  // ---- threads.cpp: the gateways of one port
  bool is_first() const { return !first_; }
  void adopt(adopted&);
  bool hand_over(connection&, std::string_view said);
  std::size_t next_thread() const;
  void on_departed(const departed&);
  void look_at_others();
  void tell_others();

  // ---- receive.cpp: from bytes to frames
  void on_connection_ready(connection&, std::uint32_t events) override;
  void receive(connection&);
  void take_in(connection&, std::string_view);
  void announce(connection&);  ///< to the commit actor, in front of its first request
  std::size_t cut(connection&, std::string_view);
  std::size_t cut_translated(connection&, std::string_view);
  std::string too_large(std::size_t frame) const;
  void make_room(std::size_t bytes);
  void keep_rest(connection&, std::string_view);
  bool must_pause(const connection&) const;
  bool no_room() const;
  bool all_full() const;
  void pause(connection&);
  void resume_reading(connection&);
  void resume_waiting();
  void refuse(connection&, const std::string& why);
  void refuse_politely(connection&, const std::string& why);
  void log_refusal(connection&, const std::string& why);

  // ---- words.cpp: four-letter words
  /// How many of these bytes are a word and what belongs to it; 0: no word begins here, or not all of it has come.
  std::size_t take_word(connection&, std::string_view bytes);
  void answer_word(connection&, std::string_view word, std::string_view argument);
  void on_report(msg::report&);
  void wait_for_others(connection&);
  void ask_connections(connection&, survey);
  void look_into(survey&);
  void on_survey(boxed<survey>);
  std::string connections_dump(const std::vector<connection_facts>&) const;
  void say_and_close(connection&, std::string);

  io::io_thread& loop_;
  io::listener listener_;
  const options options_;
  node_stats& stats_;
  client_numbers& numbers_;  ///< of stats_: our thread's own
  const gateway_place place_;
  caf::actor commit_;
  std::vector<caf::actor> others_;
  caf::actor first_;            ///< null: this is the first
  caf::strong_actor_ptr self_;  ///< the loop points at us: we live until on_exit

  io::descriptor reserve_;  ///< given up to accept and close when the process has no descriptor left
  bool listening_ = false, accept_later_ = false;
  std::vector<std::unique_ptr<connection>> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::uint64_t next_number_ = 1;
  /// At the first gateway also of those that it has passed on.
  std::unordered_map<std::string, std::size_t> per_address_;
  std::size_t connections_ = 0, for_words_ = 0;  ///< the latter beyond the bounds
  std::vector<std::size_t> passed_on_;           ///< to each of others_, as far as they live
  std::size_t sweep_at_ = 0;
  descriptor_count descriptors_;

  std::unique_ptr<char[]> scratch_;       ///< one receive buffer for all: idle connections cost no buffer
  std::shared_ptr<request_batch> group_;  ///< what this wake-up has brought so far
  std::size_t group_hint_ = 0;            ///< bytes of the last group
  std::vector<conn_id> dirty_, flushing_, translated_, unheard_;
  std::deque<conn_id> waiting_;  ///< behind the bounds over all connections, in the order in which they met them
  std::size_t outstanding_ = 0, outstanding_bytes_ = 0, partial_ = 0, unsent_ = 0;
  held_for_clients elsewhere_;        ///< by the other gateways of this port, as they last told
  std::size_t told_outstanding_ = 0;  ///< our part of numbers_.outstanding: there may be another port

  struct deadline {
    std::int64_t due_ms;
    conn_id conn;
    connection::phase state;  ///< closed at `due_ms` if still in it
  };
  std::deque<deadline> handshakes_, closings_, lingerings_;  ///< each with one time-out: ordered by due_ms
  std::int64_t log_again_ms_ = 0;  ///< refusals are logged at most once a second: clients must not fill the log
  bool may_log();
  std::int64_t name_slow_again_ms_ = 0;
  std::size_t slow_since_ = 0;            ///< kept as events since a slow one was last named in the log
  std::int64_t leaderless_since_us_ = 0;  ///< 0: there is a leader
};

/// Spawns it hosted by `loop`. It accepts once it got `start`.
caf::actor spawn_gateway(caf::actor_system&, io::io_thread& loop, io::listener, options, node_stats&);
/// One for each loop. `stats` has numbers for as many threads.
std::vector<caf::actor> spawn_gateways(caf::actor_system&, const std::vector<io::io_thread*>& loops, io::listener,
                                       const options&, node_stats&);
/// Of one port: what each needs to know.
void start_gateways(const std::vector<caf::actor>&, const caf::actor& commit);

}  // namespace troupe::gateway

namespace caf {
template <>
struct allowed_unsafe_message_type<troupe::gateway::start> : std::true_type {};
}  // namespace caf
