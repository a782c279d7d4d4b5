"""The events of `./dev bench isolation` that only Troupe has: plug-ins, subscriptions and the HTTP port.

They have the form of those in isolation_events.py. `--seed` varies their sizes by up to a fifth.
"""

import contextlib
import http.client
import json
import os
import pathlib
import random
import struct
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import servers
import zoo_servers
from isolation_events import EPHEMERAL, EVENT_TIMEOUT_S, NotApplicable, Scene, frame
from raw_client import CLOSE, CREATE, EXISTS, SET_WATCHES, SET_WATCHES_XID, Closed, create_body, path_and_watch, strings
from servers import harness

type Action = Callable[[], str]
API = "/console/api/"


def start(scene: Scene, **settings: str) -> None:
    if not scene.is_troupe:
        raise NotApplicable("this event uses an interface of Troupe")
    scene.start(**{"super-digest": f'"{zoo_servers.SUPER_DIGEST}"', **settings})


def seeded(scene: Scene, usual: int) -> int:
    return scene.size(usual * random.Random(scene.seed).uniform(0.8, 1.2))


def begin_request(scene: Scene, target: str, method: str = "GET") -> http.client.HTTPResponse:
    port = int(scene.ensemble.setting(scene.leader, "http-port"))
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=EVENT_TIMEOUT_S)
    scene.callback(connection.close)
    connection.request(method, target, headers={"Authorization": "digest " + zoo_servers.SUPERUSER})
    return connection.getresponse()


def fetch(scene: Scene, target: str, method: str = "GET") -> bytes:
    with begin_request(scene, target, method) as response:
        content = response.read()
    if response.status != 200:
        raise servers.Failure(f"{target}: status {response.status}: {content[:200]!r}")
    return content


def cpu_seconds(pid: int) -> float:
    user, system = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def anonymous_mib(*pids: int) -> float:
    kib = 0
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, IndexError):  # The process has ended.
            kib += int(pathlib.Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0])
    return kib / 1024


def cost_of(scene: Scene, work: Callable[[], object]) -> str:
    """The leader's CPU time, and the largest growth of its memory."""
    pid = scene.ensemble.pid(scene.leader)
    cpu_before, memory_before = cpu_seconds(pid), anonymous_mib(pid)
    peak = memory_before
    with ThreadPoolExecutor(1) as thread:
        running = thread.submit(work)
        while not running.done():
            peak = max(peak, anonymous_mib(pid))
            time.sleep(0.005)
        running.result()
    return f"{cpu_seconds(pid) - cpu_before:.2f} s of CPU, {peak - memory_before:.0f} MiB"


def slow_calls(scene: Scene) -> Action:
    """800 pipelined calls of a handler that takes 10 ms"""
    start(scene, plugins=f'["{servers.PROGRAMS}/libbench_plugin.so"]')
    client, count = scene.connect(scene.ensemble.followers()[0]), seeded(scene, 800)

    def action() -> str:
        client.send(frame(CREATE, create_body("/zookeeper/call/bench.slow", b"{}")) * count)
        succeeded = 0
        with contextlib.suppress(Closed):
            for _ in range(count):
                succeeded += client.reply(1)[0] == 0
        has_stayed = scene.ensemble.wait_for_all() == scene.leader
        return f"{count - succeeded} of {count} calls failed; the leader {'stayed' if has_stayed else 'changed'}"

    return action


def first_states(scene: Scene) -> Action:
    """four subscriptions begin with a state of 250,000 znodes"""
    start(scene)
    scene.create(scene.connect(), ["/s", *(f"/s/{number}" for number in range(seeded(scene, 250_000)))])
    address = "127.0.0.1:" + scene.ensemble.setting(scene.leader, "actor-port")
    command = [servers.PROGRAMS / "catch_up_bench", address, "/s", "4", "0", "0"]
    return lambda: cost_of(scene, lambda: subprocess.run(command, check=True, capture_output=True))


