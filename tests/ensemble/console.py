"""The console's tree, used in a browser as a person would. The files console_*.py have the rest."""

import gzip
import unittest
import zlib

import browser
import harness


class ConsoleTest(harness.EnsembleTest):
    """Each test starts at a follower, and fails if the page has thrown an exception or violated its content security policy."""

    processes = True

    @classmethod
    def setUpClass(cls):
        if not browser.installed:
            raise unittest.SkipTest("Chromium and ChromeDriver are not here")
        super().setUpClass()
        cls.page = browser.Browser()

    @classmethod
    def tearDownClass(cls):
        cls.page.close()
        super().tearDownClass()

    def setUp(self):
        self.node = self.ensemble.followers()[0]
        self.page.open("about:blank")

    def tearDown(self):
        self.page.close_dialogs()
        self.assertEqual(self.page.errors(), [])

    def go(self, where, node=None):
        self.page.open("http://127.0.0.1:%s/#/%s" % (self.ensemble.setting(node or self.node, "http-port"), where))

    def wait_for_no_dialog(self):
        self.page.wait_for("return !document.querySelector('dialog')", "the dialog is closed")

    def see(self, text, where="main"):
        self.page.wait_for("return document.querySelector(%r)?.innerText.includes(%r)" % (where, text), "the page says " + text)

    def rows(self, table):
        return self.page.run("""const rows = document.querySelectorAll(arguments[0] + " tbody tr");
                                return [...rows].map((row) => [...row.cells].map((cell) => cell.textContent))""", table)

    def write(self, text):
        self.page.wait_for("return document.querySelector('dialog .CodeMirror')", "the editor is open")
        self.page.run("document.querySelector('dialog .CodeMirror').CodeMirror.setValue(arguments[0])", text)

    def search(self, text, entered=False):
        self.page.run("""const search = document.querySelector(".search");
                         search.value = arguments[0];
                         search.dispatchEvent(new Event("input"));
                         if (arguments[1]) search.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter" }))""", text, entered)

    def sign_in(self, user, password):
        self.page.click("Sign in")
        self.page.run("document.getElementById('user').value = arguments[0]; document.getElementById('password').value = arguments[1]", user, password)
        self.page.click("Sign in", "dialog")


