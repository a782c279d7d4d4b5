"""Machines that were replaced, and boot again. The folders node-4 and node-5 stand for the new machines of nodes 2 and 3."""

import pathlib
import shutil

import harness
from changing import ChangingTest
from status_reads import wait_for_finding

NEW_MACHINE = {2: 4, 3: 5}
REFUSED = "accepts the data directory of this node only if it answers at"


class RetiredMachines(ChangingTest):
    def setUp(self):
        e = self.begin(3)
        self.ports = {node: e.peer_port(node) for node in (1, 2, 3)}
        self.create(1, "/first")

    def install(self, node):
        """Prepares the new machine of a node, with its own ports."""
        e = self.ensemble
        machine = NEW_MACHINE[node]
        e.make(machine, [])
        e.configure(machine, {"id": node})
        e.list_in_file(machine, {**self.ports, node: e.peer_port(machine)})
        return machine

    def replace(self, node, copied=False):
        """By "the same id, another address" of docs/ensembles.md."""
        e = self.ensemble
        e.stop(node)
        e.wait_for_all([one for one in e.nodes if e.runs(one)])
        machine = self.install(node)
        self.ports[node] = e.peer_port(machine)
        e.member("address", str(node), e.peer_address(machine))
        if copied:
            shutil.copytree(e.data(node), e.data(machine))
        e.start(machine)
        e.wait_for_service(machine)

    def wait_for_refusal(self, node):
        return wait_for_finding("--server=" + self.ensemble.host(node), "node-misplaced", node=node)

    def test_two_old_machines_are_not_a_quorum_after_their_data_was_copied_to_the_new_machines(self):
        e = self.ensemble
        self.replace(3, copied=True)
        self.replace(2, copied=True)
        self.create(1, "/second")
        e.stop(1, 4, 5)  # Nobody is left to warn the old machines.
        log = e.server_log(2).from_now()
        e.start(2)
        e.start(3)
        self.wait_for_refusal(3)
        e.start(1, 4, 5)
        log.wait_for(REFUSED)
        log.assert_lacks("leads epoch")
        log.assert_lacks("follows node")
        self.check_one_tree([1, 4, 5], "/first", "/second")

    def test_an_old_machine_does_not_oust_its_replacement_and_rejoins_only_at_the_members_address(self):
        e = self.ensemble
        self.replace(3)
        e.server_log(5).flushed()
        log = e.server_log(5).from_now()
        old_log = e.server_log(3).from_now()
        e.start(3)
        old_log.wait_for(REFUSED)
        log.assert_lacks("is looking")
        e.stop(5)
        e.wait_for_all([1, 2])
        self.create(1, "/second")
        self.assertIn("member address 3 " + e.peer_address(3), self.wait_for_refusal(3)["remedies"][0]["command"])
        e.member("address", "3", e.peer_address(3))
        self.check_one_tree([1, 2, 3], "/first", "/second")

    def test_a_corrupt_instance_id_is_reported_and_replaced(self):
        e = self.ensemble
        e.stop(3)
        file = pathlib.Path(e.data(3), "log/instance")
        file.write_text("0123456789abcdef" + file.read_text()[16:])
        e.start(3)
        e.wait_for_service(3)
        e.server_log(3).wait_for("log/instance: is corrupt")

    def test_a_second_node_with_the_id_of_a_running_member_does_not_replace_it(self):
        e = self.ensemble
        e.server_log(3).flushed()
        log = e.server_log(3).from_now()
        e.start(self.install(3))
        for node in (1, 2):
            e.server_log(node).wait_for("both claim to be node 3")
        log.assert_lacks("is looking")
        e.stop(3)
        e.wait_for_all([1, 2])
        e.start(3)
        e.wait_for_service(3)
        self.assertEqual(e.modes(5), {})

    def test_a_recovery_that_is_repeated_for_each_machine_gives_one_ensemble_also_from_a_retired_directory(self):
        e = self.ensemble
        self.check_one_tree([1, 2, 3], "/first")
        self.replace(3)
        e.stop(1, 2, 5)
        survivor = shutil.move(e.data(3), e.path(3, "survivor"))
        epochs = []
        for _ in range(2):
            for node in 1, 2, 3:
                shutil.rmtree(e.data(node), ignore_errors=True)
                e.tool("recover", "--data=" + survivor, "--into=" + e.data(node))
            e.start(1, 2, 3)
            e.wait_for_all([1, 2, 3])
            self.create(1, "/recovered")
            epochs.append(self.check_one_tree([1, 2, 3], "/first")["/recovered"][1].czxid >> 32)
            e.stop(1, 2, 3)
        self.assertLess(*epochs)


class UnreadableMembers(harness.CommandTest):
    def test_an_address_that_the_transaction_log_cannot_hold_is_refused_at_the_start(self):
        file = self.write('[troupe]\nid = 1\ndata-dir = "data"\npeer-address = "127.0.0.1:2681"\n'
                          'members = [{id = 1, address = "zoo1,zoo2:2681"}]\n')
        self.assert_refused(harness.run("node", "--config-file=%s" % file, "--print-config"), "not a host name and a port")
        self.assertFalse(pathlib.Path(self.dir, "data").exists())


if __name__ == "__main__":
    harness.main()
