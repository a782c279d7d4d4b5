"""Scenarios that run unchanged on Troupe or, with SCENARIO_SERVER=zookeeper, on Apache ZooKeeper. See tests/procedures."""

import ctypes
import itertools
import logging
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from collections.abc import Iterable
from typing import Any

from kazoo.client import KazooClient

import harness
import zoo_servers
from zoo_servers import ZooServers

SERVER = {"troupe": zoo_servers.Troupe, "zookeeper": zoo_servers.ZooKeeper}[os.environ.get("SCENARIO_SERVER", "troupe")]
ZOO_CFG = "preAllocSize=256\nmaxClientCnxns=0\n"  # Disks are cheap to copy, and all clients have one address.
HIGHEST_ID = 9
CLONE_NEWNET = 0x40000000

logging.getLogger("kazoo").setLevel(logging.ERROR)  # It warns at each attempt to reconnect.


def run(*command: object) -> str:
    return subprocess.check_output(list(map(str, command)), text=True)


def enter_private_network(test: unittest.TestCase) -> None:
    os.environ["PATH"] += ":/usr/sbin"
    if not shutil.which("tc"):
        test.skipTest("iproute2 is not installed")
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0 or subprocess.call("ip link set lo up mtu 1500".split()) != 0:
        test.skipTest("no right to a network of one's own")


class DiskSnapshot:
    """A node's dataDir at one instant. A running node is frozen while its files are copied."""

    def __init__(self, ensemble: ZooServers, node: int) -> None:
        self._ensemble, self._node = ensemble, node
        folder = pathlib.Path(tempfile.mkdtemp(prefix="snapshot-", dir=ensemble.directory))
        self._contents, self._inodes = folder / "contents", folder / "inodes"
        ensemble.pause(node)
        # The node's backup process renames files in the data directory.
        workers = harness.processes_of(ensemble.path(node), "serve") if ensemble.runs(node) else []
        try:
            harness.pause_and_wait(*workers)
            run("cp", "-a", ensemble.data(node), self._contents)
            run("cp", "-a", "--link", ensemble.data(node), self._inodes)
        finally:
            for worker in workers:
                os.kill(worker, signal.SIGCONT)
            ensemble.signal(signal.SIGCONT, node)

    def copy_to(self, ensemble: ZooServers, node: int) -> None:
        """As `cp -a` does: the files are new, and their creation times show it."""
        run("cp", "-a", self._contents, self._remove_data(ensemble, node))

    def roll_back(self) -> None:
        """As a volume snapshot does: the files keep their inodes and creation times."""
        data = self._remove_data(self._ensemble, self._node)
        run("cp", "-a", "--link", self._inodes, data)
        for file in filter(pathlib.Path.is_file, self._contents.rglob("*")):
            shutil.copy2(file, data / file.relative_to(self._contents))

    @staticmethod
    def _remove_data(ensemble: ZooServers, node: int) -> pathlib.Path:
        assert not ensemble.runs(node), f"stop node {node} before replacing its disk"
        shutil.rmtree(ensemble.data(node))
        return ensemble.data(node)


def hide_copy(ensemble: ZooServers, node: int) -> None:
    """As on a clone of a block device, nothing shows that the files are a copy."""
    (ensemble.data(node) / "troupe/log/original").unlink(missing_ok=True)


@unittest.skipIf(SERVER is zoo_servers.ZooKeeper and not zoo_servers.installed, zoo_servers.NEEDS)
class Scenario(unittest.TestCase):
    def run(self, result: unittest.TestResult) -> None:
        problems = len(result.failures + result.errors)
        self._has_failed = lambda: len(result.failures + result.errors) > problems
        super().run(result)

    def setUp(self) -> None:
        self._base_port = harness.free_ports(HIGHEST_ID)
        self._networks = itertools.count(1)

    def new_network(self) -> str:
        """Addresses that the scenario has not used yet; {} stands for a node's id."""
        return "127.1.%d.{}" % next(self._networks)

    def machines(self, lines: str = "", server: type[ZooServers] = SERVER, **options: Any) -> ZooServers:
        """Configured, but not started. The ensembles of a scenario differ only in their addresses, not in their ports."""
        ensemble = server(ZOO_CFG + lines, ip=self.new_network(), base_port=self._base_port, **options)
        self.addCleanup(lambda: ensemble.close(self._has_failed()))
        return ensemble

    def ensemble(self, lines: str = "", **options: Any) -> ZooServers:
        """Started, with all members in sync."""
        ensemble = self.machines(lines, **options)
        ensemble.up()
        return ensemble

    def client(self, ensemble: ZooServers, node: int | None = None, **options: Any) -> KazooClient:
        """A started client of one node, or of all."""
        options = {"timeout": 40, "connection_retry": {"max_tries": -1, "max_delay": 0.5}, **options}
        client = KazooClient(ensemble.host(node) if node else ensemble.connect, **options)
        self.addCleanup(harness.close_client, client)
        client.start(timeout=harness.PATIENCE_S)
        return client

    def create(self, ensemble: ZooServers, path: str) -> int:
        """Returns the zxid. It writes in a session of its own, because a server that was rolled back refuses clients that have seen later writes."""
        client = self.client(ensemble)
        zxid = client.create(path, makepath=True, include_data=True)[1].czxid
        harness.close_client(client)
        return zxid

    def assert_children(self, ensemble: ZooServers, path: str, expected: Iterable[str]) -> None:
        """At every node."""
        expected = sorted(expected)
        for node in ensemble.nodes:
            client = self.client(ensemble, node)
            client.sync(path)
            self.assertEqual(sorted(client.get_children(path)), expected, f"at {ensemble.host(node)}")
            harness.close_client(client)


