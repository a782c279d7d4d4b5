"""Limits per tenant, `troupe limit` and `troupe top` (docs/limits.md)."""

import base64
import json
import signal
import urllib.request

import harness
from kazoo.security import make_digest_acl, make_digest_acl_credential
from raw_client import (
    AUTH, AUTH_XID, CREATE, EXISTS, GET_DATA, PING, PING_XID, SET_DATA, SET_WATCHES, SET_WATCHES_XID, Closed, RawClient,
    create_body, path_and_watch, string, strings)

SUPERUSER = "super:secret"
SYSTEM_ERROR = -1
NO_NODE = -101
NO_AUTH = -102
EPHEMERAL = 1


class TenantLimits(harness.EnsembleTest):
    processes = True
    settings = {"super-digest": '"%s"' % make_digest_acl_credential(*SUPERUSER.split(":")), "min-session-timeout": "3s",
                "max-session-timeout": "120s", "max-outstanding": "320", "four-letter-words": '["*"]'}

    def connect(self, login=None, node=1, timeout_ms=120_000):
        client = RawClient(self.ensemble.address(node), timeout_s=harness.PATIENCE_S)
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=timeout_ms)
        if login:
            client.request(AUTH, bytes(4) + string("digest") + string(login), AUTH_XID)
        return client

    def limit(self, *words, login=SUPERUSER):
        return harness.run("limit", *words, "--server=" + self.ensemble.connect, "--auth=" + login)

    def set_limit(self, tenant, *options):
        code, _, errors = self.limit("set", tenant, *options)
        self.assertEqual(code, 0, errors)
        self.addCleanup(self.limit, "remove", tenant)
        for node in self.ensemble.nodes:
            self.ensemble.wait_for(lambda: tenant in self.tenants(node), "node %d has the limit" % node)

    def http(self, path, node=1, login=None):
        request = urllib.request.Request("http://127.0.0.1:%s%s" % (self.ensemble.setting(node, "http-port"), path))
        if login:
            request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
        with urllib.request.urlopen(request, timeout=harness.PATIENCE_S) as answer:
            return answer.read().decode()

    def tenants(self, node=1):
        return {one["tenant"]: one for one in json.loads(self.http("/top", node, SUPERUSER))["tenants"]}

    @staticmethod
    def replies(client, count):
        """(xid, error) of the next replies, without those to pings."""
        found = []
        while len(found) < count:
            xid, _, error, _ = client.receive()
            if xid != PING_XID:
                found.append((xid, error))
        return found

    def test_only_a_superuser_sees_and_changes_limits(self):
        self.set_limit("digest:ann", "--requests=100", "--bytes=1MiB")
        self.assertEqual(self.limit("set", "digest:ann", "--watches=017")[1], "digest:ann: 100 requests/s, 1MiB/s, 17 watches\n")
        self.assertIn("digest:ann: 100 requests/s, 1MiB/s, 17 watches\n", self.limit("list")[1])
        for words in (["list"], ["set", "digest:ann", "--requests=0"], ["remove", "digest:ann"]):
            code, _, errors = self.limit(*words, login="ann:apple")
            self.assertEqual(code, 1)
            self.assertIn("only a superuser", errors)
        ann = self.connect("ann:apple")
        self.assertEqual(ann.request(SET_DATA, string("/zookeeper/config/limits") + string("") + bytes(4))[0], NO_AUTH)
        self.assertEqual(ann.request(CREATE, create_body("/zookeeper/config/other"))[0], NO_AUTH)
        for words in (["set", "ann", "--requests=1"], ["set", "/a", "--connections=1"], ["set", "/a"], ["set", "/a", "--bytes=x"]):
            self.assertEqual(self.limit(*words)[0], 2, words)

    def test_a_client_over_a_rate_is_slowed_and_keeps_its_session_while_others_are_served(self):
        owner = self.connect()
        owner.request(CREATE, create_body("/slowed", bytes(100_000)))
        self.set_limit("digest:slow", "--bytes=100B")
        slow = self.connect("slow:x", timeout_ms=3000)
        self.assertEqual(slow.request(CREATE, create_body("/alive", flags=EPHEMERAL))[0], 0)
        slow.send_request(GET_DATA, path_and_watch("/slowed"))  # its reply uses up the next 1,000 seconds
        xids = [slow.xid] + [slow.send_request(EXISTS, path_and_watch("/")) for _ in range(1000)]
        self.assertEqual(self.replies(slow, 1), [(xids[0], 0)])
        self.assertEqual(slow.receive()[0], PING_XID, "the node shows that it is alive")

        silent = self.connect(timeout_ms=3000)
        silent.request(CREATE, create_body("/silent", flags=EPHEMERAL))
        self.ensemble.wait_for(lambda: owner.request(EXISTS, path_and_watch("/silent"))[0] != 0, "a silent session expires")
        self.assertEqual(owner.request(EXISTS, path_and_watch("/alive"))[0], 0)
        self.ensemble.wait_for_metric(1, "throttled_connections", equal=1)
        self.ensemble.wait_for(lambda: self.tenants()["digest:slow"]["delayed_requests"] > 0, "the delays are counted")

        self.assertEqual(self.limit("remove", "digest:slow")[0], 0)
        self.assertEqual(self.replies(slow, 1000), [(xid, 0) for xid in xids[1:]])

    def test_a_request_of_two_busy_tenants_gets_its_turn(self):
        owner = self.connect()
        owner.request(CREATE, create_body("/of-user", bytes(70_000)))
        owner.request(CREATE, create_body("/of-subtree", bytes(70_000)))
        self.set_limit("digest:busy", "--bytes=100000B")
        self.set_limit("/of-subtree", "--bytes=100000B")
        user, anybody, both = self.connect("busy:x"), self.connect(), self.connect("busy:x")
        # Both tenants get tokens every 0.7 s. This request puts half of that time between them.
        user.request(EXISTS, path_and_watch("/" + "x" * 35_000))
        for _ in range(50):
            user.send_request(GET_DATA, path_and_watch("/of-user"))
            anybody.send_request(GET_DATA, path_and_watch("/of-subtree"))
        self.ensemble.wait_for_metric(1, "throttled_connections", equal=2)
        error, _, served_at = both.reply(both.send_request(EXISTS, path_and_watch("/of-subtree")))
        self.assertEqual(error, 0)
        for tenant in ("digest:busy", "/of-subtree"):
            self.assertEqual(self.limit("remove", tenant)[0], 0)
        for flooder in (user, anybody):
            last_zxid = next(zxid for xid, zxid, _, _ in iter(flooder.receive, None) if xid == flooder.xid)
            self.assertGreater(last_zxid, served_at, "the request waited for the end of a flood")

    def test_logins_move_the_watches_of_a_connection_to_its_new_tenants_in_constant_work(self):
        self.set_limit("/many", "--watches=10000")
        self.set_limit("digest:late", "--watches=5001")
        client = self.connect()
        paths = ["/many/%d" % i for i in range(5000)]
        client.request(SET_WATCHES, bytes(8) + strings([]) + strings(paths) + strings([]), SET_WATCHES_XID)
        harness.four_letter_word(self.ensemble.address(1), "srst")
        for login in ("late:x", "other:x"):
            client.request(AUTH, bytes(4) + string("digest") + string(login), AUTH_XID)
        client.request(EXISTS, path_and_watch("/last", True))
        self.assertLess(self.ensemble.fresh_metrics(1)["largest_step_work"], len(paths))
        self.assertEqual(client.request(EXISTS, path_and_watch("/too-many", True))[0], SYSTEM_ERROR)

    def test_throttled_requests_do_not_fill_max_outstanding(self):
        self.set_limit("/throttled", "--requests=1")
        for _ in range(12):
            client = self.connect(node=2)
            for _ in range(100):
                client.send_request(EXISTS, path_and_watch("/throttled/a"))
        self.ensemble.wait_for_metric(2, "throttled_connections", equal=12)
        self.ensemble.wait_for_metric(2, "outstanding_requests", above=320)
        other = self.connect(node=2)
        xids = [other.send_request(EXISTS, path_and_watch("/")) for _ in range(100)]
        self.assertEqual(self.replies(other, 100), [(xid, 0) for xid in xids])

    def test_the_connection_past_a_limit_is_closed_and_a_superuser_gets_in(self):
        self.set_limit("digest:few", "--connections=2")
        first, second, third = (self.connect("few:x", node=3) for _ in range(3))
        for client in (first, second):
            client.request(PING, xid=PING_XID)
        self.assertRaises(Closed, third.request, EXISTS, path_and_watch("/"))
        self.assertEqual(first.request(EXISTS, path_and_watch("/"))[0], 0)
        self.ensemble.server_log(3).wait_for("tenant digest:few is at its limit of 2 connections")
        second.socket.close()
        self.ensemble.wait_for(lambda: self.tenants(3)["digest:few"]["connections"] == 1, "one has left")
        self.assertEqual(self.connect("few:x", node=3).request(EXISTS, path_and_watch("/"))[0], 0)

        self.set_limit("ip:127.0.0.0/8", "--connections=1")
        self.assertRaises(Closed, self.connect(node=3).request, EXISTS, path_and_watch("/"))
        self.assertEqual(self.connect(SUPERUSER, node=3).request(EXISTS, path_and_watch("/"))[0], 0)

    def test_a_read_that_sets_a_watch_past_a_limit_fails(self):
        first, second = self.connect(), self.connect()
        first.request(EXISTS, path_and_watch("/watched/1", True))
        self.set_limit("/watched", "--watches=2")
        second.request(EXISTS, path_and_watch("/watched/2", True))
        second.request(EXISTS, path_and_watch("/watched-not", True))
        refused = self.ensemble.fresh_metrics(1)["tenant_watches_refused_total"]
        self.assertEqual(second.request(EXISTS, path_and_watch("/watched/3", True))[0], SYSTEM_ERROR)
        self.assertEqual(second.request(EXISTS, path_and_watch("/watched/3"))[0], NO_NODE)
        self.ensemble.wait_for_metric(1, "tenant_watches_refused_total", equal=refused + 1)
        self.ensemble.server_log(1).wait_for("tenant /watched is at its limit of 2 watches")

    def test_sighup_reloads_the_limits_of_the_file_and_those_set_at_run_time_replace_them(self):
        def reload(limits):
            self.ensemble.configure(1, {"limits": limits})
            self.ensemble.signal(1, signal.SIGHUP)

        def wait_for_rate(rate):
            self.ensemble.wait_for(lambda: self.tenants().get("sasl:bob", {}).get("limits", {}).get("requests") == rate,
                                   "the rate is %s" % rate)

        reload('[{tenant = "sasl:bob", requests = 5, bytes = "1KiB"}]')
        wait_for_rate(5)
        self.limit("set", "sasl:bob", "--requests=9")
        wait_for_rate(9)
        self.limit("remove", "sasl:bob")
        wait_for_rate(5)
        reload("[]")
        wait_for_rate(None)

    def test_top_shows_identities_and_protected_paths_to_a_superuser_only(self):
        owner = self.client(2, timeout=60, auth_data=[("digest", "busy:x")])
        owner.create("/vault", acl=[make_digest_acl("busy", "x", all=True)])
        owner.create("/vault/hidden", bytes(200_000))

        def top_path(login):
            owner.get("/vault/hidden")
            paths = json.loads(self.http("/console/api/top", 2, login))["paths"]
            return paths[0]["path"] if paths else None

        self.ensemble.wait_for(lambda: top_path(SUPERUSER) == "/vault/hidden", "the path is the busiest")
        self.ensemble.wait_for(lambda: top_path(None) == "/vault", "others see where the protected part begins")
        node = "--node=127.0.0.1:" + self.ensemble.setting(2, "http-port")
        code, out, errors = harness.run("top", node, "--auth=" + SUPERUSER)
        self.assertEqual(code, 0, errors)
        self.assertRegex(out, r"(?s)  127\.0\.0\.1 digest:busy\n.*  /vault/hidden\n")
        metrics = self.http("/metrics", 2)
        self.assertIn('troupe_top_path_bytes_per_second{path="/vault"}', metrics)
        self.assertIn('troupe_top_client_requests_per_second{client="127.0.0.1"}', metrics)
        for public in (metrics, self.http("/top", 2), self.http("/top", 2, "eve:fig"), harness.run("top", node)[1]):
            self.assertIn("/vault", public)
            self.assertNotIn("hidden", public)
            self.assertNotIn("digest:busy", public)


class SmallMemory(harness.EnsembleTest):
    processes = True
    size = 1
    settings = {"memory": '"128MiB"', "ballast": "false"}

    def connect(self, login):
        client = RawClient(self.ensemble.address(1))
        self.addCleanup(client.socket.close)
        client.connect(timeout_ms=40_000)
        client.request(AUTH, bytes(4) + string("digest") + string(login), AUTH_XID)
        return client

    def test_large_throttled_requests_do_not_stop_other_clients(self):
        self.ensemble.tool("limit", "set", "digest:slow", "--bytes=1B", "--dir=" + self.ensemble.directory)
        other = self.connect("other:x")
        for number in range(58):  # more than the pool
            self.connect("slow:x").send_request(CREATE, create_body("/slow", bytes(900_000)))
            self.assertEqual(other.request(EXISTS, path_and_watch("/"))[0], 0, number)
        self.ensemble.server_log(1).wait_for("wait for tenants' rates")
        self.assertEqual(other.request(CREATE, create_body("/other", bytes(1_000_000)))[0], 0)
        self.ensemble.tool("limit", "remove", "digest:slow", "--dir=" + self.ensemble.directory)


if __name__ == "__main__":
    harness.main()
