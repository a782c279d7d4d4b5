"""Puts a recording and the transaction logs of both ensembles together, and lets the history checker judge them.

ZooKeeper's logs only supply the time before the mirror. From then on Troupe's logs must explain every reply of either side."""

import bisect
import collections
import json
import os
import pathlib
import subprocess

import recorder as ops
from jute import Reader

BUILD = pathlib.Path(os.environ.get("CHAOS_BUILD", pathlib.Path(__file__).resolve().parents[2] / "build/release"))
CONTAINER_OWNER = -2**63
CREATED, DELETED, DATA_CHANGED, CHILDREN_CHANGED = 1, 2, 3, 4
NO_NODE = -101


def read_changes(op, body, session):
    """Of a transaction of ZooKeeper; none for a refusal."""
    if op == ops.MULTI:
        parts = [(body.int(), Reader(body.buffer())) for _ in range(body.int())]
        if any(kind == ops.ERROR for kind, _ in parts):
            return []
        return [change for kind, part in parts for change in read_changes(kind, part, session)]
    if op == ops.ERROR:
        return []
    if op == ops.CREATE_SESSION:
        return [{"kind": "open_session", "op": op, "session": session, "timeout_ms": body.int()}]
    if op == ops.CLOSE_SESSION:
        ephemerals = [{"kind": "delete", "op": op, "path": path} for path in body.texts()]
        return ephemerals + [{"kind": "close_session", "op": op, "session": session}]
    change = {"op": op, "path": body.text()}
    if op in ops.CREATES:
        change.update(kind="create", data=body.text(), acl=body.acl())
        if op == ops.CREATE_CONTAINER:
            change.update(op=ops.CREATE2, owner=CONTAINER_OWNER)
        elif body.bool():
            change.update(owner=session)
        change.update(creates=body.int())
    elif op == ops.SET_DATA:
        change.update(kind="set_data", data=body.text(), version=body.int())
    else:
        change.update(kind={ops.DELETE: "delete", ops.DELETE_CONTAINER: "delete", ops.CHECK: "check"}[op])
    return [change]


def zookeeper_log(data, below):
    """zxid -> transaction"""
    log = {}
    for file in pathlib.Path(data, "version-2").glob("log.*"):
        entries = Reader(file.read_bytes()[16:])
        while entries.at + 12 < len(entries.data) and entries.unpack("q")[0] != 0:
            body = Reader(entries.buffer())
            entries.bool()
            session, _, zxid, time_ms, op = body.unpack("qiqqi")
            if zxid >= below:
                break
            log[zxid] = {"txn": zxid, "session": session, "time_ms": time_ms, "changes": read_changes(op, body, session)}
    return log


