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

    def test_a_purge_empties_a_mounted_data_disk_and_deletes_the_options(self):
        self.install()
        disk, options = artifacts.scratch(), self.root / "etc/default/troupe"
        (disk / "identity").touch()
        artifacts.bind(disk, self.root / "var/lib/troupe")
        options.write_text("TROUPE_OPTIONS=--zoo-cfg=/etc/troupe/zoo.cfg\n")
        self.inside("apt-get", "purge", "-y", "troupe")
        self.assertEqual(list(disk.iterdir()), [])
        self.assertFalse(options.exists())


if __name__ == "__main__":
    artifacts.main(own_network=False)
