"""Key stores, chains of CAs, renewal, and the certificates of `troupe certs`."""
import os
import re
import shutil
import socket
import subprocess
import unittest
import urllib.request

import harness
from aged_certificates import reissue
from certificate_case import CA, LEAF, PASSWORD, CertificateTest

needs_keytool = unittest.skipUnless(shutil.which("keytool"), "needs keytool")


class KeyStores(CertificateTest):
    def test_a_node_serves_from_the_stores_of_openssl(self):
        self.pkcs12("node")
        self.pkcs12("node", "-legacy", file="legacy.p12")
        self.pkcs12("node", file="open.p12", password="")
        self.tool("openssl", "pkcs12", "-export", "-nokeys", "-in", "issuing.crt", "-passout", "pass:trust", "-out", "trust.p12")
        self.tool("openssl", "pkey", "-in", "node.key", "-aes256", "-passout", "pass:" + PASSWORD, "-out", "pkcs8.key")
        self.tool("openssl", "ec", "-in", "node.key", "-aes256", "-passout", "pass:" + PASSWORD, "-out", "traditional.key")
        for form in "pkcs8", "traditional":
            self.join(form + ".pem", "node.crt", "issuing.crt", form + ".key")
        trust = 'tls-ca = "trust.p12"\ntls-ca-password = "trust"\n'
        self.start(self.with_tls("open.p12", trust))
        self.assertEqual(self.served_by(trusts="root.crt", shows="app.pem"), "node")  # so the node sends its chain
        self.assertIsNone(self.served_by())
        for store in "node.p12", "legacy.p12", "pkcs8.pem", "traditional.pem":
            with self.subTest(store):
                self.configure(self.with_tls(store, trust + f'tls-key-password = "{PASSWORD}"'))
                self.assertIn("TLS for clients: new certificates are in use", self.reload())
                self.assertEqual(self.served_by(trusts="root.crt", shows="app.pem"), "node")

    @needs_keytool
    def test_of_several_keys_each_role_gets_the_usable_one(self):
        store = ("-storepass", PASSWORD, "-keystore", "all.p12")
        for name, days in ("server", 40), ("client", 90):
            self.make(name, "issuing", (*LEAF, "-addext", f"extendedKeyUsage={name}Auth"), days)
            self.pkcs12(name)
            self.keytool("-importkeystore", "-srckeystore", name + ".p12", "-srcstorepass", PASSWORD, *store)
        self.keytool("-genkeypair", "-keyalg", "EC", "-dname", "CN=next week", "-startdate", "+7d", "-validity", "400", *store)
        self.start(self.with_tls("all.p12", f'tls-key-password = "{PASSWORD}"\ntls-client-certificates = "none"'))
        self.assertEqual(self.served_by(trusts="root.crt"), "server")
        self.stop()
        self.start_pair(f'peer-tls-certificate = "all.p12"\npeer-tls-key-password = "{PASSWORD}"\npeer-tls-ca = "root.crt"\n')
        self.log.assert_lacks("fails verification")

    @needs_keytool
    def test_clients_peers_and_http_are_served_from_the_stores_of_keytool(self):
        self.make("node", "issuing", key=("rsa:2048",))
        self.pkcs12("node")
        for kind in "jks", "pkcs12":
            self.keytool("-importkeystore", "-srckeystore", "node.p12", "-srcstorepass", PASSWORD, "-destkeystore", "keys." + kind,
                         "-deststoretype", kind, "-deststorepass", PASSWORD)
            self.keytool("-importcert", "-file", "issuing.crt", "-keystore", "trust." + kind, "-storetype", kind, "-storepass", "trusted")
        self.write(PASSWORD + "\n", "password")
        for kind in "jks", "pkcs12":
            with self.subTest(kind):
                self.start(self.with_tls("keys." + kind, f'tls-key-password-file = "password"\ntls-ca = "trust.{kind}"\n'
                                         f'tls-ca-password = "trusted"\nhttp-port = {self.http}\nhttp-tls = true'))
                self.assertEqual(self.served_by(trusts="root.crt", shows="app.pem"), "node")
                self.assertIsNone(self.served_by())
                self.page("https").wait_for("troupe_leading", equal=1)
                self.stop()
        for store, password, why in ("keys.jks", "wrong", "the password is wrong"), ("keys.jks", "", "without a password"), \
                ("keys.jks", "padded ", "ends with a blank"):
            conf = self.configure(self.with_tls(store, f'tls-key-password = "{password}"'))
            self.assert_refused(harness.run("node", f"--config-file={conf}"), store, why)
        self.log_file.unlink()
        self.start_pair('peer-tls-certificate = "keys.jks"\npeer-tls-key-password-file = "password"\n'
                        'peer-tls-ca = "trust.pkcs12"\npeer-tls-ca-password = "trusted"')

    def test_the_chain_of_a_key_is_not_trusted(self):
        self.pkcs12("node")
        self.start(self.with_tls("node.pem", f'tls-ca = "node.p12"\ntls-ca-password = "{PASSWORD}"'))
        self.assertIsNone(self.served_by(shows="app.pem"))
        self.assertEqual(self.served_by(shows="node.pem"), "node")

    def test_a_wrong_password_is_refused_and_no_password_is_printed(self):
        self.pkcs12("node")
        conf = self.configure(self.with_tls("node.p12", 'tls-key-password = "hunter2"'))
        self.assert_refused(harness.run("node", f"--config-file={conf}"), "node.p12: the password is wrong")
        code, out, _ = harness.run("node", f"--config-file={conf}", "--print-config")
        self.assertEqual((code, "hunter2" in out, "; tls-key-password is set" in out), (0, False, True))

    def test_a_renewed_store_is_opened_with_its_new_password(self):
        self.pkcs12("node", file="keys.p12")
        self.write(PASSWORD, "password")
        self.start(self.with_tls("keys.p12", 'tls-key-password-file = "password"'))
        self.make("renewed", "issuing")
        self.pkcs12("renewed", password="gehéim")
        os.replace(self.dir / "renewed.p12", self.dir / "keys.p12")
        self.assertIn("keeping the old values of TLS for clients", self.reload("reload failed"))
        self.assertEqual(self.served_by(), "node")
        self.write("gehéim\n", "password")
        self.wait_for_line("new certificates are in use")
        self.assertEqual(self.served_by(), "renewed")

    def test_a_password_file_may_be_saved_by_windows(self):
        self.pkcs12("node")
        for encoding in "utf-8-sig", "utf-16":
            (self.dir / "password").write_bytes((PASSWORD + "\r\n").encode(encoding))
            self.start(self.with_tls("node.p12", 'tls-key-password-file = "password"'))
            self.assertEqual(self.served_by(), "node")
            self.stop()

    def test_utf_16_without_a_byte_order_mark_is_refused_by_name(self):
        self.pkcs12("node")
        (self.dir / "password").write_bytes(PASSWORD.encode("utf-16-le"))
        file = self.configure(self.with_tls("node.p12", 'tls-key-password-file = "password"'))
        self.assert_refused(harness.run("node", f"--config-file={file}"), "password: has zero bytes", "UTF-16")
        for option, text in ("--config-file", file.read_text()), ("--zoo-cfg", f"dataDir={self.dir}\nclientPort={self.port}\n"):
            for encoding in "utf-16-le", "utf-16-be", "utf-32":
                (self.dir / "saved").write_bytes(text.encode(encoding))
                self.assert_refused(harness.run("node", f"{option}={self.dir}/saved", "--print-config"), "saved: has zero bytes")

    def test_the_http_port_has_its_own_certificate_and_may_also_take_plain_http(self):
        self.pkcs12("node")
        settings = f'http-port = {self.http}\nhttp-tls = true\nhttp-certificate = "node.p12"\nhttp-key-password = "{PASSWORD}"\n'
        self.start(settings)
        self.page("https").wait_for("troupe_leading", equal=1)
        self.assertRaises(OSError, urllib.request.urlopen, f"http://127.0.0.1:{self.http}/metrics", timeout=60)
        self.stop()
        self.start(settings + "http-tls-required = false")
        for scheme in "http", "https":
            self.page(scheme).wait_for("troupe_leading", equal=1)


