"""The commands that Ansible and Kubernetes repeat without knowing the state: member sync, restore --once, --safe-to-stop --wait."""

import datetime
import pathlib
import re
import shutil
import subprocess
import threading

import harness
from status_reads import wait_for_finding


class Automation(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.nodes = harness.Ensemble(3)
        self.addCleanup(self.nodes.close)

    def config(self, node):
        return "--config-file=" + self.nodes.path(node, "node.conf")

    def begin(self, *arguments):
        command = subprocess.Popen([harness.EXECUTABLE, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(command.kill)
        return command

    def finish(self, command):
        output = command.communicate(timeout=90)[0]
        self.assertEqual(command.returncode, 0, output)
        return output

    def test_member_sync_shrinks_to_one_node_and_takes_the_old_data_directories_back(self):
        nodes = self.nodes
        sync = "member", "sync", self.config(1)
        alone = '--set=members=[{id = 1, address = "127.0.0.1:%d"}]' % (nodes.base_port + 500)
        self.assert_refused(harness.run(*sync, alone.replace("127.0.0.1", "127.0.0.2")), "troupe member address 1")
        self.assertIn("would be removed: nodes 2 and 3", nodes.tool(*sync, alone, "--dry-run"))
        self.assertIn("unchanged", nodes.tool(*sync))
        self.assert_refused(harness.run(*sync, alone), "nodes 2 and 3", "--yes")
        self.assertIn("removed: nodes 2 and 3", nodes.tool(*sync, alone, "--yes"))
        nodes.kill(2)
        nodes.kill(3)
        self.assertIn("unchanged", nodes.tool(*sync, "--remove-only"))
        self.assertEqual(harness.run(*sync, "--wait=0")[0], 1)
        growing = self.begin(*sync)
        self.assertIn("nodes 2 and 3 must be in sync", growing.stdout.readline())
        nodes.restart(2)
        nodes.restart(3)
        self.assertEqual(re.findall(r"(?m)^(\d)  voter", self.finish(growing)), ["1", "2", "3"])

    def test_member_sync_removes_a_voter_that_is_down_without_consent(self):
        nodes = self.nodes
        nodes.kill(3)
        wait_for_finding(self.config(1), "node-down")
        kept = ", ".join(f'{{id = {node}, address = "127.0.0.1:{nodes.base_port + 499 + node}"}}' for node in (1, 2))
        self.assertIn("removed: node 3", nodes.tool("member", "sync", self.config(1), f"--set=members=[{kept}]"))

    def wipe_node_1_and_make_it_the_only_member(self):
        """Leaves all nodes down. Returns the option that names the former members."""
        nodes = self.nodes
        nodes.tool("cli", "-server", nodes.host(1), "create /old")
        members = ['{id = %d, address = "127.0.0.1:%d"}' % (node, nodes.base_port + 499 + node) for node in nodes.nodes]
        nodes.down()
        shutil.rmtree(nodes.data(1))
        with open(nodes.path(1, "node.conf"), "r+") as file:
            kept = [line for line in file if not re.search("{id = [23],", line)]
            file.seek(0)
            file.writelines(kept)
            file.truncate()
        return "--set=members=[%s]" % ", ".join(members)

    def test_member_sync_refuses_servers_of_two_ensembles(self):
        other = harness.Ensemble(1)
        self.addCleanup(other.close)
        other.tool("cli", "-server", other.host(1), "create /new")
        for node in 2, 3:
            self.nodes.tool("cli", "-server", self.nodes.host(node), f"create /old-{node}")
        servers = ",".join([other.host(1), self.nodes.host(2), self.nodes.host(3)])
        self.assert_refused(harness.run("member", "sync", self.config(1), "--server=" + servers, "--wait=0"),
                            "different ensembles", "node 1 reported", "nodes 2 and 3 reported")

    def test_member_check_refuses_only_the_data_of_another_ensemble(self):
        other = harness.Ensemble(1)
        self.addCleanup(other.close)
        other.tool("cli", "-server", other.host(1), "create /new")
        self.nodes.tool("cli", "-server", self.nodes.host(2), "create /old")
        self.nodes.tool("member", "remove", "2", self.config(1))
        check = "member", "check", self.config(2)
        self.assertEqual(harness.run(*check, "--server=" + self.nodes.host(1)), (0, "", ""))
        code, out, _ = harness.run(*check, "--server=" + other.host(1))
        self.assertEqual(code, 1)
        self.assertIn("different ensembles", out)
        self.assertEqual(harness.run(*check, "--server=" + other.host(1), f'--set=data-dir="{self.dir}/empty"'), (0, "", ""))
        other.down()
        self.assertEqual(harness.run(*check, "--server=" + other.host(1))[:2], (1, ""))

    def test_member_sync_fails_if_new_nodes_bring_back_an_older_ensemble(self):
        nodes = self.nodes
        members = self.wipe_node_1_and_make_it_the_only_member()
        nodes.restart(1)
        nodes.wait_for(lambda: nodes.mode(1), "node 1 serves")
        nodes.tool("cli", "-server", nodes.host(1), "create /new")
        growing = self.begin("member", "sync", self.config(1), members, "--server=" + nodes.connect)
        self.assertIn("must be in sync", growing.stdout.readline())
        nodes.restart(2)
        nodes.restart(3)
        self.assertIn("different ensembles", growing.communicate(timeout=90)[0])
        self.assertEqual(growing.returncode, 2)

    def test_a_node_that_restarts_itself_uses_the_loader_of_an_upgraded_bundle(self):
        nodes = self.nodes
        system_loader = re.search(r"/\S*/ld-linux\S*", pathlib.Path("/proc/self/maps").read_text())[0]
        launcher, loader, program = files = [self.dir / folder / "troupe" for folder in ("bin", "lib", "libexec")]
        for file in files:
            file.parent.mkdir()
        shutil.copy(harness.SOURCE / "packaging/bundle/launcher", launcher)
        launcher.chmod(0o755)
        shutil.copy(system_loader, loader)
        shutil.copytree(harness.private_libraries(), loader.parent, dirs_exist_ok=True)
        program.symlink_to(pathlib.Path(harness.EXECUTABLE).resolve())
        self.wipe_node_1_and_make_it_the_only_member()
        with open(nodes.path(1, "log"), "ab") as log:
            node = nodes.spawn(1, log, launcher)
        threading.Thread(target=node.wait, daemon=True).start()
        self.addCleanup(node.kill)
        nodes.wait_for(lambda: nodes.mode(1), "node 1 serves")
        loader.unlink()
        shutil.copy(system_loader, loader)
        nodes.restart(2)
        nodes.restart(3)
        nodes.server_log(1).wait_for("restarting to repair")
        nodes.wait_for_all()
        self.assertTrue(loader.samefile(f"/proc/{node.pid}/exe"))

    def test_a_stop_waits_for_the_voter_that_is_down(self):
        self.nodes.kill(1)
        self.nodes.wait_for_all([2, 3])
        waiting = self.begin("status", self.config(3), "--safe-to-stop=3", "--wait")
        self.assertIn("is not safe", waiting.stdout.readline())
        self.nodes.restart(1)
        self.assertIn("is safe", self.finish(waiting))

    def start_and_kill_blank_node_1(self):
        log = self.nodes.server_log(1).from_now()
        self.nodes.restart(1)
        log.wait_for("listening for peers")
        self.nodes.kill(1)

    def test_restore_once_restores_only_an_empty_ensemble(self):
        nodes = self.nodes
        repository = '--set=backup={to = "%s"}' % harness.new_repository(self.dir)
        restore = "restore", "--once", self.config(1), repository, "--into=" + nodes.data(1)
        nodes.tool("cli", "-server", nodes.host(1), "create /a saved")
        nodes.down()
        nodes.tool("backup", "now", self.config(1), repository, "--accept-data-loss")
        self.assertRegex(nodes.tool(*restore), "(?s)is not from a restore.*already in use")
        for node in nodes.nodes:
            shutil.rmtree(nodes.data(node))
        self.start_and_kill_blank_node_1()
        blank = shutil.copytree(nodes.data(1), nodes.path(1, "blank"), ignore=shutil.ignore_patterns("ballast"))
        nodes.restart(2)
        restoring = self.begin(*restore)
        self.assertIn("waiting", restoring.stdout.readline())
        nodes.restart(3)
        self.assertIn("ready for a node", self.finish(restoring))
        nodes.restart(1)
        nodes.wait_for_all()
        self.assertIn("saved", nodes.tool("cli", "-server", nodes.host(3), "get /a"))
        nodes.kill(1)
        self.assertRegex(nodes.tool(*restore), "^Nothing was restored: .* already in use")
        shutil.rmtree(nodes.data(1))
        self.assertIn("so the ensemble exists", nodes.tool(*restore))
        shutil.move(blank, nodes.data(1))
        self.assertIn("so the ensemble exists", nodes.tool(*restore))
        nodes.restart(1)
        nodes.wait_for_all()
        nodes.kill(1)
        self.assertRegex(nodes.tool(*restore), "^Nothing was restored: .* already in use")

    def test_restore_once_refuses_a_fixed_moment_from_which_the_repository_has_gone_on(self):
        nodes = self.nodes
        repository = '--set=backup={to = "%s"}' % harness.new_repository(self.dir)

        def back_up_and_lose_all_disks():
            nodes.down()
            nodes.tool("backup", "now", self.config(1), repository, "--accept-data-loss")
            for node in nodes.nodes:
                shutil.rmtree(nodes.data(node))
            nodes.restart(2)
            nodes.restart(3)

        nodes.tool("cli", "-server", nodes.host(1), "create /a")
        time = "--to-time=" + datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
        nodes.tool("cli", "-server", nodes.host(1), "create /mistake")
        back_up_and_lose_all_disks()
        restore = "restore", "--once", self.config(1), repository, "--into=" + nodes.data(1)
        zxid = "--to-zxid=" + re.search(r"as of (0x\w+)", nodes.tool(*restore, time))[1]
        nodes.restart(1)
        nodes.wait_for_all()
        nodes.tool("cli", "-server", nodes.host(1), "create /later")
        back_up_and_lose_all_disks()
        for moment in time, zxid:
            code, _, err = harness.run(*restore, moment)
            self.assertEqual(code, 2, err)
            self.assertIn("this moment was restored before", err)
        self.assertIn("ready for a node", nodes.tool(*restore))


if __name__ == "__main__":
    harness.main()
