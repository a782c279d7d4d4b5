"""What a node says that dies of a signal: LMDB, which trusts its files, may do that on damaged ones."""
import os
import re
import signal
import subprocess
import unittest

from harness import EXECUTABLE, CommandTest, free_ports
from server_log import ServerLog


class CrashMessage(CommandTest):
    def dies_of(self, number):
        port = free_ports(1)
        conf = self.write('[troupe]\ndata-dir = "data"\nballast = false\nclient-port = %d\n' % port)
        log = self.dir / "log"
        with open(log, "wb") as f:
            node = subprocess.Popen([EXECUTABLE, "node", "--config-file=%s" % conf], stdin=subprocess.DEVNULL, stderr=f)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        ServerLog(log).wait_for(re.compile("leads|checkpoint at"), meanwhile=lambda: self.assertIsNone(node.poll()))
        node.send_signal(number)
        self.assertEqual(node.wait(60), -number)
        last = log.read_text().splitlines()[-1]
        self.assertIn(signal.Signals(number).name, last)
        self.assertIn(str(self.dir / "data"), last)
        self.assertIn("Start it again", last)
        self.assertNotRegex(last, "disk|move", "nothing shows that the disk is to blame")

    def test_a_node_that_dies_of_a_memory_fault_says_so_without_blaming_the_disk(self):
        self.dies_of(signal.SIGSEGV)
        os.remove(self.dir / "log")
        self.dies_of(signal.SIGBUS)

    def test_so_does_one_that_fails_an_assertion(self):
        self.dies_of(signal.SIGABRT)


if __name__ == "__main__":
    unittest.main()
