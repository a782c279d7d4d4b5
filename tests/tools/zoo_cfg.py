"""Nodes that are started with ZooKeeper's configuration files, as people have them."""
import pathlib
import re
import socket
import subprocess
import time
import unittest

import support

DEBIANS = pathlib.Path("/etc/zookeeper/conf_example/zoo.cfg")


def mode(port):
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=5) as s:
            s.sendall(b"srvr")
            found = re.search(r"Mode: (\w+)", s.makefile().read())
            return found and found[1]
    except OSError:
        return None


class ZooCfg(support.TestCase):
    def start(self, file):
        node = subprocess.Popen([support.TROUPE, "node", f"--zoo-cfg={file}"], stderr=subprocess.PIPE, text=True)
        self.addCleanup(node.stderr.close)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)
        return node

    def wait_for_mode(self, port, *wanted):
        deadline = time.monotonic() + 120
        while mode(port) not in wanted:
            self.assertLess(time.monotonic(), deadline, f"{port}: {mode(port)}")
            time.sleep(0.02)

    @unittest.skipUnless(DEBIANS.exists(), "Debian's package zookeeper is not installed")
    def test_debians_own_starts_a_node(self):
        port = support.free_base_port(1)
        text = DEBIANS.read_text().replace("dataDir=/tmp/zookeeper", f"dataDir={self.dir}/data")
        text = text.replace("clientPort=2181", f"clientPort={port}\nclientPortAddress=127.0.0.1")
        self.start(self.write(text, "zoo.cfg"))
        self.wait_for_mode(port, "standalone")
        self.assertTrue((self.dir / "data" / "troupe" / "identity").exists())

    def test_an_ensemble_with_an_observer_a_dynamic_file_and_a_file_of_windows(self):
        base = support.free_base_port(3)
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

    def test_one_that_asks_for_more_than_there_is_is_refused_and_what_is_ignored_is_told(self):
        file = self.write("dataDir=d\nclientPort=2181\nquorum.auth.enableSasl=true\nautopurge.purgeInterval=1\n", "zoo.cfg")
        self.assert_refused(support.run("node", f"--zoo-cfg={file}"), f"{file}:3: quorum.auth.enableSasl=true: nodes show each other a secret instead",
                            f"{file}:4: autopurge.purgeInterval is ignored: ")
        self.assertFalse((self.dir / "d").exists())

    def test_it_is_printed_as_a_configuration_of_troupe_that_says_the_same(self):
        zoo_cfg = self.write("dataDir=d\nclientPort=2182\ntickTime=700\n", "zoo.cfg")
        code, printed, _ = support.run("node", f"--zoo-cfg={zoo_cfg}", "--print-config")
        self.assertEqual(code, 0)
        self.assertIn("client-port = 2182\n", printed)
        self.assertEqual(support.run("node", f"--config-file={self.write(printed)}", "--print-config"), (0, printed, ""))


unittest.main()
