"""What `troupe init --adopt` makes of the files of machines. Each machine is a folder here; tests/release/deploy_story.py has real ones."""

import hashlib
import json
import os
import shutil
import subprocess

import harness

HOSTS = "zoo1", "zoo2", "zoo3"
# The host and the command are the last arguments. `apply` is not run, but its files are kept.
SSH = """#!/bin/bash
host=${@: -2:1} line=${@: -1}
[ -d "$MACHINES/$host" ] || exit 255
echo -n 'Welcome'
case $line in
  *--json*) cat > /dev/null; sh -c "${line%%;*}"; echo '{"has_work": true, "is_running": true}';;
  *apply*) sh -c "${line%%;*}"; tar -xC "$MACHINES/$host";;
  *) line=${line//sudo /}; sh -c "${line//\\/etc\\/troupe/$MACHINES/$host}";;
esac
"""
MIGRATED = """; Made by hand.
[troupe]
id = {id}
; The fast disk.
data-dir = "/data"
members = [{{id = 1, address = "{first}:2888", election-port = 3888}},
           {{id = 2, address = "10.0.0.2:2888"}}, {{id = 3, address = "10.0.0.3:2889", role = "observer"}}]
peer-secret-required = false
sasl-users = "/etc/troupe/from-zookeeper/jaas.conf"
kerberos-keytab = "zk.keytab"
kerberos-config = "/etc/krb5.conf"
memory{memory}
[scheduler]
max-threads = 3
"""


