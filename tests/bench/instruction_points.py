"""Instructions and system calls for each request, counted by callgrind in all nodes together. In the form of points.py.

One session at a follower sends batches of a fixed size, and the periodic work of the nodes is subtracted. So a slow or busy
machine changes the counts very little."""
import contextlib
import pathlib
import re
import shutil
import struct
import subprocess
import time

import servers
from servers import harness  # which makes the next module importable

import raw_client
from raw_client import create_body, path_and_watch, string

KEYS = 100
VALUE = bytes(100)
MULTI_READ = 22
SETTINGS = {"ballast": "false", "map-size": '"256MiB"', "sync-timeout": "60s", "peer-timeout": "60s", "max-session-timeout": "120s",
            "scrub-rate": '"0B"'}


def key(number):
    return "/keys/%03d" % (number % KEYS)


def get_data(number):
    return raw_client.GET_DATA, path_and_watch(key(number))


def set_data(number):
    return raw_client.SET_DATA, string(key(number)) + string(VALUE) + struct.pack(">i", -1)


def create(_):
    sequential = 2
    return raw_client.CREATE, create_body("/created/n", VALUE, sequential)


def ten_at_once(op, part):
    def request(number):
        parts = [part(10 * number + i) for i in range(10)]
        return op, b"".join(struct.pack(">i?i", code, False, -1) + body for code, body in parts) + struct.pack(">i?i", -1, True, -1)
    return request


# The request of a number, the requests in a batch, and the batches.
LOADS = {
    "getData 1x1": (get_data, 1, 3000),
    "getData 1x200": (get_data, 200, 200),
    "getChildren of 100, 1x200": (lambda _: (raw_client.GET_CHILDREN, path_and_watch("/keys")), 200, 40),
    "multiRead of 10, 1x200": (ten_at_once(MULTI_READ, get_data), 200, 20),
    "setData 1x1": (set_data, 1, 400),
    "setData 1x200": (set_data, 200, 30),
    "create 1x200": (create, 200, 20),
    "multi of 10, 1x20": (ten_at_once(raw_client.MULTI, set_data), 20, 40),
}


class Counted(servers.OtherTroupe):
    """`troupe up` starts the nodes without callgrind, so they are restarted."""

    def spawn(self, node, log):
        return subprocess.Popen(["valgrind", "--quiet", "--tool=callgrind", "--collect-systime=yes",
                                 "--toggle-collect=clock_gettime*", "--collect-atstart=yes",  # It is a system call only under valgrind.
                                 "--callgrind-out-file=" + self.path(node, "counts"), self.executable, "node",
                                 "--config-file=" + self.path(node, "node.conf")], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def take_counts(self):
        """Instructions and system calls since the last call."""
        subprocess.run(["callgrind_control", "--dump", *map(str, self.pids())], check=True, capture_output=True)
        instructions = calls = 0
        for dump in pathlib.Path(self.directory).glob("*/counts.*"):
            totals = re.search(r"^totals: (\d+) ?(\d*)", dump.read_text(), re.M)
            instructions += int(totals[1])
            calls += int(totals[2] or 0)
            dump.unlink()
        return instructions, calls


def send_batches(client, request, size, batches, seconds=0):
    """Spreads them over `seconds`, and returns the time that they took."""
    batch = b"".join(string(struct.pack(">ii", 1, op) + body) for op, body in map(request, range(size)))
    began = time.monotonic()
    for number in range(1, batches + 1):
        client.send(batch)
        errors = {client.reply(1)[0] for _ in range(size)}
        if errors != {0}:
            raise servers.Failure("requests have failed with the errors %s" % sorted(errors - {0}))
        time.sleep(max(0, began + seconds * number / batches - time.monotonic()))
    return time.monotonic() - began


def count_load(ensemble, client, request, size, batches):
    """The difference between all batches and a few in the same time. A node without any writes would tick less often."""
    few = max(1, batches // 5 if batches < 100 else 20)
    send_batches(client, request, size, 1)
    ensemble.take_counts()
    seconds = send_batches(client, request, size, batches + few)
    busy = ensemble.take_counts()
    send_batches(client, request, size, few, seconds)
    instructions, calls = (max(0, more - less) / (size * batches) for more, less in zip(busy, ensemble.take_counts()))
    return {"value": instructions, "calls": calls}


def count(executable, how):
    """{load: run}"""
    with contextlib.closing(Counted(executable, how.nodes, SETTINGS)) as ensemble:
        ensemble.kill_all()
        ensemble.start_all()
        leader = ensemble.wait_for_all()
        with raw_client.RawClient(ensemble.address([*ensemble.followers(), leader][0]), timeout_s=120) as client:
            client.connect(timeout_ms=120_000)
            for path in "/created", "/keys", *map(key, range(KEYS)):
                client.request(raw_client.CREATE, create_body(path, VALUE))
            return {name: count_load(ensemble, client, request, size, how.size(batches)) for name, (request, size, batches) in LOADS.items()}


def instructions(machine, how):
    if not shutil.which("callgrind_control"):
        raise servers.Failure("callgrind is missing: install Debian's package valgrind")
    machine.stop()
    sides = [count(executable, how) for executable in filter(None, (harness.EXECUTABLE, how.against))]
    return {name: ("instructions", [[runs[name]] for runs in sides]) for name in LOADS}
