"""The load during a migration: kazoo and Curator clients that write, and hold locks, ephemeral znodes and watches."""

import atexit
import contextlib
import functools
import itertools
import logging
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import warnings

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, NodeExistsError, NoNodeError
from kazoo.retry import KazooRetry

import harness
from zoo_servers import JAVA

JARS = ["/usr/share/java/%s.jar" % name
        for name in ("curator-recipes", "curator-framework", "curator-client", "zookeeper", "guava", "slf4j-nop")]
PAUSE_S = 0.04
SESSION_TIMEOUT_S = 120
installed = bool(shutil.which("javac")) and all(map(os.path.exists, JARS))

logging.getLogger("kazoo").setLevel(logging.CRITICAL)  # It logs every lost connection.


@functools.cache
def compiled_curator_clients():
    classes = tempfile.mkdtemp(prefix="curator-")
    atexit.register(shutil.rmtree, classes)
    subprocess.run(["javac", *("-J" + flag for flag in JAVA[1:]), "-nowarn", "-proc:none", "-d", classes, "-cp", ":".join(JARS),
                    *pathlib.Path(__file__).parent.glob("*.java")], check=True)
    return classes


def connect(address):
    """A ZooKeeper server that loses its leader can leave a handshake unanswered. kazoo tries the next server only after that
    server's share of the session timeout, so the wait here must be longer."""
    again = {"max_tries": -1, "delay": 0.05, "max_delay": 0.2}
    client = KazooClient(address, timeout=SESSION_TIMEOUT_S, connection_retry=KazooRetry(**again), command_retry=KazooRetry(**again))
    # start() would also fail if the server were killed right after its answer.
    if not client.start_async().wait(SESSION_TIMEOUT_S + harness.PATIENCE_S):
        harness.close_client(client)
        raise AssertionError("no server of %s has opened a session" % address)
    return client


def increment_under_lock(client, _):
    """BadVersionError here means that two clients had the lock."""
    lock = client.Lock("/kazoo/lock")
    lock.acquire()
    with contextlib.suppress(ConnectionLoss):
        value, stat = client.get("/kazoo/counter")
        client.set("/kazoo/counter", b"%d" % (int(value) + 1), stat.version)
    client.retry(lock.release)


def use_queue(client, turn):
    """Sequential znodes, multis, syncs, and writes that are refused."""
    with contextlib.suppress(ConnectionLoss, NoNodeError, NodeExistsError):
        item = client.create("/kazoo/queue/item-", b"%d" % turn, sequence=True)
        multi = client.transaction()
        multi.set_data(item, b"taken")
        multi.delete(item if turn % 4 else "/missing")
        multi.commit()
        client.sync("/")
        client.create("/kazoo/queue")


class KazooWorker(threading.Thread):
    """Repeats `step` until its watch on /finish fires."""

    def __init__(self, port, step):
        super().__init__(daemon=True)
        self.client = connect(port.connect)
        self._step = step
        self._held = self.client.Lock("/kazoo/held-%d" % port.number)
        self._held.acquire()
        self._finished = threading.Event()
        self.failure = None
        self.client.DataWatch("/finish", lambda _, stat: self._finished.set() if stat else None)
        self.client.DataWatch("/kazoo/counter", lambda *_: None)
        self.start()

    def run(self):
        try:
            session = self.client.client_id[0]
            for turn in itertools.count():
                if self._finished.wait(PAUSE_S):
                    break
                self._step(self.client, turn)
            held = self.client.retry(self.client.exists, self._held.path + "/" + self._held.node)
            assert held and held.ephemeralOwner == session, "the lock that was held is lost"
        except Exception as e:
            self.failure = e

    def close(self):
        self._finished.set()
        harness.close_client(self.client)


class Clients:
    """Six clients. Those of `early` are to move to Troupe during the mirror, those of `late` stay until the cut-over."""

    def __init__(self, recorder, addresses, log):
        self._recorder = recorder
        ports = [recorder.add_port(addresses[i % 3:] + addresses[:i % 3]) for i in range(6)]
        self.ports, self.early, self.late = ports, ports[:3], ports[3:]
        self._log = pathlib.Path(log)
        self._workers = []
        self._curator = None

    def start(self):
        warnings.filterwarnings("ignore", category=DeprecationWarning, module="kazoo")
        self._once(self.ports[0], self._prepare)
        with open(self._log, "w") as log:
            self._curator = subprocess.Popen(
                [*JAVA, "-Dtest.log=%s" % self._log, "-cp", ":".join([compiled_curator_clients(), *JARS]), "CuratorClients",
                 self.early[2].connect, self.late[2].connect], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        for side in (self.early, self.late):
            self._workers += [KazooWorker(side[0], increment_under_lock), KazooWorker(side[1], use_queue)]

    @staticmethod
    def _once(port, work):
        client = connect(port.connect)
        try:
            work(client)
        finally:
            harness.close_client(client)

    @staticmethod
    def _prepare(client):
        for path in ("/kazoo/queue", "/kazoo/lock", "/curator/lock"):
            client.ensure_path(path)
        for path in ("/kazoo/counter", "/curator/counter"):
            client.create(path, b"0")

    def _raise_failures(self):
        for failure in (self._recorder.failure, *(worker.failure for worker in self._workers)):
            if failure:
                raise failure
        assert not self._curator.poll(), "Curator: " + self._log.read_text()

    def wait_for_writes(self, when, count=15):
        """Every client gets `count` more writes acknowledged."""
        wanted = [port.writes + count for port in self.ports]

        def lagging():
            self._raise_failures()
            return [port.number for port, least in zip(self.ports, wanted) if port.writes < least]

        try:
            harness.wait_until(lambda: not lagging(), "writes " + when, 2 * harness.PATIENCE_S)
        except AssertionError as e:
            raise AssertionError("%s; clients without them: %s" % (e, lagging())) from None

    def finish(self):
        """Each client ends by the watch that it has held since its start."""
        self._workers[0].client.retry(self._workers[0].client.ensure_path, "/finish")

        def have_ended():
            self._raise_failures()
            return self._curator.poll() == 0 and not any(worker.is_alive() for worker in self._workers)

        harness.wait_until(have_ended, "every client's watch on /finish fires")
        self._raise_failures()

    def close(self):
        if self._curator:
            self._curator.kill()
            self._curator.wait()
        for worker in self._workers:
            worker.close()
