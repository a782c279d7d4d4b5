"""Configuration files that are out of date, or ahead of the ensemble, neither split it nor lose a write."""

import os
import shutil
import subprocess

import harness
from changing import ChangingTest, never


class NodesThatWereNotAdded(ChangingTest):
    def test_two_newcomers_that_list_five_make_no_quorum_with_one_member(self):
        e = self.begin(3)
        self.create(1, "/before")
        for node in 4, 5:
            e.make(node, (1, 2, 3, 4, 5))
        e.start(4, 5)
        self.check_one_tree((1, 2, 3, 4, 5), "/before")
        e.stop(1, 2)
        harness.wait_until(lambda: not e.modes(3, 4, 5), "without a quorum of members nobody serves")
        never(lambda: e.modes(3, 4, 5), "nodes serve without a quorum of members")
        e.start(1, 2)
        e.wait_for_service(1, 2, 3, 4, 5)
        self.assertIn(e.leader(), (1, 2, 3))
        self.create(4, "/through-newcomer")
        self.create(1, "/through-member")
        self.check_one_tree((1, 2, 3, 4, 5), "/before", "/through-newcomer", "/through-member")
        self.assertEqual(e.ids(), [1, 2, 3])


class WipedNodes(ChangingTest):
    def test_the_first_node_whose_file_lists_only_itself_joins_the_others(self):
        e = self.begin(1)
        e.stop(1)
        e.configure(1, {"peer-address": '"%s"' % e.peer_address(1)})  # with it, earlier releases get this far too
        e.start(1)
        e.add(2)
        e.add(3)
        self.create(1, "/before")
        self.check_one_tree((1, 2, 3), "/before")
        e.stop(1)
        e.wipe(1)
        e.start(1)
        self.assertIn(harness.wait_until(lambda: e.mode(1), "node 1 serves"), ("follower", "leader"))
        self.create(1, "/after")
        self.check_one_tree((1, 2, 3), "/before", "/after")

    def test_two_empty_disks_beside_a_lagging_node_serve_only_after_recover(self):
        e = self.begin(3)
        self.create(1, "/before")
        self.check_one_tree((1, 2, 3), "/before")
        e.stop(3)
        e.wait_for_service(1, 2)
        self.create(1, *("/acknowledged-%d" % i for i in range(200)))
        e.stop(1, 2)
        e.wipe(1)
        shutil.rmtree(e.path(2, "data"))

        # `up` gives up only after a minute.
        with subprocess.Popen([harness.EXECUTABLE, "up", "--dir=" + e.directory], stdout=subprocess.DEVNULL) as up:
            try:
                for node in (1, 2, 3):
                    harness.wait_until(lambda: harness.four_letter_word(e.address(node), "ruok"), "node %d answers" % node)
                    self.assertFalse(os.path.exists(e.path(node, "data/new")))
                never(lambda: e.modes(1, 2, 3), "nodes serve although acknowledged writes are lost")
                self.assertNotEqual(up.poll(), 0)
            finally:
                up.kill()

        e.down()
        os.rename(e.path(3, "data"), e.path(3, "survivor"))
        e.tool("recover", "--data=" + e.path(3, "survivor"), "--into=" + e.path(3, "data"))
        e.tool("up", "--dir=" + e.directory)
        self.check_one_tree((1, 2, 3), "/before")


class Recovery(ChangingTest):
    def test_directories_of_two_ensembles_are_not_recovered_together(self):
        directories = []
        for _ in range(2):
            e = self.begin(1)
            self.create(1, "/before")
            e.down()
            directories.append("--data=" + e.path(1, "data"))
        done = subprocess.run([harness.EXECUTABLE, "recover", *directories], capture_output=True, text=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("ensemble id mismatch", done.stderr)

    def test_a_node_that_joined_a_recovered_ensemble_is_not_mixed_with_the_former_one(self):
        e = self.begin(3)
        self.create(1, "/before")
        self.check_one_tree((1, 2, 3), "/before")
        e.down()
        former = e.path(3, "former")
        os.rename(e.path(3, "data"), former)
        for node in (1, 2):
            shutil.rmtree(e.path(node, "data"))
        e.tool("recover", "--data=" + former, *("--into=" + e.path(node, "data") for node in (1, 2, 3)))
        e.start(1, 2, 3)
        self.create(1, "/after")
        self.check_one_tree((1, 2, 3), "/before", "/after")
        e.stop(3)
        joined = e.path(3, "data")
        shutil.rmtree(joined)
        e.start(3)
        self.check_one_tree((1, 2, 3), "/before", "/after")
        e.down()
        code, _, errors = harness.run("recover", "--data=" + joined, "--data=" + former)
        self.assertIn("ensemble id mismatch", errors)
        self.assertNotEqual(code, 0)
        os.rename(former, e.path(3, "data/damaged"))
        code, _, errors = harness.run("recover", "--data=" + joined)
        self.assertIn("damaged is not used", errors)
        self.assertEqual(code, 0)

    def test_one_of_several_recovered_nodes_does_not_serve_alone_by_a_stale_file(self):
        e = self.begin(3)
        self.create(1, "/before")
        self.check_one_tree((1, 2, 3), "/before")
        e.down()
        survivor = e.path(3, "survivor")
        os.rename(e.path(3, "data"), survivor)
        for node in (1, 2):
            shutil.rmtree(e.path(node, "data"))
        e.tool("recover", "--data=" + survivor, *("--into=" + e.path(node, "data") for node in (1, 2, 3)))
        ports = {node: e.peer_port(node) for node in (1, 2, 3)}
        e.list_in_file(1, {1: ports[1]})
        done = subprocess.run([harness.EXECUTABLE, "node", "--config-file=" + e.path(1, "node.conf")], capture_output=True, text=True,
                              timeout=40)
        self.assertIn("correct `members`", done.stderr)
        e.list_in_file(1, ports)
        e.start(1, 2, 3)
        self.check_one_tree((1, 2, 3), "/before")


if __name__ == "__main__":
    harness.main()
