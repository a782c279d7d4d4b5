"""Configuration files that are out of date, or ahead of the ensemble, neither split it nor lose a write."""

import os
import pathlib
import shutil
import subprocess

import harness
from changing import ChangingTest, never
from status_reads import wait_for_finding


class NodesThatWereNotAdded(ChangingTest):
    def check_that_they_do_not_vote(self, newcomers, absent):
        e = self.ensemble
        present = [node for node in (1, 2, 3, *newcomers) if node not in absent]
        harness.wait_until(lambda: not e.modes(*present), "without a quorum of members nobody serves")
        never(lambda: e.modes(*present), "nodes serve without a quorum of members")
        e.start(*absent)
        e.wait_for_service(1, 2, 3, *newcomers)
        self.assertIn(e.leader(), (1, 2, 3))
        self.create(newcomers[0], "/through-newcomer")
        self.create(absent[0], "/through-member")
        self.check_one_tree((1, 2, 3, *newcomers), "/before", "/through-newcomer", "/through-member")
        self.assertEqual(e.ids(), [1, 2, 3])

    def begin_with_newcomers(self, newcomers, listed):
        e = self.begin(3)
        self.create(1, "/before")
        for node in newcomers:
            e.make(node, listed)
        return e

    def test_two_newcomers_that_list_five_make_no_quorum_with_one_member(self):
        e = self.begin_with_newcomers((4, 5), listed=(1, 2, 3, 4, 5))
        e.start(4, 5)
        self.check_one_tree((1, 2, 3, 4, 5), "/before")
        e.stop(1, 2)
        self.check_that_they_do_not_vote((4, 5), absent=(1, 2))

    def test_nor_do_they_after_a_restart_of_their_own(self):
        e = self.begin_with_newcomers((4, 5), listed=(1, 2, 3, 4, 5))
        e.start(4, 5)
        self.check_one_tree((1, 2, 3, 4, 5), "/before")
        e.stop(3, 1, 2, 4, 5)  # node 3 first, so that a newcomer has the longest history
        e.start(5, 4, 3)
        self.check_that_they_do_not_vote((4, 5), absent=(1, 2))

    def test_a_replacement_that_lists_itself_for_the_old_node_makes_no_quorum_with_one_member(self):
        e = self.begin_with_newcomers((4,), listed=(1, 2, 4))
        e.tool("transfer-leader", "--node=1", "--dir=" + e.directory)  # a node that the newcomer knows of
        e.start(4)
        self.check_one_tree((1, 2, 3, 4), "/before")
        e.stop(2, 3)
        self.check_that_they_do_not_vote((4,), absent=(2, 3))


class WipedNodes(ChangingTest):
    def grow_from_one(self):
        """Node 1's file lists only node 1."""
        e = self.begin(1)
        e.stop(1)
        e.configure(1, {"peer-address": '"%s"' % e.peer_address(1)})  # with it, earlier releases get this far too
        e.start(1)
        e.add(2)
        e.add(3)
        self.create(1, "/before")
        self.check_one_tree((1, 2, 3), "/before")
        return e

    def check_that_it_joins(self, node):
        e = self.ensemble
        e.stop(node)
        e.wipe(node)
        e.start(node)
        self.assertIn(harness.wait_until(lambda: e.mode(node), "node %d serves" % node), ("follower", "leader"))
        self.create(node, "/after")
        self.check_one_tree(e.ids(), "/before", "/after")

    def test_the_first_node_whose_file_lists_only_itself_joins_the_others(self):
        self.grow_from_one()
        self.check_that_it_joins(1)

    def test_so_does_one_with_the_largest_id_which_the_others_would_not_call_first(self):
        e = self.grow_from_one()
        e.list_in_file(3, {3: e.peer_port(3)})
        self.check_that_it_joins(3)

    def test_the_others_keep_their_data_when_it_starts_before_them(self):
        e = self.grow_from_one()
        e.stop(1, 2, 3)
        e.wipe(1)
        e.start(1, 2, 3)
        e.wait_for_service(2, 3)
        harness.wait_until(lambda: e.mode(1) in ("follower", "leader"), "node 1 is a member again")
        self.check_one_tree((1, 2, 3), "/before")

    def test_the_others_keep_their_data_when_it_has_begun_an_ensemble_of_its_own(self):
        e = self.grow_from_one()
        e.stop(1, 2, 3)
        e.wipe(1)
        e.start(1)
        self.create(1, *("/of-the-second-ensemble-%d" % i for i in range(30)))  # more than the first one has
        e.start(2, 3)
        e.wait_for_service(2, 3)
        # Clients have written to both trees, so only the operator can choose.
        wait_for_finding("--config-file=" + e.path(2, "node.conf"), "history-forked", "has served alone", node=1)
        e.stop(1)
        e.list_in_file(1, {node: e.peer_port(node) for node in (1, 2, 3)})
        pathlib.Path(e.data(1), "resync").touch()
        e.start(1)
        harness.wait_until(lambda: e.mode(1) in ("follower", "leader"), "node 1 is a member again")
        self.assertNotIn("/of-the-second-ensemble-0", self.check_one_tree((1, 2, 3), "/before"))

    def test_without_auto_bootstrap_it_waits_for_the_others(self):
        e = self.grow_from_one()
        e.stop(1, 2, 3)
        e.wipe(1)
        e.configure(1, {"auto-bootstrap": "false"})
        e.start(1)
        never(lambda: e.modes(1), "the wiped node serves")
        e.start(2, 3)
        self.check_one_tree((1, 2, 3), "/before")

    def test_a_node_rejoins_under_a_leader_that_its_file_does_not_list(self):
        e = self.begin(3)
        self.create(1, "/before")
        e.add(4)
        e.tool("transfer-leader", "--node=4", "--dir=" + e.directory)
        self.check_that_it_joins(1)
        self.assertEqual(e.leader(), 4)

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


class TwoEnsemblesOfOneName(ChangingTest):
    def test_a_node_with_the_data_of_the_other_one_is_never_linked(self):
        twins = {"ensemble": '"twin"'}
        other = self.begin(3, twins)
        self.create(3, *("/of-the-other-%d" % i for i in range(30)))
        other.down()
        e = self.begin(3, twins)
        self.create(1, "/ours")
        e.stop(3)
        os.rename(e.path(3, "data"), e.path(3, "our-data"))
        os.rename(other.path(3, "data"), e.path(3, "data"))
        e.server_log(1, 2).flushed()
        log = e.server_log(1, 2).from_now()
        e.start(3)
        never(lambda: e.modes(3), "the foreign node takes part")
        e.stop(2)
        harness.wait_until(lambda: not e.mode(1), "node 1 has lost its quorum")
        never(lambda: e.modes(1, 3), "the foreign node makes a quorum")
        self.assertNotRegex(log.flushed(), "connection with node 3.* is up")
        e.start(2)
        self.assertNotIn("/of-the-other-0", self.check_one_tree((1, 2), "/ours"))

        e.stop(3)
        os.rename(e.path(3, "data"), other.path(3, "data"))
        self.ensemble = other
        other.start(3, 2)
        self.assertNotIn("/ours", self.check_one_tree((2, 3), "/of-the-other-29"))


if __name__ == "__main__":
    harness.main()
