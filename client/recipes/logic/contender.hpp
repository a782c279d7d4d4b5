#pragma once
/// One place in the line before a lock: what the lock and the election are made of.
///
/// lock_entries.hpp defines the entries and their order. A waiter watches only the nearest entry that blocks it. The fencing token is
/// the czxid of the holder's entry, so it grows from holder to holder.
///
/// Owns    its entry, found again by its token when the answer to the create was lost
/// Takes   enter, leave; session events
/// Gives   held (with the fencing token), lost, left, refused
/// Invariants: `held` is reported only for an entry that nothing blocked at some zxid after its creation. The holder is notified as
/// soon as the session has expired, the entry is gone, or there was no connection for `patience`. After `left` the contender has no
/// entry. No error leaves an entry behind in a living session.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "client/recipes/logic/lock_entries.hpp"
#include "client/recipes/logic/surroundings.hpp"
#include "client/recipes/logic/znode_owner.hpp"

namespace troupe::recipes {

/// In place of an error code: a try-lock has found the lock taken.
inline constexpr std::int32_t lock_busy = 1;

class contender {
 public:
  struct settings {
    std::string path{};
    std::string data{};  ///< of the entry: who it is, for people
    /// Without a connection, how long the lock still counts as held: below a third of the session's timeout. One that is longer than
    /// the timeout is refused with BADARGUMENTS: others would hold the lock meanwhile.
    std::chrono::milliseconds patience{1'000};
    lock_kind kind = lock_kind::mutex;
    std::size_t leases = 1;  ///< of a semaphore; all its users must give the same number
    /// After `patience` a lock keeps its entry until the holder releases it. A holder that has seen the loss and does not release is
    /// taken to have stopped after this time; 0 has no limit.
    std::chrono::milliseconds time_to_stop{30'000};
    /// Optional, and true while the lock is held. An actor can read it during long work, while `lock_lost` waits in its mailbox.
    std::shared_ptr<std::atomic<bool>> held_flag{};
    /// Creates a missing `path` as a container, which the ensemble deletes after its last entry, with its data and ACL.
    bool container = false;
    /// The entry gets the ACL of `path` instead of the client's `default_acl`.
    bool inherit_acl = false;
    /// For thousands of contenders on one client. A waiter stops polling the entry before it after one successful read, so that entry
    /// must stay readable. Subscriptions start at the present and are followed by a read, because a node replays each earlier start for
    /// all subscriptions of the connection.
    bool lightweight = false;
  };
  /// Called back last in an event: it may call the contender.
  class port {
   public:
    virtual void held(zxid_t fencing, const std::string& entry) = 0;
    /// There was no connection for `patience`. True keeps the entry until `leave`, for a holder that cannot stop at once.
    virtual bool keep_in_doubt() { return false; }
    virtual void lost() = 0;  ///< it leaves by itself: `left` follows
    virtual void left() = 0;
    /// The attempt has failed. Unless the contender is `out`, it goes on deleting its entry, and `left` or another refusal follows.
    virtual void refused(std::int32_t code) = 0;

   protected:
    ~port() = default;
  };

  /// `container_levels` applies with `settings::container`.
  contender(surroundings&, port&, settings, int container_levels = 1);

  void enter();      ///< once it is out, or leaves: then behind that
  void try_enter();  ///< is refused with lock_busy where `enter` would wait
  void leave();
  /// Only while `holding`: reports `held`, also for an entry that was in doubt.
  void announce_hold();
  void on_session(const client::session_event&);

  /// Why it was refused, in a case that has no code of its own.
  bool too_patient() const { return too_patient_; }
  std::string why_refused() const { return too_patient_ ? "`patience` is longer than the session's timeout" : ""; }
  bool holding() const { return state_ == state::holding; }
  bool out() const { return state_ == state::out; }

 private:
  enum class state : std::uint8_t { out, entering, finding, looking, waiting, holding, leaving };

  void begin();
  void create_entry();
  void on_created(std::int32_t code, const std::vector<client::created>&);
  void find_entry();
  void on_found(const client::children&);
  void read_entry();
  void entered();
  void look();
  void on_line(const client::children&);
  void wait_for(const std::string& path, client::scope, zxid_t since);
  void probe_later(const std::string& blocker, std::chrono::milliseconds);
  void start_patience();
  void set_held_flag(bool);
  void hold(zxid_t as_of);
  void watch_own_entry(zxid_t since);
  void check_own_entry();
  void look_at_own_entry();
  void on_own_entry(const happening&);
  void remove_entry();
  void on_removed(std::int32_t code);
  void give_up(std::int32_t code);
  void retry_or_give_up(std::int32_t code, void (contender::*next)());
  void start_over();
  void lose();
  void gone();
  void refuse(std::int32_t code);
  void check_patience(const client::session_event&);
  void pause(void (contender::*next)());
  void end_watch();
  void end_timer();
  /// Whatever was asked before does not count any more.
  template <class F>
  auto current(F&& f) {
    return [this, round = ++round_, f = std::forward<F>(f)](const auto&... a) {
      if (round == round_) f(a...);
    };
  }

  surroundings& out_;
  port& port_;
  const settings settings_;
  znode_owner znode_owner_;
  bool only_if_free_ = false;
  state state_ = state::out;
  bool wanted_ = false, connected_ = true, too_patient_ = false;
  std::int32_t refusal_ = 0;  ///< why we leave, to be told instead of `left`; 0: we were told to, or lost it
  session_id session_ = 0;
  std::uint64_t round_ = 0;
  std::vector<std::string> prefixes_;  ///< the names of this attempt's znodes, without their numbers
  std::vector<std::string> znodes_;    ///< the entry, then its twin; empty while their numbers are unknown
  zxid_t fencing_ = 0;
  session_id owner_ = 0;
  surroundings::number watch_ = 0, timer_ = 0, probe_ = 0;
};

}  // namespace troupe::recipes
