"""`backup verify --all`, `backup prune --dry-run`, `restore --timeline` and `restore --drill`."""
import json
import re
import shutil
import unittest

from kazoo.client import KazooClient

import harness
from restores import OneNode


def files_in(directory):
    return {file.name: file.read_bytes() for file in directory.iterdir() if file.is_file()}


class ByHand(OneNode):
    def back_up_value(self, value):
        self.client.set("/a", value)
        return self.back_up()

    def test_verify_all_names_every_bad_backup_and_goes_on(self):
        verify = ("backup", "verify", f"--repository={self.store}")
        self.assert_fails((*verify, "--all"), "no backup")
        names = [self.back_up_value(b"%d" % number) for number in range(4)]
        self.assertIn("4 backups intact, 0 failed", self.output_of(*verify, "--all"))
        (self.store / f"{names[0]}.backup").write_bytes(b"corrupted")
        (self.store / f"{names[1]}.backup").unlink()
        self.output_of(*verify)
        code, out, err = self.run_troupe(*verify, "--all")
        self.assertEqual(code, 1)
        self.assertIn("2 backups intact, 2 failed", out)
        self.assertEqual([name in err for name in names], [True, True, False, False])

    def test_a_dry_run_of_prune_changes_nothing_and_predicts_the_real_run(self):
        for number in range(3):
            self.back_up_value(b"%d" % number)
        prune = ("backup", "prune", f"--repository={self.store}", "--keep=1")
        before = files_in(self.store)
        predicted = self.output_of(*prune, "--dry-run")
        self.assertEqual(files_in(self.store), before)
        self.assertEqual(predicted.count("would remove"), 2)
        self.assertEqual(self.output_of(*prune), predicted.replace("would remove", "removed"))

    def test_a_pinned_backup_outlasts_pruning_until_it_is_unpinned(self):
        place = f"--repository={self.store}"
        first = self.back_up_value(b"pinned")
        self.assertEqual(self.output_of("backup", "pin", place), f"pinned {first}\n")
        second = self.back_up_value(b"second")
        self.back_up_value(b"third")
        self.assertEqual(self.output_of("backup", "prune", "--keep=1", place), f"removed {second}\n")
        self.assertRegex(self.output_of("backup", "list", place), f"{first} .*, pinned\n")
        self.output_of("restore", place, f"--backup={first}", f"--into={self.dir}/new")
        self.assertIn('/a "pinned"', self.output_of("tree", f"--data={self.dir}/new"))
        self.output_of("backup", "unpin", first, place)
        self.assertEqual(self.output_of("backup", "prune", "--keep=1", place), f"removed {first}\n")

    def test_only_init_creates_a_repository(self):
        now = ("backup", "now", f"--data={self.data}")
        mount_point = self.dir / "mount"
        mount_point.mkdir()
        for place in mount_point, mount_point / "troupe":
            for command in now, (*now, "--dry-run"), ("backup", "list"), ("backup", "prune", "--keep=1"):
                self.assert_fails((*command, f"--repository={place}"), "troupe backup init")
        self.assertEqual(list(mount_point.iterdir()), [])
        self.output_of(*now, f"--repository={harness.new_repository(mount_point / 'troupe')}")

    def test_prune_does_not_remove_the_last_intact_backup(self):
        names = [self.back_up_value(b"%d" % number) for number in range(3)]
        prune = ("backup", "prune", f"--repository={self.store}")
        self.assertEqual(self.output_of(*prune, "--keep=1", "--keep-days=999999999999999"), "")
        (self.store / f"{names[2]}.backup").write_bytes(b"corrupted")
        for more in (["--dry-run"], []):
            self.assert_fails((*prune, "--keep=1", *more), names[2], "Nothing was removed")
        self.assertEqual(self.output_of(*prune, "--keep=2"), f"removed {names[0]}\n")

    def test_a_manifest_with_a_wrong_digit_is_refused_and_one_without_a_checksum_is_read(self):
        file = self.store / f"{self.back_up()}.json"
        intact = json.loads(file.read_text())
        restore = ("restore", f"--repository={self.store}", f"--into={self.dir}/new", "--dry-run")
        for field in ("last", "checkpoint"):
            file.write_text(json.dumps({**intact, field: hex(int(intact[field], 16) + 1)}))
            self.assert_fails(restore, "the manifest is corrupted")
        for fields in (intact, {key: value for key, value in intact.items() if key != "checksum"}):
            file.write_text(json.dumps(fields, sort_keys=True))
            self.output_of(*restore)

    def test_a_repository_inside_the_data_directory_is_not_set_aside(self):
        self.store = harness.new_repository(self.data / "backups")
        name = self.back_up()
        self.stop()
        for command in (("recover", f"--data={self.data}", "--in-place"),
                        ("restore", f"--repository={self.store}", f"--into={self.data}", "--replace")):
            self.output_of(*command)
        self.assertTrue((self.store / f"{name}.backup").exists())

    def test_an_abandoned_timeline_is_restored_by_its_name(self):
        restore = ("restore", f"--repository={self.store}")
        first = self.back_up()
        self.back_up_value(b"abandoned")
        self.stop()
        self.output_of(*restore, f"--backup={first}", f"--into={self.data}", "--replace")
        self.node.up()
        self.client = self.connect()
        newest = self.back_up_value(b"current")
        mark = newest.split("-")[0]
        self.assertEqual(re.findall(r"(?m)^timeline (\S+):", self.output_of("backup", "list", restore[1])), ["original", mark])
        for timeline, value in (("original", "abandoned"), (mark, "current")):
            printed = self.output_of(*restore, f"--timeline={timeline}", f"--into={self.dir}/{value}")
            self.output_of(*restore, f"--timeline={timeline}", f"--into={self.dir}/{value}-2", re.search(r"(--restore-id=\S+),", printed)[1])
            for directory in (value, value + "-2"):
                self.assertIn(f'/a "{value}"', self.output_of("tree", f"--data={self.dir}/{directory}"))
        into = f"--into={self.dir}/refused"
        self.assert_fails((*restore, into, "--timeline=typo"), "original", mark)
        self.assert_fails((*restore, into, "--timeline=original", f"--to-zxid=0x{newest[-16:]}"), f"--timeline={mark}")

    def test_a_dry_run_refuses_what_the_real_run_refuses_and_neither_changes_anything(self):
        self.client.create("/a/lost")
        self.client.create("/leader")
        self.back_up()
        self.client.delete("/a/lost")
        self.client.delete("/leader")
        self.client.create("/leader", ephemeral=True)
        self.client.create("/a/locks/mine", ephemeral=True, makepath=True)
        self.client.create("/a/newer")
        restore = ("restore", f"--repository={self.store}")
        copy = ("undelete", "--copy", "--overwrite", restore[1], *self.server)
        now = ("backup", "now", f"--data={self.data}")
        before = files_in(self.store)
        for command, word in (((*copy, "/a", "--delete"), "/a/locks: cannot be deleted"),
                              ((*copy, "/leader"), "as an ephemeral znode"),
                              ((*restore, f"--into={self.dir}/new", f"--into={self.dir}/./new/"), "twice"),
                              (("recover", f"--data={self.dir}", f"--into={self.dir}/new", f"--into={self.dir}/new/2"), "overlaps"),
                              ((*restore, f"--into={self.dir}/new", "--timeline", ""), "the value is empty"),
                              ((*now, f"--repository={self.write('', 'file')}/store"), "Not a directory"),
                              ((*now, restore[1], "--s3-kms-key=k"), "--key-file")):
            with self.subTest(word):
                self.assert_fails((*command, "--dry-run"), word)
                self.assert_fails(command, word)
        self.assertCountEqual(self.client.get_children("/a"), ["locks", "newer"])
        self.assertEqual(files_in(self.store), before)
        self.assertFalse((self.dir / "new").exists())


