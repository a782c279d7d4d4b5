"""Runs real applications on ZooKeeper and on Troupe, and prints a table. Fails if an application fares worse on Troupe.

Results are kept, so the command runs only what has not yet passed with this executable.
"""

import argparse
import concurrent.futures
import contextlib
import ctypes
import importlib
import inspect
import logging
import multiprocessing
import os
import pathlib
import subprocess
import sys
import threading
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "rig"), *(str(HERE.parent / folder) for folder in ("support", "migration", "ensemble"))]

import events  # noqa: E402
import harness  # noqa: E402
import packages  # noqa: E402
import results  # noqa: E402
import sabotage  # noqa: E402
import secure  # noqa: E402
import servers  # noqa: E402
import suites  # noqa: E402
import zoo_servers  # noqa: E402
from application import DEADLINE_S, Application  # noqa: E402
from results import CONTROL, FAILED, MIGRATION, SESSION_LOST, SURVIVED, TROUPE, WORK_LOST, Attempt, Run  # noqa: E402
from sessions import Sessions  # noqa: E402
from work import LostWork, Work  # noqa: E402

SERVERS = {CONTROL: servers.ZooKeeper, TROUPE: servers.Troupe, MIGRATION: servers.ZooKeeper}  # on which a run starts
NAMES = [*sorted(file.stem for file in (HERE / "scenarios").glob("*.py")), *suites.SUITES]
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
RESULTS = packages.ROOT / "results"
INSTALLING = threading.Lock()


def load(name: str, is_secure: bool = False) -> Application:
    application = importlib.import_module("scenarios." + name).Scenario()
    application.is_secure = is_secure
    return application


def isolate():
    """With only a loopback device, no default of an application can reach another host or listen for one."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise PermissionError("The applications run in namespaces of their own, which needs root.")
    subprocess.run("mount --make-rprivate / && ip link set lo up", shell=True, check=True)


def start(application, server, logs):
    application.open(logs)
    if application.is_secure:
        secure.create_certificates(application.directory / "certificates")
    application.servers = ensemble = SERVERS[server]()
    application.cleanup.callback(servers.close_and_keep_logs, ensemble, logs / "server")
    application.cleanup.callback(application.close)
    application.connect = ensemble.connect
    application.configure_servers(ensemble)
    ensemble.up()
    application.start()


def run_scenario(application: Application, name: str, server: str, options: argparse.Namespace, logs: pathlib.Path) -> Attempt:
    isolate()
    attempt = Attempt(figures={"version": application.version})
    fault = sabotage.KINDS.get(options.sabotage) if server != CONTROL else None
    began = time.monotonic()

    def report(event: str, outcome: str, *reasons: str) -> None:
        attempt.outcomes[event] = outcome
        attempt.reasons += [f"{event}: {reason}" for reason in reasons]
        print(f"{time.monotonic() - began:5.0f} s  {name} on {server}", event, outcome, *reasons, sep=": ", flush=True)

    with contextlib.ExitStack() as application.cleanup:
        event = "start"
        try:
            start(application, server, logs)
            work = Work(application)
            application.cleanup.callback(work.stop)
            work.check()
            application.sessions = sessions = Sessions(application)
            sessions.update()
            # ZooKeeper's `cons` leaves out the connections of the TLS port.
            is_unlisted = application.uses_tls and server != TROUPE
            assert sessions.followed or is_unlisted, "no process of the application owns an ephemeral znode"
            work.take_longest_pause_s()
            report(event, SURVIVED)
            for event, act in events.plan(application, server, options.events).items():
                outcome = act(application, work)
                if fault:
                    fault(application)
                    fault = None
                work.check()
                sessions.update()
                attempt.pauses_s[event] = work.take_longest_pause_s()
                report(event, outcome or (SESSION_LOST if sessions.lost else SURVIVED), *sessions.lost)
                sessions.lost.clear()
                if event in events.COMMON:
                    cpu_s, memory_mib = application.servers.usage()
                    attempt.figures.update({"longest pause": f"{max(attempt.pauses_s.values()):.1f} s", "work": len(work.acknowledged),
                                            "CPU s": f"{cpu_s:.1f}", "MiB": memory_mib})
        except Exception as error:  # The outcomes of the earlier events must be kept, whatever has failed.
            (logs / "rig.log").write_text(traceback.format_exc())
            report(event, WORK_LOST if isinstance(error, LostWork) else FAILED, str(error)[-500:] or repr(error))
    return attempt


def perform(run: Run, logs: pathlib.Path, options: argparse.Namespace) -> Attempt:
    def check_inputs() -> None:
        current = [suite_run(run.name, options)] if run.name in suites.SUITES else scenario_runs(run.name, options)
        if run.inputs not in (one.inputs for one in current):
            raise RuntimeError("the executable or a file of the test has changed since the command began; run the command again")

    check_inputs()
    if run.name in suites.SUITES:
        with INSTALLING:
            suite = suites.Suite(run.name, logs, check_inputs)
        return suite.run(options.classes)
    application = load(run.name, options.secure)
    with INSTALLING:
        application.install()
        if run.server != TROUPE:
            zoo_servers.zookeeper_classpath()
    # Each run has a process of its own, because it cannot leave its namespaces.
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
        attempt = process.submit(run_scenario, application, run.name, run.server, options, logs).result()
    check_inputs()
    return attempt


def sources(kind: type) -> list[pathlib.Path]:
    """The files of a scenario's or suite's class and of its bases, the programs that they name, the rig and the harness."""
    files = {pathlib.Path(inspect.getfile(base)) for base in kind.__mro__[:-1]}
    text = "".join(file.read_text() for file in files)
    for program in packages.SOURCES.iterdir():
        if f'"{program.name}' in text:
            files.update(filter(pathlib.Path.is_file, [program, *program.rglob("*")]))
    rig = (file for file in HERE.glob("rig/*.py") if file.stem not in ("suites", "client_library"))  # These two count only as bases.
    files.update(rig, HERE.parent.glob("support/*.py"), [HERE / "run.py", HERE.parent / "migration/mirror_nodes.py"])
    files.add(HERE.parent / "ensemble/raw_client.py")
    return sorted(files)


def scenario_runs(name: str, options: argparse.Namespace) -> list[Run]:
    """The control does not depend on Troupe's executable, so its result outlasts a new build."""
    application = load(name, options.secure)
    runs = {}
    for server in SERVERS:
        files = sources(type(application))
        plan = list(events.plan(application, server, options.events))
        settings = [plan, DEADLINE_S, options.secure]
        if server != CONTROL:
            files.append(pathlib.Path(harness.EXECUTABLE))
            settings.append(options.sabotage)
        if plan:
            runs[server] = Run(RESULTS, name, server, results.fingerprint(files, settings), runs.get(CONTROL))
    return [run for run in runs.values() if options.server in (None, run.server)]


