"""The packed image on a Docker daemon."""

import json
import os
import signal
import subprocess

import artifacts
import engine
import harness
import public_services
from artifacts import run
from engine import attempt, docker

CAREFUL = {"read_only": True, "cap_drop": ["ALL"], "security_opt": ["no-new-privileges"]}
SERVER_LINES = " ".join(f"server.{n}=zoo{n}:2888:3888;2181" for n in (1, 2, 3))


def setUpModule():
    engine.start_daemon()
    engine.load_packed_image()


class Image(engine.DockerTest):
    def start(self, *names, **services):
        self.write_services({name: {"image": "troupe", **service} for name, service in services.items()})
        self.compose("up", "-d", *names)

    def test_without_variables_it_is_one_unprivileged_node_that_stops_by_itself(self):
        self.start(zoo=CAREFUL)
        self.wait_until_healthy("zoo")
        self.assertEqual(self.inside("zoo", "sh", "-c", "id -u; echo ruok | nc -w 30 127.0.0.1 2181").split(), ["10001", "imok"])
        self.compose("stop")
        self.assertEqual(engine.inspect(self.container("zoo"))["State"]["ExitCode"], 0)

    def test_the_next_container_has_the_data_of_a_new_volume(self):
        for volume, user, variables in (("/bitnami", "1001", {"ALLOW_ANONYMOUS_LOGIN": "yes"}),
                                        ("/var/lib/zookeeper/data", "10001", {"ZOOKEEPER_CLIENT_PORT": 2181})):
            for command in "create /a kept; get /a", "get /a":
                self.start(zoo={"user": user, "environment": variables, "volumes": [f"data{user}:{volume}", f"backups{user}:/backups"]})
                self.wait_until_healthy("zoo")
                self.assertIn("kept", self.inside("zoo", "troupe", "cli", command))
                self.inside("zoo", "touch", "/backups/writable")
                self.compose("down")

    def test_it_does_not_start_empty_beside_data_in_any_volume(self):
        (self.dir / "data/version-2").mkdir(parents=True)
        output = attempt("run", "--rm", f"--volume={self.dir}:/srv/old zoo:ro", "troupe", "--print-config")[1]
        self.assertIn("/srv/old zoo/data has data of ZooKeeper", output)

    def test_the_error_for_a_volume_of_another_user_names_its_owner(self):
        os.chown(self.dir, 1001, 1001)
        self.assertIn('user: "1001"', attempt("run", "--rm", f"--volume={self.dir}:/data", "troupe")[1])

    def test_tls_follows_a_mounted_openssl_cnf(self):
        files = artifacts.scratch()
        run(harness.EXECUTABLE, "certs", f"--dir={files}", "127.0.0.1")
        (files / "127.0.0.1.pem").chmod(0o644)
        (files / "openssl.cnf").write_text(artifacts.OPENSSL_CNF)
        self.start(zoo={"volumes": [f"{files}:/tls:ro", f"{files}/openssl.cnf:/etc/ssl/openssl.cnf:ro"], "ports": ["127.0.0.1:2181:2181"],
                        "command": ["--set=client-port-tls=true", "--set=tls-certificate=/tls/127.0.0.1.pem"]})
        self.wait_until_healthy("zoo")
        self.assertEqual(artifacts.negotiated(2181), artifacts.OPENSSL_CNF_RESULT)

    def test_a_command_that_waits_as_process_1_stops_at_sigterm(self):
        config = artifacts.scratch() / "node.conf"
        config.write_text('[troupe]\nid = 1\ndata-dir = "data"\nmembers = [{id = 1, address = "127.0.0.1:2"}]\n')
        with subprocess.Popen(["unshare", "--pid", "--kill-child", harness.EXECUTABLE, "member", "sync", f"--config-file={config}",
                               "--server=127.0.0.1:1", "--wait=60"], stderr=subprocess.PIPE, text=True, start_new_session=True) as waiting:
            self.assertIn("waiting", waiting.stderr.readline())
            os.killpg(waiting.pid, signal.SIGTERM)  # unshare ignores the signal
            self.assertEqual(waiting.wait(), 128 + signal.SIGTERM)

    def test_a_node_without_a_quorum_is_healthy_only_while_it_lacks_a_name_and_has_not_served(self):
        services = {f"zoo{n}": {"environment": {"ZOO_MY_ID": n, "ZOO_SERVERS": SERVER_LINES}, **CAREFUL} for n in (1, 2, 3)}
        self.start("zoo1", **services)
        self.wait_until_healthy("zoo1")
        self.assertNotEqual(attempt("exec", self.container("zoo1"), "zkServer.sh", "status")[0], 0)
        asleep = {name: {**service, "entrypoint": ["sleep", "600"], "init": True} for name, service in services.items()}
        self.start(**{**asleep, "zoo1": services["zoo1"]})
        self.assertFalse(self.passes_health_check("zoo1"))
        self.start(**services)
        self.wait_until_healthy("zoo1")
        self.compose("kill", "zoo2", "zoo3")
        harness.wait_until(lambda: not self.passes_health_check("zoo1"), "the node without a quorum is unhealthy")

    def test_commands_and_remedies_find_the_node_below_an_init_and_with_another_user(self):
        self.start(zoo={"init": True, "user": "1001", "hostname": "other", "environment": {"ZOO_PORT_NUMBER": 2199, "ZOO_4LW_COMMANDS_WHITELIST": "*"},
                        "volumes": ["data:/bitnami/zookeeper"]})
        self.wait_until_healthy("zoo")
        before = engine.inspect(self.container("zoo"))
        findings = json.loads(self.inside("zoo", "troupe", "status", "--json"))["findings"]
        remedy, = next(one["remedies"] for one in findings if one["id"] == "backup-not-configured")
        self.assertEqual(remedy["command"], "docker restart " + before["Id"][:12])
        code, output = attempt("exec", self.container("zoo"), "troupe", "recover", "--config-file=/etc/troupe/node.conf", "--yes")
        self.assertEqual(code, 2, output)
        self.assertIn("give --zoo-cfg=/bitnami/zookeeper/data/troupe-zoo.cfg", output)

    def test_commands_have_the_properties_that_the_entry_point_gave_the_node(self):
        (self.dir / "conf").mkdir()
        (self.dir / "conf/java.env").write_text('SERVER_JVMFLAGS="-Djava.security.auth.login.config=/conf/jaas.conf"\n')
        (self.dir / "conf/jaas.conf").write_text('QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="${word}"; };')
        variables = {"ZOO_STANDALONE_ENABLED": "false", "ZOO_CFG_EXTRA": "quorum.auth.enableSasl=true"}
        self.start(zoo={"environment": variables, "command": ["-Dword=secret"], "volumes": ["./conf:/conf:ro"]})
        self.wait_until_healthy("zoo")
        self.assertIn("node 1 leads", self.inside("zoo", "troupe", "status"))

    def test_a_node_with_only_a_tls_port_is_healthy(self):
        public_services.write_certs(self.dir / "certs")
        self.start(zoo1={"hostname": "zoo1", "volumes": ["./certs:/certs:ro"], "environment": {
            "ZOOKEEPER_SECURE_CLIENT_PORT": 2182, "ZOOKEEPER_SSL_KEYSTORE_LOCATION": "/certs/zoo1.p12",
            "ZOOKEEPER_SSL_KEYSTORE_PASSWORD": public_services.PASSWORD, "ZOOKEEPER_SSL_TRUSTSTORE_LOCATION": "/certs/ca.pem"}})
        self.wait_until_healthy("zoo1")

    def test_services_of_public_compose_files_serve_and_pass_their_own_health_checks(self):
        public_services.write_certs(self.dir / "certs")
        for name, services, own in public_services.cases():
            if "needs" in own:
                continue
            print(name, flush=True)
            self.start(**{host: {**service, "volumes": [*service.get("volumes", ()), "./certs:/certs:ro"]} for host, service in services.items()})
            for host in services:
                harness.wait_until(lambda: attempt("exec", self.container(host), "zkServer.sh", "status")[0] == 0, f"{name} serves")
                self.wait_until_healthy(host)
                self.assertNotIn(public_services.PASSWORD, self.logs(host) + docker("top", self.container(host), "-ww", "-o", "pid,args"))
            self.compose("down", "--volumes", "--timeout=0")


if __name__ == "__main__":
    artifacts.main()
