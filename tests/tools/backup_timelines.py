"""Every writer of a repository has its own timeline, and no restore chooses between two of them."""

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile

import harness
from backup_failures import ScheduledBackups
from status_reads import wait_for_finding, wait_for_status


class Timelines(ScheduledBackups):
    def setUp(self):
        super().setUp()
        self.ensemble = self.empty_standalone_node()
        self.boot(self.ensemble)
        self.place = f"--repository={self.repository}"
        self.shared = self.write_to(self.ensemble, "/shared")

    def empty_standalone_node(self):
        """All have the same name and no peer address, as the clones of a machine do."""
        node = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(node.close)
        node.down()
        shutil.rmtree(node.data(1))
        backup = f'{{to = "{self.repository}", archive-every = 200ms}}'
        node.configure(1, {"backup": backup, "ensemble": '"production"', "peer-secret": None})
        file = pathlib.Path(node.path(1, "node.conf"))
        file.write_text(re.sub(r"(?s)members = \[.*?\]\n", "", file.read_text()))
        return node

    @staticmethod
    def boot(*nodes):
        for node in nodes:
            node.restart(1)
        for node in nodes:
            node.wait_for(lambda one=node: one.mode(1), "the node serves")

    @staticmethod
    def file_of(ensemble):
        return "--config-file=" + ensemble.path(1, "node.conf")

    def write_to(self, ensemble, path):
        """Returns when the ensemble has archived the new znode."""
        self.ensemble, own = ensemble, self.ensemble
        client = self.client()
        stat = client.create(path, include_data=True)[1]
        harness.close_client(client)
        self.wait_for_metric("backup_archived_zxid", at_least=stat.czxid)
        self.ensemble = own
        return stat

    def reboot(self):
        """A node takes a data directory in another place for one of another boot."""
        self.ensemble.down()
        os.rename(self.ensemble.data(1), self.ensemble.path(1, "rebooted"))
        self.ensemble.configure(1, {"data-dir": '"rebooted"'})

    def restored(self, *options):
        into = tempfile.mkdtemp(dir=self.dir)
        self.ensemble.tool("restore", self.place, f"--into={into}", *options)
        return set(re.findall(r"(?m)^/(?!zookeeper)\w+", self.ensemble.tool("tree", f"--data={into}")))

    def assert_restore_is_refused(self):
        code, _, err = harness.run("restore", self.place, f"--into={self.dir}/refused")
        self.assertNotEqual(code, 0)
        self.assertIn("several current timelines", err)

    def retire_command(self, ensemble):
        """Its third word is the other timeline."""
        remedy = wait_for_finding(self.file_of(ensemble), "backup-forked")["remedies"][-1]
        return shlex.split(remedy["command"])[1:]

    def wait_until_healthy(self):
        wait_for_status(self.file_of(self.ensemble), lambda now: now["state"] == "healthy", "no finding is left")
        self.wait_for_metric("backup_healthy", equal=1)

    def test_a_machine_and_its_clone_that_boot_together_can_both_be_restored(self):
        clone = self.empty_standalone_node()
        self.ensemble.down()
        shutil.copytree(self.ensemble.data(1), clone.data(1))
        self.reboot()
        self.boot(clone, self.ensemble)
        self.write_to(clone, "/cloned")
        self.write_to(self.ensemble, "/real")
        retire_clone, retire_original = self.retire_command(self.ensemble), self.retire_command(clone)
        self.assertEqual(self.ensemble.fresh_metrics(1)["backup_healthy"], 0)
        clone.down()
        self.assert_restore_is_refused()
        self.assertEqual(self.restored("--timeline=" + retire_clone[2]), {"/shared", "/cloned"})
        self.assertEqual(self.restored("--timeline=" + retire_original[2]), {"/shared", "/real"})

        self.ensemble.tool(*retire_clone)
        self.wait_until_healthy()
        self.assertEqual(self.restored(), {"/shared", "/real"})

    def test_a_node_with_a_new_host_name_goes_on_after_a_reboot_and_keeps_its_past(self):
        container = ["unshare", "--map-root-user", "--uts"]
        if subprocess.run([*container, "true"], check=False).returncode != 0:
            self.skipTest("this machine has no user namespaces")
        client = self.client()
        client.create("/deleted", b"value")
        client.delete("/deleted")
        harness.close_client(client)
        self.reboot()
        executable = harness.EXECUTABLE
        rename = 'hostname recreated && exec "$0" "$@"'
        wrapper = self.write(f'#!/bin/sh\nexec {shlex.join([*container, "sh", "-c", rename, executable])} "$@"\n', "troupe")
        wrapper.chmod(0o755)
        self.addCleanup(setattr, harness, "EXECUTABLE", executable)
        harness.EXECUTABLE = str(wrapper)
        self.boot(self.ensemble)
        harness.EXECUTABLE = executable
        self.write_to(self.ensemble, "/later")
        self.wait_until_healthy()

        self.assertNotIn("gap", self.ensemble.tool("backup", "list", self.place))
        self.assertEqual(self.restored(), {"/shared", "/later"})
        self.assertEqual(self.restored(f"--to-time={self.shared.ctime}"), {"/shared"})
        self.ensemble.tool("undelete", "/deleted", self.file_of(self.ensemble))
        self.assertEqual(self.client().get("/deleted")[0], b"value")

    def test_a_drill_without_its_option_does_not_displace_an_idle_original(self):
        drill = self.empty_standalone_node()
        drill.tool("restore", self.place, f"--into={drill.data(1)}")
        self.boot(drill)
        self.write_to(drill, "/drill")
        self.assert_restore_is_refused()
        self.assertEqual(self.restored("--timeline=original"), {"/shared"})

        self.ensemble.down()
        drill.tool(*self.retire_command(drill))
        self.assertEqual(self.restored(), {"/shared", "/drill"})


if __name__ == "__main__":
    harness.main()
