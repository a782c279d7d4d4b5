"""What the .deb and the RPM have in common. systemd does not run here, so the test starts the unit's command as the unit's user."""

import os
import platform
import re
import subprocess

import artifacts
import harness
from artifacts import run

SYSTEMCTL = '#!/bin/sh\necho "$*" >> /systemctl.log\necho enabled\n'


class ServicePackage:
    """A subclass has install(), upgrade() and remove()."""

    def setUp(self):
        suite = platform.freedesktop_os_release()["VERSION_CODENAME"]
        clean = artifacts.BUILD / f"root-{suite}.tar"
        self.root = artifacts.scratch()
        if clean.exists():
            run("tar", "xf", clean, "--numeric-owner", "-C", self.root)
        else:
            run("debootstrap", "--variant=minbase", suite, self.root)
            run("tar", "cf", f"{clean}.part", "--one-file-system", "--exclude=*.deb", "-C", self.root, ".")
            os.rename(f"{clean}.part", clean)
        artifacts.mount_system(self.root)
        (self.root / "run/systemd/system").mkdir(parents=True)
        (self.root / "usr/bin/systemctl").write_text(SYSTEMCTL)
        (self.root / "usr/bin/systemctl").chmod(0o755)

    def inside(self, *command):
        return run("chroot", self.root, *command, env={**os.environ, "TMPDIR": "/tmp", "DEBIAN_FRONTEND": "noninteractive"})

    def spawn(self, *variables):
        unit = dict(re.findall(r"(?m)^(\w+)=(.*)$", (self.root / "usr/lib/systemd/system/troupe.service").read_text()))
        return subprocess.Popen([*artifacts.chroot(self.root, f"{unit['User']}:{unit['Group']}"), "/usr/bin/env", unit["Environment"],
                                 *variables, "sh", "-c", "exec " + unit["ExecStart"]], env={"PATH": "/usr/bin"})

    def start(self, port):
        node = self.spawn()
        harness.wait_until(lambda: harness.mode_of(("127.0.0.1", port)), "the node serves")
        return node

    def stop(self, node):
        node.terminate()
        self.assertEqual(node.wait(), 0)

    def test_an_upgrade_restarts_the_service_and_keeps_its_configuration_and_data(self):
        self.install()
        requests = self.root / "systemctl.log"
        self.assertNotIn("start", requests.read_text())
        port = harness.free_ports(1)
        config = self.root / "etc/troupe/node.conf"
        config.write_text(config.read_text().replace("client-port = 2181", f"client-port = {port}"))
        shell = "troupe", "cli", "-server", f"127.0.0.1:{port}"
        node = self.start(port)
        self.inside(*shell, "create /a kept")
        self.upgrade()
        self.assertIn("restart troupe.service", requests.read_text())
        self.assertNotRegex(requests.read_text(), "(stop|--now) troupe")
        self.stop(node)
        node = self.start(port)
        self.assertIn("kept", self.inside(*shell, "get /a"))
        self.stop(node)
        self.remove()
        self.assertRegex(requests.read_text(), "(stop|--now) troupe")
        self.assertFalse((self.root / "usr/bin/troupe").exists())
        self.assertTrue((self.root / "var/lib/troupe/identity").exists())
