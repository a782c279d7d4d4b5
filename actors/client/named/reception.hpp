#pragma once
/// The one CAF port of a registry. The actor that is published there answers (get_atom, ID) with the actor that has this ID in its
/// znode, or with an empty handle. Both sides of this exchange are here.

#include <caf/actor.hpp>
#include <map>
#include <memory>
#include <mutex>

#include "actors/client/named/logic/announcement.hpp"
#include "actors/client/named/options.hpp"

namespace troupe::named {

/// The running actors by their IDs. It is shared memory, so that no message of another process can change it.
class actor_table {
 public:
  void put(const std::string& id, const caf::actor&);
  void erase(const std::string& id);
  caf::actor find(const std::string& id) const;

 private:
  mutable std::mutex mutex_;
  std::map<std::string, caf::actor> actors_;
};

class reception {
 public:
  reception(caf::actor_system&, const registry_options&);
  ~reception();
  reception(const reception&) = delete;
  reception& operator=(const reception&) = delete;

  const endpoint& address() const { return address_; }
  const std::shared_ptr<actor_table>& table() const { return table_; }

 private:
  caf::actor_system& system_;
  std::shared_ptr<actor_table> table_ = std::make_shared<actor_table>();
  caf::actor receptionist_;
  std::uint16_t port_ = 0;
  endpoint address_;
};

/// Connects to an announced actor on a thread of its own. Sends (link, actor, reason) to `owner`; the actor is empty after a failure.
void dial_actor(const caf::actor& owner, std::uint64_t link, const announcement&, std::chrono::milliseconds timeout);

}  // namespace troupe::named
