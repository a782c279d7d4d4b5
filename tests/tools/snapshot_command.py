"""The admin command `snapshot`: who gets it, how a stream fails, and that ZooKeeper and `troupe import` start from the file."""

import gzip
import http.client
import itertools
import json
import os
import pathlib
import re
import shlex
import signal
import ssl
import subprocess
import threading
import unittest

import harness
import secure_port
import zoo_servers
from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl
from zoo_servers import SUPER_DIGEST, SUPERUSER

SNAPSHOT = "/commands/snapshot?streaming=true"
AS_SUPERUSER = "digest " + SUPERUSER
SECRET_ACL = [make_digest_acl("ann", "pass", all=True)]


class Imported(harness.Ensemble):
    def __init__(self, file):
        self.file = file
        super().__init__(1)

    def _up(self, settings):
        self.printed = self.tool("import", f"--zookeeper={self.file}", "--into=" + self.path(1, "data"))
        return super()._up(settings)


class SnapshotCommand(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.ca = secure_port.Authority(self.dir)
        self.tls = ssl.create_default_context(cafile=self.ca.file)

    def start(self, size=1, settings=()):
        self.ensemble = harness.Ensemble(size, {"super-digest": f'"{SUPER_DIGEST}"', "http-snapshot-interval": "0ms", "http-tls": "true",
                                                "http-certificate": f'"{self.ca.sign("node")}"', **dict(settings)})
        self.addCleanup(self.ensemble.close)
        self.ensemble.wait_for_all()
        return self.connect(self.ensemble.host(1), SUPERUSER)

    def connect(self, host, login):
        client = KazooClient(host, timeout=30, auth_data=[("digest", login)])
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        return client

    def port(self, node=1):
        return int(self.ensemble.setting(node, "http-port"))

    def begin(self, login=AS_SUPERUSER, path=SNAPSHOT, node=1, method="GET", headers=()):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port(node), timeout=harness.PATIENCE_S, context=self.tls)
        self.addCleanup(connection.close)
        connection.request(method, path, headers={**({"Authorization": login} if login else {}), **dict(headers)})
        return self.enterContext(connection.getresponse())

    def status(self, *arguments, **options):
        with self.begin(*arguments, **options) as response:
            self.body = response.read()
            return response.status

    def fill_beyond_socket_buffers(self, client):
        for number in range(24):
            client.create(f"/large-{number}", bytes(1_000_000))

    def snapshot_processes(self):
        return harness.processes_of(self.ensemble.directory, "snapshot")

    def command_of_manual(self, file, node):
        [line] = re.findall(r"(?m)^curl .*Authorization: digest.*", (harness.SOURCE / "docs/backup.md").read_text())
        line = line.replace("super:PASSWORD", SUPERUSER).replace("http://zk1:8080", f"https://127.0.0.1:{self.port(node)}")
        return [file if word == "FILE" else word for word in shlex.split(line)]

    def stream_under_writes(self):
        """Each transaction creates /items/N and sets /count to N. Returns the file, its zxid, and the last N before the request."""
        client = self.start(3, {"snapshot-distance": "100"})
        client.create("/secret", b"hidden", acl=SECRET_ACL)
        client.create("/alive", ephemeral=True)
        client.create("/items")
        client.create("/count", b"0")
        acknowledged, ends = [0], threading.Event()

        def write():
            for number in itertools.takewhile(lambda _: not ends.is_set(), itertools.count(1)):
                transaction = client.transaction()
                transaction.create(f"/items/{number}", b"x" * 1000)
                transaction.set_data("/count", b"%d" % number)
                transaction.commit()
                acknowledged[0] = number

        writer = threading.Thread(target=write)
        writer.start()
        try:
            harness.wait_until(lambda: acknowledged[0] > 250, "there are checkpoints")
            before = acknowledged[0]
            file, headers = self.dir / "nightly backup", self.dir / "headers"
            command = self.command_of_manual(file, self.ensemble.followers()[0])
            subprocess.run([*command, "--no-progress-meter", "--noproxy", "*", "--cacert", self.ca.file, "-D", headers],
                           check=True, timeout=harness.PATIENCE_S)
        finally:
            ends.set()
            writer.join()
        headers = dict(line.split(": ", 1) for line in headers.read_text().splitlines() if ": " in line)
        self.assertEqual((headers["Content-Type"], int(headers["snapshot_size"])), ("application/octet-stream", file.stat().st_size))
        self.assertRegex(headers["last_zxid"], "^0x[0-9a-f]+$")
        return file, int(headers["last_zxid"], 16), before

    def assert_serves_snapshot(self, host, zxid, at_least):
        client = self.connect(host, "ann:pass")
        count, stat = client.get("/count")
        self.assertGreaterEqual(int(count), at_least)
        self.assertLessEqual(stat.mzxid, zxid)
        self.assertEqual(sorted(map(int, client.get_children("/items"))), list(range(1, int(count) + 1)))
        self.assertEqual((client.get("/secret")[0], client.get_acls("/secret")[0]), (b"hidden", SECRET_ACL))
        self.assertGreater(client.exists(client.create("/later")).czxid, zxid)

    def assert_not_imported(self, file, reason):
        code, _, err = harness.run("import", f"--zookeeper={file}", "--dry-run")
        self.assertEqual(code, 1, err)
        self.assertIn(reason, err)

    @unittest.skipUnless(zoo_servers.installed, zoo_servers.NEEDS)
    def test_zookeeper_starts_from_a_snapshot_that_was_streamed_under_writes(self):
        file, zxid, at_least = self.stream_under_writes()
        server = zoo_servers.ZooKeeper(size=1)
        self.addCleanup(server.close)
        (server.data(1) / "version-2").mkdir(exist_ok=True)
        file.rename(server.data(1) / f"version-2/snapshot.{zxid:x}")
        server.up()
        self.assert_serves_snapshot(server.host(1), zxid, at_least)

    def test_the_way_to_zookeeper_through_import_and_export_keeps_ttl_znodes(self):
        self.start()
        lines = self.write('{"path":"/ttl","data":"","ttl":3600000}\n', "lines")
        self.assertEqual(harness.run("import", f"--server={self.ensemble.host(1)}", lines)[0], 0)
        self.assertEqual(self.status(), 200)
        file = self.dir / "snapshot"
        file.write_bytes(self.body)
        self.assertEqual(harness.run("import", f"--zookeeper={file}", f"--into={self.dir}/imported")[0], 0)
        export = ("export", f"--data={self.dir}/imported", f"--zookeeper={self.dir}/exported")
        self.assertIn("extendedTypesEnabled=true", harness.run(*export)[2])
        self.assertEqual(harness.run(*export, "--extended-types-enabled")[0], 0)

    def test_import_takes_a_snapshot_that_was_streamed_under_writes_under_any_name(self):
        file, zxid, at_least = self.stream_under_writes()
        imported = Imported(file)
        self.addCleanup(imported.close)
        self.assertIn(f"as of {zxid:#x}\n", imported.printed)
        imported.wait_for_all()
        self.assert_serves_snapshot(imported.host(1), zxid, at_least)

        folder = self.dir / "version-2"
        folder.mkdir()
        for name, content in ("snapshot.20270105", file.read_bytes()), ("snapshot.20270105120000", gzip.compress(file.read_bytes())):
            for place in self.dir, folder:
                (place / name).write_bytes(content)
            self.assert_not_imported(folder / name, "--without-log")
            for arguments in [f"--zookeeper={self.dir / name}"], [f"--zookeeper={folder}", "--without-log"]:
                code, out, err = harness.run("import", *arguments, "--dry-run")
                self.assertEqual((code, err), (0, ""))
                self.assertIn(f"as of {zxid:#x}\n", out)
            (folder / name).unlink()
        for content, reason in (file.read_bytes()[:-3], "truncated"), (b'{"error": "refused"}', "not a ZooKeeper snapshot"):
            file.write_bytes(content)
            self.assert_not_imported(file, reason)

    def save_snapshot(self):
        self.assertEqual(self.status(), 200)
        file = self.dir / "snapshot.5"
        file.write_bytes(self.body)
        return file

    def test_an_import_ends_the_sessions_and_gives_no_zxid_a_second_time(self):
        client = self.start()
        client.create("/lock", ephemeral=True)
        session, file = client.client_id, self.save_snapshot()
        for _ in range(2):
            self.ensemble.down()
            self.ensemble.up()
        client = self.connect(self.ensemble.host(1), SUPERUSER)
        seen = client.exists(client.create("/lost")).czxid
        imported = Imported(file)
        self.addCleanup(imported.close)
        client = KazooClient(imported.host(1), client_id=session)
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        self.assertNotEqual(client.client_id[0], session[0])
        self.assertEqual(client.get_children("/"), ["zookeeper"])
        self.assertGreater(client.exists(client.create("/new")).czxid, seen)

    def test_import_names_the_right_options_for_a_snapshot(self):
        self.start()
        file = self.save_snapshot()
        self.assert_refused(harness.run("import", f"--server={self.ensemble.host(1)}", str(file)), "--zookeeper=FILE --into=DATA-DIR")
        (self.dir / "log.1").write_text("the backup job has run\n")
        self.assertEqual(harness.run("import", f"--zookeeper={file}", "--dry-run")[0], 0)
        (self.dir / "log.6").write_bytes(b"ZKLG" + bytes(12))
        self.assert_not_imported(file, f"name {self.dir.resolve()} instead")
        self.assertEqual(harness.run("import", f"--zookeeper={file}", "--without-log", "--dry-run")[0], 0)

    def test_only_a_superuser_gets_a_snapshot_whatever_the_acl_of_the_root(self):
        client = self.start(settings={"tls-ca": f'"{self.ca.file}"'})
        client.set_acls("/", [make_acl("world", "anyone", all=True), make_acl("ip", "0.0.0.0/0", all=True),
                              make_acl("x509", "CN=job", all=True), *SECRET_ACL])
        for login, wanted in ((None, 401), ("x509", 401), ("ip", 401), ("digest super:wrong", 403), ("digest ann:pass", 403),
                              (AS_SUPERUSER, 200)):
            with self.subTest(login):
                self.assertEqual(self.status(login), wanted, self.body[:300])
                self.assertEqual(self.body.startswith(b"ZKSN"), wanted == 200)
        self.assertEqual(self.status(headers={"Host": "service.example"}), 200)
        self.tls.load_cert_chain(self.ca.sign("job"))
        self.assertEqual(self.status("x509"), 403, self.body[:300])

    def test_the_certificate_of_the_superuser_gets_a_snapshot(self):
        self.start(settings={"tls-ca": f'"{self.ca.file}"', "x509-super-user": '"CN=job"'})
        self.tls.load_cert_chain(self.ca.sign("job"))
        self.assertEqual(self.status("x509"), 200, self.body[:300])

    def test_each_refusal_has_an_error_status_and_names_the_alternative(self):
        self.start(settings={"http-snapshot-interval": '"1h"'})
        upload = {"method": "POST", "headers": {"Content-Length": "100000000", "Expect": "100-continue"}}
        for path, options, status, text in (("/commands/restore", upload, 501, "troupe import"), ("/commands/rest", {}, 501, "troupe restore"),
                                            ("/commands/nonsense", {}, 404, "GET /commands lists"),
                                            ("/commands/snapshot?streaming=false", {}, 501, "troupe backup now")):
            self.assertEqual(self.status(path=path, **options), status)
            self.assertIn(text, json.loads(self.body)["error"])
        self.assertEqual([self.status(path="/commands/snap"), self.status()], [200, 429])
        self.assertIn(b"http-snapshot-interval", self.body)

    def test_zookeepers_key_turns_the_command_off(self):
        zoo_cfg = self.write("dataDir=data\nclientPort=2181\nadmin.snapshot.enabled=false\n", "zoo.cfg")
        self.assertIn("http-snapshot = false", harness.run("node", f"--zoo-cfg={zoo_cfg}", "--print-config")[1].splitlines())
        self.start(settings={"http-snapshot": "false"})
        self.assertEqual(self.status(), 503)

    def test_a_node_without_a_quorum_refuses(self):
        self.start(2)
        self.ensemble.kill(2)
        harness.wait_until(lambda: self.status(path="/readyz") == 503, "the node has no leader")
        self.assertEqual(self.status(), 503)

    def test_a_second_tree_that_exceeds_the_memory_limit_is_refused(self):
        client = self.start()
        client.create("/a")
        code, out, _ = harness.run("backup", "snapshot", f"--data={self.ensemble.data(1)}", f"--applied={client.last_zxid}", "--memory=1")
        self.assertEqual(code, 1)
        self.assertIn("Raise `memory`", out)

    def test_a_stream_ends_when_the_node_needs_its_memory(self):
        client = self.start(settings={"memory": '"256MiB"'})
        for number in range(60):
            client.create(f"/before-{number}", bytes(1_000_000))
        stalled = self.begin()
        self.assertEqual(stalled.status, 200)
        for number in range(110):
            client.create(f"/during-{number}", bytes(1_000_000))
        self.ensemble.server_log().wait_for("the node needs the memory of the snapshot's tree")
        self.assertRaises(http.client.IncompleteRead, stalled.read)

    def test_a_stream_that_fails_is_shorter_than_its_length(self):
        self.fill_beyond_socket_buffers(self.start())
        response = self.begin()
        [process] = self.snapshot_processes()
        os.kill(process, signal.SIGKILL)
        self.assertRaises(http.client.IncompleteRead, response.read)
        self.assertEqual(self.status(), 200)
        self.assertGreater(len(self.body), 24_000_000)

    def test_a_caller_who_stops_reading_loses_the_stream(self):
        self.fill_beyond_socket_buffers(self.start())
        stalled = self.begin()
        [process] = self.snapshot_processes()
        self.assertEqual([stalled.status, self.status(), self.status(path="/healthz")], [200, 429, 200])
        harness.wait_until(lambda: not pathlib.Path(f"/proc/{process}").exists(), "the process is reaped", 60 + harness.PATIENCE_S)
        self.assertRaises((http.client.IncompleteRead, ssl.SSLError, ConnectionError), stalled.read)
        self.assertEqual(self.status(), 200)

    def test_a_node_stops_during_a_stream_and_leaves_no_process(self):
        self.fill_beyond_socket_buffers(self.start())
        self.assertEqual(self.begin().status, 200)
        self.ensemble.signal(1, signal.SIGTERM)
        harness.wait_until(lambda: not self.ensemble.runs(1) and not self.snapshot_processes(), "both processes have ended")


if __name__ == "__main__":
    harness.main()
