"""Backups from beginning to end, on an ensemble that speaks only TLS, enforces authentication, and keeps its backups in S3."""
import shutil
import signal
import unittest

from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

import harness
import s3_server

LOGIN = "operator:secret"


class BackupStory(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.s3 = s3_server.start(self)
        code, _, errors = harness.run("backup", "init", *self.s3.options("story"))
        self.assertEqual(code, 0, errors)
        self.ensemble = harness.Ensemble(3, {"ballast": "false"})
        self.addCleanup(self.ensemble.close)
        self.ensemble.down()
        self.ensemble.tool("certs", f"--dir={self.dir}/certs", "--server-auth", "127.0.0.1")
        self.ca, certificate = self.dir / "certs/ca.pem", self.dir / "certs/127.0.0.1.pem"
        for node in self.ensemble.nodes:
            self.ensemble.configure(node, {
                "client-port": 0, "actor-port": 0, "secure-client-port": self.ensemble.address(node)[1],
                "tls-certificate": f'"{certificate}"', "peer-tls-certificate": f'"{certificate}"', "peer-tls-ca": f'"{self.ca}"',
                "enforce-auth-schemes": '["digest"]', "backup": f"{{{self.s3.backup_keys('story')}, archive-every = 500ms}}"})
            self.ensemble.restart(node)

    def client(self, node):
        client = KazooClient(self.ensemble.host(node), timeout=30, use_ssl=True, ca=str(self.ca), auth_data=[("digest", LOGIN)],
                             default_acl=[make_digest_acl(*LOGIN.split(":"), all=True)], connection_retry={"max_tries": -1, "max_delay": 1})
        client.start(harness.PATIENCE_S)
        self.addCleanup(harness.close_client, client)
        return client

    def wait_for_archive(self, nodes, zxid):
        with self.ensemble.server_log().shown_on_failure():
            for node in nodes:
                for name, least in ("troupe_backup_archived_zxid", zxid), ("troupe_backup_healthy", 1):
                    self.ensemble.http_metrics(node).wait_for(name, at_least=least, deadline_s=120, pause_s=0.2)

    def contents(self, client, path="/app", stats=False):
        """One request at a time: over TLS, kazoo overlooks a second reply in the same record until its next ping."""
        data, stat = client.get(path)
        found = {path: (data, client.get_acls(path)[0], stat if stats else None)}
        for child in client.get_children(path):
            found.update(self.contents(client, f"{path}/{child}", stats))
        return found

    def test_schedule_lose_the_backup_node_undelete_lose_all_nodes_restore(self):
        everyone = list(self.ensemble.nodes)
        client = self.client(1)
        client.create("/app/config", b"first", makepath=True)
        for number in range(5):
            last_job = client.create("/app/queue/job-", b"%d" % number, sequence=True, makepath=True)
        self.wait_for_archive(everyone, client.exists(last_job).czxid)
        harness.close_client(client)

        # The node that takes the backups is lost.
        lost = self.ensemble.http_metrics(1).wait_for("troupe_backup_node", above=0)
        self.ensemble.kill(lost)
        others = [node for node in everyone if node != lost]
        client = self.client(others[0])
        self.wait_for_archive(others, client.retry(client.set, "/app/config", b"second").mzxid)

        # Somebody deletes the application's znodes.
        before = self.contents(client)
        client.delete("/app", recursive=True)
        self.wait_for_archive(others, client.exists("/").pzxid)
        self.ensemble.tool("undelete", "/app", *self.s3.options("story"), f"--server={self.ensemble.host(others[0])}",
                           f"--auth={LOGIN}", f"--tls-ca={self.ca}")
        client.sync("/")
        self.assertEqual(self.contents(client), before)
        next_job = client.create("/app/queue/job-", b"after the undelete", sequence=True)
        self.assertGreater(next_job, last_job)

        # All nodes are lost, with their disks.
        self.wait_for_archive(others, client.exists(next_job).czxid)
        expected = self.contents(client, stats=True)
        for node in others:
            self.ensemble.signal(node, signal.SIGKILL)
        harness.close_client(client)
        harness.wait_until(lambda: not harness.processes_of(self.ensemble.directory), "the end of all processes", deadline_s=120)
        for node in everyone:
            shutil.rmtree(self.ensemble.data(node))

        self.ensemble.tool("restore", *self.s3.options("story"), *(f"--into={self.ensemble.data(node)}" for node in everyone))
        for node in everyone:
            self.ensemble.restart(node)
        client = self.client(lost)
        self.assertEqual(self.contents(client, stats=True), expected)

        # The restored ensemble goes on in the same repository.
        self.wait_for_archive(everyone, client.set("/app/config", b"third").mzxid)
        self.ensemble.tool("backup", "verify", *self.s3.options("story"))


if __name__ == "__main__":
    unittest.main()
