"""Makes a small data directory with an earlier release: make_data.py EXECUTABLE NAME writes NAME.tar.xz and NAME.json here.

The archive holds the data directory of a standalone node, stopped by kill -9 in the middle of its life: a checkpoint, and
a log that goes on behind it. If the release has backups, it also holds the node's backup repository: a base backup, and the archived log after it.
The other file says what clients must find in it.
"""

import base64
import json
import pathlib
import sys
import tarfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "ensemble"))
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


def open_session(address):
    client = KazooClient(hosts="%s:%d" % address, timeout=20 * 3600)
    client.start()
    client.add_auth("digest", USER + ":" + SECRET)
    return client


def store(name, ensemble, clients, tree, folders, parent):
    """Writes both files. The nodes have been killed, so the sessions of the clients are still open in the data."""
    sessions = [[c._session_id, base64.b64encode(c._session_passwd).decode()] for c in clients]
    for client in clients:
        harness.close_client(client)
    lines = ",\n".join("%s: %s" % (json.dumps(p), json.dumps(tree[p])) for p in sorted(tree))  # a line for each znode
    name.with_suffix(".json").write_text('{"ensemble": %s, "sessions": %s, "tree": {\n%s\n}}\n' %
                                         (ensemble.setting(1, "ensemble"), json.dumps(sessions), lines))
    with tarfile.open(name.with_suffix(".tar.xz"), "w:xz", preset=9) as archive:
        for folder in folders:
            for local in "lock", "last-start":
                pathlib.Path(parent, folder, local).unlink(missing_ok=True)
            archive.add(pathlib.Path(parent, folder), folder)


def begin_backups(ensemble, repository):
    repository.mkdir()
    ensemble.down()
    ensemble.configure(1, {"backup": '{to = "%s", archive-every = 200ms}' % repository})
    ensemble.tool("backup", "init", f"--repository={repository}", check=False)  # The first releases lack the command, and need none.
    ensemble.up()
    harness.wait_until((repository / "proof.json").exists, "a base backup has been tested")


def main():
    harness.EXECUTABLE, name = sys.argv[1], sys.argv[2]
    ensemble = harness.Ensemble(1, {"snapshot-distance": 20, "max-session-timeout": "24h", "ballast": "false"})
    try:
        has_backups = "\n  backup " in ensemble.tool("--help")
        repository = pathlib.Path(ensemble.path(1, "repository"))
        clients = [open_session(ensemble.address(1))]
        fill(clients[0], "checkpoint")
        if has_backups:
            begin_backups(ensemble, repository)
        clients.append(open_session(ensemble.address(1)))
        fill(clients[1], "log")
        ensemble.wait_for_metric(1, "checkpoints_total", above=0)
        tree = found(clients[1])
        last = clients[1].exists("/log/multi").czxid
        if has_backups:
            harness.wait_until(lambda: any(int(file.stem[17:], 16) >= last for file in repository.glob("*.log")), "the log is archived")
        ensemble.kill(1)
        store(HERE / name, ensemble, clients, tree, ["data"] + ["repository"] * has_backups, ensemble.path(1))
    finally:
        ensemble.close()


if __name__ == "__main__":
    main()