def suite_run(name: str, options: argparse.Namespace) -> Run:
    files = [*sources(suites.Suite), HERE / "differences.txt", pathlib.Path(harness.EXECUTABLE)]
    return Run(RESULTS, name, TROUPE, results.fingerprint(files, options.classes))


def main():
    parser = argparse.ArgumentParser(prog="./dev apps", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="default: all of " + " ".join(NAMES))
    parser.add_argument("--server", choices=SERVERS, help="only the runs on this server, or only the migrations")
    parser.add_argument("--secure", action="store_true", help="with TLS on every port and certificates as logins; a stall fails a run")
    parser.add_argument("--events", type=lambda text: text.split(","), help="only these events, separated by commas")
    parser.add_argument("--sabotage", choices=sabotage.KINDS, help="a fault in the first event on Troupe, to see that a scenario can fail")
    parser.add_argument("--jobs", type=int, default=3, help="runs at the same time (3); each needs up to 2 GiB")
    parser.add_argument("--classes", default="", metavar="REGEX", help="only these classes of the test suites")
    options = parser.parse_args()
    if unknown := set(options.names) - set(NAMES):
        parser.error(f"there is no scenario {', '.join(unknown)}; choose from {' '.join(NAMES)}")
    if not os.path.isfile(harness.EXECUTABLE):
        parser.error(f"TROUPE={harness.EXECUTABLE} is not a file; set it to Troupe's executable")
    secure.forget_certificates()
    names = dict.fromkeys(options.names or NAMES)
    if options.secure:
        reasons = {name: "a test suite starts its own servers" if name in suites.SUITES else load(name).why_not_secure for name in names}
        left_out = [f"{name} cannot run with --secure: {reason}" for name, reason in reasons.items() if reason]
        if left_out and options.names:
            parser.error("; ".join(left_out))
        print(*left_out, sep="\n")
        names = dict.fromkeys(name for name in names if not reasons[name])
    if options.jobs < 1:
        parser.error("--jobs needs a number from 1")
    if options.sabotage and (options.server == CONTROL or names.keys() & suites.SUITES):
        parser.error("--sabotage applies neither to controls nor to test suites; name a scenario")
    if options.sabotage == "lost-znodes" and (unfit := [name for name in names if not load(name).work_znodes]):
        parser.error(f"the work of {', '.join(unfit)} is not stored in znodes; choose another sabotage")
    scenarios = [run for name in names if name not in suites.SUITES for run in scenario_runs(name, options)]
    tests = [suite_run(name, options) for name in names if name in suites.SUITES and options.server in (None, TROUPE)]
    planned = {event for run in scenarios for event in events.plan(load(run.name, options.secure), run.server, options.events)}
    if unknown := set(options.events or ()) - planned:
        parser.error(f"none of these runs has the event {', '.join(sorted(unknown))}; see tests/applications/README.md")
    if not scenarios + tests:
        parser.error(f"these scenarios have no run for --server {options.server}")
    # The first scenarios need little CPU, so the long suite runs beside them. The other suite fills the end.
    results.complete(tests[:1] + scenarios + tests[1:], lambda run, logs: perform(run, logs, options), options.jobs)
    print(*results.table(scenarios), *results.table(tests), results.summary(scenarios + tests), sep="\n")
    if options.sabotage:
        for run in scenarios:
            if run.server != CONTROL and run.has_passed():
                print(f"{run.name} on {run.server} has NOT noticed the sabotage")
    sys.exit(1 if results.failures(scenarios + tests) else 0)


os.environ["PATH"] += ":/usr/sbin"
logging.getLogger("kazoo").setLevel(logging.CRITICAL)  # It warns at each attempt to reconnect.
if __name__ == "__main__":
    main()
