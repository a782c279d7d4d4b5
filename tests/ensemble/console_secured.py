"""Opens the console of an ensemble of `troupe init` in a browser, by the steps of docs/console.md.

The browser calls the node's loopback port directly, where the manual's tunnel would end."""

import json
import os
import re
import shlex
import shutil
import ssl
import subprocess
import unittest
import unittest.mock
import urllib.request

import browser
import harness
from console_pages import PAGES
from kazoo.client import KazooClient
from kazoo.security import CREATOR_ALL_ACL
from runbook import Runbook

PORT_KEYS = "http-port", "secure-client-port", "secure-actor-port", "secure-metrics-port"


@unittest.skipUnless(browser.installed and shutil.which("certutil"), "Chromium, ChromeDriver and libnss3-tools are not here")
class SecuredConsole(harness.CommandTest):
    def start_node(self, *options):
        """Returns the ports by their keys."""
        first = harness.free_ports(len(PORT_KEYS) + 1)
        ports = {key: first + 1 + index for index, key in enumerate(PORT_KEYS)}
        settings = {**ports, "peer-address": f"127.0.0.1:{first}", "client-address": "127.0.0.1", "metrics-address": "127.0.0.1",
                    "data-dir": self.dir / "data"}
        code, _, errors = harness.run("init", "--dir=prod", "127.0.0.1", *options,
                                      *(f"--set={key}={value}" for key, value in settings.items()), cwd=self.dir)
        self.assertEqual(code, 0, errors)
        log = self.enterContext(open(self.dir / "log", "w"))
        node = subprocess.Popen([harness.EXECUTABLE, "node", f"--config-file={self.dir}/prod/nodes/127.0.0.1/node.conf"], stdout=log, stderr=log)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        return ports

    def start_client(self, ports):
        login = str(self.dir / "prod/app.pem")
        client = KazooClient(f"127.0.0.1:{ports['secure-client-port']}", use_ssl=True, ca=str(self.dir / "prod/ca.pem"), certfile=login, keyfile=login)
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        client.create("/app/private", b"only for app", acl=CREATOR_ALL_ACL)
        return client

    def import_certificates(self, ports):
        """Returns the section of the manual whose commands it has run."""
        self.enterContext(unittest.mock.patch.dict(os.environ, HOME=str(self.dir)))
        # The test gives the password that the commands would ask for.
        manual = Runbook("console.md", "After troupe init", self.dir, {"3681": ports["http-port"], "-export": "-export -passout pass:word",
                                                                       "pk12util": "pk12util -W word"})
        for commands in manual.blocks("sh"):
            manual.run(commands)
        return manual

    def open_browser(self, address):
        page = browser.Browser(certificate_for=address)
        self.addCleanup(page.close)
        return page

    def test_a_browser_without_a_certificate_is_asked_for_one(self):
        ports = self.start_node()
        self.start_client(ports).stop()
        self.enterContext(unittest.mock.patch.dict(os.environ, HOME=str(self.dir)))
        store = self.dir / ".pki/nssdb"
        store.mkdir(parents=True)
        subprocess.run(["certutil", "-d", f"sql:{store}", "-A", "-n", "troupe", "-t", "C,,", "-i", self.dir / "prod/ca.pem"], check=True)
        address = f"https://localhost:{ports['http-port']}"
        page = self.open_browser(address)
        page.open(address + "/#/tree/")
        page.wait_for("return document.querySelector('#znode')?.innerText.includes('accepts only a client certificate')", "the tree asks for it")
        page.click("No certificate")
        page.wait_for("return document.querySelector('dialog')?.innerText.includes('admin.pem')", "the dialog names the file")
        self.assertNotIn("sign in", page.text().lower())
        self.assertEqual(page.errors(), [])

    def test_the_command_that_is_shown_for_a_deleted_znode_runs_as_it_is(self):
        harness.new_repository(self.dir / "backups")
        ports = self.start_node(f"--repository={self.dir}/backups")
        client = self.start_client(ports)
        address = self.import_certificates(ports).quoted("https://")
        page = self.open_browser(address)
        page.open(address + "/#/backups")
        page.wait_for("return document.querySelector('#ranges')?.innerText.includes('Restorable')", "there is a base backup")
        client.set("/app/private", b"wanted")
        client.delete("/app/private")
        page.open(address + "/#/tree/app/private")
        line = page.wait_for("return document.querySelector('#znode .command code')?.textContent", "the command is shown")
        code, _, errors = harness.run(*shlex.split(line)[1:])
        self.assertEqual(code, 0, errors)
        self.assertEqual(client.get("/app/private")[0], b"wanted")

    def test_the_session_that_deleted_a_znode_names_its_certificate(self):
        ports = self.start_node()
        self.start_client(ports)
        address = self.import_certificates(ports).quoted("https://")
        page = self.open_browser(address)
        page.open(address + "/#/tree/app/private")
        page.click("Delete")
        page.click("Delete", "dialog")
        page.wait_for("return document.querySelector('#znode')?.innerText.includes('Deleted /app/private')", "the znode is deleted")
        page.open(address + "/#/tree/app/private")
        session = page.wait_for("return document.querySelector('#history a')?.textContent", "the deletion is listed")
        page.click(session, "#history")
        shown = "return document.querySelector('#session-user')?.textContent"
        self.assertIn("for the certificate CN=admin at 127.0.0.1.", page.wait_for(shown, "the page names the user"))
        # The administrator is a superuser, and so also sees the name of another caller.
        context = ssl.create_default_context(cafile=self.dir / "prod/ca.pem")
        context.load_cert_chain(self.dir / "prod/app.pem")
        with urllib.request.urlopen(address + "/console/api/create?path=/app/other", b"", context=context):
            pass
        with urllib.request.urlopen(address + "/console/api/session?session=" + session, context=context) as answer:
            self.assertEqual(json.load(answer), {"address": "127.0.0.1", "hidden": True})
        page.open(address + "/#/tree/app/other")
        page.click("History")
        page.click(page.wait_for("return document.querySelector('#history a')?.textContent", "the creation is listed"), "#history")
        self.assertIn("for the certificate CN=app at", page.wait_for(shown, "the page names the other user"))
        self.assertEqual(page.errors(), [])

    def test_the_administrator_sees_every_page(self):
        ports = self.start_node()
        client = self.start_client(ports)
        manual = self.import_certificates(ports)
        self.assertIn(f"-L {ports['http-port']}:127.0.0.1:{ports['http-port']} ", manual.quoted("ssh "))
        harness.run("init", "--dir=usual", "zoo1", cwd=self.dir)
        self.assertIn("\nhttp-port = 3681\n", (self.dir / "usual/common.conf").read_text())
        address = manual.quoted("https://")
        page = self.open_browser(address)

        def see(where, text):
            page.open(f"{address}/#/{where}")
            harness.wait_until(lambda: client.get("/app/private") and re.search(text, page.text()), f"the page {where} shows {text}")

        for where, text in {**PAGES, "backups": "(?i)no backups|not configured"}.items():
            see(where, text)
        see("tree/app/private", "only for app")
        see("clients", "CN=app")
        self.assertIn("CN=admin", page.text())
        self.assertNotIn("Sign in", page.text())
        self.assertEqual(page.errors(), [])


if __name__ == "__main__":
    harness.main()
