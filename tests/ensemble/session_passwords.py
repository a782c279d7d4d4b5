"""Where a login is demanded, a session's id does not give its password away."""

import struct

from kazoo.client import KazooClient

import harness
from raw_client import Closed, RawClient

JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="ann-secret" user_bob="bob-secret"; };'


def zookeepers_password(session):
    """java.util.Random, seeded as ZooKeeper seeds it."""
    multiplier, mask = 0x5DEECE66D, 2**48 - 1
    state = (session ^ 0xB3415C00 ^ multiplier) & mask
    password = b""
    for _ in range(4):
        state = (state * multiplier + 0xB) & mask
        password += struct.pack("<I", state >> 16)
    return password


class SecretPasswords(harness.CommandTest):
    def start(self, settings, level):
        jaas = self.write(JAAS, "jaas.conf")
        jaas.chmod(0o600)
        self.ensemble = harness.Ensemble(3, {"ballast": "false", "sasl-users": f'"{jaas}"', "enforce-auth-schemes": '["sasl"]', **settings})
        self.addCleanup(self.ensemble.close)
        for node in self.ensemble.nodes:
            self.ensemble.wait_for_metric(node, "ensemble_level", equal=level)

    def log_in(self, user):
        login = {"mechanism": "DIGEST-MD5", "username": user, "password": user + "-secret"}
        client = KazooClient(self.ensemble.connect, timeout=40, sasl_options=login)
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        return client

    def resumes_at(self, node, session, password):
        with RawClient(self.ensemble.address(node)) as client:
            try:
                return client.connect(session=session, password=password, timeout_ms=40000)[1] == session
            except Closed:
                return False

    def test_the_owner_of_a_lock_cannot_be_impersonated_and_keeps_its_session_through_a_restart(self):
        self.start({}, level=10)
        ann, bob = self.log_in("ann"), self.log_in("bob")
        ann.create("/lock", ephemeral=True)
        session, secret = ann.client_id
        bob.sync("/lock")
        guess = zookeepers_password(bob.exists("/lock").ephemeralOwner)
        nodes = self.ensemble.nodes
        self.assertEqual([self.resumes_at(node, session, guess) for node in nodes], [False] * 3)

        for node in nodes:
            self.ensemble.kill(node)
        for node in nodes:
            self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.assertEqual([self.resumes_at(node, session, guess) for node in nodes], [False] * 3)
        harness.wait_until(lambda: ann.connected, "the owner has reconnected")
        self.assertEqual(ann.retry(ann.exists, "/lock").ephemeralOwner, session)
        self.assertEqual(ann.client_id, (session, secret))

    def test_below_level_10_a_session_has_zookeepers_password(self):
        self.start({"max-feature-level": 9}, level=9)
        session, password = self.log_in("ann").client_id
        self.assertEqual(password, zookeepers_password(session))


if __name__ == "__main__":
    harness.main()
