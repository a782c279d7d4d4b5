"""Each row of "Replace a node" in docs/ensembles.md, until `troupe status --strict` passes again."""

import pathlib
import re

import findings
import harness
from changing import Changing
from runbook import Runbook


class Replacing(findings.FindingTest):
    def setUp(self):
        super().setUp()
        e = self.ensemble = Changing(3, {"ballast": "false"})
        self.addCleanup(e.close)
        self.place = "--config-file=" + e.path(1, "node.conf")
        self.wait_until_healthy()
        self.write("/kept")

    def run_from_page(self, beginning, ours=None):
        page = Runbook("ensembles.md", "Replace a node", self.ensemble.directory, ours)
        page.run(page.quoted(beginning) + " " + self.place)

    def update_files(self, *nodes):
        for node in nodes:
            finding = self.wait_for_finding("members-differ", "of node %d " % node)
            setting = re.search("`(.*)`", finding["remedies"][0]["text"])[1]
            file = pathlib.Path(self.ensemble.path(node, "node.conf"))
            file.write_text(re.sub(r"(?s)members = \[.*?\]", setting, file.read_text()))
            self.run_remedy(finding)

    def check_replacement(self, node):
        self.ensemble.wait_for_service(node)
        self.wait_for(lambda: harness.run("status", self.place, "--strict")[0] == 0, "no warning is left")
        self.wait_for(lambda: [one["id"] for one in self.status()["nodes"]] == [1, 2, node], "only the members are listed")
        self.assertTrue(self.client(node).exists("/kept"))

    def test_the_same_id_and_address(self):
        e = self.ensemble
        e.stop(3)
        e.wipe(3)
        e.start(3)
        self.check_replacement(3)

    def test_the_same_id_on_another_host(self):
        e = self.ensemble
        address = "127.0.0.2:%d" % e.peer_port(3)
        e.stop(3)
        e.wait_for_all([1, 2])
        self.run_from_page("troupe member address", {"zoo9:2681": address})
        e.make(3, [1, 2])
        file = pathlib.Path(e.path(3, "node.conf"))
        file.write_text(file.read_text().replace(e.peer_address(3), address))
        e.start(3)
        self.update_files(1, 2)
        self.check_replacement(3)

    def test_a_new_id_by_the_remedies_of_not_a_member(self):
        e = self.ensemble
        e.make(4, [1, 2, 3])
        e.start(4)
        finding = self.wait_for_finding("not-a-member", "node 4")
        for remedy in finding["remedies"]:
            remedy["command"] = remedy["command"].replace("HOST:PORT", e.peer_address(4))
        self.run_remedy(finding, "add it")
        e.member("remove", "3")
        self.run_remedy(self.wait_for_finding("not-a-member", "node 3"), "stop it")
        self.wait_for(lambda: len(self.status()["nodes"]) == 3, "the removed node has left")
        self.update_files(1, 2, 4)
        self.check_replacement(4)

    def test_a_new_id_for_a_node_that_is_dead(self):
        e = self.ensemble
        e.kill(3)
        e.wait_for_all([1, 2])
        e.make(4, [1, 2, 3])
        e.start(4)
        self.run_from_page("troupe member add ", {"zoo4:2681": e.peer_address(4)})
        self.run_from_page("troupe member remove")
        self.wait_for(lambda: len(self.status()["nodes"]) == 3, "the removed node has left")
        self.update_files(1, 2, 4)
        self.check_replacement(4)


if __name__ == "__main__":
    harness.main()
