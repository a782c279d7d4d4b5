"""ZooKeeper's current client for Java."""

import packages
import servers
from client_library import ClientLibrary


class Scenario(ClientLibrary):
    version = servers.ZOOKEEPER_VERSION
    supports_java_25 = True

    def install(self):
        self.classpath = packages.javac(servers.zookeeper_classpath(), "Driver.java", "JavaClient.java")

    def command(self):
        return self.java("JavaClient", heap_mib=64)
