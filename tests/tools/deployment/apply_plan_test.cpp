#include "tools/deployment/machine/apply_plan.hpp"

#include <doctest/doctest.h>

#include "base/text.hpp"
#include "tools/deployment/machine/locked_out_clients.hpp"

namespace troupe::tools::deployment {
namespace {

file_set deployed_files() {
  return {.files = {{"node.conf", "1"}, {"node.pem", "1"}, {"ca.pem", "1"}, {"peer-secret", "1"}, {".history", "1"}},
          .settings = {{"id", {"1"}}, {"memory", {"1GiB"}}, {"tls-ca", {"ca.pem"}}, {"password", {"old word", true}}},
          .cas = {"CN=first"},
          .history = {"a", "b"}};
}

struct deployed_machine {
  machine_state machine{.installed = deployed_files(),
                        .record = deployed_files().files,
                        .origin = configured_by::init,
                        .has_data = true,
                        .is_running = true};
  file_set wanted = deployed_files();

  void set(const std::string& key, const std::string& value) {
    wanted.files["node.conf"] = "2";
    wanted.settings[key].value = value;
  }
  apply_plan plan(const apply_consent& consent = {}) const { return plan_apply(machine, wanted, consent); }
  bool is_refused(const std::string& text, const apply_consent& consent = {}) const {
    return joined(plan(consent).refusals, "\n").find(text) != std::string::npos;
  }
};

TEST_CASE_FIXTURE(deployed_machine, "the same files change nothing") {
  CHECK(plan().changed_files.empty());
  CHECK(plan().refusals.empty());
  CHECK(plan().restart_keys.empty());
}

TEST_CASE_FIXTURE(deployed_machine, "only a setting that no reload applies needs a restart") {
  wanted.files["node.pem"] = "2";
  set("log-level", "debug");
  set("members", "more");
  set("tls-ca", "other.pem");
  CHECK(plan().restart_keys.empty());
  set("memory", "2GiB");
  set("peer-tls-certificate", "node.pem");
  CHECK(plan().restart_keys == std::set<std::string>{"memory", "peer-tls-certificate"});
  machine.is_running = false;
  CHECK(plan().restart_keys.empty());
}

TEST_CASE_FIXTURE(deployed_machine, "a new content of a file needs a restart if the node reads it only at its start") {
  wanted.settings = {{"plugins", {R"(["/etc/troupe/lib/a.so", "/etc/troupe/b.so"])"}},
                     {"actors", {R"([{name = "a", client-password-file = "password"}])"}},
                     {"peer-secret-alternative", {R"("/etc/troupe/second")"}},
                     {"sasl-users", {R"("/etc/troupe/jaas.conf")"}},
                     {"kerberos-keytab", {R"("/etc/troupe/zk.keytab")"}}};
  for (const auto* name : {"lib/a.so", "a.so", "password", "second", "jaas.conf", "zk.keytab"}) {
    machine.installed.files[name] = "1";
    wanted.files[name] = "2";
  }
  CHECK(plan().restart_keys == std::set<std::string>{"lib/a.so", "password", "second"});
}

TEST_CASE_FIXTURE(deployed_machine, "another release needs a restart, and its settings are not compared") {
  machine.running = {{}, wanted.settings};
  machine.changes_release = true;
  CHECK(plan().restart_keys == std::set<std::string>{"the package"});
  CHECK(plan().differences.empty());
}

TEST_CASE("a port can lock its clients out if it closes, moves or demands more") {
  const setting_map now{{"client-port", {"2181"}},
                        {"client-address", {R"("0.0.0.0")"}},
                        {"secure-client-port", {"2281"}},
                        {"tls-client-certificates", {R"("want")"}},
                        {"actor-port", {"0"}}};
  const auto narrowed = [&](const std::string& key, const std::string& value) {
    auto next = now;
    next[key].value = value;
    return joined(narrowed_ports({now, next}), ", ", [](const auto& port) { return std::to_string(port.first); });
  };
  CHECK(narrowed("client-port", "0") == "2181");
  CHECK(narrowed("secure-client-port", "2282") == "2281");
  CHECK(narrowed("client-address", R"("127.0.0.1")") == "2181");
  CHECK(narrowed("tls-client-certificates", R"("need")") == "2281");
  CHECK(narrowed("enforce-auth-schemes", R"(["sasl"])") == "2181, 2281");
  CHECK(narrowed("actor-port", "3181").empty());
  CHECK(narrowed("tls-crl", R"("/etc/troupe/ca.crl")").empty());
}

TEST_CASE_FIXTURE(deployed_machine, "a restart stays pending when the files are installed already") {
  machine.pending_keys = {"memory"};
  CHECK(plan().restart_keys == machine.pending_keys);
}

TEST_CASE_FIXTURE(deployed_machine, "the directory of the last deployment can rotate both secrets") {
  machine.installed.files["backup.key"] = (*machine.record)["backup.key"] = "1";
  machine.installed.backup_keys = {"old", "oldest"};
  wanted.files["backup.key"] = wanted.files["peer-secret"] = "2";
  wanted.backup_keys = {"new", "old", "oldest"};
  wanted.history.emplace_back("c");
  wanted.settings["peer-secret"].value = R"("/etc/troupe/peer-secret")";
  wanted.settings["backup.key-file"].value = R"("/etc/troupe/backup.key")";
  CHECK(plan().refusals.empty());
  CHECK(plan().restart_keys == std::set<std::string>{"peer-secret"});
  wanted.backup_keys.pop_back();
  CHECK(is_refused("lacks the former keys oldest"));
  CHECK(plan({.overwrites = true}).refusals.empty());
}

TEST_CASE_FIXTURE(deployed_machine, "what the node runs with decides about a restart, whatever its files say") {
  machine.running = {wanted.settings, wanted.settings};
  auto& now = machine.running->now;
  SUBCASE("an edit that the node has never applied") {
    machine.installed.files["node.conf"] = "edited";
    machine.installed.settings["memory"].value = "2GiB";
    CHECK(plan({.overwrites = true}).restart_keys.empty());
    CHECK_FALSE(plan({.overwrites = true}).has_outdated_node);
  }
  SUBCASE("the files are right, but the node was only reloaded") {
    now["memory"].value = "2GiB";
    CHECK(plan().restart_keys == std::set<std::string>{"memory"});
    CHECK(plan().differences == std::vector<std::string>{"the running node: memory: 2GiB -> 1GiB"});
  }
  SUBCASE("the files are right, but the node was not reloaded") {
    now["super-digest"] = {"a digest", true};
    CHECK(plan().restart_keys.empty());
    CHECK(plan().has_outdated_node);
    CHECK(plan().differences == std::vector<std::string>{"the running node: super-digest: another value (not shown)"});
  }
}

TEST_CASE_FIXTURE(deployed_machine,
                  "data-dir changes only after the operator has stopped the node and moved its data") {
  machine.data_dir = {"/old", "/new", false};
  CHECK(is_refused("from /old to /new", {.overwrites = true}));
  machine.is_running = false;
  CHECK(plan().refusals.empty());
  machine.data_dir->leaves_data = true;
  CHECK(is_refused("moves no data", {.overwrites = true}));
}

TEST_CASE_FIXTURE(deployed_machine, "the differences show no secret") {
  set("memory", "2GiB");
  set("password", "new word");
  CHECK(plan().differences ==
        std::vector<std::string>{"node.conf: memory: 1GiB -> 2GiB", "node.conf: password: another value (not shown)"});
}

TEST_CASE_FIXTURE(deployed_machine, "an edit by hand is replaced only with consent") {
  machine.installed.files["node.conf"] = "edited";
  CHECK(is_refused("node.conf was edited"));
  CHECK(plan({.overwrites = true}).warnings.size() == 1);
  machine.installed.files["ca.pem"] = "edited";
  CHECK(is_refused("ca.pem was edited"));
  CHECK(plan({.overwrites = true}).refusals.empty());
  wanted.files = machine.installed.files;
  CHECK(plan().refusals.empty());
}

TEST_CASE_FIXTURE(deployed_machine, "the history must know each entry of that of the machine") {
  wanted.history = {"a", "b", "c"};
  CHECK(plan().refusals.empty());
  for (const auto& other : std::vector<std::vector<std::string>>{{}, {"a"}, {"a", "c"}, {"c", "b"}}) {
    wanted.history = other;
    CHECK(is_refused("`troupe init --dir=DIR --adopt`"));
    CHECK(plan({.overwrites = true}).refusals.empty());
    CHECK(plan({.overwrites = true}).warnings.size() == 1);
  }
}

TEST_CASE_FIXTURE(deployed_machine,
                  "the record of a deployment is installed, but is neither a difference nor an edit") {
  machine.installed.files[".deployment/members"] = "edited";
  wanted.files[".deployment/members"] = "2";
  CHECK(plan().changed_files.size() == 1);
  CHECK(plan().differences.empty());
  CHECK(plan().refusals.empty());
}

TEST_CASE_FIXTURE(deployed_machine, "a machine without a record gets a warning") {
  machine.record.reset();
  machine.installed.history.clear();
  set("memory", "2GiB");
  wanted.cas.insert("CN=second");
  CHECK(plan().refusals.empty());
  CHECK(plan().warnings.size() == 1);
}

TEST_CASE_FIXTURE(deployed_machine, "no consent puts files on the wrong machine") {
  std::string reason;
  SUBCASE("another id") {
    set("id", "4");
    reason = "this machine is node 1";
  }
  SUBCASE("another secret") {
    wanted.files["peer-secret"] = "2";
    wanted.history = {"x", "y", "z"};
    reason = "another ensemble";
  }
  SUBCASE("the secret of an outdated copy") {
    wanted.files["peer-secret"] = "2";
    wanted.history = {"a"};
    reason = "`troupe init --dir=DIR --adopt`";
  }
  SUBCASE("another secret on a machine without a history") {
    wanted.files["peer-secret"] = "2";
    machine.installed.history.clear();
    reason = "another ensemble";
  }
  SUBCASE("a key file without the key of the newest backups") {
    machine.installed.backup_keys = {"old"};
    wanted.backup_keys = {"new"};
    reason = "lacks the key old";
  }
  SUBCASE("a migrated node") {
    machine.origin = configured_by::other;
    machine.is_running = false;
    set("memory", "2GiB");
    reason = "did not create";
  }
  SUBCASE("a service with a zoo.cfg") {
    machine.uses_other_configuration = true;
    reason = "TROUPE_OPTIONS";
  }
  SUBCASE("a running standalone node") {
    machine.origin = configured_by::package;
    reason = "systemctl stop";
  }
  CHECK(is_refused(reason, {.overwrites = true}));
}

TEST_CASE_FIXTURE(deployed_machine, "a migrated node accepts only files that describe what it has") {
  machine.origin = configured_by::other;
  machine.record.reset();
  wanted.files["node.conf"] = "2";
  CHECK(plan().refusals.empty());
  wanted.files["ca.pem"] = "2";
  CHECK(is_refused("--adopt"));
}

TEST_CASE_FIXTURE(deployed_machine, "the open tree of a standalone node becomes the ensemble's only with consent") {
  machine = {.has_data = true, .has_standalone_data = true};
  CHECK(is_refused("its open root"));
  CHECK(plan({.overwrites = true}).refusals.empty());
  machine.has_standalone_data = false;
  CHECK(plan().refusals.empty());
}

TEST_CASE_FIXTURE(deployed_machine, "a peer that refuses the installed files too does not block a repair") {
  CHECK(is_new_refusal(machine, 2, {2}));
  CHECK_FALSE(is_new_refusal(machine, 3, {2}));
  machine.origin = configured_by::package;
  CHECK(is_new_refusal(machine, 3, {}));
}

}  // namespace
}  // namespace troupe::tools::deployment
