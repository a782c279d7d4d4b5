"""An ensemble changes while it serves: three nodes become five, move, and are three again, under constant writes, its leaders
included, by `troupe member` and by a ZooKeeper client's reconfig."""

import concurrent.futures
import re
import shutil
import subprocess
import unittest

import harness
from changing import PASSWORD, Changing
from kazoo.exceptions import BadArgumentsError, BadVersionError, NewConfigNoQuorumError, NoAuthError
from workload import Workload


@harness.needs_processes
class Members(unittest.TestCase):
    def setUp(self):
        self.ensemble = Changing(3)
        self.failed = True
        self.addCleanup(lambda: self.ensemble.close(self.failed))

    client = harness.EnsembleTest.client
    place = harness.EnsembleTest.place

    def ids(self):
        said = self.ensemble.member("list")
        return sorted(int(line.split()[0]) for line in said.strip().splitlines())

    def wait_for_leader_among(self, nodes):
        return harness.wait_until(lambda: next((n for n in nodes if self.ensemble.mode(n) == "leader"), 0), "one of them leads")

    def add_by_tool(self, node):
        e = self.ensemble
        e.make(node, self.ids())
        e.restart(node)
        e.member("add", str(node), "127.0.0.1:%d" % e.peer_port(node))
        harness.wait_until(lambda: e.mode(node) in ("follower", "leader"), "node %d has a vote" % node)

    def test_three_become_five_and_others_and_three_again_under_writes(self):
        e = self.ensemble
        client = self.client()
        with Workload(e, client, self.place(client)) as work:
            work.wait_for_progress()
            for node in (4, 5):
                self.add_by_tool(node)
                work.wait_for_progress()
            self.assertEqual(self.ids(), [1, 2, 3, 4, 5])

            gone = []
            for leader in (3, 2):  # leaders go, and nobody notices
                e.tool("transfer-leader", "--node=%d" % leader, "--dir=" + e.directory)
                self.assertEqual(e.mode(leader), "leader")
                e.member("remove", str(leader))
                gone.append(leader)
                self.wait_for_leader_among(set(e.nodes) - set(gone))
                work.wait_for_progress()
                e.stop(leader)
                work.wait_for_progress()
            left = self.ids()
            self.assertEqual(left, sorted(set(e.nodes) - set(gone)))

            # Another address for one of them, as if it went to another machine.
            mover = left[0]
            new_port = harness.free_ports(1)
            e.stop(mover)
            e.member("address", str(mover), "127.0.0.1:%d" % new_port)
            e.configure(mover, {"peer-address": "\"127.0.0.1:%d\"" % new_port})
            e.restart(mover)
            harness.wait_until(lambda: e.mode(mover), "node %d serves at its new address" % mover)
            work.wait_for_progress()

            # The two that are gone come back without their data, and two others go, by a client of ZooKeeper's.
            zk = self.client(node=left[1])
            for node in gone:
                e.make(node, left)
                e.restart(node)
                harness.wait_until(lambda: e.mode(node), "node %d follows" % node)
            with self.assertRaises(NoAuthError):
                zk.reconfig(joining=None, leaving=str(mover), new_members=None)
            zk.add_auth("digest", PASSWORD)
            lines = ",".join("server.%d=127.0.0.1:%d:%d:participant;%d" %
                             (n, e.peer_port(n), e.peer_port(n), e.base_port + n - 1) for n in gone)
            text = zk.reconfig(joining=lines, leaving=None, new_members=None)[0].decode()
            self.assertEqual(len(re.findall(r"(?m)^server\.\d+=.*:participant", text)), 5, text)
            self.assertEqual(text.count(";"), len(gone), "only the client addresses of the request are published")
            work.wait_for_progress()
            version = int(re.search(r"(?m)^version=([0-9a-f]+)$", text).group(1), 16)
            with self.assertRaises(BadVersionError):
                zk.reconfig(joining=None, leaving=str(mover), new_members=None, from_config=version - 1)
            with self.assertRaises(BadArgumentsError):
                zk.reconfig(joining=None, leaving="77", new_members=None)
            with self.assertRaises(NewConfigNoQuorumError):
                zk.reconfig(joining="server.9=127.0.0.1:1:1:participant;1", leaving=None, new_members=None)
            seen = []
            zk.get("/zookeeper/config", watch=seen.append)
            zk.reconfig(joining=None, leaving="%d,%d" % (mover, left[2]), new_members=None, from_config=version)
            harness.wait_until(lambda: seen, "whoever watches the configuration is told")
            self.assertEqual(self.ids(), sorted([*gone, left[1]]))
            work.wait_for_progress()
            for node in (mover, left[2]):
                e.stop(node)
            work.wait_for_progress()
        work.report("three nodes became five, others and three again")
        work.check_writers()

        # All start again with what they know, whatever their files say.
        for node in self.ids():
            e.stop(node)
        stay = sorted([*gone, left[1]])
        for node in stay:
            e.restart(node)
        self.wait_for_leader_among(stay)
        harness.wait_until(lambda: all(e.mode(n) for n in stay), "all serve")
        trees = [harness.tree_through(self.client(node=n)) for n in stay]
        self.assertTrue(trees[0] == trees[1] == trees[2])
        work.check(trees[0])
        self.failed = False

    def test_leaders_hand_over(self):
        e = self.ensemble
        client = self.client()
        with Workload(e, client, self.place(client)) as work:
            work.wait_for_progress()
            for node in (1, 2, 3):
                e.tool("transfer-leader", "--node=%d" % node, "--dir=" + e.directory)
                self.assertEqual(e.mode(node), "leader")
                work.wait_for_progress()
            e.stop(3)
            self.wait_for_leader_among((1, 2))
            work.wait_for_progress()
            e.restart(3)
            harness.wait_until(lambda: e.mode(3), "node 3 is back")
        work.report("the lead went round")
        work.check_writers()
        self.failed = False

    def test_a_transfer_waits_for_the_voters_and_names_those_that_are_missing(self):
        e = self.ensemble
        for node in (1, 2, 3):
            self.assertEqual(e.tool("transfer-leader", "--node=%d" % node, "--dir=" + e.directory), "node %d leads\n" % node)
            self.assertEqual(e.modes(1, 2, 3), {1: "follower", 2: "follower", 3: "follower", node: "leader"})
        e.stop(2)
        code, output, errors = harness.run("transfer-leader", "--node=1", "--dir=" + e.directory)
        self.assertEqual((code, output), (0, "node 1 leads\n"), errors)
        self.assertIn("these voters are down or not in sync: node 2.", errors)
        self.failed = False

    def test_what_is_refused(self):
        e = self.ensemble
        harness.wait_until(lambda: all(e.mode(n) for n in (1, 2, 3)), "all serve")
        said = e.member("list")
        for words, why in ((("add", "1", "127.0.0.1:1"), "is already a member"), (("remove", "7"), "not a member"),
                           (("add", "4", "nowhere"), "is not a valid address"), (("promote", "1"), "is already a voter"),
                           (("add", "4", "127.0.0.1:%d" % e.peer_port(2)), "two nodes have the address"),
                           (("add", "4", "127.0.0.1:%d" % e.peer_port(4), "--wait=1"), "nothing was changed"),
                           (("add", "4", "127.0.0.1:%d" % e.peer_port(4), "--group=1"), "has no groups")):
            self.assertIn(why, e.member(*words, check=False), words)
        e.stop(3)
        self.wait_for_leader_among((1, 2))
        self.assertIn("nothing was changed", e.member("remove", "2", "--wait=0", check=False))
        self.assertEqual(e.member("list"), said)

        # As after a transfer of leadership, a voter is in sync only after the first attempt.
        with concurrent.futures.ThreadPoolExecutor() as pool:
            log = e.server_log(1, 2)
            refusals = log.flushed().count("do not form a quorum")
            removal = pool.submit(e.member, "remove", "2", "--wait=120")
            log.wait_until(lambda text: text.count("do not form a quorum") > refusals, "the leader has refused the removal")
            e.restart(3)
            removal.result()
        self.assertEqual(self.ids(), [1, 3])
        self.failed = False

    def test_members_in_groups_come_and_go(self):
        e = self.ensemble
        e.make(4, (1, 2, 3))
        harness.wait_until(lambda: all(e.mode(n) for n in (1, 2, 3)), "all serve")
        e.restart(4)
        zk = self.client(node=1)
        zk.add_auth("digest", PASSWORD)
        lines = ["%d=127.0.0.1:%d:1" % (n, e.peer_port(n)) for n in (1, 2, 3)] + ["group.%d=%d" % (n, n) for n in (1, 2, 3)]
        zk.reconfig(joining=None, leaving=None, new_members=",".join(lines))
        address = "127.0.0.1:%d" % e.peer_port(4)
        self.assertIn("--group=N", e.member("add", "4", address, check=False))
        e.member("add", "4", address, "--observer")
        self.assertIn("node 4 has no vote", e.tool("transfer-leader", "--node=4", "--dir=" + e.directory, check=False))
        self.assertRegex(e.member("promote", "4", "--group=3", "--weight=2"), r"(?m)^4  voter .* weight: 2  group: 3$")
        e.member("remove", "3")
        self.assertEqual(self.ids(), [1, 2, 4])
        harness.wait_until(lambda: "server.4=" in harness.four_letter_word(e.address(1), "conf"), "conf shows the members of now")
        self.failed = False

    def test_two_of_three_new_machines_are_enough(self):
        e = self.ensemble
        e.down()
        for node in (1, 2, 3):  # machines that were never started
            shutil.rmtree(e.path(node, "data"))
        for node in (1, 2):
            with open(e.path(node, "log"), "ab") as log:
                subprocess.Popen([harness.EXECUTABLE, "node", "--new", "--config-file=" + e.path(node, "node.conf")],
                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.wait_for_leader_among((1, 2))
        client = self.client()
        client.create("/early", b"")
        e.restart(3)
        harness.wait_until(lambda: e.mode(3), "the third comes later")
        self.assertTrue(self.client(node=3).exists("/early"))
        self.failed = False


if __name__ == "__main__":
    harness.main()
