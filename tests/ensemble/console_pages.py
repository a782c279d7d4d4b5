"""Each page of the console in a browser: from a follower, without a leader, and in a narrow dark window."""

import pathlib
import re
import shlex
import tempfile
import time

import console
import harness
from kazoo.security import make_acl

PAGES = {"overview": "Last zxid", "tree/": "Modified", "clients": "znodes below", "backups": "Restorable", "events": "newest first"}


class WithBackups(console.ConsoleTest):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory(prefix="backups-")
        cls.addClassCleanup(directory.cleanup)
        cls.repository = pathlib.Path(directory.name)
        cls.settings = {"backup": '{to = "%s", archive-every = 200ms}' % cls.repository, "limits": '[{tenant = "/slow", requests = 1}]',
                        "snapshot-distance": 20, "actors": '[{name = "audit", type = "troupe.change-feed", file = "audit.jsonl"}]'}
        super().setUpClass()

    def wait_for_archive(self, client, path):
        """Returns when the recovery point includes the last change of the znode."""
        self.go("backups")
        self.page.wait_for("""const point = /0x[0-9a-f]+/.exec(document.querySelector(".tiles")?.innerText)?.[0];
                              return point && BigInt(point) >= %dn""" % client.exists(path).mzxid, "the change is archived")


class LostFile(WithBackups):
    """It has its own ensemble, because `undelete` refuses to search across the gap that it leaves."""

    def test_the_timeline_shows_a_lost_file_as_a_gap_and_a_failed_restore_test(self):
        client = self.client(self.node)
        home = self.place(client)
        self.wait_for_archive(client, home)
        self.see("Passed", "#tests")
        earlier = set(self.repository.glob("*.log"))
        client.set(home, b"lost")
        self.wait_for_archive(client, home)
        lost = set(self.repository.glob("*.log")) - earlier
        # The next base backup starts at the checkpoint, which has to lie after the lost transactions.
        for _ in range(60):
            client.set(home, b"kept")
        self.wait_for_archive(client, home)
        for file in lost:
            file.unlink()
        self.see("Failed", "#tests")
        harness.wait_until(lambda: [row[0] for row in self.rows("#ranges")] == ["Restorable", "Gap", "Restorable"], "a base backup closes the gap")
        self.assertEqual(len(self.rows("#bases")), 2)
        self.assertTrue(self.page.run("return ['.restorable', '.gap', '.base', '.passed', '.failed'].every((c) => document.querySelector('.timeline ' + c))"))
        self.page.run("""const range = document.querySelector(".timeline .restorable");
                         const { left, width } = range.getBoundingClientRect();
                         range.dispatchEvent(new MouseEvent("click", { bubbles: true, clientX: left + 0.9 * width }))""")
        self.see("--to-", "#restore")
        line = self.page.run("return document.querySelector('#restore code').textContent")
        self.ensemble.tool(*shlex.split(line.replace("NEW-DATA-DIR", self.ensemble.directory + "/restored"))[1:])


