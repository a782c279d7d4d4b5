"""`./dev bench` works: its smallest form, and how it compares tables. Run as: bench.py FOLDER-OF-ITS-PROGRAMS"""
import os
import re
import subprocess
import sys
import unittest

import harness

PROGRAMS = sys.argv.pop()
sys.path.insert(0, str(harness.SOURCE / "tests/bench"))

import chart  # noqa: E402
import recovery  # noqa: E402
import tables  # noqa: E402
import turns  # noqa: E402
import workloads  # noqa: E402

README = """# Title
<!-- ./dev bench: zookeeper -->
<!-- end -->
Text.
<!-- ./dev bench: alone -->
<!-- end -->
"""
ORDER = ["get-32x1", "set-32x1", "fill"]
CPU = "2 cores of A @ 2.00GHz"


def runs(*values):
    return [{"value": value, "p50": 300.4, "p99": None} for value in values]


def row(ours, theirs=(1000, 1000, 1000), name="get-32x1", unit="ops/s"):
    return tables.Row(name, unit, [runs(*ours), runs(*theirs)])


class Tables(unittest.TestCase):
    def test_what_is_written_is_read(self):
        text = tables.written(README, "zookeeper", [row((2000, 2500, 3000))], ORDER, CPU)
        self.assertIn("| get-32x1 | ops/s | 2,500 | 1,000 | **2.5** | 300 / 300 |  |  |  |\n\nMeasured on %s.\n<!-- end -->\nText." % CPU, text)
        self.assertEqual(tables.read(text, "zookeeper")["get-32x1"][2:5], ["2,500", "1,000", "**2.5**"])
        self.assertEqual(tables.read(text, "alone"), {})

    def test_rows_that_were_not_measured_stay_in_the_order_of_the_points(self):
        text = tables.written(README, "zookeeper", [row((1, 1, 1), name="fill 1,000"), row((1, 1, 1))], ORDER, CPU)
        text = tables.written(text, "zookeeper", [row((5, 5, 5), name="fill 2,000"), row((1, 1, 1), name="set-32x1")], ORDER, CPU)
        self.assertEqual(list(tables.read(text, "zookeeper")), ["get-32x1", "set-32x1", "fill 2,000"])

    def test_a_row_that_stays_keeps_its_cpu(self):
        fill = row((1, 1, 1), name="restart: cold 1,000")
        text = tables.written(README, "zookeeper", [row((1, 1, 1)), fill], ORDER, CPU)
        text = tables.written(text, "zookeeper", [row((2, 2, 2))], ORDER, "B")
        self.assertEqual(tables.cpus(text, "zookeeper"), {"get-32x1": "B", fill.name: CPU})
        self.assertIn("|\n\nMeasured on B.\n<!-- end -->", tables.written(text, "zookeeper", [fill], ORDER, "B"))

    def test_a_row_that_stays_keeps_its_release_and_is_still_compared(self):
        old, new = CPU + " with Troupe 0.5.0", CPU + " with Troupe 0.6.0"
        text = tables.written(README, "zookeeper", [row((1, 1, 1)), row((1, 1, 1), name="fill")], ORDER, old)
        text = tables.written(text, "zookeeper", [row((2, 2, 2))], ORDER, new)
        self.assertEqual(tables.setups(text, "zookeeper"), {"get-32x1": new, "fill": old})
        self.assertEqual(tables.cpus(text, "zookeeper"), {"get-32x1": CPU, "fill": CPU})

    def test_shares_may_be_zero(self):
        def share(percent):
            return tables.ShareRow("idle", "%", [[{"value": value, "reads": 1000}] for value in (percent, 0)])
        text = tables.written(README.replace("alone", "stale-reads"), "stale-reads", [share(0)], ORDER, CPU)
        committed = tables.read(text, "stale-reads")["idle"]
        self.assertEqual(committed, ["idle", "%", "0.0", "0.0", "1,000 / 1,000"])
        self.assertEqual(share(1).fell(committed), "")
        self.assertIn("WORSE by 5.0", share(5).fell(committed))

    def test_the_pages_have_every_table_with_its_cpu_and_release_and_the_matching_chart(self):
        for group in tables.RECORDED:
            for setup in tables.setups(tables.page_of(group).read_text(), group).values():
                self.assertRegex(setup, r"cores of .* with Troupe \d")
        self.assertEqual(tables.PAGE.with_suffix(".svg").read_text(), chart.svg(tables.PAGE.read_text()))

    def test_a_fall_is_more_than_noise(self):
        committed = row((2000, 2000, 2000)).cells()
        self.assertEqual(row((1800, 1800, 1800)).fell(committed), "")
        self.assertIn("FELL by 25 %", row((1500, 1500, 1500)).fell(committed))
        self.assertEqual(row((1200, 1500, 1800)).fell(committed), "")  # its runs differ by more
        self.assertEqual(row((1000, 1000, 1000), (500, 500, 500)).fell(committed), "")  # a slower machine
        self.assertEqual(row((4000, 4000, 4000)).fell(committed), "")

    def test_a_loss_against_another_executable_is_reported(self):
        self.assertIn("FELL by 25 %", row((750, 750, 750), (1000, 1000, 1000)).fell_behind_other())
        self.assertEqual(row((950, 950, 950), (1000, 1000, 1000)).fell_behind_other(), "")
        self.assertIn("WORSE by 20 %", tables.CountRow("set", "instructions", [runs(1200), runs(1000)]).fell_behind_other())

    def test_a_tenth_more_instructions_are_a_regression(self):
        def counted(instructions):
            return tables.CountRow("setData 1x1", "instructions", [[{"value": instructions, "calls": 12.5}]])
        committed = counted(1000).cells()
        self.assertEqual(committed, ["setData 1x1", "instructions", "1,000", "12.5"])
        self.assertEqual(counted(1040).fell(committed), "")
        self.assertIn("WORSE by 12 %", counted(1120).fell(committed))

    def test_other_work_is_noticed(self):
        quiet, busy = ({"value": 1, "others": others} for others in (0.1, 0.4))
        self.assertEqual(tables.Row("fill", "ops/s", [[quiet, quiet, busy], [quiet]]).disturbed(), "")
        self.assertIn("40 %", tables.Row("fill", "ops/s", [[quiet], [busy]]).disturbed())

    def test_of_times_the_longer_one_is_the_worse(self):
        committed = tables.Row("watches", "ms", [runs(10)]).cells()
        self.assertEqual(tables.Row("watches", "ms", [runs(5)]).fell(committed), "")
        self.assertIn("FELL by 50 %", tables.Row("watches", "ms", [runs(20)]).fell(committed))

    def test_a_table_that_cannot_be_read_is_said_so(self):
        good = tables.written(README, "zookeeper", [row((1, 1, 1))], ORDER, CPU)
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


