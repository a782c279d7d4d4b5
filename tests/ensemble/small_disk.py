"""An ensemble on a real disk that its logs fill: first writes are refused; where they may go on, nodes stop and say why. As
soon as there is room all is well again, and nothing that was acknowledged is lost. If the tree has filled the disks, deletes are enough.

SMALL_DISK_ROUNDS sets how often the volumes are filled and emptied."""

import ctypes
import fcntl
import functools
import os
import random
import shutil
import subprocess
import tempfile
import time
import unittest

import harness
from harness import wait_until
from kazoo.exceptions import ConnectionLoss, KazooException
from workload import check_trees_are_equal

CLONE_NEWNS = 0x20000
SMALL_MB, ROOMY_MB, MIN_FREE_MB = 108, 600, 64  # the journals of three nodes take 24
RECORD = b"x" * 100_000


def mount(*arguments):
    return subprocess.run(["mount", *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def unmount(directory):
    subprocess.run(["umount", "--lazy", directory], stderr=subprocess.DEVNULL, check=False)
    os.rmdir(directory)


@functools.cache
def has_private_mounts():
    return ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0 and mount("--make-rprivate", "/").returncode == 0


def small_volume(test_class, megabytes):
    directory = tempfile.mkdtemp(prefix="small-disk-")
    test_class.addClassCleanup(unmount, directory)
    # Mounts of our own, which nobody else sees and which go with the last of our processes.
    if not has_private_mounts() or mount("-t", "tmpfs", "-o", "size=%dm" % megabytes, "tmpfs", directory).returncode != 0:
        raise unittest.SkipTest("no right to mount a small file system")
    return directory


class SmallDisk(harness.EnsembleTest):
    processes = True
    settings = {"ballast": "false", "min-free-space": '"%dMiB"' % MIN_FREE_MB, "tick": "100ms",
                "max-session-timeout": "30s"}

    @classmethod
    def setUpClass(cls):
        cls.disk = small_volume(cls, SMALL_MB)
        super().setUpClass()
        cls.ensemble.down()
        for node in cls.ensemble.nodes:  # the data only: what the nodes say needs room, too
            cls.ensemble.configure(node, {"data-dir": '"%s/%d"' % (cls.disk, node)})
            cls.ensemble.mark_new(node)
            cls.ensemble.restart(node)

    def resize_disk(self, megabytes):
        done = mount("-o", "remount,size=%dm" % megabytes, self.disk)
        self.assertEqual(done.returncode, 0, done.stdout)

    def used_mb(self):
        said = subprocess.run(["df", "-m", "--output=used", self.disk], stdout=subprocess.PIPE, check=True).stdout
        return int(said.split()[-1])

    def begin(self):
        self.ensemble.wait_for_all()
        self.writer = self.client()
        self.home = self.place(self.writer)
        self.written = []

    def write(self):
        """Until it fails: back with the error, or with None if the connection is gone."""
        while True:
            made = self.writer.create_async(self.home + "/n-", RECORD, sequence=True)
            # What kazoo is asked while it has no connection waits for the next one, which never comes without a quorum.
            wait_until(lambda: made.ready() or not self.writer.connected, "an answer, or no connection", pause_s=0.001)
            if not made.ready():
                return None
            try:
                self.written.append(made.get())
            except KazooException as e:
                return e

    def check_written(self):
        tree = check_trees_are_equal(self)
        lost = [p for p in self.written if p not in tree or tree[p][0] != RECORD]
        self.assertEqual(lost, [], "of %d that were acknowledged" % len(self.written))

    def test_1_writes_are_refused_below_min_free_space_until_there_is_room(self):
        self.begin()
        session = self.writer.client_id
        self.write()  # The records are too large to wait for room.
        self.ensemble.server_log().wait_for("the ensemble's disks are nearly full")
        self.assertGreater(len(self.written), 20)
        self.assertEqual(self.writer.retry(self.writer.get, self.written[0])[0], RECORD)  # reads need no room
        self.resize_disk(ROOMY_MB)

        def taken():
            try:
                return self.writer.create(self.home + "/n-", RECORD, sequence=True)
            except ConnectionLoss:
                return None
        self.written.append(wait_until(taken, "writes are taken again"))
        self.assertEqual(wait_until(lambda: self.writer.client_id, "the client is connected"), session)
        self.check_written()

    def test_2_nodes_that_cannot_write_stop_and_say_why_and_serve_again_when_there_is_room(self):
        self.ensemble.down()
        for node in self.ensemble.nodes:
            self.ensemble.configure(node, {"min-free-space": '"0B"'})
            self.ensemble.restart(node)
        self.begin()
        self.resize_disk(self.used_mb() + 10)
        self.write()
        harness.close_client(self.writer)  # a write that waits for the next connection would come while trees are compared
        stopped = wait_until(lambda: [n for n in self.ensemble.nodes if not self.ensemble.runs(n)], "a node stops")
        for node in stopped:
            last_words = [line for line in self.ensemble.server_log(node).flushed().splitlines() if " critical " in line][-1]
            self.assertIn("%s/%d/" % (self.disk, node), last_words)
            self.assertIn("free space", last_words)
        self.resize_disk(ROOMY_MB)
        self.ensemble.down()  # others may still be on their way to their end
        for node in self.ensemble.nodes:
            self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.check_written()


class RunawayClient(harness.EnsembleTest):
    """Each node has a volume of its own."""

    processes = True
    settings = {"ballast": "false", "min-free-space": '"48MiB"', "snapshot-distance-bytes": '"4MiB"', "max-session-timeout": "60s"}
    volume_mb = 192
    value = b"x" * 500_000

    @classmethod
    def setUpClass(cls):
        cls.volumes = {node: small_volume(cls, cls.volume_mb) for node in range(1, cls.size + 1)}
        super().setUpClass()
        cls.ensemble.down()
        for node, volume in cls.volumes.items():
            cls.ensemble.configure(node, {"data-dir": '"%s/data"' % volume})
            cls.ensemble.mark_new(node)
            cls.ensemble.restart(node)

    def setUp(self):
        self.ensemble.wait_for_all()
        self.writer = self.client(timeout=60)
        self.writer.ensure_path("/junk")

    def used_mb(self, node):
        return shutil.disk_usage(self.volumes[node]).used >> 20

    def try_create(self, prefix):
        """The value is too large to wait for room, so a refusal closes the connection."""
        try:
            return self.writer.create(prefix, self.value, sequence=True)
        except ConnectionLoss:
            return None

    def fill(self):
        def is_full():
            while self.try_create("/junk/n-"):
                pass
            return "nearly full" in log.flushed() and not self.try_create("/junk/n-")
        log = self.ensemble.server_log().from_now()
        wait_until(is_full, "writes are refused")

    def delete(self, every=1):
        for name in sorted(self.writer.retry(self.writer.get_children, "/junk"))[::every]:
            self.writer.retry(self.writer.delete, "/junk/" + name, recursive=True)

    def wait_for_write(self):
        return wait_until(lambda: self.try_create("/kept-"), "writes resume")

    def wait_for_space(self, nodes):
        wait_until(lambda: all(self.used_mb(node) < self.volume_mb / 2 for node in nodes), "the files are compacted")

    def test_1_a_busy_value_takes_a_share_of_the_volume_unless_the_key_is_set(self):
        self.ensemble.configure(1, {"log-retain-bytes": '"1GiB"'})
        self.ensemble.kill(1)
        self.ensemble.restart(1)
        self.ensemble.wait_for_all()
        self.ensemble.configure(1, {"log-retain-bytes": None})
        first = self.writer.retry(self.writer.set, "/junk", b"").mzxid
        for _ in range(100):  # These take a quarter of the volume.
            self.writer.retry(self.writer.set, "/junk", self.value)
        for node in 2, 3:
            self.ensemble.wait_for_metric(node, "log_base", above=first)
        self.assertLess(self.ensemble.fresh_metrics(1)["log_base"], first)
        self.ensemble.server_log().assert_lacks("compacted the")

    def test_2_deletes_free_the_volumes_even_if_a_node_is_killed_while_it_compacts(self):
        kept = []
        for turn in range(int(os.environ.get("SMALL_DISK_ROUNDS", "1"))):
            self.fill()
            victim = turn % self.size + 1
            others = {node: self.ensemble.pid(node) for node in self.volumes if node != victim}
            state = self.volumes[victim] + "/data/state"
            # A node cannot put the new file in place while a reader, such as a backup, has this lock.
            reader = os.open(state, os.O_RDONLY)
            self.addCleanup(os.close, reader)
            fcntl.flock(reader, fcntl.LOCK_SH)
            self.delete()
            deleted_at = time.monotonic()
            kept.append(self.wait_for_write())
            resumed_s = time.monotonic() - deleted_at
            self.wait_for_space(others)
            print("writes resumed after %.1f s; the space was back after %.1f s; MiB used: %s" %
                  (resumed_s, time.monotonic() - deleted_at, [self.used_mb(node) for node in others]))
            wait_until(lambda: os.path.exists(state + "/data.mdb.incoming"), "the victim compacts its checkpoint")
            self.ensemble.kill(victim)
            fcntl.flock(reader, fcntl.LOCK_UN)
            self.ensemble.restart(victim)
            self.wait_for_space([victim])
            self.ensemble.wait_for_all()
            self.assertEqual({node: self.ensemble.pid(node) for node in others}, others)
        tree = check_trees_are_equal(self)
        self.assertEqual([path for path in kept if tree[path][0] != self.value], [])

    def test_3_scattered_deletes_of_small_znodes_free_the_volumes(self):
        names = random.Random(1)
        self.writer.create("/small")
        with self.assertRaises(ConnectionLoss):
            while True:
                batch = self.writer.transaction()
                for _ in range(200):
                    batch.create("/small/%x" % names.getrandbits(64), bytes(1800))
                batch.create("/kept-", sequence=True)
                batch.commit()
        self.ensemble.tool("cli", "--server=" + self.ensemble.connect, "deleteall", "/small")
        self.wait_for_space(self.volumes)
        self.wait_for_write()

    def test_4_writes_resume_if_only_a_third_of_the_tree_is_deleted(self):
        self.fill()
        self.delete(every=3)
        for _ in range(20):
            self.wait_for_write()


if __name__ == "__main__":
    harness.main()