class Pages(WithBackups):
    def plotted_nodes(self, metric):
        """The labels of the lines that have a value."""
        return self.page.run("""const chart = Chart.getChart(document.querySelector(`[data-metric=${arguments[0]}]`));
                                return chart?.data.datasets.filter((line) => line.data.some(({ y }) => y > 0)).map(({ label }) => label)""", metric)

    def see_mark(self, text):
        self.page.wait_for("return document.querySelector('#marks')?.textContent.includes(%r)" % text, "the plots have the mark " + text)

    def shown_command(self, where):
        return shlex.split(self.page.wait_for("return document.querySelector('%s .command code')?.textContent" % where, "a command is shown"))

    def test_a_restarted_follower_marks_only_the_elections_that_happen(self):
        leader = self.ensemble.leader()
        self.ensemble.kill(self.node)
        self.ensemble.restart(self.node)
        self.ensemble.wait_for_all()
        self.go("overview")
        harness.wait_until(lambda: self.plotted_nodes("znodes") == ["Node 1", "Node 2", "Node 3"], "all nodes are plotted")
        self.assertNotRegex(self.page.run("return document.querySelector('#marks').textContent"), "leads|Leader")
        other = next(node for node in self.ensemble.nodes if node not in (leader, self.node))
        self.ensemble.tool("transfer-leader", "--node=%d" % other, "--dir=" + self.ensemble.directory)
        self.see_mark("Node %d leads epoch" % other)
        self.ensemble.wait_for_all()

    def test_a_slow_click_on_the_timeline_counts(self):
        self.go("backups")
        self.see("Restorable", "#ranges")
        self.page.hover(*self.page.run("""const newest = [...document.querySelectorAll(".timeline .restorable")].at(-1);
                                          const { left, top, width, height } = newest.getBoundingClientRect();
                                          return [left + width / 2, top + height / 2]"""))
        self.page.mouse_button(down=True)
        until = self.rows("#ranges")[0][2]
        harness.wait_until(lambda: self.rows("#ranges")[0][2] != until, "the page is updated while the button is down")
        self.page.mouse_button(down=False)
        self.see("--to-time", "#restore")

    def test_both_ends_of_a_range_can_be_typed_as_the_table_shows_them(self):
        client = self.client(self.node)
        self.wait_for_archive(client, self.place(client))
        self.see("Restorable", "#ranges")
        for end, shown in enumerate(self.rows("#ranges")[0][1:3]):
            self.page.run("""const field = document.querySelector("[type=datetime-local]");
                             field.value = arguments[0];
                             field.dispatchEvent(new Event("input"))""", shown[:19].replace(" ", "T"))
            self.see("This restores the state of " + shown[:19], "#restore")
            restored = "%s/restored-end-%d" % (self.ensemble.directory, end)
            self.ensemble.tool(*(word.replace("NEW-DATA-DIR", restored) for word in self.shown_command("#restore")[1:]))

    def test_undelete_is_offered_after_a_deletion_that_stopped_halfway(self):
        client = self.client(self.node)
        top = self.place(client) + "/top"
        jobs = client.transaction()
        for path in (top, top + "/jobs", *("%s/jobs/job-%d" % (top, i) for i in range(500))):
            jobs.create(path)
        jobs.commit()
        self.wait_for_archive(client, top)
        client.set_acls(top, [make_acl("world", "anyone", read=True)])
        self.go("tree" + top)
        self.page.click("Delete")
        self.page.click("Delete subtree")
        self.see("The deletion stopped after", "#znode")
        self.assertEqual(self.shown_command("#znode")[:3], ["troupe", "undelete", top])
        self.page.reload()
        self.page.click("Undelete")
        self.see("prints the choices", "#znode")
        undelete = self.shown_command("#znode")[1:]
        choice = re.search(r"--at[= ](0x[0-9a-f]+)", self.ensemble.tool(*undelete, check=False))[1]
        self.ensemble.tool(*undelete, "--at=" + choice)
        client.sync(top)
        self.assertEqual(len(client.get_children(top + "/jobs")), 500)

    def test_undelete_is_offered_for_a_subtree_whose_top_was_created_again(self):
        client, application = self.client(self.node), self.client(self.node)
        top = self.place(client) + "/top"
        client.create(top + "/queue/lost", b"data", makepath=True)
        self.wait_for_archive(client, top + "/queue/lost")
        client.delete(top, recursive=True)
        application.ensure_path(top + "/queue")
        for _ in range(50):  # They would push the deletion out of the znode's history.
            application.set(top, b"")
        for where in (top + "/queue/lost", top):
            self.go("tree" + where)
            if where == top:
                self.page.click("Undelete")
            self.see(top + " was deleted, and has been created again", "#znode")
            self.assertEqual([row[1:3] for row in self.rows("#history")[:2]],
                             [["created version 0", "0x%x" % application.client_id[0]], ["deleted ", "0x%x" % client.client_id[0]]])
            self.assertEqual(self.shown_command("#znode")[:3], ["troupe", "undelete", top])
        self.ensemble.tool(*self.shown_command("#znode")[1:])
        client.sync(top)
        self.assertEqual(client.get(top + "/queue/lost")[0], b"data")

    def test_a_follower_shows_every_node_in_the_table_and_in_the_plots(self):
        leader = self.ensemble.leader()
        client = self.client(leader)
        zxid = client.exists(self.place(client)).czxid
        self.go("overview")
        self.see("follower of node %d" % leader, "header")
        harness.wait_until(lambda: [row[3].startswith("0x") and int(row[3], 16) >= zxid for row in self.rows("#members")] == [True] * 3,
                           "each node has the last write")
        self.assertEqual([row[2] for row in self.rows("#members")], ["Leader" if n == leader else "Follower" for n in self.ensemble.nodes])
        harness.wait_until(lambda: self.rows("#extensions") == [["audit", "Actor"] + ["Loaded"] * 3], "the actor of each node is listed")
        self.see_mark("Base backup")
        for period, points in (("1 day", 288), ("1 hour", 360), ("10 min", 300)):
            self.page.click(period)
            self.page.wait_for("return Chart.getChart(document.querySelector('canvas')).data.datasets[0].data.length === %d" % points, period)
            harness.wait_until(lambda: self.plotted_nodes("znodes") == ["Node 1", "Node 2", "Node 3"], "all nodes are plotted")
        self.page.hover(*self.page.run("""const canvas = document.querySelector("[data-metric=znodes]");
                                          canvas.scrollIntoView({ block: "center" });
                                          const { left, top } = canvas.getBoundingClientRect();
                                          return [left + Chart.getChart(canvas).chartArea.right - 2, top + 60]"""))
        self.page.wait_for("""const { body } = Chart.getChart(document.querySelector("[data-metric=znodes]")).tooltip;
                              return body?.some(({ lines }) => /^Node \\d: \\d/.test(lines[0]))""", "the values are shown under the pointer")

    def test_the_title_has_no_hash_and_times_have_their_offset(self):
        self.go("events")
        self.see("Node %d" % self.node, ".events")
        self.see("Node %d" % self.node, "header")
        self.assertEqual(self.page.run("return document.title"), "Troupe: node %d" % self.node)
        shown = self.page.run("return document.querySelector('.events time').textContent")
        self.assertRegex(shown, r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}[+-]\d\d:\d\d$")

    def test_the_death_of_a_follower_is_seen_at_each_node_and_its_own(self):
        leader = self.ensemble.leader()
        dying, other = self.ensemble.followers()
        self.go("overview", dying)
        self.see("follower of node %d" % leader, "header")
        self.ensemble.kill(dying)
        try:
            self.see("No answer", "header")
            for node in (other, leader):
                self.go("overview", node)
                self.see("Degraded", "header")
                self.see("Unreachable", "#members tbody tr:nth-child(%d)" % dying)
        finally:
            self.ensemble.restart(dying)
        self.see("In sync", "#members tbody tr:nth-child(%d)" % dying)

    def test_every_page_works_or_explains_itself_without_a_leader(self):
        client = self.client(self.node)
        self.wait_for_archive(client, self.place(client))
        client.stop()
        others = [node for node in self.ensemble.nodes if node != self.node]
        self.go("overview")
        self.see("follower of node", "header")
        for node in others:
            self.ensemble.kill(node)
        try:
            self.see("Not serving", "header")
            self.see("troupe", ".finding.critical .command")
            self.see("No leader", "#members")
            self.see_mark("Leader lost")
            harness.wait_until(lambda: self.plotted_nodes("znodes") == ["Node 1", "Node 2", "Node 3"], "the dead nodes are still plotted")
            self.go("backups")
            self.see("Restorable", "#ranges")
            self.see("Show findings", "#trouble")
            self.go("events")
            self.see("Node %d" % self.node, ".events")
            self.go("clients")
            self.see("has no leader", "#connections")
            self.see("has no leader", "#subtrees")
            self.go("tree/")
            self.see("has no leader", "#znode")
        finally:
            for node in others:
                self.ensemble.restart(node)
        self.see("Modified", "#znode")
        self.see("zookeeper", ".tree")

    def test_the_busiest_and_the_throttled_clients_and_the_largest_subtrees_are_listed(self):
        client = self.client(self.node)
        tree = client.transaction()
        for path in ("/slow", "/big", "/big/few", "/big/many", *("/big/many/%d" % i for i in range(30))):
            tree.create(path)
        tree.commit()
        slow = self.client(self.node)
        for _ in range(100):
            slow.get_async("/slow")
        self.addCleanup(slow._connection._socket.shutdown, 2)  # its requests would delay the end of its session
        self.go("clients")
        self.see("0x%x" % slow.client_id[0], "#throttled")
        self.assertNotIn("0x%x" % client.client_id[0], str(self.rows("#throttled")))
        self.see("127.0.0.1", "#top-clients")
        self.see("/slow", "#top-paths")
        self.page.click("Expand", "#subtrees")
        self.see("/big/many", "#subtrees")
        self.assertEqual([row[:2] for row in self.rows("#subtrees")], [["/big/many", "31"], ["/big/few", "1"]])
        self.page.click("0x%x" % slow.client_id[0], "#throttled")
        self.see("Throttled")

    def test_the_command_that_is_shown_for_a_deleted_znode_brings_it_back(self):
        client = self.client(self.node)
        home = self.place(client)
        top = home + "/it's here"
        client.create(top + "/child", b"data", makepath=True)
        self.wait_for_archive(client, top + "/child")
        client.set_acls(home, [make_acl("world", "anyone", read=True, delete=True)])  # Only a superuser may create the znode again.
        self.go("tree" + top)
        self.page.click("Delete")
        self.page.click("Delete subtree")
        self.see("Deleted " + top, "#znode")
        self.go("tree" + top + "/child")
        self.see("deleted", "#history")
        program, *arguments = shlex.split(self.page.run("return document.querySelector('#znode .command code').textContent"))
        self.assertEqual([program, *arguments[:2]], ["troupe", "undelete", top])
        self.ensemble.tool(*arguments)
        client.sync(top)
        self.assertEqual(client.get(top + "/child")[0], b"data")

    def test_the_page_does_not_promise_a_subtree_that_was_deleted_in_steps(self):
        client = self.client(self.node)
        top = self.place(client) + "/top"
        client.create(top + "/child", b"data", makepath=True)
        self.wait_for_archive(client, top + "/child")
        before_ms = int(time.time() * 1000)
        client.delete(top + "/child")  # The console's session takes the second step.
        self.go("tree" + top)
        self.page.click("Delete")
        self.page.click("Delete", "dialog")
        self.see("Deleted %s." % top, "#znode")
        self.go("tree" + top)
        self.see("If several sessions have deleted parts of the subtree", "#znode")
        last_step, all_steps = self.page.run("return [...document.querySelectorAll('#znode .command code')].map((code) => code.textContent)")
        self.ensemble.tool(*shlex.split(last_step)[1:])
        client.sync(top)
        self.assertEqual(client.get_children(top), [])
        self.ensemble.tool(*shlex.split(all_steps.replace("TIME", str(before_ms)))[1:])
        client.sync(top)
        self.assertEqual(client.get(top + "/child")[0], b"data")

    def test_a_node_that_has_missed_writes_gives_a_restore_command_that_includes_them(self):
        stale, others = self.node, [node for node in self.ensemble.nodes if node != self.node]
        client = self.client(self.ensemble.leader())
        home = self.place(client)
        self.wait_for_archive(client, home)
        self.ensemble.kill(stale)
        self.node = self.ensemble.leader()
        try:
            client.set(home, b"wanted")
            at_s = int(time.time()) + 1  # The field takes whole seconds.
            harness.wait_until(lambda: time.time() > at_s + 0.01, "that second has begun")
            client.set(home, b"too late")
            self.wait_for_archive(client, home)
            client.stop()
            for node in others:
                self.ensemble.kill(node)
            self.ensemble.restart(stale)
            harness.wait_until(lambda: harness.four_letter_word(self.ensemble.address(stale), "ruok"), "the node answers")
            self.go("backups", stale)
            self.see("Restorable", "#ranges")
            self.page.run("""const field = document.querySelector("[type=datetime-local]");
                             field.valueAsNumber = arguments[0] - 60000 * new Date(arguments[0]).getTimezoneOffset();
                             field.dispatchEvent(new Event("input"))""", at_s * 1000)
            self.see("does not know whether the backups reach", "#restore")
            line = self.page.run("return document.querySelector('#restore code').textContent")
            restored = self.ensemble.directory + "/restored-by-time"
            self.ensemble.tool(*shlex.split(line.replace("NEW-DATA-DIR", restored))[1:])
            self.assertIn("wanted", harness.run("export", "--data=" + restored, "--path=" + home)[1])
        finally:
            self.ensemble.up()
            self.ensemble.wait_for_all()

    def test_every_page_fits_a_narrow_dark_window_and_loads_nothing_from_elsewhere(self):
        self.page.emulate(375, 700, dark=True)
        self.addCleanup(self.page.emulate, 1280, 800)
        for page, text in PAGES.items():
            self.go(page)
            self.see(text)
            self.assertLessEqual(self.page.run("return document.documentElement.scrollWidth"), 375, page)
        self.assertEqual(self.page.run("return getComputedStyle(document.documentElement).backgroundColor"), "rgb(15, 20, 24)")
        self.assertEqual(self.page.run("return performance.getEntriesByType('resource').filter((r) => !r.name.startsWith(origin))"), [])


if __name__ == "__main__":
    harness.main()
