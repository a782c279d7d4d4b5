#include "cluster/zab/log_window.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>

namespace troupe::zab {
namespace {

TEST_CASE("a node that reads its transactions back from a slow disk keeps up with the writes") {
  constexpr std::size_t record_bytes = 1000;
  constexpr std::uint32_t records_per_sync = 4;
  const auto value = shared_bytes::copy_of(std::string(record_bytes, 'x'));
  log_window log(2, {}, 0, record_bytes, record_bytes);
  std::uint32_t appended = 0;
  const auto append_batch = [&](effects& fx) {
    log_records batch;
    for (std::uint32_t i = 0; i < records_per_sync; ++i) batch.push_back({make_zxid(1, ++appended), value});
    return log.append(batch, 0, fx);
  };
  effects first;
  log.on_durable(append_batch(first));
  effects fx;
  auto syncing = append_batch(fx);
  log.commit(log.durable());
  log.deliver(fx);
  REQUIRE(fx.log_reads.size() == 1);

  // The disk answers one read after each sync, during which the next batch has arrived.
  for (int sync = 0; sync < 50; ++sync) {
    const auto reads = std::exchange(fx, {}).log_reads;
    log.on_durable(std::exchange(syncing, append_batch(fx)));
    log.commit(log.durable());
    for (const auto& read : reads) {
      zab_peer::log_read_result found;
      found.position = read.after;
      const auto last = std::min<std::size_t>(appended, counter_of(read.after) + read.max_bytes / record_bytes);
      for (auto next = counter_of(read.after) + 1; next <= last; ++next)
        found.records.push_back({make_zxid(1, next), value});
      log.on_log_read(read, found, fx);
    }
    log.deliver(fx);
  }
  CHECK(appended - counter_of(log.delivered()) <= 3 * records_per_sync);
}

}  // namespace
}  // namespace troupe::zab
