"""Commands prove that they have `peer-secret`, and send nothing that gives a listener the same rights."""
import hmac
import re
import selectors
import socket
import ssl
import struct
import threading

import harness
import raw_client as raw
from single_node import SingleNodeTest

SECRET = "the secret of these nodes"
TOKEN = hmac.new(SECRET.encode(), b"troupe operator of e", "sha256").hexdigest().encode()
AUTH_FAILED = -115
PROOF = rb"troupe challenge \d+ \w{64} \w{64}"
WITH_SESSION = "limit", "set", "digest:batch", "--requests=5"
WITHOUT_SESSION = "migrate", "back", "--cancel"


class Recorder:
    """Relays connections to a port, and records what the callers send.

    With `hides_challenges`, it plays a server that gives none. With `tls`, it serves its callers with that context."""

    def __init__(self, port, hides_challenges=False, tls=None):
        self.hides_challenges, self.tls = hides_challenges, tls
        self.target, self.messages, self.is_over = ("127.0.0.1", port), [], False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.relay)
        self.thread.start()

    @property
    def sent(self):
        return b"".join(self.messages)

    def relay(self):
        with selectors.DefaultSelector() as ready:
            ready.register(self.listener, selectors.EVENT_READ)
            while not self.is_over:
                for key, _ in ready.select(0.1)[:1]:
                    if key.fileobj is self.listener:
                        caller, node = self.listener.accept()[0], socket.create_connection(self.target)
                        if self.tls:
                            caller = self.tls.wrap_socket(caller, server_side=True)
                        ready.register(caller, selectors.EVENT_READ, (node, True))
                        ready.register(node, selectors.EVENT_READ, (caller, False))
                    elif not self.forward(key.fileobj, *key.data):
                        for end in key.fileobj, key.data[0]:
                            ready.unregister(end)
                            end.close()
            for key in ready.get_map().values():
                key.fileobj.close()

    def forward(self, source, destination, records):
        try:
            data = source.recv(65536)
            if records:
                self.messages.append(data)
            elif self.hides_challenges:
                data = data.replace(b"troupe challenge ", b"not a challenge: ")
            destination.sendall(data)
            return bool(data)
        except (ConnectionError, ssl.SSLError):
            return False

    def close(self):
        self.is_over = True
        self.thread.join()


class OperatorLogin(SingleNodeTest):
    def start_with_secret(self, more=""):
        self.write(SECRET, "secret").chmod(0o600)
        self.start(f'peer-secret = "secret"\nensemble = "e"\n{more}')
        self.config = f"--config-file={self.dir}/node.conf"

    def recorder(self, port, **options):
        recorder = Recorder(port, **options)
        self.addCleanup(recorder.close)
        return recorder

    def record(self, *commands, tls=None):
        recorder = self.recorder(self.port, tls=tls)
        for command in commands:
            code, output, errors = harness.run(*command, self.config, "--server=" + recorder.address)
            self.assertEqual(code, 0, output + errors)
        return recorder

    def log_in(self, scheme, secret):
        login = struct.pack(">i", 0) + raw.string(scheme) + raw.string(secret)
        return self.session().request(raw.AUTH, login, raw.AUTH_XID)[0]

    def test_a_recorded_login_is_useless(self):
        self.start_with_secret()
        sent = self.record(WITH_SESSION, WITHOUT_SESSION).sent
        self.assertNotIn(TOKEN, sent)
        proofs = re.findall(PROOF, sent)
        self.assertGreaterEqual(len(proofs), 2)
        for proof in proofs:
            self.assertEqual(self.log_in("operator", proof), AUTH_FAILED)

    def test_the_token_is_not_a_login(self):
        self.start_with_secret(f"http-port = {self.port + 1}")
        for scheme, secret in ("operator", TOKEN), ("http", TOKEN + b"\n"), ("http", b"\n"):
            with self.subTest(scheme=scheme, secret=secret):
                self.assertEqual(self.log_in(scheme, secret), AUTH_FAILED)

    def test_an_order_with_the_token_is_refused(self):
        self.start_with_secret()
        order = next(one[4:] for one in self.record(WITHOUT_SESSION).messages if re.search(PROOF, one))  # without its length
        with raw.RawClient(("127.0.0.1", self.port)) as caller:
            caller.send_frame(order.replace(raw.string(re.search(PROOF, order)[0]), raw.string(TOKEN)))
            self.assertIn(b"only a superuser may run this command", caller.receive_frame())

    def test_a_client_port_without_a_challenge_gets_no_token(self):
        self.start_with_secret()
        for command, error in (WITH_SESSION, "gives no challenge"), ((*WITHOUT_SESSION, "--wait=1"), "does not know this command"):
            with self.subTest(command):
                recorder = self.recorder(self.port, hides_challenges=True)
                _, output, errors = harness.run(*command, self.config, "--server=" + recorder.address)
                self.assertNotIn(TOKEN, recorder.sent)
                self.assertIn(error, output + errors)

    def test_an_actor_port_without_a_challenge_gets_no_token(self):
        self.start_with_secret(f"actor-port = {self.port + 1}")
        recorder = self.recorder(self.port + 1, hides_challenges=True)
        text = (self.dir / "node.conf").read_text().replace(f"actor-port = {self.port + 1}", "actor-port = " + recorder.address.split(":")[1])
        _, output, errors = harness.run("cli", f"--config-file={self.write(text, 'relayed.conf')}", "ask", "anybody", "{}")
        self.assertNotIn(TOKEN, recorder.sent)
        self.assertIn("gives no challenge", output + errors)

    def test_an_order_with_tls_answers_a_challenge_too(self):
        self.start_with_secret()
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "--server-auth", "127.0.0.1")[0], 0)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.dir / "127.0.0.1.pem")
        sent = self.record((*WITHOUT_SESSION, f"--tls-ca={self.dir}/ca.pem"), tls=context).sent
        self.assertNotIn(TOKEN, sent)
        self.assertRegex(sent, PROOF)


harness.main()
