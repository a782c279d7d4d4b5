"""Faults of plug-ins neither take the quorum nor stay unreported. Argument: the plug-in of plugins/crashing.cpp."""

import json
import os
import pathlib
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


def call(client, name):
    return client.create_async("/zookeeper/call/" + name, b"{}")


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

    def test_a_crashing_call_that_is_repeated_at_every_node_costs_no_node(self):
        leader = self.start(3, **{"request-types": '[{name = "walks", reads = 1000000}]'})
        crashes = ["divides", "reads", "writes", "dangles", "recurses", "exits", "exits-at-once", "exits-quickly", "aborts"]
        if "TSAN_OPTIONS" not in os.environ:  # Under a sanitizer, a handler has no stack of its own.
            crashes.append("smashes")
        for node in self.ensemble.nodes:
            client = self.client(node)
            for name in crashes + ["walks"]:
                self.assertRaises(SystemZookeeperError, call(client, name).get)
            call(client, "computes").get()
            self.assertIsNone(client.exists("/half-done"))
        self.assertEqual(self.ensemble.wait_for_all(), leader)
        for name in crashes:
            self.ensemble.server_log(leader).wait_for(f"request type {name}@1 has crashed with")
        wait_for_finding(self.place, "request-type-suspended", "divides@1 (its handler has crashed)", leader)
        self.assertNotEqual(harness.run("status", "--strict", self.place)[0], 0)
        self.restart(leader, {})
        wait_for_status(self.place, lambda now: "divides" not in json.dumps(now["findings"]), "the restart ends the suspension")

    def test_a_repeated_call_that_corrupts_memory_restarts_each_node_at_most_once(self):
        restarted = []
        leader = self.start(3)
        while leader not in restarted:
            client = self.client(leader if restarted else self.ensemble.followers()[0])
            self.assertRaises(ConnectionLoss, call(client, "overruns").get)
            self.ensemble.server_log(leader).wait_for("the node has crashed in the request type overruns@1")
            wait_for_finding(self.place, "request-type-suspended", "overruns@1", leader)
            restarted.append(leader)
            leader = self.ensemble.wait_for_all()
        client = self.client(leader)
        self.assertRaises(SystemZookeeperError, call(client, "overruns").get)
        self.assertIsNone(client.exists("/half-done"))
        call(client, "computes").get()

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "a node does not measure its memory under a sanitizer")
    def test_a_handler_that_exhausts_memory_is_suspended_until_the_next_start(self):
        self.start(1, memory='"256MiB"', **{"request-types": '[{name = "hoards", time = 1s}]'})
        self.assertRaises((OperationTimeoutError, ConnectionLoss), call(self.client(1), "hoards").get)
        self.ensemble.server_log(1).wait_for("out of memory: the node has crashed in the request type hoards@1")
        wait_for_finding(self.place, "request-type-suspended", "hoards@1 (its handler has crashed)", 1)
        self.assertRaises(SystemZookeeperError, call(self.client(1), "hoards").get)
        self.restart(1, {})
        wait_for_status(self.place, lambda now: "hoards" not in json.dumps(now["findings"]), "the restart ends the suspension")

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


if __name__ == "__main__":
    harness.main()
