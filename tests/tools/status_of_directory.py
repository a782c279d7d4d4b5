"""`troupe status --dir` with a directory of `troupe init`, whose node runs on this machine."""

import harness
from single_node import SingleNodeTest
from waiting import wait_for_value


class StatusOfDirectory(SingleNodeTest):
    def wait_for_status(self, client_ports):
        settings = (f"data-dir={self.dir}/data", "ballast=false", "client-address=127.0.0.1", f"peer-address=127.0.0.1:{self.port + 1}",
                    "secure-actor-port=0", "http-port=0", "secure-metrics-port=0", *client_ports)
        code, _, errors = harness.run("init", "--dir=prod", "127.0.0.1", *("--set=" + one for one in settings), cwd=self.dir)
        self.assertEqual(code, 0, errors)
        self.spawn(f"--config-file={self.dir}/prod/nodes/127.0.0.1/node.conf")
        return wait_for_value(lambda: harness.run("status", "--dir=prod", cwd=self.dir),
                              lambda result: result[0] == 0 and "[backup-not-configured]" in result[1], "the node reports its findings")[1]

    def test_it_logs_in_as_the_administrator_and_sends_the_remedies_to_the_directory(self):
        output = self.wait_for_status([f"secure-client-port={self.port}"])
        self.assertRegex(output, r"make the change in prod instead, and run:\n +troupe deploy --dir=prod\n\nhealthy")

    def test_it_uses_a_port_without_tls_if_the_nodes_have_one(self):
        self.assertIn(f"127.0.0.1:{self.port}", self.wait_for_status([f"client-port={self.port}", f"secure-client-port={self.port + 2}"]))


if __name__ == "__main__":
    harness.main()
