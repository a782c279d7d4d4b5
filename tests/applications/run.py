"""Runs real applications on ZooKeeper and on Troupe, and prints a table. Fails if an application fares worse on Troupe."""

import argparse
import concurrent.futures
import contextlib
import ctypes
import importlib
import logging
import multiprocessing
import os
import pathlib
import shutil
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "rig"), *(str(HERE.parent / folder) for folder in ("support", "migration", "ensemble"))]

import events  # noqa: E402
import packages  # noqa: E402
import servers  # noqa: E402
import suites  # noqa: E402
from application import Failure  # noqa: E402
from work import Work  # noqa: E402

SERVERS = {"zookeeper": servers.ZooKeeper, "troupe": servers.Troupe}
NAMES = [*sorted(file.stem for file in (HERE / "scenarios").glob("*.py")), *suites.SUITES]
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def load(name):
    application = importlib.import_module("scenarios." + name).Scenario()
    application.install()
    return application


def isolate():
    """With only a loopback device, no default of an application can reach another host or listen for one."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        sys.exit("The applications run in namespaces of their own, which needs root.")
    subprocess.run("mount --make-rprivate / && ip link set lo up", shell=True, check=True)


def start(application, server, logs):
    application.open(logs)
    application.servers = ensemble = SERVERS[server]()
    application.cleanup.callback(servers.close_and_keep_logs, ensemble, logs / "server")
    application.cleanup.callback(application.close)
    application.connect = ensemble.connect
    application.configure_servers(ensemble)
    ensemble.up()
    application.start()


def run(name, server, options):
    """The outcome of each event up to the first failure, and the measurements."""
    application = load(name)
    logs = packages.ROOT / "logs" / f"{name}-{server}"
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    isolate()
    plan = {**events.COMMON, **application.own_events(server), **events.FURTHER[server]}
    plan = {event: act for event, act in plan.items() if event not in application.left_out and event in (options.events or plan)}
    if options.sabotage and server == "troupe":
        plan[options.sabotage] = events.SABOTAGE[options.sabotage]
    row = {"application": name, "version": application.version, "server": server}
    began = time.monotonic()

    def report(event, outcome, reason=""):
        row[event] = outcome
        print(f"{time.monotonic() - began:5.0f} s  {name} on {server}: {event}: {outcome}{reason}", flush=True)

    with contextlib.ExitStack() as application.cleanup:
        event = "start"
        try:
            start(application, server, logs)
            work = Work(application)
            application.cleanup.callback(work.stop)
            work.check()
            report(event, events.SURVIVED)
            for event, act in plan.items():
                outcome = act(application, work) or events.SURVIVED
                work.check()
                report(event, outcome)
                if event in events.COMMON:
                    cpu_s, memory_mib = application.servers.usage()
                    row.update({"work": len(work.acknowledged), "CPU s": f"{cpu_s:.1f}", "MiB": memory_mib})
        except (Failure, AssertionError, OSError, subprocess.SubprocessError) as error:
            report(event, events.FAILED, f": {str(error)[-500:] or repr(error)}; the logs are in {logs}")
    return row


def run_scenarios(names, options):
    """Each run has a process of its own, because it cannot leave its namespaces."""
    runs = []
    with concurrent.futures.ProcessPoolExecutor(options.jobs, multiprocessing.get_context("spawn"), max_tasks_per_child=1) as pool:
        for name in names:
            load(name)
            runs += [pool.submit(run, name, server, options) for server in SERVERS if options.server in (None, server)]
    return [one.result() for one in runs]


def print_table(rows):
    columns = list(dict.fromkeys(column for row in rows for column in row))
    lines = [columns, *([str(row.get(column, "-")) for column in columns] for row in rows)]
    widths = [max(map(len, cells)) for cells in zip(*lines)]
    for line in lines:
        print("  ".join(map(str.ljust, line, widths)).rstrip())


def has_failed(row, control):
    """A restart after a limit is acceptable only if the application needs one after ZooKeeper's full disks too."""
    outcomes = row.values()
    return events.FAILED in outcomes or (events.RESTARTED in outcomes and control.get("full-disks") != events.RESTARTED)


def main():
    parser = argparse.ArgumentParser(prog="./dev apps", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="default: all of " + " ".join(NAMES))
    parser.add_argument("--server", choices=SERVERS, help="only this server")
    parser.add_argument("--events", type=lambda text: text.split(","), help="only these events, separated by commas")
    parser.add_argument("--sabotage", choices=events.SABOTAGE, help="a last event on Troupe, to see that a scenario can fail")
    parser.add_argument("--jobs", type=int, default=1, help="runs at the same time (1)")
    parser.add_argument("--classes", default="", metavar="REGEX", help="only these classes of the test suites")
    options = parser.parse_args()
    if unknown := set(options.names) - set(NAMES):
        parser.error(f"there is no scenario {', '.join(unknown)}; choose from {' '.join(NAMES)}")
    names = options.names or NAMES
    servers.zookeeper_classpath()
    rows = run_scenarios([name for name in names if name not in suites.SUITES], options)
    suite_rows = [suites.Suite(name).run(options.classes) for name in names if name in suites.SUITES]
    print_table(rows)
    print_table(suite_rows)
    controls = {row["application"]: row for row in rows if row["server"] == "zookeeper"}
    failed = sum(has_failed(row, controls.get(row["application"], {})) for row in rows)
    failed += sum(bool(row["not listed"]) or not row[suites.PASSED] for row in suite_rows)
    print(f"{len(rows + suite_rows) - failed} passed, {failed} failed")
    sys.exit(failed != 0)


os.environ["PATH"] += ":/usr/sbin"
logging.getLogger("kazoo").setLevel(logging.CRITICAL)  # It warns at each attempt to reconnect.
if __name__ == "__main__":
    main()
