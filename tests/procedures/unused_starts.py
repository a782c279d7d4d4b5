"""A package starts its service under the stock zoo.cfg before the real file arrives."""

import shutil
import unittest

import harness
import zookeeper_files
from lone_starts import LoneStartScenario
from remedies import IS_TROUPE, follow_remedy, wait_until_healthy
from scenario import DiskSnapshot
from status_reads import wait_for_finding


def write_data(client):
    client.create("/app/before", makepath=True)


class UnusedStarts(LoneStartScenario):
    def grow_unused_machine(self, ensemble, unused, empty):
        self.boot_listed_alone(ensemble, unused)
        ensemble.start(unused, empty)
        ensemble.wait_for(lambda: ensemble.mode(unused) == "leader" and ensemble.mode(empty) == "follower", "two nodes serve")

    def test_a_standalone_server_grows_by_a_machine_that_has_booted_more_often(self):
        ensemble = self.machines()
        self.boot_standalone(ensemble, 1, lambda client: client.create("/app/before", makepath=True))
        self.boot_standalone(ensemble, 3, use=None)
        self.boot_standalone(ensemble, 3)
        self.restart(ensemble, 1, 3, 2)
        self.assert_survives(ensemble, 1)

    @unittest.skipUnless(IS_TROUPE, "ZooKeeper has no import")
    def test_such_a_machine_yields_to_an_import_that_has_never_been_started(self):
        ensemble = self.machines()
        source = ensemble.path(1, "zookeeper")
        zookeeper_files.write_server(source, 0, [b"/app", b"/app/before"])
        self.assertEqual(harness.run("import", f"--zookeeper={source}", f"--into={ensemble.data(1)}/troupe")[0], 0)
        self.grow_unused_machine(ensemble, 3, 2)
        ensemble.start(1)
        self.assert_survives(ensemble, 1)

    @unittest.skipUnless(IS_TROUPE, "ZooKeeper compares only zxids")
    def test_a_single_server_that_comes_late_under_a_new_id_keeps_its_data(self):
        ensemble = self.machines()
        self.boot_listed_alone(ensemble, 1, write_data)
        shutil.move(ensemble.data(1) / "troupe", ensemble.data(3))
        self.grow_unused_machine(ensemble, 1, 2)
        self.create(ensemble, "/smoke")
        ensemble.start(3)
        ensemble.server_log(3).wait_for("ensemble id mismatch")
        self.assertFalse((ensemble.data(3) / "troupe/damaged").exists())

    @unittest.skipUnless(IS_TROUPE, "ZooKeeper compares only zxids")
    def test_status_names_a_smoke_tested_machine_that_comes_after_the_ensemble_has_formed(self):
        ensemble = self.machines()
        self.boot_listed_alone(ensemble, 1, write_data)
        self.boot_standalone(ensemble, 3, lambda client: client.create("/smoke"))
        ensemble.start(1, 2)
        ensemble.wait_for(lambda: ensemble.mode(2) == "follower", "two nodes serve")
        ensemble.start(3)
        wait_for_finding("--server=" + ensemble.host(1), "history-forked", "has served alone", node=3)
        ensemble.stop(3)
        (ensemble.data(3) / "troupe/resync").touch()
        ensemble.start(3)
        self.assert_survives(ensemble, 1)

    def test_a_seeded_machine_is_started_twice_while_the_standalone_server_takes_more_writes(self):
        ensemble = self.machines()
        self.boot_standalone(ensemble, 1, lambda client: client.create("/app"))
        DiskSnapshot(ensemble, 1).copy_to(ensemble, 3)
        for _ in range(2):
            self.boot_standalone(ensemble, 3)
        self.boot_standalone(ensemble, 1, lambda client: [client.create(f"/later-{i}") for i in range(20)] + [write_data(client)])
        ensemble.reset_configuration()
        self.restart(ensemble, 1, 3, 2)
        self.assert_survives(ensemble, 1)

    def test_a_new_machine_has_a_znode_from_a_smoke_test(self):
        ensemble = self.machines()
        self.boot_standalone(ensemble, 1, write_data)
        self.boot_standalone(ensemble, 3, lambda client: client.create("/smoke"))
        self.boot_standalone(ensemble, 3, use=None)
        if IS_TROUPE:
            self.restart(ensemble, 1, 3, 2)
            follow_remedy(self, ensemble, 3, "trees-differ", 0, "To keep the tree of node 1")
            wait_until_healthy(ensemble)
            self.assert_children(ensemble, "/app", ["before"])
            self.assertIn("/smoke", harness.run("tree", f"--data={ensemble.data(3)}/troupe/damaged")[1])
        else:  # It compares only zxids, and would serve both trees.
            ensemble.wipe(3)
            self.restart(ensemble, 1, 3, 2)
            self.assert_survives(ensemble, 1)

    @unittest.skipUnless(IS_TROUPE, "ZooKeeper compares only zxids, and would serve both trees")
    def test_clients_have_written_to_two_machines_that_listed_only_themselves(self):
        ensemble = self.machines()
        self.boot_listed_alone(ensemble, 1, write_data)
        self.boot_listed_alone(ensemble, 3, lambda client: client.create("/smoke"))
        self.restart(ensemble, 1, 3, 2)
        follow_remedy(self, ensemble, 3, "trees-differ", 0, "To keep the tree of node 1")
        wait_until_healthy(ensemble)
        self.assert_children(ensemble, "/app", ["before"])

    def test_a_tree_that_clients_have_emptied_keeps_its_sequence_numbers(self):
        ensemble = self.machines()
        used = []
        self.boot_standalone(ensemble, 1, lambda client: used.append(client.create("/lock-", ephemeral=True, sequence=True)))
        self.restart(ensemble, 1, 2, 3)
        ensemble.up()
        self.assertGreater(self.client(ensemble).create("/lock-", sequence=True), used[0])

    def test_a_member_boots_once_on_a_new_disk_under_the_stock_file(self):
        ensemble = self.ensemble_with_data()
        ensemble.stop(3)
        DiskSnapshot(ensemble, 3).copy_to(ensemble, 3)
        if IS_TROUPE:
            self.boot_standalone(ensemble, 3)
        else:  # A session would get a zxid that the ensemble uses too.
            self.boot_standalone(ensemble, 3, use=None)
        ensemble.start(3)
        self.assert_survives(ensemble, 1)

    def test_all_members_move_and_one_new_machine_boots_under_the_stock_file(self):
        old = self.ensemble_with_data()
        old.stop()
        ensemble = self.machines()
        for node in ensemble.nodes:
            DiskSnapshot(old, node).copy_to(ensemble, node)
        self.boot_standalone(ensemble, 2, use=None)
        ensemble.start()
        self.assert_survives(ensemble, 1)


if __name__ == "__main__":
    harness.main()
