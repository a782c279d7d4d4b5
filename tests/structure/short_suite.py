"""Each line of tests/short_suite.txt names a test, so a renamed test cannot leave ./dev test unnoticed: short_suite.py BUILD_DIRECTORY"""

import pathlib
import re
import sys

listed = set(re.findall(r"(?m)^[^#\s]\S*", (pathlib.Path(__file__).parents[1] / "short_suite.txt").read_text()))
# A nested ctest would overwrite the log of the running one, so its input is read.
for file in pathlib.Path(sys.argv[1]).rglob("CTestTestfile.cmake"):
    listed -= set(re.findall(r"add_test\((?:\[=\[)?([^\s\]]+)", file.read_text()))
if listed:
    sys.exit("tests/short_suite.txt names tests that do not exist: " + ", ".join(sorted(listed)))
