#include "cluster/members/history_relation.hpp"

#include <doctest/doctest.h>

namespace troupe::zab {
namespace {

/// The history after a leader with this id has committed so many transactions.
history led(history before, epoch_t epoch, epoch_id id, std::uint32_t transactions) {
  for (std::uint32_t counter = 1; counter <= transactions; ++counter)
    before.epochs.append(make_zxid(epoch, counter), id);
  return before;
}

TEST_CASE("a history that only lags is an ancestor, within an epoch and across epochs") {
  const auto full = led(led({}, 1, 0xa, 5), 3, 0xb, 2);
  CHECK(relate(full, full) == relation::same);
  CHECK(relate(led({}, 1, 0xa, 3), full) == relation::ancestor);
  CHECK(relate(full, led({}, 1, 0xa, 5)) == relation::descendant);
  CHECK(relate({{}, full.epochs.up_to(make_zxid(3, 1))}, full) == relation::ancestor);
}

TEST_CASE("two histories that go on from one snapshot are forks, whatever their zxids") {
  const auto snapshot = led({}, 1, 0xa, 5);
  for (const auto& original : {led(led(snapshot, 2, 0xb, 2), 4, 0xc, 2), led({}, 1, 0xa, 6)})
    for (epoch_t epoch = 2; epoch <= 5; ++epoch)
      for (std::uint32_t transactions = 1; transactions <= 3; ++transactions) {
        const auto clone = led(snapshot, epoch, 0xd, transactions);
        CHECK(relate(clone, original) == relation::fork);
        CHECK(relate(original, clone) == relation::fork);
        CHECK(last_common_zxid(clone.epochs, original.epochs) == make_zxid(1, 5));
      }
}

TEST_CASE("without a common epoch, the ensemble ids tell a fork from a foreign history") {
  CHECK(relate(led({{7}}, 1, 0xa, 1), led({{7}}, 1, 0xb, 1)) == relation::fork);
  CHECK(relate(led({{7}}, 1, 0xa, 1), led({{8}}, 1, 0xb, 1)) == relation::foreign);
  CHECK(relate(history{{7}}, history{{8}}) == relation::foreign);
}

TEST_CASE("a timeline continues under a new history id, but not under another restore id") {
  const lineage restored{{7}, "first"};
  const auto child = restored.history.child(8, 1);
  CHECK(relate(restored, lineage{child, "first"}) == relation::same);
  CHECK(relate(restored, lineage{child, "second"}) == relation::fork);
  CHECK(relate(restored, lineage{{9}, "first"}) == relation::foreign);
  CHECK(relate(restored, lineage{{}, "first"}) == relation::same);
  CHECK(relate(restored, lineage{{}, "drill:first"}) == relation::unknown);
}

TEST_CASE("transactions without an epoch id prove no kinship") {
  const auto old = led({{7}}, 1, 0, 5);
  CHECK(relate(old, old) == relation::unknown);
  CHECK(relate({{7}}, led(old, 2, 0xa, 1)) == relation::unknown);
  CHECK(relate(led(old, 2, 0, 1), led(old, 2, 0xa, 1)) == relation::fork);
}

TEST_CASE("a history that ends before the remembered epochs is unknown") {
  const auto first = led({{7}}, 1, 1, 1);
  auto later = first;
  for (epoch_t epoch = 2; epoch <= epoch_chain::max_spans; ++epoch) later = led(later, epoch, epoch, 1);
  CHECK(relate(first, later) == relation::ancestor);
  CHECK(relate(first, led(later, 1000, 1, 1)) == relation::unknown);
}

TEST_CASE("the text of a chain is read back, and malformed text is refused") {
  const auto chain = led(led({}, 1, 0xa, 5), 3, 0xffffffff, 2).epochs;
  CHECK(parse_epochs(epochs_text(chain)) == chain);
  for (const auto* text : {"x", "0000000a-", "0000000a:0x2-0x1", "0000000a:0x1-0x2 0000000b:0x2-0x3"})
    CHECK_FALSE(parse_epochs(text).has_value());
}

}  // namespace
}  // namespace troupe::zab
