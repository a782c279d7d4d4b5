"""The former names in the table of docs/upgrade.md keep working."""
import os
import re
import unittest
from unittest import mock

import harness
from single_node import SingleNodeTest

# No value is the default of its key.
VALUES = {"tls-authorities": '"/clients.pem"', "link-authorities": '"/peers.pem"', "link-certificate": '"/node.pem"',
          "link-key": '"/node.key"', "link-tls-required": "false", "link-secret": '"/secret"', "link-secret-required": "false",
          "link-heartbeat": "123ms", "link-timeout": "4567ms", "max-level": "3"}


def renamed(kind):
    """The current names by their former names."""
    manual = (harness.SOURCE / "docs/upgrade.md").read_text()
    names = dict(re.findall(rf"(?m)^\| {kind} \| `(.*)` \| `(.*)` \|$", manual))
    assert names, kind
    return names


FORMER = [f"{former} = {VALUES[former]}" for former in renamed("key")]
CURRENT = [f"{current} = {VALUES[former]}" for former, current in renamed("key").items()]


class FormerNames(SingleNodeTest):
    def print_config(self, lines, overrides=()):
        file = self.configure("\n".join(lines))
        return harness.run("node", f"--config-file={file}", "--print-config", *(f"--set={line}" for line in overrides))

    def effective(self, lines, overrides=()):
        code, out, err = self.print_config(lines, overrides)
        self.assertEqual(code, 0, err)
        return out.splitlines()

    def test_keys_mean_the_same_in_a_file_and_in_set(self):
        expected = self.effective(CURRENT)
        for line in CURRENT:
            self.assertIn(line, expected)
        self.assertEqual(self.effective(FORMER), expected)
        self.assertEqual(self.effective([], [line.replace('"', "").replace(" ", "") for line in FORMER]), expected)

    def test_set_overrides_the_other_name(self):
        for first, last in ("max-level", "max-feature-level"), ("max-feature-level", "max-level"):
            self.assertIn("max-feature-level = 2", self.effective([f"{first} = 1"], [f"{last}=2"]))
            self.assertIn("max-feature-level = 2", self.effective([], [f"{first}=1", f"{last}=2"]))

    def test_a_file_with_both_names_is_refused(self):
        self.assert_refused(self.print_config(FORMER + CURRENT),
                            *(f"'{former}' is the former name of '{current}'" for former, current in renamed("key").items()))

    def test_an_error_has_the_line_of_the_former_key(self):
        self.assert_refused(self.print_config(["link-heartbeat = 1min"]), "node.conf:5: 'peer-heartbeat' must be less")

    def test_backup_keys_mean_the_same(self):
        def backup(*keys):
            return ['backup = {to = "b", %s}' % ", ".join(f"{key} = 7s" for key in keys)]

        for former, current in renamed("key of `backup`").items():
            self.assertEqual(self.effective(backup(former)), self.effective(backup(current)))
            self.assert_refused(self.print_config(backup(former, current)), f"either '{current}' or '{former}'")

    def test_set_supplies_what_a_zoo_cfg_lacks(self):
        self.write("1", "myid")
        servers = "".join(f"server.{node}=127.0.0.{node}:{self.port + 1}:{self.port + 2}\n" for node in (1, 2, 3))
        file = self.write(f"dataDir={self.dir}\nclientPort={self.port}\nsslQuorum=true\n{servers}", "zoo.cfg")
        code, out, err = harness.run("node", f"--zoo-cfg={file}", "--print-config", "--set=link-certificate=/node.pem",
                                     "--set=link-authorities=/peers.pem")
        self.assertEqual(code, 0, err)
        self.assertIn('peer-tls-ca = "/peers.pem"', out)

    def test_a_reload_takes_both_names_for_one_key(self):
        self.start("link-timeout = 7s")
        self.configure("peer-timeout = 7s")
        self.assertNotIn("needs a restart", self.reload())
        self.configure("link-timeout = 8s")
        self.assertIn("'peer-timeout' has changed", self.reload())
        self.configure("link-timeout = 7s\npeer-timeout = 7s")
        self.assertIn("both are set", self.reload("nothing was changed"))

    def test_the_ca_can_be_named_by_either_option_or_variable(self):
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/certs", "127.0.0.1")[0], 0)
        self.start('client-port-tls = true\ntls-certificate = "certs/127.0.0.1.pem"')
        server = f"--server=127.0.0.1:{self.port}"
        good, missing = f"{self.dir}/certs/ca.pem", f"{self.dir}/missing.pem"
        for command, *rest in ("cli", "ls", "/"), ("export",):
            for option in "--tls-authorities", "--tls-ca":
                self.assertEqual(harness.run(command, server, f"{option}={good}", *rest)[0], 0)
                self.assertIn(missing, harness.run(command, server, f"{option}={missing}", *rest)[2])
            for variable in "TROUPE_TLS_AUTHORITIES", "TROUPE_TLS_CA":
                with mock.patch.dict(os.environ, {variable: missing}):
                    self.assertIn(missing, harness.run(command, server, *rest)[2])
            with mock.patch.dict(os.environ, TROUPE_TLS_AUTHORITIES=missing, TROUPE_TLS_CA=good):
                self.assertEqual(harness.run(command, server, *rest)[0], 0)

    def test_former_names_of_options_are_in_the_manual_page_and_not_in_the_help(self):
        self.assertEqual(harness.run(f"--write-manual={self.dir}")[0], 0)
        tls = ["--tls-ca", "--tls-authorities"]
        for command, names in ("status", tls), ("why", tls), ("restore", ["--restore-id", "--ensemble-id", "--mark"]):
            self.assertIn(", ".join(names), (self.dir / f"man/man1/troupe-{command}.1").read_text().replace("\\-", "-"))
            self.assertIn(f"\n  {names[0]} ", harness.run(command, "--help-all" if command == "restore" else "--help")[1])

    def test_an_ensemble_runs_with_former_keys_subcommands_and_metrics(self):
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/certs", "127.0.0.1")[0], 0)
        secret = self.write("0123456789abcdef" * 4, "secret")
        ensemble = harness.Ensemble(2, {"link-secret": f'"{secret}"', "link-certificate": f'"{self.dir}/certs/127.0.0.1.pem"',
                                        "link-authorities": f'"{self.dir}/certs/ca.pem"', "backup": '{to = "../backups"}'})
        self.addCleanup(ensemble.close)
        for command in "lead", "transfer-leader":
            self.assertIn("node 9 is not a member", harness.run(command, "--node=9", f"--dir={ensemble.directory}")[2])
        metrics = ensemble.fresh_metrics(ensemble.wait_for_all())
        for names in renamed("metric[^|]*").items():
            for name in names:
                self.assertIn(name, metrics)

    def test_a_former_alert_has_the_rule_of_the_current_alert(self):
        rules = dict(re.findall(r"- alert: (\w+)\n((?: {8}.*\n)+)", (harness.SOURCE / "monitoring/alerts.yml").read_text()))
        for former, current in renamed("alert").items():
            self.assertEqual(rules[former], rules[current])


unittest.main()
