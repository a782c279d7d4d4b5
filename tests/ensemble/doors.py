"""Whom a node admits is compared with the ensemble: a missed withdrawal closes the node, and lower demands are refused or reported.

The tests write the two files in which `troupe apply` records a deployment. tests/release/deploy_withdrawal.py has the real commands."""

import json
import pathlib
import re
import tempfile
import unittest
import urllib.error
import urllib.request

import harness
from changing import Changing
from secured import SecuredEnsemble
from status_reads import wait_for_finding, wait_for_status
from waiting import wait_for_equal

STORED = "/zookeeper/config/withdrawal"
JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="her password"; };'


class Withdrawal(unittest.TestCase):
    client = harness.EnsembleTest.client

    def start(self, size, **settings):
        self.ensemble = SecuredEnsemble(size, {"ballast": "false", **settings})
        self.addCleanup(self.ensemble.close)
        self.place = "--dir=" + self.ensemble.directory
        return self.ensemble

    def deploy(self, node, history, records=""):
        pathlib.Path(self.ensemble.path(node, ".history")).write_text("\n".join(history.split()) + "\n")
        pathlib.Path(self.ensemble.path(node, ".withdrawal")).write_text(records)
        self.ensemble.server_log(node).flushed()  # This reloads a running node.

    def cli(self, node, command):
        server = "--server=" + self.ensemble.host(node)
        return harness.run("cli", server, "-timeout", "2000", *self.ensemble.login(), command)

    def wait_until_stored(self, text):
        wait_for_equal(lambda: self.cli(1, "get " + STORED)[1].strip(), text)

    def http_status(self, node, path):
        context = self.ensemble.tls_context("admin")
        try:
            with urllib.request.urlopen(self.ensemble.url(node, path), context=context, timeout=30) as response:
                return response.status
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code

    def assert_closed(self, node):
        wait_for_finding(self.place, "withdrawal-missed", node=node)
        self.assertNotEqual(self.cli(node, "ls /")[0], 0)
        for path in "/readyz", "/console/api/znode?path=/", "/commands/snapshot":
            self.assertIn(self.http_status(node, path), (401, 503), path)
        self.assertNotEqual(harness.run("status", "--strict", self.place)[0], 0)

    def assert_open(self, node):
        harness.wait_until(lambda: self.cli(node, "ls /")[0] == 0, f"node {node} serves clients")
        self.assertEqual(self.http_status(node, "/console/api/znode?path=/"), 200)

    def test_a_node_that_was_down_votes_but_serves_no_clients_until_it_has_the_files(self):
        ensemble = self.start(3)
        for node in ensemble.nodes:
            self.deploy(node, "first")
        ensemble.kill(3)
        for node in 1, 2:
            self.deploy(node, "first second", "ended second")
        self.wait_until_stored("first second")
        ensemble.restart(3)
        ensemble.wait_for_all()
        self.assert_closed(3)

        ensemble.kill(2)
        harness.wait_until(lambda: self.cli(1, "create -s /with-node-3")[0] == 0, "nodes 1 and 3 commit a write")

        # The node has the files, but a part of them needs a restart.
        ensemble.configure(3, {"digest-auth": "false"})
        self.deploy(3, "first second")
        self.assert_closed(3)
        ensemble.configure(3, {"digest-auth": None})
        self.deploy(3, "first second")
        self.assert_open(3)

    def test_only_nodes_of_the_same_directory_are_closed_and_their_clients_are_disconnected(self):
        ensemble = self.start(3)
        self.deploy(2, "first")
        self.deploy(3, "another")
        connected = self.client(2, **ensemble.kazoo_options("admin"))
        self.deploy(1, "first second third", "ended second")
        harness.wait_until(lambda: not connected.connected, "node 2 disconnects its client")
        harness.close_client(connected)
        self.assert_closed(2)
        self.assert_open(3)

        self.deploy(2, "first other", "undone second")
        self.assert_open(2)

        self.assertEqual(self.cli(1, f'set {STORED} "first first"')[0], 0)
        self.wait_until_stored("first second")

    def test_a_removed_node_that_starts_again_serves_no_clients(self):
        ensemble = self.start(3)
        self.deploy(3, "first")
        ensemble.kill(3)
        ensemble.wait_for_all([1, 2])
        ensemble.tool("member", "remove", "3", "--config-file=" + ensemble.path(1, "node.conf"))
        self.deploy(1, "first second", "ended second")
        self.wait_until_stored("first second")
        ensemble.restart(3)
        harness.wait_until(lambda: ensemble.mode(3), "node 3 has copied the data")
        self.assertNotEqual(self.cli(3, "ls /")[0], 0)
        self.assert_closed(3)

    def test_a_node_stays_closed_through_a_restore_of_an_earlier_moment_and_a_recovery(self):
        repository = harness.new_repository(self.enterContext(tempfile.TemporaryDirectory()))
        ensemble = self.start(3, backup=f'{{to = "{repository}", archive-every = 200ms}}')
        for node in ensemble.nodes:
            self.deploy(node, "first")
        self.cli(1, "create /before")
        earlier = re.search(r"cZxid = (\w+)", self.cli(1, "stat /before")[1])[1]
        for node in 1, 2:
            self.deploy(node, "first second", "ended second")
        self.assert_closed(3)
        self.cli(1, "create /after")
        harness.wait_until(lambda: "/after" in harness.run("tree", f"--repository={repository}")[1], "the archive")

        file = "--config-file=" + ensemble.path(3, "node.conf")
        ensemble.tool("restore", file, "--to-zxid=" + earlier, "--replace", "--yes")
        self.wait_until_stored("first second")
        self.assertNotIn("after", self.cli(1, "ls /")[1])
        self.assert_closed(3)

        ensemble.kill(1)
        ensemble.kill(2)
        ensemble.tool("recover", file, "--use=data", "--yes")
        wait_for_finding(file, "withdrawal-missed", node=3)
        self.assertNotEqual(self.cli(3, "ls /")[0], 0)

    def test_a_withdrawal_waits_for_the_feature_level(self):
        ensemble = self.start(1, **{"max-feature-level": "9"})
        self.deploy(1, "first second", "ended second")
        self.assertIn("does not exist", "".join(self.cli(1, "get " + STORED)[1:]))
        ensemble.kill(1)
        ensemble.configure(1, {"max-feature-level": None})
        ensemble.restart(1)
        ensemble.wait_for_all()
        ensemble.tool("raise-feature-level", "--dir=" + ensemble.directory)
        self.wait_until_stored("first second")


