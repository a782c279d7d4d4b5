"""A test case that starts standalone nodes from a configuration text."""
import signal
import socket
import subprocess

import harness
from raw_client import RawClient


class SingleNodeTest(harness.CommandTest):
    """`self.port` is the client port; the next four ports are free too."""

    def setUp(self):
        super().setUp()
        self.port = harness.free_ports(5)
        self.log_file = self.dir / "log"

    def configure(self, more=""):
        return self.write(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {self.port}\n{more}\n')

    def start(self, more=""):
        with open(self.log_file, "wb") as log:
            self.node = subprocess.Popen([harness.EXECUTABLE, "node", f"--config-file={self.configure(more)}"],
                                         stdin=subprocess.DEVNULL, stderr=log)
        self.addCleanup(self.node.wait)
        self.addCleanup(self.node.kill)
        self.wait_for_line("node 1 leads epoch")

    def stop(self):
        self.node.terminate()
        self.assertEqual(self.node.wait(harness.PATIENCE_S), 0)

    def log(self):
        return self.log_file.read_text(errors="replace")

    def wait_for_line(self, words, after=0):
        """`after`: the length of the log before the event."""
        def is_logged():
            self.assertIsNone(self.node.poll(), self.log())
            return words in self.log()[after:]
        try:
            harness.wait_until(is_logged, f"the node logs '{words}'")
        except AssertionError:
            print(self.log())
            raise

    def reload(self, outcome="reload complete"):
        before = len(self.log())
        self.node.send_signal(signal.SIGHUP)
        self.wait_for_line(outcome, before)
        return self.log()[before:]

    def connect(self, port):
        caller = socket.create_connection(("127.0.0.1", port), timeout=harness.PATIENCE_S)
        self.addCleanup(caller.close)
        return caller

    def session(self):
        client = RawClient(("127.0.0.1", self.port))
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=40000)
        return client
