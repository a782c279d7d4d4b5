"""Differences that are meant: what Troupe answers otherwise than Debian's ZooKeeper 3.8 or 3.9, each with its reason.

A rule looks at one thing that a client was told (an event, or a reply: its xid fits, error, (value, bytes left over)) by
both. Those of RULES must leave the same tree on both sides: the sequence goes on behind them. It ends at one of LAST_RULES.
"""

import contextlib
import struct

from replies import Malformed, Reader

CREATE, EXISTS, CHECK, CREATE2, MULTI = 1, 3, 13, 15, 14
DELETE, SET_DATA, CREATE_TTL = 2, 5, 21
CHECK_WATCHES, REMOVE_WATCHES, DELETE_CONTAINER = 17, 18, 20
NO_AUTH, NO_WATCHER, BAD_ARGUMENTS = -102, -121, -5
MARSHALLING_ERROR, NO_NODE, BAD_VERSION, NOT_EMPTY, INVALID_PATH = -5, -101, -103, -111, -8
UNIMPLEMENTED, WRONG_MODE, QUOTA_EXCEEDED = -6, -8, -125
PERSISTENT, PERSISTENT_RECURSIVE = 4, 5  # kinds of watches, which both requests end with
CREATE_MODES = range(7)


def create2_in_multi(step, theirs, ours):
    """ZooKeeper answers a create2 in a multi as a create up to 3.8 (ZOOKEEPER-4026); we do as 3.9 does."""
    if step[0] != "request" or step[2] != MULTI or ours[:2] != theirs[:2]:
        return False
    (a, rest), (b, ours_left) = theirs[2], ours[2]
    if a is None or b is None or len(a) != len(b) or rest != ours_left:
        return False
    for i, (x, y) in enumerate(zip(a, b)):
        if x == y or (x, y) == ((CREATE, 0, 0), (CREATE2, 0, 0)):
            continue
        if i == 0 or b[i - 1] != (CREATE2, 0, 0) or x != y[0]:
            return False
    return True


def exists_without_right(step, theirs, ours):
    """ZooKeeper tells whether a znode exists to those who may not READ it up to 3.9.1 (ZOOKEEPER-2590); we do as 3.9.2 does."""
    return step[0] == "request" and step[2] == EXISTS and theirs[1] == 0 and ours[1] == NO_AUTH


def persistent_watches_alone(step, theirs, ours):
    """ZooKeeper knows no persistent watches in removeWatches and checkWatches up to 3.8 (ZOOKEEPER-4472); we do as 3.9 does."""
    if step[0] != "request" or step[2] not in (CHECK_WATCHES, REMOVE_WATCHES) or theirs[1] != BAD_ARGUMENTS:
        return False
    return int.from_bytes(step[3][-4:], "big") in (PERSISTENT, PERSISTENT_RECURSIVE)


def watches_of_others(step, theirs, ours):
    """checkWatches finds those of any client, and none at a relative path, up to ZooKeeper 3.8 (ZOOKEEPER-4466); we do as 3.9 does."""
    return step[0] == "request" and step[2] == CHECK_WATCHES and ours[1] == NO_WATCHER and theirs[1] in (0, BAD_ARGUMENTS)


def container_that_stays(step, theirs, ours):
    """ZooKeeper 3.8 answers every deleteContainer of a client with BADARGUMENTS, whatever its path; we say why the znode stays."""
    if step[0] != "request" or step[2] != DELETE_CONTAINER or theirs[1] != INVALID_PATH:
        return False
    return ours[1] in (NO_NODE, NO_AUTH, BAD_VERSION, NOT_EMPTY, MARSHALLING_ERROR)


def order_of_container_checks(step, theirs, ours):
    """In deleteContainer ZooKeeper 3.9 begins with existence and children; we first check the znode's kind and the parent's ACL."""
    if step[0] != "request" or step[2] != DELETE_CONTAINER:
        return False
    return (theirs[1], ours[1]) in ((NOT_EMPTY, BAD_VERSION), (NO_NODE, NO_AUTH))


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


def check_alone(step, theirs, ours):
    """A check outside of a multi is served up to ZooKeeper 3.9.2 (ZOOKEEPER-2623); we end the connection, as 3.9.3 does."""
    return step[0] == "request" and step[2] == CHECK and ours[-2:] == [(True, UNIMPLEMENTED, (None, b"")), "closed"]


def quota_in_multi(step, theirs, ours):
    """ZooKeeper holds each part of a multi against a hard limit as if it were the only one; we count those before it."""
    return any(QUOTA_EXCEEDED in errors_in_multi(step, told)[1:] for told in (theirs, ours))


def time_to_live_of_another_mode(step, theirs, ours):
    """In a multi ZooKeeper drops the time to live of a mode that has none; we refuse it, as both do outside of one."""
    return WRONG_MODE in errors_in_multi(step, ours) and struct.pack(">iq", 0, 3600000) in step[3]


def container_that_goes(step, theirs, ours):
    """ZooKeeper 3.8 takes deleteContainer from its own leader alone; we delete an empty container for a client that may."""
    if step[0] != "request" or step[2] != DELETE_CONTAINER:
        return False
    return theirs[-1][:2] == (True, INVALID_PATH) and ours[-1][:2] == (True, 0)


def znode_that_is_not_a_container(step, theirs, ours):
    """Since 3.9 a client's deleteContainer also deletes an empty persistent znode (ZOOKEEPER-4575); we answer BADVERSION."""
    if step[0] != "request" or step[2] != DELETE_CONTAINER:
        return False
    return theirs[-1][:2] == (True, 0) and ours[-1][:2] == (True, BAD_VERSION)


RULES = (create2_in_multi, exists_without_right, persistent_watches_alone, watches_of_others, container_that_stays,
         order_of_container_checks, unknown_mode_in_multi)
LAST_RULES = (check_alone, quota_in_multi, time_to_live_of_another_mode, container_that_goes, znode_that_is_not_a_container)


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
