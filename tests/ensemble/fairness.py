"""A client that floods a node is the one who waits or is closed. The tests assert order and counts, never time."""

import struct

import harness
from raw_client import CREATE, EXISTS, GET_DATA, SET_DATA, RawClient, create_body, path_and_watch, string

LONG_TIMEOUTS = {"sync-timeout": "600s", "peer-timeout": "600s", "max-session-timeout": "120s", "four-letter-words": '["*"]'}


def frames(count, op, body):
    return string(struct.pack(">ii", 1, op) + body) * count


def set_body(path, data):
    return string(path) + string(data) + struct.pack(">i", -1)


class Flooded(harness.EnsembleTest):
    processes = True

    def connect(self, node):
        client = RawClient(self.ensemble.address(node), timeout_s=harness.PATIENCE_S)
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=120_000)
        return client

    def connect_flooder(self, node):
        """After many small replies, the node reads many requests of a connection at once."""
        client = self.connect(node)
        client.send(frames(400, EXISTS, path_and_watch("/")))
        for _ in range(400):
            client.receive()
        return client

    def pause(self, nodes):
        for node in nodes:
            self.ensemble.pause(node)
            self.addCleanup(self.ensemble.resume, node)


class GreedyReaders(Flooded):
    size = 1
    settings = {**LONG_TIMEOUTS, "memory": '"256MiB"'}

    def test_four_greedy_readers_do_not_disconnect_those_who_read_three_bytes(self):
        polite = [self.connect(1) for _ in range(3)]
        polite[0].request(CREATE, create_body("/large", bytes(1_000_000)))
        polite[0].request(CREATE, create_body("/small", b"abc"))
        greedy = [self.connect_flooder(1) for _ in range(4)]
        self.pause([1])  # so that the node finds all requests at once
        for client in greedy:
            client.send(frames(100, GET_DATA, path_and_watch("/large")))
        xids = [client.send_request(GET_DATA, path_and_watch("/small")) for client in polite]
        self.ensemble.resume(1)
        for client, xid in zip(polite, xids):
            error, body, _ = client.reply(xid)
            self.assertEqual((error, body[:7]), (0, string("abc")))
            self.assertEqual(client.request(EXISTS, path_and_watch("/"))[0], 0)


class WriteFlood(Flooded):
    settings = LONG_TIMEOUTS

    def test_a_write_overtakes_the_writes_that_sixteen_sessions_have_in_flight(self):
        in_flight = 400  # of 10 KB: of a longer pipeline, the rest stays in the socket
        leader = self.ensemble.wait_for_all()
        followers = self.ensemble.followers()
        flooders = [self.connect_flooder(leader) for _ in range(16)]
        polite = self.connect(leader)
        start = polite.reply(polite.send_request(CREATE, create_body("/flood")))[2]
        self.pause(followers)  # nothing commits while the writes arrive
        for client in flooders:
            client.send(frames(in_flight, SET_DATA, set_body("/flood", bytes(10_000))))
        self.ensemble.wait_for_metric(leader, "outstanding_requests", equal=16 * in_flight)
        xid = polite.send_request(SET_DATA, set_body("/flood", b"x"))
        self.ensemble.wait_for_metric(leader, "outstanding_requests", above=16 * in_flight)
        for node in followers:
            self.ensemble.resume(node)
        error, _, zxid = polite.reply(xid)
        self.assertEqual(error, 0)
        self.assertLess(zxid - start, 900, "only the window of 8 MiB is ahead of it")
        for client in flooders:
            replies = [client.receive() for _ in range(in_flight)]
            self.assertEqual({reply[2] for reply in replies}, {0})
            self.assertEqual([reply[1] for reply in replies], sorted(reply[1] for reply in replies))


class FullPort(Flooded):
    settings = {**LONG_TIMEOUTS, "max-outstanding": "160"}

    def test_a_read_is_answered_while_another_client_fills_max_outstanding(self):
        leader = self.ensemble.wait_for_all()
        followers = self.ensemble.followers()
        flooder, polite = self.connect_flooder(leader), self.connect(leader)
        self.pause(followers)
        flooder.send(frames(500, SET_DATA, set_body("/", b"x")))
        self.ensemble.wait_for_metric(leader, "outstanding_requests", at_least=150)
        self.assertEqual(polite.request(EXISTS, path_and_watch("/"))[0], 0)
        self.assertLessEqual(self.ensemble.fresh_metrics(leader)["outstanding_requests"], 160)
        for node in followers:
            self.ensemble.resume(node)
        self.assertEqual({flooder.receive()[2] for _ in range(500)}, {0})


class LateReader(Flooded):
    settings = LONG_TIMEOUTS

    def test_20000_pipelined_writes_are_answered_although_the_client_reads_nothing_meanwhile(self):
        leader = self.ensemble.wait_for_all()
        followers = self.ensemble.followers()
        client = self.connect(leader)
        client.request(CREATE, create_body("/large", bytes(1_000_000)))
        self.pause(followers)
        unread = client.send_request(GET_DATA, path_and_watch("/large"))
        client.send(frames(20_000, SET_DATA, set_body("/", b"x")))
        self.ensemble.wait_for_metric(leader, "outstanding_requests", at_least=15_000)
        for node in followers:
            self.ensemble.resume(node)
        self.assertEqual(client.reply(unread)[0], 0)
        self.assertEqual({client.reply(1)[0] for _ in range(20_000)}, {0})


if __name__ == "__main__":
    harness.main()
