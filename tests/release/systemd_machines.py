"""Debian 12 machines that boot systemd, each in its own namespaces and cgroup.

The test's own network namespace is the administrator's workstation. A bridge connects it to the machines, and no interface leads to the host.
TROUPE_DEB names another package than that of `./dev release`, and MACHINE_ROOT another root than the one that it makes with machine-root."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

import artifacts
import harness
from artifacts import run
from waiting import wait_for_value

ROOT = os.path.abspath(os.environ.get("MACHINE_ROOT") or artifacts.BUILD / "machines/root")
WORKSTATION = 0
# systemd-nspawn asks for the cgroup of process 1, so it needs its own pid namespace beside its cgroup namespace.
POWER_ON = 'echo $$ > "$0/cgroup.procs" && exec unshare --net --mount --cgroup --pid --kill-child --mount-proc "$@"'
# The first `read` waits for the network. systemd-nspawn exits when the machine reboots or crashes, and the loop boots it again.
BOOT = """
mkdir upper work root disk
mount -t overlay -o "lowerdir=$1,upperdir=upper,workdir=work" none root
echo "$0" > root/etc/hostname
cp ../hosts root/etc/hosts
cp -aT ../ssh root/root/.ssh
ip link set lo up
mount -t tmpfs none /run
umount --recursive /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
echo
read -r
while :; do
  systemd-nspawn --quiet --boot --directory=root --machine="$0" --register=no --keep-unit --console=passive --link-journal=no \\
    --resolv-conf=off --timezone=off --bind-ro="$2/share:/share" --bind="$2/backups:/backups" --bind="$PWD/disk:/mnt/disk" &>> console || sleep 1
