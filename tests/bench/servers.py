"""What is measured: ensembles of Troupe and of Apache ZooKeeper on loopback that are used alike, and the programs that load them.

Everything runs in a scratch folder of its own below build/. At the end, however it comes, the processes end and the folder goes."""
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/ensemble"))
os.environ.setdefault("TROUPE", str(SOURCE / "build/troupe"))  # which harness.py looks for

import harness  # noqa: E402
import zoo_servers  # noqa: E402

PROGRAMS = pathlib.Path(os.environ.get("BENCH_PROGRAMS", SOURCE / "build/release/tests/bench"))
ZOOKEEPER_VERSION = zoo_servers.ZOOKEEPER_VERSION
HEAP_MIB = 4096  # with ZooKeeper's own default, 1 GB, a million znodes are mostly garbage collection


class Failure(Exception):
    """Something could not be measured."""


class TlsPorts:
    """Certificates in `directory`, and a TLS port for each node. Clients and peers authenticate with certificates."""

    def __init__(self, directory, nodes):
        code, _, err = harness.run("certs", f"--dir={directory}", "--server-auth", "127.0.0.1", "app")
        if code != 0:
            raise Failure("troupe certs: " + err)
        self.ca, self.of_nodes, self.of_clients = (f"{directory}/{name}.pem" for name in ("ca", "127.0.0.1", "app"))
        first = harness.free_ports(len(nodes))
        self.ports = {node: first + node - 1 for node in nodes}
        self.connect = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())


