"""Machines are replaced, and their files are repaired or moved."""

import shutil

import harness
from scenario import DiskSnapshot, EditScenario, hide_copy


class Repairs(EditScenario):
    def test_an_empty_successor_keeps_the_quorum_while_the_others_are_corrected_one_by_one(self):
        ensemble = self.ensemble_with_data()
        ensemble.kill(3)
        shutil.rmtree(ensemble.data(3))
        ensemble.moved[3] = self.new_network().format(3)
        ensemble.reset_configuration(3)
        ensemble.up(3)
        for node in sorted((1, 2), key=lambda node: ensemble.mode(node) == "leader"):
            ensemble.stop(node)
            ensemble.up(3)
            self.create(ensemble, f"/without-{node}")
            ensemble.reset_configuration(node)
            ensemble.up(node)
        self.assert_survives(ensemble, 2)

    def test_a_copy_at_a_new_address_joins_once_the_dynamic_files_name_it(self):
        ensemble = self.machines()

        def write_dynamic_files():
            for node in ensemble.nodes:
                ensemble.path(node, "servers").write_text("".join(ensemble.server_line(one) + "\n" for one in ensemble.nodes))

        write_dynamic_files()
        for node in ensemble.nodes:
            zoo_cfg = ensemble.path(node, "zoo.cfg")
            zoo_cfg.write_text(zoo_cfg.read_text().partition("server.1")[0] + f"dynamicConfigFile={ensemble.path(node, 'servers')}\n")
        ensemble.up()
        self.create(ensemble, "/app/before")
        ensemble.stop(3)
        DiskSnapshot(ensemble, 3).copy_to(ensemble, 3)
        ensemble.moved[3] = self.new_network().format(3)
        write_dynamic_files()
        ensemble.up(3)
        self.assert_children(ensemble, "/app", ["before"])
        self.assertNotIn(ensemble.moved[3], harness.four_letter_word(ensemble.address(1), "conf"))

    def test_a_corrupted_server_is_wiped(self):
        ensemble = self.ensemble_with_data()
        node = ensemble.leader()
        ensemble.kill(node)
        for folder in ensemble.data(node).iterdir():
            if folder.is_dir():
                shutil.rmtree(folder)
        ensemble.up(node)
        self.assert_survives(ensemble, node % 3 + 1)

    def test_a_server_is_seeded_from_the_directory_of_another(self):
        ensemble = self.ensemble_with_data()
        ensemble.kill(3)
        DiskSnapshot(ensemble, 1).copy_to(ensemble, 3)
        hide_copy(ensemble, 3)
        ensemble.reset_configuration(3)
        ensemble.up(3)
        self.assert_survives(ensemble, 1)

    def test_a_mistyped_id_is_corrected_while_another_server_is_down(self):
        ensemble = self.ensemble_with_data()
        ensemble.stop()
        (ensemble.data(1) / "myid").write_text("3\n")
        ensemble.start(1)
        ensemble.wait_for(lambda: harness.four_letter_word(ensemble.address(3), "ruok"), "the node runs with the wrong id")
        ensemble.stop(1)
        ensemble.reset_configuration(1)
        ensemble.nodes = [1, 2]
        ensemble.up()
        self.assert_children(ensemble, "/app", ["before"])

    def test_the_transaction_log_moves_to_a_dataLogDir(self):
        ensemble = self.ensemble_with_data()
        for node in ensemble.nodes:
            ensemble.stop(node)
            target = ensemble.path(node, "datalog", "version-2")
            target.mkdir(parents=True)
            for file in ensemble.data(node).glob("version-2/log.*"):
                shutil.move(file, target)
            with open(ensemble.path(node, "zoo.cfg"), "a") as zoo_cfg:
                zoo_cfg.write(f"dataLogDir={target.parent}\n")
            ensemble.up(node)
        self.assert_survives(ensemble, 1)

    def test_one_server_gets_a_new_address_by_a_rolling_restart(self):
        ensemble = self.ensemble_with_data(size=2)
        self.restart_all(ensemble, [1, 2, 3])  # After a first change, Troupe's addresses are in the transaction log.
        ensemble.stop(1)
        ensemble.moved[1] = self.new_network().format(1)
        self.roll_out(ensemble, [1, 2, 3])
        self.assert_survives(ensemble, 2)


if __name__ == "__main__":
    harness.main()
