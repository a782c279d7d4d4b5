#pragma once
/// A simulated client of the library that subscribes. All that it is told is recorded, for subscription_check to judge.

#include <map>
#include <string>
#include <vector>

#include "simulator/checks/subscription_check.hpp"
#include "simulator/clients/library_client.hpp"

namespace troupe::sim {

class subscriber final : public library_client {
 public:
  subscriber(world&, ensemble&, history::history&, history::client_id);

  void start() { work(); }
  /// It stays with its node and its subscriptions, and asks until it has been told everything.
  void stop_working() { working_ = false; }
  bool knows_everything(std::string* why) const;
  void add_told(std::vector<const told_subscription*>&) const;

 private:
  enum : troupe::client::ticket { of_read, of_subscribe };

  void work();
  void ask();
  decision_window window() const;  ///< of what it hears now
  void subscribe();

  // ---- the machine's outside
  void answer(troupe::client::ticket, const troupe::client::outcome&) override;
  void tell(troupe::client::changes&&) override;
  void tell(troupe::client::state&&) override;
  void tell(troupe::client::subscription_ended&&) override;

  struct subscription {
    told_subscription what;
    bool begun = false;  ///< a node has answered it
    zxid_t told = 0;     ///< where it would go on
  };

  bool working_ = true;
  zxid_t told_ = 0;  ///< by answers: everything up to here
  std::map<std::int64_t, subscription> subscriptions_;
  std::vector<told_subscription> ended_;
};

}  // namespace troupe::sim
