"""The key members-from-file: reloads, readiness, findings, and files that were not edited. tests/procedures has the restarts."""

import os
import pathlib
import re
import signal

import findings
import harness
from waiting import wait_for_equal


class MembersFromFile(findings.FindingTest):
    def setUp(self):
        super().setUp()
        self.start(members_from_file="true")

    def list_members(self, members, *nodes):
        for node in nodes:
            file = pathlib.Path(self.ensemble.path(node, "node.conf"))
            file.write_text(re.sub(r"(?ms)^members = \[.*?\]", members, file.read_text()))

    def list_voters(self, voters, *nodes):
        entries = ('{id = %d, address = "127.0.0.1:%d"}' % (one, self.ensemble.base_port + 499 + one) for one in voters)
        self.list_members("members = [%s]" % ", ".join(entries), *nodes)

    def reload(self, *nodes):
        for node in nodes:
            self.ensemble.signal(node, signal.SIGHUP)

    def restart(self, node):
        self.ensemble.kill(node)
        self.ensemble.restart(node)

    def wait_for_voters(self, voters):
        def read():
            conf = harness.four_letter_word(self.ensemble.address(1), "conf")
            return list(map(int, re.findall(r"server\.(\d+)=\S+:participant", conf)))
        wait_for_equal(read, voters)
        self.wait_until_gone("members-pending")

    def continue_edit(self, text, position):
        finding = self.wait_for_finding("members-pending", text)
        node, members = re.search(r"Continue with node (\d+)\. Write `(.*?)`", finding["remedies"][position]["text"]).groups()
        self.list_members(members, int(node))
        self.run_remedy(finding, "Continue")

    def test_reloads_drop_and_add_a_voter_which_is_ready_only_with_its_vote(self):
        self.list_voters([1, 2], 1)
        self.reload(1)
        self.continue_edit("missing on nodes 2 and 3", 0)
        self.wait_for_voters([1, 2])
        self.wait_for(lambda: "no vote yet" in self.get(3, "/readyz")[1], "node 3 is not ready")
        self.assertEqual(self.get(3, "/readyz")[0], 503)
        self.ensemble.kill(3)
        self.list_voters([1, 2, 3], 1, 2)
        self.reload(1, 2)
        self.run_remedy(self.wait_for_finding("members-pending", "waits for node 3 to be in sync"))
        self.wait_for_voters([1, 2, 3])
        wait_for_equal(lambda: self.get(3, "/readyz")[0], 200)

    def test_only_the_second_remedy_lets_a_majority_leave(self):
        self.list_voters([1], 1)
        self.reload(1)
        self.continue_edit("lists the members 1;", 1)
        wait_for_equal(lambda: self.ensemble.mode(1), "standalone")

    def test_a_server_without_a_vote_is_ready_while_a_voter_cannot_follow_its_file(self):
        self.ensemble.tool("member", "remove", "3", self.place)
        self.wait_for(lambda: "no vote yet" in self.get(3, "/readyz")[1], "node 3 is not ready")
        self.ensemble.configure(1, {"members-from-file": "false"})  # It then reports as an earlier release does.
        self.reload(1)
        wait_for_equal(lambda: self.get(3, "/readyz")[0], 200)

    def test_a_restart_or_an_upgrade_does_not_undo_a_command(self):
        e = self.ensemble
        e.tool("member", "remove", "3", self.place)
        os.remove(e.path(2, "data/log/listed"))  # Earlier releases leave none.
        self.restart(1)
        self.restart(2)
        e.wait_for_all()
        self.wait_for_voters([1, 2])
        self.wait_for(lambda: len(self.wait_for_finding("members-differ", "of node 1")["remedies"]) == 2, "all files are known")
        self.run_remedy(self.wait_for_finding("members-differ", "of node 1"), "If the files are right")
        self.wait_for_voters([1, 2, 3])


if __name__ == "__main__":
    harness.main()
