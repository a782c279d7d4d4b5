"""Two PostgreSQL servers under Patroni, with synchronous replication. The leader's lock and the name of its standby are znodes."""

import glob
import json
import shutil
import subprocess

import harness
import packages
import secure
from application import SESSION_TIMEOUT_MS, Application, http

PORTS = (5431, 5432)
REST = 3000  # the distance of Patroni's port


class Scenario(Application):
    version = "5.0.0"

    def install(self):
        self.environment = packages.pip(f"patroni=={self.version}", "kazoo==2.11.0", "psycopg2-binary==2.9.13").parent
        self.programs = max(glob.glob("/usr/lib/postgresql/*/bin"))

    def start(self):
        # PostgreSQL refuses to run as root, and another user may not be able to read the clone.
        python = shutil.copytree(self.environment, self.directory / "environment", symlinks=True) / "bin/python"
        shutil.chown(self.directory, "nobody")
        for port in PORTS:
            name = f"patroni-{port}"
            config = self.file(name + ".yml", json.dumps({
                "scope": "work", "name": name, "watchdog": {"mode": "off"},
                "zookeeper": {"hosts": self.connect.split(","), **secure.patroni_settings()},
                "restapi": {"listen": f"127.0.0.1:{port + REST}", "connect_address": f"127.0.0.1:{port + REST}"},
                "bootstrap": {"initdb": ["no-sync"],
                              "dcs": {"ttl": SESSION_TIMEOUT_MS // 1000, "loop_wait": 2, "retry_timeout": 9, "synchronous_mode": True}},
                "postgresql": {"listen": f"127.0.0.1:{port}", "connect_address": f"127.0.0.1:{port}", "bin_dir": self.programs,
                               "data_dir": f"{self.directory}/{name}", "pgpass": f"{self.directory}/{name}.pgpass", "use_pg_rewind": True,
                               "parameters": {"unix_socket_directories": str(self.directory)},
                               "pg_hba": ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                               "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}}}}))
            self.spawn(name, [python, "-m", "patroni", config], {"HOME": str(self.directory), "LC_ALL": "C"}, user="nobody")
        self.wait_for(lambda: self.sql("CREATE TABLE IF NOT EXISTS work (number int)"), "the table exists")

    def kill(self, name):
        """As if the machine had failed. PostgreSQL is not in Patroni's process group."""
        super().kill(name)
        harness.kill_and_wait(*harness.processes_of(self.directory, f"{self.directory}/{name}"))

    def sql(self, statement):
        target = "host=127.0.0.1,127.0.0.1 port=%d,%d user=postgres target_session_attrs=read-write" % PORTS
        done = subprocess.run(["timeout", "40", self.programs + "/psql", "-XAt", target, "-c", statement], capture_output=True, text=True)
        assert done.returncode == 0 and not done.stderr, done.stderr
        return done.stdout

    def write(self, number):
        self.sql(f"INSERT INTO work VALUES ({number})")

    def read(self):
        return map(int, self.sql("SELECT number FROM work").split())

    def is_redundant(self) -> bool:
        return self.sql("SELECT sync_state FROM pg_stat_replication") == "sync\n"

    def active(self):
        port = int(self.sql("SHOW port"))
        members = json.loads(http(f"http://127.0.0.1:{port + REST}/cluster"))["members"]
        assert all(one["role"] in ("leader", "sync_standby") for one in members), "the standby is not synchronous yet"
        return f"patroni-{port}"
