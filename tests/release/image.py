"""The packed image on a Docker daemon."""

import json
import os
import signal
import subprocess

import artifacts
import engine
import harness
import public_services
import runbook
from artifacts import run
from engine import attempt, docker

CAREFUL = {"read_only": True, "cap_drop": ["ALL"], "security_opt": ["no-new-privileges"]}
ROOT_CAPABILITIES = ["CHOWN", "DAC_OVERRIDE", "SETGID", "SETUID"]
SERVER_LINES = " ".join(f"server.{n}=zoo{n}:2888:3888;2181" for n in (1, 2, 3))


def owners_in(directory):
    return {path.lstat().st_uid for path in (directory, *directory.rglob("*"))}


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
        for point in "/data", "/var/lib/troupe":
            self.assertRegex(attempt("run", "--rm", f"--volume={self.dir}:{point}", "troupe")[1], 'user: "1001".*tag ends in -root')

    def test_the_error_for_a_read_only_volume_says_so(self):
        for image in "troupe", "troupe:root":
            self.assertIn("/data is read-only", attempt("run", "--rm", f"--volume={self.dir}:/data:ro", image)[1])

    def test_the_manuals_commands_give_a_host_folder_to_the_node(self):
        script = runbook.Runbook("containers.md", "Permissions", None, {"sudo ": "", "/srv": self.dir, "--name zoo": "--name project-zoo-1"})
        self.shell(script.block("sh"))
        self.wait_until_healthy("zoo")
        self.assertTrue((self.dir / "troupe/identity").exists())

    def test_with_user_0_the_node_runs_as_root_and_no_owner_changes(self):
        self.start(zoo={"user": "0", "volumes": ["./data:/data"], **CAREFUL})
        self.wait_until_healthy("zoo")
        self.assertEqual((self.user_of_node("zoo"), owners_in(self.dir / "data")), ("0:0", {0}))

    def test_the_root_variant_gives_new_folders_of_any_image_to_an_unprivileged_node(self):
        (self.dir / "zoo.cfg").write_text("dataDir=/srv/zoo\nclientPort=2181\n")
        for number, (point, variables, more) in enumerate((
                ("/data", {"ZOO_MY_ID": 1}, []),
                ("/bitnami", {"ALLOW_ANONYMOUS_LOGIN": "yes"}, []),
                ("/var/lib/zookeeper/data", {"ZOOKEEPER_CLIENT_PORT": 2181}, []),
                ("/srv/zoo", {}, ["./zoo.cfg:/conf/zoo.cfg:ro"]),
                ("/var/lib/troupe", {}, []))):
            print(point, flush=True)
            volumes = [f"./data{number}:{point}", f"./backups{number}:/backups", *more]
            self.start(zoo={"image": "troupe:root", "environment": variables, "volumes": volumes, **CAREFUL, "cap_add": ROOT_CAPABILITIES})
            self.wait_until_healthy("zoo")
            self.assertEqual((self.user_of_node("zoo"), owners_in(self.dir / f"backups{number}")), ("1000:1000", {1000}))
            self.assertEqual(len(list(self.dir.glob(f"data{number}/**/last-start"))), 1)
            self.assertNotIn("chown", self.logs("zoo"))
            self.compose("down", "--volumes", "--timeout=0")

    def test_the_root_variant_continues_with_the_data_of_any_user(self):
        for user, expected in ("10001:10001", "10001:10001"), ("1001", "1001:0"), ("0", "1000:1000"):
            service = {"volumes": ["data:/bitnami/zookeeper"], "init": True}
            self.start(zoo={**service, "user": user})
            self.wait_until_healthy("zoo")
            self.inside("zoo", "troupe", "cli", "create /a kept")
            self.start(zoo={**service, "image": "troupe:root"})
            self.wait_until_healthy("zoo")
            self.assertEqual(self.user_of_node("zoo"), expected)
            # Only the node's user may use --as-started, and `docker exec` begins as root.
            self.inside("zoo", "troupe", "status", "--as-started=/bitnami/zookeeper/data/troupe")
            self.assertEqual(self.inside("zoo", "troupe", "cli", "get /a"), "kept")
            self.compose("down", "--volumes", "--timeout=0")

    def test_the_root_variant_keeps_the_user_of_a_node_whose_files_are_directly_in_the_volume(self):
        for image in "troupe", "troupe:root":
            self.start(zoo={"image": image, "volumes": ["data:/data"], "command": ["--set=data-dir=/data"]})
            self.wait_until_healthy("zoo")
            self.assertEqual(self.user_of_node("zoo"), "10001:10001")

    def test_the_root_variant_changes_no_owner_of_other_programs_files(self):
        (self.dir / "zoo.cfg").write_bytes(b"# dataDir=/old\r\ndataDir=/srv\r\ndataLogDir=/scratch\r\nclientPort=2181\r\n")
        for folder in "shared/database", "certs", "scratch":
            (self.dir / folder).mkdir(parents=True)
            (self.dir / folder / "file").touch()
        (self.dir / "scratch").chmod(0o1777)
        self.start(zoo={"image": "troupe:root", "volumes": ["./zoo.cfg:/conf/zoo.cfg:ro", "./shared:/srv", "./certs:/srv/certs", "./scratch:/scratch"]})
        self.wait_until_healthy("zoo")
        for folder, owner in ("shared/troupe", 1000), ("shared/database", 0), ("certs", 0), ("scratch", 0):
            self.assertEqual(owners_in(self.dir / folder), {owner}, folder)

    def test_the_root_variant_names_the_owner_that_another_data_directory_needs(self):
        output = attempt("run", "--rm", f"--volume={self.dir}:/srv", "troupe:root", "--set=data-dir=/srv")[1]
        self.assertIn("change the owner of /srv to 1000", output)

    def test_the_root_variant_has_tls_and_logins_beside_read_only_mounts(self):
        public_services.write_certs(self.dir / "certs")
        os.chown(self.dir / "certs/zoo1.p12", 1000, 1000)
        (self.dir / "certs/zoo1.p12").chmod(0o600)
        (self.dir / "myid").write_text("1\n")
        variables = {"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "ann", "ZOO_SERVER_PASSWORDS": "a", "ZOO_CLIENT_USER": "ann",
                     "ZOO_CLIENT_PASSWORD": "a", "ZOO_TLS_CLIENT_ENABLE": "yes", "ZOO_TLS_CLIENT_KEYSTORE_FILE": "/certs/zoo1.p12",
                     "ZOO_TLS_CLIENT_KEYSTORE_PASSWORD": public_services.PASSWORD, "ZOO_TLS_CLIENT_TRUSTSTORE_FILE": "/certs/ca.pem"}
        self.start(zoo={"image": "troupe:root", "environment": variables, "volumes": ["./data:/data", "./myid:/data/myid:ro", "./certs:/certs:ro"]})
        self.wait_until_healthy("zoo")
        self.assertIn("listening for TLS clients", self.logs("zoo"))
        self.assertIn("'sasl,'ann", self.inside("zoo", "zkCli.sh", "getAcl", "/"))

    def test_the_root_variant_never_runs_the_node_as_root(self):
        code, output = attempt("run", "--rm", "--cap-drop=ALL", "--tmpfs=/data", "troupe:root", "--print-config")
        self.assertEqual(code, 2, output)
        self.assertIn("keep the capabilities", output)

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

    def test_the_log_has_zookeepers_line_binding_to_port_in_place_of_any_image(self):
        styles = {"own": {}, "official": {"ZOO_MY_ID": 1}, "bitnami": {"ALLOW_ANONYMOUS_LOGIN": "yes", "ZOO_TICK_TIME": 2000},
                  "confluent": {"ZOOKEEPER_CLIENT_PORT": 2181}}
        self.start(**{name: {"environment": variables} for name, variables in styles.items()})
        for name in styles:
            self.wait_until_healthy(name)
            self.assertIn("binding to port 0.0.0.0/0.0.0.0:2181", self.logs(name))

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
