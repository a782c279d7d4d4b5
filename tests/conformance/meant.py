"""Differences that are meant: what Troupe answers otherwise than ZooKeeper 3.10, each with its reason.

A rule looks at one thing that a client was told (an event, or a reply: its xid fits, error, (value, bytes left over)) by
both. Those of RULES must leave the same tree on both sides: the sequence goes on behind them. It ends at one of LAST_RULES.
"""

import contextlib
import struct

from replies import Malformed, Reader

DELETE, SET_DATA, CHECK, MULTI, CREATE_TTL = 2, 5, 13, 14, 21
MARSHALLING_ERROR, WRONG_MODE, QUOTA_EXCEEDED = -5, -8, -125
CREATE_MODES = range(7)


def missed_events(step, theirs, ours):
    """A client that comes back is told what its persistent watches missed; ZooKeeper tells nothing."""
    if step[0] != "reconnect":
        return False
    rest = iter(ours)
    if not all(one in rest for one in theirs):  # in their order, with others between them
        return False
    return all(one[0] == "event" for one in ours if one not in theirs)


def errors_in_multi(step, told):
    """Of each part of a multi that has failed; of any other reply: none."""
    if step[0] != "request" or step[2] != MULTI or not told or not isinstance(told[-1], tuple) or told[-1][0] == "event":
        return []
    results = told[-1][2][0]
    return [header[2] for header in results[:-1:2]] if isinstance(results, list) else []


def create_modes_in(multi):
    """Of each part that creates a znode, as far as the request is complete."""
    reader = Reader(multi)
    with contextlib.suppress(Malformed):
        while (op := reader.int()) != -1:
            reader.take(5)  # the rest of the part's header
            reader.buffer()  # path
            if op not in (DELETE, CHECK):
                reader.buffer()  # data
            if op in (DELETE, CHECK, SET_DATA):
                reader.int()  # version
                continue
            reader.list(lambda: (reader.int(), reader.buffer(), reader.buffer()))  # ACL
            yield reader.int()
            if op == CREATE_TTL:
                reader.take(8)


def unknown_mode_in_multi(step, theirs, ours):
    """Since 3.8.2 ZooKeeper cannot decode a multi with an unknown create mode (ZOOKEEPER-4026); we report the part that fails."""
    if theirs != (True, MARSHALLING_ERROR, (None, b"")) or not any(errors_in_multi(step, [ours])):
        return False
    return any(mode not in CREATE_MODES for mode in create_modes_in(step[3]))


def quota_in_multi(step, theirs, ours):
    """ZooKeeper holds each part of a multi against a hard limit as if it were the only one; we count those before it."""
    return any(QUOTA_EXCEEDED in errors_in_multi(step, told)[1:] for told in (theirs, ours))


def time_to_live_of_another_mode(step, theirs, ours):
    """In a multi ZooKeeper drops the time to live of a mode that has none; we refuse it, as both do outside of one."""
    return WRONG_MODE in errors_in_multi(step, ours) and struct.pack(">iq", 0, 3600000) in step[3]


RULES = (unknown_mode_in_multi,)
LAST_RULES = (quota_in_multi, time_to_live_of_another_mode)


def reason_to_end(step, theirs, ours):
    """Why the two part ways at this step, by what its own client was told; None: they should not."""
    return next((rule.__doc__ for rule in LAST_RULES if theirs != ours and rule(step, theirs, ours)), None)


def reason_for(step, theirs, ours):
    """Why ZooKeeper tells a client `theirs` and we tell it `ours` after this step; None: it should not be so."""
    if missed_events(step, theirs, ours):
        return missed_events.__doc__
    if len(theirs) != len(ours):
        return None
    reason = None
    for a, b in zip(theirs, ours):
        if a == b:
            continue
        rule = next((r for r in RULES if isinstance(a, tuple) and isinstance(b, tuple) and r(step, a, b)), None)
        if not rule:
            return None
        reason = rule.__doc__
    return reason
