"""What other work does to the writes beside it.

The p99 of a few seconds is that of one or two stalls of the disk, which come with or without that work. So it is done and left in short
turns, in an order drawn by chance, and all requests of each kind of turn are taken together."""
import array
import bisect
import concurrent.futures
import os
import pathlib
import random
import time

import servers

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


def pairs_of(turns, latencies):
    """(during, without) for each two turns: the sorted latencies, in us, of the requests that began in them.
    A turn is (when it began, whether the work was done); None: it does not count."""
    beginnings = [began for began, _ in turns]
    found = [[] for _ in turns]
    for began, took in zip(latencies[0::2], latencies[1::2]):
        found[bisect.bisect_right(beginnings, began) - 1].append(took // 1000)
    during, without = ([sorted(some) for some, (_, works) in zip(found, turns) if works is kind] for kind in (True, False))
    return [both for both in zip(during, without) if all(both)]


class Writes:
    """Steady writes to 100 znodes, and their latencies by turns."""

    def __init__(self, ensemble, rate):
        self.ensemble, self.rate = ensemble, rate
        self.pairs = []
        self._others = []

    @property
    def loads(self):
        return len(self._others)

    def add(self, take_turn, seconds, prepare=None):
        """One more load. `take_turn(works)` is back when the turn is over. What `prepare()` does before each is not measured."""
        file = pathlib.Path(self.ensemble.directory, "latencies")
        turns = []
        with concurrent.futures.ThreadPoolExecutor() as beside:
            load = beside.submit(servers.zkload, self.ensemble, "--mix", "set=100", "--keys", 100, "--rate", self.rate, "--depth", 32,
                                 "--seconds", seconds, "--warmup", 1, "--latencies", file)
            while not load.done():
                for works in random.sample([True, False], 2):
                    if prepare:
                        turns.append((time.monotonic_ns(), None))
                        prepare()
                    turns.append((time.monotonic_ns(), works))
                    take_turn(works)
        report = load.result()
        self.pairs += pairs_of(turns, array.array("Q", file.read_bytes()))
        file.unlink()
        self._others.append(report["other_cpu_s"] / (report["seconds"] * os.cpu_count()))

    def row(self, name):
        print("%s: of %d pairs of turns; 90 %% interval of the ratio: %.2f to %.2f"
              % (name, len(self.pairs), *interval_of_ratio(self.pairs)))
        others = sum(self._others) / self.loads
        return "us", [[{"value": percentile(side, 0.99), "p50": percentile(side, 0.5), "others": others}] for side in zip(*self.pairs)]
