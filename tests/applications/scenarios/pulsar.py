"""Two Pulsar brokers and one bookie. Every second message begins a new ledger, and so writes znodes."""

import json
import pathlib

import packages
from application import SESSION_TIMEOUT_MS, Application, http, properties

PORTS = (6651, 6652)
HTTP = 2000  # the distance of a broker's HTTP port


class Scenario(Application):
    version = "4.2.4"
    work_znodes = r"/ledgers/\d+/\d+/L\d+"

    def install(self):
        libraries = packages.maven(f"org.apache.pulsar:pulsar-broker:{self.version}", boms=(f"org.apache.pulsar:pulsar:{self.version}",))
        self.classpath = packages.javac(libraries, "Driver.java", "PulsarDriver.java", "PulsarLargeBatch.java")

    def start(self):
        brokers = "pulsar://" + ",".join(f"127.0.0.1:{port}" for port in PORTS)
        self.run("setup", self.java("org.apache.pulsar.PulsarClusterMetadataSetup", "--cluster", "work", "--metadata-store", "zk:" + self.connect,
                                    "--configuration-metadata-store", "zk:" + self.connect, "--broker-service-url", brokers,
                                    "--web-service-url", f"http://127.0.0.1:{PORTS[0] + HTTP}"))
        bookie = self.file("bookie.conf", properties({
            "metadataServiceUri": f"zk+hierarchical://{self.connect.replace(',', ';')}/ledgers", "zkTimeout": SESSION_TIMEOUT_MS,
            "advertisedAddress": "127.0.0.1", "allowLoopback": "true", "journalDirectory": self.directory / "journal",
            "ledgerDirectories": self.directory / "ledgers", "diskUsageThreshold": 0.999, "diskUsageWarnThreshold": 0.99}))
        self.spawn("bookie", self.java("org.apache.bookkeeper.server.Main", "--conf", bookie))
        for port in PORTS:
            broker = self.file(f"broker-{port}.conf", properties({
                "clusterName": "work", "metadataStoreUrl": "zk:" + self.connect, "metadataStoreSessionTimeoutMillis": SESSION_TIMEOUT_MS,
                "advertisedAddress": "127.0.0.1", "brokerServicePort": port, "webServicePort": port + HTTP,
                "managedLedgerDefaultEnsembleSize": 1, "managedLedgerDefaultWriteQuorum": 1, "managedLedgerDefaultAckQuorum": 1,
                "managedLedgerMaxEntriesPerLedger": 2, "managedLedgerMinLedgerRolloverTimeMinutes": 0, "managedLedgerCacheSizeMB": 16,
                "defaultRetentionTimeInMinutes": -1, "defaultRetentionSizeInMB": -1, "loadBalancerSheddingEnabled": "false",
                "loadBalancerOverrideBrokerNicSpeedGbps": 1, "topicLevelPoliciesEnabled": "false", "systemTopicEnabled": "false"}))
            self.spawn(f"broker-{port}", self.java("org.apache.pulsar.PulsarBrokerStarter", "--broker-conf", broker, heap_mib=400))
        self.spawn_driver(self.java("-Dlog4j2.level=WARN", "PulsarDriver", brokers))

    def own_events(self, server):
        # ZooKeeper's heap is too small for that reply.
        return {"large-batch": self.read_large_batch} if server == "troupe" else {}

    def read_large_batch(self, _, work):
        self.run("large-batch", self.java("PulsarLargeBatch", self.connect))
        logs = (pathlib.Path(self.servers.path(node, "log")).read_bytes() for node in self.servers.nodes)
        assert any(b"the reply to its multiRead exceeds" in log for log in logs), "no node has refused the batch"

    def is_redundant(self) -> bool:
        """A broker that is still starting exits on CONNECTIONLOSS."""
        return all(http(f"http://127.0.0.1:{port + HTTP}/admin/v2/brokers/ready") == "ok" for port in PORTS)

    def active(self):
        def owner(port):
            found = json.loads(http(f"http://127.0.0.1:{port + HTTP}/lookup/v2/topic/persistent/public/default/work"))
            return "broker-" + found["brokerUrl"].rsplit(":", 1)[1]

        try:
            return owner(PORTS[0])
        except OSError:
            return owner(PORTS[1])