done
"""
# While a machine is off, its cgroup lists no process, and this fails. So a command never runs on the host instead.
ENTER = """#!/bin/sh -e
init=$(grep -m 1 . "{cgroup}/$1/payload/init.scope/cgroup.procs")
shift
exec nsenter --target="$init" --all --root --wd env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root bash -ec "cd; $*"
"""
# The workstation and all machines share one key, and log in as root.
SSH_CONFIG = "IdentityFile {key}\nIdentitiesOnly yes\nBatchMode yes\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel error\n"


def package():
    return os.environ.get("TROUPE_DEB") or artifacts.artifact(f"troupe_{artifacts.VERSION}-1_*.deb")


def make_next_package(file, changes_node_conf=False):
    """Writes a package of the same executable with a higher revision."""
    files = artifacts.scratch()
    run("dpkg-deb", "--raw-extract", package(), files)
    run("sed", "-i", f"s/^Version: .*/Version: {artifacts.VERSION}-2/", files / "DEBIAN/control")
    if changes_node_conf:
        run("sed", "-i", "$a ; A comment of the next release.", files / "usr/share/troupe/node.conf")
    run("dpkg-deb", "-Znone", "--build", files, file)


class Machines(harness.Servers):
    """Machine N has the Nth host name, and `self.nodes` lists these numbers. A method that takes `*nodes` acts on all if it gets none.

    All machines can read `self.share` as /share, and write to `self.backups` as /backups, as if that were a network file system.
    Each has a second file system at /mnt/disk."""

    client_port = 2181

    def __init__(self, *hosts):
        assert os.environ.get("TROUPE_TEST_ISOLATED"), "machines need the namespaces of artifacts.main"
        self.hosts = dict(enumerate(hosts, 1))
        self.nodes = list(self.hosts)
        with contextlib.ExitStack() as cleanup:
            self._set_up(cleanup)
            self._cleanup = cleanup.pop_all()

    def _set_up(self, cleanup):
        self.directory = artifacts.scratch()
        cleanup.callback(shutil.rmtree, self.directory)
        self.share, self.backups, self.home, programs = (self.directory / name for name in ("share", "backups", "home", "bin"))
        for folder in self.share, self.backups, self.home, programs:
            folder.mkdir()
        hierarchy = run("findmnt", "--noheadings", "--first-only", "--types=cgroup2", "--output=TARGET").strip()
        self._cgroup = pathlib.Path(tempfile.mkdtemp(prefix="troupe-test-", dir=hierarchy))
        cleanup.callback(self._remove_cgroup)
        self._make_ssh_key()
        scripts = {"enter": ENTER.format(cgroup=self._cgroup), "ssh": f'#!/bin/sh\nexec /usr/bin/ssh -F {self.directory}/ssh_config "$@"\n'}
        for name, text in scripts.items():
            (programs / name).write_text(text)
            (programs / name).chmod(0o755)
        (programs / "troupe").symlink_to(os.path.abspath(harness.EXECUTABLE))

        hosts_file = self.directory / "hosts"
        hosts_file.write_text("127.0.0.1 localhost\n" + "".join(f"{self.ip(node)} {host}\n" for node, host in self.hosts.items()))
        run("mount", "--bind", hosts_file, "/etc/hosts")
        cleanup.callback(run, "umount", "/etc/hosts")
        run("ip", "link", "add", "name", "machines", "up", "type", "bridge")
        cleanup.callback(run, "ip", "link", "delete", "machines")
        run("ip", "address", "add", "192.0.2.100/24", "dev", "machines")
        for node in self.nodes:
            self._power_on(node, cleanup)
        for node in self.nodes:
            self._wait_for_boot(node)

    def _make_ssh_key(self):
        folder = self.directory / "ssh"
        folder.mkdir(mode=0o700)
        run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", folder / "key")
        shutil.copy(folder / "key.pub", folder / "authorized_keys")
        (folder / "config").write_text(SSH_CONFIG.format(key="/root/.ssh/key"))
        (self.directory / "ssh_config").write_text(SSH_CONFIG.format(key=folder / "key"))

    def _power_on(self, node, cleanup):
        host = self.hosts[node]
        (self.directory / host).mkdir()
        (self._cgroup / host).mkdir()
        machine = subprocess.Popen(["sh", "-c", POWER_ON, self._cgroup / host, "bash", "-ec", BOOT, host, ROOT, self.directory],
                                   cwd=self.directory / host, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        cleanup.callback(machine.communicate)
        cleanup.callback(machine.kill)
        assert machine.stdout.readline(), f"cannot mount {ROOT}, which tests/release/machine-root makes"
        run("ip", "link", "add", "name", host, "up", "master", "machines", "type", "veth", "peer", "name", "eth0", "netns", machine.pid)
        cleanup.callback(run, "ip", "link", "delete", host)
        run("nsenter", f"--target={machine.pid}", "--net", "sh", "-c", f"ip address add {self.ip(node)}/24 dev eth0 && ip link set eth0 up")
        machine.stdin.write(b"\n")
        machine.stdin.flush()

    def _wait_for_boot(self, node):
        with harness.ServerLog(self.directory / self.hosts[node] / "console").shown_on_failure():
            self.wait_for_output(node, "systemctl is-system-running --wait", r"\A(running|degraded)")

    def _remove_cgroup(self):
        harness.wait_until(lambda: "populated 0" in (self._cgroup / "cgroup.events").read_text(), "the machines' processes have ended")
        run("find", self._cgroup, "-depth", "-type", "d", "-delete")

    def print_journals(self):
        for node, host in self.hosts.items():
            journal = self.run(node, "journalctl --no-pager --lines=25 --output=short --unit=troupe --unit=zookeeper | cut -c -300")
            print(f"---- journal of {host}\n{journal.stdout}", file=sys.stderr)

    def close(self):
        self._cleanup.close()

    # ---- addresses

    def ip(self, node):
        return f"192.0.2.{node}"

    def address(self, node):
        return self.hosts[node], self.client_port

    @property
    def connect(self):
        return ",".join(map(self.host, self.nodes))

    # ---- commands

    def command(self, node, script):
        """Runs as root, in its home directory."""
        shell = ["bash", "-ec"] if node == WORKSTATION else ["enter", self.hosts[node]]
        return ["env", f"--chdir={self.home}", f"PATH={self.directory}/bin:{os.environ['PATH']}", *shell, script]

    def run(self, node, script, answer=None):
        """`answer` is typed at a terminal. Without an answer, there is no terminal."""
        keyboard, terminal = os.openpty()
        try:
            os.write(keyboard, f"{answer}\n".encode())
            return subprocess.run(self.command(node, script), stdin=terminal if answer else subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, timeout=300)
        finally:
            os.close(keyboard)
            os.close(terminal)

    def sh(self, node, script, answer=None, succeeds=True):
        """The output of a script."""
        done = self.run(node, script, answer)
        assert (done.returncode == 0) == succeeds, f"exit code {done.returncode} on machine {node} of: {script}\n{done.stdout}"
        return done.stdout

    def sh_everywhere(self, script):
        return {node: self.sh(node, script) for node in self.nodes}

    def wait_for(self, condition, what):
        return harness.wait_until(condition, what, 3 * harness.PATIENCE_S, pause_s=0.2)

    def wait_for_output(self, node, script, pattern):
        return wait_for_value(lambda: self.run(node, script).stdout, re.compile(pattern).search,
                              f"`{script}` prints {pattern} on machine {node}", deadline_s=3 * harness.PATIENCE_S, pause_s=0.3)

    def write(self, node, path, text):
        self.sh(node, f"mkdir -p {os.path.dirname(path)} && printf %s {shlex.quote(text)} > {path}")

    def journal(self, node, options=""):
        """The server log, with all lines that the journal has received so far."""
        return self.sh(node, f"journalctl --sync && journalctl --unit=troupe --output=cat {options}")

    def unit_property(self, node, unit, name):
        return self.sh(node, f"systemctl show --value --property={name} {unit}").strip()

    def install_troupe(self, *nodes):
        shutil.copy(package(), self.share / "troupe.deb")
        for node in nodes or self.nodes:
            self.sh(node, "dpkg --install /share/troupe.deb && chown troupe: /backups")

    def create_repository(self, path):
        self.sh(1, f"install -d -o troupe -g troupe {path} && troupe backup init --repository={path}")

    def listening_ports(self, node):
        """The TCP ports that other machines can reach."""
        addresses = (line.split()[3] for line in self.sh(node, "ss --no-header --listening --tcp --numeric").splitlines())
        return {int(address.rpartition(":")[2]) for address in addresses if "127.0.0.1" not in address}

    def reboot(self, *nodes):
        inits = {}
        for node in nodes or self.nodes:
            inits[node] = (self._cgroup / self.hosts[node] / "payload/init.scope/cgroup.procs").read_text().split()[0]
            # The shutdown may end the command before it exits.
            self.run(node, "systemctl reboot")
        for node, init in inits.items():
            # A shutdown stops all processes for a moment. An `nsenter` would then stay stopped, and keep the machine from ending.
            harness.wait_until(lambda: not os.path.exists(f"/proc/{init}"), "the machine has shut down")
            self._wait_for_boot(node)


class MachinesTest(unittest.TestCase):
    """Prints the machines' journals if a test fails. The machines of `boot` last for one test."""

    machines = None

    def boot(self, *hosts):
        self.machines = Machines(*hosts)
        return self.machines

    def sh(self, *arguments, **options):
        return self.machines.sh(*arguments, **options)

    def run(self, result=None):
        before = len(result.failures + result.errors)
        try:
            super().run(result)
            if self.machines and len(result.failures + result.errors) > before:
                self.machines.print_journals()
        finally:
            if "machines" in vars(self):
                self.machines.close()
