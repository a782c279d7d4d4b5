"""Nodes that are started with ZooKeeper's configuration files, as people have them."""
import pathlib
import re
import socket
import ssl
import subprocess
import time
import unittest

import harness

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
        node = subprocess.Popen([harness.EXECUTABLE, "node", f"--zoo-cfg={file}"], stderr=subprocess.PIPE, text=True)
        self.addCleanup(node.stderr.close)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)
        return node

    def wait_for_mode(self, port, *wanted, tls=None):
        deadline = time.monotonic() + 120
        while mode(port, tls) not in wanted:
            self.assertLess(time.monotonic(), deadline, f"{port}: {mode(port, tls)}")
            time.sleep(0.02)

    @unittest.skipUnless(DEBIANS.exists(), "Debian's package zookeeper is not installed")
    def test_debians_own_starts_a_node(self):
        port = harness.free_ports(1)
        text = DEBIANS.read_text().replace("dataDir=/tmp/zookeeper", f"dataDir={self.dir}/data")
        text = text.replace("clientPort=2181", f"clientPort={port}\nclientPortAddress=127.0.0.1")
        self.start(self.write(text, "zoo.cfg"))
        self.wait_for_mode(port, "standalone")
        self.assertTrue((self.dir / "data" / "troupe" / "identity").exists())

    def test_an_ensemble_with_an_observer_a_dynamic_file_and_a_file_of_windows(self):
        base = harness.free_ports(3)
        servers = "".join(f"server.{i}=127.0.0.1:{base + 499 + i}:{base + 999 + i}{role}\n"
                          for i, role in ((1, ""), (2, ""), (3, ":observer")))
        dynamic = "".join(line + f";127.0.0.1:{base + i}\n" for i, line in enumerate(servers.splitlines()))
        usual = "# an ensemble\ntickTime=500\ninitLimit=10\nsyncLimit=5\nautopurge.purgeInterval=1\n"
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
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/certs", "localhost")[0], 0)
        stores = "".join(f"{keys}.keyStore.location=certs/localhost.pem\n{keys}.trustStore.location=certs/ca.pem\n"
                         for keys in ("ssl", "ssl.quorum"))
        servers = "".join(f"server.{i}=localhost:{base + 499 + i}:{base + 999 + i}\n" for i in (1, 2))
        for i in (1, 2):
            (self.dir / f"data-{i}").mkdir()
            (self.dir / f"data-{i}" / "myid").write_text(f"{i}\n")
            self.start(self.write(f"dataDir=data-{i}\nsecureClientPort={base + i - 1}\nsecureClientPortAddress=127.0.0.1\n"
                                  "sslQuorum=true\n" + stores + servers, f"{i}.cfg"))
        tls = ssl.create_default_context(cafile=self.dir / "certs" / "ca.pem")
        tls.load_cert_chain(self.dir / "certs" / "localhost.pem")
        for port in base, base + 1:
            self.wait_for_mode(port, "leader", "follower", tls=tls)

    def test_one_that_asks_for_more_than_there_is_is_refused_and_what_is_ignored_is_told(self):
        file = self.write("dataDir=d\nclientPort=2181\nquorum.auth.enableSasl=true\nautopurge.purgeInterval=1\n", "zoo.cfg")
        self.assert_refused(harness.run("node", f"--zoo-cfg={file}"), f"{file}:3: quorum.auth.enableSasl=true: nodes show each other a secret instead",
                            f"{file}:4: autopurge.purgeInterval is ignored: ")
        self.assertFalse((self.dir / "d").exists())

    def translated(self, lines, cwd=None):
        """(exit code, the configuration, remarks) of a file that has these lines from line 3 on."""
        file = self.write("dataDir=data\nclientPort=2181\n" + lines, "zoo.cfg")
        return harness.run("node", f"--zoo-cfg={file}", "--print-config", cwd=cwd)

    def test_values_are_read_as_zookeeper_reads_them(self):
        for lines, holds in (("enforce.auth.enabled=TRUE\nenforce.auth.schemes=digest", 'enforce-auth-schemes = ["digest"]'),
                             ("sslQuorum=True\nssl.quorum.keyStore.location=/n.pem\nssl.quorum.trustStore.location=/ca.pem",
                              'link-certificate = "/n.pem"'),
                             ("secureClientPort=2281\nssl.keyStore.location=/n.pem\nssl.clientAuth=NONE", "secure-client-port = 2281"),
                             ("admin.enableServer=False\nadmin.serverPort=8080", "http-port = 0"),
                             ("quorum.auth.enableSasl=False", "client-port = 2181"),
                             ("jute.maxbuffer=0x200000", 'max-request-size = "2MiB"'),
                             ("znode.container.checkIntervalMs=5000", "container-check-interval = 5s"),
                             ("server.7=localhost:2888:3888", "id = 7")):
            with self.subTest(lines):
                code, printed, remarks = self.translated(lines)
                self.assertEqual((code, remarks), (0, ""))
                self.assertIn(holds, printed.splitlines())

    def test_what_is_asked_for_in_vain_is_told(self):
        for lines, told in (("sslQuorum=yes", ":3: sslQuorum=yes is neither true nor false"),
                            ("audit.enable=true # since May", "is neither true nor false"),
                            ("admin.enableServer=true", "add admin.serverPort=8080")):
            with self.subTest(lines):
                self.assertIn(told, self.translated(lines)[2])

    def test_a_wrong_line_is_named_with_what_to_do(self):
        for lines, told in (("server.0=a:1:2\nserver.1=b:1:2", ":3: server.0=a:1:2: servers have numbers from 1 to 255"),
                            ("maxClientCnxns=60 # each", "a comment needs a line of its own"),
                            ("initLimit=99999999999999999", "is larger than")):
            with self.subTest(lines):
                self.assert_refused(self.translated(lines), told)

    def test_data_that_zookeeper_found_from_its_working_directory_are_not_passed_over(self):
        home = self.dir / "home"
        (home / "data" / "version-2").mkdir(parents=True)
        self.assert_refused(self.translated("", cwd=home), f"write dataDir={home}/data")

    def test_it_is_printed_as_a_configuration_of_troupe_that_says_the_same(self):
        zoo_cfg = self.write("dataDir=d\nclientPort=2182\ntickTime=700\n", "zoo.cfg")
        code, printed, _ = harness.run("node", f"--zoo-cfg={zoo_cfg}", "--print-config")
        self.assertEqual(code, 0)
        self.assertIn("client-port = 2182\n", printed)
        self.assertEqual(harness.run("node", f"--config-file={self.write(printed)}", "--print-config"), (0, printed, ""))


unittest.main()
