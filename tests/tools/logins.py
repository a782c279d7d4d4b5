"""Logins as ZooKeeper's files configure them: Kerberos with real clients, DIGEST-MD5, superusers, the other schemes."""
import base64
import ctypes
import glob
import hashlib
import hmac
import os
import shutil
import signal
import subprocess
import unittest
import unittest.mock
import urllib.error
import urllib.request

from kazoo.security import make_acl

import harness
import kdc
from zookeeper_node import ZooCfgTest

JAAS_FLAG = "-Djava.security.auth.login.config="
C_CLIENT = os.environ.get("ZOOKEEPER_C_CLIENT", "")
ZOOKEEPER_JAR = "/usr/share/java/zookeeper.jar"


def digest(credentials, algorithm="sha1"):
    return credentials.split(":")[0] + ":" + base64.b64encode(hashlib.new(algorithm, credentials.encode()).digest()).decode()


@unittest.skipUnless(kdc.is_available(), "needs MIT's KDC: tests/tools/unpack_kdc build/kdc")
class Kerberos(ZooCfgTest):
    ANN = f"ann@{kdc.REALM}"

    @classmethod
    def setUpClass(cls):
        cls.kdc = kdc.Kdc("zookeeper/localhost", "other/localhost", "zkquorum/localhost", "ann", "hbase/h1.test")
        cls.addClassCleanup(cls.kdc.close)
        environment = unittest.mock.patch.dict(os.environ, cls.kdc.environment)
        environment.start()
        cls.addClassCleanup(environment.stop)
        cls.kdc.kinit("ann")

    def jaas(self, section, principal):
        return self.write(f'{section} {{\n  com.sun.security.auth.module.Krb5LoginModule required\n  useKeyTab=true storeKey=true\n'
                          f'  keyTab="{self.kdc.keytab(principal)}" principal="{principal}@{kdc.REALM}";\n}};\n', f"{section}.jaas")

    def start(self, lines="sessionRequireClientSASLAuth=true"):
        flags = f"-Xmx1g {JAAS_FLAG}{self.jaas('Server', 'zookeeper/localhost')} -Djava.security.krb5.conf={self.kdc.config}"
        return self.standalone("authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n" + lines,
                               environment={"SERVER_JVMFLAGS": flags, "KRB5_CONFIG": "/dev/null"})

    def as_ann(self, *command):
        return self.shell("--kerberos", *command, host="localhost")

    def assert_owned_by_ann(self, path):
        code, out = self.as_ann("getAcl", path)
        self.assertEqual(code, 0, out)
        self.assertIn(f"'sasl,'{self.ANN}", out)

    def test_kazoo_and_the_shell_log_in_and_nobody_else_gets_in(self):
        self.start()
        client = self.client(host="localhost", sasl_options={"mechanism": "GSSAPI", "service": "zookeeper"})
        client.create("/kazoo", acl=[make_acl("auth", "", all=True)])
        self.assert_owned_by_ann("/kazoo")
        self.assertNotEqual(self.shell("ls", "/")[0], 0)

    def test_a_keytab_is_enough_without_a_jaas_file(self):
        self.standalone("", f"--set=kerberos-keytab={self.kdc.keytab('zookeeper/localhost')}", "--set=enforce-auth-schemes=sasl")
        self.assertIn(f"sasl: {self.ANN}", self.as_ann("whoami")[1])

    @unittest.skipUnless(shutil.which("java") and os.path.exists(ZOOKEEPER_JAR), "needs java and Debian's package zookeeper")
    def test_the_java_client_logs_in(self):
        self.start()
        classes = [ZOOKEEPER_JAR, *(f"/usr/share/java/{name}.jar" for name in ("zookeeper-jute", "slf4j-api", "slf4j-simple", "commons-cli")),
                   *glob.glob("/usr/share/java/netty*.jar")]
        done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(classes), f"{JAAS_FLAG}{self.jaas('Client', 'ann')}",
                               f"-Djava.security.krb5.conf={self.kdc.config}", "-Dzookeeper.server.principal=zookeeper/localhost",
                               "org.apache.zookeeper.ZooKeeperMain", "-server", f"127.0.0.1:{self.port}", "create", "/java", "x",
                               "auth::cdrwa"], capture_output=True, text=True, timeout=180)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_owned_by_ann("/java")

    @unittest.skipUnless(os.path.exists(C_CLIENT) and hasattr(ctypes.CDLL(C_CLIENT), "zookeeper_init_sasl"),
                         "needs a C client of ZooKeeper that was built with SASL: ZOOKEEPER_C_CLIENT")
    def test_the_c_client_logs_in(self):
        self.start()
        zookeeper = ctypes.CDLL(C_CLIENT)
        self.assertEqual(zookeeper.sasl_client_init(None), 0)
        zookeeper.zoo_set_debug_level(1)  # errors only
        zookeeper.zookeeper_init_sasl.restype = ctypes.c_void_p
        service_host_mechanism_callbacks = (ctypes.c_char_p * 4)(b"zookeeper", b"localhost", b"GSSAPI", None)
        client = ctypes.c_void_p(zookeeper.zookeeper_init_sasl(f"127.0.0.1:{self.port}".encode(), None, 30_000, None, None, 0, None,
                                                               service_host_mechanism_callbacks))
        self.addCleanup(zookeeper.zookeeper_close, client)
        creator = ctypes.byref(ctypes.c_char.in_dll(zookeeper, "ZOO_CREATOR_ALL_ACL"))
        self.assertEqual(zookeeper.zoo_create(client, b"/c", b"", 0, creator, 0, None, 0), 0)
        self.assert_owned_by_ann("/c")

    def test_the_keytab_gives_the_default_realm_if_nothing_else_does(self):
        self.standalone("kerberos.removeRealmFromPrincipal=true", f"--set=kerberos-keytab={self.kdc.keytab('zookeeper/localhost')}",
                        environment={"KRB5_CONFIG": "/dev/null"})
        self.assertIn("sasl: ann\n", self.as_ann("whoami")[1])

    def test_a_retired_key_admits_no_peer_and_the_alternative_secret_does(self):
        lines = self.server_lines(1, 2) + "quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n"
        flag = f"{JAAS_FLAG}{self.jaas('QuorumServer', 'zkquorum/localhost')}"
        alternative = f"--set=peer-secret-alternative={self.write('a1' * 32, 'alternative')}"
        nodes = self.ensemble(lines, flag, alternative)
        nodes[2].terminate()
        nodes[2].wait()
        self.kdc.add_key("zkquorum/localhost")
        rotated = self.start_node(2, self.ports[2], lines, flag)
        harness.ServerLog(nodes[1].log, rotated.log).wait_for("has a different secret")
        rotated.terminate()
        rotated.wait()
        self.wait_until_serving(self.start_node(2, self.ports[2], lines, flag, alternative), self.ports[2])

    def test_a_ticket_for_another_service_is_refused_and_logged(self):
        node = self.start("")
        code, out = self.shell("--kerberos=other", "ls", "/", host="localhost")
        self.assertNotEqual(code, 0)
        self.assertIn("the SASL login was refused", out)
        harness.ServerLog(node.log).wait_for("the ticket was not accepted")
        self.assertEqual(self.as_ann("ls", "/")[0], 0)

    def test_the_identity_follows_the_rules_and_may_be_a_superuser(self):
        hbase = f"--jaas={self.jaas('Client', 'hbase/h1.test')}"
        for lines, identity in (("", f"hbase/h1.test@{kdc.REALM}"),
                                ("kerberos.removeHostFromPrincipal=true", f"hbase@{kdc.REALM}"),
                                ("kerberos.removeHostFromPrincipal=true\nkerberos.removeRealmFromPrincipal=true\n"
                                 "security.auth_to_local=RULE:[2:$1@$0](hb.*@\\\\QTROUPE.TEST\\\\E)s/@.*/-user/ DEFAULT", "hbase-user")):
            with self.subTest(lines):
                self.start(f"{lines}\nsuperUser.1={identity}")
                self.assertIn(f"sasl: {identity}\nsuper: ", self.shell(hbase, "whoami", host="localhost")[1])
                self.assertNotIn("super", self.as_ann("whoami")[1])

    def test_the_shell_reads_the_switches_of_a_login_as_java_does(self):
        self.start("")
        jaas = self.jaas("Client", "hbase/h1.test")
        jaas.write_text(jaas.read_text().replace("useKeyTab=true", "useKeyTab=TRUE"))
        (self.dir / "zkCli").symlink_to(harness.EXECUTABLE)
        for value, logs_in in ("True", True), ("FALSE", False), ("no", False):
            with self.subTest(value):
                done = subprocess.run([self.dir / "zkCli", "-server", f"localhost:{self.port}", "whoami"], capture_output=True, text=True,
                                      env=dict(os.environ, CLIENT_JVMFLAGS=f"{JAAS_FLAG}{jaas} -Dzookeeper.sasl.client={value}"), timeout=120)
                self.assertEqual((done.returncode, "hbase/h1.test" in done.stdout), (0, logs_in), done.stdout + done.stderr)

    def test_a_keytab_without_the_principal_stops_the_start(self):
        jaas = self.jaas("Server", "ann")
        jaas.write_text(jaas.read_text().replace('"ann@', '"zookeeper/localhost@'))
        node = self.start_node("a", harness.free_ports(1), "", f"{JAAS_FLAG}{jaas}")
        self.assertEqual(node.wait(harness.PATIENCE_S), 2)
        self.assertIn(f"cannot use the keytab {self.kdc.keytab('ann')}", node.log.read_text())

    def test_nodes_with_a_shared_principal_derive_their_secret_from_its_key(self):
        lines = self.server_lines(1, 2) + "quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n"
        self.ensemble(lines, f"{JAAS_FLAG}{self.jaas('QuorumServer', 'zkquorum/localhost')}")
        per_host = self.jaas("QuorumServer", "hbase/h1.test")
        self.assert_refused(harness.run("node", "--zoo-cfg=1.cfg", f"{JAAS_FLAG}{per_host}", "--print-config", cwd=self.dir),
                            "share no key", "--set=peer-secret=FILE")


