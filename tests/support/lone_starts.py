"""Machines that run alone before they get the file of their ensemble."""

from collections.abc import Callable

from kazoo.client import KazooClient

import harness
from scenario import EditScenario
from zoo_servers import ZooServers

Use = Callable[[KazooClient], object] | None


def read_root(client: KazooClient) -> None:
    client.get_children("/")


class LoneStartScenario(EditScenario):
    def boot_standalone(self, ensemble: ZooServers, node: int, use: Use = read_root) -> None:
        """Under the stock zoo.cfg of a package."""
        self._boot_alone(ensemble, node, "clientPortAddress=%s\nclientPort=%d\n" % ensemble.address(node), use)

    def boot_listed_alone(self, ensemble: ZooServers, node: int, use: Use = read_root) -> None:
        self._boot_alone(ensemble, node, f"standaloneEnabled=false\n{ensemble.server_line(node, node)}\n", use)

    def _boot_alone(self, ensemble: ZooServers, node: int, lines: str, use: Use) -> None:
        zoo_cfg = ensemble.path(node, "zoo.cfg")
        zoo_cfg.write_text(zoo_cfg.read_text().partition("\nserver.")[0] + "\n" + lines)
        ensemble.start(node)
        ensemble.wait_for(lambda: ensemble.mode(node) in ("standalone", "leader"), f"node {node} serves alone")
        if use:
            client = self.client(ensemble, node)
            use(client)
            harness.close_client(client)
        ensemble.stop(node)
        ensemble.reset_configuration(node)
