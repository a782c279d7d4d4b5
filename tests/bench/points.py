"""What `./dev bench` measures. Each point is a function that returns rows: name -> (unit, what each side has run).

A run is a dictionary: `value` in the row's unit, and what is known of `p50`, `p99` (us), `cpu` (seconds of all servers for 100,000
operations), `mb` (resident, all servers) and `others` (the part of the machine that neither servers nor clients used).
The sides are Troupe and ZooKeeper, Troupe alone, or for growth the whole size and its tenth."""
import concurrent.futures
import functools
import os
import time

import backup_points
import catch_up_points
import deployed_points
import etcd_points
import instruction_points
import load_points
import migration_points
import servers
import tls_points
from load_points import LOADS, run_of

MANY = ("--clients", 8, "--depth", 128)


def restart(ensemble, path):
    ensemble.kill_all()
    return {"value": servers.seconds_to_first_read(ensemble, path), "mb": ensemble.resident_mb()}


def fill(machine, how):
    count = how.size(1_000_000)

    def measure(ensemble):
        run = run_of(servers.zkload(ensemble, "--fill", count, *MANY))
        ensemble.kill_all()  # Its garbage collection and snapshots would disturb the other side.
        return run

    turns = [list(map(measure, machine.all(fresh=True))) for _ in range(how.runs)]
    machine.stop()
    return {"fill %s" % format(count, ","): ("ops/s", list(zip(*turns)))}


def echo_limit(_, how):
    with servers.EchoLimit() as limit:
        words = (*LOADS["get-32x32"].split(), "--seconds", how.seconds, "--warmup", how.seconds * 0.1, "--no-check-data")
        runs = [run_of(servers.zkload(limit, *words)) for _ in range(how.runs)]
    return {"echo-limit": ("ops/s", [runs])}


def fsync_limit(machine, how):
    """That of 8 records at a time in a file that has its size, as a node's journal has it."""
    runs = []
    for _ in range(how.runs):
        lines = servers.run("fsync_limit", machine.scratch, how.seconds * 0.1)
        best = next(line for line in lines if line["file"] == "zeroed" and line["batch"] == 8)
        runs.append({"value": best["syncs_s"], "p50": best["p50_us"], "p99": best["p99_us"]})
    return {"fsync-limit": ("syncs/s", [runs])}


def open_sessions(ensemble, count, *words):
    report = servers.zkload(ensemble, "--sessions", count, "--seconds", 1, *words)
    if report["stay"] != count:
        raise servers.Failure("%d of %d sessions stayed" % (report["stay"], count))
    return {**run_of(report, "open_s", "connect"), "cpu": report["open_server_cpu_s"] * 1e5 / count}


