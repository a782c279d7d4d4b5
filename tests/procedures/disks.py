"""Disks are cloned."""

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


if __name__ == "__main__":
    harness.main()
