"""A view, and an actor that reads the feed, are never behind their caller. Argument: the plug-in of plugins/following.cpp."""

import contextlib
import json
import pathlib
import random
import re
import signal
import subprocess
import sys

import harness
import secured
from kazoo.exceptions import BadArgumentsError, KazooException, NoAuthError, SystemZookeeperError
from kazoo.security import make_acl
from status_reads import wait_for_finding, wait_for_status

PLUGINS = json.dumps([sys.argv.pop(1)])
OWNERS = b'{"owners"}'
RELOADS = "view 'view' loads its subtree again, because the transaction log"


def ask_async(client, actor, question=b"{}"):
    return client.create_async("/zookeeper/ask/" + actor, question)


def answer_of(asked):
    return json.loads(re.sub(r"^[/a-z]*/", "", asked.get(harness.PATIENCE_S)))


def ask(client, actor="view", question=b"{}"):
    return answer_of(ask_async(client, actor, question))


def wait_for_all(requests):
    for request in list(requests):
        request.get(harness.PATIENCE_S)


def summary_of(client):
    """What the view must answer: the number of znodes, and the sum of their versions."""
    paths = ["/viewed"] + ["/viewed/" + name for name in client.get_children("/viewed")]
    return [len(paths), sum(stat.get().version for stat in [client.exists_async(path) for path in paths])]


class ViewTest(secured.SecuredTest):
    def setUp(self):
        self.leader = self.ensemble.wait_for_all()
        self.follower = self.ensemble.followers()[0]
        self.writer = self.client(self.leader, timeout=30)
        for path in "/viewed", "/read":
            self.writer.ensure_path(path)

    def tearDown(self):
        self.assertNotIn("inconsistent: ", self.ensemble.server_log().flushed())

    def poison(self, node):
        """Makes the view of one node throw in `apply`."""
        log = self.ensemble.server_log(node).from_now()
        self.writer.set("/viewed", b"poison view %d" % node)
        log.wait_for("poisoned")
        log.wait_for("actor 'view' has started")

    @contextlib.contextmanager
    def held(self, node, function):
        """The view stands still in this function. Yields a condition that is true once it does."""
        hold = pathlib.Path(self.ensemble.path(node, "hold-" + function))
        hold.touch()
        try:
            yield hold.read_text
        finally:
            hold.unlink()


