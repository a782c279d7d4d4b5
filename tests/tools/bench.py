"""`./dev bench` works: its smallest form, and how it compares tables. Run as: bench.py FOLDER-OF-ITS-PROGRAMS"""
import os
import subprocess
import sys
import unittest

import harness

PROGRAMS = sys.argv.pop()
sys.path.insert(0, str(harness.SOURCE / "tests/bench"))

import tables  # noqa: E402
import turns  # noqa: E402

README = """# Title
<!-- ./dev bench: zookeeper -->
<!-- end -->
Text.
<!-- ./dev bench: alone -->
<!-- end -->
"""
ORDER = ["get-32x1", "set-32x1", "fill"]


def runs(*values):
    return [{"value": value, "p50": 300.4, "p99": None} for value in values]


def row(ours, theirs=(1000, 1000, 1000), name="get-32x1", unit="ops/s"):
    return tables.Row(name, unit, [runs(*ours), runs(*theirs)])


class Tables(unittest.TestCase):
    def test_what_is_written_is_read(self):
        text = tables.written(README, "zookeeper", [row((2000, 2500, 3000))], ORDER)
        self.assertIn("| get-32x1 | ops/s | 2,500 | 1,000 | **2.5** | 300 / 300 |  |  |  |\n<!-- end -->\nText.", text)
        self.assertEqual(tables.read(text, "zookeeper")["get-32x1"][2:5], ["2,500", "1,000", "**2.5**"])
        self.assertEqual(tables.read(text, "alone"), {})

    def test_rows_that_were_not_measured_stay_in_the_order_of_the_points(self):
        text = tables.written(README, "zookeeper", [row((1, 1, 1), name="fill 1,000"), row((1, 1, 1))], ORDER)
        text = tables.written(text, "zookeeper", [row((5, 5, 5), name="fill 2,000"), row((1, 1, 1), name="set-32x1")], ORDER)
        self.assertEqual(list(tables.read(text, "zookeeper")), ["get-32x1", "set-32x1", "fill 2,000"])

    def test_a_fall_is_more_than_noise(self):
        committed = row((2000, 2000, 2000)).cells()
        self.assertEqual(row((1800, 1800, 1800)).fell(committed), "")
        self.assertIn("FELL by 25 %", row((1500, 1500, 1500)).fell(committed))
        self.assertEqual(row((1200, 1500, 1800)).fell(committed), "")  # its runs differ by more
        self.assertEqual(row((1000, 1000, 1000), (500, 500, 500)).fell(committed), "")  # a slower machine
        self.assertEqual(row((4000, 4000, 4000)).fell(committed), "")

    def test_other_work_is_noticed(self):
        quiet, busy = ({"value": 1, "others": others} for others in (0.1, 0.4))
        self.assertEqual(tables.Row("fill", "ops/s", [[quiet, quiet, busy], [quiet]]).disturbed(), "")
        self.assertIn("40 %", tables.Row("fill", "ops/s", [[quiet], [busy]]).disturbed())

    def test_of_times_the_longer_one_is_the_worse(self):
        committed = tables.Row("watches", "ms", [runs(10)]).cells()
        self.assertEqual(tables.Row("watches", "ms", [runs(5)]).fell(committed), "")
        self.assertIn("FELL by 50 %", tables.Row("watches", "ms", [runs(20)]).fell(committed))

    def test_a_table_that_cannot_be_read_is_said_so(self):
        good = tables.written(README, "zookeeper", [row((1, 1, 1))], ORDER)
        for text in ("", good.replace("unit", "Unit"), good.replace("| 1 |", "|", 1), good.replace("| 1 |", "| fast |", 1)):
            with self.assertRaises(tables.Unreadable):
                tables.read(text, "zookeeper")


class Turns(unittest.TestCase):
    def test_requests_count_for_the_turn_in_which_they_began(self):
        taken = [(100, True), (200, False), (250, None), (300, False), (400, True), (500, True), (600, False)]
        latencies = [150, 9000, 199, 7000, 200, 1000, 260, 6000, 350, 2000, 450, 8000, 550, 5000]
        self.assertEqual(turns.pairs_of(taken, latencies), [([7, 9], [1]), ([8], [2])])

    def test_the_p99_is_that_of_all_turns_together(self):
        quiet = list(range(1, 101))
        slow = [2 * one for one in quiet]
        self.assertEqual(turns.percentile([quiet, slow], 0.99), 196)
        self.assertEqual(turns.interval_of_ratio([(slow, quiet)] * 5), (2, 2))


class SmallestForm(unittest.TestCase):
    def test_one_node_without_zookeeper(self):
        done = subprocess.run(
            [sys.executable, "-B", harness.SOURCE / "tests/bench/bench.py", "--nodes=1", "--without-zookeeper", "--runs=1",
             "--seconds=0.1", "--scale=0.0005", "get-32x1", "fill", "churn", "watches", "grow-directory", "grow-ephemerals",
             "grow-sessions"],
            env=dict(os.environ, BENCH_PROGRAMS=PROGRAMS), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for name in ("get-32x1 ", "fill 500 ", "restart 500 ", "restart: cold 500 ", "churn ", "watches 5 ",
                     "grow-directory: list 500 ", "grow-directory: take 500 ", "grow-ephemerals: close 500 ", "grow-sessions 50 "):
            self.assertIn("\n" + name, done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
