"""Clones and rollbacks that have the backup repository of their original."""

import pathlib
import re
import tempfile
import unittest

import harness
import scenario
import zoo_servers
from scenario import DiskSnapshot, Scenario


@unittest.skipIf(scenario.SERVER is not zoo_servers.Troupe, "ZooKeeper takes no backups")
class RepositoryForks(Scenario):
    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        harness.new_repository(self.folder / "repository")
        self.repository = f"--repository={self.folder}/repository"
        self.flags = [f'--set=backup={{to = "{self.folder}/repository", archive-every = 200ms}}']
        self.production = self.ensemble(flags=self.flags)
        self.archive(self.production, "shared")

    def troupe(self, *arguments):
        code, out, err = harness.run(*arguments)
        self.assertEqual(code, 0, err)
        return out

    def archive(self, ensemble, name):
        self.create(ensemble, "/app/" + name)
        ensemble.wait_for(lambda: "/app/" + name in harness.run("tree", self.repository)[1], f"{name} is archived")

    def backup_now(self, ensemble):
        return "backup", "now", self.repository, f"--data={ensemble.data(ensemble.leader())}/troupe"

    def assert_restores(self, expected, *options):
        into = tempfile.mkdtemp(dir=self.folder)
        self.troupe("restore", self.repository, f"--into={into}", *options)
        self.assertCountEqual(re.findall(r"/app/(\w+)", self.troupe("tree", f"--data={into}")), expected)

    def roll_back_two_epochs(self):
        ensemble = self.production
        ensemble.stop()
        snapshots = [DiskSnapshot(ensemble, node) for node in ensemble.nodes]
        for name in ("undone1", "undone2"):
            ensemble.up()
            self.archive(ensemble, name)
            ensemble.stop()
        for snapshot in snapshots:
            snapshot.roll_back()

    def test_a_backup_by_hand_after_a_rollback_is_not_joined_with_the_undone_log(self):
        self.roll_back_two_epochs()
        self.production.flags = []
        self.production.up()
        self.create(self.production, "/app/after")
        self.troupe(*self.backup_now(self.production))
        self.assert_restores(["shared", "after"])
        self.assert_restores(["shared", "undone1", "undone2"], "--timeline=original")
        self.troupe("backup", "verify", "--all", self.repository)

    def test_scheduled_backups_go_on_after_a_rollback(self):
        self.roll_back_two_epochs()
        self.production.up()
        self.archive(self.production, "after")
        self.troupe(*self.backup_now(self.production), "--take-over")
        self.archive(self.production, "later")
        self.production.wait_for_metric(1, "backup_healthy", equal=1)
        self.assert_restores(["shared", "after", "later"])
        self.assertRegex(self.troupe("backup", "list", self.repository), r"timeline original: .*\ntimeline t0001\w+: .*\n$")

    def test_a_clone_gets_the_repository_only_on_request_and_after_production_has_stopped(self):
        clone = self.machines(flags=self.flags)
        for node in clone.nodes:
            DiskSnapshot(self.production, node).copy_to(clone, node)
        clone.up()
        self.create(clone, "/app/test")
        self.assertIn("holds the lease", harness.run(*self.backup_now(clone), "--take-over")[2])
        clone.wait_for_metric(1, "backup_repository_available", equal=0)
        self.assert_restores(["shared"])

        self.archive(self.production, "real")
        self.production.stop()
        self.troupe(*self.backup_now(clone), "--take-over")
        self.archive(clone, "promoted")
        self.assert_restores(["shared", "test", "promoted"])
        self.assert_restores(["shared", "real"], "--timeline=original")

    def test_a_single_clone_keeps_out_of_the_repository_and_backs_up_into_its_own(self):
        self.production.stop()
        (self.folder / "repository/lease.json").unlink(missing_ok=True)  # As if it had expired.
        single = self.machines(flags=self.flags, size=1)
        DiskSnapshot(self.production, 1).copy_to(single, 1)
        single.up()
        single.server_log(1).wait_for("the repository has backups of another ensemble")
        self.assertIn("must not change the backups", harness.run("backup", "prune", f"--zoo-cfg={single.path(1, 'zoo.cfg')}", *self.flags)[2])
        single.stop()
        harness.new_repository(self.folder / "new")
        self.repository = f"--repository={self.folder}/new"
        single.flags = [self.flags[0].replace("/repository", "/new")]
        single.up()
        self.archive(single, "moved")
        self.assert_restores(["shared", "moved"])


if __name__ == "__main__":
    harness.main()