class CurrentAnswers(ViewTest):
    settings = {"plugins": PLUGINS, "peer-timeout": "30s", "sync-timeout": "30s",
                "actors": '[{name="view", type="test.view"}, {name="reader", type="test.reader", ask-by-create=true, callers="x509:CN=app"}, '
                          '{name="rooted", type="test.view", callers-chroot="/tenant"}, '
                          '{name="leading", type="test.view", leader-only=true}]'}

    def test_an_answer_has_the_callers_own_write_also_if_that_is_in_flight(self):
        for node in self.leader, self.follower:
            client = self.client(node)
            client.sync("/")
            znodes, versions = summary_of(client)
            for i in range(100):
                writes = [client.set_async(path, b"") for path in ("/read", "/viewed")]
                if i % 2 == 0:
                    wait_for_all(writes)
                questions = [ask_async(client, actor) for actor in ("leading", "view", "reader")]
                expected = [znodes, versions + i + 1]
                self.assertEqual(list(map(answer_of, questions)), [expected, expected, writes[0].get().version])

    def test_the_first_answer_after_a_restart_is_current(self):
        wait_for_all(self.writer.set_async(path, b"") for path in ("/viewed", "/read") for _ in range(1500))
        expected = [summary_of(self.writer), self.writer.exists("/read").version]
        self.ensemble.kill(self.follower)
        self.ensemble.restart(self.follower)
        client = self.client(self.follower)
        self.assertEqual([answer_of(one) for one in [ask_async(client, "view"), ask_async(client, "reader")]], expected)

    def test_a_first_state_of_many_parts_is_consistent_although_clients_write_meanwhile(self):
        paths = [f"/viewed/large-{i}" for i in range(600)]
        wait_for_all(self.writer.create_async(path, bytes(20_000)) for path in paths)
        seed = random.getrandbits(32)
        print("seed", seed)
        chance = random.Random(seed)

        def change_some():
            for path in chance.sample(paths, 20):
                self.writer.set(path, b"")
            for _ in range(5):
                self.writer.delete(paths.pop(chance.randrange(len(paths))))
            paths.append(self.writer.create("/viewed/new-", sequence=True))

        client = self.client(self.follower)
        with self.held(self.follower, "load") as is_held:
            self.poison(self.follower)
            harness.wait_until(is_held, "the view loads its first part")
            for _ in range(5):
                change_some()
            client.sync("/")  # The node serves while its view stands still in the first part.
        change_some()
        client.sync("/")
        self.assertEqual(ask(client), summary_of(client))
        self.ensemble.server_log(self.follower).assert_lacks("loads its subtree again")

    def test_a_view_that_has_followed_knows_the_owner_of_an_ephemeral_as_one_that_was_loaded(self):
        self.writer.create("/viewed/mine", ephemeral=True)
        self.writer.set("/viewed/mine", b"before the loading")
        self.poison(self.follower)
        client = self.client(self.follower)
        for _ in range(2):
            for asker in self.writer, client:
                self.assertEqual(ask(asker, question=OWNERS)["/viewed/mine"], self.writer.client_id[0])
            client.set("/viewed/mine", b"after the loading")
        self.writer.delete("/viewed/mine")

    def test_a_view_with_a_chroot_sees_the_paths_of_its_callers(self):
        self.writer.create("/tenant/viewed/piece", makepath=True)
        self.assertEqual(ask(self.writer, "rooted/tenant", OWNERS), {"/viewed": 0, "/viewed/piece": 0})
        for actor in "rooted", "rooted/other", "view/tenant":
            self.assertRaises(BadArgumentsError, ask, self.writer, actor)

    def test_pipelined_questions_wait_for_their_turn(self):
        clients = [self.client(self.follower, timeout=30) for _ in range(6)]
        for actor, node in ("view", self.follower), ("leading", self.leader):
            with self.held(node, "apply") as is_held:
                clients[0].set("/viewed", b"")
                harness.wait_until(is_held, "the view stands still")
                questions = [ask_async(client, actor) for client in clients for _ in range(170)]
            self.assertEqual(list(map(answer_of, questions)), [summary_of(clients[0])] * len(questions))

    def test_an_exception_fails_one_question_or_restarts_the_view(self):
        self.assertRaises(SystemZookeeperError, ask, self.writer, question=b'"throw"')
        self.assertEqual(ask(self.writer), summary_of(self.writer))
        self.assertNotIn("a bad question", self.ensemble.server_log(self.leader).flushed())
        self.poison(self.leader)
        self.assertEqual(ask(self.writer), summary_of(self.writer))

    def test_a_graceful_stop_is_no_failure_of_an_actor(self):
        log = self.ensemble.server_log(self.follower).from_now()
        for _ in range(5):
            self.ensemble.signal(self.follower, signal.SIGTERM)
            harness.wait_until(lambda: not self.ensemble.runs(self.follower), "the node has stopped")
            self.ensemble.restart(self.follower)
            self.ensemble.wait_for_all()
        log.assert_lacks("restarting it")


