"""Copies of a parent's ACL through a mirror, as the library asks for them, and by the commands at ZooKeeper itself."""

from kazoo.exceptions import InvalidACLError, NoNodeError, RolledBackError
from kazoo.security import OPEN_ACL_UNSAFE, READ_ACL_UNSAFE, make_acl, make_digest_acl

import clients
import harness
from migration_case import MigrationCase

OF_PARENT = [make_acl("troupe", "parent", all=True)]
PRIVATE = [make_digest_acl("ann", "pass", all=True)]
SHARED = PRIVATE + [make_digest_acl("bob", "pass", read=True)]


class ParentAcls(MigrationCase):
    def client(self, address):
        client = clients.connect(address)
        self.addCleanup(harness.close_client, client)
        client.add_auth("digest", "ann:pass")
        return client

    def test_new_znodes_get_the_acl_of_their_parent(self):
        self.start_zookeeper()
        self.troupe.start()
        self.troupe.wait_until_ready()
        direct, mirrored = self.client(self.zookeeper.connect), self.client(self.troupe.host(1))

        def check(acl, *paths):
            direct.sync("/")
            for path in paths:
                self.assertEqual(direct.get_acls(path)[0], acl, path)

        check(OPEN_ACL_UNSAFE, mirrored.create("/open", acl=OF_PARENT))
        direct.create("/app", acl=PRIVATE)
        check(PRIVATE, mirrored.create("/app/entry-", None, OF_PARENT, ephemeral=True, sequence=True))
        self.assertRaises(NoNodeError, mirrored.create, "/missing/a", acl=OF_PARENT)
        direct.create("/read-only", acl=READ_ACL_UNSAFE)
        self.assertRaises(InvalidACLError, mirrored.create, "/read-only/a", acl=OF_PARENT)

        # No request of the pipeline waits for the one before it.
        paths = ["/app/" + "/".join("a" * depth) for depth in range(1, 20)]
        replies = [mirrored.create_async(path, b"data", OF_PARENT) for path in paths]
        replies += [mirrored.set_acls_async("/app", SHARED), mirrored.create_async("/app/later", acl=OF_PARENT)]
        for reply in replies:
            reply.get(timeout=harness.PATIENCE_S)
        check(PRIVATE, *paths)
        check(SHARED, "/app/later")
        self.assertEqual(direct.get(paths[-1])[0], b"data")

        multi = mirrored.transaction()
        for path, acl in ("/app/m", OF_PARENT), ("/app/m/n", OF_PARENT), ("/app/p", PRIVATE), ("/app/p/q", OF_PARENT):
            multi.create(path, b"data", acl)
        multi.commit()
        check(SHARED, "/app/m", "/app/m/n")
        check(PRIVATE, "/app/p/q")
        multi = mirrored.transaction()
        for path in "/app/undone", "/missing/a":
            multi.create(path, acl=OF_PARENT)
        self.assertEqual([type(result) for result in multi.commit()], [RolledBackError, NoNodeError])

        at_zookeeper = "--server=" + self.zookeeper.connect, "--auth=ann:pass"
        for command in ("cli", *at_zookeeper, "create -p /app/shell/a"), ("import", *at_zookeeper, self.write('{"path":"/app/import/a","data":""}', "lines")):
            code, _, errors = harness.run(*command)
            self.assertEqual(code, 0, errors)
        check(SHARED, "/app/shell", "/app/shell/a", "/app/import", "/app/import/a")
        self.passed = True


if __name__ == "__main__":
    harness.main()
