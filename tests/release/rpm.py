"""The RPM in a minimal Debian root. Its RPM database is empty, so the test compares the dependencies instead of resolving them."""

import unittest

import artifacts
import harness
from artifacts import BUILD, MACHINE, VERSION, run
from service import ServicePackage


class Rpm(ServicePackage, unittest.TestCase):
    def rpm(self, *arguments):
        return run("rpm", f"--root={self.root}", "--nodeps", *arguments)

    def install(self):
        package = artifacts.artifact(f"troupe-{VERSION}-1.{MACHINE}.rpm")
        needs = {line for line in run("rpm", f"--root={self.root}", "-qp", "--requires", package).splitlines() if "(" not in line or ".so" in line}
        self.assertEqual(needs, {"/bin/sh", "/usr/sbin/useradd", "coreutils"})
        self.rpm("--install", package)

    def upgrade(self):
        directory = artifacts.scratch()
        run(harness.SOURCE / "packaging/bundle/pack", "rpm", f"--build={BUILD}/release", f"--executable={harness.EXECUTABLE}",
            "--release=2", f"--to={directory}")
        self.rpm("--upgrade", *directory.glob("*.rpm"))

    def remove(self):
        self.rpm("--erase", "troupe")


if __name__ == "__main__":
    artifacts.main(own_network=False)
