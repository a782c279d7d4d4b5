"""The points with the disk and network latency of a deployment, in the form of points.py.

The latency is injected, for both sides alike. The data is on tmpfs, so that the real disk adds nothing."""
import concurrent.futures
import contextlib
import os
import struct
import subprocess
import tempfile
import typing
from unittest import mock

import load_points
import servers


class Latency(typing.NamedTuple):
    round_trip_us: int
    sync_us: int
    is_serial: bool = False  # Each node's disk serves one sync at a time. Otherwise, syncs overlap freely.

    @property
    def floor_us(self) -> int:
        return self.round_trip_us + self.sync_us


PROFILES = {"zones": Latency(1000, 1000), "slow disks": Latency(200, 5000), "serial disks": Latency(200, 5000, is_serial=True),
            "regions": Latency(30_000, 1000)}
LOADS = {
    "set-1x1 at the leader": load_points.LOADS["set-1x1"],
    "set-1x1 at a follower": load_points.LOADS["set-1x1"],
    "set-6x1": "--mix set=100 --clients 6 --depth 1",
    "set-32x1": load_points.LOADS["set-32x1"],
    "set-32x32": load_points.LOADS["set-32x32"],
    "hot-32x1": "--mix get=90,set=10 --clients 32 --depth 1 --keys 10 --base /hot",
}
LOADS_OF_FIVE = ("set-1x1 at a follower", "set-32x1", "hot-32x1")
LARGE_WRITES = "--mix set=100 --clients 32 --depth 8 --size 10000 --keys 200 --base /large"
PEER_PORT_DISTANCE = 500


def start(stack: contextlib.ExitStack, command: list) -> int:
    child = stack.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL))
    stack.callback(child.kill)
    return child.pid


def keep_cores_awake(stack):
    """Spins at idle priority, because a virtual core that sleeps can take a millisecond to wake up."""
    return [start(stack, ["chrt", "--idle", "0", "sh", "-c", "while kill -0 $PPID; do :; done"]) for _ in os.sched_getaffinity(0)]


class Deployment:
    """Starts a stopped ensemble behind the relay and the shim. Its latency starts at zero."""

    def __init__(self, stack, ensemble):
        self.ensemble = ensemble
        self._file = stack.enter_context(tempfile.NamedTemporaryFile())
        self.set_latency(0, 0)
        with mock.patch.dict(os.environ, LATENCY_FILE=self._file.name):
            self.relay_pid = start(stack, [servers.PROGRAMS / "delay_relay"])
            os.environ["LD_PRELOAD"] = str(servers.PROGRAMS / "libdelay_shim.so")
            ensemble.start_all()
        ensemble.wait_for_all()

    def set_latency(self, round_trip_us, sync_us, is_serial=False):
        """As in latency/injected_latency.hpp."""
        first_port = self.ensemble.address(1)[1] + PEER_PORT_DISTANCE
        os.pwrite(self._file.fileno(), struct.pack("5i", round_trip_us, sync_us, is_serial, first_port, len(self.ensemble.nodes)), 0)

    def load(self, name, how, spinners):
        ensemble = self.ensemble
        connect = ensemble.connect
        if " at " in name:
            connect = ensemble.host(ensemble.wait_for_all() if name.endswith("leader") else ensemble.followers()[0])
        return load_points.run_of(self.report(LOADS[name], how, min(how.seconds, 0.5), spinners, connect))

    def report(self, load, how, warm_up_s, spinners, connect):
        own_pids = ",".join(map(str, [*self.ensemble.pids(), self.relay_pid, *spinners]))  # All other work counts as a disturbance.
        return servers.run("zkload", "--keys", how.size(1000), *load.split(), "--seconds", how.seconds, "--warmup", warm_up_s,
                           "--pids", own_pids, connect)[0]

    def large_writes(self, how, spinners):
        """The runs of large writes alone, of large writes beside a small writer, and of that writer."""
        ensemble = self.ensemble
        warm_up_s = min(how.seconds, 2)  # The leader's window needs some round trips to grow.
        alone = self.report(LARGE_WRITES, how, warm_up_s, spinners, ensemble.connect)
        leader = ensemble.host(ensemble.wait_for_all())
        with concurrent.futures.ThreadPoolExecutor() as beside:
            flood = beside.submit(self.report, LARGE_WRITES, how, warm_up_s, spinners, ensemble.connect)
            small = self.report(LOADS["set-1x1 at the leader"] + " --keys 1", how, warm_up_s, spinners, leader)
        large = flood.result()
        small["other_cpu_s"] -= large["client_cpu_s"]
        return map(load_points.run_of, (alone, large, small))


def warm_up(ensemble, how):
    seconds = max(how.seconds * 2, 15 if how.write else 0)
    for name in "mixed-32x32", "set-32x1":
        servers.zkload(ensemble, *load_points.LOADS[name].split(), "--keys", how.size(1000), "--seconds", seconds, "--warmup", 0)


@contextlib.contextmanager
def deployments(nodes, machine, how):
    """Both sides, warmed up, and the processes that keep the cores awake."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(mock.patch.object(tempfile, "tempdir", "/dev/shm"))
        stack.enter_context(mock.patch.dict(os.environ, ENSEMBLE_SETTINGS="ballast=false"))
        sides = []
        for kind in machine.kinds:
            ensemble = stack.enter_context(contextlib.closing(kind(nodes)))
            ensemble.kill_all()
            sides.append(Deployment(stack, ensemble))
        if isinstance(sides[-1].ensemble, servers.ZooKeeper):
            warm_up(sides[-1].ensemble, how)
        yield sides, keep_cores_awake(stack)


def deployed(nodes, loads, machine, how):
    rows = {}
    with deployments(nodes, machine, how) as (sides, spinners):
        for profile, latency in PROFILES.items():
            for side in sides:
                side.set_latency(*latency)
            for name in loads:
                floor = {"floor": latency.floor_us} if name.startswith("set") else {}
                turns = [[side.load(name, how, spinners) | floor for side in sides] for _ in range(how.runs)]
                rows["%d nodes, %s: %s" % (nodes, profile, name)] = "ops/s", list(zip(*turns))
    return rows


def large_writes(machine, how):
    names = "set-10k-32x8", "set-10k-32x8 beside set-1x1", "set-1x1 beside set-10k-32x8"
    latency = PROFILES["regions"]
    with deployments(3, machine, how) as (sides, spinners):
        for side in sides:
            side.set_latency(*latency)
        turns = [[[run | {"floor": latency.floor_us} for run in side.large_writes(how, spinners)] for side in sides] for _ in range(how.runs)]
    return {"3 nodes, regions: " + name: ("ops/s", [[runs[row] for runs in side] for side in zip(*turns)]) for row, name in enumerate(names)}
