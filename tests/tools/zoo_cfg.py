"""Nodes that are started with ZooKeeper's configuration files, as people have them."""
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import unittest
import unittest.mock
import urllib.request

from kazoo.exceptions import BadArgumentsError, NoAuthError

import harness
from zookeeper_node import ZooCfgTest

DEBIANS = pathlib.Path("/etc/zookeeper/conf_example/zoo.cfg")


def mode(port, tls=None):
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=5) as plain, \
                tls.wrap_socket(plain, server_hostname="localhost") if tls else plain as s:
            s.sendall(b"srvr")
            found = re.search(r"Mode: (\w+)", s.makefile().read())
            return found and found[1]
    except OSError:
        return None


class ZooCfg(harness.CommandTest):
    def start(self, file):
        node = subprocess.Popen([harness.EXECUTABLE, "node", f"--zoo-cfg={file}"], stderr=subprocess.PIPE, text=True, cwd=self.dir)
        self.addCleanup(node.stderr.close)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)
        return node

    def wait_for_mode(self, port, *wanted, tls=None):
        harness.wait_for_value(lambda: mode(port, tls), lambda now: now in wanted, f"port {port} is {wanted}", deadline_s=120)

    @unittest.skipUnless(DEBIANS.exists(), "Debian's package zookeeper is not installed")
    def test_debians_own_starts_a_node(self):
        port = harness.free_ports(1)
        text = DEBIANS.read_text().replace("dataDir=/tmp/zookeeper", f"dataDir={self.dir}/data")
        text = text.replace("clientPort=2181", f"clientPort={port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false")
        self.start(self.write(text, "zoo.cfg"))
        self.wait_for_mode(port, "standalone")
        self.assertTrue((self.dir / "data" / "troupe" / "identity").exists())

    def test_an_ensemble_with_an_observer_a_dynamic_file_and_a_file_of_windows(self):
        base = harness.free_ports(3)
        servers = "".join(f"server.{i}=127.0.0.1:{base + 499 + i}:{base + 999 + i}{role}\n"
                          for i, role in ((1, ""), (2, ""), (3, ":observer")))
        dynamic = "".join(line + f";127.0.0.1:{base + i}\n" for i, line in enumerate(servers.splitlines()))
        usual = "# an ensemble\ntickTime=500\ninitLimit=10\nsyncLimit=5\nautopurge.purgeInterval=1\nadmin.enableServer=false\n"
        for i in (1, 2, 3):
            (self.dir / f"data-{i}").mkdir()
            (self.dir / f"data-{i}" / "myid").write_text(f"{i}\n")
        client = "clientPortAddress=127.0.0.1\nclientPort="
        self.write(usual + f"dataDir=data-1\n{client}{base}\n" + servers, "1.cfg")
        (self.dir / "2.cfg").write_bytes(
            (usual + "dataDir=data-2\ndynamicConfigFile=2.cfg.dynamic\n").replace("\n", "\r\n").encode("utf-8-sig"))
        self.write(dynamic, "2.cfg.dynamic")
        self.write(usual + f"dataDir=data-3\npeerType=observer\n{client}{base + 2}\n" + servers, "3.cfg")
        for i in (1, 2, 3):
            self.start(self.dir / f"{i}.cfg")
        self.wait_for_mode(base, "leader", "follower")
        self.wait_for_mode(base + 1, "leader", "follower")
        self.wait_for_mode(base + 2, "observer")

    def test_an_ensemble_with_tls_for_clients_and_between_nodes(self):
        base = harness.free_ports(2)
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/certs", "--server-auth", "localhost")[0], 0)
        stores = "".join(f"{keys}.keyStore.location=certs/localhost.pem\n{keys}.trustStore.location=certs/ca.pem\n"
                         for keys in ("ssl", "ssl.quorum"))
        servers = "".join(f"server.{i}=localhost:{base + 499 + i}:{base + 999 + i}\n" for i in (1, 2))
        for i in (1, 2):
            (self.dir / f"data-{i}").mkdir()
            (self.dir / f"data-{i}" / "myid").write_text(f"{i}\n")
            self.start(self.write(f"dataDir=data-{i}\nsecureClientPort={base + i - 1}\nsecureClientPortAddress=127.0.0.1\n"
                                  "sslQuorum=true\nadmin.enableServer=false\n" + stores + servers, f"{i}.cfg"))
        tls = ssl.create_default_context(cafile=self.dir / "certs" / "ca.pem")
        tls.load_cert_chain(self.dir / "certs" / "localhost.pem")
        for port in base, base + 1:
            self.wait_for_mode(port, "leader", "follower", tls=tls)

    def test_one_that_asks_for_more_than_there_is_is_refused_and_what_is_ignored_is_told(self):
        file = self.write("dataDir=d\nclientPort=2181\nssl.crl=true\nautopurge.purgeInterval=1\n"
                          "secureClientPort=2281\nssl.keyStore.location=/n.pem\nssl.clientAuth=none\n", "zoo.cfg")
        self.assert_refused(harness.run("node", f"--zoo-cfg={file}"), f"{file}:3: ssl.crl=true: Troupe does not check",
                            f"{file}:4: autopurge.purgeInterval is ignored: ")
        self.assertFalse((self.dir / "d").exists())

    def translated(self, lines, *flags, cwd=None):
        """(exit code, the configuration, remarks) of a file that has these lines from line 3 on."""
        file = self.write("dataDir=data\nclientPort=2181\n" + lines, "zoo.cfg")
        return harness.run("node", f"--zoo-cfg={file}", "--print-config", *flags, cwd=cwd or self.dir)

    def test_values_are_read_as_zookeeper_reads_them(self):
        for lines, holds in (("enforce.auth.enabled=TRUE\nenforce.auth.schemes=digest", 'enforce-auth-schemes = ["digest"]'),
                             ("sslQuorum=True\nssl.quorum.keyStore.location=/n.pem\nssl.quorum.trustStore.location=/ca.pem",
                              'peer-tls-certificate = "/n.pem"'),
                             ("secureClientPort=2281\nssl.keyStore.location=/n.pem\nssl.clientAuth=NONE", "secure-client-port = 2281"),
                             ("admin.enableServer=False", "http-port = 0"),
                             ("quorum.auth.enableSasl=False", "client-port = 2181"),
                             ("admin.enableServer=false\nmetricsProvider.httpPort=7000", "http-port = 0"),
                             ("admin.serverAddress=127.0.0.1\nmetricsProvider.httpPort=7000", 'http-address = "127.0.0.1"'),
                             ("admin.enableServer=true", "http-port = 8080"),
                             ("4lw.commands.whitelist=ruok, mntr", 'four-letter-words = ["ruok", "mntr", "srvr"]'),
                             ("dataDir=data\nsuperUser=zo\\u00eb", 'sasl-super-user = "zo\u00eb"'),
                             ("server.7=localhost:2888:3888", "id = 7")):
            with self.subTest(lines):
                code, printed, remarks = self.translated(lines)
                self.assertEqual((code, remarks), (0, ""))
                self.assertIn(holds, printed.splitlines())

    def test_what_is_asked_for_in_vain_is_told(self):
        for lines, told in (("jute.maxbuffer=4M", '"4M" is not a valid value'),
                            ("sessionRequireClientSASLAuth=true", "no client can log in by SASL"),
                            ("enforce.auth.enabled=true\nenforce.auth.schemes=sasl", "no client can log in by SASL"),
                            ("requireClientAuthScheme=sasl", "ZooKeeper ignores it too"),
                            ("4lw.commands.whitelist=ruok,stats", "stats is ignored"),
                            ("localSessionsEnabled=true", "a standalone server has no local sessions")):
            with self.subTest(lines):
                code, _, remarks = self.translated(lines)
                self.assertEqual(code, 0)
                self.assertIn(told, remarks)

    def test_a_wrong_line_is_named_with_what_to_do(self):
        for lines, told in (("server.256=a:1:2\nserver.1=b:1:2", ":3: server.256=a:1:2: servers have ids from 0 to 255"),
                            ("server.0=a:1:2\nserver.254=b:1:2", "server.0 takes this id"),
                            ("sslQuorum=yes", ":3: sslQuorum=yes is neither true nor false"),
                            ("audit.enable=true # since May", "is neither true nor false: a comment needs a line of its own"),
                            ("maxClientCnxns=60 # each", "a comment needs a line of its own"),
                            ("admin.serverPort=8081\nadmin.serverAddress=", ":4: admin.serverAddress=: the value is missing"),
                            ("metricsProvider.httpPort=7000\nmetricsProvider.httpHost=", "httpHost=: the value is missing"),
                            ("initLimit=99999999999999999", "is larger than")):
            with self.subTest(lines):
                self.assert_refused(self.translated(lines), told)

    def test_comments_with_which_zookeeper_starts_are_not_refused(self):
        (self.dir / "data").mkdir()
        self.write("2\n# managed by Puppet\n", "data/myid")
        servers = "server.1=a:2888:3888\nserver.2=b:2888:3888\n"
        code, printed, remarks = self.translated(servers + ";server.3=c:2888:3888\n// server.4=d:2888:3888\n;maxClientCnxns=7\n")
        self.assertEqual((code, remarks.count("begin a comment with #")), (0, 3), remarks)
        self.assertIn("id = 2", printed.splitlines())
        self.assertEqual(printed, self.translated(servers)[1])

    def test_a_restriction_with_the_wrong_prefix_is_refused(self):
        key = "sessionRequireClientSASLAuth"
        for lines, *flags in [f"zookeeper.{key}=true"], [f"-Dzookeeper.{key}=true"], ["", f"-D{key}=true"]:
            with self.subTest(lines):
                code, _, errors = self.translated(lines, *flags)
                self.assertEqual(code, 2, errors)
                self.assertIn(f"write {key} in zoo.cfg or -Dzookeeper.{key} as a flag", errors)
                self.assertEqual(self.translated(f"{lines}\n{key}=true", *flags)[0], 0)
        self.assertEqual(self.translated(f"zookeeper.{key}=false\nzookeeper.snapCount=5")[0], 0)

    def test_data_that_zookeeper_found_from_its_working_directory_are_not_passed_over(self):
        home = self.dir / "home"
        (home / "data" / "version-2").mkdir(parents=True)
        self.assert_refused(self.translated("", cwd=home), f"troupe import --zookeeper={home}/data ")

    def test_a_relative_datadir_begins_at_the_working_directory_unless_the_data_is_beside_the_file(self):
        home = self.dir / "home"
        home.mkdir()
        self.assertIn(f'data-dir = "{home}/data/troupe"', self.translated("", cwd=home)[1])
        (self.dir / "data" / "troupe").mkdir(parents=True)
        self.assertIn(f'data-dir = "{self.dir}/data/troupe"', self.translated("", cwd=home)[1])
        (home / "data" / "troupe").mkdir(parents=True)
        self.assertIn(f'data-dir = "{self.dir}/data/troupe"', self.translated("", cwd=home)[1])

    def test_the_default_admin_port_exposes_nothing_more_and_displaces_no_other_port(self):
        (self.dir / "data").mkdir()
        self.write("1", "data/myid")
        loopback = 'http-address = "127.0.0.1"'
        for lines, flags, holds in (("", ["--set=http-port=9100"], loopback),
                                    ("", ["--set=console=true"], loopback),
                                    ("", [], loopback),
                                    ("metricsProvider.httpPort=7000", ["--set=console=true"], loopback),
                                    ("admin.enableServer=true", [], 'http-address = "0.0.0.0"'),
                                    ("admin.serverPort=8081", [], 'http-address = "0.0.0.0"'),
                                    ("admin.serverAddress=127.0.0.1", [], "console = false"),
                                    ("metricsProvider.httpPort=8080", [], "http-port = 0"),
                                    ("admin.enableServer=true\nmetricsProvider.httpPort=8080\nmetricsProvider.httpHost=127.0.0.1", [], loopback),
                                    ("metricsProvider.httpPort=7000", ["--set=http-address=127.0.0.1"], 'metrics-address = "127.0.0.1"'),
                                    ("metricsProvider.httpPort=7000", ["--set=http-port=7000"], "metrics-port = 0"),
                                    ("clientPort=8080", [], "http-port = 0"),
                                    ("", ["--set=actor-port=8080"], "http-port = 0"),
                                    ("server.1=a:8080:3888\nserver.2=b:8080:3888", [], "http-port = 0")):
            with self.subTest(lines=lines, flags=flags):
                self.assertIn(holds, self.translated(lines, *flags)[1].splitlines())

    def test_a_guard_of_a_closed_port_does_not_stop_the_start(self):
        for lines in "ssl.crl=true", "admin.enableServer=false\nadmin.needClientAuth=true":
            with self.subTest(lines):
                code, _, remarks = self.translated(lines)
                self.assertEqual(code, 0)
                self.assertIn("does not enable", remarks)

    def test_properties_that_only_java_env_has_are_named(self):
        self.write('# -Djute.maxbuffer=1\nJVMFLAGS="-Dzookeeper.snapCount=5 -Dzookeeper.enforceQuota=true"\n', "java.env")
        self.assertIn("(zookeeper.enforceQuota)", self.translated("", "-Dzookeeper.snapCount=5")[2])

    def test_the_system_properties_that_release_0_2_read_from_the_file_apply_unless_a_flag_overrides_them(self):
        lines = "jute.maxbuffer=50000000\nreadonlymode.enabled=true\nznode.container.checkIntervalMs=7000\n"
        _, printed, remarks = self.translated(lines)
        for line in 'max-request-size = "50000000B"', "read-only-mode = true", "container-check-interval = 7s":
            self.assertIn(line, printed.splitlines())
        self.assertIn("jute.maxbuffer takes effect", remarks)
        _, printed, remarks = self.translated(lines, "-Djute.maxbuffer=2097152")
        self.assertIn('max-request-size = "2MiB"', printed)
        self.assertIn("-Djute.maxbuffer overrides it", remarks)

    def test_extreme_times_that_zookeeper_accepts_do_not_stop_the_start(self):
        for interval in 1, 2147483647:
            printed = self.translated("", f"-Dznode.container.checkIntervalMs={interval}")[1]
            self.assertIn(f"container-check-interval = {interval}ms", printed.splitlines())
        code, _, remarks = self.translated("maxSessionTimeout=2147483647\ninitLimit=1000000\nsyncLimit=1000000\n")
        self.assertEqual((code, remarks.count("is lowered to one day")), (0, 3), remarks)

    def test_the_variables_of_the_jvm_are_read_in_its_order(self):
        with unittest.mock.patch.dict(os.environ, JAVA_TOOL_OPTIONS="-Dzookeeper.superUser='a b' -Dzookeeper.snapCount=5",
                                      JDK_JAVA_OPTIONS='"-Dzookeeper.enforceQuota=true"',
                                      JVMFLAGS="-Dzookeeper.snapCount=6 -Dzookeeper.maxCnxns=7", _JAVA_OPTIONS="-Dzookeeper.maxCnxns=8"):
            printed = self.translated("")[1].splitlines()
        for line in 'sasl-super-user = "a b"', "enforce-quota = true", "snapshot-distance = 6", "max-connections = 8":
            self.assertIn(line, printed)

    def test_properties_in_variables_that_are_not_read_are_named(self):
        with unittest.mock.patch.dict(os.environ, KAFKA_OPTS="-Djava.security.auth.login.config=/j", JVMFLAGS='"-Dreadonlymode.enabled=true"'):
            remarks = self.translated("")[2]
        self.assertIn("KAFKA_OPTS has system properties that are ignored (java.security.auth.login.config)", remarks)
        self.assertIn("JVMFLAGS has system properties that are ignored (readonlymode.enabled)", remarks)

    def test_set_takes_strings_and_lists_without_quotes(self):
        printed = self.translated("", "--set=sasl-users=/a/file#1", "--set=ensemble=12", "--set=four-letter-words=ruok,srvr",
                                  "--set=memory=1GiB", "--set=tick=1s")[1]
        for line in 'sasl-users = "/a/file#1"', 'ensemble = "12"', 'four-letter-words = ["ruok", "srvr"]', 'memory = "1GiB"', "tick = 1s":
            self.assertIn(line, printed.splitlines())
        self.assert_refused(self.translated("", "--set=tick=soon"), "'tick' must be a duration")

    def test_the_backup_commands_take_it_too(self):
        harness.new_repository(self.dir / "backups")
        self.write("dataDir=data\nclientPort=2181\n", "zoo.cfg")
        command = "backup", "list", "--zoo-cfg=zoo.cfg"
        self.assert_refused(harness.run(*command, cwd=self.dir), "zoo.cfg: has no key `backup`")
        self.assertEqual(harness.run(*command, '--set=backup={to = "backups"}', cwd=self.dir)[0], 0)

    def test_the_manual_has_the_table_of_keys(self):
        page = (harness.SOURCE / "docs/zoo-cfg.md").read_text()
        copy = self.write(page, "page.md")
        self.assertEqual(harness.run(f"--update-reference={copy}")[0], 0)
        self.assertEqual(copy.read_text(), page, "run `troupe --update-reference=docs/zoo-cfg.md`")

    def test_it_is_printed_as_a_configuration_of_troupe_that_says_the_same(self):
        zoo_cfg = self.write("dataDir=d\nclientPort=2182\ntickTime=700\n", "zoo.cfg")
        code, printed, _ = harness.run("node", f"--zoo-cfg={zoo_cfg}", "--print-config")
        self.assertEqual(code, 0)
        self.assertIn("client-port = 2182\n", printed)
        self.assertEqual(harness.run("node", f"--config-file={self.write(printed)}", "--print-config"), (0, printed, ""))


