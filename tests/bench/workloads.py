"""`./dev bench workloads`: options, and the table. workload_runs.py measures, and load/workload_mode.cpp has the workloads."""
import argparse
import os
import re
import statistics
import sys

import deployed_points
import servers
import tables
import workload_runs
from workload_runs import Workload

WORKLOADS = {
    "solr": Workload("solr", request_mib=10),
    "helix": Workload("helix", request_mib=4),
    "kafka": Workload("kafka"),
    "clickhouse": Workload("clickhouse", request_mib=4),
    "dubbo": Workload("dubbo"),
    "hbase": Workload("hbase", request_mib=20),
    "yarn": Workload("yarn", request_mib=4),
    "pulsar": Workload("pulsar"),
    "pulsar-mixed": Workload("pulsar-mixed"),
    "solr-herd": Workload("solr-herd", request_mib=10),
    "dubbo-herd": Workload("dubbo-herd", memory_mib=512),
    "helix-slow": Workload("helix", request_mib=4, mbit_per_s=250),
}
COLUMNS = {"time": "time s", "CPU": "CPU s", "memory": "peak MiB", "disk": "written MB", "connections": "connections lost",
           "link": "link busy %"}
HEADER = ["workload", *COLUMNS.values()]
# Troupe's figure as a share of ZooKeeper's, at most. Where the link is the limit, equal servers differ by a few percent.
AIMS = {"time": 1.05, "CPU": 0.25, "memory": 0.5, "disk": 1.05, "connections": 0}


def arguments(words):
    parser = argparse.ArgumentParser(prog="./dev bench workloads", epilog="Workloads: " + " ".join(WORKLOADS),
                                     description="Models of applications, on one server with limited memory and bandwidth. Needs root.")
    parser.add_argument("workloads", nargs="*", metavar="WORKLOAD", default=list(WORKLOADS), help="from the list below (all)")
    parser.add_argument("--write", action="store_true", help="update tests/bench/results.md after each workload")
    parser.add_argument("--runs", type=int, default=3, choices=range(1, 21), metavar="N", help="on new servers; the median counts (3)")
    parser.add_argument("--scale", type=float, default=1, help="factor for the numbers of znodes, sessions and requests (1)")
    parser.add_argument("--rounds", type=int, default=1, choices=range(1, 21), metavar="N", help="rounds after the set-up, up to 20 (1)")
    parser.add_argument("--warmup", type=float, default=10, metavar="SECONDS", help="of ZooKeeper, before each workload (10)")
    parser.add_argument("--timeout", type=float, default=120, metavar="SECONDS", help="a longer run has failed (120)")
    parser.add_argument("--deployed", choices=deployed_points.PROFILES,
                        help="three nodes with this latency and unlimited bandwidth, and all clients at a follower; needs no root")
    sides = parser.add_mutually_exclusive_group()
    sides.add_argument("--only", choices=("troupe", "zookeeper"), help="measure one server")
    sides.add_argument("--against", metavar="EXECUTABLE", type=os.path.abspath, help="another troupe executable in ZooKeeper's place")
    how = parser.parse_intermixed_args(words)
    for name in set(how.workloads) - set(WORKLOADS):
        parser.error("there is no workload %s; there are: %s" % (name, " ".join(WORKLOADS)))
    if how.write and (how.only or how.against or how.deployed or how.scale != 1 or how.rounds != 1):
        parser.error("--write cannot be combined with --only, --against, --deployed, --scale or --rounds")
    return how


def missed_aims(ours, theirs):
    """A run that failed is None."""
    if not ours:
        return ["all"]
    theirs = theirs or {"connections": 0}
    return [key for key, share in AIMS.items() if theirs.get(key) is not None and ours[key] > share * theirs[key]]


def cells(name, runs):
    disturbed = any(run and run["others"] > tables.BUSY for run in runs)
    figures = [" / ".join(tables.text_of(run[key]) if run else "failed" for run in runs) for key in COLUMNS]
    return [name + " (disturbed)" * disturbed, *figures]


def written(text, row, setup):
    """Other rows stay, if they are of the same releases and kind of CPU."""
    caption = tables.caption({row[0]: setup})
    old = tables.contents(text, "workloads")
    rows = [line.split(" | ") for line in re.findall(r"(?m)^\| (.*) \|$", old) if old.endswith(caption)]
    by_name = {one[0].split()[0]: one for one in [*rows, row]}
    return tables.replaced(text, "workloads", tables.table(HEADER, [by_name[name] for name in WORKLOADS if name in by_name]) + caption)


def show(row):
    print(row[0].ljust(22), *(cell.ljust(16) for cell in row[1:-1]), row[-1], flush=True)


def attempt(kind, name, how):
    try:
        return workload_runs.measure(kind, WORKLOADS[name], how)
    except (servers.Failure, AssertionError, OSError) as error:
        print("%s on %s failed: %s" % (name, kind.name, error), file=sys.stderr, flush=True)
        return None


def median_run(runs: list[dict | None]) -> dict | None:
    """The median of each figure. One failed run or lost connection must show, however good the other runs are."""
    if None in runs:
        return None
    medians = {key: None if runs[0][key] is None else statistics.median(run[key] for run in runs) for key in runs[0]}
    return medians | {"connections": max(run["connections"] for run in runs)}


def main(words):
    how = arguments(words)
    kinds = [kind for kind in (workload_runs.Troupe, workload_runs.ZooKeeper) if how.only in (None, kind.name.lower())]
    if how.against:
        kinds[1] = type("OtherTroupe", (workload_runs.Troupe,), {"name": how.against, "executable": how.against})
    if how.write:
        tables.contents(tables.DEVELOPERS_PAGE.read_text(), "workloads")  # fails before the measurement if the table has no place
    workload_runs.prepare(kinds, how)
    print("Measuring %s on %s.\n" % (" / ".join(kind.name for kind in kinds), servers.this_cpu()))
    show([*HEADER, "generator CPU s", "aims missed"])
    failed = []
    with servers.Machine(1, with_zookeeper=False):
        for name in how.workloads:
            turns = [[attempt(kind, name, how) for kind in kinds] for _ in range(how.runs)]
            runs = [median_run(list(side)) for side in zip(*turns)]
            row = cells(name, runs)
            missed = [] if how.only or how.against else missed_aims(*runs)
            show([*row, " / ".join(tables.text_of(run and run["generator"]) for run in runs), ", ".join(missed)])
            if how.write:
                tables.DEVELOPERS_PAGE.write_text(written(tables.DEVELOPERS_PAGE.read_text(), row, servers.this_setup(with_zookeeper=True)))
            if None in runs:
                failed.append(name)
    if failed:
        sys.exit("A server failed in: " + ", ".join(failed))
