"""The crate zookeeper-client for Rust, with its own lock."""

import packages
from client_library import ClientLibrary


class Scenario(ClientLibrary):
    version = "0.11.3"

    def install(self):
        self.executable = packages.cargo("rust-client")

    def command(self):
        return [self.executable]
