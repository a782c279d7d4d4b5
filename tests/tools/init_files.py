"""The files that `troupe init` writes, and what it refuses. tests/release/init_machines.py runs them."""

import os
import random
import shutil
import subprocess

import harness
from aged_certificates import reissue


class Init(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.prod = self.dir / "prod"

    def run_init(self, *arguments):
        return harness.run("init", "--dir=prod", *arguments, cwd=self.dir)

    def init(self, *arguments):
        code, output, errors = self.run_init(*arguments)
        self.assertEqual((code, errors), (0, ""))
        return output

    def files(self):
        return {str(file.relative_to(self.prod)): file.read_bytes() for file in self.prod.rglob("*") if file.is_file()}

    def secrets(self):
        """Of a file with a certificate, only the key."""
        return {name: content.rpartition(b"END CERTIFICATE")[2] for name, content in self.files().items()
                if b"PRIVATE KEY" in content or name.endswith(("peer-secret", "backup.key"))}

    def node_conf(self, host):
        return (self.prod / "nodes" / host / "node.conf").read_text()

    def is_valid_for(self, name, days):
        return subprocess.run(["openssl", "x509", "-in", self.prod / name, "-checkend", str(days * 86400)], capture_output=True).returncode == 0

    def test_only_the_owner_can_read_a_secret_whatever_the_umask_is(self):
        self.addCleanup(os.umask, os.umask(0))
        self.init("zoo1", "--repository=/backups")
        self.assertEqual(self.prod.stat().st_mode & 0o777, 0o700)
        self.assertEqual(len(self.secrets()), 8)
        self.assertEqual({(self.prod / name).stat().st_mode & 0o777 for name in self.secrets()}, {0o600})

    def test_a_later_run_renews_every_certificate_and_replaces_no_secret(self):
        self.init("zoo1", "zoo2", "--repository=/backups", "--days=2")
        secrets, ca = self.secrets(), self.files()["ca.pem"]
        certificates = ("admin.pem", "app.pem", "nodes/zoo1/node.pem", "nodes/zoo2/node.pem")
        self.assertFalse(any(self.is_valid_for(name, 3) for name in certificates))
        self.assertNotIn("member add", self.init("zoo2", "ZOO1", "--repository=/backups"))
        self.assertFalse(any(self.is_valid_for(name, 3) for name in certificates))
        self.init("--days=0365")  # As an octal number, that would be 245.
        self.assertTrue(all(self.is_valid_for(name, 364) for name in certificates))
        self.assertEqual((self.secrets(), self.files()["ca.pem"]), (secrets, ca))

    def test_a_new_machine_gets_the_next_id_and_the_same_secrets(self):
        self.init("zoo1", "zoo2", "--set=peer-address=0.0.0.0:2888")
        self.assertIn("2001:db8::3 (new)", self.init("2001:db8::3", "zoo1"))
        self.assertIn('{id = 3, address = "[2001:db8::3]:2888"}', self.node_conf("zoo1"))
        self.assertEqual(self.node_conf("2001:db8::3"), self.node_conf("zoo1").replace("\nid = 1\n", "\nid = 3\n"))
        self.assertEqual(self.files()["nodes/2001:db8::3/peer-secret"], self.files()["nodes/zoo1/peer-secret"])

    def test_a_later_run_lists_a_machine_that_it_does_not_name(self):
        self.init("zoo1", "zo2")
        self.assertIn("zoo1, zo2, zoo2 (new). To drop one, delete its line in prod/members", self.init("zoo1", "zoo2"))

    def test_edited_files_apply_as_an_editor_saves_them(self):
        self.init("zoo1", "zoo2", "zoo3")
        for name, edit in (("common.conf", lambda text: text + 'memory = "4GiB" ; ours\n[scheduler]\nmax-threads = 3'),
                           ("members", lambda text: text.replace("2 zoo2", "# 2 zoo2").rstrip())):
            (self.prod / name).write_text("\ufeff" + edit((self.prod / name).read_text()), newline="\r\n")
        printed = self.init("zoo4", "--set=tick=1s")
        self.assertIn("The machines are zoo1, zoo3, zoo4 (new).", printed)
        self.assertNotIn("ssh ", printed)
        code, output, errors = harness.run("node", f"--config-file={self.prod}/nodes/zoo4/node.conf", "--print-config")
        self.assertEqual(code, 0, errors)
        for line in ("id = 4", 'memory = "4GiB"', "tick = 1s", "max-threads = 3"):
            self.assertIn("\n" + line, output)
        self.assertNotIn("zoo2", output)

    def printed_config(self, host):
        code, output, errors = harness.run("node", f"--config-file={self.prod}/nodes/{host}/node.conf", "--print-config")
        self.assertEqual(code, 0, errors)
        return output

    def put(self, name, text):
        (self.prod / name).parent.mkdir(parents=True, exist_ok=True)
        (self.prod / name).write_text(text)

    def test_a_machine_has_its_own_settings(self):
        self.init("zoo1", "zoo2", "--set=memory=1GiB")
        self.put("common.conf", (self.prod / "common.conf").read_text() + 'four-letter-words = [\n  "srvr", ; ours\n  "mntr"]\n[scheduler]\nmax-threads = 3\n')
        self.put("machines/zoo2.conf", 'memory = "4GiB"\nfour-letter-words = ["ruok"]\npeer-address = "0.0.0.0:2888"\n[scheduler]\nmax-threads = 5')
        self.init()
        for host, lines in (("zoo1", ('memory = "1GiB"', '"mntr"', "max-threads = 3", '"zoo2:2888"')),
                            ("zoo2", ('memory = "4GiB"', '["ruok"]', "max-threads = 5", '"zoo1:2681"'))):
            for line in lines:
                self.assertIn(line, self.printed_config(host))
        for text, message in (("\nmemroy = 1", "prod/machines/zoo2.conf:2: unknown key"), ("tick = ]", "prod/machines/zoo2.conf:1"),
                              ("id = 7", "or in prod/machines/zoo2.conf"), ("tick = 1s\ntick = 2s", "zoo2.conf:2: 'tick' is set twice")):
            self.put("machines/zoo2.conf", text)
            self.assert_refused(self.run_init(), message)
        (self.prod / "machines/zoo2.conf").rename(self.prod / "machines/zo2.conf")
        self.assert_refused(self.run_init(), "zo2.conf belongs to none of the machines")

    def test_a_line_of_members_gives_the_role_and_the_address(self):
        self.init("zoo1")
        self.put("members", "1 zoo1 address=192.0.2.1:2888 own-address=0.0.0.0:2888 weight=2\n4 zoo4 observer zk.example.org\n")
        self.init()
        self.assertIn('{id = 4, address = "zoo4:2681", role = "observer"}', self.node_conf("zoo1"))
        self.assertIn('{id = 1, address = "0.0.0.0:2888", weight = 2}', self.node_conf("zoo1"))
        self.assertIn('{id = 1, address = "192.0.2.1:2888", weight = 2}', self.node_conf("zoo4"))
        names = {host: self.openssl("x509", "-in", f"nodes/{host}/node.pem", "-noout", "-ext", "subjectAltName") for host in ("zoo1", "zoo4")}
        self.assertIn("192.0.2.1", names["zoo1"])
        self.assertNotIn("observer", names["zoo4"])
        for line, message in (("1 zoo1 observer", "no voter"), ("1 zoo1 wieght=2", "members:1: 'wieght=2' is unknown"),
                              ("1 zoo1 address=zoo1", "a host and a port"), ("1 observer zoo1", "is a role")):
            self.put("members", line)
            self.assert_refused(self.run_init(), message)

    def names_of(self, host):
        return self.openssl("x509", "-in", f"nodes/{host}/node.pem", "-noout", "-ext", "subjectAltName")

    def test_a_further_name_without_a_dot_needs_its_key(self):
        self.init("zoo1=lb,2001:db8::1", "zoo2")
        self.assertIn("\n1 zoo1 name=lb 2001:db8::1\n", (self.prod / "members").read_text())
        self.init("zoo1=lb")
        self.assertIn("DNS:lb,", self.names_of("zoo1"))
        for words, message in (("obsever", "'obsever' is unknown"), ("lb", "needs name="), ("name=", "'' is not a host name"),
                               ("observer voter", "role a second time"), ("weight=2 weight=3", "weight a second time")):
            with self.subTest(words):
                self.put("members", f"1 zoo1\n2 zoo2 {words}\n")
                self.assert_refused(self.run_init(), "prod/members:2: ", message)

    def test_a_line_that_is_appended_without_a_line_end_moves_no_node(self):
        for third, fourth, message in (("zoo3", "zoo4", "'zoo4' is unknown"), ("192.0.2.3", "192.0.2.4", "`3 192.0.2.3` and `4 192.0.2.4`"),
                                       ("c.example.org", "d.example.org", "`3 c.example.org` and `4 d.example.org`")):
            with self.subTest(third):
                self.put("common.conf", '[troupe]\ndata-dir = "/var/lib/troupe"\npeer-secret = "peer-secret"\n')
                self.put("peer-secret", "a1" * 32)
                (self.prod / "peer-secret").chmod(0o600)
                self.put("members", f"1 zoo1\n3 {third}")
                self.init()
                self.put("members", f"1 zoo1\n3 {third}4 {fourth}\n")
                self.assert_refused(self.run_init(), message)
        shutil.rmtree(self.prod / "nodes/c.example.org")
        self.assertIn("zoo1, c.example.org4.", self.init())

    def test_each_word_of_members_has_an_effect_is_a_comment_or_is_refused(self):
        self.init("zoo1", "zoo2")

        def reading(words):
            self.put("members", "1 zoo1\n2 zoo2 " + " ".join(words) + "\n")
            code, _, errors = self.run_init()
            self.assertIn(code, (0, 2), errors)
            return (self.node_conf("zoo2"), self.names_of("zoo2")) if code == 0 else None

        for seed in range(8):
            draw = random.Random(seed)
            words = draw.sample(["observer", "name=lb", "zk.example.org", "192.0.2.7", "election-port=3888", "clients=zoo2:2181"], 3)
            with self.subTest(seed=seed, words=words):
                meant = reading(words)
                self.assertIsNotNone(meant)
                self.assertEqual(reading([*words, draw.choice("#;") + " voter x"]), meant)
                place = draw.randrange(len(words))
                self.assertNotEqual(reading(words[:place] + words[place + 1:]), meant)
                stray = draw.choice(["obsever", "7", "//", "=", "x=1", "3 zoo3", "election-port=1 election-port=2"])
                self.assertIsNone(reading([*words[:place], stray, *words[place:]]), stray)

    def test_each_file_in_machines_has_an_effect_is_hidden_or_is_refused(self):
        self.init("zoo1", "zoo2", "--set=sasl-users=jaas.conf")
        names = ["zoo2.conf", "zoo2/jaas.conf", ".zoo2.conf.swp", "zoo2.cfg", "zoo2.conf.txt", "zoo2", "zo2/jaas.conf", "zoo2/node.conf"]
        draw = random.Random(1)
        for _ in range(12):
            names.append(draw.choice(["zoo2", "Zoo2", "zoo2.a"]) + draw.choice([".conf", "/jaas.conf"]) + draw.choice(["", "", ".txt", "/a"]))
        for number, name in enumerate(names, 1):
            with self.subTest(name):
                line = f'memory = "{number}GiB"\n'
                self.put(f"machines/{name}", line)
                result = self.run_init()
                shutil.rmtree(self.prod / "machines")
                if result[0] != 0:
                    self.assert_refused(result, "prod/machines/" + name.removesuffix("/a"))
                    self.assertNotIn(name, names[:3])
                elif not name.startswith("."):
                    self.assertTrue(any(line.encode() in self.files().get(f"nodes/zoo2/{file}", b"") for file in ("node.conf", "jaas.conf")))

    def test_the_files_that_an_editor_leaves_in_machines_are_skipped(self):
        self.init("zoo1", "zoo2")
        self.put("machines/zoo2.conf", 'memory = "4GiB"\n')
        for name in "zoo2.conf~", "#zoo2.conf#", "zoo2.conf.bak", "zoo2.conf.orig", "._zoo2.conf":
            self.put(f"machines/{name}", 'memory = "3GiB"\n')
        (self.prod / "machines/.#zoo2.conf").symlink_to("lock")
        self.init()
        self.assertIn('memory = "4GiB"', (self.prod / "nodes/zoo2/node.conf").read_text())

    def test_a_broken_link_does_not_pass_for_a_missing_file(self):
        self.init("zoo1")
        for name in "ca.crl", "served", "days", "machines", "machines/zoo1.conf":
            with self.subTest(name):
                (self.prod / name).parent.mkdir(exist_ok=True)
                (self.prod / name).symlink_to("missing")
                result = self.run_init()
                (self.prod / name).unlink()
                self.assert_refused(result, f"prod/{name} ")
        self.put("days", "one year")
        self.assert_refused(self.run_init(), "prod/days must have only a number")

    def test_the_nodes_require_a_secret_that_the_settings_name(self):
        self.put("members", "1 zoo1\n2 zoo2\n")
        for secret in "", 'peer-secret = "peer-secret"\n':
            self.put("common.conf", f'[troupe]\ndata-dir = "/var/lib/troupe"\npeer-secret-required = false\n{secret}')
            self.init()
            self.assertEqual("peer-secret-required" in (self.dir / "prod/nodes/zoo1/node.conf").read_text(), not secret)

    def test_secrets_and_the_ca_are_created_when_a_setting_first_names_them(self):
        settings = '[troupe]\ndata-dir = "/var/lib/troupe"\npeer-secret-required = false\n'
        self.put("common.conf", settings)
        self.put("members", "1 zoo1\n2 zoo2\n")
        self.init()
        self.assertEqual(self.secrets(), {})
        for lines, names in (('peer-secret = "peer-secret"', ["peer-secret"]), ('backup = {to = "/backups", key-file = "backup.key"}', ["backup.key"]),
                             ('peer-tls-certificate = "node.pem"\npeer-tls-ca = "/etc/troupe/ca.pem"', ["ca.pem"])):
            self.assertFalse(set(names) & set(self.files()))
            settings += lines + "\n"
            self.put("common.conf", settings)
            self.init()
            for name in names:
                self.assertEqual(self.files()[f"nodes/zoo2/{name}"], self.files()[name])
        self.assertIn("OK", self.openssl("verify", "-CAfile", "ca.pem", "nodes/zoo2/node.pem"))
        self.init("--set=metrics-port=7000")
        self.assertIn('targets: ["zoo1:7000", "zoo2:7000"]', self.files()["prometheus.yml"].decode())
        self.assertNotIn(b"https", self.files()["prometheus.yml"])

    def test_the_machines_get_the_files_that_the_settings_name(self):
        self.init("zoo1", "zoo2")
        jaas = 'Server { com.sun.security.auth.module.Krb5LoginModule required keyTab="/etc/troupe/keys/zk.keytab"; };'
        for name, text in ("jaas.conf", jaas), ("keys/zk.keytab", "of all"), ("machines/zoo2/keys/zk.keytab", "of zoo2"), ("notes", ""):
            self.put(name, text)
        self.init("--set=sasl-users=jaas.conf")
        files = self.files()
        self.assertEqual([files[f"nodes/{name}"].decode() for name in ("zoo1/jaas.conf", "zoo1/keys/zk.keytab", "zoo2/keys/zk.keytab")],
                         [jaas, "of all", "of zoo2"])
        self.assertNotIn("nodes/zoo1/notes", files)
        self.assert_refused(self.run_init("--set=tls-key=ca.key"), "no node may have")

    def test_backups_can_be_turned_on_later(self):
        self.init("zoo1")
        self.init("--repository=s3://bucket/prefix")
        self.assertIn('to = "s3://bucket/prefix"', self.node_conf("zoo1"))
        self.assertEqual(self.files()["nodes/zoo1/backup.key"], self.files()["backup.key"])

    def test_a_missing_file_is_not_made_anew(self):
        self.init("zoo1", "--repository=/backups")
        for names in (["ca.key"], ["ca.pem", "ca.key"], ["peer-secret"], ["backup.key"], ["members"], ["common.conf"]):
            with self.subTest(names):
                for name in names:
                    (self.prod / name).rename(self.dir / name)
                before = self.files()
                self.assert_refused(self.run_init("zoo2"), f"prod/{names[0]} is missing")
                self.assertEqual(self.files(), before)
                for name in names:
                    (self.dir / name).rename(self.prod / name)

    def test_a_later_run_changes_no_setting(self):
        self.init("zoo1", "--repository=/backups")
        before = self.files()
        self.assert_refused(self.run_init("--repository=/other"), "prod/common.conf already has another value of 'backup'")
        self.assert_refused(self.run_init("--set=http-tls=false"), "'http-tls'")
        self.assertEqual(self.files(), before)

    def test_an_error_in_an_edited_file_names_its_line(self):
        self.init("zoo1")
        for name, line in (("members", "1 zoo2"), ("members", "zoo2"), ("common.conf", "memroy = 1")):
            text = (self.prod / name).read_text()
            (self.prod / name).write_text(text + line)
            self.assert_refused(self.run_init(), "prod/%s:%d: " % (name, text.count("\n") + 1))
            (self.prod / name).write_text(text)

    def openssl(self, *arguments):
        return subprocess.run(["openssl", *arguments], cwd=self.prod, capture_output=True, text=True).stdout

    def test_further_names_are_remembered_and_make_no_new_node(self):
        self.init("zoo1=zk.example.org", "zoo2")
        members = self.prod / "members"
        members.write_text(members.read_text().replace("2 zoo2", "2 zoo2  ; rack 2"))
        for name in "zoo2.example.org", "zk.example.org":
            self.assert_refused(self.run_init(name), "seems to be the machine")
        self.init("zoo2=zoo2.example.org,192.0.2.2")
        self.init()
        self.assertEqual(members.read_text().splitlines()[1:], ["1 zoo1 zk.example.org", "2 zoo2 zoo2.example.org 192.0.2.2  ; rack 2"])
        harness.run("certs", "--dir=prod", "other=zoo2.example.org,192.0.2.2", cwd=self.dir)
        for file in "nodes/zoo2/node.pem", "other.pem":
            self.assertIn(", DNS:zoo2.example.org, IP Address:192.0.2.2", self.openssl("x509", "-in", file, "-noout", "-ext", "subjectAltName"))

    def test_a_rotation_of_the_ca_goes_in_order_and_replaces_all_keys(self):
        self.init("zoo1")
        (self.prod / "old.crt").write_text(self.openssl("x509", "-in", "admin.pem"))
        before = self.secrets()

        def trusted():
            return ["OK" in self.openssl("verify", "-CAfile", "nodes/zoo1/ca.pem", file) for file in ("old.crt", "admin.pem")]

        self.assert_refused(self.run_init("--rotate-ca=switch"), "begin with --rotate-ca=trust")
        self.assert_refused(self.run_init("--rotate-ca=finish"), "only one CA")
        for arguments in ["--rotate-ca=trust"], ["--rotate-ca=trust"], ["--set=memory=1GiB"]:
            self.init(*arguments)
            self.assertEqual(self.files()["nodes/zoo1/ca.pem"].count(b"BEGIN"), 2)
        self.assert_refused(self.run_init("--rotate-ca=finish"), "first run --rotate-ca=switch")
        self.init("--rotate-ca=switch")
        self.assertEqual(trusted(), [True, True])
        self.init("--rotate-ca=finish")
        self.assertEqual(trusted(), [False, True])
        self.assertEqual({name for name, secret in self.secrets().items() if secret == before[name]}, {"peer-secret", "nodes/zoo1/peer-secret"})

    def test_no_more_days_are_promised_than_the_ca_has(self):
        self.init("zoo1")
        ca, key = self.prod / "ca.pem", self.prod / "ca.key"
        (self.dir / "ca.pem").write_text(ca.read_text() + key.read_text())
        ca.write_text(reissue(self.dir / "ca.pem", self.dir / "ca.pem", key, 10, 20.5))
        _, output, errors = self.run_init()
        self.assertIn("valid for 20 days", output)
        self.assertIn("rotate the CA", errors)
        ca.write_text(reissue(self.dir / "ca.pem", self.dir / "ca.pem", key, 10, -1))
        self.assert_refused(self.run_init(), "expired on", "--rotate-ca=trust")
        self.assertIn("No certificate is valid", self.run_init("--rotate-ca=trust")[1])
        self.assertIn("valid for 365 days", self.init("--rotate-ca=switch"))

    def test_warnings(self):
        self.assertIn("Java client", self.run_init("zoo_1")[2])

    def test_an_invalid_request_writes_nothing(self):
        for arguments, message in (([], "name the machines"), (["zoo1:2181"], "without a port"), (["zoo1,zoo2"], "each machine separately"),
                                   (["../zoo1"], "not a host name"), (["zoo1;"], "not a host name"), (["admin"], "client's certificate"),
                                   (["zoo1", "ZOO1"], "named twice"), (["zoo1", "--days=0"], "--days"),
                                   (["zoo1", "--repository=backups"], "absolute path"), (["zoo1", "--set=id=2"], "'id'"),
                                   (["zoo1=a,"], "not a host name"),
                                   (["zoo1", "--rotate-ca=trust"], "no ensemble yet"),
                                   (["zoo1", "--set=memroy=1GiB"], "memroy"), (["zoo1", "--set=memory"], "KEY=VALUE")):
            with self.subTest(arguments):
                self.assert_refused(self.run_init(*arguments), message)
                self.assertFalse(self.prod.exists())


if __name__ == "__main__":
    harness.main()
