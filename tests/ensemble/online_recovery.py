"""`troupe recover` makes the running survivors an ensemble, without a stop, an edit or a wipe."""

import fcntl
import glob
import os
import pathlib
import shutil
import subprocess

import harness
import zoo_servers
from changing import ChangingTest, is_open
from status_reads import wait_for_finding, wait_for_status


class RecoveryTest(ChangingTest):
    def file(self, node):
        return "--config-file=" + self.ensemble.path(node, "node.conf")

    def file_without(self, node, key):
        """As if the node got this key by --set."""
        lines = pathlib.Path(self.ensemble.path(node, "node.conf")).read_text().splitlines(keepends=True)
        shared = pathlib.Path(self.ensemble.path(node, "shared.conf"))
        shared.write_text("".join(line for line in lines if not line.startswith(key + " =")))
        return f"--config-file={shared}"

    def lose(self, *nodes):
        for node in nodes:
            self.ensemble.kill(node)
            self.ensemble.wipe(node)

    def set_aside(self, node):
        return glob.glob(self.ensemble.path(node, "data", "before-*"))

    def assert_fails(self, text, *arguments):
        code, out, err = harness.run("recover", *arguments)
        self.assertNotEqual(code, 0, out)
        self.assertIn(text, out + err)

    def start_command(self, node):
        command = self.enterContext(subprocess.Popen([harness.EXECUTABLE, "recover", self.file(node)], text=True,
                                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(command.kill)
        self.assertIn("Plan\n", command.stdout)
        return command

    def agree(self, command):
        command.stdin.write("y\n")
        command.stdin.flush()

    def leave_two_of_four(self, settings=None):
        """Node 2 has a write that node 1 lacks. Neither has a leader."""
        e = self.begin(4, settings)
        self.create(1, "/early")
        e.stop(1)
        self.create(2, "/late")
        e.stop(2)
        self.lose(3, 4)
        e.start(1, 2)
        return e


class Survivors(RecoveryTest):
    def test_one_survivor_serves_and_spares_get_votes_as_they_come(self):
        e = self.begin(3)
        self.create(1, "/kept")
        self.assert_fails("a quorum serves", self.file(1), "--yes")
        self.lose(2, 3)
        pid = e.pid(1)
        self.assertIn("Lost: any later write", e.tool("recover", self.file(1), "--dry-run"))
        self.assert_fails("--yes", self.file(1))
        self.assert_fails("runs, but not on", self.file(1), f'--set=data-dir="{self.scratch()}"', "--yes")
        self.assertEqual(self.set_aside(1), [])
        e.tool("recover", self.file(1), "--yes")
        self.assertEqual((e.mode(1), e.pid(1), len(self.set_aside(1))), ("leader", pid, 1))
        for spare in (2, 3):
            e.start(spare)
            e.wait_for_metric(1, "synced_followers", equal=spare - 1)
            self.create(spare, f"/through-{spare}")
        wait_for_status(self.file(1), lambda now: all(one["severity"] == "info" for one in now["findings"]), "no warning")
        self.reconfig(1, joining=f"server.3={e.peer_address(3)}:{e.peer_port(3) + 200}:observer")
        self.create(3, "/after-demotion")
        self.assertIn("observer", e.member("list"))
        self.check_one_tree((1, 2, 3), "/kept", "/through-2", "/through-3")

    def test_a_spare_that_runs_already_takes_part(self):
        e = self.begin(3)
        self.create(1, "/kept")
        self.lose(2, 3)
        e.start(2)
        unconfirmed = subprocess.run([harness.EXECUTABLE, "recover", self.file(2), "--in-place"], input="n\n", capture_output=True, text=True)
        self.assertIn("Nothing was changed", unconfirmed.stderr)
        self.assertIn("Voters: nodes 1, 2.", e.tool("recover", self.file(2), "--yes"))
        self.check_one_tree((1, 2), "/kept")

    def test_observers_with_a_zoo_cfg_become_the_ensemble(self):
        e = self.adopt(zoo_servers.Troupe())
        e.observers = {2, 3}
        e.reset_configuration()
        e.start()
        e.wait_for_all()
        self.create(3, "/kept")
        e.kill(1)
        code, out, err = harness.run("recover", f"--zoo-cfg={e.path(2, 'zoo.cfg')}", "--yes")
        self.assertEqual(code, 0, out + err)
        e.kill(2, 3)
        shutil.rmtree(e.data(1) / "troupe")
        e.start(2, 3)
        e.wait_for_all((2, 3))
        e.start(1)
        self.create(1, "/kept/child")
        self.assertEqual(sorted(map(e.mode, (2, 3))) + [e.mode(1)], ["follower", "leader", "observer"])

    def test_status_advises_recover_if_only_an_observer_has_data(self):
        e = self.adopt(zoo_servers.Troupe())
        e.observers = {3}
        e.reset_configuration()
        e.up()
        self.create(3, "/kept")
        e.kill(1, 2)
        for node in 1, 2:
            shutil.rmtree(e.data(node) / "troupe")
        e.start(1, 2)

        def advice(status):
            return [remedy["command"] for one in status["findings"] if "an existing ensemble" in one["summary"]
                    for remedy in one["remedies"] if remedy["loses_data"]]
        command, = advice(wait_for_status(f"--zoo-cfg={e.path(1, 'zoo.cfg')}", advice, "a command for the empty voters"))
        code, out, err = harness.run(*command.split()[1:], "--yes")
        self.assertEqual(code, 0, out + err)
        self.create(1, "/kept/child")

    def test_a_file_without_an_id_means_the_node_that_runs_on_its_data(self):
        repository = self.scratch()
        e = self.begin(3, {"backup": '{to = "%s", archive-every = 200ms}' % repository})
        self.create(2, "/kept")
        e.wait_for(lambda: "/kept" in harness.run("tree", f"--repository={repository}")[1], "/kept is archived")
        shared = self.file_without(2, "id")
        e.tool("restore", shared, "--replace", "--yes")
        self.check_one_tree((1, 2, 3), "/kept")
        self.lose(1, 3)
        self.assertIn("Voters: node 2.", e.tool("recover", shared, "--use=data", "--yes"))
        self.create(2, "/kept/child")

    def test_the_repository_is_used_if_it_has_more(self):
        repository = self.scratch()
        e = self.begin(3, {"backup": '{to = "%s", archive-every = 200ms}' % repository})
        self.create(1, "/early")
        e.wait_for_metric(3, "backup_archived_zxid", above=0)
        e.stop(3)
        self.create(1, "/late")
        e.wait_for(lambda: "/late" in harness.run("tree", f"--repository={repository}")[1], "/late is archived")
        e.stop(1, 2)
        e.start(3)
        self.assert_fails("--repository=", self.file_without(3, "backup"), "--yes")
        self.assert_fails("--use=data", self.file(3), f"--repository={repository}/unmounted", "--yes")
        self.assertIn("from node 3", e.tool("recover", self.file(3), "--use=data", "--dry-run"))
        self.assertIn("from the repository", e.tool("recover", self.file(3), "--yes"))
        self.create(3, "/late/child")
        e.wait_for(lambda: "/late/child" in harness.run("tree", f"--repository={repository}")[1], "the backups go on")

    def test_the_command_needs_the_credentials_of_a_node(self):
        keys = self.scratch()
        harness.run("certs", f"--dir={keys}", "--server-auth", "127.0.0.1", "app")
        (keys / "secret").write_text("a secret of some other ensemble")
        (keys / "secret").chmod(0o600)
        e = self.begin(2, {"peer-tls-certificate": f'"{keys}/127.0.0.1.pem"', "peer-tls-ca": f'"{keys}/ca.pem"'})
        self.lose(2)
        self.assert_fails("different secrets", self.file(1), f'--set=peer-secret="{keys}/secret"', "--yes")
        e.configure(1, {"peer-secret": None})
        self.assert_fails("different secrets", self.file(1), "--yes")
        e.stop(1)
        e.start(1)
        self.assert_fails("not that of a member", self.file(1), f'--set=peer-tls-certificate="{keys}/app.pem"', "--yes")
        self.assertEqual(self.set_aside(1), [])
        e.tool("recover", self.file(1), "--yes")
        self.create(1, "/after")

    def check_wait_for_a_starting_voter(self, settings):
        e = self.begin(2, settings)
        e.stop(2)
        printed = self.scratch() / "printed"
        # The lock of a pause holds the node in its start, as a large tree does.
        with open(e.path(2, "data", "pause"), "w") as pause, printed.open("w") as out:
            fcntl.lockf(pause, fcntl.LOCK_EX)
            e.restart(2)
            e.wait_for(lambda: is_open(e.peer_port(2)), "node 2 holds its peer port")
            command = self.enterContext(subprocess.Popen([harness.EXECUTABLE, "recover", self.file(1), "--yes"], stdout=out, stderr=out))
            self.addCleanup(command.kill)
            e.wait_for(lambda: "waiting for node 2, which is still starting" in printed.read_text(), "recover waits")
            wait_for_status(self.file(1), lambda now: "it is still starting" in str(now["findings"]), "node 1 knows of the start")
        self.assertEqual((command.wait(), self.set_aside(1)), (1, []))
        self.assertIn("a quorum serves", printed.read_text())

    def test_a_voter_that_is_starting_is_awaited(self):
        self.check_wait_for_a_starting_voter({})

    def test_a_voter_that_is_starting_is_awaited_with_tls(self):
        keys = self.scratch()
        harness.run("certs", f"--dir={keys}", "--server-auth", "127.0.0.1")
        self.check_wait_for_a_starting_voter({"peer-tls-certificate": f'"{keys}/127.0.0.1.pem"', "peer-tls-ca": f'"{keys}/ca.pem"'})


class Interruptions(RecoveryTest):
    def test_two_operators_make_one_ensemble_from_the_newest_history(self):
        self.leave_two_of_four()
        commands = [self.start_command(node) for node in (1, 2)]
        for command in commands:
            self.agree(command)
        said = [command.stdout.read() for command in commands]
        self.assertEqual(sorted(command.wait() for command in commands), [0, 1], said)
        self.check_one_tree((1, 2), "/early", "/late")
        self.assertEqual([len(self.set_aside(node)) for node in (1, 2)], [1, 1])

    def test_a_killed_command_is_run_again(self):
        e = self.leave_two_of_four()
        log = e.server_log(2).from_now()
        command = self.start_command(1)
        self.agree(command)
        log.wait_for("recovery or restore: stopping")
        command.kill()
        self.assertRegex(e.tool("recover", self.file(1), "--yes", check=False), "Recovered|a quorum serves")
        self.check_one_tree((1, 2), "/early", "/late")

    def test_a_plan_is_void_once_the_quorum_is_back(self):
        e = self.begin(2)
        e.kill(2)
        command = self.start_command(1)
        e.start(2)
        self.create(1, "/meanwhile")
        self.agree(command)
        self.assertIn("Nothing was changed", command.stdout.read())
        self.assertEqual((command.wait(), self.set_aside(1)), (1, []))


class Forks(RecoveryTest):
    def test_a_fenced_node_is_recovered_only_on_an_explicit_choice(self):
        e = self.begin(2)
        self.create(1, "/old")  # With an empty log, node 1 would join as a spare.
        e.kill(1)
        e.tool("recover", self.file(2), "--yes")
        e.start(1)
        wait_for_finding(self.file(1), "node-fenced")
        self.lose(2)
        self.assert_fails("is fenced", self.file(1), "--yes")
        e.tool("recover", self.file(1), "--use=data", "--yes")
        self.create(1, "/after")

    def test_forks_are_not_joined_although_they_end_in_different_epochs(self):
        e = self.begin(2)
        self.create(1, "/common")
        e.stop(1, 2)
        for node in (1, 2):
            shutil.copytree(e.data(node), e.path(node, "snapshot"))
        e.start(1, 2)
        self.create(1, "/abandoned")
        e.stop(1, 2)
        for node in (1, 2):
            os.rename(e.data(node), e.path(node, "fork"))
            os.rename(e.path(node, "snapshot"), e.data(node))
        for path in ("/first", "/second"):
            e.start(1, 2)
            self.create(2, path)
            e.stop(1, 2)
        self.assert_fails("are forks", "--data=" + e.path(1, "fork"), "--data=" + e.data(2), "--into=" + e.path(1, "new"))


if __name__ == "__main__":
    harness.main()
