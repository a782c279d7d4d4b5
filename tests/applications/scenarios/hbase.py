"""Two HBase masters and two region servers, on local files."""

import packages
from application import SESSION_TIMEOUT_MS, Application, hadoop_xml
from scenarios import hdfs
from servers import superuser

ROLES = {"master": ("master.HMaster", (6001, 6002)), "regionserver": ("regionserver.HRegionServer", (6011, 6012))}


class Scenario(Application):
    version = "2.6.4"

    def install(self):
        # The release of Hadoop that HBase names does not run on Java 25.
        hadoop = (f"org.apache.hadoop:hadoop-{name}:{hdfs.Scenario.version}" for name in ("common", "auth", "hdfs", "hdfs-client"))
        self.classpath = packages.javac(packages.maven(*hadoop, f"org.apache.hbase:hbase-server:{self.version}-hadoop3"), "Driver.java", "HBaseDriver.java")

    def start(self):
        self.file("hbase-site.xml", hadoop_xml({
            "hbase.cluster.distributed": "true", "hbase.zookeeper.quorum": self.connect, "zookeeper.session.timeout": SESSION_TIMEOUT_MS,
            "hbase.rootdir": f"file://{self.directory}/root", "hbase.tmp.dir": self.directory / "tmp",
            # Unlike the default for local files, this class hands each WAL entry to the kernel, so it survives a killed process.
            "fs.file.impl": "org.apache.hadoop.fs.RawLocalFileSystem", "hbase.wal.provider": "filesystem",
            "hbase.unsafe.stream.capability.enforce": "false", "hbase.master.info.port": -1, "hbase.regionserver.info.port": -1,
            "hbase.master.port": "${port}", "hbase.regionserver.port": "${port}", "hbase.master.hostname": "localhost",
            "hbase.unsafe.regionserver.hostname": "localhost", "hbase.client.retries.number": 8}))
        for role, (main, ports) in ROLES.items():
            for port in ports:
                self.spawn(f"{role}-{port}", self.java(f"-Dport={port}", "org.apache.hadoop.hbase." + main, "start", heap_mib=400))
        self.spawn_driver(self.java("-Dport=0", "HBaseDriver"))
        self.wait_for(lambda: self.driver.ask("create"), "the table exists")

    def is_redundant(self) -> bool:
        with superuser(self.servers.connect) as client:
            return len(client.get_children("/hbase/backup-masters")) == 1 and len(client.get_children("/hbase/rs")) == 2

    def own_events(self, server):
        return {"killed-regionserver": lambda _, work: self.replace(work, self.driver.ask("holder"))}
