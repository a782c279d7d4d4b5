"""A node refuses the settings that would admit strangers, and a login or a certificate that it demands applies at each of its ports."""
import base64
import http.client
import os
import re
import shutil
import stat
import subprocess
import unittest
import unittest.mock

import harness
import raw_client as raw
from certificate_case import CA, CertificateTest
from kazoo.client import KazooClient
from zoo_servers import SUPER_DIGEST, SUPERUSER


def users(**passwords):
    entries = " ".join(f'user_{name}="{password}"' for name, password in passwords.items())
    return "Server { org.apache.zookeeper.server.auth.DigestLoginModule required %s; };" % entries


class Doors(CertificateTest):
    def check(self, file, *flags):
        source = "--zoo-cfg" if file.suffix == ".cfg" else "--config-file"
        return harness.run("node", f"{source}={file}", "--check", "--no-peers", *flags, cwd=self.dir)

    def assert_passes(self, file, *flags):
        code, _, errors = self.check(file, *flags)
        self.assertEqual(code, 0, errors)

    def assert_refused_by_check(self, file, text):
        code, _, errors = self.check(file)
        self.assertEqual(code, 2, errors)
        self.assertIn(text, errors)

    def zoo_cfg(self, lines=""):
        return self.write(f"dataDir={self.dir}/zoo\nclientPort={self.port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n{lines}", "zoo.cfg")

    def open_directory(self):
        if not all(parent.stat().st_mode & stat.S_IXOTH for parent in self.dir.parents):
            self.skipTest("other users cannot enter the temporary directory")
        self.dir.chmod(0o755)


