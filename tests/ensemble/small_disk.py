"""An ensemble on a real disk that its logs fill: first writes are refused; where they may go on, nodes stop and say why. As
soon as there is room all is well again, and nothing that was acknowledged is lost."""

import ctypes
import os
import subprocess
import tempfile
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


class SmallDisk(harness.EnsembleTest):
    processes = True
    settings = {"ballast": "false", "min-free-space": '"%dMiB"' % MIN_FREE_MB, "tick": "100ms",
                "max-session-timeout": "30s"}

    @classmethod
    def setUpClass(cls):
        cls.disk = tempfile.mkdtemp(prefix="small-disk-")
        cls.addClassCleanup(unmount, cls.disk)
        # Mounts of our own, which nobody else sees and which go with the last of our processes.
        if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0 or mount("--make-rprivate", "/").returncode != 0 or \
                mount("-t", "tmpfs", "-o", "size=%dm" % SMALL_MB, "tmpfs", cls.disk).returncode != 0:
            raise unittest.SkipTest("no right to mount a small file system")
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
        self.assertEqual(self.writer.client_id, session)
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


if __name__ == "__main__":
    harness.main()
