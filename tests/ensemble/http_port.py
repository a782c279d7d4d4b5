"""The HTTP port of nodes: numbers for Prometheus, ZooKeeper's admin commands, probes, what the console asks for, `troupe why`. And
whether each name in monitoring/ is one that nodes give."""

import base64
import glob
import json
import os
import re
import select
import shutil
import socket
import struct
import subprocess
import tempfile
import urllib.error
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import harness
import raw_client

SOURCE = os.environ.get("TROUPE_SOURCE", os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
CONSOLE = "/console/api/"
# What an expression may have beside names of numbers.
PROMQL = {"by", "or", "sum", "max", "min", "rate", "increase", "scalar", "job", "__name__", "__rate_interval", "up", "label_values",
          "max_over_time", "unless", "on", "finding", "node_id", "severity"}


@harness.needs_processes
class HttpPort(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        cls.backups = tempfile.TemporaryDirectory()
        cls.addClassCleanup(cls.backups.cleanup)
        cls.settings = {"slow-request": "1ms", "tick": "500ms", "backup": '{to = "%s"}' % cls.backups.name}
        super().setUpClass()

    def ask(self, command, node=1, body=None, user=None, headers=None, **parameters):
        """(status, text)"""
        port = self.ensemble.setting(node, "http-port")
        query = "?" + urllib.parse.urlencode(parameters) if parameters else ""
        request = urllib.request.Request("http://127.0.0.1:%s%s%s" % (port, command, query), body, headers or {})
        if user:
            request.add_header("Authorization", "Basic " + base64.b64encode(user.encode()).decode())
        try:
            with urllib.request.urlopen(request, timeout=harness.PATIENCE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as e:
            with e:
                return e.code, e.read().decode()

    def json(self, command, node=1, status=200, **options):
        code, text = self.ask(command, node, **options)
        self.assertEqual(code, status, text)
        return json.loads(text)

    # ---- numbers and probes

    def test_metrics_say_what_mntr_says(self):
        leader = self.ensemble.wait_for_all()
        page, mntr = self.ensemble.http_metrics(leader), self.ensemble.fresh_metrics(leader)
        for name in ("znode_count", "quorum_size", "synced_followers", "max_file_descriptor_count"):
            page.wait_for(name, equal=mntr[name])
        page.wait_for("troupe_leading", equal=1)

    def test_prometheus_accepts_the_metrics(self):
        promtool = shutil.which(os.environ.get("PROMTOOL", "promtool"))
        if not promtool:
            self.skipTest("promtool, of Debian's package prometheus, is not here")
        for node in self.ensemble.nodes:
            # ZooKeeper's dashboard needs this name, whose abbreviated unit promtool objects to.
            metrics = self.ask("/metrics", node)[1].replace("queue_flush_time_ms", "queue_flush_time")
            said = subprocess.run([promtool, "check", "metrics"], input=metrics, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, universal_newlines=True)
            self.assertEqual((said.returncode, said.stdout), (0, ""))
        said = subprocess.run([promtool, "check", "rules", SOURCE + "/monitoring/alerts.yml"], stdout=subprocess.PIPE,
                              universal_newlines=True)
        self.assertEqual(said.returncode, 0, said.stdout)

    def test_the_alert_for_a_lost_quorum_fires_when_all_nodes_are_down(self):
        promtool = shutil.which(os.environ.get("PROMTOOL", "promtool"))
        if not promtool:
            self.skipTest("promtool, of Debian's package prometheus, is not here")
        said = subprocess.run([promtool, "test", "rules", SOURCE + "/tests/ensemble/quorum_alert.yml"], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        self.assertEqual(said.returncode, 0, said.stdout)

    def test_dashboard_and_alerts_name_what_exists(self):
        leader = self.ensemble.wait_for_all()
        known = {name.partition("{")[0] for node in (leader, self.ensemble.followers()[0])
                 for name in self.ensemble.fresh_metrics(node, self.ensemble.http_metrics(node))}
        known |= {"troupe_mirror_" + name for name in ("active", "in_sync", "in_doubt", "digest_differs", "zookeeper_is_back")}  # of nodes with the key `mirror`
        known.add("troupe_request_type_timeouts_total")  # of nodes that have request types: these do
        # Of nodes that speak TLS: tools/certificates.py.
        known |= {"troupe_certificate_days_left", "troupe_certificate_expiring", "troupe_handshakes_refused_total",
                  "troupe_client_certificates_expiring"}
        known.add("troupe_finding")  # while there is one: findings.py
        with open(SOURCE + "/monitoring/alerts.yml") as f:
            expressions = re.findall(r"(?m)^\s+expr: (.*)$", f.read())
        with open(SOURCE + "/monitoring/dashboard.json") as f:
            dashboard = json.load(f)
        expressions += [t["expr"] for panel in dashboard["panels"] for t in panel["targets"]]
        expressions += [v["query"] for v in dashboard["templating"]["list"] if v["type"] == "query"]
        self.assertGreater(len(expressions), 25)
        for expression in expressions:
            for name in re.findall(r"[a-z_]{2,}", re.sub(r'"[^"]*"|\[[^]]*\]', "", expression)):
                self.assertIn(name, known | PROMQL, expression)

    def test_probes_tell_a_node_that_lives_from_one_that_serves(self):
        self.ensemble.wait_for_all()
        self.assertEqual(self.ask("/healthz"), (200, "ok\n"))
        self.assertEqual(self.ask("/readyz"), (200, "ok\n"))
        stopped = [n for n in self.ensemble.nodes if n != 1]
        try:
            for node in stopped:
                self.ensemble.pause(node)
            harness.wait_until(lambda: self.ask("/readyz")[0] == 503, "a node without a quorum says that it does not serve")
            self.assertEqual(self.ask("/healthz"), (200, "ok\n"))
            for name in "ruok", "srvr":  # ZooKeeper says so with status 200, which keeps liveness probes passing
                self.assertEqual(self.json("/commands/" + name),
                                 {"command": name, "error": "This ZooKeeper instance is not currently serving requests"})
            for name in "monitor", "zabstate", "environment", "system_properties", "get_trace_mask":
                self.assertIsNone(self.json("/commands/" + name)["error"], name)
            self.assertEqual(self.json("/commands/set_trace_mask", traceMask=306)["tracemask"], 306)
            self.assertEqual(self.json("/commands/zabstate")["zabstate"], "election")
            for question in ("znode", "connections"):
                self.assertIn("this node has no leader", self.json(CONSOLE + question, path="/", status=503)["error"])
            harness.wait_until(lambda: 'server_state="looking"' in self.ask("/metrics")[1], "/metrics shows that the node is looking")
        finally:
            for node in stopped:
                self.ensemble.resume(node)
        self.ensemble.wait_for_all()

    def test_connections_that_a_browser_opens_in_advance_hold_up_no_probe(self):
        address = ("127.0.0.1", int(self.ensemble.setting(1, "http-port")))
        silent = [socket.create_connection(address) for _ in range(6)]
        for one in silent:
            self.addCleanup(one.close)
        self.assertEqual(self.ask("/healthz")[0], 200)
        silent[0].sendall(b"GET /healthz HTTP/1.0\r\n\r\n")  # the probe did not have to wait until it was given up
        self.assertIn(b"200 OK", silent[0].recv(100))

    def test_a_burst_of_scrapes_displaces_no_probe(self):
        address = ("127.0.0.1", int(self.ensemble.setting(1, "http-port")))
        paths = [b"/healthz" if number % 10 == 9 else b"/metrics" for number in range(200)]
        self.ensemble.pause(1)  # All requests then wait in the kernel, and the node finds them at once.
        try:
            callers = [self.enterContext(socket.create_connection(address, timeout=harness.PATIENCE_S)) for _ in paths]
            for caller, path in zip(callers, paths):
                caller.sendall(b"GET %s HTTP/1.0\r\n\r\n" % path)
        finally:
            self.ensemble.resume(1)
        for caller in callers:
            with caller.makefile("rb") as answer:
                self.assertIn(b"200 OK", answer.read()[:20])
            caller.close()

    def test_znodes_that_vanish_during_a_deletion_cost_few_attempts(self):
        client, owner = self.client(1), self.client(1)
        top = self.place(client) + "/top"
        client.create(top)
        for first in range(0, 8000, 1000):
            more = (owner if first < 4000 else client).transaction()
            for number in range(first, first + 1000):
                more.create("%s/%04d" % (top, number), ephemeral=first < 4000)
            more.commit()
        shown = self.json(CONSOLE + "znode", path=top)
        before = self.ensemble.fresh_metrics(1)["bytes_received_count"]
        with ThreadPoolExecutor(1) as thread:
            deletion = thread.submit(self.json, CONSOLE + "delete", body=b"", path=top, czxid=shown["stat"]["czxid"],
                                     subtree_as_of=shown["read_at"])
            harness.wait_until(lambda: getattr(client.exists(top), "numChildren", 0) < 8000, "the deletion has begun")
            owner.stop()
            self.assertTrue(deletion.result()["done"])
        self.assertIsNone(client.exists(top))
        # A batch that is filled up with further znodes may fail a few more times. One attempt for each znode would take over 70 MB.
        self.assertLess(self.ensemble.fresh_metrics(1)["bytes_received_count"] - before, 25_000_000)

    def test_handlers_that_wait_hold_up_no_probe(self):
        leader = self.ensemble.wait_for_all()
        address = ("127.0.0.1", int(self.ensemble.setting(leader, "http-port")))
        followers = self.ensemble.followers()
        waiting = []
        try:
            for node in followers:
                self.ensemble.pause(node)
            for user in range(40):  # each needs a session, which the leader cannot commit now
                waiting.append(socket.create_connection(address, timeout=harness.PATIENCE_S))
                self.addCleanup(waiting[-1].close)
                waiting[-1].sendall(b"GET /console/api/znode?path=/ HTTP/1.0\r\nHost: localhost\r\nAuthorization: Basic %s\r\n\r\n"
                                    % base64.b64encode(b"user%d:x" % user))
            self.assertIn(b"too many requests of this kind", waiting[-1].makefile("rb").read())
            for probe in "/healthz", "/metrics", "/commands/ruok":
                self.assertEqual(self.ask(probe, leader)[0], 200)
            self.assertEqual(select.select(waiting[:1], [], [], 0)[0], [], "the probes were answered only after the console")
        finally:
            for node in followers:
                self.ensemble.resume(node)
        self.ensemble.wait_for_all()

    # ---- ZooKeeper's admin commands

    def test_admin_commands_answer_in_zookeepers_form(self):
        client = self.client(1)
        home = self.place(client)
        client.create(home + "/mine", ephemeral=True)
        client.get(home + "/mine", watch=lambda event: None)
        session = client.client_id[0]
        (connection,) = [c for c in self.json("/commands/connections")["connections"] if c.get("session_id") == session]
        self.assertEqual(connection["last_operation"], "GETD")
        self.assertEqual(self.json("/commands/cons")["command"], "connections")
        self.assertIn(home + "/mine", self.json("/commands/dump")["session_id_to_ephemeral_paths"][str(session)])
        self.assertIn(home + "/mine", self.json("/commands/watches")["session_id_to_watched_paths"][str(session)])
        self.assertIn(session, self.json("/commands/watches_by_path")["path_to_session_ids"][home + "/mine"])
        self.assertGreaterEqual(self.json("/commands/watch_summary")["num_total_watches"], 1)
        stats = self.json("/commands/stats")
        self.assertIn(stats["server_stats"]["server_state"], ("leader", "follower"))
        self.assertGreater(stats["server_stats"]["non_mtlslocal_conn_count"], 0)
        self.assertEqual(stats["server_stats"]["non_mtlsremote_conn_count"], 0)
        self.assertIsNone(stats["error"])
        self.assertEqual(self.json("/commands/configuration")["client_port"], self.ensemble.address(1)[1])
        self.assertEqual(sorted(self.json("/commands/voting_view")["current_config"]), ["1", "2", "3"])
        self.assertGreater(self.json("/commands/monitor")["znode_count"], 1)
        self.assertIn("Unknown command: nonsense", self.json("/commands/nonsense", status=404)["error"])

    # ---- the console's interface

    def test_clients_of_the_actor_port_are_among_the_connections(self):
        with socket.create_connection(("127.0.0.1", int(self.ensemble.setting(1, "actor-port")))) as client:
            address = "%s:%d" % client.getsockname()
            harness.wait_until(lambda: address in self.ask(CONSOLE + "connections")[1], "the console lists it")

    def test_a_long_list_of_children_comes_in_pages(self):
        client = self.client(1)
        home = self.place(client)
        for i in range(25):
            client.create(home + "/%02d" % i, ephemeral=i == 3)
        page = self.json(CONSOLE + "children", path=home, limit=10)
        self.assertEqual([i["name"] for i in page["items"]], ["%02d" % i for i in range(10)])
        self.assertTrue(page["more"])
        self.assertEqual(int(page["items"][3]["ephemeralOwner"]), client.client_id[0])
        page = self.json(CONSOLE + "children", path=home, limit=10, after="19", prefix="2")
        self.assertEqual([i["name"] for i in page["items"]], ["20", "21", "22", "23", "24"])
        page = self.json(CONSOLE + "children", path=home, limit=2, after="03", containing="3")
        self.assertEqual(([i["name"] for i in page["items"]], page["more"], page["total"]), (["13", "23"], False, "3"))
        page = self.json(CONSOLE + "children", path=home, limit=1, containing="3")
        self.assertEqual(([i["name"] for i in page["items"]], page["more"]), (["03"], True))
        self.assertEqual(int(page["items"][0]["ephemeralOwner"], 16), client.client_id[0])

    def test_data_are_not_compressed_which_would_take_longer_than_to_send_them(self):
        home = self.place(self.client(1))
        seen = self.headers(CONSOLE + "znode?path=" + home)
        self.assertEqual((seen["Content-Type"].split(";")[0], seen["Content-Encoding"]), ("application/json", None))

    def headers(self, address):
        request = urllib.request.Request("http://127.0.0.1:%s%s" % (self.ensemble.setting(1, "http-port"), address),
                                         headers={"Accept-Encoding": "gzip, br"})
        with urllib.request.urlopen(request, timeout=harness.PATIENCE_S) as answer:
            return answer.headers

    def test_a_change_takes_effect_only_on_what_was_seen(self):
        client = self.client(1)
        home = self.place(client)
        path = home + "/<script>"
        self.json(CONSOLE + "create", path=path, body=b"one")
        seen = self.json(CONSOLE + "znode", path=path)
        self.assertEqual(base64.b64decode(seen["data"]), b"one")
        client.set(path, b"two")
        refused = self.json(CONSOLE + "set", path=path, version=seen["stat"]["version"], body=b"three", status=409)
        self.assertIn("changed by another client", refused["error"])
        self.json(CONSOLE + "set", path=path, version="undefined", body=b"three", status=400)
        self.assertEqual(client.get(path)[0], b"two")
        self.json(CONSOLE + "delete", path=path, version=1, body=b"")
        self.assertIsNone(client.exists(path))
        self.assertIn("there is no znode", self.json(CONSOLE + "znode", path=path, status=404)["error"])

    def test_who_changed_a_znode_is_told_to_those_who_may_read_it(self):
        from kazoo.security import make_digest_acl
        client = self.client(1)
        home = self.place(client)
        client.set(home, b"one")
        client.create(home + "/child", b"secret")
        client.set(home + "/child", b"other")
        told = self.json(CONSOLE + "changes", path=home)["changes"]
        self.assertEqual([(i["what"], i["path"]) for i in told],
                         [("created", home + "/child"), ("changed", home), ("created", home)])
        self.assertEqual({i["session"] for i in told}, {"0x%x" % client.client_id[0]})
        many = client.transaction()
        for i in range(200):
            many.create("%s/%d" % (home, i))
        many.commit()
        told = self.json(CONSOLE + "changes", path=home)["changes"]
        self.assertEqual((len(told), told[0]["path"]), (50, home + "/199"))
        client.set_acls(home, [make_digest_acl("ann", "apple", all=True)])
        self.json(CONSOLE + "changes", path=home, status=403)
        self.assertEqual(self.json(CONSOLE + "changes", path=home, user="ann:apple")["changes"][0]["what"], "ACL changed")

    def test_the_history_has_no_name_that_another_acl_protected(self):
        from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl
        client = self.client(1, auth_data=[("digest", "ann:apple")])
        home = self.place(client)
        recreated, opened = home + "/recreated", home + "/opened"
        for path in recreated, opened:
            client.create(path, acl=[make_digest_acl("ann", "apple", all=True)])
            client.delete(client.create(path + "/secret"))
        client.delete(recreated)
        client.create(recreated)
        client.set_acls(opened, OPEN_ACL_UNSAFE)
        for path in recreated, opened:
            child = client.create(path + "/public")
            self.assertEqual({one["path"] for one in self.json(CONSOLE + "changes", path=path)["changes"]}, {path, child})
        self.assertEqual(self.json(CONSOLE + "changes", path=recreated + "/secret")["changes"], [])

    def test_an_export_has_no_masked_digest(self):
        from kazoo.security import make_acl, make_digest_acl
        client = self.client(1)
        home = self.place(client)
        owner = make_digest_acl("ann", "apple", all=True)
        client.create(home + "/a", acl=[make_acl("world", "anyone", read=True), owner])
        self.assertIn(home + "/a: its complete ACL", self.json(CONSOLE + "export", path=home, status=403)["error"])
        self.assertIn(owner.id.id, self.json(CONSOLE + "export", path=home, user="ann:apple")["lines"])

    def test_the_history_has_no_data_that_another_acl_protected(self):
        from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl
        client = self.client(1, auth_data=[("digest", "ann:apple")])
        path = self.place(client) + "/a"
        locked = [make_digest_acl("ann", "apple", all=True)]

        def values():
            return [base64.b64decode(one["value"]) for one in self.json(CONSOLE + "changes", path=path)["changes"] if "value" in one]

        client.create(path, b"secret", acl=locked)
        client.delete(path)
        self.assertEqual(values(), [])
        client.create(path, b"one")
        client.set(path, bytes(64 * 1024 + 1))
        client.set(path, bytes(64 * 1024))
        self.assertEqual(values(), [bytes(64 * 1024), b"one"])
        client.set_acls(path, locked)
        client.set(path, b"secret")
        client.set(path, b"cleared")
        client.set_acls(path, OPEN_ACL_UNSAFE)
        client.set(path, b"two")
        self.assertEqual(values(), [b"two"])

    def test_an_acl_is_set_only_if_it_is_well_formed_and_the_version_matches(self):
        client = self.client(1)
        home = self.place(client)
        acl = b'[{"scheme": "world", "id": "anyone", "permissions": "ra"}]'
        for body in (b"", b"{}", b"[]", b"[1]", acl.replace(b'"ra"', b"3"), acl.replace(b'"ra"', b'"x"'), b"[" * 100_000):
            self.json(CONSOLE + "set-acl", path=home, body=body, status=400)
        self.json(CONSOLE + "set-acl", path=home, body=acl, version=1, status=409)
        self.json(CONSOLE + "set-acl", path=home, body=acl, headers={"Origin": "http://elsewhere.example"}, status=403)
        self.json(CONSOLE + "set-acl", path=home, body=acl, version=0)
        self.assertEqual([one.perms for one in client.get_acls(home)[0]], [17])

    def test_an_export_is_complete_or_refused(self):
        from kazoo.security import make_digest_acl
        client = self.client(1)
        home = self.place(client)
        client.create(home + "/safe", acl=[make_digest_acl("ann", "apple", all=True)])
        self.assertIn(home + "/safe", self.json(CONSOLE + "export", path=home, status=403)["error"])
        self.assertEqual(self.json(CONSOLE + "export", path=home, user="ann:apple")["znodes"], 2)
        self.json(CONSOLE + "export", path=home + "/none", status=404)
        for i in range(17):
            client.create("%s/large/%d" % (home, i), b"x" * 1_000_000, makepath=True)
        self.assertIn("troupe export", self.json(CONSOLE + "export", path=home + "/large", status=413)["error"])
        client.delete(home + "/large", recursive=True)

    def test_watches_of_a_znode_are_told_with_those_that_stand_above_it(self):
        client = self.client(1)
        home = self.place(client)
        path = client.create(home + "/a b")
        client.get_children(path, watch=lambda event: None)
        client.get(home, watch=lambda event: None)
        with raw_client.RawClient(self.ensemble.address(1)) as above:
            _, session, _ = above.connect(timeout_ms=10000)
            add_watch, recursive = 106, 1
            above.send_request(add_watch, raw_client.string(home.encode()) + struct.pack(">i", recursive))
            harness.wait_until(lambda: self.json(CONSOLE + "watchers", path=path)["count"] == 2, "both watches are told")
            self.assertEqual(self.json(CONSOLE + "watchers", path=path)["watchers"],
                             [{"session": "0x%x" % client.client_id[0], "kind": "children", "path": path},
                              {"session": "0x%x" % session, "kind": "recursive", "path": home}])

    def test_everybody_has_their_own_rights(self):
        from kazoo.security import make_digest_acl
        client = self.client(1)
        home = self.place(client)
        client.create(home + "/safe", b"secret", acl=[make_digest_acl("ann", "apple", all=True)])
        self.assertTrue(self.json(CONSOLE + "znode", path=home + "/safe")["hidden"])
        self.json(CONSOLE + "set", path=home + "/safe", body=b"x", status=403)
        seen = self.json(CONSOLE + "znode", path=home + "/safe", user="ann:apple")
        self.assertEqual(base64.b64decode(seen["data"]), b"secret")
        self.json(CONSOLE + "set", path=home + "/safe", body=b"x", user="ann:pear", status=403)

    def test_pages_of_other_sites_get_nothing(self):
        home = self.place(self.client(1))
        own = "127.0.0.1:" + self.ensemble.setting(1, "http-port")
        for headers in ({"Origin": "http://elsewhere.example"}, {"Sec-Fetch-Site": "cross-site"},
                        {"Host": "elsewhere.example"}):
            self.json(CONSOLE + "create", path=home + "/x", body=b"", headers=headers, status=403)
        for page in "/", CONSOLE + "connections", "/why":
            self.json(page, headers={"Host": "elsewhere.example"}, status=403)
        self.assertIsNone(self.json("/commands/connections", headers={"Host": "service.example"})["error"])
        self.assertIsNone(self.json("/commands/crst", headers={"Host": "service.example"})["error"])
        self.json("/commands/srst", headers={"Sec-Fetch-Site": "cross-site"}, status=403)
        self.assertEqual(self.ask("/metrics", headers={"Host": "elsewhere.example"})[0], 200)
        self.json(CONSOLE + "create", path=home + "/x", body=b"", headers={"Origin": "http://" + own})

    def test_the_page_is_whole(self):
        status, page = self.ask("/")
        self.assertEqual(status, 200)
        files = re.findall(r'(?:src|href)="(/console/[^"]+)"', page)
        files += ["/console/" + os.path.basename(f) for f in glob.glob(SOURCE + "/server/http/console/*.js")]
        self.assertGreater(len(files), 7)
        for file in files:
            self.assertEqual(self.ask(file)[0], 200, file)

    # ---- why

    def why(self, *arguments):
        return self.ensemble.tool("why", "--dir=" + self.ensemble.directory, *arguments, check=False)

    def test_why_tells_how_a_session_came_to_its_end(self):
        self.ensemble.wait_for_all()
        with raw_client.RawClient(self.ensemble.address(1)) as silent:  # it sends no pings
            _, session, _ = silent.connect(timeout_ms=1000)
            self.assertTrue(silent.is_closed())
            said = self.why("0x%x" % (session & 0xffffffffffffffff))
        self.assertRegex(said, r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}[+-]\d{4}  node ")  # without a zone, --to-time would read UTC
        self.assertRegex(said, r"node 1: began from 127\.0\.0\.1:\d+, timeout 1000 ms")
        self.assertRegex(said, r"node %d: expired: the leader had received nothing" % self.ensemble.leader())
        self.assertRegex(said, r"node 1: lost its connection from 127\.0\.0\.1:\d+: closed by the node")
        self.assertIn("No node has events of this session", self.why("0x77"))

    def test_a_client_that_does_not_read_is_followed_from_the_alarm_to_its_session(self):
        leader = self.ensemble.wait_for_all()
        client = self.client(1)
        home = self.place(client)
        client.set(home, bytes(1_000_000))
        expired = self.ensemble.fresh_metrics(leader)["stale_sessions_expired"]
        with raw_client.RawClient(self.ensemble.address(1)) as slow:
            session = "0x%x" % slow.connect(timeout_ms=3000)[1]
            get_data = 4
            for _ in range(20):
                slow.send_request(get_data, raw_client.string(home.encode()) + b"\0")
            told = r"node 1: session %s lost its connection .*its client had not read \d+ KiB of replies" % session
            harness.wait_until(lambda: re.search(told, self.why()), "`troupe why` names the session", pause_s=0.2)
        self.assertIn("node %d: session %s expired" % (leader, session), self.why())
        self.ensemble.http_metrics(leader).wait_for("stale_sessions_expired", above=expired)

    def test_why_tells_of_a_node_that_died(self):
        follower = self.ensemble.followers()[0]
        before = self.why().count("lost its connection to node %d" % follower)
        self.ensemble.kill(follower)
        try:
            harness.wait_until(lambda: self.why().count("lost its connection to node %d" % follower) > before, "the others tell of it")
            self.assertIn("does not answer: the node is down", self.why())
        finally:
            self.ensemble.restart(follower)
        self.ensemble.wait_for_all()

    def test_why_tells_where_the_time_of_a_slow_write_went(self):
        client = self.client(self.ensemble.followers()[0])
        home = self.place(client)

        def told():
            client.set(home, b"x")
            return re.search(r"SETD .* was answered after \d+ ms, zxid 0x\w+: \d+ ms queued for the transaction log, \d+ ms to write the log",
                             self.why("--slow"))
        harness.wait_until(told, "a slow write is told with its stages")


@harness.needs_processes
class WithoutQuorum(harness.EnsembleTest):
    processes = True
    settings = {"read-only-mode": "true", "tick": "500ms"}
    ask, json = HttpPort.ask, HttpPort.json

    def test_a_node_that_only_reads_says_so_and_shows_its_tree(self):
        self.ensemble.wait_for_all()
        self.place(self.client(1))  # A node without any transaction serves no read-only client.
        self.ensemble.kill(2)
        self.ensemble.kill(3)
        harness.wait_until(lambda: harness.four_letter_word(self.ensemble.address(1), "isro") == "ro", "the node only reads")
        self.assertTrue(self.json("/commands/isro")["read_only"])
        self.assertIn("stat", self.json(CONSOLE + "znode", path="/"))
        self.assertIn("it is read-only", self.json(CONSOLE + "create", path="/x", body=b"", status=503)["error"])


@harness.needs_processes
class LongLog(harness.EnsembleTest):
    processes = True
    ask, json = HttpPort.ask, HttpPort.json

    def test_the_history_has_the_last_50000_transactions_also_across_an_election(self):
        self.ensemble.wait_for_all()
        node = self.ensemble.followers()[0]
        client = self.client(node, timeout=40)
        client.create("/watched", b"too old")
        with tempfile.NamedTemporaryFile("w") as lines:
            lines.writelines('{"path":"/filler/%d","data":""}\n' % number for number in range(50_000))
            lines.flush()
            self.ensemble.tool("import", lines.name, "--dir=" + self.ensemble.directory)
        client.set("/watched", b"before the election")
        self.ensemble.tool("transfer-leader", f"--node={node}", "--dir=" + self.ensemble.directory)
        client.set("/watched", b"after the election")

        def values():
            return [base64.b64decode(one["value"]) for one in self.json(CONSOLE + "changes", node, path="/watched")["changes"]]

        harness.wait_until(lambda: b"after the election" in values(), "the node's log has the last write")
        self.assertEqual(values(), [b"after the election", b"before the election"])


@harness.needs_processes
class OnlyForThoseWhoSignIn(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"enforce-auth-schemes": '["digest"]'}
    ask, json = HttpPort.ask, HttpPort.json

    def test_the_console_says_so(self):
        for question in ("znode", "children", "changes"):
            self.assertIn("requires authentication", self.json(CONSOLE + question, path="/", status=403)["error"])
            self.json(CONSOLE + question, path="/", user="ann:apple")


class RefusedVisitors(harness.EnsembleTest):
    size = 1
    processes = True
    ask, json = HttpPort.ask, HttpPort.json

    @classmethod
    def setUpClass(cls):
        users = shutil.copy(os.path.join(SOURCE, "tests/ensemble/actor_sasl.jaas"), cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.settings = {"enforce-auth-schemes": '["sasl"]', "sasl-users": f'"{users}"', "max-session-timeout": "10s"}
        super().setUpClass()

    def test_they_leave_no_session_to_expire(self):
        self.json(CONSOLE + "znode", path="/", user="ann:wrong", status=403)
        for _ in range(2):
            self.assertIn("requires authentication", self.json(CONSOLE + "znode", path="/", status=403)["error"])
        self.ensemble.fresh_metrics(1)
        self.ensemble.wait_for_metric(1, "global_sessions", equal=0)
        self.assertEqual(self.ensemble.fresh_metrics(1)["stale_sessions_expired"], 0)


if __name__ == "__main__":
    harness.main()
