"""Events whose cost grows with the data do not stall a node. The tests assert order and counted work, never time."""

import json
import struct
from concurrent.futures import ThreadPoolExecutor

import harness
from kazoo.security import make_acl
from raw_client import (
    CLOSE, CREATE, DELETED, EXISTS, MULTI, PING, PING_XID, SET_DATA, SET_WATCHES, SET_WATCHES_XID, WATCH_EVENT_XID,
    RawClient, create_body, path_and_watch, string, strings)

GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER, SET_WATCHES2, ADD_WATCH = 103, 104, 105, 106
EPHEMERAL, RECURSIVE = 1, 1
STEP_WORK = 20_000
# One turn of the I/O thread runs a few steps, and each may exceed its budget by its last item.
TURN_WORK = 6 * STEP_WORK


def frame(xid, op, body=b""):
    return string(struct.pack(">ii", xid, op) + body)


def replay_request(since, path):
    return frame(SET_WATCHES_XID, SET_WATCHES2, struct.pack(">q", since) + strings([]) * 4 + strings([path]))


class WorkBudgets(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"max-outstanding": "100", "memory": '"512MiB"', "four-letter-words": '["*"]', "tick": "500ms",
                "max-session-timeout": "120s"}

    def connect(self, timeout_ms=120_000):
        client = RawClient(self.ensemble.address(1), timeout_s=harness.PATIENCE_S)
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=timeout_ms)
        return client

    def word(self, word):
        return harness.four_letter_word(self.ensemble.address(1), word, timeout_s=harness.PATIENCE_S)

    def create(self, client, paths, flags=0, at_once=500):
        """Returns the zxid after the last one."""
        for first in range(0, len(paths), at_once):
            body = b"".join(struct.pack(">i?i", CREATE, False, -1) + create_body(path, flags=flags)
                            for path in paths[first:first + at_once])
            error, results, zxid = client.reply(client.send_request(MULTI, body + struct.pack(">i?i", -1, True, -1)))
            self.assertEqual((error, struct.unpack(">i", results[:4])[0]), (0, CREATE))
        return zxid

    def test_built_in_types_copy_no_values_that_they_do_not_need(self):
        client = self.connect()
        paths = ["/values/%d" % i for i in range(10)]
        self.create(client, ["/values"])
        for path in paths:
            self.assertEqual(client.request(CREATE, create_body(path, bytes(1_000_000)))[0], 0)
        self.word("srst")
        for name, request, expected in (("troupe.list", {"path": "/values", "withStat": True}, b'"dataLength":1000000'),
                                        ("troupe.bulk-update", {"items": [{"path": path, "action": "check"} for path in paths]}, b'"done":true')):
            error, reply = client.request(CREATE, create_body("/zookeeper/call/" + name, json.dumps(request).encode()))
            self.assertEqual(error, 0)
            self.assertIn(expected, reply)
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], STEP_WORK)

    def test_a_ping_overtakes_pipelined_scans(self):
        client = self.connect()
        self.create(client, ["/scan"])
        self.create(client, ["/scan/%d" % i for i in range(3000)], EPHEMERAL)
        for _ in range(200):  # the gateway reads few requests ahead until it knows that the replies are small
            client.request(PING, xid=PING_XID)
        self.word("srst")
        scans = [frame(1000 + i, GET_EPHEMERALS, string("/none")) for i in range(40)]
        counts = [frame(1040 + i, GET_ALL_CHILDREN_NUMBER, string("/scan")) for i in range(40)]
        client.send(b"".join(scans + counts) + frame(PING_XID, PING))
        replies = [client.receive() for _ in range(81)]
        xids = [reply[0] for reply in replies]
        self.assertLess(xids.index(PING_XID), 20)
        self.assertEqual([xid for xid in xids if xid != PING_XID], list(range(1000, 1080)))
        self.assertEqual(replies[-1][3], struct.pack(">i", 3000))
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], TURN_WORK)
        self.ensemble.wait_for_metric(1, "longest_step_seconds", above=0)

    def test_sessions_with_equal_deadlines_end_in_small_steps(self):
        self.create(self.connect(), ["/expiry"])
        owners = [self.connect(timeout_ms=6000) for _ in range(30)]
        for number, owner in enumerate(owners):
            self.create(owner, ["/expiry/%d-%d" % (number, i) for i in range(500)], EPHEMERAL)
            for each in owners:
                each.request(PING, xid=PING_XID)
        self.ensemble.kill(1)
        self.ensemble.restart(1)  # a new leader gives all sessions the same deadline
        self.ensemble.wait_for(lambda: self.word("isro") == "rw", "the node serves")
        self.word("srst")
        reader = self.connect()
        self.ensemble.wait_for(lambda: reader.request(GET_ALL_CHILDREN_NUMBER, string("/expiry")) == (0, bytes(4)),
                               "the ephemerals are gone")
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], TURN_WORK)

    def test_a_ping_overtakes_the_replay_for_a_persistent_watch(self):
        writer = self.connect()
        since = self.create(writer, ["/replay", "/elsewhere"])
        for _ in range(20):
            writer.request(SET_DATA, string("/elsewhere") + string("x") + struct.pack(">i", -1))
        self.create(writer, ["/replay/missed"])
        client = self.connect()
        client.send(replay_request(since, "/replay") + frame(PING_XID, PING))
        heard = [client.receive() for _ in range(3)]
        self.assertEqual([each[0] for each in heard], [PING_XID, WATCH_EVENT_XID, SET_WATCHES_XID])
        self.assertLessEqual(heard[0][1], since)  # the client must not resume after the event that it lacks

    def test_slow_replays_leave_room_for_the_requests_of_others(self):
        writer = self.connect()
        since = self.create(writer, ["/slow"])
        # No socket buffer holds the events of these paths.
        self.create(writer, ["/slow/%d%s" % (i, "x" * 100_000) for i in range(160)], at_once=2)
        received = self.ensemble.fresh_metrics(1)["packets_received"]
        slow = [self.connect() for _ in range(3)]
        for client in slow:
            client.send(replay_request(since, "/slow") +
                        b"".join(frame(1 + i, EXISTS, path_and_watch("/")) for i in range(50)))
        self.ensemble.wait_for_metric(1, "packets_received", at_least=received + 100)
        self.ensemble.wait_for_metric(1, "outstanding_requests", equal=0)
        self.assertEqual(writer.request(EXISTS, path_and_watch("/"))[0], 0)
        self.assertEqual(slow[0].reply(SET_WATCHES_XID)[0], 0)
        self.assertEqual(len(slow[0].events), 160)
        for xid in range(1, 51):
            slow[0].reply(xid)

    def test_watchers_that_read_late_get_a_burst_larger_than_the_output_buffers(self):
        owner = self.connect()
        self.create(owner, ["/burst"])
        paths = ["/burst/%04d%s" % (i, "x" * 10_000) for i in range(1000)]
        self.create(owner, paths, EPHEMERAL, at_once=50)
        watchers = [self.connect() for _ in range(25)]
        for watcher in watchers:
            watcher.request(ADD_WATCH, string("/burst") + struct.pack(">i", RECURSIVE))
        self.assertEqual(owner.request(CLOSE)[0], 0)
        for watcher in watchers:  # 250 MB; the port may hold 100 MB
            self.assertEqual(watcher.request(EXISTS, path_and_watch(paths[0]))[0], -101)
            self.assertTrue(watcher.events == [(DELETED, path) for path in paths], "an event is missing or out of order")
            watcher.events.clear()

    def test_watches_are_counted_at_once_and_listed_in_small_steps(self):
        paths = ["/absent/%d" % i for i in range(5000)]
        for _ in range(20):
            self.connect().request(SET_WATCHES, bytes(8) + strings([]) + strings(paths) + strings([]), SET_WATCHES_XID)
        self.word("srst")
        self.assertEqual(self.word("wchs"), "20 connections watching 5000 paths\nTotal watches:100000\n")
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], 1000)
        self.assertEqual(self.word("wchc").count("\t/absent/"), 100_000)
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], TURN_WORK)

    def test_deleteall_deletes_the_first_pages_before_it_lists_the_others(self):
        client = self.connect()
        paths = ["/wide", "/wide/in"] + ["/wide/in/%d" % i for i in range(12_000)] + ["/wide/in/11999/a", "/wide/in/11999/a/b"]
        self.create(client, paths)
        owner = self.client()
        owner.set_acls("/wide/in/0", [make_acl("world", "anyone", admin=True)])
        command = "cli", "--json", "--server=" + self.ensemble.connect, "deleteall", "/wide"
        code, output, errors = harness.run(*command)
        self.assertEqual(code, 1)
        self.assertIn("/wide/in/0", output + errors)
        self.assertEqual(owner.exists("/wide/in").numChildren, 10_000)
        owner.delete("/wide/in/0")
        self.assertEqual(json.loads(harness.run(*command)[1]), {"deleted": "/wide", "znodes": 10_001})
        self.assertIsNone(owner.exists("/wide"))

    def test_deleteall_does_not_repeat_a_transaction_for_each_znode_that_another_client_deleted(self):
        paths = ["/shared"] + ["/shared/%d" % i for i in range(3000)]
        self.create(self.connect(), paths)
        before = self.ensemble.fresh_metrics(1)["bytes_received_count"]
        command = "cli", "--server=" + self.ensemble.connect, "deleteall", "/shared", "-b", "100"
        with ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda _: harness.run(*command), range(2)))
        self.assertIn(0, [code for code, _, _ in results])
        self.assertIsNone(self.client().exists("/shared"))
        self.assertLess(self.ensemble.fresh_metrics(1)["bytes_received_count"] - before, 200 * len(paths))

    def test_the_work_of_an_unordered_page_does_not_depend_on_the_number_of_children(self):
        client = self.connect()
        self.create(client, ["/paged"] + ["/paged/%d" % i for i in range(6000)])
        self.word("srst")
        error, reply = client.request(CREATE, create_body("/zookeeper/call/troupe.list", b'{"path":"/paged","unordered":true,"limit":10}'))
        self.assertEqual((error, reply.count(b'"name"')), (0, 10))
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], 2000)

    def test_a_partial_recursive_delete_takes_small_batches_by_default(self):
        client = self.connect()
        self.create(client, ["/doomed"] + ["/doomed/%d" % i for i in range(2500)])
        call = "/zookeeper/call/troupe.delete-recursive"
        batches = []
        while not batches or batches[-1]["more"]:
            error, reply = client.request(CREATE, create_body(call, b'{"path":"/doomed","partial":true}'))
            self.assertEqual(error, 0)
            batches.append(json.loads(reply[4 + len(call) + 1:]))
        deleted = [int(batch["deleted"]) for batch in batches]
        self.assertEqual(sum(deleted), 2501)
        self.assertLessEqual(max(deleted), 2000)


if __name__ == "__main__":
    harness.main()
