"""Sequences of steps, drawn from a seed. A step is a tuple of plain values, so that any of them can be left out:

    ("request", client, opcode, body)     HOME in it stands for the sequence's own znode
    ("reconnect", client, told)           with its session; told: says by setWatches what it waits for
    ("end", client)                       closeSession; its next step opens a new one
    ("auth", client, scheme, data)
"""

import base64
import hashlib
import struct

OPEN = [(31, "world", "anyone")]
NAMES = ("a", "b", "c")
CLIENTS = 3
USERS = ("ann:pass", "bob:word")
# As ZooKeeper's digest scheme stores them.
IDENTITIES = [u.split(":")[0] + ":" + base64.b64encode(hashlib.sha1(u.encode()).digest()).decode() for u in USERS]

LIMITS = ("count=3,bytes=40", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=3",
          "count=-1,bytes=-1=;byteHardLimit=40;countHardLimit=-1")

HOME = "/@@@@@/h"  # paths in bodies have their lengths in front: each home is as long


def home_of(number):
    return "/%05d/h" % number


CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_ACL, SET_ACL, GET_CHILDREN, SYNC = 1, 2, 3, 4, 5, 6, 7, 8, 9
GET_CHILDREN2, CHECK, MULTI, CREATE2, CHECK_WATCHES, REMOVE_WATCHES, CREATE_CONTAINER = 12, 13, 14, 15, 17, 18, 19
CREATE_TTL, MULTI_READ, GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER, ADD_WATCH, WHO_AM_I = 21, 22, 103, 104, 106, 107
UNKNOWN = 77

# How often each is asked.
WEIGHTS = {CREATE: 10, CREATE2: 4, DELETE: 8, SET_DATA: 6, EXISTS: 6, GET_DATA: 6, GET_CHILDREN: 4, GET_CHILDREN2: 4, MULTI: 6,
           GET_ACL: 2, SET_ACL: 2, SYNC: 2, CREATE_CONTAINER: 1, CREATE_TTL: 2, CHECK_WATCHES: 1, REMOVE_WATCHES: 2, ADD_WATCH: 3,
           CHECK: 0.1, UNKNOWN: 0.1, MULTI_READ: 2, GET_EPHEMERALS: 1, GET_ALL_CHILDREN_NUMBER: 1, WHO_AM_I: 1}


def text(value):
    data = value.encode() if isinstance(value, str) else value
    return struct.pack(">i", -1) if data is None else struct.pack(">i", len(data)) + data


def acl(entries):
    return struct.pack(">i", len(entries)) + b"".join(struct.pack(">i", p) + text(s) + text(i) for p, s, i in entries)