class Refusals(Doors):
    def members(self):
        return f'members = [{{id = 1, address = "127.0.0.1:{self.port + 3}"}}]\npeer-address = "0.0.0.0:{self.port + 3}"\n'

    def test_the_start_and_the_check_name_all_open_doors_at_once(self):
        self.open_directory()
        (self.dir / "node.pem").chmod(0o644)
        file = self.write('[troupe]\ndata-dir = "data"\n' + self.members() + self.with_tls("node.pem"))
        for code, _, errors in self.check(file), harness.run("node", f"--config-file={file}", timeout=30):
            self.assertEqual(code, 2, errors)
            for remedy in "client-port = 0", "peer-secret-required = false", "chmod o-r":
                self.assertIn(remedy, errors)
        self.assertFalse((self.dir / "data").exists())
        (self.dir / "node.pem").chmod(0o640)
        self.assert_passes(file, "--set=client-port=0", "--set=peer-secret-required=false")

    def test_a_secret_or_a_certificate_protects_the_peer_port(self):
        self.write("a secret of the ensemble", "secret")
        for keys in 'peer-secret = "secret"', 'peer-tls-certificate = "node.pem"\npeer-tls-ca = "issuing.crt"':
            self.assert_passes(self.configure(self.members() + keys))

    def test_the_peer_port_of_a_zoo_cfg_is_as_open_as_zookeepers_until_it_gets_a_secret(self):
        file = self.zoo_cfg(f"server.1=127.0.0.1:{self.port + 3}:{self.port + 4}\nstandaloneEnabled=false\nquorumListenOnAllIPs=true\n")
        self.assert_passes(file)
        printed = harness.run("node", f"--zoo-cfg={file}", "--print-config", "--set=peer-secret=secret")[1]
        self.assertIn("peer-secret-required = true", printed.splitlines())

    def test_secrets_that_all_users_can_read_are_refused(self):
        self.open_directory()
        self.write("a secret of the ensemble", "secret")
        self.write("a" * 64, "backup.key")
        self.write(users(ann="secret"), "jaas")
        harness.new_repository(self.dir / "backups")
        names = ["backup.key", "jaas", "node.conf", "node.key", "secret"]
        file = self.configure(self.with_tls("node.crt", 'tls-key = "node.key"\ntls-key-password = "unused"\npeer-secret = "secret"\n'
                                            'sasl-users = "jaas"\nbackup = {to = "backups", key-file = "backup.key"}'))

        def refused(directory_mode, file_mode):
            self.dir.chmod(directory_mode)
            for name in names:
                (self.dir / name).chmod(file_mode)
            code, _, errors = self.check(file)
            found = sorted(re.findall(r"([\w.]+) holds .*all users of this machine can read it", errors))
            self.assertEqual(code, 2 if found else 0, errors)
            return found

        self.assertEqual(refused(0o755, 0o644), names)
        self.assertEqual(refused(0o755, 0o440), [])  # as the Helm chart mounts them
        self.assertEqual(refused(0o750, 0o644), [])

    def test_a_secret_that_all_users_can_write_is_refused(self):
        self.open_directory()
        self.write("a secret of the ensemble", "secret").chmod(0o602)
        self.assert_refused_by_check(self.configure('peer-secret = "secret"'), "can write it")

    def test_the_refusal_of_a_readable_secret_names_the_remedy_for_a_container(self):
        self.open_directory()
        self.write("a secret of the ensemble", "secret").chmod(0o644)
        self.assert_refused_by_check(self.configure('peer-secret = "secret"'), "mount the file read-only")

    def test_a_password_in_jaas_properties_is_a_secret_and_another_property_is_not(self):
        self.open_directory()
        self.write(users(ann="${password}"), "jaas").chmod(0o600)
        file = self.configure('sasl-users = "jaas"\njaas-properties = ["password=hunter2"]')
        file.chmod(0o644)
        self.assert_refused_by_check(file, "holds a password in 'jaas-properties'")
        self.write(users(ann="hunter2"), "jaas").chmod(0o600)
        file = self.configure('sasl-users = "jaas"\njaas-properties = ["node=2"]')
        file.chmod(0o644)
        self.assert_passes(file)

    def test_a_protection_that_applies_to_no_port_is_refused(self):
        self.assert_refused_by_check(self.configure('tls-client-certificates = "need"'), "no port has TLS")
        self.assert_passes(self.configure('tls-client-certificates = "none"'))
        crl = f'tls-crl = "{self.revocation_list("issuing")}"\n'
        self.assert_refused_by_check(self.configure(self.with_tls("node.pem", crl)), "no port has a CA")
        self.assert_passes(self.configure(crl + self.members() + 'peer-tls-certificate = "node.pem"\npeer-tls-ca = "issuing.crt"'))
        self.assert_passes(self.zoo_cfg(f"secureClientPort={self.secure}\nssl.keyStore.location=node.pem\nssl.trustStore.location=issuing.crt\n"),
                           "--set=secure-client-port=0")

    def test_a_restriction_in_a_comment_at_the_end_of_a_line_is_skipped(self):
        flag = "-Dzookeeper.sessionRequireClientSASLAuth=true"
        for script, code in ((f'JVMFLAGS="-Xmx1g" # {flag}', 0), (f"JVMFLAGS=-Xmx1g;# {flag}", 0), (f'A=1 # do not\'t\nB="\n-Xmx1g" # {flag}', 0),
                             (f'JVMFLAGS="-Da=b #c {flag}"', 2), (f'JVMFLAGS="\n-Da=b #c {flag}"', 2), (f"JVMFLAGS=-Da=b#c\\ #\\ {flag}", 2)):
            self.write(script + "\n", "java.env")
            self.assertEqual(self.check(self.zoo_cfg())[0], code, script)

    def test_a_snapshot_command_that_java_env_turns_off_stops_the_start(self):
        self.write("JVMFLAGS=-Dzookeeper.admin.snapshot.enabled=false\n", "java.env")
        file = self.write("dataDir=zoo\nclientPort=2181\nadmin.serverPort=8081", "zoo.cfg")
        code, _, errors = harness.run("node", f"--zoo-cfg={file}", "--print-config")
        self.assertEqual(code, 2)
        self.assertIn("--set=http-snapshot", errors)

    def test_only_the_files_that_a_zoo_cfg_names_are_exempt(self):
        self.open_directory()
        self.write(users(ann="secret"), "jaas").chmod(0o644)
        self.write("a secret of the ensemble", "secret").chmod(0o644)
        (self.dir / "node.pem").chmod(0o644)
        file = self.zoo_cfg(f"secureClientPort={self.secure}\nssl.keyStore.location=node.pem\nssl.clientAuth=none\n")
        self.assert_passes(file, "-Djava.security.auth.login.config=jaas")
        self.assertIn("secret holds the peer secret", self.check(file, "--set=peer-secret=secret")[2])

    def test_a_read_only_mount_is_exempt_except_in_a_service_of_systemd(self):
        self.open_directory()
        secret = self.write("a secret of the ensemble", "secret")
        secret.chmod(0o644)
        mounted = ["unshare", "--map-root-user", "--mount", "sh", "-ec", 'mount --bind "$0" "$0"; mount -o remount,bind,ro "$0"; exec "$@"', secret]
        if not shutil.which("unshare") or subprocess.run([*mounted, "true"], capture_output=True).returncode != 0:
            self.skipTest("needs a mount namespace")
        check = [harness.EXECUTABLE, "node", "--check", "--config-file=%s" % self.configure('peer-secret = "secret"')]
        codes = [subprocess.run([*mounted, "env", *variable, *check], capture_output=True).returncode
                 for variable in (["-u", "INVOCATION_ID"], ["INVOCATION_ID=1"])]
        self.assertEqual(codes, [0, 2])

    def test_a_restriction_among_the_flags_that_the_node_does_not_read_stops_the_start(self):
        file = self.zoo_cfg()
        flag = "-Dzookeeper.sessionRequireClientSASLAuth"
        script = self.write(f'SERVER_JVMFLAGS="-Xmx1g {flag}=true"\n', "java.env")
        self.assert_refused(harness.run("node", f"--zoo-cfg={file}", timeout=30), f"java.env has {flag}", f"{flag}=false")
        self.assertEqual(harness.run("node", f"--zoo-cfg={file}", "--print-config")[0], 2)
        for decision in f"{flag}=true", f"{flag}=false", "--set=enforce-auth-schemes=digest":
            self.assert_passes(file, decision)
        script.write_text(f'SERVER_JVMFLAGS="{flag}=false"\r\n# {flag}=true\n')
        self.assert_passes(file)
        for restriction in f"{flag}=$REQUIRED", "-Dzookeeper.enforce.auth.enabled=true", "-Dzookeeper.sslQuorum=true":
            with self.subTest(restriction), unittest.mock.patch.dict(os.environ, KAFKA_OPTS=restriction):
                code, _, errors = self.check(file)
                self.assertEqual(code, 2)
                self.assertIn("KAFKA_OPTS has " + restriction.split("=")[0], errors)

    def test_a_restriction_of_the_admin_port_counts_only_if_other_machines_reach_that_port(self):
        self.write('JVMFLAGS=-Dzookeeper.admin.serverAddress=127.0.0.1\n', "java.env")
        for lines, code in ("", 0), ("admin.serverPort=8081", 2):
            file = self.write(f"dataDir=zoo\nclientPort=2181\n{lines}", "zoo.cfg")
            self.assertEqual(harness.run("node", f"--zoo-cfg={file}", "--print-config")[0], code, lines)

    def test_no_command_makes_a_secret_that_all_users_can_read(self):
        self.open_directory()
        self.addCleanup(os.umask, os.umask(0o022))
        self.addCleanup(harness.run, "down", f"--dir={self.dir}/up")
        password = "--set=tls-key-password=hidden-word"
        for folder, command in (("prod", ["init", "zoo1", password]), ("certs", ["certs", "app"]),
                                ("up", ["up", "--nodes=1", f"--base-port={harness.free_ports(1)}", "--set=ballast=false", password])):
            (self.dir / folder).mkdir()
            code, _, errors = harness.run(*command, f"--dir={self.dir / folder}")
            self.assertEqual(code, 0, errors)
            secrets = [file for file in (self.dir / folder).rglob("*") if file.is_file() and "data" not in file.relative_to(self.dir).parts
                       and (re.search(rb"PRIVATE KEY|hidden-word", file.read_bytes()) or file.name.endswith(("secret", ".key")))]
            self.assertGreater(len(secrets), 1)
            self.assertEqual([file for file in secrets if file.stat().st_mode & stat.S_IROTH], [])

    def test_the_key_of_a_ca_that_all_users_can_read_signs_nothing(self):
        self.open_directory()
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "first")[0], 0)
        (self.dir / "ca.key").chmod(0o644)
        self.assert_refused(harness.run("certs", f"--dir={self.dir}", "second"), "all users may read", "chmod 600")
        self.assertFalse((self.dir / "second.pem").exists())


