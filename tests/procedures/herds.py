"""Clients that ask for more at once than a server can buffer, and read it slowly. All are served, and none is disconnected."""

import concurrent.futures
import os
import select
import socket
import ssl
import struct
import unittest

import harness
import scenario
import zoo_servers
from paced_clients import SESSION_TIMEOUT_MS, WINDOW_BYTES, Pace, PacedActorClient, PacedClient, raw

only_troupe = unittest.skipUnless(scenario.SERVER is zoo_servers.Troupe, "ZooKeeper has no such setting")


class Plain(scenario.Scenario):
    client_type = PacedClient
    port_key = None
    io_threads = 1

    def setUp(self):
        super().setUp()
        server = self.machines(f"maxSessionTimeout={SESSION_TIMEOUT_MS}", size=1, memory_mib=256, flags=["-Djute.maxbuffer=5000000"])
        self.address, self.tls, self.pace = server.address(1), None, Pace(mbit_per_s=100)
        if scenario.SERVER is zoo_servers.Troupe:
            self.configure_troupe(server)
        server.up()
        self.writer = self.client(server)

    def configure_troupe(self, server):
        server.flags.append(f"--set=io-threads={self.io_threads}")
        if self.port_key:
            self.address = server.address(1, distance=1)
            server.flags.append(f"--set={self.port_key}={self.address[1]}")
        if self.port_key == "secure-client-port":
            certs, ip = server.path(1, "certs"), self.address[0]
            self.assertEqual(harness.run("certs", f"--dir={certs}", "--server-auth", ip)[0], 0)
            server.flags += [f"--set=tls-certificate={certs}/{ip}.pem", f"--set=secure-client-address={ip}"]
            self.tls = ssl.create_default_context(cafile=certs / "ca.pem")

    def reader(self):
        client = self.client_type(self.address, self.pace, self.tls)
        self.addCleanup(client.socket.close)
        client.open_session()
        return client

    def body(self, client, xid):
        error, body, _ = client.reply(xid)
        self.assertEqual(error, 0)
        return body

    def assert_herd_is_served(self, size, op, path, change, event, is_current):
        """The herd watches the znode while it is small, and reads it again after the change."""
        read = [(op, raw.path_and_watch(path, True))]
        herd = [self.reader() for _ in range(size)]
        for client in herd:
            self.body(client, *client.send_batch(read))
        change()
        for client in herd:
            self.assertEqual(client.next_event(), (event, path))
        for client in herd:
            client.send_batch(read)
        begun = []

        def is_closed(client):
            # The link stays slow until the server has begun every reply, however long a busy machine takes for that.
            select.select([client.socket], [], [], harness.PATIENCE_S)
            begun.append(client)
            if len(begun) == size:
                self.pace.lift()
            try:
                self.assertTrue(is_current(self.body(client, client.xid)))
                self.body(client, *client.send_batch([(raw.EXISTS, raw.path_and_watch(path))]))
                return False
            except (raw.Closed, ConnectionError):
                return True
        with concurrent.futures.ThreadPoolExecutor(size) as threads:
            self.assertEqual(sum(threads.map(is_closed, herd)), 0, f"connections were closed, of {size}")

    def test_solr_all_watchers_read_a_large_value(self):
        state = os.urandom(4_000_000)
        expected = raw.string(state)
        self.writer.create("/state.json")
        self.assert_herd_is_served(30, raw.GET_DATA, "/state.json", lambda: self.writer.set("/state.json", state), raw.CHANGED,
                                   lambda body: body.startswith(expected))

    def test_dubbo_all_watchers_list_many_providers(self):
        names = [f"{i:-<700}" for i in range(4000)]  # A shorter list would fit into the send buffer of each socket.
        expected = sorted(map(raw.string, names))
        self.writer.create("/providers")
        register = self.writer.transaction()
        for name in names:
            register.create("/providers/" + name, ephemeral=True)
        self.assert_herd_is_served(50, raw.GET_CHILDREN, "/providers", register.commit, raw.CHILDREN,
                                   lambda body: sorted(name for name, in struct.iter_unpack("704s", body[4:])) == expected)

    def test_helix_a_batch_of_large_reads_follows_a_batch_of_stats(self):
        values = {f"/view-{i}": os.urandom(300_000) for i in range(20)}
        for path, value in values.items():
            self.writer.create(path, value)
        paths = list(values) * 15
        client = self.reader()
        for xid in client.send_batch([(raw.EXISTS, raw.path_and_watch(path)) for path in paths]):
            self.body(client, xid)
        # The delete must not overtake the reads that wait.
        *reads, delete = client.send_batch([*((raw.GET_DATA, raw.path_and_watch(path)) for path in paths),
                                            (raw.DELETE, raw.string(paths[-1]) + struct.pack(">i", -1))])
        for xid, path in zip(reads, paths):
            self.assertTrue(self.body(client, xid).startswith(raw.string(values[path])), path)
            if xid == reads[60]:
                self.pace.lift()
        self.body(client, delete)

    def assert_served_after_sending(self, requests):
        """A client with one thread, such as kazoo, cannot read while its write is blocked."""
        self.pace.lift()
        client = self.reader()
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, WINDOW_BYTES)
        for xid in [xid for request in requests for xid in client.send_batch([request])]:
            self.body(client, xid)

    def test_a_client_sends_large_writes_and_reads_before_it_takes_any_reply(self):
        path = self.writer.create("/value")
        write = (raw.SET_DATA, raw.string(path) + raw.string(bytes(500_000)) + struct.pack(">i", -1))
        self.assert_served_after_sending([write, (raw.GET_DATA, raw.path_and_watch(path))] * 28)

    def test_a_client_sends_many_creates_before_it_takes_any_reply(self):
        self.assert_served_after_sending([(raw.CREATE, raw.create_body(f"/{i:-<10000}")) for i in range(1500)])


@only_troupe
class Tls(Plain):
    port_key = "secure-client-port"


@only_troupe
class IoThreads(Plain):
    io_threads = 3


@only_troupe
class ActorPort(Plain):
    client_type = PacedActorClient
    port_key = "actor-port"


@only_troupe
class FullPool(scenario.Scenario):
    def test_the_tree_grows_beside_a_very_large_value_while_readers_fill_the_pool(self):
        server = self.ensemble(f"maxSessionTimeout={SESSION_TIMEOUT_MS}", size=1, memory_mib=256, flags=["-Djute.maxbuffer=12000000"])
        writer = self.client(server)
        paths = [writer.create(f"/view-{i}", bytes(900_000)) for i in range(80)]
        writer.create("/configset", bytes(11_000_000))
        for path in paths:
            reader = PacedClient(server.address(1), Pace(mbit_per_s=100))
            self.addCleanup(reader.socket.close)
            reader.open_session()
            reader.send_batch([(raw.GET_DATA, raw.path_and_watch(path))])

        def is_full():
            metrics = harness.parse_metrics(harness.four_letter_word(server.address(1), "mntr"))
            return int(metrics["memory_waiting_connections"]) + int(metrics["stalled_connections_closed_total"]) > 0
        server.wait_for(is_full, "the pool is full")
        for i in range(20):
            writer.create(f"/new-{i}")


if __name__ == "__main__":
    harness.main()
