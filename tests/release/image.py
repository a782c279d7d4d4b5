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
import throwing_plugin
import zookeeper_files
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

    def test_a_plugin_of_gcc_16_passes_the_check_and_throws(self):
        throwing_plugin.copy_to(self.dir)
        (self.dir / "node.conf").write_text('[troupe]\ndata-dir = "/var/lib/troupe"\nplugins = ["/etc/troupe/throwing.so"]\n')
        self.start(zoo={"volumes": [f"{self.dir}:/etc/troupe:ro"], **CAREFUL})
        self.wait_until_healthy("zoo")
        self.inside("zoo", "sh", "-c", throwing_plugin.CALL.format(cli="troupe cli"))
        self.assertIn("would start", self.inside("zoo", "troupe", "node", "--check", "--config-file=/etc/troupe/node.conf"))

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
        run(harness.EXECUTABLE, "certs", f"--dir={files}", "--server-auth", "127.0.0.1")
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

    def wait_for_backup(self, service):
        harness.wait_until(lambda: "restore test passed" in attempt("exec", self.container(service), "troupe", "status")[1], "a backup exists")

    def test_servers_with_a_mounted_zoo_cfg_take_zookeepers_data_from_its_data_dir(self):
        common = "dataDir=/srv/zoo\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n"
        (self.dir / "single.cfg").write_text(common)
        (self.dir / "member.cfg").write_text(common + "".join(f"server.{n}=zoo{n}:2888:3888\n" for n in (1, 2, 3)))
        files = {"single": "single.cfg", **{f"zoo{n}": "member.cfg" for n in (1, 2, 3)}}
        for n, name in enumerate(files):
            zookeeper_files.write_server(self.dir / name, min(n, 1), [b"/a"])
            if n:
                (self.dir / name / "myid").write_text(f"{n}\n")
        self.start(**{name: {"image": "troupe:root", "volumes": [f"./{name}:/srv/zoo", f"./{file}:/conf/zoo.cfg:ro"]} for name, file in files.items()})
        for name in files:
            harness.wait_until(lambda: attempt("exec", self.container(name), "zkServer.sh", "status")[0] == 0, f"{name} serves")
            self.inside(name, "troupe", "cli", "stat /a")

    def test_the_root_variant_restores_the_backups_of_another_user_after_the_loss_of_its_volume(self):
        service = {"environment": {"ZOO_CFG_EXTRA": 'backup = {to = "/backups"}'}, "volumes": ["data:/bitnami/zookeeper", "backups:/backups"]}
        # This container stands for Bitnami's, which takes no backups.
        self.start(zoo={**service, "user": "1001", "environment": {}})
        self.wait_until_healthy("zoo")
        self.inside("zoo", "troupe", "cli", "create /a kept")
        self.start(zoo={**service, "image": "troupe:root"})
        self.inside("zoo", "troupe", "backup", "init", "--repository=/backups")
        self.wait_for_backup("zoo")
        self.inside("zoo", "troupe", "backup", "now", "--zoo-cfg=/bitnami/zookeeper/data/troupe-zoo.cfg")
        self.compose("down")
        docker("volume", "rm", "project_data")
        self.compose("up", "-d")
        harness.wait_until(lambda: "no voter has data" in self.logs("zoo"), "the empty node waits for a restore")
        self.assertEqual(self.user_of_node("zoo"), "1001:0")
        self.inside("zoo", "troupe", "restore", "--zoo-cfg=/bitnami/zookeeper/data/troupe-zoo.cfg", "--replace", "--yes")
        self.wait_until_healthy("zoo")
        self.assertEqual(self.inside("zoo", "troupe", "cli", "get /a"), "kept")

    def test_the_manuals_resync_works_on_a_node_that_variables_configure(self):
        self.start(**{f"zoo{n}": {"environment": {"ZOO_MY_ID": n, "ZOO_SERVERS": SERVER_LINES}, "volumes": [f"zoo{n}:/data"]} for n in (1, 2, 3)})
        harness.wait_until(lambda: attempt("exec", self.container("zoo1"), "troupe", "cli", "create /a kept")[0] == 0, "zoo1 serves")
        script = runbook.Runbook("disaster.md", "In containers", None, {}).block("sh")
        self.assertRaisesRegex(AssertionError, "No such file", self.shell, script)
        self.assertTrue(engine.inspect(self.container("zoo1"))["State"]["Running"])
        self.shell(script.replace("/var/lib/troupe", "/data/troupe"))
        harness.wait_until((self.volume_path("zoo1") / "troupe/damaged").exists, "the node has set its data aside")
        self.wait_until_healthy("zoo1")
        self.assertEqual(self.inside("zoo1", "troupe", "cli", "get /a"), "kept")

    def test_the_manuals_secured_ensemble_serves_and_a_node_without_its_peers_is_unhealthy(self):
        os.chown(self.dir, 1234, 1234)
        manual = runbook.Runbook("containers.md", "Secured ensemble", None, {"sudo ": "", "$(id -u):$(id -g)": "1234:1234"})
        (self.dir / "compose.yaml").write_text(manual.block("yaml"))
        script = manual.block("sh")
        self.assertIn("3 of 3 voters", self.shell(script))
        self.wait_for_backup("zoo1")
        output = attempt("run", "--rm", f"--volume={self.dir}/prod/nodes/zoo1:/etc/troupe:ro", "troupe")[1]
        self.assertRegex(output, "user 10001 cannot read .*/etc/troupe/node.pem.*make user 10001 the owner")

        certificate = (self.dir / "conf/zoo3/node.pem").read_text()
        self.shell(script.split("docker compose up")[0])
        self.assertNotEqual((self.dir / "conf/zoo3/node.pem").read_text(), certificate)
        self.compose("restart", "zoo3")
        harness.wait_until(lambda: attempt("exec", self.container("zoo3"), "zkServer.sh", "status")[0] == 0, "zoo3 serves")
        self.wait_until_healthy("zoo3")

        process = engine.inspect(self.container("zoo3"))["State"]["Pid"]
        for chain in "INPUT", "OUTPUT":
            run("nsenter", f"--target={process}", "--net", "iptables", "-A", chain, "-p", "tcp", "--dport=2681", "-j", "REJECT", "--reject-with=tcp-reset")
        harness.wait_until(lambda: not self.passes_health_check("zoo3"), "the node without its peers is unhealthy")
        self.wait_until_healthy("zoo1", "zoo2")
        self.assertFalse(self.passes_health_check("zoo3"))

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