def troupe_log(directories):
    """zxid -> transaction. The nodes must agree, except on which of them had the client."""
    log = {}
    for data in directories:
        done = subprocess.run([BUILD / "tests/chaos/chaos_log_dump", data], capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr
        for transaction in map(json.loads, done.stdout.splitlines()):
            transaction.pop("origin", None)
            transaction.pop("request", None)
            known = log.setdefault(transaction["txn"], transaction)
            assert known == transaction, "the nodes differ: %s and %s" % (known, transaction)
    return log


def adapt_log(log, entries):
    """Says in the checker's terms what only ZooKeeper does."""
    closing = {entry["session"] for entry in entries if entry.get("asked", {}).get("op") == ops.CLOSE_SESSION}
    for transaction in log:
        changes = transaction["changes"]
        # A refusal takes a zxid there, and /zookeeper/config has other versions. No recorded client reads that znode, or the probe.
        if all(change.get("path") in ("/zookeeper/config", "/zookeeper/cut-over-probe") for change in changes):
            transaction.update(session=0, changes=[{"kind": "check", "op": ops.RECONFIG, "path": "/"}])
        elif changes[-1]["kind"] == "close_session" and changes[-1]["session"] in closing:
            transaction["origin"] = 1  # ZooKeeper's log does not tell a client's close from an expiry.
        elif changes[-1]["kind"] != "close_session" and transaction.get("session"):
            transaction["origin"] = 1


def unrecorded_sessions(log, entries):
    """`troupe migrate` opens sessions without the recorder. To the checker they are attempts with an unknown outcome."""
    recorded = {entry["session"] for entry in entries}
    opened = [change for one in log for change in one["changes"] if change["kind"] == "open_session"]
    count = sum(change["session"] not in recorded for change in opened)
    return [{"entry": "call", "at_us": 0, "client": 1000 + i, "call": 10**9 + i, "asked": {"op": ops.CREATE_SESSION}}
            for i in range(count)]


def zxids_of_events(log):
    """(event, path) -> the zxids at which it happened"""
    zxids = collections.defaultdict(list)
    for transaction in log:
        for change in transaction["changes"]:
            event = {"create": CREATED, "delete": DELETED, "set_data": DATA_CHANGED}.get(change["kind"])
            if event:
                zxids[event, change["path"]].append(transaction["txn"])
            if event in (CREATED, DELETED):
                zxids[CHILDREN_CHANGED, os.path.dirname(change["path"])].append(transaction["txn"])
    return zxids


def date_events(log, entries):
    """Before 3.9, ZooKeeper's events have no zxid, which the checker needs. Each gets that of the first such change after the
    reply that set its watch. An event without such a change keeps -1, and the checker objects to it."""
    happened = zxids_of_events(log)
    asked = {}
    watches = collections.defaultdict(dict)  # client -> (of children, path) -> zxid
    restoring = {}  # client -> the events that its setWatches has found so far
    for entry in entries:
        client, kind = entry["client"], entry["entry"]
        if kind == "call":
            asked[entry["call"]] = entry["asked"]
            if entry["asked"]["op"] == ops.SET_WATCHES:
                restoring[client] = set()
        elif kind == "disconnected":
            watches.pop(client, None)
            restoring.pop(client, None)
        elif kind == "reply":
            for watch in watches_set_by(asked[entry["call"]], entry["got"]) - restoring.pop(client, set()):
                watches[client].setdefault(watch, entry["zxid"])
        elif kind == "event":
            tables = {DELETED: (False, True), CHILDREN_CHANGED: (True,)}.get(entry["event"], (False,))
            fired = {(of_children, entry["path"]) for of_children in tables}
            if client in restoring:
                restoring[client] |= fired
                continue
            since = [watches[client].pop(watch) for watch in fired if watch in watches[client]]
            zxids = happened[entry["event"], entry["path"]]
            if entry["zxid"] == -1 and since and (first := bisect.bisect_right(zxids, min(since))) < len(zxids):
                entry["zxid"] = zxids[first]


def watches_set_by(request, got):
    if request["op"] == ops.SET_WATCHES:
        return ({(False, path) for path in request["data_watches"] + request["exist_watches"]}
                | {(True, path) for path in request["child_watches"]})
    error = got.get("error")
    if not request.get("watch") or (error and (request["op"], error) != (ops.EXISTS, NO_NODE)):
        return set()
    return {(request["op"] in (ops.GET_CHILDREN, ops.GET_CHILDREN2), request["path"])}


def judge(entries, zookeeper_directories, troupe_directories, file):
    """Returns the checker's summary, or fails with its objections. All servers are stopped."""
    transactions = troupe_log(troupe_directories)
    first = min(transactions)
    for data in zookeeper_directories:
        transactions.update(zookeeper_log(data, below=first))
    log = [transactions[zxid] for zxid in sorted(transactions)]
    adapt_log(log, entries)
    date_events(log, entries)
    lines = [{"settings": "migration"}, *log, *unrecorded_sessions(log, entries), *entries]
    pathlib.Path(file).write_text("".join(json.dumps(line) + "\n" for line in lines))
    done = subprocess.run([BUILD / "simulator/history/history_check", file], capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, (done.stdout + done.stderr)[:6000]
    return done.stdout.strip()
