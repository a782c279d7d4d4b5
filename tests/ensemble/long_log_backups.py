"""Backups of a node with a long transaction log: their memory and size, the writes of a restore, and the log that is not archived yet."""

import json
import os
import pathlib
import random
import subprocess

import harness
import raw_client as raw
import resident_memory
from resident_memory import ANY_VERSION, MIB


class ScatteredUpdates(resident_memory.MeasuredTest):
    size = 1
    settings = {**resident_memory.SETTINGS, "memory": '"1GiB"'}

    def usage_of(self, *arguments):
        """Runs a command, and returns its peak of anonymous memory and the bytes that it has written."""
        peak = written = 0
        with subprocess.Popen([harness.EXECUTABLE, *arguments], stdout=subprocess.DEVNULL) as process:
            while process.returncode is None:
                try:
                    words = "".join(pathlib.Path("/proc/%d" % process.pid, name).read_text() for name in ("status", "io")).split()
                    peak = max(peak, int(words[words.index("RssAnon:") + 1]) * 1024)
                    written = int(words[words.index("wchar:") + 1])
                    process.wait(0.005)
                except (OSError, ValueError, subprocess.TimeoutExpired):
                    process.poll()
        self.assertEqual(process.returncode, 0)
        return peak, written

    def back_up(self, name):
        repository = pathlib.Path(self.ensemble.directory, name)
        harness.new_repository(repository)
        peak, _ = self.usage_of("backup", "now", "--repository=%s" % repository, "--data=" + self.ensemble.data(1))
        [manifest] = repository.glob("0*.json")
        return repository, json.loads(manifest.read_text())["records"], peak

    def test_a_long_log_costs_a_backup_neither_memory_nor_size(self):
        self.create("n", 80_000, 800)
        changed = random.Random(1).sample(range(80_000), 50_000)
        self.write_all(raw.SET_DATA, [raw.string("/n%d" % i) + raw.string(b"x" * 800) + ANY_VERSION for i in changed])
        self.ensemble.kill(1)
        repository, records, peak = self.back_up("stopped")
        self.assertGreater(records, 200, "the log is not long")
        with self.subTest("the log is not held in memory"):
            self.assertLess(peak, 24 * MIB)
        with self.subTest("a restore writes each page once"):
            restored = os.path.join(self.ensemble.directory, "restored")
            _, written = self.usage_of("restore", "--repository=%s" % repository, "--into=" + restored)
            self.assertLess(written, 100 * MIB)
        self.ensemble.restart(1)
        self.ensemble.wait_for_all()
        with self.subTest("a running node takes a checkpoint first"):
            self.back_up("running")
            # On a stalled machine the backup does not wait for the end of the checkpoint.
            last = int(json.loads(next(repository.glob("0*.json")).read_text())["last"], 16)
            self.ensemble.wait_for_metric(1, "checkpoint_zxid", at_least=last)


class UnarchivedLog(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"log-retain": "10", "snapshot-distance": "50"}

    def test_a_restart_during_an_outage_of_the_repository_leaves_no_gap(self):
        ensemble = self.ensemble
        repository = pathlib.Path(ensemble.directory, "repository")
        harness.new_repository(repository)

        def restart_and_write():
            ensemble.kill(1)
            ensemble.restart(1)
            ensemble.wait_for_all()
            client = self.client(1)
            zxids = [client.set("/", b"x").mzxid for _ in range(200)]
            ensemble.wait_for_metric(1, "checkpoint_zxid", at_least=zxids[100])
            client.stop()
            return zxids[0]

        ensemble.configure(1, {"backup": '{to = "%s", archive-every = 100ms}' % repository})
        restart_and_write()
        ensemble.server_log(1).wait_for("has passed its restore test")
        repository.rename(repository.with_name("unmounted"))
        first_unarchived = restart_and_write()
        restart_and_write()
        self.assertLess(ensemble.fresh_metrics(1)["log_base"], first_unarchived)


if __name__ == "__main__":
    harness.main()
