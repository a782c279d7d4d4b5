"""Backups by a policy: three nodes under load, of which one after the other is killed, and a store that is played by commands."""
import datetime
import json
import os
import random
import threading
import unittest

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

import harness


class BackupTest(harness.CommandTest):
    """Three nodes with a key `backup`."""
    backup = ""
    settings = {}

    def setUp(self):
        super().setUp()
        self.store = self.dir / "store"
        harness.new_repository(self.store)
        self.key = self.write("0123456789abcdef" * 4 + "\n", "key")
        policy = self.backup.format(store=self.store, key=self.key, dir=self.dir)
        self.ensemble = harness.Ensemble(3, {"backup": policy, "snapshot-distance": 300, "tick": "200ms", **self.settings})
        self.addCleanup(self.ensemble.close)
        self.addCleanup(harness.run, "down", f"--dir={self.ensemble.directory}")  # so that the nodes end their backup commands
        self.servers = self.ensemble.connect

    def client(self):
        client = KazooClient(self.servers, timeout=10)
        client.start(60)
        self.addCleanup(harness.close_client, client)
        return client

    def output_of(self, *arguments):
        code, out, err = harness.run(*arguments)
        self.assertEqual(code, 0, err)
        return out

    def wait_until(self, what, condition):
        with self.ensemble.server_log().shown_on_failure():
            harness.wait_until(condition, what, deadline_s=90, pause_s=0.1)

    def wait_for_log(self, message):
        self.ensemble.server_log().wait_for(message, deadline_s=90, pause_s=0.1)

    def bases(self, place):
        """Their lines, oldest first. The last proof has one of its own."""
        return [line for line in self.output_of("backup", "list", *place).splitlines() if " of ensemble " in line]

    def kept_up_to(self, place):
        lines = self.bases(place)
        return int(lines[-1].split(" to ")[1].split(",")[0], 16) if lines else 0


def tree_from_log(lines, last):
    """Each path with the transaction and the version of its data, as the transactions up to `last` leave them."""
    tree = {}
    for line in lines:
        change = json.loads(line)
        if int(change["zxid"], 16) > last:
            break
        if change["type"] in ("created", "changed"):
            tree[change["path"]] = (change["zxid"], change["version"])
        elif change["type"] == "deleted":
            del tree[change["path"]]
    return {path: znode for path, znode in tree.items() if not path.startswith("/zookeeper")}


class UnderLoad(BackupTest):
    backup = '{{to = "{store}", key-file = "{key}", every = 3s, archive-every = 200ms, verify-every = 4s, keep = 100}}'

    def write_until(self, stop, seed):
        client, chance, number = self.client(), random.Random(seed), 0
        while not stop.is_set():
            number += 1
            path = f"/{seed}-{chance.randrange(40)}"
            try:
                if client.exists(path) is None:
                    client.create(path, f"{number}".encode())
                elif chance.random() < 0.3:
                    client.delete(path)
                else:
                    client.set(path, f"{number}".encode())
            except KazooException:
                pass  # its node was killed

    def test_they_restore_to_any_transaction_while_nodes_are_killed(self):
        place = (f"--repository={self.store}", f"--key-file={self.key}")
        stop = threading.Event()
        writers = [threading.Thread(target=self.write_until, args=(stop, seed)) for seed in (1, 2)]
        for writer in writers:
            writer.start()
        try:
            for node in (1, 2, 3):
                before = self.kept_up_to(place)
                self.wait_until("more in the store", lambda b=before: self.kept_up_to(place) > b + 300)
                self.ensemble.kill(node)
                self.ensemble.up()
            self.wait_until("another base backup", lambda: len(self.bases(place)) > 1)
        finally:
            stop.set()
            for writer in writers:
                writer.join()
        client = self.client()
        client.create("/last")
        last = client.exists("/last").czxid
        self.wait_until("the last transaction in the store", lambda: self.kept_up_to(place) >= last)
        self.wait_until("a restore test", lambda: "last verified" in self.output_of("backup", "list", *place))
        self.assertIn("is intact", self.output_of("backup", "verify", *place))
        self.ensemble.down()

        history = []
        for node in (1, 2, 3):  # one that was sent a checkpoint has lost the beginning
            lines = self.output_of("log", f"--data={self.ensemble.data(node)}", "--json").splitlines()
            history = max(history, lines, key=len)
        zxids = sorted({int(json.loads(line)["zxid"], 16) for line in history})
        bases = self.bases(place)
        first = int(bases[0].split(" to ")[0].split()[-1], 16)
        reachable = [z for z in zxids if first <= z <= last]
        for zxid in random.Random(7).sample(reachable, 20):
            lines = self.output_of("tree", f"--repository={self.store}", f"--key-file={self.key}", f"--at={zxid:#x}", "--json")
            found = {}
            for line in lines.splitlines():
                znode = json.loads(line)
                if znode["path"] != "/" and not znode["path"].startswith("/zookeeper"):
                    found[znode["path"]] = (znode["mzxid"], znode["version"])
            self.assertEqual(found, tree_from_log(history, zxid), f"{zxid:#x}")