class Renewal(CertificateTest):
    def test_a_key_that_no_listed_cipher_suite_can_use_is_refused(self):
        self.make("rsa", "issuing", key=("rsa:2048",))
        self.start(self.with_tls("rsa.pem", 'tls-ciphers = ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]'))
        self.join("rsa.pem", "node.pem")
        self.wait_for_line("no enabled cipher suite works with its EC key")
        self.assertEqual(self.served_by(), "rsa")

    def test_a_key_of_another_type_is_refused_until_its_certificate_follows(self):
        self.make("rsa", "issuing", key=("rsa:2048",))
        self.start(self.with_tls("node.crt", 'tls-key = "node.key"'))
        self.join("node.key", "rsa.key")
        self.wait_for_line("holds no key of that certificate")
        self.assertEqual(self.served_by(), "node")
        self.join("node.crt", "rsa.crt")
        self.wait_for_line("new certificates are in use")
        self.assertEqual(self.served_by(), "rsa")

    def test_a_certificate_for_clients_does_not_replace_that_of_a_server(self):
        self.make("client", "issuing", (*LEAF, "-addext", "extendedKeyUsage=clientAuth"))
        self.start(self.with_tls("node.pem"))
        self.join("node.pem", "client.pem")
        self.wait_for_line("node.pem: the certificate is not for a server")
        self.assertEqual(self.served_by(), "node")
        errors = harness.run("node", "--check", f"--config-file={self.dir}/node.conf")[2]
        self.assertIn("clients will refuse 'tls-certificate'", errors)

    def test_a_client_refuses_a_key_of_another_type(self):
        self.make("rsa", "issuing", key=("rsa:2048",))
        self.join("mixed.pem", "app.crt", "rsa.key")
        self.start(self.with_tls("node.pem"))
        code, _, err = harness.run("cli", f"--server=127.0.0.1:{self.secure}", f"--tls-ca={self.dir}/issuing.crt",
                                   f"--tls-certificate={self.dir}/mixed.pem", "ls", "/")
        self.assertNotEqual(code, 0)
        self.assertIn("mixed.pem: holds no key of that certificate", err)

    def test_a_file_is_read_again_although_its_modification_time_is_the_same(self):
        """As after chmod or chown, which a test that runs as root cannot use."""
        self.start(self.with_tls("node.pem"))
        self.join("node.pem", "app.crt")
        self.wait_for_line("the former certificates stay in use")
        failed = os.stat(self.dir / "node.pem")
        os.utime(self.dir / "app.pem", ns=(failed.st_atime_ns, failed.st_mtime_ns))
        os.replace(self.dir / "app.pem", self.dir / "node.pem")
        self.wait_for_line("new certificates are in use")
        self.assertEqual(self.served_by(), "app")


