"""A TCP proxy on loopback whose bandwidth a test can limit, and whose data a test can alter."""

import contextlib
import pathlib
import queue
import re
import socket
import threading
import time

PIECE_BYTES = 1024


class SlowProxy:
    """Forwards `address` to `target`. `bytes_per_s` limits each direction of each connection; None: no limit."""

    def __init__(self, target):
        self.target = target
        self.bytes_per_s = None
        self.alter = lambda piece: piece
        self.before_sending = lambda piece: None
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = self._listener.getsockname()
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        while True:
            try:
                caller, _ = self._listener.accept()
            except OSError:
                return
            threading.Thread(target=self._serve, args=(caller,), daemon=True).start()

    def _serve(self, caller):
        with caller, socket.socket() as callee:
            if callee.connect_ex(self.target) != 0:
                return
            replies = threading.Thread(target=self._copy, args=(callee, caller), daemon=True)
            replies.start()
            self._copy(caller, callee)
            replies.join()

    def _copy(self, source, sink):
        """Reads at once and delays only the sending: a node closes a connection whose TCP window stays shut."""
        pieces = queue.SimpleQueue()
        sender = threading.Thread(target=self._send, args=(pieces, sink), daemon=True)
        sender.start()
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE_BYTES):
                pieces.put(self.alter(piece))
        pieces.put(b"")
        sender.join()

    def _send(self, pieces, sink):
        with contextlib.suppress(OSError):
            while piece := pieces.get():
                self.before_sending(piece)
                sink.sendall(piece)
                if rate := self.bytes_per_s:
                    time.sleep(len(piece) / rate)
            sink.shutdown(socket.SHUT_WR)


def put_proxy_between(test, caller, callee):
    """From its next start, node `caller` of `test.ensemble` dials node `callee` through the returned proxy."""
    file = pathlib.Path(test.ensemble.path(caller, "node.conf"))
    port = re.search(r'id = %d, address = "127.0.0.1:(\d+)"' % callee, file.read_text())[1]
    proxy = SlowProxy(("127.0.0.1", int(port)))
    test.addCleanup(proxy.close)
    file.write_text(file.read_text().replace('"127.0.0.1:%s"' % port, '"%s:%d"' % proxy.address))
    return proxy
