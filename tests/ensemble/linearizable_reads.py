"""Linearizable reads see every acknowledged write, and are not answered without a quorum."""


import harness
import raw_client
from harness import wait_until
from kazoo.exceptions import NotReadOnlyCallError

OPTION = [("troupe", "linearizable-reads")]


class ForOneConnection(harness.EnsembleTest):
    processes = True
    settings = {"ballast": "false", "read-only-mode": "true", "max-session-timeout": "120s"}
    auth_data = OPTION

    def setUp(self):
        self.ensemble.wait_for_all()
        wait_until(lambda: all(self.isro(node) == "rw" for node in self.ensemble.nodes), "every node has a quorum")
        self.leader = self.ensemble.wait_for_all()
        self.followers = [node for node in self.ensemble.nodes if node != self.leader]

    def isro(self, node):
        return harness.four_letter_word(self.ensemble.address(node), "isro")

    def test_a_read_at_any_node_sees_the_last_write(self):
        clients = [self.client(node, auth_data=self.auth_data) for node in self.ensemble.nodes]
        path = self.place(clients[0])
        for turn in range(45):
            value = b"%d" % turn
            clients[turn % 3].set(path, value)
            self.assertEqual(clients[turn // 3 % 3].get(path)[0], value)

    def test_a_leader_that_is_cut_off_does_not_answer(self):
        with raw_client.RawClient(self.ensemble.address(self.leader), harness.PATIENCE_S) as reader:
            reader.connect(timeout_ms=120_000)
            for scheme, option in self.auth_data:
                body = bytes(4) + raw_client.string(scheme) + raw_client.string(option)
                self.assertEqual(reader.request(raw_client.AUTH, body, raw_client.AUTH_XID)[0], 0)
            for node in self.followers:
                self.ensemble.pause(node)
                self.addCleanup(self.ensemble.resume, node)
            with self.assertRaises(raw_client.Closed):
                reader.request(raw_client.GET_DATA, raw_client.path_and_watch("/"))

    def test_a_node_without_a_quorum_refuses_the_read(self):
        self.place(self.client(self.leader))  # A node without any transaction serves no read-only client.
        for node in self.followers:
            self.ensemble.kill(node)
            self.addCleanup(self.ensemble.restart, node)
        wait_until(lambda: self.isro(self.leader) == "ro", "the node serves read-only clients")
        reader = self.client(self.leader, read_only=True, auth_data=self.auth_data)
        with self.assertRaises(NotReadOnlyCallError):
            reader.get("/")


class ForWholeNodes(ForOneConnection):
    settings = {**ForOneConnection.settings, "linearizable-reads": "true"}
    auth_data = []


if __name__ == "__main__":
    harness.main()
