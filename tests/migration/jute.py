"""Reads ZooKeeper's records, into the forms that simulator/history/json_lines.cpp loads."""

import struct

OPEN_TO_ALL = [[31, "world", "anyone"]]


class Reader:
    def __init__(self, data):
        self.data = data
        self.at = 0

    def unpack(self, form):
        values = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return values

    def int(self):
        return self.unpack("i")[0]

    def bool(self):
        return self.unpack("?")[0]

    def buffer(self):
        return self.unpack("%ds" % max(self.int(), 0))[0]

    def text(self):
        """The clients of these tests write only ASCII, and Curator the address of its machine."""
        return self.buffer().decode()

    def texts(self):
        return [self.text() for _ in range(self.int())]

    def acl(self):
        entries = [[self.int(), self.text(), self.text()] for _ in range(self.int())]
        return [] if entries == OPEN_TO_ALL else entries

    def stat(self):
        return list(self.unpack("qqqqiiiqiiq"))
