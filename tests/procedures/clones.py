"""An ensemble that has changed its members is cloned, or gets new addresses."""

import socket

import harness
import zoo_servers
from remedies import IS_TROUPE, follow_first_remedy, follow_remedy, wait_until_healthy
from scenario import DiskSnapshot, Scenario, hide_copy
from status_reads import wait_for_finding

DYNAMIC = "reconfigEnabled=true\n"


class Clones(Scenario):
    def changed_ensemble(self):
        """From the first change on, the data has the addresses of the members."""
        ensemble = self.ensemble(DYNAMIC)
        client = self.client(ensemble, auth_data=[("digest", zoo_servers.SUPERUSER)])
        client.reconfig(joining=ensemble.server_line(ensemble.followers()[0]), leaving=None, new_members=None)
        harness.close_client(client)
        self.create(ensemble, "/app/shared")
        self.assert_children(ensemble, "/app", ["shared"])
        return ensemble

    def clone(self, production, size):
        staging = self.machines(DYNAMIC, size=size)
        for node in staging.nodes:
            DiskSnapshot(production, node).copy_to(staging, node)
        return staging

    def assert_apart(self, production, staging):
        self.create(production, "/app/real")
        self.create(staging, "/app/test")
        self.assert_children(production, "/app", ["shared", "real"])
        self.assert_children(staging, "/app", ["shared", "test"])

    def test_clones_restart_one_by_one_beside_production(self):
        production = self.changed_ensemble()
        staging = self.clone(production, 3)
        staging.up()
        staging.rolling_restart()
        self.assert_apart(production, staging)
        if IS_TROUPE:
            # Curator moves to the servers that this znode lists.
            self.assertNotIn(production.ip.format(""), self.client(staging).get("/zookeeper/config")[0].decode())
            wait_until_healthy(staging)

    def test_a_cloned_quorum_serves_and_never_calls_the_node_that_was_not_cloned(self):
        production = self.changed_ensemble()
        production.stop()
        staging = self.clone(production, 2)
        with socket.create_server(production.address(3, zoo_servers.QUORUM)) as listener:
            staging.up()
            staging.rolling_restart()
            self.assert_children(staging, "/app", ["shared"])
            if IS_TROUPE:
                follow_first_remedy(self, staging, 1, "node-unlisted")
                wait_until_healthy(staging)
            listener.setblocking(False)
            self.assertRaises(BlockingIOError, listener.accept)

    def test_one_directory_is_copied_to_a_test_machine(self):
        production = self.changed_ensemble()
        test = self.clone(production, 1)
        hide_copy(test, 1)
        test.up()
        production.rolling_restart()
        self.assert_apart(production, test)
        test.rolling_restart()
        self.assert_children(test, "/app", ["shared", "test"])

    def test_one_directory_starts_without_any_server_line(self):
        production = self.changed_ensemble()
        for is_block_clone in (False, True):
            test = self.clone(production, 1)
            zoo_cfg = test.path(1, "zoo.cfg")
            zoo_cfg.write_text(zoo_cfg.read_text().replace(test.server_line(1), "clientPortAddress=%s\nclientPort=%d" % test.address(1)))
            if is_block_clone:
                hide_copy(test, 1)
            test.start()
            if is_block_clone and IS_TROUPE:  # A member whose file was cut short looks the same, and loses writes in ZooKeeper.
                follow_remedy(self, test, 1, "node-unlisted", -1, "a copy for tests")
            self.assert_children(test, "/app", ["shared"])

    def test_one_clone_starts_beside_two_empty_voters(self):
        production = self.changed_ensemble()
        staging = self.machines(DYNAMIC)
        DiskSnapshot(production, 1).copy_to(staging, 1)
        if IS_TROUPE:  # The two may have lost writes, and ZooKeeper loses the whole tree if they start first.
            staging.start()
            place = f"--zoo-cfg={staging.path(1, 'zoo.cfg')}"
            staging.wait_for(lambda: harness.four_letter_word(staging.address(1), "ruok"), "the node answers")
            remedies = wait_for_finding(place, "no-quorum", "no majority has intact data")["remedies"]
            self.assertIn("troupe recover", next(one["command"] for one in remedies if one.get("command")))
            self.assertEqual(harness.run("recover", place, "--yes")[0], 0)
        else:
            staging.up(1, 2)
        staging.up()
        production.rolling_restart()
        self.assert_apart(production, staging)

    def test_two_copies_and_an_empty_voter_start_at_the_addresses_of_the_members(self):
        ensemble = self.changed_ensemble()
        ensemble.stop()
        for node in (1, 2):
            DiskSnapshot(ensemble, node).copy_to(ensemble, node)
        ensemble.data(3).rename(ensemble.path(3, "unmounted"))
        ensemble.reset_configuration(3)
        ensemble.start()
        if IS_TROUPE:  # The unmounted disk may have writes that the copies lack, which ZooKeeper would lose.
            for node in (1, 2):
                follow_first_remedy(self, ensemble, node, "no-quorum", f"If node {node} was moved")
        self.assert_children(ensemble, "/app", ["shared"])

    def test_all_machines_get_new_addresses(self):
        ensemble = self.changed_ensemble()
        ensemble.stop()
        ensemble.ip = self.new_network()
        ensemble.reset_configuration()
        ensemble.up()
        if IS_TROUPE:
            wait_until_healthy(ensemble)
        ensemble.rolling_restart()
        self.create(ensemble, "/app/after")
        self.assert_children(ensemble, "/app", ["shared", "after"])


if __name__ == "__main__":
    harness.main()
