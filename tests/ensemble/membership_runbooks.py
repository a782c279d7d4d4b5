"""Runs the shell blocks of docs/ensembles.md on membership as they are written, and does what their comments say."""

import pathlib
from concurrent.futures import ThreadPoolExecutor

import harness
from changing import ChangingTest, is_open
from runbook import Runbook


class Membership(ChangingTest):
    def section(self, heading, more=None):
        e = self.ensemble
        addresses = {"zoo%d:2681" % node: e.peer_address(node) for node in e.nodes}
        return Runbook("ensembles.md", heading, e.directory, {"/etc/troupe/node.conf": e.path(1, "node.conf"), **addresses, **(more or {})})

    def grow_to_three(self):
        e = self.ensemble
        page = self.section("From one node to three, and back")
        add_2, add_3, *promotions = page.block("sh").splitlines()
        for node, command in (2, add_2), (3, add_3):
            page.run(command)
            e.make(node, range(1, node))
            e.start(node)
        page.run("\n".join(promotions))
        self.assertEqual(e.member("list").count("voter"), 3)
        self.check_one_tree((1, 2, 3), "/kept")

    def change_ports(self):
        e = self.ensemble
        port = harness.free_ports(2)
        page = self.section("Changing ports", {"zoo2:2781": "127.0.0.1:%d" % port, "zoo2:2281": "127.0.0.1:%d" % (port + 1)})
        page.run(page.block("sh"))
        e.addresses[1] = ("127.0.0.1", port + 1)
        harness.wait_until(lambda: is_open(port) and not is_open(e.peer_port(2)), "the peer port has moved")
        self.check_one_tree((1, 2, 3), "/kept")

    def change_members(self):
        e = self.ensemble
        zoo9 = "127.0.0.2:%d" % e.peer_port(3)
        page = self.section("Membership changes", {"zoo9:2681": zoo9})
        show, add_4, remove_2, promote_5, move_3, transfer = page.block("sh").splitlines()
        self.assertIn(e.peer_address(3), page.run(show))

        with ThreadPoolExecutor() as background:
            adding = background.submit(page.run, add_4)
            e.make(4, (1, 2, 3))
            e.start(4)
            adding.result()
        self.check_one_tree((1, 3, 4), "/kept")
        page.run(remove_2)
        e.stop(2)
        e.add(5, "--observer")
        page.run(promote_5)

        e.stop(3)
        page.run(move_3)
        file = pathlib.Path(e.path(3, "node.conf"))
        file.write_text(file.read_text().replace(e.peer_address(3), zoo9))
        e.start(3)
        self.check_one_tree((1, 3, 4, 5), "/kept")

        e.tool("transfer-leader", "--node=4", "--config-file=" + e.path(1, "node.conf"))
        harness.wait_until(lambda: e.modes(1, 4) == {1: "follower", 4: "leader"}, "node 1 follows node 4")
        self.create(1, "/later")
        page.run(transfer)
        harness.wait_until(lambda: e.mode(1) == "leader", "node 1 leads")
        self.assertEqual([line.split()[:3] for line in page.run(show).splitlines()],
                         [[str(node), "voter", zoo9 if node == 3 else e.peer_address(node)] for node in (1, 3, 4, 5)])

    def test_one_ensemble_goes_through_all_of_them(self):
        self.begin(1)
        self.create(1, "/kept")
        self.grow_to_three()
        self.change_ports()
        self.change_members()


if __name__ == "__main__":
    harness.main()
