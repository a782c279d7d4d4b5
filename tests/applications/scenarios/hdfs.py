"""Two NameNodes with shared edits, and their failover controllers. The controller is what fails over, because it has the session."""

import shutil
import socket

import harness
import packages
from application import DEADLINE_S, SESSION_TIMEOUT_MS, Application, hadoop_xml

PORTS = (8021, 8022)
NAMENODE, CONTROLLER = "org.apache.hadoop.hdfs.server.namenode.NameNode", "org.apache.hadoop.hdfs.tools.DFSZKFailoverController"


class Scenario(Application):
    version = "3.5.0"

    def install(self):
        artifacts = (f"org.apache.hadoop:hadoop-{name}:{self.version}" for name in ("common", "hdfs", "hdfs-client"))
        self.classpath = packages.javac(packages.maven(*artifacts), "Driver.java", "HdfsDriver.java")

    def hadoop(self, port, *arguments):
        return self.java(f"-Dnode={port}", f"-Dcontroller={port + 200}", *arguments)

    def start(self):
        for folder in ("edits", "webapps/hdfs", "webapps/static"):  # The web pages are not on Maven Central.
            (self.directory / folder).mkdir(parents=True)
        self.file("core-site.xml", hadoop_xml({
            "fs.defaultFS": "hdfs://work", "ha.zookeeper.quorum": self.connect, "ha.zookeeper.session-timeout.ms": SESSION_TIMEOUT_MS,
            "ha.failover-controller.graceful-fence.rpc-timeout.ms": 60_000}))
        self.file("hdfs-site.xml", hadoop_xml({
            "dfs.nameservices": "work", "dfs.ha.namenodes.work": "8021,8022", "dfs.ha.namenode.id": "${node}",
            **{f"dfs.namenode.rpc-address.work.{port}": f"127.0.0.1:{port}" for port in PORTS},
            **{f"dfs.namenode.http-address.work.{port}": f"127.0.0.1:{port + 100}" for port in PORTS},
            "dfs.namenode.name.dir": f"file://{self.directory}/name-${{node}}", "dfs.namenode.shared.edits.dir": f"file://{self.directory}/edits",
            "dfs.ha.zkfc.port": "${controller}", "dfs.ha.automatic-failover.enabled": "true", "dfs.ha.fencing.methods": "shell(/bin/true)",
            "dfs.client.failover.sleep.max.millis": 2000,
            "dfs.client.failover.proxy.provider.work": "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider"}))
        self.run("format", self.hadoop(8021, NAMENODE, "-format", "-force"))
        shutil.copytree(self.directory / "name-8021", self.directory / "name-8022")
        for port in PORTS:
            self.spawn(f"namenode-{port}", self.hadoop(port, NAMENODE))
        self.run("format-znode", self.hadoop(8021, CONTROLLER, "-formatZK"))
        for port in PORTS:
            self.spawn(f"controller-{port}", self.hadoop(port, CONTROLLER))
        self.spawn_driver(self.hadoop(8021, "HdfsDriver"))

    def is_redundant(self) -> bool:
        """A controller opens its port once it has a session."""
        for port in PORTS:
            socket.create_connection(("127.0.0.1", port + 200)).close()
        return True

    def own_events(self, server):
        return {"killed-namenode": self.kill_namenode}

    def kill_namenode(self, _, work):
        controller = self.wait_for(self.active, "a NameNode is active")
        log = harness.ServerLog(self.logs / f"{controller}.log").from_now()
        self.replace(work, controller.replace("controller", "namenode"))
        # Without a standby, nobody would try to take over during the next event.
        log.wait_for("entered state: SERVICE_HEALTHY", deadline_s=DEADLINE_S, pause_s=1)
