"""Reads and writes of one key at the leader, against Debian's etcd, in the form of points.py. h2load sends etcd's gRPC calls."""
import argparse
import contextlib
import json
import pathlib
import re
import shutil
import struct
import subprocess
import tempfile
import urllib.request

import load_points
import servers
from servers import harness

ETCD = servers.SOURCE / "build/etcd/usr/bin/etcd"
VALUE_BYTES = 100
KEY_FIELD = b"\x0a\x03key"
# The protobuf messages of the calls. A serializable Range is a local read, like getData.
CALLS = {"set": ("Put", KEY_FIELD + bytes([0x12, VALUE_BYTES]) + b"x" * VALUE_BYTES), "get": ("Range", KEY_FIELD + b"\x38\x01")}
LOADS = ("set-1x1", "set-32x1", "set-32x32", "get-32x1", "get-32x32")


def status_of(url: str) -> dict:
    """Empty if the node does not answer."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url + "/v3/maintenance/status", b"{}", 5) as answer:
            return json.load(answer)
    except OSError:
        return {}


def start_etcd(stack: contextlib.ExitStack, directory: pathlib.Path, size: int) -> list[str]:
    """The client URLs."""
    first_port = harness.free_ports(2 * size)
    urls = [f"http://127.0.0.1:{first_port + i}" for i in range(2 * size)]
    members = ",".join(f"node{i}={urls[size + i]}" for i in range(size))
    for i in range(size):
        command = [ETCD, f"--name=node{i}", f"--data-dir={directory}/node{i}", f"--initial-cluster={members}",
                   f"--listen-client-urls={urls[i]}", f"--advertise-client-urls={urls[i]}",
                   f"--listen-peer-urls={urls[size + i]}", f"--initial-advertise-peer-urls={urls[size + i]}"]
        log = stack.enter_context(open(directory / f"node{i}.log", "wb"))
        stack.callback(stack.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)).kill)
    return urls[:size]


def leader_among(urls: list[str]) -> str | None:
    statuses = {url: status_of(url) for url in urls}
    return next((url for url, now in statuses.items() if now and now.get("leader") == now["header"]["member_id"]), None)


def h2load(url: str, name: str, directory: pathlib.Path, how: argparse.Namespace) -> dict:
    operation, clients, depth = re.split("[-x]", name)
    call, message = CALLS[operation]
    (directory / "request").write_bytes(struct.pack(">BI", 0, len(message)) + message)
    revision = int(status_of(url)["header"]["revision"])
    done = subprocess.run(["h2load", "-c", clients, "-m", depth, "-D", f"{how.seconds * 1000:.0f}ms",
                           f"--warm-up-time={how.seconds * 400:.0f}ms", "-d", directory / "request",
                           "-H", "content-type: application/grpc", "-H", "te: trailers", f"{url}/etcdserverpb.KV/{call}"],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True)
    found = re.search(r"(\d+) succeeded, 0 failed.*\((\d+)\) data", done.stdout, re.S)
    if not found:
        raise servers.Failure(f"h2load failed for {name}:\n{done.stdout}{done.stderr}")
    answered, data_bytes = map(int, found.groups())
    # A failed gRPC call has the HTTP status 200 too, so only its effect shows success.
    effective = int(status_of(url)["header"]["revision"]) - revision if operation == "set" else data_bytes // VALUE_BYTES
    if not 0 < answered <= effective:
        raise servers.Failure(f"etcd answered {answered} calls of {name}, but only {effective} succeeded")
    return {"value": answered / how.seconds}


def one_key(machine: servers.Machine, how: argparse.Namespace) -> dict:
    if not ETCD.exists() or not shutil.which("h2load"):
        raise servers.Failure("etcd or h2load is missing; `./dev bench etcd` fetches both")
    troupe = machine.troupe(fresh=True)
    directory = pathlib.Path(tempfile.mkdtemp())
    rows = {}
    with contextlib.ExitStack() as stack:
        urls = start_etcd(stack, directory, how.nodes)
        for name in LOADS:
            ours, theirs = [], []
            for _ in range(how.runs):
                report = servers.zkload(troupe, *load_points.LOADS[name].split(), "--keys", 1, "--seconds", how.seconds,
                                        "--warmup", how.seconds * 0.4, connect=troupe.host(troupe.wait_for_all()))
                ours.append(load_points.run_of(report))
                theirs.append(h2load(harness.wait_until(lambda: leader_among(urls), "etcd has a leader"), name, directory, how))
            rows["etcd: " + name] = "ops/s", [ours, theirs]
    return rows
