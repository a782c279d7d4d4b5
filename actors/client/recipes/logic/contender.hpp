#pragma once
/// One place in the line before a lock: what the lock and the election are made of.
///
/// lock_entries.hpp defines the entries and their order. A waiter watches only the nearest entry that blocks it. The fencing token is
/// the czxid of the holder's entry, so it grows from holder to holder.
///
/// Owns    its entry, found again by its token when the answer to the create was lost
/// Takes   enter, leave; session events
/// Gives   held (with the fencing token), lost, left, refused
/// Invariants: `held` is told only of an entry that nothing blocked as of some zxid after it was made. After `held` comes
/// `lost` as soon as the session has expired, the entry is gone, or there was no connection for `patience`: so long as
/// the session outlives a disconnection by more than that, nobody else holds before. After `left` no entry of ours
/// is there. An entry that nobody knows of is never left behind in a living session.

#include <cstdint>
#include <string>

#include "actors/client/recipes/logic/lock_entries.hpp"
#include "actors/client/recipes/logic/surroundings.hpp"

namespace troupe::recipes {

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
  };
  /// Called back last in an event: it may call the contender.
  class port {
   public:
    virtual void held(zxid_t fencing, const std::string& entry) = 0;
    virtual void lost() = 0;  ///< it leaves by itself: `left` follows
    virtual void left() = 0;
    /// It is out: no right, no client any more. An entry that it may not remove goes with the session.
    virtual void refused(std::int32_t code) = 0;

   protected:
    ~port() = default;
  };

  contender(surroundings&, port&, settings);

  void enter();  ///< once it is out, or leaves: then behind that
  void leave();
  void on_session(const client::session_event&);

  /// Why it was refused, in a case that has no code of its own.
  bool too_patient() const { return too_patient_; }
  bool holding() const { return state_ == state::holding; }
  bool out() const { return state_ == state::out; }

 private:
  enum class state : std::uint8_t { out, entering, finding, looking, waiting, holding, leaving };

  void begin();
  void create_entry();
  void on_created(const answer&);
  void find_entry();
  void on_found(const client::children&);
  void read_entry(void (contender::*next)());
  void entered();
  void look();
  void on_line(const client::children&);
  void wait_for(const std::string& path, client::scope, zxid_t since);
  void hold(zxid_t as_of);
  void watch_own_entry(zxid_t since);
  void look_at_own_entry();
  void on_own_entry(const happening&);
  void remove_entry();
  void on_removed(const answer&);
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
  state state_ = state::out;
  bool wanted_ = false, connected_ = true, too_patient_ = false;
  std::int32_t refusal_ = 0;  ///< why we leave, to be told instead of `left`; 0: we were told to, or lost it
  session_id session_ = 0;
  std::uint64_t round_ = 0;
  std::vector<std::string> prefixes_;  ///< the names of this attempt's znodes, without their numbers
  std::vector<std::string> znodes_;    ///< the entry, then its twin
  zxid_t fencing_ = 0;
  session_id owner_ = 0;
  surroundings::number watch_ = 0, timer_ = 0;
};

}  // namespace troupe::recipes
