"""`troupe deploy --package` on machines with systemd and sshd, while one client holds a lock.

TROUPE_FORMER_DEB names the package of the release before this one."""

import os
import re
import shutil
import unittest

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

import artifacts
import harness
from artifacts import run
from systemd_machines import WORKSTATION, MachinesTest, package

FORMER_DEB = os.environ.get("TROUPE_FORMER_DEB")
# The former release takes the first line for a comment, and this release refuses it.
LENIENT_JAAS = '# The users.\nServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };\n'


@unittest.skipUnless(FORMER_DEB, "TROUPE_FORMER_DEB names no package of the former release")
class Package(MachinesTest):
    def test_a_lock_is_held_through_upgrades_rollbacks_and_the_rise_of_the_level(self):
        self.deploy_the_former_release()
        self.take_the_lock()
        self.refuse_a_release_that_would_not_start()
        self.go_back_from_a_node_that_fails_despite_the_check()
        self.install("new.deb", artifacts.VERSION + "-1")
        self.assertIn("Nothing to do", self.deploy("new.deb"))
        self.refuse_a_rollback_with_a_file_that_the_former_release_refuses()
        self.install(self.former_file, self.former)
        self.install("new.deb", artifacts.VERSION + "-1")
        self.here("troupe raise-feature-level --dir=prod")
        self.machines.wait_for_output(1, "troupe status", r"(?s)\A(?!.*knows).*3 of 3 voters in sync")
        self.assert_refused(self.former_file, "so there is no rollback to that release")
        self.assertIn("Nothing to do", self.here("troupe deploy --dir=prod"))
        self.assert_lock_is_held()

    def here(self, script, succeeds=True):
        output = self.sh(WORKSTATION, script, succeeds=succeeds)
        print(f"$ {script}\n{output}", end="", flush=True)
        return output

    def deploy(self, file, succeeds=True):
        return self.here(f"troupe deploy --dir=prod --yes --timeout=90 --package={file}", succeeds)

    def versions(self):
        return list(self.machines.sh_everywhere("dpkg-query --show --showformat='${Version} ${Status}' troupe").values())

    def pids(self):
        return [self.machines.unit_property(node, "troupe", "MainPID") for node in self.machines.nodes]

    def deploy_the_former_release(self):
        """The former release's own commands make the directory, with a script that no setting names as a whole value."""
        machines = self.boot("zoo1", "zoo2", "zoo3")
        self.former, architecture = (run("dpkg-deb", "--field", FORMER_DEB, name).strip() for name in ("Version", "Architecture"))
        self.former_file = f"troupe_{self.former}_{architecture}.deb"
        shutil.copy(FORMER_DEB, machines.share / "former.deb")
        (machines.home / self.former_file).symlink_to(os.path.abspath(FORMER_DEB))
        (machines.home / "new.deb").symlink_to(os.path.abspath(package()))
        machines.sh_everywhere("dpkg --install /share/former.deb && chown troupe: /backups")
        self.here(f"dpkg-deb -x {self.former_file} former")
        self.here("former/usr/bin/troupe init --dir=prod --set=ballast=false --set=sasl-users=jaas.conf zoo1 zoo2 zoo3")
        (machines.home / "prod/jaas.conf").write_text(LENIENT_JAAS)
        with open(machines.home / "prod/common.conf", "a") as file:
            file.write('backup = {put = "/etc/troupe/put %p %f", get = "cp /backups/%f %p", list = "ls /backups", remove = "rm /backups/%f"}\n')
        for host in machines.hosts.values():
            machines.write(WORKSTATION, f"prod/nodes/{host}/put", '#!/bin/sh\ncp "$1" "/backups/.$2" && mv "/backups/.$2" "/backups/$2"\n')
        self.here("chmod +x prod/nodes/*/put && former/usr/bin/troupe deploy --dir=prod --yes")

    def take_the_lock(self):
        ca, login = (str(self.machines.home / "prod" / name) for name in ("ca.pem", "app.pem"))
        again = {"max_tries": -1, "max_delay": 0.5, "ignore_expire": False}
        self.holder = KazooClient(
            "zoo1:2281,zoo2:2281,zoo3:2281",
            timeout=40,
            use_ssl=True,
            ca=ca,
            certfile=login,
            keyfile=login,
            connection_retry=KazooRetry(**again),
            command_retry=KazooRetry(**again),
        )
        self.addCleanup(harness.close_client, self.holder)
        self.holder.start(harness.PATIENCE_S)
        self.session = self.holder.client_id[0]
        self.lock = self.holder.Lock("/app/lock")
        self.assertTrue(self.lock.acquire(timeout=harness.PATIENCE_S))

    def assert_lock_is_held(self):
        self.assertEqual(self.holder.retry(self.holder.set, "/app/lock/" + self.lock.node, b"").ephemeralOwner, self.session)

    def assert_refused(self, file, reason):
        before = self.versions(), self.pids()
        self.assertRegex(self.deploy(file, succeeds=False), f"(?s){reason}.*nothing was changed")
        self.assertEqual((self.versions(), self.pids()), before)

    def assert_all_run(self, version):
        self.assertEqual(self.versions(), [version + " install ok installed"] * 3)
        for node, pid in zip(self.machines.nodes, self.pids(), strict=True):
            self.sh(node, f"test /proc/{pid}/exe -ef /usr/bin/troupe && test -x /etc/troupe/put && test ! -e /var/cache/troupe-deploy")
        self.assertIn("3 of 3 voters in sync", self.here("troupe status --dir=prod"))
        self.assert_lock_is_held()

    def install(self, file, version):
        self.assertIn("zoo1: install and restart, for the package", self.deploy(file))
        self.assert_all_run(version)

    def variant(self, name, edit):
        files = artifacts.scratch()
        run("dpkg-deb", "--raw-extract", package(), files)
        run("sh", "-ec", edit, cwd=files)
        run("dpkg-deb", "-Znone", "--build", files, self.machines.home / name)
        shutil.rmtree(files)
        return name

    def refuse_a_release_that_would_not_start(self):
        self.assert_refused("new.deb", "zoo1: the restart check of troupe .* has failed.*jaas.conf")
        (self.machines.home / "prod/jaas.conf").write_text(LENIENT_JAAS.replace("#", "//"))
        self.assert_refused(self.variant("unmet.deb", "sed -i 's/^Depends: /&no-such-package, /' DEBIAN/control"), "apt cannot install")

    def go_back_from_a_node_that_fails_despite_the_check(self):
        """The check runs none of the unit's further commands."""
        file = self.variant("failing.deb", "sed -i '/^ExecStart=/i ExecStartPre=/bin/false' $(find . -name troupe.service)")
        before = self.pids()
        output = self.deploy(file, succeeds=False)
        self.assertEqual(sum(now == earlier for now, earlier in zip(self.pids(), before, strict=True)), 2)
        self.assert_lock_is_held()
        self.here(re.search(r"To go back.*\n.*(troupe deploy .*)", output)[1] + " --yes")
        self.assert_all_run(self.former)

    def refuse_a_rollback_with_a_file_that_the_former_release_refuses(self):
        settings = self.machines.home / "prod/common.conf"
        text = settings.read_text()
        settings.write_text(text.replace("backup = {", "backup = {keep-log = 2, "))
        self.assert_refused(self.former_file, "zoo1: the restart check of troupe .* has failed.*keep-log")
        settings.write_text(text)


if __name__ == "__main__":
    artifacts.main()