class ByCommands(BackupTest):
    backup = ('{{put = "ls -l /proc/$$/fd >> {dir}/open; cat /proc/$$/stat >> {dir}/stat; test ! -e {dir}/gone && cp %p {store}/%f", '
              'get = "cp {store}/%f %p", list = "ls {store}", remove = "rm -f {store}/%f", every = 1h, archive-every = 200ms}}')

    def test_a_store_that_is_gone_harms_nobody_and_gets_everything_later(self):
        client = self.client()
        client.create("/a", b"1")
        config = f"--config-file={self.ensemble.path(1, 'node.conf')}"
        self.wait_until("the first backup", lambda: self.kept_up_to((config,)) != 0)
        (self.dir / "gone").touch()
        last = client.set("/a", b"2").mzxid
        self.wait_for_log("put of")
        last = client.set("/a", b"3").mzxid
        self.assertLess(self.kept_up_to((config,)), last)
        (self.dir / "gone").unlink()
        self.wait_until("the rest", lambda: self.kept_up_to((config,)) >= last)
        self.ensemble.wait_for_metric(1, "backup_archived_zxid", at_least=last)  # `cp` may still be writing the file that is listed.

        self.assertNotIn("data.mdb", (self.dir / "open").read_text(), "a command has the node's database open")
        policy = int((self.dir / "stat").read_text().split()[40])
        self.assertIn(policy, (os.SCHED_BATCH, os.SCHED_IDLE), "the work on backups takes the processor from the node")
        self.assertIn('changed /a "3"', self.output_of("log", f"--repository={self.ensemble.path(1, 'node.conf')}"))

        into = [f"--into={self.dir}/new/node-{i}/data" for i in (1, 2, 3)]
        self.output_of("restore", config, *into)
        client.stop()
        self.ensemble.down()
        self.addCleanup(harness.run, "down", f"--dir={self.dir}/new")
        code, out, err = harness.run("up", f"--dir={self.dir}/new", "--nodes=3", f"--base-port={harness.free_ports(3)}")
        self.assertEqual(code, 0, err)
        self.servers = out.split()[-1]
        self.assertEqual(self.client().get("/a")[0], b"3")


class HangingStore(BackupTest):
    """From its first file on, so that the process of the backups never comes to the end of any work."""
    backup = ('{{put = "until test -e {dir}/answers; do sleep 0.1; done; cp %p {store}/%f", get = "cp {store}/%f %p", '
              'list = "ls {store}", remove = "rm -f {store}/%f", archive-every = 200ms}}')

    def test_it_is_warned_of_until_it_has_caught_up(self):
        client = self.client()

        def status():
            return self.output_of("status", f"--dir={self.ensemble.directory}")

        def late_under_writes():
            client.set("/", b"more")
            return "backups are late" in status()

        self.wait_until("that status says so", late_under_writes)
        self.wait_for_log("s are not in the repository")
        (self.dir / "answers").touch()
        self.wait_for_log("the repository has caught up")
        self.wait_until("that every node knows it", lambda: "late" not in status())


class BusyNodes(BackupTest):
    """They write far more than they retain while the store takes nothing."""
    backup = ('{{put = "while test -e {dir}/hangs; do touch {dir}/hung; sleep 0.1; done; cp %p {store}/%f", '
              'get = "cp {store}/%f %p", list = "ls {store}", remove = "rm -f {store}/%f", archive-every = 200ms}}')
    settings = {"log-retain": 10, "log-retain-bytes": '"2MiB"'}

    def write_past_the_store(self, client, data):
        """Back with a transaction from the middle."""
        place = (f"--repository={self.store}",)
        (self.dir / "hangs").touch()
        client.set("/", b"the last piece before")
        self.wait_until("a command that hangs", (self.dir / "hung").exists)
        written = [client.set("/", data) for _ in range(2000)]
        (self.dir / "hangs").unlink()
        self.wait_until("all in the store", lambda: self.kept_up_to(place) >= written[-1].mzxid)
        (self.dir / "hung").unlink()
        return written[500]

    def restore_at(self, stat):
        moment = datetime.datetime.fromtimestamp(stat.mtime // 1000, datetime.timezone.utc)
        time_of_it = f"{moment:%Y-%m-%dT%H:%M:%S}.{stat.mtime % 1000:03}Z"
        code, _, err = harness.run("restore", f"--repository={self.store}", f"--to-time={time_of_it}", f"--into={self.dir}/new", "--dry-run")
        self.assertEqual(code, 1 if err else 0, err)
        return err

    def test_the_log_waits_for_the_store_within_its_bytes_and_a_gap_is_told(self):
        client = self.client()
        self.wait_for_log("has passed its restore test")
        middle = self.write_past_the_store(client, b"small")
        self.assertEqual(len(self.bases((f"--repository={self.store}",))), 1)
        self.assertEqual(self.restore_at(middle), "")

        middle = self.write_past_the_store(client, bytes(10_000))
        self.wait_for_log("raise log-retain-bytes")
        self.assertIn("gap in the log archive", self.restore_at(middle))


unittest.main()
