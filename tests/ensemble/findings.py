"""Each finding of `troupe status`: real nodes get into that state, the test runs the command that the finding names, and the finding goes.

Where the remedy is a change outside of Troupe, such as a larger disk, the test runs the named command and then makes that change.
The findings of a live migration are in tests/migration/migration_guards.py, and mixed-releases is in tests/upgrade.
Run as: findings.py [FAULT_SHIM]
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.error
import urllib.request

import harness
import raw_client
from aged_certificates import reissue
from harness import PATIENCE_S, wait_until
from slow_proxy import put_proxy_between
from status_reads import wait_for_finding, wait_for_status
from waiting import wait_for_equal, wait_for_value

sys.path.append(str(harness.SOURCE / "tests/chaos"))
import disk  # noqa: E402


class FindingTest(unittest.TestCase):
    """Each test has an ensemble of its own."""

    shim = ""
    client = harness.EnsembleTest.client

    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="findings-"))
        self.addCleanup(shutil.rmtree, self.dir, ignore_errors=True)
        (self.dir / "troupe").symlink_to(os.path.abspath(harness.EXECUTABLE))

    def start(self, size=3, **settings):
        keys = {key.replace("_", "-"): value for key, value in settings.items()}
        self.ensemble = harness.Ensemble(size, {"ballast": "false", **keys})
        self.addCleanup(self.ensemble.close)
        self.place = "--dir=" + self.ensemble.directory
        self.wait_until_healthy()
        return self.ensemble

    def status(self, *options):
        _, out, err = harness.run("status", "--json", *(options or [self.place]))
        self.assertTrue(out, err)
        now = json.loads(out)
        self.assertNotEqual(now["state"], "unknown", err)
        return now

    def find(self, name, text=""):
        return next((one for one in self.status()["findings"] if one["id"] == name and text in one["summary"]), None)

    def wait_for(self, condition, what):
        try:
            return wait_until(condition, what, pause_s=0.3)
        except AssertionError as error:
            self.fail("%s\n%s" % (error, harness.run("status", self.place)[1]))

    def wait_for_finding(self, name, text=""):
        return wait_for_finding(self.place, name, text)

    def wait_until_gone(self, name):
        self.wait_for(lambda: not self.find(name), "the finding %s is gone" % name)

    def wait_until_healthy(self):
        self.wait_for(lambda: all(node["sync"] == "in sync" for node in self.status()["nodes"]), "all nodes are in sync")

    def run_remedy(self, finding, text="", check=True):
        """Runs the command of the first remedy that has this text, as an operator would paste it into a shell."""
        command = next(one["command"] for one in finding["remedies"] if text in one["text"])
        done = subprocess.run(["bash", "-c", command], env=dict(os.environ, PATH="%s:%s" % (self.dir, os.environ["PATH"])),
                              input="y\n", capture_output=True, text=True, timeout=120, check=False)
        if check:
            self.assertEqual(done.returncode, 0, "%s\n%s%s" % (command, done.stdout, done.stderr))
        return done.stdout + done.stderr

    def get(self, node, path):
        url = "http://127.0.0.1:%s%s" % (self.ensemble.setting(node, "http-port"), path)
        try:
            with urllib.request.urlopen(url, timeout=PATIENCE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def safe_to_stop(self, node):
        return harness.run("status", self.place, "--safe-to-stop=%d" % node)[0]

    def write(self, path):
        client = self.client()
        self.written = client.create(path, include_data=True)[1].czxid
        harness.close_client(client)

    def are_equal_and_current(self, zxids):
        """A status may be older than the last write, or than the end of its session."""
        return len(set(zxids)) == 1 and int(zxids[0] or "0", 16) > self.written

    def stop_all_with_equal_data(self):
        self.write("/kept")
        self.wait_for(lambda: self.are_equal_and_current([node["zxid"] for node in self.status()["nodes"]]), "all nodes have the write")
        self.ensemble.down()

    def move_data(self, node):
        data = self.ensemble.data(node)
        os.rename(data, data + ".old")
        subprocess.run(["cp", "-a", data + ".old", data], check=True)
        if "These files are a copy" not in self.ensemble.tool("check", "--data=" + data):
            self.skipTest("the file system records no creation times")


class Quorum(FindingTest):
    def test_a_node_that_is_down_leaves_no_fault_tolerance(self):
        e = self.start()
        wait_for_equal(lambda: [self.safe_to_stop(node) for node in e.nodes], [0, 0, 0])
        wait_for_equal(lambda: harness.run("status", self.place, "--strict")[0], 0)
        down, other = e.followers()
        e.kill(down)
        self.assertEqual([self.safe_to_stop(node) for node in (down, other, e.leader())], [0, 1, 1])
        self.assertEqual([harness.run("status", self.place, *more)[0] for more in ([], ["--strict"])], [0, 1])
        self.assertEqual(self.wait_for_finding("node-down")["node"], down)

        logged = e.server_log(other).wait_for("finding [node-down]")
        self.assertLessEqual(logged.split("follows node")[-1].count("Connection refused\n"), 1, "one line for all attempts")
        self.assertNotIn("is down: \n", logged, "a connection that the node drops by itself has no reason, and is not logged")
        self.assertIn("warning [node-down]", self.get(other, "/readyz?verbose")[1])
        self.assertEqual(self.get(other, "/readyz"), (200, "ok\n"))

        self.run_remedy(self.wait_for_finding("no-fault-tolerance", "2 of 3"))
        self.wait_for(lambda: harness.run("status", self.place, "--strict")[0] == 0, "no warning is left")

    def test_a_node_that_is_gone_for_good_is_removed(self):
        e = self.start(4)
        e.kill(e.followers()[0])
        self.run_remedy(self.wait_for_finding("node-down"), "gone for good")
        self.wait_until_gone("node-down")

    def test_without_a_majority_every_display_names_the_missing_nodes(self):
        e = self.start()
        e.kill(2)
        e.kill(3)
        reason = "only 1 of 3 voters"
        self.wait_for(lambda: reason in self.get(1, "/status")[1], "node 1 has noticed")  # --dir sees dead processes sooner
        finding = self.wait_for_finding("no-quorum", reason)
        self.assertRegex(finding["summary"], r"node 2 \(127.0.0.1:\d+\) is unreachable.*node 3 ")
        self.assertEqual(harness.run("status", self.place)[0], 1)
        self.assertEqual(self.safe_to_stop(1), 1)
        code, text = self.get(1, "/readyz")
        self.assertEqual(code, 503)
        self.assertIn(reason, text)
        self.assertIn("critical [no-quorum]", e.tool("why", self.place, check=False))
        e.server_log(1).wait_for(re.compile(r"error finding \[no-quorum\].*%s.*troupe up" % reason))
        e.server_log(1).assert_lacks("troupe recover")
        self.assertEqual(self.find("no-quorum")["since_ms"], finding["since_ms"])
        self.run_remedy(finding)
        self.wait_until_gone("no-quorum")

    def test_with_all_nodes_down_the_command_starts_them(self):
        self.start().down()
        self.run_remedy(self.wait_for_finding("no-quorum", "0 of 3 voters"))
        self.wait_until_gone("no-quorum")

    def test_a_moved_node_beside_a_dead_disk_is_confirmed_without_loss(self):
        e = self.start()
        self.stop_all_with_equal_data()
        self.move_data(2)
        shutil.rmtree(e.data(3))
        e.restart(1)
        e.restart(2)
        finding = self.wait_for_finding("no-quorum", "a majority of the voters runs, but node 2 runs on a copy")
        self.assertEqual([one["loses_data"] for one in finding["remedies"]], [False, False, True])
        self.wait_for(lambda: [node["role"] for node in json.loads(self.get(1, "/status")[1])["nodes"]] == ["looking", "looking", "down"],
                      "nodes know each other's state without a leader")
        self.run_remedy(self.wait_for_finding("voter-waiting", "node 2"), "declare the copy")
        self.wait_until_gone("no-quorum")
        self.wait_until_gone("voter-waiting")
        self.assertTrue(self.client().exists("/kept"))

    def test_a_wiped_voter_waits_for_the_missing_one(self):
        e = self.start()
        self.stop_all_with_equal_data()
        shutil.rmtree(e.data(2))
        e.restart(1)
        e.restart(2)
        self.run_remedy(self.wait_for_finding("voter-waiting", "missing: node 3"))
        self.wait_until_healthy()
        self.wait_until_gone("voter-waiting")
        self.assertTrue(self.client(2).exists("/kept"))

    def test_after_the_loss_of_a_majority_the_last_remedy_recovers(self):
        e = self.start()
        self.stop_all_with_equal_data()
        for node in (2, 3):
            shutil.rmtree(e.data(node))
        for node in e.nodes:
            e.restart(node)
        finding = self.wait_for_finding("no-quorum", "no majority has intact data")
        self.assertEqual([one["loses_data"] for one in finding["remedies"]], [False, True])
        self.run_remedy(finding, "gone for good")
        self.wait_until_gone("no-quorum")
        self.assertTrue(self.client().exists("/kept"))

    def test_empty_nodes_without_auto_bootstrap_are_marked_as_new(self):
        e = self.start(2, auto_bootstrap="false")
        e.down()
        for node in e.nodes:
            shutil.rmtree(e.data(node))
            e.restart(node)
        self.wait_for_finding("no-quorum", "auto-bootstrap is false")
        self.place = "--config-file=" + e.path(1, "node.conf")
        finding = self.wait_for_finding("no-quorum", "auto-bootstrap is false")
        e.kill(2)
        e.mark_new(2)
        self.run_remedy(finding, "as this does for node 1")
        self.wait_until_gone("no-quorum")

    def test_nodes_with_different_secrets_are_told_apart_from_nodes_that_are_down(self):
        e = self.start(2)
        e.down()
        for node in e.nodes:
            secret = self.dir / ("secret-%d" % node)
            secret.write_text(str(node) * 64)
            secret.chmod(0o600)
            e.configure(node, {"peer-secret": '"%s"' % secret})
            e.restart(node)
        finding = self.wait_for_finding("no-quorum", "peer-secret")
        e.configure(2, {"peer-secret": e.setting(1, "peer-secret")})
        e.kill(2)
        self.assertIn("matching certificates, CA certificates and peer secrets", finding["remedies"][0]["text"])
        self.run_remedy(self.wait_for_finding("no-quorum", "it is not running"), "Start node 2")
        self.wait_until_gone("no-quorum")

    def test_two_voters_get_a_third(self):
        e = self.start()
        e.tool("member", "remove", "3", self.place)
        self.run_remedy(self.wait_for_finding("not-a-member"), "was removed")
        self.wait_until_gone("not-a-member")
        e.restart(3)
        self.assertEqual(self.wait_for_finding("not-a-member")["node"], 3)
        address = re.search(r'id = 3, address = "([^"]*)"', pathlib.Path(e.path(3, "node.conf")).read_text())[1]
        finding = self.wait_for_finding("no-fault-tolerance", "2 of 2")
        finding["remedies"][0]["command"] = finding["remedies"][0]["command"].replace("ID HOST:PORT", "3 " + address)
        self.run_remedy(finding)
        self.wait_until_gone("no-fault-tolerance")
        self.wait_until_gone("not-a-member")

    def test_an_observer_may_stop_and_is_promoted_where_voters_are_short(self):
        e = self.start()
        e.tool("member", "remove", "3", self.place)
        finding = self.wait_for_finding("not-a-member")
        addition = finding["remedies"][1]
        addition["command"] = addition["command"].replace("HOST:PORT", "127.0.0.1:%d --observer" % (e.base_port + 502))
        self.run_remedy(finding, "add it")
        self.wait_until_gone("not-a-member")
        self.place = "--config-file=" + e.path(3, "node.conf")
        self.wait_for(lambda: self.status()["nodes"][2]["role"] == "observer" and self.safe_to_stop(3) == 0, "the observer may stop")
        self.assertEqual(self.safe_to_stop(1), 1)
        self.run_remedy(self.wait_for_finding("no-fault-tolerance"), "observer")
        self.wait_until_gone("no-fault-tolerance")

    def test_a_follower_on_a_slow_connection_is_lagging(self):
        e = self.start()
        e.down()
        proxies = [put_proxy_between(self, *pair) for node in (2, 3) for pair in ((node, 1), (1, node))]
        e.restart(2)
        e.restart(3)
        leader = e.wait_for_leader()
        e.restart(1)
        self.wait_until_healthy()
        writer = self.client(leader)
        for proxy in proxies:
            proxy.bytes_per_s = 30_000
        for _ in range(300):  # 100 seconds of that bandwidth
            writer.set("/", b"x" * 10_000)
        finding = self.wait_for_finding("node-lagging", "node 1 is lagging by")
        self.assertEqual(self.safe_to_stop(leader), 1)
        wait_for_status(self.place, lambda now: (now["nodes"][0]["lag"] or 0) > 0, "node 1 has a lag")
        self.assertIn("node 1 ", self.run_remedy(finding))
        for proxy in proxies:
            proxy.bytes_per_s = None
        self.wait_until_gone("node-lagging")

    def test_a_node_that_is_cut_off_from_the_leader_reports_that_it_does_not_serve(self):
        e = self.start()
        e.down()
        proxies = [put_proxy_between(self, *pair) for pair in ((3, 1), (1, 3))]
        for node in e.nodes:
            e.restart(node)
        self.wait_until_healthy()
        e.tool("transfer-leader", "--node=3", self.place)
        self.wait_until_healthy()
        targets = [proxy.target for proxy in proxies]
        for proxy in proxies:
            proxy.target = ("127.0.0.1", harness.free_ports(1))
        e.kill(1)
        e.restart(1)
        self.wait_for(lambda: harness.four_letter_word(e.address(1), "ruok"), "node 1 answers")
        self.place = "--config-file=" + e.path(1, "node.conf")
        finding = self.wait_for_finding("node-not-serving", "does not follow the leader, node 3")
        self.assertIsNone(self.find("no-quorum"), "its peer reports the leader")
        self.assertIn("is connected to node 2", self.run_remedy(finding))
        for proxy, target in zip(proxies, targets):
            proxy.target = target
        self.wait_until_gone("node-not-serving")

    def test_the_leader_is_not_safe_to_stop_while_its_followers_cannot_reach_each_other(self):
        e = self.start()
        e.down()
        proxies = [put_proxy_between(self, *pair) for pair in ((2, 1), (1, 2))]
        targets = [proxy.target for proxy in proxies]
        for proxy in proxies:
            proxy.target = ("127.0.0.1", harness.free_ports(1))
        for node in (3, 2, 1):
            e.restart(node)
        self.wait_for_finding("peer-connection-down", "between nodes 1 and 2")
        self.wait_until_healthy()
        row = re.compile(r"\nfrom 1 +- +down +[\d.]+ ms\n")
        code, out, _ = wait_for_value(lambda: harness.run("status", "--strict", self.place), lambda result: row.search(result[1]),
                                      "node 1 has measured its round trip to node 3", pause_s=0.3)
        self.assertEqual(code, 1)
        self.assertRegex(out, r"\ndegraded: node 3 leads, 3 of 3 voters in sync; .*\n$")
        self.assertEqual(self.safe_to_stop(3), 1)
        wait_for_equal(lambda: self.safe_to_stop(1), 0)
        for proxy, target in zip(proxies, targets):
            proxy.target = target
        self.wait_until_gone("peer-connection-down")
        wait_for_equal(lambda: self.safe_to_stop(3), 0)

    def test_a_node_that_hangs_is_restarted(self):
        e = self.start()
        stuck = e.followers()[0]
        e.pause(stuck)
        self.assertRegex(harness.run("status", self.place)[1], r"node-%d .* not-serving" % stuck)
        self.assertEqual(self.safe_to_stop(e.leader()), 1)
        self.run_remedy(self.wait_for_finding("node-down", "does not answer"))
        self.wait_until_healthy()


class Resources(FindingTest):
    def start_with_shim(self, **settings):
        """Restarts a follower behind the fault shim, and returns the control of its disk."""
        if not self.shim:
            self.skipTest("needs the fault shim")
        e = self.start(**settings)
        self.node = e.followers()[0]
        e.kill(self.node)
        control = disk.Control(e.path(self.node, "faults"))
        self.addCleanup(control.close)
        self.addCleanup(control.disarm)
        environment = dict(os.environ, LD_PRELOAD=self.shim, CHAOS_DISK_CONTROL=control.path,
                           CHAOS_DISK_DIRECTORY=os.path.realpath(os.path.join(e.data(self.node), "log")))
        with open(e.path(self.node, "log"), "ab") as log:
            threading.Thread(target=e.spawn(self.node, log, environment=environment).wait, daemon=True).start()
        self.wait_until_healthy()
        return control

    def test_a_disk_that_is_nearly_full(self):
        control = self.start_with_shim()
        control.arm(disk.LOW_SPACE, 0)
        finding = self.wait_for_finding("disk-low", "node %d is nearly full" % self.node)
        self.assertIn(os.path.join(self.ensemble.data(self.node), "log"), self.run_remedy(finding))
        control.disarm()
        self.wait_until_gone("disk-low")

    def test_a_disk_that_stays_slow(self):
        control = self.start_with_shim(slow_disk="100ms", sync_timeout="3s")
        client = self.client(self.ensemble.leader())
        control.arm(disk.SLOW_SYNCS, 0, 1000)
        finding = self.wait_for(lambda: client.set("/", b"") and self.find("disk-slow"), "the finding disk-slow")
        self.assertEqual(finding["node"], self.node)
        self.run_remedy(finding)
        control.disarm()
        self.wait_until_gone("disk-slow")

    def test_memory_that_runs_low_is_raised(self):
        e = self.start(1, memory='"64MiB"')
        client = self.client()
        for _ in range(64):
            if self.find("memory-low"):
                break
            for _ in range(4):
                client.create_async("/n-", bytes(900_000), sequence=True).wait(PATIENCE_S)
        finding = self.wait_for_finding("memory-low", "of its 64 MiB")
        e.configure(1, {"memory": '"1GiB"'})
        self.run_remedy(finding)
        self.wait_until_gone("memory-low")

    def test_a_client_that_has_seen_more_than_the_nodes_have(self):
        e = self.start()
        client = self.client(e.leader())
        seen = client.set("/", b"").mzxid + 50

        def is_reported():
            """Only a leader can tell lost transactions from those that have not arrived yet."""
            with raw_client.RawClient(e.address(e.wait_for_leader())) as ahead:
                ahead.send_frame(raw_client.connect_request(session=0xabc, last_zxid=seen))
                self.assertTrue(ahead.is_closed())
            return self.find("client-ahead", "127.0.0.1 has seen zxid %#x" % seen)

        self.run_remedy(self.wait_for(is_reported, "the finding client-ahead"))
        e.server_log().wait_for("has seen zxid %#x" % seen)
        self.assertIn("was refused: its client at 127.0.0.1 has seen zxid %#x" % seen, e.tool("why", "0xabc", self.place))
        self.wait_for(lambda: "has seen zxid %#x" % seen in e.tool("why", self.place), "the overview has the finding")
        while client.set("/", b"").mzxid < seen:
            pass
        self.wait_until_gone("client-ahead")

    def test_a_client_that_has_not_logged_in_cannot_degrade_the_status(self):
        e = self.start(1, enforce_auth_schemes='["digest"]')
        with raw_client.RawClient(e.address(1)) as ahead:
            ahead.send_frame(raw_client.connect_request(session=0xabc, last_zxid=1 << 40))
            ahead.receive_frame()
        self.wait_for(lambda: "has seen zxid 0x10000000000" in e.tool("why", "0xabc", self.place), "troupe why has the client")
        # A report that has the new znode is newer than the connection.
        znodes = self.status()["nodes"][0]["znodes"]
        self.client(auth_data=[("digest", "ann:apple")]).create("/later")
        self.wait_for(lambda: self.status()["nodes"][0]["znodes"] > znodes, "the node has made a new report")
        self.assertIsNone(self.find("client-ahead"))

    def test_a_certificate_that_expires_soon_is_renewed_and_status_works_over_tls(self):
        certificates = self.dir / "certs"
        harness.run("certs", "--dir=%s" % certificates, "--days=5", "--server-auth", "127.0.0.1")
        pem = certificates / "127.0.0.1.pem"
        key = re.search(r"(?s)-----BEGIN PRIVATE KEY.*END PRIVATE KEY-----\n", pem.read_text())[0]
        aged = reissue(pem, certificates / "ca.pem", certificates / "ca.key", days_old=55, days_left=5) + key
        port = harness.free_ports(1)
        self.start(1, secure_client_port=port, tls_certificate='"%s/127.0.0.1.pem"' % certificates)
        metrics = self.ensemble.http_metrics(1)
        series = 'troupe_finding{finding="certificate-expiring",severity="warning",node_id="1"}'
        metrics.wait_for("troupe_certificate_days_left", equal=4)
        fresh = self.ensemble.fresh_metrics(1, metrics)
        self.assertEqual((fresh["troupe_certificate_expiring"], fresh.get(series)), (0, None))
        pem.write_text(aged)
        finding = self.wait_for_finding("certificate-expiring", "expires in 4 days")
        for name in series, "troupe_findings_warning", "troupe_certificate_expiring":
            metrics.wait_for(name, at_least=1)
        over_tls = self.status("--server=127.0.0.1:%d" % port, "--tls-ca=%s/ca.pem" % certificates)
        self.assertIn(finding, over_tls["findings"])
        self.run_remedy(finding)
        self.wait_until_gone("certificate-expiring")


class Configuration(FindingTest):
    def test_a_members_list_that_differs_is_replaced(self):
        e = self.start()
        e.tool("member", "add", "4", "127.0.0.1:%d" % harness.free_ports(1), "--observer", self.place)
        self.place = "--config-file=" + e.path(1, "node.conf")  # the directory has no fourth node
        for node in e.nodes:
            finding = self.wait_for_finding("members-differ", "of node %d " % node)
            setting = re.search("`(.*)`", finding["remedies"][0]["text"])[1]
            file = pathlib.Path(e.path(node, "node.conf"))
            file.write_text(re.sub(r"(?s)members = \[.*?\]", setting, file.read_text()))
            self.run_remedy(finding)
        self.wait_until_gone("members-differ")
        e.server_log(1).wait_for("reload complete")
        e.server_log(1).assert_lacks("needs a restart")

    def test_weights_that_make_one_voter_indispensable_are_removed(self):
        e = self.start()
        equal = {file: file.read_text() for file in (pathlib.Path(e.path(node, "node.conf")) for node in e.nodes)}
        for file, text in equal.items():
            file.write_text(text.replace("{id = 1,", "{id = 1, weight = 3,"))
        e.tool("member", "sync", "--config-file=" + e.path(1, "node.conf"))
        finding = self.wait_for_finding("no-fault-tolerance", "3 of 3")
        for file, text in equal.items():
            file.write_text(text)
        self.run_remedy(finding)
        self.wait_until_gone("no-fault-tolerance")

    def test_a_remedy_does_not_restart_a_node_that_the_quorum_needs(self):
        e = self.start()
        finding = self.wait_for_finding("backup-not-configured")
        needed = int(re.search(r"--safe-to-stop=(\d+)", finding["remedies"][0]["command"]).group(1))
        down = next(node for node in e.followers() if node != needed)
        e.kill(down)
        pid = e.pid(needed)
        self.assertIn("not safe to stop", self.run_remedy(finding, check=False))
        self.assertEqual(e.pid(needed), pid)


class Backups(FindingTest):
    def setUp(self):
        super().setUp()
        self.repository = self.dir / "repository"
        harness.new_repository(self.repository)

    def wait_until_archived(self):
        def is_current():
            now = self.status()
            return now["backups"]["healthy"] and self.are_equal_and_current([now["backups"]["recovery_point"], now["nodes"][0]["zxid"]])
        self.wait_for(is_current, "everything is archived")

    def test_backups_are_configured_and_none_is_missed_before_it_is_due(self):
        e = self.start(1)
        finding = self.wait_for_finding("backup-not-configured")
        e.configure(1, {"backup": '{to = "%s"}' % self.repository})
        self.run_remedy(finding)
        code, out, _ = harness.run("status", self.place, "--strict")
        self.assertEqual((code, self.status()["findings"]), (0, []), out)
        self.assertNotIn("attention", out)

    def test_a_repository_that_hangs_makes_backups_absent_and_later_late(self):
        self.start(1, backup='{{put = "until test -e {0}/up; do sleep 0.1; done; cp %p {1}/%f", get = "cp {1}/%f %p", list = "ls {1}", '
                             'remove = "rm -f {1}/%f", archive-every = 200ms}}'.format(self.dir, self.repository))
        for name in ("backup-absent", "backup-late"):
            self.write("/" + name)
            self.run_remedy(self.wait_for_finding(name))
            (self.dir / "up").touch()
            self.wait_until_gone(name)
            self.wait_until_archived()
            (self.dir / "up").unlink()
        (self.dir / "up").touch()

    def test_a_repository_that_is_lost_is_started_anew(self):
        self.start(1, backup='{to = "%s", archive-every = 200ms}' % self.repository)
        self.write("/a")
        self.wait_until_archived()
        # A worker that still sees its backup, but no longer the id, writes the id again. So all files go at once.
        self.repository.rename(self.dir / "lost")
        self.repository.mkdir()
        self.write("/b")
        self.run_remedy(self.wait_for_finding("backup-failing", "the repository is missing"), "lost for good")
        self.wait_until_gone("backup-failing")

    def test_a_recovery_does_not_silently_drop_writes_that_the_repository_has(self):
        e = self.start(backup='{to = "%s", archive-every = 200ms}' % self.repository)
        self.write("/early")
        e.kill(3)
        e.wait_for_all([1, 2])
        self.write("/late")
        self.wait_until_archived()
        e.down()
        for node in (1, 2):
            shutil.rmtree(e.data(node))
        e.restart(3)
        finding = self.wait_for_finding("no-quorum", "only 1 of 3")
        self.assertIn("from the repository", self.run_remedy(finding, "gone for good"))
        self.wait_until_gone("no-quorum")
        self.assertTrue(self.client().exists("/late"))

    def test_a_gap_goes_with_the_backups_before_it(self):
        self.start(1, backup='{to = "%s", archive-every = 200ms, verify-every = 2s}' % self.repository, snapshot_distance=2)
        for name in "abc":
            self.write("/" + name)
            self.wait_until_archived()
        sorted(self.repository.glob("*.log"))[-2].unlink()
        self.write("/d")
        finding = self.wait_for_finding("backup-gap")
        self.assertIn("gap", self.run_remedy(finding))
        self.wait_for(lambda: len(list(self.repository.glob("*-*.json"))) > 1, "a new base backup follows the gap")
        self.run_remedy(finding, "removes all but the newest")
        self.wait_until_gone("backup-gap")


if __name__ == "__main__":
    if len(sys.argv) > 1 and sys.argv[1].endswith(".so"):
        FindingTest.shim = os.path.abspath(sys.argv.pop(1))
    harness.main()
