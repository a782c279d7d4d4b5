"""Three Kafka brokers below a chroot."""

import packages
from application import SESSION_TIMEOUT_MS, Application, properties

BROKERS = (1, 2, 3)


class Scenario(Application):
    version = "3.9.1"
    work_znodes = r"/kafka/brokers/topics/work-\d+"
    with_acls = False
    flags = []
    settings = {}

    def install(self):
        self.classpath = packages.javac(packages.maven(f"org.apache.kafka:kafka_2.13:{self.version}", *packages.SLF4J),
                                        "Driver.java", "KafkaDriver.java")

    def configure(self, name, settings):
        settings = {"log.dirs": self.directory / name, "zookeeper.connect": self.connect + "/kafka",
                    "zookeeper.session.timeout.ms": SESSION_TIMEOUT_MS, "zookeeper.connection.timeout.ms": 120_000,
                    "log.cleaner.enable": "false", "log.index.size.max.bytes": 4096, "auto.create.topics.enable": "false",
                    **self.settings, **settings}
        return self.file(name + ".properties", properties({key: value for key, value in settings.items() if value is not None}))

    def start_kafka(self, name, file):
        self.spawn(name, self.java(*self.flags, "kafka.Kafka", file, heap_mib=300))

    def start_broker(self, number, settings):
        name = f"broker-{number}"
        self.start_kafka(name, self.configure(name, {"broker.id": number, "listeners": f"PLAINTEXT://127.0.0.1:909{number}", **settings}))

    def start(self):
        for number in BROKERS:
            self.start_broker(number, {})
        clients = self.file("clients.properties", properties({
            "bootstrap.servers": ",".join(f"127.0.0.1:909{number}" for number in BROKERS), "acks": "all", "max.block.ms": 20_000,
            "default.api.timeout.ms": 30_000, "request.timeout.ms": 15_000}))
        self.spawn_driver(self.java("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "KafkaDriver", clients, self.with_acls))
        self.wait_for_brokers()

    def wait_for_brokers(self):
        self.wait_for(lambda: self.driver.ask("brokers") == "3", "all brokers are registered")

    def is_redundant(self) -> bool:
        return self.driver.ask("brokers") == "3" and self.driver.ask("in-sync") == "true"

    def own_events(self, server):
        return {"reassignment": self.reassign}

    def reassign(self, _, work):
        self.wait_for_brokers()
        self.wait_for(lambda: self.driver.ask("reassign", work.acknowledged[0]) == "true", "the partition has moved")
