"""Every subcommand, kazoo and the C client on a secured ensemble.

Node 1 has a PEM file, node 2 a separate key, and node 3 a key store. No certificate names 127.0.0.1.
A new subcommand fails the first test until a case lists it in @runs and runs it.
"""

import functools
import json
import os
import pathlib
import re
import shutil
import tempfile
import unittest.mock

import harness
import secured
import tls_clients

LISTED = set()


def subcommands(*command):
    """The commands of the help that have no subcommands of their own, such as "status" and "member add"."""
    # Only the program itself groups its subcommands by task.
    first_heading = "\nSubcommands:\n" if command else "\nEveryday use:\n"
    names = re.findall(r"(?m)^  ([a-z-]+)[ ,]", harness.run(*command, "--help")[1].partition(first_heading)[2])
    return {found for name in names for found in subcommands(*command, name)} or {" ".join(command)}


def runs(*commands):
    """Lists the subcommands that a case covers. The case fails unless it runs each of them."""
    LISTED.update(commands)

    def decorate(case):
        @functools.wraps(case)
        def checked(self):
            case(self)
            self.assertEqual(set(commands) - self.ran, set(), "listed, but not run")
        return checked
    return decorate


class EverySubcommand(secured.SecuredTest):
    forms = secured.FORMS
    name = "localhost"

    @classmethod
    def setUpClass(cls):
        cls.dir = pathlib.Path(tempfile.mkdtemp(prefix="troupe-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.dir, ignore_errors=True)
        cls.repository = cls.dir / "repository"
        cls.repository.mkdir()
        cls.settings = {"backup": '{to = "%s", archive-every = 100ms}' % cls.repository}
        super().setUpClass()

    def setUp(self):
        self.ran = set()
        self.ensemble.wait_for_all()

    def troupe(self, command, *arguments, prints="", code=0):
        """Returns the standard output. `prints` may be in either stream."""
        self.ran.add(command)
        found, out, err = harness.run(*command.split(), *arguments)
        self.assertEqual(found, code, f"troupe {command} {arguments}\n{out}{err}")
        self.assertIn(prints, out + err)
        return out

    def json_of(self, command, *arguments):
        return json.loads(self.troupe(command, "--json", *arguments))

    def config(self, node):
        return "--config-file=" + self.ensemble.path(node, "node.conf")

    def as_administrator(self):
        return ["--server=" + self.ensemble.connect, *self.ensemble.login("admin")]

    def each_way(self):
        """The options that name the ensemble. Without options, a command finds the node of this machine."""
        yield [self.config(1)]
        yield [self.config(2)]
        with unittest.mock.patch.dict(os.environ, TROUPE_OPTIONS=self.config(3)):
            yield []
        yield ["--dir=" + self.ensemble.directory]
        yield self.as_administrator()

    def roles(self):
        return {one["id"]: one["role"] for one in self.json_of("member list", *self.as_administrator())["members"]}

    def test_a_case_runs_each_subcommand(self):
        self.assertEqual(subcommands(), LISTED)

    def test_kazoo_with_watches_and_pipelines(self):
        app = self.ensemble.certificate("app")
        for node in self.ensemble.nodes:
            tls_clients.exercise_kazoo(self.ensemble.host(node), f"/kazoo{node}", ca=self.ensemble.ca, certfile=app, keyfile=app)

    @unittest.skipUnless(tls_clients.c_client(), "no C client with TLS: tests/tools/build_c_client")
    def test_the_c_client_with_watches_and_pipelines(self):
        for node in self.ensemble.nodes:
            tls_clients.exercise_c_client(self.ensemble.host(node), f"/c{node}", self.ensemble.ca, self.ensemble.certificate("app"))

    @runs("status", "why", "top", "member list")
    def test_commands_that_report(self):
        for way in self.each_way():
            status = self.json_of("status", *way)
            self.assertTrue(status["serving"])
            self.troupe("why", *way, prints="is connected to node")
            self.troupe("top", *way, prints="REQUESTS/S")
            self.troupe("member list", *way, prints="3  voter")

    def test_reports_as_json(self):
        way = self.as_administrator()
        why = self.json_of("why", *way)
        self.assertEqual((why["errors"], {one["node"] for one in why["events"]}), ([], {1, 2, 3}))
        self.assertIsInstance(why["findings"], list)
        top = self.json_of("top", *way)
        self.assertEqual((top["errors"], [one["node"] for one in top["nodes"]]), ([], [1, 2, 3]))
        self.assertRegex(self.json_of("member list", *way)["members"][0]["address"], r"^localhost:\d+$")
        for command in ("why", "top"):
            silent = "127.0.0.1:%d" % harness.free_ports(1)
            self.assertIn(silent, json.loads(self.troupe(command, "--json", "--node=" + silent, code=1))["errors"][0])

    @runs("cli")
    def test_the_shell_goes_from_each_node_to_the_others(self):
        for node in self.ensemble.nodes:
            visits = "; ".join(f"connect {self.ensemble.host(other)}; whoami" for other in self.ensemble.nodes)
            output = self.troupe("cli", self.config(node), "--stop-at-error", "whoami; " + visits)
            self.assertEqual(output.count("x509: CN=localhost"), 4, output)
            self.troupe("cli", self.config(node), "ask", "nobody", prints="no actor 'nobody'", code=1)

    def test_a_certificate_of_another_ca_or_for_another_name_is_refused(self):
        port = self.ensemble.address(2)[1]
        self.troupe("cli", self.config(1), "connect", f"127.0.0.1:{port}", prints="is for localhost, not for 127.0.0.1", code=1)
        self.troupe("certs", f"--dir={self.dir}/other", "--server-auth", "localhost")
        other_ca = f"{self.dir}/other/ca.pem"
        self.troupe("cli", self.config(1), "--set=tls-ca=" + other_ca, "connect", self.ensemble.host(2), prints="is not trusted", code=1)
        self.troupe("top", self.config(1), "--tls-ca=" + other_ca, prints="is not trusted", code=1)

    def test_a_client_without_tls_learns_that_the_port_requires_it(self):
        server = "--server=" + self.ensemble.host(1)
        self.troupe("cli", server, "ls", "/", prints="this port requires TLS; give --tls-ca", code=1)
        self.troupe("export", "--server=" + self.ensemble.host(2), prints="this port requires TLS", code=1)

    def test_the_files_of_a_node_apply_to_other_addresses_only_on_request(self):
        """The server at such an address may have no TLS, even if the node's TLS port has the same number."""
        for node in self.ensemble.nodes:
            self.troupe("cli", self.config(node), "--server=" + self.ensemble.host(1), "--node-tls", "whoami", prints="x509: CN=localhost")
        self.troupe("cli", self.config(3), "--server=" + self.ensemble.host(3), "whoami", prints="add --node-tls", code=1)
        self.troupe("status", "--server=" + self.ensemble.host(1), "--node-tls", prints="needs --config-file", code=2)

    def test_an_empty_repository_is_not_that_of_this_machine(self):
        with unittest.mock.patch.dict(os.environ, TROUPE_OPTIONS=self.config(1)):
            for command in (["backup prune", "--keep=1"], ["undelete", "/a"]):
                self.troupe(*command, "--repository", "", prints="--repository", code=2)

    def test_a_session_has_the_identity_that_the_user_has_chosen(self):
        app = "--tls-certificate=" + self.ensemble.certificate("app")
        for node in self.ensemble.nodes:
            self.troupe("cli", self.config(node), app, "whoami", prints="x509: CN=app")
        self.assertNotIn("super", self.troupe("cli", "--server=" + self.ensemble.connect, *self.ensemble.login("app"), "whoami"))

        def restart(demand):
            self.ensemble.configure(2, {"tls-client-certificates": demand})
            self.troupe("down", "--dir=" + self.ensemble.directory, "--node=2")
            self.ensemble.up()

        self.addCleanup(restart, None)
        restart('"want"')
        self.assertNotIn("x509", self.troupe("cli", self.config(2), "whoami"))
        anonymous = ["--server=" + self.ensemble.host(2), "--tls-ca=" + self.ensemble.ca]
        self.troupe("cli", *anonymous, "ls", "/", prints="admits only clients that have logged in", code=1)
        self.troupe("export", *anonymous, prints="has not logged in", code=1)

    @runs("limit set", "limit list", "limit remove", "import", "export", "undelete")
    def test_commands_that_change_znodes(self):
        client = self.client()
        kept = self.place(client)
        harness.wait_until(lambda: harness.run("tree", f"--repository={self.repository}", f"--path={kept}")[0] == 0, "the backups have the znode")
        for number, way in enumerate(self.each_way()):
            path = f"/data{number}"
            self.troupe("limit set", path, "--watches=7", *way)
            self.troupe("limit list", *way, prints=path)
            self.troupe("limit remove", path, *way)
            lines = self.dir / "lines"
            lines.write_text('{"path":"%s","data":"x","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}\n' % path)
            self.troupe("import", lines, *way, prints="1 created")
            self.assertEqual(self.troupe("export", "--path=" + path, *way), lines.read_text())
            client.delete(path)
            source = [f"--repository={self.repository}"] if way == self.as_administrator() else []
            self.troupe("undelete", path, *way, *source, prints="1 created")
            self.troupe("undelete", kept, "--copy", *way, *source, prints="1 as they were")

    @runs("backup now", "backup list", "backup verify", "backup prune", "backup pin", "backup unpin", "backup init", "backup retire",
          "restore", "recover")
    def test_backups(self):
        harness.wait_until((self.repository / "proof.json").exists, "the first backup is verified")
        for node in self.ensemble.nodes:
            with unittest.mock.patch.dict(os.environ, TROUPE_OPTIONS=self.config(node)):
                name = self.troupe("backup now", prints="bytes").split()[0]
                listing = self.json_of("backup list")
                self.assertIn(name, [base["name"] for base in listing["bases"]])
                last = listing["ranges"][-1]
                self.troupe("backup list", prints=f"({last['first_zxid']}..")
                self.troupe("backup verify", prints="is intact")
                self.troupe("backup prune", "--keep=100")
                self.troupe("backup pin", name, prints="pinned")
                self.troupe("backup unpin", name, prints="unpinned")
                self.troupe("backup init", prints="exists already")
                self.troupe("backup retire", listing["timelines"][0]["name"], prints="is the only current timeline", code=2)
            # Both ask every node at its peer port.
            self.troupe("restore", self.config(node), "--replace", "--dry-run", prints="let the reachable nodes copy them")
            self.troupe("recover", self.config(node), "--dry-run", prints="a quorum serves, with nodes 1, 2, 3", code=1)

    @runs("transfer-leader", "member add", "member address", "member remove")
    def test_an_observer_comes_and_goes(self):
        for number, way in enumerate(self.each_way()):
            leader = number % 3 + 1
            self.troupe("transfer-leader", f"--node={leader}", *way, prints=f"node {leader} leads")
            port = harness.free_ports(2)
            self.troupe("member add", 4, f"localhost:{port}", "--observer", *way, prints="4  observer")
            self.troupe("member address", 4, f"localhost:{port + 1}", *way, prints=f"localhost:{port + 1}")
            self.troupe("member remove", 4, *way)
            self.assertNotIn(4, self.roles())

    @runs("raise-feature-level")
    def test_a_new_ensemble_has_the_newest_feature_level(self):
        for way in self.each_way():
            self.troupe("raise-feature-level", *way, prints="already")

    @runs("member sync", "member promote", "member check")
    def test_the_ensemble_shrinks_to_one_node_and_grows_again(self):
        """The pods of the chart run the first two commands, with a separate key at a port that needs a certificate."""
        self.troupe("member check", self.config(2), "--server=" + self.ensemble.host(2), "--node-tls")
        address = {one["id"]: one["address"] for one in self.json_of("member list", self.config(2))["members"]}
        self.troupe("transfer-leader", "--node=2", self.config(2))
        one_node = '--set=members=[{id = 2, address = "%s"}]' % address[2]
        self.troupe("member sync", self.config(2), one_node, "--remove-only", "--yes", "--wait=10", prints="removed: nodes 1")
        self.troupe("member add", 3, address[3], "--observer", self.config(2))
        self.ensemble.wait_for_all([2, 3])
        self.troupe("member promote", 3, self.config(3))
        self.troupe("member sync", self.config(3), prints="added: node 1")
        self.assertEqual(self.roles(), dict.fromkeys(self.ensemble.nodes, "voter"))
        self.troupe("member sync", self.config(1), prints="unchanged")

    @runs("migrate back", "migrate check", "migrate verify", "migrate status", "migrate cutover", "migrate recopy", "migrate in")
    def test_migration_without_zookeeper(self):
        """tests/migration has ZooKeeper. Here the commands go as far as they can without it."""
        for node in self.ensemble.nodes:
            self.troupe("migrate back", self.config(node), "--dry-run", f"--into={self.dir}/back",
                        "--zookeeper=127.0.0.1:%d" % harness.free_ports(1), prints="The nodes hold all writes")
        nodes_as_zookeeper = ["--zookeeper=" + self.ensemble.host(1), "--zookeeper-tls-ca=" + self.ensemble.ca,
                              "--zookeeper-tls-certificate=" + self.ensemble.certificate()]
        self.troupe("migrate check", *nodes_as_zookeeper, prints="is a Troupe node", code=1)
        self.troupe("migrate verify", self.config(2), *nodes_as_zookeeper, prints="is a Troupe node", code=2)
        for command in (["migrate status"], ["migrate cutover", "--guided", "--dry-run"]):
            self.troupe(*command, self.config(3), prints="only a running node with the key `mirror`", code=1)
        self.troupe("migrate recopy", self.config(1), prints="does not have the key `mirror`", code=2)
        zoo_cfg = self.dir / "zoo.cfg"
        zoo_cfg.write_text(f"dataDir={self.dir}/zookeeper\nclientPort={harness.free_ports(1)}\nadmin.enableServer=false\n")
        self.troupe("migrate in", f"--zoo-cfg={zoo_cfg}", "--no-service", "--dry-run", prints=f"{self.dir}/zookeeper", code=2)

    @runs("down", "log", "tree", "diff", "check", "up", "node")
    def test_stopped_nodes(self):
        path = "/stopped"
        self.troupe("cli", self.config(1), "create", path)
        for node in self.ensemble.nodes:
            self.troupe("cli", self.config(node), "sync", path)
        self.addCleanup(self.ensemble.up)
        self.troupe("down", "--dir=" + self.ensemble.directory)
        for node in self.ensemble.nodes:
            self.troupe("node", self.config(node), "--print-config", prints="client-port = 0")
            self.troupe("check", "--data=" + self.ensemble.data(node))
        self.troupe("log", "--data=" + self.ensemble.data(1), prints=path)
        self.troupe("tree", "--data=" + self.ensemble.data(2), prints=path)
        self.troupe("diff", "--path=" + path, self.ensemble.data(1), self.ensemble.data(3))
        self.troupe("up", "--dir=" + self.ensemble.directory, prints=str(self.ensemble.address(3)[1]))

    @runs("init", "deploy", "apply", "certs", "simulate")
    def test_commands_that_need_no_ensemble(self):
        self.troupe("init", f"--dir={self.dir}/production", "zoo1", "zoo2", "zoo3", prints="zoo3")
        # These two would change real machines, so only tests/release/init_machines.py lets them go further.
        self.troupe("deploy", f"--dir={self.dir}/production", "--skip=zoo1", "--skip=zoo2", "--skip=zoo3", prints="all machines", code=2)
        self.troupe("apply", f"--from={self.dir}/missing", "--dry-run", prints="is not a folder", code=2)
        self.troupe("certs", "--dir=" + self.ensemble.directory, "reader")
        self.troupe("cli", "--server=" + self.ensemble.connect, *self.ensemble.login("reader"), "whoami", prints="x509: CN=reader")
        self.troupe("simulate", "--list", prints="one_leader_per_epoch")


if __name__ == "__main__":
    harness.main()
