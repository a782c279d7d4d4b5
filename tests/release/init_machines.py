"""Follows the walk-through of docs/production.md on machines with systemd, as a user with sudo.

Each command comes from the page, runs on the machines that the line above its block names, and must print what the page shows. Between the
sections, the test checks what the page claims in its prose, and that mistakes are refused. One client holds a lock throughout."""

import collections
import os
import re
import shlex
import shutil
import sys
import unittest

import artifacts
import harness
from aged_certificates import reissue
from kazoo.client import KazooClient
from kazoo.retry import KazooRetry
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
# What differs between two runs: times, zxids, names of backups, key ids, measurements, and the leader.
# A new release also changes the version and the number of alert rules.
VARYING = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z|(?<=notAfter=).*(?= GMT)|(?<=@\[)[\d.]+|0x[0-9a-f]+|\b[0-9a-f]{8}(-[0-9a-f]{16})?\b"
                     r"|[\d.]+ (ms|s|min|bytes|MiB|GiB)\b|(?<=healthy: node )\d|(?<= )\d+\.\d+\.\d+(?= )|\d+(?= rules found)")

DEPLOY = "troupe deploy --dir=prod --yes"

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


def with_lock(line):
    """The page does not count the test's lock, which has two znodes and a session. A restore drops the session and its znode."""
    line = re.sub(r"(\d+) znodes, 0 sessions", lambda found: f"{int(found[1]) + 2} znodes, 1 session", line)
    return re.sub(r"\d+(?= znodes as of)", lambda found: str(int(found[0]) + 1), line)


def is_shown(output, shown):
    """The width of a table's columns depends on the values, so any number of spaces matches."""
    lines = [re.sub(" +", " ", VARYING.sub("...", line)) for line in shown]
    return re.match(pattern_of(lines), re.sub(" +", " ", output))


