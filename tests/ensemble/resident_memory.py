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
        self.leader = 1 if self.size == 1 else self.ensemble.wait_for_all()
        self.writer = raw.RawClient(self.ensemble.address(self.leader), timeout_s=harness.PATIENCE_S)
        self.addCleanup(self.writer.socket.close)
        self.writer.connect(timeout_ms=600_000)

    def metric(self, node, name):
        text = harness.four_letter_word(self.ensemble.address(node), "mntr", harness.PATIENCE_S)
        return int(re.search(r"^zk_%s\t(\d+)" % name, text, re.M).group(1))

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
        wait_until(lambda: self.metric(1, "memory_used_bytes") > self.resident(1) - MIB, "the node reports what the kernel counts")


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
        if self.metric(1, "znode_count") < self.parents:
            self.create("parent", self.parents, 250_000)
        self.wait_for_checkpoint(self.change_parents())
        self.addCleanup(self.check_after_restart)  # after the sampling has ended
        self.samples = self.sample_resident(1)

    def restart(self):
        self.restart_behind_shim(1, self.disk, "state")
        wait_until(lambda: self.ensemble.mode(1) == "standalone", "the node serves")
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
        wait_until(lambda: self.metric(1, "checkpoint_zxid") >= zxid, "the parents are in a checkpoint")

    def test_a_checkpoint_ends_while_a_client_outruns_its_disk(self):
        self.disk.arm(disk.SLOW_SYNCS, 0, 30)
        changed = self.change_parents()
        wait_until(lambda: self.change_parents() and "slowing them down" in self.ensemble.log(1), "the spool begins", pause_s=0.01)
        wait_until(lambda: self.change_parents() and self.metric(1, "checkpoint_zxid") >= changed, "a checkpoint ends", pause_s=0.01)
        self.assertLess(max(self.samples), LIMIT)

    def test_a_checkpoint_that_fits_nowhere_waits_for_disk_space(self):
        self.disk.arm(disk.LOW_SPACE, 0)
        changed = self.change_parents()
        harness.wait_for_log(lambda: self.ensemble.log(1), "the checkpoint waits for disk space")
        wait_until(lambda: self.metric(1, "disk_space_state") == 1, "the node reports its disk")
        self.assertLess(self.metric(1, "checkpoint_zxid"), changed)
        self.disk.disarm()
        self.wait_for_checkpoint(changed)
        wait_until(lambda: self.metric(1, "disk_space_state") == 0, "the node has space again")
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
        harness.wait_for_log(lambda: self.ensemble.log(self.leader), "node %d reads too slowly" % slow)

        self.ensemble.resume(slow)
        wait_until(lambda: self.metric(self.leader, "synced_followers") == 2, "the learner has caught up")
        self.assertNotIn("copying the leader's checkpoint", self.ensemble.log(slow))


class ReturnBySnapshot(MeasuredTest):
    settings = {**SETTINGS, "log-retain": "10", "snapshot-distance": "100", "read-only-mode": "true"}

    def test_a_follower_that_returns_by_snapshot_holds_one_tree(self):
        away = self.ensemble.followers()[0]
        self.create("n", 32_000, 2100)  # each takes a whole page of LMDB
        wait_until(lambda: self.metric(away, "znode_count") > 32_000, "the follower has the tree")
        self.ensemble.kill(away)
        missed = self.mark("/missed")

        def is_trimmed():
            """Each round also fills the leader's window of recent transactions."""
            self.write_all(raw.SET_DATA, [raw.string("/missed") + raw.string(bytes(30_000)) + ANY_VERSION] * 300, 1)
            return self.metric(self.leader, "log_base") > missed

        def follows():
            self.write_all(raw.CREATE, [raw.create_body("/meanwhile", flags=SEQUENTIAL)])
            return self.ensemble.mode(away) == "follower"

        wait_until(is_trimmed, "the leader has trimmed its log")
        self.ensemble.restart(away)
        samples = self.sample_resident(away)
        wait_until(follows, "the follower is back")
        harness.wait_for_log(lambda: self.ensemble.log(away), "copying the leader's checkpoint")
        self.assertLess(max(samples), LIMIT)
        self.client(away).create("/back")
        wait_until(lambda: self.metric(away, "approximate_data_size") == self.metric(self.leader, "approximate_data_size"),
                   "both nodes have the same data")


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
        wait_until(lambda: self.metric(self.leader, "log_base") > missed, "the leader has trimmed its log")
        self.limit_bandwidth(300_000)
        self.ensemble.restart(slow)
        harness.wait_for_log(lambda: self.ensemble.log(slow), "copying the leader's checkpoint")

        samples = self.sample_resident(self.leader)
        slow_samples = self.sample_resident(slow)
        value = b"x" * 2100
        self.write_all(raw.SET_DATA, [raw.string("/n%d" % i) + raw.string(value) + ANY_VERSION for i in range(30_000)], 20)
        changed = self.mark("/changed")
        self.write_all(raw.CREATE, [raw.create_body("/more", flags=SEQUENTIAL)] * 100, 1)
        self.limit_bandwidth(None)
        wait_until(lambda: self.metric(self.leader, "checkpoint_zxid") >= changed, "the leader has written its checkpoints")
        self.assertLess(max(samples), LIMIT)
        wait_until(lambda: self.ensemble.mode(slow) == "follower", "the slow node follows")
        self.assertEqual(self.client(slow).get("/n29999")[0], value)
        wait_until(lambda: self.metric(slow, "checkpoint_zxid") >= changed, "the slow node has written its checkpoints")
        self.assertLess(max(slow_samples), LIMIT)


if __name__ == "__main__":
    MeasuredTest.shim = sys.argv.pop(1)
    harness.main()
