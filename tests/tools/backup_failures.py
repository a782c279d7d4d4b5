"""Scheduled backups neither stop nor lose data silently: under other settings, and when the worker, a file or the mount is lost."""
import ctypes
import fcntl
import os
import pathlib
import select
import shutil
import signal
import subprocess
import tempfile
import unittest

from kazoo.client import KazooClient

import harness
from status_reads import wait_for_finding, wait_for_status

SOURCE = os.environ.get("TROUPE_SOURCE", harness.SOURCE)
LONG_WAIT = {"deadline_s": 90, "pause_s": 0.1}


class ScheduledBackups(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.repository = self.dir / "repository"
        harness.new_repository(self.repository)

    def start(self, size=1, settings=None, place=None):
        place = place or f'to = "{self.repository}"'
        self.settings = {"backup": f"{{{place}, archive-every = 200ms}}", "ballast": "false", **(settings or {})}
        self.ensemble = harness.Ensemble(size, self.settings)
        self.addCleanup(self.ensemble.close)

    def client(self, node=1, **options):
        client = KazooClient(self.ensemble.host(node), timeout=30, **options)
        client.start(harness.PATIENCE_S)
        self.addCleanup(harness.close_client, client)
        return client

    def wait_until(self, what, condition):
        with self.ensemble.server_log().shown_on_failure():
            return harness.wait_until(condition, what, **LONG_WAIT)

    def wait_for_metric(self, name, nodes=(1,), **condition):
        with self.ensemble.server_log().shown_on_failure():
            for node in nodes:
                self.ensemble.wait_for_metric(node, name, **condition, **LONG_WAIT)

    def wait_for_log(self, message, unless=lambda: False):
        """`unless` ends the wait as soon as the test is bound to fail."""
        self.ensemble.server_log().wait_until(lambda text: message in text or unless(), f"the server log has {message!r}", **LONG_WAIT)

    def workers_among(self, nodes):
        return [node for node in nodes if self.ensemble.fresh_metrics(node)["backup_active"]]

    def files(self, pattern):
        return sorted(self.repository.glob(pattern))

    def wait_for_archive(self, zxid):
        def reached():
            ends = [file.stem.split("-")[-1] for file in self.files("*0*-0*.log") + self.files("*0*-0*.json")]
            return any(int(end, 16) >= zxid for end in ends)
        self.wait_until(f"{zxid:#x} is archived", reached)

    def archive(self, client, data=b""):
        zxid = client.set("/", data).mzxid
        self.wait_for_archive(zxid)
        return zxid

    def wait_for_restore_test(self, node=1):
        self.wait_for_metric("backup_verified_age_seconds", [node], at_least=0)

    def restart(self, node=1):
        self.ensemble.restart(node)
        self.wait_until("the node serves", lambda: self.ensemble.mode(node))


class OtherSettings(ScheduledBackups):
    def test_enforced_authentication(self):
        self.start(settings={"enforce-auth-schemes": '["digest"]'})
        self.archive(self.client(auth_data=[("digest", "user:secret")]))

    def test_local_sessions_that_are_not_upgraded(self):
        self.start(settings={"local-sessions": "true", "upgrade-local-sessions": "false"})
        self.archive(self.client())

    def test_no_client_port(self):
        self.start(settings={"backup": f'{{to = "{self.dir}/absent/repository"}}'})
        zxid = self.client().set("/", b"").mzxid
        self.ensemble.down()
        self.ensemble.tool("certs", f"--dir={self.dir}/certs", "--server-auth", "127.0.0.1")
        self.ensemble.configure(1, {"backup": f'{{to = "{self.repository}"}}', "client-port": 0,
                                    "secure-client-port": self.ensemble.address(1)[1],
                                    "tls-certificate": f'"{self.dir}/certs/127.0.0.1.pem"'})
        self.ensemble.restart(1)
        self.wait_for_archive(zxid)


class LostWorker(ScheduledBackups):
    def test_every_node_reports_the_lag_and_another_takes_over(self):
        self.start(3, place=f'put = "test ! -e {self.dir}/full && cp %p {self.repository}/%f", get = "cp {self.repository}/%f %p", '
                            f'list = "ls {self.repository}", remove = "rm -f {self.repository}/%f"')
        self.wait_for_restore_test()
        [worker] = self.wait_until("a worker", lambda: self.workers_among((1, 2, 3)))
        others = [n for n in (1, 2, 3) if n != worker]
        client = self.client(others[0])
        (self.dir / "full").touch()
        self.ensemble.signal(worker, signal.SIGTERM)
        self.wait_until("its end", lambda: not self.ensemble.runs(worker))
        self.ensemble.wait_for_all(others)
        zxid = client.retry(client.set, "/", b"waits").mzxid
        self.wait_for_metric("backup_lag_seconds", others, above=1)
        self.wait_until("another worker", lambda: self.workers_among(others))
        (self.dir / "full").unlink()
        self.wait_for_metric("backup_archived_zxid", others, at_least=zxid)
        self.wait_for_metric("backup_lag_seconds", others, equal=0)
        self.wait_for_metric("backup_healthy", others, equal=1)


class MissingMounts(ScheduledBackups):
    def test_nodes_that_could_not_take_over_are_findings(self):
        self.start(3)
        self.wait_for_metric("backup_healthy", (1, 2, 3), equal=1)
        self.ensemble.down()
        mount = self.dir / "mount"
        for node in 2, 3:
            self.ensemble.configure(node, {"backup": f'{{to = "{mount}", archive-every = 200ms}}'})
        self.ensemble.up()
        place = f"--dir={self.ensemble.directory}"
        for node in 2, 3:
            wait_for_finding(place, "backup-unreachable", node=node)
        self.wait_until("the findings fail a strict status", lambda: harness.run("status", "--strict", place)[0] != 0)
        mount.symlink_to(self.repository)
        self.wait_for_metric("backup_healthy", (1, 2, 3), equal=1)


class DamagedRepository(ScheduledBackups):
    def test_a_lost_log_file_is_named_and_a_new_base_backup_closes_the_gap(self):
        self.start()
        client = self.client()
        self.archive(client)
        self.wait_for_restore_test()
        for _ in range(3):
            last = self.archive(client)
        lost = self.files("*.log")[-2]
        lost.unlink()
        after, until = (int(zxid, 16) for zxid in lost.stem.split("-"))
        self.wait_for_log(f"after {after:#x} up to {until:#x} are missing")
        self.ensemble.server_log().assert_count("has passed its restore test", 2, **LONG_WAIT)
        self.wait_for_metric("backup_healthy", equal=1)
        self.wait_for_log("has failed its restore test")
        self.wait_for_metric("backup_failures_total", at_least=1)
        self.assertGreaterEqual(int(self.files("*.backup")[-1].stem.split("-")[1], 16), last)

    def test_a_failed_verify_by_hand_leads_to_a_new_base_backup(self):
        self.start()
        self.archive(self.client())
        self.wait_until("a restore test", lambda: self.files("proof.json"))
        self.files("*.backup")[-1].write_bytes(b"")
        verify = ("backup", "verify", f"--repository={self.repository}")
        self.assertEqual(harness.run(*verify)[0], 1)
        self.wait_for_log("has failed its restore test")
        self.ensemble.server_log().assert_count("has passed its restore test", 2, **LONG_WAIT)
        self.wait_for_metric("backup_healthy", equal=1)
        self.ensemble.tool(*verify)

    def test_foreign_names_reach_no_command(self):
        foreign = ["$(touch${IFS}ran).backup", "*.backup"]
        for name in foreign:
            (self.repository / name).touch()
        self.start(place=f'put = "cp %p {self.repository}/%f", get = "cp {self.repository}/%f %p", list = "ls {self.repository}", '
                         f'remove = "cd {self.dir} && rm -f {self.repository}/%f"')
        self.client()
        self.wait_until("a restore test, or a command", lambda: self.files("proof.json") or (self.dir / "ran").exists())
        self.assertFalse((self.dir / "ran").exists())
        self.assertTrue(all((self.repository / name).exists() for name in foreign))

    def test_after_a_total_loss_the_status_does_not_deny_the_backups(self):
        self.start()
        self.archive(self.client())
        self.ensemble.down()
        shutil.rmtree(self.ensemble.data(1))
        self.ensemble.mark_new(1)
        self.restart()
        place = f"--dir={self.ensemble.directory}"
        self.client()
        self.assertIn("--timeline=original", str(wait_for_finding(place, "backup-forked")["remedies"]))

    def test_a_missing_mount_is_not_taken_for_a_new_repository(self):
        self.start()
        self.archive(self.client())
        self.wait_for_restore_test()
        self.ensemble.down()
        self.repository.rename(self.dir / "mounted")
        self.repository.mkdir()
        self.restart()
        client = self.client()
        self.wait_for_log("is missing", unless=lambda: self.files("*"))
        code, _, err = harness.run("backup", "now", f"--config-file={self.ensemble.path(1, 'node.conf')}")
        self.assertEqual(code, 1, err)
        self.assertIn("is missing", err)
        self.assertEqual(self.files("*"), [])
        self.wait_for_metric("backup_repository_available", equal=0)
        metrics = self.ensemble.fresh_metrics(1)
        self.assertEqual([metrics["backup_healthy"], metrics["backup_archived_zxid"]], [0, 0])
        self.wait_until("the finding", lambda: "backups need attention" in self.ensemble.tool("status", f"--dir={self.ensemble.directory}"))

        (self.dir / "mounted").rename(self.repository)
        self.archive(client)
        self.wait_for_metric("backup_healthy", equal=1)

        self.repository.rename(self.dir / "lost")
        self.assertIn("the parent directory is missing", harness.run("backup", "init", f"--repository={self.repository}/below")[2])
        self.repository.mkdir()
        client.set("/", b"while it runs")
        self.wait_for_metric("backup_repository_available", equal=0)
        self.assertEqual(self.files("*"), self.files("lease.json"))  # a renewal may have been in flight
        self.ensemble.tool("backup", "init", f"--repository={self.repository}")
        self.wait_for_metric("backup_healthy", equal=1)


class CorruptedLog(ScheduledBackups):
    def test_its_range_is_no_longer_listed_and_the_command_of_the_finding_removes_the_gap(self):
        self.start(place=f'to = "{self.repository}", keep-for = 24h')
        client = self.client()
        self.wait_for_restore_test()
        self.wait_for_log("matches the ensemble's digest")
        for _ in range(3):
            self.archive(client)
        self.files("*.log")[-2].write_bytes(b"corrupted")
        self.ensemble.kill(1)
        config = f"--config-file={self.ensemble.path(1, 'node.conf')}"
        self.assertEqual(harness.run("backup", "verify", config)[0], 1)
        self.assertIn("gap in the log archive", self.ensemble.tool("backup", "list", config, check=False))
        self.ensemble.tool("backup", "now", config)
        self.ensemble.tool("backup", "prune", "--keep=1", "--keep-days=0", config)
        self.assertEqual(len(self.files("*.backup")), 1)
        self.assertNotIn("gap", self.ensemble.tool("backup", "list", config))


class CorruptedBase(ScheduledBackups):
    def test_verify_tests_the_newest_backup_although_it_is_marked(self):
        self.start()
        client = self.client()
        self.wait_for_restore_test()
        self.archive(client)
        self.ensemble.kill(1)
        config = f"--config-file={self.ensemble.path(1, 'node.conf')}"
        self.ensemble.tool("backup", "now", config)
        newest = self.files("*.backup")[-1]
        intact = newest.read_bytes()
        newest.write_bytes(b"corrupted")
        for _ in range(2):
            self.assertEqual(harness.run("backup", "verify", config)[0], 1)
        newest.write_bytes(intact)
        self.ensemble.tool("backup", "verify", config)
        self.assertEqual(self.files("*.corrupted"), [])


class GracefulStop(ScheduledBackups):
    def start_with_rare_archiving(self):
        self.start(3, {"backup": f'{{to = "{self.repository}", archive-every = 1h}}'})
        client = self.client(self.ensemble.leader())
        for node in self.ensemble.nodes:
            self.wait_for_restore_test(node)
        return client

    def stop(self, *nodes):
        for node in nodes:
            self.ensemble.signal(node, signal.SIGTERM)
        self.wait_until("their end", lambda: not any(self.ensemble.runs(node) for node in nodes))

    def assert_archived(self, path):
        self.assertIn(path, self.ensemble.tool("tree", f"--repository={self.repository}"), self.ensemble.server_log().tail())

    def test_of_all_nodes_at_once(self):
        self.start_with_rare_archiving().create("/last")
        self.stop(1, 2, 3)
        self.assert_archived("/last")

    def test_with_commands_that_take_a_second_each(self):
        delay = f"test ! -e {self.dir}/slow || sleep 1"
        commands = {"put": f"cp %p {self.repository}/%f", "get": f"cp {self.repository}/%f %p", "list": f"ls {self.repository}",
                    "remove": f"rm -f {self.repository}/%f"}
        place = ", ".join(f'{name} = "{delay}; {command}"' for name, command in commands.items())
        self.start(1, {"backup": f"{{{place}, archive-every = 1h}}"})
        client = self.client()
        self.wait_for_restore_test()
        self.write("", "slow")
        client.create("/last")
        self.stop(1)
        self.assert_archived("/last")

    def test_on_another_file_system_leaves_the_copies_of_other_nodes_alone(self):
        self.repository = pathlib.Path(tempfile.mkdtemp(dir="/dev/shm"))
        self.addCleanup(shutil.rmtree, self.repository)
        client = self.start_with_rare_archiving()
        last = client.create("/last", include_data=True)[1].czxid
        copies = [self.repository / f"{after:016x}-{last:016x}.log.unfinished" for after in range(last >> 32 << 32, last)]
        for copy in copies:
            copy.touch()
        self.stop(1, 2, 3)
        self.assert_archived("/last")
        self.assertLessEqual(set(copies), set(self.files("*.unfinished")))

    def test_of_one_node_after_another(self):
        client = self.start_with_rare_archiving()
        leader, (first, second) = self.ensemble.leader(), self.ensemble.followers()
        self.stop(first)
        client.create("/last")
        self.stop(second)
        self.stop(leader)
        self.assert_archived("/last")

    def backup_process(self):
        [pid] = harness.processes_of(self.ensemble.path(1), "serve")
        return pid

    def test_waits_for_the_backup_process_to_end_its_command(self):
        waits = self.dir / "waits"
        self.start(place=f'put = "seq 500 | xargs touch; touch {waits}; sleep 600", '
                         f'get = "cp {self.repository}/%f %p", list = "ls {self.repository}", remove = "true"')
        self.client()
        self.wait_until("the upload", waits.exists)
        worker = self.backup_process()
        with open(ctypes.CDLL(None).pidfd_open(self.ensemble.pid(1), 0)) as exit_of_node:  # Portable builds of Python lack os.pidfd_open.
            self.ensemble.signal(1, signal.SIGTERM)
            self.assertTrue(select.select([exit_of_node], [], [], harness.PATIENCE_S)[0])
        if harness.alive(worker):  # Its priority is low, so it may starve on a busy machine.
            self.assertIn(f"stopping before the backup process {worker} has ended", self.ensemble.server_log().flushed())

    def test_by_sigkill_ends_the_backup_process_and_its_command(self):
        started = self.dir / "started"
        self.start(place=f'put = "echo $$ > {started}.new; mv {started}.new {started}; sleep 600", '
                         f'get = "cp {self.repository}/%f %p", list = "ls {self.repository}", remove = "true"')
        self.client()
        self.wait_until("the upload", started.exists)
        worker, command = self.backup_process(), int(started.read_text())
        self.addCleanup(lambda: harness.alive(command) and os.killpg(command, signal.SIGKILL))
        harness.pause_and_wait(worker)  # Now the process can end neither itself nor its command.
        self.ensemble.kill(1)
        self.wait_until("the end of both processes", lambda: not harness.alive(worker) and not harness.alive(command))
        spool = pathlib.Path(self.ensemble.data(1), "spool")
        self.assertTrue(any(spool.iterdir()))
        self.ensemble.configure(1, {"backup": None})  # A new backup process would empty the folder too.
        self.ensemble.restart(1)
        self.wait_until("the removal of the temporary files", lambda: not spool.exists())

    def test_names_a_backup_process_that_does_not_end(self):
        self.start()
        self.archive(self.client())
        worker = self.backup_process()
        harness.pause_and_wait(worker)
        self.stop(1)
        self.assertIn(f"stopping before the backup process {worker} has ended, so it is killed", self.ensemble.server_log().flushed())
        self.wait_until("the end of the backup process", lambda: not harness.alive(worker))


class Commands(ScheduledBackups):
    def start_with(self, prefix):
        self.start(place=f'put = "{prefix}; cp %p {self.repository}/%f", get = "{prefix}; cp {self.repository}/%f %p", '
                         f'list = "ls {self.repository}", remove = "rm -f {self.repository}/%f"')

    def test_the_log_is_archived_while_a_base_backup_is_uploaded_and_downloaded(self):
        waits = self.dir / "waits"
        self.start_with(f"case %f in *.backup) touch {waits}; while test -e {waits}; do sleep 0.05; done;; esac")
        client = self.client()
        for transfer in ("the upload", "the download"):
            self.wait_until(transfer, waits.exists)
            self.archive(client)
            waits.unlink()

    def test_the_status_names_the_error_but_not_the_output_of_the_command(self):
        self.start_with("if test %f != repository.id; then echo password >&2; exit 1; fi")
        self.client()
        status = wait_for_status(f"--dir={self.ensemble.directory}", lambda now: "`put` does not work" in str(now), "the error")
        self.assertNotIn("password", str(status))
        self.wait_for_log("password")


class Leftovers(ScheduledBackups):
    """Backups by hand that are repeated."""

    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(self.ensemble.close)
        self.writer = self.client()
        self.data = f"--data={self.ensemble.data(1)}"
        (self.dir / "key").touch(0o600)
        (self.dir / "key").write_text("ab" * 32)
        self.key = f"--key-file={self.dir}/key"

    def backup(self, *arguments):
        code, out, err = harness.run("backup", *arguments, f"--repository={self.repository}")
        self.assertEqual(code, 0, err)
        return out + err

    def write_and_back_up(self):
        self.writer.set("/", b"")
        return self.backup("now", self.data).split()[0]

    def test_the_retry_of_an_encrypted_upload_has_the_plain_name(self):
        _, _, err = harness.run("backup", "now", self.data, self.key,
                                f"--put=case %f in *.backup) exit 1;; esac; cp %p {self.repository}/%f",
                                f"--get=cp {self.repository}/%f %p", f"--list=ls {self.repository}",
                                f"--remove=rm {self.repository}/%f")
        self.assertIn(".backup: the command failed", err)
        self.backup("now", self.data, self.key)
        self.assertEqual(self.files("*_*"), [])

    def test_backups_of_one_transaction_count_once(self):
        first = self.write_and_back_up()
        self.write_and_back_up()
        self.backup("now", self.data, self.key)
        self.backup("prune", "--keep=2")
        self.assertTrue(self.files(f"{first}.backup"))

    def test_a_corrupted_backup_is_not_the_one_that_is_retained_for_its_period(self):
        corrupted, intact, _ = [self.write_and_back_up() for _ in range(3)]
        (self.repository / f"{corrupted}.backup.corrupted").touch()
        self.ensemble.configure(1, {"backup": f'{{to = "{self.repository}", every = 8760h, keep = 1}}'})
        self.ensemble.tool("backup", "prune", f"--config-file={self.ensemble.directory}/node-1/node.conf")
        self.assertTrue(self.files(f"{intact}.backup"))

    def test_the_manifest_of_a_lost_backup_expires(self):
        lost, _, recent, _ = [self.write_and_back_up() for _ in range(4)]
        for name in (lost, recent):
            (self.repository / f"{name}.backup").unlink()
        self.backup("prune", "--keep=1")
        self.assertEqual(self.files(f"{lost}.*"), [])
        self.assertTrue(self.files(f"{recent}.json"))

    def test_a_drill_without_readable_data_is_recovered_as_a_drill(self):
        self.write_and_back_up()
        drill, repository = self.dir / "drill", f"--repository={self.repository}"
        self.ensemble.tool("restore", repository, f"--into={drill}", "--drill")
        for tables in drill.glob("*/data.mdb"):
            tables.write_bytes(b"corrupted" * 1000)
        self.ensemble.tool("recover", f"--data={drill}", repository, "--use=repository", "--in-place")
        self.assertIn("is a restore drill", harness.run("backup", "now", f"--data={drill}", repository)[2])


class RecoverFromRepository(ScheduledBackups):
    def test_recover_uses_the_previous_backup_and_the_log(self):
        self.start()
        client = self.client()
        self.wait_for_restore_test()
        self.archive(client)
        self.ensemble.down()
        data, repository = f"--data={self.ensemble.data(1)}", f"--repository={self.repository}"
        self.ensemble.tool("backup", "now", data, repository)
        self.files("*.backup")[-1].write_bytes(b"corrupted")
        self.assertEqual(harness.run("backup", "verify", repository)[0], 1)
        self.ensemble.tool("recover", data, repository, "--use=repository", f"--into={self.dir}/new")


class SecondContainer(ScheduledBackups):
    def test_a_backup_succeeds_although_another_reader_has_its_process_id(self):
        self.start()
        self.ensemble.down()
        command = [os.environ["TROUPE"], "backup", "now", f"--data={self.ensemble.data(1)}", f"--repository={self.repository}"]
        with open(f"{self.ensemble.data(1)}/log/lock.mdb", "r+b") as readers, \
                subprocess.Popen(["sh", "-c", 'read go; exec "$@"', "sh", *command], stdin=subprocess.PIPE) as backup:
            fcntl.lockf(readers, fcntl.LOCK_EX, 1, backup.pid)
            backup.communicate(b"\n")
        self.assertEqual(backup.returncode, 0)

    def test_a_process_id_that_is_in_use_is_named_as_the_cause(self):
        self.start()
        self.ensemble.down()
        with open(f"{self.ensemble.data(1)}/log/lock.mdb", "r+b") as readers:
            fcntl.lockf(readers, fcntl.LOCK_EX, 0, 1)  # LMDB locks the byte at a reader's process id; this takes them all.
            code, _, err = harness.run("backup", "now", f"--data={self.ensemble.data(1)}", f"--repository={self.repository}")
        self.assertEqual(code, 1)
        self.assertIn("same process id", err)


class SmallDisk(ScheduledBackups):
    def test_backups_resume_after_an_outage_with_less_than_twice_the_reserve_free(self):
        self.start()
        self.archive(self.client())
        self.wait_for_restore_test()
        self.repository.rename(self.dir / "away")
        self.ensemble.down()
        free_mib = shutil.disk_usage(self.ensemble.data(1)).free >> 20
        self.ensemble.configure(1, {"min-free-space": f'"{free_mib * 6 // 10}MiB"'})
        self.restart()
        client = self.client()
        self.wait_for_metric("backup_repository_available", equal=0)
        (self.dir / "away").rename(self.repository)
        self.archive(client)
        self.wait_for_metric("backup_healthy", equal=1)


class RememberedRepository(ScheduledBackups):
    def back_up_and_stop(self, size=1):
        self.start(size)
        client = self.client()
        zxid = self.archive(client)
        self.wait_for_recovery_point(zxid)
        harness.close_client(client)
        self.ensemble.down()
        return zxid

    def wait_for_recovery_point(self, zxid):
        self.wait_for_metric("backup_archived_zxid", self.ensemble.nodes, at_least=zxid)

    def unmount(self):
        self.repository.rename(self.dir / "mounted")
        self.repository.mkdir()

    def assert_missing_mount_is_noticed(self):
        self.unmount()
        self.ensemble.up()
        self.wait_for_log("is missing", unless=lambda: self.files("*"))
        self.assertEqual(self.files("*"), [])
        self.wait_for_metric("backup_repository_available", self.ensemble.nodes, equal=0)

    def test_after_a_restart_of_all_nodes(self):
        zxid = self.back_up_and_stop(3)
        self.assert_missing_mount_is_noticed()
        (self.dir / "mounted").rename(self.repository)
        self.wait_for_recovery_point(zxid)

    def test_after_a_restore_on_one_of_three_empty_nodes(self):
        self.back_up_and_stop(3)
        for node in self.ensemble.nodes:
            shutil.rmtree(self.ensemble.data(node))
        self.ensemble.tool("restore", f"--repository={self.repository}/", f"--into={self.ensemble.data(1)}")
        self.assert_missing_mount_is_noticed()

    def test_after_a_recovery_that_names_no_repository(self):
        self.back_up_and_stop()
        data = self.ensemble.data(1)
        if os.geteuid() == 0:
            os.chown(data, 4321, 4321)
        self.ensemble.tool("recover", f"--data={data}", "--in-place", "--use=data")
        self.assertEqual(os.stat(f"{data}/archive").st_uid, os.stat(data).st_uid)
        os.chown(data, os.geteuid(), os.getegid())
        self.assert_missing_mount_is_noticed()

    def test_by_the_commands(self):
        self.back_up_and_stop()
        self.unmount()
        config = f"--config-file={self.ensemble.path(1, 'node.conf')}"
        for command in (("backup", "list", config), ("backup", "verify", config), ("backup", "prune", config),
                        ("restore", config, f"--into={self.dir}/new"),
                        ("recover", config, "--in-place"), ("backup", "now", f"--data={self.ensemble.data(1)}", "--repository=./repository/")):
            code, _, err = harness.run(*command, cwd=self.dir)
            self.assertEqual(code, 1, command)
            self.assertIn("Mount the repository", err)
        self.ensemble.tool("recover", config, "--in-place", "--use=data")


class Memory(ScheduledBackups):
    def test_a_restore_test_that_does_not_fit_is_not_started(self):
        self.start(settings={"backup": f'{{to = "{self.dir}/absent/repository"}}'})
        client = self.client()
        for number in range(40):
            client.create(f"/{number}", bytes(1_000_000))
        self.ensemble.down()
        self.ensemble.tool("backup", "now", f"--data={self.ensemble.data(1)}", f"--repository={self.repository}")
        self.ensemble.configure(1, {"backup": f'{{to = "{self.repository}"}}', "memory": '"80MiB"'})
        self.restart()
        self.wait_for_log("restore test skipped", unless=lambda: self.files("proof.json"))
        self.assertEqual(self.files("proof.json"), [])
        self.wait_for_metric("backup_verify_skipped", equal=1)
        self.assertEqual(self.ensemble.fresh_metrics(1)["backup_verified_age_seconds"], -1)

    def test_systemd_keeps_the_node_when_the_backup_process_is_killed(self):
        with open(f"{SOURCE}/packaging/troupe.service") as unit:
            self.assertIn("OOMPolicy=continue\n", unit.read())


class NewTimeline(ScheduledBackups):
    def go_on_after(self, command, settings):
        """`command` gets the old data directory and an early zxid, and returns the arguments that fill a new directory."""
        self.start()
        client = self.client()
        self.archive(client)
        self.wait_for_restore_test()
        early = self.archive(client, b"early")
        self.archive(client, b"late")
        harness.close_client(client)
        self.ensemble.down()
        old = self.dir / "old"
        shutil.move(self.ensemble.data(1), old)
        self.ensemble.tool(*command(old, early), f"--into={self.ensemble.data(1)}")
        self.ensemble.configure(1, settings)
        self.restart()
        client = self.client()
        self.archive(client, client.get("/")[0] + b", continued")
        self.ensemble.server_log().assert_count("has passed its restore test", 2, **LONG_WAIT)
        self.ensemble.server_log().assert_lacks("has failed")
        self.assertIn('"early"', self.ensemble.tool("tree", f"--repository={self.repository}", f"--at={early:#x}", "--json"))
        return self.ensemble.tool("tree", f"--repository={self.repository}", "--json")

    def test_after_a_recovery_under_another_name(self):
        tree = self.go_on_after(lambda old, _: ("recover", f"--data={old}", "--use=data"), {"ensemble": '"recovered"'})
        self.assertIn("late, continued", tree)

    def test_after_a_restore_to_an_earlier_point(self):
        tree = self.go_on_after(lambda _, early: ("restore", f"--repository={self.repository}", f"--to-zxid={early:#x}"), {})
        self.assertIn("early, continued", tree)


class Identity(ScheduledBackups):
    def start_without_schedule(self):
        self.ensemble = harness.Ensemble(3, {"ballast": "false"})
        self.addCleanup(self.ensemble.close)

    def back_up(self, node, *options):
        return self.ensemble.tool("backup", "now", *options, f"--data={self.ensemble.data(node)}", f"--repository={self.repository}")

    def test_staging_with_a_later_epoch_and_a_trimmed_log_gets_its_own_timeline(self):
        self.start()
        self.archive(self.client(), b"production")
        self.ensemble.kill(1)
        bases = self.files("*.backup")
        self.ensemble = staging = harness.Ensemble(1, {"ballast": "false"})
        self.addCleanup(staging.close)
        staging.down()
        staging.tool("recover", f"--data={staging.data(1)}", "--in-place")
        staging.configure(1, self.settings)
        self.restart()
        file = f"--config-file={staging.path(1, 'node.conf')}"
        wait_for_finding(file, "backup-forked")
        staging.tool("backup", "prune", file, "--keep=1")
        self.assertEqual(self.files("0*.backup"), bases)

    def test_a_backup_of_a_crashed_leader_has_nothing_uncommitted(self):
        self.start_without_schedule()
        leader, followers = self.ensemble.leader(), self.ensemble.followers()
        client = self.client(leader)
        client.create("/acknowledged")
        self.assertNotIn("left out", self.back_up(leader))
        for node in followers:
            self.ensemble.pause(node)
        client.create_async("/uncommitted")
        log = pathlib.Path(self.ensemble.data(leader), "log")
        self.wait_until("the leader has logged it", lambda: any(b"/uncommitted" in file.read_bytes() for file in log.iterdir()))
        for node in (leader, *followers):
            self.ensemble.kill(node)
        self.assertEqual(harness.run("backup", "now", f"--data={self.ensemble.data(leader)}", f"--repository={self.repository}")[0], 1)
        said = self.back_up(leader, "--accept-data-loss")
        tree = self.ensemble.tool("tree", f"--repository={self.repository}")
        self.assertIn("/acknowledged", tree)
        self.assertNotIn("/uncommitted", tree)
        self.assertIn("left out", said)

    def test_a_second_restore_expires_the_sessions_of_the_first_and_writes_nothing_to_the_repository(self):
        def restore():
            self.ensemble.down()
            for node in self.ensemble.nodes:
                shutil.rmtree(self.ensemble.data(node))
            self.ensemble.tool("restore", f"--get=cp {self.repository}/%f %p", f"--list=ls {self.repository}", "--put=false",
                               "--remove=false", *(f"--into={self.ensemble.data(node)}" for node in self.ensemble.nodes))
            self.ensemble.up()

        self.start_without_schedule()
        self.back_up(self.ensemble.leader())
        restore()
        client, states = self.client(), []
        client.add_listener(states.append)
        for _ in range(20):
            client.set("/", b"undone")
        restore()
        self.wait_until("the session has expired", lambda: "LOST" in states)


class Keys(ScheduledBackups):
    def set_keys(self, digits, name="key"):
        (self.dir / "next").write_text("".join(digit * 64 + "\n" for digit in digits))
        return (self.dir / "next").rename(self.dir / name)

    def has_finding(self):
        return "backup-key-mismatch" in self.ensemble.tool("status", f"--dir={self.ensemble.directory}", "--json", check=False)

    def test_a_replaced_key_is_a_finding_and_a_rotated_key_restores_every_backup(self):
        key = self.set_keys("a")
        self.start(place=f'to = "{self.repository}", key-file = "{key}"')
        client = self.client()
        self.wait_for_restore_test()
        self.archive(client)
        code, _, err = harness.run("backup", "now", f"--data={self.ensemble.data(1)}", f"--repository={self.repository}")
        self.assertEqual(code, 1)
        self.assertIn("the repository is encrypted", err)
        self.set_keys("b")
        self.wait_until("the finding", self.has_finding)
        self.set_keys("ba")
        self.wait_until("a backup with the new key", lambda: len(self.files("0*.json")) == 2)
        self.wait_for_metric("backup_healthy", equal=1)
        self.archive(client)
        for base in self.files("*.backup"):
            self.ensemble.tool("backup", "verify", f"--repository={self.repository}", f"--key-file={key}", base.stem)

    def test_another_key_on_a_node_that_takes_no_backups_is_a_finding(self):
        self.start(3, place=f'to = "{self.repository}", key-file = "{self.set_keys("a")}"')
        self.wait_for_restore_test()
        idle = next(node for node in self.ensemble.followers() if not self.workers_among([node]))
        self.ensemble.kill(idle)
        self.ensemble.configure(idle, {"backup": f'{{to = "{self.repository}", key-file = "{self.set_keys("b", "other")}"}}'})
        self.restart(idle)
        self.wait_until("the finding", self.has_finding)
        self.set_keys("ab", "other")
        self.wait_until("its end", lambda: not self.has_finding())


if __name__ == "__main__":
    unittest.main()
