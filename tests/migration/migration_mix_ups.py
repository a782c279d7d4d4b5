"""Ensembles and files whose node ids, epochs and zxids look right, but that are not the right ones."""

import pathlib
import shutil

import clients
import harness
from migration_case import MigrationCase, ZooKeeperEnsemble
from mirror_nodes import MirrorNodes, source_keys


def files_of(zookeeper):
    return ["--zookeeper-data=%s" % zookeeper.data(server) for server in zookeeper.nodes]


class MixUps(MigrationCase):
    def close_later(self, ensemble):
        self.addCleanup(lambda: ensemble.close(failed=not self.passed))
        return ensemble

    def assert_fails(self, result, text):
        self.assertEqual(result[0], 1, result)
        self.assertIn(text, result[-1])

    def cut_over(self):
        self.troupe.start()
        self.troupe.wait_until_ready()
        self.troupe.migrate("cutover", "--zookeeper=" + self.zookeeper.connect)
        self.troupe.wait_until_ready()

    def test_a_trial_mirror_with_the_same_node_ids_does_not_take_over(self):
        self.start_zookeeper("reconfigEnabled=true")
        trial = self.close_later(MirrorNodes(self.zookeeper))
        trial.start()
        trial.wait_until_ready()
        self.cut_over()
        trial.wait_for_status("does not name this node")
        self.zookeeper.kill()
        trial.wait_for_status("searching  ", count=3)
        files = files_of(self.zookeeper)
        harness.wait_until(lambda: "another Troupe ensemble may have taken over" in trial.attempt("cutover", "--guided", "--wait=0", *files)[1],
                           "the trial refuses the sealed log", pause_s=0.2)
        trial.wait_for_status("searching, holding", count=3)
        self.passed = True

    def test_the_take_over_of_a_rehearsal_does_not_count_for_production(self):
        self.start_zookeeper("reconfigEnabled=true")
        self.cut_over()
        self.zookeeper.kill()
        self.troupe.migrate("cutover", "--guided")
        self.troupe.migrate("cutover", "--guided", *files_of(self.zookeeper))
        production = self.close_later(ZooKeeperEnsemble("reconfigEnabled=true"))
        production.start()
        production.wait_for_leader()
        seal = ("cutover", "--wait=0", "--zookeeper=" + production.connect)
        self.assert_fails(self.troupe.attempt(*seal), "ZooKeeper still serves")

        for node in self.troupe.nodes:
            self.troupe.kill(node)
            self.troupe.configure(node, source_keys(production))
            code, _, err = harness.run("node", "--config-file=" + self.troupe.path(node, "node.conf"))
            self.assertNotEqual(code, 0)
            self.assertIn("holds the data of the ZooKeeper at " + self.zookeeper.quorum_ports, err)
            # Earlier releases did not write this file.
            pathlib.Path(self.troupe.data(node), "mirror-source").unlink()
        self.troupe.start()
        self.troupe.wait_for_all()
        self.assert_fails(self.troupe.attempt(*seal), "rehearsal")
        self.assert_fails(self.troupe.attempt("cutover", "--wait=0", "--guided"), "rehearsal")
        self.passed = True

    def rehearse(self):
        """Returns production, which runs."""
        self.start_zookeeper("reconfigEnabled=true")
        self.cut_over()
        self.zookeeper.kill()
        production = self.close_later(ZooKeeperEnsemble("standaloneEnabled=false", size=1))
        production.start()
        production.wait_for_leader()
        writer = clients.connect(production.connect)
        writer.create("/production")
        harness.close_client(writer)
        return production

    def test_an_emptied_node_joins_its_peers_only_if_its_zookeeper_has_ended(self):
        production = self.rehearse()
        self.troupe.kill(3)
        shutil.rmtree(self.troupe.data(3))
        self.troupe.configure(3, source_keys(production))
        self.troupe.start(3)
        self.troupe.wait_for_status("a peer has taken over, but ZooKeeper")
        self.assertFalse(self.troupe.mode(3))

        self.troupe.kill(3)
        shutil.rmtree(self.troupe.data(3))
        self.troupe.configure(3, source_keys(self.zookeeper))
        self.troupe.start(3)
        self.troupe.wait_for_all()
        self.passed = True

    def test_files_that_a_rehearsal_has_left_in_a_copy_do_not_extend_the_history(self):
        single = "standaloneEnabled=false\ndigest.enabled=false"
        self.start_zookeeper(single, size=1)
        # ZooKeeper deletes a log file that is still empty when a learner synchronizes, although it goes on writing to that file.
        harness.close_client(clients.connect(self.zookeeper.connect))
        self.troupe.start()
        self.troupe.wait_until_ready()
        rehearsal = self.close_later(ZooKeeperEnsemble(single, size=1))
        shutil.copytree(self.zookeeper.data(1), rehearsal.data(1), dirs_exist_ok=True)
        rehearsal.start()
        rehearsal.wait_for_leader()
        for zookeeper, path in (rehearsal, "/rehearsal"), (self.zookeeper, "/production"):
            writer = clients.connect(zookeeper.connect)
            writer.create(path)
            harness.close_client(writer)
        self.troupe.migrate("cutover", "--guided")
        for zookeeper in rehearsal, self.zookeeper:
            zookeeper.kill()
            copy = shutil.copytree(zookeeper.data(1), self.dir / "zk1-data", dirs_exist_ok=True)
        self.assert_fails(self.troupe.attempt("cutover", "--guided", "--zookeeper-data=%s" % copy), "left over from another copy")
        self.assert_fails(harness.run("import", "--dry-run", "--zookeeper=%s" % copy), "left over from another copy")
        self.troupe.migrate("cutover", "--guided", *files_of(self.zookeeper))
        reader = clients.connect(self.troupe.connect)
        self.addCleanup(harness.close_client, reader)
        self.assertEqual(sorted(reader.get_children("/")), ["production", "zookeeper"])
        self.passed = True

    def test_the_import_tells_a_missing_log_from_an_epoch_without_transactions(self):
        zookeeper = self.close_later(ZooKeeperEnsemble("standaloneEnabled=false", size=1))
        for path in "/first", "/second", None, "/last":
            zookeeper.start()
            zookeeper.wait_for_leader()
            if path:
                writer = clients.connect(zookeeper.connect)
                writer.create(path)
                harness.close_client(writer)
            zookeeper.kill()
        folder = shutil.copytree(zookeeper.data(1) / "version-2", self.dir / "copy")
        first_log, second_log, last_log = sorted(folder.glob("log.*"))
        first_snapshot, *later_snapshots = sorted(folder.glob("snapshot.*"))

        def import_without(*files):
            for file in files:
                file.unlink()
            return harness.run("import", "--dry-run", "--zookeeper=%s" % folder)

        for removed in later_snapshots, [first_snapshot]:
            code, out, err = import_without(*removed)
            self.assertEqual(code, 0, err)
            self.assertIn("7 znodes", out)
        last_begin = "0x" + last_log.suffix[1:]
        self.assert_fails(import_without(second_log), "and %s are missing" % last_begin)
        self.assert_fails(import_without(first_log), "no snapshot, and transactions before %s are missing" % last_begin)
        self.passed = True


if __name__ == "__main__":
    harness.main()
