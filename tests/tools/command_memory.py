"""`export --server` and `import` hold each znode in memory once, and a node does not read a file that is not a plug-in."""
import json
import os
import pathlib
import re
import subprocess

import harness
from peak_memory import PeakMemory
from single_node import SingleNodeTest

FEW, MANY = 20_000, 80_000


class CommandMemory(SingleNodeTest):
    def peak_bytes(self, *arguments):
        """Both commands print only when they hold all znodes. They cannot exit before the test has read their long output."""
        with subprocess.Popen([harness.EXECUTABLE, *arguments, f"--server=127.0.0.1:{self.port}"], stdout=subprocess.PIPE) as command:
            command.stdout.readline()
            status = pathlib.Path(f"/proc/{command.pid}/status").read_text()
            command.stdout.read()
        self.assertEqual(command.returncode, 0)
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10

    def peaks(self, top, count):
        lines = (json.dumps({"path": f"{top}/directory-{i // 500}/znode-{i}", "data": "x" * 100}) + "\n" for i in range(count))
        return self.peak_bytes("import", self.write("".join(lines), "lines")), self.peak_bytes("export", "--path=" + top)

    def test_memory_for_each_znode_of_100_bytes(self):
        self.start()
        imported, exported = ((many - few) / (MANY - FEW) for few, many in zip(self.peaks("/few", FEW), self.peaks("/many", MANY)))
        print(f"bytes for each znode: import {imported:.0f}, export {exported:.0f}")
        self.assertLess(imported, 550)
        self.assertLess(exported, 420)

    def test_a_plugin_of_zeros(self):
        zeros = self.write("", "zeros")
        os.truncate(zeros, 400 << 20)
        config = self.configure(f'plugins = ["{zeros}"]')
        with PeakMemory(self.spawn(f"--config-file={config}").pid) as peak:
            self.assertNotEqual(self.node.wait(harness.PATIENCE_S), 0)
        self.assertIn("cannot be loaded", self.log_file.read_text())
        self.assertLess(peak.mib, 200)


if __name__ == "__main__":
    harness.main()
