"""Nodes never start anew beside their backups, displace another ensemble's backups, or give up their data for a restore that cannot end."""

import re
import shutil
import subprocess

import harness
from careless_commands import CarelessTest
from status_reads import wait_for_finding


class EmptyNodes(CarelessTest):
    def test_they_bootstrap_beside_their_backups_only_if_they_are_marked_as_new(self):
        e = self.begin_with_backups(2)
        self.lose(1, 2)
        e.start(1, 2)
        wait_for_finding(self.file(1), "no-quorum", "the backup repository has backups")
        e.stop(1, 2)
        for node in 1, 2:
            e.mark_new(node)
        e.start(1, 2)
        e.wait_for_service(1, 2)

    def test_they_bootstrap_beside_an_empty_mount_point_only_once_it_is_made_a_repository(self):
        e = self.begin_with_backups(2)
        self.lose(1, 2)
        self.repository.rename(self.scratch() / "unmounted")
        self.repository.mkdir()
        log = e.server_log().from_now()
        e.start(1, 2)
        log.wait_for("is not a backup repository")
        remedies = wait_for_finding(self.file(1), "no-quorum", "cannot be read")["remedies"]
        self.assertIn("create or mount", remedies[0]["text"])
        self.assertIn("would not serve until it can read the repository", harness.run("node", self.file(1), "--check")[1])
        self.assertEqual(list(self.repository.iterdir()), [])
        init, = (one["command"] for one in remedies if "backup init" in (one["command"] or ""))
        e.tool(*init.split()[1:])
        e.wait_for_service(1, 2)

    def test_they_bootstrap_although_the_listing_takes_longer_than_the_start_waits(self):
        e = self.begin(2)
        self.lose(1, 2)
        folder = harness.new_repository(self.scratch())
        e.configure(1, {"backup": f'{{put = "cp %p {folder}/%f", get = "cp {folder}/%f %p", list = "sleep 11; ls {folder}", remove = "rm {folder}/%f"}}'})
        log = e.server_log().from_now()
        e.start(1, 2)
        log.wait_for("has not answered for 10 s")
        log.wait_for("so this node may bootstrap")
        e.wait_for_service(1, 2)

    def test_up_creates_an_ensemble_beside_backups_only_from_their_data(self):
        self.begin_with_backups(2).stop(1, 2)
        directory = self.scratch()
        up = ["up", f"--dir={directory}", f"--base-port={harness.free_ports(3)}", "--set=ballast=false", '--set=backup={to = "%s"}' % self.repository]
        self.addCleanup(harness.run, "down", f"--dir={directory}")
        code, _, err = harness.run(*up)
        self.assertEqual((code, list(directory.iterdir())), (2, []), err)
        restore = re.search("`troupe (restore .*)`", err)[1].replace("WHERE", str(self.repository))
        self.ensemble.tool(*restore.split())
        self.ensemble.tool(*up)
        self.assertIn("archived", self.ensemble.tool("cli", f"--dir={directory}", "ls", "/"))

    def test_a_standalone_node_that_waits_beside_its_backups_is_restored_without_replace(self):
        folder, repository, port = self.scratch(), harness.new_repository(self.scratch()), harness.free_ports(1)
        (folder / "node.conf").write_text(f'[troupe]\ndata-dir = "{folder}/data"\nclient-port = {port}\nballast = false\n'
                                          f'backup = {{to = "{repository}", archive-every = 200ms}}\n')
        config = f"--config-file={folder}/node.conf"

        def start():
            node = self.enterContext(subprocess.Popen([harness.EXECUTABLE, "node", config], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.addCleanup(node.kill)
            return node

        node = start()
        harness.wait_until(lambda: harness.run("cli", config, "create /kept")[0] == 0, "the node serves")
        harness.wait_until(lambda: "/kept" in harness.run("tree", f"--repository={repository}")[1], "the write is archived")
        self.assertIn("still serves", harness.run("restore", config, "--yes")[2])
        node.terminate()
        node.wait()
        shutil.rmtree(folder / "data")
        start()
        wait_for_finding(config, "no-quorum", "the backup repository has backups")
        code, _, err = harness.run("restore", config, "--yes")
        self.assertEqual(code, 0, err)
        self.assertIn("kept", harness.run("cli", config, "ls /")[1])


class ManualBackups(CarelessTest):
    def test_the_backup_of_a_member_that_does_not_serve_is_written_but_fails(self):
        e = self.begin(2)
        self.create(1, "/kept")
        repository = f"--repository={harness.new_repository(self.scratch())}"
        now = "backup", "now", f"--data={e.data(1)}", repository
        self.assertEqual(harness.run(*now)[::2], (0, ""))
        # Another container has the node's files, but does not see its process.
        container = "unshare", "--map-root-user", "--pid", "--fork", "--mount-proc", harness.EXECUTABLE
        elsewhere = subprocess.run([*container, *now], capture_output=True, text=True)
        self.assertEqual(elsewhere.returncode, 1)
        self.assertRegex(elsewhere.stderr, "cannot read the node's status .* --accept-data-loss")
        for node in 2, 1:
            e.stop(node)
            if node == 2:
                wait_for_finding(self.file(1), "no-quorum")
            code, out, err = harness.run(*now)
            self.assertEqual(code, 1)
            self.assertIn("bytes", out)
            self.assertRegex(err, "other members may have writes after .* --accept-data-loss")
        e.tool(*now, "--accept-data-loss")


class Clones(CarelessTest):
    def test_a_clone_at_other_addresses_succeeds_a_stopped_original_only_on_request(self):
        e = self.begin_with_backups(2)
        lease = self.repository / "lease.json"
        e.wait_for(lease.exists, "production has the lease")
        e.stop(1, 2)
        for node in 1, 2:
            shutil.copytree(e.data(node), e.path(node, "copy"))
            e.configure(node, {"data-dir": '"copy"'})
            e.list_in_file(node, {1: e.peer_port(4), 2: e.peer_port(5)})
        e.start(1, 2)
        self.create(1, "/staging")
        wait_for_finding(self.file(1), "backup-forked", "timeline original")
        self.assertIn("several current timelines", harness.run("tree", f"--repository={self.repository}")[2])
        e.tool("backup", "retire", "original", self.file(1))
        self.archive(1, "/moved")

    def test_a_clone_that_a_recovery_has_shrunk_does_not_succeed_its_original(self):
        e = self.begin_with_backups(2)
        e.wait_for((self.repository / "lease.json").exists, "production has the lease")
        e.stop(1, 2)
        shutil.copytree(e.data(1), e.path(1, "copy"))
        e.configure(1, {"data-dir": '"copy"'})
        e.list_in_file(1, {1: e.peer_port(4), 2: e.peer_port(5)})
        e.start(1)
        wait_for_finding(self.file(1), "no-quorum")
        e.tool("recover", self.file(1), "--yes", "--ignore-lease")
        self.create(1, "/staging")
        wait_for_finding(self.file(1), "backup-forked", "timeline original")


class Restores(CarelessTest):
    def test_the_nodes_keep_their_data_if_a_follower_dies_while_the_new_tree_is_written(self):
        self.check_restore_is_abandoned(restarts=False)

    def test_the_nodes_keep_their_data_if_a_follower_restarts_while_the_new_tree_is_written(self):
        self.check_restore_is_abandoned(restarts=True)

    def test_a_restore_finishes_if_a_follower_dies_before_it_has_set_its_data_aside(self):
        self.check_restore_goes_on_without_node_3(once_set_aside_on=1)

    def test_a_restore_finishes_if_a_follower_dies_after_it_has_set_its_data_aside(self):
        self.check_restore_goes_on_without_node_3(once_set_aside_on=3)

    def check_restore_goes_on_without_node_3(self, once_set_aside_on):
        e = self.begin_with_backups()
        command = self.enterContext(subprocess.Popen([harness.EXECUTABLE, "restore", self.file(1), "--replace", "--yes"], text=True,
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.PIPE))
        self.addCleanup(command.kill)
        e.wait_for(lambda: self.set_aside(once_set_aside_on), "the data is set aside")
        e.kill(3)
        complaints = command.communicate(timeout=3 * harness.PATIENCE_S)[1]
        self.assertEqual(command.returncode, 0, complaints)
        self.create(2, "/later")
        if not self.set_aside(3):
            e.wipe(3)
        e.start(3)
        self.check_one_tree((1, 2, 3), "/archived", "/later")
        e.wait_for(lambda: "observer" not in e.member("list"), "node 3 votes again")

    def check_restore_is_abandoned(self, restarts):
        e = self.begin_with_backups()
        signals = self.scratch()
        # The plan reads the base backup first. The second download is that for the new data.
        get = (f"case %f in *.backup) mkdir {signals}/planned || {{ touch {signals}/writes; while test -e {signals}/writes; do sleep 0.1; done; }};; "
               f"esac; cp {self.repository}/%f %p")
        command = self.enterContext(subprocess.Popen(
            [harness.EXECUTABLE, "restore", self.file(1), "--replace", "--yes", f"--get={get}", f"--list=ls {self.repository}", "--put=false",
             "--remove=false"], text=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE))
        self.addCleanup(command.kill)
        e.wait_for((signals / "writes").exists, "the command writes the new tree")
        e.kill(3)
        if restarts:
            e.start(3)
            e.wait_for_service(2, 3)
        (signals / "writes").unlink()
        self.assertIn("node 3 stopped or restarted", command.communicate(timeout=harness.PATIENCE_S)[1])
        self.assertEqual((command.returncode, self.set_aside(1), self.set_aside(2)), (1, [], []))
        self.check_one_tree((1, 2), "/archived")

    def test_a_tree_that_exceeds_the_memory_of_a_node_is_not_restored(self):
        e = self.begin_with_backups(2)
        client = self.client(1)
        for number in range(70):
            client.create(f"/{number}", bytes(1_000_000))
        harness.close_client(client)
        e.tool("backup", "now", self.file(1))
        self.lose(1, 2)
        e.configure(2, {"memory": '"64MiB"'})
        e.start(1, 2)
        self.assert_restore_fails("but node 2 has 64 MiB", self.file(1))
        self.assertEqual(self.set_aside(1) + self.set_aside(2), [])


if __name__ == "__main__":
    harness.main()
