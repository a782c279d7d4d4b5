"""The operations of `./dev bench recovery`. Each brings the servers into the state that it needs, so any selection of them works."""
import contextlib
import dataclasses
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator

import points
import servers
from servers import harness, zoo_servers
from peak_memory import PeakMemory  # `servers` has put its folder on the path.
from workload_runs import cpu_seconds

VOTER, OBSERVER = 1, 2
FULL_SPEED = ("--clients", 2, "--depth", 512)


@dataclasses.dataclass
class Tree:
    title: str
    znodes: int
    value_bytes: int
    updates: int  # about five sixths of those that make Troupe's checkpoint due
    observers: int = 3
    heap_mib: int = servers.HEAP_MIB

    def last_path(self) -> str:
        """Of the znodes that `zkload --fill` makes."""
        directory, leaf = divmod(self.znodes - 1, 1000)
        return f"/zkload/a{directory // 1000}/b{directory % 1000:03}/n{leaf:03}"


@dataclasses.dataclass
class Figures:
    seconds: float = 0
    cpu_s: float | None = None
    peak_mib: float | None = None
    read_mb: float | None = None
    read_s: float | None = None
    percentiles_ms: tuple[float, ...] = ()


def plain_read(files: Iterable[pathlib.Path]) -> Figures:
    buffer = bytearray(1 << 20)
    total = 0
    began = time.monotonic()
    for name in files:
        with open(name, "rb", buffering=0) as file:
            while count := file.readinto(buffer):
                total += count
    return Figures(read_mb=total / 1e6, read_s=time.monotonic() - began)


class Site(servers.Servers):
    """One voter, and observers that do not run before `join`."""

    def __init__(self, tree: Tree, steady_s: float, timeout_s: float, lines: str = "", memory_mib: int | None = None) -> None:
        super().__init__("standaloneEnabled=false\n" + lines, size=1 + tree.observers, memory_mib=memory_mib)
        self.tree = tree
        self.steady_s = steady_s
        self.timeout_s = timeout_s
        self.observers = set(self.nodes) - {VOTER}
        self.reset_configuration()
        self.long_log_after: int | None = None  # the zxid of a checkpoint
        self.seeds = itertools.count(1)

    def pids(self) -> list[int]:
        return [self.pid(node) for node in self.nodes if self.runs(node)]

    def cpu_s(self) -> float:
        return sum(cpu_seconds(pathlib.Path(f"/proc/{pid}")) for pid in self.pids())

    def data_files(self) -> list[pathlib.Path]:
        """Those that are read for comparison."""
        return []

    def wait_while_running(self, node: int, condition: Callable[[], object], what: str) -> None:
        harness.wait_until(lambda: condition() or not self.runs(node), what, self.timeout_s, pause_s=0.005)
        if not self.runs(node):
            raise servers.Failure(f"node {node} has exited:{self.server_log(node).tail()}")

    @contextlib.contextmanager
    def background_load(self, node: int, *words: object) -> Iterator[subprocess.Popen]:
        command = [servers.PROGRAMS / "zkload", *words, "--seconds", 2 * self.timeout_s, self.host(node)]
        with subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as load:
            try:
                yield load
            finally:
                load.kill()

    def serve(self, node: int) -> None:
        """Returns after the first read. The short session timeout is for a server that accepts a connection and never answers."""
        self.start(node)
        with self.background_load(node, "--wait-read", self.tree.last_path(), "--timeout", 4000) as reader:
            self.wait_while_running(node, lambda: reader.poll() is not None, f"node {node} serves")
        if reader.returncode != 0:
            raise servers.Failure(f"the first read at node {node} failed")

    def random_updates(self) -> tuple[object, ...]:
        return ("--filled", "--keys", self.tree.znodes, "--size", self.tree.value_bytes, "--mix", "set=100", "--warmup", 0,
                "--seed", next(self.seeds))

    def checkpoint_zxid(self) -> int:
        """ZooKeeper's snapshots are ignored, so it gets the updates once."""
        return 0

    def missing_updates(self) -> int:
        return self.tree.updates

    def lengthen_log(self) -> None:
        self.serve(VOTER)
        if self.long_log_after == self.checkpoint_zxid():
            return
        count = self.missing_updates()
        report = servers.zkload(self, *self.random_updates(), *FULL_SPEED, "--requests", count, "--seconds", self.timeout_s,
                                connect=self.host(VOTER))
        if report["ops"] != count:
            raise servers.Failure(f"only {report['ops']} of {count} updates were made; raise --timeout")
        self.long_log_after = self.checkpoint_zxid()

    @contextlib.contextmanager
    def measured(self, figures: Figures) -> Iterator[PeakMemory]:
        """The CPU time is that of all nodes. The caller names the processes whose memory counts."""
        cpu_before_s = self.cpu_s()
        began = time.monotonic()
        with PeakMemory() as peak:
            yield peak
            figures.seconds = time.monotonic() - began
        figures.cpu_s = (figures.cpu_s or 0) + self.cpu_s() - cpu_before_s
        figures.peak_mib = peak.mib

    def measure_start(self, node: int, figures: Figures) -> Figures:
        with self.measured(figures) as peak:
            self.start(node)
            peak.pids.append(self.pid(node))
            self.serve(node)
        return figures

    # ---- operations

    def restart(self) -> Figures:
        self.kill()
        return self.measure_start(VOTER, plain_read(self.data_files()))

    def cold(self) -> Figures:
        self.kill()
        self.drop_cached_files()
        figures = plain_read(self.data_files())
        self.drop_cached_files()
        return self.measure_start(VOTER, figures)

    def replay(self) -> Figures:
        self.lengthen_log()
        return self.restart()

    def steady(self) -> Figures:
        self.lengthen_log()
        figures = Figures()
        with self.measured(figures) as peak:
            peak.pids += self.pids()
            report = servers.zkload(self, *self.random_updates(), "--clients", 8, "--depth", 128, "--rate", 10_000,
                                    "--seconds", self.steady_s, connect=self.host(VOTER))
        figures.percentiles_ms = tuple(report["all"][key] / 1000 for key in ("p50_us", "p99_us", "max_us"))
        return figures

    def join(self) -> Figures:
        self.lengthen_log()
        figures = plain_read(self.data_files())
        with self.background_load(VOTER, *self.random_updates(), *FULL_SPEED, "--rate", 1000):
            return self.measure_start(OBSERVER, figures)


