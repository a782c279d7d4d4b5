#include "base/work.hpp"

#include <doctest/doctest.h>

#include <thread>

namespace troupe {

TEST_CASE("where the time of steps is limited, a slow item ends its step although it counts little") {
  for (const bool is_limited : {false, true}) {
    CAPTURE(is_limited);
    work_budget budget;
    limit_time_of_steps(is_limited);
    budget.begin_step(20'000);
    limit_time_of_steps(false);
    std::this_thread::sleep_for(max_step_time);
    count_work(work_between_clock_readings - 1);
    CHECK_FALSE(budget.is_spent());
    count_work(1);
    CHECK(budget.is_spent() == is_limited);
    CHECK(budget.is_spent() == is_limited);
    count_work(20'000);
    CHECK(budget.is_spent());
  }
}

}  // namespace troupe
