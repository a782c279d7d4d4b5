"""Three servers of Debian's ZooKeeper on loopback, started as cheaply as a JVM allows."""

import base64
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile

import harness

JARS = ["/usr/share/java/%s.jar" % name
        for name in ("zookeeper", "slf4j-simple", "netty-codec", "netty-resolver", "netty-transport-native-unix-common")]
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-Xshare:auto", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx128m",
        "-Djava.net.preferIPv4Stack=true"]
SUPERUSER = "super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(SUPERUSER.encode()).digest()).decode()
installed = bool(shutil.which("java")) and all(map(os.path.exists, JARS))


class ZooKeeperEnsemble(harness.External):
    """`lines` are added to each zoo.cfg, `flags` to each command line."""

    def __init__(self, lines="", flags=(), size=3):
        self.directory = tempfile.mkdtemp(prefix="zookeeper-")
        self._guard = harness.start_guard(self.directory)
        self._flags = flags
        self._processes = {}
        base = harness.free_ports(size)
        super().__init__(",".join("127.0.0.1:%d" % (base + i) for i in range(size)))
        self.quorum_ports = ",".join("127.0.0.1:%d" % (port + 500) for _, port in self.addresses)
        members = "".join("server.%d=127.0.0.1:%d:%d;127.0.0.1:%d\n" % (server, port + 500, port + 1000, port)
                          for server, (_, port) in enumerate(self.addresses, 1))
        self._lines = lines + "\n" + members
        for server in self.nodes:
            self.data(server).mkdir(parents=True)
            (self.data(server) / "myid").write_text("%d\n" % server)
        self.reset_configuration()

    def reset_configuration(self):
        """As in new containers, nothing is left of what a reconfig has written to the configuration files."""
        for server in self.nodes:
            for file in self.path(server, "").glob("zoo.cfg.*"):
                file.unlink()
            self.path(server, "zoo.cfg").write_text(
                "tickTime=2000\ninitLimit=20\nsyncLimit=5\ndataDir=%s\npreAllocSize=256\nmaxSessionTimeout=120000\n"
                "admin.enableServer=false\n4lw.commands.whitelist=srvr,cons,conf,mntr\n%s" % (self.data(server), self._lines))

    def path(self, server, name):
        return pathlib.Path(self.directory, "server-%d" % server, name)

    def data(self, server):
        return self.path(server, "data")

    def start(self, *servers):
        """Starts these servers, or all; does not wait."""
        for server in servers or self.nodes:
            with open(self.path(server, "log"), "ab") as log:
                self._processes[server] = subprocess.Popen(
                    [*JAVA, "-Dzookeeper.DigestAuthenticationProvider.superDigest=" + SUPER_DIGEST,
                     "-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
                     *self._flags, "-cp", ":".join(JARS), "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                     self.path(server, "zoo.cfg")], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def signal(self, number, *servers):
        for server in servers:
            self._processes[server].send_signal(number)

    def kill(self, *servers):
        """kill -9 of these servers, or of all, at the same moment."""
        ended = [self._processes.pop(server) for server in servers or list(self._processes)]
        for process in ended:
            process.kill()
        for process in ended:
            process.wait()

    def wait_for(self, condition, what):
        return harness.wait_until(condition, "ZooKeeper: " + what, 3 * harness.PATIENCE_S, pause_s=0.2)

    def close(self, failed=False):
        self.kill()
        for server in self.nodes if failed else ():
            lines = [line for line in self.path(server, "log").read_text(errors="replace").splitlines() if line[:1] != "\t"]
            print("---- log of ZooKeeper's server %d\n%s" % (server, "\n".join(line[:250] for line in lines[-8:])))
        os.close(self._guard)
        shutil.rmtree(self.directory, ignore_errors=True)
