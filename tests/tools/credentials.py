"""Each scheme at each port, with a right, a wrong and a revoked credential; and commands that must not step down from TLS."""
import base64
import codecs
import contextlib
import hashlib
import http.client
import json
import re
import ssl
import struct
import subprocess

from kazoo.security import make_digest_acl_credential

import harness
import raw_client as raw
import secure_port
from single_node import SingleNodeTest

SASL = 102
PORTS = ("client", "secure-client", "actor", "secure-actor", "http")
# For each scheme: the ports that have it, then a superuser's credential, a wrong one, and the one that a reload puts in its place.
SCHEMES = {"digest": (PORTS, "super:old", "super:wrong", "super:new"),
           "sasl": (PORTS, "ann:old", "ann:wrong", "ann:new"),
           "x509": (("secure-client", "secure-actor", "http"), "old", "wrong", "new")}


class ActorClient(raw.RawClient):
    def exchange(self, text):
        def convert(how, name, message):
            return subprocess.check_output(["capnp", "convert", "--short", how, harness.SOURCE / "schema/client.capnp", name], input=message)
        message = convert("text:binary", "FromClient", text.encode())
        self.send(struct.pack("<IHH", len(message), 5, 0) + message)
        return convert("binary:text", "ToClient", self._take(struct.unpack("<I4x", self._take(8))[0]))

    def connect(self):
        self.exchange("(hello = (timeoutMs = 30000))")

    def request(self, op, body=b"", xid=None):
        self.xid += 1
        answer = self.exchange(f'(requests = [(call = {self.xid}, op = {op}, body = 0x"{body.hex()}")])')
        data = re.search(rb'body = "(.*)"', answer)
        return int(re.search(rb"error = (-?\d+)", answer)[1]), codecs.escape_decode(data[1])[0] if data else b""


def digest_md5_response(challenge, login):
    def md5(data):
        return hashlib.md5(data).hexdigest()
    user, password = login.split(":")
    nonce = re.search(rb'nonce="(.*?)"', challenge)[1].decode()
    uri = "zookeeper/zk-sasl-md5"
    key = md5(hashlib.md5(f"{user}:zk-sasl-md5:{password}".encode()).digest() + f":{nonce}:c".encode())
    proof = md5(f"{key}:{nonce}:00000001:c:auth:{md5(b'AUTHENTICATE:' + uri.encode())}".encode())
    return f'username="{user}",realm="zk-sasl-md5",nonce="{nonce}",nc=00000001,cnonce="c",digest-uri="{uri}",response={proof},qop=auth'


