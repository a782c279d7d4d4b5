"""Dubbo 3.0, whose consumers never watch a service's container again once it has been deleted.

The control fails if ZooKeeper's check of containers, once a minute, falls between the last provider and its successor.
On Troupe the successor must start within a minute.
"""

import events
from scenarios import dubbo


class Scenario(dubbo.Scenario):
    version = "3.0.7"
    curator_version = "5.2.1"
    undeclared_libraries = ()
    left_out = (*events.COMMON, *events.MIGRATIONS)

    def flags(self, name: str) -> tuple[str, ...]:
        """The driver finds the relays only through their container, and cannot fall back to the persistent znodes of Dubbo 2."""
        discovery = "FORCE_APPLICATION" if name == "driver" else "FORCE_INTERFACE"
        return (*dubbo.FLAGS, "--add-opens=java.base/java.math=ALL-UNNAMED", f"-Ddubbo.application.service-discovery.migration={discovery}")
