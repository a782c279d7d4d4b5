"""The commands that look into data, copy subtrees, and back up and restore: on one node, running and stopped."""
import hashlib
import json
import os
import re
import shutil
import subprocess
import unittest

from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

import harness


def contents(directory):
    """What every file below `directory` holds, and when it was changed."""
    return {p: (p.stat().st_mtime_ns, hashlib.sha256(p.read_bytes()).digest())
            for p in sorted(directory.rglob("*")) if p.is_file()}


class OneNode(harness.CommandTest):
    """One node with some znodes, which runs."""

    def setUp(self):
        super().setUp()
        self.ensemble = self.dir / "ensemble"
        self.data = self.ensemble / "node-1" / "data"
        self.addCleanup(harness.run, "down", f"--dir={self.ensemble}")
        self.start()
        self.client.create("/app", b"first")
        self.client.create("/app/bytes", bytes(range(256)))
        self.client.create("/app/secret", b"s", acl=[make_digest_acl("ann", "pass", all=True)])
        self.client.create("/app-2", "grüße".encode())
        self.client.create("/app/mine", b"", ephemeral=True)
        self.before = self.client.set("/app", b"second").mzxid
        self.client.set("/app", b"third")

    def start(self, directory=None):
        directory = directory or self.ensemble
        code, out, err = harness.run("up", f"--dir={directory}", "--nodes=1", f"--base-port={harness.free_ports(1)}")
        self.assertEqual(code, 0, err)
        self.server = out.split()[-1]
        self.client = KazooClient(self.server, auth_data=[("digest", "ann:pass")])
        self.client.start(30)
        self.addCleanup(self.client.close)
        self.addCleanup(self.client.stop)

    def stop(self):
        self.client.stop()
        self.assertEqual(harness.run("down", f"--dir={self.ensemble}")[0], 0)

    def output_of(self, *arguments):
        code, out, err = harness.run(*arguments)
        self.assertEqual(code, 0, err)
        return out


