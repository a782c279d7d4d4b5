"""`./dev bench isolation [OPTIONS] [EVENT...]`: what a bystander notices of each event, on Troupe and on Apache ZooKeeper.

The bystander is a process of its own at the leader. It alternates a read and a write of three bytes, one request at a time. Each cell
is "median / maximum" in ms. `lost` counts the bystander's broken connections and requests without a reply in 10 s; `refused` its errors.
`longest step` is the longest turn of an I/O thread on any node of Troupe."""
import argparse
import multiprocessing
import signal
import statistics
import sys
import time

import isolation_events
import servers
from isolation_bursts import BURSTS
from isolation_events import NotApplicable, Scene
from raw_client import GET_DATA, SET_DATA, Closed, RawClient, path_and_watch, string
from servers import harness

EVENTS = isolation_events.EVENTS | BURSTS
BYSTANDER_TIMEOUT_S = 10
COLUMNS = (("event", 17), ("server", 9), ("read alone", 10), ("read", 16), ("write alone", 11), ("write", 16), ("lost", 4),
           ("refused", 7), ("longest step", 12), ("note", 0))


def run_bystander(addresses, begun, stop, results):
    """Sends (latencies of reads, of writes, lost, refused). After a loss it tries the next node."""
    requests = [(GET_DATA, path_and_watch("/bystander"), []), (SET_DATA, string("/bystander") + string("abc") + b"\xff" * 4, [])]
    client, lost, refused, node = None, 0, 0, 0
    while not stop.is_set() or not begun.is_set():
        for op, body, latencies in requests:
            began = time.perf_counter()
            while True:
                try:
                    if not client:
                        client = RawClient(addresses[node % len(addresses)], BYSTANDER_TIMEOUT_S)
                        client.connect(timeout_ms=30_000)
                        began = began if begun.is_set() else time.perf_counter()
                    refused += client.request(op, body)[0] != 0
                    break
                except (Closed, OSError):
                    lost += client is not None
                    client, node = None, node + 1
                    if stop.wait(0.05):
                        break
            latencies.append((time.perf_counter() - began) * 1000)
        begun.set()
        stop.wait(0.002)
    results.send((requests[0][2], requests[1][2], lost, refused))


def observe(ensemble, action):
    """(what the bystander measured during `action()`, what that returned)"""
    leader = ensemble.wait_for_all()
    addresses = [ensemble.address(node) for node in sorted(ensemble.nodes, key=lambda node: node != leader)]
    begun, stop = multiprocessing.Event(), multiprocessing.Event()
    receiver, sender = multiprocessing.Pipe(duplex=False)
    process = multiprocessing.Process(target=run_bystander, args=(addresses, begun, stop, sender), daemon=True)
    process.start()
    try:
        if not begun.wait(harness.PATIENCE_S):
            raise servers.Failure("the bystander got no session")
        note = action()
        stop.set()
        return receiver.recv(), note
    finally:
        process.kill()
        process.join()


def longest_step(ensemble):
    lines = [line for node in ensemble.nodes for line in harness.four_letter_word(ensemble.address(node), "mntr").splitlines()]
    seconds = [float(line.split("\t")[1]) for line in lines if line.startswith("zk_longest_step_seconds\t")]
    return "%.1f ms" % (max(seconds) * 1000) if seconds else "-"


def measure(event, kind, how):
    """The cells of one row, after the names."""
    with Scene(kind, how) as scene:
        action = event(scene)
        ensemble = scene.ensemble
        alone, _ = observe(ensemble, lambda: time.sleep(how.seconds / 3))
        for node in ensemble.nodes:
            harness.four_letter_word(ensemble.address(node), "srst")
        (reads, writes, lost, refused), note = observe(ensemble, action)
        beside = ["%.2f / %.0f" % (statistics.median(each), max(each)) for each in (reads, writes)]
        return ["%.2f" % statistics.median(alone[0]), beside[0], "%.2f" % statistics.median(alone[1]), beside[1], lost, refused,
                longest_step(ensemble), note or ""]


def show(cells):
    print("  ".join(str(cell).ljust(width) for cell, (_, width) in zip(cells, COLUMNS)).rstrip(), flush=True)


def arguments(words):
    parser = argparse.ArgumentParser(
        prog="./dev bench isolation", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="events, at full size:\n" + "\n".join("  %-17s %s" % (name, event.__doc__) for name, event in EVENTS.items()))
    parser.add_argument("events", nargs="*", metavar="EVENT", help="without: all")
    parser.add_argument("--quick", action="store_true", help="about three minutes: a twentieth of the sizes, floods of 1.5 s")
    parser.add_argument("--seconds", type=float, default=10, help="of each flood (10)")
    parser.add_argument("--scale", type=float, default=1, help="of the numbers of znodes, watches and writes (1)")
    parser.add_argument("--seed", type=int, default=1, help="of the sizes of the events that only Troupe has (1)")
    parser.add_argument("--without-zookeeper", action="store_true", help="Troupe alone")
    how = parser.parse_args(words)
    for name in how.events:
        if name not in EVENTS:
            parser.error("there is no event %s; there are: %s" % (name, " ".join(EVENTS)))
    if how.quick:
        how.seconds, how.scale = min(how.seconds, 1.5), min(how.scale, 0.05)
    return how


def main(words):
    how = arguments(words)
    for number in (signal.SIGTERM, signal.SIGHUP):  # as Ctrl-C does: everything is ended and removed on the way out
        signal.signal(number, lambda got, _: sys.exit("ended by " + signal.Signals(got).name))
    multiprocessing.set_start_method("spawn")  # The default method keeps a socket in the folder that `Machine` removes.
    failed = []
    show(name for name, _ in COLUMNS)
    with servers.Machine(3, not how.without_zookeeper) as machine:
        for name in how.events or EVENTS:
            for kind in machine.kinds:
                try:
                    show([name, kind.name, *measure(EVENTS[name], kind, how)])
                except NotApplicable as reason:
                    show([name, kind.name, *["-"] * 7, reason])
                except (servers.Failure, AssertionError, Closed, OSError) as error:
                    failed.append("%s on %s" % (name, kind.name))
                    print("%s: %r" % (failed[-1], error), file=sys.stderr, flush=True)
    if failed:
        sys.exit("Not measured: " + ", ".join(failed))
