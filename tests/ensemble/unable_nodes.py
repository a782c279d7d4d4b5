"""`restore` and `recover` on a secured ensemble in which some node could not take new data.

Each node has a small volume of its own. The nodes run as another user than the commands, as they do beside `sudo`."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import unittest

from kazoo.client import KazooClient

import harness
from secured import SecuredEnsemble
from small_disk import small_volume
from status_reads import wait_for_finding

NOBODY = 65534
MIB = 1 << 20
NODES = (1, 2, 3)


class ServiceEnsemble(SecuredEnsemble):
    def spawn(self, node, log, executable=None, environment=None):
        return subprocess.Popen([self.directory + "/bin/troupe", "node", "--config-file=" + self.path(node, "node.conf")], cwd=self.directory,
                                stdin=subprocess.DEVNULL, stdout=log, stderr=log, user=NOBODY, group=NOBODY, extra_groups=[])


class UnableNodes(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("only root can mount volumes, and run nodes as another user")
        self.volumes = {node: pathlib.Path(small_volume(type(self), 200)) for node in NODES}
        e = self.ensemble = ServiceEnsemble(3, {"ballast": "false", "min-free-space": '"64MiB"'})
        self.addCleanup(e.close)
        self.enterContext(e.server_log().shown_on_failure())
        e.down()
        harness.copy_executable(e.directory)
        self.repository = pathlib.Path(e.directory, "backups")
        harness.new_repository(self.repository)
        for node in NODES:
            e.configure(node, {"data-dir": f'"{self.volumes[node]}/data"', "backup": f'{{to = "{self.repository}", archive-every = 200ms}}'})
            e.configure(node, {"bootstrap-acls": None})  # The tests create znodes below the root.
            e.mark_new(node)
        subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", e.directory, *self.volumes.values()], check=True)
        for node in NODES:
            e.restart(node)
        e.wait_for_all()
        self.archive("/kept")

    def file(self, node):
        return "--config-file=" + self.ensemble.path(node, "node.conf")

    @contextlib.contextmanager
    def client(self, node):
        client = KazooClient(self.ensemble.host(node), timeout=30, **self.ensemble.kazoo_options())
        try:
            client.start(harness.PATIENCE_S)
            yield client
        finally:
            harness.close_client(client)

    def create(self, node, path):
        with self.client(node) as client:
            client.create(path)

    def archive(self, path):
        self.create(1, path)
        self.ensemble.wait_for(lambda: path in harness.run("tree", f"--repository={self.repository}")[1], path + " is archived")

    def fill(self, node, leaving_bytes=0):
        with open(self.volumes[node] / "filler", "ab") as filler:
            os.posix_fallocate(filler.fileno(), filler.tell(), shutil.disk_usage(self.volumes[node]).free - leaving_bytes)

    def empty(self, node):
        (self.volumes[node] / "filler").unlink()

    def nodes_with_data_set_aside(self):
        return [node for node in NODES if list(self.volumes[node].glob("data/before-*"))]

    def restore(self, node):
        return self.ensemble.tool("restore", self.file(node), "--replace", "--yes")

    def assert_refused(self, command, node, *parts):
        code, out, err = harness.run(command, self.file(node), "--yes", *(["--replace"] if command == "restore" else []))
        self.assertEqual(code, 1, out + err)
        for part in ("Nothing was changed", *parts):
            self.assertIn(part, err)
        self.assertEqual(self.nodes_with_data_set_aside(), [])

    def test_what_an_interrupted_command_of_root_has_left_does_not_keep_a_node_from_following(self):
        staged = self.volumes[1] / "data" / "staged"
        (staged / "unfinished" / "state").mkdir(0o700, parents=True)
        (staged / "unfinished" / "state" / "data.mdb").touch()
        os.chown(staged, NOBODY, NOBODY)
        self.assertNotIn("Left out", self.restore(2))
        self.assertEqual(self.nodes_with_data_set_aside(), [1, 2, 3])
        self.ensemble.wait_for_all()
        self.archive("/kept/child")
        self.assertEqual(len(list(staged.parent.glob("staged*"))), 1)
        self.restore(1)
        self.assertEqual(list(staged.parent.glob("staged*")), [])

    def test_full_disks_are_named_and_a_minority_of_them_is_left_out(self):
        e = self.ensemble
        self.fill(2, leaving_bytes=MIB)
        self.fill(3, leaving_bytes=MIB)
        wait_for_finding(self.file(1), "no-quorum", "the disk is full on nodes 2")
        self.assert_refused("recover", 1, "the disk is full on nodes 2, 3")
        self.assert_refused("restore", 1, "node 2 cannot take new data: its disk is full", "node 3 cannot", "needs a majority")
        self.empty(2)
        e.wait_for_all((1, 2))
        self.assertIn("Left out: node 3 cannot take new data: its disk is full", self.restore(1))
        self.assertEqual(self.nodes_with_data_set_aside(), [1, 2])
        self.create(2, "/kept/child")

        # The steps that the plan has printed.
        self.empty(3)
        (self.volumes[3] / "data" / "resync").touch()
        if e.runs(3):
            e.kill(3)
        e.restart(3)
        e.wait_for(lambda: e.mode(3) in ("follower", "leader"), "node 3 votes again")
        self.create(3, "/kept/child/grandchild")

    def test_a_node_that_would_not_start_again_or_has_no_room_for_the_tree_is_left_out(self):
        e = self.ensemble
        with self.client(1) as client:
            for _ in range(16):
                client.create("/large-", os.urandom(500_000), sequence=True)
        self.archive("/last")
        e.configure(2, {"sasl-users": '"missing.jaas"'})
        self.fill(3, leaving_bytes=20 * MIB)
        self.assert_refused("restore", 1, "node 2 cannot take new data: it would not start again", "missing.jaas", "node 3 cannot")
        self.empty(3)
        self.assert_refused("restore", 2, "on the machine of another node")
        self.create(2, "/still-serving")
        self.assertIn("Left out: node 2", self.restore(1))
        self.assertEqual(self.nodes_with_data_set_aside(), [1, 3])
        self.create(3, "/last/child")
        harness.wait_until(lambda: e.mode(2) not in ("follower", "leader"), "node 2 no longer serves the old tree")

    def test_nodes_below_min_free_space_follow_if_the_new_data_fits(self):
        for node in NODES:
            self.fill(node, leaving_bytes=17 * MIB)
        self.assertNotIn("Left out", self.restore(1))
        self.ensemble.wait_for_all()
        for node in NODES:
            with self.client(node) as client:
                self.assertTrue(client.exists("/kept"))

    def test_a_node_whose_peers_would_refuse_it_after_its_restart_is_left_out(self):
        e = self.ensemble
        secret = pathlib.Path(e.path(2, "other-secret"))
        secret.touch(0o600)
        secret.write_text(os.urandom(32).hex())
        os.chown(secret, NOBODY, NOBODY)
        e.configure(2, {"peer-secret": f'"{secret}"'})
        self.assertRegex(self.restore(1), "Left out: node 2 cannot take new data: it could not connect to node . after a restart: .*secret")
        self.assertEqual(self.nodes_with_data_set_aside(), [1, 3])
        self.create(3, "/kept/child")


if __name__ == "__main__":
    harness.main()
