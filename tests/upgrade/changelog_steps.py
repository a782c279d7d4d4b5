"""Ensembles that rely on the defaults of the release before (TROUPE_FORMER) are upgraded under writes. The operator takes only the
upgrade steps of CHANGELOG.md, whose commands and settings this test reads from that file. ./dev upgrade runs it.

There is no outage: writes go on while each node is down, all sessions survive, and every port that has served still serves.
Write the configurations and the steps anew for each release.
"""

import json
import os
import pathlib
import shlex
import signal
import ssl
import subprocess
import sys
import unittest
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402
import ports  # noqa: E402
from runbook import Runbook  # noqa: E402
from workload import Workload, check_trees_are_equal  # noqa: E402

FORMER = os.environ.get("TROUPE_FORMER", "")
TODAY = harness.EXECUTABLE
HOSTS = {1: "10.0.0.1", 2: "10.0.0.2", 3: "10.0.0.3"}

NODE_CONF = """[troupe]
id = {node}
data-dir = "data"
client-address = "{host}"
secure-client-port = 2281
tls-certificate = "node.pem"
tls-authorities = "../certs/ca.pem"
http-address = "{host}"
http-port = 7000
link-timeout = 10s
max-level = 7
members = [{{id = 1, address = "10.0.0.1:2681"}}, {{id = 2, address = "10.0.0.2:2681"}}, {{id = 3, address = "10.0.0.3:2681"}}]
backup = {{to = "../backups", key-file = "backup.key", log-every = 1s}}
"""

ZOO_CFG = """tickTime=2000
initLimit=10
syncLimit=5
dataDir={data}
clientPort=2181
clientPortAddress={host}
server.1=10.0.0.1:2888:3888
server.2=10.0.0.2:2888:3888
server.3=10.0.0.3:2888:3888
"""


def setUpModule():
    """In a network of its own, the nodes can have the default ports, and addresses beyond loopback that nobody else reaches."""
    if not FORMER:
        raise unittest.SkipTest("TROUPE_FORMER does not name the executable of the release before")
    ports.enter_own_network()
    for host in HOSTS.values():
        subprocess.run(["ip", "address", "add", host + "/32", "dev", "lo"], check=True)