class Drill(harness.CommandTest):
    def test_no_node_of_a_drill_writes_to_the_repository_even_without_a_lease(self):
        store = self.dir / "store"
        store.mkdir()
        ensemble = harness.Ensemble(3, {"backup": '{to = "%s", archive-every = 100ms}' % store})
        self.addCleanup(ensemble.close)

        def write():
            client = KazooClient(ensemble.connect)
            client.start(60)
            client.create("/a", sequence=True)
            harness.close_client(client)

        write()
        harness.wait_until((store / "proof.json").exists, "the first backup is verified")
        ensemble.down()
        (store / "lease.json").unlink(missing_ok=True)
        before = files_in(store)
        for node in (1, 2, 3):
            shutil.rmtree(ensemble.data(node))
        restore = ("restore", f"--repository={store}")
        self.assertIn("not that of a drill", harness.run(*restore, "--drill", "--restore-id=word", f"--into={ensemble.data(1)}")[2])
        mark = re.search(r"(--restore-id=\S+),", ensemble.tool(*restore, "--drill", f"--into={ensemble.data(1)}"))[1]
        ensemble.tool(*restore, mark, f"--into={ensemble.data(2)}")
        ensemble.up()  # node 3 joins with an empty directory
        write()
        for node in (1, 2):
            ensemble.server_log(node).wait_for("the key `backup` is ignored")
        for command in (("now",), ("retire", "original"), ("prune", "--keep=1"), ("init",)):
            self.assertIn("restore drill", harness.run("backup", *command, f"--config-file={ensemble.path(3, 'node.conf')}")[2])
        ensemble.down()
        self.assertEqual(files_in(store), before)
        ensemble.tool("recover", *(f"--data={ensemble.data(node)}" for node in (1, 2, 3)), f"--into={self.dir}/recovered")
        self.assertTrue((self.dir / "recovered" / "restored").read_text().startswith("drill:"))


if __name__ == "__main__":
    unittest.main()
