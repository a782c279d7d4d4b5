"""kazoo and the shell ask a custom actor with JSON, and get only the error codes that they know. json_questions.py SHOP_PLUGIN"""

import json
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402
from kazoo.exceptions import (BadArgumentsError, MarshallingError, NoAuthError, NoNodeError, SystemZookeeperError,  # noqa: E402
                              UnimplementedError)

PLUGIN = os.path.abspath(sys.argv.pop(1))
LARGE_ID = 1879432145678901249


def ask(client, actor, question, **options):
    path = "/zookeeper/ask/" + actor
    reply = client.create(path, json.dumps(question).encode(), **options)
    return json.loads((reply[0] if options.get("include_data") else reply)[len(path) + 1:])


def add(client, actor, amount, **options):
    return ask(client, actor, {"add": {"amount": amount}}, **options)["sum"]


class Questions(harness.EnsembleTest):
    processes = True
    settings = {"plugins": '["%s"]' % PLUGIN,
                "actors": "[" + ", ".join('{%s, callers="world:anyone"}' % entry for entry in (
                    'name="till", type="shop.till", ask-by-create=true', 'name="cli", type="shop.till"', 'name="echo", type="shop.echo"',
                    'name="main", type="shop.till", leader-only=true, ask-by-create=true',
                    'name="untyped", type="shop.untyped", ask-by-create=true', 'name="closed", type="shop.untyped"',
                    'name="closed-main", type="shop.untyped", leader-only=true')) + "]"}

    def shell(self, *words):
        return subprocess.run([harness.EXECUTABLE, "cli", "--dir=" + self.ensemble.directory, *words],
                              capture_output=True, text=True, timeout=90)

    def test_a_create_does_not_reach_an_actor_without_the_option(self):
        self.ensemble.wait_for_all()
        for actor in "closed", "closed-main":
            for node in self.ensemble.nodes:
                self.assertRaises(NoNodeError, ask, self.client(node), actor, {})
            self.assertEqual(self.shell("ask", actor, "hello").stdout, "hello\n")

    def test_kazoo_asks_the_actor_of_its_node_or_of_the_leader(self):
        leader = self.ensemble.leader()
        client = self.client(next(node for node in self.ensemble.nodes if node != leader))
        for actor in "till", "main":
            self.assertEqual(add(client, actor, 2), 2)
            self.assertRaises(MarshallingError, add, client, actor, "many")
            self.assertRaises(UnimplementedError, ask, client, actor, {"sub": {}})
            self.assertRaises(NoAuthError, add, client, actor, -1)
            self.assertRaises(SystemZookeeperError, add, client, actor, -2)
            self.assertRaises(BadArgumentsError, add, client, actor, 1, ephemeral=True)
            self.assertEqual(add(client, actor, 3, include_data=True), 5)
        self.assertEqual(add(self.client(leader), "main", 0), 5)
        self.assertEqual(add(self.client(leader), "till", 0), 0)
        self.assertRaises(NoNodeError, add, client, "nobody", 1)
        self.assertIsNone(client.exists("/zookeeper/ask"))

    def test_a_call_keeps_its_text_and_its_number(self):
        client = self.client()
        client.create("/zookeeper/call/shop.reserve", json.dumps({"seat": "/Müller"}).encode())
        self.assertIn("Müller", client.get_children("/"))
        client.create("/zookeeper/call/troupe.counter", json.dumps({"path": "/café", "create": True, "add": LARGE_ID}).encode())
        self.assertEqual(client.get("/café")[0], b"%d" % LARGE_ID)

    def test_a_built_in_type_does_not_cut_a_path_at_a_nul(self):
        client = self.client()
        client.create("/kept")
        with self.assertRaises((BadArgumentsError, NoNodeError)):
            client.create("/zookeeper/call/troupe.counter", json.dumps({"path": "/kept\0x", "create": True, "add": 1}).encode())
        self.assertEqual(client.get("/kept")[1].version, 0)

    def assert_repeats(self, actor):
        text = "Müller \x1b \U0001f3ad"
        self.assertEqual(ask(self.client(), actor, {"say": {"text": text, "id": LARGE_ID}}), {"text": text, "id": str(LARGE_ID)})

    def test_a_typed_question_to_a_view_keeps_its_text_and_its_number(self):
        self.assert_repeats("echo")

    def test_a_typed_question_to_another_actor_keeps_its_text_and_its_number(self):
        self.assert_repeats("till")

    def test_an_untyped_actor_gets_json_as_it_was_sent(self):
        question = json.dumps({"say": {"text": "Müller", "id": LARGE_ID}})
        self.assertEqual(self.shell("ask", "untyped", question).stdout, question + "\n")

    def test_an_answer_is_limited_to_what_every_client_accepts(self):
        client = self.client()
        question = {"a": "x" * ((256 << 10) - len('{"a": ""}'))}
        self.assertEqual(ask(client, "untyped", question), question)
        self.assertRaises(BadArgumentsError, ask, client, "untyped", {"a": question["a"] + "x"})

    def test_kazoo_does_not_get_the_code_of_an_application(self):
        client = self.client()
        client.create("/zookeeper/call/shop.reserve", b'{"seat": "/seat"}')
        self.assertRaises(SystemZookeeperError, client.create, "/zookeeper/call/shop.reserve", b'{"seat": "/seat"}')

    def test_the_shell_asks_with_json(self):
        def shell(**fields):
            return self.shell("ask", "cli", json.dumps({"add": fields}))

        self.assertEqual(shell(amount=4).stdout, '{"sum":4}\n')
        self.assertIn("the till is closed; error code 409", shell(amount=-2).stderr)
        self.assertIn("the request cannot be read: its schema has no field 'amuont'", shell(amuont=4).stderr)

    def test_the_shell_says_that_there_is_no_such_actor(self):
        self.assertIn("There is no such actor", self.shell("create", "/zookeeper/ask/nobody", "{}").stderr)

    def test_the_shell_says_where_the_message_of_a_failed_create_is(self):
        call = self.shell("create", "/zookeeper/call/shop.reserve", '{"seat": "nowhere"}')
        self.assertIn("the server log has its message", call.stderr)
        question = self.shell("create", "/zookeeper/ask/till", '{"add": {"amount": -2}}')
        self.assertIn("The command ask prints the actor's message", question.stderr)
        self.assertNotIn("disk space", call.stderr + question.stderr)


if __name__ == "__main__":
    harness.main()
