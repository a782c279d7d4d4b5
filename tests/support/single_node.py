"""A test case that starts standalone nodes from a configuration text."""
import signal
import socket
import subprocess
from typing import Any

import harness
from raw_client import RawClient
from server_log import ServerLog


class SingleNodeTest(harness.CommandTest):
    """`self.port` is the client port; the next four ports are free too."""

    def setUp(self):
        super().setUp()
        self.port = harness.free_ports(5)
        self.log_file = self.dir / "log"
        self._spawned = []
        self.log = ServerLog(self.log_file, pids=lambda: [node.pid for node in self._spawned if node.poll() is None])

    def configure(self, more=""):
        return self.write(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {self.port}\n{more}\n')

    def spawn(self, *arguments: str, **popen_options: Any) -> subprocess.Popen:
        """Runs `troupe node`, which appends to the log. Does not wait."""
        with open(self.log_file, "ab") as log:
            self.node = subprocess.Popen([harness.EXECUTABLE, "node", *arguments], stdin=subprocess.DEVNULL, stderr=log, **popen_options)
        self._spawned.append(self.node)
        self.addCleanup(self.node.wait)
        self.addCleanup(self.node.kill)
        return self.node

    def start(self, more="", **options):
        self.log_file.unlink(missing_ok=True)
        self.spawn(f"--config-file={self.configure(more, **options)}")
        self.wait_for_line("node 1 leads epoch")
        return self.node

    def stop(self):
        self.node.terminate()
        self.assertEqual(self.node.wait(harness.PATIENCE_S), 0)

    def wait_for_line(self, words):
        self.log.wait_for(words, meanwhile=lambda: self.assertIsNone(self.node.poll(), self.log.tail()))

    def reload(self, outcome="reload complete"):
        """Returns the lines from the signal to `outcome`."""
        log = self.log.from_now()
        self.node.send_signal(signal.SIGHUP)
        return log.wait_for(outcome)

    def connect(self, port):
        caller = socket.create_connection(("127.0.0.1", port), timeout=harness.PATIENCE_S)
        self.addCleanup(caller.close)
        return caller

    def session(self):
        client = RawClient(("127.0.0.1", self.port))
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=40000)
        return client