def console_list(scene: Scene) -> Action:
    """the console lists a page of 200 children with values of 1 MB, 20 times"""
    start(scene)
    client, count = scene.connect(), seeded(scene, 200)
    scene.create(client, ["/l"])
    scene.create(client, [f"/l/{number}" for number in range(count)], data=bytes(1_000_000), at_once=1)
    return lambda: cost_of(scene, lambda: [fetch(scene, f"{API}children?path=/l&limit={count}") for _ in range(20)])


def console_delete(scene: Scene) -> Action:
    """the console deletes 20,000 ephemeral znodes whose session ends meanwhile"""
    start(scene)
    client, owner, count = scene.connect(), scene.connect(), seeded(scene, 20_000)
    scene.create(client, ["/d"])
    scene.create(owner, [f"/d/{number}" for number in range(count)], EPHEMERAL)
    top = json.loads(fetch(scene, API + "znode?path=/d"))
    target = f"{API}delete?path=/d&czxid={top['stat']['czxid']}&subtree_as_of={top['read_at']}"

    def has_begun() -> bool:
        error, stat = client.request(EXISTS, path_and_watch("/d"))
        return error != 0 or struct.unpack(">i", stat[56:60])[0] < count

    def delete() -> None:
        with ThreadPoolExecutor(1) as thread:
            deletion = thread.submit(fetch, scene, target, "POST")
            while not deletion.done() and not has_begun():
                time.sleep(0.001)
            owner.request(CLOSE)
            deletion.result()

    return lambda: cost_of(scene, delete)


def scrapes(scene: Scene) -> Action:
    """120 callers keep asking for /metrics, beside a probe of /healthz"""
    start(scene)
    callers = seeded(scene, 120)

    def repeat(target: str) -> list[bool]:
        port, end = int(scene.ensemble.setting(scene.leader, "http-port")), time.monotonic() + scene.seconds
        successes = []
        while time.monotonic() < end:
            successes.append(False)
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=EVENT_TIMEOUT_S)
            with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
                connection.request("GET", target)
                with connection.getresponse() as response:
                    successes[-1] = bool(response.read()) and response.status == 200
        return successes

    def action() -> str:
        with ThreadPoolExecutor(callers + 1) as threads:
            probes, *_ = threads.map(repeat, ["/healthz", *["/metrics"] * callers])
        return f"{probes.count(False)} of {len(probes)} probes failed"

    return action


def watches_by_path(scene: Scene) -> Action:
    """/commands/watches_by_path with a million watches"""
    start(scene)
    count = seeded(scene, 5_000)
    for session in range(200):
        paths = strings([f"/absent/{session}/{number}" for number in range(count)])
        scene.connect().request(SET_WATCHES, bytes(8) + strings([]) + paths + strings([]), SET_WATCHES_XID)
    return lambda: cost_of(scene, lambda: fetch(scene, "/commands/watches_by_path"))


def slow_snapshot(scene: Scene) -> Action:
    """nobody reads /commands/snapshot while the tree grows from 70 to 170 MB, with memory = 256MiB"""
    start(scene, memory='"256MiB"')
    client, data = scene.connect(), bytes(500_000)
    scene.create(client, [f"/before-{number}" for number in range(seeded(scene, 140))], data=data, at_once=1)

    def action() -> str:
        peak = 0.0
        with begin_request(scene, "/commands/snapshot?streaming=true") as response:
            pids = [scene.ensemble.pid(scene.leader), *harness.processes_of(scene.ensemble.directory, "snapshot")]
            for number in range(scene.size(200)):
                scene.create(client, [f"/during-{number}"], data=data)
                peak = max(peak, anonymous_mib(*pids))
        return f"status {response.status}; the node and the snapshot's process took up to {peak:.0f} MiB"

    return action


BURSTS = {
    event.__name__.replace("_", "-"): event for event in (slow_calls, first_states, console_list, console_delete, scrapes, watches_by_path, slow_snapshot)
}
