"""What a node and `troupe status` advise when a real ext4 or XFS volume is full, and whether that advice works.

It needs root for its loop devices. Nodes and commands run as another user, as the service does, so root's reserved blocks are closed to them."""

import contextlib
import ctypes
import errno
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

import harness
from harness import wait_until
from server_log import ServerLog
from waiting import wait_for_value

MIB = 1 << 20
NOBODY = 65534
AS_SERVICE = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
CLONE_NEWNS = 0x20000
VALUE_BYTES = 500_000


def system(*command) -> None:
    subprocess.run(list(map(str, command)), check=True, stdout=subprocess.DEVNULL)


def setUpModule() -> None:
    """The mounts and their loop devices end with the last process of this test."""
    assert ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "this test must run as root"
    system("mount", "--make-rprivate", "/")


def available_bytes(path: pathlib.Path) -> int:
    return shutil.disk_usage(path).free


class VolumeTest(harness.CommandTest):
    """One standalone node, with its data directory on `self.volume`."""

    def setUp(self):
        super().setUp()
        self.dir.chmod(0o755)
        self.program = harness.copy_executable(self.dir)
        self.volume = self.dir / "volume"
        self.data = self.volume / "data"
        self.port = harness.free_ports(1)
        self.node = None
        self.log = ServerLog(self.dir / "log", pids=lambda: [self.node.pid] if self.node.poll() is None else [])

    def mount(self, kind: str, size_mib: int, *options: str) -> None:
        image = self.dir / "image"
        system("truncate", f"--size={size_mib}M", image)
        system("mkfs." + kind, "-q", *(["-b", "4096"] if kind == "ext4" else []), *options, image)
        self.volume.mkdir()
        system("mount", "-o", "loop", image, self.volume)
        self.addCleanup(system, "umount", "--lazy", self.volume)
        os.chown(self.volume, NOBODY, NOBODY)

    def make_directory(self, path: pathlib.Path) -> pathlib.Path:
        path.mkdir()
        os.chown(path, NOBODY, NOBODY)
        return path

    def make_repository(self, path: pathlib.Path) -> pathlib.Path:
        self.sh(f"troupe backup init --repository={self.make_directory(path)}")
        return path

    def configure(self, min_free_mib: int, more: str = "") -> None:
        self.write(f'[troupe]\ndata-dir = "{self.data}"\nclient-port = {self.port}\nmin-free-space = "{min_free_mib}MiB"\n'
                   f'memory = "4GiB"\nmax-session-timeout = 60s\n{more}\n').chmod(0o644)

    def spawn(self) -> None:
        with open(self.dir / "log", "ab") as log:
            self.node = subprocess.Popen([self.program, "node", "--config-file=node.conf"], cwd=self.dir, stderr=log, **AS_SERVICE)
        self.addCleanup(self.node.wait)
        self.addCleanup(self.node.kill)

    def start(self) -> None:
        self.spawn()
        with self.log.shown_on_failure():
            wait_until(lambda: harness.mode_of(("127.0.0.1", self.port)), "the node serves")
        self.client = KazooClient(f"127.0.0.1:{self.port}", timeout=60)
        self.addCleanup(harness.close_client, self.client)
        self.client.start(harness.PATIENCE_S)

    def sh(self, command: str, check: bool = True) -> str:
        done = subprocess.run(["bash", "-c", command], cwd=self.dir, env={"PATH": f"{self.dir}:{os.environ['PATH']}"}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, **AS_SERVICE)
        self.assertTrue(done.returncode == 0 or not check, f"{command}: {done.stdout}")
        return done.stdout

    def status(self) -> dict:
        return json.loads(self.sh("troupe status --config-file=node.conf --json 2> /dev/null", check=False))

    def wait_for_finding(self, name: str, text: str = "") -> dict:
        def matches(status: dict) -> list[dict]:
            return [one for one in status["findings"] if one["id"] == name and text in one["summary"]]
        return matches(wait_for_value(self.status, matches, f"the finding {name} ({text})", show=json.dumps, pause_s=0.3))[0]

    def try_write(self, path: str = "") -> bool:
        """Updates `path`, or creates a znode. The value is random, so that backups cannot compress it."""
        value = os.urandom(VALUE_BYTES)
        result = self.client.set_async(path, value) if path else self.client.create_async("/n-", value, sequence=True)
        # Without a connection, kazoo keeps a request until the next one.
        wait_until(lambda: result.ready() or self.node.poll() is not None, "an answer, or the node's exit", pause_s=0.001)
        with contextlib.suppress(KazooException):
            return result.ready() and bool(result.get())
        return False

    def fill(self, user: int) -> None:
        """Another program takes every block that this user can get. Its file lies in the data directory, as a core dump would."""
        os.sync()  # ext4 releases the blocks of deleted files only with its next commit.
        descriptor = os.open(self.data / f"filler-{user}", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        os.seteuid(user)
        try:
            for size in MIB, 4096:
                with self.assertRaises(OSError) as failure:
                    while True:
                        os.posix_fallocate(descriptor, os.fstat(descriptor).st_size, size)
                self.assertEqual(failure.exception.errno, errno.ENOSPC)
            with contextlib.suppress(OSError):  # A directory takes a single block, which a large file may not get.
                for _ in range(100):
                    tempfile.mkdtemp(dir=self.volume)
        finally:
            os.seteuid(0)
            os.close(descriptor)


class SharedRepository(VolumeTest):
    def offered_backups(self) -> list[str]:
        commands = [remedy["command"] or "" for finding in self.status()["findings"] for remedy in finding["remedies"]]
        return [command for command in commands if "backup now" in command]

    def test_status_names_the_repository_and_its_command_frees_the_volume(self):
        self.mount("ext4", 400)
        repository = self.make_repository(self.volume / "backups")
        self.configure(64, f'ballast = false\nbackup = {{to = "{repository}", archive-every = 200ms}}')
        self.start()
        for _ in range(20):
            self.assertTrue(self.try_write())
        self.client.create("/busy")

        def is_full() -> bool:
            # Writes must not outrun the archive. The node would trim the unarchived log, and have no room to close that gap.
            # `lag_ms` cannot show this, because it is still 0 for a moment after a write.
            if all(self.try_write("/busy") for _ in range(10)):
                written = self.client.exists("/busy").mzxid
                wait_for_value(self.status, lambda status: int(status["backups"]["recovery_point"] or "0", 16) >= written, "the writes are archived",
                               show=lambda status: json.dumps([status["backups"], status["findings"]]) + self.log.tail())
                return False
            return True
        wait_until(is_full, "writes are refused", deadline_s=600)
        finding = self.wait_for_finding("disk-low", f"In use: the backup repository {repository} ")
        print(finding["summary"])
        self.assertIn(str(repository), finding["remedies"][0]["text"])
        self.assertNotIn("znodes", json.dumps(finding))
        self.assertIn("`troupe backup now`, and then", self.sh("troupe backup prune --keep=1 --config-file=node.conf"))
        # The backup fits once the node has written the checkpoint that a nearly full disk causes.
        self.sh(wait_for_value(self.offered_backups, bool, "status offers a backup", pause_s=0.3)[0])
        wait_until(lambda: self.try_write("/busy"), "writes resume")
        self.sh("troupe backup verify --config-file=node.conf")

    def test_status_offers_no_backup_that_would_fill_the_volume(self):
        self.mount("ext4", 400)
        repository = self.make_repository(self.volume / "backups")
        self.configure(64, f'ballast = false\nbackup = {{to = "{repository}", archive-every = 200ms}}')
        self.start()
        for _ in range(80):
            self.assertTrue(self.try_write())
        # This file stands for a long archive. It leaves less free space than the tree takes.
        system("fallocate", f"--length={available_bytes(self.volume) - 40 * MIB}", repository / "filler")
        finding = self.wait_for_finding("disk-low", f"In use: the backup repository {repository} ")
        self.assertIn("it needs up to", json.dumps(finding))
        self.assertNotIn("backup now", json.dumps(finding))


class FullExt4(VolumeTest):
    def exit_on_full_disk(self, user: int) -> str:
        """Returns the node's error."""
        self.mount("ext4", 2048)  # Root's reserve is larger than the ballast.
        self.configure(0)  # The node refuses no write, so one of them fails.
        self.start()
        self.fill(user)
        wait_until(lambda: not self.try_write() and self.node.poll() is not None, "the node exits")
        harness.close_client(self.client)
        return [line for line in self.log.flushed().splitlines() if " critical " in line][-1]

    def test_status_names_the_full_disk_of_a_node_that_has_exited_and_the_ballast_helps(self):
        self.assertIn(f"removing {self.data}/ballast frees 6", self.exit_on_full_disk(NOBODY))
        text = self.sh("troupe status --config-file=node.conf", check=False)
        print(text)
        self.assertIn("Make room on the disk of node 1", text)
        self.assertNotRegex(text, "network|TLS|secret")
        finding = self.wait_for_finding("disk-low", "the node does not run. In use: files of other programs")
        self.sh(next(one["command"] for one in finding["remedies"] if "ballast" in one["text"]))
        self.start()
        self.assertTrue(self.try_write())

    def test_the_ballast_is_not_offered_if_its_blocks_would_go_to_the_reserve_of_root(self):
        self.assertNotIn("ballast", self.exit_on_full_disk(0))
        self.assertNotIn("ballast", json.dumps(self.wait_for_finding("disk-low", "In use: files of other programs")))
        (self.data / "ballast").unlink()
        os.sync()
        self.assertEqual(available_bytes(self.volume), 0)
        (self.data / "filler-0").unlink()
        self.start()
        self.assertTrue(self.try_write())

    def test_a_full_data_disk_is_not_reported_as_a_missing_repository(self):
        self.mount("ext4", 400)
        repository = self.make_repository(self.dir / "backups")
        self.make_directory(self.data).chmod(0o700)
        for store in "log", "state":  # The node itself has room, so that it goes on serving.
            (self.data / store).symlink_to(self.make_directory(self.dir / f"{store}-disk"))
        self.configure(0, f'backup = {{to = "{repository}", archive-every = 200ms}}')
        self.start()
        wait_until(lambda: self.status()["backups"]["healthy"], "the backups are healthy")
        # The next backup process finds no room for its temporary files.
        worker, = harness.processes_of(str(self.volume), argument="serve")
        os.kill(worker, signal.SIGSTOP)
        (self.data / "spool").rename(self.volume / "old-spool")  # Deleted files would free their blocks when the process ends.
        self.fill(NOBODY)
        harness.kill_and_wait(worker)
        finding = self.wait_for_finding("backup-failing", "the disk of the data directory is full")
        self.assertNotRegex(json.dumps(finding), "missing|backup init")
        (self.data / f"filler-{NOBODY}").unlink()
        wait_until(lambda: self.status()["backups"]["healthy"], "the backups resume", deadline_s=120)


class UnusableExt4(VolumeTest):
    def stop(self) -> None:
        harness.close_client(self.client)
        self.node.terminate()
        self.assertEqual(self.node.wait(), 0)

    def error_of_start(self) -> str:
        return self.sh("troupe node --config-file=node.conf", check=False)

    def test_status_names_a_read_only_disk(self):
        self.mount("ext4", 400)
        self.configure(64)
        self.start()
        self.stop()
        system("mount", "-o", "remount,ro", self.volume)
        self.assertRegex(self.error_of_start(), "(?i)read-only")
        finding = self.wait_for_finding("disk-read-only")
        self.assertRegex(self.sh(finding["remedies"][0]["command"]), r"ext4 +ro,")
        self.assertNotRegex(self.sh("troupe status --config-file=node.conf", check=False), "network|TLS|secret")
        system("mount", "-o", "remount,rw", self.volume)
        self.start()

    def test_status_names_a_lack_of_inodes_also_when_space_is_low(self):
        self.mount("ext4", 200, "-N", "200")
        self.configure(100, "ballast = false")
        self.start()
        self.wait_for_finding("disk-low", "is filling up")
        with self.assertRaises(OSError):
            while True:
                tempfile.mkdtemp(dir=self.volume)
        self.assertIn("df -i", self.wait_for_finding("disk-low", "has run out of inodes")["remedies"][0]["command"])
        self.node.kill()
        self.node.wait()
        self.assertIn("df -i", self.wait_for_finding("disk-low", "the node does not run")["remedies"][0]["command"])


class FullXfs(VolumeTest):
    def reported_free_bytes(self) -> int:
        return self.status()["nodes"][0]["disk_free_bytes"]

    def test_a_client_that_fills_the_volume_does_not_stop_the_node(self):
        self.mount("xfs", 600)
        self.configure(64)
        self.start()
        self.fill_by_client()

    def test_the_files_of_an_earlier_release_return_what_xfs_has_allocated_ahead(self):
        self.mount("xfs", 600)
        self.configure(64)
        self.start()
        harness.close_client(self.client)
        self.node.terminate()
        self.assertEqual(self.node.wait(), 0)
        for file in list(self.data.glob("*/data.mdb")):  # A copy has no extent size, like the files of release 0.8.
            self.sh(f"cp --reflink=never {file} {file}.copy && mv {file}.copy {file}")
        self.start()
        self.fill_by_client()

    def fill_by_client(self) -> None:
        written = 0
        while self.try_write():
            written += VALUE_BYTES
        print(f"refused after {written >> 20} MiB, with {available_bytes(self.volume) >> 20} MiB available")
        with self.log.shown_on_failure():
            self.assertIsNone(self.node.poll())
            wait_for_value(lambda: abs(self.reported_free_bytes() - available_bytes(self.volume)), lambda gap: gap < 4 * MIB,
                           "the node reports what df shows", pause_s=0.3)
            for file in self.data.glob("*/data.mdb"):
                wait_until(lambda: file.stat().st_blocks * 512 - file.stat().st_size < 4 * MIB, f"nothing is allocated ahead of {file}")
            for name in self.client.retry(self.client.get_children, "/"):
                if name.startswith("n-"):
                    self.client.retry(self.client.delete, "/" + name)
            wait_until(self.try_write, "writes resume")
            self.assertIsNone(self.node.poll())


if __name__ == "__main__":
    harness.main()
