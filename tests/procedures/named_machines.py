"""The machine that the files name is the member, whichever other machine has used its id."""

import json
import signal

import harness
from remedies import IS_TROUPE, wait_until_healthy
from scenario import EditScenario
from status_reads import wait_for_finding


class NamedMachines(EditScenario):
    def test_a_voter_restarts_while_an_empty_staging_machine_has_the_file_of_production(self):
        ensemble = self.ensemble_with_data()
        staging = self.machines()
        # All addresses are on one device here, so only its own line keeps it from listening at production's address.
        staging.moved = {node: ensemble.address(node)[0] for node in (1, 2)}
        staging.reset_configuration(3)
        ensemble.stop(3)
        staging.start(3)
        ensemble.wait_for(lambda: staging.mode(3), "the staging machine has joined")
        if IS_TROUPE:
            place = "--server=" + ensemble.host(1)
            wait_for_finding(place, "node-elsewhere", ensemble.address(3)[0], node=3)
            nodes = json.loads(harness.run("status", "--json", place)[1])["nodes"]
            self.assertEqual(nodes[2]["client_address"], staging.host(3))
        ensemble.up()
        if IS_TROUPE:
            wait_until_healthy(ensemble)
        self.assert_survives(ensemble, 1)

    def test_clients_learn_the_address_of_a_replacement(self):
        ensemble = self.ensemble_with_data()
        dead = ensemble.host(3)
        ensemble.wipe(3)
        ensemble.moved[3] = self.new_network().format(3)
        ensemble.reset_configuration()
        ensemble.start(3)
        if IS_TROUPE:
            ensemble.signal(signal.SIGHUP, 1, 2)
        else:  # It has no reload.
            self.restart(ensemble, 1, 2)
        ensemble.up()
        self.wait_for_members(ensemble)
        if not IS_TROUPE:  # ZooKeeper shows the new address only in `conf`.
            return
        for node in ensemble.nodes:
            client = self.client(ensemble, node)
            ensemble.wait_for(lambda: ensemble.host(3) in client.get("/zookeeper/config")[0].decode(), "the znode has it")
            self.assertNotIn(dead, client.get("/zookeeper/config")[0].decode())


if __name__ == "__main__":
    harness.main()
