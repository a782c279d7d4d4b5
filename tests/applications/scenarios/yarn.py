"""Two ResourceManagers with automatic failover, which store their applications in znodes and fence each other by ACLs."""

import socket

import packages
from application import SESSION_TIMEOUT_MS, Application, hadoop_xml

MANAGERS = {"manager-1": 8100, "manager-2": 8200}  # the first port of each
ADDRESSES = ("address", "scheduler.address", "resource-tracker.address", "admin.address", "webapp.address")
ARTIFACTS = ("common", "yarn-server-resourcemanager", "yarn-server-timelineservice", "yarn-client")
PACKAGE = "org.apache.hadoop.yarn.server.resourcemanager"


class Scenario(Application):
    version = "3.5.0"
    work_znodes = r"/rmstore/ZKRMStateRoot/RMAppRoot/application_\w+"

    def install(self):
        artifacts = (f"org.apache.hadoop:hadoop-{name}:{self.version}" for name in ARTIFACTS)
        self.classpath = packages.javac(packages.maven(*artifacts), "Driver.java", "YarnDriver.java")

    def start(self):
        self.file("core-site.xml", hadoop_xml({"hadoop.zk.timeout-ms": SESSION_TIMEOUT_MS, "hadoop.tmp.dir": self.directory / "tmp"}))
        self.file("capacity-scheduler.xml", hadoop_xml({
            "yarn.scheduler.capacity.root.queues": "default", "yarn.scheduler.capacity.root.default.capacity": 100}))
        settings = {"ha.enabled": "true", "cluster-id": "work", "ha.rm-ids": ",".join(MANAGERS), "ha.id": "${manager}",
                    "zk-address": self.connect, "zk-timeout-ms": SESSION_TIMEOUT_MS,
                    "recovery.enabled": "true", "store.class": PACKAGE + ".recovery.ZKRMStateStore", "connect.retry-interval.ms": 1000,
                    **{f"{address}.{name}": f"127.0.0.1:{port}" for name, first in MANAGERS.items() for port, address in enumerate(ADDRESSES, first)}}
        self.file("yarn-site.xml", hadoop_xml({"yarn.resourcemanager." + key: value for key, value in settings.items()}))
        for name in MANAGERS:
            self.spawn(name, self.java(f"-Dmanager={name}", PACKAGE + ".ResourceManager"))
        self.spawn_driver(self.java("-Dmanager=manager-1", "YarnDriver"))

    def is_redundant(self) -> bool:
        """A manager opens its admin port once it has a session."""
        for first in MANAGERS.values():
            socket.create_connection(("127.0.0.1", first + ADDRESSES.index("admin.address"))).close()
        return True