class Running(OneNode):
    def test_a_subtree_goes_out_as_lines_of_json_and_comes_back(self):
        here = (f"--server={self.server}", "--auth=ann:pass")
        lines = self.output_of("export", *here, "--path=/app")
        self.assertEqual([json.loads(line)["path"] for line in lines.splitlines()], ["/app", "/app/bytes", "/app/secret"])
        file = self.write("\ufeff# a comment\r\n" + lines.replace("\n", "\r\n"), "app.jsonl")
        self.assertIn("0 created, 0 changed, 3 as they were", self.output_of("import", *here, file))

        secret = self.client.get_acls("/app/secret")[0]
        self.client.delete("/app", recursive=True)
        self.assertIn("3 to create", self.output_of("import", *here, "--dry-run", file))
        self.assertIsNone(self.client.exists("/app"))
        self.assertIn("3 created", self.output_of("import", *here, file))
        self.assertEqual(self.client.get("/app/bytes")[0], bytes(range(256)))
        self.assertEqual(self.client.get_acls("/app/secret")[0], secret)

    def test_lines_that_are_no_znodes_are_named_before_anything_is_written(self):
        file = self.write('{"path":"/x","data":"1"}\n{"path":"/y/","data":"2"}\n', "lines")
        self.assert_refused(harness.run("import", f"--server={self.server}", file), "line 2", "'/y/' is not a valid path")
        self.assertIsNone(self.client.exists("/x"))

    def test_a_line_that_is_not_understood_is_refused_with_its_cause(self):
        def acl(scheme):
            return '{"path":"/x","data":"1","acl":[{"scheme":"%s","id":"anyone","perms":"cdrwa"}]}' % scheme

        for line, cause in (('{"path":"/x","data":"","ACL":[]}', 'the key "ACL" is unknown; the keys are path, data, base64, acl'),
                            ('{"path":"/x","data":"","ephemeral":true}', 'the key "ephemeral" is unknown'),
                            ('{"path":"/x","data":"","data":"2"}', "has the same key twice"),
                            ('{"path":"/x","data":"","base64":""}', 'has both "data" and "base64"'),
                            ('{"path":"/x"}', 'the key "data" is missing'),
                            ('{"path":"/x","data":5}', 'the value of "data" must be text'),
                            ('{"path":"/x","data":"","acl":null}', '"acl" must be a list'),
                            ('{"path":"/x","data":"","container":"true"}', "container must be true or false"),
                            ('{"path":"/x","data":""},', "is not valid JSON at column 24"),
                            ("{", "ends before its znode is complete"),
                            ('[{"path":"/x","data":""}]', "does not begin with {"),
                            ('{"path":"/first","data":"2"}', "an earlier line has /first with other values"),
                            (acl("WORLD"), 'the ACL scheme "WORLD" is unknown')):
            with self.subTest(line):
                file = self.write('{"path":"/first","data":"1"}\n' + line, "lines")
                self.assert_refused(harness.run("import", f"--server={self.server}", file), "line 2: " + cause)
        file = self.write(acl("kerberos") + '\n{"path":"/x/y","data":""}', "lines")
        self.assertIn("the scheme 'kerberos'", harness.run("import", f"--server={self.server}", file)[2])
        self.assertEqual((self.client.exists("/first"), self.client.exists("/x")), (None, None))

    def test_lines_may_end_with_cr_and_may_have_a_stat(self):
        file = self.write('# two\r{"path":"/x","data":"","czxid":"0x1"}\r{"path":"/y","base64":""}\n{"path":"/y","data":""}', "lines")
        self.assertIn("2 created", self.output_of("import", f"--server={self.server}", file))

    def test_containers_and_times_to_live_keep_their_kind_through_import_restore_and_export(self):
        acl = '"acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]'
        lines = '{"path":"/k","data":"",%s,"container":true}\n{"path":"/k/t","data":"",%s,"ttl":3600000}\n' % (acl, acl)
        importing = ("import", f"--server={self.server}", self.write(lines, "lines"))
        self.output_of(*importing)
        self.assertIn("2 as they were", self.output_of(*importing))
        backups = harness.new_repository(self.dir / "backups")
        self.output_of("backup", "now", f"--data={self.data}", f"--repository={backups}")
        self.client.delete("/k", recursive=True)
        _, persistent = self.client.create("/k", include_data=True)
        self.client.delete("/k")
        self.output_of("undelete", "/k", "--copy", f"--repository={backups}", f"--server={self.server}")
        self.stop()
        self.assertEqual(self.output_of("export", f"--data={self.data}", "--path=/k"), lines)
        self.assertIn('/k/t "" version 0 ttl 3600000 ms', self.output_of("tree", f"--data={self.data}"))
        _, difference, _ = harness.run("diff", f"{self.data}@{persistent.czxid:#x}", self.data)
        self.assertIn("~ /k persistent -> container", difference)

    def test_a_time_to_live_that_is_none_is_refused(self):
        for wrong in ('"ttl":0', '"ttl":"5s"', '"ttl":1099511627776', '"ttl":5,"container":true'):
            file = self.write('{"path":"/x","data":"",%s}' % wrong, "lines")
            self.assert_refused(harness.run("import", f"--server={self.server}", file), "line 1", " ttl")

    def test_what_may_not_be_read_is_named_and_nothing_is_printed(self):
        code, out, err = harness.run("export", f"--server={self.server}")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("/app/secret: cannot be read: not allowed by its ACL", err)

    def test_commands_that_look_into_files_refuse_those_of_a_running_node(self):
        for command in ("log", "tree", "check"):
            code, _, err = harness.run(command, f"--data={self.data}")
            self.assertEqual(code, 1)
            self.assertIn("stop the node first", err)

    def test_backups_of_a_running_node_restore_to_each_transaction(self):
        backups = harness.new_repository(self.dir / "backups")
        self.output_of("backup", "now", f"--data={self.data}", f"--repository={backups}")
        self.client.create("/later", b"")
        self.output_of("backup", "now", f"--data={self.data}", f"--repository={backups}")
        (backups / "half.backup").write_bytes(b"no manifest")
        names = [line.split()[0] for line in self.output_of("backup", "list", f"--repository={backups}").splitlines() if " of ensemble " in line]
        self.assertEqual(len(names), 2)
        self.assertIn("is intact", self.output_of("backup", "verify", f"--repository={backups}", names[0]))

        self.stop()
        newest, older = self.dir / "newest", self.dir / "older"
        self.output_of("restore", f"--repository={backups}", f"--into={newest}")
        self.output_of("restore", f"--repository={backups}", f"--to-zxid={self.before:#x}", f"--into={older}")
        difference = self.output_of("tree", f"--data={older}", "--path=/app").splitlines()[0]
        self.assertEqual(difference, '/app "second" version 1')
        self.assertIn("/later", self.output_of("tree", f"--data={newest}"))

        spoilt = backups / (names[1] + ".backup")
        intact = spoilt.read_bytes()
        spoilt.write_bytes(intact[:-9] + b"123456789")
        code, _, err = harness.run("restore", f"--repository={backups}", f"--into={self.dir}/none")
        self.assertEqual(code, 1)
        self.assertIn("its checksum differs from the manifest", err)
        self.assertFalse((self.dir / "none").exists())
        spoilt.write_bytes(intact)
        policy = self.write(f'[troupe]\nid = 1\ndata-dir = "data"\nbackup = {{to = "{backups}", every = 87600h, keep = 1}}\n', "policy.conf")
        self.assertEqual(self.output_of("backup", "prune", f"--config-file={policy}"), "", "the first of its period stays")
        self.assertIn(f"removed {names[0]}", self.output_of("backup", "prune", f"--repository={backups}", "--keep=1"))

    def backed_up(self):
        backups = harness.new_repository(self.dir / "backups")
        return backups, self.output_of("backup", "now", f"--data={self.data}", f"--repository={backups}").split()[0]

    def test_a_restoration_that_is_dry_or_refused_makes_nothing(self):
        restoring = ("restore", f"--repository={self.backed_up()[0]}", f"--into={self.dir}/new")
        self.assertIn("nothing was changed", self.output_of(*restoring, "--dry-run"))
        self.assertIn("is not empty", harness.run(*restoring, f"--into={self.data}")[2])
        self.assertFalse((self.dir / "new").exists())

    def test_a_time_of_the_log_names_a_moment_and_a_name_of_the_list_a_backup(self):
        backups, first = self.backed_up()
        last = self.client.exists("/app")
        while self.client.set("/app", b"fourth").mtime == last.mtime:
            last = self.client.exists("/app")
        self.backed_up()
        time = self.output_of("log", f"--repository={backups}", f"--from={last.mzxid:#x}").split()[1]
        said = self.output_of("restore", f"--repository={backups}", f"--to-time={time}", f"--into={self.dir}/new")
        self.assertIn(f"as of {last.mzxid:#x}", said)
        self.assertEqual(harness.run("diff", backups / first, backups)[:2], (1, '~ /app "third" -> "fourth"\n'))
        self.assert_refused(harness.run("log", f"--repository={backups}", "--path=/app/"), "'/app/' is not a znode path")

    def test_a_second_restoration_begins_behind_the_first_and_another_ensemble_is_refused(self):
        backups, _ = self.backed_up()
        restoring = ("restore", f"--repository={backups}", f"--to-zxid={self.before:#x}")
        mark = re.search(r"--restore-id=[^,]+", self.output_of(*restoring, f"--into={self.dir}/first"))[0]
        code, _, err = harness.run("backup", "now", f"--data={self.dir}/first", f"--repository={backups}")
        self.assertEqual(code, 1)
        self.assertIn("another ensemble", err)
        harness.new_repository(self.dir / "later")
        self.output_of("backup", "now", f"--data={self.dir}/first", f"--repository={self.dir}/later")
        (self.dir / "later/repository.id").unlink()
        shutil.copytree(self.dir / "later", backups, dirs_exist_ok=True)
        self.output_of(*restoring, mark, f"--into={self.dir}/beside-first")
        self.output_of(*restoring, f"--into={self.dir}/second")
        first, beside, second = (int(re.search(r"as of (\w+)", self.output_of("check", f"--data={self.dir}/{name}"))[1], 16)
                                 for name in ("first", "beside-first", "second"))
        self.assertEqual(first, beside)
        self.assertGreater(second, first)
        self.assertIn("runs already", harness.run("restore", f"--repository={backups}", mark, f"--into={self.dir}/late")[2])

    def test_a_backup_that_is_interrupted_leaves_nothing_behind(self):
        scratch = self.dir / "scratch"
        scratch.mkdir()
        done = subprocess.run([harness.EXECUTABLE, "backup", "now", f"--data={self.data}", "--put=kill -TERM $PPID; sleep 20",
                               "--get=echo > %p", "--list=echo repository.id", "--remove=true"],
                              env={**os.environ, "TMPDIR": str(scratch)}, capture_output=True, check=False)
        self.assertEqual((done.returncode, list(scratch.iterdir())), (1, []))

    @unittest.skipUnless(os.geteuid() == 0, "only root gives files away")
    def test_what_root_puts_into_a_store_belongs_to_its_owner(self):
        (self.dir / "backups").mkdir()
        os.chown(self.dir / "backups", 4321, 4321)
        backups, _ = self.backed_up()
        self.output_of("backup", "verify", f"--repository={backups}")
        self.assertEqual({file.stat().st_uid for file in backups.iterdir()}, {4321})

    def test_a_node_starts_on_a_restored_directory_and_serves(self):
        backups = harness.new_repository(self.dir / "backups")
        self.output_of("backup", "now", f"--data={self.data}", f"--repository={backups}")
        other = self.dir / "other"
        self.output_of("restore", f"--repository={backups}", f"--into={other}/node-1/data")
        self.addCleanup(harness.run, "down", f"--dir={other}")
        self.start(other)
        self.assertEqual(self.client.get("/app")[0], b"third")
        self.client.create("/new", b"")


