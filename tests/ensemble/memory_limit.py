"""Znodes and watches cannot grow past `memory`, while reads, deletes and sessions go on. Nor can the buffers of clients."""

import re
import select
import socket
import struct

import harness
import raw_client as raw
from harness import wait_until
from kazoo.exceptions import ConnectionLoss
from status_reads import wait_for_finding, wait_for_status

MIB = 1 << 20
LIMIT = 64 * MIB
SYSTEM_ERROR, NO_NODE = -1, -101
MULTI_READ, ADD_WATCH = 22, 106
EPHEMERAL, SEQUENTIAL, RECURSIVE = 1, 2, 1


class MemoryLimit(harness.EnsembleTest):
    """Only one follower has a small limit."""

    processes = True
    settings = {"ballast": "false"}

    def setUp(self):
        self.small = self.ensemble.followers()[0]
        self.ensemble.kill(self.small)
        self.ensemble.configure(self.small, {"memory": '"%dMiB"' % (LIMIT // MIB)})
        self.ensemble.restart(self.small)
        self.leader = self.ensemble.wait_for_all()

    def assert_within_limit(self):
        """Pages of files do not count: the kernel takes them back before it kills a container."""
        with open("/proc/%d/status" % self.ensemble.pid(self.small)) as status:
            self.assertLess(int(re.search(r"RssAnon:\s+(\d+) kB", status.read()).group(1)) * 1024, LIMIT)

    def raw_session(self, **options):
        client = raw.RawClient(self.ensemble.address(self.small), **options)
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=40_000)
        return client

    def test_1_watches_are_refused_for_the_client_that_keeps_adding_them(self):
        greedy, polite = self.raw_session(), self.raw_session()
        padding = "x" * 50_000

        def watch(client, name):
            return client.request(raw.EXISTS, raw.path_and_watch("/%s" % name, True))

        answers = (watch(greedy, "%d%s" % (i, padding)) for i in range(LIMIT // len(padding) - 20))
        self.assertEqual(next((answer for answer in answers if answer[0] != NO_NODE), None), (SYSTEM_ERROR, b""))
        self.assert_within_limit()
        self.ensemble.wait_for_metric(self.small, "memory_watches_bytes", above=LIMIT // 4)
        self.ensemble.server_log(self.small).wait_for("refused 1 watches")
        name = "the client at 127.0.0.1 (session %#x)" % greedy.session
        self.ensemble.server_log(self.small).wait_for(name)

        def named_in(status):
            """Memory may have become free since the refusal, so the client takes that too."""
            next((answer for answer in answers if answer[0] != NO_NODE), None)
            return [one for one in status["findings"] if one["id"] == "memory-low" and name in one["summary"]]

        finding, = named_in(wait_for_status("--server=" + self.ensemble.host(self.leader), named_in, "the status names the client"))
        self.assertRegex(finding["summary"], r"In use: .*watches \d+ MiB")
        self.assertNotIn("delete znodes", str(finding["remedies"]))

        self.assertEqual(greedy.request(raw.GET_DATA, raw.path_and_watch("/"))[0], 0)
        self.assertEqual(watch(polite, "lock")[0], NO_NODE)
        writer = self.client(self.leader)
        for path in ("/lock", "/0" + padding):
            writer.create(path)
        self.assertEqual(polite.next_event(), (raw.CREATED, "/lock"))
        self.assertEqual(greedy.next_event(), (raw.CREATED, "/0" + padding))
        greedy.socket.close()
        self.ensemble.wait_for_metric(self.small, "memory_watches_bytes", equal=0)

    def test_2_the_ensemble_refuses_znodes_for_which_one_voter_has_no_room(self):
        client = self.client(self.leader, timeout=40)
        value = bytes(200_000)
        paths = []

        def is_full():
            """After a refusal, the memory of a checkpoint becomes free, and the tree can grow again."""
            before = len(paths)
            with self.assertRaises(ConnectionLoss):
                while len(paths) * len(value) < LIMIT:
                    paths.append(client.create("/n-", value, sequence=True))
            return len(paths) == before and self.ensemble.fresh_metrics(self.small)["memory_state"] == 2

        wait_until(is_full, "the metric shows the limit")
        self.assertGreater(len(paths) * len(value), LIMIT // 4)
        self.assert_within_limit()
        self.ensemble.server_log(self.small).wait_for("memory is full")
        self.ensemble.server_log(self.leader).wait_for("node %d has room for" % self.small)

        filler = self.raw_session(limit_errors=True)
        while (error := filler.request(raw.CREATE, raw.create_body("/n-", bytes(400), SEQUENTIAL))[0]) == 0:
            pass
        self.assertEqual(error, SYSTEM_ERROR)
        self.ensemble.tool("limit", "set", "/" + "x" * 500, "--requests=1", "--dir=" + self.ensemble.directory)

        newcomer = self.client(self.small)
        self.assertEqual(newcomer.get(paths[0])[0], value)
        newcomer.set(paths[0], b"y" * len(value))
        removal = newcomer.transaction()
        for path in paths[1:]:
            removal.delete(path)
        self.assertEqual(set(removal.commit()), {True})
        newcomer.create("/again", value)
        self.ensemble.wait_for_metric(self.small, "memory_state", equal=0)


def multi_body(op, bodies):
    return b"".join(struct.pack(">i?i", op, False, -1) + body for body in bodies) + struct.pack(">i?i", -1, True, -1)


class ClientBuffers(harness.EnsembleTest):
    """The pool of this node has less than 50 MiB."""

    processes = True
    size = 1
    settings = {"ballast": "false", "memory": '"128MiB"', "max-session-timeout": "600s", "io-threads": "1"}

    def setUp(self):
        self.writer = self.connect()
        self.writer.request(raw.CREATE, raw.create_body("/megabyte", bytes(1_000_000)))

    def connect(self):
        client = raw.RawClient(self.ensemble.address(1), timeout_s=harness.PATIENCE_S)
        self.addCleanup(client.socket.close)
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        client.connect(timeout_ms=600_000)
        return client

    def is_connected(self, client):
        return "sid=%#x," % client.session in harness.four_letter_word(self.ensemble.address(1), "cons", harness.PATIENCE_S)

    def ask_for(self, megabytes):
        """A new client whose reply has begun to arrive."""
        client = self.connect()
        client.send_request(MULTI_READ, multi_body(raw.GET_DATA, [raw.path_and_watch("/megabyte")] * megabytes))
        select.select([client.socket], [], [], harness.PATIENCE_S)
        return client

    def test_1_a_multi_read_may_take_a_quarter_of_what_the_tree_leaves(self):
        self.assertTrue(self.ask_for(30).is_closed())
        self.assertEqual(self.ask_for(16).reply(1)[0], 0)

    def test_2_clients_that_do_not_read_are_closed_instead_of_one_that_reads(self):
        stalled = [self.ask_for(8) for _ in range(7)]
        self.assertEqual(self.ask_for(7).reply(1)[0], 0)
        self.assertFalse(self.is_connected(stalled[0]))
        wait_for_finding("--dir=" + self.ensemble.directory, "clients-stalled")

    def test_3_stalled_watchers_are_closed_before_their_events_fill_the_memory(self):
        owner = self.connect()
        owner.request(raw.CREATE, raw.create_body("/burst"))
        paths = ["/burst/%d%s" % (i, "x" * 10_000) for i in range(600)]
        for first in range(0, len(paths), 50):
            creates = [raw.create_body(path, flags=EPHEMERAL) for path in paths[first:first + 50]]
            owner.request(raw.MULTI, multi_body(raw.CREATE, creates))
        watchers = [self.connect() for _ in range(30)]
        for watcher in watchers:
            watcher.request(ADD_WATCH, raw.string("/burst") + struct.pack(">i", RECURSIVE))
        owner.request(raw.CLOSE)
        path = "/burst/" + "y" * 500_000
        for _ in range(50):
            self.assertEqual(self.writer.request(raw.CREATE, raw.create_body(path))[0], 0)
            self.assertEqual(self.writer.request(raw.DELETE, raw.string(path) + bytes(4))[0], 0)
        wait_until(lambda: not self.is_connected(watchers[0]), "the watchers are closed")
        why = ("why", "--dir=" + self.ensemble.directory)
        # Either limit may come first: that on the events, or that on a stall.
        reason = r"127.0.0.1:%d: (unread watch events exceed|the client does not read)" % watchers[0].socket.getsockname()[1]
        wait_until(lambda: re.search(reason, self.ensemble.tool(*why, "%#x" % watchers[0].session, check=False)), "the reason is reported")


if __name__ == "__main__":
    harness.main()
