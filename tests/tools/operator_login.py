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
    """Relays connections to a port, and records what the callers send. With `hides_challenges`, it plays a server that gives none."""

    def __init__(self, port, hides_challenges=False):
        self.hides_challenges = hides_challenges
        self.target, self.sent, self.is_over = ("127.0.0.1", port), b"", False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.relay)
        self.thread.start()

    def relay(self):
        with selectors.DefaultSelector() as ready:
            ready.register(self.listener, selectors.EVENT_READ)
            while not self.is_over:
                for key, _ in ready.select(0.1)[:1]:
                    if key.fileobj is self.listener:
                        caller, node = self.listener.accept()[0], socket.create_connection(self.target)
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
            self.sent += data if records else b""
            if self.hides_challenges and not records:
                data = data.replace(b"troupe challenge ", b"not a challenge: ")
            destination.sendall(data)
            return bool(data)
        except ConnectionError:
            return False

    def close(self):
        self.is_over = True
        self.thread.join()


def frames_of(stream):
    while stream:
        end = 4 + int.from_bytes(stream[:4])
        yield stream[4:end]
        stream = stream[end:]


class OperatorLogin(SingleNodeTest):
    def start_with_secret(self, more=""):
        self.write(SECRET, "secret").chmod(0o600)
        self.start(f'peer-secret = "secret"\nensemble = "e"\n{more}')
        self.config = f"--config-file={self.dir}/node.conf"

    def recorder(self, port, **options):
        recorder = Recorder(port, **options)
        self.addCleanup(recorder.close)
        return recorder

    def record(self, *commands):
        """Returns what these commands have sent."""
        recorder = self.recorder(self.port)
        for command in commands:
            code, output, errors = harness.run(*command, self.config, "--server=" + recorder.address)
            self.assertEqual(code, 0, output + errors)
        return recorder.sent

    def log_in(self, scheme, secret):
        login = struct.pack(">i", 0) + raw.string(scheme) + raw.string(secret)
        return self.session().request(raw.AUTH, login, raw.AUTH_XID)[0]

    def test_a_recorded_login_is_useless(self):
        self.start_with_secret()
        sent = self.record(WITH_SESSION, WITHOUT_SESSION)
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
        order = next(frame for frame in frames_of(self.record(WITHOUT_SESSION)) if re.search(PROOF, frame))
        with raw.RawClient(("127.0.0.1", self.port)) as caller:
            caller.send_frame(order.replace(raw.string(re.search(PROOF, order)[0]), raw.string(TOKEN)))
            self.assertIn(b"only a superuser may run this command", caller.receive_frame())

    def test_a_client_port_without_a_challenge_gets_no_token(self):
        self.start_with_secret()
        for command, error in (WITH_SESSION, "gives no challenge"), (WITHOUT_SESSION, "does not know this command"):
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
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "127.0.0.1")[0], 0)
        self.start_with_secret(f'secure-client-port = {self.port + 1}\ntls-certificate = "127.0.0.1.pem"')
        command = *WITHOUT_SESSION, self.config, f"--tls-ca={self.dir}/ca.pem"
        code, output, errors = harness.run(*command, f"--server=127.0.0.1:{self.port + 1}")
        self.assertEqual(code, 0, output + errors)

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.dir / "127.0.0.1.pem")
        listener = self.enterContext(context.wrap_socket(socket.create_server(("127.0.0.1", 0)), server_side=True))
        listener.settimeout(harness.PATIENCE_S)
        running = threading.Thread(target=harness.run, args=(*command, "--server=127.0.0.1:%d" % listener.getsockname()[1]))
        running.start()
        self.addCleanup(running.join)
        with listener, listener.accept()[0] as caller:
            first_order = caller.recv(65536)
        self.assertNotIn(TOKEN, first_order)
        self.assertIn(b"troupe operator challenge", first_order)


harness.main()
