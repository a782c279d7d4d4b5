"""An ensemble whose links are open gets a secret, one node after the other, while clients write; then nobody without it is linked."""

import os
import pathlib
import re
import subprocess
import tempfile

import harness
from runbook import Runbook
from status_reads import wait_for_finding, wait_for_status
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
        place = "--dir=" + self.ensemble.directory
        with Workload(self.ensemble, self.client(), self.place(client)) as work:
            work.wait_for_progress()
            work.restart_each({**page.settings(), **page.settings("peer-secret-required")})
            wait_for_finding(place, "peer-secret-optional")
            work.restart_each({"peer-secret-required": None})
            wait_for_status(place, lambda now: "peer-secret-optional" not in str(now["findings"]), "the finding is gone")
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


class OptionalSecret(harness.EnsembleTest):
    """The nodes have a secret, and `peer-secret-required = false`."""

    processes = True

    def setUp(self):
        self.ensemble.down()
        for node in self.ensemble.nodes:
            self.ensemble.configure(node, {"peer-secret-required": "false"})
        self.ensemble.up()

    def start_without_secret(self, node):
        """A further process with the id `node`, and without data."""
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        port = harness.free_ports(1)
        addresses = {one: self.ensemble.base_port + 499 + one for one in self.ensemble.nodes} | {node: port + 500}
        members = ", ".join(f'{{id = {one}, address = "127.0.0.1:{at}"}}' for one, at in addresses.items())
        name = re.search(r"(?m)^ensemble = .*|\Z", pathlib.Path(self.ensemble.path(1, "node.conf")).read_text())[0]
        file = directory / "node.conf"
        file.write_text(f'[troupe]\nid = {node}\n{name}\ndata-dir = "data"\nballast = false\nclient-port = {port}\nmembers = [{members}]\n')
        process = self.enterContext(subprocess.Popen([harness.EXECUTABLE, "node", f"--config-file={file}"],
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return "127.0.0.1", port

    def test_a_stranger_without_the_secret_is_refused(self):
        log = self.ensemble.server_log().from_now()
        stranger = self.start_without_secret(9)
        log.wait_for(re.compile("node 9 has no secret, and is not a member|peer connection with node 9"))
        log.assert_lacks("it replicates the data, but has no vote")
        self.assertEqual(harness.mode_of(stranger), "")

    def test_a_node_without_the_secret_does_not_displace_a_member_that_has_proved_it(self):
        log = self.ensemble.server_log().from_now()
        self.start_without_secret(3)
        log.wait_for("a node without the secret claims to be node 3")


class RemovedSecret(harness.EnsembleTest):
    processes = True

    def test_a_secret_is_turned_off_in_two_rounds_under_writes(self):
        client = self.client()
        with Workload(self.ensemble, self.client(), self.place(client)) as work:
            work.wait_for_progress()
            work.restart_each({"peer-secret-required": "false"})
            work.restart_each({"peer-secret": None})
        work.check_writers()
        work.check(check_trees_are_equal(self))


if __name__ == "__main__":
    harness.main()