class Trust(CertificateTest):
    def test_an_intermediate_ca_is_a_trust_anchor(self):
        self.make("stranger", "root")
        self.start(self.with_tls("node.pem", 'tls-ca = "issuing.crt"'))
        self.assertEqual(self.served_by(shows="app.pem"), "node")
        self.assertIsNone(self.served_by(shows="stranger.pem"))
        self.assertEqual(harness.run("cli", f"--server=127.0.0.1:{self.secure}", f"--tls-ca={self.dir}/issuing.crt",
                                     f"--tls-certificate={self.dir}/app.pem", "ls", "/")[:2], (0, "[zookeeper]\n"))

    def test_a_peer_certificate_that_peers_would_refuse_is_reported_while_the_link_is_up(self):
        self.join("link.pem", "node.pem")
        self.start_pair('peer-tls-certificate = "link.pem"\npeer-tls-ca = "issuing.crt"')
        self.log.assert_lacks("fails verification")
        self.make("stranger", "root")
        self.make("client", "issuing", (*LEAF, "-addext", "extendedKeyUsage=clientAuth"))
        for name, why in ("stranger", "unable to get local issuer"), ("client", "certificate purpose"):
            self.join("link.pem", name + ".pem")
            self.log.wait_for(re.compile("warning .*'peer-tls-certificate' fails verification .*" + why))

    def test_a_reload_that_stops_requiring_client_certificates_warns(self):
        self.start(self.with_tls("node.pem", 'tls-ca = "issuing.crt"'))
        self.reload()
        self.log.assert_lacks("now admitted")
        self.configure(self.with_tls("node.pem"))
        self.assertIn("clients without a certificate are now admitted", self.reload())
        self.assertEqual(self.served_by(), "node")

    def test_the_expiry_of_cas_is_watched(self):
        self.make("brief", "root", CA, days=3)
        (self.dir / "brief.crt").write_text(reissue(*(self.dir / name for name in ("brief.pem", "root.crt", "root.key")), 57, 3))
        self.make("long", "brief")
        self.join("chain.pem", "long.crt", "brief.crt", "long.key")
        for settings in self.with_tls("chain.pem"), self.with_tls("node.pem", 'tls-ca = "brief.crt"'):
            self.start(f"{settings}\nhttp-port = {self.http}")
            self.assertIn(self.page().wait_for("troupe_certificate_days_left", above=0), (2, 3))
            self.wait_for_line("the CA certificate 'CN=brief' in ")
            self.stop()

    def test_a_warning_begins_while_the_node_runs(self):
        # The warning period is a fifth of 100 hours, so it begins in three seconds.
        left_days = 20 / 24 + 3 / 86400
        self.write(reissue(*(self.dir / name for name in ("node.pem", "issuing.crt", "issuing.key")), 100 / 24 - left_days, left_days), "node.crt")
        self.join("node.pem", "node.crt", "node.key")
        self.start(self.with_tls("node.pem"))
        self.wait_for_line(re.compile(r"the certificate in \S+/node.pem expires in 1\d\d\d minutes"))

    def test_a_tcp_health_check_is_not_a_refused_handshake(self):
        self.start(self.with_tls("node.pem", f"http-port = {self.http}"))
        for _ in range(4):
            with self.connect(self.secure) as check:
                check.shutdown(socket.SHUT_WR)
                while check.recv(100):
                    pass
        self.connect(self.secure).sendall(b"this is no handshake")
        self.wait_for_line("secure client port: refused")
        self.wait_for_line("the remote side does not use TLS")
        self.page().wait_for("troupe_handshakes_refused_total", equal=1)


