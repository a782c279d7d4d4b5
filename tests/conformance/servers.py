"""The two that are compared: an ensemble of Troupe, and one Apache ZooKeeper as Debian packages it, on loopback."""

import os
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402

JAR = "/usr/share/java/zookeeper.jar"

TICK_MS = 2000
# Each server deletes emptied containers by its own clock, which must not strike within a sequence.
CONTAINER_CHECK_MS = 24 * 3600 * 1000

CONFIGURATION = """\
dataDir=%s/data
clientPort=%d
clientPortAddress=127.0.0.1
tickTime=%d
admin.enableServer=false
extendedTypesEnabled=true
maxClientCnxns=0
4lw.commands.whitelist=*
"""


def can_start_zookeeper():
    return bool(shutil.which("java")) and os.path.exists(JAR)


def release_of(zookeeper: "ZooKeeper") -> str:
    return re.search(r"version: (\d+\.\d+)", harness.four_letter_word(zookeeper.addresses[0], "srvr"))[1]


class ZooKeeper:
    def __init__(self):
        self.directory = tempfile.mkdtemp(prefix="zookeeper-")
        self._guard = harness.start_guard(self.directory)
        port = harness.free_ports(1)
        self.addresses = [("127.0.0.1", port)]
        settings = os.path.join(self.directory, "zoo.cfg")
        with open(settings, "w") as f:
            f.write(CONFIGURATION % (self.directory, port, TICK_MS))
        # An empty directory first on the class path: nothing of the machine's own configuration counts.
        command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", self.directory + ":" + JAR,
                   "-Dzookeeper.extendedTypesEnabled=true", "-Dzookeeper.forceSync=no", "-Dzookeeper.enforceQuota=true",
                   "-Dznode.container.checkIntervalMs=%d" % CONTAINER_CHECK_MS,
                   "org.apache.zookeeper.server.quorum.QuorumPeerMain", settings]
        self.log = open(os.path.join(self.directory, "log"), "wb")
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)
        try:
            harness.wait_until(lambda: harness.mode_of(self.addresses[0]) or self.process.poll() is not None,
                               "ZooKeeper serves")
            if self.process.poll() is not None:
                raise AssertionError("ZooKeeper has ended: " + self.said())
        except BaseException:
            self.close()
            raise

    def said(self):
        with open(os.path.join(self.directory, "log"), errors="replace") as f:
            return f.read()[-2000:]

    def close(self, failed=False):
        self.process.kill()
        self.process.wait()
        self.log.close()
        os.close(self._guard)
        shutil.rmtree(self.directory, ignore_errors=True)


def start_troupe(nodes):
    ensemble = harness.Ensemble(nodes, {"tick": "%dms" % TICK_MS, "container-check-interval": "%dms" % CONTAINER_CHECK_MS,
                                        "ballast": "false", "enforce-quota": "true"})

    def has_everything(address):
        levels = re.findall(r"(?m)^zk_(?:ensemble|known)_level\t(\d+)$", harness.four_letter_word(address, "mntr"))
        return len(levels) == 2 and levels[0] == levels[1]

    try:
        harness.wait_until(lambda: all(map(has_everything, ensemble.addresses)), "all serve, at their own level")
    except BaseException:
        ensemble.close(failed=True)
        raise
    return ensemble
