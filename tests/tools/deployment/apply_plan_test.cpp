#include "tools/deployment/apply_plan.hpp"

#include <doctest/doctest.h>

#include "base/text.hpp"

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
