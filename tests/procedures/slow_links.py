"""More data than a link carries at once: clients wait, and keep their connections."""

import os

import harness
from scenario import BandwidthScenario

VALUE = os.urandom(200_000)
COUNT = 10


class SlowLinks(BandwidthScenario):
    def assert_throttled(self, link, least_bytes):
        self.assertGreater(link.sent_bytes(), least_bytes)
        self.assertGreater(link.times_throttled(), 0)

    def test_clients_that_share_a_slow_link_all_get_a_large_value(self):
        ensemble = self.ensemble(size=1, memory_mib=256)
        requests, replies = self.limit_clients(ensemble, 1, mbit_per_s=20)
        clients = [self.client(ensemble) for _ in range(COUNT)]
        clients[0].create("/large", VALUE)
        for read in [client.get_async("/large") for client in clients]:
            self.assertEqual(read.get(timeout=harness.PATIENCE_S)[0], VALUE)
        self.assert_throttled(requests, len(VALUE))
        self.assert_throttled(replies, COUNT * len(VALUE))

    def test_a_burst_of_writes_crosses_a_slow_link_without_an_election(self):
        ensemble = self.ensemble()
        link = self.limit_peers(ensemble, mbit_per_s=20)
        client = self.client(ensemble, ensemble.wait_for_leader())
        epoch = client.create("/app", include_data=True)[1].czxid >> 32
        for write in [client.create_async(f"/app/{i}", VALUE) for i in range(COUNT)]:
            write.get(timeout=harness.PATIENCE_S)
        self.assert_children(ensemble, "/app", map(str, range(COUNT)))
        self.assertEqual(client.set("/app", b"").mzxid >> 32, epoch)
        self.assert_throttled(link, 2 * COUNT * len(VALUE))


if __name__ == "__main__":
    harness.main()
