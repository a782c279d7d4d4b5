"""What ./dev apps runs, keeps and reports, without any application."""

import pathlib
import tempfile
import unittest

from rig import results
from rig.results import CONTROL, FAILED, MIGRATION, NO_FAULT, RESTARTED, SESSION_LOST, SURVIVED, TROUPE, UNAFFECTED, WORK_LOST, Attempt, Run

GOOD, BAD = {"full-disks": SURVIVED}, {"full-disks": FAILED}


class Results(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.executable = self.root / "troupe"
        self.executable.write_text("first build")

    def command(self, control=GOOD, troupe=GOOD, migration=GOOD, settings=None):
        """Each argument has the outcomes of that run, or an exception. Returns the runs that fail the command."""
        def perform(run, logs):
            self.performed.append(run.server)
            outcomes = {CONTROL: control, TROUPE: troupe, MIGRATION: migration}[run.server]
            if isinstance(outcomes, Exception):
                raise outcomes
            return Attempt(outcomes, {"full-disks": 41.26})

        self.performed = []
        inputs = results.fingerprint([self.executable], settings)
        runs = [Run(self.root, "kafka", CONTROL, inputs)]
        runs += [Run(self.root, "kafka", server, inputs, runs[0]) for server in (TROUPE, MIGRATION)]
        results.complete(runs, perform, jobs=1)
        self.output = "\n".join([*results.table(runs), results.summary(runs)])
        return [run.server for run in results.failures(runs)]

    def test_a_result_is_kept_until_a_file_or_a_setting_changes(self):
        self.command()
        self.assertEqual(self.command(), [])
        self.assertEqual(self.performed, [])
        self.assertRegex(self.output, r"troupe +1 \(kept\) +passed +yes, 41.3 s")
        self.command(settings="other events")
        self.assertIn(TROUPE, self.performed)
        self.executable.write_text("second build")
        self.command()
        self.assertIn(TROUPE, self.performed)

    def test_only_a_failed_run_is_repeated_and_each_attempt_is_shown(self):
        self.assertEqual(self.command(troupe=BAD), [TROUPE])
        self.assertEqual(self.command(), [])
        self.assertEqual(self.performed, [TROUPE])
        self.assertRegex(self.output, r"troupe +1 \(kept\) +FAILED.*\nkafka +troupe +2 +passed")
        self.assertIn("3 passed (1 only when retried)", self.output)

    def test_an_interrupted_command_keeps_its_finished_runs(self):
        def perform(run, logs):
            if run.server == MIGRATION:
                raise KeyboardInterrupt
            return Attempt(GOOD)

        with self.assertRaises(KeyboardInterrupt):
            results.complete([Run(self.root, "kafka", server, "") for server in (TROUPE, MIGRATION)], perform, jobs=1)
        self.assertEqual([len(Run(self.root, "kafka", server, "").attempts) for server in (TROUPE, MIGRATION)], [1, 0])

    def test_a_failed_control_is_only_reported_and_a_failed_migration_counts(self):
        self.assertEqual(self.command(control=BAD, migration=BAD), [MIGRATION])
        self.assertRegex(self.output, "zookeeper +1 +control failed")
        self.assertIn("1 failed, 1 controls failed", self.output)

    def test_a_failed_installation_fails_only_its_run(self):
        self.assertEqual(self.command(troupe=FileNotFoundError("mvn")), [TROUPE])
        self.assertIn("setup: FileNotFoundError: mvn", self.output)
        self.assertRegex(self.output, "migration +1 +passed")

    def test_harm_passes_only_if_the_control_suffers_as_much(self):
        excused = {(SESSION_LOST, SESSION_LOST), (SESSION_LOST, RESTARTED), (RESTARTED, RESTARTED)}
        for ours in (UNAFFECTED, SESSION_LOST, RESTARTED, FAILED):
            for theirs in (SURVIVED, UNAFFECTED, SESSION_LOST, RESTARTED, FAILED):
                with self.subTest(ours=ours, theirs=theirs):
                    failed = self.command({"full-disks": theirs}, {"full-memory": ours}, settings=(ours, theirs))
                    self.assertEqual(failed, [] if (ours, theirs) in excused else [TROUPE])

    def test_only_the_last_attempt_of_the_control_is_an_excuse(self):
        self.command({"full-disks": SESSION_LOST, "own-failover": FAILED}, {"full-disks": SESSION_LOST})
        self.assertEqual(self.command(), [TROUPE])

    def test_only_a_control_is_retried_after_lost_work(self):
        self.command({"full-disks": WORK_LOST}, {"full-disks": WORK_LOST})
        self.assertEqual(self.command(), [TROUPE])
        self.assertEqual(self.performed, [CONTROL])

    def test_harm_in_another_event_of_the_control_is_not_an_excuse(self):
        self.assertEqual(self.command({"full-disks": SESSION_LOST}, {"killed-leader": SESSION_LOST}), [TROUPE])

    def test_a_pause_without_a_fault_fails_unless_the_control_pauses_about_as_long(self):
        for ours, theirs, stalls in ((6.7, 0.1, True), (3.0, 0.1, False), (6.7, 5.0, False), (6.7, None, True), (0.1, None, False)):
            with self.subTest(ours=ours, theirs=theirs):
                control = Run(self.root, "kazoo", CONTROL, f"{ours}-{theirs}")
                run = Run(self.root, "kazoo", TROUPE, f"{ours}-{theirs}", control)
                results.complete([run] if theirs is None else [run, control],
                                 lambda one, _: Attempt({NO_FAULT: SURVIVED}, {NO_FAULT: ours if one is run else theirs}), jobs=1)
                self.assertEqual(results.failures([control, run]), [run] if stalls else [])
                self.assertEqual("stalled for 6.7 s" in "".join(results.table([run])), stalls)


if __name__ == "__main__":
    unittest.main()