class Workloads(unittest.TestCase):
    def test_missed_aims_are_found_and_the_table_shows_failed_runs_and_keeps_other_rows(self):
        ours = {"time": 2, "CPU": 3, "memory": 100, "disk": 50, "connections": 1, "link": 90, "others": 0}
        theirs = {**ours, "CPU": 10, "memory": 200, "connections": 0}
        text = workloads.written(README.replace("alone", "workloads"), workloads.cells("yarn", [ours, theirs]), CPU)
        solr = workloads.cells("solr", [None, {**theirs, "others": 0.5}])
        both = workloads.written(text, solr, CPU)
        self.assertIn("| solr (disturbed) | failed / 2 |", both)
        self.assertIn("| failed / 90 |\n| yarn | 2 / 2 | 3 / 10 | 100 / 200 | 50 / 50 | 1 / 0 | 90 / 90 |\n", both)
        self.assertEqual(workloads.missed_aims(ours, theirs), ["CPU", "connections"])
        self.assertEqual(workloads.missed_aims(None, theirs), ["all"])
        self.assertNotIn("yarn", workloads.written(text, solr, "another CPU"))

    def test_the_median_hides_neither_a_failed_run_nor_a_lost_connection(self):
        runs = [{"time": 9, "disk": None, "connections": 0}, {"time": 1, "disk": None, "connections": 4},
                {"time": 2, "disk": None, "connections": 0}]
        self.assertEqual(workloads.median_run(runs), {"time": 2, "disk": None, "connections": 4})
        self.assertIsNone(workloads.median_run([*runs, None]))

    def test_the_smallest_form_of_each_application(self):
        names = [name for name in workloads.WORKLOADS if "-" not in name]
        done = subprocess.run(
            [sys.executable, "-B", harness.SOURCE / "tests/bench/bench.py", "workloads", "--only=troupe", "--runs=1", "--scale=0.002", *names],
            env=dict(os.environ, BENCH_PROGRAMS=PROGRAMS), capture_output=True, text=True, timeout=400)
        if "cannot create a network namespace" in done.stderr:
            self.skipTest("no right to a network of one's own")
        if "tc is missing" in done.stderr:
            self.skipTest("iproute2 is not installed")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(re.findall(r"(?m)^([a-z]+) .*\d", done.stdout), names)

    def test_a_mixed_pipeline_on_three_nodes_with_latency(self):
        done = subprocess.run(
            [sys.executable, "-B", harness.SOURCE / "tests/bench/bench.py", "workloads", "--only=troupe", "--runs=1", "--scale=0.01",
             "--deployed=zones", "pulsar-mixed"], env=dict(os.environ, BENCH_PROGRAMS=PROGRAMS), capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"\npulsar-mixed .*\d")


