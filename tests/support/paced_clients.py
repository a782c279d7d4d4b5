"""Raw clients that read as if they shared one slow link, so that replies queue up in the server. They need no privileges."""

import collections
import socket
import ssl
import struct
import sys
import threading
import time

import harness

sys.path.append(str(harness.SOURCE / "tests/ensemble"))

import raw_client as raw  # noqa: E402

WINDOW_BYTES = 64 << 10
SESSION_TIMEOUT_MS = 200_000  # These clients send no pings.


class Pace:
    """The bandwidth that some clients share."""

    def __init__(self, mbit_per_s: float) -> None:
        self._s_per_byte = 8e-6 / mbit_per_s
        self._free_at = 0.0
        self._lock = threading.Lock()

    def lift(self) -> None:
        """Once the server's queues have been full, the test may hurry."""
        self._s_per_byte = 0

    def carry(self, size: int) -> None:
        if not self._s_per_byte:
            return
        with self._lock:
            now = time.monotonic()
            self._free_at = max(self._free_at, now) + size * self._s_per_byte
            wait_s = self._free_at - now
        time.sleep(wait_s)


class PacedClient(raw.RawClient):
    def __init__(self, address: tuple[str, int], pace: Pace, tls: ssl.SSLContext | None = None) -> None:
        self.xid, self.events, self._pace = 0, [], pace
        self.socket = socket.socket()
        self.socket.settimeout(3 * harness.PATIENCE_S)
        # With the large segments of loopback, the kernel would take megabytes from the server for each connection.
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1460)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, WINDOW_BYTES)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.connect(address)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=address[0])

    def _take(self, size: int) -> bytes:
        pieces = []
        while size:
            try:
                piece = self.socket.recv(min(size, WINDOW_BYTES))
            except (ConnectionError, ssl.SSLEOFError) as error:
                raise raw.Closed() from error
            if not piece:
                raise raw.Closed()
            pieces.append(piece)
            size -= len(piece)
            if size:
                self._pace.carry(len(piece))
        return b"".join(pieces)

    def open_session(self) -> None:
        self.connect(timeout_ms=SESSION_TIMEOUT_MS)

    def send_batch(self, requests: list[tuple[int, bytes]]) -> range:
        """Sends pairs of operation and body in one write, and returns their xids."""
        xids = range(self.xid + 1, self.xid + 1 + len(requests))
        self.xid += len(requests)
        self.send(self._encode([(xid, *request) for xid, request in zip(xids, requests)]))
        return xids

    def _encode(self, requests: list[tuple[int, int, bytes]]) -> bytes:
        return b"".join(raw.string(struct.pack(">ii", xid, op) + body) for xid, op, body in requests)


class PacedActorClient(PacedClient):
    """The same on the actor port. The layout of schema/client.capnp is written out, because `capnp convert` is too slow for a herd."""

    HELLO, REQUESTS = 0, 1  # FromClient
    WELCOME, ITEMS = 0, 2  # ToClient
    RESPONSE, EVENT = 0, 1  # Item
    BYTES, STRUCTS = 2, 7  # kinds of lists

    def open_session(self) -> None:
        self._items = collections.deque()
        self.send(self._frame(self.HELLO, struct.pack("<IHH4xi", 0, 1, 0, SESSION_TIMEOUT_MS)))
        self._receive_message(self.WELCOME)

    def _encode(self, requests: list[tuple[int, int, bytes]]) -> bytes:
        count = len(requests)
        structs = struct.pack("<IIIHH", 1, 2 * count << 3 | self.STRUCTS, count << 2, 1, 1)
        bodies = b""
        for index, (xid, op, body) in enumerate(requests):
            distance = 2 * (count - index - 1) + len(bodies) // 8
            structs += struct.pack("<iiII", xid, op, distance << 2 | 1, len(body) << 3 | self.BYTES)
            bodies += body + bytes(-len(body) % 8)
        return self._frame(self.REQUESTS, structs + bodies)

    @staticmethod
    def _frame(which: int, member: bytes) -> bytes:
        segment = struct.pack("<IHHQ", 0, 1, 1, which) + member
        return struct.pack("<IHHII", 8 + len(segment), 5, 0, 0, len(segment) // 8) + segment

    def receive(self) -> tuple[int, int, int, bytes]:
        while not self._items:
            tag, _ = self._follow(self._receive_message(self.ITEMS))
            count, data_words, pointers = struct.unpack_from("<IHH", self._message, tag)
            for index in range(count >> 2):
                item = tag + 8 + 8 * index * (data_words + pointers)
                self._keep_item(self._message[item], item + 8 * data_words)
        return self._items.popleft()

    def _keep_item(self, which: int, pointer: int) -> None:
        if which not in (self.RESPONSE, self.EVENT):
            return
        data, pointers = self._struct(pointer)
        start, size = self._follow(pointers)
        body = self._message[start:start + (size >> 3)]
        if which == self.RESPONSE:
            xid, error, zxid = struct.unpack_from("<iiq", self._message, data)
            self._items.append((xid, zxid, error, body))
        else:
            zxid, kind = struct.unpack_from("<qi", self._message, data)
            self._items.append((raw.WATCH_EVENT_XID, zxid, 0, struct.pack(">ii", kind, 3) + raw.string(body[:-1])))

    def _receive_message(self, which: int) -> int:
        """Returns the position of the pointer to the union's member."""
        self._message = self._take(struct.unpack("<I4x", self._take(8))[0])
        assert self._message[:4] == bytes(4), "this client reads only messages of one segment"
        data, pointers = self._struct(8)
        assert self._message[data] == which, self._message[:200]
        return pointers

    def _follow(self, pointer: int) -> tuple[int, int]:
        offset, size = struct.unpack_from("<iI", self._message, pointer)
        return pointer + 8 + 8 * (offset >> 2), size

    def _struct(self, pointer: int) -> tuple[int, int]:
        """The positions of the struct's data and of its pointers."""
        start, size = self._follow(pointer)
        return start, start + 8 * (size & 0xffff)
