"""Faults that show that a scenario can fail. They are added to an ordinary event, and only the ordinary checks may find them."""

import os
import re
import signal

from kazoo.exceptions import KazooException

import harness
from application import Application, wait_for
from servers import ephemeral_owners, superuser

LOST_ZNODES = 3


def lost_znodes(application: Application) -> None:
    with superuser(application.servers.connect) as client:
        tree = harness.tree_through(client)
        paths = sorted(filter(re.compile(application.work_znodes).fullmatch, tree), key=lambda path: tree[path][1].czxid)
        if not paths:
            raise ValueError("no znode matches the scenario's work_znodes; choose another sabotage")
        for path in paths[:LOST_ZNODES]:
            client.delete(path, recursive=True)
            print(f"    deleted {path}", flush=True)


def expired_session(application: Application) -> None:
    session, pid = max(application.sessions.followed.items())
    os.kill(pid, signal.SIGSTOP)
    wait_for(lambda: session not in ephemeral_owners(application.servers.connect), "the session expires")
    os.kill(pid, signal.SIGCONT)


def emptied_tree(application: Application) -> None:
    with superuser(application.servers.connect) as client:
        def is_empty() -> bool:
            for name in set(client.get_children("/")) - {"zookeeper"}:
                try:
                    client.delete("/" + name, recursive=True)
                except KazooException:  # The application has added a child meanwhile.
                    return False
            return True

        wait_for(is_empty, "the tree is empty", harness.PATIENCE_S)


def stopped_servers(application: Application) -> None:
    application.servers.kill()


KINDS = {"lost-znodes": lost_znodes, "expired-session": expired_session, "emptied-tree": emptied_tree, "stopped-servers": stopped_servers}
