#pragma once
/// Whose turn it is to back up an ensemble: the node whose worker has made the ephemeral znode /zookeeper/backup. What stands
/// in it, all nodes may read: how the backups are.
///
/// A leader leaves it to others: it waits longer before it takes the turn, and gives it back now and then.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "actors/zkclient/client.hpp"

namespace troupe::backup_service {

class backup_turn {
 public:
  /// `server`: the client port of our own node. `name` tells us from others.
  backup_turn(std::string server, std::string name);
  ~backup_turn();
  backup_turn(const backup_turn&) = delete;
  backup_turn& operator=(const backup_turn&) = delete;

  bool ours() const { return ours_; }
  bool anothers() const { return anothers_; }
  void leading(bool yes) { leading_ = yes; }
  /// While somebody works the turn is not given back.
  void busy(bool yes) { busy_ = yes; }
  /// What the others are to know, if it is our turn.
  void publish(std::string news);
  /// What they have published; empty: nobody has the turn.
  std::string news() const;
  /// Why we cannot even ask whose turn it is; empty: we can.
  std::string problem() const;

 private:
  void run();
  void look(zkclient::client&);
  void give_back(zkclient::client&);

  std::string server_, name_, token_;
  std::atomic<bool> stopping_{false}, ours_{false}, anothers_{false}, leading_{false}, busy_{false};
  mutable std::mutex mutex_;  ///< of these
  std::string news_, to_publish_, problem_;
  bool unpublished_ = false;
  std::int64_t free_since_ms_ = 0;  ///< nobody had the turn; 0: somebody has
  std::int64_t led_since_ms_ = 0;   ///< we took the turn as the leader; 0: as another
  std::thread thread_;
};

}  // namespace troupe::backup_service
