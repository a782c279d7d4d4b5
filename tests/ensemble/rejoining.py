"""A node with the data of another ensemble, or with none, ends up in the quorum that serves, and no advice harms that quorum."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import harness
from changing import ChangingTest
from status_reads import wait_for_finding


class Rejoining(ChangingTest):
    def file(self, node):
        return "--config-file=" + self.ensemble.path(node, "node.conf")

    def begin_with_backups(self):
        self.repository = self.scratch()
        e = self.begin(3, {"backup": '{to = "%s", archive-every = 200ms}' % self.repository})
        self.create(1, "/kept")
        self.wait_until_archived("/kept")
        return e

    def wait_until_archived(self, path):
        self.ensemble.wait_for(lambda: path in harness.run("tree", f"--repository={self.repository}")[1], path + " is archived")

    def restore_into(self, directory, *flags):
        self.ensemble.tool("restore", f"--repository={self.repository}", f"--into={directory}", *flags)

    def restore_node_3_by_itself(self):
        e = self.begin_with_backups()
        e.stop(3)
        e.wipe(3)
        self.restore_into(e.data(3))
        self.create(1, "/later")
        e.start(3)
        return e

    def resync(self, node):
        """For a stopped node."""
        pathlib.Path(self.ensemble.data(node), "resync").touch()
        self.ensemble.start(node)

    def test_status_sends_a_node_that_was_restored_by_itself_back_to_the_quorum(self):
        e = self.restore_node_3_by_itself()
        # Each node learns the cause when it next dials node 3. `--dir` shows the view of the leader, which may be node 1 or node 2.
        for node in 1, 2:
            wait_for_finding(self.file(node), "node-down", "ensemble id mismatch")
        wait_for_finding(self.file(3), "no-quorum", "node 1 belongs to")
        outvoted = wait_for_finding(self.file(3), "no-quorum", "node 2 belongs to")
        _, keep_own_data, repeat_restore = outvoted["remedies"]
        self.assertRegex(keep_own_data["text"], "^If the data of nodes 1 and 2 was lost")
        self.assertIn("repeat the restore on one of its voters", repeat_restore["text"])
        for place in self.file(1), self.file(3), "--dir=" + e.directory:
            findings = json.loads(harness.run("status", place, "--json")[1])["findings"]
            self.assertNotIn("resync", " ".join(one["summary"] for one in findings))
            commands = [remedy["command"] or "" for one in findings for remedy in one["remedies"]]
            self.assertIn(f"{e.data(3)}/resync", commands[0])
            if place == self.file(3):  # Only node 3 cannot see which data the quorum has.
                commands.remove(keep_own_data["command"])
            self.assertTrue(all(f"{e.data(3)}/resync" in command for command in commands if "resync" in command), commands)

    def test_resync_brings_back_a_node_that_was_restored_by_itself(self):
        e = self.restore_node_3_by_itself()
        e.stop(3)
        self.resync(3)
        self.check_one_tree((1, 2, 3), "/kept", "/later")
        self.assertIn("/kept", e.tool("tree", f"--data={e.data(3)}/damaged"))

    def test_resync_brings_back_a_node_that_has_missed_a_second_restore(self):
        e = self.begin_with_backups()
        e.tool("restore", self.file(1), "--replace", "--yes")
        self.check_one_tree((1, 2, 3), "/kept")
        e.stop(3)
        e.tool("restore", self.file(1), "--replace", "--yes", "--timeline=original")
        self.create(1, "/later")
        self.resync(3)
        self.check_one_tree((1, 2, 3), "/kept", "/later")

    def test_nodes_that_resync_wait_for_data_and_take_that_of_a_restored_node(self):
        e = self.begin_with_backups()
        e.stop(1, 2, 3)
        for node in 1, 2, 3:
            self.resync(node)
        wait_for_finding(self.file(1), "no-quorum", "no voter has data")
        e.stop(1, 2)
        e.wipe(1)
        self.restore_into(e.data(1))
        e.start(1, 2)
        self.check_one_tree((1, 2, 3), "/kept")

    def test_status_leads_nodes_that_were_restored_one_by_one_into_one_ensemble(self):
        e = self.begin_with_backups()
        e.stop(1, 2, 3)
        for node in 1, 2, 3:
            e.wipe(node)
            self.restore_into(e.data(node))
        e.start(1, 2)
        self.assertIn("Start node 3", wait_for_finding(self.file(1), "no-quorum", "node 2 belongs to")["remedies"][0]["text"])
        e.start(3)
        self.assertIn("choose the data to keep", wait_for_finding(self.file(1), "no-quorum", "node 3 belongs to")["remedies"][0]["text"])
        e.stop(2, 3)
        self.resync(2)
        self.resync(3)
        self.check_one_tree((1, 2, 3), "/kept")

    def test_an_empty_node_does_not_join_a_drill_that_calls_it(self):
        e = self.begin_with_backups()
        e.stop(1, 2, 3)
        e.wipe(1)
        # The drill is node 3 at another address, with the addresses of production in its file.
        e.make(4, (1, 2, 3))
        e.configure(4, {"id": 3})
        e.list_in_file(4, {1: e.peer_port(1), 2: e.peer_port(2), 3: e.peer_port(4)})
        self.restore_into(e.data(4), "--drill")
        e.start(1, 4)
        e.server_log(1).wait_for("only if that node answers at " + e.peer_address(3))
        e.start(2, 3)
        self.create(2, "/later")
        self.check_one_tree((1, 2, 3), "/kept", "/later")

    def test_after_a_start_with_new_beside_the_backups_a_remedy_restores_the_data(self):
        e = self.begin_with_backups()
        for node in 1, 2, 3:
            e.kill(node)
            e.wipe(node)
            e.mark_new(node)
        e.start(1, 2, 3)
        self.create(1, "/on-the-empty-tree")
        command = wait_for_finding(self.file(1), "backup-forked")["remedies"][1]["command"]
        programs = self.enterContext(tempfile.TemporaryDirectory())
        os.symlink(os.path.abspath(shutil.which(harness.EXECUTABLE)), os.path.join(programs, "troupe"))
        subprocess.run(command.replace("--dry-run", "--yes"), shell=True, check=True, stdout=subprocess.DEVNULL,
                       env=dict(os.environ, PATH=f"{programs}:{os.environ['PATH']}"), timeout=harness.PATIENCE_S)
        self.check_one_tree((1, 2, 3), "/kept")


if __name__ == "__main__":
    harness.main()
