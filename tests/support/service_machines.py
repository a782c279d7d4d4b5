"""Nodes as docs/install.md sets them up: a service user, /etc/troupe/zoo.cfg, and a disk for the transaction log.

Each machine is a private mount namespace, so the paths of the manual are real there. A small script stands in for systemctl.
"""

import os
import shlex
import signal
import subprocess

import harness
import zoo_servers

USER = 4321
DATA = "/var/lib/troupe/troupe"
SYSTEMCTL = f"""#!/bin/bash
. /etc/default/troupe
runs() {{ grep -qs '^State:.[^Z]' /proc/$(cat /etc/troupe/pid)/status; }}
if [ $1 != start ] && runs; then
  kill -${{SIGNAL:-TERM}} $(cat /etc/troupe/pid)
  while runs; do sleep 0.05; done
  echo none > /etc/troupe/pid
fi
if [ $1 = stop ] || runs; then exit; fi
eval "NOTIFY_SOCKET=/etc/troupe/notify setpriv --reuid={USER} --regid={USER} --clear-groups troupe node $TROUPE_OPTIONS &>> $HOME/log &"
echo $! > /etc/troupe/pid
"""
INSTALL = f"""
mount -t tmpfs -o mode=755 none /var/lib
mkdir -p /var/lib/{{etc,work,bin}} {DATA}/log
mount -t overlay -o lowerdir=/etc,upperdir=/var/lib/etc,workdir=/var/lib/work none /etc
mount -t tmpfs -o mode=755 none {DATA}/log
cp ~/data/myid /var/lib/troupe
chown -R {USER}:{USER} /var/lib/troupe
mkdir -p -m 700 {DATA}/log/lost+found
mkdir -p /etc/troupe
echo none > /etc/troupe/pid
sed 's|^dataDir=.*|dataDir=/var/lib/troupe|' ~/zoo.cfg > /etc/troupe/zoo.cfg
cp ~/defaults /etc/default/troupe
install ~/systemctl /var/lib/bin
ln -s /usr/bin/env /var/lib/bin/sudo
touch /var/lib/bin/troupe
mount --bind {shlex.quote(os.path.abspath(harness.EXECUTABLE))} /var/lib/bin/troupe
"""
available = os.geteuid() == 0 and subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode == 0


class ServiceMachines(zoo_servers.ZooServers):
    """Installed, but not started. Commands run as root, as sudo runs them."""

    def __init__(self, size: int = 3) -> None:
        super().__init__(size=size)
        os.chmod(self.directory, 0o755)
        self.repository = f"{self.directory}/backups"
        os.mkdir(self.repository)
        os.chown(self.repository, 0, USER)
        os.chmod(self.repository, 0o2770)
        options = f"""--zoo-cfg=/etc/troupe/zoo.cfg --set=ballast=false '--set=backup={{to = "{self.repository}", log-every = 100ms}}'"""
        for node in self.nodes:
            self.path(node, "defaults").write_text('TROUPE_OPTIONS="%s"\n' % options.replace('"', r'\"'))
            self.path(node, "systemctl").write_text(SYSTEMCTL)
            self.path(node, "log").touch()
            holder = subprocess.Popen(["unshare", "-m", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            self._processes[node] = holder
            assert holder.stdout.readline(), "no mount namespace"
            self.sh(node, INSTALL)

    def sh(self, node: int, script: str, answer: str | None = "y", succeeds: bool = True) -> str:
        """`answer` is typed at the terminal; with None there is no terminal."""
        keyboard, terminal = os.openpty()
        os.write(keyboard, f"{answer}\n".encode())
        environment = dict(os.environ, HOME=str(self.path(node)), PATH="/var/lib/bin:" + os.environ["PATH"])
        done = subprocess.run(["nsenter", f"--target={self.pid(node)}", "--mount", "bash", "-ec", script], env=environment, timeout=180,
                              stdin=terminal if answer else subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        os.close(keyboard)
        os.close(terminal)
        assert (done.returncode == 0) == succeeds, f"exit code {done.returncode} of {script}\n{done.stdout}{self.server_log(node).tail()}"
        return done.stdout

    def start(self, *nodes: int) -> None:
        for node in nodes or self.nodes:
            self.sh(node, "systemctl start troupe")

    def stop(self, *nodes: int, number: int | None = None) -> None:
        for node in nodes or self.nodes:
            self.sh(node, f"SIGNAL={int(number or signal.SIGTERM)} systemctl stop troupe")

    def lose_disks(self, *nodes: int) -> None:
        self.stop(*nodes)  # The backup process of a killed node could still write.
        for node in nodes or self.nodes:
            self.sh(node, f"find {DATA} -mindepth 1 ! -path {DATA}/log ! -name lost+found -delete")

    def close(self, failed: bool = False) -> None:
        super().close(failed)
        for holder in self._processes.values():
            holder.communicate()
