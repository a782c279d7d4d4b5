"""After a disaster, the commands and `troupe status` lead an operator back to the data that clients wrote."""

import pathlib
import re
import shlex
import subprocess

import harness
from careless_commands import CarelessTest
from status_reads import wait_for_finding, wait_for_status

VOTERS = (1, 2, 3)


class WipedVoters(CarelessTest):
    def boot_voters_without_their_standby(self):
        e = self.begin(4)
        self.reconfig(1, joining=f"server.4={e.peer_address(4)}:{e.peer_port(4) + 100}:observer")
        self.create(4, "/only-on-the-standby")
        e.stop(4)
        self.lose(*VOTERS)
        for node in *VOTERS, 4:
            file = pathlib.Path(e.path(node, "node.conf"))
            file.write_text(file.read_text().replace("{id = 4,", '{id = 4, role = "observer",'))
        e.start(*VOTERS)
        e.wait_for_service(*VOTERS)
        return e

    def follow_the_standby(self):
        e = self.ensemble
        e.start(4)
        status = wait_for_status(self.file(4), lambda now: "only copy" in str(now["findings"]), "the standby knows of the new ensemble")
        first = status["findings"][0]["remedies"][0]
        # Voters without a transaction stop serving, unless they write their founding record before they hear the standby.
        if "--dry-run" in first["command"]:
            e.tool(*shlex.split(first["command"].replace("--dry-run", "--yes"))[1:])
        else:
            self.assertIn("Stop nodes 1, 2 and 3", first["text"])
            e.stop(*VOTERS)
            for node in VOTERS:
                subprocess.run(re.sub(r"node-[123]/", f"node-{node}/", first["command"]), shell=True, check=True)
            e.tool(*shlex.split(first["text"].split("`")[1])[1:], "--yes")
            e.start(*VOTERS)
        e.wait_for_service(*VOTERS, 4)
        self.check_one_tree((*VOTERS, 4), "/only-on-the-standby")

    def test_a_standby_keeps_its_data_beside_a_tree_that_no_client_wrote(self):
        e = self.boot_voters_without_their_standby()
        # The leader stops serving when it hears the standby. Another voter must be the one to win the next election.
        e.stop(3)
        e.wait_for_service(1, 2)
        e.start(3)
        e.wait_for_service(3)
        self.follow_the_standby()

    def test_the_remedy_leaves_no_second_tree_after_a_client_has_written(self):
        self.boot_voters_without_their_standby()
        self.create(1, "/on-the-empty-tree")
        self.follow_the_standby()


class Restores(CarelessTest):
    def test_status_leads_from_a_total_loss_to_a_restore_and_to_new_backups(self):
        e = self.begin_with_backups(1)
        self.lose(1)
        e.mark_new(1)
        e.start(1)
        self.create(1, "/on-the-empty-tree")
        command = shlex.split(wait_for_finding(self.file(1), "backup-forked")["remedies"][1]["command"])[1:]
        self.assertIn("Plan: restore", e.tool(*command))
        command.remove("--dry-run")
        e.tool(*command, "--yes")
        # The timeline of the empty tree is left.
        e.tool(*shlex.split(wait_for_finding(self.file(1), "backup-forked", "timeline t")["remedies"][2]["command"])[1:])
        self.archive(1, "/archived/again")
        wait_for_status(self.file(1), lambda now: now["state"] == "healthy", "the backups have resumed")

    def test_status_advises_the_restore_before_a_new_ensemble(self):
        self.check_advice_to_restore((1, 2))

    def test_status_advises_the_restore_of_a_standalone_node(self):
        self.check_advice_to_restore((1,))

    def check_advice_to_restore(self, nodes):
        e = self.begin_with_backups(len(nodes))
        self.lose(*nodes)
        e.start(*nodes)
        status = wait_for_status(self.file(1), lambda now: "auto-bootstrap is false" in str(now["findings"]), "no voter has data")
        remedies = next(one for one in status["findings"] if one["id"] == "no-quorum")["remedies"]
        restore, init, bootstrap = [one for one in remedies if one["command"]]
        self.assertIn("backup init", init["command"])
        self.assertIn("troupe restore", restore["command"])
        self.assertTrue(bootstrap["loses_data"])
        e.tool(*shlex.split(restore["command"])[1:], "--yes")
        self.check_one_tree(nodes, "/archived")

    def test_log_files_of_a_timeline_without_a_base_backup_fail_no_earlier_backup(self):
        self.repository = self.scratch()
        held = self.scratch() / "held"
        put = f"case %f in *.backup) while test -e {held}; do sleep 0.1; done;; esac; cp %p {held}-%f && mv {held}-%f {self.repository}/%f"
        e = self.begin(2, {"backup": f'{{put = "{put}", get = "cp {self.repository}/%f %p", list = "ls {self.repository}", '
                                     f'remove = "rm -f {self.repository}/%f", archive-every = 200ms}}'})
        self.archive(1, "/archived")
        first, = (file.stem for file in self.repository.glob("*.backup"))
        place = f"--repository={self.repository}"
        held.touch()
        self.addCleanup(held.unlink, missing_ok=True)
        e.tool("restore", self.file(1), "--replace", "--yes")
        client = self.client(1)
        e.wait_for(lambda: client.set("/archived", b"") and "no base backup yet" in harness.run("backup", "list", place)[2], "the new timeline has a log file")
        harness.close_client(client)
        self.assertIn("1 backup intact, 0 failed", e.tool("backup", "verify", "--all", place))
        e.stop(1, 2)
        held.unlink()
        e.start(1)
        e.tool("recover", self.file(1), "--yes", "--use=data", "--ignore-lease")
        self.archive(1, "/recovered")
        self.assertIn("2 backups intact, 0 failed", e.tool("backup", "verify", "--all", place))
        e.tool("restore", place, f"--backup={first}", f"--into={self.scratch()}", "--dry-run")

    def test_a_node_does_not_offer_its_data_from_before_a_restore_after_a_resync(self):
        e = self.begin_with_backups()
        moment = f"--to-zxid={self.client(1).exists('/archived').czxid:#x}"
        self.archive(1, "/undone")
        e.tool("restore", self.file(1), moment, "--replace", "--yes")
        self.create(1, "/after-the-restore")
        e.stop(2, 3)
        for node in 2, 3:
            pathlib.Path(e.data(node), "resync").touch()
        e.start(2, 3)
        self.assertNotIn(", in before-", e.tool("recover", self.file(1), "--yes", "--use=data"))
        self.check_one_tree((1, 2, 3), "/after-the-restore")


class LostRepository(CarelessTest):
    def test_recover_names_the_options_that_skip_a_repository_that_hangs(self):
        e = self.begin(2)
        self.create(1, "/kept")
        self.lose(2)
        hangs = self.scratch() / "hangs"
        hangs.touch()
        repository = [f"--{verb}=while test -e {hangs}; do sleep 0.1; done; false" for verb in ("put", "get", "list", "remove")]
        printed = self.scratch() / "printed"
        with printed.open("w") as out, subprocess.Popen([harness.EXECUTABLE, "recover", self.file(1), *repository, "--use=data", "--dry-run"],
                                                        stdout=out, stderr=out):
            try:
                e.wait_for(lambda: "still waiting for the backup repository" in printed.read_text(), "recover reports its wait")
                self.assertIn("--use=data --ignore-lease", printed.read_text())
                e.tool("recover", self.file(1), *repository, "--use=data", "--ignore-lease", "--yes")
            finally:
                hangs.unlink()
        self.assertIn("/kept", self.tree_of(1))


if __name__ == "__main__":
    harness.main()
