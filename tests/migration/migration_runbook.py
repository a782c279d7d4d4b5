"""The `troupe` commands of docs/live-migration.md, by each kind of cut-over, under load. Their addresses and paths become the test's own, and
each must print what the page shows. tests/release/live_migration.py also runs the page's other lines, on machines with systemd."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

import harness
from migration_case import MigrationCase, OlderEnsemble, ZooKeeperEnsemble
from zoo_servers import SUPERUSER

sys.path.insert(0, str(harness.SOURCE / "tests/examples"))
from transcripts import blocks_of, pattern_of  # noqa: E402

PAGE = (harness.SOURCE / "docs/live-migration.md").read_text()


def section(number):
    return re.search(r"^## %s\. .*?(?=^## )" % number, PAGE, re.M | re.S)[0]


class RunbookCase(MigrationCase):
    def localized(self, text):
        def address(found):
            ensemble = self.zookeeper if found[1] == "zk" else self.troupe
            return "127.0.0.1:%d" % (ensemble.address(int(found[2]))[1] + (0 if found[3] == "2181" else 500))

        text = re.sub(r"\b(zk|t)([123]):(2181|2681|2888)", address, text)
        text = text.replace("/etc/troupe/node.conf", self.troupe.path(1, "node.conf")).replace("/etc/troupe/", "%s/" % self.dir)
        return re.sub(r"ZooKeeper 3\.\d+\.\d+,", "ZooKeeper 3...,", text.replace("super:PASSWORD", SUPERUSER))

    def run_troupe(self, command, expected):
        program, *arguments = command.split()
        self.assertEqual(program, "troupe")
        # The nodes of the page have one client port, and those of the test have one host.
        if arguments[0] == "migrate" and "--config-file" in command:
            arguments.append("--server=" + self.troupe.connect)
        done = subprocess.run([os.path.abspath(harness.EXECUTABLE), *arguments], cwd=self.dir, env=self.troupe.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=150)
        self.assertEqual(done.returncode, 0, command + "\n" + done.stdout)
        unaligned = [re.sub(r" *\.\.\. *", "...", re.sub(" +", " ", line)) for line in expected]
        self.assertRegex(re.sub(" +", " ", done.stdout), r"\A" + pattern_of(unaligned), command)


class Runbook(RunbookCase):
    def configure_nodes(self):
        self.write("a secret of the nodes that is long enough\n", "peer-secret").chmod(0o600)
        text = self.localized(re.search(r"```ini\n(.*?)```", section("2"), re.S)[1])
        for node in self.troupe.nodes:
            pathlib.Path(self.troupe.path(node, "node.conf")).write_text(text)
            self.troupe.configure(node, {"id": node, "data-dir": '"%s"' % self.troupe.path(node, "data"),
                                         "client-address": '"127.0.0.1"', "client-port": self.troupe.address(node)[1],
                                         "max-session-timeout": "120s"})

    def follow(self, number, part=slice(None)):
        commands = [(command, expected) for command, expected in blocks_of(section(number)) if command.startswith("troupe ")][part]
        self.assertTrue(commands)
        for command, expected in commands:
            self.run_troupe(self.localized(command), [self.localized(line) for line in expected])

    def cut_over_by_reconfig(self):
        self.follow("4a")
        self.zookeeper.kill()

    def cut_over_by_files(self):
        self.follow("4b", slice(1))
        self.zookeeper.kill()
        for node in 1, 2:
            shutil.copytree(self.zookeeper.data(node), self.dir / f"zk{node}-data")
        self.follow("4b", slice(1, None))

    def migrate(self, cut_over, zoo_cfg, servers=ZooKeeperEnsemble):
        self.start_zookeeper(zoo_cfg, servers=servers)
        self.start_clients()
        self.follow("1")
        self.configure_nodes()
        self.troupe.start()
        self.follow("2")
        self.move_early_clients()
        self.follow("3")
        self.before_cut_over()
        cut_over()
        self.follow("5")
        self.clients.wait_for_writes("after the cut-over")
        self.assert_connections_kept()
        self.finish_and_judge()

    def test_cut_over_by_reconfig(self):
        self.migrate(self.cut_over_by_reconfig, "reconfigEnabled=true")

    def test_guided_cut_over_from_an_older_release(self):
        """migration_guards.py and migration_faults.py have this cut-over from the current release."""
        self.migrate(self.cut_over_by_files, "", OlderEnsemble)


if __name__ == "__main__":
    harness.main()