class Access(ViewTest):
    settings = {"plugins": PLUGINS,
                "actors": '[{name="view", type="test.view"}, {name="leading", type="test.view", leader-only=true}, '
                          '{name="public", type="test.view", callers="x509:CN=app"}]'}

    def assert_access(self, login, is_allowed):
        """Asks both views through the client port and the actor port of the leader and of a follower."""
        for node in self.leader, self.follower:
            client = self.client(node, login=login)
            client.sync("/")
            actor_port = "127.0.0.1:%s" % self.ensemble.setting(node, "secure-actor-port")
            for actor in "view", "leading":
                shell = subprocess.run([harness.EXECUTABLE, "cli", "--server=%s:%d" % self.ensemble.address(node),
                                        *self.ensemble.login(login), "ask", "-s", actor_port, actor, "{}"],
                                       capture_output=True, text=True, timeout=90)
                if is_allowed:
                    self.assertEqual(ask(client, actor), json.loads(shell.stdout))
                else:
                    self.assertRaises(NoAuthError, ask, client, actor)
                    self.assertIn("needs the permission READ on /viewed", shell.stderr)

    def test_one_protected_znode_closes_the_view_unless_its_callers_are_named(self):
        admin = self.client(self.leader, login="admin")
        only_admin = [make_acl("x509", "CN=admin", all=True)]
        admin.ensure_path("/viewed/users")
        admin.create("/viewed/users/ann", b"secret", acl=only_admin)
        self.assert_access("app", False)
        self.assert_access("admin", True)
        self.assertEqual(ask(self.writer, "public"), [3, 0])
        self.poison(self.follower)
        self.assert_access("app", False)
        admin.set_acls("/viewed/users/ann", [make_acl("x509", "CN=app", read=True)])
        self.assert_access("app", True)
        admin.set_acls("/viewed/users/ann", only_admin)
        self.assert_access("app", False)
        admin.delete("/viewed/users", recursive=True)
        self.assert_access("app", True)

    def test_only_a_client_that_may_read_the_top_znode_or_its_nearest_ancestor_may_ask(self):
        admin = self.client(self.leader, login="admin")
        all_but_read = [make_acl("world", "anyone", write=True, create=True, delete=True, admin=True)]
        self.assert_access("app", True)
        admin.set_acls("/viewed", all_but_read)
        self.assert_access("app", False)
        self.assert_access("admin", True)
        admin.delete("/viewed")
        self.assert_access("app", True)
        admin.set_acls("/", all_but_read)
        self.assert_access("app", False)
        admin.create("/viewed", acl=[make_acl("x509", "CN=app", read=True), *all_but_read])
        self.assert_access("app", True)


class ShortLog(ViewTest):
    settings = {"plugins": PLUGINS, "actors": '[{name="view", type="test.view"}]', "memory": '"128MiB"', "ballast": "false",
                "log-retain": "10", "snapshot-distance": "100"}

    def write_until_trimmed(self, node):
        """Trims the transaction log of the node beyond all that exists now."""
        def write():
            wait_for_all(self.writer.set_async("/viewed", bytes(30_000)) for _ in range(100))

        for _ in range(3):  # A leader sends its newest 8 MiB of transactions from memory, even if its log was trimmed.
            write()
        self.ensemble.wait_for_metric(node, "log_base", above=self.writer.exists("/viewed").mzxid, meanwhile=write)

    def test_a_view_that_falls_behind_is_a_finding_and_is_right_again_after_the_log_was_trimmed(self):
        client = self.client(self.follower, timeout=30)
        ask(client)
        place = "--dir=" + self.ensemble.directory
        with self.held(self.follower, "apply"):
            client.set("/viewed", b"")
            asked = ask_async(client, "view")
            self.write_until_trimmed(self.follower)
            self.assertRaises(KazooException, answer_of, asked)
            wait_for_finding(place, "view-lagging", ": view", self.follower)
        client.sync("/")
        self.assertEqual(ask(client), summary_of(client))
        self.ensemble.server_log(self.follower).wait_for(RELOADS)
        wait_for_status(place, lambda now: "view-lagging" not in str(now["findings"]), "the view has caught up")

    def test_a_view_is_right_after_its_running_node_has_installed_a_snapshot(self):
        self.writer.create("/viewed/deleted")
        client = self.client(self.follower)
        client.sync("/")
        ask(client)
        process = self.ensemble.pid(self.follower)
        snapshots = self.ensemble.fresh_metrics(self.leader)["snap_count"]
        self.ensemble.pause(self.follower)
        try:
            self.ensemble.wait_for_metric(self.leader, "learners", equal=1)
            self.writer.delete("/viewed/deleted")
            self.write_until_trimmed(self.leader)
        finally:
            self.ensemble.resume(self.follower)
        self.ensemble.wait_for_metric(self.leader, "snap_count", above=snapshots)
        self.ensemble.wait_for_all()
        client = self.client(self.follower)
        self.assertEqual(ask(client), summary_of(self.writer))
        self.assertEqual(self.ensemble.pid(self.follower), process)


if __name__ == "__main__":
    harness.main()
