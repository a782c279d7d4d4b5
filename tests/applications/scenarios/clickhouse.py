"""Two of Debian's ClickHouse servers with a replicated table. Each row is a part, which the other replica learns of through the znodes."""

import contextlib

import packages
from application import SESSION_TIMEOUT_MS, Application, http

PORTS = (8121, 8122)
CONFIG = """<yandex><logger><console>1</console><level>information</level></logger><listen_host>127.0.0.1</listen_host>
<http_port>{port}</http_port><interserver_http_host>127.0.0.1</interserver_http_host><interserver_http_port>{peer_port}</interserver_http_port>
<tcp_port>{tcp_port}</tcp_port><path>{directory}/</path><users_config>users.xml</users_config>
<mark_cache_size>10000000</mark_cache_size><timezone>UTC</timezone>
<zookeeper>{nodes}<session_timeout_ms>{timeout}</session_timeout_ms></zookeeper></yandex>"""
USERS = """<yandex><profiles><default/></profiles><quotas><default/></quotas><users><default>
<password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users></yandex>"""


def query(port, text):
    return http(f"http://127.0.0.1:{port}/", text, content_type="text/plain")


class Scenario(Application):
    version = "18.16.1"
    why_not_secure = "this release of ClickHouse has no TLS for ZooKeeper"

    def install(self):
        self.executable = packages.debian(f"clickhouse-server={self.version}*") / "usr/sbin/clickhouse-server"

    def start(self):
        self.acknowledged = set()
        nodes = "".join("<node><host>%s</host><port>%d</port></node>" % address for address in self.servers.addresses)
        for port in PORTS:
            directory = self.file(f"replica-{port}/users.xml", USERS).parent
            config = self.file(f"replica-{port}/config.xml", CONFIG.format(
                port=port, tcp_port=port + 100, peer_port=port + 200, directory=directory, nodes=nodes, timeout=SESSION_TIMEOUT_MS))
            self.spawn(f"replica-{port}", [self.executable, f"--config-file={config}"])
        for port in PORTS:
            self.wait_for(lambda: query(port, "SELECT 1"), "the server answers")
            query(port, f"CREATE TABLE work (number UInt64) ENGINE = ReplicatedMergeTree('/clickhouse/work', '{port}') ORDER BY number")

    def ask_running(self, text):
        answers = {}
        for port in PORTS:
            with contextlib.suppress(OSError):
                answers[port] = query(port, text)
        assert answers, "no server answers"
        return answers

    def write(self, number):
        """Both replicas get the row, and ClickHouse drops the second copy by its checksum in a znode."""
        self.ask_running(f"INSERT INTO work VALUES ({number})")
        self.acknowledged.add(str(number))

    def read(self):
        tables = [list(map(int, rows.split())) for rows in self.ask_running("SELECT number FROM work").values()]
        return [number for number in tables[0] if all(table.count(number) == 1 for table in tables)]

    def is_redundant(self) -> bool:
        """An insert that ended with "Unknown status" can stay on one replica, so only acknowledged rows count."""
        expected = set(self.acknowledged)
        return all(expected <= set(query(port, "SELECT number FROM work").split()) for port in PORTS)

    def active(self):
        leaders = [port for port, answer in self.ask_running("SELECT is_leader FROM system.replicas").items() if answer == "1\n"]
        return f"replica-{leaders[0]}" if len(leaders) == 1 else None
