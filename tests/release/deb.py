"""The .deb in a clean root, whose apt installs the dependencies."""

import contextlib
import os
import pathlib
import re
import shutil

from kazoo.client import KazooClient

import artifacts
import harness
from artifacts import VERSION, run
from service import ServicePackage
from under_writes import UnderWrites


class Deb(ServicePackage, UnderWrites):
    def install(self):
        shutil.copy(artifacts.artifact(f"troupe_{VERSION}-1_*.deb"), self.root / "first.deb")
        self.inside("apt-get", "update")
        self.assertIn("does not run yet", self.inside("apt-get", "install", "-y", "--no-install-recommends", "/first.deb"))
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                self.assertNotEqual((process / "root").readlink(), self.root, "the installation has started a process")

    def upgrade(self):
        files = artifacts.scratch()
        run("dpkg-deb", "--raw-extract", self.root / "first.deb", files)
        run("sed", "-i", f"s/^Version: .*/Version: {VERSION}-2/", files / "DEBIAN/control")
        run("dpkg-deb", "-Znone", "--build", files, self.root / "second.deb")
        self.inside("apt-get", "install", "-y", "/second.deb")

    def remove(self):
        self.assertIn("stay in /var/lib/troupe", self.inside("apt-get", "remove", "-y", "troupe"))
        self.assertTrue((self.root / "etc/troupe/node.conf").exists())

    def test_an_ensemble_is_upgraded_under_writes_and_then_purged(self):
        self.install()
        base = harness.free_ports(3)
        ensemble = harness.External(",".join(f"127.0.0.1:{base + i}" for i in range(3)))
        members = ", ".join(f'{{id = {node}, address = "127.0.0.1:{ensemble.address(node)[1] + 500}"}}' for node in ensemble.nodes)

        def spawn(node):
            (self.root / f"etc/troupe/{node}.conf").write_text(
                f'[troupe]\nid = {node}\ndata-dir = "/var/lib/troupe/{node}"\nclient-port = {ensemble.address(node)[1]}\nmembers = [{members}]\n')
            return self.spawn(f"TROUPE_OPTIONS=--config-file=/etc/troupe/{node}.conf")

        processes = {node: spawn(node) for node in ensemble.nodes}
        ensemble.wait_for_all()
        client = KazooClient(ensemble.connect, timeout=10)
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        with self.writes(client):
            self.upgrade()
        for node in ensemble.nodes:
            with self.writes(client):
                self.stop(processes[node])
                processes[node] = spawn(node)
                ensemble.wait_for_all()
            self.assertTrue(os.path.samefile(f"/proc/{processes[node].pid}/exe", self.root / "usr/bin/troupe"))
        client.stop()
        for process in processes.values():
            self.stop(process)
        self.remove()
        self.assertIn("Deleting this node's data: /var/lib/troupe", self.inside("apt-get", "purge", "-y", "troupe"))
        self.assertFalse((self.root / "var/lib/troupe").exists())

    def test_the_guide_needs_only_the_packages_that_it_names(self):
        for name in "troupe", "troupe-dev":
            shutil.copy(artifacts.artifact(f"{name}_{VERSION}-1_*.deb"), self.root)
        packages = re.search(r"`apt install ([^`]*\.deb)`", (harness.SOURCE / "docs/build-on-troupe.md").read_text())[1]
        self.inside("sh", "-c", f"apt-get update && apt-get install -y {packages} python3-kazoo")
        for folder in "docs", "tests":
            shutil.copytree(harness.SOURCE / folder, self.root / "source" / folder, symlinks=True)
        self.inside("env", "--chdir=/source/tests/package", "TROUPE=/usr/bin/troupe", "python3", "-B", "-c",
                    "import guide, pathlib; guide.follow(pathlib.Path('/tmp/guide'), '/usr/bin')")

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
