"""docs/live-migration.md and the way back to other addresses, on six machines with systemd. Every line comes from the manual or from a command."""

import re
import subprocess
import sys

import artifacts
import harness
import zoo_servers
import zookeeper_machines
from runbook import Runbook
from systemd_machines import MachinesTest

sys.path += [str(harness.SOURCE / "tests/migration"), str(harness.SOURCE / "tests/examples")]

from lock_holders import LockHolders  # noqa: E402
from transcripts import blocks_of  # noqa: E402

ZOOKEEPER, TROUPE = [1, 2, 3], [4, 5, 6]
T1 = TROUPE[0]


def section(heading):
    return Runbook("live-migration.md", heading, None, {})


class LiveMigration(MachinesTest):
    def follow(self, *headings):
        for heading in headings:
            commands = [command for command, _ in blocks_of(section(heading).text)]
            self.assertTrue(commands, heading)
            for command in commands:
                self.sh(T1, command.replace("super:PASSWORD", zoo_servers.SUPERUSER))

    def migrate(self, cut_over, lines):
        machines = self.boot("zk1", "zk2", "zk3", "t1", "t2", "t3")
        zookeeper_machines.install_debian(machines, ZOOKEEPER, f"4lw.commands.whitelist=srvr,mntr,conf,cons\n{lines}")
        machines.install_troupe(*TROUPE)
        self.holders = LockHolders(self, machines.connect, 40)
        self.owners = self.holders.owners()
        self.follow("1. Check ZooKeeper")
        node_conf = section("2. Start the mirror").block("ini") + "max-session-timeout = 120s\n"
        for number, node in enumerate(TROUPE, 1):
            machines.write(node, "/etc/troupe/node.conf", node_conf.replace("\nid = 1", f"\nid = {number}"))
            self.sh(node, "seq 32 | tr -d '\\n' | install -m 640 -g troupe /dev/stdin /etc/troupe/peer-secret")
        self.follow("2. Start the mirror", "Compare the trees", "3. Move the clients", cut_over, "5. Finish")
        self.assertEqual(self.holders.owners(), self.owners)

        machines.reboot(*ZOOKEEPER)
        for node in ZOOKEEPER:
            self.sh(node, "pgrep java", succeeds=False)
        self.assertEqual(self.holders.owners(), self.owners)

    def migrate_back(self):
        for node in ZOOKEEPER:
            self.sh(node, "mv /var/lib/zookeeper/version-2 /var/lib/zookeeper/old")
        line = Runbook("from-zookeeper.md", "To other addresses", None, {}).block("sh").strip()
        with subprocess.Popen(self.machines.command(T1, line), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as command:
            try:
                printed = []
                for output in command.stdout:
                    printed += re.findall(r"^  ((?:rsync|ssh) .*)", output)
                    if "Waiting for ZooKeeper" in output:
                        break
                self.assertEqual(len(printed), 2 * len(ZOOKEEPER))
                self.sh(T1, "\n".join(printed))
                command.communicate(timeout=3 * harness.PATIENCE_S)
                self.assertEqual(command.returncode, 0)
            finally:
                command.kill()
        for node in TROUPE:
            self.sh(node, "systemctl disable --now troupe")
        self.machines.wait_for_all(ZOOKEEPER)
        self.assertEqual(self.holders.owners(), self.owners)

    def test_cut_over_by_reconfig(self):
        self.migrate("4a. Cut over by reconfig", "reconfigEnabled=true\n")

    def test_guided_cut_over_and_the_way_back(self):
        self.migrate("4b. Guided cut-over", "")
        self.migrate_back()


if __name__ == "__main__":
    artifacts.main()
