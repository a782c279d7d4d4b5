"""`troupe import --server --into` copies a running server, with exact Stats and sequence counters."""

import shutil
import unittest

from kazoo.client import KazooClient

import harness
import zoo_servers
from zookeeper_data import everything, fill, standalone_zookeeper


class StartedFrom(harness.Ensemble):
    def __init__(self, imported):
        self.imported = imported
        super().__init__(1)

    def _up(self, settings):
        shutil.move(self.imported, self.path(1, "data"))
        return super()._up(settings)


@harness.needs_processes
class ServerImport(harness.CommandTest):
    def client(self, server):
        client = KazooClient(server.connect)
        self.addCleanup(harness.close_client, client)
        client.start(timeout=harness.PATIENCE_S)
        return client

    def check_copy_of(self, source, address):
        fill(source)
        client = self.client(source)
        command = ("import", "--server=" + source.connect, f"--into={self.dir}/data")
        self.assertIn("use --auth of a superuser", harness.run(*command)[2])
        command += ("--auth=ann:pass",)
        client.create("/active", ephemeral=True)
        self.assertIn("/active is ephemeral", harness.run(*command)[2])
        self.assertIn("/active is ephemeral", harness.run(*command, "--dry-run")[2])
        self.assertIn("left out 1 ephemeral", harness.run(*command, "--dry-run", "--rehearsal")[2])
        client.delete("/active")
        self.assertIn("Not a directory", harness.run(*command, f"--into={self.write('', 'file')}/data")[2])
        self.assertFalse((self.dir / "data").exists())
        before = everything(address)
        code, _, err = harness.run(*command)
        self.assertEqual(code, 0, err)
        self.assertEqual(everything(address), before)
        copy = StartedFrom(self.dir / "data")
        self.addCleanup(copy.close)
        after = everything(copy.address(1))
        self.assertEqual(after.keys(), before.keys())
        for path in before.keys() - {"/zookeeper/config"}:
            self.assertEqual(after[path], before[path], path)
        for prefix in "/s-", "/counter/s-", "/together/s-":
            self.assertEqual(self.client(copy).create(prefix, sequence=True), client.create(prefix, sequence=True))

    @unittest.skipUnless(zoo_servers.installed, zoo_servers.NEEDS)
    def test_zookeeper(self):
        source = standalone_zookeeper()
        self.addCleanup(source.close)
        source.up()
        self.check_copy_of(source, source.address(1))

    def test_a_server_that_announces_keepers_api(self):
        source = harness.Ensemble(1, {"clickhouse-keeper": "true"})
        self.addCleanup(source.close)
        self.check_copy_of(source, source.address(1))


if __name__ == "__main__":
    harness.main()