class Generator:
    def __init__(self, random):
        self.random = random
        # Up to ZooKeeper 3.8 a path has one mode of watches: another one replaces it. So a sequence uses one alone.
        self.persistent = random.choice((None, 0, 1))

    def path(self):
        r = self.random.random()
        if r < 0.05:
            return HOME
        if r < 0.08:
            below = [HOME + end for end in ("/", "//a", "/a/", "/./a", "/..", "/a\0b", "/\x01", "/a/b/c/a")]
            return self.random.choice(["", "/", "a", "/zookeeper", "/zookeeper/quota", "/none/a"] + below)
        depth = self.random.choice((1, 1, 1, 2, 2, 3))
        return "/".join([HOME] + [self.random.choice(NAMES) for _ in range(depth)])

    def data(self):
        return self.random.choice((b"", b"x", b"some data", None, bytes(range(64))))

    def version(self):
        return self.random.choice((-1, -1, -1, 0, 0, 1, 2, 7, -2))

    def rights(self):
        r = self.random
        if r.random() < 0.75:
            return OPEN
        return r.choice(([(r.randrange(32), "world", "anyone")],
                         [(31, "auth", "")],
                         [(31, "digest", r.choice(IDENTITIES))],
                         [(1, "world", "anyone"), (31, "digest", r.choice(IDENTITIES))],
                         [(31, "ip", r.choice(("127.0.0.1", "127.0.0.0/8", "10.0.0.1")))],
                         [(1, "world", "anyone"), (1, "world", "anyone"), (30, "world", "anyone")],
                         [], [(31, "world", "nobody")], [(31, "none", "x")], [(31, "digest", "ann")], [(31, "ip", "1.2.3")]))

    def flags(self):
        return self.random.choice((0, 0, 0, 0, 0, 1, 1, 2, 2, 3, 3, 9, -1))

    def body(self, op):
        r = self.random
        watch = b"\1" if r.random() < 0.5 and self.persistent is None else b"\0"
        if op in (CREATE, CREATE2):
            return text(self.path()) + text(self.data()) + acl(self.rights()) + struct.pack(">i", self.flags())
        if op in (DELETE, CHECK):
            return text(self.path()) + struct.pack(">i", self.version())
        if op in (EXISTS, GET_DATA, GET_CHILDREN, GET_CHILDREN2):
            return text(self.path()) + watch
        if op == SET_DATA:
            return text(self.path()) + text(self.data()) + struct.pack(">i", self.version())
        if op == SET_ACL:
            return text(self.path()) + acl(self.rights()) + struct.pack(">i", self.version())
        if op in (GET_ACL, SYNC):
            return text(self.path())
        if op == CREATE_CONTAINER:
            return text(self.path()) + text(self.data()) + acl(self.rights()) + struct.pack(">i", r.choice((4, 4, 4, 0)))
        if op == CREATE_TTL:
            flags, ttl = r.choice((5, 5, 6, 0)), r.choice((3600000, 3600000, 0, -1, 1 << 41))
            if flags == 0:
                ttl = 3600000  # ZooKeeper 3.8 ends itself at any other
            return text(self.path()) + text(self.data()) + acl(self.rights()) + struct.pack(">iq", flags, ttl)
        if op in (CHECK_WATCHES, REMOVE_WATCHES):
            kinds = (1, 2, 3, 3, 4, 5, 7) if self.persistent is None else (3,)
            return text(self.path()) + struct.pack(">i", r.choice(kinds))
        if op == ADD_WATCH:
            return text(self.path()) + struct.pack(">i", 2 if self.persistent is None else self.persistent)
        if op in (GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER):
            path = self.path()
            return text(HOME if path in ("", "/") else path)  # below the root are those of other sequences, too
        if op == MULTI:
            return self.several((CREATE, CREATE, CREATE2, DELETE, SET_DATA, CHECK) * 3 + (CREATE_CONTAINER, CREATE_TTL))
        if op == MULTI_READ:
            return self.several((GET_DATA, GET_CHILDREN))
        return b""

    def several(self, ops):
        parts = [self.random.choice(ops) for _ in range(self.random.choice((0, 1, 2, 2, 3)))]
        return b"".join(struct.pack(">ibi", p, 0, -1) + self.body(p) for p in parts) + struct.pack(">ibi", -1, 1, -1)

    def quota(self):
        """Limits, and the count that the server keeps beside them: made, read and taken away as zkCli does."""
        limits, count = ("/zookeeper/quota" + HOME + "/zookeeper_" + name for name in ("limits", "stats"))
        r = self.random.random()
        if r < 0.6:
            return GET_DATA, text(count) + b"\0"
        if r < 0.9:
            parts = [(CREATE, text(path) + text(data) + acl(OPEN) + struct.pack(">i", 0))
                     for path, data in ((limits, self.random.choice(LIMITS)), (count, "count=0,bytes=0"))]
        else:
            parts = [(DELETE, text(path) + struct.pack(">i", -1)) for path in (limits, count)]
        return MULTI, b"".join(struct.pack(">ibi", op, 0, -1) + body for op, body in parts) + struct.pack(">ibi", -1, 1, -1)

    def step(self):
        r, client = self.random, self.random.randrange(CLIENTS)
        kind = r.random()
        if kind < 0.04:
            return "reconnect", client, r.random() < 0.8
        if kind < 0.06:
            return "end", client
        if kind < 0.10:
            return "auth", client, "digest", r.choice(USERS)
        if kind < 0.14:
            return "request", client, *self.quota()
        op = r.choices(list(WEIGHTS), list(WEIGHTS.values()))[0]
        body = self.body(op)
        if r.random() < 0.01:
            body = body[:r.randrange(len(body) + 1)]  # it ends early
        return "request", client, op, body


def sequence(random, steps):
    generator = Generator(random)
    return [generator.step() for _ in range(steps)]
