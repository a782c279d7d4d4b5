"""The entry point of the image, run as a process with the variables of ZooKeeper's official image."""
import os
import pathlib
import re
import struct
import subprocess

import harness
from zookeeper_node import ZooCfgTest

ENTRYPOINT = harness.SOURCE / "packaging/container/entrypoint"


class EntryPoint(ZooCfgTest):
    def variables(self, server=1, **more):
        return {"PATH": f"{pathlib.Path(harness.EXECUTABLE).parent}:{os.environ['PATH']}", "ZOO_CONF_DIR": str(self.dir / "conf"),
                "ZOO_DATA_DIR": str(self.dir / f"data-{server}"), "ZOO_ADMINSERVER_ENABLED": "false", **more}

    def printed(self, variables):
        done = subprocess.run([ENTRYPOINT, "--print-config"], env=variables, capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout.splitlines()

    def test_the_variables_become_the_configuration(self):
        lines = self.printed(self.variables(ZOO_TICK_TIME="1000", ZOO_4LW_COMMANDS_WHITELIST="*", JVMFLAGS="-Xmx1g -Djute.maxbuffer=2097152",
                                            ZOO_CFG_EXTRA="snapCount=7\n  enforceQuota=true"))
        for line in ("tick = 1s", "init-timeout = 5s", "sync-timeout = 2s", "client-port = 2181", 'four-letter-words = ["*", "srvr"]',
                     'max-request-size = "2MiB"', "snapshot-distance = 7", "enforce-quota = true", "http-port = 0"):
            self.assertIn(line, lines)

    def test_a_protection_that_is_asked_for_in_bitnamis_way_stops_the_start(self):
        done = subprocess.run([ENTRYPOINT, "--print-config"], env=self.variables(ZOO_ENABLE_AUTH="yes"), capture_output=True, text=True)
        self.assertEqual(done.returncode, 2)
        self.assertIn("ZOO_ENABLE_AUTH=yes", done.stderr)
        self.printed(self.variables(ZOO_ENABLE_AUTH="no"))

    def run_with_own_volume(self, **more):
        """Without ZOO_DATA_DIR, and with the image's paths moved into the test's directory."""
        script = ENTRYPOINT.read_text().replace("/var/lib/troupe", f"{self.dir}/volume").replace("/etc/troupe", str(self.dir))
        script = re.sub(r"(?<!zookeeper)/data\b", f"{self.dir}/data", script).replace("/bitnami", f"{self.dir}/bitnami")
        self.write('[troupe]\ndata-dir = "volume"\n', "node.conf")
        done = subprocess.run(["bash", "-c", script, "entrypoint", "--print-config"], capture_output=True, text=True,
                              stdin=subprocess.DEVNULL, env=self.variables(ZOO_DATA_DIR="", ZOO_ADMINSERVER_ENABLED="", **more))
        return done.returncode, done.stdout, done.stderr

    def test_removing_the_last_variable_does_not_leave_the_data_behind(self):
        self.assertEqual(self.run_with_own_volume()[0], 0)
        (self.dir / "volume/troupe").mkdir(parents=True)
        self.write("", "volume/troupe/identity")
        self.assertIn(f'data-dir = "{self.dir}/volume/troupe"', self.run_with_own_volume(JVMFLAGS="-Xmx1g")[1])
        self.assert_refused(self.run_with_own_volume(), "volume/troupe has the data of an earlier start")

    def test_an_ensemble_of_confluents_image_does_not_become_standalone_nodes(self):
        for more in {}, {"JVMFLAGS": "-Xmx1g"}:
            self.assert_refused(self.run_with_own_volume(ZOOKEEPER_SERVER_ID="1", ZOOKEEPER_SERVERS="a:2888:3888;b:2888:3888", **more),
                                "replace them with ZOO_MY_ID and ZOO_SERVERS")

    def test_bitnamis_server_list_makes_one_ensemble(self):
        base = harness.free_ports(2)
        servers = ",".join(f"127.0.0.1:{base + 500 + i}:{base + 1000 + i}" for i in (0, 1))
        local = "clientPortAddress=127.0.0.1"
        ports = {"ZOO_PORT_NUMBER": str(base), "ZOO_CFG_EXTRA": local}, {"ZOO_CFG_EXTRA": f"{local} clientPort={base + 1}"}
        nodes = [self.launch([ENTRYPOINT], self.variables(i, ZOO_SERVER_ID=str(i), ZOO_SERVERS=servers, **ports[i - 1])) for i in (1, 2)]
        for i, node in enumerate(nodes):
            self.wait_until_serving(node, base + i)
        self.client(base).create("/shared")
        self.assertIn("/shared", harness.tree_through(self.client(base + 1)))

    def test_bitnamis_server_list_may_have_ids_and_roles(self):
        lines = self.printed(self.variables(ZOO_SERVER_ID="7", ZOO_SERVERS="127.0.0.1:1:2::7; [::1]:3:4::9 127.0.0.1:5:6:observer::4"))
        self.assertIn("id = 7", lines)
        self.assertIn("server.9=[::1]:3:4\nserver.4=127.0.0.1:5:6:observer\n", (self.dir / "data-1/troupe-zoo.cfg").read_text())

    def test_bitnamis_id_without_a_server_list_leaves_a_standalone_node(self):
        code, out, err = self.run_with_own_volume(ZOO_SERVER_ID="5", JVMFLAGS="-Xmx1g")
        self.assertEqual(code, 0, err)
        self.assertIn("id = 1", out.splitlines())

    def test_a_stale_myid_does_not_make_each_of_bitnamis_servers_the_first(self):
        (self.dir / "volume").mkdir()
        self.write("1\n", "volume/myid")
        self.assert_refused(self.run_with_own_volume(ZOO_SERVER_ID="2", ZOO_SERVERS="127.0.0.1:1:2,127.0.0.1:3:4"), "myid has another id")

    def test_no_empty_tree_is_served_beside_the_data_in_bitnamis_volume(self):
        (self.dir / "bitnami/zookeeper/data/version-2").mkdir(parents=True)
        for more in {}, {"ZOO_SERVERS": "127.0.0.1:1:2,127.0.0.1:3:4"}:
            self.assert_refused(self.run_with_own_volume(**more), "zookeeper/data has data")
        self.write("", "volume/identity")
        self.assertEqual(self.run_with_own_volume()[0], 0)

    def test_a_malformed_server_list_stops_the_start(self):
        for servers in "a,b", "a:1:2::2,b:1:2", "server.1=a:1:2;2181 b:1:2", '"server.1=a:1:2;2181', "server1=a:1:2 server2=b:1:2":
            self.assert_refused(self.run_with_own_volume(ZOO_SERVERS=servers), "ZOO_SERVERS has")

    def test_no_variable_for_servers_authentication_or_tls_is_ignored_silently(self):
        refused = "ZOO_SERVERS_FILE", "ZOO_ENABLE_AUTH_FILE", "ZOOKEEPER_SERVER_2", "ZOOKEEPER_SECURE_CLIENT_PORT", "ZOO_CFG_sslQuorum"
        reported = "ZOO_SERVER_PASSWORDS", "ZOO_TLS_CLIENT_AUTH", "ZK_SERVERS", "ZOOKEEPER_AUTH_PROVIDER_1", "ALLOW_ANONYMOUS_LOGIN"
        for more in {}, {"JVMFLAGS": "-Xmx1g"}:
            for name in refused + reported:
                code, _, err = self.run_with_own_volume(**{name: "hunter2"}, **more)
                self.assertEqual(code, 2 if name in refused else 0, err)
                self.assertIn(name, err)
                self.assertNotIn("hunter2", err)
        self.assertIn("KAFKA_OPTS is ignored", self.run_with_own_volume(KAFKA_OPTS="-Djava.security.auth.login.config=jaas")[2])
        self.printed(self.variables(ZOO_SERVICE_PORT_TLS="2281", ZK_CLUSTER_PORT="tcp://127.0.0.1:2181"))
        (self.dir / "conf").mkdir()
        self.write(f"dataDir={self.dir}/data-1\nclientPort=2182\n", "conf/zoo.cfg")
        self.assertIn("ZOO_SERVERS is ignored", self.run_with_own_volume(ZOO_SERVERS="a:1:2,b:1:2")[2])

    def test_a_myid_file_that_overrides_the_variable_is_reported(self):
        self.assertEqual(self.run_with_own_volume(ZOO_MY_ID="1")[::2], (0, ""))
        self.assertIn("ZOO_MY_ID=2 is ignored", self.run_with_own_volume(ZOO_MY_ID="2")[2])

    def test_zkserver_status_asks_the_configured_address(self):
        port = harness.free_ports(1)
        variables = self.variables(ZOO_SERVERS=f"server.1=localhost:2888:3888;127.0.0.2:{port}")
        self.launch([ENTRYPOINT], variables)
        harness.wait_until(lambda: harness.mode_of(("127.0.0.2", port)), "the node serves")
        (self.dir / "zkServer.sh").symlink_to(ENTRYPOINT)
        self.assertEqual(subprocess.check_output([self.dir / "zkServer.sh", "status"], env=variables, text=True), "Mode: standalone\n")

    def test_a_mounted_zoo_cfg_overrides_the_variables_and_its_java_env_is_run(self):
        (self.dir / "conf").mkdir()
        self.write(f"dataDir={self.dir}/data-1\nclientPort=2182\ntickTime=700\n", "conf/zoo.cfg")
        self.write('SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.skipACL=yes"\n', "conf/java.env")
        lines = self.printed(self.variables(ZOO_TICK_TIME="1000"))
        self.assertIn("tick = 700ms", lines)
        self.assertIn("skip-acl = true", lines)

    def test_a_compose_file_makes_an_ensemble_whose_status_zkserver_reports(self):
        base = harness.free_ports(2)
        servers = " ".join(f"server.{i + 1}=127.0.0.1:{base + 500 + i}:{base + 1000 + i};127.0.0.1:{base + i}" for i in (0, 1))
        variables = [self.variables(i, ZOO_MY_ID=str(i), ZOO_SERVERS=servers) for i in (1, 2)]
        nodes = [self.launch([ENTRYPOINT], one) for one in variables]
        for i, node in enumerate(nodes):
            self.wait_until_serving(node, base + i)
        (self.dir / "zkServer.sh").symlink_to(ENTRYPOINT)

        def status():
            return subprocess.run([self.dir / "zkServer.sh", "status"], env=variables[1], capture_output=True, text=True)

        self.assertRegex(status().stdout, "^Mode: (leader|follower)\n$")
        nodes[1].kill()
        nodes[1].wait()
        self.assertNotEqual(status().returncode, 0)

    def test_a_single_server_imports_the_data_that_zookeeper_left(self):
        node = self.standalone()
        self.assertEqual(self.shell("create", "/old", "kept")[0], 0)
        node.terminate()
        node.wait()
        self.assertEqual(harness.run("export", f"--data={self.dir}/data-{self.port}/troupe", f"--zookeeper={self.dir}/data-1")[0], 0)
        variables = self.variables(ZOO_SERVERS=f"server.1=localhost:2888:3888;127.0.0.1:{self.port}", ZOO_DATA_LOG_DIR=str(self.dir / "log"))
        self.assertEqual(self.launch([ENTRYPOINT], variables).wait(harness.PATIENCE_S), 2)  # its log would be lost
        (self.dir / "log" / "version-2").mkdir(parents=True)
        (self.dir / "log" / "version-2" / "log.1").write_bytes(struct.pack(">4siq", b"ZKLG", 2, 0))  # only the header
        self.wait_until_serving(self.launch([ENTRYPOINT], variables), self.port)
        self.assertEqual(self.shell("get", "/old"), (0, "kept\n"))


harness.main()
