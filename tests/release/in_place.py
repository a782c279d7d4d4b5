"""The steps of docs/from-zookeeper.md and of the production checklist, on machines with systemd. Every line comes from the manual."""

import re
import sys

import harness
import zoo_servers
from runbook import Runbook
from systemd_machines import WORKSTATION, MachinesTest

sys.path.append(str(harness.SOURCE / "tests/migration"))

from lock_holders import LockHolders  # noqa: E402

DEBIAN_ZOO_CFG = "/etc/zookeeper/conf/zoo.cfg"
NODE_CONF = "/etc/troupe/node.conf"
SESSION_TIMEOUT_S = 60


def manual_stop_line(zoo_cfg, verb="mask", options=""):
    """The steps without --swap-services, which follow a dry run."""
    return f"systemctl {verb} --now zookeeper && troupe migrate in --zoo-cfg={zoo_cfg} {options} --yes && systemctl enable --now troupe"


class InPlaceTest(MachinesTest):
    zoo_cfg = DEBIAN_ZOO_CFG

    def lines_of(self, heading, page="from-zookeeper.md"):
        """The first line of each block of commands."""
        text = Runbook(page, heading, None, {}).text.replace("super:PASSWORD", zoo_servers.SUPERUSER).replace(DEBIAN_ZOO_CFG, self.zoo_cfg)
        return re.findall(r"(?m)^```(?:sh|console)\n(?:\$ )?(.*)$", text)

    def hold_locks(self, connect, **options):
        self.holders = LockHolders(self, connect, SESSION_TIMEOUT_S, **options)
        self.owners = self.holders.owners()

    def assert_locks_kept(self):
        self.assertEqual(self.holders.owners(), self.owners)

    def assert_serving(self, product):
        """All machines run `product`, which is "troupe" or "zookeeper", and the clients have kept their locks."""
        self.machines.wait_for_all()
        for node in self.machines.nodes:
            version = harness.four_letter_word(self.machines.address(node), "srvr").partition("\n")[0]
            self.assertEqual("-troupe" in version, product == "troupe", version)
            self.assertEqual(self.sh(node, "pgrep --count java || true").strip(), "0" if product == "troupe" else "1")
        self.assert_locks_kept()

    def migrate_in(self, line):
        for node in self.machines.nodes:
            self.sh(node, line)
            self.assert_locks_kept()
            if node == 1:
                self.machines.wait_for_output(1, "troupe status", "missing: nodes 2 and 3")
        self.assert_serving("troupe")

    def fail_after_the_stop(self, node, line):
        """ZooKeeper stays stopped, so the next run of the line has to continue this one."""
        self.sh(node, "mkdir -p /etc/troupe/node.conf.unfinished/obstacle")
        self.assertIn("start ZooKeeper again with this line:\ntroupe:   systemctl unmask", self.sh(node, line, succeeds=False))
        self.sh(node, "rm -r /etc/troupe/node.conf.unfinished && ! pgrep java")

    def migrate_in_again(self, check, migrate):
        self.machines.create_repository("/backups/second")
        for node in self.machines.nodes:
            self.set_keys(node, Runbook("from-zookeeper.md", "In place", None, {}).settings("backup"))
            self.sh(node, check)
        self.migrate_in(migrate)

    def cancel(self, node):
        self.sh(node, *self.lines_of("Cancel"))
        self.assert_serving("zookeeper")

    def migrate_back(self):
        export, swap = self.lines_of("In place")
        for output in self.machines.sh_everywhere(export).values():
            self.assertIn(swap, output)
        self.machines.sh_everywhere(swap)
        self.assert_serving("zookeeper")
        self.assertIn("nothing was changed", self.sh(WORKSTATION, "troupe deploy --dir=prod --yes", succeeds=False))

    def reboot(self, product):
        for node in self.machines.nodes:
            self.machines.reboot(node)
            self.machines.wait_for_all()
        self.assert_serving(product)

    def set_keys(self, node, settings):
        """Edits node.conf as an operator does. The value None deletes a key."""
        text = self.sh(node, f"cat {NODE_CONF}")
        for key, value in settings.items():
            text = re.sub(rf"(?m)^{key} *=.*\n", "", text)
            if value is not None:
                text = text.replace("[troupe]\n", f"[troupe]\n{key} = {value}\n")
        self.machines.write(node, NODE_CONF, text)

    def restart_nodes(self):
        for node in self.machines.nodes:
            self.sh(node, f"troupe status --safe-to-stop={node} --wait && systemctl restart troupe")
            self.machines.wait_for_all()
        self.assert_locks_kept()

    def adopt(self):
        def running():
            return [(self.machines.unit_property(node, "troupe", "MainPID"), self.sh(node, "troupe node --config-file=/etc/troupe/node.conf --print-config"))
                    for node in self.machines.nodes]

        before = running()
        line, = self.lines_of("Adopt a running ensemble", "production.md")
        self.sh(WORKSTATION, line.replace("zoo1 zoo2 zoo3", " ".join(self.machines.hosts[node] for node in self.machines.nodes)))
        self.assertIn("Nothing to do", self.sh(WORKSTATION, "troupe deploy --dir=prod"))
        self.assertEqual(running(), before)

    def follow_recipe(self, heading, blocks=slice(None), further_lines="", options=""):
        """Puts the section's settings into common.conf, and deploys them."""
        recipe = Runbook("production.md", heading, None, {})
        lines = "".join(recipe.blocks("ini")[blocks]) + further_lines
        file = self.machines.home / "prod/common.conf"
        text = file.read_text()
        for key in re.findall(r"(?m)^[\w-]+", lines) + re.findall(r"Delete the line `([\w-]+)", recipe.text):
            text = re.sub(rf"(?m)^{key} *=.*\n", "", text)
        file.write_text(text + lines)
        print(self.sh(WORKSTATION, f"troupe deploy --dir=prod --yes {options}"), flush=True)
        self.assert_locks_kept()

    def follow_checklist(self):
        self.adopt()
        self.follow_recipe("A peer secret, metrics and backups", further_lines=Runbook("production.md", "Checklist", None, {}).quoted("memory = ") + "\n")
        self.assert_checklist_holds()
        drill, = self.lines_of("Restore drills", "backup.md")
        self.assertIn("This is a drill", self.sh(1, drill.replace("/var/lib/troupe", "/var/lib/drill").replace("=/backups", "=/backups/prod --key-file=/etc/troupe/backup.key")))

    def assert_checklist_holds(self):
        for node, host in self.machines.hosts.items():
            self.machines.wait_for_output(node, "troupe status --strict && echo passed", r"(?s)backups: the newest.*\npassed\n")
            self.assertIn("znode_count", self.sh(node % 3 + 1, f"curl --silent --fail http://{host}:7000/metrics"))
            self.assertIn("auto-bootstrap = false", self.sh(node, f"troupe node --config-file={NODE_CONF} --print-config"))
