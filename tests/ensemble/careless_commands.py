"""`restore` and `recover`, one step beside the runbook: on the wrong machine, on stopped nodes, or during a partition."""

import pathlib
import shutil

import harness
from changing import is_open, never
from online_recovery import RecoveryTest
from status_reads import wait_for_finding


class CarelessTest(RecoveryTest):
    def begin_with_backups(self, size=3, settings=None):
        self.repository = self.scratch()
        e = self.begin(size, {"backup": '{to = "%s", archive-every = 200ms}' % self.repository, **(settings or {})})
        self.archive(1, "/archived")
        return e

    def archive(self, node, path):
        self.create(node, path)
        self.ensemble.wait_for(lambda: path in harness.run("tree", f"--repository={self.repository}")[1], f"{path} is archived")

    def assert_restore_fails(self, text, *arguments):
        code, out, err = harness.run("restore", *arguments, "--replace", "--yes")
        self.assertNotEqual(code, 0, out)
        self.assertIn(text, err)


class Minorities(CarelessTest):
    def boot_empty_and_stop(self):
        e = self.begin_with_backups()
        self.lose(1, 2, 3)
        for node in 1, 2, 3:
            e.mark_new(node)
        e.start(1, 2, 3)
        self.create(1, "/on-the-empty-tree")
        e.stop(1, 2, 3)
        return e

    def test_one_restored_node_does_not_serve_beside_the_others(self):
        e = self.boot_empty_and_stop()
        self.assert_restore_fails("start the nodes", self.file(1))
        self.assertEqual(self.set_aside(1), [])
        printed = e.tool("restore", self.file(1), "--yes", "--accept-data-loss", "--timeline=original")
        e.start(1, 2, 3)
        e.wait_for_service(2, 3)
        never(lambda: e.mode(1), "node 1 serves")
        e.stop(2, 3)
        self.assertIn("or empty its data directory", printed)
        for node in 2, 3:
            e.wipe(node)
        e.start(2, 3)
        self.check_one_tree((1, 2, 3), "/archived")

    def test_a_restore_on_each_machine_makes_one_ensemble(self):
        e = self.boot_empty_and_stop()
        for node in 1, 2, 3:
            e.tool("restore", self.file(node), "--yes", "--accept-data-loss", "--timeline=original")
        e.start(1, 2, 3)
        e.wait_for_service(1, 2, 3)
        self.assertEqual(sorted(e.modes(1, 2, 3).values()), ["follower", "follower", "leader"])
        self.check_one_tree((1, 2, 3), "/archived")

    def test_a_node_that_misses_a_repeated_restore_does_not_undo_it(self):
        e = self.begin_with_backups()
        e.stop(1, 2, 3)
        frozen = shutil.copytree(self.repository, self.scratch() / "frozen")
        for nodes in (1, 2, 3), (1, 2):
            for node in nodes:
                e.tool("restore", self.file(node), f"--repository={frozen}", "--yes", "--accept-data-loss")
            e.start(3, 2, 1)
            e.wait_for_service(*nodes)
            self.assertNotIn("/undone", self.tree_of(1))
            self.create(1, "/undone")
            self.check_one_tree(nodes, "/undone")
            e.stop(1, 2, 3)

    def test_a_running_minority_is_not_restored(self):
        e = self.begin_with_backups()
        e.stop(2, 3)
        self.assert_restore_fails("needs a majority", self.file(1))
        self.assertEqual(self.set_aside(1), [])


class Strangers(CarelessTest):
    def run_beside_production(self):
        """Runs a node on the data of 'node 4', with the file of node 1. Only what one machine cannot share is changed."""
        e = self.ensemble
        shutil.copy(e.path(1, "node.conf"), e.path(4, "node.conf"))
        e.configure(4, {"data-dir": '"%s"' % e.path(4, "data"), "peer-address": f'"{e.peer_address(4)}"', "client-port": e.base_port + 3,
                        "actor-port": e.base_port + 1003, "http-port": e.base_port + 1503})
        e.start(4)

    def assert_production_is_untouched(self, *nodes):
        self.assertEqual([self.set_aside(node) for node in (1, 2, 3, 4)], [[]] * 4)
        self.create(2, "/archived/still-there")
        self.check_one_tree(nodes, "/archived/still-there")

    def test_a_drill_with_the_file_of_a_node_cannot_restore_production(self):
        e = self.begin_with_backups()
        e.tool("restore", f"--repository={self.repository}", f"--into={e.path(4, 'data')}", "--drill")
        self.run_beside_production()
        self.assert_restore_fails("runs, but not on", self.file(4))
        e.stop(1, 4)
        self.assert_restore_fails("is not connected", self.file(4))
        self.assert_production_is_untouched(2, 3)

    def test_a_running_clone_cannot_restore_production(self):
        e = self.begin_with_backups()
        e.stop(1)
        shutil.copytree(e.data(1), e.path(4, "data"))
        e.start(1)
        e.wait_for_service(1)
        self.run_beside_production()
        self.assert_restore_fails("is a clone", self.file(4))
        self.assert_production_is_untouched(1, 2, 3)

    def test_a_member_restores_with_a_warning_about_clients_and_an_audit_trail(self):
        e = self.begin_with_backups(settings={"audit": '"log"'})
        moment = f"--to-zxid={self.client(1).exists('/archived').czxid:#x}"
        self.archive(1, "/bad")
        plan = e.tool("restore", self.file(1), moment, "--replace", "--dry-run")
        self.assertIn("Restart all clients", plan)
        undelete = plan.split("Consider `troupe ")[1].split("`")[0].split()
        client = self.client(2)
        session = client.client_id
        client.create("/lock", ephemeral=True)
        e.tool(*undelete, self.file(1))
        client.sync("/")
        self.assertEqual((client.exists("/bad"), client.exists("/lock").ephemeralOwner), (None, session[0]))
        harness.close_client(client)
        e.tool("restore", self.file(1), moment, "--replace", "--yes")
        for order in "orderClaim", "orderFollow", "orderRelease":
            e.server_log(2).wait_for(f"user=node-1,127.0.0.1\tip=127.0.0.1\toperation={order}\tresult=success")


