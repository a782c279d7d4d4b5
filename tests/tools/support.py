"""What the tests of the command line share. The executable comes by the environment: TROUPE."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "ensemble"))
import ports  # noqa: E402

TROUPE = os.environ["TROUPE"]
SOURCE = pathlib.Path(os.environ["TROUPE_SOURCE"])

free_base_port = ports.claim
is_free = ports.is_free


def run(*arguments, timeout=120, cwd=None):
    """(exit code, stdout, stderr) of `troupe ARGUMENTS`."""
    done = subprocess.run([TROUPE, *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          stdin=subprocess.DEVNULL, text=True, timeout=timeout, cwd=cwd)
    return done.returncode, done.stdout, done.stderr


class TestCase(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="troupe-test-"))
        self.addCleanup(shutil.rmtree, self.dir, ignore_errors=True)

    def write(self, text, name="node.conf"):
        path = self.dir / name
        path.write_text(text)
        return path

    def assert_refused(self, result, *parts):
        """Exit code 2, nothing on stdout, each of `parts` in one line of stderr."""
        code, out, err = result
        self.assertEqual((code, out), (2, ""), err)
        for part in parts:
            self.assertIn(part, err)
