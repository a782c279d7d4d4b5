"""Nodes go back to directories that they had before."""

import struct

import harness
from remedies import IS_TROUPE, follow_first_remedy, wait_until_healthy
from scenario import DiskSnapshot, Scenario


class EarlierDirectories(Scenario):
    def test_a_node_starts_on_its_copy_from_an_abandoned_move(self):
        ensemble = self.ensemble()
        self.create(ensemble, "/app/before")
        ensemble.stop()
        originals = {node: DiskSnapshot(ensemble, node) for node in ensemble.nodes}
        for node, original in originals.items():
            original.copy_to(ensemble, node)
        ensemble.up()
        self.create(ensemble, "/abandoned")
        ensemble.stop()
        abandoned = DiskSnapshot(ensemble, 1)
        for original in originals.values():
            original.roll_back()
        ensemble.up()
        self.create(ensemble, "/app/after")
        ensemble.stop(1)
        ensemble.up(2, 3)
        abandoned.roll_back()
        ensemble.start(1)
        if IS_TROUPE:
            follow_first_remedy(self, ensemble, 1, "history-forked")
            wait_until_healthy(ensemble)
        else:  # ZooKeeper lets the node join, with a tree that differs from the others'.
            ensemble.up()
            ensemble.nodes = [2, 3]
        self.create(ensemble, "/app/last")
        self.assert_children(ensemble, "/app", ["before", "after", "last"])

    def test_a_move_to_another_disk_is_taken_back(self):
        ensemble = self.ensemble()
        ensemble.stop(3)
        original = DiskSnapshot(ensemble, 3)
        original.copy_to(ensemble, 3)
        ensemble.up()
        self.create(ensemble, "/app/meanwhile")
        ensemble.stop(3)
        original.roll_back()
        ensemble.up()
        ensemble.stop(1)  # The quorum now needs the vote of node 3.
        ensemble.nodes = [2, 3]
        ensemble.up()
        self.assert_children(ensemble, "/app", ["meanwhile"])

    def test_snapshots_that_were_taken_one_after_the_other_are_restored(self):
        ensemble = self.ensemble()
        snapshots = []
        for node in ensemble.nodes:
            self.create(ensemble, f"/app/{node}")
            self.assert_children(ensemble, "/app", map(str, range(1, node + 1)))
            if IS_TROUPE:  # As within two seconds, the node hears that the others have passed their snapshots.
                reached = ensemble.data(node) / "troupe/log/reached"
                ensemble.wait_for(reached.exists, "the node has heard of the others")
                before = reached.read_bytes()
                self.create(ensemble, f"/other/{node}")
                ensemble.wait_for(lambda: reached.read_bytes() != before, "the node has heard of the others again")
            snapshots.append(DiskSnapshot(ensemble, node))
        self.create(ensemble, "/app/mistake")
        if IS_TROUPE:
            last = self.create(ensemble, "/other/last")
            # The file has a header of 6 bytes, and then the id and zxid of each voter.
            ensemble.wait_for(lambda: any(zxid >= last for _, zxid in struct.iter_unpack("=Bq", reached.read_bytes()[6:])),
                              "node 3 has heard of later writes")
        ensemble.kill()
        heard = IS_TROUPE and reached.read_bytes()
        for snapshot in snapshots:
            snapshot.roll_back()
        if IS_TROUPE:  # Under load, a node hears of commits before its own disk has them.
            reached.write_bytes(heard)
        if not IS_TROUPE:  # ZooKeeper keeps the newest snapshot only if that node is in the first quorum.
            ensemble.up(2, 3)
        ensemble.up()
        self.assert_children(ensemble, "/app", ["1", "2", "3"])
        if IS_TROUPE:
            ensemble.server_log(3).wait_for("continues from the newest data, that of node 3")
            ensemble.server_log(3).wait_for("had not reached the disk")


if __name__ == "__main__":
    harness.main()