class Machines(harness.Ensemble):
    """Nodes with handwritten files. `set_up(machines, node)` writes those of a node, and returns the options of its service."""

    def __init__(self, set_up):
        self.set_up = set_up
        self.installed = dict.fromkeys(HOSTS, FORMER)
        self.options = {}
        super().__init__()

    def _up(self, settings):
        for node in HOSTS:
            os.makedirs(self.path(node))
            self.options[node] = self.set_up(self, node)
        for node in HOSTS:
            self.restart(node)
        return ",".join(host + ":2181" for host in HOSTS.values())

    def spawn(self, node, log):
        return subprocess.Popen([self.installed[node], "node", *self.options[node]], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def file(self, node, name):
        return pathlib.Path(self.path(node, name))

    def troupe(self, release, *arguments):
        return subprocess.run([release, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=120)


class Upgrade(harness.EnsembleTest):
    """A subclass has `set_up`, `take_steps` and `check_services`, each for one node."""

    @classmethod
    def setUpClass(cls):
        cls.ensemble = Machines(cls.set_up)

    def steps(self, heading, **ours):
        return Runbook("../CHANGELOG.md", heading, self.ensemble.directory, ours)

    def restart(self, node, release, work):
        e = self.ensemble
        page = Runbook("upgrade.md", "Rolling upgrade", e.directory, {"=ID": f"={node}"})
        page.run(page.quoted("sudo troupe status").removeprefix("sudo ") + " " + shlex.join(e.options[node][:1]), e.installed[node])
        e.signal(node, signal.SIGTERM)
        harness.wait_until(lambda: not e.runs(node), f"node {node} has stopped")
        work.wait_for_progress()
        e.installed[node] = release
        e.restart(node)
        e.wait_for_all()
        work.wait_for_progress()
        for each in e.nodes:
            self.check_services(each)

    def upgrade(self):
        e = self.ensemble
        nodes = e.followers() + [e.wait_for_leader()]
        client = self.client()
        with Workload(e, client, self.place(client)) as work:
            work.wait_for_progress()
            sessions = sessions_of(work)
            for node in nodes:
                self.check_services(node)
                self.take_steps(node)
            # A machine may reboot between the steps and its upgrade.
            self.restart(nodes[0], FORMER, work)
            for node in nodes:
                check = e.troupe(TODAY, "node", "--check", *e.options[node])
                self.assertEqual(check.returncode, 0, check.stdout)
                self.restart(node, TODAY, work)
            self.assertEqual(sessions_of(work), sessions)
        harness.wait_until(lambda: e.troupe(TODAY, "status", *e.options[1]).returncode == 0, "troupe status reports no problem", pause_s=0.5)
        work.check_writers()
        work.report("upgrade by the changelog")
        work.check(check_trees_are_equal(self))


def sessions_of(work):
    return [harness.wait_until(lambda: writer.client.client_id, "the writer is connected")[0] for writer in work.writers]


def http_get(url):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open("http://" + url, timeout=harness.PATIENCE_S) as answer:
        return answer.read().decode()


class NodeConf(Upgrade):
    """An open peer port, the default client port beside a TLS port, secrets that all can read, and former names of keys."""

    @staticmethod
    def set_up(machines, node):
        certs = pathlib.Path(machines.directory, "certs")
        if not certs.exists():
            made = machines.troupe(FORMER, "certs", f"--dir={certs}", *HOSTS.values())
            assert made.returncode == 0, made.stdout
            certs.with_name("backups").mkdir()
        files = {"node.conf": NODE_CONF.format(node=node, host=HOSTS[node]), "node.pem": (certs / f"{HOSTS[node]}.pem").read_text(),
                 "backup.key": "5a" * 32}
        for name, text in files.items():
            machines.file(node, name).write_text(text)
            machines.file(node, name).chmod(0o644)
        return ["--config-file=" + machines.path(node, "node.conf")]

    def take_steps(self, node):
        e = self.ensemble
        self.assertEqual(e.troupe(TODAY, "node", "--check", *e.options[node]).returncode, 2)
        names = self.steps("Scripts, names and files", FILE=e.path(node, "node.conf"))
        names.run(names.block("sh"))
        self.assertIn("Remove `max-feature-level`", self.steps("Releases and feature levels").text)
        e.configure(node, {"max-feature-level": None})
        logins = self.steps("Logins, ports and secrets")
        e.configure(node, dict([logins.quoted("client-port = 2181").split(" = ")]))
        e.configure(node, logins.settings("peer-secret-required"))
        e.configure(node, {logins.quoted("four-letter-words"): logins.quoted('["*"]')})
        logins.run(logins.quoted("chmod o-r") + " " + shlex.join(e.path(node, name) for name in ("node.pem", "backup.key")))

    def check_services(self, node):
        e = self.ensemble
        context = ssl.create_default_context(cafile=e.directory + "/certs/ca.pem")
        context.load_cert_chain(e.path(node, "node.pem"))
        harness.TLS_PORTS[2281] = context
        self.assertIn("Mode: ", harness.four_letter_word((HOSTS[node], 2281), "srvr", harness.PATIENCE_S))
        self.assertIn("Sessions with Ephemerals", harness.four_letter_word(e.address(node), "dump", harness.PATIENCE_S))
        self.assertIn("znode_count", http_get(HOSTS[node] + ":7000/metrics"))

    def test_the_ensemble_serves_throughout_and_its_backups_go_on(self):
        e = self.ensemble
        self.upgrade()
        last = self.client().create("/after-the-upgrade")
        repository = f"--repository={e.directory}/backups", "--key-file=" + e.path(1, "backup.key")
        harness.wait_until(lambda: last in e.troupe(TODAY, "log", *repository, "--path=" + last).stdout, "the last write is archived", pause_s=0.5)


class ZooCfg(Upgrade):
    """The nodes share a network, so only node 1 has the default admin port. That of node 2 is on loopback, where it has had the console."""

    ADMIN_KEYS = {1: "", 2: "admin.serverAddress=127.0.0.1\nadmin.serverPort=8082\n", 3: "admin.enableServer=false\n"}

    @classmethod
    def set_up(cls, machines, node):
        data = machines.file(node, "data")
        data.mkdir()
        (data / "myid").write_text(f"{node}\n")
        machines.file(node, "zoo.cfg").write_text(ZOO_CFG.format(data=data, host=HOSTS[node]) + cls.ADMIN_KEYS[node])
        return ["--zoo-cfg=" + machines.path(node, "zoo.cfg")]

    def take_steps(self, node):
        logins = self.steps("Logins, ports and secrets")
        if node == 1:
            with self.ensemble.file(node, "zoo.cfg").open("a") as file:
                print(logins.quoted("admin.enableServer="), file=file)
        if node == 2:
            self.ensemble.options[node].append(logins.quoted("--set=console="))

    def check_services(self, node):
        if node == 1:
            self.assertIsNone(json.loads(http_get(HOSTS[node] + ":8080/commands/ruok"))["error"])
        if node == 2:
            self.assertIn("<html", http_get("127.0.0.1:8082/"))

    def test_the_ensemble_and_its_admin_port_serve_throughout(self):
        self.upgrade()


if __name__ == "__main__":
    harness.main()
