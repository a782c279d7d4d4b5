"""What must hold before the seal, at one real ZooKeeper server."""

import shutil
import sys

from kazoo.security import make_acl

import clients
import harness
from migration_case import MigrationCase
from zookeeper_ensemble import SUPERUSER

sys.path.append(str(harness.SOURCE / "tests/ensemble"))
from slow_proxy import SlowProxy  # noqa: E402


class Readiness(MigrationCase):
    def start_one_server(self, lines=""):
        self.start_zookeeper("standaloneEnabled=false\nreconfigEnabled=true\n" + lines, size=1)
        self.source = "--zookeeper=" + self.zookeeper.connect
        self.writer = self.client(self.zookeeper.connect)
        self.writer.add_auth("digest", SUPERUSER)

    def client(self, address):
        client = clients.connect(address)
        self.addCleanup(harness.close_client, client)
        return client

    def restart(self, node, settings):
        self.troupe.kill(node)
        self.troupe.configure(node, settings)
        self.troupe.start(node)

    def assert_stays_unsealed(self, text):
        self.troupe.wait_for_status(text)
        for options in ["--dry-run"], ["--wait=1"], ["--guided", "--wait=0"]:
            code, output = self.troupe.attempt("cutover", self.source, *options)
            self.assertEqual(code, 1, output)
            self.assertIn(text, output)
        self.writer.create("/unsealed-", sequence=True)

    def test_nodes_without_peers_or_memory_get_no_seal(self):
        self.start_one_server("localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true")
        for i in range(30):
            self.writer.create("/large-%d" % i, bytes(1_000_000))
        for node in self.troupe.nodes:
            secret = self.write("a secret that only node %d has, and that is long enough" % node, "secret-%d" % node)
            secret.chmod(0o600)
            self.troupe.configure(node, {"peer-secret": '"%s"' % secret})
        self.troupe.start()
        self.assert_stays_unsealed("node 1 does not reach node 2")

        for node in self.troupe.nodes:
            self.restart(node, {"peer-secret": None, **({"memory": '"64MiB"', "max-session-timeout": "100s"} if node == 3 else {})})
        self.assert_stays_unsealed("[check: room]")
        code, out, _ = harness.run("migrate", "check", self.source, "--config-file=" + self.troupe.path(3, "node.conf"))
        self.assertEqual(code, 1, out)
        self.assertRegex(out, r"(?s)has local sessions.*max-session-timeout = 120000ms.*raise `memory`")

        self.restart(3, {"memory": '"%sMiB"' % out.split("memory: about ")[1].split()[0]})
        self.troupe.wait_until_ready()
        self.troupe.migrate("cutover", self.source, "--dry-run")
        self.assertIn("accepts writes", self.troupe.migrate("cutover", self.source))
        self.passed = True

    def test_verify_names_what_differs_without_a_digest(self):
        self.start_one_server("digest.enabled=false")
        proxy = SlowProxy(harness.parse(self.zookeeper.quorum_ports)[0])
        self.addCleanup(proxy.close)
        proxy.alter = lambda piece: piece.replace(b"intact", b"broken")
        self.troupe.configure(2, {"mirror": '"%s:%d"' % proxy.address})
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.troupe.migrate("verify", self.source)
        code, _, err = harness.run("migrate", "verify", self.source, "--server=" + self.troupe.host(1), "--auth=" + SUPERUSER)
        self.assertEqual(code, 1, err)
        self.assertIn("not every voter was compared", err)
        self.writer.create("/data", b"intact")
        self.writer.create("/acl", acl=[make_acl("digest", "intact:hash", all=True)])
        self.writer.create("/intact")
        code, output = self.troupe.attempt("verify", self.source)
        self.assertEqual((code, output.count(" 0 differ")), (1, 2), output)
        self.assertIn("  /acl: ACL\n  /broken: only at Troupe\n  /data: data\n  /intact: only at ZooKeeper\n", output)
        code, out, _ = harness.run("migrate", "verify", self.source, "--server=" + self.troupe.host(1))
        self.assertEqual(code, 1, out)
        self.assertIn("/acl: cannot be read", out)
        self.passed = True

    def test_a_mirror_gives_curator_no_addresses_and_keeps_the_acl_of_the_member_list(self):
        self.start_one_server()
        acl = [make_acl("world", "anyone", read=True), make_acl("ip", "127.0.0.1", all=True)]
        self.troupe.start(1)
        early = self.client(self.troupe.host(1))
        self.writer.set_acls("/zookeeper/config", acl)
        self.troupe.start(2, 3)
        self.troupe.wait_until_ready()
        self.troupe.migrate("verify", self.source)
        self.assertNotIn(b";", early.get("/zookeeper/config")[0])
        self.troupe.migrate("cutover", self.source)
        self.troupe.wait_for_all()
        harness.wait_until(lambda: ";" + self.troupe.host(1) in early.retry(early.get, "/zookeeper/config")[0].decode(),
                           "the member list has client addresses")
        self.assertEqual(early.retry(early.get_acls, "/zookeeper/config")[0], acl)
        self.passed = True

    def test_a_restored_ensemble_serves_although_it_still_has_the_key_mirror(self):
        self.start_one_server()
        self.writer.create("/kept", b"data")
        self.troupe.start()
        self.troupe.migrate("cutover", self.source)
        self.troupe.wait_for_all()
        self.zookeeper.kill()
        repository = "--repository=%s" % (self.dir / "backups")
        code, _, err = harness.run("backup", "now", repository, "--data=%s" % self.troupe.data(1))
        self.assertEqual(code, 0, err)
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        for node in 2, 3:
            shutil.rmtree(self.troupe.data(node))
        code, _, err = harness.run("restore", repository, "--replace", "--into=%s" % self.troupe.data(1))
        self.assertEqual(code, 0, err)
        self.troupe.start()
        self.troupe.wait_for_all()
        self.assertEqual(self.client(self.troupe.host(3)).get("/kept")[0], b"data")
        self.passed = True


if __name__ == "__main__":
    harness.main()
