"""Recover, restore and undelete fit on a machine that is sized for a node. Prints the peak anonymous memory of each.

ZNODES and VALUE_BYTES in the environment choose another tree.
"""
import os
import pathlib
import subprocess
import time
import unittest

import harness
from restores import OneNode

ZNODES = int(os.environ.get("ZNODES", 10_000))
VALUE_BYTES = int(os.environ.get("VALUE_BYTES", 10_000))
ALLOWANCE_MB = 50


def anonymous_mb(pid):
    resident, of_files = map(int, pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1:3])
    return (resident - of_files) * os.sysconf("SC_PAGESIZE") // 10**6


class RecoveryMemory(OneNode):
    policy = "archive-every = 200ms"

    def measure(self, name, *arguments):
        peak_mb = 0
        with subprocess.Popen([harness.EXECUTABLE, *arguments, f"--repository={self.store}"], stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL) as command:
            while command.poll() is None:
                peak_mb = max(peak_mb, anonymous_mb(command.pid))
                time.sleep(0.005)
        self.assertEqual(command.returncode, 0, name)
        print(f"{name}: {peak_mb} MB", flush=True)
        with self.subTest(name):
            self.assertLess(peak_mb, 1.25 * self.node_mb + ALLOWANCE_MB)

    def fill(self):
        value = b"v" * VALUE_BYTES
        batch = max(1, 500_000 // (VALUE_BYTES + 200))
        for first in range(0, ZNODES, batch):
            transaction = self.client.transaction()
            transaction.create(f"/a/{first}")
            for number in range(first, min(first + batch, ZNODES)):
                transaction.create(f"/a/{first}/{number}", value)
            self.assertIsInstance(transaction.commit()[0], str)

    def test_each_command_holds_about_one_tree(self):
        self.fill()
        self.node.wait_for_metric(1, "backup_archived_zxid", at_least=self.client.set("/", b"").mzxid, deadline_s=300)
        self.stop()
        self.node.up()
        self.node_mb = anonymous_mb(self.node.pid(1))
        print(f"a node after its start: {self.node_mb} MB", flush=True)
        self.node.down()
        data = f"--data={self.data}"
        self.measure("restore from the archived log", "restore", f"--into={self.dir}/replayed")
        self.back_up()
        self.measure("restore from a base backup", "restore", f"--into={self.dir}/restored")
        for source in "data", "repository":
            self.measure(f"recover --use={source}", "recover", data, f"--use={source}", f"--into={self.dir}/{source}")
        self.node.up()
        bad = self.connect().set("/a", b"bad")
        self.measure("undelete of a bad write", "undelete", "/a", f"--at={bad.mzxid:#x}", data, *self.server)
        self.output_of("cli", *self.server, "deleteall", "/a")
        self.measure("undelete of all znodes", "undelete", "/a", data, *self.server)


if __name__ == "__main__":
    unittest.main()
