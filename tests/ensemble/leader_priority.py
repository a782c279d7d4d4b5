"""Leadership returns to the node with the highest leader-priority."""

import harness


class PreferredLeader(harness.EnsembleTest):
    processes = True
    settings = {"ballast": "false", "sync-timeout": "5s"}  # The transfer waits for a multiple of it.

    def test_a_restarted_node_with_a_higher_priority_takes_over(self):
        leader = self.ensemble.wait_for_all()
        preferred, other = self.ensemble.followers()
        client = self.client(other)
        path = self.place(client)
        self.ensemble.kill(preferred)
        self.ensemble.configure(preferred, {"leader-priority": 1})
        self.ensemble.restart(preferred)
        self.ensemble.server_log(leader).wait_for("node %d has a higher leader-priority" % preferred)
        harness.wait_until(lambda: self.ensemble.leader() == preferred, "the preferred node leads")
        client.retry(client.set, path, b"after the transfer")


if __name__ == "__main__":
    harness.main()
