"""Who gets in, and how far: users of SASL, readers while there is no quorum, sessions that only one node knows."""

import os
import shutil
import tempfile

import harness
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError, NotReadOnlyCallError
from kazoo.protocol.states import KeeperState
from kazoo.security import make_acl

JAAS = """\
Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
    user_ann="her password"
    user_root="1";
};
"""


class Access(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.mkdtemp(prefix="access-")
        users = os.path.join(cls.directory, "jaas.conf")
        with open(users, "w") as f:
            f.write(JAAS)
        cls.settings = {"sasl-users": '"%s"' % users, "sasl-super-user": '"root"', "read-only-mode": "true",
                        "local-sessions": "true", "tick": "200ms"}
        super().setUpClass()

    @classmethod
    def tearDownClass(cls):
        super().tearDownClass()
        shutil.rmtree(cls.directory, ignore_errors=True)

    def login(self, user, password):
        return self.client(sasl_options={"mechanism": "DIGEST-MD5", "username": user, "password": password})

    def local_sessions(self, node):
        """Reads once on purpose: the node must count a session before it replies."""
        return harness.parse_metrics(harness.four_letter_word(self.ensemble.address(node), "mntr"))["local_sessions"]

    def test_users_of_sasl_own_what_an_acl_gives_them(self):
        ann = self.login("ann", "her password")
        path = self.place(ann) + "/hers"
        ann.create(path, b"x", acl=[make_acl("sasl", "ann", all=True)])
        self.assertEqual(ann.get(path)[0], b"x")
        stranger = self.client()
        stranger.sync(path)
        with self.assertRaises(NoAuthError):
            stranger.get(path)
        root = self.login("root", "1")
        root.sync(path)
        self.assertEqual(root.get(path)[0], b"x")
        # It is connected only until it has told who it is: `start` could miss that moment.
        stranger = KazooClient(self.ensemble.connect, sasl_options={"mechanism": "DIGEST-MD5", "username": "ann", "password": "wrong"})
        self.addCleanup(stranger.close)
        self.addCleanup(stranger.stop)
        states = []
        stranger.add_listener(lambda _: states.append(stranger.client_state))
        stranger.start_async()
        harness.wait_until(lambda: KeeperState.AUTH_FAILED in states, "a wrong password is refused")

    def test_a_node_without_a_quorum_serves_readers(self):
        writer = self.client()
        path = self.place(writer)
        left, *others = self.ensemble.nodes
        reader = self.client(left)
        reader.sync(path)
        for node in others:
            self.ensemble.kill(node)
        address = self.ensemble.address(left)
        harness.wait_until(lambda: harness.four_letter_word(address, "isro") == "ro", "readers are served")
        self.assertEqual(self.ensemble.mode(left), "read-only")
        reader = self.client(left, read_only=True)
        self.assertEqual(reader.client_state, KeeperState.CONNECTED_RO)
        self.assertEqual(reader.get(path)[0], b"")
        with self.assertRaises(NotReadOnlyCallError):
            reader.set(path, b"x")
        for node in others:
            self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.assertEqual(harness.four_letter_word(address, "isro"), "rw")
        self.client(left).set(path, b"x")

    def test_a_local_session_costs_nothing_until_it_creates_an_ephemeral_znode(self):
        # A new ensemble opens global sessions until it has raised its feature level.
        harness.wait_until(lambda: self.client(1) and self.local_sessions(1) > 0, "node 1 opens local sessions")
        client = self.client(1)
        home = self.place(client)
        before = self.local_sessions(1)
        for opened in range(1, 6):  # no commit follows these, and the metric must not wait for a tick
            self.client(1)
            self.assertEqual(self.local_sessions(1), before + opened)
        client.create(home + "/e", ephemeral=True)
        self.assertEqual(self.local_sessions(1), before + 4)
        other = self.client(2)
        other.sync(home)
        self.assertEqual(other.exists(home + "/e").ephemeralOwner, client.client_id[0])
        client.stop()
        other.sync(home)
        self.assertIsNone(other.exists(home + "/e"))


if __name__ == "__main__":
    harness.main()
