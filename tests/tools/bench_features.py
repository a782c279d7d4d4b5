"""`./dev bench features` times every subcommand, HTTP route and public header, or says why it cannot."""
import re
import subprocess
import sys
import unittest
import urllib.request

import harness
from every_subcommand import subcommands

sys.path.insert(0, str(harness.SOURCE / "tests/bench"))

import features  # noqa: E402
from feature_meter import Figures  # noqa: E402


def in_source(file, pattern):
    return set(re.findall(pattern, (harness.SOURCE / "server/http" / file).read_text()))


class Coverage(harness.EnsembleTest):
    size = 1

    def assert_covered(self, offered, known):
        """`known` shows that the search for what the product offers still works."""
        self.assertLessEqual(known, offered)
        listed = [*features.FEATURES, *features.NOT_TIMED]
        missing = {name for name in offered if not any(f"{feature} ".startswith(name + " ") for feature in listed)}
        self.assertEqual(missing, set(), "add a case to tests/bench/feature_cases.py, or a reason to its NOT_TIMED")

    def test_subcommands(self):
        self.assert_covered(subcommands(), {"export", "backup verify"})

    def test_http_routes(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.ensemble.setting(1, 'http-port')}/commands") as page:
            commands = set(re.findall(r'href="(.*?)"', page.read().decode()))
        console = {"/console/api/" + name for name in in_source("console_api.cpp", r'\.what [!=]= "(.*?)"')}
        self.assert_covered(in_source("server.cpp", r'\.path [!=]= "(.*?)"') | commands | console,
                            {"/metrics", "/commands/dump", "/console/api/export"})

    def test_public_headers(self):
        self.assert_covered({file.name for file in (harness.SOURCE / "include/troupe").iterdir()}, {"client.hpp"})


class Table(unittest.TestCase):
    def test_only_growth_beyond_the_input_and_the_noise_is_marked(self):
        self.assertEqual(features.faster_than_input(Figures(100, 10, 20), Figures(1200, 100, 200)), [])
        self.assertEqual(features.faster_than_input(Figures(100, 10, 20), Figures(3500, 100, 2000)), ["CPU", "stall"])
        self.assertEqual(features.faster_than_input(Figures(1, 0, None), Figures(50, 200, None)), ["memory"])

    def test_the_lowest_figures_of_the_runs_count(self):
        runs = [{"log": Figures(5, 9, None), "tree": Figures()}, {"log": Figures(7, 8, None)}]
        self.assertEqual((features.lowest(runs, "log"), features.lowest(runs, "tree")), (Figures(5, 8, None), None))

    def test_chosen_features_of_two_executables(self):
        done = subprocess.run([sys.executable, "-B", harness.SOURCE / "tests/bench/bench.py", "features", "export --server", "/metrics",
                               "--scale=0.01", "--against", harness.EXECUTABLE], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        rows = re.findall(r"(?m)^(.*?)(?: +[-\d.,]+){6}", done.stdout)
        self.assertEqual(rows, ["export --server", "  the other", "/metrics", "  the other"], done.stdout)


if __name__ == "__main__":
    harness.main()
