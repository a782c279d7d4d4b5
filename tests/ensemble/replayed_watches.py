"""What a persistent watch gets from the transaction log when its client comes back: every event that it may see."""

import collections
import select
import socket
import struct
import threading
import time

import harness
from kazoo.security import make_acl
from raw_client import CREATED, DELETED, PING, PING_XID, SET_WATCHES_XID, SYNC, RawClient, string, strings

SET_WATCHES2, ADD_WATCH = 105, 106
RECURSIVE = 1
UNREADABLE = [make_acl("world", "anyone", write=True, create=True, delete=True, admin=True)]


class SlowLink:
    """A relay to a peer port. After slow_down(), data for that port arrives ever later, but never stops."""

    STRETCH = 5

    def __init__(self, port, target_port):
        self.target_port = target_port
        self.slow_since = None
        self.listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self._accept, daemon=True).start()

    def slow_down(self):
        self.slow_since = time.monotonic()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        while True:
            try:
                caller, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self._relay, args=(caller,), daemon=True).start()

    def _due(self):
        now = time.monotonic()
        return now if self.slow_since is None else self.slow_since + (now - self.slow_since) * self.STRETCH

    def _relay(self, caller):
        delayed = collections.deque()
        try:
            with caller, socket.create_connection(("127.0.0.1", self.target_port)) as target:
                while True:
                    wait_s = max(delayed[0][0] - time.monotonic(), 0) if delayed else None
                    for source in select.select([caller, target], [], [], wait_s)[0]:
                        data = source.recv(65536)
                        if not data:
                            return
                        if source is caller:
                            delayed.append((self._due(), data))
                        else:
                            caller.sendall(data)
                    while delayed and delayed[0][0] <= time.monotonic():
                        target.sendall(delayed.popleft()[1])
        except OSError:
            return  # a node is down; its peer calls again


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
        """The other nodes dial node 1, whose id is the lowest."""
        ensemble = self.ensemble
        hidden_port = harness.free_ports(1, distances=(0,))
        ensemble.kill(1)
        ensemble.wait_for_leader()
        link = SlowLink(ensemble.base_port + 500, hidden_port)
        self.addCleanup(link.close)
        ensemble.configure(1, {"peer-address": '"127.0.0.1:%d"' % hidden_port})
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
            link.slow_down()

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
