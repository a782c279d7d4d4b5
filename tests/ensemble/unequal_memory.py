"""A member with less `memory` than the others stays within it, also if it is down during the writes or has no vote. Whatever is
refused for its sake shows in `troupe status`."""

import shutil

import harness
import raw_client as raw
from harness import wait_until
from large_requests import SYSTEM_ERROR, results_of, update
from resident_memory import MIB, SEQUENTIAL, SETTINGS, MeasuredTest
from status_reads import wait_for_finding

LIMIT = 256 * MIB
SMALL = 3
TOO_LARGE = update(50_000_000)
GROW = (raw.CREATE, raw.create_body("/fill", bytes(130_000), SEQUENTIAL))


class OneSmallMember(MeasuredTest):
    # A busy machine can take longer than the default timeouts for one of the large values.
    settings = {**SETTINGS, "memory": '"4GiB"', "max-request-size": '"60MiB"', "sync-timeout": "20s", "peer-timeout": "10s"}

    def setUp(self):
        self.place = "--dir=" + self.ensemble.directory
        self.set_memory_of_small_node(LIMIT)
        self.results(1, [(raw.CREATE, raw.create_body("/value"))])

    def set_memory_of_small_node(self, size):
        if self.ensemble.runs(SMALL):
            self.ensemble.kill(SMALL)
        self.ensemble.configure(SMALL, {"memory": '"%dMiB"' % (size // MIB)})
        self.ensemble.restart(SMALL)
        self.ensemble.wait_for_all()

    def results(self, node, requests):
        return results_of(self.ensemble.address(node), requests)

    def wait_until_all_know_the_small_node(self):
        def knows(node):
            try:
                with open(self.ensemble.path(node, "data", "log", "memory"), "rb") as file:
                    return bytes([SMALL]) + LIMIT.to_bytes(8, "little") in file.read()
            except FileNotFoundError:
                return False

        wait_until(lambda: knows(1) and knows(2), "the other nodes have recorded the memory of the small node")

    def check_peak(self, samples):
        print("peak in MiB:", max(samples) // MIB)
        self.assertLess(max(samples), LIMIT)

    def return_within_limit(self):
        wait_until(lambda: not self.ensemble.runs(SMALL), "the small node is down")
        self.ensemble.restart(SMALL)
        samples = self.sample_resident(SMALL)
        self.ensemble.wait_for_all()
        self.check_peak(samples)

    def delete_fill(self):
        client = self.client(1)
        for name in client.get_children("/"):
            if name.startswith("fill"):
                client.delete("/" + name)
        client.sync("/")


class SmallVoter(OneSmallMember):
    def test_a_voter_that_is_down_limits_requests_and_the_tree_across_a_restart_of_all(self):
        self.wait_until_all_know_the_small_node()
        for node in self.ensemble.nodes:
            self.ensemble.kill(node)
        for node in (1, 2):
            self.ensemble.restart(node)
        leader = self.ensemble.wait_for_all([1, 2])

        for node in (1, 2):
            self.assertEqual(self.results(node, [TOO_LARGE]), {"closed"})
        refused = wait_for_finding(self.place, "requests-refused", "node 3 had the least free memory")
        self.assertIn("start node 3", refused["remedies"][0]["text"])
        self.assertEqual(self.results(leader, [GROW] * (LIMIT // 130_000)), {0, SYSTEM_ERROR})
        wait_for_finding(self.place, "memory-low", "node 3 is down")

        self.return_within_limit()

        self.set_memory_of_small_node(4096 * MIB)
        wait_until(lambda: self.results(leader, [GROW, TOO_LARGE]) == {0}, "the writes pass", pause_s=0.5)


class SmallObserver(OneSmallMember):
    def test_an_observer_limits_requests_and_stops_when_the_tree_outgrows_it(self):
        address = "127.0.0.1:%d" % (self.ensemble.base_port + 502)
        self.ensemble.tool("member", "remove", str(SMALL), self.place)
        self.ensemble.tool("member", "add", str(SMALL), address, "--observer", self.place)
        self.ensemble.wait_for_all()
        self.wait_until_all_know_the_small_node()
        self.assertEqual(self.results(1, [TOO_LARGE]), {"closed"})

        def stops_with_reason(times):
            self.ensemble.server_log(SMALL).wait_until(lambda text: text.count("does not fit into the 256 MiB") == times, "the observer logs why")
            wait_until(lambda: not self.ensemble.runs(SMALL), "the observer has stopped")

        samples = self.sample_resident(SMALL)
        self.assertEqual(self.results(1, [GROW] * (LIMIT * 3 // 2 // 130_000)), {0})
        stops_with_reason(1)
        self.check_peak(samples)
        self.assertIn("Raise `memory`", wait_for_finding(self.place, "node-down", "node 3")["remedies"][0]["text"])
        self.assertEqual(self.results(1, [TOO_LARGE, update(1)]), {0})

        self.ensemble.restart(SMALL)
        samples = self.sample_resident(SMALL)
        stops_with_reason(2)
        self.check_peak(samples)

        self.delete_fill()
        self.return_within_limit()


class SmallReplacement(OneSmallMember):
    def test_a_voter_joins_only_if_the_tree_fits_and_never_replays_a_larger_one(self):
        self.set_memory_of_small_node(4096 * MIB)
        wait_until(lambda: self.results(1, [TOO_LARGE]) == {0}, "large writes pass", pause_s=0.5)
        self.assertEqual(self.results(1, [update(1)] + [GROW] * (LIMIT * 3 // 2 // 130_000)), {0})
        self.ensemble.kill(SMALL)
        self.ensemble.wait_for_all([1, 2])
        shutil.rmtree(self.ensemble.data(SMALL))
        self.ensemble.configure(SMALL, {"memory": '"%dMiB"' % (LIMIT // MIB)})
        self.ensemble.restart(SMALL)
        wait_for_finding(self.place, "memory-low", "so it cannot serve")
        self.assertEqual(self.results(1, [GROW]), {0})

        self.delete_fill()
        self.return_within_limit()


if __name__ == "__main__":
    harness.main()
