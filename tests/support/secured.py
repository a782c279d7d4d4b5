"""Ensembles of `troupe up --secure`: TLS on every port, and no client without a certificate."""

import os
import pathlib
import socket
import ssl
import subprocess

import harness
import ports

PEM_FILE, SEPARATE_KEY, KEY_STORE = FORMS = ("pem-file", "separate-key", "key-store")
METRICS_DISTANCE = 1750
STORE_PASSWORD = "store password"


def openssl(*arguments):
    subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True)


def convert(folder, form):
    """Replaces node.pem of a node's folder by the files of another form. Returns the settings that name them."""
    pem = folder / "node.pem"
    if form == PEM_FILE:
        return {}
    if form == SEPARATE_KEY:
        openssl("x509", "-in", pem, "-out", folder / "node.crt")
        openssl("pkey", "-in", pem, "-out", folder / "node.key")
        own = {"certificate": '"node.crt"', "key": '"node.key"'}
        metrics = {"metrics-" + key: value for key, value in own.items()}
        pem.unlink()
    else:
        openssl("pkcs12", "-export", "-in", pem, "-out", folder / "node.p12", "-passout", "pass:" + STORE_PASSWORD)
        (folder / "node.password").touch(0o600)
        (folder / "node.password").write_text(STORE_PASSWORD + "\n")
        own = {"certificate": '"node.p12"', "key-password-file": '"node.password"'}
        metrics = {"metrics-certificate": '"node.p12"', "metrics-key-password": f'"{STORE_PASSWORD}"'}
        pem.unlink()
    return {**{prefix + key: value for prefix in ("tls-", "peer-tls-") for key, value in own.items()}, **metrics}


class SecuredEnsemble(harness.Ensemble):
    """`forms`: how the nodes store their certificates; one of FORMS for all nodes, or a sequence with one for each node.

    With `name="localhost"`, the certificates and `members` have that name, and no certificate names 127.0.0.1, as in production.
    The clients are "admin", a superuser, and "app". `harness.four_letter_word` and all that builds on it use the certificate of "app".
    The root is opened and /app is deleted, so that tests can create znodes anywhere, unless `keeps_root_locked` is set.
    """

    keeps_root_locked = False

    def __init__(self, size=3, settings=None, forms=PEM_FILE, name="127.0.0.1"):
        self.name = name
        self.forms = [forms] * size if isinstance(forms, str) else list(forms)
        super().__init__(size, settings)

    @property
    def ca(self):
        return os.path.join(self.directory, "ca.pem")

    def certificate(self, client="admin"):
        """The file with a client's certificate and key."""
        return os.path.join(self.directory, client + ".pem")

    def login(self, client="admin"):
        """The options of a command."""
        return ["--tls-ca=" + self.ca, "--tls-certificate=" + self.certificate(client)]

    def kazoo_options(self, client="app"):
        return {"use_ssl": True, "ca": self.ca, "certfile": self.certificate(client), "keyfile": self.certificate(client)}

    def tls_context(self, client="app"):
        """With None, the context has no certificate."""
        context = ssl.create_default_context(cafile=self.ca)
        if client:
            context.load_cert_chain(self.certificate(client))
        return context

    def open_socket(self, node, client="app"):
        plain = socket.create_connection(self.address(node), harness.PATIENCE_S)
        return self.tls_context(client).wrap_socket(plain, server_hostname=self.name)

    def url(self, node, path, port_key="http-port"):
        return f"https://{self.name}:{self.setting(node, port_key)}{path}"

    def claim_ports(self):
        return ports.claim(self.size, (*ports.OF_NODES, METRICS_DISTANCE))

    def _up(self, settings):
        settings = dict(settings or {})
        # All nodes get a new address below. A repository that they had used before could then get a second timeline.
        late = {"backup": settings.pop("backup")} if self.name != "127.0.0.1" and "backup" in settings else {}
        connect = super()._up(settings)
        if not self.keeps_root_locked:
            self.tool("cli", "--dir=" + self.directory, "delete /app\nsetAcl / world:anyone:cdrwa; "
                      "setAcl /zookeeper world:anyone:cdrwa; setAcl /zookeeper/quota world:anyone:cdrwa")
        if self.name == "127.0.0.1" and set(self.forms) == {PEM_FILE}:
            return connect
        self.down()
        for node, form in enumerate(self.forms, 1):
            folder = pathlib.Path(self.path(node))
            if self.name != "127.0.0.1":
                self.tool("certs", "--dir=" + self.directory, "--server-auth", self.name)
                os.rename(self.certificate(self.name), folder / "node.pem")
                text = (folder / "node.conf").read_text()
                (folder / "node.conf").write_text(text.replace(', address = "127.0.0.1:', f', address = "{self.name}:'))
            self.configure(node, {**convert(folder, form), **late})
        if late:
            self.tool("backup", "init", f"--config-file={self.path(1, 'node.conf')}")
        return self.up()

    def up(self, *more):
        output = self.tool("up", "--secure", f"--nodes={self.size}", "--dir=" + self.directory, f"--base-port={self.base_port}", *more)
        connect = output.splitlines()[-1].replace("127.0.0.1", self.name)
        context = self.tls_context()
        context.check_hostname = False  # Tests also dial 127.0.0.1 where the certificates do not name it.
        harness.TLS_PORTS.update({port: context for _, port in harness.parse(connect)})
        harness.External(connect).wait_for_all()
        return connect

    def close(self, failed=False):
        for node in range(self.size):
            harness.TLS_PORTS.pop(self.base_port + node, None)
        super().close(failed)


class SecuredTest(harness.EnsembleTest):
    """Tests that share one secured ensemble. The class may set `size`, `settings`, `forms` and `name`."""

    forms = PEM_FILE
    name = "127.0.0.1"

    @classmethod
    def setUpClass(cls):
        cls.ensemble = SecuredEnsemble(cls.size, cls.settings, cls.forms, cls.name)

    def client(self, node=None, timeout=10.0, login="app", **options):
        return super().client(node, timeout, **{**self.ensemble.kazoo_options(login), **options})
