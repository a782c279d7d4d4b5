"""Records what unmodified clients ask and see, for the history checker. Each client has a port of its own here, which forwards to
the servers that the test names, as DNS or a load balancer would."""

import collections
import itertools
import selectors
import socket
import struct
import threading
import time

from jute import Reader

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, SYNC, PING, GET_CHILDREN2 = 1, 2, 3, 4, 5, 8, 9, 11, 12
CHECK, MULTI, CREATE2, RECONFIG, CHECK_WATCHES, REMOVE_WATCHES, CREATE_CONTAINER, DELETE_CONTAINER = range(13, 21)
SET_WATCHES, CREATE_SESSION, CLOSE_SESSION, ERROR = 101, -10, -11, -1
CREATES = (CREATE, CREATE2, CREATE_CONTAINER)
WRITES = (*CREATES, DELETE, SET_DATA, MULTI)
EVENT_XID, PING_XID = -1, -2


def parts_of(body):
    """(type, error) of each part of a multi; the caller reads the part itself."""
    while True:
        kind, done, error = body.unpack("i?i")
        if done:
            return
        yield kind, error


def read_request(op, body):
    if op == MULTI:
        return {"op": op, "parts": [read_request(kind, body) for kind, _ in parts_of(body)]}
    if op == SET_WATCHES:
        return {"op": op, "zxid": body.unpack("q")[0], "data_watches": body.texts(), "exist_watches": body.texts(),
                "child_watches": body.texts()}
    if op == CLOSE_SESSION:
        return {"op": op}
    asked = {"op": op, "path": body.text()}
    if op in CREATES:
        asked.update(data=body.text(), acl=body.acl(), flags=body.int() & 3)
    elif op == SET_DATA:
        asked.update(data=body.text(), version=body.int())
    elif op in (DELETE, CHECK, CHECK_WATCHES, REMOVE_WATCHES):
        asked.update(version=body.int())
    elif op in (EXISTS, GET_DATA, GET_CHILDREN, GET_CHILDREN2):
        asked.update(watch=body.bool())
    elif op != SYNC:
        raise AssertionError("the recorder does not know the operation %d" % op)
    return asked


def read_result(op, body):
    if op == ERROR:
        return {"error": body.int()}
    if op == MULTI:
        return {"parts": [read_result(kind, body) for kind, _ in parts_of(body)]}
    got = {}
    if op in (*CREATES, SYNC):
        got["path"] = body.text()
    if op == GET_DATA:
        got["data"] = body.text()
    if op in (GET_CHILDREN, GET_CHILDREN2):
        got["children"] = sorted(body.texts())
    if op in (CREATE2, CREATE_CONTAINER, SET_DATA, EXISTS, GET_DATA, GET_CHILDREN2):
        got["stat"] = body.stat()
    return got


