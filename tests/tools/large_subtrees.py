"""The shell's commands for subtrees send their requests in batches, and still stop at a refusal."""
import json
import threading

import harness
from single_node import SingleNodeTest
from slow_proxy import SlowProxy

NO_ADMIN = [{"scheme": "world", "id": "anyone", "perms": "cdrw"}]


class LargeSubtrees(SingleNodeTest):
    def setUp(self):
        super().setUp()
        self.start()
        self.server = f"--server=127.0.0.1:{self.port}"
        self.proxy = SlowProxy(("127.0.0.1", self.port))
        self.addCleanup(self.proxy.close)
        self.traffic = bytearray()
        self.proxy.alter = lambda piece: self.traffic.extend(piece) or piece

    def fill(self, *znodes):
        file = self.write("".join(json.dumps({"data": "", **znode}) + "\n" for znode in znodes), "lines")
        self.assertEqual(harness.run("import", file, self.server)[0], 0)

    def shell(self, *words, code=0):
        found, out, err = harness.run("cli", "--server=%s:%d" % self.proxy.address, *words)
        self.assertEqual(found, code, err)
        return out + err

    def exported(self, path):
        return harness.run("export", self.server, "--path=" + path)[1]

    def assert_pipelined(self, words, marker, first, last):
        """From the write in which `marker` occurs for the `first` time, the proxy forwards nothing until the shell has sent the last."""
        has_waited_in_vain = threading.Event()

        def hold_back(_):
            if self.traffic.count(marker) < first or has_waited_in_vain.is_set():
                return
            try:
                harness.wait_until(lambda: self.traffic.count(marker) >= last, "the last write is sent")
            except AssertionError:
                has_waited_in_vain.set()

        self.proxy.before_sending = hold_back
        self.shell(*words)
        self.assertFalse(has_waited_in_vain.is_set(), "the shell waits for each write")

    def test_a_copy_does_not_wait_for_each_write(self):
        self.fill(*({"path": f"/from/{i % 5}/{i}"} for i in range(95)))
        self.assert_pipelined(["cp", "-r", "/from", "/to"], b"/to/", first=1, last=100)

    def test_new_acls_do_not_wait_for_each_write(self):
        self.fill(*({"path": f"/a/{i}"} for i in range(100)))
        self.assert_pipelined(["setAcl", "-R", "/a", "ip:127.0.0.1:cdrwa"], b"127.0.0.1", first=2, last=101)
        self.assertEqual(self.exported("/a").count("127.0.0.1"), 101)

    def test_a_copy_of_several_batches_equals_its_source(self):
        self.fill({"path": "/from/null", "data": None}, {"path": "/from/protected", "acl": NO_ADMIN},
                  *({"path": f"/from/large/{i}", "data": str(i) * 900_000} for i in range(6)),
                  *({"path": f"/from/{i % 7}/n{i}", "data": str(i)} for i in range(2100)))
        self.assertEqual(harness.run("cli", self.server, "cp", "-r", "/from", "/to")[0], 0)
        self.assertTrue(self.exported("/to") == self.exported("/from").replace('"/from', '"/to'))

    def test_a_refused_top_stops_all_writes(self):
        self.fill({"path": "/from", "acl": NO_ADMIN}, {"path": "/to"},
                  {"path": "/from/a", "acl": [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}]})
        before = self.exported("/")
        self.assertIn("Node already exists: /to", self.shell("cp", "-r", "/from", "/to", code=1))
        self.assertIn("Insufficient permission : /from", self.shell("setAcl", "-R", "/from", "world:anyone:r", code=1))
        self.assertEqual(self.exported("/"), before)

    def test_the_first_refusal_is_reported_and_no_later_batch_is_sent(self):
        self.fill(*({"path": f"/a/n{i:04}", **({"acl": NO_ADMIN} if i in (5, 7) else {})} for i in range(1001)))
        self.assertIn("Insufficient permission : /a/n0005", self.shell("setAcl", "-R", "/a", "ip:127.0.0.1:cdrwa", code=1))
        self.assertNotIn("127.0.0.1", self.exported("/a/n1000"))

    def test_an_import_does_not_look_below_a_missing_znode(self):
        self.fill({"path": "/b/same"}, {"path": "/b/changed", "data": "old"})
        paths = [f"/a/directory/n{i:04}" for i in range(1500)] + ["/b/changed", "/b/new", "/b/same"]
        file = self.write("".join(json.dumps({"path": path, "data": ""}) + "\n" for path in paths), "lines")
        _, out, err = harness.run("import", file, "--server=%s:%d" % self.proxy.address)
        self.assertIn("1503 created, 1 changed, 1 as they were", out, err)
        self.assertLessEqual(self.traffic.count(b"/a/directory/n1499"), 2)  # its create, and the reply

    def test_a_search_reads_data_while_it_walks(self):
        paths = [f"/a/n{i:04}" for i in range(2100)] + ["/a/z/last-leaf"]
        self.fill(*({"path": path, "data": "needle" if i % 3 == 0 else "hay"} for i, path in enumerate(paths)))
        self.assertEqual(self.shell("find", "/a", "-data", "needle").split(), paths[::3])
        self.assertLess(self.traffic.index(b"needle"), self.traffic.index(b"/a/z"))


if __name__ == "__main__":
    harness.main()
