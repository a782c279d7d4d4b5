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
        self.assertNotIn("scriptlet failed", self.run_upgrade())

    def run_upgrade(self):
        """A failed script does not end the transaction, and whether it changes the exit code depends on rpm's version."""
        run(harness.SOURCE / "packaging/bundle/pack", "rpm", f"--build={BUILD}/release", "--release=2", f"--to={self.machines.share}")
        output = self.machines.run(1, "rpm --nodeps --upgrade /share/troupe-*.rpm").stdout
        self.assertEqual(self.sh(1, "rpm --query troupe"), f"troupe-{VERSION}-2.{MACHINE}\n", output)
        return output

    def failing_upgrade(self):
        output = self.run_upgrade()
        self.assertIn("scriptlet failed", output)
        return output

    def finish_upgrade(self):
        self.sh(1, "troupe node --check && systemctl restart troupe")

    def remove(self):
        self.sh(1, "rpm --nodeps --erase troupe")


if __name__ == "__main__":
    artifacts.main()
