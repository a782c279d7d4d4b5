"""The base of the scenarios of client libraries. Each has one small program that takes a connect string, a name and a directory.

The program "driver" creates a child of /work for each `write`, and replies when its child watch has reported that child. `burst N` sends
N reads of /slow at once. Under any other name the program takes the lock /lock, and then creates the ephemeral znode /holder. A program
exits if its session expires, or if another session owns /holder, which means that two processes hold the lock.
"""

import events
import harness
from application import Application, Failure
from servers import superuser
from zoo_servers import SUPERUSER


class ClientLibrary(Application):
    # `own_events` adds them on Troupe. On ZooKeeper, which exits, they would only test the error handling of our own programs.
    left_out = events.LIMITS
    work_znodes = r"/work/\d+"
    holder = None

    def command(self):
        raise NotImplementedError

    def start(self):
        with superuser(self.connect) as client:
            for path in ("/work", "/lock", "/slow"):
                client.create(path)
        for name in ("first", "second"):
            self.spawn(name, [*self.command(), self.connect, name, f"{self.directory}/"])
        self.spawn_driver([*self.command(), self.connect, "driver", f"{self.directory}/"])

    def kill(self, name):
        super().kill(name)
        self.holder = None

    def read(self):
        holder = self.active()
        if self.holder not in (None, holder):
            raise Failure(f"{self.holder} has lost the lock to {holder}")
        self.holder = holder
        return super().read()

    def is_redundant(self) -> bool:
        with superuser(self.servers.connect) as client:
            return len(client.get_children("/lock")) == 2

    def pipeline_requests(self) -> None:
        self.driver.ask("burst", 100)

    def check_while_refused(self) -> None:
        """A read gets through on the connection on which the driver's write waits, and the lock has passed to a running process."""
        self.driver.ask("read")
        self.wait_for(lambda: self.active() in self.names_by_pid().values(), "the lock passes on while writes are refused")

    def own_events(self, server):
        return {"throttled": self.throttle, **events.LIMITS} if server == "troupe" else {}

    def throttle(self, _, work):
        """Each limit delays replies for longer than the session timeout: first a few large ones, then a long queue of small ones."""
        for value_bytes, reads, limit in ((250_000, 2, "--bytes=10KiB"), (0, 3000, "--requests=100")):
            with superuser(self.connect) as client:
                client.set("/slow", bytes(value_bytes))
            self.limit("set", limit)
            self.driver.ask("burst", reads, timeout_s=120)
            self.limit("remove")

    def limit(self, action, *options):
        code, _, errors = harness.run("limit", action, "/slow", *options, "--server=" + self.connect, "--auth=" + SUPERUSER)
        assert code == 0, errors
