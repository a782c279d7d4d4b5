"""The console, used in a browser as a person would."""

import unittest

import browser
import harness


@unittest.skipUnless(browser.installed, "Chromium and ChromeDriver are not here")
@harness.needs_processes
class Console(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.page = browser.Browser()

    @classmethod
    def tearDownClass(cls):
        cls.page.close()
        super().tearDownClass()

    def go(self, where, node=1):
        self.page.open("http://127.0.0.1:%s/#/%s" % (self.ensemble.setting(node, "http-port"), where))

    def see(self, text, where="main"):
        self.page.wait_for("return document.querySelector('%s').innerText.includes(%r)" % (where, text), "the page says " + text)

    def search(self, text, entered=False):
        self.page.run("""const search = document.querySelector(".search");
                         search.value = arguments[0];
                         search.dispatchEvent(new Event("input"));
                         if (arguments[1]) search.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter" }))""", text, entered)

    def test_a_znode_among_a_hundred_thousand_is_found_and_its_owner_seen(self):
        client = self.client(1)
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
        self.see("100 of 100000: show more")
        self.search("50000")
        self.page.click("lock-of-anna-0000050000", ".tree")
        self.see("0x%x" % client.client_id[0], "#znode")
        self.assertEqual(self.page.run("return [...document.querySelectorAll('.tree li li li a')].map((a) => a.textContent)"),
                         ["job-0000050000", "lock-of-anna-0000050000"])
        self.search("nobody")
        self.see("None has this in its name", ".tree")
        self.search("")
        self.see("show more", ".tree")
        self.search(home + "/job-0000099999", entered=True)
        self.see("job-0000099999", "#znode")
        self.page.wait_for("""const chosen = document.querySelector(".tree [aria-current]")?.getBoundingClientRect();
                              const box = document.querySelector(".tree").getBoundingClientRect();
                              return chosen && chosen.top >= box.top && chosen.bottom <= box.bottom""", "the chosen znode is in sight")
        client.create(home + "/one-more")
        self.search("50000")
        self.see("There are too many to look for it within their names", ".tree")
        self.search("one")
        self.page.click("one-more", ".tree")

    def test_what_a_znode_holds_stays_text(self):
        client = self.client(1)
        home = self.place(client)
        tags = "<img src=x onerror=alert(1)><script>document.title='caught'</script>"
        client.create(home + "/" + tags.replace("/", "|"), tags.encode())
        self.go("tree" + home)
        self.page.click(tags.replace("/", "|"), ".tree")
        self.see(tags, "#znode")
        self.assertEqual(self.page.run("return document.querySelectorAll('main img, main script').length"), 0)

    def test_a_change_does_not_overwrite_somebody_elses(self):
        client = self.client(1)
        home = self.place(client)
        client.set(home, b"one")
        self.go("tree" + home)
        self.see("one", "#znode .data")
        self.page.click("Change")
        client.set(home, b"two")
        self.page.run("document.querySelector('dialog textarea').value = 'three'")
        self.page.click("Change", "dialog")
        self.see("changed by somebody else", "#znode")
        self.page.click("Look again")
        self.see("two", "#znode .data")
        self.page.click("Change")
        self.page.run("document.querySelector('dialog textarea').value = 'three'")
        self.page.click("Change", "dialog")
        self.see("three", "#znode .data")
        self.page.click("Who changed it")
        self.see("0x%x" % client.client_id[0], "#znode")
        self.assertEqual(client.get(home)[0], b"three")

    def test_the_death_of_the_leader_is_seen_as_it_happens(self):
        leader = self.ensemble.wait_for_all()
        node = self.ensemble.followers()[0]
        self.go("overview", node)
        self.see("follows node %d" % leader, "header")
        self.ensemble.kill(leader)
        self.page.wait_for("return !document.querySelector('header').innerText.includes('follows node %d')" % leader,
                           "another leader is told, or none")
        self.ensemble.restart(leader)
        self.ensemble.wait_for_all()


if __name__ == "__main__":
    harness.main()
