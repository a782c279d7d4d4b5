"""Runs docs/disaster.md, and the commands that `troupe status` prints, as they are written, on machines with systemd."""
import json
import os
import re

from kazoo.client import KazooClient

import artifacts
import harness
import zoo_servers
from runbook import Runbook
from systemd_machines import MachinesTest

CONFIG = "--zoo-cfg=/etc/troupe/zoo.cfg"
DATA = "/var/lib/troupe/troupe"
OPTIONS = f"""TROUPE_OPTIONS="{CONFIG} --set=ballast=false '--set=backup={{to = \\"/backups\\", archive-every = 100ms}}'"\n"""
# The transaction log has its own disk.
INSTALL = f"""
mkdir -p {DATA}/log
mount -t tmpfs -o mode=755 none {DATA}/log
chown -R troupe: /var/lib/troupe
mkdir -m 700 {DATA}/log/lost+found
chown root:troupe /backups
chmod 2770 /backups
troupe backup init --repository=/backups
"""


class Service(MachinesTest):
    def start(self, size):
        """Sets the nodes up as docs/zoo-cfg.md does for the service."""
        machines = self.boot(*(f"zoo{node}" for node in range(1, size + 1)))
        machines.install_troupe()
        servers = "".join(f"server.{node}={machines.ip(node)}:2888:3888;{machines.ip(node)}:2181\n" for node in machines.nodes)
        for node in machines.nodes:
            machines.write(node, "/etc/troupe/zoo.cfg", f"dataDir=/var/lib/troupe\n{zoo_servers.COMMON_LINES}{servers}")
            machines.write(node, "/var/lib/troupe/myid", f"{node}\n")
            machines.write(node, "/etc/default/troupe", OPTIONS)
            self.sh(node, INSTALL)
        self.up()
        self.write(b"good")

    def sh(self, node, script, answer="y", succeeds=True):
        return self.machines.sh(node, script, answer, succeeds)

    def systemctl(self, verb, *nodes):
        for node in nodes or self.machines.nodes:
            self.sh(node, f"systemctl {verb} troupe")

    def up(self):
        self.systemctl("start")
        self.machines.wait_for_all()
        for node in self.machines.nodes:
            self.machines.metrics(node).wait_until(lambda now: now and now["ensemble_level"] == now["known_level"], "the feature level has risen")

    def kill(self, node):
        """The stop keeps systemd from starting the node again."""
        self.sh(node, "systemctl kill --signal=KILL troupe && systemctl stop troupe")

    def lose_disks(self, *nodes):
        self.systemctl("stop", *nodes)
        for node in nodes or self.machines.nodes:
            self.sh(node, f"find {DATA} -mindepth 1 ! -path {DATA}/log ! -name lost+found -delete")

    def connect(self, node=1):
        client = KazooClient(self.machines.host(node))
        client.start(60)
        self.addCleanup(harness.close_client, client)
        return client

    def write(self, value, archived=True):
        client = self.connect()
        client.ensure_path("/app/config")
        stat = client.set("/app/config", value)
        harness.close_client(client)
        if archived:
            self.machines.wait_for_metric(1, "backup_archived_zxid", at_least=stat.mzxid)
        return stat

    def assert_serves(self, value, *nodes):
        for node in nodes or self.machines.nodes:
            client = self.connect(node)
            client.sync("/")
            self.assertEqual(client.get("/app/config")[0], value)
            harness.close_client(client)
            self.assertEqual(self.sh(node, f"find {DATA} -ignore_readdir_race ! -user troupe ! -name lost+found"), "")

    def block(self, heading, ours=None):
        ours = {"--config-file=/etc/troupe/node.conf": CONFIG, "DATA-DIR": DATA, **(ours or {})}
        return Runbook("disaster.md", heading, None, ours).block("sh")

    def remedy(self, finding, word, node=1):
        def printed():
            status = json.loads(self.sh(node, "sudo troupe status --json 2> /dev/null || true"))
            return [remedy["command"] for one in status["findings"] if one["id"] == finding
                    for remedy in one["remedies"] if word in (remedy["command"] or "")]
        return "sudo " + self.machines.wait_for(printed, f"{finding} advises {word}")[0]

    def test_single_nodes_are_repaired(self):
        self.start(3)
        self.kill(2)
        self.sh(2, f"truncate -s 100 {DATA}/state/data.mdb")
        self.sh(2, self.remedy("node-down", "systemctl start"))
        self.machines.wait_for_all()
        self.sh(2, f"test -s {DATA}/damaged/log/data.mdb")
        self.sh(3, self.block("A node is down"))
        self.machines.wait_for_all()
        self.assertIn("good", self.sh(3, f"troupe log --data={DATA}/damaged"))
        self.kill(3)
        self.sh(3, self.block("A disk is full"))
        self.assert_serves(b"good")

    def test_a_lost_quorum_is_recovered(self):
        self.start(3)
        self.lose_disks(2, 3)
        command = self.remedy("no-quorum", "troupe recover")
        self.assertIn(command, self.block("No quorum"))
        self.sh(1, command)
        self.assert_serves(b"good", 1)
        self.systemctl("start")
        self.assert_serves(b"good")

    def test_all_disks_are_lost_and_then_the_ensemble_goes_back_in_time(self):
        self.start(3)
        self.lose_disks()
        self.systemctl("start")
        self.sh(1, self.remedy("no-quorum", "troupe restore"))
        self.assertTrue(all(map(self.machines.mode, self.machines.nodes)))
        self.assert_serves(b"good")

        wanted = self.write(b"wanted")
        self.write(b"bad")
        commands = self.block("Restore the ensemble", {"10 minutes ago": wanted.mtime})
        self.assertIn("--replace", self.sh(2, commands.replace(" --replace", ""), succeeds=False))
        self.assertIn("--yes", self.sh(2, commands, answer=None, succeeds=False))
        self.assertIn("Lost: ", self.sh(2, commands, answer="n", succeeds=False))
        self.assert_serves(b"bad")
        # A clone whose file still lists the other nodes.
        clone = ("sed 's|^dataDir=.*|dataDir=/var/lib/clone|; /^server.2/s|192.0.2.2|127.0.0.2|g' /etc/troupe/zoo.cfg > ~/clone.cfg; "
                 "mkdir /var/lib/clone; echo 2 > /var/lib/clone/myid; "
                 "troupe restore --zoo-cfg=$HOME/clone.cfg --repository=/backups --replace")
        self.assertIn("Nothing was changed", self.sh(2, clone, succeeds=False))
        self.sh(2, commands)
        self.assert_serves(b"wanted")
        self.assertIn('"bad"', self.sh(3, f"troupe tree --data=$(ls -d {DATA}/before-* | tail -1)"))
        self.write(b"archived again")

    def test_voters_that_miss_a_restore_join_later(self):
        self.start(3)
        # Each start assigns the backups anew, so the old ensemble has a later assignment than the restored one will have.
        for value in b"second start", b"third start":
            self.systemctl("stop")
            self.up()
            self.write(value)
        self.systemctl("stop")
        self.lose_disks(1)
        self.sh(1, f"install -o troupe /dev/null {DATA}/resync")
        self.systemctl("start", 2)
        self.machines.wait_for(lambda: "node 2 is unreachable" not in self.sh(1, f"troupe restore {CONFIG} --dry-run"), "node 2 answers")
        self.assertIn("node 3 is unreachable", self.sh(1, f"sudo troupe restore {CONFIG}"))
        self.systemctl("start")
        self.write(b"restored")
        earlier = {node: self.machines.journal(node) for node in self.machines.nodes}
        self.sh(3, self.remedy("node-fenced", "resync", 3))
        self.assert_serves(b"restored")
        self.machines.wait_for(lambda: sorted(map(self.machines.mode, self.machines.nodes), key=str) == ["follower", "follower", "leader"], "all vote")
        self.write(b"archived again")
        self.systemctl("stop")
        for node in self.machines.nodes:
            log = self.machines.journal(node).removeprefix(earlier[node])
            self.assertIn("SIGTERM: stopping", log)

    def test_writes_that_an_outage_kept_from_the_repository_are_restored(self):
        self.start(1)
        os.chmod(self.machines.backups, 0o700)
        first, second, _ = (self.write(value, archived=False) for value in (b"first", b"second", b"bad"))
        self.sh(1, f"troupe restore {CONFIG} --replace --to-time={first.mtime}")
        self.assert_serves(b"first")
        os.chmod(self.machines.backups, 0o2770)
        self.write(b"on the new timeline")
        self.systemctl("stop")
        self.assertIn("/before-", self.sh(1, f"troupe restore {CONFIG} --into={DATA} --replace --to-zxid={second.mzxid:#x}"))
        self.systemctl("start")
        self.assert_serves(b"second")

    def test_stopped_nodes_get_their_data_in_the_right_directory(self):
        self.start(1)
        earlier = self.write(b"earlier")
        later = self.write(b"later")
        self.lose_disks()
        self.sh(1, f"chown -R 0:0 {DATA}")
        self.sh(1, self.block("Restore into a directory", {"DATA-DIR": "/var/lib/troupe"}))
        self.sh(1, f"troupe recover --data={DATA} --in-place --use=data")

        restore = "troupe restore --repository=/backups"
        for one, other in (earlier, later), (later, earlier):
            mark = re.search(r"--restore-id=[^,]+", self.sh(1, f"{restore} --into=/var/lib/{one.mzxid} --to-time={one.mtime}"))[0]
            self.assertEqual(self.sh(1, f"find /var/lib/{one.mzxid} -uid 0"), "")
            again = f"{restore} --into=/var/lib/{one.mzxid} --replace {mark}"
            self.assertIn("not the requested moment", self.sh(1, f"{again} --to-time={other.mtime}", succeeds=False))
            self.sh(1, f"{again} --to-time={one.mtime}")
        self.assertIn("holds restored data", self.sh(1, f"troupe node {CONFIG} --set=data-dir=/var/lib/{later.mzxid}/troupe", succeeds=False))
        self.systemctl("start")
        self.assert_serves(b"later")

        # A command was killed while it moved the old files.
        self.systemctl("stop")
        self.sh(1, f"cd {DATA}; mv /var/lib/{earlier.mzxid} next; mkdir before-next; mv state before-next; chown -R troupe *next")
        self.systemctl("start")
        self.assert_serves(b"earlier")


if __name__ == "__main__":
    artifacts.main()
