"""What a persistent watch gets from the transaction log when its client comes back: every event that it may see."""

import struct
import time

import harness
from kazoo.security import make_acl
from raw_client import CREATED, DELETED, PING, PING_XID, SET_WATCHES_XID, SYNC, RawClient, string, strings
from slow_proxy import SlowProxy, put_proxy_between

SET_WATCHES2, ADD_WATCH = 105, 106
RECURSIVE = 1
UNREADABLE = [make_acl("world", "anyone", write=True, create=True, delete=True, admin=True)]


def come_back(client, since, path):
    """The events that a recursive watch at `path` has missed."""
    body = struct.pack(">q", since) + strings([]) * 4 + strings([path])
    error, _ = client.request(SET_WATCHES2, body, SET_WATCHES_XID)
    assert error == 0, error
    return client.events


class LaggingFollower(harness.EnsembleTest):
    processes = True
    SESSION_TIMEOUT_S = 6
    settings = {"tick": "300ms", "ping-interval": "100ms", "peer-timeout": "60s", "sync-timeout": "60s",
                "init-timeout": "60s"}

    def put_node_1_behind_slow_link(self):
        """The other nodes dial node 1 through the link. Its own calls would bypass the link, so they are cut."""
        ensemble = self.ensemble
        hidden_port = harness.free_ports(1, distances=(0,))
        ensemble.kill(1)
        ensemble.wait_for_leader()
        link = SlowProxy(("127.0.0.1", hidden_port), port=ensemble.base_port + 500)
        self.addCleanup(link.close)
        ensemble.configure(1, {"peer-address": '"127.0.0.1:%d"' % hidden_port})
        for node in (2, 3):
            put_proxy_between(self, 1, node).alter = lambda piece: b""
        ensemble.restart(1)
        return link

    def test_a_client_that_leaves_a_lagging_follower_gets_every_event(self):
        link = self.put_node_1_behind_slow_link()
        leader = self.ensemble.wait_for_all()
        writer = self.client(leader)
        home = self.place(writer)
        created = {}  # path -> when
        with RawClient(self.ensemble.address(1)) as first:
            first.connect(timeout_ms=self.SESSION_TIMEOUT_S * 1000)
            first.request(SYNC, string(home))
            # Like ZooKeeper's Java client, it takes its zxid from replies, but not from events or pings.
            _, _, since = first.reply(first.send_request(ADD_WATCH, string(home) + struct.pack(">i", RECURSIVE)))
            slow_since = time.monotonic()
            link.delay_s = lambda: 4 * (time.monotonic() - slow_since)  # Data arrives ever later, but never stops.

            def write_and_measure_lag():
                created[writer.create(home + "/n-", sequence=True)] = time.monotonic()
                first.request(PING, xid=PING_XID)
                missing = list(created.values())[len(first.events):]
                return missing and time.monotonic() - missing[0] > 3 * self.SESSION_TIMEOUT_S

            harness.wait_until(write_and_measure_lag, "node 1 lags by three session timeouts", 90, pause_s=0.05)
            self.ensemble.kill(1)
        with RawClient(self.ensemble.address(leader)) as second:
            _, session, _ = second.connect(session=first.session, password=first.password, last_zxid=since)
            self.assertEqual(session, first.session)
            received = {path for _, path in first.events + come_back(second, since, home)}
        lost = sorted(set(created) - received)
        self.assertEqual(len(lost), 0, "of %d events, these are lost: %s ..." % (len(created), lost[:3]))


class ProtectedZnodes(harness.EnsembleTest):
    processes = True
    size = 1
    settings = {"snapshot-distance": "1"}  # so that a restart does not apply the deletions again

    def replay(self, since, path):
        with RawClient(self.ensemble.address(1)) as client:
            client.connect()
            return come_back(client, since, path)

    def test_a_replay_shows_no_more_than_plain_reads(self):
        writer = self.client()
        home = self.place(writer)
        since = writer.exists(home).czxid
        writer.create(home + "/key")
        writer.set_acls(home + "/key", UNREADABLE)
        writer.create(home + "/vault", acl=UNREADABLE)
        writer.create(home + "/vault/name")
        writer.create(home + "/open")
        self.assertEqual(self.replay(since, home), [(CREATED, home + "/open")])

        for name in ("key", "vault/name", "vault", "open"):
            writer.delete(home + "/" + name)
        expected = [(CREATED, home + "/open"), (DELETED, home + "/open")]
        self.assertEqual(self.replay(since, home), expected)
        self.ensemble.down()
        self.ensemble.up()
        self.assertEqual(self.replay(since, home), expected)


if __name__ == "__main__":
    harness.main()