class Credentials(SingleNodeTest):
    def setUp(self):
        super().setUp()
        self.ca = secure_port.Authority(self.dir)
        for name in "node", "old", "wrong", "new":
            self.ca.sign(name)
        self.ports = {name: self.port + index for index, name in enumerate(PORTS)}

    def settings(self, scheme, password, http_tls="true"):
        self.write(f'Server {{ x.DigestLoginModule required user_ann="{password}"; }};', password + ".jaas")
        return "\n".join([*(f"{name}-port = {self.ports[name]}" for name in PORTS[1:]),
                          'tls-certificate = "node.pem"', 'tls-ca = "authority.pem"', 'tls-client-certificates = "want"',
                          f"http-tls = {http_tls}", 'audit = "audit"', 'audit-format = "json"', f'enforce-auth-schemes = ["{scheme}"]',
                          f'sasl-users = "{password}.jaas"', 'sasl-super-user = "ann"', f'x509-super-user = "CN={password}"',
                          f'super-digest = "{make_digest_acl_credential("super", password)}"'])

    def context(self, scheme, credential):
        context = ssl.create_default_context(cafile=self.ca.file)
        if scheme == "x509":
            context.load_cert_chain(self.dir / f"{credential}.pem")
        return context

    def console(self, scheme, credential, target, body=None):
        headers = {} if scheme == "x509" else {"Authorization": "Basic " + base64.b64encode(credential.encode()).decode()}
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.ports["http"], context=self.context(scheme, credential))) as web:
            web.request("GET" if body is None else "POST", "/console/api/" + target, body, headers)
            response = web.getresponse()
            return response.status, json.load(response)

    def can_write(self, port, scheme, credential):
        if port == "http":
            return self.console(scheme, credential, "set?path=/", "x")[0] == 200
        with (ActorClient if "actor" in port else raw.RawClient)(("127.0.0.1", self.ports[port])) as client:
            if "secure" in port:
                client.socket = self.context(scheme, credential).wrap_socket(client.socket, server_hostname="127.0.0.1")
            client.connect()
            if scheme == "digest":
                client.request(raw.AUTH, bytes(4) + raw.string(scheme) + raw.string(credential), raw.AUTH_XID)
            if scheme == "sasl":
                challenge = client.request(SASL, raw.string(""))[1]
                if client.request(SASL, raw.string(digest_md5_response(challenge, credential)))[0] != 0:
                    return False
            return client.request(raw.SET_DATA, raw.string("/") + raw.string("x") + struct.pack(">i", -1))[0] == 0

    def audited_until(self, operation):
        """The entries since the last call, as (operation, result)."""
        def read():
            lines = (self.dir / "audit").read_text().split("\n")[self.audited:-1]
            entries = [(entry["operation"], entry["result"]) for entry in map(json.loads, lines)]
            return entries if operation in dict(entries) else None
        entries = harness.wait_until(read, operation + " is audited")
        self.audited += len(entries)
        return entries

    def check_ports(self, scheme, credential, is_right):
        for port in SCHEMES[scheme][0]:
            with self.subTest(port=port, credential=credential):
                self.assertEqual(self.can_write(port, scheme, credential), is_right)
                if scheme == "sasl" and not is_right:
                    self.assertEqual(self.audited_until("addAuth"), [("addAuth", "failure")])
                    continue
                # Any digest and any certificate of the CA is an identity, so only the write fails.
                *logins, write = self.audited_until("setData")
                self.assertEqual(write, ("setData", "success" if is_right else "failure"))
                if logins or port != "http":  # HTTP may still have the session of an earlier request
                    self.assertEqual(logins, [("addAuth", "success")])

    def check_scheme(self, scheme):
        _, right, wrong, successor = SCHEMES[scheme]
        self.start(self.settings(scheme, "old"))
        self.assertEqual(self.console(scheme, right, "set-acl?path=/", '[{"scheme":"world","id":"anyone","permissions":"r"}]')[0], 200)
        self.audited = 0
        self.assertIn(("addAuth", "success"), self.audited_until("setAcl"))
        self.check_ports(scheme, wrong, False)
        self.check_ports(scheme, right, True)
        self.configure(self.settings(scheme, "new"))
        self.reload()
        self.check_ports(scheme, right, False)
        self.check_ports(scheme, successor, True)

    def test_digest(self):
        self.check_scheme("digest")

    def test_x509(self):
        self.check_scheme("x509")

    def test_sasl(self):
        self.check_scheme("sasl")
        self.assertFalse(self.can_write("http", "sasl", "unknown:new"))
        self.assertEqual(self.audited_until("addAuth"), [("addAuth", "failure")])
        self.console("sasl", "ann:new", "set-acl?path=/", '[{"scheme":"auth","id":"","permissions":"r"}]')
        self.assertEqual([entry["scheme"] for entry in self.console("sasl", "ann:new", "znode?path=/")[1]["acl"]], ["sasl"])
        self.assertNotEqual(self.session().request(raw.AUTH, bytes(4) + raw.string("http") + raw.string("\nann:new"), raw.AUTH_XID)[0], 0)

    def test_no_command_steps_down_from_tls(self):
        self.start(self.settings("digest", "old", http_tls="false"))
        login = (f"--tls-ca={self.ca.file}", "--auth=super:old")
        web = f"127.0.0.1:{self.ports['http']}"
        secure = f"--server=127.0.0.1:{self.ports['secure-client']}"
        harness.wait_until(lambda: web in harness.run("status", "--json", secure, *login)[1], "the node reports its HTTP port")
        for place in secure, f"--config-file={self.dir}/node.conf", "--node=" + web:
            for command in ("top",), ("why", "--slow"):
                code, _, err = harness.run(*command, place, *login)
                self.assertNotEqual(code, 0)
                self.assertIn("--node=http://", err)
        plain = (f"--server=127.0.0.1:{self.port}", f"--tls-certificate={self.dir}/old.pem", "--auth=super:old")
        for command in ("cli", *plain, "ls", "/"), ("export", *plain), ("status", *plain):
            self.assertIn("needs --tls-ca", harness.run(*command)[2])
        code, out, err = harness.run("top", "--node=http://" + web, login[0], "--auth=super:old\n")
        self.assertEqual((code, "A superuser" in out), (0, False), err)

    def test_status_with_tls_has_findings_without_diag(self):
        self.start(self.settings("digest", "old", http_tls="false") + '\nfour-letter-words = ["srvr"]')
        command = ("status", f"--config-file={self.dir}/node.conf", f"--tls-ca={self.ca.file}")
        harness.wait_until(lambda: "backup-not-configured" in harness.run(*command)[1], "the status has a finding")

    def test_migrate_refuses_a_certificate_without_a_ca(self):
        code, _, err = harness.run("migrate", "check", f"--zookeeper=127.0.0.1:{self.port}", f"--zookeeper-tls-certificate={self.dir}/old.pem")
        self.assertEqual(code, 2)
        self.assertIn("requires --zookeeper-tls-ca", err)

    def test_a_jaas_file_without_a_login_is_an_error(self):
        options = (f"--server=127.0.0.1:{self.port}", f"--jaas={self.write('', 'empty')}")
        for command in ("cli", *options, "ls", "/"), ("export", *options), ("migrate", "check", f"--zookeeper=127.0.0.1:{self.port}", options[1]):
            code, _, err = harness.run(*command)
            self.assertNotEqual(code, 0)
            self.assertIn("has no login", err)


harness.main()
