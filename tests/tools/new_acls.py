"""The ACLs that the shell, the console and `import` choose, and the search for open znodes."""
import json
import os
import pathlib
import subprocess
import unittest.mock
import urllib.request

from kazoo.exceptions import InvalidACLError, NodeExistsError
from kazoo.security import OPEN_ACL_UNSAFE, READ_ACL_UNSAFE, make_acl, make_digest_acl

import harness
from secured import SecuredEnsemble

ANN = "--auth=ann:pass"
PRIVATE = [make_digest_acl("ann", "pass", all=True)]
# Without ADMIN, Bob sees masked digests.
SHARED = PRIVATE + [make_digest_acl("bob", "pass", read=True, write=True, create=True)]


class NewAcls(harness.EnsembleTest):
    size = 1

    def setUp(self):
        self.ann = self.client(auth_data=[("digest", "ann:pass")])
        self.home = self.place(self.ann)
        self.ann.set_acls(self.home, SHARED)

    def troupe(self, command, *arguments, code=0):
        result = harness.run(command, "--server=" + self.ensemble.connect, *arguments)
        self.assertEqual(result[0], code, result[2])
        return result[1] + result[2]

    def import_lines(self, login, *lines):
        file = pathlib.Path(self.ensemble.directory, "lines")
        file.write_text("".join(json.dumps(line) + "\n" for line in lines))
        return self.troupe("import", login, str(file))

    def assert_acls(self, acl, *names):
        for name in names:
            self.assertEqual(self.ann.get_acls(f"{self.home}/{name}")[0], acl, name)

    def test_the_shell_copies_the_acl_of_the_parent_except_in_a_plain_create(self):
        for user in "ann", "bob":
            with unittest.mock.patch.dict(os.environ, VISUAL="echo text >"):
                self.troupe("cli", f"--auth={user}:pass", f"create -p {self.home}/{user}/a/b x; edit {self.home}/{user}/edited")
            self.assert_acls(SHARED, user, user + "/a", user + "/a/b", user + "/edited")
        self.troupe("cli", ANN, "create", self.home + "/plain")
        self.assert_acls(OPEN_ACL_UNSAFE, "plain")

    def test_new_parents_get_a_named_acl_even_if_it_allows_no_create(self):
        self.ann.set_acls(self.home, OPEN_ACL_UNSAFE)
        self.troupe("cli", "create", "-p", self.home + "/a/b/c", "x", "world:anyone:r")
        self.assert_acls(READ_ACL_UNSAFE, "a", "a/b", "a/b/c")
        self.assertEqual(self.ann.get_acls(self.home)[0], OPEN_ACL_UNSAFE)

    def test_the_console_copies_the_acl_of_the_parent(self):
        self.ann.set_acls(self.home, acl := PRIVATE + [make_acl("world", "anyone", create=True)])
        url = f"http://127.0.0.1:{self.ensemble.setting(1, 'http-port')}/console/api/create?path={self.home}/new"
        request = urllib.request.Request(url, b"x")
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=harness.PATIENCE_S).close()
        self.assert_acls(acl, "new")

    def test_an_imported_line_without_an_acl_keeps_or_inherits_one(self):
        for user in "ann", "bob":
            self.ann.create(f"{self.home}/{user}", acl=SHARED[::-1])
            self.import_lines(f"--auth={user}:pass", {"path": f"{self.home}/{user}", "data": "changed"},
                              {"path": f"{self.home}/{user}/a/b", "data": ""}, {"path": f"{self.home}/{user}-new", "data": "", "acl": []})
            self.assertEqual(self.ann.get(f"{self.home}/{user}")[0], b"changed")
            self.assert_acls(SHARED[::-1], user, user + "/a", user + "/a/b")
            self.assert_acls(SHARED, user + "-new")

    def test_an_imported_child_inherits_the_new_acl_of_its_parent(self):
        self.ann.create(self.home + "/a")
        acl = [{"scheme": "digest", "id": PRIVATE[0].id.id, "perms": "cdrwa"}]
        self.import_lines(ANN, {"path": self.home + "/a", "data": "", "acl": acl}, {"path": self.home + "/a/b/c", "data": ""})
        self.assert_acls(PRIVATE, "a", "a/b", "a/b/c")

    def test_an_open_znode_stays_open_through_export_and_import(self):
        self.ann.create(self.home + "/open")
        lines = self.troupe("export", ANN, "--path=" + self.home).splitlines()
        self.ann.delete(self.home + "/open")
        self.import_lines(ANN, *map(json.loads, lines))
        self.assert_acls(OPEN_ACL_UNSAFE, "open")

    def test_find_lists_open_znodes_below_protected_ones(self):
        self.ann.set_acls(self.home, OPEN_ACL_UNSAFE)
        for name, acl in (("a", PRIVATE), ("a/closed", SHARED), ("a/open", OPEN_ACL_UNSAFE), ("a/open/too", OPEN_ACL_UNSAFE),
                          ("a/readable", READ_ACL_UNSAFE), ("b", OPEN_ACL_UNSAFE), ("b/public", READ_ACL_UNSAFE)):
            self.ann.create(f"{self.home}/{name}", acl=acl)
        found = [f"{self.home}/a/{name}" for name in ("open", "open/too", "readable")]
        self.assertEqual(self.troupe("cli", ANN, "find", self.home, "-open").split(), found)
        self.assertEqual(self.troupe("cli", ANN, "find", found[1], "-open").split(), found[1:2])
        self.assertIn("as a superuser", self.troupe("cli", "find", self.home, "-open", code=1))

    def test_a_list_of_commands_stops_at_its_first_failure(self):
        self.ann.create(self.home + "/a")
        self.troupe("cli", ANN, f"cp {self.home}/a /missing/b; deleteall {self.home}/a", code=1)
        self.assertTrue(self.ann.exists(self.home + "/a"))

    def test_passwords_leave_the_arguments_of_the_process(self):
        for arguments in ([ANN, "watch", self.home], ["-auth", "ann:pass", "watch", self.home], [f"addauth digest ann:pass; watch {self.home}"]):
            command = [harness.EXECUTABLE, "cli", "--server=" + self.ensemble.connect, *arguments]
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as shell:
                try:
                    # The output shows that the login has worked.
                    os.set_blocking(shell.stdout.fileno(), False)
                    harness.wait_until(lambda: self.ann.set(self.home, b"x") and shell.stdout.read(), "the shell prints a change")
                    self.assertNotIn(b"ann:pass", pathlib.Path(f"/proc/{shell.pid}/cmdline").read_bytes())
                finally:
                    shell.kill()


