"""Revocation lists: of `troupe certs`, and of other CAs."""
import http.client
import pathlib
import shutil
import socket
import ssl
import struct
import subprocess

import harness
from certificate_case import CA, CertificateTest
from kazoo.protocol.states import KazooState
from raw_client import PING, PING_XID, Closed
from secured import SecuredTest
from status_reads import wait_for_finding, wait_for_status


def answers(caller):
    try:
        caller.sendall(b"ruok")
        return caller.recv(4) == b"imok"
    except (ssl.SSLError, ConnectionError):
        return False


class InAnEnsemble(SecuredTest):
    def install_list(self, *nodes):
        for node in nodes:
            shutil.copy(self.ensemble.directory + "/ca.crl", self.ensemble.path(node, "next.crl"))
            pathlib.Path(self.ensemble.path(node, "next.crl")).replace(self.ensemble.path(node, "ca.crl"))

    def test_revoked_clients_and_nodes_are_out_while_the_others_stay(self):
        ensemble, nodes = self.ensemble, (1, 2, 3)
        certs = "certs", "--dir=" + ensemble.directory
        ensemble.tool(*certs, "billing", "unused")
        ensemble.tool(*certs, "--revoke", "unused")
        self.install_list(*nodes)
        for node in nodes:
            ensemble.configure(node, {"tls-crl": '"ca.crl"'})
            self.assertNotIn("tls-crl", ensemble.server_log(node).from_now().flushed())  # The key needs no restart.
        staying = [self.client(node, 30) for node in nodes]
        leaving = [self.client(1, login="billing"), self.client(2, login="admin")]
        changes = []
        for one in staying:
            one.add_listener(changes.append)
        context = ensemble.tls_context("billing")

        def connect(session=None):
            plain = socket.create_connection(ensemble.address(3), harness.PATIENCE_S)
            with context.wrap_socket(plain, server_hostname=ensemble.name, session=session) as caller:
                return answers(caller), caller.session_reused, caller.session

        session = connect()[2]
        self.assertEqual(connect(session)[:2], (True, True))

        ensemble.tool(*certs, "--revoke", "billing", "admin")
        self.install_list(*nodes)
        harness.wait_until(lambda: all(one.state != KazooState.CONNECTED for one in leaving), "the revoked clients are out")
        harness.wait_until(lambda: not connect(session)[0], "the TLS session cannot be resumed")
        for login in "billing", "admin":
            code, _, errors = harness.run("cli", "--server=" + ensemble.connect, *ensemble.login(login), "ls", "/")
            self.assertNotEqual(code, 0)
            self.assertIn("revoked", errors)
        for one in staying:
            one.create("/written", sequence=True)
        self.assertEqual(changes, [])

        follower = next(node for node in nodes if harness.mode_of(ensemble.address(node)) == "follower")
        others = [node for node in nodes if node != follower]
        ensemble.tool(*certs, "--revoke", ensemble.path(follower, "node.pem"))
        log = ensemble.server_log(*others).from_now()
        self.install_list(*others)
        log.wait_for("its certificate has been revoked", times=2)
        harness.wait_until(lambda: not harness.mode_of(ensemble.address(follower)), "the revoked node does not serve")
        staying[others[0] - 1].create("/without-it")
        for node in others:
            code, output, errors = harness.run("node", "--check", "--config-file=" + ensemble.path(node, "node.conf"))
            self.assertEqual(code, 0, output + errors)
            self.assertIn("revoked", output + errors)
        self.install_list(follower)
        ensemble.server_log(follower).wait_for("revokes this node's own certificate")
        wait_for_status("--dir=" + ensemble.directory,
                        lambda status: [one["node"] for one in status["findings"] if one["id"] == "cannot-restart"] == [follower],
                        "only the revoked node cannot restart")
        ensemble.kill(follower)
        code, _, errors = harness.run("node", "--config-file=" + ensemble.path(follower, "node.conf"))
        self.assertEqual(code, 2)
        self.assertIn("revokes this node's own certificate", errors)