class EditScenario(Scenario):
    """The server lines change, and the data must stay."""

    def ensemble_with_data(self, lines: str = "", **options: Any) -> ZooServers:
        ensemble = self.ensemble(lines, **options)
        self.create(ensemble, "/app/before")
        self.assert_children(ensemble, "/app", ["before"])
        return ensemble

    def restart(self, ensemble: ZooServers, *nodes: int) -> None:
        """One by one. Like an Ansible role it waits only for the client port, because there may be no quorum in between."""
        for node in nodes:
            ensemble.stop(node)
            ensemble.start(node)
            ensemble.wait_for(lambda: harness.four_letter_word(ensemble.address(node), "ruok"), f"node {node} answers")

    def roll_out(self, ensemble: ZooServers, nodes: list[int]) -> None:
        """Lists these nodes in their files, starts the new ones, and restarts the others with the leader last."""
        ensemble.nodes = nodes
        ensemble.reset_configuration()
        self.restart(ensemble, *sorted(nodes, key=lambda node: (ensemble.runs(node), ensemble.mode(node) == "leader")))
        self.wait_for_members(ensemble)

    def restart_all(self, ensemble: ZooServers, nodes: list[int]) -> None:
        ensemble.stop()
        ensemble.nodes = nodes
        ensemble.reset_configuration()
        ensemble.start()
        self.wait_for_members(ensemble)

    def wait_for_members(self, ensemble: ZooServers) -> None:
        """Until every node serves, and `conf` shows the server lines of its file."""
        def has_them(node: int) -> bool:
            wanted = sorted(ensemble.server_line(member, node) for member in ensemble.nodes)
            assert ensemble.runs(node), f"node {node} has exited"
            if len(wanted) == 1:
                return ensemble.mode(node) == "standalone"
            conf = harness.four_letter_word(ensemble.address(node), "conf") or ""
            return ensemble.mode(node) and sorted(re.findall(r"server\.\d+=\S+", conf.replace(":participant", ""))) == wanted
        ensemble.wait_for(lambda: all(map(has_them, ensemble.nodes)), f"the members are {ensemble.nodes}")

    def assert_survives(self, ensemble: ZooServers, *failing: int) -> None:
        """The other nodes have the data, and accept a write."""
        self.wait_for_members(ensemble)
        ensemble.up()
        self.create(ensemble, "/app/between")
        for node in failing:
            ensemble.kill(node)
            ensemble.nodes.remove(node)
        ensemble.up()
        self.create(ensemble, "/app/after")
        self.assert_children(ensemble, "/app", ["before", "between", "after"])


class Link:
    """One queue of the kernel's traffic control, for the packets from ("src") or to ("dst") some listening addresses."""

    _numbers = itertools.count(1)

    def __init__(self, addresses: list[tuple[str, int]], ends: list[str], mbit_per_s: float) -> None:
        self._id = f"1:{next(self._numbers):x}"
        self.set_rate(mbit_per_s)
        for (ip, port), end in itertools.product(addresses, ends):
            run(*f"tc filter add dev lo parent 1: protocol ip u32 match ip {end} {ip} "
                 f"match ip {end[0]}port {port} 0xffff flowid {self._id}".split())

    def set_rate(self, mbit_per_s: float) -> None:
        run(*f"tc class replace dev lo parent 1: classid {self._id} htb rate {mbit_per_s}mbit quantum 65536".split())

    def sent_bytes(self) -> int:
        return self._counter("Sent")

    def times_throttled(self) -> int:
        return self._counter("overlimits")

    def _counter(self, name: str) -> int:
        return int(re.search(name + r" (\d+)", run("tc", "-s", "class", "show", "dev", "lo", "classid", self._id))[1])


class BandwidthScenario(Scenario):
    """Each case has a network namespace of its own. Unlike behind a proxy, addresses stay and senders feel the back pressure."""

    def setUp(self) -> None:
        enter_private_network(self)
        run(*"tc qdisc add dev lo root handle 1: htb".split())
        super().setUp()

    def limit_clients(self, ensemble: ZooServers, node: int, mbit_per_s: float) -> tuple[Link, Link]:
        """The links for requests and for replies, which all clients of the node share."""
        return Link([ensemble.address(node)], ["dst"], mbit_per_s), Link([ensemble.address(node)], ["src"], mbit_per_s)

    def limit_peers(self, ensemble: ZooServers, mbit_per_s: float) -> Link:
        """All peer connections share one link, because Troupe and ZooKeeper differ in which node dials."""
        return Link([ensemble.address(node, zoo_servers.QUORUM) for node in ensemble.nodes], ["src", "dst"], mbit_per_s)
