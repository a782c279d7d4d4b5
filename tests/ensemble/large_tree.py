"""A node that ran within `memory` also starts, joins and is backed up within it. A long checkpoint is not taken for a stalled one.
Run as: large_tree.py FAULT_SHIM"""

import itertools
import mmap
import os
import re
import struct
import subprocess
import sys
import unittest
import zlib

import harness
import raw_client as raw
import zoo_servers
from memory_limit import multi_body
from peak_memory import PeakMemory
from status_reads import wait_for_status

sys.path.append(str(harness.SOURCE / "tests/chaos"))
import disk  # noqa: E402

VOTER, OBSERVER = 1, 2
PER_MULTI = 100
MEMORY_MIB = 256
ZNODE_BYTES = 120  # without its value
PRIME = 7919
MAX_CHEAP_MULTIS = 8
DEADLINE_S = 180


class Nodes(zoo_servers.Troupe):
    """The voter's checkpoint is behind the fault shim."""

    shim = ""

    def command(self, zoo_cfg):
        return ["env", "LD_PRELOAD=" + self.shim, f"CHAOS_DISK_CONTROL={self.path(VOTER, 'faults')}",
                f"CHAOS_DISK_DIRECTORY={self.data(VOTER).resolve()}/troupe/state", *super().command(zoo_cfg)]