class Behaviour(ZooCfgTest):
    def test_a_standalone_server_ignores_local_sessions(self):
        self.standalone("localSessionsEnabled=true")
        self.assertEqual(self.shell("create", "-e", "/e")[0], 0)

    def test_reconfig_needs_reconfigenabled_and_knows_server_0(self):
        lines = self.server_lines(0, 1, 2) + "skipACL=yes\n"
        for server, port in self.ports.items():
            self.start_node(server, port, lines + ("reconfigEnabled=true" if server == 1 else ""))
        harness.wait_until(lambda: all(harness.mode_of(("127.0.0.1", port)) for port in self.ports.values()), "all serve")
        self.assertIn("Reconfig is disabled", self.shell("reconfig", "-remove", "2")[1])
        self.assertIn("set reconfigEnabled=true", harness.run("member", "remove", "2", "--zoo-cfg=0.cfg", cwd=self.dir)[2])
        self.port = self.ports[1]
        harness.wait_until(lambda: self.shell("reconfig", "-remove", "0")[0] == 0, "the ensemble removes server 0")
        self.assertEqual(re.findall(r"server\.(\d+)", self.shell("config")[1]), ["1", "2"])

    def test_a_znode_of_50_mb_reaches_a_follower_and_survives_a_restart(self):
        lines = self.server_lines(1, 2) + "syncLimit=20\n"
        flags = "-Djute.maxbuffer=50000000", "--new", "--set=peer-timeout=60s", "--set=snapshot-distance-bytes=1MiB"
        data = b"0123456789" * 4_999_000
        nodes = self.ensemble(lines, *flags)
        client = self.client()
        client.create("/large", data)
        harness.close_client(client)
        for node in nodes.values():
            node.terminate()
            node.wait()
        self.ensemble(lines, *flags)
        for self.port in self.ports.values():
            self.assertEqual(self.shell("get", "/large") == (0, data.decode() + "\n"), True)

    def tls_context(self):
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/certs", "--server-auth", "localhost")[0], 0)
        context = ssl.create_default_context(cafile=self.dir / "certs/ca.pem")
        context.load_cert_chain(self.dir / "certs/localhost.pem")
        return context

    UNIFIED = "client.portUnification=true\nssl.keyStore.location=certs/localhost.pem\nssl.trustStore.location=certs/ca.pem\n"

    def test_a_unified_port_serves_clients_with_and_without_tls(self):
        self.tls_context()
        self.standalone(self.UNIFIED)
        with socket.create_connection(("127.0.0.1", self.port)):  # a client that sends nothing delays nobody
            self.assertNotIn("x509", self.shell("whoami")[1])
            self.assertIn("x509: CN=localhost", self.shell("--tls-ca=certs/ca.pem", "--tls-certificate=certs/localhost.pem",
                                                           "whoami", host="localhost")[1])

    def test_only_the_listed_tls_versions_and_cipher_suites_are_negotiated(self):
        context = self.tls_context()

        def negotiated():
            with context.wrap_socket(socket.create_connection(("127.0.0.1", self.port)), server_hostname="localhost") as secured:
                return secured.cipher()[:2]

        self.standalone(self.UNIFIED + "ssl.ciphersuites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_EMPTY_RENEGOTIATION_INFO_SCSV")
        self.assertEqual(negotiated(), ("ECDHE-ECDSA-AES128-GCM-SHA256", "TLSv1.2"))
        self.standalone(self.UNIFIED + "ssl.enabledProtocols=TLSv1.3")
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        self.assertRaises(ssl.SSLError, negotiated)

    def test_a_node_can_restart_at_each_step_of_a_rotation_of_the_peers_ca(self):
        def install(name, *parts):
            self.write("".join((self.dir / part).read_text() for part in parts), "next").replace(self.dir / name)

        for folder in "old", "new":
            self.assertEqual(harness.run("certs", f"--dir={self.dir / folder}", "--server-auth", "127.0.0.1")[0], 0)
        install("ca.pem", "old/ca.pem")
        install("node.pem", "old/127.0.0.1.pem")
        lines = self.server_lines(1, 2) + "sslQuorum=true\nssl.quorum.keyStore.location=node.pem\nssl.quorum.trustStore.location=ca.pem\n"
        nodes = self.ensemble(lines, "--new")
        steps = ("ca.pem", "old/ca.pem", "new/ca.pem"), ("node.pem", "new/127.0.0.1.pem"), ("ca.pem", "new/ca.pem")
        for count, step in enumerate(steps, 1):
            install(*step)
            harness.ServerLog(nodes[1].log).wait_for("new certificates are in use", times=count)
            nodes[2].kill()
            nodes[2].wait()
            nodes[2] = self.start_node(2, self.ports[2], lines)
            self.wait_until_serving(nodes[2], self.ports[2])

    def test_peers_without_hostname_verification_accept_a_certificate_for_another_name(self):
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/certs", "--server-auth", "elsewhere")[0], 0)
        self.ensemble(self.server_lines(1, 2) + "sslQuorum=true\nssl.quorum.hostnameVerification=false\n"
                      "ssl.quorum.keyStore.location=certs/elsewhere.pem\nssl.quorum.trustStore.location=certs/ca.pem\n")

    def test_an_unused_container_is_deleted_only_after_its_interval(self):
        for interval_ms, is_kept in (0, True), (3_600_000, True), (1, False):
            self.standalone("", f"-Dznode.container.maxNeverUsedIntervalMs={interval_ms}", "-Dznode.container.checkIntervalMs=100")
            self.assertEqual(self.shell("create -c /unused; create -c /used; create /used/a; delete /used/a")[0], 0)
            client = self.client()
            harness.wait_until(lambda: not client.exists("/used") and bool(client.exists("/unused")) == is_kept, "the leader has swept")

    def test_an_emptied_container_outlasts_a_check_unless_the_interval_is_set(self):
        for lines, is_kept in ("", True), ("znode.container.checkIntervalMs=1000", False):
            self.standalone(lines)
            self.assertEqual(self.shell("create -c /used; create /used/a; delete /used/a; create -t 1 /brief")[0], 0)
            client = self.client()
            harness.wait_until(lambda: not client.exists("/brief"), "the leader has swept")
            self.assertEqual(bool(client.exists("/used")), is_kept)

    def test_a_reload_keeps_the_users_if_the_jaas_file_is_empty(self):
        users = self.write('Server { x.DigestLoginModule required user_ann="pass"; };', "users.jaas")
        node = self.standalone("", f"-Djava.security.auth.login.config={users}")
        users.write_text("")
        node.send_signal(signal.SIGHUP)
        harness.wait_until(lambda: re.search("reload (failed|complete)", node.log.read_text()), "the end of the reload")
        self.assertIn("users.jaas has no section Server any more", node.log.read_text())
        self.assertEqual(self.shell("--sasl=ann:pass", "ls", "/")[0], 0)

    def test_an_observer_may_be_added_at_the_wildcard_address(self):
        self.ensemble(self.server_lines(1, 2) + "reconfigEnabled=true\n"
                      "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=")
        port = harness.free_ports(3)
        address = f"0.0.0.0:{port}:{port + 1}:observer;0.0.0.0:{port + 2}"
        anybody = self.client()
        for server in 100, 999:
            self.assertRaises(NoAuthError, anybody.reconfig, f"server.{server}={address}", None, None)
        superuser = self.client(auth_data=[("digest", "super:test")])
        self.assertRaises(BadArgumentsError, superuser.reconfig, f"server.999={address}", None, None)
        self.assertIn(f"server.100={address}", superuser.reconfig(f"server.100={address}", None, None)[0].decode())
        self.assertNotIn(b"server.100", superuser.reconfig(None, "100", None)[0])

    def test_a_node_starts_without_an_optional_admin_port_that_is_taken(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            metrics = harness.free_ports(1)
            node = self.standalone(f"admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort={taken.getsockname()[1]}\n"
                                   f"metricsProvider.httpPort={metrics}\nmetricsProvider.httpHost=127.0.0.1",
                                   "--set=http-port-required=false")
        harness.ServerLog(node.log).wait_for("running without the admin port")
        with urllib.request.urlopen(f"http://127.0.0.1:{metrics}/metrics") as page:
            self.assertEqual(page.status, 200)


unittest.main()
