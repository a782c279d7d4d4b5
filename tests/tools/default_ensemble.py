"""Commands without options ask the default client port, so this test runs in a separate network namespace."""

import ctypes
import os
import subprocess

import harness

CLONE_NEWNET = 0x40000000


class DefaultEnsemble(harness.CommandTest):
    def test_commands_that_only_read_find_the_ensemble_of_troupe_up(self):
        os.environ["PATH"] += ":/usr/sbin"
        os.environ["TROUPE_OPTIONS"] = ""
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0 or subprocess.call("ip link set lo up".split()) != 0:
            self.skipTest("no right to a network of one's own")
        self.assertIn("no node answers at 127.0.0.1:2181", harness.run("why")[2])

        place = f"--dir={self.dir}/ensemble"
        self.addCleanup(harness.run, "down", place)
        self.assertEqual(harness.run("up", place, "--nodes=1", "--set=ballast=false")[0], 0)
        for command, text in (("status", "standalone"), ("why", "node 1"), ("top", "REQUESTS/S"), ("member list", "127.0.0.1")):
            code, out, err = harness.run(*command.split())
            self.assertEqual(code, 0, err)
            self.assertIn(text, out)
        self.assert_refused(harness.run("member", "remove", "1"), "no ensemble was specified")

        # A node with only a TLS port runs beside the server at the default port.
        secure = self.dir / "secure"
        self.addCleanup(harness.run, "down", f"--dir={secure}")
        self.assertEqual(harness.run("up", "--secure", f"--dir={secure}", "--nodes=1", "--base-port=2281", "--set=ballast=false")[0], 0)
        os.environ["TROUPE_OPTIONS"] = f"--config-file={secure}/node-1/node.conf"
        self.assertEqual(harness.run("cli", "whoami")[:2], (0, "Auth scheme: User\nip: 127.0.0.1\n"))
        self.assertEqual(harness.run("down", place)[0], 0)
        code, out, err = harness.run("cli", "whoami")
        self.assertEqual(code, 0, err)
        self.assertIn("x509: ", out)
        self.assertNotIn("super", out)

        # Neither the wait for the default server nor a session with another server gets the node's address or its TLS.
        self.assertEqual(harness.run("cli", "-waitforconnection", "-timeout", "300", "whoami")[0], 1)
        plain = f"--dir={self.dir}/plain"
        self.addCleanup(harness.run, "down", plain)
        self.assertEqual(harness.run("up", plain, "--nodes=1", "--base-port=2191", "--set=ballast=false")[0], 0)
        code, out, err = harness.run("cli", "connect 127.0.0.1:2191; whoami")
        self.assertEqual(code, 0, err)
        self.assertNotIn("x509", out)


if __name__ == "__main__":
    harness.main()
