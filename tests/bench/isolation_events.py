"""The events of `./dev bench isolation`. Each prepares a fresh ensemble and returns the action that the bystander is measured beside.
An action may return a note for the table."""
import contextlib
import json
import os
import pathlib
import resource
import selectors
import struct
import sys
import threading
import time

import servers
from raw_client import (
    CLOSE, CREATE, EXISTS, FIRST_XID_FOR_LIMIT_ERRORS, GET_DATA, MULTI, PING, PING_XID, SET_DATA, SET_WATCHES, SET_WATCHES_XID,
    Closed, RawClient, create_body, path_and_watch, string, strings)
from servers import harness

sys.path.append(str(servers.SOURCE / "tests/chaos"))
import disk  # noqa: E402

GET_ALL_CHILDREN_NUMBER, SET_WATCHES2, ADD_WATCH = 104, 105, 106
EPHEMERAL, RECURSIVE = 1, 1
LONGEST_SESSION_MS = 600_000
EVENT_TIMEOUT_S = 120


class NotApplicable(Exception):
    """The server has nothing like this."""


def frame(op, body=b"", xid=1):
    return string(struct.pack(">ii", xid, op) + body)


def set_body(path, data):
    return string(path) + string(data) + struct.pack(">i", -1)


def replay_frame(since, path):
    return frame(SET_WATCHES2, struct.pack(">q", since) + strings([]) * 4 + strings([path]), SET_WATCHES_XID)


class Scene(contextlib.ExitStack):
    """An ensemble of three, and the clients that cause the event."""

    def __init__(self, kind, how):
        super().__init__()
        self.kind, self.seconds, self.scale, self.seed = kind, how.seconds, how.scale, how.seed
        self.is_troupe = kind is servers.Troupe
        self.ensemble = self.leader = None
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    def size(self, whole):
        return max(1, int(whole * self.scale))

    def start(self, **settings):
        """`settings` are Troupe's."""
        common = {"max-client-connections": "0", "four-letter-words": '["*"]', "max-session-timeout": "%dms" % LONGEST_SESSION_MS}
        if self.is_troupe:
            self.ensemble = servers.Troupe(3, {**common, **settings})
        else:
            self.ensemble = servers.ZooKeeper(3, "maxSessionTimeout=%d\n" % LONGEST_SESSION_MS)
        self.callback(self.ensemble.close)
        self.leader = self.ensemble.wait_for_all()
        self.create(self.connect(), ["/bystander"], data=b"abc")

    def restart(self, node, environment=None):
        harness.kill_and_wait(self.ensemble.pid(node))
        before = dict(os.environ)
        os.environ.update(environment or {})
        try:
            self.ensemble.start_node(node)
        finally:
            os.environ.clear()
            os.environ.update(before)

    def connect(self, node=None, timeout_ms=LONGEST_SESSION_MS):
        client = self.enter_context(RawClient(self.ensemble.address(node or self.leader), EVENT_TIMEOUT_S))
        client.connect(timeout_ms=timeout_ms)
        return client

    def connect_flooder(self):
        """Like a client that has been running for a while."""
        client = self.connect()
        self.pipeline(client, frame(EXISTS, path_and_watch("/")), 400)
        return client

    @staticmethod
    def create(client, paths, flags=0, data=b"", at_once=1000):
        """Returns the zxid after the last one."""
        for first in range(0, len(paths), at_once):
            body = b"".join(struct.pack(">i?i", CREATE, False, -1) + create_body(path, data, flags) for path in paths[first:first + at_once])
            error, results, zxid = client.reply(client.send_request(MULTI, body + struct.pack(">i?i", -1, True, -1)))
            if error or struct.unpack(">i", results[:4])[0] != CREATE:
                raise servers.Failure("could not create %s" % paths[first][:40])
        return zxid

    @staticmethod
    def pipeline(client, request, count):
        for first in range(0, count, 500):
            batch = min(500, count - first)
            client.send(request * batch)
            for _ in range(batch):
                client.receive_frame()

    def flood(self, clients, request, depth):
        """Keeps `depth` requests of each client in flight for the scene's time."""
        selector = self.enter_context(selectors.DefaultSelector())
        for client in clients:
            Flooder(client.socket, request, depth, selector)
        end = time.monotonic() + self.seconds
        flooders = [key.data for key in selector.get_map().values()]
        while time.monotonic() < end:
            for key, events in selector.select(0.1):
                key.data.on_ready(events)
        closed = sum(one.is_closed for one in flooders)
        note = "the flood got %.0f replies/s" % (sum(one.replies for one in flooders) / self.seconds)
        return note + (", %d of it closed" % closed if closed else "")

    def wait_until_childless(self, path):
        """Asks any node, because the leader may fall."""
        def is_childless():
            with contextlib.suppress(Closed, OSError), RawClient(self.ensemble.address(self.ensemble.leader() or 1), 5) as client:
                client.connect()
                error, stat = client.request(EXISTS, path_and_watch(path))
                client.request(CLOSE)
                return error == 0 and struct.unpack(">i", stat[56:60])[0] == 0
            return False

        end = time.monotonic() + EVENT_TIMEOUT_S
        while not is_childless():
            if time.monotonic() > end:
                return "not finished in %d s" % EVENT_TIMEOUT_S
            time.sleep(0.2)
        return None


