"""The harness's ensembles, with disks that can be filled and with a count of what their processes use."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Callable
from typing import Any

from kazoo.client import KazooClient

import harness
import secure
import zoo_servers

ZOO_CFG = "initLimit=20\npreAllocSize=1024\nmaxSessionTimeout=120000\nreconfigEnabled=true\nextendedTypesEnabled=true\n"
MEMORY_MIB = 256
DISK_BYTES = 2 << 30


def zookeeper_command(zoo_cfg, flags=()):
    return [*zoo_servers.JAVA, f"-Xmx{MEMORY_MIB}m", "-Dorg.slf4j.simpleLogger.showDateTime=true", *flags,
            "-cp", zoo_servers.zookeeper_classpath(), "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(zoo_cfg)]


@contextlib.contextmanager
def superuser(connect):
    client = KazooClient(connect, timeout=30, command_retry={"max_tries": 10}, auth_data=[("digest", zoo_servers.SUPERUSER)],
                         **secure.kazoo_options())
    try:
        client.start(harness.PATIENCE_S)
        yield client
    finally:
        harness.close_client(client)


def ephemeral_owners(connect: str) -> set[int]:
    with superuser(connect) as client:
        return {stat.ephemeralOwner for _, stat in harness.tree_through(client).values()} - {0}


def close_and_keep_logs(ensemble, prefix):
    for node in ensemble.nodes:
        with contextlib.suppress(FileNotFoundError):
            shutil.copy(ensemble.path(node, "log"), f"{prefix}-{node}.log")
    ensemble.close()


class Measured(zoo_servers.ZooServers):
    """Each data directory is a tmpfs, so the caller needs a mount namespace of its own."""

    def __init__(self):
        super().__init__(ZOO_CFG + (secure.zoo_cfg() if secure.is_on() else ""), memory_mib=MEMORY_MIB)
        self._usage = {}
        for node in self.nodes:
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", self.data(node)], check=True)
        self.reset_configuration()
        if secure.is_on():
            harness.TLS_PORTS.update({port: secure.context() for _, port in self.addresses})

    def server_line(self, node: int, reader: int = 0) -> str:
        """The part after the semicolon would open a client port without TLS."""
        line = super().server_line(node, reader)
        return line.partition(";")[0] if secure.is_on() else line

    def reset_configuration(self, *nodes: int) -> None:
        super().reset_configuration(*nodes)
        if not secure.is_on():
            return
        for node in nodes or self.nodes:
            with open(self.path(node, "zoo.cfg"), "a") as file:
                file.write("secureClientPortAddress=%s\nsecureClientPort=%d\n" % self.address(node))

    def wait_for(self, condition: Callable[[], Any], what: str) -> Any:
        """Polls seldom, because the four-letter words add to the measured CPU time."""
        return harness.wait_until(condition, f"{type(self).__name__}: {what}", 3 * harness.PATIENCE_S, pause_s=0.7)

    def leave_free(self, free_bytes, *nodes):
        for node in nodes or self.nodes:
            size = shutil.disk_usage(self.data(node)).used + free_bytes
            # A server may have written since, and a tmpfs cannot shrink below its content.
            while subprocess.run(["mount", "-o", f"remount,size={size}", self.data(node)], capture_output=True).returncode != 0:
                size += 4096
                assert size < 2 * DISK_BYTES, f"cannot resize {self.data(node)}"

    def usage(self):
        """The CPU seconds of all processes so far, and the highest resident memory of any of them in MiB."""
        for pid in map(self.pid, filter(self.runs, self.nodes)):
            ticks = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13]
            if peak := re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()):
                self._usage[pid] = (sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"), int(peak[1]) // 1024)
        return sum(cpu for cpu, _ in self._usage.values()), max((memory for _, memory in self._usage.values()), default=0)

    def stop(self, *nodes, number=None):
        self.usage()
        super().stop(*nodes, number=number)

    def close(self, failed=False):
        self.kill()
        for node in self.nodes:
            subprocess.run(["umount", self.data(node)], check=True)
        super().close(failed)


class Troupe(Measured, zoo_servers.Troupe):
    pass


class ZooKeeper(Measured):
    executable = None  # Troupe's, while it runs in ZooKeeper's place

    def command(self, zoo_cfg):
        return Troupe.command(self, zoo_cfg) if self.executable else zookeeper_command(zoo_cfg, self.flags)