class LockedEnsemble(SecuredEnsemble):
    keeps_root_locked = True


class BelowReadOnlyRoot(harness.EnsembleTest):
    OF_PARENT = [make_acl("troupe", "parent", all=True)]
    OF_APP = [make_acl("x509", "CN=app", all=True)]

    @classmethod
    def setUpClass(cls):
        cls.ensemble = LockedEnsemble(1)

    def setUp(self):
        self.admin = self.client(**self.ensemble.kazoo_options("admin"))

    def troupe(self, command, *arguments):
        return harness.run(command, "--server=" + self.ensemble.connect, *self.ensemble.login(), *arguments)

    def assert_needs_acl(self, result, path):
        self.assertEqual(result[0], 1, result)
        self.assertIn("needs its own ACL", result[2])
        self.assertIsNone(self.admin.exists(path))

    def test_the_shell_needs_an_acl_and_gives_it_to_the_new_parents(self):
        self.assert_needs_acl(self.troupe("cli", "create -p /shop/db/password x"), "/shop")
        self.assertEqual(self.troupe("cli", "create -p /shop/db/password x x509:CN=app:cdrwa; create -p /shop/a/b; setquota -n 9 /shop")[0], 0)
        for path in "/shop", "/shop/db", "/shop/db/password", "/shop/a/b":
            self.assertEqual(self.admin.get_acls(path)[0], self.OF_APP, path)

    def test_an_imported_line_needs_an_acl(self):
        file = pathlib.Path(self.ensemble.directory, "lines")
        line = {"path": "/imported/db/password", "data": "x"}
        file.write_text(json.dumps(line))
        self.assert_needs_acl(self.troupe("import", str(file)), "/imported")
        file.write_text(json.dumps({**line, "acl": [{"scheme": "x509", "id": "CN=app", "perms": "cdrwa"}]}))
        self.assertEqual(self.troupe("import", str(file))[0], 0)
        self.assertEqual(self.admin.get_acls(line["path"])[0], self.OF_APP)

    def test_the_node_copies_the_acl_only_below_zookeeper(self):
        self.assertRaises(InvalidACLError, self.admin.create, "/copied", acl=self.OF_PARENT)
        self.assertRaises(NodeExistsError, self.admin.create, "/app", acl=self.OF_PARENT)
        self.assertEqual(self.admin.get_acls(self.admin.create("/zookeeper/copied", acl=self.OF_PARENT))[0], READ_ACL_UNSAFE)


harness.main()
