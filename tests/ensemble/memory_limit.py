"""Znodes and watches cannot grow past `memory`, while reads, deletes and sessions go on. Only one follower has a small limit."""

import re

import harness
import raw_client as raw
from harness import wait_until
from kazoo.exceptions import SystemZookeeperError

MIB = 1 << 20
LIMIT = 64 * MIB
SYSTEM_ERROR, NO_NODE = -1, -101


class MemoryLimit(harness.EnsembleTest):
    processes = True
    settings = {"ballast": "false"}

    def setUp(self):
        self.small = self.ensemble.followers()[0]
        self.ensemble.kill(self.small)
        self.ensemble.configure(self.small, {"memory": '"%dMiB"' % (LIMIT // MIB)})
        self.ensemble.restart(self.small)
        self.leader = self.ensemble.wait_for_all()

    def metric(self, name):
        text = harness.four_letter_word(self.ensemble.address(self.small), "mntr")
        return int(re.search(r"^zk_%s\t(\d+)" % name, text, re.M).group(1))

    def assert_within_limit(self):
        """Pages of files do not count: the kernel takes them back before it kills a container."""
        with open("/proc/%d/status" % self.ensemble.pid(self.small)) as status:
            self.assertLess(int(re.search(r"RssAnon:\s+(\d+) kB", status.read()).group(1)) * 1024, LIMIT)

    def raw_session(self):
        client = raw.RawClient(self.ensemble.address(self.small))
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
        self.assertGreater(self.metric("memory_watches_bytes"), LIMIT // 4)
        wait_until(lambda: "refused 1 watches" in self.ensemble.log(self.small), "the refusal is logged")

        self.assertEqual(greedy.request(raw.GET_DATA, raw.path_and_watch("/"))[0], 0)
        self.assertEqual(watch(polite, "lock")[0], NO_NODE)
        writer = self.client(self.leader)
        for path in ("/lock", "/0" + padding):
            writer.create(path)
        self.assertEqual(polite.next_event(), (raw.CREATED, "/lock"))
        self.assertEqual(greedy.next_event(), (raw.CREATED, "/0" + padding))
        greedy.socket.close()
        wait_until(lambda: self.metric("memory_watches_bytes") == 0, "the memory of the watches is free")

    def test_2_the_ensemble_refuses_znodes_for_which_one_voter_has_no_room(self):
        client = self.client(self.leader, timeout=40)
        value = bytes(200_000)
        paths = []
        with self.assertRaises(SystemZookeeperError):
            while len(paths) * len(value) < LIMIT:
                paths.append(client.create("/n-", value, sequence=True))
        self.assertGreater(len(paths) * len(value), LIMIT // 4)
        self.assert_within_limit()
        wait_until(lambda: self.metric("memory_state") == 2, "the metric shows the limit")
        self.assertIn("memory is full", self.ensemble.log(self.small))
        self.assertIn("node %d has room for" % self.small, self.ensemble.log(self.leader))

        with self.assertRaises(SystemZookeeperError):
            while True:
                client.create("/n-", bytes(400), sequence=True)
        self.ensemble.tool("limit", "set", "/" + "x" * 500, "--requests=1", "--dir=" + self.ensemble.directory)

        newcomer = self.client(self.small)
        self.assertEqual(newcomer.get(paths[0])[0], value)
        newcomer.set(paths[0], b"y" * len(value))
        removal = newcomer.transaction()
        for path in paths[1:]:
            removal.delete(path)
        self.assertEqual(set(removal.commit()), {True})
        client.create("/again", value)
        wait_until(lambda: self.metric("memory_state") == 0, "the warning ends")


if __name__ == "__main__":
    harness.main()