class Port:
    """The port of one client. A test reads its attributes, and calls `point_at`."""

    def __init__(self, recorder, number, targets):
        self._recorder = recorder
        self.number = number
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.connect = "127.0.0.1:%d" % self.listener.getsockname()[1]
        self._targets = collections.deque(targets)
        self._ends = {}  # socket -> bytes that are not a whole frame yet
        self._client = self._server = None
        self._pending = collections.deque()
        self.session = 0
        self.server = None  # the address, while the client is connected
        self.connections = 0
        self.writes = 0  # that were acknowledged

    def point_at(self, targets, now=False):
        """The next connection goes to the first of `targets`, later ones to the others in turn."""
        with self._recorder.lock:
            self._targets = collections.deque(targets)
            if now:
                self.hang_up()

    def accept(self, _):
        self.hang_up()
        client, _ = self.listener.accept()
        self._target = self._targets[0]
        self._targets.rotate(-1)
        try:
            server = socket.create_connection(self._target)
        except OSError:
            return client.close()
        self._client, self._server = client, server
        for end in (client, server):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._ends[end] = b""
            self._recorder.selector.register(end, selectors.EVENT_READ, self._forward)

    def hang_up(self):
        for end in self._ends:
            self._recorder.selector.unregister(end)
            end.close()
        for call, _, _ in self._pending:
            self._record("lost", call=call)
        if self.server:
            self._record("disconnected")
        self._ends.clear()
        self._pending.clear()
        self.server = None

    def _record(self, kind, **fields):
        self._recorder.record(kind, self.number, session=self.session, **fields)

    def _forward(self, source):
        """Records first: a call before the server can have it, a reply before the client can."""
        if source not in self._ends:
            return
        try:
            received = source.recv(65536)
            if not received:
                return self.hang_up()
            data = self._ends[source] + received
            whole = 0
            while len(data) >= whole + 4 and len(data) >= (end := whole + 4 + struct.unpack_from(">i", data, whole)[0]):
                (self._on_request if source is self._client else self._on_reply)(Reader(data[whole + 4:end]))
                whole = end
            self._ends[source] = data[whole:]
            (self._server if source is self._client else self._client).sendall(data[:whole])
        except OSError:
            self.hang_up()

    def _on_request(self, frame):
        if not self.server and not self._pending:
            _, zxid, timeout_ms, session = frame.unpack("iqiq")
            xid, asked = 0, {"op": CREATE_SESSION, "zxid": zxid, "timeout_ms": timeout_ms, "session": session}
        else:
            xid, op = frame.unpack("ii")
            if op == PING:
                return
            asked = read_request(op, frame)
        call = next(self._recorder.calls)
        self._pending.append((call, xid, asked))
        self._record("call", call=call, asked=asked)
        if asked["op"] == SYNC:
            self._recorder.sync_servers[call] = self._target

    def _on_handshake(self, frame):
        call, _, asked = self._pending.popleft()
        _, timeout_ms, session = frame.unpack("iiq")
        if timeout_ms <= 0:
            return self._record("expired", call=call)
        self.session, self.server = session, self._target
        self.connections += 1
        self._record("connected", call=call, timeout_ms=timeout_ms, reattached=asked["session"] != 0)

    def _on_reply(self, frame):
        if not self.server:
            return self._on_handshake(frame)
        xid, zxid, error = frame.unpack("iqi")
        if xid == PING_XID:
            return
        if xid == EVENT_XID:
            event, _ = frame.unpack("ii")
            return self._record("event", zxid=zxid, event=event, path=frame.text())
        call, expected_xid, asked = self._pending.popleft()
        if xid != expected_xid:
            raise AssertionError("client %d got the reply %d before %d" % (self.number, xid, expected_xid))
        self._record("reply", call=call, zxid=zxid, got={"error": error} if error else read_result(asked["op"], frame))
        self.writes += asked["op"] in WRITES and not error


class Recorder:
    """One thread serves all ports, so the order of `entries` is the order in real time."""

    def __init__(self):
        self.lock = threading.Lock()
        self.selector = selectors.DefaultSelector()
        self.calls = itertools.count(1)
        self.entries = []
        self.sync_servers = {}  # call -> address
        self.ports = []
        self.failure = None
        self._running = True
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def add_port(self, targets, kind=Port):
        with self.lock:
            port = kind(self, len(self.ports) + 1, targets)
            self.ports.append(port)
            self.selector.register(port.listener, selectors.EVENT_READ, port.accept)
        return port

    def record(self, kind, client, **fields):
        self.entries.append({"entry": kind, "at_us": time.monotonic_ns() // 1000, "client": client, **fields})

    def entries_without_syncs_at(self, servers):
        return [entry for entry in self.entries if self.sync_servers.get(entry.get("call")) not in servers]

    def _serve(self):
        try:
            while self._running:
                for key, _ in self.selector.select(0.1):
                    with self.lock:
                        key.data(key.fileobj)
        except Exception as e:
            self.failure = e
            raise

    def close(self):
        self._running = False
        self._thread.join()
        for port in self.ports:
            port.hang_up()
            port.listener.close()
