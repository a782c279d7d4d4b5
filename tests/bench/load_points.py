"""The points that put a steady load on two kinds of servers in turn, in the form of points.py."""
import argparse
import concurrent.futures
import json
import os
import string

import servers

LOADS = {
    "get-32x1": "--mix get=100 --clients 32 --depth 1",
    "get-32x32": "--mix get=100 --clients 32 --depth 32",
    "set-1x1": "--mix set=100 --clients 1 --depth 1",
    "set-32x1": "--mix set=100 --clients 32 --depth 1",
    "set-32x32": "--mix set=100 --clients 32 --depth 32",
    "mixed-32x32": "--mix get=90,set=10 --clients 32 --depth 32",
    "create-1k-32x32": "--mix create=100 --clients 32 --depth 32 --size 1024 --keys 100",
}
WARM_UP = "--mix get=40,set=40,create=20 --clients 32 --depth 32"


def run_of(report, value="ops_s", times="all", memory="server_rss_mb"):
    """A report of zkload as a run."""
    latency = report.get(times, {})
    return {"value": report[value], "p50": latency.get("p50_us"), "p99": latency.get("p99_us"),
            "cpu": report.get("server_cpu_s_per_100k"), "mb": report.get(memory),
            "others": report.get("other_cpu_s", 0) / max(report["seconds"] * os.cpu_count(), 1e-3)}


def warm_ensembles(machine, how, fresh=False, tls=False):
    """Java compiles code that has run for a while; until then ZooKeeper takes several times the CPU."""
    ensembles = machine.all(fresh, tls)
    seconds = max(how.seconds * 4, 30 if how.write else 0)
    for ensemble in ensembles:
        if isinstance(ensemble, servers.ZooKeeper) and not machine.warm:
            for words in WARM_UP, LOADS["get-32x1"]:
                servers.zkload(ensemble, *words.split(), "--seconds", seconds, "--warmup", 0)
    machine.warm = True
    return ensembles


def in_turn(ensembles, how, name, *more):
    """The sides alternate, so that changes of the machine's speed affect both."""
    sides = [[] for _ in ensembles]
    for _ in range(how.runs):
        for side, ensemble in zip(sides, ensembles):
            report = servers.zkload(ensemble, "--keys", how.size(10_000), *LOADS[name].split(), *more,
                                    "--seconds", how.seconds, "--warmup", how.seconds * 0.4)
            side.append(run_of(report))
    return "ops/s", sides


def load(name, machine, how, tls=False):
    leaves_much = name.startswith("create")
    row = in_turn(warm_ensembles(machine, how, fresh=leaves_much, tls=tls), how, name)
    if leaves_much:
        machine.stop()
    return {"tls-" + name if tls else name: row}


def write_limit(machine, how):
    with servers.WriteLimit(machine.scratch) as limit:
        return {"write-limit: " + name: in_turn([machine.troupe(), limit], how, name, "--no-check-data")
                for name in ("set-1x1", "set-32x1", "set-32x32")}


def linearizable(machine, how):
    plain = machine.troupe()
    confirming = servers.Troupe(how.nodes, {"linearizable-reads": "true"})
    try:
        return {"linearizable: " + name: in_turn([confirming, plain], how, name) for name in ("get-32x1", "get-32x32")}
    finally:
        confirming.close()


def plugins(machine: servers.Machine, how: argparse.Namespace) -> dict:
    """The CPU time of the nodes for each request: through a plug-in, and plain."""
    settings = {"plugins": json.dumps([str(servers.PROGRAMS / "libbench_plugin.so")])}
    rows = {}
    for name in "create", "exists":
        sides = [], []
        for _ in range(how.runs):
            for side, more in zip(sides, (["--plugin"], [])):
                report = servers.zkload(machine.troupe(fresh=True, settings=settings), "--mix", name + "=100", "--clients", 1, "--depth", 100,
                                        "--size", 16, "--keys", 100, "--seconds", how.seconds, "--warmup", how.seconds * 0.4, *more)
                side.append({**run_of(report), "value": report["server_cpu_s_per_100k"] * 10})
        rows["plugins: " + name] = "us", sides
    machine.stop()
    return rows


def stale_shares(ensemble, seconds, loaded):
    """{pair of nodes: run}"""
    leader = ensemble.wait_for_all()
    connect = ",".join(map(ensemble.host, [leader, *ensemble.followers()]))
    roles = ["leader", *("follower " + letter for letter in string.ascii_uppercase)]
    with concurrent.futures.ThreadPoolExecutor() as beside:
        if loaded:
            writes = beside.submit(servers.zkload, ensemble, *LOADS["set-32x1"].split(), "--keys", 100,
                                   "--seconds", seconds, "--warmup", 0)
        report = servers.zkload(ensemble, "--stale-reads", "--clients", 8 if loaded else 1, "--seconds", seconds, connect=connect)
    if loaded:
        report["other_cpu_s"] -= writes.result()["client_cpu_s"]
    if ensemble.leader() != leader:
        raise servers.Failure("the leader of %s changed during the measurement" % ensemble.name)
    others = run_of(report)["others"]
    return {"%s to %s" % (roles[pair["writer"]], roles[pair["reader"]]):
            {"value": 100 * pair["stale"] / pair["reads"], "reads": pair["reads"], "others": others} for pair in report["pairs"]}


def stale_reads(machine, how):
    if how.nodes < 2:
        raise servers.Failure("stale reads need at least 2 nodes; raise --nodes")
    rows = {}
    for condition in ("idle", "loaded"):
        ensembles = warm_ensembles(machine, how)
        turns = [[stale_shares(ensemble, how.seconds, condition == "loaded") for ensemble in ensembles] for _ in range(how.runs)]
        for pair in turns[0][0]:
            rows["%s: %s" % (condition, pair)] = "%", [[shares[pair] for shares in side] for side in zip(*turns)]
    return rows