class LivingVoters(CarelessTest):
    def test_recover_refuses_while_the_others_renew_their_lease(self):
        e = self.begin_with_backups()
        # Node 3 is cut off: neither side listens where the other one dials.
        e.stop(3)
        for node in 1, 2:
            e.member("address", str(node), e.peer_address(node + 3))
            e.wait_for(lambda: not is_open(e.peer_port(node)), f"node {node} has moved")
        e.configure(3, {"peer-address": f'"127.0.0.1:{harness.free_ports(1)}"'})
        e.start(3)
        for options in [], ["--use=data"]:
            self.assert_fails("the unreachable nodes are alive", self.file(3), "--yes", *options)
        self.assertEqual(self.set_aside(3), [])
        self.assertRegex(e.tool("recover", self.file(3), "--yes", "--use=data", "--ignore-lease"), r"Age: that transaction is \d+ s old")

    def test_a_first_site_that_boots_empty_after_a_failover_is_fenced_by_the_second(self):
        e = self.begin_with_backups()
        self.reconfig(1, joining=f"server.3={e.peer_address(3)}:{e.peer_port(3) + 100}:observer")
        e.stop(1, 2, 3)
        for node in 1, 2:
            e.wipe(node)
            e.configure(node, {"backup": None})  # Beside their backups, the nodes would not bootstrap.
            file = pathlib.Path(e.path(node, "node.conf"))
            file.write_text(file.read_text().replace("{id = 3,", '{id = 3, role = "observer",'))
        e.start(3)
        wait_for_finding(self.file(3), "no-quorum")
        e.tool("recover", self.file(3), "--yes", "--ignore-lease")
        self.archive(3, "/after-the-failover")
        # The first site does not reach node 3.
        e.tool("member", "address", "3", e.peer_address(6), self.file(3))
        e.wait_for(lambda: not is_open(e.peer_port(3)), "node 3 has moved")
        e.stop(3)
        e.start(1, 2)
        self.create(1, "/on-the-empty-tree")
        e.start(3)
        e.wait_for_service(3)
        self.archive(3, "/with-the-lease")
        self.assert_restore_fails("the unreachable nodes are alive", self.file(1), f"--repository={self.repository}")
        e.tool("member", "address", "3", e.peer_address(3), self.file(3))
        for node in 1, 2:
            wait_for_finding(self.file(node), "node-fenced", node=node)
        self.assertEqual((e.mode(1), e.mode(2)), ("", ""))
        for node in 1, 2:
            e.stop(node)
            pathlib.Path(e.data(node), "resync").touch()
            e.start(node)
            e.wait_for_service(node)
        self.check_one_tree((1, 2, 3), "/after-the-failover", "/with-the-lease")


class StoppedNodes(CarelessTest):
    def test_a_stopped_node_remembers_its_repository(self):
        e = self.begin_with_backups()
        e.wait_for_metric(3, "backup_archived_zxid", above=0)
        e.stop(3)
        self.archive(1, "/late")
        e.stop(1, 2)
        for named in self.file_without(3, "backup"), f"--data={e.data(3)}":
            self.assert_fails("--repository=", named, "--in-place")
        self.assertEqual(self.set_aside(3), [])
        self.assertIn("waits until it expires", e.tool("recover", self.file(3), "--in-place", "--use=repository"))
        self.assertIn("/late", e.tool("tree", f"--data={e.data(3)}"))

    def test_a_stopped_node_remembers_its_fence(self):
        e = self.begin(2)
        self.create(1, "/old")
        e.kill(1)
        e.tool("recover", self.file(2), "--yes")
        e.start(1)
        wait_for_finding(self.file(1), "node-fenced")
        e.stop(1, 2)
        self.assert_fails("is fenced", self.file(1), "--in-place")
        self.assertEqual(self.set_aside(1), [])
        e.tool("recover", self.file(1), "--in-place", "--use=data")


if __name__ == "__main__":
    harness.main()
