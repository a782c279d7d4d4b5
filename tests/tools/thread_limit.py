"""A node under a limit of processes, which counts threads too."""
import os
import subprocess
import unittest

import harness
from single_node import SingleNodeTest


class ThreadLimit(SingleNodeTest):
    @unittest.skipUnless(os.geteuid() == 0, "only root gives files away")
    def test_the_node_names_the_limit_whichever_thread_fails_to_start(self):
        # The limit does not apply to root, and counts all processes of a user.
        user = 3_000_000 + self.port
        program = harness.copy_executable(self.dir)
        config = self.configure(f"http-port = {self.port + 1}")
        for path in self.dir, config:
            os.chown(path, user, user)
        for limit in range(1, 200):
            with open(self.log_file, "w") as log:
                node = subprocess.Popen(["prlimit", f"--nproc={limit}", program, "node", f"--config-file={config}"], cwd=self.dir,
                                        stdin=subprocess.DEVNULL, stderr=log, user=user, group=user, extra_groups=[])
            self.addCleanup(node.wait)
            self.addCleanup(node.kill)
            harness.wait_until(lambda: node.poll() is not None or harness.mode_of(("127.0.0.1", self.port)), "the node serves or exits")
            if node.poll() is None:
                self.assertGreater(limit, 1)
                return
            output = self.log_file.read_text()
            self.assertIn(node.returncode, (1, 2), output)
            self.assertIn("cannot start a thread: raise the limit of processes", output, f"limit {limit}")
            self.assertNotIn("bug", output)
        self.fail("no limit was high enough")


if __name__ == "__main__":
    unittest.main()
