"""Disks are cloned and rolled back."""

import harness
from scenario import DiskSnapshot, Scenario


class Disks(Scenario):
    def test_a_clone_for_staging_serves_beside_production(self):
        production, staging = self.ensemble(), self.machines()
        self.create(production, "/app/shared")
        production.stop()
        for node in production.nodes:
            DiskSnapshot(production, node).copy_to(staging, node)
        production.up()
        staging.up()
        self.create(production, "/app/real")
        self.create(staging, "/app/test")
        self.assert_children(production, "/app", ["shared", "real"])
        self.assert_children(staging, "/app", ["shared", "test"])

    def test_a_stopped_ensemble_is_rolled_back(self):
        ensemble = self.ensemble()
        self.create(ensemble, "/app/before")
        ensemble.stop()
        snapshots = [DiskSnapshot(ensemble, node) for node in ensemble.nodes]
        ensemble.up()
        self.create(ensemble, "/app/mistake")
        ensemble.stop()
        for snapshot in snapshots:
            snapshot.roll_back()
        ensemble.up()
        self.create(ensemble, "/app/after")
        self.assert_children(ensemble, "/app", ["before", "after"])

    def test_a_follower_catches_up_from_a_snapshot_that_was_taken_while_it_ran(self):
        ensemble = self.ensemble()
        follower = ensemble.followers()[0]
        self.create(ensemble, "/app/before")
        snapshot = DiskSnapshot(ensemble, follower)
        self.create(ensemble, "/app/after")
        ensemble.kill(follower)
        snapshot.roll_back()
        ensemble.up(follower)
        self.assert_children(ensemble, "/app", ["before", "after"])


if __name__ == "__main__":
    harness.main()
