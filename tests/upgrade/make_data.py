"""Makes a small data directory with an earlier release: make_data.py EXECUTABLE NAME writes NAME.tar.xz and NAME.json here.

The archive holds the data directory of a node that is alone, stopped by kill -9 in the middle of its life: a checkpoint, and
a log that goes on behind it. It also holds the node's backup repository: a base backup, and the archived log after it.
The other file says what clients must find in it.
"""

import base64
import json
import os
import pathlib
import re
import shutil
import sys
import tarfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "ensemble"))
import harness  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402
from kazoo.security import make_acl, make_digest_acl  # noqa: E402

USER, SECRET = "keeper", "secret"


def fill(client, round_of_work):
    """Every kind of change, so often that some stand in the checkpoint and some only in the log."""
    home = client.create("/%s" % round_of_work, b"")
    client.create(home + "/empty", b"")
    client.create(home + "/large", bytes(range(256)) * 20)
    client.create(home + "/\u00fcml\u00e4ut", "\u20ac".encode())
    for i in range(5):
        client.create(home + "/sequence-", b"%d" % i, sequence=True)
    client.delete(home + "/sequence-0000000004")
    for i in range(3):
        client.set(home, b"set %d" % i)
    keeper = make_digest_acl(USER, SECRET, all=True)
    client.create(home + "/guarded", b"x", acl=[keeper, make_acl("world", "anyone", read=True)])
    client.create(home + "/shut", b"y", acl=[keeper])
    client.set_acls(home + "/empty", [make_acl("ip", "127.0.0.1", all=True)])
    client.create(home + "/ephemeral", b"e", ephemeral=True)
    transaction = client.transaction()
    transaction.create(home + "/multi", b"m")
    transaction.set_data(home + "/large", b"small now")
    assert not any(isinstance(r, Exception) for r in transaction.commit())


def found(client, top="/"):
    """path -> [data, stat, ACL] of all znodes."""
    tree, todo = {}, [top]
    while todo:
        path = todo.pop()
        data, stat = client.get(path)
        acls, _ = client.get_acls(path)
        rights = [[a.perms, a.id.scheme, a.id.id] for a in acls]
        tree[path] = [base64.b64encode(data).decode(), list(stat), rights]
        todo += [path.rstrip("/") + "/" + c for c in client.get_children(path)]
    return tree


def begin_backups(ensemble, repository):
    ensemble.down()
    ensemble.configure(1, {"backup": '{to = "%s", log-every = 200ms}' % repository})
    ensemble.up()
    harness.wait_until((repository / "proof.json").exists, "a base backup has been tested")


def main():
    harness.EXECUTABLE, name = sys.argv[1], sys.argv[2]
    ensemble = harness.Ensemble(1, {"snapshot-distance": 20, "max-session-timeout": "24h", "ballast": "false"})
    try:
        repository = pathlib.Path(ensemble.path(1, "repository"))
        repository.mkdir()
        clients = []
        for part in ("checkpoint", "log"):
            client = KazooClient(hosts=ensemble.connect, timeout=20 * 3600)
            client.start()
            client.add_auth("digest", USER + ":" + SECRET)
            fill(client, part)
            clients.append(client)
            if part == "checkpoint":
                begin_backups(ensemble, repository)
        sessions = [[c.client_id[0], base64.b64encode(c.client_id[1]).decode()] for c in clients]
        ensemble.wait_for_metric(1, "checkpoint_count", above=0)
        tree = found(clients[-1])
        last = clients[-1].exists("/log/multi").czxid
        harness.wait_until(lambda: any(int(file.stem[17:], 16) >= last for file in repository.glob("*.log")), "the log is archived")
        ensemble.kill(1)
        for client in clients:
            harness.close_client(client)
        with open(ensemble.path(1, "node.conf")) as conf:
            name_of_ensemble = re.search(r'(?m)^ensemble = "(.*)"', conf.read()).group(1)
        with open(os.path.join(HERE, name + ".json"), "w") as out:  # a line for each znode
            lines = ",\n".join("%s: %s" % (json.dumps(p), json.dumps(tree[p])) for p in sorted(tree))
            out.write('{"ensemble": %s, "sessions": %s, "tree": {\n%s\n}}\n' %
                      (json.dumps(name_of_ensemble), json.dumps(sessions), lines))
        data = ensemble.path(1, "data")
        for local in "lock", "last-start":
            pathlib.Path(data, local).unlink(missing_ok=True)
        with tarfile.open(os.path.join(HERE, name + ".tar.xz"), "w:xz", preset=9) as archive:
            archive.add(data, "data")
            archive.add(repository, "repository")
    finally:
        ensemble.close()
        shutil.rmtree(os.path.join(HERE, "__pycache__"), ignore_errors=True)


if __name__ == "__main__":
    main()
