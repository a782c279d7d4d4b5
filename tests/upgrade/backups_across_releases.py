"""Scheduled backups go on in the same repository while three nodes of an earlier release (TROUPE_FORMER) become nodes of this one."""

import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402

FORMER = os.environ.get("TROUPE_FORMER", "")
TODAY = harness.EXECUTABLE


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name the executable of an earlier release")
class BackupsAcrossReleases(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(directory.cleanup)
        cls.repository = pathlib.Path(directory.name)
        cls.settings = {"backup": '{to = "%s", log-every = 200ms}' % cls.repository, "max-session-timeout": "6s"}
        harness.EXECUTABLE = FORMER
        super().setUpClass()

    def metric(self, node, name):
        lines = harness.four_letter_word(self.ensemble.address(node), "mntr").splitlines()
        return int(dict(line.split("\t", 1) for line in lines if "\t" in line).get("zk_backup_" + name, 0))

    def test_they_go_on_at_every_step_and_the_new_nodes_know_the_recovery_point(self):
        harness.wait_until((self.repository / "proof.json").exists, "the former release has tested a backup")
        bases = sorted(self.repository.glob("*.backup"))
        harness.EXECUTABLE = TODAY
        for node in (1, 2, 3):
            self.ensemble.kill(node)
            self.ensemble.restart(node)
            self.ensemble.wait_for_all()
            client = self.client(node)
            zxid = client.create("/%d" % node, include_data=True)[1].czxid
            harness.close_client(client)
            harness.wait_until(lambda: all(self.metric(n, "archived_zxid") >= zxid for n in range(1, node + 1)),
                               "%#x is archived" % zxid)
        harness.wait_until(lambda: all(self.metric(n, "healthy") for n in (1, 2, 3)), "all nodes report healthy backups")
        self.assertEqual(sorted(self.repository.glob("*.backup")), bases)
        self.assertIn("/3", self.ensemble.tool("tree", "--backup=%s" % self.repository))


if __name__ == "__main__":
    harness.main()
