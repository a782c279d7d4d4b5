"""The report of skipped tests, on the log of a real CTest run."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

SUPPORT = pathlib.Path(__file__).resolve().parents[1] / "support"
PROGRAM = """import sys, unittest
sys.path.insert(0, {support!r})
import {module}
class Case(unittest.TestCase):
    def test(self):
        self.skipTest({reason!r})
unittest.main()
"""


def report(reason, *flags, module="harness"):
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        (directory / "case.py").write_text(PROGRAM.format(support=str(SUPPORT), module=module, reason=reason))
        (directory / "CTestTestfile.cmake").write_text(f'add_test(some/case "{sys.executable}" -B case.py)\n')
        subprocess.run(["ctest"], cwd=directory, check=True, capture_output=True)
        done = subprocess.run([sys.executable, SUPPORT / "skips.py", *flags, directory / "Testing/Temporary/LastTest.log"], capture_output=True, text=True)
    return done.returncode, done.stdout


class SkipReport(unittest.TestCase):
    def test_a_missing_program_is_listed_and_fails_only_in_ci(self):
        line = "some/case: 1 skipped UNEXPECTEDLY: needs a KDC\n"
        self.assertEqual(report("needs a KDC"), (0, line))
        self.assertEqual(report("needs a KDC", "--strict"), (1, line))

    def test_a_limit_of_the_machine_is_only_listed(self):
        self.assertEqual(report("this machine has no IPv6", "--strict"), (0, "some/case: 1 skipped: this machine has no IPv6\n"))

    def test_a_skip_without_the_harness_is_noticed(self):
        self.assertEqual(report("this machine has no IPv6", "--strict", module="os")[0], 1)


if __name__ == "__main__":
    unittest.main()