class OlderList(SecuredTest):
    def test_a_node_that_rejects_its_list_fails_the_restart_check(self):
        ensemble = self.ensemble
        certs = "certs", "--dir=" + ensemble.directory
        newest, installed = pathlib.Path(ensemble.directory, "ca.crl"), pathlib.Path(ensemble.path(1, "ca.crl"))
        ensemble.tool(*certs, "first", "second")
        ensemble.tool(*certs, "--revoke", "first")
        older = newest.read_bytes()
        ensemble.tool(*certs, "--revoke", "second")
        shutil.copy(newest, installed)
        ensemble.configure(1, {"tls-crl": '"ca.crl"'})
        ensemble.server_log(1).flushed()
        place = "--dir=" + ensemble.directory
        checks = ("node", "--check", "--config-file=" + ensemble.path(1, "node.conf")), ("status", place, "--safe-to-stop=1")
        installed.write_bytes(older)
        wait_for_finding(place, "revocation-list-rejected", "lacks 1 revocation")
        for check in checks:
            code, output, errors = harness.run(*check)
            self.assertNotEqual(code, 0, output + errors)
            self.assertIn("lacks 1 revocation", output + errors)
        shutil.copy(newest, installed)
        for check in checks:
            harness.wait_until(lambda check=check: harness.run(*check)[0] == 0, "the check passes", pause_s=0.3)


