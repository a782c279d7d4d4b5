"""Follows the walk-through of docs/production.md on machines with systemd, as a user with sudo.

Each command comes from the page, runs on the machines that the line above its block names, and must print what the page shows. Between the
sections, the test checks what the page claims in its prose."""

import collections
import os
import re
import shlex
import shutil
import sys
import unittest

import artifacts
import harness
from runbook import Runbook
from systemd_machines import WORKSTATION, MachinesTest, make_next_package, package
from waiting import wait_for_value

sys.path.append(str(harness.SOURCE / "tests/examples"))

from transcripts import blocks_of, pattern_of  # noqa: E402

NODES = ("zoo1", "zoo2", "zoo3")
HOSTS = (*NODES, "zoo4", "admin", "monitor")
PROMETHEUS = shutil.which(os.environ.get("PROMETHEUS", "prometheus"))
PROMTOOL = shutil.which(os.environ.get("PROMTOOL", "promtool"))
PROMETHEUS_UNIT = """[Service]
User=nobody
StateDirectory=prometheus
ExecStart=/usr/bin/prometheus --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/var/lib/prometheus
"""
CREATE_OPERATOR = """
useradd --create-home --shell /bin/bash ops
echo 'ops ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/ops
cp -r .ssh ~ops
sed -i 's|/root|~|' ~ops/.ssh/config
chown -R ops: ~ops
"""
# The page tells the reader to wait before these commands, or to repeat them. They change nothing.
REPEATED = re.compile(r"(sudo )?troupe status |promtool query |openssl s_client ")
# What differs between two runs: times, zxids, names of backups, key ids, measurements, the leader and open sessions.
# A new release also changes the version and the number of alert rules.
VARYING = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z|(?<=notAfter=).*(?= GMT)|(?<=@\[)[\d.]+|0x[0-9a-f]+|\b[0-9a-f]{8}(-[0-9a-f]{16})?\b"
                     r"|[\d.]+ (ms|s|min|bytes|MiB|GiB)\b|(?<=healthy: node )\d|\d+(?= sessions)|(?<= )\d+\.\d+\.\d+(?= )|\d+(?= rules found)")

Step = collections.namedtuple("Step", "hosts command shown")


def steps_of_page():
    """The steps of each section that has any, in the order of the page."""
    sections = {}
    for section in re.split(r"(?m)^##+ ", (harness.SOURCE / "docs/production.md").read_text()):
        heading = section.partition("\n")[0]
        for caption, block in re.findall(r"(?ms)^([^\n]*)\n\n(```console\n.*?^```)", section):
            hosts = re.fullmatch(r"\*\*On (.*):\*\*", caption)
            assert hosts, f"a block in '{heading}' does not say on which machine it runs"
            steps = [Step(re.split(", | and ", hosts[1]), command, shown) for command, shown in blocks_of(block)]
            sections.setdefault(heading, []).extend(steps)
    return sections


def is_shown(output, shown):
    """The width of a table's columns depends on the values, so any number of spaces matches."""
    lines = [re.sub(" +", " ", VARYING.sub("...", line)) for line in shown]
    return re.match(pattern_of(lines), re.sub(" +", " ", output))


