"""What scripts and operators do to watch ZooKeeper works on Troupe too."""

import signal
import tempfile

import harness
from raw_client import RawClient

SASL = 102
# What ZooKeeper's check for Nagios is configured with.
CLASSIC_KEYS = """version server_state avg_latency max_latency min_latency packets_received packets_sent num_alive_connections
    outstanding_requests znode_count watch_count ephemerals_count approximate_data_size open_file_descriptor_count
    max_file_descriptor_count learners synced_followers pending_syncs last_proposal_size max_proposal_size min_proposal_size""".split()


class Monitoring(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        cls.settings = {"backup": '{to = "%s"}' % cls.enterClassContext(tempfile.TemporaryDirectory())}
        super().setUpClass()

    def test_the_classic_keys_of_mntr_come_within_its_first_bytes(self):
        # The check reads 2,048 bytes, and the counters of an old node are longer than these.
        beginning = harness.four_letter_word(self.ensemble.address(self.ensemble.wait_for_all()), "mntr", harness.PATIENCE_S)[:1700]
        self.assertEqual([key for key in CLASSIC_KEYS if f"zk_{key}\t" not in beginning], [])

    def test_only_the_winner_of_an_election_counts_leader_unavailable_time(self):
        leader = self.ensemble.wait_for_all()
        counts = {node: self.ensemble.fresh_metrics(node) for node in self.ensemble.nodes}
        self.assertGreater(counts[leader]["cnt_leader_unavailable_time"], 0)
        for node in self.ensemble.followers():
            self.assertLess(counts[node]["cnt_leader_unavailable_time"], counts[node]["cnt_unavailable_time"])

    def test_a_request_for_a_thread_dump_does_not_end_the_node(self):
        pid = self.ensemble.pid(1)
        self.ensemble.signal(1, signal.SIGQUIT)
        self.ensemble.server_log(1).wait_for("SIGQUIT is ignored")
        self.client(1).sync("/")
        self.assertEqual(self.ensemble.pid(1), pid)

    def test_a_sasl_login_at_a_node_without_sasl_is_logged(self):
        with RawClient(self.ensemble.address(2)) as client:
            client.connect()
            client.request(SASL, bytes(4))
        self.ensemble.server_log(2).wait_for("tried a SASL login, but this node has no SASL users")


if __name__ == "__main__":
    harness.main()
