"""No way out of a node gives a caller more names or data than plain reads do (docs/security.md, "What a caller can see").

Every name and value of a small tree contains a marker. A caller first crawls the tree with getChildren and getData, and then
tries each way; a marker in an answer that the crawl did not find is a leak. The tree's owner tries each way too, which shows that
the probe would see a leak.

The tables below classify every opcode, request type, four-letter word, admin command and HTTP route. They are compared with the
product's own lists, so a new way fails this test until it has a row here.
"""

import base64
import itertools
import json
import re
import socket
import struct
import subprocess
import urllib.error
import urllib.parse
import urllib.request

import harness
import raw_client as raw
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl, make_digest_acl
from raw_client import path_and_watch, string, strings

OWNER, STRANGER, ANONYMOUS = "ann:apple", "eve:fig", None
MARKER = re.compile(r"MARK_[A-Z]+_(?:NAME|DATA)")
NOT_AUTHENTICATED = -124

# ---- What a way may reveal

NOTHING = "no name and no data, not even to the owner"
BY_ACL = "what plain reads give the caller"
PATHS = "any path to anybody, as in ZooKeeper, but no data; nothing under enforce-auth-schemes"


def integer(number):
    return struct.pack(">i", number)


def multi_of(*parts):
    return b"".join(struct.pack(">i?i", op, False, -1) + body for op, body in parts) + struct.pack(">i?i", -1, True, -1)


def returning_watches(path, since, lists):
    return struct.pack(">q", since) + strings([path]) * lists


WRONG_VERSION = integer(999)

# By the names of zk::op: (what it may reveal, request bodies for a path and for a zxid from before the tree). Each request is sent
# for each of Tree.known_paths. Then the owner changes the tree, so that watches fire. A text in place of the bodies says why there
# is no such probe.
OPCODES = {
    "exists": (NOTHING, lambda p, z: [path_and_watch(p, True)]),
    "get_data": (BY_ACL, lambda p, z: [path_and_watch(p, True)]),
    "get_children": (BY_ACL, lambda p, z: [path_and_watch(p, True)]),
    "get_children2": (BY_ACL, lambda p, z: [path_and_watch(p, True)]),
    "get_acl": (BY_ACL, lambda p, z: [string(p)]),
    "get_all_children_number": (NOTHING, lambda p, z: [string(p)]),
    "get_ephemerals": (NOTHING, lambda p, z: [string(p)]),  # of other sessions
    "multi_read": (BY_ACL, lambda p, z: [multi_of((raw.GET_DATA, path_and_watch(p)), (raw.GET_CHILDREN, path_and_watch(p)))]),
    "who_am_i": (NOTHING, lambda p, z: [b""]),
    "sync": (NOTHING, lambda p, z: [string(p)]),
    "add_watch": (BY_ACL, lambda p, z: [string(p) + integer(mode) for mode in (0, 1)]),
    "set_watches": (NOTHING, lambda p, z: [returning_watches(p, z, 3)]),
    "set_watches2": (BY_ACL, lambda p, z: [returning_watches(p, z, 5)]),
    "check_watches": (NOTHING, lambda p, z: [string(p) + integer(3)]),
    "remove_watches": (NOTHING, lambda p, z: [string(p) + integer(3)]),
    "create": (NOTHING, lambda p, z: [raw.create_body(p), raw.create_body(p + "/new-", flags=2)]),
    "create2": (NOTHING, lambda p, z: [raw.create_body(p), raw.create_body(p + "/new-", flags=2)]),
    "create_container": (NOTHING, lambda p, z: [raw.create_body(p, flags=4)]),
    "create_ttl": (NOTHING, lambda p, z: [raw.create_body(p, flags=5) + struct.pack(">q", 60000)]),
    "set_data": (NOTHING, lambda p, z: [string(p) + string("") + WRONG_VERSION]),
    "set_acl": (NOTHING, lambda p, z: [string(p) + raw.OPEN_ACL + WRONG_VERSION]),
    "del": (NOTHING, lambda p, z: [string(p) + WRONG_VERSION]),
    "delete_container": (NOTHING, lambda p, z: [string(p)]),
    "multi": (NOTHING, lambda p, z: [multi_of((raw.CHECK, string(p) + integer(-1)), (raw.CREATE2, raw.create_body(p)))]),
    "filtered_list": (BY_ACL, lambda p, z: [path_and_watch(p) + bytes([kind]) for kind in range(3)]),
    "list_with_stat_and_data": (BY_ACL, lambda p, z: [path_and_watch(p) + b"\0\1\1"]),
    "list_recursive": (BY_ACL, lambda p, z: [string(p) + integer(1000)]),
    "check_not_exists": (NOTHING, lambda p, z: [string(p) + WRONG_VERSION]),
    "check_stat": (NOTHING, lambda p, z: [string(p) + integer(-1) + b"\xff" * 68]),
    "create_if_not_exists": (NOTHING, lambda p, z: [raw.create_body(p)]),
    "try_remove": (NOTHING, lambda p, z: [string(p) + WRONG_VERSION]),
    "remove_recursive": (NOTHING, lambda p, z: [string(p) + integer(0)]),
    "check": (NOTHING, "a part of multi"),
    "call": (BY_ACL, "test_request_types"),
    "subscribe": (BY_ACL, "test_subscriptions"),
    "ask": (NOTHING, "a plug-in's actor decides what it answers; the shipped change feed answers with a zxid"),
    "settle": (NOTHING, "repeats the replies to the session's own writes"),
    "reconfig": (NOTHING, "answers with /zookeeper/config, which everybody may read"),
    **{name: (NOTHING, "takes no path") for name in ("ping", "auth", "sasl", "create_session", "close_session", "hand_over", "raise_level", "unsubscribe")},
    **{name: (NOTHING, "is not a request") for name in ("notification", "error")},
}

