#include "tools/deployment/machine/withdrawal_plan.hpp"

#include <doctest/doctest.h>

#include "base/text.hpp"

namespace troupe::tools::deployment {

TEST_CASE("new files withdraw access if they close a port, demand more, or change a list of who gets in") {
  const file_set installed{.files = {{"node.conf", "1"}, {"node.pem", "1"}, {"ca.crl", "1"}, {"jaas.conf", "1"}},
                           .settings = {{"tls-crl", {R"("/etc/troupe/ca.crl")"}},
                                        {"sasl-users", {R"("/etc/troupe/jaas.conf")"}},
                                        {"sasl-super-users", {"[]"}},
                                        {"client-port", {"2181"}},
                                        {"client-address", {R"("10.0.0.1")"}},
                                        {"skip-acl", {"true"}},
                                        {"enforce-auth-schemes", {"[]"}},
                                        {"x509-super-user", {R"("CN=admin")"}}},
                           .cas = {"CN=first"}};
  auto wanted = installed;
  wanted.files["node.conf"] = wanted.files["node.pem"] = "2";
  wanted.settings["memory"].value = "64MiB";
  wanted.settings["sasl-super-users"].value = R"(["ann"])";
  wanted.settings["client-port"].value = "2182";
  wanted.settings["client-address"].value = R"("0.0.0.0")";
  wanted.cas.insert("CN=second");
  CHECK(access_withdrawal(installed, wanted).empty());
  SUBCASE("a revocation") { wanted.files["ca.crl"] = "2"; }
  SUBCASE("another list") { wanted.settings["tls-crl"].value = R"("/etc/troupe/other.crl")"; }
  SUBCASE("the users") { wanted.files["jaas.conf"] = "2"; }
  SUBCASE("a superuser") { wanted.settings.erase("x509-super-user"); }
  SUBCASE("the end of a rotation") { wanted.cas.erase("CN=first"); }
  SUBCASE("the plain port") { wanted.settings["client-port"].value = "0"; }
  SUBCASE("an address") { wanted.settings["client-address"].value = R"("127.0.0.1")"; }
  SUBCASE("a login") { wanted.settings["enforce-auth-schemes"].value = R"(["sasl"])"; }
  SUBCASE("the ACLs") { wanted.settings["skip-acl"].value = "false"; }
  CHECK_FALSE(access_withdrawal(installed, wanted).empty());
}

TEST_CASE("a machine that only catches up with the stored withdrawal adds none") {
  const doors::deployed_history own{.entries = {"a", "b", "c", "d"}, .ended = "a"};
  CHECK(ended_withdrawal(own, "a", "") == "d");
  CHECK(ended_withdrawal(own, "b", "b") == "d");
  CHECK(ended_withdrawal(own, "a", "b") == "b");
  CHECK(ended_withdrawal(own, "", "c") == "c");
  CHECK(ended_withdrawal(own, "", "") == "a");
  CHECK(ended_withdrawal(own, "undone", "undone") == "d");
}

TEST_CASE("files that lack the stored withdrawal are installed only with --overwrite, which undoes it") {
  const file_set files{.history = {"a", "b"}};
  machine_state machine{.installed = files, .origin = configured_by::init, .stored_withdrawal = "b"};
  CHECK(plan_apply(machine, files, {}).refusals.empty());
  CHECK(plan_apply(machine, files, {.overwrites = true}).undone_withdrawal.empty());
  machine.stored_withdrawal = "c";
  CHECK(joined(plan_apply(machine, files, {}).refusals, "\n").contains("would serve no clients"));
  CHECK(plan_apply(machine, files, {.overwrites = true}).undone_withdrawal == "c");
}

}  // namespace troupe::tools::deployment
