"""The executable and its private libraries search for libraries only inside the installation. Other users may write to the folders around it."""

import os
import pathlib
import re
import subprocess
import unittest

EXECUTABLE = pathlib.Path(os.environ["TROUPE"]).resolve()


def search_paths(file):
    return re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", subprocess.check_output(["readelf", "--dynamic", file], text=True))


class PrivateLibraries(unittest.TestCase):
    def test_the_executable_searches_only_its_private_libraries(self):
        self.assertEqual(search_paths(EXECUTABLE), ["$ORIGIN/../lib/troupe"])

    def test_the_private_libraries_have_no_search_path(self):
        for name in "libstdc++.so.6", "libgcc_s.so.1":
            self.assertEqual(search_paths(EXECUTABLE.parents[1] / "lib/troupe" / name), [], name)


if __name__ == "__main__":
    unittest.main()
