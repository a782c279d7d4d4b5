"""A package starts its service under the stock zoo.cfg before the real file arrives."""

import harness
from remedies import IS_TROUPE
from scenario import DiskSnapshot, EditScenario


class UnusedStarts(EditScenario):
    def boot_standalone(self, ensemble, node, use=lambda client: client.get_children("/")):
        zoo_cfg = ensemble.path(node, "zoo.cfg")
        zoo_cfg.write_text(zoo_cfg.read_text().partition("server.1")[0] + "clientPortAddress=%s\nclientPort=%d\n" % ensemble.address(node))
        ensemble.start(node)
        ensemble.wait_for(lambda: ensemble.mode(node) == "standalone", f"node {node} serves standalone")
        if use:
            client = self.client(ensemble, node)
            use(client)
            harness.close_client(client)
        ensemble.stop(node)
        ensemble.reset_configuration(node)

    def test_a_standalone_server_grows_by_a_machine_that_has_booted_more_often(self):
        ensemble = self.machines()
        self.boot_standalone(ensemble, 1, lambda client: client.create("/app/before", makepath=True))
        self.boot_standalone(ensemble, 3, use=None)
        self.boot_standalone(ensemble, 3)
        self.restart(ensemble, 1, 3, 2)
        self.assert_survives(ensemble, 1)

    def test_three_unused_servers_form_an_ensemble(self):
        ensemble = self.machines()
        for node in 1, 2, 2, 3:
            self.boot_standalone(ensemble, node, use=None)
        ensemble.up()
        self.create(ensemble, "/app/first")
        self.assert_children(ensemble, "/app", ["first"])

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
