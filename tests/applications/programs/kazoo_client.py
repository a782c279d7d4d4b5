"""The program that rig/client_library.py describes, with kazoo."""

import os
import sys
import threading

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import NodeExistsError

connect, name = sys.argv[1:3]
ca, certificate = os.environ.get("TROUPE_TLS_CA"), os.environ.get("TROUPE_TLS_CERTIFICATE")
client = KazooClient(connect, timeout=20, connection_retry={"max_tries": -1, "max_delay": 1}, command_retry={"max_tries": -1, "max_delay": 1},
                     use_ssl=bool(ca), ca=ca, certfile=certificate, keyfile=certificate)
changed = threading.Condition()
reported = set()


def exit_if_expired(state):
    if state == KazooState.LOST:
        os._exit(3)


def announce():
    try:
        client.create("/holder", name.encode(), ephemeral=True)
    except NodeExistsError:
        assert client.get("/holder")[1].ephemeralOwner == client.client_id[0], "two processes hold the lock"


def report(children):
    with changed:
        reported.update(children)
        changed.notify_all()


def run(command, argument):
    if command == "write":
        client.create("/work/" + argument)
        with changed:
            assert changed.wait_for(lambda: argument in reported, 30), "the watch has not fired"
    elif command == "read":
        return " ".join(client.get_children("/work"))
    elif command == "active":
        return client.get("/holder")[0].decode()
    elif command == "burst":
        for read in [client.get_async("/slow") for _ in range(int(argument))]:
            read.get()
    return ""


def reply(number, command, argument):
    try:
        result = "ok " + run(command, argument)
    except Exception as error:
        result = f"error {error!r}"
    os.write(1, f"{number} {result}\n".encode())


client.add_listener(exit_if_expired)
client.start(60)
if name != "driver":
    client.Lock("/lock").acquire()
    client.retry(announce)
    threading.Event().wait()
client.ChildrenWatch("/work", report)
for line in sys.stdin:
    threading.Thread(target=reply, args=line.split(), daemon=True).start()