class Troupe(Site, zoo_servers.Troupe):
    name = "Troupe"

    def fill(self) -> None:
        self.nodes = [VOTER]  # With absent members, each start would wait a second for them.
        self.reset_configuration()
        self.up()
        servers.zkload(self, "--fill", self.tree.znodes, "--size", self.tree.value_bytes, *points.MANY, connect=self.host(VOTER))

    def list_observers(self) -> None:
        if self.nodes == [VOTER]:
            self.kill()
            self.nodes += sorted(self.observers)
            self.reset_configuration()

    def export_to(self, zookeeper: Site) -> None:
        self.kill()
        self.run_command(Figures(), "export", f"--data={self.data(VOTER) / 'troupe'}", f"--zookeeper={zookeeper.data(VOTER)}",
                         "--accept-data-loss")

    def checkpoint_file(self) -> pathlib.Path:
        return self.data(VOTER) / "troupe/state/data.mdb"

    def data_files(self) -> list[pathlib.Path]:
        return [self.checkpoint_file(), self.data(VOTER) / "troupe/log/data.mdb"]

    def checkpoint_zxid(self) -> int:
        return int(self.wait_for_metric(VOTER, "checkpoint_zxid", at_least=0))

    def missing_updates(self) -> int:
        zxid = int(re.search(r"Zxid: (\w+)", harness.four_letter_word(self.address(VOTER), "srvr"))[1], 16)
        start_of_epoch = zxid >> 32 << 32
        return max(1, self.tree.updates - (zxid - max(start_of_epoch, self.checkpoint_zxid())))

    def run_command(self, figures: Figures, *words: str, with_nodes: bool = False) -> Figures:
        with self.measured(figures) as peak:
            before = os.times()
            with subprocess.Popen([self.executable, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True) as command:
                peak.pids += [command.pid, *(self.pids() if with_nodes else [])]
                try:
                    printed = command.communicate(timeout=self.timeout_s)[0]
                finally:
                    command.kill()
            after = os.times()
            figures.cpu_s = after.children_user + after.children_system - before.children_user - before.children_system
        if command.returncode != 0:
            raise servers.Failure(f"troupe {words[0]}: exit code {command.returncode}\n{printed}")
        return figures

    def read_backup(self, *words: str) -> Figures:
        repository = self.path(VOTER, "backups")
        if not repository.exists():
            self.backup()
        figures = plain_read(filter(pathlib.Path.is_file, repository.rglob("*")))
        return self.run_command(figures, *words, f"--repository={repository}")

    def is_rewrite_nearly_done(self) -> bool:
        old = self.checkpoint_file()
        with contextlib.suppress(FileNotFoundError):
            return (old.with_name("data.mdb.incoming") / "data.mdb").stat().st_size >= 0.8 * old.stat().st_size
        return False

    # ---- operations

    def copy(self) -> Figures:
        """The copy stays until the end, because freeing it would disturb the next operation."""
        began = time.monotonic()
        with open(shutil.copyfile(self.checkpoint_file(), self.path(VOTER, "copy")), "rb") as copy:
            os.fsync(copy.fileno())
        return Figures(time.monotonic() - began, read_mb=self.checkpoint_file().stat().st_size / 1e6)

    def backup(self) -> Figures:
        self.lengthen_log()
        harness.new_repository(self.path(VOTER, "backups"))
        return self.run_command(plain_read(self.data_files()), "backup", "now", f"--zoo-cfg={self.path(VOTER, 'zoo.cfg')}",
                                '--set=backup={to="%s"}' % self.path(VOTER, "backups"))

    def verify(self) -> Figures:
        return self.read_backup("backup", "verify")

    def restore(self) -> Figures:
        return self.read_backup("restore", "--drill", f"--into={self.path(VOTER, 'restored')}")

    def worst(self) -> Figures:
        if self.checkpoint_file().stat().st_size < 24 << 20:
            raise servers.Failure("a checkpoint this small is not rewritten; raise --scale")
        self.serve(VOTER)
        with self.background_load(VOTER, *self.random_updates(), *FULL_SPEED):
            self.wait_while_running(VOTER, self.is_rewrite_nearly_done, "a rewrite of the checkpoint is nearly done")
            self.kill()
        return self.restart()

    def rewrite(self) -> Figures:
        """Follows `worst`, after which a checkpoint is due."""
        figures = Figures()
        with self.measured(figures) as peak:
            peak.pids += self.pids()
            self.wait_for_metric(VOTER, "checkpoints_total", at_least=1, deadline_s=self.timeout_s)
        return figures

    def steady(self) -> Figures:
        figures = super().steady()
        if self.long_log_after == self.checkpoint_zxid():
            print("(no checkpoint ended during the steady updates; raise --seconds)")
        return figures

    def join(self) -> Figures:
        self.list_observers()
        return super().join()

    def recover(self) -> Figures:
        self.list_observers()
        for node in self.nodes:
            self.serve(node)
        self.wait_for_all()
        self.kill(VOTER)
        figures = plain_read(self.data(OBSERVER).glob("troupe/*/data.mdb"))
        self.run_command(figures, "recover", f"--zoo-cfg={self.path(OBSERVER, 'zoo.cfg')}", "--yes", with_nodes=True)
        self.serve(OBSERVER)
        return figures


class ZooKeeper(Site, servers.ZooKeeperRelease):
    java = [*servers.ZooKeeper.java, "-XX:+ExitOnOutOfMemoryError"]

    def __init__(self, tree: Tree, steady_s: float, timeout_s: float) -> None:
        super().__init__(tree, steady_s, timeout_s, "initLimit=300\nsyncLimit=30\nmaxClientCnxns=0", tree.heap_mib)
        zoo_servers.zookeeper_classpath()  # The download must not count for the first start.
