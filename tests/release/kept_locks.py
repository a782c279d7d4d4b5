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
    """The locks and all acknowledged writes survive the block. Prints the length of the kazoo client's last outage."""
    holders = LockHolders(case, connect, SESSION_TIMEOUT_S)
    owners = holders.owners()
    changed = {}
    holders.kazoo.add_listener(lambda state: changed.update({state: time.monotonic()}))
    yield
    case.assertEqual(holders.owners(), owners)
    print(f"{changed['CONNECTED'] - changed['SUSPENDED']:.1f} s without a server", flush=True)
