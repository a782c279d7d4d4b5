#pragma once
/// The logic of one candidate for a singleton: an election, and the life of the actor while the candidate leads.
///
/// Invariants: an actor starts only while the candidate's entry is the first. Unless the ensemble deletes the entry, the entry stays
/// until the actor has ended or the host has abandoned it. Each start has a new entry, and so a higher fencing token.

#include <optional>

#include "client/recipes/logic/contender.hpp"

namespace troupe::named {

enum class stop_mode : std::uint8_t {
  after_mailbox,  ///< The candidate still leads, so the actor may finish its work.
  at_once,        ///< Leadership is in doubt.
  kill,           ///< The actor has not ended in time.
};

class singleton_state final : recipes::contender::port {
 public:
  class host {
   public:
    /// Returns false if no actor was started.
    virtual bool start_actor(zxid_t fencing, const std::string& entry) = 0;
    /// Asks the proxies to stop sending, and calls back when they have stopped or their time is over.
    virtual void drain_proxies(std::function<void()> then) = 0;
    virtual void stop_actor(stop_mode) = 0;
    /// The actor is still running after it was killed. True: the host forgets it, and a successor may start.
    virtual bool abandon_actor() = 0;
    virtual void on_refusal(std::int32_t code) = 0;

   protected:
    ~host() = default;
  };

  /// CAF kills an actor between two of its handlers, so an actor that survives this long is blocked in one.
  static constexpr std::chrono::milliseconds time_to_die{500};

  singleton_state(recipes::surroundings&, host&, std::string path, std::string data,
                  std::chrono::milliseconds time_to_stop);

  void on_session(const client::session_event&);
  void on_actor_ended();
  /// Drains the proxies, stops the actor, and calls back when the entry is gone.
  void end(std::function<void()> then);

 private:
  void held(zxid_t fencing, const std::string& entry) override;
  bool keep_in_doubt() override;
  void lost() override;
  void left() override { proceed(); }
  void refused(std::int32_t code) override;

  void stop_actor(stop_mode);
  void kill_actor();
  void proceed();

  recipes::surroundings& out_;
  host& host_;
  recipes::contender::settings settings_;
  const std::chrono::milliseconds time_to_stop_;
  std::optional<recipes::contender> line_;  ///< exists once the session timeout is known
  recipes::refusal_pause pause_{std::chrono::seconds(5)};
  bool runs_ = false;
  bool is_stopping_ = false;
  bool is_pausing_ = false;
  bool is_ending_ = false;
  recipes::surroundings::number timer_ = 0;  ///< until the actor counts as healthy, is killed, or is found blocked
  std::function<void()> on_end_;
};

}  // namespace troupe::named
