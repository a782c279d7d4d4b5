"""The .deb in a clean root, whose apt installs the dependencies. deb_service.py has the service."""

import os
import platform
import re
import shutil
import unittest

import artifacts
import harness
from artifacts import TOOLCHAIN, VERSION, run


class Deb(unittest.TestCase):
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

    def inside(self, *command):
        return run("chroot", self.root, *command, env={**os.environ, "TMPDIR": "/tmp", "DEBIAN_FRONTEND": "noninteractive"})

    def test_the_node_needs_only_the_dependencies_of_its_package(self):
        shutil.copy(artifacts.artifact(f"troupe_{VERSION}-1_*.deb"), self.root / "troupe.deb")
        self.inside("apt-get", "update")
        self.assertIn("does not run yet", self.inside("apt-get", "install", "-y", "--no-install-recommends", "/troupe.deb"))
        port = harness.free_ports(1)
        self.inside("troupe", "up", "--dir=/zoo", "--nodes=1", f"--base-port={port}")
        self.assertIn("kept", self.inside("troupe", "cli", "-server", f"127.0.0.1:{port}", "create /a kept; get /a"))
        self.inside("troupe", "down", "--dir=/zoo")

    def test_the_guide_needs_only_the_toolchain_and_the_packages_that_it_names(self):
        for name in "troupe", "troupe-dev":
            shutil.copy(artifacts.artifact(f"{name}_{VERSION}-1_*.deb"), self.root)
        packages = re.search(r"`apt install ([^`]*\.deb)`", (harness.SOURCE / "docs/build-on-troupe.md").read_text())[1]
        self.inside("sh", "-c", f"apt-get update && apt-get install -y {packages}")
        artifacts.bind(TOOLCHAIN, self.root / TOOLCHAIN.relative_to("/"), read_only=True)
        for folder in "docs", "tests":
            shutil.copytree(harness.SOURCE / folder, self.root / "source" / folder, symlinks=True)
        self.inside("env", "--chdir=/source/tests/package", f"PATH={TOOLCHAIN}/bin:/usr/bin", "TROUPE=/usr/bin/troupe", "python3", "-B", "-c",
                    "import guide, pathlib; guide.follow(pathlib.Path('/tmp/guide'), '/usr/bin')")


if __name__ == "__main__":
    artifacts.main(own_network=False)
