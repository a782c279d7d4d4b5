"""Runs the commands of docs/getting-started.md in their order, on free ports and in a temporary directory."""

import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

from transcripts import blocks_of, pattern_of

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests" / "ensemble"))
import harness  # noqa: E402
import ports  # noqa: E402
import secured  # noqa: E402


def steps_of(page):
    """Each command, with the lines that it must print."""
    for block in re.finditer(r"^```(\w+)\n(.*?)^```", page, re.M | re.S):
        if block[1] == "console":
            yield from blocks_of(block[0])
        elif block[1] == "python":
            yield shlex.join([sys.executable, "-c", block[2]]), ["(b'primary', ...)"]
        else:
            yield from ((line, ["..."]) for line in block[2].splitlines())


def with_ports(command, port):
    """A test may not take the default ports. A command with --dir must find the others itself."""
    command = command.replace("--server=127.0.0.1:2281", f"--server=127.0.0.1:{port + 3}")
    if command.startswith("troupe cli "):
        assert re.search(f"--dir=ensemble|--server=127.0.0.1:{port + 3}", command), f"this command would go to whatever owns port 2181: {command}"
    assert not re.search(r"\b2[12]81\b", command), command
    command = command.replace("CONNECT-STRING", ",".join(f"127.0.0.1:{port + node}" for node in range(3)))
    command = command.replace("troupe cli ", "troupe cli -waitforconnection ")
    command = command.replace(" --secure", f" --secure --base-port={port + 3}")
    return command.replace(" --set=", f" --base-port={port} --set=")


class GettingStarted(unittest.TestCase):
    def test_every_command_after_the_build_succeeds_and_prints_what_the_page_shows(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="getting-started-"))
        self.addCleanup(os.close, harness.start_guard(directory))
        self.addCleanup(harness.end_processes_of, directory)
        environment = dict(os.environ, PATH=os.path.dirname(os.environ["TROUPE"]) + ":" + os.environ["PATH"])
        port = harness.free_ports(6, (*ports.OF_NODES, secured.METRICS_DISTANCE))
        page = (SOURCE / "docs" / "getting-started.md").read_text().replace("/tmp/demo", directory)
        steps = list(steps_of(page[page.index("## Start an ensemble"):]))
        self.assertIn("troupe down", steps[-1][0])
        for command, expected in steps:
            done = subprocess.run(with_ports(command, port), shell=True, cwd=directory, env=environment, capture_output=True,
                                  text=True, timeout=120)
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")
            # Like zkCli, the shell prints "Created" on standard error.
            self.assertRegex(done.stdout + done.stderr, r"\A" + pattern_of(expected), command)


if __name__ == "__main__":
    unittest.main()
