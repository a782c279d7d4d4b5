#pragma once
/// The keeper of the in-node actors that the configuration names: spawns them, and again when they end with an error, and
/// is the only way by which the world outside reaches them. It holds each question back until its actor has handled the transactions
/// that the node had applied when the question arrived.
///
/// It exits with the node, and takes them along.
/// Invariant: what an in-node actor does ends neither this nor the node.

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "actors/admin/extension_board.hpp"
#include "actors/common/isolated_actor.hpp"
#include "actors/extension/actor_progress.hpp"
#include "actors/extension/node_actor_options.hpp"
#include "actors/extension/node_actor_types.hpp"
#include "client/connections.hpp"

namespace troupe::actors {

struct node_actors_settings {
  node_id self = 0;
  std::filesystem::path directory{};  ///< of the configuration file; the paths in an actor's options are relative to it
  std::vector<named_actor_config> actors{};
  std::chrono::milliseconds first_pause{100}, longest_pause{30'000};  ///< before an actor is spawned again
  std::chrono::milliseconds healthy{60'000};  ///< who lived so long begins with the first pause again
  std::chrono::milliseconds answer_time{
      10'000};  ///< includes the wait for the transactions; a view that takes longer is lagging
  std::size_t max_sent_questions = 256;  ///< that one actor has got and not answered; further ones wait
  /// Of the questions that wait for one actor. Each connection adds only a few (cluster/commit/pipeline/request_router.cpp).
  std::size_t max_waiting_bytes = std::size_t{64} << 20;
  extension_board* board = nullptr;
  /// Connects the client of an actor to this node, as client::socket_source does. The connection has the identity x509:`subject`,
  /// unless that is empty.
  std::function<int(const std::string& subject)> connect{};
};

struct node_actors_recipients {
  supervisor_inbox supervisor;
  commit_inbox commit;
};

class node_actors : public isolated_actor<node_actors_inbox, node_actors_recipients> {
 public:
  /// `types` outlives it. `alive` counts in-node actors that have not ended: they may outlive this. It runs on CAF's workers.
  node_actors(caf::actor_config&, const feed_inbox&, const node_actor_types& types,
              std::shared_ptr<std::atomic<int>> alive, node_actors_settings);
  caf::behavior make_behavior() override;
  void on_exit() override;

 private:
  using clock = std::chrono::steady_clock;
  struct waiting_question {
    commit::question question;
    zxid_t awaited = 0;
    clock::time_point deadline;

    std::size_t bytes() const { return sizeof(*this) + question.message.size(); }
  };
  struct one {
    node_actor_setup setup;
    const node_actor_factory* make = nullptr;
    const view_factory* make_view = nullptr;  ///< null: it is not a view
    caf::actor handle;                        ///< null: has ended, or waits to be spawned again
    node_actor_options options;
    caf::actor client;
    bool stopping = false;  ///< It was sent an exit message because the node stopped leading, or shuts down.
    bool may_be_asked = false;
    std::uint64_t life = 0;  ///< Identifies this start in messages.
    caf::actor relay;        ///< null for a view
    bool has_started =
        false;  ///< Its make_behavior has run, so a read of the feed that it has begun there is in `position`.
    std::optional<zxid_t> position;  ///< The last transaction that it has handled. Nothing: it has not read the feed.
    lag_meter lag;
    std::deque<waiting_question> waiting;
    std::size_t waiting_bytes = 0;
    std::size_t sent_questions = 0;  ///< that have no answer or error yet
    std::size_t failures = 0;        ///< in a row, without a healthy life between them
    std::chrono::milliseconds pause{0};
    clock::time_point since;
    clock::time_point healthy_at;  ///< when its next life will have lasted long enough to end a loop of failures
  };
  void spawn_one(const std::string& name);
  void start_view(one&);
  void start_actor(one&);
  void await_start(one&);
  void end_life(one&);
  bool may_run(const one& actor) const { return !shuts_down_ && (leads_ || !actor.options.leader_only); }
  void on_role(bool leads);
  void on_shut_down();
  void report_if_stopped();
  void stop_one(one&);
  void publish(const one&) const;
  void on_down(one&, const caf::error& reason);
  void open_client(one&);
  void close_client(one&);
  void ended(one&, const std::string& why);
  void ask(commit::question&);
  /// Settles the question and returns false if its client may not ask this actor.
  bool admit(const one&, const commit::question&, std::string_view chroot);
  static waiting_question take_question(one&);
  void release_questions(one&);
  void send_question(one&, waiting_question);
  void schedule_tick();
  void on_tick();
  void expire_questions(one&, clock::time_point now);
  void settle(std::uint64_t id, zk::err, std::string body);

  caf::actor feed_;
  std::shared_ptr<std::atomic<int>> alive_;
  node_actors_settings settings_;
  std::map<std::string, one> actors_;
  std::optional<client::connections> clients_;
  zxid_t node_zxid_ = 0;  ///< No client of this node has seen a later transaction.
  std::uint64_t last_life_ = 0;
  bool is_tick_scheduled_ = false;
  bool leads_ = false;
  bool shuts_down_ = false;
  std::size_t closing_sessions_ = 0;
};

}  // namespace troupe::actors