class RunningNode(Doors):
    def ask(self, path, shows=None, body=None, headers=None):
        caller = http.client.HTTPSConnection("127.0.0.1", self.http, context=self.context(shows=shows), timeout=harness.PATIENCE_S)
        self.addCleanup(caller.close)
        caller.request("GET" if body is None else "POST", path, body, headers or {})
        answer = caller.getresponse()
        return answer.status, answer.read().decode()

    def test_the_words_that_name_znodes_are_off_by_default(self):
        self.start()
        for word in "dump", "wchc", "wchp":
            self.assertIn("not in the whitelist", harness.four_letter_word(("127.0.0.1", self.port), word))
        self.assertIn("zk_version", harness.four_letter_word(("127.0.0.1", self.port), "mntr"))

    def test_the_http_port_shows_no_znode_without_the_certificate_that_all_client_ports_demand(self):
        def configure(demand):
            return self.write(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = 0\nhttp-port = {self.http}\nhttp-tls = true\n'
                              + self.with_tls("node.pem", f'tls-ca = "issuing.crt"\ntls-client-certificates = "{demand}"\n'))

        self.spawn(f"--config-file={configure('need')}")
        self.wait_for_line("node 1 leads epoch")
        client = self.kazoo("app")
        client.create("/hidden-name", b"hidden data", ephemeral=True)
        client.get("/hidden-name", watch=lambda event: None)
        read = "/console/api/znode?path=/hidden-name"
        self.assertIn(base64.b64encode(b"hidden data").decode(), self.ask(read, "app.pem")[1])
        for path, body in (read, None), ("/console/api/children?path=/", None), ("/console/api/set?path=/hidden-name", "changed"):
            status, text = self.ask(path, body=body)
            self.assertEqual(status, 403, text)
            self.assertIn("demands a certificate", text)
        self.assertEqual(client.get("/hidden-name")[0], b"hidden data")

        def has_counted_the_reads():
            client.get("/hidden-name")
            return "troupe_top_client" in self.ask("/metrics")[1]

        harness.wait_until(has_counted_the_reads, "the metrics have the busiest clients")
        for path in "/commands/dump", "/commands/wchc", "/commands/wchp", "/console/api/ephemerals", "/top", "/metrics":
            self.assertNotIn("hidden-name", self.ask(path)[1], path)
        for demand, status in ("want", 200), ("need", 403):
            configure(demand)
            self.reload()
            self.assertEqual(self.ask(read)[0], status)

    def test_a_reload_that_demands_certificates_closes_the_connections_without_one_and_binds_new_sessions(self):
        def keys(demand):
            return self.with_tls("node.pem", f'tls-ca = "issuing.crt"\ntls-client-certificates = "{demand}"\n')

        def connect(shows, **fields):
            client = self.secure_session(self.context(shows=shows))
            client.connect(timeout_ms=40000, **fields)
            return client

        self.start(keys("want"))
        stranger, holder, without_tls = connect(None), connect("app.pem"), self.session()
        self.assertEqual(stranger.request(raw.CREATE, raw.create_body("/before"))[0], 0)
        self.configure(keys("need"))
        self.reload()
        self.wait_for_line("it has no certificate, and the port now needs one")
        self.assertTrue(stranger.is_closed())
        for client in holder, without_tls:
            self.assertEqual(client.request(raw.EXISTS, raw.path_and_watch("/before"))[0], 0)

        owner = connect("app.pem")
        resumed = {"session": owner.session, "password": owner.password}
        self.assertEqual(connect("node.pem", **resumed).session, 0)
        self.assertEqual(connect("app.pem", **resumed).session, owner.session)

    def test_the_connections_of_a_removed_ca_are_closed_and_those_of_a_renewed_ca_stay(self):
        self.make("other", None, CA)
        self.make("foreign", "other")
        self.join("trusted.crt", "issuing.crt", "other.crt")
        self.start(self.with_tls("node.pem", 'tls-ca = "trusted.crt"\nmax-session-timeout = 600s'))
        clients = {}
        for name in "app", "foreign":
            context, session = self.context(shows=name + ".pem"), None
            for is_resumed in False, True:
                client = clients[name, is_resumed] = self.secure_session(context, session)
                client.connect(timeout_ms=600000)
                self.assertEqual(client.socket.session_reused, is_resumed)
                session = client.socket.session
        self.tool("openssl", "req", "-x509", "-key", "issuing.key", "-subj", "/CN=issuing", "-days", "90", "-out", "renewed.crt", *CA)
        self.join("trusted.crt", "renewed.crt")
        self.reload()
        for is_resumed in False, True:
            self.assertTrue(clients["foreign", is_resumed].is_closed())
        for is_resumed in False, True:
            self.assertEqual(clients["app", is_resumed].request(raw.EXISTS, raw.path_and_watch("/"))[0], 0)

    def test_a_reload_closes_the_connections_of_removed_users_and_superusers(self):
        self.write(users(ann="a", bob="b", root="r", chief="c"), "jaas")
        keys = self.with_tls("node.pem", 'tls-ca = "issuing.crt"\nsasl-users = "jaas"\nsasl-super-users = ["root", "chief"]\n')
        self.start(keys + f'super-digest = "{SUPER_DIGEST}"\nx509-super-user = "CN=app"')
        clients = {"certificate": self.kazoo("app"), "other certificate": self.kazoo("node")}
        for name in "ann", "bob", "root", "chief":
            clients[name] = KazooClient(f"127.0.0.1:{self.port}", timeout=40, connection_retry={"max_tries": 1},
                                        sasl_options={"mechanism": "DIGEST-MD5", "username": name, "password": name[0]})
            self.addCleanup(harness.close_client, clients[name])
            clients[name].start(harness.PATIENCE_S)
            clients[name].get("/")  # `start` returns before the login.
        dropped = set()
        for name, client in clients.items():
            client.add_listener(lambda state, name=name: dropped.add(name))
        superuser = self.session()
        superuser.request(raw.AUTH, bytes(4) + raw.string("digest") + raw.string(SUPERUSER), raw.AUTH_XID)

        self.write(users(bob="new", root="new", chief="c"), "jaas")
        self.configure(keys)
        self.reload()
        self.wait_for_line("closed 4 connections of removed users")
        self.assertRaises((raw.Closed, ConnectionError), superuser.request, raw.PING, xid=raw.PING_XID)
        harness.wait_until(lambda: len(dropped) >= 3, "the clients have noticed")
        for name in "bob", "chief", "other certificate":
            clients[name].get("/")
        self.assertEqual(dropped, {"ann", "root", "certificate"})


if __name__ == "__main__":
    harness.main()