class Passwords(ZooCfgTest):
    def users(self, options):
        return self.write(f"Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required {options}; }};", "jaas.conf")

    def test_users_are_read_as_java_reads_them(self):
        self.standalone("", JAAS_FLAG + str(self.users(r'user_bob="${zk.pw}" "user_eve@x"="a\tb"')), "-Dzk.pw=real")
        self.assertIn("sasl: bob", self.shell("--sasl=bob:real", "whoami")[1])
        self.assertIn("sasl: eve@x", self.shell("--sasl=eve@x:a\tb", "whoami")[1])
        self.assertIn("the SASL login was refused", self.shell("--sasl=bob:${zk.pw}", "whoami")[1])
        client = self.write('Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="real"; };', "c")
        self.assertEqual(self.shell(f"--jaas={client}", "create", "/bob", "x", "auth::r")[0], 0)
        self.assertIn("sasl", harness.run("export", f"--server=127.0.0.1:{self.port}", f"--jaas={client}", "--path=/bob")[1])

    def test_superusers_and_the_user_super(self):
        users = self.users('user_super="s" user_ann="a" user_bob="b" user_eve="e"')
        self.standalone("superUser=ann\nsuperUser.2=bob", f"--set=sasl-users={users}")
        self.assertEqual(self.shell("create /sasl x sasl:carl:r; create /digest x digest:carl:x=:r")[0], 0)
        readable = {user: [self.shell(f"--sasl={user}:{user[0]}", "get", path)[0] == 0 for path in ("/sasl", "/digest")]
                    for user in ("super", "ann", "bob", "eve")}
        self.assertEqual(readable, {"super": [True, False], "ann": [True, True], "bob": [True, True], "eve": [False, False]})

    def test_required_sasl_overrides_the_enforced_schemes(self):
        self.standalone("sessionRequireClientSASLAuth=true\nenforce.auth.enabled=true\nenforce.auth.schemes=digest,sasl",
                        JAAS_FLAG + str(self.users('user_ann="a"')))
        self.assertNotEqual(self.shell("--auth=any:thing", "create", "/x")[0], 0)
        self.assertEqual(self.shell("--sasl=ann:a", "create", "/x")[0], 0)

    def test_superusers_and_sasl_users_log_in_over_http_under_enforced_sasl(self):
        http = harness.free_ports(1)
        self.standalone(f"sessionRequireClientSASLAuth=true\nsuperUser=ann\nDigestAuthenticationProvider.superDigest={digest('super:s')}\n"
                        f"admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort={http}",
                        JAAS_FLAG + str(self.users('user_ann="a" user_bob="b"')), "--set=console=true")

        def sees_tree(login):
            request = urllib.request.Request(f"http://127.0.0.1:{http}/console/api/subtrees?path=/",
                                             headers={"Authorization": "Basic " + base64.b64encode(login.encode()).decode()})
            try:
                with urllib.request.urlopen(request) as page:
                    return b"/zookeeper" in page.read()
            except urllib.error.HTTPError:
                return False

        self.assertEqual(list(filter(sees_tree, ("super:s", "super:x", "ann:a", "ann:x", "bob:b", "eve:e"))), ["super:s", "ann:a", "bob:b"])
        for login, is_abridged in ("--auth=super:s", False), ("--auth=ann:a", False), ("--auth=bob:b", True), ("--sasl=ann:a", True):
            code, out, err = harness.run("top", f"--zoo-cfg={self.port}.cfg", login, cwd=self.dir)
            self.assertEqual((code, "A superuser" in out), (0, is_abridged), out + err)
        self.assertNotEqual(self.shell("--auth=super:s", "ls", "/")[0], 0, "the client port still requires SASL")

    def start_with_http(self, lines, *flags):
        self.standalone(f"{lines}\nDigestAuthenticationProvider.superDigest={digest('super:s')}\nadmin.enableServer=true\n"
                        f"admin.serverAddress=127.0.0.1\nadmin.serverPort={harness.free_ports(1)}", *flags)

    def is_superuser_in_top(self, login):
        code, out, err = harness.run("top", f"--zoo-cfg={self.port}.cfg", "--auth=" + login, cwd=self.dir)
        self.assertEqual(code, 0, err)
        return "A superuser" not in out

    def test_a_password_does_not_replace_an_enforced_certificate_over_http(self):
        self.start_with_http("", '--set=enforce-auth-schemes=["x509"]')
        self.assertFalse(self.is_superuser_in_top("super:s"))

    def test_a_missing_jaas_file_does_not_lock_the_superuser_out_of_http(self):
        users = self.users('user_ann="a"')
        self.start_with_http("sessionRequireClientSASLAuth=true", JAAS_FLAG + str(users))
        os.remove(users)
        self.assertTrue(self.is_superuser_in_top("super:s"))

    def test_one_quorum_user_is_not_an_operator(self):
        users = self.write('QuorumServer { x.DigestLoginModule required user_ann="a" user_bob="b"; };', "quorum")
        self.standalone("", f"--set=peer-secret={users}", "--set=peer-secret-section=QuorumServer", "--set=ensemble=e")
        for accounts, is_accepted in (b"\0ann\0a\0bob\0b", True), (b"\0ann\0a", False):
            token = hmac.new(b"troupe quorum.auth" + accounts, b"troupe operator of e", "sha256").hexdigest()
            self.assertEqual(self.shell("addauth", "operator", token)[0] == 0, is_accepted)

    def test_one_user_of_the_clients_section_is_not_a_peer(self):
        lines = self.server_lines(1, 2) + ("quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n"
                                           "quorum.auth.server.saslLoginContext=Server\n")
        nodes = []
        for node, users in (1, 'user_app="a" user_zk="z"'), (2, 'user_app="a"'):
            jaas = self.write(f"Server {{ x.DigestLoginModule required {users}; }};", f"jaas-{node}")
            nodes.append(self.start_node(node, self.ports[node], lines, JAAS_FLAG + str(jaas)))
        harness.ServerLog(*(node.log for node in nodes)).wait_for("has a different secret")

    def test_sighup_reloads_the_users(self):
        node = self.standalone("", JAAS_FLAG + str(self.users('user_ann="a"')))
        self.users('user_bob="b"')
        node.send_signal(signal.SIGHUP)
        harness.wait_until(lambda: self.shell("--sasl=bob:b", "ls", "/")[0] == 0, "bob can log in")
        self.assertNotEqual(self.shell("--sasl=ann:a", "ls", "/")[0], 0)

    def test_another_hash_for_digests_and_a_superuser_of_any_name(self):
        self.standalone(f"DigestAuthenticationProvider.superDigest={digest('admin:pw', 'sha3_256')}",
                        "-Dzookeeper.DigestAuthenticationProvider.digestAlg=SHA3-256")
        self.assertEqual(self.shell("create", "/a", "x", f"digest:{digest('ann:a', 'sha3_256')}:r")[0], 0)
        self.assertEqual([self.shell(f"--auth={who}", "get", "/a")[0] == 0 for who in ("ann:a", "ann:b", "admin:pw")], [True, False, True])

    def test_the_digest_scheme_can_be_disabled(self):
        self.standalone("DigestAuthenticationProvider.enabled=false")
        self.assertIn("refuses an identity of scheme digest", self.shell("--auth=ann:a", "ls", "/")[1])

    def test_a_client_that_expects_another_ensemble_is_disconnected(self):
        self.standalone("ensembleAuthName=prod, prod-old\nauthProvider.1=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider")
        self.assertEqual(self.shell("addauth", "ensemble", "prod-old")[0], 0)
        self.assertIn("closed the connection", self.shell("addauth", "ensemble", "test")[1])

    def test_skipacl_opens_every_znode_and_adds_no_identity(self):
        self.standalone("skipACL=yes")
        self.assertEqual(self.shell("create /a x sasl:ann:r; set /a y; get /a")[0], 0)
        self.assertNotIn("super", self.shell("whoami")[1])

    def test_nodes_join_only_with_the_same_quorum_passwords(self):
        def jaas(name, password):
            return JAAS_FLAG + str(self.write(f'QuorumServer {{ x.DigestLoginModule required user_zk="{password}"; }};', name))

        lines = self.server_lines(0, 1) + ("quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\n"
                                           "quorum.auth.serverRequireSasl=true\nsessionRequireClientSASLAuth=true\n")
        first = self.start_node(0, self.ports[0], lines, jaas("right", "a"))
        stranger = self.start_node(1, self.ports[1], lines, jaas("wrong", "b"))
        harness.ServerLog(first.log, stranger.log).wait_for("peer-secret")
        self.assertEqual(harness.mode_of(("127.0.0.1", self.ports[0])), "")
        stranger.terminate()
        stranger.wait()
        self.wait_until_serving(self.start_node(1, self.ports[1], lines, jaas("right", "a")), self.ports[1])
        self.wait_until_serving(first, self.ports[0])
        code, out, err = harness.run("member", "list", "--zoo-cfg=0.cfg", jaas("right", "a"), cwd=self.dir)
        self.assertEqual((code, [line.split()[0] for line in out.splitlines()]), (0, ["1", "254"]), err)


harness.main()
