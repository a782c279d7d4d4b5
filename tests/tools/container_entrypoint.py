"""The entry point of the image, run as a process with the variables and volumes of ZooKeeper's images.

The test's directory stands for the container's root, and a file for its table of mounts. tests/release/image.py has real mounts."""
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess

from kazoo.exceptions import NoAuthError

import harness
import public_services
import zookeeper_files
from zookeeper_node import ZooCfgTest

SCRIPTS = harness.SOURCE / "packaging/container"
IMAGE_PATH = re.compile(r"(?<![\w/*}])/((var/lib|etc/troupe|opt/bitnami|bitnami|data|datalog|conf|proc|dev/shm)\b|dev/\*)")
OWN, BITNAMI, CONFLUENT = "var/lib/troupe", "bitnami/zookeeper/data", "var/lib/zookeeper/data"


class EntryPoint(ZooCfgTest):
    def setUp(self):
        super().setUp()
        self.dir = self.dir.resolve()
        for directory in "proc/self", "etc/troupe", "conf", "dev/shm":
            (self.dir / directory).mkdir(parents=True)
        self.write(f'[troupe]\ndata-dir = "{self.dir / OWN}"\n', "etc/troupe/node.conf")
        for file in SCRIPTS / "entrypoint", SCRIPTS / "variables.tsv", *SCRIPTS.glob("*.sh"):
            self.write(IMAGE_PATH.sub(rf"{self.dir}/\1", file.read_text()), file.name)
        self.entrypoint = self.dir / "entrypoint"
        self.entrypoint.chmod(0o755)
        (self.dir / "zkServer.sh").symlink_to(self.entrypoint)
        self.mount()

    def mount(self, *points, anonymous=()):
        """Replaces all mounts, except the image's own volume."""
        lines = ["1 0 0:1 / / rw - overlay overlay rw\n"]
        for point in OWN, *points, *anonymous:
            (self.dir / point).mkdir(parents=True, exist_ok=True)
            escaped = str(self.dir / point).replace(" ", r"\040")
            source = f"/docker/volumes/{'a' * 64}/_data" if point in anonymous else "/volume"
            lines.append(f"2 1 8:1 {source} {escaped} rw,relatime master:1 - ext4 disk rw\n")
        self.write("".join(lines), "proc/self/mountinfo")

    def touch(self, *files):
        for file in files:
            (self.dir / file).parent.mkdir(parents=True, exist_ok=True)
            self.write("", file)

    def environment(self, **more):
        return {"PATH": f"{pathlib.Path(harness.EXECUTABLE).parent}:{os.environ['PATH']}", **more}

    def variables(self, server=1, **more):
        return self.environment(ZOO_DATA_DIR=str(self.dir / OWN / f"data-{server}"), ZOO_ADMINSERVER_ENABLED="false", **more)

    def dry_run(self, *arguments, **variables):
        done = subprocess.run([self.entrypoint, "--print-config", *arguments], env=self.environment(**variables), capture_output=True,
                              text=True, stdin=subprocess.DEVNULL)
        return done.returncode, done.stdout, done.stderr

    def printed(self, variables, *arguments):
        code, out, err = self.dry_run(*arguments, **variables)
        self.assertEqual((code, err), (0, ""))
        return out.splitlines()

    def data_dir(self, *arguments, **variables):
        """Returns the node's directory, and the warnings."""
        code, out, err = self.dry_run(*arguments, **variables)
        self.assertEqual(code, 0, err)
        return re.search(f'(?m)^data-dir = "{self.dir}/(.*)"$', out)[1], err.replace(str(self.dir), "")

    def test_the_variables_become_the_configuration(self):
        lines = self.printed(self.variables(ZOO_TICK_TIME="1000", ZOO_4LW_COMMANDS_WHITELIST="*", JVMFLAGS="-Xmx1g -Djute.maxbuffer=2097152",
                                            ZOO_CFG_EXTRA="snapCount=7\n  enforceQuota=true"))
        for line in ("tick = 1s", "init-timeout = 5s", "sync-timeout = 2s", "client-port = 2181", 'four-letter-words = ["*", "srvr"]',
                     'max-request-size = "2MiB"', "snapshot-distance = 7", "enforce-quota = true", "http-port = 0"):
            self.assertIn(line, lines)

    def test_the_manual_lists_the_variables_of_the_table(self):
        listed = subprocess.check_output([self.entrypoint, "--variables"], env=self.environment(), text=True)
        self.assertTrue(listed in (harness.SOURCE / "docs/containers.md").read_text(), "docs/containers.md lacks this table:\n" + listed)

    def test_services_of_public_compose_files_need_only_another_image_name(self):
        public_services.write_certs(self.dir / "certs")
        for name, services, own in public_services.cases(self.dir / "certs"):
            with self.subTest(name):
                self.mount(*(volume.split(":/")[1] for volume in services["zoo1"].get("volumes", ())),
                           *(point[1:] for point in services["zoo1"].get("tmpfs", ())))
                code, out, err = self.dry_run(**services["zoo1"]["environment"])
                self.assertNotIn(public_services.PASSWORD, err)
                if "needs" in own:
                    self.assert_refused((code, out, err), own["needs"])
                    continue
                self.assertEqual(code, 0, err)
                for line in own["config"]:
                    self.assertIn(line.replace('"/data', f'"{self.dir}/data'), out.splitlines())

    def test_bitnamis_variables_become_the_configuration_also_from_files(self):
        lines = self.printed(self.variables(
            ZOO_MAX_CNXNS="70", ZOO_CFG_snapCount="9", ZOO_RECONFIG_ENABLED="Yes", ZOO_LOG_LEVEL="WARN", ZOO_CFG_audit_enable="true",
            ZOO_MAX_SESSION_TIMEOUT_FILE=str(self.write("\ufeff50000\r\n", "timeout")), ZOO_ENABLE_PROMETHEUS_METRICS="1"))
        for line in ("max-connections = 70", "snapshot-distance = 9", "reconfig = true", 'log-level = "warn"', 'audit = "log"',
                     "max-session-timeout = 50s", "metrics-port = 7000", "sync-timeout = 10s"):
            self.assertIn(line, lines)

    def test_bitnamis_four_letter_words_answer_unless_a_flag_lists_others(self):
        every_word = 'four-letter-words = ["*", "srvr"]'
        few_words = 'four-letter-words = ["srvr", "mntr", "ruok"]'
        lines = self.printed({"ALLOW_ANONYMOUS_LOGIN": "yes", "ZOO_SNAPCOUNT": "9"})
        self.assertIn(few_words, lines)
        self.assertIn("reconfig = false", lines)
        self.mount("bitnami")
        self.assertIn(few_words, self.printed({}))
        flag = "-Dzookeeper.4lw.commands.whitelist=*"
        self.assertIn(every_word, self.printed({}, flag))
        for name in "JVMFLAGS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS":
            self.assertIn(every_word, self.printed({name: flag}))

    def test_in_place_of_bitnamis_image_the_admin_port_is_on_loopback_unless_a_variable_asks_for_more(self):
        bitnami = {"ALLOW_ANONYMOUS_LOGIN": "yes", "ZOO_TICK_TIME": "2000"}
        metrics = {**bitnami, "ZOO_ENABLE_PROMETHEUS_METRICS": "yes"}
        everywhere, loopback = 'http-address = "0.0.0.0"', 'http-address = "127.0.0.1"'
        for variables, line in ((bitnami, loopback),
                                (metrics, loopback),
                                (metrics, 'metrics-address = "0.0.0.0"'),
                                ({"ALLOW_EMPTY_PASSWORD": "yes", "ZOO_TICK_TIME": "2000"}, loopback),
                                ({"ZOO_CFG_snapCount": "9"}, loopback),
                                ({**bitnami, "ZOO_ENABLE_ADMIN_SERVER": "no"}, "http-port = 0"),
                                ({**bitnami, "JVMFLAGS": "-Dzookeeper.admin.enableServer=false"}, "http-port = 0"),
                                ({**bitnami, "ZOO_ENABLE_ADMIN_SERVER": "yes"}, everywhere),
                                ({**bitnami, "ZOO_ADMIN_SERVER_PORT_NUMBER": "8080"}, everywhere),
                                ({**bitnami, "JVMFLAGS": "-Dzookeeper.admin.serverPort=8080"}, everywhere),
                                ({**metrics, "ZOO_PROMETHEUS_METRICS_PORT_NUMBER": "8080"}, everywhere),
                                ({**bitnami, "ZOO_MY_ID": "1"}, everywhere)):
            with self.subTest(variables):
                code, out, err = self.dry_run(**variables)
                self.assertEqual(code, 0, err)
                self.assertIn(line, out.splitlines())

    def test_a_client_can_connect_once_the_log_has_zookeepers_line_binding_to_port(self):
        port = harness.free_ports(1)
        node = self.launch([self.entrypoint], self.variables(ZOO_PORT=str(port), ZOO_CFG_EXTRA="clientPortAddress=127.0.0.1"))
        harness.wait_until(lambda: f"binding to port 127.0.0.1/127.0.0.1:{port}" in node.log.read_text(), "the log has ZooKeeper's line")
        socket.create_connection(("127.0.0.1", port)).close()

    def test_an_invalid_number_is_still_ignored_with_a_warning(self):
        for others in {}, {"ZOO_TICK_TIME": "2000"}:
            self.assertIn("ZOO_MAX_CNXNS is ignored", self.data_dir(ZOO_MAX_CNXNS="many", **others)[1])

    def test_an_unreadable_file_stops_the_start_only_if_its_feature_is_on(self):
        variables = {"ZOO_SERVER_PASSWORDS_FILE": str(self.dir / "missing")}
        problem = "cannot read the file that ZOO_SERVER_PASSWORDS_FILE names"
        self.assertIn(problem, self.data_dir(**variables)[1])
        self.assert_refused(self.dry_run(**variables, ZOO_ENABLE_AUTH="yes"), problem)

    def test_a_protection_that_the_node_would_run_without_stops_the_start(self):
        logins = {"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "ann,bob"}
        for variables, text in (({**logins, "ZOO_SERVER_PASSWORDS": "hunter2"}, "has 2 users, but"),
                                ({**logins, "ZOO_SERVER_PASSWORDS": "a,${hunter2}"}, "choose another password"),
                                ({"ZOO_ENABLE_QUORUM_AUTH": "yes"}, "needs ZOO_QUORUM_SERVER_USERS"),
                                ({"ZOO_TLS_CLIENT_ENABLE": "yes"}, "ssl.keyStore.location"),
                                ({"ZOO_ENABLE_AUTH": "on"}, "ZOO_ENABLE_AUTH is neither yes nor no"),
                                ({"ZOO_TLS_QUORUM_ENABLE": '"yes"'}, "ZOO_TLS_QUORUM_ENABLE is neither yes nor no"),
                                ({"ALLOW_ANONYMOUS_LOGIN": "no"}, "no login is configured"),
                                ({"ALLOW_ANONYMOUS_LOGIN": "no", "ZOO_TICK_TIME": "2000"}, "no login is configured")):
            result = self.dry_run(**variables)
            self.assert_refused(result, text)
            self.assertNotIn("hunter2", result[2])
        self.printed(self.variables(ZOO_ENABLE_AUTH="no"))
        code, _, err = self.dry_run(ALLOW_ANONYMOUS_LOGIN="no", ZOO_ENABLE_AUTH="yes", ZOO_SERVER_USERS="")
        self.assertEqual(code, 2)
        self.assertIn("no login is configured", err)
        self.printed({"ALLOW_ANONYMOUS_LOGIN": "no", "ZOO_CFG_EXTRA": "secureClientPort=2281 ssl.keyStore.location=/a ssl.trustStore.location=/b",
                      "ZOO_SERVERS": "server.1=localhost:2888:3888"})
        self.assertIn('enforce-auth-schemes = ["sasl"]', self.printed({**logins, "ZOO_SERVER_PASSWORDS": "a b", "ALLOW_ANONYMOUS_LOGIN": "no"}))
        self.write(f"dataDir={self.dir / OWN}\nclientPort=2182\n", "conf/zoo.cfg")
        self.assert_refused(self.dry_run(ZOO_ENABLE_AUTH="yes"), "ZOO_ENABLE_AUTH=yes is not read")

    def test_zoo_enable_auth_needs_users_from_some_source(self):
        self.assert_refused(self.dry_run(**self.variables(ZOO_ENABLE_AUTH="yes")), "protects nothing without users")
        jaas = self.write('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="a"; };', "jaas.conf")
        self.printed(self.variables(ZOO_ENABLE_AUTH="yes", JVMFLAGS=f"-Djava.security.auth.login.config={jaas}"))

    def test_the_first_transaction_of_a_new_tree_restricts_its_root(self):
        port = harness.free_ports(1)
        node = self.launch([self.entrypoint], self.variables(
            ZOO_PORT=str(port), ZOO_CFG_clientPortAddress="127.0.0.1", ZOO_ENABLE_AUTH="yes", ZOO_SERVER_USERS="ann", ZOO_SERVER_PASSWORDS="a"))
        harness.wait_until(lambda: "leads epoch" in node.log.read_text(), "the node serves")
        self.assertRaises(NoAuthError, self.client(port).create, "/anonymous")
        self.assertEqual([line for line in self.printed(self.variables(ZOO_ENABLE_AUTH="yes", ZOO_SERVER_USERS="ann", ZOO_SERVER_PASSWORDS="a"))
                          if line.startswith("bootstrap-acls")],
                         ['bootstrap-acls = ["/=sasl:ann:cdrwa", "/zookeeper=sasl:ann:cdrwa", "/zookeeper/quota=sasl:ann:cdrwa"]'])

    def test_a_mounted_zoo_cfg_gets_the_admin_port_that_the_variables_would_give(self):
        everywhere, loopback = 'http-address = "0.0.0.0"', 'http-address = "127.0.0.1"'
        for line, variables, expected in (("", {}, everywhere),
                                          ("admin.serverAddress=127.0.0.1", {}, loopback),
                                          ("admin.enableServer=false", {}, "http-port = 0"),
                                          ("", {"JVMFLAGS": "-Dzookeeper.admin.enableServer=false"}, "http-port = 0"),
                                          ("", {"KAFKA_OPTS": "-Dzookeeper.admin.enableServer=false"}, loopback),
                                          ("", {"ZOO_ADMINSERVER_ENABLED": "false"}, loopback),
                                          ("", {"ALLOW_ANONYMOUS_LOGIN": "yes"}, loopback)):
            with self.subTest(line=line, variables=variables):
                self.write(f"dataDir={self.dir / OWN}\nclientPort=2182\n{line}\n", "conf/zoo.cfg")
                code, out, err = self.dry_run(**variables)
                self.assertEqual(code, 0, err)
                self.assertIn(expected, out.splitlines())

    def test_bitnamis_logins_protect_the_peers_and_a_new_tree(self):
        base = harness.free_ports(2)
        password = 'hunter"2\\'
        variables = [self.variables(
            i, ZOO_SERVER_ID=str(i), ZOO_SERVERS=",".join(f"127.0.0.1:{base + 500 + j}:{base + 1000 + j}" for j in (0, 1)),
            ZOO_PORT_NUMBER=str(base + i - 1), ZOO_CFG_clientPortAddress="127.0.0.1", ZOO_ENABLE_AUTH="yes", ZOO_SERVER_USERS="ann,bob",
            ZOO_SERVER_PASSWORDS_FILE=str(self.write(f"{password},other\n", "passwords")), ZOO_CLIENT_USER="bob", ZOO_CLIENT_PASSWORD="other",
            ZOO_ENABLE_QUORUM_AUTH="yes", ZOO_QUORUM_SERVER_USERS="peer", ZOO_QUORUM_SERVER_PASSWORDS="hunter3") for i in (1, 2)]
        self.assertIn('peer-secret-section = "QuorumServer"', self.printed(variables[0]))
        nodes = [self.launch([self.entrypoint], one) for one in variables]
        harness.wait_until(lambda: subprocess.run([self.dir / "zkServer.sh", "status"], env=variables[0], capture_output=True).returncode == 0,
                           "the first server is healthy")
        self.assertRaises(NoAuthError, self.client(base).create, "/anonymous")
        self.client(base, sasl_options={"mechanism": "DIGEST-MD5", "username": "ann", "password": password}).create("/a")
        (self.dir / "zkCli.sh").symlink_to(self.entrypoint)
        (self.dir / "zkCli").symlink_to(harness.EXECUTABLE)
        subprocess.run([self.dir / "zkCli.sh", "-server", f"127.0.0.1:{base}", "ls", "/"], check=True, capture_output=True,
                       env={**variables[0], "PATH": f"{self.dir}:{variables[0]['PATH']}"})
        for node in nodes:
            self.assertNotIn("hunter", node.log.read_text() + pathlib.Path(f"/proc/{node.pid}/cmdline").read_text())

    def test_removing_the_last_variable_does_not_leave_the_data_behind(self):
        self.assertEqual(self.data_dir(), (OWN, ""))
        self.touch(f"{OWN}/troupe/identity")
        self.assertEqual(self.data_dir(JVMFLAGS="-Xmx1g"), (f"{OWN}/troupe", ""))
        self.assert_refused(self.dry_run(), f"{OWN}/troupe has the data of an earlier start")

    def test_the_data_goes_to_a_new_volume_of_any_image(self):
        for point, directory in (("data", "data"), ("bitnami", BITNAMI), ("bitnami/zookeeper", BITNAMI), (CONFLUENT, CONFLUENT),
                                 ("var/lib/zookeeper", CONFLUENT)):
            self.mount(point)
            for variables in {}, {"JVMFLAGS": "-Xmx1g"}:
                self.assertEqual(self.data_dir(**variables), (f"{directory}/troupe", ""))

    def test_the_volumes_that_the_root_variant_declares_count_only_if_they_have_data(self):
        for points, directory in ((), OWN), (("bitnami",), f"{BITNAMI}/troupe"):
            self.mount(*points, anonymous=("data", "datalog"))
            self.assertEqual(self.data_dir(), (directory, ""))
        self.mount(anonymous=("data", "datalog"))
        self.touch("data/troupe/identity")
        self.assertEqual(self.data_dir(), ("data/troupe", ""))

    def test_a_directory_with_data_comes_before_an_empty_volume(self):
        self.mount("data", CONFLUENT)
        self.touch(f"{CONFLUENT}/troupe/identity")
        self.assertEqual(self.data_dir()[0], f"{CONFLUENT}/troupe")

    def test_data_that_an_earlier_release_kept_outside_the_volume_stays_in_use_with_a_warning(self):
        self.mount("bitnami")
        self.touch(f"{BITNAMI}/version-2/snapshot.0")
        for directory, variables in (f"{OWN}/troupe", {"JVMFLAGS": "-Xmx1g"}), (OWN, {"ZOOKEEPER_CLIENT_PORT": "2182"}):
            self.touch(f"{directory}/identity")
            found, warnings = self.data_dir(**variables)
            self.assertEqual(found, directory)
            self.assertIn("the volume at /bitnami is not used", warnings)
            (self.dir / directory / "identity").unlink()
        self.assertIn("ZOOKEEPER_CLIENT_PORT is ignored", warnings)

    def test_an_empty_volume_that_nothing_uses_is_reported(self):
        self.mount("opt/zoo keeper/data", "secrets", "backups")
        self.touch("secrets/jaas.conf")
        directory, warnings = self.data_dir(f'--set=backup={{to = "{self.dir}/backups"}}')
        self.assertEqual((directory, re.findall("the volume at (.*) is not used", warnings)), (OWN, ["/opt/zoo keeper/data"]))

    def test_data_outside_every_volume_and_a_zoo_cfg_that_is_not_read_are_reported(self):
        self.mount("opt/conf")
        self.touch("opt/conf/zoo.cfg")
        self.write(f"dataDir={self.dir}/elsewhere\nclientPort=2182\n", "conf/zoo.cfg")
        warnings = self.data_dir()[1]
        self.assertIn("/elsewhere/troupe is not on a volume", warnings)
        self.assertIn("/opt/conf/zoo.cfg is ignored", warnings)

    def test_no_empty_tree_is_served_beside_data_in_any_mount(self):
        named = {"ZOO_DATA_DIR": str(self.dir / OWN / "named")}
        for file, text in (("zoo/data/version-2/log.1", "zoo/data has data of ZooKeeper"), ("troupe/identity", "troupe has the data of"),
                           ("identity", "srv has the data of")):
            self.touch(f"srv/{file}")
            for mounts, variables in ((), {}), ((), {"JVMFLAGS": "-Xmx1g"}), ((), named), (("data",), {}), (("etc/troupe",), {}):
                self.mount("srv", *mounts)
                self.assert_refused(self.dry_run(**variables), text)
            self.data_dir(TROUPE_IGNORE_MOUNTED_DATA="true")
            shutil.rmtree(self.dir / "srv")
        self.touch(f"{BITNAMI}/version-2/log.1")
        self.mount("bitnami")
        self.assert_refused(self.dry_run(ZOO_DATA_DIR=str(self.dir / "bitnami")), "zookeeper/data has data")

    def test_a_member_on_zookeepers_volume_waits_for_the_member_that_has_the_import(self):
        self.mount("bitnami")
        self.touch(f"{BITNAMI}/version-2/log.1")
        _, out, err = self.dry_run(ZOO_SERVERS="127.0.0.1:1:2,127.0.0.1:3:4")
        self.assertIn("auto-bootstrap = false", out.splitlines(), err)
        self.assertIn("it waits for a member", err)

    def test_the_generated_zoo_cfg_names_the_directory_of_zookeepers_log_only_if_that_has_one(self):
        self.mount("data", "datalog")
        for file, expected in ("data/version-2/snapshot.0", '["/data"]'), ("datalog/version-2/log.1", '["/data", "/datalog"]'):
            self.touch(file)
            of_node = self.dry_run(ZOO_SERVERS="127.0.0.1:2888:3888,127.0.0.2:2888:3888")[1]
            of_command = harness.run("node", f"--zoo-cfg={self.dir}/data/troupe-zoo.cfg", "--print-config")[1]
            for config in of_node, of_command:
                self.assertIn("zookeeper-dirs = " + expected, config.replace(str(self.dir), ""))

    def test_nodes_that_name_their_directories_may_share_a_volume(self):
        self.touch(f"{OWN}/data-1/troupe/identity")
        self.printed(self.variables(2))

    def test_zoo_port_is_the_client_port_unless_the_server_list_has_one(self):
        lines = "server.1=127.0.0.1:1:2 server.2=127.0.0.1:3:4"
        for variables in {}, {"ZOO_SERVERS": lines}:
            self.assertIn("client-port = 2182", self.printed({"ZOO_PORT": "2182", **variables}))
        self.assertIn("client-port = 2181", self.printed({"ZOO_PORT": "tcp://127.0.0.1:2182", "ZOO_SERVERS": lines}))
        self.assertIn("ZOO_PORT is ignored", self.dry_run(ZOO_PORT="2182", ZOO_SERVERS="server.1=127.0.0.1:1:2;2183")[2])

    def test_confluents_variables_become_the_configuration(self):
        lines = self.printed({"ZOOKEEPER_CLIENT_PORT": "32181", "ZOOKEEPER_MAX_CLIENT_CNXNS": "7", "KAFKA_OPTS": "-Dzookeeper.skipACL=yes",
                              "ZOOKEEPER_4LW_COMMANDS_WHITELIST": "ruok, srvr", "ZOOKEEPER_ADMIN_ENABLE_SERVER": "false",
                              "ZOOKEEPER_SERVER_ID": "1"})
        for line in ("client-port = 32181", "max-client-connections = 7", "skip-acl = true", 'four-letter-words = ["ruok", "srvr"]',
                     "http-port = 0", "tick = 3s"):
            self.assertIn(line, lines)

    def test_confluents_tls_port_gets_no_plain_port_beside_it(self):
        lines = self.printed({"ZOOKEEPER_SECURE_CLIENT_PORT": "2182", "ZOOKEEPER_SSL_KEYSTORE_LOCATION": "/zoo.jks",
                              "ZOOKEEPER_SSL_CLIENT_AUTH": "none"})
        for line in "client-port = 0", "secure-client-port = 2182", 'tls-certificate = "/zoo.jks"':
            self.assertIn(line, lines)

    def test_confluents_server_list_makes_one_ensemble(self):
        base = harness.free_ports(2)
        servers = ";".join(f"127.0.0.1:{base + 500 + i}:{base + 1000 + i}" for i in (0, 1))
        nodes = [self.launch([self.entrypoint], self.variables(i, ZOOKEEPER_SERVER_ID=str(i), ZOOKEEPER_SERVERS=servers,
                                                               ZOOKEEPER_CLIENT_PORT=str(base + i - 1),
                                                               ZOOKEEPER_CLIENT_PORT_ADDRESS="127.0.0.1")) for i in (1, 2)]
        for i, node in enumerate(nodes):
            self.wait_until_serving(node, base + i)
        self.client(base).create("/shared")
        self.assertIn("/shared", harness.tree_through(self.client(base + 1)))

    def test_an_ensemble_of_confluents_image_does_not_become_standalone_nodes(self):
        servers = {"ZOOKEEPER_SERVERS": "a:2888:3888;b:2888:3888"}
        self.assert_refused(self.dry_run(**servers), "ZOOKEEPER_SERVER_ID is missing")
        self.assert_refused(self.dry_run(ZOOKEEPER_SERVER_ID="1", ZOO_MY_ID="1", **servers), "ZOO_MY_ID is set")
        self.touch(f"{OWN}/identity")
        self.assert_refused(self.dry_run(ZOOKEEPER_SERVER_ID="1", **servers), "has the data of a standalone node")

    def test_bitnamis_server_list_makes_one_ensemble(self):
        base = harness.free_ports(2)
        servers = ",".join(f"127.0.0.1:{base + 500 + i}:{base + 1000 + i}" for i in (0, 1))
        local = "clientPortAddress=127.0.0.1"
        ports = {"ZOO_PORT_NUMBER": str(base), "ZOO_CFG_EXTRA": local}, {"ZOO_CFG_EXTRA": f"{local} clientPort={base + 1}"}
        nodes = [self.launch([self.entrypoint], self.variables(i, ZOO_SERVER_ID=str(i), ZOO_SERVERS=servers, **ports[i - 1])) for i in (1, 2)]
        for i, node in enumerate(nodes):
            self.wait_until_serving(node, base + i)
        self.client(base).create("/shared")
        self.assertIn("/shared", harness.tree_through(self.client(base + 1)))

    def test_bitnamis_server_list_may_have_ids_and_roles(self):
        lines = self.printed(self.variables(ZOO_SERVER_ID="7", ZOO_SERVERS="127.0.0.1:1:2::7; [::1]:3:4::9 127.0.0.1:5:6:observer::4"))
        self.assertIn("id = 7", lines)
        text = (self.dir / OWN / "data-1/troupe-zoo.cfg").read_text()
        self.assertIn("server.4=127.0.0.1:5:6:observer\nserver.7=127.0.0.1:1:2\nserver.9=[::1]:3:4\n", text)

    def test_bitnamis_id_without_a_server_list_leaves_a_standalone_node(self):
        code, out, err = self.dry_run(ZOO_SERVER_ID="5", JVMFLAGS="-Xmx1g")
        self.assertEqual(code, 0, err)
        self.assertIn("id = 1", out.splitlines())

    def test_a_stale_myid_does_not_make_each_of_bitnamis_servers_the_first(self):
        self.write("1\n", f"{OWN}/myid")
        self.assert_refused(self.dry_run(ZOO_SERVER_ID="2", ZOO_SERVERS="127.0.0.1:1:2,127.0.0.1:3:4"), "myid has another id")

    def test_a_malformed_server_list_stops_the_start(self):
        for servers in "a,b", "a:1:2::2,b:1:2", "server.1=a:1:2;2181 b:1:2", '"server.1=a:1:2;2181', "server1=a:1:2 server2=b:1:2":
            self.assert_refused(self.dry_run(ZOO_SERVERS=servers), "ZOO_SERVERS has")

    def test_no_variable_is_ignored_silently(self):
        refused = ("ZOO_SERVERS_FILE", "ZOO_ENABLE_AUTH_FILE", "ZOOKEEPER_SERVER_2", "ZOOKEEPER_SSL_QUORUM", "ZOO_CFG_ENFORCE_AUTH_ENABLED",
                   "ZOO_CFG_server_2", "ALLOW_ANONYMOUS_LOGIN")
        reported = ("ZOO_SERVER_PASSWORDS", "ZOO_TLS_CLIENT_AUTH", "ZK_SERVERS", "ZOOKEEPER_AUTH_PROVIDER_1", "ZOO_HEAP_SIZE", "KAFKA_JMX_PORT")
        for more in {}, {"JVMFLAGS": "-Xmx1g"}:
            for name in refused + reported:
                code, _, err = self.dry_run(**{name: "hunter2"}, **more)
                self.assertEqual(code, 2 if name in refused else 0, err)
                self.assertIn(name, err)
                self.assertNotIn("hunter2", err)
        self.assert_refused(self.dry_run(ZOO_MY_ID="1", ZOOKEEPER_SECURE_CLIENT_PORT="2182"), "ZOOKEEPER_SECURE_CLIENT_PORT")
        self.assertIn("KAFKA_OPTS is ignored", self.dry_run(KAFKA_OPTS="-Djava.security.auth.login.config=jaas")[2])
        self.printed(self.variables(ZOO_SERVICE_PORT_TLS="2281", ZK_CLUSTER_PORT="tcp://127.0.0.1:2181"))
        self.write(f"dataDir={self.dir}/data-1\nclientPort=2182\n", "conf/zoo.cfg")
        self.assertIn("ZOO_SERVERS is ignored", self.dry_run(ZOO_SERVERS="server.1=a:1:2;2181")[2])

    def test_a_myid_file_that_overrides_the_variable_is_reported(self):
        self.assertEqual(self.dry_run(ZOO_MY_ID="1")[::2], (0, ""))
        self.assertIn("ZOO_MY_ID=2 is ignored", self.dry_run(ZOO_MY_ID="2")[2])

    def test_zkserver_status_asks_the_configured_address(self):
        port = harness.free_ports(1)
        variables = self.variables(ZOO_SERVERS=f"server.1=localhost:2888:3888;127.0.0.2:{port}")
        self.launch([self.entrypoint], variables)
        harness.wait_until(lambda: harness.mode_of(("127.0.0.2", port)), "the node serves")
        self.assertEqual(subprocess.check_output([self.dir / "zkServer.sh", "status"], env=variables, text=True), "Mode: standalone\n")

    def test_the_health_check_asks_a_mounted_node_conf_that_has_only_a_tls_port(self):
        port = harness.free_ports(1)
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/etc/troupe", "--server-auth", "zoo1")[0], 0)
        self.write(f'[troupe]\ndata-dir = "{self.dir / OWN}"\nballast = false\nhttp-port = 0\nclient-port = 0\nsecure-client-port = {port}\n'
                   'tls-certificate = "zoo1.pem"\ntls-ca = "ca.pem"\n', "etc/troupe/node.conf")
        self.mount("etc/troupe")

        def is_healthy():
            return subprocess.run([self.entrypoint, "--health"], env=self.environment(), capture_output=True).returncode == 0

        self.assertFalse(is_healthy())
        self.launch([self.entrypoint], self.environment())
        harness.wait_until(is_healthy, "the node is healthy")

    def test_a_mounted_zoo_cfg_overrides_the_variables_and_its_java_env_is_run(self):
        self.write(f"dataDir={self.dir / OWN}\nclientPort=2182\ntickTime=700\n", "conf/zoo.cfg")
        self.write('SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.skipACL=yes"\n', "conf/java.env")
        _, out, err = self.dry_run(ZOO_TICK_TIME="1000")
        self.assertIn("tick = 700ms", out.splitlines())
        self.assertIn("skip-acl = true", out.splitlines())
        self.assertRegex(err, r"\Atroupe: ZOO_TICK_TIME is ignored.*\n\Z")

    def test_a_directory_or_a_broken_link_in_place_of_a_file_stops_the_start(self):
        for name in "conf/zoo.cfg", "opt/bitnami/zookeeper/conf/zoo.cfg", "conf/java.env", "conf/zookeeper-env.sh":
            with self.subTest(name):
                file = self.dir / name
                self.mount(name)
                results = [self.dry_run(), self.dry_run(ZOO_MY_ID="1")]
                self.mount()
                file.rmdir()
                file.symlink_to("missing")
                of_link = self.dry_run()
                file.unlink()
                for result in results:
                    self.assert_refused(result, f"{name} is a directory")
                self.assert_refused(of_link, f"{name} is a link")
        self.assert_refused(self.dry_run(ZOO_CONF_DIR=str(self.dir / "cnof")), "cnof, which does not exist")
        self.assertEqual(list((self.dir / OWN).iterdir()), [])

    def test_a_server_list_beside_a_file_without_an_ensemble_stops_the_start(self):
        lists = {"ZOO_SERVERS": "server.1=a:1:2;2181 server.2=b:1:2;2181"}, {"ZOOKEEPER_SERVERS": "a:1:2;b:1:2"}
        self.mount("etc/troupe")
        self.assert_refused(self.dry_run(**lists[0]), "node.conf, which lists none")
        self.mount()
        standalone = f"dataDir={self.dir / OWN}\nclientPort=2182\n"
        self.write(standalone, "conf/zoo.cfg")
        for variables in lists:
            self.assert_refused(self.dry_run(**variables), "zoo.cfg, which lists none")
        self.write(standalone + "server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\n", "conf/zoo.cfg")
        self.write("1\n", f"{OWN}/myid")
        self.assertIn("ZOO_SERVERS is ignored", self.data_dir(**lists[0])[1])

    def test_confluents_variable_for_a_key_that_zookeeper_ignores_is_treated_as_that_key(self):
        port = harness.free_ports(1)
        variables = {"ZOOKEEPER_CLIENT_PORT": str(port), "ZOOKEEPER_CLIENT_PORT_ADDRESS": "127.0.0.1", "ZOOKEEPER_ADMIN_ENABLE_SERVER": "false"}
        node = self.launch([self.entrypoint], self.environment(**variables, ZOOKEEPER_REQUIRE_CLIENT_AUTH_SCHEME="sasl"))
        self.wait_until_serving(node, port)
        self.assertRegex(node.log.read_text(), "requireClientAuthScheme.*ZooKeeper ignores it too")
        self.assertIn("SCHEME is ignored", self.data_dir(ZOO_MY_ID="1", ZOOKEEPER_REQUIRE_CLIENT_AUTH_SCHEME="sasl")[1])
        self.assert_refused(self.dry_run(**variables, ZOOKEEPER_ENFORCE_AUTH_ENABLED="true"), "KAFKA_OPTS")

    def test_each_mounted_file_has_an_effect_or_is_refused(self):
        zoo_cfg = f"dataDir={self.dir / OWN}\nclientPort=2182\n"
        script = 'JVMFLAGS="$JVMFLAGS -D%s"\n'
        files = {"etc/troupe/node.conf": (f'[troupe]\ndata-dir = "{self.dir / OWN}"\ntick = 701ms\n', "tick = 701ms"),
                 "conf/java.env": (script % "zookeeper.skipACL=yes", "skip-acl = true"),
                 "opt/bitnami/zookeeper/conf/java.env": (script % "zookeeper.maxCnxns=77", "max-connections = 77"),
                 **{name: (f"{zoo_cfg}tickTime={tick}\n", f"tick = {tick}ms") for tick, name in enumerate(
                     ("conf/zoo.cfg", "opt/bitnami/zookeeper/conf/zoo.cfg", "conf/zoo.conf", "etc/kafka/zookeeper.properties"), 702)}}
        drawn = [random.Random(seed).sample(sorted(files), 2) for seed in range(12)]
        for names in [[name] for name in files] + drawn:
            with self.subTest(names):
                self.touch(*names)
                for name in names:
                    self.write(files[name][0], name)
                self.mount(*(os.path.dirname(name) for name in names))
                code, out, err = self.dry_run()
                for name in set(names) - {"etc/troupe/node.conf"}:
                    (self.dir / name).unlink()
                if code != 0:
                    self.assertIn("would be ignored", err)
                    continue
                is_configured_by_file = "tick = 70" in out
                for name in names:
                    self.assertTrue(files[name][1] in out or (is_configured_by_file and f"{name} is ignored" in err), name)

    def test_each_line_of_java_env_has_an_effect_is_a_comment_or_is_refused(self):
        flag = "-Dzookeeper.skipACL=yes"
        for text in f"JVMFLAGS=-Xmx1g {flag}\nA=1", f"export JVMFLAGS=-Xmx1g {flag}", f'JVMFLAGS = "{flag}"', f"\ufeffJVMFLAGS={flag}", ". ./missing":
            self.write(f"# A comment.\n{text}\n", "conf/java.env")
            self.assert_refused(self.dry_run(ZOO_MY_ID="1"), "conf/java.env:2: this command has failed")
        tokens = ["# A comment.\n", "SERVER_JVMFLAGS", "=", '"', "-Xmx1g ", flag, '"', "\n", "[ -f missing ] && . ./missing\n"]
        for seed in range(16):
            draw, slipped = random.Random(seed), list(tokens)
            place = draw.randrange(1, 7)
            if seed and draw.random() < 0.5 and tokens[place] != flag:
                del slipped[place]
            elif seed:
                slipped.insert(place, draw.choice([" ", '"', "'", "( ", "\n", "x "]))
            with self.subTest("".join(slipped)):
                self.write("".join(slipped), "conf/java.env")
                code, out, err = self.dry_run(ZOO_MY_ID="1")
                self.assertTrue("skip-acl = true" in out or (seed and (code != 0 or "ignored" in err)), err)
        self.write(f'JVM_FLAGS="{flag}"\n', "conf/java.env")
        self.assertIn("-Dzookeeper.skipACL in /conf/java.env is ignored", self.data_dir(ZOO_MY_ID="1")[1])

    def test_a_zoo_cfg_that_is_mounted_for_bitnamis_image_is_used(self):
        self.mount("bitnami", "opt/bitnami/zookeeper/conf")
        self.write(f"dataDir = {self.dir / BITNAMI}\r\nclientPort=2182\r\nserver.1=127.0.0.1:1:2\r\nserver.2=127.0.0.1:3:4\r\n",
                   "opt/bitnami/zookeeper/conf/zoo.cfg")
        code, out, err = self.dry_run(ZOO_SERVER_ID="2")
        self.assertEqual(code, 0, err)
        self.assertRegex(out, "(?ms)^id = 2$.*127.0.0.1:3")
        self.assert_refused(self.dry_run(ZOO_SERVER_ID="1"), "myid has another id")

    def test_a_first_start_without_data_names_the_anonymous_volumes(self):
        port = harness.free_ports(1)
        variables = self.environment(ZOO_PORT=str(port), ZOO_CFG_EXTRA="clientPortAddress=127.0.0.1 admin.enableServer=false")
        for is_first in True, False:
            node = self.launch([self.entrypoint], variables)
            self.wait_until_serving(node, port)
            self.assertEqual("anonymous volumes are not attached" in node.log.read_text(), is_first)
            node.kill()
            node.wait()

    def test_a_compose_file_makes_an_ensemble_whose_status_zkserver_reports(self):
        base = harness.free_ports(2)
        servers = " ".join(f"server.{i + 1}=127.0.0.1:{base + 500 + i}:{base + 1000 + i};127.0.0.1:{base + i}" for i in (0, 1))
        variables = [self.variables(i, ZOO_MY_ID=str(i), ZOO_SERVERS=servers) for i in (1, 2)]
        nodes = [self.launch([self.entrypoint], one) for one in variables]
        for i, node in enumerate(nodes):
            self.wait_until_serving(node, base + i)

        def status():
            return subprocess.run([self.dir / "zkServer.sh", "status"], env=variables[1], capture_output=True, text=True)

        self.assertRegex(status().stdout, "^Mode: (leader|follower)\n$")
        nodes[1].kill()
        nodes[1].wait()
        self.assertNotEqual(status().returncode, 0)

    def test_the_members_of_an_ensemble_import_their_own_files(self):
        base = harness.free_ports(3)
        servers = " ".join(f"server.{i + 1}=127.0.0.1:{base + 500 + i}:{base + 1000 + i};127.0.0.1:{base + i}" for i in range(3))

        def start(server, *arguments):
            return self.launch([self.entrypoint, *arguments], self.variables(server, ZOO_MY_ID=str(server), ZOO_SERVERS=servers))

        for server, paths in (1, [b"/a"]), (2, [b"/a", b"/b"]), (3, [b"/a"]):
            zookeeper_files.write_server(self.dir / OWN / f"data-{server}", 1, paths)
        mirror = start(1, f"--set=mirror=127.0.0.1:{base + 1001}", "--set=super-digest=super:" + "A" * 27 + "=")
        harness.wait_until(lambda: harness.four_letter_word(("127.0.0.1", base), "srvr"), "the mirror answers")
        mirror.kill()
        mirror.wait()
        self.assertTrue((self.dir / OWN / "data-1/version-2").is_dir())
        shutil.rmtree(self.dir / OWN / "data-1/troupe")

        first = start(1)
        harness.wait_until(lambda: harness.four_letter_word(("127.0.0.1", base), "srvr"), "the node answers")
        first.kill()
        first.wait()
        cancel = re.search("SERVICE troupe (.*)", first.log.read_text())[1]
        self.assertEqual(harness.run(*cancel.split())[0], 0)
        self.assertTrue((self.dir / OWN / "data-1/version-2").is_dir())

        for node, port in (start(1), base), (start(2), base + 1):
            self.wait_until_serving(node, port)
        self.assertTrue(self.client(base).exists("/b"))

        # Files that were left beside a node are stale once that node has lost its data.
        self.touch(f"{OWN}/data-3/troupe-has-replaced-zookeeper")
        self.wait_until_serving(start(3), base + 2)
        self.assertTrue((self.dir / OWN / "data-3/version-2").is_dir())

    def single_server(self, data, log):
        """Mounts the volumes of a ZooKeeper server that has the znode /old, and returns the container's variables."""
        self.port = harness.free_ports(1)
        self.mount(data, log)
        zookeeper_files.write_server(self.dir / data, 0, [b"/old"])
        self.write("5\n", f"{data}/myid")
        (self.dir / log / "version-2").mkdir(exist_ok=True)
        (self.dir / data / "version-2/log.1").rename(self.dir / log / "version-2/log.1")
        return self.environment(ZOO_PORT=str(self.port), ZOO_CFG_EXTRA="clientPortAddress=127.0.0.1 admin.enableServer=false")

    def assert_serves_old_tree(self, variables):
        node = self.launch([self.entrypoint], variables)
        self.wait_until_serving(node, self.port)
        self.assertEqual(self.shell("get", "/old"), (0, "x\n"))
        node.kill()
        node.wait()

    def test_a_single_server_migrates_from_the_volumes_of_any_image_and_keeps_that_image_from_starting(self):
        for data, log in ("data", "datalog"), (BITNAMI, BITNAMI), (CONFLUENT, "var/lib/zookeeper/log"):
            variables = self.single_server(data, log)
            if log != data:
                (self.dir / log).rename(self.dir / "unmounted")
                node = self.launch([self.entrypoint], variables)
                self.assertEqual(node.wait(harness.PATIENCE_S), 2)
                self.assertIn("its transaction log is not in", node.log.read_text())
                (self.dir / "unmounted").rename(self.dir / log)
            for _ in "the first start", "a later one":
                self.assert_serves_old_tree(variables)
                self.assertTrue(all((self.dir / folder / "version-2").is_file() for folder in (data, log)))
            shutil.rmtree(self.dir / data)

    def test_a_single_server_that_was_imported_earlier_keeps_zookeeper_from_starting_unless_that_has_run_since(self):
        variables = self.single_server("data", "datalog")
        self.assertEqual(harness.run("import", f"--zookeeper={self.dir}/data", f"--zookeeper-log={self.dir}/datalog", f"--into={self.dir}/data/troupe")[0], 0)
        later = "datalog/version-2/log.200000001"
        self.touch(later)
        node = self.launch([self.entrypoint], variables)
        self.assertEqual(node.wait(harness.PATIENCE_S), 2)
        self.assertIn("ZooKeeper has run since", node.log.read_text())
        (self.dir / later).unlink()
        self.assert_serves_old_tree(variables)
        self.assertTrue(all((self.dir / folder / "version-2").is_file() for folder in ("data", "datalog")))
        self.assertIn("too late", harness.run("migrate", "in", "--cancel", "--no-service", "--yes", f"--zoo-cfg={self.dir}/data/troupe-zoo.cfg")[2])

    def mount_zoo_cfg(self, port, lines):
        self.mount("srv", "conf")
        self.write(f"\ufeffdataDir={self.dir}/srv/data\r\nclientPort={port}\r\nclientPortAddress=127.0.0.1\r\nadmin.enableServer=false\r\n{lines}",
                   "conf/zoo.cfg")

    def test_a_single_server_with_a_mounted_zoo_cfg_imports_from_the_directories_of_that_file(self):
        port = harness.free_ports(1)
        self.mount_zoo_cfg(port, f"dataLogDir = {self.dir}/srv/log/\r\n")
        zookeeper_files.write_server(self.dir / "srv/data", 0, [b"/a"])
        node = self.launch([self.entrypoint], self.environment())
        self.assertEqual(node.wait(harness.PATIENCE_S), 2)
        self.assertIn(f"its transaction log is not in {self.dir}/srv/log:", node.log.read_text())
        (self.dir / "srv/log/version-2").mkdir(parents=True)
        (self.dir / "srv/data/version-2/log.1").rename(self.dir / "srv/log/version-2/log.1")
        self.wait_until_serving(self.launch([self.entrypoint], self.environment()), port)
        self.assertTrue(self.client(port).exists("/a"))

    def test_with_a_mounted_zoo_cfg_the_remedy_for_data_in_another_volume_names_that_file(self):
        self.mount_zoo_cfg(2182, "")
        self.mount("srv", "conf", "datalog")
        self.touch("datalog/version-2/log.1")
        self.assert_refused(self.dry_run(), f"at the dataDir and dataLogDir that {self.dir}/conf/zoo.cfg names")

    def test_a_member_migrates_from_the_data_dir_of_its_mounted_zoo_cfg(self):
        port = harness.free_ports(2)
        self.mount_zoo_cfg(port, "initLimit=5\nsyncLimit=2\n" + "".join(f"server.{i + 1}=127.0.0.1:{port + 500 + i}:{port + 1000 + i}\n" for i in (0, 1)))
        zookeeper_files.write_server(self.dir / "srv/data", 1, [b"/a"])
        self.write("1\n", "srv/data/myid")
        node = self.launch([self.entrypoint], self.environment())
        harness.wait_until(lambda: harness.four_letter_word(("127.0.0.1", port), "srvr"), "the node answers")
        self.assertTrue((self.dir / "srv/data/version-2").is_file(), node.log.read_text())

    def test_the_variable_writes_no_myid_into_another_data_dir_of_a_mounted_zoo_cfg(self):
        self.mount_zoo_cfg(2182, "")
        self.touch("srv/data/troupe/identity")
        self.assertIn("id = 1", self.printed({"ZOO_MY_ID": "3"}))

    def test_zoo_cfg_extra_turns_on_backups(self):
        def backup_of(lines):
            return "".join(line for line in lines if line.startswith("backup"))

        for text in 'backup={to="/b"}', 'backup = {to = "/b", keep = 3}':
            variables = {"ZOO_CFG_EXTRA": f"snapCount=7 {text}\nenforceQuota=true"}
            lines = self.printed(variables)
            self.assertIn('"/b"', backup_of(lines))
            self.assertLessEqual({"snapshot-distance = 7", "enforce-quota = true"}, set(lines))
        self.assertIn('"/other"', backup_of(self.printed(variables, '--set=backup={to="/other"}')))
        self.assertIn('"/a} b"', backup_of(self.printed({"ZOO_CFG_EXTRA": 'backup={to="/a} b"}'})))
        self.assertIn("its value is not in braces", self.dry_run(ZOO_CFG_EXTRA="backup=/b")[2])
        self.assert_refused(self.dry_run(ZOO_CFG_EXTRA="backup={to=/b}"), "in ZOO_CFG_EXTRA needs double quotes")

    def test_the_health_check_of_a_node_with_only_a_tls_port_fails_while_only_the_others_serve(self):
        port = harness.free_ports(1)
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/etc/troupe", "--server-auth", "127.0.0.1", "127.0.0.2", "127.0.0.3")[0], 0)
        members = ", ".join(f'{{id = {node}, address = "127.0.0.{node}:{port + 500}"}}' for node in (1, 2, 3))

        def configure(node, name, more=""):
            return self.write(f'[troupe]\nid = {node}\ndata-dir = "{self.dir / OWN}/{node}"\nballast = false\nhttp-port = 0\nclient-port = 0\n'
                              f'secure-client-port = {port}\nclient-address = "127.0.0.{node}"\ntls-certificate = "127.0.0.{node}.pem"\n'
                              f'tls-ca = "ca.pem"\nmembers = [{members}]\n{more}', f"etc/troupe/{name}")

        def is_healthy():
            return subprocess.run([self.entrypoint, "--health"], env=self.environment(), capture_output=True).returncode == 0

        self.mount("etc/troupe")
        for node in 1, 2:
            self.launch([harness.EXECUTABLE, "node", "--new", f"--config-file={configure(node, f'{node}.conf')}"])
        configure(3, "node.conf")
        own = self.launch([self.entrypoint], self.environment())
        harness.wait_until(is_healthy, "the node is healthy")
        own.terminate()
        own.wait()
        # The other nodes refuse a peer with another secret.
        self.write("x" * 40, "etc/troupe/secret").chmod(0o600)
        file = configure(3, "node.conf", 'peer-secret = "secret"\n')
        own = self.launch([self.entrypoint], self.environment())
        harness.wait_until(lambda: "listening for TLS clients" in own.log.read_text(), "the node listens")
        harness.wait_until(lambda: harness.run("status", f"--config-file={file}")[0] == 0, "the others have a quorum")
        self.assertFalse(is_healthy())


harness.main()
