"""Prometheus itself watches an ensemble, configured as docs/monitoring.md says. In PROMETHEUS, or on PATH, is the program of Debian's package."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
import urllib.parse
import urllib.request

import harness

SOURCE = pathlib.Path(os.environ.get("TROUPE_SOURCE", pathlib.Path(__file__).parent.parent.parent))
PROGRAM = shutil.which(os.environ.get("PROMETHEUS", "prometheus"))
ALERTS = SOURCE / "monitoring" / "alerts.yml"


def configuration(targets):
    """That of the manual, with these targets; it looks more often."""
    manual = (SOURCE / "docs" / "monitoring.md").read_text()
    text = re.search(r"^```yaml\n(scrape_configs:.*?)^```", manual, re.M | re.S)[1]
    for name, target in zip(("zk1:7000", "zk2:7000", "zk3:7000"), targets):
        text = text.replace(name, target)
    text = text.replace("/usr/share/troupe/monitoring/alerts.yml", str(ALERTS))
    return "global: {scrape_interval: 200ms, scrape_timeout: 200ms, evaluation_interval: 200ms}\n" + text


@unittest.skipUnless(PROGRAM, "prometheus, of Debian's package of that name, is not here")
@harness.needs_processes
class Prometheus(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        # The dashboard has panels for certificates and backups.
        certificates = tempfile.TemporaryDirectory(prefix="certificates-")
        cls.addClassCleanup(certificates.cleanup)
        harness.run("certs", f"--dir={certificates.name}", "--server-auth", "127.0.0.1")
        cls.settings = {"peer-tls-certificate": f'"{certificates.name}/127.0.0.1.pem"', "peer-tls-ca": f'"{certificates.name}/ca.pem"',
                        "backup": '{to = "../backups"}'}
        super().setUpClass()
        cls.targets = ["127.0.0.1:" + cls.ensemble.setting(node, "http-port") for node in cls.ensemble.nodes]
        cls.directory = pathlib.Path(tempfile.mkdtemp(prefix="prometheus-"))
        cls.guard = harness.start_guard(str(cls.directory))
        (cls.directory / "prometheus.yml").write_text(configuration(cls.targets))
        cls.address = "127.0.0.1:%d" % harness.free_ports(1)
        with open(cls.directory / "log", "wb") as log:
            cls.process = subprocess.Popen(
                [PROGRAM, "--config.file=%s/prometheus.yml" % cls.directory, "--storage.tsdb.path=%s/data" % cls.directory,
                 "--web.listen-address=" + cls.address], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    @classmethod
    def tearDownClass(cls):
        cls.process.terminate()
        cls.process.wait()
        if cls.failed:
            print((cls.directory / "log").read_text())
        os.close(cls.guard)
        shutil.rmtree(cls.directory)
        super().tearDownClass()

    def ask(self, what, **parameters):
        """None while it does not answer yet."""
        self.assertIsNone(self.process.poll(), "Prometheus has ended")
        try:
            with urllib.request.urlopen("http://%s/api/v1/%s?%s" % (self.address, what, urllib.parse.urlencode(parameters)),
                                        timeout=harness.PATIENCE_S) as answer:
                return json.load(answer)["data"]
        except OSError:
            return None

    def values(self, query):
        """By node."""
        found = (self.ask("query", query=query) or {"result": []})["result"]
        return {self.targets.index(one["metric"]["instance"]) + 1: float(one["value"][1]) for one in found}

    def test_it_knows_who_leads_and_who_is_down(self):
        leader = self.ensemble.wait_for_all()
        harness.wait_until(lambda: self.values("up") == {1: 1, 2: 1, 3: 1}, "all nodes are scraped")
        harness.wait_until(lambda: self.values("troupe_leading == 1") == {leader: 1}, "it knows the leader")
        self.assertGreater(harness.wait_until(lambda: self.values("znode_count").get(leader), "it has the leader's znodes"), 1)
        follower = self.ensemble.followers()[0]
        self.ensemble.kill(follower)
        harness.wait_until(lambda: self.values("up == 0") == {follower: 0}, "it knows who is down")
        harness.wait_until(lambda: self.values('ALERTS{alertname="TroupeNodeDown"}') == {follower: 1}, "the alert is on its way")
        self.ensemble.restart(follower)
        self.ensemble.wait_for_all()

    def test_each_query_of_the_dashboard_finds_something(self):
        self.ensemble.wait_for_all()
        # A healthy ensemble has no findings.
        follower = self.ensemble.followers()[0]
        self.ensemble.kill(follower)
        self.addCleanup(self.ensemble.restart, follower)
        for panel in json.loads((SOURCE / "monitoring" / "dashboard.json").read_text())["panels"]:
            for target in panel["targets"]:
                query = target["expr"].replace("$job", "troupe").replace("$__rate_interval", "1m")
                harness.wait_until(lambda: (self.ask("query", query=query) or {}).get("result"), query + " has an answer")

    def test_it_works_with_all_alert_rules(self):
        def evaluated():
            groups = (self.ask("rules") or {"groups": []})["groups"]
            rules = [rule for group in groups for rule in group["rules"]]
            return rules if rules and all(rule["health"] != "unknown" for rule in rules) else None

        rules = harness.wait_until(evaluated, "the rules are evaluated")
        self.assertEqual([rule["name"] for rule in rules], re.findall(r"- alert: (\w+)", ALERTS.read_text()))
        self.assertEqual([rule for rule in rules if rule["health"] != "ok"], [])


if __name__ == "__main__":
    harness.main()