class Flooder:
    """One connection of a flood. It counts the replies without copying them."""

    def __init__(self, connection, request, depth, selector):
        self.socket, self.request, self.selector = connection, request, selector
        self.batch = memoryview(request * max(1, min(depth, 200_000 // len(request))))
        self.unsent, self.sent, self.replies, self.is_closed = depth * len(request), 0, 0, False
        self.buffer, self.header, self.skip = bytearray(1 << 20), b"", 0
        connection.setblocking(False)
        selector.register(connection, selectors.EVENT_READ | selectors.EVENT_WRITE, self)

    def on_ready(self, events):
        try:
            if events & selectors.EVENT_READ:
                self.receive()
            if self.unsent:
                start = self.sent % len(self.request)
                count = self.socket.send(self.batch[start:start + self.unsent])
                self.sent, self.unsent = self.sent + count, self.unsent - count
        except BlockingIOError:
            pass
        except ConnectionError:
            self.is_closed = True
            self.selector.unregister(self.socket)
            return
        self.selector.modify(self.socket, selectors.EVENT_READ | (selectors.EVENT_WRITE if self.unsent else 0), self)

    def receive(self):
        size, at = self.socket.recv_into(self.buffer), 0
        if size == 0:
            raise ConnectionResetError()
        while at < size:
            if self.skip == 0:
                piece = self.buffer[at:min(at + 4 - len(self.header), size)]
                self.header, at = self.header + piece, at + len(piece)
                if len(self.header) == 4:
                    self.skip, self.header = int.from_bytes(self.header, "big"), b""
                continue
            skipped = min(self.skip, size - at)
            self.skip, at = self.skip - skipped, at + skipped
            if self.skip == 0:
                self.replies, self.unsent = self.replies + 1, self.unsent + len(self.request)


def expiry(scene):
    """250 sessions with 4,000 ephemerals each expire at once"""
    scene.start()
    scene.create(scene.connect(), ["/e"])
    owners = [scene.connect(timeout_ms=4000 if scene.scale <= 0.1 else 20_000) for _ in range(scene.size(250))]
    prepared = threading.Event()
    scene.callback(prepared.set)
    busy = threading.Lock()

    def keep_alive():
        while not prepared.wait(0.5):
            with busy:
                for owner in owners:
                    owner.request(PING, xid=PING_XID)

    pinger = threading.Thread(target=keep_alive, daemon=True)
    pinger.start()
    for number, owner in enumerate(owners):
        for first in range(0, 4000, 1000):
            with busy:
                scene.create(owner, ["/e/%d-%d" % (number, first + i) for i in range(1000)], EPHEMERAL)
            time.sleep(0.001)  # lets the pinger have the lock

    def action():
        prepared.set()
        pinger.join()
        return scene.wait_until_childless("/e")
    return action


def replay(scene):
    """1,000 clients with a persistent watch reconnect, 150,000 writes after they last heard anything"""
    scene.start()
    writer = scene.connect()
    since = scene.create(writer, ["/watched", "/written"])
    scene.pipeline(writer, frame(SET_DATA, set_body("/written", b"x")), scene.size(150_000))
    clients = [scene.connect() for _ in range(scene.size(1000))]

    def action():
        for client in clients:
            client.send(replay_frame(since, "/watched"))
        for client in clients:
            client.reply(SET_WATCHES_XID)
        return None if scene.is_troupe else "ZooKeeper replays no events"
    return action


def count_children(scene):
    """one client keeps 4,000 getAllChildrenNumber on 300,000 children in flight"""
    scene.start()
    client = scene.connect_flooder()
    scene.create(client, ["/c"] + ["/c/%d" % i for i in range(scene.size(300_000))])
    return lambda: scene.flood([client], frame(GET_ALL_CHILDREN_NUMBER, string("/c")), 4000)


def disk_fault(scene, fault, stall_ms=0):
    """Starts an ensemble whose disks are behind the fault shim of tests/chaos. The action gives the leader's disk the fault."""
    shim = servers.PROGRAMS.parent / "chaos/libchaos_fault_shim.so"
    if not shim.exists():
        raise servers.Failure("%s is not built" % shim)
    scene.start()
    controls = {}
    for node in scene.ensemble.nodes:
        folder = pathlib.Path(scene.ensemble.directory, "node-%d" % node).resolve()
        controls[node] = disk.Control(str(folder / "faults"))
        scene.callback(controls[node].close)
        scene.callback(controls[node].disarm)
        scene.restart(node, {"LD_PRELOAD": str(shim), "CHAOS_DISK_CONTROL": controls[node].path, "CHAOS_DISK_DIRECTORY": str(folder)})

    def action():
        leader = scene.ensemble.wait_for_all()
        controls[leader].arm(fault, 0, stall_ms)
        time.sleep(max(scene.seconds, 5))  # longer than a slow sync, and than a node takes to look at its free space
        return "the leader stayed" if scene.ensemble.leader() == leader else "the leader changed"
    return action


def slow_disk(scene):
    """each sync of the leader takes 3 s"""
    return disk_fault(scene, disk.SLOW_SYNCS, 3000)


def full_disk(scene):
    """the leader's disk is nearly full"""
    if not scene.is_troupe:
        raise NotApplicable("ZooKeeper does not look at its free space")
    return disk_fault(scene, disk.LOW_SPACE)


def slow_replays(scene):
    """six connections replay their watches without reading, each with 4,000 requests behind that"""
    scene.start()
    writer = scene.connect()
    since = scene.create(writer, ["/s"])
    scene.create(writer, ["/s/%d%s" % (i, "x" * 100_000) for i in range(160)], at_once=4)  # more than socket buffers hold
    clients = [scene.connect_flooder() for _ in range(6)]

    def action():
        for client in clients:
            client.send(replay_frame(since, "/s") + frame(EXISTS, path_and_watch("/")) * 4000)
        time.sleep(scene.seconds)
    return action


def session_end(scene):
    """a session with 50,000 ephemerals ends under 300 recursive watchers"""
    scene.start(memory='"512MiB"')
    owner = scene.connect()
    scene.create(owner, ["/w"])
    scene.create(owner, ["/w/%d" % i for i in range(scene.size(50_000))], EPHEMERAL)
    watchers = [scene.connect() for _ in range(300)]
    for watcher in watchers:
        watcher.request(ADD_WATCH, string("/w") + struct.pack(">i", RECURSIVE))

    def action():
        owner.send_request(CLOSE)
        selector = scene.enter_context(selectors.DefaultSelector())
        for watcher in watchers:
            selector.register(watcher.socket, selectors.EVENT_READ)
        timeout_s, closed = EVENT_TIMEOUT_S, 0
        while ready := selector.select(timeout_s):
            timeout_s = 1
            for key, _ in ready:
                with contextlib.suppress(ConnectionError):
                    if key.fileobj.recv(1 << 20):
                        continue
                selector.unregister(key.fileobj)
                closed += 1
        return "%.0f MB resident in all, %d watchers closed" % (scene.ensemble.resident_mb(), closed)
    return action


def memory(scene):
    """one client creates 600 MB of znodes; Troupe has memory = 128MiB, ZooKeeper its usual heap"""
    scene.start(memory='"128MiB"')
    client, data = scene.connect(), bytes(500_000)
    client.xid = FIRST_XID_FOR_LIMIT_ERRORS - 1

    def action():
        for number in range(max(scene.size(1200), 280)):
            if client.request(CREATE, create_body("/m%d" % number, data))[0] != 0:
                return "refused after %d MB" % (number // 2)
        return "not refused, %.0f MB resident in all" % scene.ensemble.resident_mb()
    return action


def greedy_readers(scene):
    """four clients keep 100 reads of 1 MB in flight each"""
    scene.start(memory='"512MiB"')
    clients = [scene.connect_flooder() for _ in range(4)]
    scene.create(clients[0], ["/large"], data=bytes(1_000_000))
    return lambda: scene.flood(clients, frame(GET_DATA, path_and_watch("/large")), 100)


def wchs(scene):
    """`wchs` ten times a second, with a million watches"""
    scene.start()
    paths = strings(["/absent/%d" % i for i in range(scene.size(20_000))])
    for _ in range(50):
        scene.connect().request(SET_WATCHES, bytes(8) + strings([]) + paths + strings([]), SET_WATCHES_XID)

    def action():
        end = time.monotonic() + scene.seconds
        while time.monotonic() < end:
            harness.four_letter_word(scene.ensemble.address(scene.leader), "wchs")
            time.sleep(0.1)
    return action


def write_flood(scene):
    """16 sessions keep 1,000 writes of 10 KB in flight each"""
    scene.start()
    clients = [scene.connect_flooder() for _ in range(16)]
    scene.create(clients[0], ["/flood"])
    return lambda: scene.flood(clients, frame(SET_DATA, set_body("/flood", bytes(10_000))), 1000)


def delete_recursive(scene):
    """troupe.delete-recursive with `partial` on 100,000 children"""
    if not scene.is_troupe:
        raise NotApplicable("ZooKeeper has no request types")
    scene.start()
    client, call = scene.connect(), "/zookeeper/call/troupe.delete-recursive"
    scene.create(client, ["/d"] + ["/d/%d" % i for i in range(scene.size(100_000))])

    def action():
        while True:
            error, reply = client.request(CREATE, create_body(call, b'{"path":"/d","partial":true}'))
            if error:
                return "failed with error %d" % error
            if not json.loads(reply[4 + len(call) + 1:]).get("more"):
                return None
    return action


EVENTS = {event.__name__.replace("_", "-"): event
          for event in (expiry, replay, count_children, slow_disk, full_disk, slow_replays, session_end, memory, greedy_readers, wchs,
                        write_flood, delete_recursive)}