# (what it may reveal, requests for a path)
REQUEST_TYPES = {
    "troupe.list": (BY_ACL, lambda p: [{"path": p, "withData": True, "withStat": True, "asText": True}, {"path": p, "unordered": True}]),
    "troupe.queue-take": (BY_ACL, lambda p: [{"path": p, "prefix": prefix, "asText": True} for prefix in ("relocked", "MARK")]),
    "troupe.lock": (BY_ACL, lambda p: [{"path": p, "onlyIfFree": True}, {"path": p}]),
    "troupe.counter": (NOTHING, lambda p: [{"path": p}]),
    "troupe.bulk-update": (NOTHING, lambda p: [{"items": [{"path": p, "action": "check", "version": 999}]}]),
    "troupe.delete-recursive": (NOTHING, lambda p: [{"path": p, "max": 1}, {"path": p, "keepTop": True}]),
    "troupe.revoked": (NOTHING, lambda p: [{"certificates": ["1:+01"]}, {"certificates": [p]}]),
    "troupe.types": (NOTHING, lambda p: [{}]),
}

WORDS = {
    **dict.fromkeys("dump wchc wchp".split(), PATHS),
    **dict.fromkeys("apiv conf cons crst diag dirs envi ftfl gtmk hash isro lgif mntr rchk ruok srst srvr stat stmk wchs".split(), NOTHING),
}

COMMANDS = {
    **dict.fromkeys("dump watches watches_by_path".split(), PATHS),
    "snapshot": NOTHING,  # These callers are not superusers, and the root is open. tests/tools/snapshot_command.py has the others.
    **dict.fromkeys("""configuration connection_stat_reset connections dirs environment get_trace_mask hash initial_configuration
                       is_read_only last_snapshot leader monitor observer_connection_stat_reset observers ruok server_stats
                       set_trace_mask shed_connections stat_reset stats system_properties voting_view watch_summary zabstate""".split(), NOTHING),
}

# Below /console/api/.
CONSOLE_READS = {"overview": NOTHING, "connections": NOTHING, "watchers": NOTHING, "ephemerals": PATHS, "children": BY_ACL,
                 "znode": BY_ACL, "changes": BY_ACL, "top": NOTHING, "history": NOTHING, "backups": NOTHING, "export": BY_ACL,
                 "subtrees": BY_ACL, "session": NOTHING}
CONSOLE_WRITES = {"create": NOTHING, "set": NOTHING, "set-acl": NOTHING, "delete": NOTHING}

ROUTES = dict.fromkeys("/ /metrics /healthz /readyz /commands /commands/ /status /why /top".split(), NOTHING)
ROUTE_PREFIXES = {"/console", "/console/api/"}  # the tables above, and the console's static files


def source(name):
    return (harness.SOURCE / name).read_text()


def opcode_numbers():
    body = re.search(r"enum class op\b.*?\{(.*?)\};", source("schema/zookeeper.hpp"), re.S)[1]
    return {name: int(number.replace("'", "")) for name, number in re.findall(r"(?m)^\s*(\w+) = (-?[\d']+)", body)}


