"""What clients write never stops a node, and deleting leads out. Each node has a small volume of its own.

With DISK_BUDGET_FULL_SIZE=1, the volumes have 1 GiB and the nodes their default limits. That needs an optimized build and 8 GiB of memory."""

import os
import pathlib
import random
import shutil
import signal
import subprocess
import tempfile
import unittest

import harness
from harness import wait_until
from kazoo.client import KazooClient
from kazoo.exceptions import SystemZookeeperError
from small_disk import mount, small_volume
from status_reads import wait_for_finding, wait_for_status

FULL_SIZE = os.environ.get("DISK_BUDGET_FULL_SIZE") == "1"
MIB = 1 << 20
VOLUME_MB, MIN_FREE_MB = (1024, 256) if FULL_SIZE else (80, 32)
SCALED = {} if FULL_SIZE else {"min-free-space": '"%dMiB"' % MIN_FREE_MB, "snapshot-distance-bytes": '"4MiB"', "ballast": "false"}
LARGE_VALUE = bytes(MIB // 2)


class SmallVolumes(unittest.TestCase):
    def start(self, size, settings=None, mount_at=""):
        """Mounts a volume for each node at `mount_at` in its data directory."""
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="disk-budget-"))
        self.addCleanup(shutil.rmtree, self.dir, ignore_errors=True)
        self.addCleanup(self.doClassCleanups)
        self.volumes = {node: self.dir / str(node) / mount_at for node in range(1, size + 1)}
        for volume in self.volumes.values():
            volume.mkdir(parents=True)
            self.assertEqual(mount("--bind", small_volume(type(self), VOLUME_MB), volume).returncode, 0)
            self.addCleanup(subprocess.run, ["umount", "--lazy", volume], check=True)
        self.ensemble = harness.Ensemble(size, {"fail-refused-writes": "true", "max-session-timeout": "120s", **SCALED})
        self.addCleanup(self.ensemble.close)
        self.addCleanup(lambda: print(self.ensemble.server_log().tail(), flush=True))  # CTest shows it after a failure
        self.place = "--dir=" + self.ensemble.directory
        self.ensemble.down()
        for node in self.ensemble.nodes:
            self.ensemble.configure(node, {"data-dir": '"%s/%d"' % (self.dir, node), **(settings or {})})
            self.ensemble.mark_new(node)
            self.ensemble.restart(node)
        self.writer = self.client(self.ensemble.wait_for_all())
        self.pids = self.running()

    def start_with_backups(self, size, **more):
        self.repository = pathlib.Path(tempfile.mkdtemp(prefix="disk-budget-")) / "repository"
        self.addCleanup(shutil.rmtree, self.repository.parent, ignore_errors=True)
        harness.new_repository(self.repository)
        self.start(size, {"backup": '{to = "%s"}' % self.repository}, **more)

    def client(self, node):
        client = KazooClient(self.ensemble.host(node), timeout=120)
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        return client

    def running(self):
        return {node: self.ensemble.pid(node) for node in self.ensemble.nodes}

    def wait_for_archive(self, zxid):
        for node in self.ensemble.nodes:
            self.ensemble.wait_for_metric(node, "backup_archived_zxid", at_least=zxid)

    def is_accepted(self, write, *arguments):
        try:
            return self.writer.retry(write, *arguments) is not None
        except SystemZookeeperError:
            return False

    def fill_tree(self, write):
        """Repeats the write until the tree, and not only the transaction log, has filled the volumes."""
        def is_full():
            while self.is_accepted(write):
                pass
            checkpoints = [os.path.getsize(volume / "state/data.mdb") for volume in self.volumes.values()]
            return min(checkpoints) > (VOLUME_MB - 1.6 * MIN_FREE_MB) * MIB
        wait_until(is_full, "the tree has filled the volumes", deadline_s=1800 if FULL_SIZE else 300)

    def leave_free(self, free_bytes):
        filler = self.volumes[1] / "filler"
        filler.write_bytes(bytes(shutil.disk_usage(self.volumes[1]).free - free_bytes))
        return filler

    def wait_for_space(self):
        wait_for_status(self.place, lambda status: "disk-low" not in [one["id"] for one in status["findings"]], "no disk is low")


