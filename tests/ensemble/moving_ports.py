"""A reconfiguration moves the peer port and the client port of running nodes, whose configuration files stay as they were."""

import re
import socket

import harness
from changing import ChangingTest, is_open
from waiting import wait_for_value
from workload import Workload


class MovingPorts(ChangingTest):
    def setUp(self):
        self.begin(3)
        first = harness.free_ports(6, (0,))
        self.new_peer_port = {node: first + node - 1 for node in (1, 2, 3)}
        self.new_client_port = {node: first + node + 2 for node in (1, 2, 3)}
        self.create(1, "/before")

    def wait_for_move(self, old, new):
        harness.wait_until(lambda: is_open(new), "port %d is open" % new)
        harness.wait_until(lambda: not is_open(old), "port %d is closed" % old)

    def wait_for_conf(self, node, line):
        address = self.ensemble.address(node)
        harness.wait_until(lambda: line in harness.four_letter_word(address, "conf").splitlines(), "conf shows " + line)

    def move_peer_port(self, node):
        e = self.ensemble
        e.member("address", str(node), "127.0.0.1:%d" % self.new_peer_port[node])
        self.wait_for_move(e.peer_port(node), self.new_peer_port[node])

    def expect_clients_at(self, node, port):
        self.ensemble.addresses[node - 1] = ("127.0.0.1", port)

    def occupy(self, port):
        holder = socket.create_server(("127.0.0.1", port))
        self.addCleanup(holder.close)
        return holder

    def test_all_peer_ports_move_under_writes_and_stay_moved_over_restarts(self):
        e = self.ensemble
        e.stop(2)
        e.configure(2, {"peer-address": '"localhost:%d"' % e.peer_port(2)})
        e.start(2)
        e.wait_for_service(1, 2, 3)
        client = self.client(1)
        with Workload(e, client, self.place(client)) as work:
            work.wait_for_progress()
            self.reconfig(1, members=",".join("server.%d=127.0.0.1:%d:1" % m for m in self.new_peer_port.items()))
            for node, port in self.new_peer_port.items():
                self.wait_for_move(e.peer_port(node), port)
                self.wait_for_conf(node, "quorumPort=%d" % port)
            for node in (1, 2, 3):
                work.wait_for_progress()
                e.kill(node)
                e.start(node)
                e.wait_for_service(1, 2, 3)
        work.check_writers()
        e.down()
        for node in (1, 2, 3):
            self.occupy(e.peer_port(node))  # the old ports are not needed any more
        e.tool("up", "--dir=" + e.directory)
        work.check(self.check_one_tree((1, 2, 3), "/before"))

    def test_a_client_port_moves_and_its_connections_stay(self):
        e = self.ensemble
        old, new = e.address(2)[1], self.new_client_port[2]
        client = self.client(2)
        interruptions = []
        client.add_listener(interruptions.append)
        self.reconfig(1, joining="server.2=%s:1;%d" % (e.peer_address(2), new))
        self.wait_for_move(old, new)
        client.create("/over-the-old-connection", b"")
        self.assertEqual(interruptions, [])
        harness.close_client(client)
        self.expect_clients_at(2, new)
        self.wait_for_conf(2, "clientPort=%d" % new)

        # A later list that names no client ports leaves it there, and publishes none.
        self.reconfig(1, members=",".join("server.%d=%s:1" % (node, e.peer_address(node)) for node in (1, 2, 3)))
        e.stop(2)
        self.occupy(old)
        e.start(2)
        self.check_one_tree((1, 2, 3), "/over-the-old-connection")
        self.assertNotIn("clients: ", e.tool("member", "list", "--config-file=" + e.path(2, "node.conf")))
        serving = re.compile(r"127.0.0.1:%d +\d+ (follower|leader)" % new)
        wait_for_value(lambda: e.tool("status", "--dir=" + e.directory), serving.search, "the status shows the new port", pause_s=0.3)

    def test_a_node_that_was_down_finds_the_moved_ensemble_and_moves_too(self):
        e = self.ensemble
        e.stop(3)
        e.wait_for_service(1, 2)
        self.move_peer_port(1)
        self.move_peer_port(2)
        e.member("address", "3", e.peer_address(3), "--clients=127.0.0.1:%d" % self.new_client_port[3])
        e.restart(3)
        self.wait_for_move(e.address(3)[1], self.new_client_port[3])
        self.expect_clients_at(3, self.new_client_port[3])
        self.check_one_tree((1, 2, 3), "/before")

    def test_a_wiped_node_finds_its_moved_port(self):
        e = self.ensemble
        self.move_peer_port(3)
        e.stop(3)
        e.wipe(3)
        e.start(3)
        self.check_one_tree((1, 2, 3), "/before")
        self.wait_for_move(e.peer_port(3), self.new_peer_port[3])

    def test_ports_that_are_taken_are_reported_and_the_old_ones_kept_until_they_are_free(self):
        e = self.ensemble
        peers, clients = self.new_peer_port[1], self.new_client_port[1]
        holders = [self.occupy(peers), self.occupy(clients)]
        e.member("address", "1", "127.0.0.1:%d" % peers, "--clients=127.0.0.1:%d" % clients)
        for what, old, new in (("peer", e.peer_port(1), peers), ("client", e.address(1)[1], clients)):
            e.server_log(1).wait_for(" error cannot move the %s port from 127.0.0.1:%d to 127.0.0.1:%d" % (what, old, new))
            self.assertTrue(is_open(old))
        e.stop(1)
        e.start(1)
        self.check_one_tree((1, 2, 3), "/before")
        for holder in holders:
            holder.close()
        self.wait_for_move(e.peer_port(1), peers)
        self.wait_for_move(e.address(1)[1], clients)

    def test_a_client_port_edited_in_the_file_is_not_moved_back_to_the_published_one(self):
        e = self.ensemble
        old, new = e.address(2)[1], self.new_client_port[2]
        self.assertNotIn("clients: ", e.member("add", "4", "127.0.0.1:%d" % self.new_peer_port[1], "--observer"))
        self.assertIn("clients: 127.0.0.1:%d" % old, e.member("address", "2", e.peer_address(2), "--clients=" + e.host(2)))
        self.check_one_tree((1, 2, 3))
        self.expect_clients_at(2, new)
        for wiped in (False, True):
            e.stop(2)
            e.configure(2, {"client-port": new})
            if wiped:
                e.wipe(2)
            log = e.server_log(2).from_now()
            e.start(2)
            log.wait_for("but /zookeeper/config lists 127.0.0.1:%d" % old)
            e.member("address", "1", e.peer_address(1))
            self.check_one_tree((1, 2, 3), "/before")
            self.assertFalse(is_open(old))


if __name__ == "__main__":
    harness.main()
