"""Faults of plug-ins neither take the quorum nor stay unreported. Argument: the plug-in of plugins/crashing.cpp."""

import contextlib
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import time
import unittest

import harness
from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, OperationTimeoutError, SystemZookeeperError
from status_reads import wait_for_finding, wait_for_status

PLUGIN = sys.argv.pop(1)


def call(client, name, request=b"{}"):
    return client.create_async("/zookeeper/call/" + name, request)


def works(client, name, request):
    try:
        return call(client, name, request).get()
    except (ConnectionLoss, SystemZookeeperError):
        return False


class PluginFaults(unittest.TestCase):
    def start(self, size, **settings):
        self.plugin = pathlib.Path(shutil.copy(PLUGIN, self.enterContext(tempfile.TemporaryDirectory())))
        self.ensemble = harness.Ensemble(size, {"plugins": json.dumps([str(self.plugin)]), **settings})
        self.addCleanup(self.ensemble.close)
        self.place = "--dir=" + self.ensemble.directory
        return self.ensemble.wait_for_all()

    def client(self, node):
        client = KazooClient(self.ensemble.host(node), timeout=30)
        client.start(harness.PATIENCE_S)
        self.addCleanup(harness.close_client, client)
        return client

    def restart(self, node, settings):
        self.ensemble.signal(node, signal.SIGTERM)
        harness.wait_until(lambda: not self.ensemble.runs(node), "the node stops")
        self.ensemble.configure(node, settings)
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()

    def crash_until_suspended(self, client, name):
        """A suspension may be over before a slow machine shows it, but each crash makes the next one longer."""
        def is_refused():
            with contextlib.suppress(ConnectionLoss, OperationTimeoutError):
                self.assertRaises(SystemZookeeperError, call(client, name).get)
                return name + "@1 (its handler has crashed)" in harness.run("status", self.place)[1]
        harness.wait_until(is_refused, name + " is suspended", 3 * harness.PATIENCE_S)

    def test_after_each_kind_of_crash_a_new_process_serves_and_logs_the_place(self):
        self.start(1, **{"request-types": '[{name = "walks", reads = 1000000}]'})
        self.assertEqual(self.ensemble.metrics(1).wait_until(bool, "the node serves")["plugin_crash_age_seconds"], -1)
        crashes = ["divides", "reads", "writes", "dangles", "recurses", "walks", "exits", "exits-at-once", "exits-quickly", "aborts", "overruns",
                   "lingers"]  # The last one exceeds its time limit before it crashes.
        if "TSAN_OPTIONS" not in os.environ:  # Under a sanitizer, a handler has no stack of its own.
            crashes.append("smashes")
        for name in crashes:
            log = self.ensemble.server_log(1).from_now()
            self.assertRaises(ConnectionLoss, call(self.client(1), name).get)
            log.wait_for(f"the node has crashed in the request type {name}@1")
            log.wait_for(f"  at {self.plugin} 0x")
            self.ensemble.wait_for_all()
            client = self.client(1)
            self.assertIsNone(client.exists("/half-done"))
            call(client, "computes").get()
        self.assertGreaterEqual(self.ensemble.metrics(1).wait_until(bool, "the node serves")["plugin_crash_age_seconds"], 0)

    def test_one_bad_call_restarts_one_node_and_valid_calls_work_again_at_all(self):
        leader = self.start(3)
        self.assertRaises(ConnectionLoss, call(self.client(self.ensemble.followers()[0]), "divides").get)
        self.assertRaises(ConnectionLoss, call(self.client(leader), "reads").get)  # read-only: it runs on the client's node
        self.ensemble.wait_for_all()
        for node in self.ensemble.nodes:
            client = self.client(node)
            for name in "divides", "reads":
                harness.wait_until(lambda: works(client, name, b"{valid}"), f"{name} works at node {node}", pause_s=0.2)
        self.ensemble.server_log().assert_count("the node has crashed in the request type divides@1", 1)

    def test_a_repeated_bad_call_leaves_the_quorum_serving(self):
        self.start(3)
        client = self.client(1)
        self.crash_until_suspended(client, "divides")
        self.ensemble.wait_for_all()
        client.retry(client.ensure_path, "/afterwards")

    def test_a_second_crash_makes_the_suspension_longer_and_an_ordinary_start_ends_it(self):
        self.start(1)
        client = self.client(1)
        for _ in range(2):
            harness.wait_until(lambda: works(client, "divides", b"{valid}"), "the type works", pause_s=0.2)
            self.assertRaises(ConnectionLoss, call(client, "divides").get)
        self.ensemble.server_log(1).wait_for(re.compile(r"divides@1 has crashed this node, and is suspended here for (2[5-9]|[3-9]\d|\d{3}) more"))
        wait_for_finding(self.place, "request-type-suspended", "divides@1 (its handler has crashed)", 1)
        self.restart(1, {})
        call(self.client(1), "divides", b"{valid}").get()

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "a node does not measure its memory under a sanitizer")
    def test_a_handler_that_exhausts_memory_is_suspended(self):
        self.start(1, memory='"256MiB"', **{"request-types": '[{name = "hoards", time = 1s}]'})
        self.crash_until_suspended(self.client(1), "hoards")
        self.ensemble.server_log(1).wait_for("out of memory: the node has crashed in the request type hoards@1")

    def test_pauses_of_the_process_do_not_count_against_a_handler(self):
        self.start(1)
        client = self.client(1)
        for _ in range(5):
            calls = [call(client, "computes") for _ in range(20)]
            time.sleep(0.03)  # The pause should fall into the 100 ms of these calls.
            self.ensemble.pause(1)
            time.sleep(0.1)
            self.ensemble.resume(1)
            for one in calls:
                one.get()

    def test_a_child_process_of_a_handler_may_exit(self):
        self.start(1)
        call(self.client(1), "forks").get()

    def test_a_loaded_plugin_may_be_overwritten(self):
        self.start(1)
        client = self.client(1)
        for content in pathlib.Path(PLUGIN).read_bytes(), b"":
            self.plugin.write_bytes(content)
            call(client, "computes").get()

    def test_the_status_reports_a_stuck_type_a_failing_actor_and_a_voter_without_the_plugin(self):
        leader = self.start(3)
        wait_for_status(self.place, lambda now: now["state"] == "healthy", "equal plug-ins are healthy")
        self.assertRaises(OperationTimeoutError, call(self.client(leader), "hangs").get)
        other = self.ensemble.followers()[0]
        self.restart(other, {"plugins": None, "actors": '[{name = "no-file", type = "troupe.change-feed"}]'})
        wait_for_finding(self.place, "request-type-suspended", "hangs@1 (its handler does not return)", leader)
        wait_for_finding(self.place, "plugin-missing", "request type computes@1", other)
        wait_for_finding(self.place, "actor-failing", "actor no-file", other)

    def test_the_status_reports_different_builds_of_one_plugin(self):
        self.start(3)
        old = hashlib.sha256(self.plugin.read_bytes()).hexdigest()[:12]
        self.plugin.write_bytes(self.plugin.read_bytes() + b"rebuilt")
        new = hashlib.sha256(self.plugin.read_bytes()).hexdigest()[:12]
        self.restart(1, {})
        parts = f"{new} on node 1", f"{old} on node 2, node 3", f"2, 3 (build {old})"
        harness.wait_until(lambda: all(map(harness.run("status", self.place)[1].__contains__, parts)), "the builds are reported")
        self.assertIn("plugin-builds-differ", str(wait_for_status(self.place, bool, "there is a status")["findings"]))
        for node in 2, 3:
            self.restart(node, {})
        wait_for_status(self.place, lambda now: "plugin-builds-differ" not in str(now["findings"]), "the builds are equal")


if __name__ == "__main__":
    harness.main()
