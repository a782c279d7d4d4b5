#pragma once
/// Seeded inputs for the properties of parsers.

#include <doctest/doctest.h>

#include <cstdint>
#include <initializer_list>
#include <random>
#include <string>
#include <string_view>

#include "tests/support/repeats.hpp"

namespace troupe::testing {

class random_input {
 public:
  explicit random_input(std::uint64_t seed) : random_(seed) {}

  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }
  bool one_in(std::uint64_t count) { return below(count) == 0; }
  /// Small numbers are as likely as large ones.
  std::uint64_t number() {
    const auto shift = below(64);
    return random_() >> shift;
  }
  std::string one_of(std::initializer_list<std::string_view> all) {
    return std::string(all.begin()[below(all.size())]);
  }

  std::string text(std::string_view letters, std::size_t min_size, std::size_t max_size) {
    std::string result(min_size + below(max_size - min_size + 1), ' ');
    for (char& letter : result) letter = letters[below(letters.size())];
    return result;
  }

  /// With a few places cut out, repeated or replaced, mostly by characters that mean something to a parser.
  std::string mutated(std::string input) {
    for (auto changes = 1 + below(3); changes > 0; --changes) {
      const auto at = below(input.size() + 1);
      const auto size = one_in(8) ? input.size() : below(3);
      if (one_in(4))
        input.insert(at, input.substr(at, size));
      else if (one_in(8))
        input.replace(at, size, 1, static_cast<char>(below(256)));
      else
        input.replace(at, size, text("09af:;,=/\\.+-@#[]\"' \t\n", 0, 2));
    }
    return input;
  }

 private:
  std::mt19937_64 random_;
};

/// Calls `check` with one seed after the other. A failure names the seed.
template <class Check>
void for_each_seed(const Check& check) {
  for (std::uint64_t seed = 1, last = repeats(500, 50'000); seed <= last; ++seed) {
    CAPTURE(seed);
    random_input random(seed);
    check(random);
  }
}

/// `parse` returns a std::optional. It must return the value for its text, and it must not throw for a mutated text.
template <class Value, class Print, class Parse>
void check_reads_back(random_input& random, const Value& value, const Print& print, const Parse& parse) {
  const std::string text = print(value);
  CAPTURE(text);
  REQUIRE((parse(text) == value));
  const auto mutated = random.mutated(text);
  CAPTURE(mutated);
  REQUIRE_NOTHROW(parse(mutated));
}

/// The same, and whatever `parse` accepts can be stored: the text of that value reads back too.
template <class Value, class Print, class Parse>
void check_round_trip(random_input& random, const Value& value, const Print& print, const Parse& parse) {
  check_reads_back(random, value, print, parse);
  const auto mutated = random.mutated(print(value));
  CAPTURE(mutated);
  if (const auto accepted = parse(mutated)) REQUIRE((parse(print(*accepted)) == accepted));
}

}  // namespace troupe::testing