class OfOtherCas(CertificateTest):
    def test_many_connections_of_a_revoked_certificate_are_closed_together(self):
        count = 500
        self.join("list", self.revocation_list("issuing"))
        self.start(self.with_tls("node.pem", 'tls-ca = "issuing.crt"\ntls-crl = "list"\nmax-client-connections = 0\n'
                                 "io-threads = 1\nmax-session-timeout = 600s"))
        context, clients = self.context(shows="app.pem"), []
        for _ in range(count):
            clients.append(self.secure_session(context, clients[0].socket.session if clients else None))
            clients[-1].connect(timeout_ms=600000)
        witness = self.session()
        self.join("list", self.revocation_list("issuing", "app"))
        self.assertTrue(clients[0].is_closed())
        # Each reply takes a turn of the node's loop, and each turn must go on closing connections. This counts turns, not time.
        for _ in range(count // 4):
            witness.reply(witness.send_request(PING, xid=PING_XID))
        with self.assertRaises((Closed, OSError)):
            clients[-1].send_frame(struct.pack(">ii", PING_XID, PING))
            clients[-1].receive_frame()

    def test_the_list_of_a_new_key_applies_to_certificates_of_the_old_key(self):
        self.join("old.crt", "issuing.crt")
        self.make("issuing", "root", CA)
        self.join("both.crt", "old.crt", "issuing.crt")
        self.join("list", self.revocation_list("issuing"))
        self.start(self.with_tls("node.pem", 'tls-ca = "both.crt"\ntls-crl = "list"'))
        self.assertEqual(self.served_by(trusts="both.crt", shows="app.pem"), "node")
        self.join("list", self.revocation_list("issuing", "app"))
        harness.wait_until(lambda: not self.served_by(trusts="both.crt", shows="app.pem"), "the certificate is refused")

    def test_an_older_foreign_or_missing_list_takes_no_revocation_back(self):
        self.join("older.crl", self.revocation_list("issuing"))
        self.join("list", self.revocation_list("issuing", "app"))
        self.start(self.with_tls("node.pem", 'tls-ca = "issuing.crt"\ntls-crl = "list"'))
        place = f"--server=127.0.0.1:{self.port}"
        for wrong, why in ("older.crl", "lacks 1 revocation"), (self.revocation_list("root"), "CN=issuing"), (None, "cannot be read"):
            self.join("list", wrong) if wrong else (self.dir / "list").unlink()
            self.assertEqual(wait_for_finding(place, "revocation-list-rejected", why)["severity"], "warning")
            self.assertIsNone(self.served_by(shows="app.pem"))
            self.join("list", "issuing.crl")
            wait_for_status(place, lambda status: all(one["id"] != "revocation-list-rejected" for one in status["findings"]),
                            "the finding is gone")

    def test_a_root_revokes_a_ca_above_the_trusted_ca_of_a_client(self):
        self.make("upper", "root", CA)
        self.make("lower", "upper", CA)
        self.make("member", "lower")
        self.join("all.crt", "root.crt", "upper.crt", "lower.crt")
        self.join("list", self.revocation_list("root"))
        self.start(self.with_tls("node.pem", 'tls-ca = "all.crt"\ntls-crl = "list"'))
        self.assertEqual(self.served_by(shows="member.pem"), "node")
        self.join("list", self.revocation_list("root", "upper"))
        harness.wait_until(lambda: not self.served_by(shows="member.pem"), "the certificate is refused")

    def test_an_open_http_connection_loses_its_revoked_certificate(self):
        self.join("list", self.revocation_list("issuing"))
        self.start(f'secure-metrics-port = {self.http}\nmetrics-certificate = "node.pem"\nmetrics-ca = "issuing.crt"\ntls-crl = "list"')
        first, second = (http.client.HTTPSConnection("127.0.0.1", self.http, context=self.context(shows="app.pem")) for _ in range(2))

        def scrape(connection):
            self.addCleanup(connection.close)
            try:
                connection.request("GET", "/metrics")
                return bool(connection.getresponse().read())
            except OSError:
                return False

        first.connect()
        self.assertTrue(scrape(second))
        self.join("list", self.revocation_list("issuing", "app"))
        harness.wait_until(lambda: not scrape(second), "a new connection is refused")
        self.assertFalse(scrape(first))

    def test_only_what_a_list_names_is_rejected(self):
        self.make("leaked", "issuing")
        self.make("other", None, CA)
        self.make("foreign", "other")
        self.join("bundle.crt", "issuing.crt", "other.crt")
        self.tool("openssl", "crl", "-in", self.revocation_list("issuing", "leaked", days_left=-2), "-outform", "DER", "-out", "list")
        self.start(self.with_tls("node.pem", f'tls-ca = "bundle.crt"\ntls-crl = "list"\nhttp-port = {self.http}\nhttp-tls = true\n'
                                 'console = true\nx509-super-user = "CN=leaked"'))
        self.assertEqual([self.served_by(shows=name + ".pem") for name in ("app", "foreign", "leaked")], ["node", "node", None])
        self.assertEqual(wait_for_finding(f"--server=127.0.0.1:{self.port}", "revocation-list-outdated", "/list")["severity"], "warning")
        top = "top", "--json", f"--node=127.0.0.1:{self.http}", "--tls-ca=issuing.crt", "--tls-certificate=leaked.pem"
        self.assertRegex(harness.run(*top, cwd=self.dir)[1], '"superuser": ?false')

        # A file that is not usable leaves the former list in force.
        self.join("list", "app.crt")
        self.wait_for_line("holds no certificate revocation list")
        self.assertIsNone(self.served_by(shows="leaked.pem"))
        self.join("list", self.revocation_list("issuing"), self.revocation_list("other", "foreign"))
        self.reload()
        self.assertEqual([self.served_by(shows=name + ".pem") for name in ("app", "foreign", "leaked")], ["node", None, "node"])
        self.assertRegex(harness.run(*top, cwd=self.dir)[1], '"superuser": ?true')

    def test_a_list_with_a_bad_signature_is_refused(self):
        self.tool("openssl", "crl", "-in", self.revocation_list("issuing", "app"), "-badsig", "-out", "list")
        conf = self.configure(self.with_tls("node.pem", 'tls-ca = "issuing.crt"\ntls-crl = "list"'))
        self.assert_refused(harness.run("node", f"--config-file={conf}"), "'CN=issuing' is not signed by the trusted CA")

    def test_a_list_that_is_cut_off_or_joined_in_der_form_is_refused(self):
        first, second = ((self.dir / self.revocation_list(*names)).read_bytes() for names in (["root"], ["issuing", "app"]))
        self.tool("openssl", "crl", "-in", "issuing.crl", "-outform", "DER", "-out", "issuing.der")
        in_der = (self.dir / "issuing.der").read_bytes()
        conf = self.configure(self.with_tls("node.pem", 'tls-ca = "root.crt"\ntls-crl = "list"'))
        for content, why in (first + in_der, "in DER form beside"), (in_der + first, "in DER form beside"), (first + second[:-99], "incomplete"):
            (self.dir / "list").write_bytes(content)
            code, output, errors = harness.run("node", "--check", f"--config-file={conf}")
            self.assertNotEqual(code, 0, output + errors)
            self.assertIn(why, output + errors)

    def test_a_revoked_intermediate_ca_closes_full_and_resumed_connections(self):
        self.make("team", "root", CA)
        self.make("member", "team")
        self.join("member.pem", "member.crt", "team.crt", "member.key")
        self.join("list", self.revocation_list("root"))
        self.start(self.with_tls("node.pem", 'tls-ca = "root.crt"\ntls-crl = "list"\nio-threads = 2'))
        context, session, clients = self.context(shows="member.pem"), None, []
        for _ in range(4):
            client = self.secure_session(context, session)
            client.connect(timeout_ms=40000)
            self.assertEqual(client.socket.session_reused, session is not None)
            session = client.socket.session
            clients.append(client)
        self.join("list", self.revocation_list("root", "team"))
        self.wait_for_line("its certificate has been revoked")
        for client in clients:
            client.socket.settimeout(20)  # less than the timeout of the session, whose expiry would close the connection too
            self.assertEqual(client.socket.recv(1), b"")


class TroupeCerts(harness.CommandTest):
    def troupe(self, command, *arguments):
        code, output, errors = harness.run(command, "--dir=prod", *arguments, cwd=self.dir)
        self.assertEqual(code, 0, errors)
        self.assertRegex(errors, r"\A(troupe: created a new CA .*\n)?\Z")
        return output

    def keep(self, file, name):
        shutil.copy(self.dir / "prod" / file, self.dir / name)

    def valid(self, *files):
        """By OpenSSL's own check."""
        command = "openssl", "verify", "-x509_strict", "-crl_check", "-CAfile", "prod/ca.pem", "-CRLfile", "prod/ca.crl"
        return [subprocess.run([*command, file], cwd=self.dir, capture_output=True).returncode == 0 for file in files]

    def key(self, file):
        return (self.dir / file).read_text().rpartition("END CERTIFICATE")[2]

    def test_a_name_covers_earlier_certificates_and_a_file_only_its_key(self):
        self.troupe("certs", "one", "two")
        self.keep("one.pem", "one-old.pem")
        self.keep("two.pem", "two-old.pem")
        (self.dir / "prod/issued.jsonl").unlink()  # as release 0.9 leaves the directory
        self.troupe("certs", "one", "two")
        self.assertEqual(self.troupe("certs", "--revoke", "one").count("Revoked: CN=one"), 2)
        self.troupe("certs", "--revoke", "two-old.pem")
        self.assertEqual(self.valid("one-old.pem", "prod/one.pem", "two-old.pem", "prod/two.pem"), [False, False, False, True])
        self.assertIn("Already revoked", self.troupe("certs", "--revoke", "one"))
        self.troupe("certs", "one")
        self.assertEqual(self.valid("prod/one.pem"), [True])

    def test_the_record_of_release_0_10_carries_over_whatever_its_size(self):
        self.troupe("certs", "one")
        self.keep("one.pem", "one-old.pem")
        self.troupe("certs", "one")
        (self.dir / "prod/issued.jsonl").unlink()
        certificate = "".join((self.dir / "one-old.pem").read_text().partition("END CERTIFICATE-----\n")[:2])
        (self.dir / "prod/issued.crt").write_text(("#" * 127 + "\n") * (1 << 17) + certificate)
        self.troupe("certs", "two")
        self.assertFalse((self.dir / "prod/issued.crt").exists())
        self.troupe("certs", "--revoke", "one")
        self.assertEqual(self.valid("one-old.pem", "prod/one.pem", "prod/two.pem"), [False, False, True])

    def rotate_until_switch(self):
        self.troupe("init", "zoo1")
        self.keep("admin.pem", "admin-old.pem")
        self.keep("app.pem", "app-old.pem")
        self.troupe("init", "--rotate-ca=trust")
        self.troupe("init", "--rotate-ca=switch")

    def test_a_name_covers_both_cas_of_a_rotation(self):
        self.rotate_until_switch()
        self.troupe("certs", "--revoke", "admin")
        files = "admin-old.pem", "prod/admin.pem", "app-old.pem", "prod/app.pem"
        self.assertEqual(self.valid(*files), [False, False, True, True])
        self.troupe("certs", "--revoke", "app-old.pem")
        self.assertEqual(self.valid(*files), [False, False, False, True])
        self.troupe("init", "--rotate-ca=finish")
        self.assertFalse((self.dir / "prod/former-ca").exists())

    def test_a_certificate_that_cannot_be_revoked_is_an_error(self):
        self.rotate_until_switch()
        shutil.rmtree(self.dir / "prod/former-ca")  # Release 0.10 has not kept the old key.
        code, _, errors = harness.run("certs", "--dir=prod", "--revoke", "admin", cwd=self.dir)
        self.assertEqual(code, 1)
        self.assertRegex(errors, "CN=admin .* is still valid.*--rotate-ca=finish")
        self.assertEqual(self.valid("prod/admin.pem", "prod/app.pem"), [False, True])
        self.assertIn("is still valid", harness.run("init", "--dir=prod", cwd=self.dir)[2])
        self.troupe("init", "--rotate-ca=finish")

    def allows(self, purpose, *files):
        command = "openssl", "verify", "-CAfile", "ca.pem", "-purpose", purpose
        return [subprocess.run([*command, file], cwd=self.dir / "prod", capture_output=True).returncode == 0 for file in files]

    def test_in_another_directory_a_server_needs_the_option_and_stays_one_when_it_is_renewed(self):
        self.troupe("certs", "--server-auth", "zoo1")
        self.troupe("certs", "app")
        self.assertEqual(self.allows("sslserver", "zoo1.pem", "app.pem"), [True, False])
        self.assertIn("zoo1.pem can still act as a server", harness.run("certs", "--dir=prod", "zoo1", "app", cwd=self.dir)[2])
        self.assertEqual(self.allows("sslserver", "zoo1.pem", "app.pem"), [True, False])

    def test_in_a_directory_of_init_only_nodes_can_act_as_servers(self):
        self.troupe("init", "zoo1")
        self.troupe("certs", "billing")
        code, _, errors = harness.run("certs", "--dir=prod", "zoo1", cwd=self.dir)
        self.assertEqual(code, 0, errors)
        self.assertIn("no setting names zoo1.pem", errors)
        self.troupe("certs", "--server-auth", "offering")
        files = "admin.pem", "app.pem", "billing.pem", "offering.pem", "zoo1.pem", "nodes/zoo1/node.pem"
        self.assertEqual(self.allows("sslserver", *files), [False, False, False, True, True, True])
        self.assertEqual(self.allows("sslclient", *files), [True] * 6)

    def test_a_mistake_changes_nothing(self):
        self.assert_refused(harness.run("certs", "--dir=prod", "--revoke", "one", cwd=self.dir), "ca.pem")
        self.assertFalse((self.dir / "prod").exists())
        self.troupe("certs", "one")
        self.assertEqual(harness.run("certs", "--dir=other", "one", cwd=self.dir)[0], 0)
        for wrong, why in ("onw", "no certificate for 'onw'"), ("other/one.pem", "this CA has issued"), ("prod/ca.pem", "this CA has issued"):
            self.assert_refused(harness.run("certs", "--dir=prod", "--revoke", "one", wrong, cwd=self.dir), why)
        self.assertFalse((self.dir / "prod/ca.crl").exists())

    def test_init_ships_the_list_and_never_renews_a_revoked_key(self):
        self.troupe("init", "zoo1", "zoo2.example.")
        self.assertNotIn("tls-crl", (self.dir / "prod/nodes/zoo1/node.conf").read_text())
        self.keep("admin.pem", "admin-old.pem")
        self.troupe("init")
        files = "prod/admin.pem", "prod/nodes/zoo1/node.pem", "prod/app.pem", "prod/nodes/zoo2.example./node.pem"
        keys = [self.key(file) for file in files]
        self.troupe("certs", "--revoke", "admin-old.pem", "zoo1")
        self.assertEqual(self.valid(*files), [False, False, True, True])
        self.troupe("init")
        self.assertEqual(self.valid(*files), [True] * 4)
        self.assertEqual([self.key(file) == key for file, key in zip(files, keys)], [False, False, True, True])
        self.assertEqual((self.dir / "prod/nodes/zoo1/ca.crl").read_text(), (self.dir / "prod/ca.crl").read_text())
        self.assertIn('\ntls-crl = "ca.crl"\n', (self.dir / "prod/nodes/zoo1/node.conf").read_text())
        subprocess.run(["openssl", "verify", "-CAfile", "prod/ca.pem", "-verify_hostname", "zoo2.example", files[3]], cwd=self.dir,
                       check=True, capture_output=True)


harness.main()
