"""The base of the tests in which clients work through a migration."""

import collections
import os
import re
import subprocess
import unittest

import clients
import harness
import history
import zoo_servers
from mirror_nodes import MirrorNodes
from recorder import Recorder

ZOO_CFG = "initLimit=20\npreAllocSize=256\nmaxSessionTimeout=120000\n4lw.commands.whitelist=srvr,cons,conf,mntr\n"
# By default, ZooKeeper 3.10 refuses DIGEST-MD5.
ALLOW_DIGEST_MD5 = "-Dzookeeper.fips-mode=false"


class ZooKeeperEnsemble(zoo_servers.ZooKeeper):
    def __init__(self, lines="", flags=(), size=3):
        super().__init__(ZOO_CFG + lines, flags, size, memory_mib=128)


class OlderEnsemble(ZooKeeperEnsemble, zoo_servers.DebianZooKeeper):
    pass


@unittest.skipUnless(zoo_servers.installed and clients.installed,
                     "needs Java 25, Maven 3.10, and Debian's packages zookeeper and libcurator-recipes-java")
class MigrationCase(harness.CommandTest):
    passed = False

    def start_zookeeper(self, lines="", flags=(), settings=None, size=3, servers=ZooKeeperEnsemble):
        """Also configures the Troupe nodes."""
        self.zookeeper = servers(lines, flags, size)
        self.addCleanup(lambda: self.zookeeper.close(failed=not self.passed))
        self.troupe = MirrorNodes(self.zookeeper, settings)
        self.addCleanup(lambda: self.troupe.close(failed=not self.passed))
        self.zookeeper.up()

    def make_certificates(self):
        """One for all servers and nodes, which is its own CA."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                        "-subj", "/CN=localhost", "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost", "-keyout", "key.pem",
                        "-out", "certificate.pem"], cwd=self.dir, check=True, capture_output=True)
        key, certificate = self.dir / "key.pem", self.dir / "certificate.pem"
        return key, certificate, self.write(key.read_text() + certificate.read_text(), "both.pem")

    def start_clients(self):
        self.recorder = Recorder()
        self.addCleanup(self.recorder.close)
        self.clients = clients.Clients(self.recorder, self.zookeeper.addresses, self.dir / "curator.log")
        self.addCleanup(self.clients.close)
        self.clients.start()
        self.clients.wait_for_writes("at ZooKeeper")

    def move_early_clients(self):
        """One to each node. The others learn Troupe's addresses only when ZooKeeper is to go."""
        for i, port in enumerate(self.clients.early):
            port.point_at(self.troupe.addresses[i:] + self.troupe.addresses[:i], now=True)
        self.clients.wait_for_writes("through the mirror")
        self.assertEqual({port.server in self.troupe.addresses for port in self.clients.early}, {True})

    def before_cut_over(self):
        self.assertEqual({port.server in self.zookeeper.addresses for port in self.clients.late}, {True})
        for port in self.clients.late:
            port.point_at(self.troupe.addresses)
        self._connections = {port: (port.server, port.connections) for port in self.clients.early}

    def assert_connections_kept(self, except_at=()):
        for port, (server, count) in self._connections.items():
            if server not in except_at:
                self.assertEqual((port.server, port.connections), (server, count), "client %d has reconnected" % port.number)

    def assert_same_trees(self):
        readers = [clients.connect(self.troupe.host(node)) for node in self.troupe.nodes]
        for reader in readers:
            self.addCleanup(harness.close_client, reader)

        def read_without_a_write_between():
            """The leader may still be deleting Curator's empty containers."""
            readers[0].sync("/")
            before = readers[0].last_zxid
            trees = [harness.tree_through(reader) for reader in readers]
            readers[0].sync("/")
            return trees if readers[0].last_zxid == before else None

        trees = harness.wait_until(read_without_a_write_between, "the tree is at rest")
        self.assertEqual(trees[0], trees[1])
        self.assertEqual(trees[0], trees[2])

    def finish_and_judge(self):
        """After the cut-over, with all nodes running."""
        self.assertIn("Troupe has taken over.", self.troupe.wait_until_ready())
        self.clients.wait_for_writes("after the cut-over")
        self.clients.finish()
        self.clients.close()
        self.recorder.close()
        self.troupe.wait_for_all()
        self.assert_same_trees()
        self.zookeeper.kill()
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        kinds = collections.Counter(entry["entry"] for entry in self.recorder.entries)
        self.assertEqual(kinds["expired"], 0)
        self.assertGreater(kinds["event"], 20)
        # A ZooKeeper server may answer a sync before it has applied a write that another server has already shown.
        entries = self.recorder.entries_without_syncs_at(self.zookeeper.addresses)
        verdict = history.judge(entries, map(self.zookeeper.data, self.zookeeper.nodes),
                                map(self.troupe.data, self.troupe.nodes),
                                os.environ.get("MIGRATION_HISTORY", self.dir / "history.jsonl"))
        print(re.sub(r"^\S+ ", "", verdict), flush=True)
        self.passed = True