class Tree(ConsoleTest):
    def diff(self):
        return self.page.run("return [...document.querySelectorAll('.diff :is(.added, .removed)')].map((l) => [l.className, l.lastChild.textContent])")

    def test_a_znode_among_a_hundred_thousand_is_found_and_its_owner_seen(self):
        client = self.client(self.node)
        home = self.place(client)
        client.create(home + "/lock-of-anna-0000050000", ephemeral=True)
        made = []
        for begin in range(1, 100_000, 1000):  # with the lock, there are 100,000
            some = client.transaction()
            for i in range(begin, min(begin + 1000, 100_000)):
                some.create("%s/job-%010d" % (home, i))
            made.append(some.commit_async())
        for some in made:
            self.assertIsInstance(some.get(timeout=harness.PATIENCE_S)[0], str)
        self.go("tree" + home)
        self.see("Show more (100 of 100,000)")
        self.search("50000")
        self.page.click("lock-of-anna-0000050000", ".tree")
        self.see("0x%x" % client.client_id[0], "#znode")
        self.assertEqual(self.page.run("return [...document.querySelectorAll('.tree li li li a')].map((a) => a.textContent)"),
                         ["job-0000050000", "lock-of-anna-0000050000"])
        self.search("nobody")
        self.see("No name contains this", ".tree")
        self.search("")
        self.see("Show more", ".tree")
        self.search(home + "/job-0000099999", entered=True)
        self.see("job-0000099999", "#znode")
        self.page.wait_for("""const chosen = document.querySelector(".tree [aria-current]")?.getBoundingClientRect();
                              const box = document.querySelector(".tree").getBoundingClientRect();
                              return chosen && chosen.top >= box.top && chosen.bottom <= box.bottom""", "the chosen znode is in sight")
        self.go("tree" + home)
        self.page.click("Export", "#znode:has(.path a:nth-child(2):last-child)")
        self.see("too large for the console", "#znode")
        self.page.click("Delete")
        self.page.click("Delete subtree")
        self.see("deletes up to 50000 znodes", "#znode")
        client.create(home + "/one-more")
        self.search("50000")
        self.see("There are too many children to search within their names", ".tree")
        self.search("one")
        self.page.click("one-more", ".tree")

    def test_what_a_znode_holds_stays_text(self):
        client = self.client(self.node)
        home = self.place(client)
        tags = "<img src=x onerror=alert(1)><script>document.title='caught'</script>"
        client.create(home + "/" + tags.replace("/", "|"), tags.encode())
        self.go("tree" + home)
        self.page.click(tags.replace("/", "|"), ".tree")
        self.see(tags, "#znode")
        self.page.click("Edit")
        self.write(tags + tags)
        self.page.click("Review changes")
        self.see(tags + tags, ".diff")
        self.assertEqual(self.page.run("return document.querySelectorAll(':is(main, dialog) :is(img, script)').length"), 0)

    def test_a_change_does_not_overwrite_somebody_elses(self):
        client = self.client(self.node)
        home = self.place(client)
        client.set(home, b"one")
        self.go("tree" + home)
        self.see("one", "#znode .data")
        self.page.click("Edit")
        client.set(home, b"two")
        self.write("three")
        self.page.click("Review changes")
        self.see("one", ".diff")
        self.page.click("Save")
        self.see("another client has changed the znode", "dialog")
        self.assertEqual(self.diff(), [["removed", "two"], ["added", "three"]])
        self.assertEqual(client.get(home)[0], b"two")
        self.page.click("Save")
        self.see("three", "#znode .data")
        self.assertEqual(client.get(home)[0], b"three")

    def test_no_change_reaches_a_znode_that_was_created_again(self):
        client = self.client(self.node)
        path = client.create(self.place(client) + "/config", b"first")

        def create_again(data):
            client.delete(path)
            client.create(path, data)

        self.go("tree" + path)
        self.see("first", "#znode .data")
        create_again(b"second")
        self.page.click("Delete")
        self.page.click("Delete", "dialog")
        self.see("was deleted and created again", "#znode")
        self.page.click("Edit ACL")
        self.page.click("Save")
        self.see("was deleted and created again", "dialog")
        self.page.click("Cancel", "dialog")
        self.wait_for_no_dialog()
        self.page.click("Edit")
        self.write("mine")
        self.page.click("Review changes")
        self.page.click("Save")
        self.see("deleted the znode and created it again", "dialog")
        self.assertEqual(self.diff(), [["removed", "second"], ["added", "mine"]])
        data, stat = client.get(path)
        self.assertEqual((data, stat.version, stat.aversion), (b"second", 0, 0))
        self.page.click("Save")
        self.see("mine", "#znode .data")

    def test_a_znode_that_may_not_be_read_is_deleted(self):
        from kazoo.security import make_acl
        client = self.client(self.node)
        path = client.create(self.place(client) + "/hidden", acl=[make_acl("world", "anyone", write=True)])
        self.go("tree" + path)
        self.page.click("Delete")
        self.page.click("Delete", "dialog")
        self.see("Deleted %s." % path, "#znode")

    def test_broken_json_is_saved_only_as_text(self):
        client = self.client(self.node)
        home = self.place(client)
        client.set(home, b'{\n"a": 1,\n"b": 2\n}')
        self.go("tree" + home)
        self.page.click("Edit")
        self.see("Valid JSON", "dialog")
        broken = '{\n"a": 1\n"b": 2\n}'
        self.write(broken)
        self.see("Invalid JSON at line 3", "dialog")
        self.page.click("Review changes")
        self.see("Nothing was saved", "dialog")
        self.assertEqual(client.exists(home).version, 1)
        self.page.run("const format = document.querySelector('dialog select'); format.value = 'Text'; format.dispatchEvent(new Event('change'))")
        self.page.click("Review changes")
        self.assertEqual(self.diff(), [["removed", '"a": 1,'], ["added", '"a": 1']])
        self.page.click("Save")
        self.see("Saved.", "#znode")
        self.assertEqual(client.get(home)[0], broken.encode())

    def test_a_znode_is_created_with_the_keyboard_and_escape_discards_nothing(self):
        client = self.client(self.node)
        home = self.place(client)
        self.go("tree" + home)
        self.page.click("New child")
        self.page.press("child" + browser.TAB * 2 + "text" + browser.ESCAPE * 2)
        self.see("There are unsaved changes", "dialog")
        self.page.press(browser.TAB * 2 + browser.ENTER)
        self.see("Created %s/child." % home, "#znode")
        self.assertEqual(client.get(home + "/child")[0], b"text")

    def test_an_earlier_version_is_compared_and_brought_back(self):
        client = self.client(self.node)
        home = self.place(client)
        for text in (b"one", b"two", b"three"):
            client.set(home, text)
        self.go("tree" + home)
        self.page.click("History")
        self.see("0x%x" % client.client_id[0], "#history")
        self.page.click("Diff", "#history tbody tr:nth-child(2)")
        self.assertEqual(self.diff(), [["removed", "one"], ["added", "two"]])
        self.page.click("Revert to this version")
        self.page.click("Review changes")
        self.page.click("Save")
        self.see("Saved.", "#znode")
        self.assertEqual(client.get(home)[0], b"two")

    def test_an_acl_is_edited(self):
        client = self.client(self.node)
        home = self.place(client)
        self.go("tree" + home)
        self.page.click("Edit ACL")
        self.page.run("document.querySelector('.acl-entry [value=w]').click()")
        self.page.click("Add entry")
        self.page.press("i" + browser.TAB + "no address")
        self.page.click("Save")
        self.see("ACL is not valid", "dialog")
        self.page.run("document.querySelector('.acl-entry:last-child > input').select()")
        self.page.press("10.0.0.0/8")
        self.assertEqual(self.diff(), [["removed", "world:anyone:cdrwa"], ["added", "world:anyone:cdra"], ["added", "ip:10.0.0.0/8:r"]])
        self.page.click("Save")
        self.see("10.0.0.0/8", "#acl")
        self.assertEqual([(one.perms, *one.id) for one in client.get_acls(home)[0]], [(29, "world", "anyone"), (1, "ip", "10.0.0.0/8")])

    def test_an_export_is_what_the_command_prints(self):
        from kazoo.security import make_acl
        client = self.client(self.node)
        home = self.place(client)
        client.create(home + "/a/binary", b"\xff\0", makepath=True)
        client.create(home + "/a-b", "grüße\n".encode(), acl=[make_acl("world", "anyone", read=True)])
        client.create(home + "/ephemeral", ephemeral=True)
        client.delete(client.create(home + "/a/job-", sequence=True))
        self.go("tree" + home)
        self.page.run("""URL.createObjectURL = (blob) => blob.text().then((text) => (window.exported = text)) && "#";
                         HTMLAnchorElement.prototype.click = () => {}""")
        self.page.click("Export")
        self.see("Exported 4 znodes, without 1 ephemeral", "#znode")
        printed = harness.run("export", "--server=" + self.ensemble.host(self.node), "--path=" + home)[1]
        self.assertEqual(self.page.wait_for("return window.exported", "the file is made"), printed)

    def shown(self):
        return self.page.run("return document.querySelector('#znode .data')?.textContent")

    def test_who_holds_a_lock_is_seen_at_the_lock(self):
        holder, waiter = self.client(self.ensemble.leader()), self.client(self.node)
        home = self.place(holder)
        held = holder.create(home + "/zzz-lock-", b"anna", ephemeral=True, sequence=True)  # recipes begin with something random
        waiter.create(home + "/aaa-lock-", b"bert", ephemeral=True, sequence=True)
        waiter.sync(home)
        waiter.exists(held, watch=lambda event: None)
        self.go("tree" + home)
        self.see("Queue of 2", "#znode")
        self.assertEqual([row[:3] for row in self.rows("#queue")],
                         [["First", "0x%x" % holder.client_id[0], "anna"], ["2", "0x%x" % waiter.client_id[0], "bert"]])
        self.page.click("zzz-lock-0000000000", "#queue")
        self.see("0x%x data, once" % waiter.client_id[0], "#znode")
        self.page.click("0x%x" % holder.client_id[0], "#znode")
        self.see("The session is not connected to this node")
        self.see(held)
        self.page.click("Clients")
        self.see(held)

    def test_data_are_shown_as_they_are_and_unpacked_within_bounds(self):
        client = self.client(self.node)
        home = self.place(client)
        text = b'{"2":9007199254740993,"1":[1.10,"a,\\"{",{}]}'
        for name, data in {"plain": text, "gzip": gzip.compress(text), "zlib": zlib.compress(text)}.items():
            self.go("tree" + client.create(home + "/" + name, data))
            self.see("/" + name, "#znode")
            self.assertEqual(self.shown(), '{\n  "2": 9007199254740993,\n  "1": [\n    1.10,\n    "a,\\"{",\n    {}\n  ]\n}')
        self.go("tree" + client.create(home + "/zeros", gzip.compress(bytes(50_000_000))))
        self.see("the first 2 MiB of more", "#znode")

    def test_a_change_keeps_line_ends_and_the_mark_of_the_byte_order(self):
        client = self.client(self.node)
        home = self.place(client)
        client.set(home, b"\xef\xbb\xbfa=1\r\nb=2\r\n")
        self.go("tree" + home)
        self.see("a=1", "#znode")
        self.page.click("Edit")
        self.page.run("const code = document.querySelector('.CodeMirror').CodeMirror; code.setValue(code.getValue().replace('1', '3'))")
        self.page.click("Review changes")
        self.page.click("Save")
        self.see("a=3", "#znode")
        self.assertEqual(client.get(home)[0], b"\xef\xbb\xbfa=3\r\nb=2\r\n")

    def test_who_signs_in_sees_what_was_hidden_and_who_deleted_a_znode(self):
        from kazoo.security import make_digest_acl
        client = self.client(self.node)
        home = self.place(client)
        client.create(home + "/child")
        client.set_acls(home, [make_digest_acl("ann", "apple", all=True)])
        self.go("tree" + home)
        self.see("You may not read the data", "#znode")
        self.sign_in("ann", "apple")
        self.page.click("child", ".tree")
        self.see("/child", "#znode")
        self.page.click("Delete")
        self.page.click("Delete", "dialog")
        self.page.wait_for("return !location.hash.endsWith('/child')", "the parent is shown")
        self.see("Deleted %s/child." % home, "#znode")
        self.go("tree" + home + "/child")
        self.see("There is no znode", "#znode")
        self.see("deleted", "#znode table")


class LostQuorum(ConsoleTest):
    settings = {"peer-timeout": "60s", "sync-timeout": "60s"}  # The leader keeps its paused followers until they are killed.

    def test_a_write_that_loses_its_quorum_is_not_reported_as_failed(self):
        leader, followers = self.ensemble.leader(), self.ensemble.followers()
        client = self.client(leader)
        home = self.place(client)
        client.stop()
        self.go("tree" + home, leader)
        self.page.click("Edit")
        self.write("saved")
        self.page.click("Review changes")
        self.ensemble.wait_for_metric(leader, "outstanding_requests", equal=0)
        # The node closes the console's session when it is idle, and could open no new one without a quorum.
        self.page.run("return fetch('/console/api/znode?path=/').then((response) => response.status)")
        for node in followers:
            self.ensemble.pause(node)
        self.page.click("Save")
        self.ensemble.wait_for_metric(leader, "outstanding_requests", above=0)
        for node in followers:
            self.ensemble.kill(node)
        self.see("may or may not have taken effect", "dialog")
        self.ensemble.restart(followers[0])
        self.assertEqual(self.client(self.ensemble.wait_for_leader()).get(home)[0], b"saved")


if __name__ == "__main__":
    harness.main()
