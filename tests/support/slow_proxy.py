"""A TCP proxy on loopback whose bandwidth a test can limit, and whose data a test can delay or alter."""

import contextlib
import pathlib
import queue
import re
import socket
import threading
import time
import unittest
from collections.abc import Callable

PIECE_BYTES = 1024


class SlowProxy:
    """Forwards `address` to `target`. `bytes_per_s` limits each direction of each connection; None: no limit.

    `delay_s()` is asked for each piece on its way to `target`, and gives the time for which the proxy holds it back."""

    def __init__(self, target: tuple[str, int], port: int = 0) -> None:
        self.target = target
        self.bytes_per_s: float | None = None
        self.delay_s = lambda: 0.0
        self.alter = lambda piece: piece
        self.before_sending = lambda piece: None
        self._listener = socket.create_server(("127.0.0.1", port))
        self.address = self._listener.getsockname()
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        while True:
            try:
                caller, _ = self._listener.accept()
            except OSError:
                return
            threading.Thread(target=self._serve, args=(caller,), daemon=True).start()

    def _serve(self, caller: socket.socket) -> None:
        with caller, socket.socket() as callee:
            if callee.connect_ex(self.target) != 0:
                return
            replies = threading.Thread(target=self._copy, args=(callee, caller, lambda: 0.0), daemon=True)
            replies.start()
            self._copy(caller, callee, lambda: self.delay_s())
            replies.join()

    def _copy(self, source: socket.socket, sink: socket.socket, delay_s: Callable[[], float]) -> None:
        """Reads at once and delays only the sending: a node closes a connection whose TCP window stays shut."""
        pieces = queue.SimpleQueue()
        sender = threading.Thread(target=self._send, args=(pieces, sink), daemon=True)
        sender.start()
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE_BYTES):
                pieces.put((self.alter(piece), time.monotonic() + delay_s()))
        pieces.put((b"", 0.0))
        sender.join()

    def _send(self, pieces: queue.SimpleQueue, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                piece, due = pieces.get()
                if not piece:
                    break
                if (wait_s := due - time.monotonic()) > 0:
                    time.sleep(wait_s)
                self.before_sending(piece)
                sink.sendall(piece)
                if rate := self.bytes_per_s:
                    time.sleep(len(piece) / rate)
            sink.shutdown(socket.SHUT_WR)


def put_proxy_between(test: unittest.TestCase, caller: int, callee: int) -> SlowProxy:
    """From its next start, node `caller` of `test.ensemble` dials node `callee` through the returned proxy."""
    file = pathlib.Path(test.ensemble.path(caller, "node.conf"))
    port = re.search(r'id = %d, address = "127.0.0.1:(\d+)"' % callee, file.read_text())[1]
    proxy = SlowProxy(("127.0.0.1", int(port)))
    test.addCleanup(proxy.close)
    file.write_text(file.read_text().replace('"127.0.0.1:%s"' % port, '"%s:%d"' % proxy.address))
    return proxy
