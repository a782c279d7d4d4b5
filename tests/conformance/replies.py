"""What a server answers, as values that two servers can share: zxids, session ids and times take the place in which they
came up, children are sorted."""

import struct

WRITES = (1, 2, 5, 7, 14, 15, 19, 21, -11)


class Malformed(Exception):
    pass


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, count):
        if count < 0 or self.at + count > len(self.data):
            raise Malformed("%d bytes wanted at %d of %r" % (count, self.at, self.data))
        self.at += count
        return self.data[self.at - count:self.at]

    def number(self, form):
        return struct.unpack(">" + form, self.take(struct.calcsize(">" + form)))[0]

    def int(self):
        return self.number("i")

    def buffer(self):
        size = self.int()
        return None if size == -1 else self.take(size)

    def list(self, one):
        size = self.int()
        return None if size == -1 else [one() for _ in range(size)]


class Translation:
    """Of one server: its zxids and session ids into names that do not depend on it."""

    def __init__(self):
        self.zxids, self.sessions = {}, {0: "none"}
        self.last = []  # (zxid, name), ascending

    def name_zxid(self, zxid, name):
        if zxid not in self.zxids:
            self.zxids[zxid] = name
            self.last.append((zxid, name))

    def zxid(self, zxid):
        """Of a znode: of a transaction that we made ourselves, or of one before the first of them."""
        return self.zxids.get(zxid, "before")

    def session(self, number):
        return self.sessions.get(number, "unknown")


class Decoder:
    def __init__(self, translation, data):
        self.translation, self.reader = translation, Reader(data)

    def stat(self):
        r, t = self.reader, self.translation
        czxid, mzxid, ctime, mtime = r.number("q"), r.number("q"), r.number("q"), r.number("q")
        version, cversion, aversion, owner = r.int(), r.int(), r.int(), r.number("q")
        size, children, pzxid = r.int(), r.int(), r.number("q")
        return {"czxid": t.zxid(czxid), "mzxid": t.zxid(mzxid), "set since": mtime >= ctime, "version": version,
                "cversion": cversion, "aversion": aversion, "owner": t.session(owner), "size": size,
                "children": children, "pzxid": t.zxid(pzxid)}

    def acl(self):
        r = self.reader
        return r.list(lambda: (r.int(), r.buffer(), r.buffer()))

    def names(self):
        names = self.reader.list(self.reader.buffer)
        return None if names is None else sorted(names)

    def multi(self):
        r, out = self.reader, []
        while True:
            kind, done, error = r.int(), r.number("b"), r.int()
            out.append((kind, done, error))
            if done:
                return out
            out.append(self.result(kind))

    def result(self, kind):
        """Of one operation in a multi or multiRead."""
        r = self.reader
        forms = {-1: r.int, 1: r.buffer, 15: lambda: (r.buffer(), self.stat()), 2: lambda: None, 13: lambda: None,
                 5: self.stat, 4: lambda: (r.buffer(), self.stat()), 8: self.names}
        if kind not in forms:
            raise Malformed("a result of kind %d" % kind)
        return forms[kind]()

    def body(self, op):
        r = self.reader
        created = lambda: (r.buffer(), self.stat())  # noqa: E731
        forms = {1: r.buffer, 3: self.stat, 4: lambda: (r.buffer(), self.stat()), 5: self.stat,
                 6: lambda: (self.acl(), self.stat()), 7: self.stat, 8: self.names, 9: r.buffer,
                 12: lambda: (self.names(), self.stat()), 14: self.multi, 15: created, 19: created, 21: created,
                 22: self.multi, 103: self.names, 104: r.int, 106: r.int,
                 107: lambda: sorted(r.list(lambda: (r.buffer(), r.buffer())))}
        value = forms[op]() if op in forms and r.data else None
        return value, r.data[r.at:]


def event(body):
    r = Reader(body)
    return "event", r.int(), r.int(), r.buffer()
