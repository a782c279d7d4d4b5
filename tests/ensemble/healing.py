"""Nodes whose files are damaged heal while the others serve, and where a quorum is lost, `troupe recover` saves what is left."""

import os
import re
import shutil
import signal
import struct
import subprocess
import unittest

import harness
from harness import wait_until

PAGE = os.sysconf("SC_PAGE_SIZE")
# A branch of LMDB's tree without a child, on which it fails an assertion.
FATAL_PAGE = struct.pack("=QHHHH", 0, 0, 1, 16, 16).ljust(PAGE, b"\0")


def run(*arguments):
    return subprocess.run([harness.EXECUTABLE, *arguments], capture_output=True, text=True, timeout=harness.PATIENCE_S, check=False)


def flip(name, text):
    """Spoils each place in the file that has the text; back with their number. LMDB leaves former versions of pages behind."""
    with open(name, "r+b") as f:
        content, places, at = f.read(), 0, -1
        while (at := content.find(text, at + 1)) >= 0:
            f.seek(at)
            f.write(bytes([text[0] ^ 4]))
            places += 1
    return places


class Healing(harness.EnsembleTest):
    processes = True

    def setUp(self):
        self.ensemble.wait_for_all()
        self.writer = self.client()
        self.home = self.place(self.writer)
        self.values = {}

    def database(self, node):
        return os.path.join(self.ensemble.path(node, "data"), "log", "data.mdb")

    def has_written_down(self, node, value):
        with open(self.database(node), "rb") as f:
            return value in f.read()

    def write(self, name):
        value = ("%s of %s" % (name, self.home)).encode()
        self.writer.create(self.home + "/" + name, value)
        self.values[name] = value
        # From the journal it goes to the database when the node is idle.
        for node in self.ensemble.nodes:
            wait_until(lambda n=node: self.has_written_down(n, value), "node %d has written it down" % node)

    def kill_all_after_commit(self):
        """LMDB's pages are in the file before their commit, and until then the journal's copy counts. The pages of a later
        write show that the commit before it is done."""
        self.write("later")
        for node in self.ensemble.nodes:
            self.ensemble.kill(node)

    def check_values(self, node):
        reader = self.client(node)
        reader.sync(self.home)
        for name, value in self.values.items():
            self.assertEqual(reader.get(self.home + "/" + name)[0], value)

    def test_a_node_whose_database_is_damaged_takes_that_of_the_others(self):
        self.write("before")
        node = self.ensemble.followers()[0]
        self.ensemble.kill(node)
        with open(self.database(node), "r+b") as f:
            f.write(bytes(8192))
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.check_values(node)
        self.ensemble.server_log(node).wait_for("has set its log and checkpoint aside")
        self.assertTrue(os.path.isfile(os.path.join(self.ensemble.path(node, "data"), "damaged", "log", "data.mdb")))

    def test_a_node_with_the_log_of_another_takes_everything_anew(self):
        self.write("before")
        node, other = self.ensemble.followers()
        for one in (node, other):
            self.ensemble.kill(one)
        data = self.ensemble.path(node, "data")
        shutil.rmtree(os.path.join(data, "log"))
        shutil.copytree(os.path.join(self.ensemble.path(other, "data"), "log"), os.path.join(data, "log"))
        checked = run("check", "--data=" + data)
        for one in (node, other):
            self.ensemble.restart(one)
        self.ensemble.wait_for_all()
        self.check_values(node)
        self.assertIn("log: belongs to node %d" % other, checked.stdout)
        self.ensemble.server_log(node).wait_for(re.compile("log: belongs to node %d .* has set its log and checkpoint aside" % other))

    def leave_older_copy_with_one_that_lags(self, before_start):
        """A write is on the leader and on one follower, which is then started on a copy from before it, without the leader."""
        leader = self.ensemble.wait_for_all()
        node, lagging = self.ensemble.followers()
        data = self.ensemble.path(node, "data")
        self.ensemble.kill(node)
        shutil.copytree(data, data + ".copy")
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        writer = self.client(leader)
        self.write("known")
        known = writer.exists(self.home + "/known").czxid
        wait_until(lambda: self.reached(lagging).get(node, 0) >= known, "the third node has heard how far the second has come")
        self.ensemble.kill(lagging)
        writer.create(self.home + "/at-stake", b"acknowledged")
        self.values["at-stake"] = b"acknowledged"
        for one in (node, leader):
            self.ensemble.kill(one)
        shutil.rmtree(data)
        os.rename(data + ".copy", data)
        before_start(data, self.ensemble.path(lagging, "data"))
        log = self.ensemble.server_log(lagging).from_now()
        for one in (node, lagging):
            self.ensemble.restart(one)
        log.wait_for(re.compile(r"waiting for every voter.*\(node %d: (copied|older) data\)" % node))
        self.ensemble.restart(leader)
        self.ensemble.wait_for_all()
        self.check_values(node)
        # It has its vote again, also after its next start.
        self.assertNotIn("are a copy", self.check_stopped(node))
        self.ensemble.kill(leader)
        self.ensemble.wait_for_leader()
        self.ensemble.restart(leader)
        return node, lagging

    def check_stopped(self, node):
        self.ensemble.kill(node)
        said = self.ensemble.tool("check", "--data=" + self.ensemble.path(node, "data"))
        self.ensemble.restart(node)
        return said

    def reached(self, node):
        """What a node has heard of each voter: persistence/directory/small_files.hpp."""
        try:
            with open(os.path.join(self.ensemble.path(node, "data"), "log", "reached"), "rb") as f:
                content = f.read()
        except FileNotFoundError:
            return {}
        length = int.from_bytes(content[4:6], "little")
        return dict(struct.iter_unpack("<Bq", content[6:6 + length]))

    def test_an_older_copy_of_the_files_costs_no_acknowledged_write(self):
        if subprocess.check_output(["stat", "--format=%W", self.ensemble.directory]).strip() == b"0":
            self.skipTest("this file system does not know when files were made")

        def nobody_has_heard(data, data_of_other):
            os.remove(os.path.join(data_of_other, "log", "reached"))
            self.assertIn("These files are a copy", self.ensemble.tool("check", "--data=" + data))

        node, _ = self.leave_older_copy_with_one_that_lags(nobody_has_heard)
        self.ensemble.server_log(node).wait_for("these files are a copy")

    def test_an_older_snapshot_of_the_disk_costs_no_acknowledged_write(self):
        node, other = self.leave_older_copy_with_one_that_lags(lambda data, _: os.remove(os.path.join(data, "log", "original")))
        self.ensemble.server_log(other).wait_for("node %d runs on older data" % node)

    def test_a_node_that_its_database_has_killed_heals_at_its_next_start(self):
        self.write("before")
        node = self.ensemble.followers()[0]
        self.ensemble.kill(node)
        with open(self.database(node), "r+b") as f:
            size = f.seek(0, os.SEEK_END)
            f.seek(2 * PAGE)  # LMDB checks no more than the first two
            f.write(FATAL_PAGE * (size // PAGE - 2))
        checked = run("check", "--data=" + self.ensemble.path(node, "data"))
        started = run("node", "--config-file=" + self.ensemble.path(node, "node.conf"))
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.check_values(node)
        self.assertIn("LMDB cannot read it", checked.stdout)
        self.assertEqual(started.returncode, -signal.SIGABRT)

    def test_a_running_node_that_meets_damage_gets_the_record_from_the_others(self):
        self.write("hit")
        node = self.ensemble.followers()[0]
        pid = self.ensemble.pid(node)
        self.assertGreater(flip(self.database(node), self.values["hit"]), 0)
        self.ensemble.server_log(node).wait_for("the transaction log is repaired")
        self.ensemble.wait_for_all()
        self.assertEqual(self.ensemble.pid(node), pid)
        self.check_values(node)

    def test_nodes_with_different_damage_mend_each_other(self):
        for node in self.ensemble.nodes:
            self.write("for-%d" % node)
        self.kill_all_after_commit()
        logs = {node: self.ensemble.server_log(node).from_now() for node in self.ensemble.nodes}
        for node in self.ensemble.nodes:
            self.assertGreater(flip(self.database(node), self.values["for-%d" % node]), 0)
        for node in self.ensemble.nodes:
            self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        for node in self.ensemble.nodes:
            logs[node].wait_for("the transaction log is repaired")
            self.check_values(node)

    def test_what_is_left_of_two_damaged_nodes_begins_a_new_ensemble(self):
        for node in (1, 2):
            self.write("for-%d" % node)
        self.kill_all_after_commit()
        copies = []
        for node in (1, 2):
            copies.append(os.path.join(self.ensemble.directory, "copy-%d" % node))
            shutil.copytree(self.ensemble.path(node, "data"), copies[-1])
            self.assertGreater(flip(os.path.join(copies[-1], "log", "data.mdb"), self.values["for-%d" % node]), 0)
        for node in self.ensemble.nodes:
            self.ensemble.restart(node)
        named = ["--data=" + copy for copy in copies]
        self.assertIn("Nothing was changed", self.ensemble.tool("recover", *named))
        new = os.path.join(self.ensemble.directory, "new")
        made = self.ensemble.tool("recover", *named, "--into=" + new)
        self.assertIn("1 corrupt record", made)
        self.assertNotIn("lost:", made)
        tree = self.ensemble.tool("tree", "--data=" + new)
        for name in self.values:
            self.assertIn(name, tree)


if __name__ == "__main__":
    unittest.main()
