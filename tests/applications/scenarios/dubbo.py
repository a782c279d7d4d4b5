"""Three Dubbo processes that find each other's services in the registry."""

import packages
from application import SESSION_TIMEOUT_MS, Application

# With only a loopback device, NetUtils would add a stack trace to each line of the log.
FLAGS = ("-Ddubbo.application.logger=slf4j", "-Ddubbo.application.qos-enable=false",
         "-Dorg.slf4j.simpleLogger.log.org.apache.dubbo.common.utils.NetUtils=off")


class Scenario(Application):
    version = "3.3.6"

    def install(self):
        libraries = packages.maven(f"org.apache.dubbo:dubbo:{self.version}", "org.apache.curator:curator-x-discovery:5.9.0",
                                   "org.slf4j:slf4j-simple:1.7.36", without=("ch.qos.logback:*",))
        self.classpath = packages.javac(libraries, "Driver.java", "DubboProgram.java")

    def command(self, name, port):
        # Without the file cache, an address can only come from the servers.
        registry = f"zookeeper://{self.connect.replace(',', '?backup=', 1)}&session={SESSION_TIMEOUT_MS}&file.cache=false"
        return self.java(*FLAGS, "DubboProgram", registry, name, port)

    def start(self):
        for port in (7001, 7002):
            self.spawn(f"relay-{port}", self.command(f"relay-{port}", port))
        self.spawn_driver(self.command("driver", 7000))
