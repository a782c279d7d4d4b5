"""Kafka's own migration from ZooKeeper mode to KRaft, in the steps of Kafka's manual."""

import json

import events
from scenarios import kafka
from servers import superuser

KRAFT = {"controller.quorum.voters": "9@127.0.0.1:9099", "controller.listener.names": "CONTROLLER",
         "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "inter.broker.listener.name": "PLAINTEXT"}
MIGRATING = {**KRAFT, "zookeeper.metadata.migration.enable": "true"}


class Scenario(kafka.Scenario):
    left_out = (*events.COMMON, *events.LIMITS, *events.MIGRATIONS, *events.FAILOVER)

    def own_events(self, server):
        return {"KRaft": self.migrate_to_kraft}

    def roll_brokers(self, settings):
        for number in kafka.BROKERS:
            self.stop(f"broker-{number}")
            self.start_broker(number, settings)
        self.wait_for_brokers()

    def migrate_to_kraft(self, _, work):
        with superuser(self.servers.connect) as client:
            cluster = json.loads(client.get("/kafka/cluster/id")[0])["id"]
            controller = {"process.roles": "controller", "node.id": 9, "listeners": "CONTROLLER://127.0.0.1:9099"}
            file = self.configure("controller", {**controller, **MIGRATING})
            self.run("format", self.java("kafka.tools.StorageTool", "format", "--cluster-id=" + cluster, "--config", file))
            self.start_kafka("controller", file)
            self.roll_brokers({**MIGRATING, "inter.broker.protocol.version": "3.9"})
            self.wait_for(lambda: json.loads(client.get("/kafka/migration")[0])["kraft_metadata_offset"] > 0, "KRaft has the metadata")
            work.check()
            self.wait_for(lambda: client.exists(f"/kafka/brokers/topics/work-{work.acknowledged[-1]}"), "KRaft writes to both stores")
            assert client.exists("/kafka/controller").ephemeralOwner == 0, "KRaft has not made /controller persistent"
        self.roll_brokers({**KRAFT, "process.roles": "broker", "zookeeper.connect": None})
        self.stop("controller")
        self.start_kafka("controller", self.configure("controller", {**controller, **KRAFT, "zookeeper.connect": None}))
