"""Measures one use of a feature for `./dev bench features`: CPU time, peak memory, and the longest stall of another client."""
import contextlib
import dataclasses
import itertools
import os
import pathlib
import threading
import time

from servers import harness
import raw_client  # `servers` has put the folders of these two on the path.
from peak_memory import resident_mib

SAMPLE_S = 0.005
SAMPLES_PER_SEARCH = 20  # A search for new processes reads all of /proc.


@dataclasses.dataclass
class Figures:
    cpu_ms: float = 0
    peak_mib: float = 0
    stall_ms: float | None = None  # None: no node served


@dataclasses.dataclass
class Process:
    parent: int
    cpu_s: float  # with that of its children that have ended
    mib: float


def read_process(pid: int) -> Process | None:
    """None if the process is gone. Its CPU clock is exact, whereas /proc counts in ticks of 10 ms."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        own_s = time.clock_gettime(~pid << 3 | 2)  # what clock_getcpuclockid() returns on Linux
    except OSError:
        return None
    return Process(int(fields[1]), own_s + (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK"), resident_mib(pid))


def processes_of(ensemble: harness.Ensemble) -> set[int]:
    """With their children, because a child that has ended has no command line, and its parent may wait for it much later."""
    found = set(harness.processes_of(ensemble.directory))
    for pid in list(found):
        with contextlib.suppress(OSError):
            for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
                found.update(map(int, file.read_text().split()))
    return found


class Bystander(threading.Thread):
    """Sends `sync`, which passes the node's I/O thread and the leader but no disk. The time to reconnect counts as a stall."""

    def __init__(self, address: tuple[str, int]) -> None:
        super().__init__(daemon=True)
        self.address = address
        self.longest_s = 0.0
        self.ended = threading.Event()
        self.client = self.connect()

    def connect(self) -> raw_client.RawClient:
        client = raw_client.RawClient(self.address)
        client.connect()
        return client

    def ask(self) -> None:
        while not self.ended.is_set():
            with contextlib.suppress(OSError, raw_client.Closed):
                self.client.request(raw_client.SYNC, raw_client.string("/"))
                return
            self.client.socket.close()
            with contextlib.suppress(OSError, raw_client.Closed):
                self.client = self.connect()
            time.sleep(SAMPLE_S)

    def run(self) -> None:
        while not self.ended.is_set():
            began = time.monotonic()
            self.ask()
            self.longest_s = max(self.longest_s, time.monotonic() - began)
            self.ended.wait(SAMPLE_S)

    def finish(self) -> float:
        self.ended.set()
        self.join()
        with contextlib.suppress(OSError, raw_client.Closed), self.client:
            self.client.request(raw_client.CLOSE)
        return self.longest_s * 1000


class Meter:
    """A `with` block. It counts the command, and what the processes of the ensemble use beyond their state at its start."""

    def __init__(self, ensemble: harness.Ensemble | None, with_bystander: bool) -> None:
        self.figures = Figures()
        self.command = 0  # its process id; the caller adds its CPU time to `figures`
        self._ensemble = ensemble
        self._bystander = Bystander(ensemble.address(1)) if ensemble and with_bystander else None
        self._processes: dict[int, Process] = {}
        self._ended = threading.Event()
        self._sampler = threading.Thread(target=self._sample_until_end, daemon=True)

    def __enter__(self) -> "Meter":
        self._sample(searches=True)
        self._before = dict(self._processes)
        self._sampler.start()
        if self._bystander:
            self._bystander.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._sampler.join()
        self._sample(searches=False)
        self._sample(searches=True, only_new=True)  # The time of the search must not count for the others.
        self._count_peak()
        self.figures.cpu_ms += 1000 * (self._total_cpu_s() - sum(one.cpu_s for one in self._before.values()))
        if self._bystander:
            self.figures.stall_ms = self._bystander.finish()

    def _total_cpu_s(self) -> float:
        """The time of a process that has ended is part of its parent's."""
        counted = {self.command, *self._processes}
        return sum(one.cpu_s for pid, one in self._processes.items()
                   if pid != self.command and (one.parent not in counted or os.path.exists(f"/proc/{pid}")))

    def _sample(self, searches: bool, only_new: bool = False) -> None:
        found = processes_of(self._ensemble) if searches and self._ensemble else set()
        for pid in found - set(self._processes) if only_new else found | set(self._processes):
            if now := read_process(pid):
                self._processes[pid] = now
            elif pid in self._processes:
                self._processes[pid] = dataclasses.replace(self._processes[pid], mib=0)

    def _count_peak(self) -> None:
        growth = [one.mib - (self._before[pid].mib if pid in self._before else 0)
                  for pid, one in self._processes.items() if pid != self.command]
        self.figures.peak_mib = max(self.figures.peak_mib, resident_mib(self.command) + max([0, *growth]))

    def _sample_until_end(self) -> None:
        for turn in itertools.count(1):
            if self._ended.wait(SAMPLE_S):
                return
            self._sample(searches=turn % SAMPLES_PER_SEARCH == 0)
            self._count_peak()
