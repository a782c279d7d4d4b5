"""The feature level rises only by `troupe raise-feature-level`. tests/upgrade has the same with nodes of the release before."""

import os
import shutil

import harness
from secured import SecuredEnsemble
from status_reads import wait_for_finding, wait_for_status

LOW = 9


class FeatureLevel(harness.CommandTest):
    def start(self, size):
        self.ensemble = SecuredEnsemble(size, {"ballast": "false", "max-feature-level": LOW})
        self.addCleanup(self.ensemble.close)
        self.place = "--dir=" + self.ensemble.directory
        return self.ensemble

    def remove_limit(self, node):
        self.ensemble.kill(node)
        self.ensemble.configure(node, {"max-feature-level": None})
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()

    def assert_stays(self, reason, *options):
        code, out, err = harness.run("raise-feature-level", *(options or [self.place]))
        self.assertEqual(code, 1, out + err)
        self.assertIn(reason, err)
        self.assertEqual(self.ensemble.fresh_metrics(self.ensemble.wait_for_leader())["ensemble_level"], LOW)

    def test_only_a_superuser_raises_it_and_only_if_all_members_allow_that(self):
        ensemble = self.start(3)
        for node in 1, 2:
            self.remove_limit(node)
        self.assert_stays("node 3 has max-feature-level 9")
        self.remove_limit(3)
        finding = wait_for_finding(self.place, "feature-level-not-raised")
        self.assertEqual((finding["severity"], finding["remedies"][0]["command"]), ("info", "troupe raise-feature-level " + self.place))
        self.assert_stays("only a superuser", "--server=" + ensemble.connect, *ensemble.login("app"))

        absent, present = ensemble.followers()
        ensemble.kill(absent)
        wait_for_finding(self.place, "node-down")
        self.assert_stays(f"node {absent} is not connected", "--config-file=" + ensemble.path(present, "node.conf"))
        ensemble.restart(absent)
        ensemble.wait_for_all()

        newest = int(ensemble.fresh_metrics(1)["known_level"])
        self.assertEqual(ensemble.tool("raise-feature-level", self.place), f"raised the feature level from {LOW} to {newest}\n")
        for node in ensemble.nodes:
            ensemble.wait_for_metric(node, "ensemble_level", equal=newest)
        wait_for_status(self.place, lambda now: "feature-level" not in str(now["findings"]), "the finding is gone")
        ensemble.kill(ensemble.followers()[0])
        self.assertIn("already", ensemble.tool("raise-feature-level", self.place))

    def test_a_node_without_superusers_takes_the_command_from_its_machine(self):
        self.ensemble = harness.Ensemble(1, {"ballast": "false", "max-feature-level": LOW})
        self.addCleanup(self.ensemble.close)
        self.ensemble.configure(1, {"peer-secret": None})
        self.remove_limit(1)
        self.assertIn(f"from {LOW} to", self.ensemble.tool("raise-feature-level", "--server=" + self.ensemble.connect))

    def test_a_restored_directory_keeps_the_level_of_its_backup(self):
        ensemble = self.start(1)
        repository = os.path.join(self.dir, "backups")
        harness.new_repository(repository)
        ensemble.tool("backup", "now", "--config-file=" + ensemble.path(1, "node.conf"), f'--set=backup={{to = "{repository}"}}')
        ensemble.kill(1)
        shutil.rmtree(ensemble.data(1))
        ensemble.tool("restore", "--repository=" + repository, "--into=" + ensemble.data(1))
        ensemble.configure(1, {"max-feature-level": None})
        ensemble.restart(1)
        ensemble.wait_for_all()
        self.assertIn(f"from {LOW} to", ensemble.tool("raise-feature-level", self.place))


if __name__ == "__main__":
    harness.main()
