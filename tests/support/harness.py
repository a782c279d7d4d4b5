"""The harness of all tests that run the executable: ensembles of real processes, test cases, single commands.

The executable comes in TROUPE. ENSEMBLE_SETTINGS, of words KEY=VALUE, is put into every node's configuration, before what
the test itself sets. With TROUPE_CONNECT set to a connect string, tests that only speak the client
protocol run against the servers named there instead (any server of ZooKeeper's protocol), and tests that must start
and kill nodes are skipped.
"""

import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from typing import Any

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/support"))  # other folders import this file by a symbolic link

import ports  # noqa: E402
from metrics import Metrics, Values, parse_metrics  # noqa: E402
from processes import (PATIENCE_S, alive, end_processes_of, kill_and_wait, pause_and_wait, processes_of,  # noqa: E402
                       start_guard, wait_until)
from reporting import ReportingResult  # noqa: E402
from server_log import ServerLog  # noqa: E402
from waiting import wait_for_value  # noqa: E402

unittest.TextTestRunner.resultclass = ReportingResult

free_ports = ports.claim
is_free = ports.is_free

EXECUTABLE = os.environ.get("TROUPE", "")
EXTERNAL = os.environ.get("TROUPE_CONNECT", "")
TLS_PORTS = {}  # the ssl.SSLContext with which `open_connection` reaches a port, by the port's number