class Stopped(OneNode):
    def setUp(self):
        super().setUp()
        self.stop()
        self.files = contents(self.data)

    def tearDown(self):
        self.assertEqual(self.files, contents(self.data), "a command changed the files")

    def test_log_says_who_changed_what(self):
        lines = self.output_of("log", f"--data={self.data}", "--path=/app").splitlines()
        self.assertRegex(lines[0], r'^0x1\w+ \d{4}-\d\d-\d\dT[0-9:.]+Z session 0x1\w+ created /app "first"$')
        self.assertTrue(lines[-1].endswith('changed /app "third" version 2') or "deleted /app/mine" in lines[-1], lines[-1])
        self.assertFalse([line for line in lines if "/app-2" in line])
        later = self.output_of("log", f"--data={self.data}", f"--from={self.before:#x}", "--json").splitlines()
        self.assertEqual(json.loads(later[0])["zxid"], f"{self.before:#x}")

    def test_tree_and_diff_know_each_moment(self):
        self.assertIn('/app-2 "grüße"', self.output_of("tree", f"--data={self.data}"))
        self.assertIn('/app "second"', self.output_of("tree", f"--data={self.data}", f"--at={self.before:#x}"))
        code, out, _ = harness.run("diff", f"{self.data}@{self.before:#x}", self.data, "--path=/app")
        self.assertEqual(code, 1)
        self.assertIn('~ /app "second" -> "third"', out)
        self.assertEqual(harness.run("diff", self.data, self.data), (0, "", ""))
        self.assert_refused(harness.run("tree", f"--data={self.data}", "--at=12"), "'12' is not a zxid")

    def test_check_tells_whole_files_from_damaged_ones(self):
        self.assertIn("A node can start on this data.", self.output_of("check", f"--data={self.data}"))
        copy = self.dir / "copy"
        shutil.copytree(self.data, copy)
        log = copy / "log" / "data.mdb"
        log.write_bytes(log.read_bytes().replace(b"third", b"thirt"))
        code, out, _ = harness.run("check", f"--data={copy}")
        self.assertEqual(code, 1)
        self.assertRegex(out, r"^checkpoint: intact.*\nlog: corrupt.*\nStart the node: it repairs the corruption from its peers")
        self.assertIn("wrong checksum", out)

    def test_check_does_not_take_a_lack_of_address_space_for_corruption(self):
        done = subprocess.run(["prlimit", f"--as={4 << 30}", harness.EXECUTABLE, "check", f"--data={self.data}"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertNotIn("corrupt", done.stdout)
        self.assertRegex(done.stderr, "not checked: .*ulimit -v")

    def test_a_stopped_nodes_subtree_is_exported(self):
        lines = self.output_of("export", f"--data={self.data}", "--path=/app").splitlines()
        acl = [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}]
        self.assertEqual(json.loads(lines[0]), {"path": "/app", "data": "third", "acl": acl, "sequence": 3})


unittest.main()
