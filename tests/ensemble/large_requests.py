"""Nodes stay within `memory` when `max-request-size` is far above its default."""

from concurrent.futures import ThreadPoolExecutor

import harness
import raw_client as raw
from harness import wait_until
from resident_memory import ANY_VERSION, MIB, SEQUENTIAL, SETTINGS, MeasuredTest

LIMIT = 256 * MIB
LARGE = 10_000_000
READ = (raw.GET_DATA, raw.path_and_watch("/value"))


def update(size):
    return raw.SET_DATA, raw.string("/value") + raw.string(bytes(size)) + ANY_VERSION


class LargeRequests(MeasuredTest):
    settings = {**SETTINGS, "memory": '"%dMiB"' % (LIMIT // MIB), "max-request-size": '"60MiB"', "peer-timeout": "300s",
                "sync-timeout": "300s", "slow-disk": "0s"}

    def setUp(self):
        super().setUp()
        self.writer.request(raw.CREATE, raw.create_body("/value"))
        self.addCleanup(self.check_peaks, {node: self.sample_resident(node) for node in self.ensemble.nodes})

    def check_peaks(self, samples):
        peaks = {node: max(taken) // MIB for node, taken in samples.items()}
        print("peaks in MiB:", peaks)
        self.assertLess(max(peaks.values()), LIMIT // MIB, peaks)

    def fill(self, tree_bytes):
        def has_grown():
            while self.writer.request(raw.CREATE, raw.create_body("/fill", bytes(130_000), SEQUENTIAL))[0] == 0:
                pass
            return self.metric(self.leader, "memory_tree_bytes") > tree_bytes

        wait_until(has_grown, "the tree is at its limit", pause_s=0.01)

    def results(self, node, requests):
        """Returns the set of the error codes."""
        client = raw.RawClient(self.ensemble.address(node), timeout_s=harness.PATIENCE_S)
        with client.socket:
            try:
                client.connect(timeout_ms=600_000)
                return {client.request(*request)[0] for request in requests}
            except (raw.Closed, ConnectionError):
                return {"closed"}

    def at_once(self, nodes, requests):
        with ThreadPoolExecutor(len(nodes)) as pool:
            return set().union(*pool.map(lambda node: self.results(node, requests), nodes))

    def test_1_large_writes_from_all_nodes_at_once(self):
        self.assertIn(0, self.at_once(list(self.ensemble.nodes) * 3, [update(12_000_000)] * 3))

    def test_2_large_writes_that_fit_are_never_refused(self):
        self.assertEqual(self.results(self.leader, [update(LARGE), READ] * 10), {0})

    def test_3_a_request_that_does_not_fit_is_refused_with_the_reason(self):
        self.assertEqual(self.results(self.leader, [update(50_000_000)]), {"closed"})
        wait_until(lambda: "too little free memory; raise `memory`" in self.ensemble.log(self.leader), "the node logs the reason")

    def test_4_full_nodes_refuse_large_writes_and_keep_large_values_readable(self):
        self.fill(LIMIT * 0.5)
        self.assertEqual(self.at_once(list(self.ensemble.nodes) * 3, [update(LARGE)]), {"closed"})
        self.assertEqual(self.at_once(list(self.ensemble.nodes), [READ] * 5), {0})
        self.assertIn(0, self.at_once([self.leader] * 10, [READ] * 3))
        self.assertEqual(self.at_once(list(self.ensemble.nodes), [update(1_000_000)]), {0})


if __name__ == "__main__":
    harness.main()
