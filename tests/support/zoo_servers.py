"""Servers that start from a zoo.cfg: Apache ZooKeeper, or Troupe in its place.

ZooKeeper comes from Maven Central. ZOOKEEPER_VERSION in the environment names another release, from 3.5 on.
"""

import base64
import functools
import hashlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterable
from typing import Any

import harness
import packages

ZOOKEEPER_VERSION = os.environ.get("ZOOKEEPER_VERSION", "3.10.0")
# ZooKeeper's POM leaves out what TLS and the admin server need.
OPTIONAL_LIBRARIES = ("io.netty:netty-handler:4.2.22.Final", "io.netty:netty-transport-native-epoll:4.2.22.Final",
                      "org.eclipse.jetty.ee10:jetty-ee10-servlet:12.1.16", "com.fasterxml.jackson.core:jackson-databind:2.23.1")
# Debian's release.
JARS = [f"/usr/share/java/{name}.jar"
        for name in ("slf4j-simple", "zookeeper", "netty-codec", "netty-resolver", "netty-transport-native-unix-common")]
# The cheapest start that a JVM allows.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-Xshare:auto", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx128m",
        "-Djava.net.preferIPv4Stack=true"]
BASE_LEVEL = 8  # of schema/levels.hpp. A leader reaches at least this level before its first request.
SUPERUSER = "super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(SUPERUSER.encode()).digest()).decode()
COMMON_LINES = ("tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n4lw.commands.whitelist=*\n"
                f"DigestAuthenticationProvider.superDigest={SUPER_DIGEST}\n")
QUORUM, ELECTION = 500, 1000  # distances from the client port
LOG_NOISE = re.compile(r"^\t|Processing \w+ command")  # stack traces, and our own polling
installed = bool(shutil.which("java") and shutil.which("mvn")) and all(map(os.path.exists, JARS))
NEEDS = "needs Java 25, Maven 3.10 and Debian's package zookeeper"


@functools.cache
def zookeeper_classpath() -> str:
    return packages.zookeeper(ZOOKEEPER_VERSION, *OPTIONAL_LIBRARIES)