@unittest.skipUnless(PROMETHEUS and PROMTOOL, "prometheus and promtool, of Debian's package prometheus, are not here")
class WalkThrough(MachinesTest):
    holder = None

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
        self.hold_a_lock()
        self.check_that_full_names_make_no_new_nodes()
        self.follow("Further names of a machine")
        self.check_that_unusable_settings_reach_no_node()
        self.check_edits_by_hand_and_pending_restarts()
        self.check_machines_without_a_record()
        self.apply_as_ansible_would()
        self.kill_apply_halfway()
        self.check_that_a_copy_without_history_needs_overwrite()

        self.assertIn("Insufficient permission", self.cli("app", "create /zookeeper/quota/other", succeeds=False))

        self.follow("Connect applications")
        self.check_the_python_client()

        self.follow("Test the backups")
        self.assertIn("key", self.on("admin", "sudo troupe backup verify --repository=/backups/prod", succeeds=False))

        self.follow("Monitor the ensemble")
        self.renew_certificates()
        self.follow("Change a client's login")
        self.renew_expired_certificates()
        self.revoke_the_administrator_and_a_node()
        self.check_that_a_setting_does_not_undo_a_rotation_by_hand()
        self.rotate_the_ca()
        self.upgrade()

        for step in installation:
            if "zoo3" in step.hosts:
                self.run_step("zoo4", step)
        self.check_that_another_ensemble_is_not_taken_over()
        self.follow("Add a machine")
        self.follow("Remove a machine")
        self.machines.reboot(self.number("zoo4"))
        self.assertEqual(self.machines.unit_property(self.number("zoo4"), "troupe", "ActiveState"), "inactive")
        self.erase("zoo3")
        self.follow("Replace a dead machine")
        self.check_the_lock()
        self.on("admin", "mv prod lost")
        self.follow("Rebuild a lost directory")
        self.on("admin", "cp lost/ca.key prod")
        self.add_two_machines_at_once()
        self.check_the_lock()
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
            return self.machines.run(self.number(host), self.as_operator(self.exports[host] + step.command),
                                     answer="y" if "troupe deploy" in step.command else None)

        def is_expected(done):
            return (done.returncode == 0) == succeeds and is_shown(done.stdout, map(with_lock, step.shown))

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
        if self.holder and re.search("troupe (init|deploy)", step.command):
            self.give_files_to_lock_holder()
        if step.command.startswith("export "):
            self.exports[host] += step.command + "\n"

    # ---- the claims of the prose

    def start_a_node_too_early_and_stop_it(self):
        self.on("zoo2", "sudo systemctl enable --now troupe")
        self.machines.wait_for_output(self.number("zoo2"), "troupe status", "healthy")
        self.on("zoo2", "troupe cli 'create /early; delete /early'")
        self.on("admin", "troupe init --dir=early zoo2")
        self.assertIn("a standalone node runs here", self.on("admin", "troupe deploy --dir=early --yes", succeeds=False))
        self.on("zoo2", "sudo systemctl stop troupe")
        self.assertIn("its open root", self.on("admin", "troupe deploy --dir=early --yes", succeeds=False))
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
        self.on("admin", "troupe init --dir=mistake --repository=/backups/prod zoo1")
        self.assertIn("another ensemble", self.on("admin", "troupe deploy --dir=mistake --yes --overwrite", succeeds=False))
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
        self.sh(WORKSTATION, shlex.join([sys.executable, "-c", program]))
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

    # ---- the lock

    def give_files_to_lock_holder(self):
        """kazoo reads them again for each connection. A rebuilt directory has no app.pem, so the holder then keeps its own."""
        for name in {"ca.pem", "app.pem"} & set(self.on("admin", "ls prod").split()):
            (self.machines.home / "new.pem").write_text(self.on("admin", f"cat prod/{name}"))
            (self.machines.home / "new.pem").rename(self.machines.home / f"holder-{name}")

    def hold_a_lock(self):
        self.give_files_to_lock_holder()
        ca, login = (str(self.machines.home / f"holder-{name}") for name in ("ca.pem", "app.pem"))
        self.holder = KazooClient(",".join(host + ":2281" for host in NODES), timeout=40, use_ssl=True, ca=ca, certfile=login, keyfile=login,
                                  connection_retry=KazooRetry(max_tries=-1, max_delay=1))
        self.addCleanup(harness.close_client, self.holder)
        self.holder.start(harness.PATIENCE_S)
        self.session = self.holder.client_id[0]
        self.lock = self.holder.Lock("/app/lock")
        self.assertTrue(self.lock.acquire(timeout=harness.PATIENCE_S))

    def check_the_lock(self):
        self.machines.wait_for(lambda: self.holder.connected, "the lock's holder is connected")
        self.assertEqual(self.holder.retry(self.holder.exists, "/app/lock/" + self.lock.node).ephemeralOwner, self.session)

    # ---- mistakes and repairs

    def assert_refused_everywhere(self, script, reason):
        def state():
            return [self.sh(self.number(host), "sha256sum /etc/troupe/*") for host in NODES], self.main_pids()

        before = state()
        output = self.on("admin", script, succeeds=False)
        self.assertIn(reason, output)
        self.assertEqual(state(), before)
        return output

    def erase(self, host):
        self.sh(self.number(host), "dpkg --purge troupe && rm -rf /etc/troupe && dpkg --install /share/troupe_1.deb")

    def check_that_full_names_make_no_new_nodes(self):
        self.assert_refused_everywhere("troupe init --dir=prod zoo1.example.org", "write zoo1=zoo1.example.org")
        # Only the machine knows that this address is another name for it.
        self.on("admin", f"cp -a prod twice && troupe init --dir=twice {self.machines.ip(1)}")
        self.assert_refused_everywhere("troupe deploy --dir=twice --yes", "this machine is node 1, but these files are for node 4")

    def check_that_unusable_settings_reach_no_node(self):
        for edit, reason in (('$a sasl-users = "jaas.conf"', "jaas.conf"), ("s|/var/lib/troupe|/home/troupe|", "ProtectHome"),
                             ("s|/backups/prod|/home/backups|", "ProtectHome")):
            self.on("admin", f"rm -rf broken && cp -a prod broken && sed -i {shlex.quote(edit)} broken/common.conf")
            self.assert_refused_everywhere("troupe deploy --dir=broken --yes", reason)

    def check_edits_by_hand_and_pending_restarts(self):
        self.sh(2, """echo 'tls-ca-password = "by hand"' >> /etc/troupe/node.conf""")
        output = self.assert_refused_everywhere(DEPLOY, "zoo2: /etc/troupe/node.conf was edited")
        self.assertIn("tls-ca-password", output)
        self.assertNotIn("by hand", output)
        pids = self.main_pids()
        self.on("admin", "troupe init --dir=prod --set=max-request-size=2MiB")
        for host in NODES:
            apply = f"tar -cC prod/nodes/{host} . | ssh {host} sudo troupe apply --from=- --overwrite"
            self.assertIn("needs a restart for", self.on("admin", apply))
        self.sh(2, "grep -r 'by hand' /etc/troupe.former && ! grep 'by hand' /etc/troupe/node.conf")
        self.assertIn("zoo1: install and restart, for max-request-size", self.on("admin", "troupe deploy --dir=prod --dry-run"))
        self.assert_refused_everywhere("troupe deploy --dir=prod", "add --yes")
        self.assertEqual(self.main_pids(), pids)
        self.sh(3, "systemctl stop ssh")
        self.assert_refused_everywhere("troupe deploy --dir=prod --yes", "add --skip=zoo3")
        self.on("admin", "troupe deploy --dir=prod --yes --skip=zoo3")
        self.assertEqual([now == before for now, before in zip(self.main_pids(), pids)], [False, False, True])
        self.sh(3, "systemctl start ssh && systemctl stop troupe")
        self.assertIn("interrupts the service", self.on("admin", "troupe deploy --dir=prod --dry-run --restart --skip=zoo3"))
        self.assert_refused_everywhere("troupe deploy --dir=prod --yes --restart --skip=zoo3", "also needs --allow-downtime")
        self.on("admin", "troupe deploy --dir=prod --yes")
        self.assertIn("Nothing to do", self.on("admin", "troupe deploy --dir=prod"))
        self.check_the_lock()

    def check_machines_without_a_record(self):
        """Release 0.9 has written neither of these files."""
        for host in NODES:
            self.sh(self.number(host), "rm /etc/troupe/.deployed /etc/troupe/.history")
        self.on("admin", "find prod -name .history -delete && troupe deploy --dir=prod --dry-run")
        self.on("admin", "echo 'slow-request = 2s' >> prod/common.conf")
        self.assertIn("no record of its last deployment", self.on("admin", DEPLOY))

    def apply_as_ansible_would(self):
        command = Runbook("production.md", "Ansible and scripts", None, {"FOLDER": "files"}).quoted("troupe apply --from")
        self.on("admin", "troupe init --dir=prod --set=io-threads=2")
        for host in NODES:
            self.on("admin", f"scp -qpr prod/nodes/{host} {host}:files")
            self.assertIn("Restarted node", self.on(host, "sudo " + command))
            self.assertEqual(self.on(host, "sudo " + command), "No file has changed.\n")
        self.assertIn("Nothing to do", self.on("admin", "troupe deploy --dir=prod"))

    def kill_apply_halfway(self):
        """`troupe apply` runs sync just before it exchanges the folders, and `systemctl enable` just after that."""
        checksums = "sha256sum node.conf node.pem .history"
        self.on("admin", "troupe init --dir=prod --set=max-identities=50 && scp -qpr prod/nodes/zoo1 zoo1:halfway")
        old, new = (self.sh(1, f"cd {folder} && {checksums}") for folder in ("/etc/troupe", "~ops/halfway"))
        for program, arguments, expected in ("sync", "*.staged", old), ("systemctl", "*enable*", new):
            killer = f'#!/bin/sh\ncase "$*" in {arguments}) exec kill -KILL $PPID;; esac\nexec /usr/bin/{program} "$@"\n'
            self.machines.write(1, f"/root/{program}/{program}", killer)
            apply = f"PATH=/root/{program}:$PATH troupe apply --from=/home/ops/halfway --restart=if-needed"
            self.assertIn("exit code 137", self.sh(1, f"chmod +x {program}/{program}; {apply} || echo exit code $?"))
            self.assertEqual(self.sh(1, f"cd /etc/troupe && {checksums}"), expected)
            readable = "runuser -u nobody -- find /etc/troupe* -type f -readable -printf '%f\\n' 2> /dev/null || true"
            self.assertEqual(set(self.sh(1, readable).split()), {"ca.pem", "node.conf"})
        self.assertIn("zoo1: install and restart, for max-identities", self.on("admin", "troupe deploy --dir=prod --yes"))
        self.sh(1, "test ! -e /etc/troupe.staged")

    def check_that_a_copy_without_history_needs_overwrite(self):
        self.on("admin", "mkdir script && cp -a prod/* script && ln -s /etc/hostname script/nodes/zoo1/linked && troupe init --dir=script")
        self.assert_refused_everywhere("troupe deploy --dir=script --yes", "another copy of the directory")
        self.on("admin", "troupe deploy --dir=script --yes --overwrite")
        # `troupe deploy` sends the file that a link names.
        self.assertEqual(self.sh(1, "test ! -L /etc/troupe/linked && cat /etc/troupe/linked && rm /etc/troupe/linked"), self.on("admin", "cat /etc/hostname"))
        self.assert_refused_everywhere("troupe deploy --dir=prod --yes", "another copy of the directory")
        self.on("admin", "troupe deploy --dir=prod --yes --overwrite")

    def renew_expired_certificates(self):
        home = self.machines.home
        (home / "ca.key").write_text(self.on("admin", "cat prod/ca.key"))
        for host in NODES:
            pem = self.on("admin", f"cat prod/nodes/{host}/node.pem")
            (home / "node.pem").write_text(pem)
            expired = reissue(home / "node.pem", home / "holder-ca.pem", home / "ca.key", 10, -1)
            self.machines.write(self.number(host), "/root/expired.pem", expired + pem.partition("END CERTIFICATE-----\n")[2])
        for host in NODES:
            self.sh(self.number(host), "systemctl stop troupe && cat expired.pem > /etc/troupe/node.pem")
        for host in NODES:
            self.sh(self.number(host), "systemctl start troupe")
        # The test has made the certificates expire by an edit.
        self.assert_refused_everywhere(DEPLOY + " --overwrite", "also needs --allow-downtime")
        self.assertIn("No quorum serves", self.on("admin", DEPLOY + " --overwrite --allow-downtime"))
        self.check_the_lock()

    def revoke_the_administrator_and_a_node(self):
        self.on("admin", "cp prod/admin.pem prod/leaked.pem")
        self.follow("Revoke a leaked admin.pem")
        self.cli("leaked", "-timeout 2000 ls /", succeeds=False)
        self.cli("admin", "ls /")
        self.on("admin", "troupe certs --dir=prod --revoke zoo2")
        self.assert_refused_everywhere(DEPLOY + " --skip=zoo2", "certificate revoked")
        self.assertIn("Steps:\n  zoo2: replace the revoked certificate\n", self.on("admin", DEPLOY))
        self.check_the_lock()

    def check_that_a_setting_does_not_undo_a_rotation_by_hand(self):
        for host in NODES:
            self.on("admin", f"ssh {host} sudo tee -a /etc/troupe/ca.pem < other/ca.pem")
        self.on("admin", "troupe init --dir=prod --set=log-level=info")
        self.assert_refused_everywhere(DEPLOY, "/etc/troupe/ca.pem was edited")
        self.on("admin", DEPLOY + " --overwrite")

    def rotate_the_ca(self):
        self.on("admin", "cp -a prod copy && cp prod/admin.pem prod/leaked.pem && cp -a prod hasty")
        self.on("admin", "troupe init --dir=hasty --rotate-ca=trust && troupe init --dir=hasty --rotate-ca=switch")
        self.assert_refused_everywhere("troupe deploy --dir=hasty --yes", "would be refused")
        self.follow("Rotate the CA")
        self.assert_refused_everywhere("troupe deploy --dir=copy --yes", "another copy of the directory")
        self.cli("leaked", "-timeout 2000 ls /", succeeds=False)
        self.check_the_lock()

    def check_that_another_ensemble_is_not_taken_over(self):
        node = self.number("zoo4")
        self.sh(node, "sed -i s/127.0.0.1/0.0.0.0/ /etc/troupe/node.conf && systemctl start troupe")
        self.machines.wait_for_output(node, "troupe cli create /kept", "Created")
        script = "troupe init --dir=takeover zoo4 && troupe deploy --dir=takeover --yes --overwrite"
        self.assertIn("`troupe init` did not create", self.on("admin", script, succeeds=False))
        self.sh(node, "systemctl restart troupe")
        self.machines.wait_for_output(node, "troupe cli ls /", r"\[kept, ")
        self.erase("zoo4")

    def add_two_machines_at_once(self):
        self.sh(self.number("monitor"), "useradd --system --uid 920 --user-group troupe && dpkg --install /share/troupe_1.deb")
        self.erase("zoo4")
        self.on("admin", "troupe init --dir=prod zoo4 && echo '5 monitor observer' >> prod/members && troupe deploy --dir=prod --yes")
        self.assertRegex(self.sh(1, "troupe member list --config-file=/etc/troupe/node.conf"), r"4 +voter +zoo4:2681\n5 +observer +monitor:2681")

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
