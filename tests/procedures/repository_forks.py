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

    def retire(self, ensemble, timeline):
        ensemble.wait_for(lambda: self.troupe("backup", "list", self.repository).count(", current") == 2, "there are two heads")
        self.assertIn("several current timelines", harness.run("restore", self.repository, f"--into={self.folder}/refused")[2])
        self.troupe("backup", "retire", timeline, self.repository)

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
        self.retire(self.production, "original")
        self.assert_restores(["shared", "after"])
        self.assert_restores(["shared", "undone1", "undone2"], "--timeline=original")
        self.troupe("backup", "verify", "--all", self.repository)

    def test_scheduled_backups_go_on_after_a_rollback(self):
        self.roll_back_two_epochs()
        self.production.up()
        self.create(self.production, "/app/after")
        self.retire(self.production, "original")
        self.archive(self.production, "later")
        self.production.wait_for_metric(1, "backup_healthy", equal=1)
        self.assert_restores(["shared", "after", "later"])
        self.assertRegex(self.troupe("backup", "list", self.repository), r"timeline original: .*\ntimeline t8001\w+: .*\n$")

    def test_a_clone_writes_its_own_timeline_and_succeeds_production_only_on_request(self):
        clone = self.machines(flags=self.flags)
        for node in clone.nodes:
            DiskSnapshot(self.production, node).copy_to(clone, node)
        clone.up()
        self.create(clone, "/app/test")
        self.create(self.production, "/app/real")
        self.production.stop()
        self.retire(clone, "original")
        self.archive(clone, "promoted")
        self.assert_restores(["shared", "test", "promoted"])
        self.assert_restores(["shared", "real"], "--timeline=original")

    def test_a_single_clone_does_not_succeed_production_and_can_back_up_into_its_own_repository(self):
        self.production.stop()
        single = self.machines(flags=self.flags, size=1)
        DiskSnapshot(self.production, 1).copy_to(single, 1)
        single.up()
        single.wait_for(lambda: self.troupe("backup", "list", self.repository).count(", current") == 2, "there are two heads")
        single.stop()
        harness.new_repository(self.folder / "new")
        self.repository = f"--repository={self.folder}/new"
        single.flags = [self.flags[0].replace("/repository", "/new")]
        single.up()
        self.archive(single, "moved")
        self.assert_restores(["shared", "moved"])


if __name__ == "__main__":
    harness.main()
