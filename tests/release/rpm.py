"""The RPM on a Debian machine with systemd. Its RPM database is empty, so the test compares the dependencies instead of resolving them."""

import shutil

import artifacts
import harness
from artifacts import BUILD, MACHINE, VERSION, run
from service import ServicePackage
from systemd_machines import MachinesTest


class Rpm(ServicePackage, MachinesTest):
    def install(self):
        shutil.copy(artifacts.artifact(f"troupe-{VERSION}-1.{MACHINE}.rpm"), self.machines.share / "first.rpm")
        needs = {line for line in self.sh(1, "rpm -qp --requires /share/first.rpm").splitlines() if "(" not in line or ".so" in line}
        self.assertEqual(needs, {"/bin/sh", "/usr/sbin/useradd", "coreutils", "tar"})
        self.sh(1, "rpm --nodeps --install /share/first.rpm")

    def upgrade(self):
        run(harness.SOURCE / "packaging/bundle/pack", "rpm", f"--build={BUILD}/release", "--release=2", f"--to={self.machines.share}")
        self.sh(1, "rpm --nodeps --upgrade /share/troupe-*.rpm")

    def remove(self):
        self.sh(1, "rpm --nodeps --erase troupe")


if __name__ == "__main__":
    artifacts.main()
