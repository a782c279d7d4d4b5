"""`troupe init` as docs/production.md runs it, and each line that it prints, on machines with systemd."""

import json
import os
import re
import shlex
import shutil
import subprocess
import unittest

import artifacts
import harness
from runbook import Runbook
from systemd_machines import WORKSTATION, Machines, MachinesTest
from waiting import wait_for_value

HOSTS = ("zoo1", "zoo2", "zoo3")
PROMETHEUS = shutil.which(os.environ.get("PROMETHEUS", "prometheus"))
KAZOO = "from kazoo.client import KazooClient\n%szk.start(%d)\nprint(zk.create('/from-kazoo'))\nzk.stop()"
QUERY = "import urllib.request as r; print(r.build_opener(r.ProxyHandler({})).open('http://127.0.0.1:9090/api/v1/query?query=up').read().decode())"


def cli(client, command, server="zoo1:2281"):
    return f"troupe cli --server={server} --tls-ca=prod/ca.pem --tls-certificate=prod/{client}.pem {command}"


class Production(MachinesTest):
    """The cases share the machines, so none of them depends on the number of members."""

    @classmethod
    def setUpClass(cls):
        cls.machines = Machines(*HOSTS, "zoo4")
        cls.addClassCleanup(cls.machines.close)
        cls.machines.install_troupe()
        cls.follow(cls.section("Create the ensemble").block("sh"))

    @classmethod
    def section(cls, heading):
        return Runbook("production.md", heading, None, {})

    @classmethod
    def follow(cls, init):
        """Runs the command, and then the commands that it has printed. Returns the output of the last one, `troupe status`."""
        *changes, status = re.findall(r"(?m)^  (\S.*)", cls.machines.sh(WORKSTATION, init))
        for line in changes:
            cls.machines.sh(WORKSTATION, line)
        return cls.machines.wait_for_output(WORKSTATION, status, "healthy")

    def test_the_node_can_read_its_files_but_not_change_them_and_other_users_read_no_secret(self):
        listing = self.sh(2, "cd /etc/troupe && stat -c '%n %U:%G %a' . *")
        self.assertEqual(listing.splitlines(), [". root:root 755", "backup.key root:troupe 640", "ca.pem root:troupe 644",
                                                "node.conf root:troupe 644", "node.pem root:troupe 640", "peer-secret root:troupe 640"])

    def test_every_port_uses_tls(self):
        ports = re.findall(r"(?m)^LISTEN +\d+ +\d+ +\S+:(\d+)", self.sh(1, "ss -Hltnp | grep troupe"))
        self.assertEqual(set(ports), set(re.findall(r"(?m)^\| (\d+) ", self.section("Ports").text)))
        for port in ports:
            handshake = f"openssl s_client -connect 127.0.0.1:{port} -CAfile /etc/troupe/ca.pem -cert /etc/troupe/node.pem -verify_hostname zoo1"
            self.assertRegex(self.machines.run(1, handshake).stdout, r"(?s)subject=CN ?= ?zoo1.*Verification: OK", port)

    def test_a_client_without_a_login_or_of_another_ensemble_is_refused(self):
        self.sh(WORKSTATION, "troupe init --dir=other zoo1")
        attempts = [subprocess.Popen(self.machines.command(WORKSTATION, f"troupe cli --server=zoo1:2281 -timeout 1000 {login} create /intruder"),
                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                    for login in ("", "--tls-ca=prod/ca.pem", "--tls-ca=prod/ca.pem --tls-certificate=other/admin.pem")]
        self.assertEqual([attempt.wait() for attempt in attempts], [1, 1, 1])
        self.assertNotIn("intruder", self.sh(WORKSTATION, cli("admin", "ls /")))

    def test_the_line_of_another_directory_replaces_no_secret(self):
        """As after `troupe init` in the wrong working directory, or after the loss of prod."""
        listing = "sha256sum /etc/troupe/*"
        before = self.sh(1, listing)
        line = re.search(r"(?m)^  (\S.*)", self.sh(WORKSTATION, "troupe init --dir=mistake --repository=/backups zoo1"))[1]
        refused = self.machines.run(WORKSTATION, line)
        self.assertEqual(self.sh(1, listing), before)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("/etc/troupe/backup.key: FAILED", refused.stdout)

    def test_the_application_gets_in_and_only_the_administrator_is_a_superuser(self):
        self.sh(WORKSTATION, cli("admin", "create /locked secret x509:CN=other:r"))
        self.assertEqual(self.sh(WORKSTATION, cli("admin", "get /locked")).strip(), "secret")
        self.assertIn("permission", self.machines.run(WORKSTATION, cli("app", "get /locked")).stdout.lower())
        program = KAZOO % (self.section("Connect applications").block("python"), harness.PATIENCE_S)
        self.assertIn("/from-kazoo", self.sh(WORKSTATION, "cd prod && /usr/bin/python3 -c " + shlex.quote(program)))

    def test_commands_need_no_options_on_a_machine(self):
        for command in ("status", "why", "top", "member list", "limit list", "backup list"):
            self.sh(2, "sudo troupe " + command)

    def test_a_further_application_gets_its_own_subtree(self):
        self.sh(WORKSTATION, self.section("Connect applications").block("sh"))
        self.sh(WORKSTATION, cli("billing", "create /billing/invoice"))
        self.assertIn("permission", self.machines.run(WORKSTATION, cli("app", "ls /billing")).stdout.lower())

    def test_backups_are_encrypted_and_can_be_read_with_the_key_of_the_directory(self):
        self.sh(WORKSTATION, f"cp -r prod/nodes/zoo1 prod/copy && sed -i 's|/backups|{self.machines.backups}|' prod/copy/node.conf")
        self.machines.wait_for_output(WORKSTATION, "troupe backup verify --config-file=prod/copy/node.conf", "is intact")
        self.assertIn("key", self.machines.run(WORKSTATION, f"troupe backup verify --repository={self.machines.backups}").stdout)

    @unittest.skipUnless(PROMETHEUS, "prometheus, of Debian's package of that name, is not here")
    def test_prometheus_scrapes_every_node_with_the_written_job(self):
        home = self.machines.home
        (home / "prod/fast.yml").write_text("global: {scrape_interval: 1s}\n" + (home / "prod/prometheus.yml").read_text())
        start = f"exec {PROMETHEUS} --config.file={home}/prod/fast.yml --storage.tsdb.path={home}/series --web.listen-address=127.0.0.1:9090"
        process = subprocess.Popen(self.machines.command(WORKSTATION, start), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)

        def scraped():
            done = self.machines.run(WORKSTATION, "/usr/bin/python3 -c " + shlex.quote(QUERY))
            series = json.loads(done.stdout)["data"]["result"] if done.returncode == 0 else []
            return {one["metric"]["instance"] for one in series if one["value"][1] == "1"}

        wait_for_value(scraped, {host + ":7000" for host in HOSTS}.issubset, "Prometheus has scraped every node", pause_s=0.5)

    def test_a_machine_is_added(self):
        self.assertIn("4 of 4 voters in sync", self.follow(self.section("Add a machine").block("sh")))

    def test_running_nodes_get_renewed_certificates(self):
        def presented(port):
            return (f"openssl s_client -connect zoo3:{port} -cert prod/app.pem 2> /dev/null | openssl x509 -noout -serial")

        pid = self.machines.unit_property(3, "troupe", "MainPID")
        before = self.sh(WORKSTATION, presented(2281))
        self.sh(WORKSTATION, "cp prod/app.pem prod/former.pem")
        self.follow(self.section("Renew certificates").block("sh"))
        renewed = self.sh(WORKSTATION, "openssl x509 -in prod/nodes/zoo3/node.pem -noout -serial")
        self.assertNotEqual(renewed, before)
        for port in (2281, 2681, 3281, 7000):
            self.machines.wait_for_output(WORKSTATION, presented(port), renewed)
        self.assertEqual(self.machines.unit_property(3, "troupe", "MainPID"), pid)
        self.assertIn("CN=app", self.sh(WORKSTATION, cli("former", "whoami", "zoo3:2281")))


if __name__ == "__main__":
    artifacts.main()