class Demands(harness.CommandTest):
    def has_no_finding(self, place):
        wait_for_status(place, lambda now: "demands-less" not in json.dumps(now["findings"]), "the finding is gone")

    def test_a_newcomer_that_demands_less_than_the_leader_is_refused(self):
        jaas = self.write(JAAS, "jaas.conf")
        jaas.chmod(0o600)
        strict = {"sasl-users": f'"{jaas}"', "enforce-auth-schemes": '["sasl"]'}
        ensemble = Changing(1, {"ballast": "false", **strict})
        self.addCleanup(ensemble.close)
        place = "--config-file=" + ensemble.path(1, "node.conf")
        ensemble.make(2, [1])
        ensemble.configure(2, {"enforce-auth-schemes": None})
        ensemble.restart(2)
        harness.wait_until(lambda: ensemble.mode(2), "node 2 has copied the data")
        for role in ["--observer"], []:
            code, _, errors = harness.run("member", "add", "2", ensemble.peer_address(2), place, *role)
            self.assertEqual(code, 1)
            self.assertIn("node 1 demands a login by sasl of its clients, but node 2 does not", errors)
        wait_for_finding(place, "demands-less", "but node 2 does not", node=2)

        ls_at_2 = "--server=" + ensemble.host(2), "-timeout", "2000", "ls /"
        harness.wait_until(lambda: "closed the connection" in harness.run("cli", *ls_at_2)[2], "node 2 refuses clients")
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(f"http://127.0.0.1:{ensemble.setting(2, 'http-port')}/readyz", timeout=30)
        with refusal.exception as answer:
            self.assertIn(b"is not a member and demands less", answer.read())
        ensemble.list_in_file(1, {node: ensemble.peer_port(node) for node in (1, 2)})
        errors = harness.run("member", "sync", place)[2]
        self.assertIn("node 1 demands a login by sasl of its clients, but node 2 does not", errors)

        ensemble.kill(2)
        ensemble.configure(2, strict)
        ensemble.restart(2)
        harness.wait_until(lambda: ensemble.mode(2), "node 2 has copied the data")
        self.has_no_finding(place)
        harness.wait_until(lambda: harness.run("cli", "--sasl=ann:her password", *ls_at_2)[0] == 0, "node 2 serves")
        ensemble.tool("member", "add", "2", ensemble.peer_address(2), place)

    def test_a_node_that_demands_less_than_its_file_or_another_member_is_a_finding(self):
        ensemble = SecuredEnsemble(2, {"ballast": "false"})
        self.addCleanup(ensemble.close)
        place = "--dir=" + ensemble.directory
        ensemble.kill(2)
        ensemble.configure(2, {"skip-acl": "true"})
        ensemble.restart(2)
        wait_for_finding(place, "demands-less", "node 1 demands the permissions of the ACLs", node=2)
        ls_at_2 = "cli", "--server=" + ensemble.host(2), *ensemble.login(), "ls /"
        harness.wait_until(lambda: harness.run(*ls_at_2)[0] == 0, "a member serves during a rolling change")

        ensemble.configure(2, {"skip-acl": None})
        ensemble.server_log(2).flushed()
        found = wait_for_finding(place, "demands-less", "but the running node does not", node=2)
        self.assertIn("Restart the node", found["remedies"][0]["text"])
        ensemble.kill(2)
        ensemble.restart(2)
        ensemble.wait_for_all()
        self.has_no_finding(place)

    def test_the_check_refuses_two_listeners_at_one_address(self):
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "--server-auth", "node")[0], 0)
        port = harness.free_ports(2)
        lines = 'data-dir = "data"', 'tls-certificate = "node.pem"', f"client-port = {port + 1}"
        file = self.write("\n".join(["[troupe]", *lines, f"secure-client-port = {port}", f"http-port = {port}", ""]))
        code, output, errors = harness.run("node", "--check", f"--config-file={file}")
        self.assertNotEqual(code, 0)
        self.assertIn(f"TLS clients and HTTP cannot share the address 127.0.0.1:{port}", output + errors)


if __name__ == "__main__":
    harness.main()
