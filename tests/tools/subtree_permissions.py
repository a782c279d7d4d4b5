"""Undelete, restore, import and export of znodes that the caller may read, but not write."""
import json

from kazoo.security import make_acl, make_digest_acl

import harness
from zookeeper_node import ZooCfgTest

PUBLISHED = [make_acl("world", "anyone", read=True), make_digest_acl("ann", "pass", all=True)]
ANN = "--auth=ann:pass"


def line(path, data="", perms="cdrwa", scheme="world", name="anyone"):
    return json.dumps({"path": path, "data": data, "acl": [{"scheme": scheme, "id": name, "perms": perms}]}) + "\n"


class Permissions(ZooCfgTest):
    def start(self, lines=""):
        self.standalone(lines)
        self.ann = self.client(auth_data=[("digest", "ann:pass")])
        self.data = f"--data={self.dir}/data-{self.port}/troupe"
        self.repository = f"--repository={harness.new_repository(self.dir / 'backups')}"

    def publish(self):
        self.start()
        self.ann.create("/app")
        for path in "/app/a", "/app/a/b", "/app/a/b/c":
            self.ann.create(path, b"good", acl=PUBLISHED)
        code, _, err = harness.run("backup", "now", self.data, self.repository)
        self.assertEqual(code, 0, err)

    def troupe(self, *arguments):
        return harness.run(*arguments, f"--server=127.0.0.1:{self.port}")

    def succeed(self, *arguments):
        code, out, err = self.troupe(*arguments)
        self.assertEqual(code, 0, err)
        return out

    def assert_changes_nothing(self, arguments, reason):
        before = harness.tree_through(self.ann)
        code, _, err = self.troupe(*arguments)
        self.assertEqual(code, 1, err)
        self.assertIn(reason, err)
        self.assertEqual(harness.tree_through(self.ann), before)

    def test_a_subtree_returns_only_for_its_writer_and_never_has_another_acl(self):
        self.publish()
        exported = self.write(self.succeed("export", ANN), "lines")
        for command in ("undelete", "/app", "--copy", self.repository), ("import", exported), ("undelete", "/app", self.repository, self.data):
            self.ann.delete("/app", recursive=True)
            for more in (), ("--auth=ann:wrong",), ("--dry-run",):
                self.assert_changes_nothing(command + more, "/app/a: its ACL does not give you CREATE")
            self.succeed(*command, ANN)
            for path in "/app/a", "/app/a/b", "/app/a/b/c":
                acl, stat = self.ann.get_acls(path)
                self.assertEqual((acl, stat.aversion), (PUBLISHED, 0))
            self.assertIn("/app/a keeps its ACL", self.succeed(*command))

    def test_nothing_is_deleted_unless_all_the_work_is_allowed(self):
        self.publish()
        restore = ("undelete", "/app", "--copy", self.repository, "--delete")
        self.ann.create("/app/later")
        self.ann.set("/app/a", b"bad")
        self.assert_changes_nothing(restore, "WRITE")
        self.ann.set("/app/a", b"good")
        self.ann.create("/app/a/later")
        self.assert_changes_nothing(restore, "DELETE")
        self.assertIn("2 deleted", self.succeed(*restore, ANN))

    def test_an_acl_is_set_once_before_or_after_the_writes_that_it_affects(self):
        self.start()
        self.ann.create("/a")
        for version, perms in enumerate(("ra", "cdrwa", "r"), 1):
            self.succeed("import", self.write(line("/a", perms, perms) + line("/a/" + perms), "lines"))
            data, stat = self.ann.get("/a")
            self.assertEqual((data, stat.aversion, stat.numChildren), (perms.encode(), version, version))
        self.assert_changes_nothing(("import", self.write(line("/0") + line("/a", "r"), "lines")), "ADMIN")

    def test_a_sequence_counter_that_cannot_be_read_back_is_refused_before_the_first_write(self):
        self.start()
        lines = self.write(line("/a", perms="cdwa") + line("/a/job-0000000007"), "lines")
        self.assert_changes_nothing(("import", lines), "/a: its ACL does not give you READ")

    def test_the_check_knows_addresses_other_hashes_and_skip_acl(self):
        self.start("DigestAuthenticationProvider.digestAlg=SHA-512")
        lines = line("/a", scheme="ip", name="127.0.0.0/8") + line("/a/b", scheme="auth", name="") + line("/a/b/c")
        self.succeed("import", ANN, self.write(lines, "lines"))
        self.succeed("import", ANN, self.write(line("/a/b/d"), "lines"))
        self.start("skipACL=yes")
        self.succeed("import", self.write(line("/a", perms="r") + line("/a/b"), "lines"))

    def test_a_refusal_with_more_replies_outstanding_is_an_error_and_not_a_crash(self):
        self.start()
        self.ann.create("/a", acl=PUBLISHED[1:])
        paths = [self.ann.create(f"/b{i}", bytes(100)) for i in range(100)]
        self.assert_changes_nothing(("import", self.write("".join(map(line, ["/a", *paths])), "lines")), "/a: cannot be read")

    def test_a_masked_digest_is_neither_exported_nor_imported(self):
        self.publish()
        code, out, err = self.troupe("export")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("/app/a: its complete ACL cannot be read", err)
        masked = self.write(line("/new") + line("/new/a", scheme="digest", name="ann:x"), "lines")
        self.assert_refused(self.troupe("import", ANN, masked), "line 2", "masked digest")

    def test_a_masked_digest_outside_the_imported_path_does_not_matter(self):
        self.start()
        lines = self.write(line("/a", scheme="digest", name="ann:x") + line("/a/b") + line("/ab"), "lines")
        self.assertIn("1 created", self.succeed("import", "--path=/ab", lines))
        self.assert_refused(self.troupe("import", "--path=/a/b", lines), "line 1", "masked digest")

    def test_an_import_of_a_path_creates_a_missing_parent_with_the_acl_of_its_line(self):
        self.start()
        lines = self.write(line("/a", scheme="digest", name=PUBLISHED[1].id.id) + line("/a/b") + line("/a/c"), "lines")
        self.succeed("import", "--path=/a/b", ANN, lines)
        acl, stat = self.ann.get_acls("/a")
        self.assertEqual((acl, stat.aversion, self.ann.get_children("/a")), (PUBLISHED[1:], 0, ["b"]))
        self.ann.set_acls("/a", PUBLISHED)
        self.succeed("import", "--path=/a/c", ANN, lines)
        self.assertEqual(self.ann.get_acls("/a")[0], PUBLISHED)


harness.main()
