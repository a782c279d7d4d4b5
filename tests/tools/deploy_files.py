"""What `troupe deploy` does to its directory, and what it sends. tests/release/deploy_directory.py has the cases that need machines."""

import json
import os
import shutil
import socket
import subprocess

import harness
from aged_certificates import reissue

# The last two arguments are the host and the command. The greeting has no line feed, as when a .bashrc sets the terminal's title.
SSH = """#!/bin/bash
printf '\\033]0;title\\007'
MACHINE={directory}/machines/${{@: -2:1}} exec sh -c "${{@: -1}}"
"""
# Takes the place of `sudo troupe apply` on a machine whose node is in sync. It records its input, as sudo may.
SUDO = """#!/bin/sh
[ "$1" != sh ] || exec sh -c "$(echo "$3" | sed "s|/etc/troupe|$MACHINE|g")"  # as `troupe certs` runs it
cat >> {directory}/sudo-input
files=${{3#--from=}}
echo $files >> {directory}/sources
case "$*" in
  *--json*) diff -r $files $MACHINE > /dev/null 2>&1 && work=false || work=true
    members=$(sed -n 's/.*id = \\(.*\\), address = \\(".*"\\).*/"\\1": \\2/p' $files/node.conf | paste -sd,)
    echo '{{"has_work": '$work', "errors": '"${{ERRORS:-[]}}"', "is_running": true, "has_quorum": true, "is_in_sync": true,' \\
      '"members": {{'"$members"'}}}}';;
  *) rm -rf $MACHINE && cp -a $files $MACHINE;;
esac
"""


