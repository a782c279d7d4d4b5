#include "server/http/path_problem.hpp"

#include <doctest/doctest.h>

#include <array>
#include <random>
#include <string>
#include <string_view>

namespace troupe::http {
namespace {

TEST_CASE("a path with one fault is blamed for that fault, wherever it stands") {
  struct fault {
    std::string_view name;
    std::string_view reason;
  };
  constexpr std::array<fault, 8> faults{{{.name = "", .reason = "empty name"},
                                         {.name = ".", .reason = "cannot be . or .."},
                                         {.name = "..", .reason = "cannot be . or .."},
                                         {.name = "a\tb", .reason = "U+0009, and ZooKeeper does not allow a control"},
                                         {.name = "\u0085", .reason = "U+0085, and ZooKeeper does not allow a control"},
                                         {.name = "\ue000", .reason = "U+E000, and ZooKeeper does not allow a private"},
                                         {.name = "a\U0001f600", .reason = "U+1F600"},
                                         {.name = "\xff", .reason = "not UTF-8"}}};
  constexpr std::array<std::string_view, 5> names{"a", "...", ".a", "grüße", "名前"};
  constexpr unsigned seed = 158;
  INFO("seed ", seed);
  std::seed_seq seeds{seed};
  std::mt19937 random(seeds);
  const auto valid_names = [&](unsigned at_least) {
    std::string path;
    for (auto count = at_least + (random() % 3); count > 0; --count)
      path.append("/").append(names.at(random() % names.size()));
    return path;
  };
  for (int round = 0; round < 200; ++round) {
    const auto before = valid_names(0);
    const auto after = valid_names(1);
    const auto& chosen = faults.at(random() % faults.size());
    INFO(before, "/", chosen.name, after);
    CHECK(path_problem(before + after).empty());
    CHECK(path_problem(std::string(before).append("/").append(chosen.name).append(after)).contains(chosen.reason));
    CHECK(path_problem(after + "/") == "it ends with /");
    CHECK(path_problem(after + "/", true).empty());
    CHECK(path_problem(after.substr(1)) == "it does not begin with /");
  }
}

}  // namespace
}  // namespace troupe::http