class ZooServers(harness.Servers):
    """Configured, but not started. `lines` override COMMON_LINES, and `flags` are added to each command line.

    In `ip`, {} stands for the node's id. A method that takes `*nodes` acts on all of `self.nodes` if it gets none."""

    def __init__(self, lines: str = "", flags: Iterable[str] = (), size: int = 3, memory_mib: int | None = None,
                 ip: str = "127.0.0.1", base_port: int | None = None) -> None:
        self.lines, self.flags, self.memory_mib, self.ip = lines, list(flags), memory_mib, ip
        self.nodes = list(range(1, size + 1))
        self.moved: dict[int, str] = {}  # nodes at another IP address than `ip` gives them
        self.observers: set[int] = set()
        self.base_port = base_port or harness.free_ports(size)
        self.directory = tempfile.mkdtemp(prefix="zoo-")
        self._guard = harness.start_guard(self.directory)
        self._processes: dict[int, subprocess.Popen] = {}
        self.reset_configuration()

    def command(self, zoo_cfg: pathlib.Path) -> list[str]:
        raise NotImplementedError

    # ---- addresses

    def address(self, node: int, distance: int = 0) -> tuple[str, int]:
        return self.moved.get(node, self.ip.format(node)), self.base_port + node - 1 + distance

    @property
    def addresses(self) -> list[tuple[str, int]]:
        return list(map(self.address, self.nodes))

    @property
    def connect(self) -> str:
        return ",".join(map(self.host, self.nodes))

    @property
    def quorum_ports(self) -> str:
        return ",".join("%s:%d" % self.address(node, QUORUM) for node in self.nodes)

    def peer_host(self, node: int, reader: int) -> str:
        """How the file of `reader` spells the host of `node`."""
        return self.address(node)[0]

    def server_line(self, node: int, reader: int = 0) -> str:
        ip, port = self.address(node)
        role = ":observer" if node in self.observers else ""
        return f"server.{node}={self.peer_host(node, reader)}:{port + QUORUM}:{port + ELECTION}{role};{ip}:{port}"

    # ---- files

    def path(self, node: int, *names: str) -> pathlib.Path:
        return pathlib.Path(self.directory, f"node-{node}", *names)

    def data(self, node: int) -> pathlib.Path:
        return self.path(node, "data")

    def server_log(self, node: int) -> harness.ServerLog:
        """It cannot be flushed, because SIGHUP would end ZooKeeper."""
        return harness.ServerLog(self.path(node, "log"))

    def reset_configuration(self, *nodes: int) -> None:
        """Writes myid, and a zoo.cfg that lists `self.nodes`. As in a new container, nothing that a reconfig wrote is left."""
        for node in nodes or self.nodes:
            members = "".join(self.server_line(member, node) + "\n" for member in self.nodes)
            self.data(node).mkdir(parents=True, exist_ok=True)
            (self.data(node) / "myid").write_text(f"{node}\n")
            for file in self.path(node).glob("zoo.cfg.*"):
                file.unlink()
            self.path(node, "zoo.cfg").write_text(f"dataDir={self.data(node)}\n{COMMON_LINES}{self.lines}\n{members}")

    def wipe(self, *nodes: int) -> None:
        """Kills the nodes, and deletes their data."""
        self.kill(*nodes)
        for node in nodes or self.nodes:
            shutil.rmtree(self.data(node))
        self.reset_configuration(*nodes)

    # ---- processes

    def pid(self, node: int) -> int:
        return self._processes[node].pid

    def runs(self, node: int) -> bool:
        return node in self._processes and self._processes[node].poll() is None

    def start(self, *nodes: int) -> None:
        """Starts those that do not run. Does not wait."""
        for node in nodes or self.nodes:
            if self.runs(node):
                continue
            with open(self.path(node, "log"), "ab") as log:
                self._processes[node] = subprocess.Popen(self.command(self.path(node, "zoo.cfg")), stdin=subprocess.DEVNULL,
                                                         stdout=log, stderr=log)

    def signal(self, number: int, *nodes: int) -> None:
        for node in filter(self.runs, nodes or self.nodes):
            self._processes[node].send_signal(number)

    def pause(self, *nodes: int) -> None:
        harness.pause_and_wait(*(self._processes[node].pid for node in filter(self.runs, nodes or self.nodes)))

    def kill(self, *nodes: int) -> None:
        self.stop(*nodes, number=signal.SIGKILL)

    def stop(self, *nodes: int, number: int | None = None) -> None:
        """Signals the nodes at the same moment, by default with SIGTERM, and waits until they have exited."""
        self.signal(number or signal.SIGTERM, *nodes)
        harness.wait_until(lambda: not any(map(self.runs, nodes or self.nodes)), "the nodes have exited")

    def up(self, *nodes: int) -> None:
        """Starts the nodes, and waits until they and the running ones of `self.nodes` are in sync."""
        self.start(*nodes)
        expected = sorted({*(nodes or self.nodes), *filter(self.runs, self.nodes)})
        self.wait_for(lambda: self._are_in_sync(expected), f"nodes {expected} are in sync")

    def rolling_restart(self, *nodes: int) -> None:
        """The leader comes last: a ZooKeeper server with an old file cannot follow a leader that only the new files list."""
        leader = self.leader()
        for node in sorted(nodes or self.nodes, key=lambda node: node == leader):
            self.stop(node)
            self.up(node)

    def _are_in_sync(self, nodes: list[int]) -> bool:
        """Troupe's nodes must also have reached the base level. ZooKeeper has no such metric."""
        reports = []
        for node in nodes:
            assert self.runs(node), f"node {node} has exited:{self.server_log(node).tail()}"
            reports.append(harness.parse_metrics(harness.four_letter_word(self.address(node), "mntr")))
        leaders = [node for node in nodes if self.mode(node) in ("leader", "standalone")]
        return (leaders == [self._leader_in_sync_with(nodes)]
                and all(report and report.get("ensemble_level", BASE_LEVEL) >= BASE_LEVEL for report in reports))

    def wait_for(self, condition: Callable[[], Any], what: str) -> Any:
        return harness.wait_until(condition, f"{type(self).__name__}: {what}", 3 * harness.PATIENCE_S, pause_s=0.2)

    def close(self, failed: bool = False) -> None:
        self.kill(*self._processes)
        harness.end_processes_of(self.directory)
        for node in self._processes if failed else ():
            text = self.path(node, "log").read_text(errors="replace")
            lines = [line[:250] for line in text.splitlines() if not LOG_NOISE.search(line)]
            print(f"---- log of {type(self).__name__} at {self.host(node)}", *lines[-20:], sep="\n", flush=True)
        os.close(self._guard)
        shutil.rmtree(self.directory, ignore_errors=True)


class ZooKeeper(ZooServers):
    java = JAVA

    def classpath(self) -> str:
        return zookeeper_classpath()

    def command(self, zoo_cfg: pathlib.Path) -> list[str]:
        return [*self.java, f"-Xmx{self.memory_mib or 256}m", "-Dorg.slf4j.simpleLogger.showDateTime=true",
                "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS", *self.flags,
                "-cp", self.classpath(), "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(zoo_cfg)]


class DebianZooKeeper(ZooKeeper):
    """An older release: 3.8 in Debian 12, and 3.9 in Debian 13."""

    def classpath(self) -> str:
        return ":".join(JARS)


class Troupe(ZooServers):
    executable = harness.EXECUTABLE

    def command(self, zoo_cfg: pathlib.Path) -> list[str]:
        memory = [f"--set=memory={self.memory_mib}MiB"] if self.memory_mib else []
        return [self.executable, "node", f"--zoo-cfg={zoo_cfg}", "--set=ballast=false", *memory, *self.flags]
