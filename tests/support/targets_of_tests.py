"""Prints what ninja must build for the tests whose names match: targets_of_tests.py BUILD_DIRECTORY REGEX. ./dev check calls it.

A test needs each product of the build that its command or its properties name. Tests that find a program by themselves name it in
REQUIRED_FILES."""
import json
import pathlib
import re
import subprocess
import sys


def output_of(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def main():
    build = pathlib.Path(sys.argv[1]).resolve()
    listing = output_of("ctest", "--test-dir", build, "--show-only=json-v1", "-R", sys.argv[2])
    if "RegularExpression::compile" in listing:
        sys.exit(f"'{sys.argv[2]}' is not a valid regular expression; an example is 'ensemble/(watches|sessions)'")
    tests = {test["name"] for test in json.loads(listing)["tests"]}
    if not tests:
        sys.exit(f"no test has a name that matches '{sys.argv[2]}'; `ctest --test-dir {sys.argv[1]} -N` lists the names")
    products = {line.rpartition(": ")[0] for line in output_of("ninja", "-C", build, "-t", "targets", "all").splitlines()
                if "_LINKER__" in line}
    # ctest's listing leaves out the command of a test that is not built yet, so its input is read.
    needed = set()
    for file in build.rglob("CTestTestfile.cmake"):
        for name, rest in re.findall(r'^\s*(?:add_test|set_tests_properties)\((?:\[=\[|")?([^\s\]"]+)(.*)$', file.read_text(), re.M):
            if name in tests:
                needed.update(re.findall(rf'/{re.escape(build.name)}/([^";\\]+)', rest))
    print("\n".join(sorted(needed & products)))


main()
