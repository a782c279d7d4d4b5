#include "cluster/doors/withdrawal.hpp"

#include <doctest/doctest.h>

#include <random>

namespace troupe::doors {

TEST_CASE("a node has missed a withdrawal only if it is of the same directory and lacks the entry") {
  const std::string stored = "a c\n";
  CHECK(judge_withdrawal({.entries = {"a", "b"}}, stored) == withdrawal_state{"c", true});
  CHECK(judge_withdrawal({.entries = {"a", "b", "c", "d"}}, stored) == withdrawal_state{"c", false});
  CHECK(judge_withdrawal({.entries = {"a", "b"}, .undone = "c"}, stored) == withdrawal_state{"c", false});
  CHECK(judge_withdrawal({.entries = {"x", "y"}}, stored) == withdrawal_state{});
  CHECK(judge_withdrawal({}, stored) == withdrawal_state{});
  CHECK(judge_withdrawal({.is_unreadable = true}, stored).is_missed);
  CHECK_FALSE(judge_withdrawal({.is_unreadable = true}, "").is_missed);
}

TEST_CASE("a stored withdrawal is replaced only by a later one of its directory") {
  const deployed_history own{.entries = {"a", "b", "c", "d"}, .ended = "c"};
  CHECK(with_own_withdrawal(own, "") == "a c\n");
  CHECK(with_own_withdrawal(own, "a b\n") == "a c\n");
  CHECK(with_own_withdrawal(own, "x y\n") == "x y\na c\n");
  for (const auto* stored : {"a c\n", "a d\n", "a unknown\n"}) CHECK_FALSE(with_own_withdrawal(own, stored));
  CHECK(with_own_withdrawal({.entries = {"a", "e"}, .ended = "e", .undone = "c"}, "a c\n") == "a e\n");
  CHECK_FALSE(with_own_withdrawal({.entries = {"a"}}, ""));
}

TEST_CASE("a node stores its withdrawal once, whatever the znode has held") {
  constexpr std::string_view letters = "abcx  \n\n";
  const deployed_history own{.entries = {"a", "b", "c"}, .ended = "b"};
  for (unsigned seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    std::string stored(random() % 400, ' ');
    for (auto& letter : stored) letter = letters[random() % letters.size()];
    stored = with_own_withdrawal(own, stored).value_or(stored);
    CHECK_FALSE(with_own_withdrawal(own, stored));
    CHECK(judge_withdrawal({.entries = {"a", "b", "c"}}, stored).entry != "");
  }
}

}  // namespace troupe::doors
