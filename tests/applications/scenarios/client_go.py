"""go-zookeeper, with its own lock."""

import packages
from client_library import ClientLibrary


class Scenario(ClientLibrary):
    version = "1.0.4"

    def install(self):
        self.executable = packages.go("go-client")

    def command(self):
        return [self.executable]
