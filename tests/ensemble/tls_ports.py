"""Clients of the library (actor_tls.cpp, whose executable is the argument) speak TLS with a node, before and after its certificates change."""

import os
import subprocess
import sys

import harness

PROGRAM = sys.argv.pop(1)


class TlsPorts(harness.EnsembleTest):
    size = 1
    processes = True

    def run_clients(self, port):
        environment = harness.environment_of_client({"TROUPE_PORT": str(port), "TROUPE_FILES": self.ensemble.directory + "/certs"})
        done = subprocess.run([PROGRAM], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              universal_newlines=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_clients_of_the_library_over_a_reload(self):
        certs = self.ensemble.directory + "/certs"
        self.ensemble.tool("certs", "--dir=" + certs, "--server-auth", "127.0.0.1", "app")
        self.ensemble.tool("certs", "--dir=" + certs + "/other", "app")
        os.rename(certs + "/other/ca.pem", certs + "/foreign.pem")
        port = harness.free_ports(1)
        self.ensemble.configure(1, {"secure-actor-port": str(port), "tls-certificate": '"../certs/127.0.0.1.pem"',
                                    "tls-ca": '"../certs/ca.pem"'})
        self.ensemble.kill(1)
        self.ensemble.restart(1)
        harness.wait_until(lambda: self.ensemble.mode(1), "the node serves")
        self.run_clients(port)
        self.ensemble.tool("certs", "--dir=" + certs, "--server-auth", "127.0.0.1", "app")
        self.ensemble.server_log().wait_for("TLS for clients: new certificates are in use")
        self.run_clients(port)


if __name__ == "__main__":
    harness.main()
