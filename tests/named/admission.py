"""Which certificates a registry with TLS admits: admission.py NAMED_TRIAL.

Each program logs in at the node as CN=app, so it finds the actors. It presents another certificate to the other programs.
"""

import os
import pathlib
import re
import socket
import sys
import tempfile
import textwrap

import harness
import secured
from harness import wait_until
from kazoo.security import make_acl
from trial_process import Process

TRIAL = sys.argv.pop(1)


class Admission(secured.SecuredTest):
    size = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.certs("--server-auth", "ann", "bob", "eve", "unused")
        cls.certs("--revoke", "unused")
        cls.ensemble.down()
        cls.ensemble.configure(1, {"tls-crl": '"%s"' % os.path.join(cls.ensemble.directory, "ca.crl")})
        cls.ensemble.up()

    @classmethod
    def certs(cls, *arguments):
        cls.ensemble.tool("certs", "--dir=" + cls.ensemble.directory, *arguments)

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="named-")
        self.addCleanup(directory.cleanup)
        self.directory = directory.name
        self.admin = self.client(login="admin")
        self.root = self.place(self.admin)

    def allow(self, path, *names):
        self.admin.ensure_path(self.root + path)
        self.admin.set_acls(self.root + path, [make_acl("x509", "CN=app", all=True),
                                               *(make_acl("x509", "CN=" + name, read=True) for name in names)])

    def start(self, certificate, *settings):
        host, port = self.ensemble.address(1)
        process = Process([TRIAL, "peer", f"{host}:{port + 1000}{self.root}", *settings, "ca=" + self.ensemble.ca,
                           "certificate=" + self.ensemble.certificate("app"), f"actor-certificate={certificate}", "session-timeout=40"],
                          os.path.join(tempfile.mkdtemp(dir=self.directory), "lines"))
        self.addCleanup(process.kill)
        return process

    def caller(self, name, path, size):
        """Its messages are known by their size."""
        process = self.start(self.ensemble.certificate(name), "other=" + path)
        process.send(1, size)
        return process

    def received(self, server):
        return sorted(int(size) for _, _, size in server.lines("received"))

    def port_of(self, path):
        entry = wait_until(lambda: self.admin.get_children(self.root + path), "the member is registered")[0]
        return harness.parse(re.search(r"address=(.*)", self.admin.get(f"{self.root}{path}/{entry}")[0].decode())[1])[0]

    def is_admitted(self, address, name):
        """CAF greets each connection that it gets."""
        context = self.ensemble.tls_context(name)
        context.check_hostname = False
        with context.wrap_socket(socket.create_connection(address, 60)) as stream:
            try:
                return stream.recv(1) != b""
            except OSError:
                return False

    def test_the_acl_of_each_path_decides_and_its_changes_apply_to_open_connections(self):
        self.allow("/a", "ann")
        self.allow("/b", "bob")
        server = self.start(self.ensemble.certificate("app"), "own=/a", "also=/b")
        ann, bob = self.caller("ann", "/a", 1), self.caller("bob", "/a", 2)
        address = self.port_of("/a")
        wait_until(lambda: self.received(server), "ann is served")
        wait_until(lambda: bob.has_logged("add x509:CN=bob:r"), "bob learns the remedy")
        self.assertFalse(self.is_admitted(address, "admin"))
        self.assertFalse(self.is_admitted(address, None))
        for line in "refused x509:CN=bob at 127.0.0.1: the ACL of /a", "refused x509:CN=admin", "refused a caller at 127.0.0.1":
            wait_until(lambda: server.has_logged(line), "the server logs: " + line)
        self.assertEqual(self.received(server), [1])

        self.allow("/a", "bob")
        wait_until(lambda: ann.has_logged("the ACL of the path, and tls-crl"), "ann is disconnected")
        self.assertTrue(server.has_logged("disconnected x509:CN=ann"))
        ann.send(1, 3)
        bob.send(1, 5_000_000)
        wait_until(lambda: len(self.received(server)) == 3, "bob is served")
        self.assertEqual(self.received(server), [1, 2, 5_000_000])

    def test_a_revoked_caller_is_disconnected_and_stays_out_while_the_ensemble_is_down(self):
        self.allow("/a", "ann", "bob", "eve")
        server = self.start(self.ensemble.certificate("app"), "own=/a")
        ann, eve = self.caller("ann", "/a", 1), self.caller("eve", "/a", 2)
        address = self.port_of("/a")
        wait_until(lambda: self.received(server) == [1, 2], "both are served")
        self.certs("--revoke", "eve")
        wait_until(lambda: server.has_logged("disconnected x509:CN=eve at 127.0.0.1: its certificate has been revoked"), "eve is out")
        wait_until(lambda: eve.has_logged("the ACL of the path, and tls-crl"), "eve cannot come back")

        self.ensemble.kill(1)
        self.addCleanup(self.ensemble.wait_for_all)
        self.addCleanup(self.ensemble.restart, 1)
        self.assertEqual([self.is_admitted(address, name) for name in ("bob", "eve", "ann")], [False, False, True])
        wait_until(lambda: server.has_logged("CN=bob at 127.0.0.1: the ensemble has not answered"), "the server logs the reason")
        eve.send(1, 3)
        ann.send(1, 4)
        wait_until(lambda: len(self.received(server)) == 3, "ann is served")
        self.assertEqual(self.received(server), [1, 2, 4])

    def test_an_indented_pem_file_works(self):
        self.allow("/a", "ann")
        indented = pathlib.Path(self.directory, "indented.pem")
        indented.write_text(textwrap.indent(pathlib.Path(self.ensemble.certificate("app")).read_text(), "  "))
        server = self.start(indented, "own=/a")
        self.caller("ann", "/a", 1)
        wait_until(lambda: self.received(server), "ann is served")


if __name__ == "__main__":
    harness.main()
