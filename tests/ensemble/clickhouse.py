"""ClickHouse's own client uses Keeper's extensions. CHDB names the npm package chdb, which ./dev installs."""

import json
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import unittest

import harness
import raw_client as raw

MULTI_READ = 22
CHDB = os.environ.get("CHDB", "")
HAS_CHDB = os.path.exists(CHDB) and shutil.which("node")

CONFIGURATION = """<clickhouse>
  <zookeeper><node><host>127.0.0.1</host><port>%d</port></node>%s</zookeeper>
  <keeper_map_path_prefix>/tables</keeper_map_path_prefix>
</clickhouse>"""

# (query, result)
QUERIES = [
    ("CREATE TABLE t (k UInt64, v String) ENGINE = KeeperMap('/t') PRIMARY KEY k", ""),
    ("INSERT INTO t SELECT number, toString(number) FROM numbers(50)", ""),
    ("SELECT count(), sum(k) FROM t", "50\t1225"),
    ("SELECT v FROM t WHERE k IN (7, 99)", "7"),  # one part of the multiRead fails
    ("ALTER TABLE t UPDATE v = 'new' WHERE k = 7", ""),
    ("DELETE FROM t WHERE k > 7", ""),
    ("SELECT count(), max(v) FROM t", "8\tnew"),
    ("TRUNCATE TABLE t", ""),
    ("SELECT count() FROM t", "0"),
    ("DROP TABLE t SYNC", ""),
    # chDB has no port for replication, so such a table takes no rows.
    ("CREATE TABLE r (a Int8) ENGINE = ReplicatedMergeTree('/a/b/r', 'one') ORDER BY a", ""),
    ("SELECT total_replicas FROM system.replicas", "1"),
    ("DROP TABLE r SYNC", ""),
]


@harness.needs_processes
class ClickHouse(harness.EnsembleTest):
    size = 2
    processes = True
    settings = {"clickhouse-keeper": "true", "audit": '"log"'}

    def setUp(self):
        self.node = self.ensemble.followers()[0]
        self.address = self.ensemble.address(self.node)

    def table_of(self, word):
        return dict(line.split("\t") for line in harness.four_letter_word(self.address, word).splitlines())

    def run_queries(self, options):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chdb-")))
        (directory / "config.xml").write_text(CONFIGURATION % (self.address[1], "".join("<%s>1</%s>" % (one, one) for one in options)))
        before = self.ensemble.fresh_metrics(self.node)
        log = self.ensemble.server_log(self.node).from_now()
        done = subprocess.run(["node", str(harness.SOURCE / "tests/ensemble/clickhouse.js"), CHDB, str(directory / "data"),
                               str(directory / "config.xml"), *(query for query, _ in QUERIES)],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * harness.PATIENCE_S)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout), [result for _, result in QUERIES])
        grown = {name.removeprefix("op_count_"): value - before[name]
                 for name, value in self.ensemble.fresh_metrics(self.node).items() if name.startswith("op_count_")}
        self.assertEqual(grown["create_session"], 1, "the client never lost its session")
        for operation in ("multi_read", "remove_recursive"):
            self.assertGreater(grown[operation], 0, operation)
        # Only the audit log shows the parts of a multi.
        log.wait_for("operation=createIfNotExists")
        self.assertIsNone(self.client(self.node).exists("/a/b/r"))

    @unittest.skipUnless(HAS_CHDB, "node, or npm's package chdb in CHDB, is not here")
    def test_tables_work_with_each_handshake(self):
        for options in ((), ("use_xid_64",), ("pass_opentelemetry_tracing_context",),
                        ("use_xid_64", "pass_opentelemetry_tracing_context"), ("use_xid_64", "use_compression")):
            with self.subTest(options=options):
                self.run_queries(options)

    def test_xids_beyond_32_bits_come_back_and_tracing_contexts_are_skipped(self):
        with raw.RawClient(self.address) as client:
            def send_bytewise(data):
                for i in range(len(data)):
                    client.send(data[i:i + 1])

            send_bytewise(struct.pack(">ii??", 45, 12, True, False) + raw.connect_request()[4:])
            self.assertEqual(struct.unpack(">i", client.receive_frame()[:4]), (12,))
            xids = [5, 2**31 + 5, 2**32 - 2, 2**32 - 1, 2**40]
            for xid in xids:
                send_bytewise(raw.string(struct.pack(">qi", xid, raw.EXISTS) + raw.path_and_watch("/x", True)) + b"\1a\nb\n\n1\n")
            client.send(raw.string(struct.pack(">qi", 2**63 - 1, raw.CREATE) + raw.create_body("/x", flags=1)) + b"\0")
            expected = [*xids, raw.WATCH_EVENT_XID, 2**63 - 1]
            self.assertEqual([struct.unpack(">q", client.receive_frame()[:8])[0] for _ in expected], expected)
            client.send(raw.string(struct.pack(">qi", raw.PING_XID, raw.PING)) + b"\0")
            self.assertEqual(struct.unpack(">q", client.receive_frame()[:8]), (raw.PING_XID,))
            client.send(raw.string(struct.pack(">qi", raw.PING_XID, raw.PING)) + b"\1" + b"x" * 4096)
            self.assertTrue(client.is_closed())

    def test_a_multi_read_of_ten_thousand_block_hashes_is_served(self):
        path = self.client(self.node).create("/" + "b" * 112, b"all_1_1_0")
        with raw.RawClient(self.address) as client:
            client.connect()
            part = struct.pack(">i?i", raw.GET_DATA, False, -1) + raw.path_and_watch(path, False)
            client.send_request(MULTI_READ, part * 10_000 + struct.pack(">i?i", -1, True, -1))
            self.assertEqual(client.receive_frame().count(b"all_1_1_0"), 10_000)

    def test_mntr_has_whole_numbers_and_the_followers(self):
        self.address = self.ensemble.address(self.ensemble.leader())
        self.assertNotRegex(harness.four_letter_word(self.address, "mntr"), r"\t\d+\.\d+\n")
        self.assertRegex(harness.four_letter_word(self.address, "srvr"), r"max: \d+/\d+/\d+\n")
        self.ensemble.wait_for_metric(self.ensemble.leader(), "followers", equal=1)

    def test_keepers_words(self):
        client = self.client()
        zxid = client.exists(self.place(client)).czxid
        harness.wait_until(lambda: int(self.table_of("lgif")["last_committed_log_idx"]) >= zxid, "lgif shows the write")
        self.assertEqual(int(self.table_of("lgif")["last_log_term"]), zxid >> 32)
        self.assertEqual("".join(self.table_of("ftfl").values()), "11111110011100")
        self.assertEqual(harness.four_letter_word(self.address, "apiv"), "3")


if __name__ == "__main__":
    harness.main()
