"""`memory` holds for what the kernel counts: after deletes, beside a slow learner, and during a snapshot transfer.
Run as: resident_memory.py FAULT_SHIM"""

import contextlib
import os
import re
import struct
import sys
import threading

import harness
import lagging_follower
import raw_client as raw
from harness import wait_until

sys.path.append(str(harness.SOURCE / "tests/chaos"))
import disk  # noqa: E402

MIB = 1 << 20
LIMIT = 128 * MIB
SEQUENTIAL = 2
ANY_VERSION = struct.pack(">i", -1)
SETTINGS = {"ballast": "false", "memory": '"%dMiB"' % (LIMIT // MIB), "max-session-timeout": "600s"}


class MeasuredTest(harness.EnsembleTest):
    processes = True
    shim = ""

    def setUp(self):
        self.leader = self.ensemble.wait_for_all()
        self.writer = raw.RawClient(self.ensemble.address(self.leader), timeout_s=harness.PATIENCE_S, limit_errors=True)
        self.addCleanup(self.writer.socket.close)
        self.writer.connect(timeout_ms=600_000)

    def resident(self, node):
        with open("/proc/%d/status" % self.ensemble.pid(node)) as status:
            return int(re.search(r"RssAnon:\s+(\d+) kB", status.read()).group(1)) * 1024

    def sample_resident(self, node):
        """Returns a list that grows until the test ends. The kernel's own peak includes mapped files."""
        samples = []
        ended = threading.Event()

        def take_sample():
            with contextlib.suppress(OSError, AttributeError):  # the node does not run
                samples.append(self.resident(node))

        def sample():
            while not ended.wait(0.005):
                take_sample()

        take_sample()
        thread = threading.Thread(target=sample)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(ended.set)
        return samples

    def restart_behind_shim(self, node, control, folder):
        self.ensemble.kill(node)
        environment = dict(os.environ, LD_PRELOAD=self.shim, CHAOS_DISK_CONTROL=control.path,
                           CHAOS_DISK_DIRECTORY=os.path.realpath(os.path.join(self.ensemble.data(node), folder)))
        with open(self.ensemble.path(node, "log"), "ab") as log:
            threading.Thread(target=self.ensemble.spawn(node, log, environment=environment).wait, daemon=True).start()

    def write_all(self, op, bodies, per_multi=200):
        header = struct.pack(">i?i", op, False, -1)
        for first in range(0, len(bodies), per_multi):
            multi = b"".join(header + body for body in bodies[first:first + per_multi]) + struct.pack(">i?i", -1, True, -1)
            error, results = self.writer.request(raw.MULTI, multi)
            self.assertEqual((error, results[:4]), (0, header[:4]), "write %d was refused" % first)

    def mark(self, path):
        """Creates a znode and returns its zxid."""
        return self.writer.reply(self.writer.send_request(raw.CREATE, raw.create_body(path)))[2]

    def create(self, prefix, count, size):
        self.write_all(raw.CREATE, [raw.create_body("/%s%d" % (prefix, i), bytes(size)) for i in range(count)], 300_000 // size)


class SparseSlabs(MeasuredTest):
    size = 1
    settings = SETTINGS

    def test_deleted_znodes_make_room_for_znodes_of_another_size(self):
        samples = self.sample_resident(1)
        self.create("small", 60_000, 1000)
        self.write_all(raw.DELETE, [raw.string("/small%d" % i) + ANY_VERSION for i in range(60_000) if i % 10])
        self.create("large", 38_000, 1500)
        self.assertLess(max(samples), LIMIT)
        self.ensemble.metrics(1).wait_until(lambda now: now["memory_used_bytes"] > self.resident(1) - MIB, "the kernel's count is reported")


class LargeParents(MeasuredTest):
    """One small transaction changes all large znodes. The checkpoint is behind the fault shim."""

    size = 1
    settings = {**SETTINGS, "snapshot-distance": "1", "min-free-space": '"0B"'}
    parents = 240

    def setUp(self):
        self.disk = disk.Control(self.ensemble.path(1, self.id()))
        self.addCleanup(self.disk.close)
        self.addCleanup(self.disk.disarm)
        self.restart()
        if self.ensemble.fresh_metrics(1)["znode_count"] < self.parents:
            self.create("parent", self.parents, 250_000)
        self.wait_for_checkpoint(self.change_parents())
        self.addCleanup(self.check_after_restart)  # after the sampling has ended
        self.samples = self.sample_resident(1)

    def restart(self):
        self.restart_behind_shim(1, self.disk, "state")
        super().setUp()

    def check_after_restart(self):
        def stats():
            return [self.writer.request(raw.EXISTS, raw.string("/parent%d" % i) + b"\0") for i in range(self.parents)]

        before = stats()
        self.restart()
        self.assertEqual(stats(), before)

    def change_parents(self):
        """Returns a zxid after the change."""
        children = ["/parent%d/child" % i for i in range(self.parents)]
        self.write_all(raw.CREATE, [raw.create_body(path) for path in children], self.parents)
        self.write_all(raw.DELETE, [raw.string(path) + ANY_VERSION for path in children], self.parents)
        self.write_all(raw.SET_DATA, [raw.string("/") + raw.string(bytes(500_000)) + ANY_VERSION] * 3, 1)  # The log must grow.
        return self.writer.reply(self.writer.send_request(raw.CREATE, raw.create_body("/mark", flags=SEQUENTIAL)))[2]

    def wait_for_checkpoint(self, zxid):
        self.ensemble.wait_for_metric(1, "checkpoint_zxid", at_least=zxid)

    def test_a_checkpoint_ends_while_a_client_outruns_its_disk(self):
        self.disk.arm(disk.SLOW_SYNCS, 0, 30)
        changed = self.change_parents()
        self.ensemble.server_log(1).wait_for("slowing them down", meanwhile=self.change_parents, pause_s=0.01, deadline_s=180)
        self.ensemble.wait_for_metric(1, "checkpoint_zxid", at_least=changed, meanwhile=self.change_parents, pause_s=0.01)
        self.assertLess(max(self.samples), LIMIT)

    def test_a_checkpoint_that_fits_nowhere_waits_for_disk_space(self):
        self.disk.arm(disk.LOW_SPACE, 0)
        changed = self.change_parents()
        self.ensemble.server_log(1).wait_for("the checkpoint waits for disk space")
        self.ensemble.wait_for_metric(1, "disk_space_state", equal=1)
        self.assertLess(self.ensemble.fresh_metrics(1)["checkpoint_zxid"], changed)
        self.disk.disarm()
        self.wait_for_checkpoint(changed)
        self.ensemble.wait_for_metric(1, "disk_space_state", equal=0)
        self.assertLess(max(self.samples), LIMIT)


class SlowLearner(MeasuredTest):
    """No timeout drops the learner, as with one that reads a little all the time."""

    settings = {**SETTINGS, "peer-timeout": "300s", "sync-timeout": "300s"}

    def test_a_slow_learner_is_dropped_before_a_client_is_refused(self):
        slow = self.ensemble.followers()[0]
        samples = self.sample_resident(self.leader)
        self.create("value", 1, 1)
        self.ensemble.pause(slow)
        self.addCleanup(self.ensemble.resume, slow)
        for i in range(2 * LIMIT // MIB):
            self.write_all(raw.SET_DATA, [raw.string("/value0") + raw.string(bytes(MIB // 2)) + ANY_VERSION])
            self.create("n%d-" % i, 1, 1)
        self.assertLess(max(samples), LIMIT)
        self.ensemble.server_log(self.leader).wait_for("node %d reads too slowly" % slow)

        self.ensemble.resume(slow)
        self.ensemble.wait_for_metric(self.leader, "synced_followers", equal=2)
        self.ensemble.server_log(slow).assert_lacks("copying the leader's checkpoint")


class ReturnBySnapshot(MeasuredTest):
    settings = {**SETTINGS, "log-retain": "10", "snapshot-distance": "100", "read-only-mode": "true"}

    def test_a_follower_that_returns_by_snapshot_holds_one_tree(self):
        away = self.ensemble.followers()[0]
        self.create("n", 32_000, 2100)  # each takes a whole page of LMDB
        self.ensemble.wait_for_metric(away, "znode_count", above=32_000)
        self.ensemble.kill(away)
        missed = self.mark("/missed")

        def write():
            """Each round also fills the leader's window of recent transactions."""
            self.write_all(raw.SET_DATA, [raw.string("/missed") + raw.string(bytes(30_000)) + ANY_VERSION] * 300, 1)

        def follows():
            self.write_all(raw.CREATE, [raw.create_body("/meanwhile", flags=SEQUENTIAL)])
            return self.ensemble.mode(away) == "follower"

        self.ensemble.wait_for_metric(self.leader, "log_base", above=missed, meanwhile=write)
        self.ensemble.restart(away)
        samples = self.sample_resident(away)
        wait_until(follows, "the follower is back")
        self.ensemble.server_log(away).wait_for("copying the leader's checkpoint")
        self.assertLess(max(samples), LIMIT)
        self.client(away).create("/back")
        self.ensemble.wait_for_metric(away, "approximate_data_size", equal=self.ensemble.fresh_metrics(self.leader)["approximate_data_size"])


class SlowSnapshot(MeasuredTest, lagging_follower.ProxiedFollowerTest):
    settings = {**SETTINGS, "log-retain": "10", "snapshot-distance": "100", "peer-timeout": "300s", "sync-timeout": "300s"}

    def setUp(self):
        lagging_follower.ProxiedFollowerTest.setUp(self)
        super().setUp()

    def test_both_nodes_stay_within_the_limit_when_all_znodes_change_during_a_slow_snapshot(self):
        slow = lagging_follower.SLOW
        self.ensemble.kill(slow)
        missed = self.mark("/missed")
        self.create("n", 30_000, 2100)
        self.ensemble.wait_for_metric(self.leader, "log_base", above=missed)
        self.limit_bandwidth(300_000)
        self.ensemble.restart(slow)
        self.ensemble.server_log(slow).wait_for("copying the leader's checkpoint")

        samples = self.sample_resident(self.leader)
        slow_samples = self.sample_resident(slow)
        value = b"x" * 2100
        self.write_all(raw.SET_DATA, [raw.string("/n%d" % i) + raw.string(value) + ANY_VERSION for i in range(30_000)], 20)
        changed = self.mark("/changed")
        self.write_all(raw.CREATE, [raw.create_body("/more", flags=SEQUENTIAL)] * 100, 1)
        self.limit_bandwidth(None)
        self.ensemble.wait_for_metric(self.leader, "checkpoint_zxid", at_least=changed, deadline_s=180)
        self.assertLess(max(samples), LIMIT)
        wait_until(lambda: self.ensemble.mode(slow) == "follower", "the slow node follows")
        self.assertEqual(self.client(slow).get("/n29999")[0], value)
        self.ensemble.wait_for_metric(slow, "checkpoint_zxid", at_least=changed)
        self.assertLess(max(slow_samples), LIMIT)


if __name__ == "__main__":
    MeasuredTest.shim = sys.argv.pop(1)
    harness.main()
