"""`troupe migrate back --in-place`, on machines that run ZooKeeper or Troupe from the same zoo.cfg."""

import concurrent.futures
import os
import re
import shutil
import stat
import time

import clients
import harness
import zoo_servers
from lock_holders import LockHolders
from migration_case import ZooKeeperEnsemble
from migration_runbook import RunbookCase, blocks_of, pattern_of

PAGE = (harness.SOURCE / "docs/from-zookeeper.md").read_text()
AUTH = "--auth=" + zoo_servers.SUPERUSER
CURATOR_DEFAULT_TIMEOUT_S = 60


class Machines(ZooKeeperEnsemble):
    """Each starts ZooKeeper, unless it is in `with_troupe`."""

    def __init__(self, size):
        super().__init__(size=size)
        self.with_troupe = set()
        for node in self.nodes:
            with open(self.path(node, "zoo.cfg"), "a") as file:
                print(f"dataLogDir={self.path(node, 'datalog')}", file=file)

    def command(self, zoo_cfg):
        if any(zoo_cfg == self.path(node, "zoo.cfg") for node in self.with_troupe):
            return [harness.EXECUTABLE, "node", f"--zoo-cfg={zoo_cfg}", "--set=ballast=false", *self.flags]
        return super().command(zoo_cfg)

    def swap(self, *nodes):
        self.stop(*nodes)
        self.with_troupe ^= set(nodes)
        self.start(*nodes)

    def move_to_troupe(self):
        self.kill()
        options = []
        for node in self.nodes:
            shutil.rmtree(self.data(node) / "troupe", ignore_errors=True)
            if any(self.path(node, "datalog").glob("version-2/log.*")):
                options += [f"--zookeeper={self.data(node)}", f"--zookeeper-log={self.path(node, 'datalog')}"]
        code, _, err = harness.run("import", *options, f"--into={self.data(1)}/troupe")
        assert code == 0, err
        self.with_troupe = set(self.nodes)
        self.up()

    def zookeeper_files(self, node):
        return {file: file.read_bytes() for file in self.path(node).glob("*/version-2*/*")}


class OlderMachines(Machines, zoo_servers.DebianZooKeeper):
    pass


