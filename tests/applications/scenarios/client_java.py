"""ZooKeeper's current client for Java."""

import packages
import zoo_servers
from client_library import ClientLibrary


class Scenario(ClientLibrary):
    version = zoo_servers.ZOOKEEPER_VERSION

    def install(self):
        self.classpath = packages.javac(zoo_servers.zookeeper_classpath(), "Driver.java", "JavaClient.java")

    def command(self):
        return self.java("JavaClient", heap_mib=64)
