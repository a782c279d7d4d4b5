"""The newest kazoo, with its own lock and watcher."""

import packages
from client_library import ClientLibrary


class Scenario(ClientLibrary):
    version = "2.11.0"

    def install(self):
        self.python = packages.pip(f"kazoo=={self.version}") / "python"

    def command(self):
        return [self.python, packages.SOURCES / "kazoo_client.py"]
