"""Our locks and those of Curator and kazoo exclude each other: foreign_locks.py LOCK_DRIVER"""

import collections
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
import uuid

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "ensemble"))
import harness  # noqa: E402
from curator import JARS  # noqa: E402

DRIVER = sys.argv.pop(1)
SHORT_MS = 200  # for an attempt that must fail
LONG_MS = 60000
# The locks that are held, the lock that another client wants, and whether it gets that lock.
CASES = [(["mutex"], "mutex", False), (["write"], "write", False), (["write"], "read", False), (["read"], "write", False),
         (["read"], "read", True)]
SEMAPHORE_CASES = [(["semaphore"], "semaphore", True), (["semaphore"] * 2, "semaphore", False)]


class Driver:
    def __init__(self, test, *command):
        self.process = test.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.results = collections.defaultdict(list)

    def request(self, kind, path, wait_ms):
        lock = uuid.uuid4().hex
        print("acquire", lock, kind, path, wait_ms, file=self.process.stdin, flush=True)
        return lock

    def succeeds(self, lock):
        while not self.results[lock]:
            name, result = self.process.stdout.readline().split(maxsplit=1)
            self.results[name].append({"ok\n": True, "OPERATIONTIMEOUT\n": False}[result])
        return self.results[lock].pop(0)

    def release(self, lock):
        print("release", lock, file=self.process.stdin, flush=True)
        assert self.succeeds(lock)

    def acquires(self, kind, path, wait_ms):
        return self.succeeds(self.request(kind, path, wait_ms))


class Kazoo:
    def __init__(self, zk):
        self.kinds = {"mutex": zk.Lock, "read": zk.ReadLock, "write": zk.WriteLock}

    def acquires(self, kind, path, _):
        return self.kinds[kind](path).acquire(blocking=False)


class ForeignLocks(harness.EnsembleTest):
    processes = True

    def setUp(self):
        super().setUp()
        self.zk = self.client()
        self.ours = Driver(self, DRIVER, ",".join("%s:%d" % (host, port + 1000) for host, port in self.ensemble.addresses))

    def check_exclusion(self, theirs, cases):
        for holder, other in (self.ours, theirs), (theirs, self.ours):
            for held, wanted, expected in cases:
                with self.subTest(we_hold=holder is self.ours, held=held, wanted=wanted):
                    path = "/" + uuid.uuid4().hex
                    for kind in held:
                        self.assertTrue(holder.acquires(kind, path, LONG_MS))
                    self.assertEqual(other.acquires(wanted, path, LONG_MS if expected else SHORT_MS), expected)

    def check_turns(self, theirs, kind):
        """Waiters of both sides get the lock in the order of their arrival."""
        path = "/" + uuid.uuid4().hex
        waiters = path + "/locks" if kind == "semaphore" else path
        self.zk.ensure_path(waiters)
        line = []
        for side in [self.ours, theirs] * 3:
            before = self.zk.exists(waiters).cversion
            line.append((side, side.request(kind, path, LONG_MS)))
            harness.wait_until(lambda: self.zk.exists(waiters).cversion > before, "the next waiter")
            if kind == "semaphore" and len(line) <= 2:
                harness.wait_until(lambda: not self.zk.get_children(waiters), "a free gate")
        for side, lock in line:
            self.assertTrue(side.succeeds(lock), kind)
            side.release(lock)

    def test_kazoo(self):
        self.check_exclusion(Kazoo(self.zk), CASES)

    @unittest.skipUnless(shutil.which("javac") and all(map(os.path.exists, JARS)),
                         "needs Java 25 and Debian's package libcurator-recipes-java")
    def test_curator(self):
        curator = Driver(self, "java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(JARS), HERE / "CuratorLocks.java", self.ensemble.connect)
        self.check_exclusion(curator, CASES + SEMAPHORE_CASES + [(["latch"], "latch", False)])
        for kind in "mutex", "write", "semaphore", "latch":
            self.check_turns(curator, kind)


if __name__ == "__main__":
    harness.main()
