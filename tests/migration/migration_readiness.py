"""What must hold before the seal, at one real ZooKeeper server."""

import re
import select
import shutil
import subprocess

from kazoo.security import make_acl

import clients
import harness
from migration_case import ALLOW_DIGEST_MD5, MigrationCase
from slow_proxy import SlowProxy
from zoo_servers import JAVA, SUPERUSER


class Readiness(MigrationCase):
    def start_one_server(self, lines="", flags=()):
        self.start_zookeeper("standaloneEnabled=false\nreconfigEnabled=true\n" + lines, flags, size=1)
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

    def assert_lacks_login(self, result):
        self.assertEqual(result[0], 2, result[1])
        self.assertIn("[check: login]", result[1])

    def test_nodes_without_peers_or_memory_get_no_seal(self):
        self.start_one_server("localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true")
        for i in range(36):  # Enough without the resident overhead, which a sanitizer build does not count.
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

    def test_the_cut_over_publishes_no_client_address_if_zookeeper_had_none(self):
        self.start_one_server()
        self.zookeeper.stop()
        self.zookeeper.reset_configuration()
        zoo_cfg = self.zookeeper.path(1, "zoo.cfg")
        zoo_cfg.write_text(zoo_cfg.read_text().replace(";127.0.0.1:", "\nclientPortAddress=127.0.0.1\nclientPort="))
        self.zookeeper.up()
        for node in self.troupe.nodes:
            self.troupe.configure(node, {"members": re.sub(r', clients = ".*?"', "", self.troupe.setting(node, "members"))})
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.troupe.migrate("cutover", self.source)
        self.troupe.wait_for_all()
        logs = b"".join(file.read_bytes() for file in self.zookeeper.data(1).glob("version-2/log.*"))
        self.assertEqual(set(re.findall(rb":participant;?", logs)), {b":participant"})
        self.assertNotIn(b";", self.client(self.troupe.host(1)).get("/zookeeper/config")[0])
        self.passed = True

    def test_curator_with_its_ensemble_tracker_moves_to_the_mirror_and_back(self):
        self.start_one_server()
        self.troupe.start()
        self.troupe.wait_until_ready()
        classes = ":".join([clients.compiled_curator_clients(), *clients.JARS])
        curator = self.enterContext(subprocess.Popen([*JAVA, "-cp", classes, "TrackingCurator", self.zookeeper.connect],
                                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(curator.kill)

        def state(connect=""):
            print(connect, file=curator.stdin, flush=True)
            self.assertTrue(select.select([curator.stdout], [], [], 2 * harness.PATIENCE_S)[0], "Curator does not answer")
            return curator.stdout.readline().split()

        session, _ = state()
        state(self.troupe.host(1))
        self.troupe.wait_for_status("sessions: 1 at Troupe")
        self.assertEqual(state(), [session, self.troupe.host(1)])
        state(self.zookeeper.connect)
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        self.assertEqual(state(), [session, self.zookeeper.connect])
        self.assertEqual(self.writer.exists("/tracking").ephemeralOwner, int(session))
        self.passed = True

    def test_nodes_that_enforce_sasl_get_no_seal_without_a_login(self):
        users = self.write('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="right"; };', "jaas.conf")
        users.chmod(0o600)
        self.start_one_server(flags=[ALLOW_DIGEST_MD5, "-Djava.security.auth.login.config=%s" % users])
        for node in self.troupe.nodes:
            self.troupe.configure(node, {"sasl-users": '"%s"' % users, "enforce-auth-schemes": '["sasl"]'})
        self.troupe.start()
        self.troupe.wait_until_ready()
        for options in ["--dry-run"], [], ["--guided"], ["--guided", "--dry-run", "--sasl=ann:wrong"]:
            self.assert_lacks_login(self.troupe.attempt("cutover", self.source, *options))
        self.writer.create("/unsealed")
        self.troupe.migrate("verify", self.source, "--sasl=ann:right")
        self.troupe.migrate("cutover", self.source, "--sasl=ann:right", "--dry-run")
        self.assertIn("accepts writes", self.troupe.migrate("cutover", self.source, "--sasl=ann:right"))
        self.passed = True

    def test_a_mirror_serves_no_client_that_zookeeper_would_refuse(self):
        users = self.write('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="right"; };\n'
                           'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="ann" password="right"; };', "jaas.conf")
        users.chmod(0o600)
        self.start_zookeeper("sessionRequireClientSASLAuth=true\nauthProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                             [ALLOW_DIGEST_MD5, "-Djava.security.auth.login.config=%s" % users], size=2)
        self.troupe.configure(2, {"enforce-auth-schemes": '["digest"]'})
        self.troupe.configure(3, {"mirror-clients": '"127.0.0.1:%d"' % harness.free_ports(1)})
        self.troupe.start()
        for node, text in (1, "ZooKeeper refuses a client that"), (2, "ZooKeeper refuses a client that"), (3, "cannot test"):
            self.troupe.server_log(node).wait_for(text)
            self.assertEqual(self.troupe.mode(node), "")
        code, output = self.troupe.attempt("status")
        self.assertEqual(code, 1)
        self.assertIn("ZooKeeper refuses a client that this node would admit", output)
        check = "migrate", "check", "--zookeeper=" + self.zookeeper.connect, f"--jaas={users}", "--skip-znodes"
        self.assertNotIn("Nothing stands in the way", harness.run(*check)[1])
        check += "--config-file=" + self.troupe.path(1, "node.conf"),
        self.assertEqual(harness.run(*check)[0], 1)

        def check_restart(node, *options):
            return harness.run("node", "--check", "--config-file=" + self.troupe.path(node, "node.conf"), *options)

        for node, text in (1, "ZooKeeper refuses a client that"), (3, "cannot test"):
            code, verdict, errors = check_restart(node)
            self.assertEqual(code, 1, errors)
            self.assertIn(text, errors)
            self.assertIn("would serve no client", verdict)
        self.assertEqual(check_restart(1, "--no-peers")[0], 0)

        # A certificate does not stand for the SASL login that this ZooKeeper demands.
        _, certificate, both = self.make_certificates()
        both.chmod(0o600)
        tls = [f"--set=secure-client-port={harness.free_ports(1)}", f"--set=tls-certificate={both}", f"--set=tls-ca={certificate}"]
        for demand in "client-port=0", 'enforce-auth-schemes=["x509"]', 'enforce-auth-schemes=["sasl", "x509"]':
            options = *tls, f"--set=sasl-users={users}", "--set=" + demand
            self.assertIn("ZooKeeper refuses a client that", check_restart(1, *options)[2])
            self.assertEqual(harness.run(*check, *options)[0], 1)
            self.assertEqual(harness.run(*check, *options, "--set=mirror-check-logins=false")[0], 0)

        for node in 1, 2:
            self.troupe.configure(node, {"sasl-users": '"%s"' % users, "enforce-auth-schemes": '["sasl"]'})
        self.troupe.configure(3, {"mirror-check-logins": "false"})
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.assertEqual(harness.run(*check)[0], 0)
        self.assertEqual([check_restart(node)[0] for node in (1, 3)], [0, 0])
        self.passed = True

    def test_a_single_node_that_enforces_x509_cuts_over_by_its_configuration_file(self):
        self.start_one_server()
        key, certificate, both = self.make_certificates()
        port = self.troupe.address(1)[1]
        self.troupe.configure(1, {
            "members": '[{id = 1, address = "localhost:%d"}]' % (port + 500), "client-port": 0, "secure-client-port": port,
            "secure-client-address": '"127.0.0.1"', "tls-certificate": '"%s"' % certificate, "tls-key": '"%s"' % key,
            "tls-ca": '"%s"' % certificate, "tls-client-certificates": '"want"', "enforce-auth-schemes": '["x509"]'})
        self.troupe.start(1)

        def migrate(*arguments):
            code, out, err = harness.run("migrate", *arguments, "--config-file=" + self.troupe.path(1, "node.conf"), "--auth=" + SUPERUSER)
            return code, out + err

        self.assertIn("Ready for the cut-over", migrate("status", "--wait=%d" % harness.PATIENCE_S)[1])
        login = "--tls-certificate=%s" % both
        self.assert_lacks_login(migrate("cutover", "--guided", "--dry-run"))
        self.assertIn("For 10 minutes", migrate("cutover", "--guided", login)[1])
        self.zookeeper.kill()
        finish = ("cutover", "--guided", "--zookeeper-data=%s" % self.zookeeper.data(1))
        self.assert_lacks_login(migrate(*finish))
        self.assertIn("accepts writes", migrate(*finish, login)[1])
        self.passed = True

    def test_with_tls_the_configuration_file_leads_to_the_tls_ports(self):
        _, certificate, both = self.make_certificates()
        port = harness.free_ports(2)
        members = ", ".join(f'{{id = {n}, address = "127.0.0.{n}:{port + 500}", clients = "127.0.0.{n}:{port}"}}' for n in (1, 2))
        file = self.write(f'[troupe]\nid = 1\ndata-dir = "{self.dir}/data"\nclient-port = {port}\nsecure-client-port = {port + 1}\n'
                          f'tls-certificate = "{both}"\nmembers = [{members}]\n')
        for options, asked in ([], port), ([f"--tls-ca={certificate}"], port + 1):
            _, out, err = harness.run("migrate", "status", f"--config-file={file}", *options)
            self.assertIn(f"127.0.0.2:{asked}", out, err)

    def test_a_restored_ensemble_serves_although_it_still_has_the_key_mirror(self):
        self.start_one_server()
        self.writer.create("/kept", b"data")
        self.troupe.start()
        self.troupe.migrate("cutover", self.source)
        self.troupe.wait_for_all()
        self.zookeeper.kill()
        self.assertEqual(harness.run("node", "--check", "--config-file=" + self.troupe.path(1, "node.conf"))[0], 0)
        repository = "--repository=%s" % harness.new_repository(self.dir / "backups")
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
