"""An ensemble of an earlier release is upgraded by stopping all nodes, as docs/upgrade.md says: each archive in ensembles/."""

import json
import pathlib
import shutil
import tarfile
import unittest

from former_data import expect_tree, go_on_with_sessions
from kazoo.client import KazooClient
from make_data import HERE, harness
from make_ensemble import SETTINGS, EnsembleAtStoredPorts
from ports import enter_own_network
from zoo_servers import BASE_LEVEL


class FormerEnsembles(unittest.TestCase):
    def start_on(self, archive, about):
        ensemble = self.ensemble
        ensemble.down()
        for node in ensemble.nodes:
            shutil.rmtree(ensemble.data(node))
            ensemble.configure(node, {"ensemble": json.dumps(about["ensemble"])})
        with tarfile.open(archive) as files:
            files.extractall(ensemble.directory)
        for node in ensemble.nodes:
            ensemble.restart(node)
        ensemble.wait_for_all()

    def client(self, node):
        client = KazooClient(hosts="%s:%d" % self.ensemble.address(node))
        client.start(timeout=harness.PATIENCE_S)
        self.addCleanup(harness.close_client, client)
        client.sync("/")
        return client

    def check(self, archive):
        ensemble = self.ensemble
        about = json.loads(archive.with_suffix("").with_suffix(".json").read_text())
        self.start_on(archive, about)
        for node in ensemble.nodes:
            expect_tree(self, self.client(node), about)
        newest, stored = ensemble.fresh_metrics(1)["known_level"], int(archive.name.split(".")[0].removeprefix("level-"))
        ensemble.wait_for_metric(1, "ensemble_level", equal=stored if stored >= BASE_LEVEL else newest)
        ensemble.tool("raise-feature-level", "--dir=" + ensemble.directory)
        for node in ensemble.nodes:
            ensemble.wait_for_metric(node, "ensemble_level", equal=newest)
            members = pathlib.Path(ensemble.data(node), "members")
            harness.wait_until(lambda file=members: file.exists() and "# ensemble=" in file.read_text(), "the node has an ensemble id")
        # The files now have old and new formats side by side, and must open again.
        for node in ensemble.nodes:
            ensemble.kill(node)
        for node in ensemble.nodes:
            ensemble.restart(node)
        client = self.client(ensemble.wait_for_all())
        expect_tree(self, client, about)
        go_on_with_sessions(self, client, about)
        self.doCleanups()

    def test_every_node_has_all_znodes_and_sessions_at_the_newest_level(self):
        enter_own_network()
        archives = sorted(HERE.glob("ensembles/*.tar.xz"))
        self.assertTrue(archives)
        self.ensemble = EnsembleAtStoredPorts(3, SETTINGS)
        failed = True
        try:
            for archive in archives:
                print(archive.name, flush=True)
                self.check(archive)
            failed = False
        finally:
            self.ensemble.close(failed)


if __name__ == "__main__":
    harness.main()
