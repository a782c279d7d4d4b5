#include <doctest/doctest.h>

#include <random>

#include "base/text.hpp"
#include "tools/deployment/certificates/issued_record.hpp"
#include "tools/deployment/certificates/renewal.hpp"
#include "tools/deployment/history.hpp"

namespace troupe::tools::deployment {
namespace {

TEST_CASE("only a new state extends a history, and a state that returns is new") {
  const auto first = extended_history({}, "without", "1");
  CHECK(extended_history(first, "without", "2") == first);
  const auto second = extended_history(first, "with", "2");
  const auto third = extended_history(second, "without", "3");
  CHECK(knows_history(third, second));
  CHECK_FALSE(knows_history(second, third));
  CHECK_FALSE(knows_history({"a", "b"}, {"a", "b", "a"}));
}

TEST_CASE("a merged history knows both, and begins with that of the machine") {
  CHECK(merged_history({"a"}, {"a", "b"}) == state_history{"a", "b"});
  CHECK(merged_history({"a", "b"}, {"a"}) == state_history{"a", "b"});
  CHECK(merged_history({"a", "c", "a"}, {"a", "b"}) == state_history{"a", "b", "c", "a"});
}

std::string revoked_ids(const issued_record& record) {
  const auto revoked = record.with_same_keys([&](const auto& one) { return record.is_revoked_by_name(one); });
  return joined(revoked, " ", &issued_certificate::id);
}

TEST_CASE("the revocation of a name covers what any copy has issued without knowing of it") {
  issued_record one;
  one.add({.id = "1", .name = "admin", .key = "a"});
  one.add({.id = "2", .name = "app", .key = "b"});
  auto other = one;
  other.add({.id = "3", .name = "admin", .key = "c"});
  one.revoke_name("admin", "first");
  one.add({.id = "4", .name = "admin", .key = "d"});
  CHECK(revoked_ids(one) == "1");
  SUBCASE("the other copy has only issued") {
    other.merge(one);
    CHECK(revoked_ids(other) == "1 3");
  }
  SUBCASE("the other copy has revoked the name too") {
    other.revoke_name("admin", "second");
    other.merge(one);
    CHECK(revoked_ids(other) == "1 3 4");
  }
  SUBCASE("the revoking copy has later found the other certificate in a file") {
    one.add({.id = "3", .name = "admin", .key = "c", .is_found = true});
    one.merge(other);
    CHECK(revoked_ids(one) == "1 3");
  }
  SUBCASE("a rebuilt directory has found the new certificate before it knew of the revocation") {
    issued_record rebuilt;
    rebuilt.add({.id = "4", .name = "admin", .key = "d", .is_found = true});
    one.merge(rebuilt);
    rebuilt.merge(one);
    CHECK(revoked_ids(one) == "1");
    CHECK(rebuilt.text() == one.text());
  }
}

TEST_CASE("records merge in any order, and read back from their text") {
  for (unsigned seed = 0; seed < 50; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const std::vector<std::string> names{"admin", "two\nlines", "\"b\xc3\xa4r\""};
    std::vector<issued_record> copies(2);
    for (int step = 0; step < 20; ++step) {
      auto& copy = copies[random() % 2];
      const auto& name = names[random() % names.size()];
      const auto id = std::to_string(step);
      if (random() % 3 == 0)
        copy.revoke_name(name, id);
      else
        copy.add({.id = id, .name = name, .key = id});
      if (random() % 8 == 0) copies[0].merge(copies[1]);
    }
    const auto concatenated = issued_record::parse("\xef\xbb\xbf" + copies[0].text() + "\r\n" + copies[1].text());
    const auto first = copies[0];
    copies[0].merge(copies[1]);
    copies[1].merge(first);
    CHECK(copies[0].text() == copies[1].text());
    CHECK(concatenated.text() == copies[0].text());
  }
}

TEST_CASE("a line that is no entry is refused with its number") {
  for (const std::string line : {"<<<<<<< HEAD", "[]", R"({"id": "1"})", R"({"revoked": 1, "id": "1"})"})
    CHECK_THROWS_WITH(issued_record::parse("\n" + line), "2: this line is neither a certificate nor a revocation");
}

TEST_CASE("a certificate is renewed in the last fifth of its lifetime, or if it does not fit") {
  constexpr std::int64_t day_s = 24 * 3600;
  const certificate_state good{.exists = true, .expiry_s = 100 * day_s};
  CHECK(need_of_renewal(good, 80 * day_s - 1).reason.empty());
  CHECK(need_of_renewal(good, 80 * day_s + 1).reason == "expires within 20 days");
  CHECK_FALSE(need_of_renewal(good, 99 * day_s).is_urgent);
  CHECK(need_of_renewal(good, 100 * day_s).is_urgent);
  for (const auto field :
       {&certificate_state::exists, &certificate_state::is_revoked, &certificate_state::is_of_signing_ca,
        &certificate_state::lacks_name, &certificate_state::has_further_name}) {
    auto changed = good;
    changed.*field = !(good.*field);
    CHECK_FALSE(need_of_renewal(changed, 0).reason.empty());
  }
}

}  // namespace
}  // namespace troupe::tools::deployment
