"""A node that looks for a peer by name while no name server answers: blocked_look_up.py SILENT_NAME_SERVER, a library."""
import os
import signal
import sys
import unittest

from single_node import SingleNodeTest

SILENT_NAME_SERVER = os.path.abspath(sys.argv.pop(1))


class BlockedLookUp(SingleNodeTest):
    def test_the_node_ends_when_it_is_told_to(self):
        conf = self.write('''[troupe]
id = 2
data-dir = "data"
ballast = false
client-port = %d
members = [{id = 1, address = "one.example:3181"}, {id = 2, address = "127.0.0.1:%d"}]
''' % (self.port, self.port + 500))
        node = self.spawn("--config-file=%s" % conf, env=dict(os.environ, LD_PRELOAD=SILENT_NAME_SERVER))
        self.wait_for_line("looking up one.example")
        node.send_signal(signal.SIGTERM)
        self.assertEqual(node.wait(30), 0)  # `troupe down` waits no longer
        self.log.wait_for("DNS lookup is still running")


if __name__ == "__main__":
    unittest.main()
