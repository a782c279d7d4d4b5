"""The .deb in a clean root, whose apt installs the dependencies."""

import shutil
import unittest

import artifacts
from artifacts import VERSION, run
from service import ServicePackage


class Deb(ServicePackage, unittest.TestCase):
    def install(self):
        shutil.copy(artifacts.artifact(f"troupe_{VERSION}-1_*.deb"), self.root / "first.deb")
        self.inside("apt-get", "update")
        self.inside("apt-get", "install", "-y", "--no-install-recommends", "/first.deb")

    def upgrade(self):
        files = artifacts.scratch()
        run("dpkg-deb", "--raw-extract", self.root / "first.deb", files)
        run("sed", "-i", f"s/^Version: .*/Version: {VERSION}-2/", files / "DEBIAN/control")
        run("dpkg-deb", "-Znone", "--build", files, self.root / "second.deb")
        self.inside("apt-get", "install", "-y", "/second.deb")

    def remove(self):
        self.inside("apt-get", "remove", "-y", "troupe")


if __name__ == "__main__":
    artifacts.main(own_network=False)