def watch(ensemble, count, rounds):
    """A hundred watches a session at first, a thousand when there are many."""
    clients = max(1, count // (1000 if count > 100_000 else 100))
    report = servers.zkload(ensemble, "--watch-fanout", count, "--clients", clients, "--rounds", rounds)
    return run_of(report, "median_ms", memory="armed_rss_mb")


def sessions(machine, how):
    count = how.size(10_000)
    runs = [open_sessions(machine.troupe(), count) for _ in range(how.runs)]
    return {"sessions %s" % format(count, ","): ("s", [runs])}


def churn(machine, how):
    reports = [servers.zkload(machine.troupe(), "--ephemeral-churn", "--seconds", how.seconds) for _ in range(how.runs)]
    return {"churn": ("sessions/s", [[run_of(r, times="create") for r in reports]])}


def watches(machine, how):
    count = how.size(10_000)
    runs = [watch(machine.troupe(), count, rounds=5) for _ in range(how.runs)]
    return {"watches %s" % format(count, ","): ("ms", [runs])}


def kill_leader_under_writes(ensemble):
    """The leader is killed while 12 sessions write, and comes back after them: what they wrote is read from every node."""
    leader = ensemble.wait_for_all()
    os.sync()  # Both sides share a disk, and the write-back of earlier runs would show as a pause.
    with concurrent.futures.ThreadPoolExecutor() as beside:
        writes = beside.submit(servers.run, "zkload", "--failover", "--clients", 12, "--seconds", 6, "--gap-ms", 1, ensemble.connect)
        time.sleep(1.5)
        ensemble.kill(leader)
        time.sleep(5)
        ensemble.start_node(leader)
    ensemble.wait_for_all()
    return {"value": writes.result()[0]["longest_gap_ms"]}


def failover(machine, how):
    if how.nodes < 3:
        raise servers.Failure("a failover needs at least 3 nodes; raise --nodes")
    ensembles = load_points.warm_ensembles(machine, how)
    turns = [list(map(kill_leader_under_writes, ensembles)) for _ in range(how.runs)]
    return {"failover": ("ms", list(zip(*turns)))}


def grown(machine, how, size, measure, settings=None):
    """`measure(ensemble, count)` is back with {name: (unit, run)}; of the whole and of a tenth, each in a fresh ensemble."""
    whole = how.size(size)
    rows = {}
    for _ in range(how.runs):
        for side, count in enumerate((whole, max(1, whole // 10))):
            for name, (unit, run) in measure(machine.troupe(fresh=True, settings=settings), count).items():
                rows.setdefault("%s %s" % (name, format(whole, ",")), (unit, ([], [])))[1][side].append(run)
    machine.stop()
    return rows


def grow_znodes(machine, how):
    def measure(ensemble, count):
        report = servers.zkload(ensemble, "--fill", count, *MANY)
        return {"grow-znodes: create": ("s", run_of(report, "seconds"))}
    return grown(machine, how, 10_000_000, measure)


def grow_directory(machine, how):
    def measure(ensemble, count):
        report = servers.zkload(ensemble, "--directory", count, *MANY, "--rounds", 3, "--take")
        return {"grow-directory: create": ("s", run_of(report, "create_s", "create", "full_rss_mb")),
                "grow-directory: list": ("ms", {"value": report["list_ms"]}),
                "grow-directory: take": ("s", run_of(report, "take_s", "take")),
                "grow-directory: delete": ("s", run_of(report, "delete_s", "delete"))}
    return grown(machine, how, 1_000_000, measure)


def grow_sessions(machine, how):
    def measure(ensemble, count):
        return {"grow-sessions": ("s", open_sessions(ensemble, count, "--hang-up", "--timeout", 40_000))}
    return grown(machine, how, 100_000, measure)


def grow_watches(machine, how):
    return grown(machine, how, 1_000_000, lambda ensemble, count: {"grow-watches": ("ms", watch(ensemble, count, rounds=3))})


def grow_ephemerals(machine, how):
    def measure(ensemble, count):
        report = servers.zkload(ensemble, "--ephemerals", count, "--depth", 1024)
        return {"grow-ephemerals: create": ("s", run_of(report, "create_s", "create", "full_rss_mb")),
                "grow-ephemerals: close": ("ms", {"value": report["close_ms"]})}
    return grown(machine, how, 1_000_000, measure, {"max-ephemeral-bytes": '"256MiB"'})


def grow_log(machine, how):
    """The size is in MB, and all of it is kept."""
    def measure(ensemble, megabytes):
        reports = []
        while sum(report["ops"] for report in reports) < megabytes * 10:
            reports.append(servers.zkload(ensemble, "--mix", "set=100", "--size", 100_000, "--keys", 10, "--seconds", 1, "--warmup", 0))
        seconds_each = sum(report["seconds"] for report in reports) / sum(report["ops"] for report in reports)
        return {"grow-log: write": ("s", {**run_of(reports[-1]), "value": seconds_each * megabytes * 10}),
                "grow-log: restart": ("s", restart(ensemble, "/zkload"))}
    return grown(machine, how, 10_000, measure, {"log-retain": 1_000_000, "log-retain-bytes": '"16GiB"'})


def grow_subscribers(machine, how):
    """Each has missed 50,000 transactions."""
    missed = 50_000

    def measure(ensemble, count):
        servers.zkload(ensemble, "--fill", missed, *MANY)
        ensemble.tool("cli", "--server=" + ensemble.connect, "create", "/zkload/last")
        since, last = map(ensemble.created_at, ("/zkload", "/zkload/last"))
        report = servers.run("catch_up_bench", ensemble.actor_ports(), "/zkload", count, since, last)[0]
        if report["told"] < missed * count:
            raise servers.Failure("%d changes of %d were told" % (report["told"], missed * count))
        return {"grow-subscribers": ("s", {"value": report["seconds"], "mb": ensemble.resident_mb()})}
    return grown(machine, how, 64, measure)


# By the table that their rows stand in.
GROUPS = {
    "deployed": {"deployed-3": functools.partial(deployed_points.deployed, 3, deployed_points.LOADS),
                 "deployed-5": functools.partial(deployed_points.deployed, 5, deployed_points.LOADS_OF_FIVE),
                 "deployed-large": deployed_points.large_writes},
    "zookeeper": {**{name: functools.partial(load_points.load, name) for name in LOADS}, "fill": fill,
                  **{"tls-" + name: functools.partial(load_points.load, name, tls=True) for name in LOADS}},
    "etcd": {"etcd": etcd_points.one_key},
    "instructions": {"instructions": instruction_points.instructions},
    "write-limit": {"write-limit": load_points.write_limit},
    "plugins": {"plugins": load_points.plugins},
    "stale-reads": {"stale-reads": load_points.stale_reads},
    "linearizable": {"linearizable": load_points.linearizable},
    "alone": {"echo-limit": echo_limit, "fsync-limit": fsync_limit, "sessions": sessions, "churn": churn, "watches": watches},
    "failover": {"failover": failover},
    "tls": {"tls-reads": tls_points.reads, "tls-return": tls_points.come_back},
    "backups": {"backup": backup_points.backup},
    "log-reads": {"subscriber": catch_up_points.subscriber, "learner": catch_up_points.learner},
    "migration": {"migration": migration_points.migration},
    "growth": {"grow-znodes": grow_znodes, "grow-directory": grow_directory, "grow-sessions": grow_sessions,
               "grow-watches": grow_watches, "grow-ephemerals": grow_ephemerals, "grow-log": grow_log,
               "grow-subscribers": grow_subscribers},
}
# What a name on the command line stands for.
SELECTIONS = {"headline": [*LOADS, "write-limit", "stale-reads", "linearizable"],
              "headline-tls": ["tls-" + name for name in LOADS], **GROUPS}
