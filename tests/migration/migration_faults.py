"""Migrations under load in which ZooKeeper's leader, a Troupe node or the command is killed."""

import signal

import clients
import harness
import recorder
from migration_case import MigrationCase


class SealTrap(recorder.Port):
    """Stands between `troupe migrate` and ZooKeeper's leader, and calls `on_seal` just before the leader gets the seal."""

    on_seal = None

    def _on_request(self, frame):
        if frame.unpack("ii")[1] == recorder.RECONFIG and b"participant" in frame.data:
            self.on_seal()

    def _on_reply(self, _):
        pass


class Faults(MigrationCase):
    def mirror(self, zoo_cfg=""):
        self.start_zookeeper(zoo_cfg)
        self.start_clients()
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.move_early_clients()

    def kill_and_restart_leader(self):
        leader = self.zookeeper.wait_for_leader()
        self.zookeeper.kill(leader)
        self.clients.wait_for_writes("under ZooKeeper's next leader")
        self.zookeeper.start(leader)
        self.zookeeper.wait_for_all()
        self.assertEqual(self.troupe.wait_until_ready().count("agrees"), 3)

    def begin_seal(self):
        """Returns the command while the seal is proposed and cannot commit, because ZooKeeper's followers are paused."""
        self.leader, self.followers = self.zookeeper.wait_for_all(), self.zookeeper.followers()
        proxy = recorder.Recorder()
        self.addCleanup(proxy.close)
        trap = proxy.add_port([self.zookeeper.address(self.leader)], SealTrap)
        trap.on_seal = lambda: self.zookeeper.pause(*self.followers)
        command = self.troupe.begin("cutover", "--zookeeper=" + trap.connect)
        self.addCleanup(command.__exit__, None, None, None)
        self.addCleanup(command.kill)
        self.troupe.wait_for_status("sealing", count=3)
        return command

    def restart_with_old_members(self):
        self.zookeeper.kill()
        self.zookeeper.reset_configuration()
        self.zookeeper.start(self.leader, self.followers[0])
        self.zookeeper.wait_for_leader()

    def stop_zookeeper_and_finish(self, *servers):
        self.zookeeper.kill()
        return self.troupe.migrate("cutover", "--guided", *("--zookeeper-data=%s" % self.zookeeper.data(one) for one in servers))

    def test_the_seal_outlives_a_node_and_the_command(self):
        self.mirror("reconfigEnabled=true")
        self.kill_and_restart_leader()
        self.before_cut_over()
        command = self.begin_seal()
        command.kill()
        self.troupe.kill(2)
        self.zookeeper.signal(signal.SIGCONT, *self.followers)
        self.troupe.migrate("cutover", "--zookeeper=" + self.zookeeper.connect)
        self.clients.wait_for_writes("without node 2")
        self.assert_connections_kept(except_at=[self.troupe.address(2)])
        self.troupe.start(2)
        self.finish_and_judge()

    def test_a_seal_whose_leader_is_killed_leaves_doubt_which_the_guided_cut_over_ends(self):
        self.mirror("reconfigEnabled=true")
        self.before_cut_over()
        command = self.begin_seal()
        self.zookeeper.kill(self.leader)
        said = command.stdout.read()
        self.assertEqual(command.wait(), 1, said)
        self.assertIn("--guided", said)
        self.troupe.wait_for_status("in doubt,", count=3)
        self.troupe.migrate("cutover", "--guided")
        self.stop_zookeeper_and_finish(self.leader, self.followers[0])
        self.finish_and_judge()

    def test_servers_that_forget_a_seal_in_doubt_are_mirrored_again_and_raise_the_alert_after_the_next_seal(self):
        self.start_zookeeper("reconfigEnabled=true")
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.begin_seal().kill()
        logs = self.zookeeper.data(self.leader) / "version-2"
        harness.wait_until(lambda: any(b"server.7" in log.read_bytes() for log in logs.glob("log.*")), "the seal is logged")
        self.restart_with_old_members()
        self.assertIn("Ready for the cut-over", self.troupe.wait_until_ready())
        writer = clients.connect(self.zookeeper.host(self.leader))
        writer.create("/after-the-first-seal")
        harness.close_client(writer)

        seal = ("cutover", "--zookeeper=" + self.zookeeper.host(self.leader))
        self.troupe.migrate(*seal)
        reader = clients.connect(self.troupe.connect)
        self.addCleanup(harness.close_client, reader)
        self.assertTrue(reader.exists("/after-the-first-seal"))
        self.troupe.wait_until_ready()
        self.restart_with_old_members()
        self.troupe.wait_for_status("ZooKeeper has had a leader since the cut-over")
        self.assertEqual(self.troupe.attempt(*seal)[0], 1)
        self.passed = True

    def test_the_guided_cut_over_outlives_zookeepers_leader_and_a_node(self):
        self.mirror()
        self.kill_and_restart_leader()
        self.troupe.migrate("cutover", "--guided")
        self.before_cut_over()
        followers = self.zookeeper.followers()
        self.troupe.kill(3)
        self.zookeeper.kill(self.zookeeper.wait_for_leader())
        self.stop_zookeeper_and_finish(*followers)
        self.clients.wait_for_writes("without node 3")
        self.troupe.start(3)
        self.finish_and_judge()


if __name__ == "__main__":
    harness.main()