class Servers:
    """What both have in common. `start_node(i)` does not wait until the node serves."""

    tls = None  # the TlsPorts of an ensemble that has them

    def pids(self):
        return [self.pid(i) for i in self.nodes]

    def resident_mb(self):
        pages = sum(int(pathlib.Path("/proc/%d/statm" % pid).read_text().split()[1]) for pid in self.pids())
        return pages * os.sysconf("SC_PAGESIZE") / 1e6

    def kill_all(self):
        harness.kill_and_wait(*self.pids())

    def drop_cached_files(self):
        """As after a start of the machine, but for the programs."""
        for name in pathlib.Path(self.directory).rglob("*"):
            if not name.is_file():
                continue
            with open(name, "rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def start_all(self):
        for i in self.nodes:
            self.start_node(i)


class Troupe(Servers, harness.Ensemble):
    name = "Troupe"

    def start_node(self, i):
        self.restart(i)

    def enable_tls(self, for_peers=True):
        self.tls = TlsPorts(self.directory + "/certs", self.nodes)
        self.down()
        for node, port in self.tls.ports.items():
            self.configure(node, {"secure-client-port": port})
            for prefix in ("tls", "peer-tls") if for_peers else ("tls",):
                self.configure(node, {f"{prefix}-certificate": f'"{self.tls.of_nodes}"', f"{prefix}-ca": f'"{self.tls.ca}"'})
        self.up()

    def actor_ports(self):
        return ",".join("127.0.0.1:" + self.setting(i, "actor-port") for i in self.nodes)

    def created_at(self, path):
        """The zxid."""
        said = self.tool("cli", "--server=" + self.connect, "stat", path)
        return int(re.search(r"cZxid = (\w+)", said).group(1), 16)


class OtherTroupe(Troupe):
    """An ensemble of another executable."""

    def __init__(self, executable, size, settings=None):
        self.name = self.executable = executable
        super().__init__(size, settings)

    def spawn(self, node, log):
        return super().spawn(node, log, self.executable)

    def tool(self, *arguments):
        done = subprocess.run([self.executable, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode != 0:
            raise Failure("%s %s: exit code %d\n%s" % (self.executable, arguments[0], done.returncode, done.stderr))
        return done.stdout


class ZooKeeperRelease(zoo_servers.ZooKeeper):
    """The release ZOOKEEPER_VERSION, from Maven Central."""
    name = "ZooKeeper"
    java = ["java", "-Djava.net.preferIPv4Stack=true"]  # with the optimizing compiler and the default collector


class ZooKeeper(Servers, ZooKeeperRelease):
    def __init__(self, size, more_lines=""):
        if not (shutil.which("java") and shutil.which("mvn")):
            raise Failure("ZooKeeper needs Java 25 and Maven 3.10 in PATH")
        super().__init__("maxClientCnxns=0\n" + more_lines, size=size, memory_mib=HEAP_MIB)
        try:
            self.up()
        except BaseException:
            self.close()
            raise

    def start_node(self, i):
        self.start(i)

    def wait_for_all(self):
        """Returns the leader's id, once all servers are in sync."""
        self.wait_for(lambda: self._are_in_sync(self.nodes), "all servers are in sync")
        return self.leader()

    def enable_tls(self):
        self.tls = TlsPorts(self.directory + "/certs", self.nodes)
        self.kill()
        lines = ["serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory", "sslQuorum=true"]
        for prefix in "ssl", "ssl.quorum":
            lines += [f"{prefix}.keyStore.location={self.tls.of_nodes}", f"{prefix}.trustStore.location={self.tls.ca}"]
        lines.append("ssl.clientHostnameVerification=false")  # The certificate of the clients names no host.
        for node, port in self.tls.ports.items():
            with open(self.path(node, "zoo.cfg"), "a") as zoo_cfg:
                print(*lines, f"secureClientPort={port}", "secureClientPortAddress=127.0.0.1", sep="\n", file=zoo_cfg)
        self.up()


class Machine:
    """The scratch folder, and the ensembles that run in it. They are started when somebody asks for them."""

    def __init__(self, nodes, with_zookeeper, other_executable=None):
        self.kinds = [Troupe, ZooKeeper] if with_zookeeper else [Troupe]
        if other_executable:
            self.kinds = [Troupe, functools.partial(OtherTroupe, other_executable)]
        self.nodes = nodes
        self._running = []

    def __enter__(self):
        build = SOURCE / "build"
        build.mkdir(exist_ok=True)
        self.scratch = tempfile.mkdtemp(prefix="bench-", dir=build)
        tempfile.tempdir = self.scratch  # where ensembles put theirs
        return self

    def __exit__(self, *_):
        self.stop()
        tempfile.tempdir = None
        shutil.rmtree(self.scratch, ignore_errors=True)

    def stop(self):
        self.warm = False
        while self._running:
            self._running.pop().close()

    def all(self, fresh=False, tls=False):
        """Troupe first."""
        if fresh or len(self._running) != len(self.kinds) or bool(self._running[0].tls) != tls:
            self.stop()
            for kind in self.kinds:
                self._running.append(kind(self.nodes))
                if tls:
                    self._running[-1].enable_tls()
        return self._running

    def troupe(self, fresh=False, settings=None):
        """While Troupe alone is measured, nothing else runs. `settings` are for a fresh one."""
        if fresh or len(self._running) != 1 or self._running[0].tls:
            self.stop()
            self._running.append(Troupe(self.nodes, settings))
        return self._running[0]


def run(program, *words, environment=()):
    """What a program of this folder prints, line by line."""
    done = subprocess.run([PROGRAMS / program, *map(str, words)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, env={**os.environ, **dict(environment)})
    if done.returncode != 0:
        said = "\n".join(done.stderr.strip().splitlines()[:5])
        raise Failure("%s %s: exit code %d\n%s" % (program, " ".join(map(str, words)), done.returncode, said))
    return [json.loads(line) for line in done.stdout.splitlines()]


def zkload(servers, *words, connect=None):
    """The report of a load on an ensemble."""
    pids = ",".join(map(str, servers.pids()))
    if tls := getattr(servers, "tls", None):
        words, connect = (*words, "--tls-ca", tls.ca, "--tls-certificate", tls.of_clients), connect or tls.connect
    return run("zkload", *words, "--pids", pids, connect or servers.connect)[0]


class EchoLimit:
    """echo_limit as an ensemble of one."""

    def __enter__(self):
        port = harness.free_ports(1)
        self.connect = "127.0.0.1:%d" % port
        self._child = subprocess.Popen([PROGRAMS / "echo_limit", str(port)], stdin=subprocess.DEVNULL)
        return self

    def __exit__(self, *_):
        self._child.kill()
        self._child.wait()

    def pids(self):
        return [self._child.pid]


class WriteLimit:
    """write_limit as an ensemble of three. Its files are in `directory`."""

    def __init__(self, directory):
        self._directory = directory

    def __enter__(self):
        port = harness.free_ports(1)
        self.connect = "127.0.0.1:%d" % port
        self._leader = subprocess.Popen([PROGRAMS / "write_limit", str(port), self._directory], stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, text=True)
        try:
            self._pids = [int(pid) for pid in re.findall(r"\d+", self._leader.stdout.readline())]
            if not self._pids:
                raise Failure("write_limit did not start: exit code %d" % self._leader.wait())
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._leader.kill()
        self._leader.communicate()  # The pipe closes when the followers have ended too.

    def pids(self):
        return self._pids


def this_cpu():
    """As the tables name it, for example "2 cores of AMD EPYC"."""
    found = re.search(r"^model name\s*:(.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.M)
    model = re.sub(r"\((R|TM)\)| Processor| CPU", "", found[1]) if found else os.uname().machine
    cores = len(os.sched_getaffinity(0))
    return "%d %s of %s" % (cores, "core" if cores == 1 else "cores", " ".join(model.split()))


def this_setup(with_zookeeper: bool) -> str:
    """The CPU and the releases, for the caption of a table."""
    release = subprocess.check_output([harness.EXECUTABLE, "--version"], text=True).split()[1]
    return f"{this_cpu()} with Troupe {release}" + (f" and ZooKeeper {ZOOKEEPER_VERSION}" if with_zookeeper else "")


def seconds_to_first_read(servers, path):
    """From the start of all nodes. The short session timeout is for a server that accepts a connection and never answers."""
    began = time.monotonic()
    servers.start_all()
    zkload(servers, "--wait-read", path, "--seconds", 300, "--timeout", 4000)
    return time.monotonic() - began