def markers(answer):
    return set(MARKER.findall(answer.decode("latin-1") if isinstance(answer, bytes) else answer))


class Tree:
    """A fresh tree, because some ways delete znodes."""

    numbers = itertools.count()

    def __init__(self, owner):
        self.owner = owner
        self.top = top = "/tree-%d" % next(self.numbers)
        # The names in an ACL are protected like data.
        self.private = [make_digest_acl(*OWNER.split(":"), all=True), make_digest_acl("MARK_ACL_DATA", "x", read=True)]
        self.known_paths = [top + "/relocked", top + "/locked", top + "/dropbox", top]
        self.since = owner.create(top, b"MARK_PUBLIC_DATA", include_data=True)[1].czxid
        owner.create(top + "/locked", b"MARK_LOCKED_DATA", self.private)
        # Everybody may create children here, but may not list them.
        owner.create(top + "/dropbox", b"", self.private + [make_acl("world", "anyone", create=True)])
        # This znode is open to all at first, and the transaction log still says so.
        owner.create(top + "/relocked", b"MARK_RELOCKED_DATA")
        owner.set_acls(top + "/relocked", self.private)
        self.add_children()

    def add_children(self):
        for name, data, acl in (("/locked/MARK_SECRET_NAME-", b"MARK_SECRET_DATA", self.private),
                                ("/dropbox/MARK_ENTRY_NAME-", b"MARK_ENTRY_DATA", self.private),
                                ("/locked/MARK_UNLISTED_NAME-", b"MARK_UNLISTED_DATA", None)):
            path = self.owner.create(self.top + name, data, acl, ephemeral=True, sequence=True)
            self.owner.get(path, watch=lambda event: None)

    def change(self):
        """Fires every kind of watch, and leaves the same markers."""
        for path in self.known_paths:
            self.owner.set(path, self.owner.get(path)[0])
        for parent in (self.top + "/locked", self.top + "/dropbox"):
            for child in self.owner.get_children(parent):
                path = parent + "/" + child
                self.owner.set(path, self.owner.get(path)[0])
                self.owner.delete(path)
        self.add_children()


class RecordingClient(raw.RawClient):
    """Keeps every byte that the node sends."""

    def __init__(self, address, user):
        super().__init__(address, harness.PATIENCE_S)
        self.received = b""
        self.connect(timeout_ms=30000)
        if user:
            self.request(raw.AUTH, auth_body(user), raw.AUTH_XID)

    def receive_frame(self):
        frame = super().receive_frame()
        self.received += frame
        return frame

    def call(self, op, body):
        if self.request(op, body)[0] == NOT_AUTHENTICATED:
            raise raw.Closed()


def auth_body(user):
    return integer(0) + string("digest") + string(user)


def data_literal(data):
    return '0x"%s"' % data.hex() if data else '""'


def capnp(conversion, struct_name, message):
    return subprocess.run(["capnp", "convert", "--short", conversion, str(harness.SOURCE / "schema/client.capnp"), struct_name],
                          input=message, stdout=subprocess.PIPE, check=True).stdout


class RecordingActorClient:
    """The same for the actor port (schema/client.capnp)."""

    def __init__(self, address, user):
        self.socket = socket.create_connection(address, timeout=harness.PATIENCE_S)
        self.stream = self.socket.makefile("rb")
        self.received = b""
        self.calls = 0
        self.exchange("(hello = (timeoutMs = 30000))", b"welcome")
        if user:
            self.call(raw.AUTH, auth_body(user))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stream.close()
        self.socket.close()

    def exchange(self, text, awaited):
        message = capnp("text:binary", "FromClient", text.encode())
        self.socket.sendall(struct.pack("<IHH", len(message), 5, 0) + message)
        while True:
            header = self.stream.read(8)
            if not header:
                raise raw.Closed()
            frame = self.stream.read(struct.unpack("<I", header[:4])[0])
            self.received += frame
            answer = capnp("binary:text", "ToClient", frame)
            if b"error = %d" % NOT_AUTHENTICATED in answer:
                raise raw.Closed()
            if awaited in answer:
                return

    def call(self, op, *bodies):
        """Sends one request for each body, and waits for the last response."""
        requests = []
        for body in bodies:
            self.calls += 1
            requests.append('(call = %d, op = %d, body = %s)' % (self.calls, op, data_literal(body)))
        self.exchange("(requests = [%s])" % ", ".join(requests), b"(call = %d," % self.calls)


