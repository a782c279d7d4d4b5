"""The way back to ZooKeeper: the runbook of docs/from-zookeeper.md as it is written, its faults, and the offline export."""

import json
import re
import select
import shutil
import socket
import struct
import subprocess
import threading
import time

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry
from kazoo.security import make_digest_acl

import clients
import harness
import zoo_servers
from migration_case import ZooKeeperEnsemble
from migration_runbook import RunbookCase, blocks_of
from mirror_nodes import MirrorNodes
from status_reads import wait_for_finding

PAGE = (harness.SOURCE / "docs/from-zookeeper.md").read_text()
SESSION_TIMEOUT_S = 15


class UnlistedClientPorts(ZooKeeperEnsemble):
    """Its server lines have no client ports, so Curator keeps a connect string that also has the nodes."""

    def server_line(self, node, reader=0):
        line = super().server_line(node, reader).partition(";")[0]
        return f"clientPortAddress=127.0.0.1\nclientPort={self.address(node)[1]}\n{line}" if node == reader else line


class LockHolders:
    """Curator, Java and kazoo clients. Each holds a lock, and writes all the time."""

    def __init__(self, case, connect):
        self._java = subprocess.Popen([*zoo_servers.JAVA, "-cp", ":".join([clients.compiled_curator_clients(), *clients.JARS]),
                                       "LockHolders", connect, str(SESSION_TIMEOUT_S * 1000)],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        case.addCleanup(self._java.communicate)
        case.addCleanup(self._java.kill)
        again = {"max_tries": -1, "delay": 0.05, "max_delay": 0.2, "ignore_expire": False}
        self.kazoo = KazooClient(connect, timeout=SESSION_TIMEOUT_S, connection_retry=KazooRetry(**again), command_retry=KazooRetry(**again))
        case.addCleanup(harness.close_client, self.kazoo)
        self.kazoo.start(harness.PATIENCE_S)
        self._lock = self.kazoo.Lock("/kazoo-lock")
        self._lock.acquire()
        self.acknowledged = []
        self._stopped = threading.Event()
        case.addCleanup(self._stopped.set)
        threading.Thread(target=self._write, daemon=True).start()

    def _write(self):
        while not self._stopped.wait(0.05):
            result = self.kazoo.create_async("/written-", sequence=True)
            result.wait()
            if result.successful():
                self.acknowledged.append(result.value)

    def owners(self):
        """The sessions that own the three locks. Each client writes once, and no acknowledged write may be missing."""
        print(file=self._java.stdin, flush=True)
        assert select.select([self._java.stdout], [], [], 3 * harness.PATIENCE_S)[0], "the Java clients cannot write"
        line = self._java.stdout.readline()
        assert re.fullmatch(r"\d+ \d+\n", line), line
        acknowledged = set(self.acknowledged)
        stat = self.kazoo.retry(self.kazoo.set, f"{self._lock.path}/{self._lock.node}", b"")
        missing = acknowledged - {"/" + name for name in self.kazoo.retry(self.kazoo.get_children, "/")}
        assert not missing, missing
        return *line.split(), stat.ephemeralOwner


class WayBack(RunbookCase):
    def findings(self):
        return {one["id"] for one in json.loads(self.troupe.status("--json")[1])["findings"]}

    def cut_over(self):
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.troupe.migrate("cutover", "--zookeeper=" + self.zookeeper.connect)
        self.zookeeper.kill()
        self.troupe.wait_for_all()

    def restart_nodes(self):
        for node in self.troupe.nodes:
            self.troupe.kill(node)
        self.troupe.start()
        self.troupe.wait_for_all()

    def assert_no_session(self):
        for address in self.troupe.addresses:
            with socket.create_connection(address, harness.PATIENCE_S) as connection:
                connection.sendall(struct.pack(">iiqiqi16s", 44, 0, 0, 10_000, 0, 16, b""))
                self.assertEqual(connection.recv(1), b"")

    def follow_rollback(self):
        section = re.search(r"^## Rollback to ZooKeeper\n.*?(?=^##)", PAGE, re.M | re.S)[0]
        for command, expected in blocks_of(section):
            if found := re.fullmatch(r"ssh zk(\d) mv /var/lib/zookeeper/version-2 /var/lib/zookeeper/(\S+)", command):
                data = self.zookeeper.data(int(found[1]))
                (data / "version-2").rename(data / found[2])
                self.zookeeper.reset_configuration(int(found[1]))
            elif found := re.fullmatch(r"rsync -a --chown=zookeeper: (\S+) zk(\d):/var/lib/zookeeper/", command):
                shutil.copytree(self.dir / found[1], self.zookeeper.data(int(found[2])) / "version-2")
            elif found := re.fullmatch(r"ssh zk(\d) 'systemctl unmask zookeeper && systemctl enable --now zookeeper'", command):
                self.zookeeper.start(int(found[1]))
            elif found := re.fullmatch(r"ssh t(\d) systemctl disable --now troupe", command):
                self.troupe.kill(int(found[1]))
            else:
                self.run_troupe(self.localized(command) + " --auth=" + zoo_servers.SUPERUSER,
                                [re.sub(r"\bzk\d\b", "127.0.0.1", self.localized(line)) for line in expected])
                if "--no-wait" in command:
                    time.sleep(2 * SESSION_TIMEOUT_S)  # a slow operator

    def test_clients_keep_their_locks_to_troupe_back_and_to_troupe_again(self):
        self.start_zookeeper("reconfigEnabled=true", servers=UnlistedClientPorts)
        holders = LockHolders(self, f"{self.zookeeper.connect},{self.troupe.connect}")
        owners = holders.owners()
        holders.kazoo.create("/private", acl=[make_digest_acl("ann", "secret", all=True)])
        code, out, _ = harness.run("migrate", "check", "--zookeeper=" + self.zookeeper.connect, "--auth=" + zoo_servers.SUPERUSER)
        if "ZooKeeper 3.8.0" in out:
            self.assertRegex(out, "(?s)Warnings:.*/private.*NOAUTH.*see the warnings")
        self.assertEqual(code, 0)
        self.cut_over()
        self.assertEqual(holders.owners(), owners)

        self.follow_rollback()
        self.assertEqual(holders.owners(), owners)
        self.zookeeper.up()

        # The nodes' machines reboot.
        self.troupe.start()
        self.troupe.wait_for_all()
        self.assert_no_session()
        harness.wait_until(lambda: self.findings() == {"returned-to-zookeeper"}, "the status shows only the return")
        self.assertRegex(self.troupe.attempt("status")[1], "migrate back")
        self.troupe.server_log().assert_lacks("Stop its servers for good")

        for node in self.troupe.nodes:
            self.troupe.kill(node)
            shutil.rmtree(self.troupe.data(node))
        self.cut_over()
        self.assertEqual(holders.owners(), owners)
        self.passed = True

    def start_without_mirror(self):
        """ZooKeeper is one server, which does not run yet."""
        self.zookeeper = ZooKeeperEnsemble(size=1)
        self.addCleanup(lambda: self.zookeeper.close(failed=not self.passed))
        self.troupe = MirrorNodes("")
        self.addCleanup(lambda: self.troupe.close(failed=not self.passed))
        for node in self.troupe.nodes:
            self.troupe.configure(node, {"mirror": None})
            self.troupe.mark_new(node)
        self.troupe.start()
        self.troupe.wait_for_all()
        client = clients.connect(self.troupe.connect)
        self.addCleanup(harness.close_client, client)
        return client

    def start_zookeeper_on(self, export):
        self.zookeeper.kill()
        shutil.rmtree(self.zookeeper.data(1) / "version-2", ignore_errors=True)
        shutil.copytree(self.dir / export / "version-2", self.zookeeper.data(1) / "version-2")
        self.zookeeper.up()

    def test_the_hold_outlasts_the_command_and_the_nodes_until_a_cancel_or_the_right_export(self):
        client = self.start_without_mirror()
        client.create("/lock", ephemeral=True)
        for number in range(3):  # several pages
            client.create(f"/large-{number}", bytes(600_000))
        first = ["--zookeeper=" + self.zookeeper.connect, f"--into={self.dir}/first"]
        self.assert_refused(harness.run("migrate", "back", "--server=" + self.troupe.connect, *first, "--yes"), "only a superuser")
        self.assertRegex(self.troupe.attempt("back", *first)[1], "(?s)The plan.*add --yes")
        self.assertIn("a server listens", self.troupe.attempt("back", "--zookeeper=" + self.troupe.connect, first[1], "--yes")[1])
        self.assertIn("Dry run", self.troupe.migrate("back", *first, "--dry-run"))
        client.create("/before")
        with self.troupe.begin("back", *first, "--yes") as command:
            self.assertTrue(any("Waiting for ZooKeeper" in line for line in command.stdout))
            command.kill()
        self.restart_nodes()
        wait_for_finding("--server=" + self.troupe.connect, "migration-hold")
        self.assert_no_session()
        self.assertTrue(client.retry(client.exists, "/lock"))
        waiting = client.create_async("/after-cancel")
        self.troupe.migrate("back", "--cancel", "--yes")
        waiting.get(timeout=harness.PATIENCE_S)

        self.troupe.migrate("back", first[0], f"--into={self.dir}/second", "--yes", "--no-wait")
        self.start_zookeeper_on("first")
        with self.troupe.begin("back") as command:
            self.assertTrue(any("serves other data than the export" in line for line in command.stdout))
            command.kill()
        self.assertIn("cannot cancel", self.troupe.attempt("back", "--cancel", "--yes")[1])
        self.start_zookeeper_on("second")
        wait_for_finding("--server=" + self.troupe.connect, "returned-to-zookeeper")
        client.set_hosts(self.zookeeper.connect)
        self.assertTrue(client.retry(client.set, "/lock", b"").ephemeralOwner)
        self.assertEqual(sorted(client.get_children("/")), ["after-cancel", "before", "large-0", "large-1", "large-2", "lock", "zookeeper"])
        self.assertNotIn("migrate-back", client.get_children("/zookeeper"))
        self.assertIn("too late", self.troupe.attempt("back", "--cancel", "--yes")[1])
        self.passed = True

    def test_the_offline_export_takes_the_newest_directory_and_warns_without_a_majority(self):
        client = self.start_without_mirror()
        leader = self.troupe.wait_for_leader()
        self.troupe.kill(leader)
        client.retry(client.ensure_path, "/late")
        for node in filter(self.troupe.runs, self.troupe.nodes):
            self.troupe.kill(node)
        alone, other = (f"--data={self.troupe.data(node)}" for node in (leader, leader % 3 + 1))
        self.assertIn("not the data directories of a majority", harness.run("export", alone, f"--zookeeper={self.dir}/alone")[2])
        code, out, err = harness.run("export", alone, other, f"--zookeeper={self.dir}/both")
        self.assertEqual((code, err), (0, ""))
        self.assertIn("systemctl disable troupe", out)
        self.start_zookeeper_on("both")
        client.set_hosts(self.zookeeper.connect)
        self.assertTrue(client.retry(client.exists, "/late"))
        self.passed = True


if __name__ == "__main__":
    harness.main()
