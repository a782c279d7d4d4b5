"""`troupe migrate in` and the way back on files that are written by hand, so that each server has an exact history.

tests/migration/migration_in.py has real ZooKeeper servers."""
import os
import shutil
import subprocess
import unittest

import harness
import zoo_servers
from kazoo.client import KazooClient
from status_reads import wait_for_finding
from zookeeper_files import snapshot, write_server

AUTH = "--auth=" + zoo_servers.SUPERUSER


class MigrateIn(harness.CommandTest):
    passed = False

    def machines_with(self, *servers, lines="", has_log_dir=False):
        """Each server is its epoch, its paths, and perhaps its accepted epoch."""
        self.machines = zoo_servers.Troupe(lines, size=len(servers))
        self.addCleanup(lambda: self.machines.close(failed=not self.passed))
        for node, server in enumerate(servers, 1):
            write_server(self.machines.data(node), *server)
            if has_log_dir:
                folder = self.machines.path(node, "datalog/version-2")
                folder.mkdir(parents=True)
                for log in self.machines.data(node).glob("*/log.*"):
                    log.rename(folder / log.name)
                with open(self.machines.path(node, "zoo.cfg"), "a") as file:
                    print(f"dataLogDir={folder.parent}", file=file)
        return self.machines

    def zoo_cfg(self, node):
        return f"--zoo-cfg={self.machines.path(node, 'zoo.cfg')}"

    def run_migrate(self, *arguments, code=0):
        found, out, err = harness.run("migrate", *arguments, "--yes")
        self.assertEqual(found, code, out + err)
        return out + err

    def migrate(self, node, *options, code=0):
        return self.run_migrate("in", self.zoo_cfg(node), "--no-service", "--no-other-properties", *options, code=code)

    def connect(self, node):
        client = KazooClient(self.machines.host(node))
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        return client

    def children(self, node):
        client = self.connect(node)
        client.sync("/")
        return set(client.get_children("/")) - {"zookeeper"}

    def files(self, node):
        return {file: file.read_bytes() for file in self.machines.path(node).glob("*/version-2/*")}

    def finding(self, node, name, text=""):
        return wait_for_finding("--server=" + self.machines.host(node), name, text)

    def test_the_newest_epoch_wins_and_uncommitted_proposals_are_dropped_before_and_after_the_quorum(self):
        machines = self.machines_with((1, [b"/a", b"/b", b"/proposed"], 7), (2, [b"/a", b"/b"]), (1, [b"/a", b"/b", b"/proposed", b"/late"]))
        self.migrate(1)
        machines.start()
        machines.server_log(1).wait_for("no majority of the voters has intact data")
        self.finding(1, "no-quorum", "missing: nodes 2 and 3")
        self.assertEqual({machines.mode(node) for node in machines.nodes}, {""})
        self.assertIn("in use by a running node", self.migrate(2, code=1))

        machines.stop(2, 3)
        self.migrate(2)
        machines.up(2)
        self.assertEqual(self.children(1), {"a", "b"})
        self.finding(1, "migration-incomplete", "node 3")
        self.assertEqual(machines.metrics(2).wait_for("ensemble_level", at_least=2), machines.metrics(2).wait_for("known_level", at_least=1))

        self.assertIn("migrated already", self.migrate(1))
        machines.kill()
        self.assertRegex(self.migrate(1, "--cancel", code=2), "(?s)too late.*Start it again")
        machines.up(1, 2)
        self.connect(2).create("/new")
        self.migrate(3)
        machines.up(3)
        self.assertEqual(self.children(3), {"a", "b", "new"})
        machines.server_log(3).wait_for("never committed")

        # ZooKeeper's files must not stand in for data that the node has lost.
        machines.kill(3)
        shutil.rmtree(machines.data(3) / "troupe")
        self.assertIn("has no data", self.migrate(3))
        self.assertIn("too late", self.migrate(3, "--cancel", code=2))
        machines.up(3)
        self.assertEqual(self.children(3), {"a", "b", "new"})
        self.passed = True

    def test_a_dry_run_and_a_cancel_leave_zookeepers_files_as_they_were(self):
        machines = self.machines_with(*[(1, [b"/a"])] * 3)
        before = self.files(1)
        self.assertIn("rsync", self.migrate(1, "--dry-run"))
        self.assertEqual(sorted(os.listdir(machines.data(1))), ["myid", "version-2"])
        self.assertIn("no dry run has seen it running", self.run_migrate("in", self.zoo_cfg(1), "--no-service", code=2))
        self.assertIn("free, but the node needs", self.migrate(1, "--dry-run", "--set=min-free-space=1000000GiB", code=2))
        self.assertIn("could not start", self.migrate(1, "--dry-run", f"--set=peer-secret={self.dir}/missing", code=2))
        self.migrate(1)
        self.assertTrue((machines.data(1) / "version-2").is_file())
        machines.start(1)
        self.finding_when_it_answers(1)
        self.assertIn("stop the node", self.migrate(1, "--cancel", code=1))
        machines.stop(1)
        self.migrate(1, "--cancel")
        self.assertEqual(self.files(1), before)
        self.assertIn("not migrated", self.migrate(1, "--cancel"))
        self.passed = True

    def test_a_cancel_removes_the_marker_of_the_service(self):
        marker = self.machines_with(*[(1, [b"/a"])] * 3).data(1) / "troupe"
        elsewhere = f"--set=data-dir={self.dir}/data"
        self.migrate(1, elsewhere)
        marker.write_text("Troupe has replaced this server.")
        self.migrate(1, elsewhere, "--cancel")
        self.assertIn(f"Import these files into {marker}.", self.migrate(1, "--dry-run"))
        self.passed = True

    def test_a_server_without_transactions_goes_in_only_once_its_folder_is_empty(self):
        folder = self.machines_with(*[(1, [])] * 3).data(1) / "version-2"
        next(folder.glob("log.*")).unlink()
        self.assertIn("never had a client", self.migrate(1, "--dry-run", code=2))
        for file in list(folder.iterdir()):
            file.unlink()
        self.assertIn("votes only once", self.migrate(1))
        self.passed = True

    def test_the_transaction_log_goes_to_a_folder_outside_zookeepers_and_can_move_later(self):
        machines = self.machines_with((0, [b"/a"]), has_log_dir=True)
        link = machines.path(1, "../link")
        link.symlink_to(machines.path(1, "datalog"))
        for unsafe in machines.path(1, "datalog/ours"), link / "ours":
            self.assertIn("belongs to ZooKeeper", self.migrate(1, f"--log-dir={unsafe}", code=2))
        self.write("", "used")
        self.assertIn("is not empty", self.migrate(1, f"--log-dir={self.dir}", code=2))
        self.assertIn("mount the disk", self.migrate(1, f"--log-dir={self.dir}/missing/log", code=2))

        self.migrate(1, f"--log-dir={self.dir}/first")
        machines.up()
        self.connect(1).create("/b")
        self.assertIn("nothing was changed", self.migrate(1, f"--log-dir={self.dir}/first"))
        self.assertIn("in use", self.migrate(1, f"--log-dir={self.dir}/second", code=1))
        inside = machines.data(1) / "troupe/log"
        for before, after in (f"{self.dir}/first", f"{self.dir}/second"), (f"{self.dir}/second", inside):
            machines.kill()
            self.migrate(1, f"--log-dir={after}")
            shutil.rmtree(before)
            machines.up()
            self.assertEqual(self.children(1), {"a", "b"})
            self.assertTrue(os.path.isfile(f"{after}/data.mdb"))
        self.assertFalse(inside.is_symlink())
        self.passed = True

    def test_a_certificate_that_the_peers_would_refuse_fails_the_dry_run(self):
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "--server-auth", "zoo1.example.org", "127.0.0.1")[0], 0)
        self.machines_with(*[(1, [b"/a"])] * 3, lines=f"sslQuorum=true\nssl.quorum.trustStore.location={self.dir}/ca.pem")
        named, numbered = (f"-Dzookeeper.ssl.quorum.keyStore.location={self.dir}/{name}.pem" for name in ("zoo1.example.org", "127.0.0.1"))
        self.assertIn("know it as 127.0.0.1, but its certificate is for zoo1.example.org", self.migrate(1, "--dry-run", named, code=2))
        self.migrate(1, "--dry-run", named, "--set=peer-tls-verify-names=false")
        self.migrate(1, "--dry-run", numbered)
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/other", "--server-auth", "127.0.0.1")[0], 0)
        self.assertIn("fails verification", self.migrate(1, "--dry-run", numbered.replace("127.0.0.1.pem", "other/127.0.0.1.pem"), code=2))
        self.passed = True

    def finding_when_it_answers(self, node):
        harness.wait_until(lambda: harness.four_letter_word(self.machines.address(node), "srvr"), "the node answers")
        return self.finding(node, "no-quorum")

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_a_command_that_is_killed_at_any_rename_can_be_repeated(self):
        machines = self.machines_with(*[(1, [b"/a"])] * 3, has_log_dir=True)
        data, before = machines.data(1), self.files(1)

        def is_killed_at(step, *options):
            calls = "rename,renameat,renameat2"
            return subprocess.run(["strace", "-o", os.devnull, f"-etrace={calls}", f"-einject={calls}:signal=KILL:when={step}", harness.EXECUTABLE,
                                   "migrate", "in", self.zoo_cfg(1), "--no-service", "--no-other-properties", "--yes", *options],
                                  capture_output=True).returncode != 0

        def assert_only_one_could_start():
            node_could = (data / "troupe/identity").exists() and not (data / "troupe/unfinished").exists()
            self.assertFalse(node_could and (data / "version-2").is_dir())

        for options in (), ("--cancel",):
            for step in range(1, 100):
                if options:
                    self.migrate(1)
                if not is_killed_at(step, *options):
                    break
                if not options:
                    assert_only_one_could_start()
                self.migrate(1, *options)
                if not options:
                    self.assertIn("0x100000001", harness.run("check", f"--data={data}/troupe")[1])
                    self.migrate(1, "--cancel")
                self.assertEqual(self.files(1), before)
                self.assertFalse((data / "troupe/identity").exists())
            self.assertTrue(3 < step < 99, step)
        self.passed = True

    def test_a_standalone_server_goes_in_and_stays_after_a_failed_export(self):
        machines = self.machines_with((0, [b"/a"]), has_log_dir=True)
        self.migrate(1)
        machines.up()
        client = self.connect(1)
        back = [harness.EXECUTABLE, "migrate", "back", "--in-place", self.zoo_cfg(1), AUTH, "--yes"]
        self.assertNotIn("remove the file", self.run_migrate(*back[2:5], "--auth=super:wrong", code=2))
        failed = subprocess.run(["bash", "-c", 'trap "" XFSZ; ulimit -f 0; exec "$@"', "bash", *back], capture_output=True, text=True)
        self.assertIn("--cancel", failed.stderr)
        self.run_migrate(*back[2:-1])
        self.run_migrate("back", "--cancel", self.zoo_cfg(1), AUTH)
        self.assertEqual([file.is_file() for file in machines.path(1).glob("*/version-2")], [True, True])
        client.retry(client.set, "/a", b"written")
        self.passed = True

    @unittest.skipUnless(subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode == 0, "no right to mount a small file system")
    def test_the_dry_run_of_the_way_back_notices_a_full_disk(self):
        machines = self.machines_with((0, [b"/a"]))
        self.migrate(1)
        machines.up()
        done = subprocess.run(["unshare", "-m", "sh", "-c", 'mount -t tmpfs -o size=64k full "$0" && exec "$@"', self.dir, harness.EXECUTABLE,
                               "migrate", "back", "--in-place", self.zoo_cfg(1), f'--set=zookeeper-dirs=["{self.dir}"]', AUTH, "--dry-run"],
                              capture_output=True, text=True)
        self.assertIn("the export needs about", done.stderr)
        self.passed = True

    def test_the_way_back_refuses_a_zoo_cfg_whose_quorum_could_serve_beside_the_nodes(self):
        machines = self.machines_with(*[(1, [b"/a"])] * 5, lines="reconfigEnabled=true")
        for node in 1, 2, 3:
            self.migrate(node)
        machines.up(1, 2, 3)
        harness.wait_until((machines.data(1) / "troupe/members").exists, "the node stores its members")
        lines = machines.path(1, "zoo.cfg").read_text().splitlines(keepends=True)
        back = "back", "--in-place", f"--zoo-cfg={self.write(''.join(lines[:-2]), 'old.cfg')}", AUTH, "--dry-run"
        self.assertIn("could both have a quorum", self.run_migrate(*back, code=2))
        self.assertIn("stop all nodes before", self.run_migrate(*back, "--all-at-once"))

        # A container that has started on ZooKeeper's volume has no fence.
        (machines.data(1) / "version-2").unlink()
        next(machines.data(1).glob("version-2.migrated-*")).rename(machines.data(1) / "version-2")
        self.assertIn("add --all-at-once", self.run_migrate(*back[:-1], code=2))
        self.assertIn("Do not swap one by one", self.run_migrate(*back[:-1], "--all-at-once"))
        self.passed = True

    def test_the_way_back_refuses_a_zoo_cfg_that_is_more_open_or_would_delete_znodes_with_a_ttl(self):
        machines = self.machines_with((0, [b"/a"]))
        self.migrate(1)
        machines.up()
        self.assertEqual(harness.run("cli", "--server=" + machines.host(1), "create -t 1000000 /ttl")[0], 0)
        back = "back", "--in-place", self.zoo_cfg(1), AUTH
        self.assertIn("1 znode with a TTL, which ZooKeeper deletes", self.run_migrate(*back, code=2))
        self.connect(1).create("/not-held")
        for consent in "--accept-data-loss", "--extended-types-enabled", "-Dzookeeper.extendedTypesEnabled=true":
            self.run_migrate(*back, "--dry-run", consent)
        with open(machines.path(1, "zoo.cfg"), "a") as file:
            print("extendedTypesEnabled=true", file=file)
        back += "--dry-run", '--set=enforce-auth-schemes=["sasl"]'
        self.assertIn("this node demands a login by sasl", self.run_migrate(*back, code=2))
        for cure in "--accept-open-access", "-Dzookeeper.sessionRequireClientSASLAuth=true":
            self.run_migrate(*back, cure)
        self.check_that_withdrawn_access_does_not_return(back[:-1])
        self.passed = True

    def check_that_withdrawn_access_does_not_return(self, back):
        section = "Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required {}; }};"
        old = self.write(section.format('user_ann="old" user_bob="his"'), "old.conf")
        new = self.write(section.format('user_ann="new"'), "new.conf")
        users = *back, f"-Djava.security.auth.login.config={old}", f"--set=sasl-users={new}"
        refusal = self.run_migrate(*users, code=2)
        for text in "the new password of the user ann", "the removed user bob":
            self.assertIn(text, refusal)
        self.run_migrate(*users, "--accept-open-access")

        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "--server-auth", "node")[0], 0)
        with open(self.machines.path(1, "zoo.cfg"), "a") as file:
            print(f"secureClientPort={harness.free_ports(1)}\nssl.keyStore.location={self.dir}/node.pem",
                  f"ssl.trustStore.location={self.dir}/ca.pem", sep="\n", file=file)
        self.run_migrate(*back)
        self.assertIn("tls-crl does not revoke", self.run_migrate(*back, f"--set=tls-crl={self.dir}/ca.crl", code=2))
        self.assertEqual(harness.run("certs", f"--dir={self.dir}/other", "app")[0], 0)
        self.assertIn("another CA than", self.run_migrate(*back, f"--set=tls-ca={self.dir}/other/ca.pem", code=2))
        superusers = "-Dzookeeper.X509AuthenticationProvider.superUser=CN=old", '--set=x509-super-user="CN=new"'
        self.assertIn("the former one of x509-super-user", self.run_migrate(*back, *superusers, code=2))

    def test_a_standalone_server_without_its_transaction_log_is_refused(self):
        machines = self.machines_with((0, []))
        folder = machines.data(1) / "version-2"
        (folder / "log.1").unlink()
        (folder / "snapshot.1").write_bytes(snapshot(b"/a"))
        self.assertIn("writes after the last snapshot may be missing", self.migrate(1, code=2))
        self.migrate(1, "--accept-gaps")
        self.passed = True

    def test_status_takes_the_system_properties_of_the_service(self):
        machines = self.machines_with(*[(1, [b"/a"])] * 3, lines="quorum.auth.enableSasl=true")
        jaas = self.write('QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="%s"; };' % ("s" * 32), "jaas.conf")
        machines.flags = [f"--property=java.security.auth.login.config={jaas}"]
        self.migrate(1, *machines.flags)
        machines.start(1)
        self.finding_when_it_answers(1)
        for options in (), (self.zoo_cfg(1),):
            done = subprocess.run([harness.EXECUTABLE, "status", *options], capture_output=True, text=True,
                                  env=dict(os.environ, TROUPE_OPTIONS=f"{self.zoo_cfg(1)} {machines.flags[0]}"))
            self.assertIn("missing: nodes 2 and 3", done.stdout, done.stderr)
        self.passed = True

    def test_status_offers_a_second_import_while_the_third_machine_is_down(self):
        machines = self.machines_with(*[(1, [b"/a"])] * 3)
        copies = [f"--zookeeper={machines.data(node)}" for node in (1, 2)]
        self.assertEqual(harness.run("import", *copies, f"--into={machines.data(1)}/troupe")[0], 0)
        machines.start(1, 2)
        self.finding_when_it_answers(1)
        self.assertIn("import the same copies", str(self.finding(1, "no-quorum", "node 2 has no data")["remedies"]))
        machines.stop(2)
        shutil.rmtree(machines.data(2) / "troupe")
        self.assertEqual(harness.run("import", *copies, f"--into={machines.data(2)}/troupe")[0], 0)
        machines.start(2)
        machines.wait_for_all([1, 2])
        self.passed = True


if __name__ == "__main__":
    harness.main()
