"""Built-in request types protect the znodes that they create."""

import json

import harness
import secured
from kazoo.exceptions import NoAuthError
from kazoo.security import CREATOR_ALL_ACL, OPEN_ACL_UNSAFE, make_acl


def call(client, name, acl, **request):
    path = "/zookeeper/call/" + name
    reply = client.create(path, json.dumps(request).encode(), acl=acl)
    assert reply.startswith(path + "/"), reply
    return json.loads(reply[len(path) + 1:])


def create_with_each_type(client, home, acl):
    """Returns the new znodes."""
    call(client, "troupe.counter", acl, path=home + "/counter", add=1, create=True)
    entry = call(client, "troupe.lock@1", acl, path=home + "/lock")["entry"]
    call(client, "troupe.bulk-update", acl, items=[{"path": f"{home}/{action}", "action": action} for action in ("create", "put")])
    return [entry] + [f"{home}/{name}" for name in ("counter", "lock", "create", "put")]


class CallAcls(secured.SecuredTest):
    def stranger(self):
        self.ensemble.tool("certs", "--dir=" + self.ensemble.directory, self._testMethodName[:60])
        return self.client(login=self._testMethodName[:60])

    def test_another_identity_cannot_change_what_a_type_has_created(self):
        stranger = self.stranger()
        for node in self.ensemble.nodes:
            owner = self.client(node)
            home = self.place(owner)
            owner.set_acls(home, CREATOR_ALL_ACL)
            paths = create_with_each_type(owner, home, CREATOR_ALL_ACL)
            stranger.sync(home)
            for path in paths:
                self.assertEqual(owner.get_acls(path)[0], [make_acl("x509", "CN=app", all=True)])
                self.assertRaises(NoAuthError, stranger.set, path, b"0")
                self.assertRaises(NoAuthError, stranger.delete, path)
            self.assertEqual(call(owner, "troupe.lock", CREATOR_ALL_ACL, path=home + "/lock")["entry"], paths[0])

    def test_a_call_without_an_acl_creates_open_znodes(self):
        client = self.client()
        for path in create_with_each_type(client, self.place(client), None):
            self.assertEqual(client.get_acls(path)[0], OPEN_ACL_UNSAFE)

    def test_two_identities_share_a_lock_and_nobody_gets_an_unreadable_entry(self):
        owner = self.client()
        home = self.place(owner)
        self.assertRaises(NoAuthError, call, owner, "troupe.lock", [make_acl("world", "anyone", write=True)], path=home)
        self.assertEqual(owner.get_children(home), [])
        entry = call(owner, "troupe.lock", CREATOR_ALL_ACL, path=home)["entry"]
        self.assertEqual(call(self.stranger(), "troupe.lock", CREATOR_ALL_ACL, path=home)["watch"], entry)


if __name__ == "__main__":
    harness.main()
