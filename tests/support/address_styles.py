"""Servers whose files spell the addresses in different ways. Each node has an /etc/hosts of its own, in a mount namespace."""

import contextlib
import pathlib
import select
import socket
import subprocess
import threading
from typing import Any

import scenario
from remedies import IS_TROUPE, wait_until_healthy
from zoo_servers import ELECTION, QUORUM

# debian: the own line has a number, the others have names, and a machine's own name stands for 127.0.1.1.
STYLES = ("numbers", "names", "wildcard", "private", "debian")


def name_of(ip: str) -> str:
    return "zoo-" + ip.replace(".", "-")


def private_ip(ip: str) -> str:
    return ip.replace("127.1.", "127.2.", 1)


class Nat:
    """Forwards a public port to the private address. No node can bind the public one meanwhile."""

    def __init__(self, public: tuple[str, int]) -> None:
        self._private = private_ip(public[0]), public[1]
        self._listener = socket.create_server(public)
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with self._listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._forward, args=[self._listener.accept()[0]], daemon=True).start()

    def _forward(self, outer: socket.socket) -> None:
        with outer, contextlib.suppress(OSError), socket.create_connection(self._private) as inner:
            while True:
                for source in select.select([outer, inner], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (inner if source is outer else outer).sendall(data)

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)


class StyledServers(scenario.SERVER):
    def __init__(self, lines: str, style: str, **options: Any) -> None:
        self.style = style
        self._nats: dict[tuple[str, int], Nat] = {}
        super().__init__(lines, **options)

    def peer_host(self, node: int, reader: int) -> str:
        ip = self.address(node)[0]
        if node != reader:
            return name_of(ip) if self.style in ("names", "debian") else ip
        return {"names": name_of(ip), "wildcard": "0.0.0.0", "private": private_ip(ip)}.get(self.style, ip)

    def reset_configuration(self, *nodes: int) -> None:
        super().reset_configuration(*nodes)
        ips = [f"127.1.{network}.{node}" for network in range(1, 32) for node in range(1, scenario.HIGHEST_ID + 1)]
        for node in nodes or self.nodes:
            hosts = {name_of(ip): ip for ip in ips} | {"localhost": "127.0.0.1", socket.gethostname(): "127.0.0.1"}
            if self.style == "debian":
                hosts[name_of(self.address(node)[0])] = "127.0.1.1"
            if not self.runs(node):
                self.path(node, "hosts").write_text("".join(f"{ip} {name}\n" for name, ip in hosts.items()))
            for public in self.address(node, QUORUM), self.address(node, ELECTION):
                if self.style == "private" and public not in self._nats:
                    self._nats[public] = Nat(public)

    def command(self, zoo_cfg: pathlib.Path) -> list[str]:
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(zoo_cfg.with_name("hosts")),
                *super().command(zoo_cfg)]

    def close(self, failed: bool = False) -> None:
        super().close(failed)
        for nat in self._nats.values():
            nat.close()


class StyledScenario(scenario.EditScenario):
    def setUp(self) -> None:
        scenario.enter_private_network(self)
        if subprocess.call(["unshare", "--mount", "true"]) != 0:
            self.skipTest("no right to mounts of one's own")
        super().setUp()

    def styled(self, style: str, lines: str = "", **options: Any) -> StyledServers:
        return self.ensemble_with_data(lines, server=StyledServers, style=style, **options)

    def assert_at_rest(self, ensemble: StyledServers) -> None:
        """The status is clean, and the membership stays the same while the leader twice compares it with the files."""
        self.wait_for_members(ensemble)
        ensemble.up()
        if not IS_TROUPE:
            return
        wait_until_healthy(ensemble)
        client = self.client(ensemble)

        def is_unchanged() -> bool:
            before = client.get("/zookeeper/config")
            for _ in range(2):
                ensemble.fresh_metrics(ensemble.wait_for_leader())
            return client.get("/zookeeper/config") == before
        # The last address may be recorded just now.
        self.assertTrue(is_unchanged() or is_unchanged(), "the membership keeps changing")
        client.stop()
