"""What `troupe migrate` refuses, the remedies of its findings, and quorum TLS and DIGEST-MD5, at real ZooKeeper servers without load."""

import pathlib
import shutil

from kazoo.security import make_acl

import clients
import harness
from migration_case import ALLOW_DIGEST_MD5, MigrationCase
from slow_proxy import SlowProxy
from zoo_servers import SUPERUSER

JAAS = """
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_learner="right"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="learner" password="right"; };
"""


class Guards(MigrationCase):
    def client(self, address):
        client = clients.connect(address)
        self.addCleanup(harness.close_client, client)
        return client

    def assert_fails(self, result, code, *parts):
        self.assertEqual(result[0], code, result[1])
        for part in parts:
            self.assertIn(part, result[1])

    def guided(self, *directories):
        return self.troupe.attempt("cutover", "--guided", *("--zookeeper-data=%s" % one for one in directories))

    def check(self, *options):
        code, out, err = harness.run("migrate", "check", "--zookeeper=" + self.zookeeper.connect, *options)
        return code, out + err

    def start_with_node_1_cut_off(self, leader):
        """Returns the proxy through which node 1 then mirrors, until its next start."""
        proxy = SlowProxy(("127.0.0.1", harness.free_ports(1)))
        self.addCleanup(proxy.close)
        entries = self.zookeeper.quorum_ports.split(",")
        entries[leader - 1] = "%s:%d" % proxy.address
        self.troupe.configure(1, {"mirror": '"%s"' % ",".join(entries)})
        self.troupe.start()
        finding = self.troupe.wait_for_finding("mirror-not-in-sync", node=1)
        self.troupe.configure(1, {"mirror": '"%s"' % self.zookeeper.quorum_ports})
        self.assert_fails(self.troupe.status("--safe-to-stop=2"), 1, "not in sync with ZooKeeper")
        proxy.target = harness.parse(self.zookeeper.quorum_ports)[leader - 1]
        self.troupe.run_remedy(finding, "catches up by itself")
        self.troupe.wait_until_gone("mirror-not-in-sync")
        return proxy

    def corrupt_and_repair_node_1(self, proxy, writer):
        data = b"intact" * 3  # The proxy may split one of these words.
        proxy.alter = lambda piece: piece.replace(b"intact", b"broken")
        writer.set("/mirrored", data)
        self.troupe.server_log(1).wait_for("takes a new snapshot: its tree does not match")
        # The proxy corrupts the new copy too.
        harness.wait_until(lambda: writer.set("/mirrored", data) and "DIFFERS" in self.troupe.attempt("status")[1],
                           "the new copy differs", pause_s=0.2)
        finding = self.troupe.wait_for_finding("mirror-differs", node=1)
        self.assert_fails(self.troupe.attempt("cutover", "--guided"), 2, "differs from ZooKeeper's digest")
        recopy = ("migrate", "recopy", "--config-file=" + self.troupe.path(1, "node.conf"))
        request = pathlib.Path(self.troupe.data(1), "recopy")
        self.assertIn("would move", harness.run(*recopy, "--dry-run")[1])
        self.assertFalse(request.exists())
        self.assertIn("will move", harness.run(*recopy)[1])
        request.unlink()
        self.troupe.run_remedy(finding, "copy ZooKeeper's data again")
        self.troupe.wait_until_ready()
        reader = self.client(self.troupe.host(1))
        self.assertEqual(reader.get("/mirrored")[0], data)
        reader.stop()
        self.troupe.wait_for_status("agrees", count=3)
        self.troupe.wait_until_gone("mirror-differs")
        self.assertEqual(len(list(pathlib.Path(self.troupe.data(1)).glob("before-*/log"))), 1)

    def stop_zookeeper_that_is_back(self):
        findings = [self.troupe.wait_for_finding("zookeeper-is-back", node) for node in self.troupe.nodes]
        self.assertEqual(self.troupe.status()[0], 0)
        self.zookeeper.kill()
        for finding in findings:
            self.troupe.run_remedy(finding, "Stop all ZooKeeper servers")
            self.troupe.wait_for_all()
        self.troupe.wait_until_gone("zookeeper-is-back")

    def test_the_guided_cut_over_takes_only_the_whole_history_of_a_stopped_ensemble(self):
        self.start_zookeeper("authProvider.1=org.apache.zookeeper.server.auth.KeyAuthenticationProvider\n"
                             "authProvider.2=org.apache.zookeeper.server.auth.SASLAuthenticationProvider")
        leader, (lagging, follower) = self.zookeeper.wait_for_all(), self.zookeeper.followers()
        data = self.zookeeper.data
        writer = self.client(self.zookeeper.host(leader))
        writer.create("/plug-in", acl=[make_acl("key", "5", all=True)])
        self.assert_fails(self.check("--auth=" + SUPERUSER), 1, "/plug-in has the scheme key, which Troupe does not have")
        writer.delete("/plug-in")
        writer.create("/private", acl=[make_acl("sasl", "ann", all=True)])
        self.assertRegex(self.check(f"--auth={SUPERUSER}\n")[1], r"(?s)cut-over: guided.*/private has the scheme sasl")
        self.assertIn("1 znodes and their subtrees could not be read", self.check()[1])
        early = [shutil.copytree(data(server), self.dir / str(server)) for server in (leader, follower)]
        writer.create("/mirrored")
        proxy = self.start_with_node_1_cut_off(leader)
        self.corrupt_and_repair_node_1(proxy, writer)
        self.assertIn("session 0x%x" % writer.client_id[0], self.troupe.migrate("status", "--zookeeper=" + self.zookeeper.connect))
        self.assert_fails(harness.run("migrate", "check", "--zookeeper=" + self.troupe.connect), 1, "is a Troupe node")

        self.assert_fails(self.troupe.attempt("cutover", "--zookeeper=" + self.zookeeper.connect), 2, "reconfig disabled", "--guided")
        self.assert_fails(self.guided(data(leader), data(follower)), 2, "still runs", "is a ZooKeeper server")
        self.assert_fails(self.guided(*early), 2, "still runs", "listens")
        self.assertNotIn("holding", self.troupe.migrate("status"))
        self.troupe.migrate("cutover", "--guided")
        self.assert_fails(self.guided(*early), 2, "still runs")
        self.assertEqual(self.troupe.migrate("status").count("holding"), 3)
        self.troupe.migrate("cutover", "--guided", "--cancel")
        self.assertNotIn("holding", self.troupe.migrate("status"))
        self.assert_refused(harness.run("import", "--zookeeper=%s" % data(leader), "--into=%s/new" % self.dir), "still runs")
        self.assert_refused(harness.run("migrate", "cutover", "--guided", "--server=" + self.troupe.connect, "--auth=super:wrong"))

        # These writes reach neither the mirror nor the lagging server, and fill several pieces of a tail.
        self.client(self.troupe.connect).stop()
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        self.assertIn("may lack acknowledged writes", harness.run("export", "--data=%s" % self.troupe.data(1))[2])
        self.zookeeper.kill(lagging)
        for i in range(5):
            writer.create("/late-%d" % i, b"%d" % i * 50_000, ephemeral=i == 0)
        before = {path: writer.get(path) for path in ("/late-%d" % i for i in range(5))}
        self.zookeeper.kill()
        self.assert_fails(self.check(), 1, "In the way")
        self.assert_fails(self.troupe.attempt("cutover", "--guided", "--zookeeper-data=%s" % data(leader), "--wait=0"), 1,
                          "Do not start ZooKeeper again")
        for node in self.troupe.nodes:
            pathlib.Path(self.troupe.data(node), "recopy").touch()
        self.troupe.start()
        self.troupe.wait_for_status("searching  ", count=3)
        self.troupe.server_log(1).wait_for("recopy: ignored and removed, because no address in `mirror` accepts")
        finding = self.troupe.wait_for_finding("mirror-not-in-sync", node=1)
        harness.wait_until(lambda: self.troupe.status()[0] == 1, "troupe status fails")
        harness.wait_until(lambda: '"serving":false' in self.troupe.status("--json")[1], "the JSON agrees with the exit code")
        self.assert_fails(self.guided(data(leader)), 2, "1 of ZooKeeper's 3 voters")
        no_voter = shutil.copytree(data(lagging), self.dir / "no-voter")
        (no_voter / "myid").write_text("4\n")
        self.assert_fails(self.guided(data(lagging), no_voter), 2, "1 of ZooKeeper's 3 voters")
        self.assert_fails(self.guided(*early), 1, "does not contain", "Troupe has not taken over")
        self.assertNotIn("taken over", self.troupe.attempt("status")[1])

        self.assertIn("would take over", self.troupe.migrate("cutover", "--guided", "--dry-run",
                                                             *("--zookeeper-data=%s" % data(one) for one in (lagging, follower))))
        self.troupe.run_remedy(finding, "finish the cut-over", COPY_1=data(lagging), COPY_2=data(follower))
        self.troupe.server_log(1).wait_for("Troupe has taken over")
        self.troupe.wait_until_gone("mirror-not-in-sync")
        self.assert_fails(self.guided(data(lagging), data(follower)), 0, "Troupe has taken over")
        self.assert_fails(self.troupe.attempt("cutover", "--guided", "--cancel"), 2, "cannot be cancelled")
        reader = self.client(self.troupe.connect)
        self.assertEqual({path: reader.get(path) for path in before}, before)

        self.zookeeper.start(leader, follower)
        self.troupe.wait_for_status("ZooKeeper has had a leader since the cut-over")
        late_request = pathlib.Path(self.troupe.data(2), "recopy")
        late_request.touch()
        self.stop_zookeeper_that_is_back()
        self.troupe.server_log(2).wait_for("recopy: ignored and removed, because the cut-over has begun")
        self.assertFalse(late_request.exists() or any(late_request.parent.glob("before-*")))
        self.passed = True

    def test_quorum_tls_and_digest_md5(self):
        key, certificate, both = self.make_certificates()
        password = self.write("wrong\n", "password")
        self.start_zookeeper(
            "reconfigEnabled=true\nsslQuorum=true\nssl.quorum.keyStore.location=%s\nssl.quorum.trustStore.location=%s\n"
            "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true" % (both, certificate),
            [ALLOW_DIGEST_MD5, "-Djava.security.auth.login.config=%s" % self.write(JAAS, "jaas.conf")],
            {"mirror-tls-certificate": '"%s"' % certificate, "mirror-tls-key": '"%s"' % key, "mirror-tls-ca": '"%s"' % certificate,
             "mirror-sasl-user": '"learner"', "mirror-sasl-password-file": '"%s"' % password})
        self.troupe.start(1)
        self.troupe.wait_for_status("mirror-sasl")
        self.assert_fails(self.troupe.attempt("cutover", "--zookeeper=" + self.zookeeper.connect, "--wait=0"), 1, "has not sealed")
        finding = self.troupe.wait_for_finding("mirror-not-in-sync", node=1)
        password.write_text("right\n")
        self.troupe.start(2, 3)
        self.troupe.run_remedy(finding, "correct the `mirror` keys")
        self.troupe.wait_until_ready()
        self.troupe.wait_until_gone("mirror-not-in-sync")

        client = self.client(self.troupe.host(1))
        client.create("/through-the-mirror", ephemeral=True)
        self.assertIn("this one may not", self.check()[1])
        self.assertIn("which this identity may send", self.check(f"--auth={SUPERUSER}\n")[1])
        seal = ("cutover", "--zookeeper=" + self.zookeeper.connect)
        self.assert_fails(self.troupe.attempt(*seal, "--zookeeper-auth=some:one"), 2, "does not let this identity")
        self.assertIn("The seal would end", self.troupe.migrate(*seal, "--dry-run"))
        self.assertEqual(self.troupe.migrate("status").count("mirroring"), 3)
        for _ in range(2):
            self.assertIn("Troupe has taken over", self.troupe.migrate(*seal))
        self.assertEqual(client.set("/through-the-mirror", b"x").ephemeralOwner, client.client_id[0])
        self.passed = True


if __name__ == "__main__":
    harness.main()
