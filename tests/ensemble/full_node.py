"""Nodes whose tree has reached the limit stay within `memory`, whatever their clients have in flight."""

import contextlib
import struct
from concurrent.futures import ThreadPoolExecutor

import harness
import raw_client as raw
from resident_memory import ANY_VERSION, MIB, SEQUENTIAL, SETTINGS, MeasuredTest

LIMIT = 256 * MIB
MULTI_READ, SET_WATCHES2 = 22, 105
SYSTEM_ERROR, QUOTA_EXCEEDED = -1, -125
VALUE = bytes(200_000)
CHILDREN = 60_000
UPDATE = (raw.SET_DATA, raw.string("/value") + raw.string(VALUE) + ANY_VERSION)
LARGE_UPDATE = (raw.SET_DATA, raw.string("/large") + raw.string(bytes(1_000_000)) + ANY_VERSION)
READ = (raw.GET_DATA, raw.path_and_watch("/value"))


class FullNodes(MeasuredTest):
    settings = {**SETTINGS, "memory": '"%dMiB"' % (LIMIT // MIB), "peer-timeout": "300s", "sync-timeout": "300s", "slow-disk": "0s",
                "max-client-connections": "0"}
    is_prepared = False
    enlarged = set()

    def setUp(self):
        if not self.is_prepared:
            self.prepare()
        super().setUp()
        self.ensemble.wait_for_metric(self.leader, "memory_tree_bytes", above=LIMIT * 0.76, meanwhile=self.grow_until_refused)
        self.addCleanup(self.check_peaks, {node: self.sample_resident(node) for node in set(self.ensemble.nodes) - self.enlarged})

    def prepare(self):
        FullNodes.is_prepared = True
        super().setUp()
        self.write_all(raw.CREATE, [raw.create_body(path, VALUE) for path in ("/value", "/app", "/app/queue")])
        self.write_all(raw.CREATE, [raw.create_body("/large", bytes(1_000_000))])
        self.write_all(raw.CREATE, [raw.create_body("/app/queue/%0400d" % i) for i in range(CHILDREN)], 1000)

    def grow_until_refused(self):
        """A refusal alone may be due to a checkpoint in progress."""
        while self.writer.request(raw.CREATE, raw.create_body("/fill", bytes(130_000), SEQUENTIAL))[0] == 0:
            pass

    def check_peaks(self, samples):
        peaks = {node: max(taken) // MIB for node, taken in samples.items()}
        print("peaks in MiB:", peaks)
        self.assertLess(max(peaks.values()), LIMIT // MIB, peaks)

    def connect(self, node):
        client = raw.RawClient(self.ensemble.address(node), timeout_s=harness.PATIENCE_S)
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=600_000)
        return client

    def pipeline(self, client, requests):
        """Returns the set of the error codes."""
        client.send(b"".join(raw.string(struct.pack(">ii", 1, op) + body) for op, body in requests))
        return {client.reply(1)[0] for _ in requests}

    def flood(self, clients, requests):
        with ThreadPoolExecutor(len(clients)) as pool:
            self.assertEqual(list(pool.map(lambda client: self.pipeline(client, requests), clients)), [{0}] * len(clients))

    def after_small_replies(self, node):
        client = self.connect(node)
        self.pipeline(client, [(raw.EXISTS, raw.path_and_watch("/"))] * 1000)
        return client

    def test_1_floods_of_writes_on_all_nodes_are_slowed_down(self):
        self.flood([self.connect(node) for node in self.ensemble.nodes for _ in range(6)], [UPDATE] * 40)

    def test_2_unexpected_replies_behind_a_write(self):
        client = self.after_small_replies(self.leader)
        self.assertEqual(self.pipeline(client, [UPDATE] + [READ] * 500), {0})

    def test_3_a_large_multi_read_is_refused(self):
        def error_for(count):
            body = (struct.pack(">i?i", raw.GET_DATA, False, -1) + READ[1]) * count + struct.pack(">i?i", -1, True, -1)
            return self.writer.request(MULTI_READ, body)[0]

        self.assertEqual([error_for(150), error_for(5)], [QUOTA_EXCEEDED, 0])

    def test_4_replies_behind_a_replay_of_watches(self):
        since = self.writer.reply(self.writer.send_request(*UPDATE))[2]
        self.pipeline(self.writer, [UPDATE] * 200)
        restore = (SET_WATCHES2, struct.pack(">q", since) + raw.strings([]) * 4 + raw.strings(["/"]))
        client = self.after_small_replies(self.leader)
        self.assertEqual(self.pipeline(client, [restore] + [READ] * 500), {0})

    def test_5_many_clients_with_one_large_write_each_take_turns(self):
        self.flood([self.connect(self.leader) for _ in range(30)], [LARGE_UPDATE] * 3)

    def test_6_large_writes_that_cannot_commit_keep_no_reader_waiting(self):
        writers = [self.connect(self.leader) for _ in range(3)]
        reader = self.connect(self.leader)
        received = self.ensemble.fresh_metrics(self.leader)["bytes_received_count"]
        with ThreadPoolExecutor(len(writers)) as pool, contextlib.ExitStack() as stalled:
            for node in self.ensemble.followers():
                self.ensemble.pause(node)
                stalled.callback(self.ensemble.resume, node)
            writes = [pool.submit(self.pipeline, client, [LARGE_UPDATE]) for client in writers]
            self.ensemble.wait_for_metric(self.leader, "bytes_received_count", above=received + 2_000_000)
            self.assertEqual(self.pipeline(reader, [READ]), {0})
        self.assertEqual([write.result() for write in writes], [{0}] * len(writers))

    def test_7_followers_with_more_memory_do_not_overrun_the_leader(self):
        self.doCleanups()  # This stops sampling the processes that are about to be killed.
        for node in self.ensemble.followers():
            self.ensemble.kill(node)
            self.ensemble.configure(node, {"memory": '"2GiB"'})
            self.ensemble.restart(node)
            self.assertEqual(self.ensemble.wait_for_all(), self.leader)
            self.enlarged.add(node)
        self.setUp()
        self.flood([self.connect(node) for node in self.enlarged for _ in range(12)], [UPDATE] * 40)

    def test_8_a_large_list_is_refused_and_the_tools_can_still_export_and_delete_it(self):
        self.assertEqual(self.writer.request(raw.GET_CHILDREN, raw.path_and_watch("/app/queue"))[0], SYSTEM_ERROR)
        shell = ("cli", "-server", "%s:%d" % self.ensemble.address(self.leader))
        self.assertEqual(len(set(harness.run(*shell, "ls", "/app/queue")[1].split())), CHILDREN)
        code, lines, errors = harness.run("export", "--server", shell[2], "--path", "/app")
        self.assertEqual((code, lines.count("/app/queue/")), (0, CHILDREN), errors)
        code, _, errors = harness.run(*shell, "deleteall", "/app")
        self.assertEqual(code, 0, errors)
        self.assertIsNone(self.client(self.leader).exists("/app"))


if __name__ == "__main__":
    harness.main()
