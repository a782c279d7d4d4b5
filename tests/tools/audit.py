"""The audit trail of a node: who did what, what was refused, and nothing of a password."""
import json
import os
import re
import unittest

import harness
from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NoAuthError, NodeExistsError
from kazoo.security import make_digest_acl
from single_node import SingleNodeTest


class Audit(SingleNodeTest):
    def setUp(self):
        super().setUp()
        self.trail = self.dir / "audit.log"

    def wait_for(self, file, words):
        harness.ServerLog(file).wait_for(words, deadline_s=60)

    def client(self):
        client = KazooClient(f"127.0.0.1:{self.port}")
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(60)
        return client

    def work(self):
        """Some of everything; its session."""
        client = self.client()
        client.add_auth("digest", "ann:opensesame")
        client.create("/a", b"x", acl=[make_digest_acl("ann", "opensesame", all=True)])
        client.create("/a/s-", b"x", sequence=True)
        with self.assertRaises(NodeExistsError):
            client.create("/a")
        client.set("/a", b"y")
        with self.assertRaises(BadVersionError):
            client.delete("/a", version=7)
        client.set_acls("/a", [make_digest_acl("ann", "opensesame", read=True)])
        for second in "/b/c", "/none/c":
            both = client.transaction()
            both.create("/b" if second == "/b/c" else "/c")
            both.create(second)
            both.commit()
        with self.assertRaises(NoAuthError):
            self.client().get("/a")
        client.create("/mine", ephemeral=True)
        session = client.client_id[0]
        client.stop()
        self.wait_for(self.trail, "ephemeralZNodeDeleteOnSessionClose")
        return f"{session:#x}"

    def test_lines_are_as_zookeepers(self):
        node = self.start('audit = "audit.log"')
        session = self.work()
        node.terminate()
        node.wait()
        lines = self.trail.read_text().splitlines()
        self.assertTrue(all(re.match(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} INFO audit\.Slf4jAuditLogger: \S", line) for line in lines))
        said = [line.split(": ", 1)[1].split("\t") for line in lines]
        self.assertEqual([said[0][-2:], said[-1][-2:]], [["operation=serverStart", "result=success"],
                                                         ["operation=serverStop", "result=invoked"]])
        whose = [f"session={session}", "user=127.0.0.1,ann", "ip=127.0.0.1"]
        self.assertEqual([line[3:] for line in said if line[:3] == whose], [
            ["operation=addAuth", "scheme=digest", "result=success"],
            ["operation=create", "znode=/a", "znode_type=persistent", "result=success"],
            ["operation=create", "znode=/a/s-0000000000", "znode_type=persistent_sequential", "result=success"],
            ["operation=create", "znode=/a", "znode_type=persistent", "result=failure"],
            ["operation=setData", "znode=/a", "result=success"],
            ["operation=delete", "znode=/a", "result=failure"],
            ["operation=setAcl", "znode=/a", "acl=digest:ann:r", "result=success"],
            ["operation=create", "znode=/b", "znode_type=persistent", "result=success"],
            ["operation=create", "znode=/b/c", "znode_type=persistent", "result=success"],
            ["operation=multiOperation", "result=failure"],
            ["operation=create", "znode=/mine", "znode_type=ephemeral", "result=success"]])
        self.assertIn(["user=127.0.0.1", "ip=127.0.0.1", "operation=getData", "znode=/a", "result=failure"], [line[1:] for line in said])
        self.assertIn([f"session={session}", "operation=ephemeralZNodeDeleteOnSessionClose", "znode=/mine", "result=success"],
                      [line[:1] + line[2:] for line in said])

    def test_lines_of_json_tell_the_same_and_no_password(self):
        self.start('audit = "audit.log"\naudit-format = "json"')
        self.work()
        text = self.trail.read_text()
        for secret in "opensesame", make_digest_acl("ann", "opensesame").id.id.split(":")[1]:
            self.assertNotIn(secret, text + self.log.flushed())
        lines = [json.loads(line) for line in text.splitlines()]
        (denied,) = [line for line in lines if line["operation"] == "getData"]
        self.assertEqual((denied["znode"], denied["result"], denied["code"]), ("/a", "failure", -102))

    def test_ephemerals_that_go_behind_their_large_session_are_told_too(self):
        self.start('audit = "audit.log"\nmax-ephemeral-bytes = "32MiB"')
        self.wait_for_line("the ensemble is at feature level")
        client = self.client()
        wide = [make_digest_acl("x" * 500_000, "secret", all=True)]
        for i in range(40):
            client.create(f"/{i}", acl=wide, ephemeral=True)
        client.stop()
        for i in range(40):
            self.wait_for(self.trail, f"operation=ephemeralZNodeDeleteOnSessionClose\tznode=/{i}\t")
        self.assertEqual(self.client().get_children("/"), ["zookeeper"])

    def test_a_file_that_was_moved_away_is_made_anew(self):
        self.trail = self.dir / "a" / "folder" / "audit.log"
        self.start('audit = "a/folder/audit.log"')
        client = self.client()
        client.create("/before")
        self.wait_for(self.trail, "/before")
        os.rename(self.trail, self.dir / "audit.log.1")
        client.create("/after")
        self.wait_for(self.trail, "/after")
        self.assertNotIn("/after", (self.dir / "audit.log.1").read_text())

    def test_the_nodes_log_takes_it_too_and_a_file_that_cannot_be_made_is_named(self):
        self.start('audit = "log"')
        self.client().create("/a")
        self.wait_for_line("znode=/a\tznode_type=persistent\tresult=success")
        conf = self.write(f'[troupe]\ndata-dir = "other"\nclient-port = {harness.free_ports(1)}\naudit = "log/audit.log"\n')
        self.assert_refused(harness.run("node", f"--config-file={conf}"), "log/audit.log ('audit') cannot be written: Not a directory")


unittest.main()
