"""Locks, queues and the order of a connection's writes on three nodes whose disks or memory are full."""

import struct
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import harness
import raw_client as raw
from harness import PATIENCE_S, wait_until
from kazoo.exceptions import ConnectionLoss, NodeExistsError, SystemZookeeperError

EPHEMERAL, SEQUENTIAL = 1, 2
SYSTEM_ERROR, CONNECTION_LOSS = -1, -4
ANY_VERSION = struct.pack(">i", -1)
ITEMS = 10


class FullEnsemble:
    """The session timeouts are so long that no node makes a client reconnect."""

    client = harness.EnsembleTest.client
    settings = {}

    @classmethod
    def setUpClass(cls):
        cls.ensemble = harness.Ensemble(3, {"ballast": "false", "max-session-timeout": "600s", **cls.settings})
        cls.addClassCleanup(cls.ensemble.close)
        with cls.session(cls.ensemble.wait_for_all(), limit_errors=True) as writer:
            for path in ("/queue", "/lock", "/value", "/ready", *(f"/queue/{item}" for item in range(ITEMS))):
                assert writer.request(raw.CREATE, raw.create_body(path))[0] == 0
        cls.fill()

    @classmethod
    def session(cls, node, **options):
        client = raw.RawClient(cls.ensemble.address(node), PATIENCE_S, **options)
        client.connect(timeout_ms=600_000)
        return client

    def follower(self):
        self.ensemble.wait_for_all()
        return self.ensemble.followers()[0]

    def test_1_a_consumer_drains_a_queue_on_the_session_of_refused_producers(self):
        client = self.client(self.follower(), timeout=600)
        session = client.client_id
        items, is_drained = client.get_children("/queue"), threading.Event()

        def produce():
            while not is_drained.is_set():
                with suppress(ConnectionLoss, SystemZookeeperError):
                    client.create("/queue/n-", bytes(900_000), sequence=True)

        def delete(item):
            # Whatever the other threads do, a refused write comes first.
            client.create_async("/queue/n-", bytes(900_000), sequence=True)
            with suppress(ConnectionLoss):
                return client.delete(f"/queue/{item}")

        with ThreadPoolExecutor(4) as threads:
            producers = [threads.submit(produce) for _ in range(4)]
            try:
                for item in items:
                    wait_until(lambda item=item: delete(item), "the item is deleted")
            finally:
                is_drained.set()
        for producer in producers:
            producer.result()
        self.assertEqual((client.retry(client.get_children, "/queue"), client.client_id), ([], session))

    def test_2_neither_a_delete_nor_an_ephemeral_create_follows_a_refused_write(self):
        reader = self.client(self.ensemble.wait_for_leader())
        for op, body in (raw.DELETE, raw.string("/value") + ANY_VERSION), (raw.CREATE, raw.create_body("/up", b"", EPHEMERAL)):
            with self.session(self.follower()) as writer:
                refused = writer.send_request(raw.CREATE, raw.create_body("/done", bytes(900_000)))
                later = writer.send_request(op, body)
                self.assertEqual(writer.reply(refused)[0], CONNECTION_LOSS)
                self.assertRaises(raw.Closed, writer.reply, later)
            reader.sync("/")
            self.assertEqual([path for path in ("/done", "/value", "/up") if reader.exists(path)], ["/value"])

    def test_2_a_pipelined_ready_does_not_appear_over_a_refused_value(self):
        with self.session(self.follower()) as writer:
            xids = [writer.send_request(raw.DELETE, raw.string("/ready") + ANY_VERSION),
                    writer.send_request(raw.SET_DATA, raw.string("/value") + raw.string(bytes(900_000)) + ANY_VERSION),
                    writer.send_request(raw.SET_DATA, raw.string("/value") + raw.string(b"") + ANY_VERSION),
                    writer.send_request(raw.CREATE, raw.create_body("/ready")),
                    writer.send_request(raw.EXISTS, raw.path_and_watch("/value"))]
            self.assertEqual([writer.reply(xid)[0] for xid in xids], [0, *[CONNECTION_LOSS] * 3, 0])
        reader = self.client(self.ensemble.wait_for_leader())
        self.assertEqual((reader.exists("/ready"), reader.exists("/value").version), (None, 0))

    def test_3_a_lock_passes_on_beside_a_runaway_client_of_ephemerals(self):
        with self.session(self.follower(), limit_errors=True) as runaway:
            body = raw.create_body("/runaway-", bytes(4000), EPHEMERAL | SEQUENTIAL)
            self.assertTrue(any(runaway.request(raw.CREATE, body)[0] == SYSTEM_ERROR for _ in range(1000)))
        self.assert_lock_passes_on()

    def test_4_a_lock_passes_on_under_a_new_leader(self):
        leader = self.ensemble.wait_for_all()
        self.ensemble.kill(leader)
        self.ensemble.restart(leader)
        self.assert_lock_passes_on()

    def assert_lock_passes_on(self):
        clients = [self.client(self.follower(), timeout=600) for _ in range(2)]
        self.assertRaises(NodeExistsError, clients[0].create_async("/lock").get, timeout=PATIENCE_S)
        first, second = (client.create_async("/lock/n-", ephemeral=True, sequence=True).get(timeout=PATIENCE_S) for client in clients)
        self.assertLess(first, second)
        clients[0].stop()
        clients[1].sync("/lock")
        self.assertEqual(["/lock/" + name for name in clients[1].get_children("/lock")], [second])


class FullDisks(FullEnsemble, unittest.TestCase):
    @classmethod
    def fill(cls):
        cls.ensemble.down()
        for node in cls.ensemble.nodes:
            cls.ensemble.configure(node, {"min-free-space": '"1000TiB"'})
            cls.ensemble.restart(node)


class FullMemory(FullEnsemble, unittest.TestCase):
    """The memory is lowered after the tree is written, so that the tree is a little above its limit and no write fits."""

    @classmethod
    def fill(cls):
        with cls.session(cls.ensemble.wait_for_all(), limit_errors=True) as filler:
            for _ in range(44):
                assert filler.request(raw.CREATE, raw.create_body("/filler-", bytes(1_000_000), SEQUENTIAL))[0] == 0
        cls.ensemble.down()
        for node in cls.ensemble.nodes:
            cls.ensemble.configure(node, {"memory": '"64MiB"'})
            cls.ensemble.restart(node)
        wait_until(lambda: cls.ensemble.fresh_metrics(cls.ensemble.wait_for_all())["memory_state"] == 2, "the memory is full")


if __name__ == "__main__":
    harness.main()
