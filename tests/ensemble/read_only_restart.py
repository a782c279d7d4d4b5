"""With read-only-mode, a node that restarts without a quorum serves what it had served before, and nothing uncommitted."""

import glob
import signal

import harness
from harness import wait_until


class ReadOnlyRestart(harness.EnsembleTest):
    processes = True
    settings = {"read-only-mode": "true", "tick": "500ms", "ballast": "false"}

    def setUp(self):
        self.leader = self.ensemble.wait_for_all()
        self.followers = [node for node in self.ensemble.nodes if node != self.leader]

    def tearDown(self):
        for node in self.ensemble.nodes:
            if not self.ensemble.runs(node):
                self.ensemble.restart(node)
        wait_until(lambda: all(self.isro(node) == "rw" for node in self.ensemble.nodes), "every node has a quorum")

    def isro(self, node):
        return harness.four_letter_word(self.ensemble.address(node), "isro")

    def write_through(self, client):
        """Returns a new znode and the names of its children."""
        home = self.place(client)
        names = ["child-%03d" % number for number in range(100)]
        for name in names:
            client.create(home + "/" + name)
        return home, names

    def kill_the_rest(self):
        for node in self.ensemble.nodes:
            if self.ensemble.runs(node):
                self.ensemble.kill(node)

    def children_after_restart(self, node, path):
        self.ensemble.restart(node)
        wait_until(lambda: self.isro(node) == "ro", "node %d serves read-only clients" % node)
        reader = self.client(node, read_only=True)
        self.assertIsNotNone(reader.exists(path), "the node serves an older tree")
        return sorted(reader.get_children(path))

    def in_log_files(self, node, text):
        for name in glob.glob(self.ensemble.path(node, "data/log/*")):
            with open(name, "rb") as file:
                if text.encode() in file.read():
                    return True
        return False

    def test_a_node_serves_the_same_tree_after_a_clean_stop(self):
        node = self.followers[0]
        home, names = self.write_through(self.client(node))
        self.ensemble.signal(node, signal.SIGTERM)
        wait_until(lambda: not self.ensemble.runs(node), "the node has stopped")
        self.kill_the_rest()
        self.assertEqual(self.children_after_restart(node, home), names)

    def test_a_node_serves_the_last_acknowledged_write_after_kill_9(self):
        node = self.followers[0]
        home, names = self.write_through(self.client(node))
        self.ensemble.kill(node)
        self.kill_the_rest()
        self.assertEqual(self.children_after_restart(node, home), names)

    def test_a_write_that_only_the_leader_has_logged_is_not_served(self):
        writer = self.client(self.leader)
        home, names = self.write_through(writer)
        for node in self.followers:
            self.ensemble.pause(node)
        writer.create_async(home + "/never-committed")
        wait_until(lambda: self.in_log_files(self.leader, home + "/never-committed"), "the leader has logged the write")
        self.ensemble.kill(self.leader)
        self.kill_the_rest()
        self.assertEqual(self.children_after_restart(self.leader, home), names)


if __name__ == "__main__":
    harness.main()
