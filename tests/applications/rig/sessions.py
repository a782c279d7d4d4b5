"""Follows each session that owns an ephemeral znode, for as long as its process runs."""

import re
import subprocess

import harness
from application import Application
from servers import ephemeral_owners


class Sessions:
    def __init__(self, application: Application) -> None:
        self._application = application
        self.followed: dict[int, int] = {}  # the process id by session
        self.lost: list[str] = []

    def _connected(self, nodes: list[int]) -> dict[int, int]:
        """The process id by session. The servers know each session's client port, and the kernel knows that port's process."""
        servers = self._application.servers
        connections = {node: harness.four_letter_word(servers.address(node), "cons", harness.PATIENCE_S) for node in nodes}
        sockets = subprocess.run(["ss", "-Htnp", "state", "established"], capture_output=True, text=True, check=True).stdout
        processes = {}
        for node, lines in connections.items():
            sessions = dict(re.findall(r":(\d+)\[.*\bsid=(0x[0-9a-f]+)", lines))
            # Two processes can have the same client port if they are connected to different servers.
            other_servers = {servers.address(other)[1] for other in servers.nodes if other != node}
            for port, server_port, pid in re.findall(r":(\d+) +\S+:(\d+) .*?pid=(\d+)", sockets):
                if port in sessions and int(server_port) not in other_servers:
                    processes[int(sessions[port], 16)] = int(pid)
        return processes

    def update(self, frozen_node: int | None = None) -> None:
        """Waits until each session has either reconnected or ended, and adds those that have ended to `lost`."""
        nodes = [node for node in self._application.servers.nodes if node != frozen_node]
        self._application.wait_for(lambda: self._try_update(nodes), "each session has reconnected or ended")

    def _try_update(self, nodes: list[int]) -> bool:
        names = self._application.names_by_pid()
        connected = self._connected(nodes)
        owners = ephemeral_owners(",".join(map(self._application.servers.host, nodes)))
        absent = {session for session, pid in self.followed.items() if pid in names and session not in connected}
        if absent & owners:
            return False
        self.lost += [f"{names[self.followed[session]]} has lost its session {session:#x}" for session in absent]
        self.followed = {session: pid for session, pid in connected.items() if session in owners and pid in names}
        return True
