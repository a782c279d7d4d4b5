#include "tools/deployment/machine/transition.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace troupe::tools::deployment {
namespace {

/// The rules of the peers' handshake, and of a node that reads the backups of another.
bool work_together(const shared_access& one, const shared_access& other) {
  const auto accepts = [](const shared_access& node, const std::string& secret) {
    return !secret.empty() && (node.secret == secret || node.alternative == secret);
  };
  const auto reads = [](const shared_access& reader, const shared_access& writer) {
    return std::ranges::count(reader.backup_keys, writer.backup_keys.front()) != 0;
  };
  const bool have_secrets = !one.secret.empty() && !other.secret.empty();
  const bool passes_secret = have_secrets ? accepts(one, other.secret) || accepts(one, other.alternative)
                                          : !one.requires_secret && !other.requires_secret;
  const bool passes_tls = (one.has_tls && other.has_tls) || (!one.requires_tls && !other.requires_tls);
  return passes_secret && passes_tls && reads(one, other) && reads(other, one);
}

/// All combinations of no, an optional and a required secret or TLS.
std::vector<shared_access> all_accesses(const std::vector<std::string>& backup_keys) {
  std::vector<shared_access> all;
  for (const std::string secret : {"", "one", "other"}) {
    for (const bool requires_secret : {false, true}) {
      for (const int tls : {0, 1, 2})
        all.push_back({secret, "", false, requires_secret && !secret.empty(), tls > 0, tls > 1, backup_keys});
    }
  }
  return all;
}

TEST_CASE("a transition works with the nodes before and after it, or names the steps") {
  for (const auto& before : all_accesses({"old"})) {
    for (const auto& after : all_accesses({"new", "old"})) {
      const auto planned = plan_transition(before, after);
      const bool turns_off =
          (before.requires_secret && after.secret.empty()) || (before.requires_tls && !after.has_tls);
      CHECK((planned.drops_secret || !planned.manual_steps.empty()) == turns_off);
      CHECK(planned.lacks_backup_key);
      if (turns_off) continue;
      CHECK(work_together(before, planned.access));
      CHECK(work_together(planned.access, after));
      // No node admits more than it did before or will afterwards.
      CHECK(planned.access.requires_secret == (before.requires_secret && after.requires_secret));
      CHECK(planned.access.requires_tls == (before.requires_tls && after.requires_tls));

      const auto repeated = plan_transition(planned.access, after);
      CHECK(repeated.access == planned.access);
      CHECK_FALSE(repeated.lacks_backup_key);
      CHECK(plan_transition(after, after).access == after);
    }
  }
}

TEST_CASE("a secret that the new files waive stays, as an optional one, during the transition") {
  const shared_access before{.secret = "old", .requires_secret = true, .backup_keys = {"key"}};
  const shared_access after{.backup_keys = {"key"}, .waives_secret = true};
  const auto planned = plan_transition(before, after);
  CHECK_FALSE(planned.drops_secret);
  CHECK(planned.manual_steps.empty());
  CHECK(work_together(before, planned.access));
  CHECK(work_together(planned.access, after));
  CHECK(plan_transition(planned.access, after).access == planned.access);
}

TEST_CASE("a secret whose line was only deleted is reported, and gets no transition") {
  const shared_access after{.backup_keys = {"key"}};
  const auto planned = plan_transition({.secret = "old", .requires_secret = true, .backup_keys = {"key"}}, after);
  CHECK(planned.access == after);
  CHECK(planned.drops_secret);
}

TEST_CASE("a rotation that has begun can be taken back, but not overtaken") {
  const shared_access rotating{.secret = "new", .alternative = "old"};
  const auto back = plan_transition(rotating, {.secret = "old"});
  CHECK(back.access == shared_access{.secret = "old", .alternative = "new"});
  CHECK(back.manual_steps.empty());
  CHECK(plan_transition(rotating, {.secret = "third"}).manual_steps.starts_with("An earlier rotation"));
}

TEST_CASE("a secret from a JAAS file is replaced by the steps of the manual") {
  const shared_access wanted{.secret = "new"};
  const auto planned = plan_transition({.secret = "jaas", .derives_secret = true}, wanted);
  CHECK(planned.access == wanted);
  CHECK(planned.manual_steps.starts_with("Deploy three times"));
}

}  // namespace
}  // namespace troupe::tools::deployment
