"""ZooKeeper's data become Troupe's and go back, compared znode by znode between real servers; living sessions go on."""

import struct
import unittest

import harness
import raw_client
import zoo_servers

CREATE_CONTAINER, CREATE_TTL = 19, 21
SESSION_MS = 100000


def standalone_zookeeper(lines=""):
    return zoo_servers.ZooKeeper("maxSessionTimeout=120000\nextendedTypesEnabled=true\nforceSync=no\n" + lines,
                                 ["-Dznode.container.checkIntervalMs=500"], size=1)


class Imported(harness.Ensemble):
    """An ensemble whose nodes begin with the same data of ZooKeeper."""

    def __init__(self, dataDir, size=3):
        self.source = dataDir
        super().__init__(size)

    def _up(self, settings):
        self.said = self.tool("import", "--zookeeper=" + self.source, "--accept-data-loss",
                              *("--into=" + self.path(n, "data") for n in range(1, self.size + 1)))
        return super()._up(settings)


def everything(address):
    """path -> (data, Stat, ACL) of every znode, as somebody who knows its password sees them."""
    from kazoo.client import KazooClient
    client = KazooClient(hosts="%s:%d" % address, auth_data=[("digest", "ann:pass")])
    client.start(timeout=harness.PATIENCE_S)
    try:
        client.sync("/")
        out, todo = {}, ["/"]
        while todo:
            asked = [(path, client.get_async(path), client.get_acls_async(path), client.get_children_async(path))
                     for path in todo]
            todo = []
            for path, data, acls, children in asked:
                out[path] = data.get(timeout=harness.PATIENCE_S) + (acls.get(timeout=harness.PATIENCE_S)[0],)
                todo += [path.rstrip("/") + "/" + c for c in children.get(timeout=harness.PATIENCE_S)]
        return out
    finally:
        harness.close_client(client)


def fill(server):
    """Znodes of every kind, written while snapshots are taken."""
    from kazoo.client import KazooClient
    from kazoo.security import make_acl, make_digest_acl
    client = KazooClient(hosts=server.connect, auth_data=[("digest", "ann:pass")])
    client.start(timeout=harness.PATIENCE_S)
    client.create("/bytes", bytes(range(256)))
    client.create("/empty", b"")
    client.create("/grüße/\u4f60\u597d", b"unicode", makepath=True)
    client.create("/secret", b"s", acl=[make_digest_acl("ann", "pass", all=True), make_acl("world", "anyone", read=True)])
    client.create("/counter", b"")
    client.ensure_path("/zookeeper/quota/counter")
    client.create("/zookeeper/quota/counter/zookeeper_limits", b"count=5000,bytes=-1")
    client.create("/zookeeper/quota/counter/zookeeper_stats", b"count=1,bytes=0")
    pending = []
    for i in range(1500):
        pending.append(client.create_async("/counter/s-", b"%d" % i, sequence=True))
        pending.append(client.set_async("/empty", b"%d" % i))
        if i % 3 == 0:
            pending.append(client.delete_async("/counter/s-%010d" % (i // 2)))
        if i % 50 == 0:
            pending.append(client.create_async("/secret/%d" % i, b"", acl=[make_digest_acl("ann", "pass", all=True)]))
            pending.append(client.set_acls_async("/secret/%d" % (i - i % 100), [make_digest_acl("ann", "pass", read=True,
                                                                                                admin=True)]))
    client.create("/gone", b"", ephemeral=True)
    transaction = client.transaction()
    transaction.create("/together", b"")
    transaction.create("/together/a", b"1")
    transaction.set_data("/empty", b"last")
    transaction.create("/together/b", b"2")
    transaction.delete("/together/a")
    transaction.commit()
    failing = client.transaction()
    failing.create("/never", b"")
    failing.delete("/missing")
    failing.commit()
    for result in pending:
        result.wait(harness.PATIENCE_S)
    harness.close_client(client)


class Session:
    """A session that outlives its servers."""

    def __init__(self, server):
        self.client = raw_client.RawClient(server.address(1))
        self.id, self.password = self.client.connect(timeout_ms=SESSION_MS)[1:3]

    def close(self):
        self.client.socket.close()

    def finds(self, path):
        self.client.send_request(raw_client.EXISTS, raw_client.string(path) + b"\0")
        _, _, error, _ = self.client.receive()
        return error == 0

    def resume(self, address):
        self.close()
        self.client = raw_client.RawClient(address)
        return self.client.connect(session=self.id, password=self.password, timeout_ms=SESSION_MS)


@unittest.skipUnless(zoo_servers.installed, zoo_servers.NEEDS)
class ZooKeeperData(unittest.TestCase):
    def assert_same(self, before, after):
        self.assertEqual(sorted(before), sorted(after))
        for path in before:
            if path != "/zookeeper/config":  # of the old servers
                self.assertEqual(before[path], after[path], path)

    def test_data_and_living_sessions_move_to_troupe_after_a_kill_and_back_again(self):
        server = standalone_zookeeper("snapCount=400")
        self.addCleanup(server.close)
        server.up()
        fill(server)
        session = Session(server)
        self.addCleanup(session.close)
        session.client.request(raw_client.CREATE, raw_client.create_body("/alive", b"e", 1))
        session.client.request(CREATE_CONTAINER, raw_client.create_body("/container", b"", 4))
        session.client.request(CREATE_TTL, raw_client.create_body("/ttl", b"", 5) + struct.pack(">q", 10**9))
        self.assertGreater(len(list(server.data(1).glob("version-2/snapshot.*"))), 2, "snapshots were to be taken while znodes were written")
        before = everything(server.address(1))
        server.kill()

        troupe = Imported(str(server.data(1)))
        self.addCleanup(troupe.close)
        self.assertIn("1 container and 1 znode with a TTL", troupe.said)
        troupe.wait_for_all()
        for node in troupe.nodes:
            self.assert_same(before, everything(troupe.address(node)))
        self.assertEqual(session.resume(troupe.address(2))[1], session.id)
        session.client.request(raw_client.CREATE, raw_client.create_body("/written-by-troupe", b"x", 1))
        now = everything(troupe.address(1))
        self.assertEqual(now["/written-by-troupe"][1].ephemeralOwner, session.id)
        troupe.down()
        lines = troupe.tool("export", "--data=" + troupe.path(1, "data")).splitlines()
        self.assertIn('{"path":"/container","data":"","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}],"container":true}', lines)
        self.assertIn('{"path":"/ttl","data":"","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}],"ttl":1000000000}', lines)

        back = standalone_zookeeper()
        self.addCleanup(back.close)
        export = "export", *("--data=" + troupe.path(node, "data") for node in troupe.nodes), "--zookeeper=%s" % back.data(1)
        code, _, err = harness.run(*export)
        self.assertEqual(code, 2)
        self.assertIn("1 znode with a TTL, which ZooKeeper deletes", err)
        troupe.tool(*export, "--extended-types-enabled")
        back.up()
        self.assert_same(now, everything(back.address(1)))
        self.assertEqual(session.resume(back.address(1))[1], session.id)
        session.client.request(raw_client.DELETE, raw_client.string("/written-by-troupe") + struct.pack(">i", -1))
        session.client.request(raw_client.CREATE, raw_client.create_body("/container/child"))
        session.client.request(raw_client.DELETE, raw_client.string("/container/child") + struct.pack(">i", -1))
        harness.wait_until(lambda: not session.finds("/container"), "ZooKeeper has deleted the emptied container")


if __name__ == "__main__":
    harness.main()
