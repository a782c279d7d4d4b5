"""The console deletes subtrees, and shows who has deleted a znode. console_pages.py and console_secured.py run its `undelete`."""

import console
import harness
from kazoo.security import make_acl


class Deletion(console.ConsoleTest):
    def make_subtree(self):
        """Returns a client, and the top of a subtree that has a/leaf and b."""
        client = self.client(self.node)
        top = self.place(client) + "/top"
        client.create(top + "/a/leaf", makepath=True)
        client.create(top + "/b")
        return client, top

    def ask_to_delete(self, top, znodes):
        self.page.click("Delete")
        self.see("Delete %s and %s znodes below it?" % (top, znodes), "dialog")

    def assert_intact(self, client, top):
        self.assertTrue(client.exists(top + "/a/leaf") and client.exists(top + "/b"))

    def test_a_subtree_is_deleted_after_a_question_that_has_its_present_size(self):
        client, top = self.make_subtree()
        self.go("tree" + top)
        self.see("2 children", "#znode")
        more = client.transaction()
        for i in range(1000):  # several batches
            more.create("%s/b/job-%d" % (top, i), ephemeral=i % 2 == 0)
        more.commit()
        self.ask_to_delete(top, "1,003")
        self.page.click("Delete subtree")
        self.see("Deleted %s and 1,003 znodes below it." % top, "#znode")
        self.assertIsNone(client.exists(top))
        self.see("No children.", ".tree")

    def test_nothing_is_deleted_if_a_znode_is_newer_than_the_question(self):
        client, top = self.make_subtree()
        self.go("tree" + top)

        def create_again(path):
            client.delete(path, recursive=True)
            client.create(top + "/a/leaf", makepath=True)
            client.ensure_path(top + "/b")

        for path, change, znodes in ((top + "/a/leaf", create_again, 3), (top + "/b", lambda path: client.set(path, b"new"), 3),
                                     (top + "/b/new", client.create, 3), (top, create_again, 4)):
            self.ask_to_delete(top, znodes)
            change(path)
            self.page.click("Delete subtree")
            self.see("Nothing was deleted: %s was created or changed" % path, "#znode")
            self.assert_intact(client, top)

    def test_the_children_stay_if_their_top_may_not_be_deleted(self):
        client, top = self.make_subtree()
        more = client.transaction()
        for i in range(500):  # more than one batch, which is atomic by itself
            more.create("%s/b/job-%d" % (top, i))
        more.commit()
        client.set_acls(top.removesuffix("/top"), [make_acl("world", "anyone", read=True)])
        self.go("tree" + top)
        self.ask_to_delete(top, 503)
        self.page.click("Delete subtree")
        self.see("Nothing was deleted: permission denied for %s: you lack the permission Delete on its parent" % top, "#znode")
        self.assertEqual(client.exists(top + "/b").numChildren, 500)

    def test_a_deletion_that_an_acl_stops_says_how_far_it_came(self):
        client, top = self.make_subtree()
        more = client.transaction()
        for i in range(500):
            more.create("%s/b/job-%d" % (top, i))
        more.commit()
        client.set_acls(top, [make_acl("world", "anyone", read=True)])
        self.go("tree" + top)
        self.ask_to_delete(top, 503)
        self.page.click("Delete subtree")
        self.see("permission denied", "#znode")
        deleted = 504 - len(harness.tree_through(client, top))
        self.see("The deletion stopped after %d znodes" % deleted, "#znode")

    def test_the_session_that_deleted_a_znode_is_followed_to_its_node(self):
        other = self.ensemble.followers()[1]
        client = self.client(other)
        path = client.create(self.place(client) + "/gone")
        client.delete(path)
        self.client(self.node).sync(path)
        session = "0x%x" % client.client_id[0]
        self.go("tree" + path)
        self.page.click(session, "#history")
        self.see("Node %d opened this session" % other)
        self.page.click("This session at node %d" % other)
        self.see("Node %d:" % other, "header")
        self.see(session, "main table")

    def test_the_session_of_the_console_names_its_user_only_to_that_user(self):
        client = self.client(self.node)
        path = client.create(self.place(client) + "/gone")
        self.go("tree" + path)
        self.sign_in("ann", "apple")
        self.see("ann", "header")
        self.page.click("Delete")
        self.page.click("Delete", "dialog")
        self.see("Deleted %s." % path, "#znode")
        self.go("tree" + path)
        self.see("deleted", "#history")
        self.page.click(self.rows("#history")[0][2], "#history")
        self.see("began from 127.0.0.1 through the console", ".events")
        self.see("opened this session for the user ann at 127.0.0.1.", "#session-user")
        self.page.click("ann", "header")
        self.page.run("document.getElementById('user').value = 'ann'; document.getElementById('password').value = 'guess'")
        self.page.click("Sign in", "dialog")
        self.see("Only that caller and a superuser see the name", "#session-user")
        self.assertNotIn("ann", self.page.run("return document.querySelector('#session-user').textContent"))


class LocalSessions(console.ConsoleTest):
    settings = {"local-sessions": "true"}

    def test_the_ensemble_is_not_blamed_for_the_deletion_by_a_local_session(self):
        client = self.client(self.node)
        path = client.create(self.place(client) + "/gone")
        client.delete(path)
        self.go("tree" + path)
        self.see("deleted", "#history")
        self.assertEqual(self.rows("#history")[0][2], "a local session of node %d" % self.node)


if __name__ == "__main__":
    harness.main()
