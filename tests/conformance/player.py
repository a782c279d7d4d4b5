"""Plays a sequence to one server, step by step, and says what came back."""

import socket
import struct

import raw_client as raw
from replies import WRITES, Decoder, Malformed, Translation, event
from sequences import ADD_WATCH, CLIENTS, EXISTS, GET_CHILDREN, GET_CHILDREN2, GET_DATA, HOME, REMOVE_WATCHES, UNKNOWN

SESSION_MS = 40000  # the longest that both servers give: none expires under way
NO_NODE, UNIMPLEMENTED = -101, -6
ANSWER_S = 20
SET_WATCHES2 = 105


class Client:
    def __init__(self, side, number):
        self.side, self.number = side, number
        self.connection, self.opened, self.node = None, 0, number
        self.waits_for = {kind: set() for kind in ("data", "exist", "child", "persistent", "recursive")}

    def open(self):
        """A new session."""
        self.connect()
        self.opened += 1
        self.zxid = 0
        self.side.translation.sessions[self.session] = "session %d of client %d" % (self.opened, self.number)
        for paths in self.waits_for.values():
            paths.clear()

    def connect(self, **session):
        """To the next node that takes it: one that has not yet applied what the client has seen does not."""
        for _ in self.side.addresses:
            self.node = (self.node + 1) % len(self.side.addresses)
            self.connection = raw.RawClient(self.side.addresses[self.node], ANSWER_S)
            try:
                timeout_ms, self.session, self.password = self.connection.connect(timeout_ms=SESSION_MS, **session)
                return timeout_ms
            except raw.Closed:
                self.close()
        raise AssertionError("no node takes client %d" % self.number)

    def close(self):
        if self.connection:
            self.connection.socket.close()
        self.connection = None

    def received(self, xid, op):
        """Frames up to the reply to `xid`, events among them."""
        seen = []
        while True:
            try:
                got, zxid, error, body = self.connection.receive()
            except raw.Closed:
                self.close()
                return seen + ["closed"]
            except socket.timeout:
                return seen + ["no answer"]
            self.zxid = max(self.zxid, zxid)
            if got == raw.WATCH_EVENT_XID:
                seen.append(event(body))
                self.forget_watch(*seen[-1][1::2])
                continue
            if error == 0 and op in WRITES:
                self.side.written = True
                self.side.translation.name_zxid(zxid, "step %d" % self.side.step)
            try:
                value = Decoder(self.side.translation, body).body(op)
            except Malformed as e:
                value = "malformed: %s" % e
            return seen + [(got == xid, error, value)]

    def ask(self, op, body, xid=None):
        return self.received(self.connection.send_request(op, body, xid), op)

    # ---- what ZooKeeper's own clients remember for setWatches

    def remember_watch(self, op, body, error):
        if op == ADD_WATCH and error == 0:
            self.waits_for["recursive" if body.endswith(b"\1") else "persistent"].add(body[4:-4])
        if op == REMOVE_WATCHES and error == 0:
            for paths in self.waits_for.values():
                paths.discard(body[4:-4])
        if op not in (EXISTS, GET_DATA, GET_CHILDREN, GET_CHILDREN2) or not body.endswith(b"\1") or len(body) < 6:
            return
        path = body[4:-1]
        if op == EXISTS and error == NO_NODE:
            self.waits_for["exist"].add(path)
        elif error == 0:
            self.waits_for["data" if op in (EXISTS, GET_DATA) else "child"].add(path)

    def forget_watch(self, kind, path):
        if kind in (raw.CREATED, raw.DELETED, raw.CHANGED):
            self.waits_for["data"].discard(path)
            self.waits_for["exist"].discard(path)
        if kind in (raw.CHILDREN, raw.DELETED):
            self.waits_for["child"].discard(path)


class Side:
    """One server or ensemble, and the clients that speak to it."""

    def __init__(self, addresses):
        self.addresses = addresses

    def begin(self, home):
        self.home, self.translation, self.step = home.encode(), Translation(), 0
        self.written = False
        self.clients = [Client(self, i) for i in range(CLIENTS)]
        maker = self.clients[0]
        maker.open()
        maker.ask(raw.CREATE, raw.create_body(home[:home.rindex("/")]))  # not the root: its children have numbers, too
        maker.ask(raw.CREATE, raw.create_body(home))
        for path in (home[:home.rindex("/")], home):
            maker.ask(raw.CREATE, raw.create_body("/zookeeper/quota" + path))

    def end(self):
        for client in self.clients:
            if client.connection:
                client.connection.send_request(raw.CLOSE)
        for client in self.clients:
            while client.connection:
                client.received(None, raw.CLOSE)

    def play(self, number, step):
        """Everything that any client was told by it: a list for each."""
        self.step = number
        client = self.clients[step[1]]
        if not client.connection:
            client.open()
        told = getattr(self, "do_" + step[0])(client, *step[2:])
        seen = [told if c is client else [] for c in self.clients]
        # Events come before a later reply; at another node only before that to a sync.
        op, body, xid = (raw.SYNC, raw.string("/"), None) if self.written else (raw.PING, b"", raw.PING_XID)
        self.written = False
        asked = [c.connection and c.connection.send_request(op, body, xid) for c in self.clients]
        for i, c in enumerate(self.clients):
            if asked[i] is not None:
                rest = c.received(asked[i], op)
                seen[i] = seen[i] + (rest[:-1] if rest[-1][:2] == (True, 0) else rest)
        return seen

    def do_request(self, client, op, body):
        body = body.replace(HOME.encode(), self.home)
        told = client.ask(op, body)
        if isinstance(told[-1], tuple):
            client.remember_watch(op, body, told[-1][1])
        # A check outside a multi is unknown too. The end of the connection may come a moment after the reply.
        is_unknown = op == UNKNOWN or (op == raw.CHECK and told[-1][:2] == (True, UNIMPLEMENTED))
        while is_unknown and client.connection and told[-1] != "no answer":
            told += client.received(None, op)
        return told

    def do_auth(self, client, scheme, data):
        return client.ask(raw.AUTH, struct.pack(">i", 0) + raw.string(scheme) + raw.string(data), raw.AUTH_XID)

    def do_end(self, client):
        told = client.ask(raw.CLOSE, b"")
        while client.connection:
            told += client.received(None, raw.CLOSE)
        return told

    def do_reconnect(self, client, tells):
        zxid = client.zxid
        client.close()
        same = client.session
        timeout_ms = client.connect(session=client.session, password=client.password, last_zxid=zxid)
        told = [("connected", timeout_ms, client.session == same)]
        if not tells:
            for paths in client.waits_for.values():
                paths.clear()
            return told
        lists = [raw.strings(sorted(paths)) for paths in client.waits_for.values()]
        lasting = client.waits_for["persistent"] or client.waits_for["recursive"]
        op, count = (SET_WATCHES2, 5) if lasting else (raw.SET_WATCHES, 3)
        return told + client.ask(op, struct.pack(">q", zxid) + b"".join(lists[:count]), raw.SET_WATCHES_XID)
