"""One run of a workload: fresh servers, their warm-up, the limited link or the injected latency, and what the servers consume."""
import contextlib
import ctypes
import dataclasses
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from unittest import mock

import deployed_points
import load_points
import servers
from servers import zoo_servers

CLONE_NEWNET = 0x40000000
PAYLOAD_SHARE = 1448 / 1514  # of an Ethernet frame, with TCP timestamps
WARM_UP_SCALE = 0.02
SAMPLE_S = 0.05
LIBC = ctypes.CDLL(None)


@dataclasses.dataclass
class Workload:
    script: str
    request_mib: int = 1
    memory_mib: int = 1024
    mbit_per_s: int = 1000


def cpu_seconds(task):
    """`task` is the folder of a process or thread in /proc."""
    fields = (task / "stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Measured(servers.Servers):
    """CPU is the total of all nodes, and memory that of the largest."""

    def __init__(self, workload, size):
        super().__init__("maxClientCnxns=0", ["-Djute.maxbuffer=%d" % (workload.request_mib * 2**20 - 1)], size=size,
                         memory_mib=workload.memory_mib)
        self.words = ["--workload", workload.script, "--timeout", 40_000]
        self.peak_mib = 0

    def start_node(self, i):
        self.start(i)

    def processes(self):
        return [pathlib.Path("/proc/%d" % pid) for pid in self.pids()]

    def cpu_s(self):
        return sum(map(cpu_seconds, self.processes()))

    def warm_up(self, how):
        servers.zkload(self, *self.words, "--scale", min(how.scale, WARM_UP_SCALE), "--rounds", 2, "--seconds", how.timeout, "--clean-up")

    def sample_memory(self):
        time.sleep(SAMPLE_S)
        for node, process in zip(self.nodes, self.processes()):
            found = re.search(r"RssAnon:\s*(\d+)", (process / "status").read_text())
            if not found:
                raise servers.Failure("the server has exited:" + self.server_log(node).tail())
            self.peak_mib = max(self.peak_mib, int(found[1]) / 1024)

    def settle(self):
        """A snapshot or checkpoint in progress belongs to the load before it."""
        for _ in range(30):
            before = self.cpu_s()
            for _ in range(6):
                self.sample_memory()
            if self.cpu_s() - before < 0.015:
                return

    def disk_mb(self):
        """What the block device has written, or None. /proc/PID/io would count Java's sockets, or whole folios for each dirty page."""
        with open(self.path(1, "zoo.cfg")) as file:
            LIBC.syncfs(file.fileno())
            device = os.fstat(file.fileno()).st_dev
        counters = pathlib.Path("/sys/dev/block/%d:%d/stat" % (os.major(device), os.minor(device)))
        return int(counters.read_text().split()[6]) * 512e-6 if counters.exists() else None


class Troupe(Measured, zoo_servers.Troupe):
    name = "Troupe"


class ZooKeeper(Measured, servers.ZooKeeperRelease):
    # Compiler threads must not exit, or `cpu_s` could not subtract their time.
    java = [*servers.ZooKeeper.java, "-XX:+ExitOnOutOfMemoryError", "-XX:-UseDynamicNumberOfCompilerThreads"]

    def __init__(self, workload, size):
        super().__init__(workload, size)
        self.memory_mib = workload.memory_mib * 3 // 4
        self.flags.append("-XX:MaxRAM=%dm" % workload.memory_mib)

    def cpu_s(self):
        """Without the JIT compilers, which are idle in a server that has run for days."""
        compiling_s = 0
        for thread in [thread for process in self.processes() for thread in (process / "task").iterdir()]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if "CompilerThre" in (thread / "comm").read_text():
                    compiling_s += cpu_seconds(thread)
        return super().cpu_s() - compiling_s

    def warm_up(self, how):
        end = time.monotonic() + how.warmup
        while time.monotonic() < end:
            super().warm_up(how)
        # The heap shrinks, so that the garbage of the warm-up does not count.
        if any(subprocess.call(["jcmd", str(pid), "GC.run"], stdout=subprocess.DEVNULL) for pid in self.pids()):
            raise servers.Failure("jcmd could not start a garbage collection")


def prepare(kinds, how):
    """Moves this process into a new network namespace, so that the limit on loopback affects no other program."""
    os.environ["PATH"] += ":/usr/sbin"
    if ZooKeeper in kinds:
        if not (shutil.which("mvn") and shutil.which("jcmd")):
            sys.exit("Maven or jcmd is missing: put Maven 3.10 and the JDK of Java 25 in PATH")
        zoo_servers.zookeeper_classpath()  # The new namespace has no way to Maven Central.
    if how.deployed:
        return
    if not shutil.which("tc"):
        sys.exit("tc is missing: install Debian's package iproute2")
    if LIBC.unshare(CLONE_NEWNET) != 0 or subprocess.call("ip link set lo up mtu 1500".split()) != 0:
        sys.exit("cannot create a network namespace for the limited link: run as root")


@contextlib.contextmanager
def limited_link(mbit_per_s):
    subprocess.check_call(f"tc qdisc add dev lo root tbf rate {mbit_per_s}mbit burst 1mb latency 200ms".split())
    try:
        yield
    finally:
        subprocess.check_call("tc qdisc del dev lo root".split())


def play(server, how, connect, helper_pids=()):
    """The report of zkload."""
    command = [servers.PROGRAMS / "zkload", *server.words, "--scale", how.scale, "--rounds", how.rounds, "--seconds", how.timeout,
               "--pids", ",".join(map(str, [*server.pids(), *helper_pids])), connect]
    end = time.monotonic() + how.timeout
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as load:
        try:
            while load.poll() is None:
                server.sample_memory()
                if time.monotonic() > end:
                    raise servers.Failure("not finished after %g s; raise --timeout" % how.timeout)
        finally:
            load.kill()
        if load.returncode != 0:
            raise servers.Failure(load.stderr.read().strip())
        return json.load(load.stdout)


@contextlib.contextmanager
def standalone(kind, workload, how):
    """The server, and a function that plays the workload."""
    def play_on_link():
        with limited_link(workload.mbit_per_s):
            return play(server, how, server.connect)

    with contextlib.closing(kind(workload, 1)) as server:
        server.up()
        yield server, play_on_link


@contextlib.contextmanager
def deployed(kind, workload, how):
    """Likewise."""
    def play_with_latency():
        deployment.set_latency(*deployed_points.PROFILES[how.deployed])
        return play(ensemble, how, ensemble.host(ensemble.followers()[0]), [deployment.relay_pid])

    with contextlib.ExitStack() as stack:
        stack.enter_context(mock.patch.object(tempfile, "tempdir", "/dev/shm"))
        ensemble = stack.enter_context(contextlib.closing(kind(workload, 3)))
        deployment = deployed_points.Deployment(stack, ensemble)
        ensemble.up()
        yield ensemble, play_with_latency


def measure(kind, workload, how):
    with (deployed if how.deployed else standalone)(kind, workload, how) as (server, play_workload):
        server.warm_up(how)
        server.settle()
        server.peak_mib = 0
        disk_mb, cpu_s = server.disk_mb(), server.cpu_s()
        report = play_workload()
        server.settle()
        return {"time": report["seconds"], "CPU": server.cpu_s() - cpu_s, "memory": server.peak_mib,
                "disk": None if disk_mb is None else server.disk_mb() - disk_mb, "connections": report["drops"],
                "link": None if how.deployed else round(100 * report["rounds_mbit_s"] / (PAYLOAD_SHARE * workload.mbit_per_s)),
                "generator": report["client_cpu_s"], "others": load_points.run_of(report)["others"]}
