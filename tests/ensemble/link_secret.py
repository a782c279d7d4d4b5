"""An ensemble whose links are open gets a secret, one node after the other, while clients write; then nobody without it is linked."""

import os
import re

import harness
from runbook import Runbook
from workload import Workload, check_trees_are_equal


class LinkSecret(harness.EnsembleTest):
    processes = True

    def test_an_open_ensemble_is_closed_node_by_node_under_writes(self):
        self.ensemble.down()
        for node in self.ensemble.nodes:  # as the release before wrote it
            name = self.ensemble.path(node, "node.conf")
            with open(name) as f:
                text, found = re.subn(r"(?m)^peer-secret = .*\n", "", f.read())
            self.assertEqual(found, 1)
            with open(name, "w") as f:
                f.write(text)
        self.ensemble.up()
        page = Runbook("security.md", "A secret", self.ensemble.directory, {"/etc/troupe": ".."})
        page.run(page.block("sh"))
        client = self.client()
        session = client.client_id[0]
        with Workload(self.ensemble, self.client(), self.place(client)) as work:
            work.wait_for_progress()
            work.restart_each({**page.settings(), **page.settings("peer-secret-required")})
            work.restart_each({"peer-secret-required": None})
        work.check_writers()
        work.check(check_trees_are_equal(self))
        self.assertEqual(client.client_id[0], session)

        stranger = self.ensemble.followers()[0]
        with open(os.path.join(self.ensemble.directory, "another"), "w") as f:
            f.write("the secret of another ensemble\n")
        self.ensemble.configure(stranger, {"peer-secret": '"../another"'})
        self.ensemble.kill(stranger)
        self.ensemble.restart(stranger)
        self.ensemble.server_log().wait_for(" has a different secret than this node (peer-secret)")
        self.assertEqual(self.ensemble.mode(stranger), "")
        client.sync("/")


if __name__ == "__main__":
    harness.main()
