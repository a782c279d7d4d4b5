"""Backups are healthy only if a restore would be complete, and an operation of the repository that does not work is named."""
import unittest

import harness
from backup_failures import ScheduledBackups
from status_reads import wait_for_status


class FaultyOperations(ScheduledBackups):
    def commands(self, **changed):
        return {"put": f"cp %p {self.dir}/%f.new && mv {self.dir}/%f.new {self.repository}/%f", "get": f"cp {self.repository}/%f %p",
                "list": f"ls {self.repository}", "remove": f"rm -f {self.repository}/%f", **changed}

    def start_with(self, **changed):
        self.start(place=", ".join(f'{name} = "{command}"' for name, command in self.commands(**changed).items()))

    def options(self, **changed):
        return [f"--{name}={command}" for name, command in self.commands(**changed).items()]

    def wait_for_failure(self, words):
        def found(status):
            return [one for one in status["findings"] if one["id"] == "backup-failing" and words in one["summary"]]
        finding, = found(wait_for_status(f"--dir={self.ensemble.directory}", found, f"a finding has {words!r}"))
        self.assertEqual(self.ensemble.fresh_metrics(1)["backup_healthy"], 0)
        return finding

    def test_a_listing_that_is_cut_short_stops_the_recovery_point_and_the_restore(self):
        limit = self.write("12", "limit")
        short = f"ls {self.repository} | head -n $(cat {limit})"
        self.start_with(list=short)
        client = self.client()
        self.wait_for_restore_test()
        while len(self.files("*.log")) + len(self.files("*.json")) < 11:  # With the base backup and the id, one name is too many.
            self.archive(client)
        self.wait_for_failure("`list` does not work")
        code, _, err = harness.run("restore", *self.options(list=short), f"--into={self.dir}/new")
        self.assertEqual(code, 1)
        self.assertIn("`list` does not work", err)
        limit.write_text("1000")
        self.wait_for_metric("backup_archived_zxid", at_least=client.set("/", b"").mzxid)
        self.wait_for_metric("backup_healthy", equal=1)

    def test_a_put_that_does_not_overwrite_is_a_finding(self):
        self.start_with(put=f"test ! -f {self.repository}/%f && cp %p {self.repository}/%f")
        client = self.client()
        self.assertEqual(self.wait_for_failure("does not overwrite")["severity"], "warning")
        self.wait_for_metric("backup_archived_zxid", at_least=self.archive(client, b"production"))  # It needs the base backup too.

    def test_a_lease_that_cannot_be_renewed_is_a_finding(self):
        fails = self.write("", "fails")
        self.start_with(put=f"test ! -e {fails} -o %f != lease.json && " + self.commands()["put"])
        self.archive(self.client())
        self.wait_for_failure("the lease cannot be renewed")
        fails.unlink()
        self.wait_for_metric("backup_healthy", equal=1)

    def test_a_remove_without_effect_is_a_finding_until_it_works(self):
        fails = self.write("", "fails")
        self.start_with(remove=f"test -e {fails} || rm -f {self.repository}/%f")
        self.archive(self.client())
        self.wait_for_failure("`remove` does not work")
        fails.unlink()
        self.wait_for_metric("backup_healthy", equal=1)
        self.assertEqual(self.files("write-test-*"), [])

    def test_the_first_backup_by_hand_names_the_operation(self):
        self.ensemble = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(self.ensemble.close)
        for changed, words in (({"put": "false"}, "`put` does not work"), ({"put": "true"}, "`get` does not return"),
                               ({"get": "echo other > %p"}, "`get` does not return"),
                               ({"list": "echo repository.id"}, "`list` does not work")):
            code, _, err = harness.run("backup", "now", f"--data={self.ensemble.data(1)}", *self.options(**changed))
            self.assertEqual((code, self.files("*")), (1, self.files("repository.id")))
            self.assertIn(words, err)


if __name__ == "__main__":
    unittest.main()
