#!/usr/bin/env python3
"""Each field of ZooKeeper's admin commands is in Troupe's answer too, with the same JSON type, unless LEFT_OUT gives a reason."""

import contextlib
import fnmatch
import json
import re
import sys
import urllib.request

import harness
import zoo_servers
from kazoo.client import KazooClient

# Patterns of commands and fields, without the prefixes of a summary's parts, such as avg_.
LEFT_OUT = {
    "shed_connections snapshot restore": "they need a superuser; `troupe import` replaces restore",
    "environment/java.* environment/jvm.* environment/user.* system_properties/* monitor/jvm_*": "they describe the JVM",
    "initial_configuration/*": "ZooKeeper has it only with a dynamic configuration file",
    "zabstate/*_address/*reachable* zabstate/*_address/wildcard* zabstate/*_address/all_host* zabstate/*_address/all_ports* "
    "zabstate/*_address/empty": "they are accessors of a Java class; a node has one peer address",
    "observers/*/established observers/*/*packets* observers/*/requests monitor/*learner_handler_* monitor/observer_* monitor/om_* "
    "monitor/inflight_*": "Troupe has no thread and queue for each learner, and no observer master",
    "monitor/non_mtls* monitor/insecure_admin_count monitor/ensemble_auth_* monitor/outstanding_tls_handshake monitor/tls_handshake_exceeded "
    "monitor/watch_bytes monitor/cnxn_closed_* monitor/socket_closing_time monitor/quit_leading_* monitor/ttl_node_*_count "
    "monitor/op_count_check": "Troupe does not count these",
    "monitor/*proc* monitor/*session_queue* monitor/*_prep_time monitor/*_committed_time_ms monitor/outstanding_changes_* "
    "monitor/*throttle* monitor/connection_drop_probability monitor/connection_token_deficit monitor/large_requests_rejected "
    "monitor/stale_* monitor/*dead_watcher* monitor/netty_* monitor/response_packet_*": "they describe ZooKeeper's pipeline and caches",
    "monitor/snapshot_*_count monitor/restore_* monitor/startup_*": "they describe ZooKeeper's snapshots",
    "monitor/node_*_watch_count monitor/*_per_namespace": "Troupe has only their counts and sums",
    "monitor/digest_mismatches_count monitor/proposal_count": "only the leader has them",
    "monitor/unsuccessful_handshake": "only a node with TLS has it",
}
# Scripts compare these with fixed words.
WORDS = "/zabstate", "/learner_type", "/server_state", "/peer_state"


def fields_of(value, path):
    """Each path with its type or word. Keys that are session ids, times or znodes become *."""
    yield path, value if isinstance(value, str) and path.endswith(WORDS) else "number" if type(value) in (int, float) else type(value).__name__
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from fields_of(inner, f"{path}/{'*' if re.fullmatch(r'-?[0-9]+|/.*', key) else key}")
    elif isinstance(value, list):
        for inner in value:
            yield from fields_of(inner, path + "/*")


def get(port, path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{port}{path}", timeout=60) as answer:
        return answer.read().decode()


def survey(kind, flags):
    """The fields of the leader, the follower and the observer, each with a client that has an ephemeral znode and a watch."""
    with contextlib.closing(kind("admin.enableServer=true\nadmin.serverAddress=127.0.0.1", flags)) as servers, contextlib.ExitStack() as clients:
        servers.observers = {3}
        servers.reset_configuration()
        first_port = harness.free_ports(3)
        for node in servers.nodes:
            with servers.path(node, "zoo.cfg").open("a") as file:
                file.write(f"admin.serverPort={first_port + node - 1}\n")
        servers.up()
        fields = {}
        for node in servers.nodes:
            client = KazooClient(servers.host(node), timeout=40)
            clients.callback(harness.close_client, client)
            client.start(harness.PATIENCE_S)
            client.get(client.create(f"/of-{node}", ephemeral=True), watch=lambda _: None)
            port = first_port + node - 1
            for name in re.findall(r'href="/commands/(\w+)"', get(port, "/commands")):
                if not reason_for(name):
                    fields.update(fields_of(json.loads(get(port, "/commands/" + name)), f"{servers.mode(node)}:{name}"))
        return fields


def reason_for(field):
    field = re.sub(r"(?<=^monitor/)(avg|min|max|cnt|sum|p\d+)_", "", field)
    return next((reason for patterns, reason in LEFT_OUT.items() for one in patterns.split() if fnmatch.fnmatchcase(field, one)), None)


def main():
    if not zoo_servers.installed:
        print("SKIPPED: " + zoo_servers.NEEDS)
        sys.exit(77)
    theirs = survey(zoo_servers.ZooKeeper, [])
    ours = survey(zoo_servers.Troupe, ["--new"])
    assert "leader:server_stats/server_stats/packets_sent" in theirs, "ZooKeeper's admin server has listed no commands"
    wrong = [f"{field}: {kind} in ZooKeeper, {ours.get(field, 'missing')} in Troupe" for field, kind in sorted(theirs.items())
             if ours.get(field) != kind and not reason_for(field.partition(":")[2])]
    print(*wrong, f"{len(theirs)} fields: {len(wrong)} differ", sep="\n")
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
