"""Runs the commands and settings of docs/security.md for clients as they are written. For peers, see link_tls.py and link_secret.py."""

import os
import pathlib
import shlex
import sys
import unittest
from unittest import mock

import harness
import kdc
from changing import ChangingTest
from runbook import Runbook


class Security(ChangingTest):
    def setUp(self):
        self.dir = pathlib.Path(self.begin(1).directory)
        self.tls_port = harness.free_ports(1)

    def section(self, heading, more=None):
        return Runbook("security.md", heading, self.dir, {
            "/etc/troupe": self.dir, "/var/log/troupe": self.dir, "zoo1": "127.0.0.1", "0.0.0.0": "127.0.0.1", "2281": self.tls_port,
            "127.0.0.1:2181": self.ensemble.host(1), **(more or {})})

    def restart_with(self, settings):
        self.ensemble.stop(1)
        self.ensemble.configure(1, settings)
        self.ensemble.restart(1)

    def is_admitted(self, ca, certificate):
        return "x509: CN=app" in harness.run("cli", "--server=127.0.0.1:%d" % self.tls_port, "--tls-ca=" + ca,
                                             "--tls-certificate=" + certificate, "whoami", cwd=self.dir)[1]

    def wait_for_admission(self, ca, certificate):
        harness.wait_until(lambda: self.is_admitted(ca, certificate), "%s is admitted, trusting %s" % (certificate, ca), pause_s=0.3)

    def read_with_kazoo(self, page, path):
        program = "from kazoo.client import KazooClient\n%szk.start(%d)\nzk.get(%r)\nzk.stop()" % (page.block("python"), harness.PATIENCE_S, path)
        page.run(shlex.join([sys.executable, "-c", program]))

    def test_enable_tls_and_rotate_the_ca(self):
        tls = self.section("TLS for clients")
        tls.run(tls.block("sh") + "cp certs/*.pem .")
        self.restart_with(tls.settings())
        self.wait_for_admission("ca.pem", "app.pem")
        self.assertEqual(self.ensemble.mode(1), "", "the port without TLS is closed")
        identities = self.section("Certificates as identities")
        self.assertIn("x509: CN=app", identities.run(identities.block("sh")))
        self.read_with_kazoo(tls, "/app")

        rotation = self.section("Rotating the CA")
        rotation.run(rotation.quoted("troupe certs"))
        rotation.run(rotation.quoted("cat ") + " > ca.pem")
        self.wait_for_admission("ca.pem", "new/app.pem")
        rotation.run("cp new/127.0.0.1.pem new/app.pem .")
        self.wait_for_admission("new/ca.pem", "certs/app.pem")
        rotation.run("cp new/ca.pem .")
        harness.wait_until(lambda: not self.is_admitted("ca.pem", "certs/app.pem"), "the old CA is not trusted", pause_s=0.3)
        self.read_with_kazoo(tls, "/app")

    def test_enable_sasl_and_the_audit_log(self):
        e = self.ensemble
        sasl = self.section("SASL with passwords", {"troupe cli": "troupe cli -server " + e.host(1)})
        pathlib.Path(e.path(1, "jaas.conf")).write_text(sasl.block(""))
        self.restart_with({**sasl.settings("sasl-users"), **self.section("Audit log").settings("audit")})
        e.wait_for_service(1)
        self.assertIn("sasl: ann", sasl.run(sasl.block("sh")))
        e.tool("cli", "-server", e.host(1), "create", "/ann", "data", "sasl:ann:r")
        self.read_with_kazoo(sasl, "/ann")
        audit = self.dir / "audit.log"
        harness.wait_until(lambda: audit.exists() and "operation=create\tznode=/ann" in audit.read_text(), "the write is audited")

    @unittest.skipUnless(kdc.is_available(), "needs a KDC: tests/tools/unpack_kdc")
    def test_enable_kerberos(self):
        realm = kdc.Kdc("zookeeper/localhost", "ann")
        self.addCleanup(realm.close)
        self.enterContext(mock.patch.dict(os.environ, realm.environment))
        page = self.section("Kerberos", {"/etc/troupe/zookeeper.keytab": realm.keytab("zookeeper/localhost"),
                                         "zk1.example.org": "localhost:%d" % self.ensemble.address(1)[1]})
        self.restart_with(page.settings())
        self.ensemble.wait_for_service(1)
        kinit, whoami = page.block("sh").splitlines()
        realm.kinit(kinit.removeprefix("kinit "))  # with a keytab, in place of a password prompt
        self.assertIn("sasl: ann@" + kdc.REALM, page.run(whoami))


if __name__ == "__main__":
    harness.main()
