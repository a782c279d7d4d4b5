#pragma once
/// The logic of the lock recipe: `acquire` with a timeout, `release`, and the loss of the lock, for every lock_kind.
///
/// A semaphore follows Curator's protocol. A contender takes the mutex PATH/locks, creates a lease below PATH/leases, waits until
/// that lease is among the first N, and releases the mutex. Curator counts all leases, so two waiting leases would deadlock.

#include <optional>

#include "actors/client/recipes/logic/contender.hpp"

namespace troupe::recipes {

using lock_options = contender::settings;
/// Throws std::invalid_argument for options that cannot work.
void check_lock_options(const lock_options&);

struct lock_held {
  zxid_t fencing = 0;
  std::string entry;  ///< the holder's znode, relative to the path of the lock
};

/// As the first operation of a multi, makes the multi fail if the holder has lost the lock.
///
///     client::multi{{recipes::fence("/locks/printer", held), client::set_data{"/printer/job", "7"}}}
inline client::check fence(const std::string& path, const lock_held& held) { return {child(path, held.entry), -1}; }

/// Handlers must not call the lock.
class lock_state final : contender::port {
 public:
  using acquire_handler = std::function<void(std::int32_t code, const std::string& why, const lock_held&)>;
  using release_handler = std::function<void(std::int32_t code)>;

  lock_state(surroundings&, const lock_options&, std::function<void()> on_lost);

  /// A `wait` of 0 has no limit. Fails while the lock is in_use.
  void acquire(std::chrono::milliseconds wait, acquire_handler);
  /// Also cancels an `acquire`. Calls back when the znodes are deleted.
  void release(release_handler);
  void on_session(const client::session_event&);
  bool in_use() const { return holding_ || acquiring_; }

 private:
  /// The mutex that admits one waiter of a semaphore at a time.
  struct gate final : contender::port {
    gate(lock_state& lock, lock_options options) : owner(lock), mutex(lock.out_, *this, std::move(options)) {}
    void held(zxid_t, const std::string&) override { owner.entry_.enter(); }
    void lost() override { owner.entry_.leave(); }
    void left() override { owner.left(); }
    void refused(std::int32_t code) override { owner.refused(code); }

    lock_state& owner;
    contender mutex;
  };

  void held(zxid_t fencing, const std::string& entry) override;
  void lost() override;
  void left() override;
  void refused(std::int32_t code) override;

  void finish_acquire(std::int32_t code, const std::string& why = {}, const lock_held& = {});
  void withdraw();
  void proceed_if_out();

  surroundings& out_;
  const std::function<void()> on_lost_;
  contender entry_;
  std::optional<gate> gate_;
  bool holding_ = false;
  surroundings::number timeout_ = 0;
  acquire_handler acquiring_;
  std::vector<release_handler> releasing_;
};

}  // namespace troupe::recipes
