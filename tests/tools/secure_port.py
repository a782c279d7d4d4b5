"""The ports for clients that speak TLS: who is let in, who is not, and that what comes through is the same."""
import ctypes
import glob
import json
import os
import select
import shutil
import socket
import ssl
import struct
import subprocess
import unittest
import urllib.request

import harness
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl
from single_node import SingleNodeTest
from tls_clients import c_client, exercise_c_client, exercise_kazoo

# What Java's X500Principal.getName() says of the subject before it.
ODD_SUBJECT = ("/C=DE/ST=Some State/L=K\u00f6ln/O=Ex, \"ample\" <a>;#=\\\\x/OU=one+OU=two/DC=org/UID=u1/street=Way 1"
               "/emailAddress=a@b.c/title=Dr/CN= app ")
ODD_NAME = ("CN=\\ app\\ ,2.5.4.12=#0c024472,1.2.840.113549.1.9.1=#16056140622e63,STREET=Way 1,UID=u1,DC=org,OU=one+OU=two,"
            "O=Ex\\, \\\"ample\\\" \\<a\\>\\;\\#\\=\\\\x,L=K\u00f6ln,ST=Some State,C=DE")
WHO_AM_I = 107
JAVA_CLASSES = ["/usr/share/java/zookeeper.jar", "/usr/share/java/zookeeper-jute.jar", "/usr/share/java/slf4j-api.jar",
                "/usr/share/java/slf4j-simple.jar", "/usr/share/java/commons-cli.jar", *glob.glob("/usr/share/java/netty*.jar")]
CURATOR_CLASSES = [f"/usr/share/java/{name}.jar" for name in ("curator-framework", "curator-client", "guava")]


class Authority:
    """Signs certificates in a folder: NAME.pem, each with its key."""

    def __init__(self, folder, name="authority"):
        self.folder, self.file = folder, folder / f"{name}.pem"
        self.make(name, "-addext", "keyUsage=keyCertSign")

    def make(self, name, *more, subject=None):
        key, file = self.folder / f"{name}.key", self.folder / f"{name}.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "60",
                        "-utf8", "-subj", subject or f"/CN={name}", "-keyout", key, "-out", file, *more], check=True, stderr=subprocess.DEVNULL)
        file.write_text(file.read_text() + key.read_text())
        return file

    def sign(self, name, subject=None):
        return self.make(name, "-CA", self.file, "-CAkey", self.file, "-addext", "basicConstraints=critical,CA:FALSE",
                         "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost", subject=subject)