class Disclosure(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"slow-request": "1ms", "four-letter-words": '["*"]'}  # The first gives /why requests to report.
    enforced = False

    def setUp(self):
        self.owner = self.login(OWNER)
        tree = Tree(self.owner)
        self.readable = {user: self.crawl(user, tree.top) for user in (ANONYMOUS, STRANGER, OWNER)}
        self.assertEqual(self.readable[STRANGER], {"MARK_PUBLIC_DATA"})
        self.assertEqual(len(self.readable[OWNER]), 10)

    def login(self, user):
        return self.client(1, timeout=30, auth_data=[("digest", user)] if user else None)

    def crawl(self, user, top):
        """The markers that plain reads give."""
        if self.enforced and user is ANONYMOUS:
            return set()  # test_opcodes shows that its reads are refused
        client, found, paths = self.login(user), set(), [top]
        for path in paths:
            found |= markers(path)
            try:
                found |= markers(client.get(path)[0]) | markers(str(client.get_acls(path)[0]))
                paths += [path + "/" + child for child in client.get_children(path)]
            except NoAuthError:
                pass
        return found

    def check(self, way, reveals, probe):
        """`probe(user)` returns all that the node has answered."""
        for user in (ANONYMOUS, STRANGER, OWNER):
            with self.subTest(way=way, user=user):
                seen = markers(probe(user))
                if reveals == NOTHING or (reveals == PATHS and self.enforced):
                    self.assertEqual(seen, set())
                elif reveals == PATHS:
                    self.assertEqual(seen, {marker for marker in self.readable[OWNER] if marker.endswith("_NAME")})
                elif user == OWNER:
                    self.assertTrue(seen - self.readable[STRANGER], "the probe reaches nothing that is protected")
                else:
                    self.assertEqual(seen - self.readable[user], set())

    # ---- The client port and the actor port

    def converse(self, client_type, user, conversation):
        port = self.ensemble.setting(1, "actor-port" if client_type is RecordingActorClient else "client-port")
        with client_type(("127.0.0.1", int(port)), user) as client:
            try:
                conversation(client)
                client.call(raw.SYNC, string("/"))  # its reply follows all earlier events
                client.call(raw.CLOSE, b"")
            except raw.Closed:
                self.assertTrue(self.enforced and user is ANONYMOUS, "the node closed the connection")
            return client.received

    def test_opcodes(self):
        numbers = opcode_numbers()
        self.assertEqual(set(numbers), set(OPCODES), "classify each opcode in OPCODES")
        tree = Tree(self.owner)
        for name, (reveals, bodies) in OPCODES.items():
            if isinstance(bodies, str):
                continue

            def conversation(client):
                for path in tree.known_paths:
                    for body in bodies(path, tree.since):
                        client.call(numbers[name], body)
                if "watch" in name or name in ("exists", "get_data", "get_children", "get_children2"):
                    tree.change()
            self.check(name, reveals, lambda user: self.converse(RecordingClient, user, conversation))

    def test_subscriptions(self):
        subscribe = opcode_numbers()["subscribe"]
        for start in ("the past", "the present state", "now"):
            tree = Tree(self.owner)
            since = {"the past": tree.since, "the present state": 0, "now": -1}[start]
            wanted = itertools.product(tree.known_paths, ("node", "children", "subtree"))
            texts = ['(subscription = %d, path = "%s", scope = %s, since = %d)' % (number, path, scope, since)
                     for number, (path, scope) in enumerate(wanted, 1)]
            bodies = [capnp("text:binary", "Subscribe", text.encode()) for text in texts]

            def conversation(client):
                client.call(subscribe, *bodies)
                tree.change()
            self.check("subscription from " + start, BY_ACL, lambda user: self.converse(RecordingActorClient, user, conversation))

    def test_request_types(self):
        prefix = "/zookeeper/call/"
        listed = json.loads(self.owner.create(prefix + "troupe.types").removeprefix(prefix + "troupe.types/"))
        self.assertEqual({row["name"] for row in listed["types"]}, set(REQUEST_TYPES), "classify each type in REQUEST_TYPES")
        call = opcode_numbers()["call"]
        for name, (reveals, requests_for) in REQUEST_TYPES.items():
            def requests():
                return [json.dumps(request).encode() for path in Tree(self.owner).known_paths for request in requests_for(path)]

            def by_create(client):
                for request in requests():
                    client.call(raw.CREATE, raw.create_body(prefix + name, request))

            def by_call(client):  # only actor clients get the text of an error
                texts = ['(type = "%s", request = %s)' % (name, data_literal(request)) for request in requests()]
                client.call(call, *(capnp("text:binary", "Call", text.encode()) for text in texts))
            self.check(name + " by create", reveals, lambda user: self.converse(RecordingClient, user, by_create))
            self.check(name + " by call", reveals, lambda user: self.converse(RecordingActorClient, user, by_call))

    def test_four_letter_words(self):
        declared = re.findall(r'\.name = "(\w{4})"', source("actors/admin/four_letter_words.cpp"))
        self.assertEqual(set(declared), set(WORDS), "classify each word in WORDS")
        for word, reveals in WORDS.items():
            answer = harness.four_letter_word(self.ensemble.address(1), word + "\0" * 8, harness.PATIENCE_S)  # the mask of stmk
            self.assertTrue(answer or word == "hash", word)
            self.check(word, reveals, lambda user: answer)
            with self.subTest(word):
                self.assertEqual("demands a login" in answer, self.enforced and reveals == PATHS)

    # ---- The HTTP port

    def http(self, route, user, body=None, **parameters):
        """(status, text)"""
        address = "http://127.0.0.1:%s%s?%s" % (self.ensemble.setting(1, "http-port"), route, urllib.parse.urlencode(parameters))
        headers = {"Authorization": "Basic " + base64.b64encode(user.encode()).decode()} if user else {}
        try:
            answer = urllib.request.urlopen(urllib.request.Request(address, body, headers), timeout=harness.PATIENCE_S)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        with answer:
            return answer.status, answer.read().decode()

    def test_admin_commands(self):
        listed = re.findall(r'href="/commands/(\w+)"', self.http("/commands", ANONYMOUS)[1])
        self.assertEqual(set(listed), set(COMMANDS), "classify each command in COMMANDS")
        for name, reveals in COMMANDS.items():
            def probe(user):
                status, text = self.http("/commands/" + name, user)
                if name == "snapshot":
                    self.assertIn(status, (401, 403), text)
                else:
                    self.assertEqual(status, 405 if name == "shed_connections" else 403 if self.enforced and reveals == PATHS else 200, text)
                return text
            self.check(name, reveals, probe)

    def test_console(self):
        declared = re.findall(r'what == "([\w-]+)"', source("server/http/console_api.cpp"))
        self.assertEqual(set(declared), {*CONSOLE_READS, *CONSOLE_WRITES}, "classify each route in CONSOLE_READS or CONSOLE_WRITES")
        tree = Tree(self.owner)
        for name, reveals in {**CONSOLE_READS, **CONSOLE_WRITES}.items():
            def probe(user):
                answers = ""
                body = b"" if name in CONSOLE_WRITES else None
                if name == "set-acl":
                    body = b'[{"scheme": "world", "id": "anyone", "permissions": "r"}]'
                for path, more in itertools.product(tree.known_paths, ({}, {"containing": "A", "existence": "true"})):
                    status, text = self.http("/console/api/" + name, user, body, path=path, version=999, **more)
                    self.assertIn(status, (200, 403, 409), text)
                    answers += text + base64.b64decode(json.loads(text).get("data", "")).decode()
                return answers
            self.check("console: " + name, reveals, probe)

    def test_the_watchers_of_a_znode_are_listed_only_for_its_readers_under_enforcement(self):
        path = Tree(self.owner).top + "/locked"
        refused = 403 if self.enforced else 200
        statuses = [self.http("/console/api/watchers", user, path=path)[0] for user in (ANONYMOUS, STRANGER, OWNER)]
        self.assertEqual(statuses, [refused, refused, 200])

    def test_other_routes(self):
        declared = re.findall(r'"(/[\w/.-]*)"', source("server/http/server.cpp"))
        declared += ["/commands", "/commands/"]  # the default of http-commands-path
        self.assertEqual(set(declared) - {"/proc/self/fd"}, {*ROUTES, *ROUTE_PREFIXES}, "classify each route in ROUTES")
        questions = ({"slow": ""}, {"lately": ""}, {"session": self.owner.client_id[0]})
        for route, reveals in ROUTES.items():
            def probe(user):
                answers = [self.http(route, user, **question) for question in questions]
                self.assertEqual({status for status, _ in answers}, {200})
                return "".join(text for _, text in answers)
            self.check(route, reveals, probe)


class DisclosureWithEnforcedAuthentication(Disclosure):
    settings = {**Disclosure.settings, "enforce-auth-schemes": '["digest"]'}
    enforced = True


if __name__ == "__main__":
    harness.main()
