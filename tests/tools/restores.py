"""What comes back from a backup repository, and what is refused: restore, undelete, recover, and import of an export."""
import datetime
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time
import unittest

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl, make_digest_acl

import harness


class OneNode(harness.CommandTest):
    """A node whose backups are taken by hand, or by itself if the class sets `policy`."""
    policy = None
    more_settings = ()

    def setUp(self):
        super().setUp()
        self.store = self.dir / "store"
        harness.new_repository(self.store)
        # Without a checkpoint after a gap, the next base backup would hold the whole log and fill the gap.
        settings = {"backup": '{to = "%s", %s}' % (self.store, self.policy), "snapshot-distance": 1} if self.policy else {}
        settings["super-digest"] = '"%s"' % make_digest_acl("super", "pass").id.id
        settings["container-check-interval"] = "1s"
        settings.update(self.more_settings)
        self.node = harness.Ensemble(1, settings)
        self.addCleanup(self.node.close)
        self.data = pathlib.Path(self.node.data(1))
        self.server = (f"--server={self.node.connect}", "--auth=ann:pass")
        self.client = self.connect()
        self.client.create("/a", b"first")
        if self.policy:
            harness.wait_until(lambda: (self.store / "proof.json").exists(), "the first backup is verified")

    def connect(self, **options):
        client = KazooClient(self.node.connect, timeout=40, auth_data=[("digest", "ann:pass")], **options)
        client.start(60)
        self.addCleanup(harness.close_client, client)
        return client

    def run_troupe(self, *arguments, **environment):
        done = subprocess.run([harness.EXECUTABLE, *map(str, arguments)], env={**os.environ, **environment}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120)
        return done.returncode, done.stdout, done.stderr

    def output_of(self, *arguments, **environment):
        code, out, err = self.run_troupe(*arguments, **environment)
        self.assertEqual(code, 0, err)
        return out

    def assert_fails(self, arguments, *words):
        code, out, err = self.run_troupe(*arguments)
        self.assertNotEqual(code, 0, out)
        for word in words:
            self.assertIn(word, err)

    def back_up(self):
        return self.output_of("backup", "now", f"--data={self.data}", f"--repository={self.store}").split()[0]

    def stop(self):
        self.client.stop()
        self.node.down()

    def write_archived(self, value):
        """Returns the Stat, and the log file that has this write."""
        stat = self.client.set("/a", value)

        def log_files():
            return sorted(file for file in self.store.glob("*.log") if zxids_of(file)[1] >= stat.mzxid)
        return stat, harness.wait_until(log_files, "the write is archived")[0]

    def make_queue(self):
        """With the entries 15 to 19."""
        self.client.create("/queue")
        for entry in [self.client.create("/queue/n-", sequence=True) for _ in range(20)][:15]:
            self.client.delete(entry)

    def next_number(self, parent="/queue"):
        return int(self.client.create(parent + "/n-", sequence=True)[-10:])


def zxids_of(log_file):
    return [int(digits, 16) for digits in log_file.stem.split("-")]


