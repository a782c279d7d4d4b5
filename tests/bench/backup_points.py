"""What a base backup does to the writes beside it.

The p99 of a few seconds is that of one or two stalls of the disk, which come with or without a backup. So the backup's process works and
is stopped in short turns, in an order drawn by chance, and all requests of each kind of turn are taken together."""
import array
import bisect
import concurrent.futures
import os
import pathlib
import random
import signal
import time

import servers

TURN_S = 0.25
RATES = (400, 10_000)
DRAWS = 200


def percentile(turns, part):
    """Of all latencies in these turns, each of which is sorted."""
    wanted = part * sum(map(len, turns))
    low, high = 0, max(turn[-1] for turn in turns if turn)
    while low < high:
        middle = (low + high) // 2
        if sum(bisect.bisect_right(turn, middle) for turn in turns) < wanted:
            low = middle + 1
        else:
            high = middle
    return low


def ratio_of_p99(pairs):
    during, without = zip(*pairs)
    return percentile(during, 0.99) / percentile(without, 0.99)


def interval_of_ratio(pairs):
    """Where nine of ten such measurements would end: a bootstrap over the pairs of turns."""
    ratios = sorted(ratio_of_p99(random.choices(pairs, k=len(pairs))) for _ in range(DRAWS))
    return ratios[DRAWS // 20], ratios[-DRAWS // 20 - 1]


def work_in_turns(worker, load):
    """Until the load is over. Back with the turns, two by two: (when it began, whether the backup worked)."""
    turns = []
    try:
        while not load.done():
            for works in random.sample([True, False], 2):
                os.kill(worker, signal.SIGCONT if works else signal.SIGSTOP)
                turns.append((time.monotonic_ns(), works))
                time.sleep(TURN_S)
    finally:
        os.kill(worker, signal.SIGCONT)
    return turns


def pairs_of(turns, latencies):
    """(during, without) for each two turns: the sorted latencies, in us, of the requests that began in them."""
    beginnings = [began for began, _ in turns]
    found = [[] for _ in turns]
    for began, took in zip(latencies[0::2], latencies[1::2]):
        found[bisect.bisect_right(beginnings, began) - 1].append(took // 1000)
    pairs = []
    for first in range(0, len(turns), 2):
        both = sorted(found[first]), sorted(found[first + 1])
        if all(both):
            pairs.append(both if turns[first][1] else both[::-1])
    return pairs


def write_in_turns(ensemble, worker, rate, seconds):
    """(pairs, the report of the load)"""
    file = pathlib.Path(ensemble.directory, "latencies")
    with concurrent.futures.ThreadPoolExecutor() as beside:
        load = beside.submit(servers.zkload, ensemble, "--mix", "set=100", "--keys", 100, "--rate", rate, "--depth", 32,
                             "--seconds", seconds, "--warmup", 1, "--latencies", file)
        turns = work_in_turns(worker, load)
    report = load.result()
    latencies = array.array("Q", file.read_bytes())
    file.unlink()
    return pairs_of(turns, latencies), report


def start_backups(ensemble, store):
    """One base backup after the other. Back with the process that takes them."""
    store.mkdir()
    ensemble.tool("backup", "now", "--to=%s" % store, "--data=" + ensemble.path(1, "data"))
    ensemble.tool("backup", "verify", "--to=%s" % store)  # so that no trial is due
    ensemble.down()
    for node in ensemble.nodes:
        ensemble.configure(node, {"backup": '{to = "%s", every = 1s, keep = 100}' % store})
    ensemble.up()

    def unfinished():
        return next(pathlib.Path(ensemble.directory).glob("node-*/data/spool/new-*.unfinished"), None)

    return int(servers.harness.wait_until(unfinished, "a base backup is under way").name.split("-")[1])


def backup(machine, how):
    """Steady writes beside a million znodes, through one whole base backup at least."""
    ensemble = machine.troupe(fresh=True)
    servers.zkload(ensemble, "--fill", how.size(1_000_000), "--clients", 8, "--depth", 128)
    store = pathlib.Path(ensemble.directory, "backups")
    worker = start_backups(ensemble, store)
    rows = {}
    for rate in RATES:
        name = "backup: %s writes/s" % format(rate, ",")
        before = set(store.glob("*.backup"))
        pairs, others = [], []
        while set(store.glob("*.backup")) == before or len(others) < 2 * how.runs:
            more, report = write_in_turns(ensemble, worker, rate, 12 * how.seconds)
            pairs += more
            others.append(report["other_cpu_s"] / (report["seconds"] * os.cpu_count()))
        print("%s: of %d pairs of turns; 90 %% interval of the ratio: %.2f to %.2f" % (name, len(pairs), *interval_of_ratio(pairs)))
        rows[name] = ("us", [[{"value": percentile(side, 0.99), "p50": percentile(side, 0.5), "others": sum(others) / len(others)}]
                             for side in zip(*pairs)])
    machine.stop()
    return rows