class Adopt(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.put("bin/ssh", SSH).chmod(0o700)

    def put(self, name, text):
        (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / name).write_text(text)
        return self.dir / name

    def text(self, name):
        return (self.dir / name).read_text()

    def append(self, name, line):
        self.put(name, self.text(name) + line + "\n")

    def run_troupe(self, *arguments):
        environment = {"PATH": f"{self.dir}/bin:{os.environ['PATH']}", "MACHINES": str(self.dir / "etc")}
        done = subprocess.run([os.path.abspath(harness.EXECUTABLE), *arguments], cwd=self.dir, env=environment, capture_output=True, text=True)
        return done.returncode, done.stdout, done.stderr

    def troupe(self, *arguments):
        code, output, errors = self.run_troupe(*arguments)
        self.assertEqual(code, 0, errors)
        return output

    def adopt(self, directory, *hosts):
        return self.troupe("init", f"--dir={directory}", "--adopt", *hosts)

    def deploy(self, directory, *hosts):
        """Leaves the files of a deployment."""
        self.troupe("init", f"--dir={directory}")
        for host in hosts or HOSTS:
            folder = self.dir / directory / "nodes" / host
            shutil.copytree(folder, self.dir / "etc" / host, dirs_exist_ok=True)
            files = {str(file.relative_to(folder)): hashlib.sha256(file.read_bytes()).hexdigest() for file in folder.rglob("*") if file.is_file()}
            self.put(f"etc/{host}/.deployed", json.dumps({"files": files}))

    def deploy_and_copy(self):
        self.troupe("init", "--dir=prod", "--set=sasl-users=jaas.conf", "--set=kerberos-keytab=zk.keytab", "--repository=/backups", *HOSTS)
        self.put("prod/jaas.conf", "ann, bob")
        self.put("prod/machines/zoo2.conf", 'memory = "4GiB"\n')
        for host in HOSTS:
            self.put(f"prod/machines/{host}/zk.keytab", "of " + host)
        self.deploy("prod")
        shutil.copytree(self.dir / "prod", self.dir / "copy")

    def set_up_by_hand(self):
        for node, host in enumerate(HOSTS, 1):
            memory = ' = "1GiB"', '="1GiB" ; ours', ' = "1GiB"\ntick = 1s'
            self.put(f"etc/{host}/node.conf", MIGRATED.format(id=node, first="0.0.0.0" if node == 1 else "10.0.0.1", memory=memory[node - 1]))
            self.put(f"etc/{host}/from-zookeeper/jaas.conf", "of all")
            self.put(f"etc/{host}/zk.keytab", "of " + host)
            self.put(f"etc/{host}/unused", "")

    def printed_configs(self):
        return [self.troupe("node", f"--config-file=etc/{host}/node.conf", "--print-config") for host in HOSTS]

    def test_a_directory_describes_machines_that_were_set_up_by_hand(self):
        self.set_up_by_hand()
        before = self.printed_configs()
        self.assertIn("auto-bootstrap = true", self.adopt("prod", *HOSTS))
        self.assertTrue(self.text("etc/zoo3/node.conf").startswith("; Written by `troupe init`."))
        self.assertEqual(self.printed_configs(), before)
        self.assertEqual(self.text("prod/members").splitlines()[1:], ["1 zoo1 address=10.0.0.1:2888 own-address=0.0.0.0:2888 election-port=3888",
                                                                      "2 zoo2 address=10.0.0.2:2888", "3 zoo3 observer address=10.0.0.3:2889"])
        self.assertIn('; The fast disk.\ndata-dir = "/data"\n', self.text("prod/common.conf"))
        self.assertEqual({str(file.relative_to(self.dir / "prod")) for file in (self.dir / "prod").rglob("*") if file.is_file() and "nodes" not in file.parts},
                         {".history", "lock", "served", "members", "common.conf", "machines/zoo3.conf", "from-zookeeper/jaas.conf",
                          *(f"machines/{host}/zk.keytab" for host in HOSTS)})
        self.assertEqual((self.dir / "prod").stat().st_mode & 0o777, 0o700)

    def test_certificates_of_another_ca_stay_as_they_are(self):
        self.set_up_by_hand()
        self.troupe("certs", "--dir=company", "--server-auth", "zoo1", "zoo2.example.org", "zoo3=*.example.org")
        for host, file in zip(HOSTS, ("zoo1", "zoo2.example.org", "zoo3")):
            self.put(f"etc/{host}/node.pem", self.text(f"company/{file}.pem"))
            self.put(f"etc/{host}/ca.pem", self.text("company/ca.pem"))
            tls = '[troupe]\nsecure-client-port = 2281\ntls-certificate = "node.pem"\ntls-ca = "ca.pem"\n'
            self.put(f"etc/{host}/node.conf", self.text(f"etc/{host}/node.conf").replace("[troupe]\n", tls))
        self.adopt("prod", *HOSTS)
        self.assertEqual(self.text("etc/zoo1/node.pem"), self.text("company/zoo1.pem"))
        self.assertNotIn("cannot be issued", self.troupe("deploy", "--dir=prod", "--dry-run"))
        self.put("prod/members", self.text("prod/members").replace("1 zoo1", "1 zoo1 zk.example.com"))
        self.assert_refused(self.run_troupe("deploy", "--dir=prod", "--dry-run"), "ca.key is missing", "lacks a name")

    def test_a_machine_can_neither_read_nor_replace_the_private_files(self):
        self.deploy_and_copy()
        self.append("prod/common.conf", 'plugins = ["admin.pem", ".git/config"]')
        self.put("prod/.git/config", "ours")
        self.deploy("prod")
        for name in "admin.pem", ".git":
            self.assertFalse((self.dir / "etc/zoo1" / name).exists(), name)
        for host in HOSTS:
            for name in ".git/config", "admin.pem", "ca.key":
                self.put(f"etc/{host}/{name}", "theirs")
                self.append(f"etc/{host}/.deployment/sources", name)
        self.adopt("copy")
        self.assertFalse((self.dir / "copy/.git").exists())
        self.assertEqual(self.text("copy/ca.key"), self.text("prod/ca.key"))
        self.assertIn("PRIVATE KEY", self.text("copy/admin.pem"))
        (self.dir / "etc/zoo1/.history").unlink()
        (self.dir / "etc/zoo1/.history").symlink_to(self.dir / "prod/ca.key")
        self.adopt("copy", "zoo1")
        self.assertNotIn("PRIVATE", self.text("copy/.history"))

    def test_a_refusal_leaves_no_directory(self):
        self.set_up_by_hand()
        self.put("etc/twin/node.conf", self.text("etc/zoo2/node.conf"))
        self.put("etc/other/node.conf", self.text("etc/zoo3/node.conf").replace("10.0.0.2", "10.0.0.9"))
        self.put("etc/packaged/node.conf", '[troupe]\ndata-dir = "/data"\n')
        for hosts, message in (((), "name the machines"), (HOSTS[:2], "lists node 3"), ((*HOSTS, "twin"), "both node 2"), (("zoo1", "zoo1"), "twice"),
                               (("zoo1", "zoo2", "other"), "list node 2 differently"), (("packaged",), "has no `members`"), (("zoo1;",), "not a host name"),
                               ((*HOSTS, "dead"), "name only the others"), ((*HOSTS, "--set=tick=1s"), "--set")):
            with self.subTest(hosts):
                code, _, errors = self.run_troupe("init", "--dir=prod", "--adopt", *hosts)
                self.assertNotEqual(code, 0)
                self.assertIn(message, errors)
                self.assertFalse((self.dir / "prod").exists())
        self.troupe("init", "--dir=prod", *HOSTS)
        self.assert_refused(self.run_troupe("init", "--dir=prod", "--adopt"), "give a new --dir")

    def test_the_deployment_replaces_the_edits_of_an_outdated_copy(self):
        self.deploy_and_copy()
        self.append("prod/common.conf", "tick = 1s")
        self.put("prod/jaas.conf", "ann")
        (self.dir / "prod/machines/zoo2.conf").unlink()
        self.deploy("prod", "zoo2")
        self.append("copy/common.conf", "max-outstanding = 900")
        self.put("copy/jaas.conf", "ann, bob, eve")
        self.put("copy/machines/zoo1/zk.keytab", "renewed")
        output = self.adopt("copy")
        self.assertEqual([host for host in HOSTS if f"{host} has missed that deployment" in output], ["zoo1", "zoo3"])
        aside, = (self.dir / "copy/before-adopt").iterdir()
        for name, edit in ("common.conf", "max-outstanding"), ("jaas.conf", "eve"), ("machines/zoo1/zk.keytab", "renewed"):
            self.assertEqual(self.text(f"copy/{name}"), self.text(f"prod/{name}"))
            self.assertIn(edit, (aside / name).read_text())
            self.assertIn(f"copy/{name} was replaced", output)
        self.assertNotIn("members was replaced", output)
        self.assertFalse((self.dir / "copy/machines/zoo2.conf").exists())
        self.append("copy/common.conf", "max-outstanding = 900")
        self.assertIn("already knows", self.adopt("copy"))
        self.assertIn("max-outstanding", self.text("copy/common.conf"))

    def adopt_with_certificates_named_after_the_hosts(self):
        self.set_up_by_hand()
        self.troupe("certs", "--dir=ours", "--server-auth", *HOSTS)
        for host in HOSTS:
            for name in f"{host}.pem", "ca.pem":
                self.put(f"etc/{host}/{name}", self.text(f"ours/{name}"))
            tls = f'[troupe]\nsecure-client-port = 2281\ntls-certificate = "{host}.pem"\ntls-ca = "ca.pem"\n'
            self.put(f"etc/{host}/node.conf", self.text(f"etc/{host}/node.conf").replace("[troupe]\n", tls))
        self.adopt("prod", *HOSTS)
        shutil.copy(self.dir / "ours/ca.key", self.dir / "prod")

    def test_a_certificate_with_another_name_is_renewed_by_certs_and_not_by_renew(self):
        self.adopt_with_certificates_named_after_the_hosts()
        self.assert_refused(self.run_troupe("deploy", "--dir=prod", "--dry-run", "--renew"), "renews only node.pem", "`troupe certs`")
        self.troupe("certs", "--dir=prod", "zoo1")
        self.deploy("prod")
        self.assertEqual(self.text("etc/zoo1/zoo1.pem"), self.text("prod/zoo1.pem"))
        self.assertNotEqual(self.text("etc/zoo1/zoo1.pem"), self.text("ours/zoo1.pem"))

    def test_a_renewal_that_the_file_of_a_machine_hides_is_refused(self):
        """Release 0.11 has adopted such a certificate into machines/HOST."""
        self.adopt_with_certificates_named_after_the_hosts()
        self.put("prod/machines/zoo1/zoo1.pem", self.text("ours/zoo1.pem"))
        self.troupe("certs", "--dir=prod", "zoo1")
        self.assert_refused(self.run_troupe("deploy", "--dir=prod", "--dry-run"), "prod/zoo1.pem would have no effect", "prod/machines/zoo1/zoo1.pem")
        (self.dir / "prod/machines/zoo1/zoo1.pem").unlink()
        self.troupe("deploy", "--dir=prod", "--dry-run")

    def test_the_scripts_of_a_repository_stay_executable(self):
        self.troupe("init", "--dir=prod", *HOSTS)
        self.append("prod/common.conf", 'backup = {put = "/etc/troupe/store put %p %f", get = "/etc/troupe/store get %f %p", '
                                        'list = "ls-store --config=/etc/troupe/store.conf", remove = "true"}')
        for name in "store", "nodes/zoo1/helper":
            self.put(f"prod/{name}", f"#!/bin/sh\necho {name}").chmod(0o700)
        self.put("prod/machines/zoo1/store.conf", "token")
        self.deploy("prod")
        self.adopt("new", *HOSTS)
        for name, is_program in ("store", True), ("nodes/zoo1/helper", True), ("nodes/zoo2/store", True), ("machines/zoo1/store.conf", False):
            self.assertEqual(self.text(f"new/{name}"), self.text(f"prod/{name}"))
            self.assertEqual(os.access(self.dir / "new" / name, os.X_OK), is_program, name)

    def test_an_outdated_copy_follows_a_rotation_of_the_ca(self):
        self.deploy_and_copy()
        self.troupe("init", "--dir=prod", "--rotate-ca=trust")
        self.deploy("prod")
        shutil.copytree(self.dir / "prod", self.dir / "trusting")
        self.assertIn("next-ca/ca.key is missing", self.adopt("copy"))
        self.troupe("init", "--dir=prod", "--rotate-ca=switch")
        self.deploy("prod")
        self.assertNotIn("is missing", self.adopt("trusting"))
        self.assertEqual(self.text("trusting/ca.key"), self.text("prod/ca.key"))
        old_key = self.text("copy/ca.key")
        self.assertIn("copy/ca.key is missing", self.adopt("copy"))
        self.assertEqual([file.read_text() for file in (self.dir / "copy/former-ca").iterdir()], [old_key])

    def test_a_lost_directory_is_rebuilt_without_the_edits_of_a_machine(self):
        self.deploy_and_copy()
        self.troupe("certs", "--dir=prod", "--revoke", "app", "zoo3")
        self.troupe("init", "--dir=prod", "--rotate-ca=trust")
        self.deploy("prod")
        self.put("etc/zoo1/jaas.conf", "ann, bob, eve")
        self.assertIn("--rotate-ca=trust", self.adopt("new", *HOSTS))
        for name in "common.conf", "members", "jaas.conf", "machines/zoo2.conf", "machines/zoo3/zk.keytab", "backup.key", "ca.crl", "issued.jsonl", ".history":
            self.assertEqual(self.text(f"new/{name}"), self.text(f"prod/{name}"), name)
        for step in "trust", "switch":
            self.troupe("init", "--dir=new", f"--rotate-ca={step}")
        subprocess.run(["openssl", "verify", "-CAfile", "nodes/zoo1/ca.pem", "admin.pem"], cwd=self.dir / "new", check=True, capture_output=True)

    def test_a_rebuilt_directory_keeps_the_order_of_the_revocation_lists_of_two_cas(self):
        self.deploy_and_copy()
        for name in "app", "zoo3":
            self.troupe("certs", "--dir=prod", "--revoke", name)
        for step in "trust", "switch", "finish":
            self.troupe("init", "--dir=prod", f"--rotate-ca={step}")
        self.troupe("certs", "--dir=prod", "--revoke", "zoo2")
        self.deploy("prod")
        self.adopt("new", *HOSTS)
        self.assertEqual(self.text("prod/ca.crl").count("BEGIN"), 2)
        self.assertEqual(self.text("new/ca.crl"), self.text("prod/ca.crl"))

    def test_machines_of_release_0_10_have_no_record(self):
        self.troupe("init", "--dir=prod", "--set=sasl-users=jaas.conf", "zoo1=zk.example.org", "zoo2", "zoo3")
        for host in HOSTS:
            self.put(f"prod/nodes/{host}/jaas.conf", "ann")
        self.deploy("prod")
        for host in HOSTS:
            shutil.rmtree(self.dir / "etc" / host / ".deployment")
        self.adopt("new", *HOSTS)
        self.assertIn("1 zoo1 zk.example.org address=zoo1:2681", self.text("new/members"))
        for name in "peer-secret", "ca.pem", ".history", "nodes/zoo2/jaas.conf", "nodes/zoo2/node.pem":
            self.assertEqual(self.text(f"new/{name}"), self.text(f"prod/{name}"), name)

    def test_the_members_that_release_0_11_has_recorded_keep_their_meaning(self):
        self.troupe("init", "--dir=prod", "zoo1=lb", "zoo2", "zoo3")
        self.deploy("prod")
        for host in HOSTS:
            self.put(f"etc/{host}/.deployment/members", "1 zoo1 lb ; first\n2 zoo2 observer voter\n3  zoo3\n")
        self.adopt("new", *HOSTS)
        self.assertEqual(self.text("new/members"), "1 zoo1 name=lb ; first\n2 zoo2 voter\n3  zoo3\n")

    def test_deployments_that_have_diverged_need_a_choice(self):
        self.deploy_and_copy()
        for directory, host, tick in ("prod", "zoo1", "1s"), ("copy", "zoo2", "3s"):
            self.append(f"{directory}/common.conf", f"tick = {tick}")
            self.deploy(directory, host)
        self.assert_refused(self.run_troupe("init", "--dir=new", "--adopt", *HOSTS), "neither knows the other")
        self.assertIn("zoo1 were not read", self.adopt("new", "zoo2", "zoo3"))
        self.assertIn("tick = 3s", self.text("new/common.conf"))
        for step in "trust", "switch":
            self.troupe("init", "--dir=new", f"--rotate-ca={step}")


if __name__ == "__main__":
    harness.main()
