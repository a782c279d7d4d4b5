#include "client/core/compound_request.hpp"

#include <doctest/doctest.h>

#include <utility>

#include "client/core/interruptions.hpp"

namespace troupe::client {
namespace {

/// An ensure_path whose first create fails.
class interrupted_ensure_path final : public compound_request {
 public:
  interrupted_ensure_path() : compound_request(std::chrono::milliseconds(0)) { start(ensure_path{"/jobs"}); }

  bool is_repeated_after(std::int32_t error, std::string_view reason) {
    const auto then = std::exchange(open_step_, nullptr);
    then(failure(error, "create", "/jobs", std::string(reason)));
    const bool is_repeated = open_step_ != nullptr;
    CHECK(is_finished_ != is_repeated);
    return is_repeated;
  }

 private:
  void send_step(step, std::chrono::milliseconds, step_handler then) override { open_step_ = std::move(then); }
  void finish(const step_result&) override { is_finished_ = true; }

  step_handler open_step_;
  bool is_finished_ = false;
};

TEST_CASE("ensure_path repeats an interrupted create, but not in the next session or behind a failed write") {
  CHECK(interrupted_ensure_path().is_repeated_after(code::connection_loss, "no node knows the outcome"));
  CHECK(interrupted_ensure_path().is_repeated_after(code::not_applied, "the reply was lost"));
  CHECK_FALSE(interrupted_ensure_path().is_repeated_after(code::connection_loss, lost_with_session));
  CHECK_FALSE(interrupted_ensure_path().is_repeated_after(code::not_applied, behind_failed_write));
}

}  // namespace
}  // namespace troupe::client
