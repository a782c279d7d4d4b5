"""The last row of an epoch vanishes from a transaction log. The zxids alone do not show that."""

import ctypes
import struct

import harness
from online_recovery import RecoveryTest


class Value(ctypes.Structure):
    """MDB_val"""

    _fields_ = (("size", ctypes.c_size_t), ("data", ctypes.c_char_p))


def erase_row(directory, zxid):
    """The key of a row is its last zxid."""
    lmdb = ctypes.CDLL("liblmdb.so.0")

    def call(name, *arguments):
        if code := getattr(lmdb, name)(*arguments):
            raise AssertionError(f"{name} fails with {code}")

    env, txn, table = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_uint()
    call("mdb_env_create", ctypes.byref(env))
    call("mdb_env_set_maxdbs", env, 2)
    call("mdb_env_open", env, directory.encode(), 0, 0o600)
    call("mdb_txn_begin", env, None, 0, ctypes.byref(txn))
    call("mdb_dbi_open", txn, b"records", 0, ctypes.byref(table))
    call("mdb_del", txn, table, ctypes.byref(Value(8, struct.pack("=Q", zxid))), None)
    call("mdb_txn_commit", txn)
    lmdb.mdb_env_close(env)


class LostRows(RecoveryTest):
    def lose_end_of_epoch(self, nodes):
        """Leaves all nodes stopped. Node 1 lacks the transaction that has created /lost, and has a later epoch."""
        e = self.begin(len(nodes))
        client = self.client(1)
        # A large record has a row of its own. The session stays open, so that the epoch ends here.
        zxid = client.exists(client.create("/lost", bytes(5000))).czxid
        for node in nodes:
            e.kill(node)
        e.start(*nodes)
        self.create(1, "/later")
        e.stop(*nodes)
        erase_row(e.path(1, "data", "log"), zxid)
        return e

    def test_a_node_fetches_the_row_from_its_peers(self):
        e = self.lose_end_of_epoch((1, 2, 3))
        e.start(1, 2, 3)
        self.check_one_tree((1, 2, 3), "/lost", "/later")
        e.server_log(1).wait_for("this node fetches them from its peers")

    def test_check_and_backup_refuse_the_log(self):
        e = self.lose_end_of_epoch((1,))
        for command in ("check",), ("backup", "now", f"--repository={harness.new_repository(self.scratch())}"):
            code, out, err = harness.run(*command, f"--data={e.data(1)}")
            self.assertNotEqual(code, 0, out)
            self.assertIn("records between them are missing", out + err)


if __name__ == "__main__":
    harness.main()
