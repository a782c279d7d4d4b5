"""The console's editor, search and login in a browser: what a person has typed is neither lost nor altered."""

import browser
import console
import harness
from kazoo.security import make_acl, make_digest_acl


class Editing(console.ConsoleTest):
    def open_znode(self, data):
        """Returns a client and the path of the znode that the page shows."""
        client = self.client(self.node)
        path = client.create(self.place(client) + "/svc", data)
        self.go("tree" + path)
        self.see(path, "#znode .path")
        return client, path

    def save(self):
        self.page.click("Review changes")
        self.page.click("Save")
        self.wait_for_no_dialog()

    def test_refresh_finds_the_children_of_a_znode_that_had_none(self):
        client, path = self.open_znode(b"")
        self.see("svc", ".tree [aria-current]")
        for name in ("one", "two", "three"):
            client.create(path + "/" + name)
        self.page.click("Refresh")
        self.see("3", ".tree [aria-current] + .count")
        self.page.wait_for("return document.querySelector('.search').placeholder.includes(%r)" % path, "the search is in the znode")
        self.search("tw")
        names = "return [...document.querySelectorAll('.tree li li li li a')].map((a) => a.textContent)"
        harness.wait_until(lambda: self.page.run(names) == ["two"], "only the child that was searched for is listed")
        client.create(path + "/four")
        self.page.click("Refresh")
        self.see("4", ".tree [aria-current] + .count")

    def see_branch(self, path, names):
        script = """const name = [...document.querySelectorAll(".tree a")].find((a) => a.hash === "#/tree" + arguments[0]);
                    return name && [name.nextSibling.textContent, [...name.closest("li").lastChild.children].map((li) => li.querySelector("a")?.text)]"""
        harness.wait_until(lambda: self.page.run(script, path) == [str(len(names)), names], "the tree counts and lists %s" % names)

    def test_a_branch_that_is_chosen_again_lists_the_children_that_it_counts(self):
        client = self.client(self.node)
        home = self.place(client)
        path = client.create(home + "/branch")
        for name in "ab":
            client.create(path + "/" + name)
        self.go("tree" + path)
        self.see_branch(path, ["a", "b"])
        for deleted, created, names in (("a", "cd", "bcd"), ("b", "e", "cde")):  # The second change keeps the number.
            self.page.click(home[1:], ".tree")
            self.see("1 child", "#znode")
            client.delete(path + "/" + deleted)
            for name in created:
                client.create(path + "/" + name)
            self.page.click("branch", ".tree")
            self.see_branch(path, list(names))
        client.create(path + "/a")
        self.search(path + "/a", entered=True)
        self.see_branch(path, list("acde"))
        client.delete(path + "/c")
        self.page.click("c", ".tree")
        self.see("There is no znode", "#znode")
        self.see_branch(path, list("ade"))

    def test_a_refused_name_is_blamed_for_the_rule_that_it_breaks(self):
        client, path = self.open_znode(b"")
        client.create(path + "/ephemeral", ephemeral=True)
        client.create(path + "/locked", acl=[make_acl("world", "anyone", read=True)])
        self.page.click("New child")
        self.see("Create", "dialog")
        for name, reason in (("a/b", "There is no znode %s/a, which would be the parent of %s/a/b" % (path, path)),
                             ("smile-\U0001f600", "it contains U+1F600, and ZooKeeper does not allow an emoji"),
                             ("a//b", "it has an empty name"), ("a/", "it ends with /"), ("..", "a name cannot be . or .."),
                             ("ephemeral/b", path + "/ephemeral is ephemeral"),
                             ("locked/b", "you lack the permission Create on its parent %s/locked" % path)):
            self.page.run("document.getElementById('name').value = arguments[0]", name)
            self.page.click("Create", "dialog")
            self.see(reason, "dialog .notice")

    def test_a_revert_tells_null_from_empty_data(self):
        client, path = self.open_znode(None)
        client.set(path, b"")
        client.set(path, b"text")
        self.page.click("Refresh")
        self.see("text", "#znode .data")
        self.page.click("History")
        for newest, (version, data, word) in enumerate(((0, None, "null"), (1, b"", "empty"), (0, None, "null")), 2):
            self.see("version %d" % newest, "#history")
            self.page.click("View", "#history tbody tr:nth-last-child(%d)" % (version + 1))
            self.see("it is " + word, "dialog")
            self.page.click("Revert to this version")
            self.page.click("Revert")
            self.see("it is " + word, "#znode .empty")
            self.assertEqual(client.get(path)[0], data)

    def test_an_error_has_the_path_as_it_is(self):
        client, path = self.open_znode(b"")
        client.create(path + "/twice")
        self.page.click("New child")
        self.page.press("twice")
        self.page.click("Create")
        self.see("already exists", "dialog .notice")
        text, first_letter = self.page.run("""const notice = document.querySelector("dialog .notice");
                                              return [notice.innerText, getComputedStyle(notice, "::first-letter").textTransform]""")
        self.assertEqual((text, first_letter), (path + "/twice already exists", "none"))

    def test_a_znode_is_reverted_from_binary_data_and_to_it(self):
        client, path = self.open_znode(b'{"a": 1}')
        client.set(path, b"\xff\0\1")
        self.page.click("Refresh")
        self.see("ff 00 01", "#znode .data")
        self.page.click("History")
        self.page.click("Diff", "#history")
        self.page.click("Revert to this version")
        self.save()
        self.assertEqual(client.get(path)[0], b'{"a": 1}')
        self.see("version 2", "#history")
        self.page.click("View", "#history")
        self.see("ff 00 01", "dialog")
        self.page.click("Revert to this version")
        self.page.click("Revert")
        self.see("ff 00 01", "#znode .data")
        self.assertEqual(client.get(path)[0], b"\xff\0\1")

    def test_text_that_only_begins_like_json_is_saved(self):
        for before, after in (("[::1]:2181", "[::1]:2182"), ("{{ name }}", "{{ other }}"), ("", "[2001:db8::1]:2181"),
                              ('{"port": {{ port }}}', '{"port": {{ tls_port }}}')):
            client, path = self.open_znode(before.encode())
            self.page.click("Edit")
            self.write(after)
            self.save()
            self.assertEqual(client.get(path)[0], after.encode())

    def test_null_data_that_is_saved_unchanged_stays_null(self):
        client, path = self.open_znode(None)
        self.page.click("Edit")
        self.save()
        data, stat = client.get(path)
        self.assertEqual((data, stat.version), (None, 1))
        self.see("null", "#znode .empty")

    def test_going_back_closes_a_dialog_unless_it_has_changes(self):
        _, path = self.open_znode(b"old")
        home = path.removesuffix("/svc")
        self.page.click(home[1:], "#znode .path")
        self.see("1 child", "#znode")
        self.page.click("Edit")
        self.write("typed")
        self.page.run("history.back()")
        self.see("There are unsaved changes", "dialog")
        self.assertEqual(self.page.run("return [location.hash, document.querySelector('.CodeMirror').CodeMirror.getValue()]"), ["#/tree" + home, "typed"])
        self.page.click("Cancel", "dialog")
        self.wait_for_no_dialog()
        self.page.click("Delete")
        self.see("Delete", "dialog")
        self.page.run("history.back()")
        self.see("old", "#znode .data")
        self.wait_for_no_dialog()

    def test_escape_keeps_the_changes_when_the_focus_has_left_the_dialog(self):
        self.open_znode(b"old")
        self.page.click("Edit")
        self.write("typed")
        self.page.run("document.activeElement.blur()")  # as during a save, which disables the button that has the focus
        self.page.press(browser.ESCAPE * 3)
        self.see("There are unsaved changes", "dialog")
        self.write("old")
        self.page.press(browser.ESCAPE)
        self.wait_for_no_dialog()

    def test_a_reload_asks_only_if_there_are_changes(self):
        self.open_znode(b"old")
        for keys, asks in (("", "false"), ("typed", "true")):
            self.page.click("Edit")
            self.see("Review changes", "dialog")
            self.page.press(keys)
            self.see(keys + "old", "dialog .CodeMirror")
            # ChromeDriver answers the browser's question itself, so the page records whether it has demanded one.
            self.page.run("addEventListener('beforeunload', (event) => sessionStorage.setItem('asks', event.defaultPrevented))")
            self.page.reload()
            self.assertEqual(self.page.run("return sessionStorage.getItem('asks')"), asks)

    def test_signing_out_hides_the_data_again(self):
        client = self.client(self.node)
        path = client.create(self.place(client) + "/private", b"only for ann", acl=[make_digest_acl("ann", "apple", all=True)])
        self.go("tree" + path)
        self.sign_in("ann", "apple")
        self.see("only for ann", "#znode")
        self.page.click("Sign out")
        self.see("You may not read the data", "#znode")
        self.see("Sign in", "header")
        self.assertNotIn("Sign out", self.page.text())


if __name__ == "__main__":
    harness.main()
