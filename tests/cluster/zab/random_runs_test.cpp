#include <doctest/doctest.h>

#include <cstdio>
#include <cstdlib>
#include <map>

#include "sim_ensemble.hpp"

using namespace troupe::zab;

/// ZAB_SEED=n traces one seed; ZAB_SEEDS=from:count runs others than those of the merge.
TEST_CASE("an ensemble under random faults keeps ZAB's promises and converges when they end") {
  std::uint64_t from = 1, count = 150;
  if (auto* one = std::getenv("ZAB_SEED")) {
    from = std::strtoull(one, nullptr, 10);
    count = 1;
  }
  if (auto* some = std::getenv("ZAB_SEEDS")) {
    char* rest = nullptr;
    from = std::strtoull(some, &rest, 10);
    count = *rest ? std::strtoull(rest + 1, nullptr, 10) : 1;
  }
  std::map<std::string, std::uint64_t> counts;
  for (auto seed = from; seed < from + count; ++seed) {
    std::string failure;
    try {
      auto o = sim::random_options(seed);
      o.trace = std::getenv("ZAB_SEED") != nullptr;
      sim::ensemble e(o);
      e.run(10000);
      e.converge();
      if (e.committed().empty()) failure = "nothing was committed";
      for (auto& [what, n] : e.counts()) counts[what] += n;
      counts["committed"] += e.committed().size();
    } catch (const std::exception& e) {
      failure = e.what();
    }
    INFO("seed ", seed);
    CHECK(failure == "");
  }
  if (std::getenv("ZAB_COUNTS"))
    for (auto& [what, n] : counts) std::printf("%10llu %s\n", static_cast<unsigned long long>(n), what.c_str());
  if (count < 150) return;
  for (auto what : {"Trunc", "SnapChunk", "SnapAck", "installed", "sync answered", "log read", "crash",
                    "leading epoch ", "members changed", "handed over"}) {
    INFO(std::string(what));
    CHECK(counts[what] > 10);  // paths that the seeds must not stop reaching
  }
}

TEST_CASE("a seed fixes everything: the same run twice leaves the same trace") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    std::uint64_t hash[2];
    for (auto& h : hash) {
      sim::ensemble e(sim::random_options(seed));
      e.run(2000);
      h = e.trace_hash();
    }
    CHECK(hash[0] == hash[1]);
  }
}
