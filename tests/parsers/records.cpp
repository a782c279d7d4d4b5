/// The texts that nodes store read back.

#include <array>
#include <functional>
#include <optional>
#include <tuple>

#include "base/hex.hpp"
#include "base/net/tls/certificate_id.hpp"
#include "cluster/commit/tenants/tenant_limit.hpp"
#include "cluster/members/history_relation.hpp"
#include "cluster/tree/hold.hpp"
#include "cluster/tree/quotas.hpp"
#include "tests/parsers/random_input.hpp"

namespace troupe::testing {

TEST_CASE("the limits of tenants read back") {
  const auto parse = [](const std::string& text) {
    auto read = commit::parse_limits(text);
    return read.problem.empty() ? std::optional(read.limits) : std::nullopt;
  };
  for_each_seed([&](random_input& random) {
    const auto value = [&] { return random.one_in(2) ? 0 : random.number() % (commit::max_limit_value + 1); };
    commit::tenant_limits limits;
    for (auto count = random.below(4); count > 0; --count) {
      const auto tenant = random.one_of({"/app", "ip:10.0.0.0/8", "digest:ann", "x509:CN=a b,O=tenant=c bytes=1"});
      commit::put_limit(limits, {tenant, value(), value(), value(), tenant == "/app" ? 0 : value()});
    }
    check_round_trip(random, limits, commit::limits_text, parse);
  });
}

TEST_CASE("a quota in ZooKeeper's form reads back") {
  using numbers = std::array<std::int64_t, 4>;
  const auto print = [](const numbers& all) {
    return "count=" + std::to_string(all[0]) + ",bytes=" + std::to_string(all[1]) +
           "=;byteHardLimit=" + std::to_string(all[2]) + ";countHardLimit=" + std::to_string(all[3]);
  };
  const auto parse = [](const std::string& text) {
    const auto read = tree::parse_limits(text);
    return std::optional(numbers{read.count, read.bytes, read.hard_bytes, read.hard_count});
  };
  for_each_seed([&](random_input& random) {
    numbers all{};
    for (auto& one : all) one = static_cast<std::int64_t>(random.number() / 2) - 1;
    check_round_trip(random, all, print, parse);
  });
}

TEST_CASE("the hold of a migration reads back") {
  using fields = std::tuple<bool, std::uint64_t, std::string>;
  const auto print = [](const fields& all) {
    return tree::hold_data({std::get<0>(all), std::get<1>(all), std::get<2>(all)});
  };
  const auto parse = [](const std::string& text) {
    const auto read = tree::parse_hold(text);
    return read ? std::optional(fields{read->has_returned, read->run, read->servers}) : std::nullopt;
  };
  for_each_seed([&](random_input& random) {
    const fields all{random.one_in(2), random.number(), random.one_of({tree::servers_in_place, "a:1,[::1]:2"})};
    check_round_trip(random, all, print, parse);
  });
}

TEST_CASE("the id of a history reads back with its ancestors") {
  for_each_seed([](random_input& random) {
    zab::history_identity identity;
    for (auto count = random.below(zab::max_ancestors + 4); count > 0; --count)
      identity = identity.child(random.number(), static_cast<zxid_t>(random.number()));
    check_round_trip(random, identity, std::mem_fn(&zab::history_identity::text), zab::parse_history_identity);
  });
}

TEST_CASE("a chain of epochs reads back") {
  const auto print = [](const std::vector<epoch_span>& spans) {
    epoch_chain chain;
    for (const auto& span : spans) chain.append(span);
    return zab::epochs_text(chain);
  };
  const auto parse = [](const std::string& text) {
    const auto read = zab::parse_epochs(text);
    return read ? std::optional(read->spans()) : std::nullopt;
  };
  for_each_seed([&](random_input& random) {
    std::vector<epoch_span> spans(random.below(5));
    epoch_t epoch = 0;
    for (auto& span : spans) {
      epoch += 1 + random.below(1000);
      span.id = static_cast<epoch_id>(random.number());
      span.first = make_zxid(epoch, 1);
      span.last = span.first + static_cast<zxid_t>(random.below(1'000'000));
    }
    check_round_trip(random, spans, print, parse);
  });
}

TEST_CASE("the id of a certificate reads back") {
  const auto parse = [](const std::string& text) {
    const auto read = tls::certificate_id::parse(text);
    return read ? std::optional(read->text()) : std::nullopt;
  };
  for_each_seed([&](random_input& random) {
    const auto serial = bytes_to_hex(random.text(std::string_view("\0\1:\xff", 4), 1, 20));
    const auto text = to_hex_digits(random.number()) + random.one_of({":+", ":-"}) + serial;
    check_round_trip(random, text, std::identity(), parse);
  });
}

}  // namespace troupe::testing
