"""The metrics of ZooKeeper's Grafana dashboard (10465) count what has happened."""

import harness
import raw_client


@harness.needs_processes
class Dashboard(harness.EnsembleTest):
    processes = True

    def fresh_page(self, node):
        return self.ensemble.fresh_metrics(node, self.ensemble.http_metrics(node))

    def wait_for_growth(self, node, before, expected):
        def growth(now):
            return {name: now.get(name, 0) - before.get(name, 0) for name in expected}
        self.ensemble.http_metrics(node).wait_until(lambda now: all(more >= expected[name] for name, more in growth(now).items()),
                                                    "the metrics grow by %s" % expected, show=growth)
        self.assertEqual(growth(self.fresh_page(node)), expected)

    def test_a_write_is_counted_at_each_stage(self):
        e = self.ensemble
        follower, other = e.followers()
        leader = e.leader()
        # Without the third node, a commit proves that these two have synced, so no earlier transaction is counted late.
        e.kill(other)
        self.addCleanup(e.wait_for_all)
        self.addCleanup(e.restart, other)
        client = self.client(follower)
        client.sync("/")
        before = {node: self.fresh_page(node) for node in (leader, follower)}
        client.exists("/app", watch=lambda event: None)
        client.create("/app", b"123")
        client.get("/app", watch=lambda event: None)
        client.get_children("/app", watch=lambda event: None)
        client.set("/app", b"4")
        client.create("/app/x")
        client.exists("/app/x", watch=lambda event: None)
        client.delete("/app/x")
        everywhere = {'write_per_namespace_count{key="app"}': 4, 'write_per_namespace_sum{key="app"}': 7 + 5 + 6 + 6,
                      "sync_processor_request_queued": 4, "sync_processor_batch_size_sum": 4, "request_commit_queued": 4,
                      "propagation_latency_count": 4, "proposal_ack_creation_latency_count": 4}
        self.wait_for_growth(leader, before[leader], {
            **everywhere, "commit_count": 4, "prep_processor_request_queued": 4, "quorum_ack_latency_count": 4,
            'ack_latency_count{key="%d"}' % follower: 4, "learner_commit_received_count": 0})
        self.wait_for_growth(follower, before[follower], {
            **everywhere, "commit_count": 0, "learner_commit_received_count": 4, "learner_proposal_received_count": 4,
            "proposal_latency_count": 4, "commit_propagation_latency_count": 4, 'read_per_namespace_count{key="app"}': 3,
            **{"node_%s_watch_count_sum" % event: 1 for event in ("created", "changed", "children", "deleted")}})

    def test_a_reconnect_is_counted_at_its_node_and_at_the_leader(self):
        e = self.ensemble
        follower = e.followers()[0]
        leader = e.leader()
        with raw_client.RawClient(e.address(leader)) as first:
            _, session, password = first.connect(timeout_ms=40000)
        before = {node: self.fresh_page(node) for node in (leader, follower)}
        with raw_client.RawClient(e.address(follower)) as client:
            client.connect(session=session, password=password)
        self.wait_for_growth(leader, before[leader], {"revalidate_count": 1})
        self.wait_for_growth(follower, before[follower], {"connection_request_count": 1, "connection_revalidate_count": 1})

    def test_a_restart_is_counted_as_a_synchronization(self):
        e = self.ensemble
        follower = e.followers()[0]
        leader = e.leader()
        before = self.fresh_page(leader)
        e.kill(follower)
        e.restart(follower)
        e.wait_for_all()
        self.wait_for_growth(leader, before, {"diff_count": 1, "snap_count": 0})
        self.wait_for_growth(follower, {}, {"follower_sync_time_count": 1, "dbinittime_count": 1, "startup_txns_loaded_count": 1})

    def test_flushes_of_the_transaction_log_are_timed(self):
        self.place(self.client(1))
        self.ensemble.http_metrics(1).wait_for("sync_processor_queue_flush_time_ms_count", above=0)

    def test_the_process_is_described(self):
        now = self.fresh_page(1)
        for name in ("cpu_seconds_total", "start_time_seconds", "open_fds", "max_fds", "virtual_memory_bytes", "resident_memory_bytes"):
            self.assertGreater(now["process_" + name], 0, name)
        self.assertEqual([name for name in now if name.startswith("jvm")], [])


if __name__ == "__main__":
    harness.main()
