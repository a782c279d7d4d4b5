#!/usr/bin/env -S python3 -B
"""Lists the test cases that were skipped, from CTest's logs: CTest counts a program that skips its cases as passed."""

import argparse
import collections
import pathlib
import re
import sys

# Limits of the machine, which no package removes. Any other reason means that something was not installed.
EXPECTED = {
    "no kernel threads in this container",
    "no right to a network of one's own",
    "no right to mount a small file system",
    "only root gives files away",
    "run by test_all_addresses_are_those_of_ipv6_too",
    "systemd is not installed",
    "the file system records no creation times",
    "this file system does not know when files were made",
    "this kernel has no nftables",
    "this machine has no IPv6",
}


def skips_in(log: str) -> collections.Counter[tuple[str, str]]:
    """The number of skips for each test and reason."""
    found: collections.Counter[tuple[str, str]] = collections.Counter()
    for name, output in re.findall(r"(?ms)^\d+/\d+ Test: (\S+)$.*?^Output:$(.*?)<end of output>$", log):
        reasons = re.findall(r"SKIPPED: (.*)", output) or re.findall(r"(?m)\.\.\. skipped '(.*)'$", output)
        counted = sum(map(int, re.findall(r"(?m)^(?:OK|FAILED) \(.*skipped=(\d+)", output)))
        reasons += ["the test prints no reason; import harness in it"] * (counted - len(reasons))
        found.update((name, reason) for reason in reasons)
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--strict", action="store_true", help="exit with code 1 after an unexpected skip")
    parser.add_argument("log", type=pathlib.Path)
    options = parser.parse_args()
    found = skips_in(options.log.read_text(errors="replace"))
    for (name, reason), count in sorted(found.items()):
        print(f"{name}: {count} skipped{'' if reason in EXPECTED else ' UNEXPECTEDLY'}: {reason}")
    if not found:
        print("No test was skipped.")
    if options.strict and any(reason not in EXPECTED for _, reason in found):
        sys.exit("In CI these tests must run. Install what they need; the output of the step `install` says what failed.")


if __name__ == "__main__":
    main()
