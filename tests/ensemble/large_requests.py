"""Nodes stay within `memory` when `max-request-size` is far above its default."""

import http.client
import struct
from concurrent.futures import ThreadPoolExecutor

import harness
import raw_client as raw
from harness import wait_until
from resident_memory import ANY_VERSION, MIB, SEQUENTIAL, SETTINGS, MeasuredTest
from status_reads import wait_for_finding

LIMIT = 256 * MIB
SYSTEM_ERROR = -1
NOT_READ_ONLY = -119
LARGE = 10_000_000
READ = (raw.GET_DATA, raw.path_and_watch("/value"))


def update(size):
    return raw.SET_DATA, raw.string("/value") + raw.string(bytes(size)) + ANY_VERSION


def results_of(address, requests):
    """Returns the set of the error codes."""
    try:
        client = raw.RawClient(address, timeout_s=harness.PATIENCE_S, limit_errors=True)
        with client.socket:
            client.connect(timeout_ms=600_000)
            return {client.request(*request)[0] for request in requests}
    except (raw.Closed, ConnectionError):
        return {"closed"}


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
        def grow():
            while self.writer.request(raw.CREATE, raw.create_body("/fill", bytes(130_000), SEQUENTIAL))[0] == 0:
                pass

        self.ensemble.wait_for_metric(self.leader, "memory_tree_bytes", above=tree_bytes, meanwhile=grow)

    def results(self, node, requests):
        return results_of(self.ensemble.address(node), requests)

    def at_once(self, nodes, requests):
        with ThreadPoolExecutor(len(nodes)) as pool:
            return set().union(*pool.map(lambda node: self.results(node, requests), nodes))

    def test_1_large_writes_from_all_nodes_at_once(self):
        self.assertEqual(self.at_once(list(self.ensemble.nodes) * 3, [update(12_000_000)] * 2), {0})

    def test_2_large_writes_that_fit_are_never_refused(self):
        self.assertEqual(self.results(self.leader, [update(LARGE), READ] * 10), {0})

    def test_3_a_request_that_does_not_fit_is_refused_with_the_reason(self):
        self.assertEqual(self.results(self.leader, [update(50_000_000)]), {"closed"})
        self.ensemble.server_log(self.leader).wait_for("too little free memory; raise `memory`")
        wait_for_finding("--dir=" + self.ensemble.directory, "requests-refused", "node %d has recently refused" % self.leader)

    def test_4_a_multi_of_many_small_operations_is_refused(self):
        def error_for(count):
            operation = struct.pack(">i?i", raw.SET_DATA, False, -1) + raw.string("/") + raw.string(b"") + ANY_VERSION
            return self.writer.request(raw.MULTI, operation * count + struct.pack(">i?i", -1, True, -1))[0]

        before = self.ensemble.fresh_metrics(self.leader)["requests_refused_total"]
        self.assertEqual([error_for(300_000), error_for(8_000)], [SYSTEM_ERROR, 0])
        self.ensemble.wait_for_metric(self.leader, "requests_refused_total", equal=before + 1)

    def test_5_full_nodes_refuse_large_writes_and_keep_large_values_readable(self):
        self.fill(LIMIT * 0.38)
        self.assertEqual(self.at_once(list(self.ensemble.nodes) * 3, [update(LARGE)]), {"closed"})
        self.assertEqual(self.at_once(list(self.ensemble.nodes), [READ] * 5), {0})
        self.assertEqual(self.at_once([self.leader] * 10, [READ] * 3), {0})

    def test_6_the_console_of_a_full_node_refuses_large_bodies_and_exports(self):
        def status_of(method, call, headers):
            console = http.client.HTTPConnection("127.0.0.1", int(self.ensemble.setting(1, "http-port")), timeout=harness.PATIENCE_S)
            self.addCleanup(console.close)
            console.request(method, "/console/api/%s?path=/value&version=-1" % call, headers=headers)
            return console.getresponse().status

        before = self.ensemble.fresh_metrics(1)["requests_refused_total"]
        self.assertEqual([status_of("POST", "set", {"Content-Length": str(LARGE)}), status_of("GET", "export", {})], [413, 413])
        self.ensemble.wait_for_metric(1, "requests_refused_total", equal=before + 1)

    def test_7_a_node_with_more_memory_accepts_no_more_right_after_its_start(self):
        self.doCleanups()  # This stops sampling the process that is about to be killed.
        roomy = self.ensemble.followers()[0]
        self.ensemble.kill(roomy)
        self.ensemble.configure(roomy, {"memory": '"4GiB"'})
        self.ensemble.restart(roomy)
        wait_until(lambda: self.results(roomy, [update(1_000_000)]) == {0}, "the node serves", pause_s=0.001)
        self.assertEqual(self.results(roomy, [update(LARGE)]), {"closed"})


class WithoutLeader(harness.EnsembleTest):
    processes = True
    settings = {**LargeRequests.settings, "read-only-mode": "true", "peer-timeout": "5s", "sync-timeout": "5s"}

    def test_a_node_that_has_never_had_a_leader_answers_a_large_request(self):
        self.ensemble.wait_for_all()
        self.place(self.client(1))  # A node without any transaction serves no read-only client.
        for node in self.ensemble.nodes:
            self.ensemble.kill(node)
        self.ensemble.restart(1)
        wait_until(lambda: self.ensemble.mode(1) == "read-only", "the node serves readers")
        client = raw.RawClient(self.ensemble.address(1), timeout_s=harness.PATIENCE_S)
        self.addCleanup(client.socket.close)
        client.connect(read_only=b"\1")
        self.assertEqual(client.request(*update(LARGE))[0], NOT_READ_ONLY)


if __name__ == "__main__":
    harness.main()
