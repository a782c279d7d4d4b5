"""Three Dubbo processes that find each other's services in the registry."""

from collections.abc import Callable

import packages
from application import SESSION_TIMEOUT_MS, Application
from servers import superuser
from work import Work

# With only a loopback device, NetUtils would add a stack trace to each line of the log.
FLAGS = ("-Ddubbo.application.logger=slf4j", "-Ddubbo.application.qos-enable=false",
         "-Dorg.slf4j.simpleLogger.log.org.apache.dubbo.common.utils.NetUtils=off")
RELAY_PORTS, REPLACEMENT_PORTS = (7001, 7002), (7003, 7004)


class Scenario(Application):
    version = "3.3.8"
    curator_version = "5.9.0"
    undeclared_libraries: tuple[str, ...] = ("io.modelcontextprotocol.sdk:mcp:0.11.2",)  # Dubbo does not start without it.

    def install(self):
        libraries = packages.maven(f"org.apache.dubbo:dubbo:{self.version}", f"org.apache.curator:curator-x-discovery:{self.curator_version}",
                                   *self.undeclared_libraries, *packages.SLF4J, without=("ch.qos.logback:*",))
        self.classpath = packages.javac(libraries, "Driver.java", "DubboProgram.java")

    def flags(self, name: str) -> tuple[str, ...]:
        return FLAGS

    def command(self, name, port):
        # Without the file cache, an address can only come from the servers.
        registry = f"zookeeper://{self.connect.replace(',', '?backup=', 1)}&session={SESSION_TIMEOUT_MS}&file.cache=false"
        return self.java(*self.flags(name), "DubboProgram", registry, name, port)

    def start_relays(self, ports: tuple[int, ...]) -> None:
        for port in ports:
            self.spawn(f"relay-{port}", self.command(f"relay-{port}", port))

    def start(self):
        self.start_relays(RELAY_PORTS)
        self.spawn_driver(self.command("driver", 7000))

    def is_redundant(self) -> bool:
        """The registry can still list a killed relay, so the sessions of the running processes count."""
        self.sessions.update()
        return set(self.sessions.followed.values()) == set(self.names_by_pid())

    def own_events(self, server: str) -> dict[str, Callable]:
        return {"replaced-providers": self.replace_providers}

    def replace_providers(self, _: Application, work: Work) -> None:
        """The relays' container is empty while their successors start. These have other ports, which only the registry can tell the driver."""
        for port in RELAY_PORTS:
            self.kill(f"relay-{port}")
            self.forget(f"relay-{port}")
        with superuser(self.servers.connect) as client:
            def has_providers() -> bool:
                container = client.exists("/services/relay")
                return container is not None and container.numChildren > 0

            assert has_providers(), "the relays have not registered below /services/relay"
            self.wait_for(lambda: not has_providers(), "the last provider has left the registry")
        self.start_relays(REPLACEMENT_PORTS)
