"""The client of ZooKeeper 3.4, which old applications still bundle."""

import packages
from scenarios import client_java


class Scenario(client_java.Scenario):
    version = "3.4.10"  # 3.4.14 cannot resolve any address since Java 14.
    why_not_secure = "this client has no TLS"

    def install(self):
        self.classpath = packages.javac(packages.maven(f"org.apache.zookeeper:zookeeper:{self.version}"), "Driver.java", "JavaClient.java")