class LargeTree(unittest.TestCase):
    def start(self, share, value_bytes, *flags):
        self.nodes = Nodes("standaloneEnabled=false\nmaxSessionTimeout=600000", ["--set=log-retain=10", *flags], 2, MEMORY_MIB)
        self.addCleanup(self.nodes.close)
        self.nodes.observers = {OBSERVER}
        self.nodes.reset_configuration()
        self.place = f"--zoo-cfg={self.nodes.path(VOTER, 'zoo.cfg')}"
        self.disk = disk.Control(self.nodes.path(VOTER, "faults"))
        self.addCleanup(self.disk.close)
        self.nodes.up()
        self.nodes.wipe(OBSERVER)
        self.connect()
        self.value = os.urandom(value_bytes)
        count = int(share * MEMORY_MIB * 2**20) // (ZNODE_BYTES + value_bytes) // PER_MULTI * PER_MULTI
        for first in range(0, count, PER_MULTI):
            self.create([raw.create_body(f"/n{first + i}", self.value) for i in range(PER_MULTI)])
        self.scattered = (i * PRIME % count for i in itertools.count())
        self.take_checkpoint()

    def connect(self):
        self.nodes.up(VOTER)
        self.client = raw.RawClient(self.nodes.address(VOTER), timeout_s=DEADLINE_S, limit_errors=True)
        self.addCleanup(self.client.socket.close)
        self.client.connect(timeout_ms=600_000)

    def accepts(self, op, bodies):
        error, results, self.zxid = self.client.reply(self.client.send_request(raw.MULTI, multi_body(op, bodies)))
        return (error, results[:4]) == (0, struct.pack(">i", op))

    def write(self, op, bodies):
        self.assertTrue(self.accepts(op, bodies), "the write was refused")

    def create(self, bodies):
        """A checkpoint holds its changes in memory. While a slow one does, a node with a large tree refuses new znodes."""
        harness.wait_until(lambda: self.accepts(raw.CREATE, bodies), "the node accepts the znodes", deadline_s=DEADLINE_S)

    def set_data(self, paths):
        rest = raw.string(self.value) + struct.pack(">i", -1)
        self.write(raw.SET_DATA, [raw.string(path) + rest for path in paths])

    def update(self):
        self.set_data(f"/n{next(self.scattered)}" for _ in range(PER_MULTI))

    def take_checkpoint(self):
        """Updates of one znode make a cheap checkpoint due. They stop when it syncs, so that little log follows it."""
        wanted = self.zxid
        written = self.nodes.wait_for_metric(VOTER, "checkpoint_zxid", at_least=0)
        while written < wanted:
            self.write_until_a_checkpoint_syncs(lambda: self.set_data(["/n0"] * PER_MULTI), sync_ms=0)
            written = self.nodes.wait_for_metric(VOTER, "checkpoint_zxid", above=written, deadline_s=DEADLINE_S)

    def finish_cheap_checkpoints(self):
        """On a busy machine many updates of one znode can follow a checkpoint. The next one then begins early, and writes in place."""
        while self.zxid - self.nodes.fresh_metrics(VOTER)["checkpoint_zxid"] > MAX_CHEAP_MULTIS:
            self.take_checkpoint()

    def write_until_a_checkpoint_syncs(self, write, sync_ms):
        """Returns the number of multis."""
        self.disk.arm(disk.SLOW_SYNCS, 0, sync_ms)
        for multis in range(10_000):
            if self.disk.fired > self.disk.fired_at_arm:
                return multis
            write()
        self.fail("no checkpoint has begun")

    def check_peak(self, what, mib, limit_mib):
        print(f"{what}: {mib:.0f} MiB of {limit_mib:.0f}", flush=True)
        with self.subTest(what):
            self.assertGreater(mib, 0)
            self.assertLess(mib, limit_mib)

    def check_start(self, limit_mib):
        self.disk.disarm()
        self.nodes.start(VOTER)
        with PeakMemory(self.nodes.pid(VOTER)) as peak:
            self.connect()
            self.take_checkpoint()
        self.check_peak("the start and the next checkpoint", peak.mib, limit_mib)

    def check_backup(self):
        """The command may share the node's container, of which a full node leaves a tenth. The node has been killed."""
        repository = self.nodes.path(VOTER, "backups")
        harness.new_repository(repository)
        words = [harness.EXECUTABLE, "backup", "now", self.place, "--accept-data-loss", '--set=backup={to="%s"}' % repository]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL) as command, PeakMemory(command.pid) as peak:
            self.assertEqual(command.wait(), 0)
        self.check_peak("backup now", peak.mib, MEMORY_MIB / 10)

    def check_join(self, limit_mib):
        self.nodes.start(OBSERVER)
        with PeakMemory(self.nodes.pid(OBSERVER)) as joining, PeakMemory(self.nodes.pid(VOTER)) as leading:
            self.nodes.up()
            self.nodes.wait_for_metric(OBSERVER, "znode_count", equal=self.nodes.fresh_metrics(VOTER)["znode_count"])
        self.nodes.server_log(OBSERVER).wait_for("copying the leader's checkpoint")
        self.check_peak("the joining node", joining.mib, limit_mib)
        self.check_peak("its leader", leading.mib, limit_mib)

    def check_memory(self):
        """Returns the number of multis between two checkpoints."""
        # The log is longest when a checkpoint has begun and does not end.
        with PeakMemory(self.nodes.pid(VOTER)) as running:
            multis = self.write_until_a_checkpoint_syncs(self.update, sync_ms=1_000_000)
            for _ in range(400):
                self.update()
        self.nodes.kill(VOTER)
        self.check_peak("the running node", running.mib, MEMORY_MIB)
        limit_mib = min(MEMORY_MIB, 1.2 * running.mib)
        self.check_backup()
        self.check_start(limit_mib)
        self.finish_cheap_checkpoints()
        for _ in range(multis // 2):
            self.update()
        self.check_join(limit_mib)
        return multis

    def test_a_node_that_is_70_percent_full(self):
        self.start(0.70, 1000)
        self.check_memory()

    def test_a_node_that_is_35_percent_full_and_so_has_the_longest_log(self):
        self.start(0.35, 400)
        self.finish_cheap_checkpoints()
        self.assertGreater(self.check_memory(), 400, "the checkpoint did not wait for a long log")
        self.assertEqual(self.nodes.fresh_metrics(OBSERVER)["checkpoints_total"], 0, "the joining node wrote a checkpoint too early")

    def test_a_process_that_has_mapped_the_checkpoint_keeps_it_across_a_rewrite(self):
        self.start(0.1, 400)
        self.finish_cheap_checkpoints()
        with open(self.nodes.data(VOTER) / "troupe/state/data.mdb", "rb") as file:
            with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as mapped:
                checksum = zlib.crc32(mapped)
                self.write_until_a_checkpoint_syncs(self.update, sync_ms=0)
                self.take_checkpoint()
                status = os.fstat(file.fileno())
                self.assertEqual((status.st_nlink, status.st_size), (0, len(mapped)))
                self.assertEqual(zlib.crc32(mapped), checksum)

    def test_a_long_checkpoint_shows_its_progress_until_its_disk_hangs(self):
        def shows(name):
            return lambda status: any(one["id"] == name for one in status["findings"])

        self.start(0.1, 400, "--set=init-timeout=3s")
        self.write_until_a_checkpoint_syncs(self.update, sync_ms=1000)
        wait_for_status(self.place, shows("checkpoint-running"), "the checkpoint runs for longer than init-timeout")
        self.nodes.server_log(VOTER).wait_for(re.compile(r"writing the checkpoint: \d+ % after"))
        self.disk.arm(disk.SLOW_SYNCS, 0, 1_000_000)
        wait_for_status(self.place, shows("checkpoint-stalled"), "the checkpoint is stalled")
        self.disk.disarm()
        wait_for_status(self.place, lambda status: not any(one["id"].startswith("checkpoint-") for one in status["findings"]),
                        "the checkpoint is written")


if __name__ == "__main__":
    Nodes.shim = sys.argv.pop(1)
    harness.main()
