#!/usr/bin/env python3
"""Tells Troupe and Apache ZooKeeper the same, and compares all that they answer: referee.py [--sequences N] [--seed S] [--nodes N]."""

import argparse
import concurrent.futures
import contextlib
import random
import sys

import harness
import zoo_servers
from meant import reason_for, reason_to_end
from player import Side
from sequences import home_of, sequence

STEPS = 40
ZOO_CFG = "extendedTypesEnabled=true\nenforceQuota=true\nmaxClientCnxns=0\nforceSync=no"
# Each server deletes emptied containers by its own clock, which must not strike within a sequence.
CONTAINER_CHECK_MS = 24 * 3600 * 1000


class Referee:
    def __init__(self, zookeeper, troupe):
        self.sides = [Side(zookeeper), Side(troupe)]
        self.played, self.meant = 0, {}
        self.pool = concurrent.futures.ThreadPoolExecutor(len(self.sides))  # both are asked at the same time

    def difference(self, steps):
        """The first that is not meant: (number of the step, the client, ZooKeeper's answer, ours). None: there is none."""
        self.played += 1
        self.both(lambda side: side.begin(home_of(self.played)))
        try:
            for number, step in enumerate(steps):
                theirs, ours = self.both(lambda side: side.play(number, step))
                reason = reason_to_end(step, theirs[step[1]], ours[step[1]])
                if reason:
                    self.meant[reason] = self.meant.get(reason, 0) + 1
                    return None
                for client, (a, b) in enumerate(zip(theirs, ours)):
                    if a == b:
                        continue
                    reason = reason_for(step, a, b)
                    if not reason:
                        return number, client, a, b
                    self.meant[reason] = self.meant.get(reason, 0) + 1
        finally:
            self.both(Side.end)
        return None

    def both(self, do):
        return list(self.pool.map(do, self.sides))

    def shortest(self, steps):
        """Leaves out what the difference does not need: halves, then quarters, then single steps."""
        size = len(steps) // 2
        while size > 0:
            at = 0
            while at < len(steps):
                without = steps[:at] + steps[at + size:]
                found = self.difference(without) if without else None
                if found:
                    steps = without[:found[0] + 1]
                else:
                    at += size
            size //= 2
        return steps


def judge(referee, sequences, seed, say=print):
    """How many sequences differ without a reason; each is told in its shortest form."""
    wrong = 0
    for number in range(seed, seed + sequences):
        steps = sequence(random.Random(number), STEPS)
        found = referee.difference(steps)
        if not found:
            continue
        wrong += 1
        steps = referee.shortest(steps[:found[0] + 1])
        found = referee.difference(steps) or found
        say("sequence %d differs:" % number)
        for step in steps:
            say("   ", step)
        say("    client %d is told\n      by ZooKeeper %s\n      by Troupe    %s" % found[1:])
    for reason, times in sorted(referee.meant.items()):
        say("%d times: %s" % (times, reason))
    say("%d sequences of %d steps from seed %d: %d differ" % (sequences, STEPS, seed, wrong))
    return wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sequences", type=int, default=harness.repeats(100, soak=500))
    parser.add_argument("--seed", type=int, default=1, help="of the first sequence; the next ones count on")
    parser.add_argument("--nodes", type=int, default=3, help="of Troupe")
    asked = parser.parse_args()
    if not zoo_servers.installed:
        print("SKIPPED: " + zoo_servers.NEEDS)
        sys.exit(77)
    flags = ["-Dznode.container.checkIntervalMs=%d" % CONTAINER_CHECK_MS]
    with (contextlib.closing(zoo_servers.ZooKeeper(ZOO_CFG, flags, size=1)) as zookeeper,
          contextlib.closing(zoo_servers.Troupe(ZOO_CFG, [*flags, "--new"], asked.nodes)) as troupe):
        zookeeper.up()
        print(harness.four_letter_word(zookeeper.address(1), "srvr").splitlines()[0])
        troupe.up()
        wrong = judge(Referee(zookeeper.addresses, troupe.addresses), asked.sequences, asked.seed)
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
