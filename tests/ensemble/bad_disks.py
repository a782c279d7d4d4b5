"""A slow or nearly full disk on a minority of the nodes costs the clients nothing. Run as: bad_disks.py FAULT_SHIM"""

import os
import sys
import threading
import unittest

import harness
import raw_client as raw
from harness import PATIENCE_S, wait_until
from kazoo.exceptions import ConnectionLoss, SystemZookeeperError
from workload import check_trees_are_equal

sys.path.append(str(harness.SOURCE / "tests/chaos"))
import disk  # noqa: E402

FOREVER_MS = 3_600_000
WRITES = 30


class Disks(unittest.TestCase):
    """Each test has three nodes of its own, whose transaction logs are behind the fault shim."""

    shim = ""
    client = harness.EnsembleTest.client

    def start(self, settings):
        self.ensemble = harness.Ensemble(3, {"ballast": "false", **settings})
        self.addCleanup(self.ensemble.close)
        self.ensemble.down()
        self.disks = {node: disk.Control(self.ensemble.path(node, "faults")) for node in self.ensemble.nodes}
        for node in self.ensemble.nodes:
            self.addCleanup(self.disks[node].close)
            self.addCleanup(self.disks[node].disarm)
            self.start_node(node)
        self.leader = self.ensemble.wait_for_all()
        self.followers = self.ensemble.followers()

    def start_node(self, node):
        environment = dict(os.environ, LD_PRELOAD=self.shim, CHAOS_DISK_CONTROL=self.disks[node].path,
                           CHAOS_DISK_DIRECTORY=os.path.realpath(os.path.join(self.ensemble.data(node), "log")))
        with open(self.ensemble.path(node, "log"), "ab") as log:
            threading.Thread(target=self.ensemble.spawn(node, log, environment=environment).wait, daemon=True).start()

    def create(self, client, data=b""):
        """The zxid of a new znode."""
        return client.create_async("/n-", data, sequence=True, include_data=True).get(timeout=PATIENCE_S)[1].czxid

    def is_refused(self, node):
        """The shell gets an error where the write of an application would wait."""
        code, _, errors = harness.run("cli", "-server", self.ensemble.host(node), "create", "-s", "/n-")
        self.assertTrue(code == 0 or "lacks disk space or memory" in errors, errors)
        return code != 0

    def hold_syncs(self, node, client):
        """Returns once a sync of that node is stuck."""
        self.disks[node].arm(disk.SLOW_SYNCS, 0, FOREVER_MS)
        client.create_async("/held")
        wait_until(lambda: self.disks[node].fired, "node %d waits for its disk" % node)

    def wait_for_other_leader(self):
        return wait_until(lambda: next((n for n in self.followers if self.ensemble.mode(n) == "leader"), 0),
                          "another node leads")

    def test_writes_do_not_wait_for_the_leaders_disk_and_survive_its_crash(self):
        self.start({"sync-timeout": "600s", "snapshot-distance": "5"})
        clients = [self.client(node, timeout=40) for node in (self.leader, self.followers[0])]
        before = self.create(clients[0])
        wait_until(lambda: len({self.ensemble.fresh_metrics(node)["log_records"] for node in (self.leader, self.followers[0])}) == 1,
                   "the leader has written its log")
        self.hold_syncs(self.leader, clients[0])

        zxids = [self.create(clients[i % 2]) for i in range(WRITES)]
        self.assertEqual(self.disks[self.leader].fired, 1, "the leader's first sync has not returned")
        self.assertEqual(zxids[-1], before + 1 + WRITES, "the same leader has committed all")
        self.ensemble.wait_for_metric(self.followers[0], "checkpoint_zxid", above=zxids[0])
        self.assertLessEqual(self.ensemble.fresh_metrics(self.leader)["checkpoint_zxid"], before, "no checkpoint is ahead of the log")

        self.ensemble.kill(self.leader)
        self.disks[self.leader].disarm()
        self.start_node(self.leader)
        self.ensemble.wait_for_all()
        self.assertEqual(len([path for path in check_trees_are_equal(self) if path.startswith("/n-")]), 1 + WRITES)
        self.assertFalse(os.path.exists(os.path.join(self.ensemble.data(self.leader), "damaged")))

    def test_the_clients_of_a_follower_do_not_wait_for_its_disk(self):
        self.start({"sync-timeout": "600s"})
        slow = self.followers[0]
        client = self.client(slow, timeout=40)
        self.hold_syncs(slow, client)
        for _ in range(WRITES):
            self.create(client)
        self.assertEqual(self.disks[slow].fired, 1, "the follower's first sync has not returned")

    def test_a_follower_leaves_when_its_disk_is_too_far_behind(self):
        self.start({"sync-timeout": "600s", "memory": '"256MiB"'})  # it keeps 32 MiB for its disk
        slow = self.followers[0]
        client = self.client(self.leader, timeout=40)
        self.hold_syncs(slow, client)
        for _ in range(40):
            client.set("/held", bytes(1_000_000))
        self.ensemble.server_log().wait_for("MiB behind the ensemble")
        self.create(client)
        self.disks[slow].disarm()
        self.assertEqual(self.ensemble.wait_for_all(), self.leader)

    def test_a_leader_whose_disk_stays_slow_transfers_leadership_once(self):
        self.start({})
        client = self.client(self.followers[0], timeout=40)
        self.disks[self.leader].arm(disk.SLOW_SYNCS, 0, 2000)
        epoch = self.create(client) >> 32
        wait_until(lambda: self.create(client) >> 32 > epoch, "another epoch")
        successor = self.wait_for_other_leader()
        wait_until(lambda: self.create(client) and self.ensemble.mode(self.leader) == "follower", "the slow node follows")
        self.ensemble.wait_for_metric(self.leader, "disk_speed_state", equal=2)
        self.assertEqual(self.ensemble.leader(), successor)
        self.ensemble.server_log().assert_count("warning transferring leadership", 1)

    def test_a_leader_whose_disk_is_nearly_full_refuses_nothing_and_transfers_leadership(self):
        self.start({})
        client = self.client(self.followers[0], timeout=40)
        self.disks[self.leader].arm(disk.LOW_SPACE, 0)
        epoch = self.create(client) >> 32
        wait_until(lambda: self.create(client) >> 32 > epoch, "another epoch")
        self.ensemble.server_log().assert_lacks("refusing writes that need space")
        self.assertEqual(self.ensemble.wait_for_all(), self.wait_for_other_leader())
        self.ensemble.wait_for_metric(self.leader, "disk_space_state", equal=2)
        self.ensemble.server_log().assert_count("warning transferring leadership", 1)

    def test_writes_are_refused_while_the_voters_with_space_are_no_quorum(self):
        self.start({})
        client = self.client(self.leader, timeout=20)
        states = []
        client.add_listener(states.append)
        for node in self.followers:
            self.disks[node].arm(disk.LOW_SPACE, 0)
        wait_until(lambda: self.is_refused(self.leader), "writes are refused")
        waiting = client.create_async("/waiting")
        self.ensemble.server_log(self.leader).wait_for("the ensemble's disks are nearly full; see")
        self.ensemble.server_log().assert_count("nearly full disks of nodes %d %d;" % tuple(self.followers), 1)
        said = self.ensemble.tool("limit", "set", "/n", "--requests=1", "--dir=" + self.ensemble.directory, check=False)
        self.assertIn("the disks of a quorum are nearly full", said)
        self.assertFalse(waiting.ready())
        self.disks[self.followers[0]].disarm()
        self.assertEqual((waiting.get(timeout=PATIENCE_S), states), ("/waiting", []))
        self.assertEqual(self.ensemble.leader(), self.leader)

    def test_a_ping_that_overtakes_a_refused_write_is_counted_as_a_ping(self):
        self.ensemble = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(self.ensemble.close)
        self.stop_and_make_nearly_full([1])
        self.ensemble.tool("up", "--dir=" + self.ensemble.directory)
        with raw.RawClient(self.ensemble.address(1)) as client:
            client.connect(timeout_ms=40_000)
            client.send_request(raw.CREATE, raw.create_body("/waiting"))
            client.request(raw.PING, xid=raw.PING_XID)
            self.assertIn("sid=%#x,lop=PING" % client.session, harness.four_letter_word(self.ensemble.address(1), "cons"))

    def client_of_full_node(self, settings):
        """The node has the znodes /queue/0 to /queue/4."""
        self.ensemble = harness.Ensemble(1, {"ballast": "false", "max-session-timeout": "600s", **settings})
        self.addCleanup(self.ensemble.close)
        filler = self.client(1)
        for item in range(5):
            filler.create(f"/queue/{item}", makepath=True)
        filler.stop()
        self.stop_and_make_nearly_full([1])
        self.ensemble.tool("up", "--dir=" + self.ensemble.directory)
        return self.client(1, timeout=600)

    def test_a_consumer_empties_a_queue_while_the_producers_of_its_session_are_refused(self):
        client = self.client_of_full_node({})
        session = client.client_id
        refused = [client.create_async("/queue/n-", sequence=True) for _ in range(4)]
        client.get("/queue/0")
        refused.append(client.create_async("/queue/n-", sequence=True))
        for write in refused[:-1]:
            self.assertRaises(ConnectionLoss, write.get, timeout=PATIENCE_S)
        client.retry(client.delete, "/queue/0")
        self.assertRaises(ConnectionLoss, refused[-1].get, timeout=PATIENCE_S)
        # The session is blocked now, so the reserve takes its small writes.
        client.create("/queue/n-", sequence=True)
        for item in client.get_children("/queue"):
            client.delete(f"/queue/{item}")
        self.assertEqual((client.get_children("/queue"), client.client_id), ([], session))

    def test_fail_refused_writes_gives_an_application_the_error(self):
        client = self.client_of_full_node({"fail-refused-writes": "true"})
        self.assertRaises(SystemZookeeperError, client.create_async("/new").get, timeout=PATIENCE_S)
        multi = client.transaction()
        multi.create("/new")
        self.assertRaises(SystemZookeeperError, multi.commit_async().get, timeout=PATIENCE_S)

    def stop_and_make_nearly_full(self, nodes):
        self.ensemble.down()
        for node in nodes:
            self.ensemble.configure(node, {"min-free-space": '"1000TiB"'})

    def test_the_first_write_after_a_start_below_min_free_space_is_refused(self):
        for size, nearly_full in ((1, [1]), (2, [1]), (2, [2])):
            with self.subTest(size=size, nearly_full=nearly_full):
                self.ensemble = harness.Ensemble(size, {"ballast": "false"})
                self.addCleanup(self.ensemble.close)
                self.stop_and_make_nearly_full(nearly_full)
                self.ensemble.tool("up", "--dir=" + self.ensemble.directory)  # Waiting any longer would give the nodes time to measure.
                self.assertTrue(self.is_refused(1))

    def test_a_reader_of_its_own_znodes_below_keeper_is_not_taken_for_clickhouse(self):
        self.ensemble = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(self.ensemble.close)
        self.ensemble.tool("cli", "--dir=" + self.ensemble.directory, "create -p /keeper/todo/x item")
        self.stop_and_make_nearly_full([1])
        self.ensemble.up()
        client = self.client(1, timeout=40)
        client.get("/keeper/todo/x")
        created, deleted = client.create_async("/keeper/done", b"item"), client.delete_async("/keeper/todo/x")
        self.assertRaises(ConnectionLoss, created.get, timeout=PATIENCE_S)
        deleted.wait(PATIENCE_S)
        self.assertIsNotNone(self.client(1).exists("/keeper/todo/x"))

    def test_a_new_leader_accepts_writes_while_it_expects_the_voter_that_completes_a_quorum_with_space(self):
        self.start({"sync-timeout": "600s"})
        self.stop_and_make_nearly_full([1])
        for node in (1, 2):
            self.start_node(node)
        self.ensemble.wait_for_all([1, 2])
        self.ensemble.wait_for_metric(1, "disk_space_state", equal=2)
        client = self.client(2, timeout=40)
        for _ in range(WRITES):
            self.create(client)

    def test_a_new_leader_refuses_writes_if_that_voter_stays_away(self):
        self.start({})
        self.stop_and_make_nearly_full([1])
        for node in (1, 2):
            self.start_node(node)
        self.ensemble.server_log().wait_for("nearly full disks of nodes 1;")
        self.assertTrue(self.is_refused(2))


if __name__ == "__main__":
    Disks.shim = os.path.abspath(sys.argv.pop(1))
    harness.main()
