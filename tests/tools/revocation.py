"""Revocation lists: of `troupe certs`, and of other CAs."""
import datetime
import pathlib
import shutil
import socket
import ssl
import subprocess

import harness
from certificate_case import CA, CertificateTest
from kazoo.protocol.states import KazooState
from raw_client import RawClient
from secured import SecuredTest
from status_reads import wait_for_finding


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
        self.install_list(follower)
        ensemble.server_log(follower).wait_for("revokes this node's own certificate")
        ensemble.kill(follower)
        code, _, errors = harness.run("node", "--config-file=" + ensemble.path(follower, "node.conf"))
        self.assertEqual(code, 2)
        self.assertIn("revokes this node's own certificate", errors)


class OfOtherCas(CertificateTest):
    def revocation_list(self, ca, *revoked, days_left=1):
        """Writes CA.crl, as `openssl ca` makes it."""
        self.write("", "index")
        self.write("[ca]\ndefault_ca = it\n[it]\ndatabase = index\ndefault_md = sha256\nunique_subject = no\n", "ca.conf")
        command = "openssl", "ca", "-config", "ca.conf", "-cert", ca + ".crt", "-keyfile", ca + ".key"
        for name in revoked:
            self.tool(*command, "-revoke", name + ".crt")
        last, following = ((datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days)).strftime("%y%m%d%H%M%SZ")
                           for days in (-9, days_left))
        self.tool(*command, "-gencrl", "-crl_lastupdate", last, "-crl_nextupdate", following, "-out", ca + ".crl")
        return ca + ".crl"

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
            client = RawClient(("127.0.0.1", self.secure))
            client.socket = context.wrap_socket(client.socket, server_hostname="127.0.0.1", session=session)
            self.addCleanup(client.socket.close)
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
        (self.dir / "prod/issued.crt").unlink()  # as an earlier release leaves the directory
        self.troupe("certs", "one", "two")
        self.assertEqual(self.troupe("certs", "--revoke", "one").count("Revoked: CN=one"), 2)
        self.troupe("certs", "--revoke", "two-old.pem")
        self.assertEqual(self.valid("one-old.pem", "prod/one.pem", "two-old.pem", "prod/two.pem"), [False, False, False, True])
        self.assertIn("Already revoked", self.troupe("certs", "--revoke", "one"))
        self.troupe("certs", "one")
        self.assertEqual(self.valid("prod/one.pem"), [True])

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
