#pragma once
/// The logic of one member of a service: an ephemeral znode, which is created again after an expiry, a deletion or a refusal.
///
/// The znode is a lease of a semaphore without a limit. Unlike a member of a group, it watches no other member.

#include "client/recipes/logic/contender.hpp"

namespace troupe::named {

class service_state final : recipes::contender::port {
 public:
  service_state(recipes::surroundings&, std::string path, std::string data,
                std::function<void(std::int32_t code)> on_refusal);

  void start() { entry_.enter(); }
  void on_session(const client::session_event& event) { entry_.on_session(event); }
  /// Calls back when the znode is gone.
  void end(std::function<void()> then);

 private:
  void held(zxid_t, const std::string&) override { pause_.over(); }
  bool keep_in_doubt() override { return true; }
  void lost() override {}
  void left() override;
  void refused(std::int32_t code) override;

  recipes::surroundings& out_;
  const std::function<void(std::int32_t)> on_refusal_;
  recipes::contender entry_;
  recipes::refusal_pause pause_{std::chrono::seconds(5)};
  bool is_ending_ = false;
  std::function<void()> on_end_;
};

}  // namespace troupe::named
