"""compose.yaml on a Docker daemon, with the finished package, and the manual's runbooks as they are written."""

import json
import os
import re
import shutil
import urllib.request

import artifacts
import engine
import harness
import runbook
from artifacts import BUILD, run
from engine import attempt, docker

SERVICES = "zoo1", "zoo2", "zoo3"
CONTAINERFILE = "packaging/container/Containerfile"
NODE_CONF = "packaging/container/compose/node.conf"


def setUpModule():
    engine.start_daemon()
    engine.import_base_images(BUILD / "docker/runtime.tar")


def fetch(url):
    with urllib.request.urlopen(url, timeout=harness.PATIENCE_S) as response:
        return response.read().decode()


class Compose(engine.DockerTest):
    is_built = False

    def setUp(self):
        super().setUp()
        self.copy_from_source("compose.yaml", CONTAINERFILE, NODE_CONF)
        self.ensemble = harness.External("127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183")
        if not Compose.is_built:
            # Without a CMakeLists.txt in the context, the Containerfile takes the package.
            shutil.copy(artifacts.artifact(f"troupe_{artifacts.VERSION}-1_*.deb"), self.dir)
            self.compose("build")
            Compose.is_built = True

    def up(self):
        self.compose("up", "-d")
        self.ensemble.wait_for_all()

    def up_with_backups(self):
        self.compose("up", "-d")
        self.compose("exec", "-T", "zoo1", "troupe", "backup", "init", "--repository=/backups")
        self.ensemble.wait_for_all()

    def edit(self, file, old, new):
        text = (self.dir / file).read_text()
        self.assertIn(old, text)
        (self.dir / file).write_text(text.replace(old, new))

    def cli(self, command, service="zoo1"):
        return self.inside(service, "troupe", "cli", command)

    def follow(self, section, ours=()):
        """The section's first block, with the prefix that the manual gives for containers. Nobody is there to answer the question."""
        prefix = runbook.Runbook("disaster.md", "In containers", None, {}).quoted("docker compose exec")
        script = runbook.Runbook("disaster.md", section, None, {"sudo": prefix, **dict(ours)}).block("sh")
        return self.shell(re.sub(r"(?m)( (restore|recover) .*)$", r"\1 --yes", script))

    def remedy(self, service, finding):
        def find():
            report = json.loads(attempt("exec", self.container(service), "troupe", "status", "--json")[1])
            return next((one["remedies"][0]["command"] for one in report["findings"] if one["id"] == finding), None)
        return harness.wait_until(find, f"{service} reports {finding}")

    def latest_start(self):
        return max(engine.inspect(self.container(service))["State"]["StartedAt"] for service in SERVICES)

    def test_three_nodes_serve_clients_actors_and_the_console_and_keep_their_data(self):
        self.up()
        self.assertIn("/greeting is hello", run(os.environ["CLIENT_ACTOR"]))
        self.assertIn("zoo3", self.inside("zoo1", "troupe", "status"))
        self.inside("zoo1", "troupe", "why")
        self.inside("zoo1", "ls", "/usr/share/doc/troupe/console-licenses.txt")
        self.wait_until_healthy(*SERVICES)
        for node in self.ensemble.nodes:
            console = f"http://localhost:{3680 + node}"
            self.assertIn("console.js", fetch(console))
            status = json.loads(fetch(console + "/status"))
            self.assertEqual((status["node"], len(status["nodes"])), (node, 3))
        leader = next(f"zoo{node}" for node in self.ensemble.nodes if self.ensemble.mode(node) == "leader")
        self.compose("stop", leader)
        self.assertIn("transferring leadership", self.logs(leader))
        self.assertEqual(engine.inspect(self.container(leader))["State"]["ExitCode"], 0)
        self.compose("down")
        self.up()
        self.assertEqual(self.cli("get /greeting"), "hello")

    def test_the_variant_that_starts_as_root_gives_a_new_host_folder_to_an_unprivileged_node(self):
        self.copy_from_source(CONTAINERFILE + ".root")
        manual = runbook.Runbook("containers.md", "The variant that starts as root", None, {"IMAGE=troupe": "IMAGE=localhost/troupe:source"})
        self.shell(manual.quoted("docker build"))
        self.write_services({"zoo": {"image": "troupe:root", "volumes": ["./data:/data"]}})
        self.compose("up", "-d")
        self.wait_until_healthy("zoo")
        self.assertEqual(self.user_of_node("zoo"), "1000:1000")
        self.inside("zoo", "troupe", "status", "--as-started=/data/troupe")

    def assert_restores_all_nodes(self):
        harness.wait_until(lambda: "restore test passed" in attempt("exec", self.container("zoo1"), "troupe", "status")[1], "a backup exists")
        self.cli("create /a good")
        moment = run("date", "--utc", "+%FT%T.%3NZ").strip()
        self.cli("set /a bad")
        self.follow("Restore the ensemble", {"10 minutes ago": moment})
        self.ensemble.wait_for_all()
        self.assertEqual([self.cli("get /a", service) for service in SERVICES], ["good"] * 3)

    def test_the_restore_runbook_restores_all_nodes_from_a_named_volume(self):
        self.edit(NODE_CONF, "; backup", "backup")
        self.up_with_backups()
        self.assert_restores_all_nodes()

    def test_so_it_does_if_the_members_are_flags_as_in_the_file_of_0_7(self):
        members = ", ".join(f'{{id = {n}, address = "zoo{n}:2681"}}' for n in (1, 2, 3))
        self.write_services({f"zoo{n}": {
            "image": "localhost/troupe:source",
            "entrypoint": ["/usr/share/troupe/container/entrypoint", f"--set=members=[{members}]", '--set=peer-address="0.0.0.0:2681"',
                           "--set=peer-secret-required=false",
                           '--set=backup={to = "/backups"}', "--set=http-port=8080", "--set=peer-secret-required=false"],
            "command": [f"--set=id={n}"], "environment": {"TROUPE_OPTIONS": "--config-file=/etc/troupe/node.conf --set=http-port=8080"},
            "read_only": True, "ports": [f"127.0.0.1:218{n}:2181"], "volumes": [f"zoo{n}:/var/lib/troupe", "backups:/backups"]} for n in (1, 2, 3)})
        self.up_with_backups()
        self.assert_restores_all_nodes()
        # Another container on the same volumes cannot see the flags.
        code, output = attempt("run", "--rm", "--volumes-from", self.container("zoo1"), "localhost/troupe:source", "troupe", "restore",
                               "--config-file=/etc/troupe/node.conf", "--repository=/backups", "--replace", "--yes")
        self.assertEqual(code, 2, output)
        self.assertIn("has no `members`", output)

    def test_the_runbooks_for_recover_and_resync_and_the_remedies_work(self):
        self.up()
        self.cli("create /a kept")
        started = self.latest_start()
        self.shell(self.remedy("zoo1", "backup-not-configured"))
        self.assertGreater(self.latest_start(), started)
        self.ensemble.wait_for_all()

        self.shell(runbook.Runbook("disaster.md", "In containers", None, {}).block("sh"))
        harness.wait_until((self.volume_path("zoo1") / "damaged").exists, "the node has set its data aside")
        self.ensemble.wait_for_all()
        self.assertEqual(self.cli("get /a"), "kept")

        self.compose("kill", "zoo2", "zoo3")
        harness.wait_until(lambda: not self.ensemble.mode(1), "the quorum is lost")
        self.assertRegex(self.remedy("zoo1", "no-quorum"), "^docker start [0-9a-f]{12}$")
        self.assertIn("Recovered", self.follow("No quorum"))
        # One node returns without data, and one with its old data.
        self.compose("rm", "--force", "zoo3")
        docker("volume", "rm", "project_zoo3")
        self.compose("up", "-d")
        self.shell(self.remedy("zoo2", "node-fenced"))
        self.ensemble.wait_for_all()
        self.assertEqual([self.cli("get /a", service) for service in SERVICES], ["kept"] * 3)


if __name__ == "__main__":
    artifacts.main()
