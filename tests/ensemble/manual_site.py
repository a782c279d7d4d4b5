"""The site of `./dev docs` in headless Chromium. Its search works from files and from a web server, and it asks no other host for anything."""

import functools
import http.server
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

import browser
import harness

CONFIGURATION = pathlib.Path(__file__).resolve().parents[2] / "packaging/site/mkdocs.yml"
RESULTS = "return [...document.querySelectorAll('.md-search-result__link')].map((link) => link.href)"
LOADED = """return [...performance.getEntriesByType('resource').map((request) => request.name),
                    ...[...document.querySelectorAll('[src], link[href]')].map((element) => element.src ?? element.href)]"""


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@unittest.skipUnless(browser.installed, "needs chromium and chromium-driver")
class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="troupe-site-"))
        subprocess.run([sys.executable, "-B", "-m", "mkdocs", "build", "-f", CONFIGURATION, "-d", cls.site], check=True)
        cls.browser = browser.Browser()
        cls.addClassCleanup(cls.browser.close)

    def search_from(self, root):
        self.browser.open(root + "docs/concepts.html")
        self.browser.run("document.querySelector('.md-search__input').focus()")
        self.browser.press("log-retain-bytes")
        harness.wait_until(lambda: any(link.startswith(root + "docs/configuration.html") for link in self.browser.run(RESULTS)),
                           "the search finds the key")
        self.assertEqual([address for address in self.browser.run(LOADED) if not address.startswith((root, "blob:"))], [])
        self.assertEqual(self.browser.errors(), [])

    def test_the_search_works_from_files(self):
        self.search_from("file://%s/" % self.site)

    def test_the_search_works_from_a_web_server(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(QuietHandler, directory=self.site)))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.search_from("http://127.0.0.1:%d/" % server.server_port)


if __name__ == "__main__":
    harness.main()
