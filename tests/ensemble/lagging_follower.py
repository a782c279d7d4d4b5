"""A follower on a slow connection is reported as lagging and releases its clients, and serves again once it has caught up.
One whose connection keeps breaking or stalling resumes its snapshot."""

import itertools
import json
import re
import threading
import time
import urllib.error
import urllib.request

import harness
from harness import wait_until
from slow_proxy import put_proxy_between

SLOW = 1
FAST = (2, 3)


class ProxiedFollowerTest(harness.EnsembleTest):
    processes = True
    settings = {"ballast": "false"}

    def setUp(self):
        self.ensemble.down()
        self.proxies = [put_proxy_between(self, *pair) for node in FAST for pair in ((node, SLOW), (SLOW, node))]
        for node in FAST:
            self.ensemble.restart(node)
        self.leader = self.ensemble.wait_for_leader()
        self.ensemble.restart(SLOW)
        wait_until(lambda: self.state_in_console() == "in step", "the slow node follows")

    def limit_bandwidth(self, bytes_per_s):
        for proxy in self.proxies:
            proxy.bytes_per_s = bytes_per_s

    def state_in_console(self):
        url = "http://127.0.0.1:%s/console/api/overview" % self.ensemble.setting(self.leader, "http-port")
        with urllib.request.urlopen(url, timeout=harness.PATIENCE_S) as answer:
            return next(member["state"] for member in json.load(answer)["members"] if member["id"] == SLOW)

    def is_ready(self):
        url = "http://127.0.0.1:%s/readyz" % self.ensemble.setting(SLOW, "http-port")
        try:
            with urllib.request.urlopen(url, timeout=harness.PATIENCE_S):
                return True
        except urllib.error.HTTPError:
            return False


class LaggingFollower(ProxiedFollowerTest):
    def test_a_follower_on_a_slow_connection_is_reported_as_lagging_until_it_catches_up(self):
        writer = self.client(self.leader)
        path = self.place(writer)
        reader = self.client(SLOW)
        self.limit_bandwidth(30_000)
        for _ in range(300):  # 100 seconds of that bandwidth
            writer.set(path, b"x" * 10_000)

        metrics, log = self.ensemble.metrics(self.leader), self.ensemble.server_log(self.leader)
        metrics.wait_for("synced_followers", equal=1)
        wait_until(lambda: not reader.connected and not self.is_ready(), "the slow node releases its clients")
        metrics.wait_until(lambda now: (now["lagging_learners"], now["learners"]) == (1, 2), "the slow node is catching up")
        wait_until(lambda: self.state_in_console() == "lagging", "the console shows the lag")
        self.ensemble.tool("transfer-leader", "--node=%d" % SLOW, "--dir=" + self.ensemble.directory, check=False)
        log.wait_for("refused a membership change or leadership transfer: node %d " % SLOW)
        self.assertEqual(self.ensemble.leader(), self.leader)

        self.limit_bandwidth(None)
        metrics.wait_until(lambda now: (now["synced_followers"], now["lagging_learners"]) == (2, 0), "the slow node is in sync")
        wait_until(self.is_ready, "the slow node serves again")
        log.assert_count("node %d is in sync again" % SLOW, 1)
        log.assert_count("node %d is lagging:" % SLOW, 1)


class SnapshotTest(ProxiedFollowerTest):
    settings = {"ballast": "false", "memory": '"128MiB"', "log-retain": "10", "snapshot-distance": "100"}

    def make_snapshot_necessary(self, znodes):
        """Kills the slow node, and returns the parent of the znodes that it misses."""
        self.ensemble.kill(SLOW)
        writer = self.client(self.leader)
        top = self.place(writer)
        missed = writer.exists(top).czxid
        for i in range(znodes):
            writer.create("%s/n%d" % (top, i), bytes([i]) * 90_000)

        def write():
            for _ in range(100):
                writer.set(top, bytes(30_000))

        self.ensemble.wait_for_metric(self.leader, "log_base", above=missed, meanwhile=write)
        return top

    def serves(self):
        return self.ensemble.mode(SLOW) == "follower"

    def assert_serves_copy_of(self, top):
        wait_until(self.serves, "the node serves")
        copy = harness.tree_through(self.client(SLOW), top)
        self.assertTrue(copy == harness.tree_through(self.client(self.leader), top))  # assertEqual takes minutes to show a difference.


class InterruptedSnapshot(SnapshotTest):
    def test_a_snapshot_arrives_although_no_connection_carries_half_of_it(self):
        top = self.make_snapshot_necessary(znodes=100)
        pieces = itertools.count(1)
        for proxy in self.proxies:
            proxy.alter = lambda piece: piece if next(pieces) % 3000 else b""  # An empty piece ends the connection.
        self.ensemble.restart(SLOW)
        wait_until(self.serves, "the node has the snapshot")
        self.ensemble.server_log(SLOW).wait_for(re.compile("resuming at chunk [5-9]"))
        for proxy in self.proxies:
            proxy.alter = lambda piece: piece
        self.assert_serves_copy_of(top)


class StallingNetwork:
    """Holds the data of all connections, also of new ones, for `stall_s` after every `distance_bytes`. Closes none."""

    def __init__(self, distance_bytes, stall_s):
        self._distance_bytes = distance_bytes
        self._stall_s = stall_s
        self._carried_bytes = 0
        self._lock = threading.Lock()

    def carry(self, piece):
        with self._lock:
            self._carried_bytes += len(piece)
            if self._carried_bytes >= self._distance_bytes:
                self._carried_bytes = 0
                time.sleep(self._stall_s)


class StalledSnapshot(SnapshotTest):
    settings = {**SnapshotTest.settings, "peer-timeout": "3s", "sync-timeout": "5s"}  # ./dev tsan would raise these defaults.

    def test_a_snapshot_arrives_over_a_narrow_connection_that_keeps_stalling_beyond_the_timeouts(self):
        top = self.make_snapshot_necessary(znodes=60)
        # Less than half of the snapshot passes between two stalls. Each stall outlasts peer-timeout and sync-timeout.
        network = StallingNetwork(distance_bytes=2_500_000, stall_s=5.5)
        self.limit_bandwidth(2_500_000)
        for proxy in self.proxies:
            proxy.before_sending = network.carry
        self.ensemble.restart(SLOW)
        for progress in ("peer-timeout", "resuming at chunk [12]", "resuming at chunk [3-9]"):
            self.ensemble.server_log(SLOW).wait_for(re.compile(progress))
        wait_until(self.serves, "the node has the snapshot")
        for proxy in self.proxies:
            proxy.before_sending = lambda piece: None
        self.assert_serves_copy_of(top)


if __name__ == "__main__":
    harness.main()
