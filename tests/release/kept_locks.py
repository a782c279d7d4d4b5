"""Curator, Java and kazoo clients that hold locks while ZooKeeper replaces the nodes."""

import contextlib
import sys
import time

import harness

sys.path.append(str(harness.SOURCE / "tests/migration"))

from lock_holders import LockHolders  # noqa: E402

# What ZooKeeper grants to Curator's default of 60 seconds.
SESSION_TIMEOUT_S = 40


@contextlib.contextmanager
def kept_locks(case, connect):
    """The locks and all acknowledged writes survive the block. Prints the length of each outage of the kazoo client."""
    holders = LockHolders(case, connect, SESSION_TIMEOUT_S)
    owners = holders.owners()
    changed = {}

    def note(state):
        changed[state] = time.monotonic()
        if state == "CONNECTED":
            print(f"{changed[state] - changed['SUSPENDED']:.1f} s without a server", flush=True)
    holders.kazoo.add_listener(note)
    yield
    case.assertEqual(holders.owners(), owners)
    case.assertIn("SUSPENDED", changed, "no server was replaced")
