"""What `troupe deploy` reports as deployed is in effect, on machines with systemd and sshd. Each test begins with empty machines."""

import hashlib
import os
import pathlib
import re
import unittest

from kazoo.client import KazooClient

import artifacts
import harness
from systemd_machines import WORKSTATION, Machines, MachinesTest

RESET = "systemctl disable --now troupe; rm -rf /etc/troupe/* /etc/troupe/.[a-z]* /etc/troupe.* /var/lib/troupe/* /backups/*"
BY_HAND = """[troupe]
id = {}
data-dir = "/var/lib/troupe"
client-address = "0.0.0.0"
client-port = 2181
four-letter-words = ["srvr"]
members = [{{id = 1, address = "zoo1:2888"}}, {{id = 2, address = "zoo2:2888"}}, {{id = 3, address = "zoo3:2888"}}]
members-from-file = true
reconfig = false
peer-secret-required = false
"""


class Effect(MachinesTest):
    @classmethod
    def setUpClass(cls):
        cls.machines = Machines("zoo1", "zoo2", "zoo3", "zoo4")
        cls.addClassCleanup(cls.machines.close)
        cls.machines.install_troupe()
        cls.machines.sh_everywhere(r"sed 's/ zoo\(.\)$/& new\1/' /etc/hosts > hosts && cat hosts > /etc/hosts")

    def setUp(self):
        self.machines.sh_everywhere(RESET)
        self.here("rm -rf prod")

    def here(self, script, succeeds=True):
        output = self.sh(WORKSTATION, script, succeeds=succeeds)
        print(f"$ {script}\n{output}", end="", flush=True)
        return output

    def deploy(self, options="", succeeds=True):
        return self.here(f"troupe deploy --dir=prod --yes --timeout=90 {options}", succeeds)

    def create(self, options=""):
        self.here(f"troupe init --dir=prod --set=ballast=false {options} zoo1 zoo2 zoo3")
        return self.deploy()

    def configure(self, key, value):
        file = self.machines.home / "prod/common.conf"
        file.write_text(re.sub(rf"(?m)^{key} = .*\n", "", file.read_text()) + f"{key} = {value}\n")

    def roles(self):
        return dict(re.findall(r"(?m)^(\d) +(\w+)", self.sh(1, "troupe member list")))

    def pids(self):
        return [self.machines.unit_property(node, "troupe", "MainPID") for node in (1, 2, 3)]

    def assert_refused(self, options, *reasons):
        def state():
            return [self.sh(node, "sha256sum /etc/troupe/*") for node in (1, 2, 3)], self.pids()

        before = state()
        output = self.deploy(options, succeeds=False)
        for reason in reasons:
            self.assertIn(reason, output)
        self.assertEqual(state(), before)
        return output

    @unittest.skipUnless(os.environ.get("BANK_PLUGIN"), "BANK_PLUGIN names no plug-in")
    def test_a_new_build_of_a_plug_in_is_loaded(self):
        build = pathlib.Path(os.environ["BANK_PLUGIN"]).read_bytes()
        self.here("troupe init --dir=prod --set=ballast=false zoo1 zoo2 zoo3")
        self.configure("plugins", '["bank.so"]')
        for content in build, build + b"\0":
            (self.machines.home / "prod/bank.so").write_bytes(content)
            output = self.deploy()
        self.assertIn("zoo1: install and restart, for bank.so", output)
        status = self.here("troupe status --dir=prod --json")
        self.assertEqual(status.count(hashlib.sha256(content).hexdigest()[:8]), 3)
        self.assertIn("Nothing to do", self.deploy())

    def test_a_deleted_line_removes_the_member_and_no_other(self):
        self.create()
        output = self.here("sed -i 's/^3 zoo3/4 zoo4/' prod/members && troupe deploy --dir=prod --yes")
        self.assertEqual(self.roles(), dict.fromkeys("124", "voter"))
        self.assertIn("the ensemble: remove node 3, add node 4 as a voter", output)
        self.assertIn("The removed node 3 (zoo3:2681) may still run", output)
        self.assertNotIn("warning: \n", output)
        self.assertIn("Nothing to do", self.deploy())
        self.sh(1, "troupe member add 3 zoo3:2681 --observer")
        self.assert_refused("", "neither the file `members` nor the last deployment lists it")
        self.sh(1, "troupe member remove 3")
        self.here("sed -i '/^2 /d' prod/members")
        self.sh(4, "systemctl stop troupe")
        self.assert_refused("--skip=zoo4 --allow-downtime", "no quorum of the voters")

    def test_voters_become_observers(self):
        self.create()
        output = self.here("sed -i '/^[23] /s/$/ observer/' prod/members && troupe deploy --dir=prod --yes")
        self.assertEqual(self.roles(), {"1": "voter", "2": "observer", "3": "observer"})
        self.assertIn("the ensemble: make node 2 an observer, make node 3 an observer", output)
        self.assertNotIn("no setting changes", output)
        self.assertIn("Nothing to do", self.deploy())

    def test_renamed_hosts_move_no_node(self):
        self.create()
        self.here("sed -i 's/ zoo/ new/' prod/members")
        with open(self.machines.directory / "ssh_config", "a") as file:
            file.writelines(f"Host new{node}\nHostName zoo{node}\n" for node in (1, 2, 3))
        self.assert_refused("--no-peers", "the ensemble knows node 1 as zoo1:2681", "a deployment moves no node")
        self.assertNotIn("--no-peers", self.assert_refused(""))
        self.here(r"sed -i 's/^\(.\) new.$/& address=zoo\1:2681/' prod/members")
        self.deploy("--restart")

    def test_closing_the_port_of_a_connected_client_needs_consent(self):
        self.create("--set=client-port=2181 --set='enforce-auth-schemes=[]'")
        client = KazooClient("zoo2:2181")
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        self.here("troupe certs --dir=prod --revoke app")
        self.deploy()
        self.configure("client-port", 0)
        self.assert_refused("", "192.0.2.100 at port 2181, by the key client-port (1 connection)", "--allow-lockout")
        self.sh(3, "systemctl stop troupe")
        self.assert_refused("--allow-lockout --skip=zoo3", "--allow-downtime")
        self.deploy("--allow-lockout")
        self.assertNotIn(2181, self.machines.listening_ports(2))

    def test_the_repair_of_a_harmed_node_needs_no_consent(self):
        """The bad step is not undone, because it also closes a port. So the other nodes still need their restart."""
        self.create()
        self.configure("secure-actor-port", 0)
        (self.machines.home / "prod/machines").mkdir()
        self.machines.write(WORKSTATION, "prod/machines/zoo3.conf", 'min-free-space = "900TiB"\n')
        self.assertIn("the new files stay installed", self.deploy("--skip=zoo1 --skip=zoo2", succeeds=False))
        self.here("rm prod/machines/zoo3.conf")
        self.assertIn("Steps:\n  zoo3: install and restart", self.deploy())
        self.machines.wait_for_output(1, "troupe status", "healthy: .* 3 of 3 voters in sync")

    def test_a_new_place_of_the_backups_becomes_a_repository(self):
        self.assertIn("zoo1: create the backup repository", self.create("--repository=/backups/first"))
        self.configure("backup", '{to = "/backups/second", key-file = "backup.key"}')
        self.here("troupe deploy --dir=prod --dry-run")
        self.sh(1, "test ! -e /backups/second")
        self.deploy()
        self.machines.wait_for_output(2, "troupe backup list", r"0x[0-9a-f]+")
        # As if the replacement of a machine lacked the mount.
        self.sh(3, RESET.removesuffix(" /backups/*") + " && mount -t tmpfs none /backups")
        self.addCleanup(self.sh, 3, "umount /backups")
        self.assertIn("zoo3: the backup repository cannot be used", self.deploy(succeeds=False))
        self.assertEqual(self.sh(3, "ls /backups"), "")

    def test_former_secrets_do_not_pile_up(self):
        self.create()
        secret = self.here("cat prod/peer-secret").strip()
        self.here("openssl rand -hex 32 > prod/peer-secret")
        self.assertIn("Round 2 of 2", self.deploy())
        self.configure("slow-request", "2s")
        self.deploy()
        for node in 1, 2, 3:
            self.assertEqual(self.sh(node, f"grep -rl {secret} /etc/troupe /etc/troupe.former || true"), "")

    def test_an_adopted_ensemble_has_a_status_and_loses_a_machine_as_the_manual_says(self):
        """The settings are those of a migration, without the word diag and without any superuser."""
        for node in 1, 2, 3:
            self.machines.write(node, "/etc/troupe/node.conf", BY_HAND.format(node))
            self.sh(node, "systemctl enable --now troupe")
        self.machines.wait_for_output(1, "troupe status", "3 of 3 voters in sync")
        self.here("troupe init --dir=prod --adopt zoo1 zoo2 zoo3")
        self.here("sed -i /^auto-bootstrap/d prod/common.conf && sed -i '$a 4 zoo4 address=zoo4:2888' prod/members")
        self.deploy()
        self.assertIn("4 of 4 voters in sync", self.here("troupe status --dir=prod"))
        page = (harness.SOURCE / "docs/production.md").read_text()
        *changes, status = re.findall(r"(?m)^\$ (.*)", page.partition("## Remove a machine")[2].partition("\n## ")[0])
        for command in changes:
            self.here(command.replace("troupe deploy", "troupe deploy --yes"))
        self.machines.wait_for_output(WORKSTATION, status + " && echo passed", "3 of 3 voters in sync\npassed")
        self.sh(1, "systemctl stop troupe")
        self.machines.wait_for_output(WORKSTATION, "troupe status --dir=prod --strict || echo failed", "(?s)2 of 3 voters in sync.*failed")


if __name__ == "__main__":
    artifacts.main()
