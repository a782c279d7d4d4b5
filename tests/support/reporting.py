"""Prints the reason of each skip and each failure at once, at any verbosity.

unittest prints failures last, after the server logs, where an excerpt of the output does not reach. skips.py reads the skips."""

import sys
import traceback
import unittest
from typing import Any


def print_failure(test: unittest.TestCase, error: Any) -> None:
    print("\n---- %s\n%s" % (test, "".join(traceback.format_exception(*error))), file=sys.stderr, flush=True)


class ReportingResult(unittest.TextTestResult):
    def addSkip(self, test: unittest.TestCase, reason: str) -> None:
        super().addSkip(test, reason)
        print("\nSKIPPED: " + reason, file=sys.stderr, flush=True)

    def addError(self, test: unittest.TestCase, error: Any) -> None:
        super().addError(test, error)
        print_failure(test, error)

    def addFailure(self, test: unittest.TestCase, error: Any) -> None:
        super().addFailure(test, error)
        print_failure(test, error)

    def addSubTest(self, test: unittest.TestCase, subtest: unittest.TestCase, error: Any) -> None:
        super().addSubTest(test, subtest, error)
        if error:
            print_failure(subtest, error)
