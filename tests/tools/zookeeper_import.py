"""What `troupe import` and `troupe export` say of files that are missing, damaged or in use. tests/ensemble/zookeeper_data.py
has real ZooKeeper data; here small ones are written by hand."""
import os
import pty
import select
import signal
import struct
import subprocess
import unittest
import zlib

import harness

OPEN_ACL = struct.pack(">ii", 1, 31) + struct.pack(">i", 5) + b"world" + struct.pack(">i", 6) + b"anyone"


def text(value):
    return struct.pack(">i", len(value)) + value


def snapshot(*names):
    """Of a server with a znode for each name, of zxid 1 and so on."""
    bytes_ = b"ZKSN" + struct.pack(">iqii", 2, -1, 0, 0)
    for number, path in enumerate((b"", b"/zookeeper", b"/zookeeper/quota", *names)):
        zxid = max(0, number - 2)
        bytes_ += text(path) + text(b"data") + struct.pack(">qqqqqiiiqq", -1, zxid, zxid, 0, 0, 0, 0, 0, 0, zxid)
    bytes_ += text(b"/")
    return bytes_ + struct.pack(">q", zlib.adler32(bytes_)) + text(b"/")


def log(*transactions):
    """(zxid, path): creates."""
    out = b"ZKLG" + struct.pack(">iq", 2, 0)
    for zxid, path in transactions:
        entry = struct.pack(">qiqqi", 0, 0, zxid, 0, 1) + text(path) + text(b"x") + OPEN_ACL + b"\0" + struct.pack(">i", 1)
        out += struct.pack(">q", zlib.adler32(entry)) + text(entry) + b"B"
    return out + bytes(100)


class ZooKeeperImport(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.source = self.dir / "zookeeper"
        (self.source / "version-2").mkdir(parents=True)
        self.target = self.dir / "data"

    def put(self, name, content):
        (self.source / "version-2" / name).write_bytes(content)

    def run_import(self, *more):
        return harness.run("import", f"--zookeeper={self.source}", f"--into={self.target}", *more)

    def assert_failed(self, result, *parts):
        """One line that has all of `parts`, and nothing was made."""
        code, _, err = result
        self.assertNotEqual(code, 0)
        self.assertEqual(len(err.splitlines()), 1, err)
        for part in parts:
            self.assertIn(part, err)

    def test_a_directory_without_files_of_zookeeper_is_named(self):
        self.assert_failed(self.run_import(), str(self.source), "holds no snapshot and no log", "zoo.cfg")
        self.assert_failed(harness.run("import", f"--zookeeper={self.dir}/none", f"--into={self.target}"), "is no directory")
        self.assertFalse(self.target.exists())

    def test_a_snapshot_alone_needs_the_users_word(self):
        self.put("snapshot.2", snapshot(b"/a", b"/b"))
        self.assert_failed(self.run_import(), "no transaction log", "--zookeeper-log", "--without-log")
        self.assertFalse(self.target.exists())
        code, out, err = self.run_import("--without-log")
        self.assertEqual((code, err), (0, ""))
        self.assertIn("as of 0x2", out)

    def test_a_damaged_snapshot_gives_way_to_the_one_before(self):
        self.put("log.1", log((1, b"/a"), (2, b"/b"), (3, b"/c")))
        self.put("snapshot.1", snapshot(b"/a"))
        self.put("snapshot.2", snapshot(b"/a", b"/b")[:-20])
        code, out, err = self.run_import()
        self.assertEqual(code, 0, err)
        self.assertIn("snapshot.2: it ends, or is damaged, within its znodes", err)
        self.assertIn("2 transactions", out)
        self.assertIn("as of 0x3", out)

    def test_a_log_that_is_missing_between_others_is_refused(self):
        self.put("snapshot.1", snapshot(b"/a"))
        self.put("log.1", log((1, b"/a"), (2, b"/b")))
        self.put("log.5", log((5, b"/c")))
        self.assert_failed(self.run_import(), "log.5: begins with 0x5", "ends at 0x2")
        self.assertFalse(self.target.exists())

    def test_a_damaged_log_is_refused(self):
        whole = log((1, b"/a"), (2, b"/b"), (3, b"/c"))
        self.put("snapshot.1", snapshot(b"/a"))
        self.put("log.1", whole.replace(b"/b", b"/x"))
        self.assert_failed(self.run_import(), "log.1: the transaction at byte", "behind 0x1", "another server")

    def test_data_that_are_there_are_never_overwritten(self):
        self.put("snapshot.1", snapshot(b"/a"))
        self.put("log.1", log((1, b"/a")))
        self.assertEqual(self.run_import()[0], 0)
        self.assert_failed(self.run_import(), str(self.target), "is not empty")
        again = harness.run("export", f"--data={self.target}", f"--zookeeper={self.source}")
        self.assert_refused(again, "holds data of ZooKeeper")

    def test_an_import_that_did_not_end_is_named_by_the_node_and_run_again(self):
        self.put("snapshot.1", snapshot(b"/a"))
        self.put("log.1", log((1, b"/a")))
        (self.target / "unfinished" / "state").mkdir(parents=True)
        (self.target / "log").mkdir()
        config = self.write(f'[troupe]\ndata-dir = "{self.target}"\nclient-port = {harness.free_ports(1)}\n')
        self.assertIn("did not come to its end", harness.run("node", f"--config-file={config}")[2])
        self.assertEqual(self.run_import()[0], 0)
        self.assertEqual(sorted(p.name for p in self.target.iterdir()), ["identity", "lock", "log", "state"])

    def test_a_terminal_shows_what_is_read_and_an_interruption_leaves_nothing(self):
        self.put("snapshot.1", snapshot(b"/a"))
        self.put("log.2", log((2, b"/b")))
        slow = self.source / "version-2" / "log.1"
        os.mkfifo(slow)  # its reader waits until we open it
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        command = subprocess.Popen([harness.EXECUTABLE, "import", f"--zookeeper={self.source}", f"--into={self.target}"], stderr=terminal,
                                   preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        self.addCleanup(command.wait)
        self.addCleanup(command.kill)

        def wait_for(words):
            shown = b""
            while words not in shown:
                self.assertTrue(select.select([screen], [], [], 60)[0], shown)
                shown += os.read(screen, 4096)

        wait_for(b"reading log.1")
        command.send_signal(signal.SIGINT)
        slow.write_bytes(b"")
        self.assertEqual(command.wait(60), 1)
        wait_for(b"reading log.2: interrupted")
        self.assertFalse(self.target.exists())

    def test_export_refuses_what_is_no_stopped_node(self):
        self.assert_failed(harness.run("export", f"--data={self.dir}", f"--zookeeper={self.target}"), "holds no data of a node")
        self.assertFalse(self.target.exists())


unittest.main()
