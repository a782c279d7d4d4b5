"""One node becomes three and one again. All nodes restart at each stage, with the configuration files that they were first given."""

import re

import harness
from changing import ChangingTest


class Growing(ChangingTest):
    def check_stage(self, voters, observers=()):
        """The roles follow the membership at once, and again after a crash of all nodes."""
        e = self.ensemble
        nodes = sorted((*voters, *observers))
        roles = ["standalone"] if len(nodes) == 1 else ["follower"] * (len(voters) - 1) + ["leader"]

        def have_their_roles():
            return sorted(map(e.mode, voters)) == roles and all(e.mode(node) == "observer" for node in observers)

        harness.wait_until(have_their_roles, "voters %s are %s, and %s observe" % (voters, roles, observers))
        self.assertEqual("membership:" in harness.four_letter_word(e.address(voters[0]), "conf"), len(nodes) > 1)
        self.written.append("/stage-%d" % len(self.written))
        self.create(nodes[-1], self.written[-1])
        for node in e.nodes:
            if e.runs(node):
                e.kill(node)
        e.start(*nodes)
        harness.wait_until(have_their_roles, "after a restart voters %s are %s, and %s observe" % (voters, roles, observers))
        self.check_one_tree(nodes, *self.written)
        self.assertEqual(e.ids(), nodes)

    def setUp(self):
        self.begin(1)
        self.written = []

    def test_by_commands_and_two_voters_back_to_the_first_node(self):
        e = self.ensemble
        self.check_stage((1,))
        e.add(2)
        self.check_stage((1, 2))
        e.add(3)
        self.check_stage((1, 2, 3))
        e.member("remove", "3")
        self.check_stage((1, 2))
        e.member("remove", "2")
        self.check_stage((1,))

    def set_role(self, node, role):
        self.reconfig(self.ensemble.serving(), joining="server.%d=%s:1:%s" % (node, self.ensemble.peer_address(node), role))

    def add_observer(self, node):
        e = self.ensemble
        e.make(node, e.ids())
        e.start(node)
        self.check_one_tree((1, node))
        self.set_role(node, "observer")

    def test_by_reconfig_and_an_observer_to_another_node_whose_file_lists_three(self):
        e = self.ensemble
        self.add_observer(2)
        self.check_stage((1,), observers=(2,))
        self.add_observer(3)
        self.set_role(2, "participant")
        self.set_role(3, "participant")
        self.check_stage((1, 2, 3))
        e.tool("transfer-leader", "--node=1", "--dir=" + e.directory)
        self.reconfig(e.serving(), leaving="1,2")
        self.check_stage((3,))


class WithTls(ChangingTest):
    def test_a_single_node_with_a_link_certificate_grows(self):
        e = self.begin(1)
        e.tool("certs", "--dir=" + e.directory + "/certs", "--server-auth", "127.0.0.1")
        e.stop(1)
        e.configure(1, {"peer-tls-certificate": '"../certs/127.0.0.1.pem"', "peer-tls-ca": '"../certs/ca.pem"'})
        e.start(1)
        self.create(1, "/before")
        e.add(2)
        self.check_one_tree((1, 2), "/before")
        e.server_log(1).wait_for(re.compile(r"connection with node 2 .* is up, with TLS"))


if __name__ == "__main__":
    harness.main()
