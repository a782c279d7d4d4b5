"""kazoo and ZooKeeper's C client over TLS, with the traffic that makes a server send several frames at once.

Both clients read one frame and then wait for their socket, so they stall if OpenSSL holds the last frame and the socket is empty.
`exercise_kazoo` and `exercise_c_client` create their znodes at `path`, whose parent must exist, and raise AssertionError on a stall.
"""
import ctypes
import os
import queue
import select
import ssl
from typing import Any, Optional

from kazoo.client import KazooClient
from kazoo.handlers.threading import SequentialThreadingHandler
from processes import PATIENCE_S

# The large reply needs several records, and its last record has room for the next frame.
VALUES = {"small": b"s" * 10, "large": b"l" * 100_000}
# Its replies are more than the buffers of a socket hold, and it ends with frames that share a record.
PIPELINE = ["small"] * 50 + ["large", "small"] * 100 + ["small"] * 50
WATCHED_WRITES = 5
STALL_S = 5  # shorter than the pause between two pings, whose reply would end a stall


class _StallDetector(SequentialThreadingHandler):
    """Counts how often kazoo waits in vain for its socket although OpenSSL holds decrypted bytes. It ends each such wait."""

    stalls = 0

    def select(self, readers: list, *more: Any) -> tuple[list, list, list]:
        holding = [reader for reader in readers if isinstance(reader, ssl.SSLSocket) and reader.pending()]
        if not holding:
            return super().select(readers, *more)
        if self.stalls or not select.select(holding, [], [], STALL_S)[0]:
            self.stalls += 1
        return holding, [], []


def exercise_kazoo(hosts: str, path: str, **options: Any) -> None:
    """`options` are those of KazooClient: ca, certfile, keyfile, auth_data, sasl_options."""
    detector = _StallDetector()
    client = KazooClient(hosts, timeout=30, use_ssl=True, handler=detector, **options)
    client.start(PATIENCE_S)
    try:
        client.create(path)
        for name, value in VALUES.items():
            client.create(f"{path}/{name}", value)
        events = queue.Queue()
        for _ in range(WATCHED_WRITES):
            client.get(path, watch=events.put)
            client.set(path, b"changed")
            assert events.get(timeout=PATIENCE_S).path == path
        # The reads wait for the write, so their replies become ready together.
        write = client.set_async(path, b"")
        reads = [client.get_async(f"{path}/{name}") for name in PIPELINE]
        write.get(timeout=PATIENCE_S)
        assert [read.get(timeout=PATIENCE_S)[0] for read in reads] == [VALUES[name] for name in PIPELINE]
        assert detector.stalls == 0, f"kazoo stalled {detector.stalls} times, because the last frame shared its TLS record"
    finally:
        client.stop()
        client.close()


def c_client() -> Optional[ctypes.CDLL]:
    """ZooKeeper's C client, or None if it has no TLS. Debian's has none: ZOOKEEPER_C_CLIENT names that of tests/tools/build_c_client."""
    try:
        library = ctypes.CDLL(os.environ.get("ZOOKEEPER_C_CLIENT", "libzookeeper_mt.so.2"))
        return library if hasattr(library, "zookeeper_init_ssl") else None
    except OSError:
        return None


_Watcher = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_int, ctypes.c_char_p, ctypes.c_void_p)
_DataCompletion = ctypes.CFUNCTYPE(None, ctypes.c_int, ctypes.c_void_p, ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p)
_StatCompletion = ctypes.CFUNCTYPE(None, ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p)
_CHANGED_EVENT, _SESSION_EVENT, _CONNECTED_STATE = 3, -1, 3


def exercise_c_client(hosts: str, path: str, ca: Any, certfile: Any, keyfile: Any = None, digest: str = "") -> None:
    """`digest` is USER:PASSWORD. The C client always needs a certificate, and it cannot combine TLS with SASL."""
    zookeeper = c_client()
    zookeeper.zoo_set_debug_level(1)  # errors only
    zookeeper.zookeeper_init_ssl.restype = ctypes.c_void_p
    zookeeper.zerror.restype = ctypes.c_char_p
    events, replies = queue.Queue(), queue.Queue()
    watcher = _Watcher(lambda _handle, kind, state, _path, _context: events.put((kind, state)))
    on_data = _DataCompletion(lambda code, data, size, *_: replies.put(code or ctypes.string_at(data, size)))
    on_stat = _StatCompletion(lambda code, *_: replies.put(code))
    files = f"{ca},{certfile},{keyfile or certfile},none"
    handle = ctypes.c_void_p(zookeeper.zookeeper_init_ssl(hosts.encode(), files.encode(), watcher, 30_000, None, None, 0))

    def call(function: str, *arguments: Any) -> None:
        code = getattr(zookeeper, function)(handle, *(one.encode() if isinstance(one, str) else one for one in arguments))
        assert code == 0, f"{function} of the C client failed: {zookeeper.zerror(code).decode()}"

    try:
        assert events.get(timeout=PATIENCE_S) == (_SESSION_EVENT, _CONNECTED_STATE)
        if digest:
            call("zoo_add_auth", "digest", digest, len(digest.encode()), None, None)
        open_acl = ctypes.byref(ctypes.c_char.in_dll(zookeeper, "ZOO_OPEN_ACL_UNSAFE"))
        call("zoo_create", path, b"", 0, open_acl, 0, None, 0)
        for name, value in VALUES.items():
            call("zoo_create", f"{path}/{name}", value, len(value), open_acl, 0, None, 0)
        for _ in range(WATCHED_WRITES):
            call("zoo_exists", path, 1, None)
            call("zoo_set", path, b"changed", 7, -1)
            assert events.get(timeout=PATIENCE_S) == (_CHANGED_EVENT, _CONNECTED_STATE)
        call("zoo_aset", path, b"", 0, -1, on_stat, None)
        for name in PIPELINE:
            call("zoo_aget", f"{path}/{name}", 0, on_data, None)
        assert replies.get(timeout=PATIENCE_S) == 0
        for name in PIPELINE:
            reply = replies.get(timeout=PATIENCE_S)
            assert reply == VALUES[name], f"a pipelined read of the C client returned {reply!r:.40}"
    finally:
        zookeeper.zookeeper_close(handle)  # Otherwise its threads would call callbacks that are gone.
