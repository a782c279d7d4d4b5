"""Three processes in twelve elections by the LeaderLatch of Curator 5.2.1, with many retries.

Each process also reads and updates a znode, so a full ensemble makes it reconnect again and again. At each reconnect this latch replaces its
znode. If those creates are refused, and their retries succeed later, two processes lead.
"""

from collections.abc import Callable

import events
import packages
from application import Application, Failure
from servers import superuser

CONTENDERS = ("first", "second", "third")
# An outage of ZooKeeper has left two leaders in 1 of the 12 elections, and refused locks in all of them.
ELECTIONS_LOST_TO_AN_OUTAGE = 3


class Scenario(Application):
    version = "5.2.1"
    # The same race of Curator's can follow any lost connection, on ZooKeeper too.
    left_out = (*events.COMMON, *events.LIMITS, *events.MIGRATIONS)
    work_znodes = r"/work/\d+"
    tolerated_elections = 0  # with two leaders

    def install(self) -> None:
        libraries = packages.maven(f"org.apache.curator:curator-recipes:{self.version}", *packages.SLF4J,
                                   without=("ch.qos.logback:*", "org.slf4j:slf4j-log4j12"))
        self.classpath = packages.javac(libraries, "Driver.java", "CuratorLatches.java")

    def command(self, name: str) -> list[str]:
        return self.java("CuratorLatches", self.connect, name, f"{self.directory}/", heap_mib=64)

    def start(self) -> None:
        with superuser(self.connect) as client:
            for path in ("/work", "/state"):
                client.create(path)
        for name in CONTENDERS:
            self.spawn(name, self.command(name))
        self.spawn_driver(self.command("driver"))

    def is_redundant(self) -> bool:
        with superuser(self.servers.connect) as client:
            return len(client.get_children("/elections/0")) == len(CONTENDERS)

    def own_events(self, server: str) -> dict[str, Callable]:
        if server != "troupe":
            return {"zero-bytes": self.zero_bytes}
        # The limits come last, because full memory leaves many free pages in the transaction log.
        return {"zero-bytes": self.zero_bytes, "zero-bytes-free-pages": events.zero_bytes_free_pages, **events.LIMITS}

    def zero_bytes(self, application: Application, work) -> str | None:
        self.tolerated_elections = ELECTIONS_LOST_TO_AN_OUTAGE
        outcome = events.zero_bytes(application, work)
        work.check()
        self.wait_for(self.is_redundant, "each process has one znode in the election")
        self.tolerated_elections = len(self.elections_with_two_leaders())
        print(f"    {self.tolerated_elections} of 12 elections have had two leaders", flush=True)
        return outcome

    def elections_with_two_leaders(self) -> list[int]:
        report = self.directory / "second-leaders"
        return sorted({int(line.split()[-1]) for line in report.read_text().splitlines()}) if report.exists() else []

    def check_processes(self) -> None:
        super().check_processes()
        elections = self.elections_with_two_leaders()
        if len(elections) > self.tolerated_elections:
            raise Failure(f"two processes lead in the elections {elections}")