class LogVolume(SmallVolumes):
    def test_an_unreachable_repository_does_not_fill_a_volume_at_log(self):
        self.start_with_backups(3, mount_at="log")
        self.wait_for_archive(self.writer.set("/", b"").mzxid)
        self.repository.rename(self.repository.parent / "away")
        for node in self.ensemble.nodes:
            self.assertLess(self.ensemble.fresh_metrics(node)["disk_free_bytes"], VOLUME_MB * MIB)
        # The rounds write one and a half times the volume, and no write may be refused. The log can be trimmed only up to the checkpoint,
        # which is on another disk that may stall. So the writer stays at most two rounds ahead of the checkpoint.
        last_of_previous_round = 0
        for _ in range(10):
            written = [self.writer.set("/", LARGE_VALUE) for _ in range(3 * VOLUME_MB // 10)]
            for node in self.ensemble.nodes:
                self.ensemble.wait_for_metric(node, "checkpoint_zxid", at_least=last_of_previous_round)
            last_of_previous_round = written[-1].mzxid
        self.assertEqual(self.running(), self.pids)
        self.ensemble.down()
        for node in self.ensemble.nodes:
            self.ensemble.restart(node)
        self.assertEqual(self.client(self.ensemble.wait_for_all()).set("/", b"").version, 10 * len(written) + 2)

    def test_status_names_the_volume_and_one_below_min_free_space_accepts_writes(self):
        self.start(1, {"min-free-space": '"%dMiB"' % (2 * VOLUME_MB)}, mount_at="log")
        self.writer.set("/", LARGE_VALUE)
        self.leave_free(VOLUME_MB * MIB // 8)
        wait_for_finding(self.place, "disk-low", "the transaction log disk of node 1 is nearly full")
        wait_until(lambda: not self.is_accepted(self.writer.set, "/", b""), "writes are refused")


class RunawayClient(SmallVolumes):
    def fill_with_scattered_znodes(self):
        chance = random.Random(1)
        value = bytes(200 if FULL_SIZE else 400)
        for parent in range(200):
            self.writer.ensure_path("/junk/%d" % parent)

        def create_many():
            batch = self.writer.transaction()
            for _ in range(1000):
                batch.create("/junk/%d/%x" % (chance.randrange(200), chance.getrandbits(48)), value)
            return batch.commit()

        self.fill_tree(create_many)
        print("znodes:", self.ensemble.fresh_metrics(1)["znode_count"], flush=True)

    def delete_all(self, hosts, path, *options):
        code, _, errors = harness.run("cli", "--server=" + hosts, "deleteall", path, *options, timeout=1800)
        self.assertEqual(code, 0, errors)

    def test_deleteall_empties_a_volume_whose_znodes_are_scattered_over_200_parents(self):
        self.start(3 if FULL_SIZE else 1)
        self.fill_with_scattered_znodes()
        self.delete_all(self.ensemble.connect, "/junk")
        wait_until(lambda: self.is_accepted(self.writer.set, "/", b""), "writes resume")
        wait_until(lambda: all(os.path.getsize(volume / "state/data.mdb") < VOLUME_MB // 5 * MIB for volume in self.volumes.values()),
                   "the checkpoints are compacted")
        self.assertEqual(self.running(), self.pids)
        self.ensemble.server_log().assert_lacks("the checkpoint waits for disk space")

    def test_a_follower_that_has_missed_a_part_of_a_deleteall_catches_up_at_the_pace_of_its_checkpoints_even_if_it_is_killed(self):
        self.start(3)
        self.fill_with_scattered_znodes()
        follower = self.ensemble.followers()[-1]
        znodes = self.ensemble.fresh_metrics(follower)["znode_count"]
        self.ensemble.kill(follower)
        leader = self.ensemble.wait_for_all(set(self.ensemble.nodes) - {follower})
        self.writer = self.client(leader)
        for parent in range(60):
            self.delete_all(self.ensemble.host(leader), "/junk/%d" % parent, "-b", "100")
        missed = self.writer.exists("/junk").pzxid
        self.ensemble.restart(follower)
        self.ensemble.metrics(follower).wait_until(lambda now: now.get("znode_count", znodes) < znodes - 2000, "the follower deletes")
        self.ensemble.kill(follower)  # It has logged deletes that it has not applied.
        self.ensemble.restart(follower)
        self.ensemble.wait_for_all()
        for parent in range(60, 65):  # These are enough for another checkpoint.
            self.delete_all(self.ensemble.host(follower), "/junk/%d" % parent, "-b", "100")
        self.ensemble.wait_for_metric(follower, "checkpoint_zxid", at_least=missed)
        self.ensemble.server_log().assert_lacks("the checkpoint waits for disk space")

    def test_a_follower_returns_although_the_snapshot_does_not_fit_beside_its_checkpoint(self):
        kept_mb, missed_mb = (300, 50) if FULL_SIZE else (30, 12)
        self.start(3)
        self.writer.create("/junk")
        self.fill_tree(lambda: self.writer.create("/junk/n-", LARGE_VALUE, sequence=True))
        names = sorted(self.writer.retry(self.writer.get_children, "/junk"))
        for name in names[2 * kept_mb:]:
            self.writer.retry(self.writer.delete, "/junk/" + name)
        follower = self.ensemble.followers()[-1]
        wait_for_finding(self.place, "disk-low", "no room for a copy of the tree", follower)
        self.ensemble.kill(follower)
        leader = self.ensemble.wait_for_all(set(self.ensemble.nodes) - {follower})
        self.writer = self.client(leader)
        for _ in range(2 * missed_mb):
            wait_until(lambda: self.is_accepted(self.writer.set, "/junk", LARGE_VALUE), "writes resume")
        self.ensemble.wait_for_metric(leader, "log_base", above=self.writer.exists("/junk").pzxid + missed_mb)
        self.ensemble.restart(follower)
        self.ensemble.server_log(follower).wait_for("has discarded its outdated log and checkpoint")
        self.ensemble.wait_for_all()
        self.assertEqual(harness.tree_through(self.client(follower), "/junk"), harness.tree_through(self.writer, "/junk"))

        # It votes again.
        self.ensemble.kill(leader)
        self.ensemble.wait_for_all(set(self.ensemble.nodes) - {leader})


class FullVolume(SmallVolumes):
    def test_a_mistake_in_the_cleanup_can_be_undone(self):
        self.start_with_backups(1)
        paths = ["/app/%d" % number for number in range(600)]
        self.writer.create("/app")
        for path in paths:
            self.writer.create(path, b"precious")
        self.wait_for_archive(self.writer.exists("/app").pzxid)
        filler = self.leave_free(MIN_FREE_MB * MIB * 200 // 256)
        self.ensemble.wait_for_metric(1, "disk_space_state", equal=2)
        self.writer.delete("/app", recursive=True)
        deleted = self.writer.exists("/").pzxid
        self.ensemble.wait_for_metric(1, "checkpoint_zxid", at_least=deleted)
        self.wait_for_archive(deleted)
        self.ensemble.server_log().assert_lacks(" were trimmed before they were archived")
        filler.unlink()
        self.wait_for_space()
        self.ensemble.tool("undelete", "/app", "--config-file=" + self.ensemble.path(1, "node.conf"))
        self.assertEqual([path for path in paths if self.writer.get(path)[0] != b"precious"], [])

    def test_restore_and_recover_warn_if_they_leave_the_disk_nearly_full(self):
        self.start_with_backups(3)
        self.wait_for_archive(self.writer.set("/", b"").mzxid)

        def warnings_of(*command):
            code, _, errors = harness.run(*command, "--yes", "--config-file=" + self.ensemble.path(1, "node.conf"))
            self.assertEqual(code, 0, errors)
            return errors

        warning = "so the writes of clients may be refused"
        self.leave_free(MIN_FREE_MB * MIB * 7 // 8)
        self.assertIn(warning, warnings_of("restore", "--replace"))
        self.ensemble.wait_for_all()
        for node in 2, 3:
            self.ensemble.kill(node)
        self.assertIn(warning, warnings_of("recover", "--use=data", "--ignore-lease"))

    def test_status_warns_of_a_lack_of_inodes(self):
        self.start(1)
        inodes = os.statvfs(self.volumes[1])
        self.assertEqual(mount("-o", "remount,nr_inodes=%d" % (inodes.f_files - inodes.f_ffree + 8), self.volumes[1]).returncode, 0)
        wait_for_finding(self.place, "disk-low", "inodes")
        self.writer.set("/", b"")

    def last_words(self, process):
        said = b"".join(process.communicate(timeout=harness.PATIENCE_S)).decode()
        self.assertGreater(process.returncode, 0, said)  # and not a signal
        self.assertNotIn("please report", said)
        return said

    def test_a_file_that_is_opened_on_a_full_disk_ends_in_a_message_about_space(self):
        self.start(1)
        self.ensemble.down()
        (self.volumes[1] / "log/lock.mdb").unlink()  # as after a compaction
        self.leave_free(0)
        self.assertIn("lock.mdb: cannot create", self.last_words(self.ensemble.spawn(1, subprocess.PIPE)))

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "a node leaves SIGBUS to a sanitizer")
    def test_so_does_a_mapped_page_that_gets_no_block(self):
        self.start(1)
        self.ensemble.down()
        node = self.ensemble.spawn(1, subprocess.PIPE)
        self.ensemble.wait_for_all()
        harness.pause_and_wait(node.pid)  # so that no write fails first
        self.leave_free(0)
        node.send_signal(signal.SIGBUS)
        node.send_signal(signal.SIGCONT)
        self.assertIn("the disk or a quota is full", self.last_words(node))


if __name__ == "__main__":
    harness.main()