class Deploy(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.prod, self.machines = self.dir / "prod", self.dir / "machines"
        self.machines.mkdir()
        for name, text in ("ssh", SSH), ("sudo", SUDO):
            self.write(text.format(directory=self.dir), name).chmod(0o700)
        self.troupe("init", "zoo1", "zoo2")

    def run_troupe(self, command, *arguments, **variables):
        done = subprocess.run([harness.EXECUTABLE, command, "--dir=prod", *arguments], cwd=self.dir, stdin=subprocess.DEVNULL, text=True,
                              capture_output=True, timeout=120, env={"PATH": f"{self.dir}:{os.environ['PATH']}", **variables})
        return done.returncode, done.stdout, done.stderr

    def troupe(self, *arguments):
        code, output, errors = self.run_troupe(*arguments)
        self.assertEqual(code, 0, output + errors)
        return output

    def deploy(self, *arguments):
        return self.troupe("deploy", "--yes", *arguments)

    def files(self):
        return {str(file.relative_to(self.prod)): file.read_bytes() for file in self.prod.rglob("*") if file.is_file()}

    def installed(self, name, host="zoo1"):
        return (self.machines / host / name).read_text()

    def append(self, name, line):
        with open(self.prod / name, "a") as file:
            print(line, file=file)

    def renewals(self, *arguments):
        return [line.partition(": prod/")[2] for line in self.deploy(*arguments).splitlines() if line.startswith("New certificate")]

    def age(self, name, days_old, days_left):
        file = self.prod / name
        key = file.read_text().partition("END CERTIFICATE-----\n")[2]
        file.write_text(reissue(file, self.prod / "ca.pem", self.prod / "ca.key", days_old, days_left) + key)

    def test_a_misnamed_file_of_a_machine_stops_the_deployment(self):
        (self.prod / "machines").mkdir()
        self.append("machines/zoo2.cfg", 'memory = "4GiB"')
        self.assert_refused(self.run_troupe("deploy", "--yes"), "prod/machines/zoo2.cfg would have no effect")
        self.assertEqual(list(self.machines.iterdir()), [])

    def test_a_change_is_an_edit_and_one_command(self):
        self.deploy()
        before = self.files()
        self.assertIn("Nothing to do", self.deploy())
        self.assertEqual(self.files(), before)
        self.append("common.conf", 'memory = "1GiB"')
        self.assertEqual(self.renewals(), [])
        self.assertIn('memory = "1GiB"', self.installed("node.conf"))
        self.append("members", "3 zoo3")
        self.assertEqual(self.renewals(), ["nodes/zoo3/node.pem, which does not exist yet"])
        self.assertIn("zoo3:2681", self.installed("node.conf"))
        self.assertEqual(self.installed("peer-secret", "zoo3"), self.installed("peer-secret"))
        self.assertIn("Nothing to do", self.deploy())

    def test_auto_bootstrap_is_turned_off_once_the_ensemble_serves(self):
        self.assertNotIn(b"auto-bootstrap", self.files()["nodes/zoo1/node.conf"])
        self.deploy()
        self.assertIn("\nauto-bootstrap = false\n", self.installed("node.conf"))
        self.troupe("init", "--set=auto-bootstrap=true")
        self.assertNotIn(b"auto-bootstrap = false", self.files()["nodes/zoo1/node.conf"])

    def test_a_certificate_is_renewed_only_for_a_reason_that_the_plan_shows(self):
        self.age("nodes/zoo1/node.pem", 70, 30)
        self.age("nodes/zoo2/node.pem", 90, 9.5)
        self.age("admin.pem", 90, -1)
        (self.prod / "app.pem").unlink()
        self.assertEqual(self.renewals(), ["admin.pem, which has expired", "nodes/zoo2/node.pem, which expires within 10 days"])
        members = (self.prod / "members").read_text()
        for text, reason in (members.replace("zoo1", "zoo1 zk.example.org. 2001:DB8::1"), "lacks a name"), (members, "no longer lists"):
            (self.prod / "members").write_text(text)
            self.assertRegex("\n".join(self.renewals()), rf"\Anodes/zoo1/node.pem, .*{reason}.*\Z")
            self.assertIn("Nothing to do", self.deploy())
        self.troupe("certs", "--revoke", "zoo2")
        self.assertEqual(self.renewals(), ["nodes/zoo2/node.pem, which is revoked"])
        self.assertEqual(len(self.renewals("--renew")), 4)
        self.assertEqual(self.installed("node.pem").encode(), self.files()["nodes/zoo1/node.pem"])

    def test_a_run_that_does_not_deploy_changes_no_file(self):
        self.append("members", "3 zoo3")
        self.append("common.conf", 'backup = {to = "/backups", key-file = "backup.key"}')
        before = self.files()
        self.assertIn("New certificate", self.troupe("deploy", "--dry-run", "--renew"))
        self.assertIn("add --yes", self.run_troupe("deploy", "--renew")[2])
        refusal = json.dumps(["run `troupe init --dir=DIR --adopt`"])
        self.assertIn("zoo1: run `troupe init --dir=prod --adopt`", self.run_troupe("deploy", "--yes", "--renew", ERRORS=refusal)[2])
        self.assertIn("the machines are zoo1", self.run_troupe("deploy", "--skip=zoo9")[2])
        self.assertEqual(self.files(), before)

    def test_every_kind_of_change_extends_the_history(self):
        self.deploy()
        for change in (lambda: self.troupe("init"), lambda: self.troupe("certs", "billing"), lambda: self.append("days", "30"),
                       lambda: self.append("nodes/zoo2/jaas.conf", "Server {"), lambda: self.append("nodes/zoo2/jaas.conf", "};"),
                       lambda: self.troupe("certs", "--revoke", "billing"), lambda: self.troupe("init", "--rotate-ca=trust")):
            before = self.installed(".history").split()
            change()
            self.deploy()
            self.assertEqual(self.installed(".history").split()[:-1], before)
        names = self.installed(".deployment/index").split()
        self.assertEqual(names, ["common.conf", "days", "issued.jsonl", "members", "next-ca/ca.pem", "served"])
        for name in names:
            self.assertEqual(self.installed(".deployment/" + name).encode(), self.files()[name])

    def test_a_clone_with_open_modes_is_refused_or_sends_private_files(self):
        self.append("nodes/zoo1/jaas.conf", "Server {};")
        subprocess.run(["chmod", "-R", "go+rX", self.dir], check=True)
        if all(folder.stat().st_mode & 1 for folder in self.dir.resolve().parents):
            self.assert_refused(self.run_troupe("deploy", "--yes"), "all users may read", "`chmod 700 prod`")
        self.prod.chmod(0o700)
        self.deploy()
        readable = {file.name for file in (self.machines / "zoo1").rglob("*") if file.is_file() and file.stat().st_mode & 0o077}
        self.assertEqual(readable, {"ca.pem", "node.conf"})

    def test_without_the_key_of_the_ca_only_new_certificates_are_refused(self):
        (self.prod / "ca.key").unlink()
        self.append("common.conf", 'memory = "1GiB"')
        self.deploy()
        self.append("members", "3 zoo3")
        self.assert_refused(self.run_troupe("deploy", "--yes"), "prod/ca.key is missing", "--rotate-ca=trust")
        (self.prod / "members").write_text("1 zoo1\n2 zoo2\n")
        for step in "trust", "switch":
            self.troupe("init", "--rotate-ca=" + step)
        self.assertEqual(len(self.renewals("--renew")), 4)

    def test_no_secret_passes_through_sudo_or_stays_on_the_machine(self):
        self.deploy()
        self.assertEqual((self.dir / "sudo-input").read_bytes(), b"")
        sources = (self.dir / "sources").read_text().split()
        self.assertTrue(sources)
        self.assertEqual([folder for folder in sources if os.path.exists(folder)], [])

    def test_what_a_machine_prints_instead_of_a_report_is_shown(self):
        for program, code in ("sudo", 1), ("ssh", 0):
            self.write(f"#!/bin/sh\nprintf '\\033]0;This account is locked'\nexit {code}\n", program)
            errors = self.run_troupe("deploy", "--yes")[2]
            for part in r"\x1b]0;This account is locked", "requiretty":
                self.assertIn(part, errors)

    def test_only_a_deb_is_taken_as_a_package(self):
        for name in "prod/members", "missing.deb", "prod":
            self.assert_refused(self.run_troupe("deploy", "--yes", f"--package={name}"), "is not a .deb file")

    def test_a_certificate_that_no_node_gets_is_named(self):
        self.assertIn("no setting names zoo1.pem", self.run_troupe("certs", "zoo1")[2])
        self.assertEqual(self.run_troupe("certs", "billing")[2], "")

    def test_a_machine_that_accepts_connections_but_does_not_answer_is_named(self):
        ssh = shutil.which("ssh") or self.skipTest("ssh is not installed")
        with socket.create_server(("127.0.0.1", 0)) as frozen:
            self.write(f'#!/bin/sh\nexec {ssh} -F /dev/null -oHostName=127.0.0.1 -p {frozen.getsockname()[1]} "$@"\n', "ssh")
            code, output, errors = self.run_troupe("deploy", "--yes", "--timeout=1", "--skip=zoo2")
        self.assertEqual((code, output), (1, "Checking zoo1\n"))
        self.assertIn("does not answer. To go on without it, add --skip=zoo1", errors)


if __name__ == "__main__":
    harness.main()
