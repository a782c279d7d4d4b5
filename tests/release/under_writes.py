"""A client that writes while its servers are upgraded, restarted or scaled."""

import contextlib
import threading
import unittest

from kazoo.exceptions import ConnectionLoss

import harness


class UnderWrites(unittest.TestCase):
    write_pause_s = 0.05

    def wait(self, condition, what):
        harness.wait_until(condition, what)

    @contextlib.contextmanager
    def writes(self, client):
        """The session, its ephemeral znode and every acknowledged write survive the block."""
        session = client.client_id
        ephemeral = client.create("/alive", ephemeral=True, sequence=True)
        acknowledged = []
        done = threading.Event()

        def write():
            while not done.wait(self.write_pause_s):
                with contextlib.suppress(ConnectionLoss):
                    acknowledged.append(client.create("/w", sequence=True)[1:])
        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        try:
            yield
            count = len(acknowledged)
            self.wait(lambda: len(acknowledged) > count or not writer.is_alive(), "writes go on")
            self.assertTrue(writer.is_alive(), "a write has failed")
        finally:
            done.set()
        writer.join()
        self.assertEqual(client.client_id, session)
        self.assertEqual(client.exists(ephemeral).ephemeralOwner, session[0])
        self.assertEqual(len(set(acknowledged)), len(acknowledged))
        self.assertEqual(set(acknowledged) - set(client.get_children("/")), set())