@unittest.skipUnless(shutil.which("openssl"), "needs openssl")
class SecurePort(SingleNodeTest):
    def setUp(self):
        super().setUp()
        self.ours = Authority(self.dir)
        self.node_file = self.ours.sign("node")
        self.plain, self.port = self.port, self.port + 1

    def configure(self, more="", plain=True, certificate="node.pem"):
        return self.write(f'''[troupe]
data-dir = "data"
ballast = false
client-port = {self.plain if plain else 0}
secure-client-port = {self.port}
tls-certificate = "{certificate}"
{more}
''')

    def renew(self):
        os.replace(self.ours.sign("fresh"), self.node_file)
        self.wait_for_line("TLS for clients: new certificates are in use")

    def client(self, certificate=None):
        name = str(certificate) if certificate else None
        client = KazooClient(f"127.0.0.1:{self.port}", use_ssl=True, ca=str(self.ours.file), certfile=name, keyfile=name)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def connect(self, certificate=None):
        """By hand."""
        raw = socket.create_connection(("127.0.0.1", self.port), timeout=60)
        self.addCleanup(raw.close)
        return self.secured(raw, certificate)

    def secured(self, raw, certificate=None):
        context = ssl.create_default_context(cafile=self.ours.file)
        context.check_hostname = False
        if certificate:
            context.load_cert_chain(certificate)
        return context.wrap_socket(raw)

    def attempt_until_told(self, dress, why):
        """Nobody is served, and the log says why: of many refusals, one a second."""
        def attempt():
            with socket.create_connection(("127.0.0.1", self.port), timeout=60) as raw:
                try:
                    s = dress(raw)
                    s.sendall(b"ruok" + bytes(60))
                    self.assertNotIn(b"imok", s.recv(100))
                    s.close()
                except OSError:
                    pass
        self.log.wait_for(why, meanwhile=attempt)

    def test_a_client_is_served_as_at_the_other_port(self):
        self.start()
        client = self.client()
        client.start(60)
        client.create("/large", b"x" * 900_000)
        asked = [client.get_async("/large") for _ in range(60)]  # more than any buffer between us
        self.assertTrue(all(a.get(timeout=60)[0] == b"x" * 900_000 for a in asked))
        asked = [client.set_async("/large", bytes([i]) * 900_000) for i in range(20)]
        self.assertEqual([a.get(timeout=60).version for a in asked], list(range(1, 21)))
        other = KazooClient(f"127.0.0.1:{self.plain}")
        self.addCleanup(other.close)
        self.addCleanup(other.stop)
        other.start(60)
        self.assertEqual(other.get("/large")[0], bytes([19]) * 900_000)
        with self.connect() as s:
            s.sendall(b"cons")
            self.assertIn("/127.0.0.1:", s.makefile().read())

    def test_kazoo_does_not_stall_on_watches_pipelines_and_large_replies(self):
        self.start()
        exercise_kazoo(f"127.0.0.1:{self.port}", "/kazoo", ca=str(self.ours.file))

    @unittest.skipUnless(c_client(), "needs a C client of ZooKeeper that was built with TLS: ZOOKEEPER_C_CLIENT")
    def test_the_c_client_does_not_stall_on_watches_pipelines_and_large_replies(self):
        self.start()
        exercise_c_client(f"127.0.0.1:{self.port}", "/c", self.ours.file, self.ours.sign("client"), digest="ann:secret")

    def test_what_comes_in_one_piece_with_the_handshake_is_heard_and_so_is_a_goodbye(self):
        self.start("io-threads = 2")
        for goodbye in False, True:
            incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
            tls = ssl.create_default_context(cafile=self.ours.file).wrap_bio(incoming, outgoing, server_hostname="127.0.0.1")
            with self.subTest(goodbye=goodbye), socket.create_connection(("127.0.0.1", self.port), timeout=20) as raw:
                def patiently(step):
                    while True:
                        try:
                            return step()
                        except ssl.SSLWantReadError:
                            raw.sendall(outgoing.read())
                            self.assertNotEqual(incoming.write(raw.recv(65536)), 0, "the node has hung up")

                patiently(tls.do_handshake)
                tls.write(struct.pack(">iiqiqi16s", 44, 0, 0, 40_000, 0, 16, b""))
                if not goodbye:
                    self.assertEqual(struct.unpack_from(">iii", patiently(tls.read))[2], 40_000)
                    continue
                self.assertRaises(ssl.SSLWantReadError, tls.unwrap)
                raw.sendall(outgoing.read())
                while raw.recv(65536):  # times out unless the node closes, long before the session ends
                    pass

    def test_certificates_of_troupe_certs_serve_nodes_and_clients(self):
        code, out, err = harness.run("certs", f"--dir={self.dir}/certs", "--server-auth", "localhost", "127.0.0.1")
        self.assertEqual((code, len(out.splitlines())), (0, 3))
        self.assertIn("created a new CA", err)
        made = self.dir / "certs"
        self.assertEqual(harness.run("certs", f"--dir={made}", "app")[0], 0)
        self.assertEqual({f.name: oct(f.stat().st_mode & 0o777) for f in made.iterdir() if f.name.startswith("ca.")},
                         {"ca.pem": "0o644", "ca.key": "0o600"})
        self.start('tls-ca = "certs/ca.pem"\n', certificate="certs/127.0.0.1.pem")
        context = ssl.create_default_context(cafile=made / "ca.pem")  # which looks at the name, too
        context.load_cert_chain(made / "app.pem")
        with context.wrap_socket(socket.create_connection(("127.0.0.1", self.port), timeout=60), server_hostname="127.0.0.1") as s:
            s.sendall(b"ruok")
            self.assertEqual(s.recv(10), b"imok")
        before = (made / "app.pem").read_text()
        self.assertEqual(harness.run("certs", f"--dir={made}", "app")[::2], (0, ""))
        self.assertNotEqual((made / "app.pem").read_text(), before)
        context.load_cert_chain(made / "app.pem")  # of the same authority
        for name in "a b", "../x", "ca":
            self.assert_refused(harness.run("certs", f"--dir={made}", name), "is not a valid name")
        (made / "ca.key").write_text("x")
        self.assert_refused(harness.run("certs", f"--dir={made}", "app"), "are not a matching CA certificate and key")

    def test_undelete_works_with_only_tls_and_enforced_authentication(self):
        self.start(f'tls-ca = "{self.ours.file}"\nenforce-auth-schemes = ["x509"]\n', plain=False)
        ann = self.ours.sign("ann")
        client = self.client(ann)
        client.start(60)
        client.create("/app/entry", b"1", makepath=True)
        acl = [make_acl("x509", "CN=ann", read=True, create=True, delete=True)]
        client.set_acls("/app", acl)
        place = (f"--repository={harness.new_repository(self.dir / 'backups')}", f"--data={self.dir}/data")
        self.assertEqual(harness.run("backup", "now", *place)[0], 0)
        client.delete("/app", recursive=True)
        code, _, err = harness.run("undelete", "/app", *place, f"--server=127.0.0.1:{self.port}", f"--tls-ca={self.ours.file}",
                                   f"--tls-certificate={ann}")
        self.assertEqual(code, 0, err)
        self.assertEqual((client.get("/app/entry")[0], client.get_acls("/app")[0]), (b"1", acl))

    def test_only_clients_with_a_certificate_of_the_authority_are_let_in(self):
        stranger = Authority(self.dir, "stranger").sign("intruder")
        self.start('tls-ca = "authority.pem"', plain=False)
        client = self.client(self.ours.sign("client"))
        client.start(60)
        self.assertEqual(client.get_children("/"), ["zookeeper"])
        for certificate, why in (None, "peer did not return a certificate"), (stranger, "its certificate is not accepted: "):
            with self.subTest(why=why):
                self.attempt_until_told(lambda s, c=certificate: self.secured(s, c), why)
        self.attempt_until_told(lambda s: s, "the remote side does not use TLS")
        self.assertEqual(client.get_children("/"), ["zookeeper"])

    def test_a_certificate_is_its_clients_identity(self):
        self.start('tls-ca = "authority.pem"\nx509-super-user = "CN=admin"\naudit = "audit.log"\n')
        names = {}
        for name in "owner", "other", "admin":
            names[name] = self.client(self.ours.sign(name))
            names[name].start(60)
        mine = [make_acl("x509", "CN=owner", all=True)]
        names["owner"].create("/mine", b"x", acl=mine)
        names["owner"].create("/mine/too", b"x", acl=[make_acl("auth", "", all=True)])
        self.assertEqual([(a.id.scheme, a.id.id) for a in names["owner"].get_acls("/mine/too")[0]], [("x509", "CN=owner")])
        self.assertEqual(names["admin"].get("/mine")[0], b"x")
        with self.assertRaises(NoAuthError):
            names["other"].get("/mine")
        names["other"].add_auth("x509", "")  # says what is known
        self.assertEqual(sorted(names["other"].get_children("/")), ["mine", "zookeeper"])
        odd = self.ours.sign("odd", ODD_SUBJECT)
        tls = f"--tls-ca={self.ours.file}"
        said = harness.run("cli", f"--server=127.0.0.1:{self.port}", tls, f"--tls-certificate={odd}", "whoami")
        self.assertEqual(said[1], f"Auth scheme: User\nip: 127.0.0.1\nx509: {ODD_NAME}\n", said)
        code, _, err = harness.run("cli", f"--server=127.0.0.1:{self.port}", tls, "ls", "/")
        self.assertNotEqual(code, 0)
        self.assertIn("the server requires a client certificate", err)
        for words in ("user=127.0.0.1,CN=owner\tip=127.0.0.1\toperation=create\tznode=/mine\t",
                      "operation=handshake\treason=peer did not return a certificate\tresult=failure"):
            harness.ServerLog(self.dir / "audit.log").wait_for(words)

    @unittest.skipUnless(shutil.which("java") and all(map(os.path.exists, JAVA_CLASSES)), "needs java and Debian's package zookeeper")
    def test_javas_client_is_served_with_and_without_a_certificate_over_a_reload(self):
        self.start('tls-ca = "authority.pem"\ntls-client-certificates = "want"\n', plain=False)

        def who_am_i(more):
            flags = {"client.secure": "true", "clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
                     "ssl.trustStore.location": self.ours.file, **more}
            return subprocess.run(["java", "-cp", ":".join(JAVA_CLASSES), *(f"-Dzookeeper.{k}={v}" for k, v in flags.items()),
                                   "org.apache.zookeeper.ZooKeeperMain", "-server", f"127.0.0.1:{self.port}", "whoami"],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120).stdout

        self.assertIn("x509: CN=app\n", who_am_i({"ssl.keyStore.location": self.ours.sign("app")}))
        self.renew()
        said = who_am_i({})
        self.assertIn("ip: 127.0.0.1\n", said)
        self.assertNotIn("x509: ", said)

    @unittest.skipUnless(c_client(), "needs a C client of ZooKeeper that was built with TLS: ZOOKEEPER_C_CLIENT")
    def test_the_c_client_is_served_with_and_without_a_certificate_over_a_reload(self):
        zookeeper = c_client()
        zookeeper.zoo_set_debug_level(1)  # errors only
        zookeeper.zookeeper_init_ssl.restype = ctypes.c_void_p
        watcher = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_int, ctypes.c_char_p, ctypes.c_void_p)
        key = self.ours.sign("client")
        files = f"{self.ours.file},{key},{key},none"  # it cannot do without, but shows it only to a node that asks
        silent = watcher(lambda *_: None)
        for demand in 'tls-ca = "authority.pem"', "":
            node = self.start(demand)
            client = ctypes.c_void_p(zookeeper.zookeeper_init_ssl(f"127.0.0.1:{self.port}".encode(), files.encode(), silent, 30_000,
                                                                  None, None, 0))
            try:
                self.assertEqual(zookeeper.zoo_exists(client, b"/zookeeper", 0, ctypes.create_string_buffer(256)), 0, demand)
                self.renew()
                self.assertEqual(zookeeper.zoo_exists(client, b"/zookeeper", 0, ctypes.create_string_buffer(256)), 0, demand)
            finally:
                zookeeper.zookeeper_close(client)  # else its threads would call a watcher that is gone
            node.kill()
            node.wait()

    def test_a_client_takes_up_its_tls_session_at_each_node_with_the_secret(self):
        (self.dir / "secret").write_text("known to all nodes")
        context = ssl.create_default_context(cafile=self.ours.file)
        context.load_cert_chain(self.ours.sign("client"))
        session = None
        for _ in range(2):
            node = self.start('tls-ca = "authority.pem"\npeer-secret = "secret"\n')
            raw = socket.create_connection(("127.0.0.1", self.port), timeout=60)
            with context.wrap_socket(raw, server_hostname="127.0.0.1", session=session) as s:
                s.sendall(struct.pack(">iiqiqi16s", 44, 0, 0, 10_000, 0, 16, b"") + struct.pack(">iii", 8, 1, WHO_AM_I))
                said = b""
                while b"CN=client" not in said:
                    piece = s.recv(1000)
                    self.assertTrue(piece, said)
                    said += piece
                self.assertEqual(s.session_reused, session is not None)
                session = s.session
            node.kill()
            node.wait()

    def test_the_http_port_speaks_tls(self):
        self.start(f'tls-ca = "authority.pem"\nhttp-port = {self.plain + 2}\nhttp-tls = true\n')
        with self.assertRaises(OSError):
            self.connect().recv(1)  # without a certificate
        self.wait_for_line("secure client port: refused")  # and has counted it
        page = f"https://127.0.0.1:{self.plain + 2}"
        context = ssl.create_default_context(cafile=self.ours.file)
        before = ssl.get_server_certificate(("127.0.0.1", self.plain + 2))
        metrics = harness.Metrics.at_url(page + "/metrics", context)
        self.assertIn(metrics.wait_for("troupe_certificate_days_left", above=0), (59, 60))
        metrics.wait_for("troupe_handshakes_refused_total", equal=1)
        self.assertEqual(harness.run("why", "--slow", f"--node={page}", f"--tls-ca={self.ours.file}")[2], "")
        os.replace(self.ours.sign("fresh"), self.node_file)
        self.wait_for_line("TLS for HTTP: new certificates are in use")
        self.assertNotEqual(ssl.get_server_certificate(("127.0.0.1", self.plain + 2)), before)

    def test_a_certificate_of_our_authority_signs_in_to_the_console(self):
        self.start(f'tls-ca = "authority.pem"\nhttp-port = {self.plain + 2}\nhttp-tls = true\n')
        owner = self.client(self.ours.sign("ann"))
        owner.start(60)
        owner.create("/hers", b"secret", acl=[make_acl("auth", "", all=True)])

        def sees(certificate):
            context = ssl.create_default_context(cafile=self.ours.file)
            if certificate:
                context.load_cert_chain(certificate)
            with urllib.request.urlopen(f"https://127.0.0.1:{self.plain + 2}/console/api/znode?path=/hers", context=context, timeout=60) as said:
                return "data" in json.load(said)

        self.assertTrue(sees(self.ours.sign("ann")))
        self.assertFalse(sees(None))
        self.assertFalse(sees(self.ours.sign("bob")))
        self.assertFalse(sees(Authority(self.dir, "foreign").sign("ann")))

    def test_new_certificates_hold_for_new_connections_and_bad_ones_do_not(self):
        self.start()
        client = self.client()
        client.start(60)
        session = client.client_id
        before = self.connect().getpeercert()["serialNumber"]
        good = self.node_file.read_text()
        self.node_file.write_text("nothing")
        self.wait_for_line("the former certificates stay in use: ")
        self.assertEqual(self.connect().getpeercert()["serialNumber"], before)
        fresh = self.ours.sign("fresh")
        self.assertNotEqual(fresh.read_text(), good)
        os.replace(fresh, self.node_file)
        self.wait_for_line("new certificates are in use")
        self.assertNotEqual(self.connect().getpeercert()["serialNumber"], before)
        self.assertEqual((client.get_children("/"), client.client_id), (["zookeeper"], session))

    def test_files_that_cannot_serve_are_refused_before_the_start(self):
        text = f'[troupe]\ndata-dir = "d"\nclient-port = 0\nsecure-client-port = {self.port}\n'
        (self.dir / "keystore.jceks").write_bytes(b"\xce\xce\xce\xce")
        (self.dir / "empty.pem").touch()
        subprocess.run(["openssl", "x509", "-in", self.dir / "node.pem", "-out", self.dir / "node.crt"], check=True)
        self.ours.make("other")
        subprocess.run(["openssl", "pkey", "-in", self.dir / "node.key", "-aes128", "-passout", "pass:x", "-out", self.dir / "locked.key"],
                       check=True)
        subprocess.run(["openssl", "genpkey", "-quiet", "-algorithm", "RSA", "-out", self.dir / "rsa.key"], check=True)
        for files, why in (('', "'tls-certificate' is missing"),
                           ('tls-certificate = "none.pem"\n', "none.pem: cannot be read: No such file"),
                           ('tls-certificate = "keystore.jceks"\n', "keytool -importkeystore"),
                           ('tls-certificate = "empty.pem"\n', "empty.pem: is empty"),
                           ('tls-certificate = "node.pem"\ntls-key = "node.crt"\n', "node.crt: holds no private key"),
                           ('tls-certificate = "node.pem"\ntls-key = "other.key"\n', "other.key: holds no key of that certificate"),
                           ('tls-certificate = "node.pem"\ntls-key = "rsa.key"\n', "rsa.key: holds no key of that certificate"),
                           ('tls-certificate = "node.pem"\ntls-key = "locked.key"\n', "without a password"),
                           ('tls-certificate = "node.pem"\ntls-client-certificates = "want"\n', "'tls-ca' is missing")):
            with self.subTest(why=why):
                self.assert_refused(harness.run("node", f"--config-file={self.write(text + files)}"), why)
        self.assertFalse((self.dir / "d").exists())

    def test_a_zookeeper_configuration_with_tls_starts_a_node(self):
        zoo_cfg = self.write(f'''tickTime=2000
dataDir={self.dir}/data
admin.enableServer=false
secureClientPort={self.port}
secureClientPortAddress=127.0.0.1
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
ssl.keyStore.location={self.node_file}
ssl.keyStore.password=
ssl.trustStore.location={self.ours.file}
ssl.trustStore.password=
''', "zoo.cfg")
        self.spawn(f"--zoo-cfg={zoo_cfg}")
        self.wait_for_line("node 1 leads epoch")
        client = self.client(self.ours.sign("client"))
        client.start(60)
        self.assertEqual(client.create("/a"), "/a")
        self.log.assert_lacks("is ignored")

    @unittest.skipUnless(shutil.which("javac") and all(map(os.path.exists, CURATOR_CLASSES + JAVA_CLASSES)),
                         "needs Java 25 and Debian's package libcurator-recipes-java")
    def test_curator_stays_at_the_tls_ports_through_a_membership_change_and_a_rolling_restart(self):
        ensemble = harness.Ensemble(3, {"ballast": "false", "tls-certificate": f'"{self.node_file}"', "secure-client-port": 0})
        self.addCleanup(ensemble.close)
        first_port = harness.free_ports(4)

        def restart(node):
            ensemble.kill(node)
            ensemble.restart(node)
            ensemble.wait_for_all()

        for node in ensemble.nodes:
            ensemble.configure(node, {"secure-client-port": first_port + node})
            restart(node)
        servers = ",".join(f"127.0.0.1:{first_port + node}" for node in ensemble.nodes)
        flags = {"client.secure": "true", "clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
                 "ssl.trustStore.location": self.ours.file}
        curator = self.enterContext(subprocess.Popen(
            ["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(CURATOR_CLASSES + JAVA_CLASSES),
             *(f"-Dzookeeper.{key}={value}" for key, value in flags.items()), harness.SOURCE / "tests/migration/TrackingCurator.java", servers],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))
        self.addCleanup(curator.kill)

        def session_and_servers():
            print(file=curator.stdin, flush=True)
            self.assertTrue(select.select([curator.stdout], [], [], 2 * harness.PATIENCE_S)[0], "Curator does not answer")
            return curator.stdout.readline().split()

        session, _ = session_and_servers()
        ensemble.tool("member", "add", "4", f"127.0.0.1:{first_port}", "--observer", "--config-file=" + ensemble.path(1, "node.conf"))
        for node in ensemble.nodes:
            restart(node)
            self.assertEqual(session_and_servers(), [session, servers])


# Those of kazoo and of sockets would bury a failure.
if __name__ == "__main__":
    unittest.main(warnings="ignore")
