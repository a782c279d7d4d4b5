"""The way back to a ZooKeeper at other addresses: the runbook of docs/from-zookeeper.md, its faults, and the offline export."""

import json
import re
import shutil
import socket
import struct
import time

from kazoo.security import make_digest_acl

import clients
import harness
import zoo_servers
from lock_holders import SESSION_TIMEOUT_S, LockHolders
from migration_case import ZooKeeperEnsemble
from migration_runbook import RunbookCase
from mirror_nodes import MirrorNodes
from status_reads import wait_for_finding

PAGE = (harness.SOURCE / "docs/from-zookeeper.md").read_text()


class UnlistedClientPorts(ZooKeeperEnsemble):
    """Its server lines have no client ports, so Curator keeps a connect string that also has the nodes."""

    def server_line(self, node, reader=0):
        line = super().server_line(node, reader).partition(";")[0]
        return f"clientPortAddress=127.0.0.1\nclientPort={self.address(node)[1]}\n{line}" if node == reader else line


class WayBack(RunbookCase):
    def findings(self):
        return {one["id"] for one in json.loads(self.troupe.status("--json")[1])["findings"]}

    def cut_over(self):
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.troupe.migrate("cutover", "--zookeeper=" + self.zookeeper.connect)
        self.zookeeper.kill()
        self.troupe.wait_for_all()

    def restart_nodes(self):
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        self.troupe.start()
        self.troupe.wait_for_all()

    def assert_no_session(self):
        for address in self.troupe.addresses:
            with socket.create_connection(address, harness.PATIENCE_S) as connection:
                connection.sendall(struct.pack(">iiqiqi16s", 44, 0, 0, 10_000, 0, 16, b""))
                self.assertEqual(connection.recv(1), b"")

    def follow_rollback(self):
        for node in self.zookeeper.nodes:
            shutil.rmtree(self.zookeeper.data(node) / "version-2")
        self.zookeeper.reset_configuration()
        options = self.localized(re.search(r"troupe migrate back (.*--zookeeper=.*)", PAGE)[1]).replace("=export", f"={self.dir}/export")
        with self.troupe.begin("back", *options.split()) as command:
            try:
                self.assertTrue(any("Connection refused" in line for line in command.stdout))
                time.sleep(2 * SESSION_TIMEOUT_S)  # a slow operator
                for node in self.zookeeper.nodes:
                    shutil.copytree(self.dir / "export/version-2", self.zookeeper.data(node) / "version-2")
                self.zookeeper.start()
                self.assertEqual(command.wait(3 * harness.PATIENCE_S), 0)
            finally:
                command.kill()
        for node in self.troupe.nodes:
            self.troupe.wait_for_metric(node, "migration_hold", equal=2)
        for node in self.troupe.nodes:
            self.troupe.kill(node)

    def test_clients_keep_their_locks_to_troupe_back_and_to_troupe_again(self):
        self.start_zookeeper("reconfigEnabled=true", servers=UnlistedClientPorts)
        holders = LockHolders(self, f"{self.zookeeper.connect},{self.troupe.connect}")
        owners = holders.owners()
        holders.kazoo.create("/private", acl=[make_digest_acl("ann", "secret", all=True)])
        code, out, _ = harness.run("migrate", "check", "--zookeeper=" + self.zookeeper.connect, "--auth=" + zoo_servers.SUPERUSER)
        self.assertIn("ZooKeeper " + zoo_servers.ZOOKEEPER_VERSION, out)
        self.assertEqual(code, 0)
        self.cut_over()
        self.assertEqual(holders.owners(), owners)

        self.follow_rollback()
        self.assertEqual(holders.owners(), owners)
        self.zookeeper.up()

        # The nodes' machines reboot.
        self.troupe.start()
        for node in self.troupe.nodes:
            self.troupe.wait_for_metric(node, "migration_hold", equal=2)
            self.assertEqual((self.troupe.mode(node), harness.four_letter_word(self.troupe.address(node), "isro")), ("", "null"))
        self.assert_no_session()
        harness.wait_until(lambda: self.findings() == {"returned-to-zookeeper"}, "the status shows only the return")
        self.assertRegex(self.troupe.attempt("status")[1], "migrate back")
        self.troupe.server_log().assert_lacks("stop ZooKeeper's servers for good: the writes")

        for node in self.troupe.nodes:
            self.troupe.kill(node)
            shutil.rmtree(self.troupe.data(node))
        self.cut_over()
        self.assertEqual(holders.owners(), owners)
        self.passed = True

    def start_without_mirror(self, settings=None):
        """ZooKeeper is one server, which does not run yet."""
        self.zookeeper = ZooKeeperEnsemble(size=1)
        self.addCleanup(lambda: self.zookeeper.close(failed=not self.passed))
        self.troupe = MirrorNodes(self.zookeeper, settings)
        self.addCleanup(lambda: self.troupe.close(failed=not self.passed))
        for node in self.troupe.nodes:
            self.troupe.configure(node, {"mirror": None})
            self.troupe.mark_new(node)
        self.troupe.start()
        self.troupe.wait_for_all()
        client = clients.connect(self.troupe.connect)
        self.addCleanup(harness.close_client, client)
        return client

    def start_zookeeper_on(self, export):
        self.zookeeper.kill()
        shutil.rmtree(self.zookeeper.data(1) / "version-2", ignore_errors=True)
        shutil.copytree(self.dir / export / "version-2", self.zookeeper.data(1) / "version-2")
        self.zookeeper.up()

    def test_the_hold_outlasts_the_command_and_the_nodes_until_a_cancel_or_the_right_export(self):
        client = self.start_without_mirror()
        client.create("/lock", ephemeral=True)
        operator = clients.connect(self.troupe.connect)
        self.addCleanup(harness.close_client, operator)
        operator.add_auth("digest", zoo_servers.SUPERUSER)
        members = operator.get("/zookeeper/config")[0].decode().splitlines()
        operator.reconfig(members[self.troupe.followers()[0] - 1].replace("participant", "observer"), None, None)
        for number in range(3):  # several pages
            client.create(f"/large-{number}", bytes(600_000))
        first = ["--zookeeper=" + self.zookeeper.connect, f"--into={self.dir}/first"]
        self.assert_refused(harness.run("migrate", "back", "--server=" + self.troupe.connect, *first, "--yes"), "only a superuser")
        self.assertRegex(self.troupe.attempt("back", *first)[1], "(?s)The plan.*add --yes")
        self.assertIn("give --in-place", self.troupe.attempt("back", "--zookeeper=" + self.troupe.host(1), first[1], "--yes")[1])
        self.assertIn("on their ports", self.troupe.migrate("back", "--zookeeper=" + self.troupe.connect, first[1], "--dry-run"))
        self.assertEqual(self.troupe.attempt("back", *first, "--zookeeper-tls-ca=ca.pem", "--no-wait", "--dry-run")[0], 2)
        # The resolver rejects an empty label without asking a name server.
        typo = "zk..invalid:2181"
        self.assertIn("Warning: cannot tell whether",
                      self.troupe.migrate("back", "--zookeeper=" + typo, f"--into={self.dir}/typo", "--no-wait", "--yes"))
        self.assertIn("cannot tell whether", self.troupe.attempt("back", "--cancel", "--yes")[1])
        self.assertIn("--cancel first", self.troupe.attempt("back", "--in-place", "--yes")[1])
        self.troupe.migrate("back", "--cancel", "--yes", "--assume-stopped=" + typo)
        self.assertIn("Dry run", self.troupe.migrate("back", *first, "--dry-run"))
        client.create("/before")
        with self.troupe.begin("back", *first, "--yes") as command:
            self.assertTrue(any("Waiting for ZooKeeper" in line for line in command.stdout))
            command.kill()
        self.restart_nodes()
        wait_for_finding("--server=" + self.troupe.connect, "migration-hold")
        self.assert_no_session()
        self.assertTrue(client.retry(client.exists, "/lock"))
        waiting = client.create_async("/after-cancel")
        self.troupe.migrate("back", "--cancel", "--yes")
        waiting.get(timeout=harness.PATIENCE_S)

        self.troupe.migrate("back", first[0], f"--into={self.dir}/second", "--yes", "--no-wait")
        self.start_zookeeper_on("first")
        with self.troupe.begin("back") as command:
            self.assertTrue(any("serves other data than the export" in line for line in command.stdout))
            command.kill()
        self.assertIn("cannot cancel", self.troupe.attempt("back", "--cancel", "--yes")[1])
        self.start_zookeeper_on("second")
        wait_for_finding("--server=" + self.troupe.connect, "returned-to-zookeeper")
        client.set_hosts(self.zookeeper.connect)
        self.assertTrue(client.retry(client.set, "/lock", b"").ephemeralOwner)
        self.assertEqual(sorted(client.get_children("/")), ["after-cancel", "before", "large-0", "large-1", "large-2", "lock", "zookeeper"])
        self.assertEqual(client.get("/zookeeper/config")[0], b"")
        self.assertNotIn("migrate-back", client.get_children("/zookeeper"))
        self.assertIn("too late", self.troupe.attempt("back", "--cancel", "--yes")[1])
        self.passed = True

    def test_the_nodes_drop_their_clients_once_a_zookeeper_with_tls_listens_although_the_command_has_ended(self):
        client = self.start_without_mirror()
        client.create("/lock", ephemeral=True)
        session, password = client.client_id
        _, certificate, both = self.make_certificates()
        port = harness.free_ports(1)
        with open(self.zookeeper.path(1, "zoo.cfg"), "a") as file:
            print(f"secureClientPort={port}\nsecureClientPortAddress=127.0.0.1\nssl.keyStore.location={both}\nssl.trustStore.location={certificate}\n"
                  "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory", file=file)
        self.troupe.migrate("back", f"--zookeeper=127.0.0.1:{port}", f"--into={self.dir}/export", "--yes", "--no-wait")
        self.assertTrue(client.exists("/lock"))
        self.start_zookeeper_on("export")
        for node in self.troupe.nodes:
            self.troupe.server_log(node).wait_for("a server with TLS listens")
        harness.wait_until(lambda: not client.connected, "the holder of the lock is disconnected")
        for address in self.troupe.addresses:
            with socket.create_connection(address, harness.PATIENCE_S) as connection:
                connection.sendall(struct.pack(">iiqiqi16s", 44, 0, 0, 10_000, session, 16, password))
                self.assertEqual(connection.recv(1), b"")
        tls = f"--zookeeper-tls-ca={certificate}", f"--zookeeper-tls-certificate={both}"
        self.assertIn("the nodes have released their clients", self.troupe.migrate("back", *tls))
        self.passed = True

    def test_a_session_with_a_secret_password_keeps_its_lock_at_zookeeper(self):
        client = self.start_without_mirror({"enforce-auth-schemes": '["digest"]'})
        client.add_auth("digest", "ann:secret")
        client.stop()  # This session may have begun below level 10.
        for node in self.troupe.nodes:
            self.troupe.wait_for_metric(node, "ensemble_level", equal=10)
        client.start()  # kazoo repeats the login.
        client.create("/lock", ephemeral=True)
        session, secret = client.client_id
        output = self.troupe.migrate("back", "--zookeeper=" + self.zookeeper.connect, f"--into={self.dir}/export", "--yes", "--no-wait")
        self.assertIn("to reconnect", output)
        self.assertNotIn("Warning", output)
        client.retry(client.exists, "/lock")
        self.assertNotEqual(client.client_id[1], secret)
        self.start_zookeeper_on("export")
        wait_for_finding("--server=" + self.troupe.connect, "returned-to-zookeeper")
        client.set_hosts(self.zookeeper.connect)
        self.assertEqual(client.retry(client.set, "/lock", b"").ephemeralOwner, session)
        self.assertEqual(client.client_id[0], session)
        self.passed = True

    def test_the_offline_export_takes_the_newest_directory_and_refuses_a_minority(self):
        client = self.start_without_mirror()
        leader = self.troupe.wait_for_leader()
        self.troupe.kill(leader)
        client.retry(client.ensure_path, "/late")
        for node in filter(self.troupe.runs, self.troupe.nodes):
            self.troupe.kill(node)
        alone, other = (f"--data={self.troupe.data(node)}" for node in (leader, leader % 3 + 1))
        code, _, err = harness.run("export", alone, f"--zookeeper={self.dir}/alone")
        self.assertEqual(code, 2)
        self.assertIn("not the data directories of a majority", err)
        self.assertEqual(harness.run("export", alone, f"--zookeeper={self.dir}/alone", "--accept-data-loss")[0], 0)
        code, out, err = harness.run("export", alone, other, f"--zookeeper={self.dir}/both")
        self.assertEqual((code, err), (0, ""))
        self.assertIn("systemctl disable troupe", out)
        self.start_zookeeper_on("both")
        client.set_hosts(self.zookeeper.connect)
        self.assertTrue(client.retry(client.exists, "/late"))
        self.passed = True


if __name__ == "__main__":
    harness.main()