@unittest.skipUnless(PROMETHEUS and PROMTOOL, "prometheus and promtool, of Debian's package prometheus, are not here")
class WalkThrough(MachinesTest):
    def test_the_page_can_be_followed_from_top_to_bottom(self):
        self.remaining = steps_of_page()
        self.exports = collections.defaultdict(str)
        self.prepare_machines()

        installation = self.follow("Install the package")
        self.start_a_node_too_early_and_stop_it()
        self.follow("Create the ensemble")
        self.check_that_the_table_has_every_port_and_all_use_tls()
        self.check_that_clients_without_a_certificate_of_the_ca_are_refused()
        self.check_that_another_directory_replaces_no_secret()

        self.follow("Change a setting")
        self.check_the_settings_of_the_running_nodes()

        self.follow("Lock the root znode")
        self.assertIn("Insufficient permission", self.cli("app", "create /zookeeper/quota/other", succeeds=False))

        self.follow("Connect applications")
        self.check_the_python_client()

        self.follow("Test the backups")
        self.assertIn("key", self.on("admin", "sudo troupe backup verify --repository=/backups/prod", succeeds=False))

        self.follow("Monitor the ensemble")
        self.renew_certificates()
        self.follow("Change a client's login")
        self.upgrade()

        for step in installation:
            if "zoo3" in step.hosts:
                self.run_step("zoo4", step)
        self.follow("Add a machine")
        self.follow("Remove a machine")
        self.machines.reboot(self.number("zoo4"))
        self.assertEqual(self.machines.unit_property(self.number("zoo4"), "troupe", "ActiveState"), "inactive")
        self.assertEqual(list(self.remaining), [], "the test does not follow these sections")

    # ---- running the page

    def prepare_machines(self):
        """What the page requires before its first command."""
        machines = self.boot(*HOSTS)
        machines.sh_everywhere(CREATE_OPERATOR)
        shutil.copy(package(), machines.share / "troupe_1.deb")
        for host in "admin", "zoo4":
            self.on(host, "cp /share/troupe_1.deb .")
        shutil.copy(PROMETHEUS, machines.share / "prometheus")
        shutil.copy(PROMTOOL, machines.share / "promtool")
        self.on("monitor", "sudo ln -s /share/prometheus /share/promtool /usr/bin && sudo mkdir /etc/prometheus")
        machines.write(self.number("monitor"), "/etc/systemd/system/prometheus.service", PROMETHEUS_UNIT)

    def number(self, host):
        return HOSTS.index(host) + 1

    def as_operator(self, script):
        return "exec runuser --login ops --command " + shlex.quote("set -e\n" + script)

    def on(self, host, script, succeeds=True):
        """Runs a script of the test, without the variables that the page has exported."""
        return self.sh(self.number(host), self.as_operator(script), succeeds=succeeds)

    def cli(self, client, command, succeeds=True):
        login = f"--tls-ca=prod/ca.pem --tls-certificate=prod/{client}.pem"
        return self.on("admin", f"troupe cli --server=zoo1:2281 {login} {command}", succeeds)

    def follow(self, heading):
        self.assertEqual(heading, next(iter(self.remaining)), "the page has another order")
        steps = self.remaining.pop(heading)
        for step in steps:
            for host in step.hosts:
                self.run_step(host, step)
        return steps

    def run_step(self, host, step):
        succeeds = not any(line.startswith("Insufficient permission") for line in step.shown)
        what = "\n".join([f"on {host}, the command prints what the page shows:", "$ " + step.command, *step.shown])

        def run():
            return self.machines.run(self.number(host), self.as_operator(self.exports[host] + step.command))

        def is_expected(done):
            return (done.returncode == 0) == succeeds and is_shown(done.stdout, step.shown)

        def describe(done):
            return f"exit code {done.returncode}\n{done.stdout}"

        if REPEATED.match(step.command):
            # An alert needs a minute and a half to fire.
            done = wait_for_value(run, is_expected, what, show=describe, deadline_s=5 * harness.PATIENCE_S, pause_s=1)
        else:
            done = run()
            if not is_expected(done):
                self.fail(f"{what}\nbut got: {describe(done)}")
        # With this transcript, the page can be updated from a real run.
        print(f"{host}$ {step.command}\n{done.stdout}", end="", flush=True)
        if step.command.startswith("export "):
            self.exports[host] += step.command + "\n"

    # ---- the claims of the prose

    def start_a_node_too_early_and_stop_it(self):
        self.on("zoo2", "sudo systemctl enable --now troupe")
        self.machines.wait_for_output(self.number("zoo2"), "troupe status", "healthy")
        self.on("zoo2", "troupe cli 'create /early; delete /early'")
        self.on("zoo2", re.search(r"already started it, run `(.*?)`", Runbook("production.md", "Install the package", None, {}).text)[1])

    def check_that_the_table_has_every_port_and_all_use_tls(self):
        opened_to = dict(re.findall(r"(?m)^\| (\d+) \|.*\| (.*) \|$", Runbook("production.md", "Ports", None, {}).text))
        listeners = re.findall(r"(?m)^LISTEN +\d+ +\d+ +(\S+):(\d+)", self.sh(1, "ss -Hltnp | grep troupe"))
        self.assertEqual({port: address == "127.0.0.1" for address, port in listeners},
                         {port: callers.startswith("nobody") for port, callers in opened_to.items()})
        for port in opened_to:
            handshake = f"openssl s_client -connect 127.0.0.1:{port} -CAfile /etc/troupe/ca.pem -cert /etc/troupe/node.pem -verify_hostname zoo1"
            self.assertRegex(self.machines.run(1, handshake).stdout, r"(?s)subject=CN ?= ?zoo1.*Verification: OK", port)

    def check_that_clients_without_a_certificate_of_the_ca_are_refused(self):
        self.on("admin", "troupe init --dir=other zoo1")
        for login in "", "--tls-ca=prod/ca.pem", "--tls-ca=prod/ca.pem --tls-certificate=other/admin.pem":
            self.on("admin", f"troupe cli --server=zoo1:2281 -timeout 1000 {login} create /refused", succeeds=False)
        self.assertNotIn("refused", self.cli("admin", "ls /"))

    def check_that_another_directory_replaces_no_secret(self):
        """As after `troupe init` in the wrong working directory, or after the loss of prod."""
        listing = "sha256sum /etc/troupe/*"
        before = self.sh(1, listing)
        output = self.on("admin", "troupe init --dir=mistake --repository=/backups/prod zoo1 | grep '^  ssh ' | sh", succeeds=False)
        self.assertIn("/etc/troupe/backup.key: FAILED", output)
        self.assertEqual(self.sh(1, listing), before)

    def check_the_settings_of_the_running_nodes(self):
        for host in NODES:
            node = self.number(host)
            settings = self.sh(node, "troupe node --config-file=/etc/troupe/node.conf --print-config")
            self.assertRegex(settings, r"(?m)^auto-bootstrap = false")
            self.assertRegex(settings, r'(?m)^memory = "2GiB"')
            self.sh(node, "systemctl reload troupe")
            this_start = "journalctl --output=cat _SYSTEMD_INVOCATION_ID=" + self.machines.unit_property(node, "troupe", "InvocationID")
            self.assertNotIn("needs a restart", self.machines.wait_for_output(node, this_start, "reload complete"))
        self.machines.wait_for_output(2, "troupe status", "healthy")
        for command in "why", "top", "member list", "limit list", "backup list":
            self.on("zoo2", "sudo troupe " + command)

    def check_the_python_client(self):
        for name in "ca.pem", "billing.pem":
            (self.machines.home / name).write_text(self.on("admin", f"cat prod/{name}"))
        program = Runbook("production.md", "Connect applications", None, {}).block("python")
        self.sh(WORKSTATION, "/usr/bin/python3 -c " + shlex.quote(program))
        self.assertEqual(self.cli("admin", "getAcl /billing/invoices"), "'x509,'CN=billing\n: cdrwa\n")

    def main_pids(self):
        return [self.machines.unit_property(self.number(host), "troupe", "MainPID") for host in NODES]

    def renew_certificates(self):
        def serial(file):
            return self.on("admin", f"openssl x509 -in prod/{file} -noout -serial")

        files = "nodes/zoo3/node.pem", "admin.pem", "app.pem", "billing.pem"
        before = {file: serial(file) for file in files}
        pids = self.main_pids()
        self.on("admin", "cp prod/billing.pem prod/former.pem")
        self.follow("Renew certificates")
        for file in files:
            self.assertNotEqual(serial(file), before[file], file)
        for port in 2281, 2681, 3281, 7000:
            presented = f"openssl s_client -connect zoo3:{port} -cert /etc/troupe/node.pem 2> /dev/null | openssl x509 -noout -serial"
            self.machines.wait_for_output(1, presented, serial("nodes/zoo3/node.pem"))
        self.assertEqual(self.main_pids(), pids)
        for client in "former", "billing":
            self.assertEqual(self.cli(client, "get /billing/currency"), "EUR\n")

    def upgrade(self):
        make_next_package(self.machines.share / "troupe_2.deb", changes_node_conf=True)
        self.on("admin", "mkdir new && cp /share/troupe_2.deb new")
        pids = self.main_pids()
        self.follow("Upgrade")
        self.assertFalse(set(self.main_pids()) & set(pids))
        for host, pid in zip(NODES, self.main_pids()):
            self.sh(self.number(host), f"test /proc/{pid}/exe -ef /usr/bin/troupe")
        for host in (*NODES, "admin"):
            self.assertEqual(self.on(host, "dpkg-query --show --showformat='${Version}' troupe"), artifacts.VERSION + "-2")
        self.assertEqual(self.cli("billing-2", "get /billing/currency"), "EUR\n")


if __name__ == "__main__":
    artifacts.main()
