"""Servers are added and dropped by editing zoo.cfg, with reconfig off. Each scenario ends with failures that only the new voters survive."""

import shutil
import unittest

import harness
import zoo_servers
from remedies import follow_remedy
from scenario import SERVER, DiskSnapshot, EditScenario
from status_reads import wait_for_finding


class Resizing(EditScenario):
    def test_three_become_five_by_a_rolling_restart(self):
        ensemble = self.ensemble_with_data()
        self.roll_out(ensemble, [1, 2, 3, 4, 5])
        self.assert_survives(ensemble, 1, 2)

    def test_five_voters_stay_when_reconfig_is_turned_off(self):
        ensemble = self.ensemble_with_data("reconfigEnabled=true\n")
        client = self.client(ensemble, auth_data=[("digest", zoo_servers.SUPERUSER)])
        for node in 4, 5:
            ensemble.nodes.append(node)
            ensemble.reset_configuration(node)
            ensemble.start(node)
            ensemble.wait_for(lambda: ensemble.mode(node), f"node {node} serves")
            client.reconfig(joining=ensemble.server_line(node), leaving=None, new_members=None)
            self.wait_for_members(ensemble)
        for node in ensemble.nodes:
            zoo_cfg = ensemble.path(node, "zoo.cfg")
            zoo_cfg.write_text(zoo_cfg.read_text().replace("reconfigEnabled=true", "reconfigEnabled=false"))
        ensemble.rolling_restart()
        if SERVER is zoo_servers.Troupe:  # It does not rewrite the files.
            wait_for_finding("--server=" + ensemble.connect, "members-differ", "nodes 1, 2, 3, 4, 5")
        self.assert_survives(ensemble, 1, 2)

    def test_three_become_five_while_each_old_server_is_rebuilt(self):
        ensemble = self.ensemble_with_data()
        old = sorted(ensemble.nodes, key=lambda node: ensemble.mode(node) == "leader")
        ensemble.nodes = [1, 2, 3, 4, 5]
        ensemble.reset_configuration(4, 5)
        ensemble.start(4, 5)
        for node in old:
            ensemble.wait_for(lambda: all(map(ensemble.mode, ensemble.nodes)), "all nodes serve")
            ensemble.stop(node)
            shutil.rmtree(ensemble.data(node))
            ensemble.reset_configuration(node)
            ensemble.start(node)
        ensemble.wait_for(lambda: all(map(ensemble.mode, ensemble.nodes)), "all nodes serve")
        if SERVER is zoo_servers.Troupe:  # No node has seen its file change.
            finding = wait_for_finding("--server=" + ensemble.host(1), "members-differ", "a vote for nodes 4 and 5")
            self.assertEqual(finding["severity"], "warning")
            follow_remedy(self, ensemble, 1, "members-differ", -1, "If the files are right")
        self.assert_survives(ensemble, 1, 2)

    def test_five_become_three_by_a_rolling_restart(self):
        ensemble = self.ensemble_with_data(size=5)
        self.roll_out(ensemble, [1, 2, 3])
        ensemble.stop(4, 5)
        self.assert_survives(ensemble, 1)

    def test_a_standalone_server_becomes_three(self):
        """Two empty ZooKeeper servers would be a quorum, so the server with the data starts first."""
        ensemble = self.ensemble_with_data(size=1)
        ensemble.stop()
        ensemble.nodes = [1, 2, 3]
        ensemble.reset_configuration()
        self.restart(ensemble, 1, 2, 3)
        ensemble.up()
        self.assert_survives(ensemble, 1)

    def standalone_without_id(self, node):
        ensemble = self.machines()
        zoo_cfg = ensemble.path(node, "zoo.cfg")
        zoo_cfg.write_text(zoo_cfg.read_text().partition("server.1")[0] + "clientPortAddress=%s\nclientPort=%d\n" % ensemble.address(node))
        (ensemble.data(node) / "myid").unlink()
        ensemble.nodes = [node]
        ensemble.up()
        self.create(ensemble, "/app/before")
        if SERVER is zoo_servers.Troupe:
            ensemble.wait_for((ensemble.data(node) / "troupe/log/reached").exists, "the node has noted how far its log reaches")
        ensemble.stop()
        return ensemble

    def test_a_standalone_server_without_myid_becomes_server_3(self):
        ensemble = self.standalone_without_id(3)
        ensemble.nodes = [1, 2, 3]
        ensemble.reset_configuration()
        self.restart(ensemble, 3, 2, 1)
        self.assert_survives(ensemble, 3)

    @unittest.skipUnless(SERVER is zoo_servers.Troupe, "two empty ZooKeeper servers are a quorum, and lose the data")
    def test_a_standalone_server_takes_over_from_empty_servers_that_have_held_an_election(self):
        ensemble = self.standalone_without_id(3)
        ensemble.nodes = [1, 2, 3]
        ensemble.lines += "initLimit=1000\n"  # Otherwise the elected server would give up by itself.
        ensemble.reset_configuration()
        ensemble.start(1, 2)
        wait_for_finding("--server=" + ensemble.host(2), "no-quorum", "needs every voter")
        ensemble.start(3)
        self.assert_survives(ensemble, 3)

    def test_a_standalone_server_returns_to_its_file_after_one_start_as_server_3(self):
        ensemble = self.standalone_without_id(3)
        standalone = ensemble.path(3, "zoo.cfg").read_text()
        ensemble.nodes = [1, 2, 3]
        ensemble.reset_configuration()
        self.restart(ensemble, 3)
        ensemble.stop()
        ensemble.path(3, "zoo.cfg").write_text(standalone)
        ensemble.nodes = [3]
        ensemble.up()
        self.assert_children(ensemble, "/app", ["before"])

    def test_the_directory_of_a_standalone_server_seeds_the_other_two(self):
        ensemble = self.standalone_without_id(1)
        for node in 2, 3:
            DiskSnapshot(ensemble, 1).copy_to(ensemble, node)
        self.restart_all(ensemble, [1, 2, 3])
        self.assert_survives(ensemble, 1)

    def test_three_become_one_by_a_full_stop(self):
        ensemble = self.ensemble_with_data()
        ensemble.stop()
        ensemble.nodes = [1]
        ensemble.reset_configuration()
        ensemble.start()
        if SERVER is zoo_servers.Troupe:  # ZooKeeper serves at once, even if the server lacks acknowledged writes.
            finding = wait_for_finding("--server=" + ensemble.connect, "no-quorum", "only 1 of 3 voters")
            self.assertIn("Mark nodes 2 and 3 with `:observer`", finding["remedies"][0]["text"])
            ensemble.nodes, ensemble.observers = [1, 2, 3], {2, 3}
            ensemble.reset_configuration(2, 3)
            ensemble.start(2, 3)
            ensemble.nodes = [1]
            self.wait_for_members(ensemble)
            ensemble.stop(2, 3)
        self.assert_survives(ensemble)

    def test_two_voters_are_dropped_as_soon_as_they_serve_under_files_that_make_them_observers(self):
        ensemble = self.ensemble_with_data("standaloneEnabled=false\n")
        ensemble.stop()
        ensemble.observers = {2, 3}
        ensemble.reset_configuration()
        ensemble.start()
        harness.wait_until(lambda: all(map(ensemble.mode, ensemble.nodes)), "all nodes serve", 3 * harness.PATIENCE_S, pause_s=0.005)
        ensemble.lines += "standaloneEnabled=true\n"
        self.restart_all(ensemble, [1])
        self.assert_survives(ensemble)


if __name__ == "__main__":
    harness.main()