def time_text(ms, zone=datetime.timezone.utc):
    moment = datetime.datetime.fromtimestamp(ms // 1000, zone).replace(microsecond=ms % 1000 * 1000)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Archive(OneNode):
    policy = "archive-every = 100ms"

    def test_a_missing_log_file_fails_verify_and_restore_until_less_is_asked_for(self):
        before, _ = self.write_archived(b"before")
        _, missing = self.write_archived(b"lost")
        after, _ = self.write_archived(b"after")
        self.stop()
        missing.unlink()
        end, lost = zxids_of(missing)
        gap = f"after {end:#x} up to {lost:#x} are missing"
        restore = ("restore", f"--repository={self.store}", f"--into={self.dir}/new")
        self.assert_fails(("backup", "verify", f"--repository={self.store}"), gap)
        for moment in ((), (f"--to-time={time_text(after.mtime)}",), (f"--to-zxid={after.mzxid:#x}",)):
            self.assert_fails(restore + moment, gap, "--allow-gap")
            self.assertFalse((self.dir / "new").exists())
            reached = re.search(rf"as of {end:#x} would be.*\n.* {end:#x} \((\S+)\)", self.output_of(*restore, *moment, "--allow-gap", "--dry-run"))[1]
        listing = self.output_of("backup", "list", f"--repository={self.store}")
        self.assertRegex(listing, rf"restorable from \S+ until {reached} .*\n.*{gap}")
        self.output_of(*restore, f"--to-zxid={before.mzxid:#x}")

        self.back_up()
        code, _, err = self.run_troupe("backup", "verify", f"--repository={self.store}")
        self.assertEqual(code, 0, err)
        self.assertIn(gap, err)

    def test_a_restore_does_not_pass_over_the_log_of_a_timeline_without_a_base_backup(self):
        _, file = self.write_archived(b"second")
        self.stop()
        shutil.copy(file, self.store / f"t000100000001-{file.name}")
        restore = ("restore", f"--repository={self.store}", f"--into={self.dir}/new")
        self.assert_fails(restore, "no base backup", "--allow-gap")
        self.output_of(*restore, "--allow-gap")

    def test_a_time_has_an_offset_or_is_local_or_relative_and_is_not_in_the_future(self):
        wanted, _ = self.write_archived(b"wanted")
        last, _ = self.write_archived(b"last")
        self.stop()
        restore = ("restore", f"--repository={self.store}", f"--into={self.dir}/new", "--dry-run")
        india = time_text(wanted.mtime, datetime.timezone(datetime.timedelta(hours=5, minutes=30)))
        for text in (india, india.replace("+05:30", " +0530"), india.replace("+05:30", " local").replace("T", " ")):
            self.assertIn(f"({time_text(wanted.mtime)})", self.output_of(*restore, f"--to-time={text}", TZ="IST-5:30"))
        self.assertIn("has no later transaction", self.output_of(*restore, "--to-time=0 seconds ago"))
        for text, why in (("10 hours ago", "no backup reaches"), (time_text(last.mtime + 3_600_000), "in the future"),
                          ("2025-02-30 10:00", "does not exist"), ("2025-03-30 02:30 local", "does not exist"),
                          ("2025-10-26 02:30 local", "occurred twice"), ("10 ms ago", "is not a time")):
            self.assert_refused(self.run_troupe(*restore, f"--to-time={text}", TZ="CET-1CEST,M3.5.0,M10.5.0/3"), why)

    def test_a_time_that_the_shell_prints_means_the_same_to_restore(self):
        restore = ("restore", f"--repository={self.store}", f"--into={self.dir}/new", "--dry-run")
        berlin = "CET-1CEST,M3.5.0,M10.5.0/3"
        # The refusal of a time in the future names its meaning. The clock shows the first two on the same night.
        for text, meaning in (("Sun Oct 25 02:30:07 CEST 2099", "00:30:07.000"), ("Sun Oct 25 02:30:07 CET 2099", "01:30:07.000"),
                              ("Sun Oct 25 02:30:07 UTC 2099", "02:30:07.000"), ("4096578607123", "02:30:07.123")):
            self.assert_refused(self.run_troupe(*restore, f"--to-time={text}", TZ=berlin), f"it means 2099-10-25T{meaning}Z")
        self.assert_refused(self.run_troupe(*restore, "--to-time=Sun Oct 25 02:30:07 PDT 2099", TZ=berlin), "PDT is not the time zone")

    def test_a_time_without_a_zone_is_utc_as_in_release_0_2(self):
        wanted, _ = self.write_archived(b"wanted")
        self.write_archived(b"last")
        self.stop()
        restore = ("restore", f"--repository={self.store}", f"--into={self.dir}/new", "--dry-run")
        without_zone = f"--to-time={time_text(wanted.mtime)[:-1]}"
        code, out, err = self.run_troupe(*restore, without_zone, TZ="IST-5:30")
        self.assertEqual(code, 0, err)
        self.assertIn(f"as of {wanted.mzxid:#x} would be restored", out)
        self.assertRegex(err, f"read as UTC: {time_text(wanted.mtime)}.* local'")
        self.assertEqual(self.run_troupe(*restore, without_zone, TZ="UTC0")[2], "")
        for text, meaning in ((" 2021-1-5T 3:4:5", "2021-01-05T03:04:05"), ("2016-12-31T23:59:60", "2017-01-01T00:00:00")):
            self.assertIn(f"read as UTC: {meaning}", self.run_troupe(*restore, f"--to-time={text}", TZ="IST-5:30")[2])

    def test_a_lost_end_of_the_archive_is_noticed_if_the_node_remembers_it(self):
        stat, piece = self.write_archived(b"last")
        recorded = stat.mzxid.to_bytes(8, "little")
        harness.wait_until(lambda: recorded in (self.data / "archive").read_bytes(), "the node has recorded it")
        self.node.kill(1)
        for file in self.store.glob("*.log"):
            if file >= piece:
                file.unlink()
        config = f"--config-file={self.node.path(1, 'node.conf')}"
        self.assert_fails(("backup", "verify", config), "are missing")
        self.assert_fails(("restore", config, f"--into={self.dir}/new"), "are missing")

    def test_a_corrupted_log_file_does_not_hide_the_log_after_the_next_base_backup(self):
        _, file = self.write_archived(b"second")
        self.write_archived(b"third")
        file.write_bytes(b"corrupted")
        self.assert_fails(("backup", "verify", f"--repository={self.store}"), file.name)
        self.back_up()
        self.write_archived(b"fourth")
        self.assertIn('"fourth"', self.output_of("log", f"--repository={self.store}"))

    def test_a_moment_before_encryption_is_restored_and_undeleted(self):
        earlier = self.write_archived(b"plain")[0]
        harness.wait_until(lambda: time.time() * 1000 > earlier.mtime + 1, "a later millisecond")
        self.client.delete("/a")
        self.stop()
        key = self.write("a" * 64, "key")
        self.node.configure(1, {"backup": f'{{to = "{self.store}", key-file = "{key}", {self.policy}}}'})
        self.node.up()
        self.node.server_log().wait_until(lambda text: text.count("backup: base backup") == 2, "an encrypted base backup")
        self.client = self.connect()
        self.node.wait_for_metric(1, "backup_archived_zxid", at_least=self.client.set("/", b"").mzxid)
        restore = ("restore", f"--into={self.dir}/new", f"--to-time={time_text(earlier.mtime)}", "--dry-run", f"--repository={self.store}")
        self.assert_fails((*restore, f"--key-file={key}"), "--allow-unencrypted")
        for more in (), (f"--key-file={key}", "--allow-unencrypted"):
            self.assertIn(f"as of {earlier.mzxid:#x}", self.output_of(*restore, *more))
        undelete = ("undelete", "/a", f"--config-file={self.node.path(1, 'node.conf')}")
        self.assert_fails(undelete, "--allow-unencrypted")
        self.output_of(*undelete, "--allow-unencrypted")
        self.assertEqual(self.client.get("/a")[0], b"plain")

    def test_undelete_waits_for_the_archive_where_it_has_no_log_of_a_node(self):
        self.client.delete("/a")
        self.output_of("undelete", "/a", f"--repository={self.store}", *self.server)
        self.assertEqual(self.client.get("/a")[0], b"first")


class UndeleteTest(OneNode):
    """The base backup is older than all that happens, so everything comes from the node's log."""

    def setUp(self):
        super().setUp()
        self.back_up()
        self.undelete = ("undelete", f"--repository={self.store}", f"--data={self.data}", *self.server)

    def fill(self, top, count):
        """Returns the paths of the children, each of which has its path as its value."""
        return [self.client.create(f"{top}/{n:02}", f"{top}/{n:02}".encode(), makepath=True) for n in range(count)]

    def choices(self, top):
        """The options that a refusal offers, by their number of znodes."""
        code, out, err = self.run_troupe(*self.undelete, top)
        self.assertEqual((code, self.client.exists(top)), (1, None), out)
        return {int(count): option for option, count in re.findall(r"(--since=\w+) restores (\d+) znode", err)}


class UndeleteWithLocalSessions(UndeleteTest):
    more_settings = (("local-sessions", "true"),)

    def test_a_subtree_returns_with_all_its_values(self):
        paths = self.fill("/app", 50)
        self.client.delete("/app", recursive=True)
        self.assertIn("51 created", self.output_of(*self.undelete, "/app"))
        self.assertEqual([self.client.get(path)[0].decode() for path in paths], paths)


class Undelete(UndeleteTest):
    def test_a_znode_returns_as_it_was_just_before_its_own_deletion(self):
        first, second = self.fill("/app", 2)
        self.client.delete(first)
        self.connect().set(second, b"2")
        self.client.delete("/app", recursive=True)
        self.output_of(*self.undelete, "/app")
        self.assertEqual((self.client.get(first)[0], self.client.get(second)[0]), (first.encode(), b"2"))

    def test_the_operator_chooses_if_a_worker_has_deleted_finished_jobs_and_then_its_queue(self):
        producer = self.connect()
        waiting = []
        for finished in self.fill("/queue", 10):
            self.client.delete(finished)
            waiting.append(producer.create("/queue/job-", b"waits", sequence=True))
        self.client.delete("/queue", recursive=True)
        choices = self.choices("/queue")
        self.assertEqual(max(choices), 21)
        self.assertIn("11 created", self.output_of(*self.undelete, "/queue", choices[11]))
        self.assertCountEqual(["/queue/" + name for name in self.client.get_children("/queue")], waiting)

    def test_the_operator_chooses_if_an_earlier_deletion_has_stopped_halfway(self):
        paths = self.fill("/app/open", 3) + self.fill("/app/sealed", 4)
        self.client.set_acls("/app/sealed", [make_acl("world", "anyone", read=True, admin=True)])
        self.client.delete("/app/open", recursive=True)
        self.assertRaises(NoAuthError, self.client.delete, "/app/sealed", recursive=True)
        second = self.connect()
        second.set_acls("/app/sealed", [make_acl("world", "anyone", all=True)])
        second.delete("/app", recursive=True)
        choices = self.choices("/app")
        self.assertCountEqual(choices, (6, 10))
        self.assertIn("! /app/open/0", self.output_of(*self.undelete, "/app", choices[6], "--dry-run"))
        self.assert_fails((*self.undelete, "/app", "--since=0x100000001"), "cannot have begun")
        self.assertIn("10 created", self.output_of(*self.undelete, "/app", choices[10]))
        self.assertEqual([self.client.get(path)[0].decode() for path in paths], paths)

    def test_a_parent_that_another_session_has_deleted_returns_with_its_children(self):
        (child,) = self.fill("/app/a", 1)
        self.client.set("/app/a", b"parent")
        self.client.delete(child)
        self.connect().delete("/app/a")
        self.client.delete("/app")
        self.assertIn("3 created", self.output_of(*self.undelete, "/app"))
        self.assertEqual(self.client.get("/app/a")[0], b"parent")

    def test_a_recursive_delete_is_undone_with_data_acls_kinds_and_counters(self):
        self.client.create("/queue/old", makepath=True)
        self.client.delete("/queue", recursive=True)
        self.make_queue()
        lines = '{"path":"/queue/box","data":"","container":true}\n{"path":"/queue/box/t","data":null,"ttl":3600000}\n'
        self.output_of("import", *self.server, self.write(lines, "lines"))
        self.client.create("/queue/sealed/secret", b"s", makepath=True)
        self.client.set_acls("/queue/sealed", [make_digest_acl("ann", "pass", read=True, delete=True)])
        self.client.create("/queue/mine", ephemeral=True)
        last = self.client.set("/queue", b"last").mzxid
        self.client.delete("/queue", recursive=True)

        self.assert_fails((*self.undelete, "/queue"), "/queue/sealed: its ACL does not give you CREATE", "superuser")
        self.undelete += ("--auth=super:pass",)
        self.assertIn('+ /queue/sealed/secret "s"', self.output_of(*self.undelete, "/queue", "--dry-run"))
        self.assertIsNone(self.client.exists("/queue"))
        self.assertIn(f"beginning with {last + 1:#x} ", self.output_of(*self.undelete, "/queue"))
        self.assertEqual(self.next_number(), 23)
        self.stop()
        differences = self.run_troupe("diff", f"{self.data}@{last:#x}", self.data)[1]
        self.assertEqual(differences, '- /queue/mine ""\n+ /queue/n-0000000023 ""\n')

    def test_a_container_that_the_server_removed_returns_with_its_children(self):
        lines = '{"path":"/box","data":"","container":true}\n{"path":"/box/a/b","data":"kept"}\n'
        self.output_of("import", *self.server, self.write(lines, "lines"))
        for path in "/box", "/box/a":
            self.client.delete("/box/a", recursive=True)
            harness.wait_until(lambda: not self.client.exists("/box"), "the removal of the container")
            self.assertIn("3 created", self.output_of(*self.undelete, path))
            self.assertEqual(self.client.get("/box/a/b")[0], b"kept")

    def test_a_job_that_another_session_finishes_during_the_deletion_stays_deleted(self):
        for name in "abc":
            self.client.create(f"/jobs/{name}", makepath=True)
        self.client.delete("/jobs/a")
        self.connect().delete("/jobs/b")
        self.client.delete("/jobs", recursive=True)
        output = self.output_of(*self.undelete, "/jobs")
        self.assertIn("! /jobs/b is not restored: another session", output)
        self.assertCountEqual(self.client.get_children("/jobs"), "ac")
        self.assertIn("1 created", self.output_of(*self.undelete, "/jobs", re.search(r"(?m)^--at=\w+", output)[0]))

    def test_without_backups_the_log_of_a_stopped_node_is_advised(self):
        for place in self.server[0], f"--config-file={self.node.path(1, 'node.conf')}":
            self.assert_fails(("undelete", "/a", place), "troupe tree --data=DATA-DIR --path=/a --at=ZXID`. ZXID is the last transaction before")

    def test_an_earlier_delete_is_listed_with_the_option_that_undoes_it(self):
        earlier, _ = self.fill("/app", 2)
        self.output_of("cli", *self.server, "delete", earlier)
        self.client.delete("/app", recursive=True)
        output = self.output_of(*self.undelete, "/app")
        self.assertEqual(self.client.get_children("/app"), ["01"])
        since = re.search(rf"(?m)^! {earlier} is not restored: .*(--since=\w+)", output)[1]
        self.assertIn("1 created", self.output_of(*self.undelete, "/app", since))

    def test_the_jobs_of_a_recreated_queue_are_overwritten_only_on_request(self):
        job = self.client.create("/jobs/job-", b"old", sequence=True, makepath=True)
        self.client.delete("/jobs", recursive=True)
        self.client.create("/jobs/job-", b"new", sequence=True, makepath=True)
        self.assert_fails((*self.undelete, "/jobs"), job, "--overwrite")
        self.assertEqual(self.client.get(job)[0], b"new")
        self.output_of(*self.undelete, "/jobs", "--overwrite")
        self.assertEqual(self.client.get(job)[0], b"old")

    def test_the_operator_chooses_between_deleted_children_and_an_earlier_deployment(self):
        for value in b"old", b"new":
            self.client.delete("/app", recursive=True)
            for name in "ab":
                self.client.create(f"/app/{name}", value, makepath=True)
        self.client.delete("/app/a")
        at = f"--at={self.client.exists('/app').pzxid:#x}"
        self.client.delete("/app/b")
        self.client.delete(self.client.create("/app/probe"))
        self.assert_fails((*self.undelete, "/app"), f"{at} undoes the deletion of 2 of", "of /app itself")
        self.output_of(*self.undelete, "/app", at)
        self.assertEqual([self.client.get(f"/app/{name}")[0] for name in "ab"], [b"new", b"new"])

    def test_locks_and_raised_counters_do_not_stop_a_second_run(self):
        self.make_queue()
        self.client.delete("/queue", recursive=True)
        self.output_of(*self.undelete, "/queue")
        self.client.delete(self.client.create("/queue/lock", ephemeral=True))
        self.assertIn("0 created", self.output_of(*self.undelete, "/queue"))

    def test_a_bad_write_is_reverted_by_its_zxid_or_its_time(self):
        def write_badly():
            good = self.client.exists("/a")
            harness.wait_until(lambda: time.time() * 1000 > good.mtime + 1, "a later millisecond")
            return self.client.set("/a", b"bad")

        self.output_of(*self.undelete, "/a", f"--at={write_badly().mzxid:#x}")
        self.assertEqual(self.client.get("/a")[0], b"first")
        bad = write_badly()
        self.client.create("/a/later")
        self.output_of(*self.undelete, "/a", f"--at={time_text(bad.mtime)}", "--delete")
        self.assertEqual((self.client.get("/a")[0], self.client.get_children("/a")), (b"first", []))

    def test_the_server_the_repository_and_the_data_must_be_of_one_ensemble(self):
        other = harness.Ensemble(1, {"local-sessions": "true"})
        self.addCleanup(other.close)
        client = KazooClient(other.connect)
        client.start(60)
        self.addCleanup(harness.close_client, client)
        client.create("/a", b"other")
        repository, data, server = f"--repository={harness.new_repository(self.dir / 'other')}", f"--data={other.data(1)}", f"--server={other.connect}"
        self.output_of("backup", "now", repository, data)
        for one, writes in (client, 5), (self.client, 30):
            one.delete("/a")
            for _ in range(writes):
                one.set("/", b"")
        ours = (f"--repository={self.store}", f"--data={self.data}")
        for sources in ours, (ours[0], data), (repository, ours[1]):
            self.assert_fails(("undelete", "/a", server, *sources), "another ensemble")
        self.back_up()
        self.assert_fails(("undelete", "/a", server, ours[0]), "another ensemble")
        self.assertIsNone(client.exists("/a"))
        self.assertEqual(self.run_troupe("undelete", "/a", server, repository, data)[::2], (0, ""))
        self.assertEqual(client.get("/a")[0], b"other")

    def test_a_deletion_that_a_restore_has_undone_does_not_count(self):
        self.client.delete(self.client.create("/inherited"))
        before = self.client.set("/a", b"old").mzxid
        self.client.delete("/a")
        self.back_up()
        self.stop()
        self.output_of("restore", f"--repository={self.store}", f"--into={self.data}", "--replace", f"--to-zxid={before:#x}")
        self.node.up()
        client = self.connect()
        client.set("/a", b"new")
        self.back_up()
        self.assert_fails((*self.undelete, "/a"), "was not deleted")
        self.assertEqual(client.get("/a")[0], b"new")
        self.output_of(*self.undelete, "/inherited")

    def test_backups_from_before_the_key_do_not_block_the_later_ones(self):
        key = f"--key-file={self.write('a' * 64, 'key')}"
        self.client.set("/a", b"secret")
        self.output_of("backup", "now", f"--data={self.data}", f"--repository={self.store}", key)
        self.client.delete("/a")
        self.output_of(*self.undelete, "/a", key)
        self.assertEqual(self.client.get("/a")[0], b"secret")
        self.assertIn('changed /a "secret"', self.output_of("log", f"--repository={self.store}", key))

    def test_quotas_are_not_taken_for_newer_znodes(self):
        self.output_of("cli", *self.server, "setquota", "-n", "100", "/a")
        at = f"--at={self.client.set('/a', b'later').mzxid:#x}"
        self.assert_fails((*self.undelete, "/zookeeper/quota/a", at, "--delete"), "are not restored")
        self.assertTrue(self.client.exists("/zookeeper/quota/a/zookeeper_limits"))

    def test_what_cannot_be_found_is_said(self):
        self.assert_fails((*self.undelete, "/a"), "/a was not deleted since")
        self.client.delete("/a")
        self.assert_fails(("undelete", "/a", f"--repository={self.store}", *self.server, "--wait=0"), "the repository ends at", "--data")
        self.assert_fails((*self.undelete, "/a", "--at=0x900000001"), "in the future")


class CopyOfAPath(OneNode):
    def test_it_keeps_the_writes_from_before_the_moment_that_are_not_archived(self):
        self.back_up()
        _, kept = self.client.create("/kept", include_data=True)
        harness.wait_until(lambda: self.client.set("/a", b"first").mtime > kept.ctime, "the clock has advanced")
        restore = ("undelete", "/", "--copy", *self.server, "--delete")
        source = (f"--config-file={self.node.path(1, 'node.conf')}", '--set=backup={to = "%s"}' % self.store)
        for moment in f"--at={kept.ctime + 1}", f"--at={kept.czxid + 1:#x}":
            self.client.create("/bad")
            self.output_of(*restore, moment, *source)
            self.assertCountEqual(self.client.get_children("/"), ["a", "kept", "zookeeper"])
            self.assert_fails((*restore, moment, f"--repository={self.store}", "--wait=0"), "the repository ends at", "nothing was changed")

    def test_it_asks_on_a_terminal(self):
        self.back_up()
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        restore = [harness.EXECUTABLE, "undelete", "/a", "--copy", "--overwrite", *self.server, f"--repository={self.store}"]
        for answer, expected in (b"n\n", b"second"), (b"y\n", b"first"):
            self.client.set("/a", b"second")
            os.write(keyboard, answer)
            subprocess.run(restore, stdin=terminal, stdout=terminal, stderr=subprocess.PIPE, timeout=120)
            self.assertEqual(self.client.get("/a")[0], expected)

    def test_it_reads_the_named_base_backup(self):
        first = self.back_up()
        self.client.set("/a", b"second")
        self.back_up()
        self.client.delete("/a")
        self.output_of("undelete", "/a", "--copy", f"--backup={first}", f"--repository={self.store}", *self.server)
        self.assertEqual(self.client.get("/a")[0], b"first")

    def test_it_writes_into_another_ensemble(self):
        for _ in range(50):  # The backups stay ahead of the other ensemble, which shows that they are not its own.
            last = self.client.set("/a", b"copied")
        self.back_up()
        other = harness.Ensemble(1)
        self.addCleanup(other.close)
        places = (f"--repository={self.store}", f"--server={other.connect}")
        self.assert_fails(("undelete", "/a", *places), "--copy")
        self.assertIn("1 created", self.output_of("undelete", "/a", "--copy", *places))
        self.assertIn("1 as they were", self.output_of("undelete", "/a", "--copy", f"--at={last.mtime + 1}", *places))
        other.down()
        other.up()  # Its next epoch is ahead of the backups, so only its data shows that.
        self.assertIn("1 as they were", self.output_of("undelete", "/a", "--copy", f"--at={last.mtime + 1}", *places,
                                                       f"--data={other.data(1)}", "--wait=0"))

    def test_a_copy_does_not_wait_for_an_ensemble_with_another_id(self):
        last = self.client.set("/a", b"copied")
        self.back_up()
        other = harness.Ensemble(3)
        self.addCleanup(other.close)
        other.tool("cli", f"--server={other.connect}", "; ".join(["set / ahead"] * 30))
        self.assertIn("1 created", self.output_of("undelete", "/a", "--copy", f"--at={last.mtime + 1}", "--wait=0",
                                                  f"--repository={self.store}", f"--server={other.connect}"))

    def test_only_shared_znodes_make_a_copy_into_a_server_that_hides_its_id_fail(self):
        self.back_up()
        other = harness.Ensemble(1, {"four-letter-words": '["ruok", "srvr", "mntr"]'})
        self.addCleanup(other.close)
        other.tool("cli", f"--server={other.connect}", "; ".join(["set / ahead"] * 30))
        restore = ("undelete", "/a", "--copy", "--at=0 seconds ago", f"--repository={self.store}")
        copy = (*restore, f"--server={other.connect}")
        # The timeout of the command is shorter than this wait.
        self.assertIn("1 created", self.output_of(*copy, "--wait=600"))
        self.assertIn("1 as they were", self.output_of(*copy, "--wait=0", f"--data={self.data}"))
        other.tool("cli", f"--server={other.connect}", "delete /a")
        code, out, err = self.run_troupe(*copy, "--wait=0")
        self.assertEqual(code, 0, err)
        self.assertIn("1 created", out)
        self.assertIn("They share no znode", err)
        self.assert_fails((*restore, *self.server, "--wait=0"), "the repository ends at", "nothing was changed")


class SequenceCounters(OneNode):
    def test_they_do_not_go_back_by_a_restore_of_a_path(self):
        self.make_queue()
        self.back_up()
        self.client.delete("/queue", recursive=True)
        restore = ("undelete", "/queue", "--copy", f"--repository={self.store}", *self.server)
        self.output_of(*restore)
        self.assertEqual(self.next_number(), 20)
        self.output_of(*restore, "--delete")
        self.assertEqual(self.next_number(), 21)

    def test_they_do_not_go_back_by_export_and_import(self):
        self.make_queue()
        self.client.delete("/queue/n-0000000019")
        lines = self.output_of("export", *self.server, "--path=/queue")
        without_counter = lines.replace(',"sequence":20', "")
        for text, number in ((lines, 20), (without_counter, 19)):
            self.client.delete("/queue", recursive=True)
            self.output_of("import", *self.server, self.write(text, "lines"))
            self.assertEqual(self.next_number(), number)
        self.stop()
        self.assertEqual(json.loads(self.output_of("export", f"--data={self.data}", "--path=/queue").splitlines()[0])["sequence"], 20)

    def test_a_large_one_is_set_at_once_but_only_with_admin_permission(self):
        self.output_of("import", *self.server, self.write('{"path":"/queue","data":"","sequence":2000000000}', "lines"))
        self.assertEqual(self.next_number(), 2_000_000_000)

        self.client.create("/shared", acl=[make_acl("world", "anyone", read=True, create=True, delete=True)])
        self.client.delete(self.client.create("/shared/.troupe-sequence-2147483647"))
        self.assertEqual(self.next_number("/shared"), 1)
        line = '{"path":"/shared","data":"","acl":[{"scheme":"world","id":"anyone","perms":"cdr"}],"sequence":%d}'
        self.output_of("import", *self.server, self.write(line % 1000, "lines"))
        self.assertEqual(self.next_number("/shared"), 1000)
        self.assert_fails(("import", *self.server, self.write(line % 2_000_000, "lines")), "ADMIN permission")


class NewEnsemble(OneNode):
    def assert_session_expires(self, replace_data):
        """The client has seen a write that the new ensemble lacks, and holds a lock."""
        self.client.create("/lock", ephemeral=True)
        self.back_up()
        session, states = self.client.client_id[0], []
        self.client.add_listener(states.append)
        self.client.set("/a", b"later")
        self.node.down()
        replace_data()
        self.node.up()
        harness.wait_until(lambda: states[-1:] == ["CONNECTED"], "the client is back")
        self.assertNotEqual(self.client.client_id[0], session)
        self.assertEqual((self.client.get("/a")[0], self.client.exists("/lock")), (b"first", None))

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_only_the_mapped_lock_files_ask_for_the_attribute_nocow(self):
        """Only Btrfs keeps the attribute, so the test looks at the system calls."""
        self.back_up()
        calls = self.dir / "calls"
        subprocess.run(["strace", "-fy", "-etrace=ioctl", f"-o{calls}", harness.EXECUTABLE, "restore", f"--repository={self.store}",
                        f"--into={self.dir}/new"], check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(set(re.findall(r"([^/]*)>, FS_IOC_SETFLAGS, .*NOCOW", calls.read_text())), {"lock.mdb"})

    def test_no_session_survives_a_restore(self):
        self.assert_session_expires(lambda: self.output_of("restore", f"--repository={self.store}", f"--into={self.data}", "--replace"))

    def test_no_session_survives_a_recovery_in_place_from_the_repository(self):
        def recover():
            said = self.output_of("recover", f"--data={self.data}", f"--repository={self.store}", "--use=repository", "--in-place")
            self.assertIn("--use=repository loses the transactions after", said)
        self.assert_session_expires(recover)

    def test_a_repository_that_is_ahead_of_the_survivor_takes_a_choice(self):
        self.stop()
        survivor = self.dir / "survivor"
        shutil.copytree(self.data, survivor, ignore=shutil.ignore_patterns("ballast"))
        self.node.up()
        self.connect().set("/a", b"later")
        self.back_up()
        recover = ("recover", f"--data={survivor}", f"--repository={self.store}")
        self.assertRegex(self.output_of(*recover), "--use=data loses the transactions after .* in the repository")
        self.assert_fails((*recover, "--in-place"), "the repository is ahead")
        files = set(survivor.iterdir())
        self.assertIn("would get the tree", self.output_of(*recover, "--in-place", "--use=data", "--dry-run"))
        self.assertIn("would be set aside", self.output_of("restore", f"--repository={self.store}", f"--into={survivor}", "--replace", "--dry-run"))
        self.assertIn("would be backed up", self.output_of("backup", "now", f"--data={self.data}", f"--repository={self.store}", "--dry-run"))
        self.assertIn("would be created", self.output_of("backup", "init", f"--repository={survivor}/new", "--dry-run"))
        self.assertEqual(set(survivor.iterdir()), files)
        for name, source, value in (("1", "data", "first"), ("2", "data", "first"), ("3", "repository", "later")):
            self.output_of(*recover, f"--use={source}", f"--into={self.dir / name}")
            self.assertIn(f'/a "{value}"', self.output_of("tree", f"--data={self.dir / name}"))
        for file in ("restored", "history"):
            first, beside, other = ((self.dir / name / file).read_text() for name in "123")
            self.assertEqual(first, beside)
            self.assertNotEqual(first, other)

    def test_without_a_readable_log_a_recovery_names_the_end_of_the_checkpoint(self):
        self.stop()
        self.output_of("recover", f"--data={self.data}", "--in-place")  # Its checkpoint has the whole tree.
        (self.data / "log/data.mdb").write_bytes(b"x" * 8192)
        plan = self.output_of("recover", f"--data={self.data}", "--in-place", "--dry-run")
        checkpoint = re.search(r"checkpoint as of (0x[1-9a-f]\w*)", plan)[1]
        self.assertIn(f"The newest history is that of {self.data}, up to {checkpoint}.", plan)

    def test_a_recovery_stops_at_an_unreadable_repository(self):
        key = self.write("a" * 64, "key")
        self.output_of("backup", "now", f"--data={self.data}", f"--repository={self.store}", f"--key-file={key}")
        self.stop()
        for repository in (self.store, self.dir / "unmounted"):
            recover = ("recover", f"--data={self.data}", f"--repository={repository}", "--in-place")
            files = set(self.data.iterdir())
            self.assert_fails(recover, "cannot be read", "--use=data")
            self.assertEqual(set(self.data.iterdir()), files)
            self.output_of(*recover, "--use=data")

    def test_a_killed_recovery_in_place_names_the_files_that_it_has_set_aside(self):
        self.stop()
        self.output_of("recover", f"--data={self.data}", "--in-place")
        [aside] = self.data.glob("before-*")
        written = [entry for entry in self.data.iterdir() if entry != aside]
        (self.data / "unfinished").mkdir()
        for entry in written:
            entry.rename(self.data / "unfinished" / entry.name)
        self.assert_fails(("recover", f"--data={self.data}", "--in-place"), f"troupe recover --data={aside} --into={self.data}")
        self.output_of("recover", f"--data={aside}", f"--into={self.data}")
        self.assertIn('/a "first"', self.output_of("tree", f"--data={self.data}"))

    def test_undelete_refuses_the_history_of_a_trial_restore(self):
        self.back_up()
        self.output_of("restore", f"--repository={self.store}", f"--into={self.dir}/trial")
        harness.new_repository(self.dir / "later")
        self.output_of("backup", "now", f"--data={self.dir}/trial", f"--repository={self.dir}/later")
        (self.dir / "later/repository.id").unlink()
        shutil.copytree(self.dir / "later", self.store, dirs_exist_ok=True)
        self.assert_fails(("undelete", "/a", f"--repository={self.store}", *self.server), "another ensemble or timeline")

    def test_replace_keeps_the_directory_itself_and_its_owner(self):
        """A mount point cannot be renamed. Making one takes privileges, so the test looks at the inode."""
        name = self.back_up()
        restore = ("restore", f"--repository={self.store}", f"--into={self.data}", "--replace")
        self.assert_fails(restore, "stop the node first")
        self.stop()
        if os.geteuid() == 0:
            for file in (self.data, *self.data.rglob("*")):
                os.chown(file, 4321, 4321)
        before = self.data.stat()
        aside = pathlib.Path(re.search(r"its previous files are in (.*)", self.output_of(*restore))[1])
        self.assertEqual(self.data.stat().st_ino, before.st_ino)
        self.assertEqual({file.stat().st_uid for file in (self.data, *self.data.rglob("*"))}, {before.st_uid})
        self.assertIn("/a", self.output_of("tree", f"--data={aside}"))

        files = set(self.data.rglob("*"))
        (self.store / f"{name}.backup").write_bytes(b"corrupt")
        self.assert_fails(restore, "restore another backup")
        self.assertEqual(set(self.data.rglob("*")) | {self.data / "lock"}, files)


class Repositories(OneNode):
    def commands(self):
        """Like `aws s3 ls`, this list fails where there is no file."""
        return {"put": f"cp %p {self.store}/%f", "get": f"cp {self.store}/%f %p", "list": f"ls {self.store} | grep .",
                "remove": f"rm -f {self.store}/%f"}

    def test_the_first_backup_comes_although_an_empty_repository_cannot_be_listed(self):
        options = [f"--{name}={command}" for name, command in self.commands().items()]
        (self.store / "repository.id").unlink()
        self.assert_fails(("backup", "list", *options), "list: the command failed")
        self.assert_fails(("backup", "now", f"--data={self.data}", *options), "list: the command failed")
        self.assertEqual(list(self.store.iterdir()), [], "only `backup init` may write to an empty place")
        self.output_of("backup", "init", *options)
        self.output_of("backup", "now", f"--data={self.data}", *options)
        outage = [option for option in options if not option.startswith("--list")] + ["--list=false"]
        self.assert_fails(("backup", "now", f"--data={self.data}", *outage), "list: the command failed")

    def test_files_of_other_programs_survive_in_tmpdir_and_in_the_repository(self):
        files = [directory / "new-customers.csv" for directory in (self.dir, self.store)]
        for file in files:
            file.touch()
            os.utime(file, (0, 0))
        options = [f"--{name}={command}" for name, command in self.commands().items()]
        self.output_of("backup", "now", f"--data={self.data}", *options, TMPDIR=str(self.dir))
        self.back_up()
        self.assertEqual([file.exists() for file in files], [True, True])
        self.assertEqual(list(self.dir.rglob(".troupe-tmp-*")), [])

    @unittest.skipUnless(os.geteuid() == 0, "only root gives files away")
    def test_the_service_user_can_read_what_root_writes(self):
        self.stop()
        self.dir.chmod(0o755)
        for mode, group, data_owner in (0o2770, 4321, 0), (0o770, 4321, 0), (0o777, 0, 4321):
            with self.subTest(mode=oct(mode)):
                self.store = self.dir / oct(mode)
                self.store.mkdir()
                os.chown(self.store, 0, group)
                self.store.chmod(mode)
                os.chown(self.data, data_owner, data_owner)
                self.output_of("backup", "init", f"--repository={self.store}")
                base = self.store / f"{self.back_up()}.backup"
                self.output_of("backup", "verify", f"--repository={self.store}")
                for user, files, code in (4321, self.store.iterdir(), 0), (4322, [base], 1):
                    done = subprocess.run(["cat", *files], user=user, group=user, extra_groups=[], capture_output=True)
                    self.assertEqual(done.returncode, code, done.stderr)

    def test_writes_during_a_backup_are_not_taken_for_corruption(self):
        done = threading.Event()

        def write():
            while not done.is_set():
                self.client.set("/a", b"more")
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(done.set)
        for _ in range(10):
            self.back_up()

    def test_commands_work_without_a_directory_for_temporary_files(self):
        name = self.back_up()
        keys = ", ".join(f'{name} = "{command}"' for name, command in self.commands().items())
        conf = self.write(f'[troupe]\ndata-dir = "{self.data}"\nbackup = {{{keys}}}\n')
        self.assertIn(name, self.output_of("backup", "list", f"--config-file={conf}", TMPDIR=str(self.dir / "missing")))
        self.stop()
        self.output_of("restore", f"--config-file={conf}", f"--into={self.data}", "--replace", TMPDIR=str(self.dir / "missing"))

    def test_pruning_keeps_the_log_of_a_backup_whose_manifest_cannot_be_fetched(self):
        first = self.back_up()
        self.client.set("/a", b"later")
        log_file = self.store / f"{first[9:]}-{self.back_up()[9:]}.log"
        log_file.touch()
        commands = {**self.commands(), "get": f"test %f != {first}.json && cp {self.store}/%f %p"}
        self.output_of("backup", "prune", "--keep=2", *(f"--{name}={command}" for name, command in commands.items()))
        self.assertTrue(log_file.exists())
        (self.store / f"{first}.json").write_text("corrupt")
        self.output_of("backup", "prune", "--keep=2", f"--repository={self.store}")
        self.assertFalse(log_file.exists())

    def test_pruning_removes_what_a_killed_copy_has_left(self):
        self.back_up()
        old, running, foreign = (self.store / f"{name}.unfinished" for name in
                                 ("00000001-0000000100000001.backup", "00000001-0000000100000002.backup", "notes"))
        for file in (old, running, foreign):
            file.touch()
        for file in (old, foreign):
            os.utime(file, (0, 0))
        self.output_of("backup", "prune", f"--repository={self.store}", "--keep=1")
        self.assertEqual([file.exists() for file in (old, running, foreign)], [False, True, True])


if __name__ == "__main__":
    unittest.main()
