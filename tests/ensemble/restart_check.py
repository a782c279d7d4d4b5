"""The restart check on a secured ensemble: `troupe node --check`, the finding cannot-restart, and `--safe-to-stop`."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import unittest

import harness
from aged_certificates import reissue
from secured import SecuredEnsemble
from status_reads import wait_for_finding, wait_for_status
from waiting import wait_for_equal


def replace(file, content):
    """In one step, as a tool for certificates does it."""
    new = pathlib.Path(str(file) + ".new")
    new.touch(0o600)
    new.write_bytes(content if isinstance(content, bytes) else content.encode())
    new.rename(file)


class Secured(unittest.TestCase):
    """The tests share one ensemble, and each leaves it healthy."""

    @classmethod
    def setUpClass(cls):
        cls.ensemble = SecuredEnsemble(3, {"ballast": "false"})
        cls.addClassCleanup(cls.ensemble.close)
        cls.place = "--dir=" + cls.ensemble.directory
        cls.other_ca = pathlib.Path(cls.ensemble.directory, "other-ca")
        cls.ensemble.tool("certs", f"--dir={cls.other_ca}", "--server-auth", "127.0.0.1")
        # On real machines, each node has its own copy of the files that all nodes need.
        for node in cls.ensemble.nodes:
            for key, name in ("peer-tls-ca", "peer-ca.pem"), ("peer-secret", "own-secret"):
                shared = pathlib.Path(cls.ensemble.path(node), cls.ensemble.setting(node, key).strip('"'))
                replace(cls.ensemble.path(node, name), shared.read_bytes())
                cls.ensemble.configure(node, {key: f'"{name}"'})
            replace(cls.ensemble.path(node, "peer.pem"), pathlib.Path(cls.ensemble.path(node, "node.pem")).read_bytes())
            cls.ensemble.configure(node, {"peer-tls-certificate": '"peer.pem"'})
        cls.ensemble.down()
        cls.ensemble.up()

    def setUp(self):
        # The nodes need a moment to load the files that the last test has restored.
        wait_for_equal(lambda: [self.check(node)[0] for node in self.ensemble.nodes], [0, 0, 0])
        self.wait_until_healthy()
        self.leader = self.ensemble.leader()
        self.follower, self.other = (node for node in self.ensemble.nodes if node != self.leader)
        self.originals = {file: file.read_bytes() for node in self.ensemble.nodes for name in
                          ("node.conf", "node.pem", "peer.pem", "peer-ca.pem", "own-secret") for file in [self.file(node, name)]}
        self.addCleanup(self.restore_files)

    def file(self, node, name):
        return pathlib.Path(self.ensemble.path(node, name))

    def restore_files(self):
        for file, content in self.originals.items():
            if file.read_bytes() != content:
                replace(file, content)

    def wait_until_healthy(self):
        wait_for_status(self.place, lambda now: now["state"] == "healthy" and all(n["sync"] == "in sync" for n in now["nodes"]), "healthy")

    def check(self, node, *options):
        code, out, err = harness.run("node", "--check", f"--config-file={self.file(node, 'node.conf')}", *options)
        return code, out + err

    def assert_check(self, node, code, *texts):
        result = self.check(node)
        self.assertEqual(result[0], code, result[1])
        for text in texts:
            self.assertIn(text, result[1])

    def assert_stop_is_refused(self, node, cause, place=None):
        """With --wait, which must not wait for this cause."""
        code, out, err = harness.run("status", *(place or [self.place]), f"--safe-to-stop={node}", "--wait")
        self.assertEqual(code, 1, out + err)
        self.assertIn(cause, out.splitlines()[-1])
        self.assertIn("--skip-restart-check", err)

    def assert_safe_to_stop(self, node, *options):
        code, out, err = harness.run("status", self.place, f"--safe-to-stop={node}", "--wait", *options)
        self.assertEqual(code, 0, out + err)

    def test_the_check_of_a_healthy_node_passes_and_disturbs_no_connection(self):
        log = self.ensemble.server_log().from_now()
        for node in self.ensemble.nodes:
            peers = [peer for peer in self.ensemble.nodes if peer != node]
            self.assert_check(node, 0, "is accepted by nodes %d and %d" % tuple(peers))
        self.assertIn(f"node {self.leader} is unchecked: it was not asked", self.check(self.follower, "--no-peers")[1])
        self.assert_safe_to_stop(self.follower)
        log.assert_lacks("peer connection with node")
        log.assert_lacks("peer port: closed")

    def test_a_reload_with_a_missing_file_is_a_finding_until_the_file_exists(self):
        self.ensemble.configure(self.follower, {"sasl-users": '"users.conf"'})
        self.ensemble.signal(self.follower, signal.SIGHUP)
        finding = wait_for_finding(self.place, "cannot-restart", "users.conf: cannot be read", self.follower)
        self.assertEqual(finding["severity"], "warning")
        self.assertEqual(harness.run("status", self.place, "--strict")[0], 1)
        command = finding["remedies"][0]["command"].replace("troupe", harness.EXECUTABLE, 1)
        self.assertEqual(subprocess.run(command, shell=True, capture_output=True, check=False).returncode, 2, command)
        self.assert_stop_is_refused(self.follower, "users.conf")
        self.assert_safe_to_stop(self.follower, "--skip-restart-check")
        self.assert_safe_to_stop(self.other)
        replace(self.file(self.follower, "users.conf"), 'Server { a.DigestLoginModule required user_bob="secret"; };')
        self.wait_until_healthy()

    def test_a_changed_id_is_found_without_a_reload_and_through_another_node(self):
        self.ensemble.configure(self.follower, {"id": str(self.other)})
        cause = f"belongs to node {self.follower} of ensemble"
        self.assert_check(self.follower, 2, cause)
        through_leader = [f"--config-file={self.file(self.leader, 'node.conf')}"]
        self.assert_stop_is_refused(self.follower, cause, through_leader)
        self.restore_files()
        self.assert_safe_to_stop(self.follower)

    def test_a_list_of_members_with_which_the_node_would_find_no_peer(self):
        file = self.file(self.follower, "node.conf")
        original = file.read_text()
        through_leader = [f"--config-file={self.file(self.leader, 'node.conf')}"]
        ports = iter(range(first := harness.free_ports(3), first + 3))
        other_ports = re.sub(r'(, address = "127.0.0.1:)\d+', lambda found: found[1] + str(next(ports)), original)
        for text, cause in ((re.sub(r"(?s)members = \[.*?\]", "", original), "the configuration lists no members"),
                            (other_ports, "no peer is reachable")):
            replace(file, text)
            self.assert_check(self.follower, 2, cause)
            self.assert_stop_is_refused(self.follower, cause, through_leader)
        # With only its own port changed, the node still dials its peers.
        replace(file, original)
        self.ensemble.configure(self.follower, {"peer-address": f'"127.0.0.1:{first}"'})
        self.assert_check(self.follower, 0)

    def test_a_renewed_certificate_that_the_peers_refuse_is_a_finding(self):
        self.ensemble.tool("certs", "--dir=" + self.ensemble.directory, "--server-auth", "elsewhere.example")
        for renewed, cause in ((self.other_ca / "127.0.0.1.pem", "does not accept the local certificate"),
                               (pathlib.Path(self.ensemble.certificate("elsewhere.example")), "its certificate is for elsewhere.example")):
            replace(self.file(self.follower, "peer.pem"), renewed.read_bytes())
            wait_for_finding(self.place, "cannot-restart", cause, self.follower)
            self.assert_check(self.follower, 1, cause, "could not rejoin")
            self.assert_stop_is_refused(self.follower, cause)
        # The checks of the other nodes have failed at that peer too, but those nodes are not to blame.
        findings = json.loads(harness.run("status", self.place, "--json")[1])["findings"]
        self.assertEqual([one["node"] for one in findings if one["id"] == "cannot-restart"], [self.follower])

    def test_other_settings_that_the_peers_refuse(self):
        replace(self.file(self.follower, "own-secret"), "another secret, which is long enough")
        self.assert_check(self.follower, 1, "has a different secret")
        self.restore_files()
        self.ensemble.configure(self.follower, {"peer-tls-certificate": None, "peer-tls-ca": None})
        self.assert_check(self.follower, 1, "its peers must use TLS")

    def test_a_new_ca_key_that_reaches_the_leader_first(self):
        def install(node):
            replace(self.file(node, "peer-ca.pem"), (self.other_ca / "ca.pem").read_bytes())
            replace(self.file(node, "peer.pem"), (self.other_ca / "127.0.0.1.pem").read_bytes())

        install(self.leader)
        wait_for_finding(self.place, "cannot-restart", "its certificate is not accepted", self.leader)
        self.assert_stop_is_refused(self.leader, "could not rejoin")
        self.assert_stop_is_refused(self.follower, f"node {self.leader} would be refused")
        # After a restart against that advice, the remedy names the certificates, and not the network.
        self.ensemble.kill(self.leader)
        self.ensemble.restart(self.leader)

        def names_certificates(now):
            return now["serving"] and now["findings"][0]["remedies"][0]["text"].startswith("The network works, but the handshake")

        now = wait_for_status(self.place, names_certificates, "the first remedy names the certificates")
        self.assertNotIn("Repair the network", json.dumps(now))
        self.assert_safe_to_stop(self.leader)  # A node that is not in sync may be stopped for its repair.
        install(self.follower)
        install(self.other)
        self.wait_until_healthy()

    def test_a_valid_certificate_stays_in_use_until_its_successor_begins(self):
        def served():
            with self.ensemble.open_socket(self.follower) as connection:
                return connection.getpeercert(True)

        before = served()
        pem = self.file(self.follower, "node.pem")
        key = subprocess.run(["openssl", "pkey", "-in", pem], check=True, capture_output=True, text=True).stdout
        ca = pathlib.Path(self.ensemble.ca)
        replace(pem, reissue(pem, ca, ca.with_suffix(".key"), -1, 300) + key)
        wait_for_finding(self.place, "cannot-restart", "is not valid before", self.follower)
        log = self.ensemble.server_log(self.follower).from_now()
        self.ensemble.signal(self.follower, signal.SIGHUP)
        log.wait_for("reload complete")
        self.assertEqual(served(), before)
        soon = reissue(pem, ca, ca.with_suffix(".key"), -4 / 86400, 300)
        replace(pem, soon + key)
        # Each attempt verifies the certificate, so a switch that comes too early fails here.
        wait_for_equal(served, ssl.PEM_cert_to_DER_cert(soon))

    def test_a_peer_that_hangs_is_unchecked(self):
        self.ensemble.pause(self.other)
        self.addCleanup(self.ensemble.resume, self.other)
        self.assert_check(self.follower, 0, f"node {self.other} is unchecked", f"is accepted by node {self.leader}")

    def test_the_status_shows_no_value_of_the_configuration(self):
        self.ensemble.configure(self.follower, {"tls-key-password": "987654321"})
        self.ensemble.signal(self.follower, signal.SIGHUP)
        through_leader = f"--config-file={self.file(self.leader, 'node.conf')}"
        self.assertNotIn("987654321", wait_for_finding(through_leader, "cannot-restart", "tls-key-password")["summary"])


class Memory(unittest.TestCase):
    client = harness.EnsembleTest.client

    def test_a_memory_below_the_size_of_the_tree_fails_the_check(self):
        self.ensemble = ensemble = SecuredEnsemble(1, {"ballast": "false"})
        self.addCleanup(ensemble.close)
        check = "node", "--check", "--config-file=" + ensemble.path(1, "node.conf")
        self.assertEqual(harness.run(*check, "--set=memory=64MiB")[0], 0)
        client = self.client(**ensemble.kazoo_options())
        for number in range(60):
            client.create(f"/{number}", bytes(1_000_000))
        wait_for_equal(lambda: harness.run(*check, "--set=memory=64MiB")[0], 2)
        self.assertIn("does not fit into 64 MiB of memory", harness.run(*check, "--set=memory=64MiB")[2])
        self.assertEqual(harness.run(*check, "--set=memory=256MiB")[0], 0)


class WithoutDiag(unittest.TestCase):
    def test_a_fresh_check_is_asked_for_by_http_or_through_the_process(self):
        ensemble = harness.Ensemble(3, {"ballast": "false", "four-letter-words": '["srvr"]'})
        self.addCleanup(ensemble.close)
        for options in [], ["--set=http-port=0"]:
            ensemble.configure(2, {"sasl-users": f'"missing-{len(options)}.conf"'})
            code, out, err = harness.run("status", "--config-file=" + ensemble.path(1, "node.conf"), *options, "--safe-to-stop=2", "--wait")
            self.assertEqual(code, 1, out + err)
            self.assertIn(f"missing-{len(options)}.conf", out)

    def test_a_node_that_cannot_be_checked_from_elsewhere_is_not_safe_to_stop(self):
        ensemble = harness.Ensemble(3, {"ballast": "false", "four-letter-words": '["srvr", "mntr", "conf", "ruok"]'})
        self.addCleanup(ensemble.close)
        ensemble.wait_for_all()
        question = "status", "--server=" + ensemble.connect, "--safe-to-stop=2", "--wait"
        code, out, err = harness.run(*question)
        self.assertEqual(code, 1, out + err)
        self.assertIn("lacks diag", err)


class PlannedNode(unittest.TestCase):
    """No node runs, and the data directory does not exist yet."""

    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="troupe-check-"))
        self.addCleanup(shutil.rmtree, self.dir)
        self.port = harness.free_ports(1)

    def check(self, settings="", *options, data="a/data"):
        file = self.dir / "node.conf"
        file.write_text(f'[troupe]\nid = 1\ndata-dir = "{data}"\nclient-port = {self.port}\n{settings}\n')
        file.chmod(0o644)
        code, out, err = harness.run("node", "--check", f"--config-file={file}", *options)
        return code, out + err

    def assert_fails(self, result, code, text):
        self.assertEqual(result[0], code, result[1])
        self.assertIn(text, result[1])

    def test_nothing_is_created(self):
        self.assertEqual(self.check('audit = "logs/audit"')[0], 0)
        self.assertEqual(os.listdir(self.dir), ["node.conf"])

    def test_errors_of_the_start(self):
        self.assert_fails(self.check("no-such-key = 1"), 2, "no-such-key")
        self.assert_fails(self.check('plugins = ["node.conf"]'), 2, "node.conf")
        self.assert_fails(self.check('pid-file = "missing/pid"'), 2, "('pid-file') cannot be written")
        with socket.create_server(("127.0.0.1", self.port)):
            self.assert_fails(self.check(), 2, "is in use by another process")

    def test_a_backup_repository_that_cannot_be_used(self):
        self.assert_fails(self.check('backup = {to = "backups"}'), 1, "create or mount the backup repository")
        (self.dir / "backups").mkdir()
        self.assert_fails(self.check('backup = {to = "backups", key-file = "missing.key"}'), 1, "missing.key")
        self.assert_fails(self.check('backup = {to = "backups"}'), 1, "troupe backup init")
        harness.new_repository(self.dir / "backups")
        self.assertEqual(self.check('backup = {to = "backups"}')[0], 0)
        self.assertEqual(os.listdir(self.dir / "backups"), ["repository.id"])

    @unittest.skipIf(os.geteuid() != 0, "only root can act as another user")
    def test_root_checks_with_the_rights_of_the_user(self):
        self.dir.chmod(0o755)
        (self.dir / "data").mkdir()
        shutil.chown(self.dir / "data", "nobody")
        replace(self.dir / "users.conf", 'Server { a.DigestLoginModule required user_bob="secret"; };')
        users = 'sasl-users = "users.conf"'
        self.assertEqual(self.check(users, data="data")[0], 0)
        self.assert_fails(self.check(users, "--user=nobody", data="data"), 2, "users.conf: cannot be read: Permission denied")
        # Without the option, the owner of the lock file is the node's user.
        (self.dir / "data/lock").touch()
        shutil.chown(self.dir / "data/lock", "nobody")
        self.assert_fails(self.check(users, data="data"), 2, "Permission denied")
        self.assertEqual(self.check(data="data")[0], 0)
        # Root has copied the data, and has changed the owner of the directories only.
        (self.dir / "data/log").mkdir()
        shutil.chown(self.dir / "data/log", "nobody")
        (self.dir / "data/log/journal").touch(0o644)
        self.assert_fails(self.check(data="data"), 2, "journal: cannot be written: Permission denied")


if __name__ == "__main__":
    harness.main()
