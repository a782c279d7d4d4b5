"""Machines with Troupe's package, and an administrator's workstation, on a private network.

Each machine is a network namespace and a mount namespace, so the ports and paths of the manual are real there. No interface leads to
the host. Small scripts stand in for ssh, sudo and systemctl; the node runs as the user troupe, as the service does.
"""

import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile

import harness

USER = 4321
WORKSTATION = "workstation"
SSH = """#!/bin/sh
HOME={directory}/$1 exec nsenter --target="$(cat {directory}/$1/holder)" --mount --net sh -c "$2"
"""
# The argument `pid-file` names the test's directory, so that its guard finds the node.
SYSTEMCTL = """#!/bin/sh -e
[ "$2" = troupe ]
case $1 in
  enable) ;;
  reload-or-restart)
    if [ -e ~/run/pid ]; then exec kill -HUP "$(cat ~/run/pid)"; fi
    umask 077
    setpriv --reuid=troupe --regid=troupe --clear-groups troupe node --config-file=/etc/troupe/node.conf \\
      --set=pid-file=$HOME/run/pid --set=ballast=false >> ~/log 2>&1 < /dev/null & ;;
  *) exit 2 ;;
esac
"""
INSTALL = f"""
mount -t tmpfs -o mode=755 none /var/lib
mkdir /var/lib/etc /var/lib/work
mount -t overlay -o lowerdir=/etc,upperdir=/var/lib/etc,workdir=/var/lib/work none /etc
sed -i /^troupe:/d /etc/passwd /etc/group
echo troupe:x:{USER}:{USER}::/var/lib/troupe:/bin/false >> /etc/passwd
echo troupe:x:{USER}: >> /etc/group
cp ~/../hosts /etc/hosts
rm -rf /etc/troupe /etc/default/troupe
install -D -m 644 {shlex.quote(str(harness.SOURCE / "packaging/node.conf"))} /etc/troupe/node.conf
install -d -o troupe -g troupe -m 700 /var/lib/troupe ~/run
mount --bind {shlex.quote(os.path.abspath(harness.EXECUTABLE))} ~/../bin/troupe
ip link set lo up
"""
PROBE = "ip link add name bridge0 type bridge && ip link add name near type veth peer name far"
available = os.geteuid() == 0 and subprocess.run(["unshare", "-mn", "sh", "-c", PROBE], capture_output=True).returncode == 0


class LinkedMachines:
    """All machines see `self.directory`, as if it were a network file system. A machine's home is the folder with its name."""

    def __init__(self, *hosts):
        self.hosts = hosts
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="machines-"))
        self.directory.chmod(0o755)
        self._guard = harness.start_guard(str(self.directory))
        self._holders = []
        try:
            self._set_up()
        except BaseException:
            self.close()
            raise

    def _set_up(self):
        addresses = {host: f"192.0.2.{number}" for number, host in enumerate((WORKSTATION, *self.hosts), 1)}
        (self.directory / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{ip} {host}\n" for host, ip in addresses.items()))
        (self.directory / "bin").mkdir()
        programs = {"ssh": SSH.format(directory=self.directory), "systemctl": SYSTEMCTL, "sudo": '#!/bin/sh\nexec "$@"\n', "troupe": ""}
        for name, text in programs.items():
            (self.directory / "bin" / name).write_text(text)
            (self.directory / "bin" / name).chmod(0o755)
        for host, ip in addresses.items():
            holder = subprocess.Popen(["unshare", "-mn", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            self._holders.append(holder)
            assert holder.stdout.readline(), "no namespaces"
            (self.directory / host).mkdir()
            (self.directory / host / "holder").write_text(str(holder.pid))
            self.sh(INSTALL, host)
            if host == WORKSTATION:
                self.sh("ip link add name eth0 type bridge")
            else:
                self.sh(f"ip link add name {host} up master eth0 type veth peer name eth0 netns {holder.pid}")
            self.sh(f"ip address add {ip}/24 dev eth0 && ip link set eth0 up", host)

    def command(self, script, host=WORKSTATION):
        return ["env", f"PATH={self.directory}/bin:{os.environ['PATH']}", "ssh", host, "set -e; cd\n" + script]

    def run(self, script, host=WORKSTATION):
        return subprocess.run(self.command(script, host), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=120)

    def sh(self, script, host=WORKSTATION):
        """The output of a script, which must succeed."""
        done = self.run(script, host)
        assert done.returncode == 0, f"exit code {done.returncode} on {host} of: {script}\n{done.stdout}"
        return done.stdout

    def server_log(self, *hosts):
        return harness.ServerLog(*(self.directory / host / "log" for host in hosts or self.hosts))

    def close(self):
        harness.end_processes_of(str(self.directory))
        for holder in self._holders:
            holder.communicate()
        os.close(self._guard)
        shutil.rmtree(self.directory, ignore_errors=True)
