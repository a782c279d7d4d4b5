"""A node that looks for a peer by name while no name server answers: blocked_look_up.py SILENT_NAME_SERVER, a library."""
import os
import signal
import subprocess
import sys
import unittest

from harness import EXECUTABLE, CommandTest, free_ports
from server_log import ServerLog

SILENT_NAME_SERVER = os.path.abspath(sys.argv.pop(1))


class BlockedLookUp(CommandTest):
    def test_the_node_ends_when_it_is_told_to(self):
        port = free_ports(1)
        conf = self.write('''[troupe]
id = 2
data-dir = "data"
ballast = false
client-port = %d
members = [{id = 1, address = "one.example:3181"}, {id = 2, address = "127.0.0.1:%d"}]
''' % (port, port + 500))
        log = self.dir / "log"
        with open(log, "wb") as f:
            node = subprocess.Popen([EXECUTABLE, "node", "--config-file=%s" % conf], stdin=subprocess.DEVNULL, stderr=f,
                                    env=dict(os.environ, LD_PRELOAD=SILENT_NAME_SERVER))
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        ServerLog(log).wait_for("looking up one.example", meanwhile=lambda: self.assertIsNone(node.poll()))
        node.send_signal(signal.SIGTERM)
        self.assertEqual(node.wait(30), 0)  # `troupe down` waits no longer
        self.assertIn("DNS lookup is still running", log.read_text())


if __name__ == "__main__":
    unittest.main()
