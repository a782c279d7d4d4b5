"""`troupe status` shows nodes of an earlier release (TROUPE_FORMER), and its remedy upgrades them one by one. ./dev upgrade runs it."""

import os
import sys
import unittest
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import findings  # noqa: E402
import harness  # noqa: E402
from waiting import wait_for_equal  # noqa: E402

FORMER = os.environ.get("TROUPE_FORMER", "")


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name an executable")
class MixedReleases(findings.FindingTest):
    def check_roles(self, *options):
        wait_for_equal(lambda: sorted(node["role"] for node in self.status(*options)["nodes"]), ["follower", "follower", "leader"])
        self.assertEqual(harness.run("status", *options)[0], 0)
        for node in self.ensemble.nodes:
            self.wait_for(lambda n=node: harness.run("status", *options, "--safe-to-stop=%d" % n)[0] == 0, "it is safe to stop")

    def finding_ids(self):
        """The nodes also report that this ensemble has no backups."""
        return [one["id"] for one in self.status()["findings"] if one["id"] != "backup-not-configured"]

    def test_the_remedy_upgrades_one_node_at_a_time(self):
        with mock.patch.object(harness, "EXECUTABLE", FORMER):
            e = self.ensemble = harness.Ensemble(3)
        self.addCleanup(e.close)
        self.place = "--dir=" + e.directory
        first = e.followers()[0]
        self.check_roles(self.place)
        self.check_roles("--server=" + e.connect)
        wait_for_equal(self.finding_ids, [])

        e.tool("down", self.place, "--node=%d" % first)
        self.assertEqual(self.safe_to_stop(e.leader()), 1)
        e.up()
        today = harness.run("--version")[1].split()[1]
        for upgraded in (1, 2):
            self.check_roles(self.place)
            self.wait_for(lambda n=upgraded: sum(node.get("release") == today for node in self.status()["nodes"]) == n, "the new nodes report")
            wait_for_equal(self.finding_ids, ["mixed-releases"])
            self.run_remedy(self.wait_for_finding("mixed-releases"))
        self.wait_until_healthy()
        self.wait_until_gone("mixed-releases")
        self.run_remedy(self.wait_for_finding("feature-level-not-raised"))
        self.wait_until_gone("feature-level-not-raised")
        self.assertNotIn("malformed", e.server_log().flushed())


if __name__ == "__main__":
    harness.main()
