#include "cluster/tree/slabs.hpp"

#include <doctest/doctest.h>

#include <cstring>
#include <random>
#include <vector>

using troupe::tree::slabs;

namespace {

struct piece {
  unsigned char* at;
  std::size_t size;
  unsigned char mark;

  bool whole() const {
    for (std::size_t i = 0; i < size; ++i)
      if (at[i] != mark) return false;
    return true;
  }
};

/// Takes and gives back at random, and finds out whether any two pieces share a byte.
class user {
 public:
  user(slabs& memory, unsigned seed) : memory_(&memory), random_(seed) {}
  void step() {
    if (have_.empty() || random_() % 5 < 3) {
      const auto size = random_() % 20 == 0 ? 1 + random_() % 5000 : 8 + random_() % 400;
      auto* at = static_cast<unsigned char*>(memory_->take(size));
      REQUIRE(reinterpret_cast<std::uintptr_t>(at) % alignof(void*) == 0);
      have_.push_back({at, size, static_cast<unsigned char>(random_())});
      std::memset(at, have_.back().mark, size);
    } else {
      std::swap(have_[random_() % have_.size()], have_.back());
      give_last();
    }
  }
  void give_all() {
    while (!have_.empty()) give_last();
  }
  void move_to(slabs& other) { memory_ = &other; }

 private:
  void give_last() {
    REQUIRE(have_.back().whole());
    memory_->give(have_.back().at, have_.back().size);
    have_.pop_back();
  }
  slabs* memory_;
  std::mt19937 random_;
  std::vector<piece> have_;
};

}  // namespace

TEST_CASE("pieces of slabs share no byte, whatever was given back before") {
  slabs memory;
  user some(memory, 1);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 60'000; ++i) some.step();
    some.give_all();
  }
}

TEST_CASE("slabs that another one adopts go on there") {
  slabs memory;
  slabs other(true);
  user here(memory, 2), there(other, 3);
  for (int i = 0; i < 30'000; ++i) here.step(), there.step();
  memory.adopt(other);
  there.move_to(memory);
  user late(other, 4);  // the one that was emptied can be used again
  for (int i = 0; i < 30'000; ++i) here.step(), there.step(), late.step();
  here.give_all(), there.give_all(), late.give_all();
}

TEST_CASE("what is taken fits a little more or less, but not much less") {
  slabs memory;
  for (const std::size_t size : {100, 1000, 2000}) {
    auto* p = memory.take(size);
    CHECK(slabs::fits(p, size, size));
    CHECK(slabs::fits(p, size, size - 40));
    CHECK_FALSE(slabs::fits(p, size, size + 100));
    CHECK_FALSE(slabs::fits(p, size, size / 4));
    memory.give(p, size);
  }
}
