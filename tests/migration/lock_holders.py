"""Clients that must keep their locks through a migration."""

import os
import re
import select
import subprocess
import threading

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

import clients
import harness
import zoo_servers

SESSION_TIMEOUT_S = 15
# On a loaded machine, a default kazoo client can back off for longer than its session lasts.
DEFAULT_CLIENTS = os.environ.get("DEFAULT_CLIENTS") == "1"


class LockHolders:
    """Curator, Java and kazoo clients. Each holds a lock, and writes all the time."""

    def __init__(self, case, connect, timeout_s=SESSION_TIMEOUT_S, java_flags=(), **kazoo_options):
        jars = [clients.compiled_curator_clients(), *clients.JARS, *(jar for jar in zoo_servers.JARS if "netty" in jar)]
        self._java = subprocess.Popen([*zoo_servers.JAVA, *java_flags, "-cp", ":".join(jars),
                                       "LockHolders", connect, "default" if DEFAULT_CLIENTS else str(timeout_s * 1000)],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        case.addCleanup(self._java.communicate)
        case.addCleanup(self._java.kill)
        again = {"max_tries": -1, "delay": 0.05, "max_delay": 0.2, "ignore_expire": False}
        tuned = {"timeout": timeout_s, "connection_retry": KazooRetry(**again), "command_retry": KazooRetry(**again)}
        self.kazoo = KazooClient(**{"hosts": connect, **({} if DEFAULT_CLIENTS else tuned), **kazoo_options})
        case.addCleanup(harness.close_client, self.kazoo)
        self.kazoo.start(harness.PATIENCE_S)
        self._lock = self.kazoo.Lock("/kazoo-lock")
        self._lock.acquire()
        self.acknowledged = []
        self._stopped = threading.Event()
        case.addCleanup(self._stopped.set)
        threading.Thread(target=self._write, daemon=True).start()

    def _write(self):
        while not self._stopped.wait(0.05):
            result = self.kazoo.create_async("/written-", sequence=True)
            result.wait()
            if result.successful():
                self.acknowledged.append(result.value)

    def owners(self):
        """The sessions that own the three locks. Each client writes once, and no acknowledged write may be missing."""
        print(file=self._java.stdin, flush=True)
        assert select.select([self._java.stdout], [], [], 3 * harness.PATIENCE_S)[0], "the Java clients cannot write"
        line = self._java.stdout.readline()
        assert re.fullmatch(r"\d+ \d+\n", line), line
        acknowledged = set(self.acknowledged)
        stat = self.kazoo.retry(self.kazoo.set, f"{self._lock.path}/{self._lock.node}", b"")
        missing = acknowledged - {"/" + name for name in self.kazoo.retry(self.kazoo.get_children, "/")}
        assert not missing, missing
        return *line.split(), stat.ephemeralOwner