class TroupeCerts(CertificateTest):
    def certs(self, folder, *names):
        code, _, errors = harness.run("certs", f"--dir={self.dir / folder}", "--server-auth", *names)
        self.assertEqual(code, 0, errors)
        self.assertRegex(errors, r"\A(troupe: created a new CA .*\n)?\Z")

    def test_strict_verifiers_accept_them_also_with_long_names(self):
        names = ["troupe-0." + "x" * 60 + suffix for suffix in (".one", ".two")]
        self.certs("certs", *names)
        subjects = set()
        for name in names:
            for purpose in "sslserver", "sslclient":
                self.tool("openssl", "verify", "-x509_strict", "-purpose", purpose, "-verify_hostname", name,
                          "-CAfile", "certs/ca.pem", f"certs/{name}.pem")
            subjects.add(subprocess.check_output(["openssl", "x509", "-noout", "-subject", "-in", self.dir / f"certs/{name}.pem"]))
        self.assertEqual(len(subjects), 2)

    def test_the_ca_is_rotated_while_the_node_serves(self):
        for folder in "old", "new":
            self.certs(folder, "127.0.0.1", "app")
        self.join("both.pem", "old/ca.pem", "new/ca.pem")
        self.join("ca.pem", "both.pem")
        self.join("node.pem", "old/127.0.0.1.pem")
        self.start(self.with_tls("node.pem", 'tls-ca = "ca.pem"'))

        def served():
            return [self.served_by(trusts="both.pem", shows=folder + "/app.pem") is not None for folder in ("old", "new")]
        self.assertEqual(served(), [True, True])
        self.join("node.pem", "new/127.0.0.1.pem")
        self.reload()
        self.assertEqual(served(), [True, True])
        self.join("ca.pem", "new/ca.pem")
        self.reload()
        self.assertEqual(served(), [False, True])


unittest.main(warnings="ignore")