class Recovery(unittest.TestCase):
    def test_a_row_keeps_the_cells_of_the_other_server(self):
        title = recovery.TREES["1m"].title
        text = recovery.written(tables.DEVELOPERS_PAGE.read_text(), title, "join", "Troupe", list("12345"), "A")
        text = recovery.written(text, title, "join", "ZooKeeper", ["6", "7", "8", "", ""], "A")
        self.assertIn(tables.line([title, "join", "1", "", *"2345678"]), text)

    def test_a_row_gets_its_floor_once_the_start_and_the_copy_are_measured(self):
        title = recovery.TREES["1m"].title
        text = tables.DEVELOPERS_PAGE.read_text()
        for operation, seconds in (("recover", "4"), ("rewrite", "2"), ("replay", "1.25"), ("worst", "failed"), ("copy", "0.5")):
            text = recovery.written(text, title, operation, "Troupe", [seconds, "", "", "", ""], "A")
        self.assertIn(f"| {title} | recover | 4 | 1.75 |", text)
        self.assertIn(f"| {title} | rewrite | 2 |  |", text)

    def test_a_failed_operation_does_not_lose_the_others(self):
        done = subprocess.run(
            [sys.executable, "-B", harness.SOURCE / "tests/bench/bench.py", "recovery", "1m", "--only=troupe", "--scale=0.001", "--seconds=0.1"],
            env=dict(os.environ, BENCH_PROGRAMS=PROGRAMS), capture_output=True, text=True, timeout=120)
        self.assertIn("Not measured: 1m worst on Troupe, 1m rewrite on Troupe\n", done.stderr)  # The tree is too small for them.
        self.assertEqual(len(re.findall(r"(?m)^1m +\w+ +Troupe +\d", done.stdout)), len(recovery.OPERATIONS) - 2)


class SmallestForm(unittest.TestCase):
    def bench(self, *arguments):
        done = subprocess.run(
            [sys.executable, "-B", harness.SOURCE / "tests/bench/bench.py", "--runs=1", "--seconds=0.1", "--scale=0.0005", *arguments],
            env=dict(os.environ, BENCH_PROGRAMS=PROGRAMS), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_the_write_limit(self):
        self.assertEqual(self.bench("--nodes=1", "write-limit").count("\nwrite-limit: set-"), 3)

    def test_injected_latency(self):
        printed = self.bench("--without-zookeeper", "deployed-3", "deployed-large")
        self.assertEqual(printed.count("\n3 nodes, "), 27)

    def test_stale_reads_of_two_executables(self):
        printed = self.bench("--against", harness.EXECUTABLE, "stale-reads")
        self.assertEqual((printed.count("\nidle: "), printed.count("\nloaded: ")), (6, 6))
        self.assertRegex(printed, r"loaded: follower B to leader +% +[\d.]+ +[\d.]+ +[1-9]")

    def test_one_node_without_zookeeper(self):
        printed = self.bench("--nodes=1", "--without-zookeeper", "get-32x1", "tls-get-32x32", "fill", "churn", "watches", "grow-directory",
                             "grow-ephemerals", "grow-sessions")
        for name in ("get-32x1 ", "tls-get-32x32 ", "fill 500 ", "churn ", "watches 5 ",
                     "grow-directory: list 500 ", "grow-directory: take 500 ", "grow-ephemerals: close 500 ", "grow-sessions 50 "):
            self.assertIn("\n" + name, printed)


if __name__ == "__main__":
    unittest.main(verbosity=2)