class InPlace(RunbookCase):
    def start_machines(self, size, kind=Machines):
        self.machines = kind(size)
        self.addCleanup(lambda: self.machines.close(failed=not self.passed))
        self.machines.up()
        return self.machines

    def connect(self, hosts):
        client = clients.connect(hosts)
        self.addCleanup(harness.close_client, client)
        return client

    def back(self, node, *options, code=0):
        found, out, err = harness.run("migrate", "back", f"--zoo-cfg={self.machines.path(node, 'zoo.cfg')}", AUTH, "--yes", *options)
        self.assertEqual(found, code, out + err)
        return out + err

    def export(self, node):
        """Runs the manual's command, and returns the zxid of the export."""
        (command, expected), = blocks_of(re.search(r"^### In place\n.*?(?=^##)", PAGE, re.M | re.S)[0])
        command = self.with_paths_of(node, command).replace("super:PASSWORD", zoo_servers.SUPERUSER)
        code, out, err = harness.run(*command.split()[1:])
        self.assertEqual(code, 0, out + err)
        self.assertRegex(out, pattern_of([self.with_paths_of(node, line) for line in expected] + ["..."]))
        return int(re.search(r"The export (0x\w+)", out)[1], 16)

    def with_paths_of(self, node, text):
        return text.replace("/etc/zookeeper/conf", str(self.machines.path(node))).replace("/var/lib/zookeeper", str(self.machines.data(node)))

    def test_clients_keep_their_locks_through_a_careless_rollback_and_an_orderly_one(self):
        machines = self.start_machines(3)
        holders = LockHolders(self, machines.connect, CURATOR_DEFAULT_TIMEOUT_S)
        owners = holders.owners()
        machines.move_to_troupe()
        self.assertEqual(holders.owners(), owners)

        # All machines export at once. A cancel halfway through the swap is refused.
        old_files = machines.zookeeper_files(1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first, = set(pool.map(self.export, machines.nodes))
        machines.wait_for_metric(1, "migration_hold", equal=1)
        machines.stop(3)
        self.assertIn("several nodes seem", self.back(1, "--cancel", f"--server={machines.host(1)},{machines.host(1)}", code=2))
        self.assertIn("may have replaced a node", self.back(1, "--cancel", code=2))
        self.back(1, "--cancel", "--assume-stopped=" + machines.host(3))
        self.assertEqual(machines.zookeeper_files(1), old_files)
        holders.kazoo.retry(holders.kazoo.ensure_path, "/after-cancel")

        # Machine 3 misses the second hold, and joins ZooKeeper's election with the first export.
        second = self.export(1)
        self.assertTrue(first < second < 2 ** 53)
        machines.kill(1)
        machines.up(1)
        self.assertEqual(self.export(1), second)
        machines.swap(3, 1)
        machines.wait_for_all([1, 3])
        self.assertEqual(holders.owners(), owners)
        self.assertTrue(holders.kazoo.exists("/after-cancel"))

        # The forgotten node serves nobody, and can only follow.
        self.assertEqual(machines.mode(2), "")
        self.assertIn("too late", self.back(2, "--cancel", code=2))
        self.assertIn("replace this node too", self.back(2, "--in-place", code=2))
        machines.move_to_troupe()
        self.assertEqual(holders.owners(), owners)

        # Machine 3 keeps ZooKeeper's old data this time.
        self.assertEqual(self.export(1), self.export(2))
        began = time.monotonic()
        machines.swap(*machines.nodes)
        machines.wait_for_leader()
        print(f"{time.monotonic() - began:.1f} s without a server", flush=True)
        machines.up()
        self.assertEqual(holders.owners(), owners)
        written = {path[1:] for path in list(holders.acknowledged)}
        reader = self.connect(machines.host(3))
        reader.sync("/")
        self.assertLessEqual(written, set(reader.get_children("/")))
        self.passed = True

    def test_one_machine_with_wrong_directories_an_interrupted_run_and_a_node_that_starts_again(self):
        machines = self.start_machines(1, OlderMachines)
        data, log = machines.data(1), machines.path(1, "datalog")
        client = self.connect(machines.connect)
        machines.move_to_troupe()

        self.assertIn("name the dataDir first", self.back(1, "--in-place", f'--set=zookeeper-dirs=["{log}", "{data}"]', code=1))
        self.assertIn("directories are unknown", self.back(1, "--in-place", "--set=zookeeper-dirs=[]", code=2))
        (data / "version-2").rename(data / "elsewhere")
        self.assertIn("may look for its data elsewhere", self.back(1, "--in-place", code=2))
        converted = self.write(harness.run("node", f"--zoo-cfg={machines.path(1, 'zoo.cfg')}", "--print-config")[1])
        self.assert_refused(harness.run("migrate", "back", "--in-place", f"--config-file={converted}", AUTH, "--yes"), "data elsewhere")
        (data / "elsewhere").rename(data / "version-2")
        self.assertIn("-Djute.maxbuffer=4000000", self.back(1, "--in-place", "--dry-run", "-Djute.maxbuffer=4000000"))
        client.retry(client.create, "/lock", ephemeral=True)

        owner = 12345 if os.geteuid() == 0 else os.geteuid()
        os.chown(data / "version-2", owner, -1)
        (data / "version-2").chmod(0o770)
        zxid = self.export(1)
        # This is what a command leaves that is killed before its last rename.
        (data / "troupe-export.new").mkdir()
        (data / "version-2").rename(data / "troupe-export.new/version-2")
        self.assertEqual(self.export(1), zxid)
        (log / "version-2/log.1").touch()
        self.assertIn("old transaction log", self.back(1, "--in-place", code=2))
        (log / "version-2/log.1").unlink()
        found = (data / f"version-2/snapshot.{zxid:x}").stat()
        self.assertEqual((found.st_uid, stat.S_IMODE(found.st_mode)), (owner, 0o660))
        self.assertEqual({file.parent.name for file in log.glob("*/log.*")}, {f"version-2.before-{zxid:x}"})

        # A standalone ZooKeeper leaves a connection hanging that arrives before it has loaded its data.
        client.set_hosts("%s:%d" % machines.address(1, zoo_servers.ELECTION))
        machines.swap(1)
        machines.up()
        client.set_hosts(machines.connect)
        self.assertTrue(client.retry(client.set, "/lock", b"").ephemeralOwner)
        client.stop()
        later = self.dir / "version-2"
        later.mkdir()
        (later / "troupe-export").write_text(f"1 {2 * zxid}")
        self.assertIn("is below the export", self.back(1, f'--set=zookeeper-dirs=["{self.dir}"]', code=2))
        machines.swap(1)
        machines.server_log(1).wait_for("ZooKeeper has run since")

        # A node that does not know ZooKeeper's directories starts, but keeps its hold.
        machines.stop()
        machines.flags = ["--set=zookeeper-dirs=[]"]
        machines.up()
        for option in "--in-place", "--cancel":
            self.assertIn("that the nodes lack", self.back(1, option, code=2))
        self.passed = True


if __name__ == "__main__":
    harness.main()
