"""Corners of the protocol in which ZooKeeper's answer is not the obvious one.

With TROUPE_CONNECT the class Answers runs against a ZooKeeper that has the SASL authProvider.
"""

import os
import pathlib
import struct
import subprocess

import harness
import raw_client as raw
from changing import HASH, PASSWORD
from raw_client import string

NULL = struct.pack(">i", -1)
ANY_VERSION = struct.pack(">i", -1)
MARSHALLING_ERROR, BAD_ARGUMENTS, INVALID_ACL, AUTH_FAILED = -5, -8, -114, -115
RECONFIG, GET_ALL_CHILDREN_NUMBER = 16, 104


class Answers(harness.EnsembleTest):
    size = 1

    def connect(self, **fields):
        client = self.enterContext(raw.RawClient(self.ensemble.address(1)))
        self.assertGreater(client.connect(**fields)[0], 0)
        return client

    def test_bytes_after_a_connect_request_are_ignored(self):
        self.assertEqual(self.connect(read_only=b"\0 and more").request(raw.EXISTS, raw.path_and_watch("/"))[0], 0)

    def test_a_null_path_is_not_the_root(self):
        client = self.connect()
        for op, rest, error in ((raw.EXISTS, b"\0", MARSHALLING_ERROR), (raw.GET_DATA, b"\0", MARSHALLING_ERROR),
                                (raw.GET_CHILDREN, b"\0", MARSHALLING_ERROR), (raw.GET_CHILDREN2, b"\0", MARSHALLING_ERROR),
                                (raw.GET_ACL, b"", MARSHALLING_ERROR), (GET_ALL_CHILDREN_NUMBER, b"", MARSHALLING_ERROR),
                                (raw.CREATE, raw.create_body("")[4:], MARSHALLING_ERROR), (raw.DELETE, ANY_VERSION, MARSHALLING_ERROR),
                                (raw.SET_DATA, string("") + ANY_VERSION, BAD_ARGUMENTS),
                                (raw.SET_ACL, raw.OPEN_ACL + ANY_VERSION, BAD_ARGUMENTS)):
            with self.subTest(op=op):
                self.assertEqual(client.request(op, NULL + rest)[0], error)
        self.assertEqual(client.request(raw.SYNC, NULL), (0, NULL))
        self.assertEqual(client.request(raw.EXISTS, raw.path_and_watch(""))[0], 0)

    def test_null_credentials_are_not_empty_ones(self):
        for credentials, error in ((string(""), 0), (NULL, AUTH_FAILED)):
            self.assertEqual(self.connect().request(raw.AUTH, bytes(4) + string("digest") + credentials, raw.AUTH_XID)[0], error)

    def test_a_sasl_name_with_a_realm_must_be_a_kerberos_principal(self):
        client = self.connect()
        for name, error in (("user", 0), ("a/b/c", 0), ("user@R", 0), ("service/host@R", 0),
                            ("user@R1@R2", INVALID_ACL), ("a/b/c@R", INVALID_ACL), ("user@R/x", INVALID_ACL)):
            acl = struct.pack(">ii", 1, 31) + string("sasl") + string(name)
            with self.subTest(name=name):
                self.assertEqual(client.request(raw.CREATE, raw.create_body("/sasl-", flags=3, acl=acl))[0], error)


@harness.needs_processes
class WithoutQuorum(harness.EnsembleTest):
    size = 2
    processes = True
    settings = {"read-only-mode": "true"}

    def test_a_global_session_is_not_renewed(self):
        e = self.ensemble
        with raw.RawClient(e.address(1)) as first:
            _, session, password = first.connect(timeout_ms=40000)
        e.kill(2)
        harness.wait_until(lambda: harness.four_letter_word(e.address(1), "isro") == "ro", "readers are served")
        with raw.RawClient(e.address(1)) as again, self.assertRaises(raw.Closed):
            again.connect(session=session, password=password, read_only=b"\1")


@harness.needs_processes
class FromZooCfg(harness.CommandTest):
    def test_the_config_znode_shows_the_server_lines_before_and_after_a_reconfig(self):
        base = harness.free_ports(6)
        line = "server.1=127.0.0.1:%d:%d:participant;127.0.0.1:%d" % (base + 1, base + 2, base)
        observer = "server.2=127.0.0.1:%d:%d:observer;127.0.0.1:%d" % (base + 4, base + 5, base + 3)
        data = self.dir / "data"
        data.mkdir()
        pathlib.Path(data, "myid").write_text("1\n")
        file = self.write("dataDir=%s\ntickTime=2000\ninitLimit=5\nsyncLimit=2\nstandaloneEnabled=false\nreconfigEnabled=true\n"
                          "DigestAuthenticationProvider.superDigest=%s\n%s\n" % (data, HASH, line), "zoo.cfg")
        self.addCleanup(os.close, harness.start_guard(str(self.dir)))
        node = subprocess.Popen([harness.EXECUTABLE, "node", "--zoo-cfg=%s" % file], stdin=subprocess.DEVNULL)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)
        harness.wait_until(lambda: harness.mode_of(("127.0.0.1", base)), "the node serves")

        client = self.enterContext(raw.RawClient(("127.0.0.1", base)))
        client.connect()

        def reconfig(joining, version=-1):
            return client.request(RECONFIG, string(joining) + NULL + NULL + struct.pack(">q", version))[0]

        def config():
            return client.request(raw.GET_DATA, raw.path_and_watch("/zookeeper/config"))[1][4:-68].decode().splitlines()

        with self.subTest("before"):
            self.assertEqual(config(), [line, "version=100000000"])
        with self.subTest("bad arguments without permission"):
            self.assertEqual(reconfig("nonsense"), BAD_ARGUMENTS)
        client.request(raw.AUTH, bytes(4) + string("digest") + string(PASSWORD), raw.AUTH_XID)
        self.assertEqual(reconfig(observer, int(config()[-1].split("=")[1], 16)), 0)
        self.assertEqual(config()[:-1], [line, observer])


if __name__ == "__main__":
    harness.main()
