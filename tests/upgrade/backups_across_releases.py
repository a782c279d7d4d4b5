"""Scheduled backups go on in the same repository while three nodes of an earlier release (TROUPE_FORMER) become nodes of this one."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

from kazoo.exceptions import KazooException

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
        cls.repository = pathlib.Path(directory.name, "repository")
        cls.repository.mkdir()
        key = pathlib.Path(directory.name, "key")
        key.write_text("a" * 64)
        cls.key = "--key-file=%s" % key
        cls.settings = {"backup": '{to = "%s", key-file = "%s", archive-every = 200ms}' % (cls.repository, key), "max-session-timeout": "6s"}
        harness.EXECUTABLE = FORMER
        super().setUpClass()

    def manifests(self):
        return [json.loads(file.read_text()) for file in sorted(self.repository.glob("0*.json"))]

    def keep_writing(self):
        """Returns a function that stops the writes."""
        client, done = self.client(), threading.Event()

        def write():
            while not done.wait(0.02):
                try:
                    client.set_async("/", b"load").get(timeout=5)
                except (KazooException, client.handler.timeout_exception):
                    pass  # its node was killed

        def stop():
            done.set()
            writer.join()
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(stop)
        return stop

    def start_foreign_ensemble(self):
        """It has the same name and repository, a later epoch, and no log that could be compared."""
        foreign = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(foreign.close)
        foreign.down()
        foreign.tool("recover", "--data=" + foreign.data(1), "--in-place")
        os.remove(foreign.path(1, "data", "restored"))
        foreign.configure(1, {**self.settings, "ensemble": '"%s"' % self.manifests()[0]["ensemble"]})
        foreign.up()
        harness.wait_until(lambda: list(self.repository.glob("t*-base-*.json")), "the foreign ensemble has its own timeline")
        return foreign

    def replace(self, node, executable):
        harness.EXECUTABLE = executable
        self.ensemble.kill(node)
        self.ensemble.restart(node)
        harness.EXECUTABLE = TODAY
        self.ensemble.wait_for_all()

    def write_through(self, node):
        client = self.client(node)
        zxid = client.create("/%d-" % node, sequence=True, include_data=True)[1].czxid
        harness.close_client(client)
        return zxid

    def wait_for_log_file(self, zxid):
        harness.wait_until(lambda: any(int(file.stem[17:], 16) >= zxid for file in self.repository.glob("0*.log")), "%#x is archived" % zxid)

    def roll_back_after_a_new_worker(self):
        """Nodes 1 and 2 run this release, and one of them archives while node 3 is down."""
        self.ensemble.kill(3)
        self.ensemble.wait_for_all([1, 2])
        harness.wait_until(lambda: any(self.ensemble.fresh_metrics(n)["backup_active"] for n in (1, 2)), "an upgraded node takes the backups")
        self.wait_for_log_file(self.write_through(1))
        harness.EXECUTABLE = FORMER
        self.ensemble.restart(3)
        self.ensemble.wait_for_all()
        for node in (1, 2):
            self.replace(node, FORMER)
        self.wait_for_log_file(self.write_through(1))
        for base in self.manifests():
            subprocess.run([FORMER, "backup", "verify", "--repository=%s" % self.repository, self.key, base["name"]], check=True)
        # The former release must not take the later timeline of the foreign ensemble for the only one.
        tree = subprocess.run([FORMER, "tree", "--repository=%s" % self.repository, self.key], check=True, capture_output=True, text=True)
        self.assertIn("/1-", tree.stdout)

    def test_they_go_on_at_every_step_beside_a_foreign_ensemble(self):
        harness.wait_until((self.repository / "proof.json").exists, "the former release has tested a backup")
        first = self.manifests()[0]["name"]
        harness.EXECUTABLE = TODAY
        stop_writing = self.keep_writing()
        self.wait_for_log_file(self.write_through(1))
        foreign = self.start_foreign_ensemble()

        def upgrade(*nodes):
            for node in nodes:
                self.replace(node, TODAY)
                zxid = self.write_through(node)
                for upgraded in range(1, node + 1):
                    self.ensemble.wait_for_metric(upgraded, "backup_archived_zxid", at_least=zxid)
                self.assertIn("another ensemble", foreign.tool("backup", "now", "--config-file=" + foreign.path(1, "node.conf")))

        upgrade(1, 2)
        self.roll_back_after_a_new_worker()
        upgrade(1, 2, 3)
        stop_writing()
        self.wait_for_log_file(self.write_through(3))
        place = ("--repository=%s" % self.repository, self.key)
        foreign.down()
        self.ensemble.tool("backup", "retire", next(self.repository.glob("t*-base-*.json")).name.split("-")[0], *place)
        for node in self.ensemble.nodes:
            self.ensemble.wait_for_metric(node, "backup_healthy", equal=1)
        self.assertIn(self.manifests()[-1]["history"].split()[0], pathlib.Path(self.ensemble.data(1), "members").read_text())
        self.assertEqual(len(self.manifests()), 1)
        self.assertNotIn("gap", self.ensemble.tool("backup", "list", *place))
        self.ensemble.tool("backup", "verify", *place, first)
        self.assertIn("/3-", self.ensemble.tool("tree", *place))


if __name__ == "__main__":
    harness.main()