def run(*arguments, timeout=120, cwd=None):
    """(exit code, stdout, stderr) of `troupe ARGUMENTS`."""
    done = subprocess.run([EXECUTABLE, *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          stdin=subprocess.DEVNULL, text=True, timeout=timeout, cwd=cwd)
    return done.returncode, done.stdout, done.stderr


def new_repository(path):
    """Runs `troupe backup init` for a directory, and returns the directory."""
    code, _, err = run("backup", "init", f"--repository={path}")
    assert code == 0, err
    return path


def private_libraries():
    return pathlib.Path(EXECUTABLE).resolve().parents[1] / "lib/troupe"


def copy_executable(directory):
    """Copies it with its libraries, for a user who may have no access to the build. Returns the copy."""
    shutil.copytree(private_libraries(), pathlib.Path(directory, "lib/troupe"))
    pathlib.Path(directory, "bin").mkdir()
    return shutil.copy(EXECUTABLE, pathlib.Path(directory, "bin/troupe"))


def environment_of_client(more):
    """Under ./dev tsan the nodes are looked at, not a program of the library: its actors are plain ones of CAF, whose library is not
    instrumented, so that every answer would pass for a race."""
    environment = dict(os.environ, **more)
    if "TSAN_OPTIONS" in environment:
        environment["TSAN_OPTIONS"] += " report_bugs=0"
    return environment


def repeats(usual: int, soak: int) -> int:
    """How often a test repeats one behaviour. `./dev soak repeats` sets TROUPE_SOAK."""
    return soak if os.environ.get("TROUPE_SOAK") else usual


def needs_processes(test):
    """For tests that start and kill nodes."""
    return unittest.skipIf(EXTERNAL, "needs nodes of its own")(test)


def parse(connect):
    return [(h, int(p)) for h, p in (a.rsplit(":", 1) for a in connect.split(","))]


def open_connection(address, timeout_s):
    plain = socket.create_connection(address, timeout=timeout_s)
    context = TLS_PORTS.get(address[1])
    return context.wrap_socket(plain, server_hostname=address[0]) if context else plain


def four_letter_word(address, word, timeout_s=5):
    """The answer as text; '' if the server does not answer."""
    try:
        with open_connection(address, timeout_s) as s:
            s.sendall(word.encode())
            answer = b""
            while True:
                piece = s.recv(65536)
                if not piece:
                    return answer.decode()
                answer += piece
    except OSError:
        return ""


def mode_of(address):
    """leader, follower, standalone, ...; '' while the node does not serve."""
    found = re.search(r"^Mode: (\S+)", four_letter_word(address, "srvr", 2), re.M)
    return found.group(1) if found else ""


class Servers:
    """The state of the servers `self.nodes`, which listen for clients at `self.address(node)`."""

    def host(self, node):
        return "%s:%d" % self.address(node)

    def wait_for(self, condition, what):
        return wait_until(condition, what)

    def mode(self, node):
        return mode_of(self.address(node))

    def leader(self):
        for node in self.nodes:
            if self.mode(node) == "leader":
                return node
        return 0

    def wait_for_leader(self):
        return self.wait_for(self.leader, "a leader")

    def wait_for_all(self, nodes=None):
        """Every node, or each of `nodes`, serves and is in sync. Returns the id of the leader or of the standalone node."""
        nodes = list(nodes or self.nodes)
        return self.wait_for(lambda: self._leader_in_sync_with(nodes), "nodes %s serve and are in sync with a leader" % nodes)

    def _leader_in_sync_with(self, nodes: list[int]) -> int:
        modes = [self.mode(node) for node in nodes]
        if modes == ["standalone"]:
            return nodes[0]
        if "" in modes or "read-only" in modes:
            return 0
        leader = nodes[modes.index("leader")] if "leader" in modes else self.leader()
        if not leader:
            return 0
        answer = four_letter_word(self.address(leader), "mntr")
        if "not in the whitelist" in answer:  # The modes must suffice: a learner serves only after it has caught up.
            return leader
        values = parse_metrics(answer)
        synced = values.get("synced_followers", 0) + values.get("synced_observers", 0)
        return leader if synced >= len(set(nodes) - {leader}) else 0

    def followers(self):
        leader = self.wait_for_all()
        return [n for n in self.nodes if n != leader]

    def metrics(self, node: int) -> Metrics:
        return Metrics("node %d" % node, lambda: four_letter_word(self.address(node), "mntr", PATIENCE_S))

    def wait_for_metric(self, node: int, name: str, **condition: Any) -> float:
        return self.metrics(node).wait_for(name, **condition)

    def fresh_metrics(self, node: int, source: Metrics | None = None) -> Values:
        """For a baseline or an upper limit: the metrics after the node has published anew. Takes up to a second.

        Troupe publishes its status, which `diag` prints with its time, after the metrics of the same tick. The first new status
        may have been in flight at the call. ZooKeeper has no `diag`, and computes its metrics on request."""
        status = four_letter_word(self.address(node), "diag", PATIENCE_S)
        assert "whitelist" not in status[:100], "fresh_metrics needs the four-letter word diag: " + status
        for _ in range(2 if status else 0):
            status = wait_for_value(lambda: four_letter_word(self.address(node), "diag"), lambda now: now not in ("", status),
                                    "node %d publishes its status" % node, pause_s=0.05)
        return (source or self.metrics(node)).wait_until(bool, "the node serves")


class External(Servers):
    """Servers that somebody else runs."""

    def __init__(self, connect):
        self.connect = connect
        self.addresses = parse(connect)

    def address(self, node):
        return self.addresses[node - 1]

    @property
    def nodes(self):
        return range(1, len(self.addresses) + 1)

    def close(self, failed=False):
        pass


class Nodes(Servers):
    """Our own nodes, each with its files in `self.directory`/node-N, as `troupe up` lays them out."""

    def path(self, node, *names):
        return os.path.join(self.directory, "node-%d" % node, *names)

    def data(self, node):
        """The data directory, as the node's configuration names it."""
        return self.path(node, self.setting(node, "data-dir").strip('"'))

    def mark_new(self, node):
        """For the first start of a node, as `troupe up` does it: unmarked nodes without data wait before they bootstrap."""
        os.makedirs(self.data(node), exist_ok=True)
        pathlib.Path(self.data(node), "new").touch()

    def write_configuration(self, node, settings):
        """`settings`: keys of group `troupe`, values as they stand in the file."""
        os.makedirs(self.path(node), exist_ok=True)
        with open(self.path(node, "node.conf"), "w") as f:
            f.write("[troupe]\n" + "".join("%s = %s\n" % one for one in settings.items()))

    def setting(self, node, key):
        """As it stands in the node's configuration."""
        with open(self.path(node, "node.conf")) as f:
            return re.search(r"(?m)^%s = (.*)$" % re.escape(key), f.read()).group(1)

    def configure(self, node, settings):
        """Takes effect at the next start of the node. The value None removes a key."""
        name = self.path(node, "node.conf")
        with open(name) as f:
            text = f.read()
        for key, value in settings.items():
            line = "" if value is None else "%s = %s" % (key, value)
            text, found = re.subn(r"(?m)^[ \t]*%s[ \t]*=.*$" % re.escape(key), line, text)
            if not found:
                text, found = re.subn(r"(?m)^\[troupe\][ \t]*$", "[troupe]\n" + line, text, count=1)
            if not found:
                raise AssertionError("no group [troupe] in " + name)
        with open(name, "w") as f:
            f.write(text)

    def spawn(self, node, log, executable=None, environment=None):
        """The process of a node; `log`: a file or descriptor."""
        return subprocess.Popen([executable or EXECUTABLE, "node", "--config-file=" + self.path(node, "node.conf")],
                                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)

    def http_metrics(self, node: int) -> Metrics:
        return Metrics.at_url("http://127.0.0.1:%s/metrics" % self.setting(node, "http-port"))


class Ensemble(Nodes, External):
    """Nodes that `troupe up` starts. `settings`: keys of group `troupe` for every node.conf, values as they stand in the file."""

    def __init__(self, size=3, settings=None):
        if not EXECUTABLE:
            raise AssertionError("TROUPE does not name the executable")
        self.size = size
        self.directory = tempfile.mkdtemp(prefix="ensemble-")
        self._guard = start_guard(self.directory)
        try:
            super().__init__(self._up(settings))
        except BaseException:
            self.close(failed=True)
            raise

    def claim_ports(self):
        return free_ports(self.size)

    def _up(self, settings):
        self.base_port = self.claim_ports()
        everywhere = dict(word.split("=", 1) for word in os.environ.get("ENSEMBLE_SETTINGS", "").split())
        return self.up(*("--set=%s=%s" % s for s in {**everywhere, **(settings or {})}.items()))

    # ---- the tool

    def tool(self, *arguments, check=True):
        done = subprocess.run([EXECUTABLE, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, universal_newlines=True, timeout=90)
        if check and done.returncode != 0:
            raise AssertionError("troupe %s: exit code %d\n%s" % (" ".join(arguments), done.returncode, done.stdout))
        return done.stdout

    def up(self, *more):
        said = self.tool("up", "--nodes=%d" % self.size, "--dir=" + self.directory, "--base-port=%d" % self.base_port,
                         *more)
        connect = said.strip().splitlines()[-1]
        External(connect).wait_for_all()
        return connect

    def down(self):
        said = self.tool("down", "--dir=" + self.directory)
        wait_until(lambda: not [p for p in processes_of(self.directory) if alive(p)], "every node is down")
        return said

    # ---- processes

    def pid(self, node):
        """Of the process that runs the node; 0 if none does."""
        for pid in processes_of(self.path(node), argument="node"):  # not its backup service, nor a command that reads its files
            if alive(pid):
                return pid
        return 0

    def runs(self, node):
        return self.pid(node) != 0

    def signal(self, node, number):
        pid = self.pid(node)
        if not pid:  # kill(0) would signal the whole process group of the test.
            raise ProcessLookupError("node %d does not run" % node)
        os.kill(pid, number)

    def pause(self, node):
        pause_and_wait(self.pid(node))

    def resume(self, node):
        self.signal(node, signal.SIGCONT)

    def kill(self, node):
        """kill -9, and back when the process is gone."""
        kill_and_wait(self.pid(node))
        wait_until(lambda: not self.runs(node), "node %d is dead" % node)

    def restart(self, node):
        """Starts a node that does not run; does not wait."""
        with open(self.path(node, "log"), "ab") as log:
            child = self.spawn(node, log)
        # Somebody must wait for it at once, or its zombie would look alive to others.
        threading.Thread(target=child.wait, daemon=True).start()

    def server_log(self, *nodes: int) -> ServerLog:
        """Of these nodes, or of all."""
        nodes = nodes or range(1, self.size + 1)
        return ServerLog(*(self.path(node, "log") for node in nodes), pids=lambda: filter(None, map(self.pid, nodes)))

    # ---- the end

    def close(self, failed=False):
        end_processes_of(self.directory)
        if failed:
            print(self.server_log().tail(), flush=True)
        os.close(self._guard)
        shutil.rmtree(self.directory, ignore_errors=True)


class EnsembleTest(unittest.TestCase):
    """Tests that share one ensemble. `size` and `settings` may be set by the class."""

    size = 3
    settings = None
    processes = False  # the tests start and kill nodes
    failed = False

    @classmethod
    def setUpClass(cls):
        if EXTERNAL and not cls.processes:
            cls.ensemble = External(EXTERNAL)
        elif EXTERNAL:
            raise unittest.SkipTest("needs nodes of its own")
        else:
            cls.ensemble = Ensemble(cls.size, cls.settings)

    @classmethod
    def tearDownClass(cls):
        cls.ensemble.close(cls.failed)

    def run(self, result=None):
        before = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > before:
            type(self).failed = True

    def client(self, node=None, timeout=10.0, **options):
        """A started kazoo client of one node, or of all; closed at the end of the test."""
        from kazoo.client import KazooClient
        hosts = self.ensemble.host(node) if node else self.ensemble.connect
        client = KazooClient(hosts=hosts, timeout=timeout, randomize_hosts=node is None, **options)
        self.addCleanup(close_client, client)
        client.start(timeout=PATIENCE_S)
        return client

    def place(self, client):
        """A znode of this test's own."""
        path = "/%s-%d-%d" % (self._testMethodName, os.getpid(), random.getrandbits(32))
        return client.create(path, b"")


class CommandTest(unittest.TestCase):
    """Tests of the command line, each with a directory of its own."""

    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="troupe-test-"))
        self.addCleanup(shutil.rmtree, self.dir, ignore_errors=True)

    def write(self, text, name="node.conf"):
        path = self.dir / name
        path.write_text(text)
        return path

    def assert_refused(self, result, *parts):
        """Exit code 2, nothing on stdout, each of `parts` in one line of stderr."""
        code, out, err = result
        self.assertEqual((code, out), (2, ""), err)
        for part in parts:
            self.assertIn(part, err)


def close_client(client):
    try:
        client.stop()
        client.close()
    except Exception:  # its node may be gone: there is nothing to close then
        pass


def tree_through(client, top="/"):
    """path -> (data, stat) of everything below `top`, as this client's node knows it."""
    from kazoo.exceptions import NoNodeError
    client.sync("/")
    tree, todo = {}, [top]
    while todo:
        batch, todo = todo[:200], todo[200:]
        for path, data in [(p, client.get_async(p)) for p in batch]:
            try:
                tree[path] = data.get(timeout=PATIENCE_S)
                if tree[path][1].numChildren != 0:  # Most znodes are leaves, and kazoo is slow.
                    todo += [path.rstrip("/") + "/" + c for c in client.get_children_async(path).get(timeout=PATIENCE_S)]
            except NoNodeError:
                pass
    return tree


def main():
    unittest.main(module="__main__", verbosity=2)
