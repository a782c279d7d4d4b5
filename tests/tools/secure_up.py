"""`troupe up --secure`, and the forms of TLS that tests/support/secured.py derives from it."""

import os
import socket
import ssl
import unittest.mock
import urllib.request

import harness
import secured


class SecureUp(secured.SecuredTest):
    forms = secured.FORMS
    name = "localhost"

    def test_both_clients_log_in_at_every_node(self):
        for node in self.ensemble.nodes:
            for client in ("admin", "app"):
                output = self.ensemble.tool("cli", "--server=" + self.ensemble.host(node), *self.ensemble.login(client), "whoami")
                self.assertIn("x509: CN=" + client, output)

    def test_an_option_wins_over_its_variable_in_nested_subcommands(self):
        server = "--server=" + self.ensemble.connect
        variables = {"TROUPE_TLS_CA": self.ensemble.ca, "TROUPE_TLS_CERTIFICATE": self.ensemble.certificate("admin")}
        with unittest.mock.patch.dict(os.environ, variables):
            for command in ("member", "remove", "3"), ("limit", "set", "/app", "--requests=5"):
                code, _, errors = harness.run(*command, server, "--tls-certificate=" + self.ensemble.certificate("app"))
                self.assertNotEqual(code, 0, command)
                self.assertIn("superuser", errors)
            self.assertEqual(harness.run("limit", "set", "/app", "--requests=5", server)[0], 0)

    def test_a_client_without_a_certificate_gets_no_answer(self):
        with self.assertRaises((ssl.SSLError, ConnectionError)), self.ensemble.open_socket(1, client=None) as connection:
            connection.sendall(b"ruok")
            connection.recv(4)

    def test_the_http_ports_use_tls(self):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=self.ensemble.tls_context(None)))
        for node in self.ensemble.nodes:
            for key in ("http-port", "secure-metrics-port"):
                with opener.open(self.ensemble.url(node, "/metrics", key), timeout=harness.PATIENCE_S) as response:
                    self.assertIn(b"troupe_leading", response.read())

    def test_up_without_the_option_finds_the_same_ensemble(self):
        output = self.ensemble.tool("up", "--dir=" + self.ensemble.directory)
        self.assertEqual(output.splitlines()[-1], self.ensemble.connect.replace("localhost", "127.0.0.1"))


class Names(secured.SecuredTest):
    size = 1

    def test_the_certificate_also_names_localhost_which_the_java_client_verifies(self):
        with self.ensemble.open_socket(1) as connection:
            self.assertEqual(set(connection.getpeercert()["subjectAltName"]), {("IP Address", "127.0.0.1"), ("DNS", "localhost")})


class Refusals(harness.CommandTest):
    def test_an_open_ensemble_does_not_pass_for_a_secured_one(self):
        (self.dir / "node-1").mkdir()
        self.write('[troupe]\ndata-dir = "data"\nclient-port = %d\n' % harness.free_ports(1), "node-1/node.conf")
        self.assert_refused(harness.run("up", "--secure", f"--dir={self.dir}"), "--secure is for a new ensemble")

    def test_a_port_in_use_leaves_no_files(self):
        port = harness.free_ports(1)
        with socket.create_server(("127.0.0.1", port)):
            self.assert_refused(harness.run("up", "--secure", "--nodes=1", f"--base-port={port}", f"--dir={self.dir}"), "is in use")
        self.assertEqual(list(self.dir.iterdir()), [])


if __name__ == "__main__":
    harness.main()
