#include "cluster/zab/join_progress.hpp"

#include <doctest/doctest.h>

namespace troupe::zab {

TEST_CASE("a synchronization logs its progress every five seconds") {
  join_progress progress;
  effects fx;
  const auto mebibyte = shared_bytes::copy_of(std::string(1 << 20, 'x'));
  for (const auto now_ms : {0, 4999, 5000, 5001}) progress.on_chunk({1, 0, false, mebibyte}, now_ms, fx);
  progress.on_chunk({1, 0, true, mebibyte}, 5002, fx);
  const log_record record{2, mebibyte};
  progress.on_records({log_records{record}, 9}, 10'000, fx);
  REQUIRE(fx.log.size() == 3);
  CHECK(fx.log[0] == "synchronizing: received 3 MiB of the checkpoint");
  CHECK(fx.log[1] == "synchronizing: received 5 MiB of the checkpoint; loading it");
  CHECK(fx.log[2] == "synchronizing: received 1 MiB of the transaction log, up to 0x2 of 0x9");
}

}  // namespace troupe::zab
