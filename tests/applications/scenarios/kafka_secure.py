"""Kafka with TLS and a SASL login to the servers, with ACLs on its znodes, and with its own ACLs stored in znodes."""

import subprocess

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError

import events
import harness
from scenarios import kafka

JAAS = """Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="secret"; };
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="kafka" password="secret"; };
"""


class Scenario(kafka.Scenario):
    left_out = tuple(events.LIMITS)
    uses_tls = True
    why_not_secure = "it configures TLS by itself"
    with_acls = True

    def configure_servers(self, servers):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                        "-subj", "/CN=localhost", "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost", "-keyout", "key.pem",
                        "-out", "certificate.pem"], cwd=self.directory, check=True, capture_output=True)
        certificate = self.directory / "certificate.pem"
        both = self.file("both.pem", (self.directory / "key.pem").read_text() + certificate.read_text())
        self.flags = [f"-Djava.security.auth.login.config={self.file('jaas.conf', JAAS)}"]
        servers.flags += self.flags
        for node in servers.nodes:
            with open(servers.path(node, "zoo.cfg"), "a") as file:
                file.write(f"secureClientPort=228{node}\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
                           f"ssl.keyStore.location={both}\nssl.trustStore.location={certificate}\n"
                           "ssl.enabledProtocols=TLSv1.2,TLSv1.3\n"  # Kafka offers only TLS 1.2.
                           "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n")
        self.settings = {"zookeeper.connect": ",".join(f"127.0.0.1:228{node}" for node in servers.nodes) + "/kafka",
                         "zookeeper.ssl.client.enable": "true", "zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
                         "zookeeper.ssl.keystore.location": both, "zookeeper.ssl.truststore.location": certificate,
                         "zookeeper.set.acl": "true", "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
                         "super.users": "User:ANONYMOUS"}

    def own_events(self, server):
        return {"intruder": self.write_without_login}

    def write_without_login(self, _, work):
        client = KazooClient(self.servers.connect)
        self.cleanup.callback(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        topic = f"/kafka/brokers/topics/work-{work.acknowledged[0]}"
        identities = {(acl.id.scheme, acl.id.id) for acl in client.get_acls(topic)[0]}
        assert identities == {("sasl", "kafka"), ("x509", "CN=localhost"), ("world", "anyone")}, identities
        try:
            client.set(topic, b"")
        except NoAuthError:
            return
        raise AssertionError("a client without a login has changed " + topic)
