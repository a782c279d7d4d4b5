"""The image under buildah. Its containers share the test's network, so each node has ports of its own."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

import artifacts
import harness
import runbook
import zoo_servers
from artifacts import MACHINE, VERSION, run
from kept_locks import kept_locks

SUPERUSER_FLAG = "-Dzookeeper.DigestAuthenticationProvider.superDigest=" + zoo_servers.SUPER_DIGEST


class LoadedImage:
    def __init__(self, *source):
        """`source`: the arguments of `buildah pull`, for another image than the packed one."""
        storage = artifacts.scratch()
        self.buildah = ["buildah", f"--root={storage}/root", f"--runroot={storage}/run", "--storage-driver=vfs"]
        source = source or ["docker-archive:" + str(artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.tar"))]
        self.id = run(*self.buildah, "pull", "--quiet", *source).strip()
        self.config = json.loads(run(*self.buildah, "inspect", "--type=image", self.id))["Docker"]["config"]
        self.files = pathlib.Path(run(*self.buildah, "mount", self.create()).strip())

    def create(self):
        return run(*self.buildah, "from", "--pull-never", self.id).strip()


class FormerImage(zoo_servers.ZooKeeper):
    """Stands for an image of ZooKeeper: the servers run as its user, on the directories that Troupe's containers mount.

    It is an ensemble, because a standalone ZooKeeper 3.8.0 never answers a client that connects while it starts."""

    def __init__(self, uid, log_folder):
        super().__init__()
        self.uid = uid
        for node in self.nodes:
            self.path(node, log_folder).mkdir(exist_ok=True)
            with open(self.path(node, "zoo.cfg"), "a") as file:
                print(f"dataLogDir={self.path(node, log_folder)}", file=file)
        run("chown", "-R", f"{uid}:{uid}", self.directory)

    def command(self, zoo_cfg):
        return ["setpriv", f"--reuid={self.uid}", f"--regid={self.uid}", "--clear-groups", *super().command(zoo_cfg)]


class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.image = LoadedImage()

    def new_volume(self, path):
        """As an engine makes it: a copy of the image's directory, or else empty and root's."""
        data = artifacts.scratch()
        directory = self.image.files / path.lstrip("/")
        if directory.exists():
            run("cp", "--archive", f"{directory}/.", data)
        return data

    def start(self, volume, *options, data=None, arguments=(), **variables):
        """Returns the beginning of a command in the same container."""
        data = data or self.new_volume(volume)
        container = self.image.create()
        if volume in self.image.config["Volumes"]:
            # buildah would choose at random between our volume and an anonymous one.
            run(*self.image.buildah, "config", f"--volume={volume}-", container)
        inside = [*self.image.buildah, "run", "--isolation=chroot", f"--volume={data}:{volume}", *options,
                  *(f"--env={name}={value}" for name, value in variables.items()), container, "--"]
        self.container = subprocess.Popen([*inside, *self.image.config["Entrypoint"], *arguments], stdin=subprocess.DEVNULL)
        self.addCleanup(self.container.wait)
        self.addCleanup(self.container.terminate)
        harness.wait_until(lambda: any("identity" in files for _, _, files in os.walk(data)), "the node has its data in the volume")
        return inside

    def test_the_next_container_has_the_data_of_a_new_volume(self):
        for volume, user, port, variables in (("/bitnami", "1001:0", 2181, {"ALLOW_ANONYMOUS_LOGIN": "yes"}),
                                              ("/var/lib/zookeeper/data", "10001:10001", 2131, {"ZOOKEEPER_CLIENT_PORT": 2131})):
            data = self.new_volume(volume)
            for command in "create /a kept; get /a", "get /a":
                inside = self.start(volume, f"--user={user}", data=data, **variables)
                harness.wait_until(lambda: harness.mode_of(("127.0.0.1", port)), "the node serves")
                self.assertIn("Mode:", run(*inside, *self.image.config["Healthcheck"]["Test"][1:]))
                self.assertIn("kept", run(*inside, "troupe", "cli", "-server", f"127.0.0.1:{port}", command))
                self.container.terminate()
                self.container.wait()
                harness.wait_until(lambda: not harness.mode_of(("127.0.0.1", port)), "the node has stopped")

    def test_it_does_not_start_empty_beside_data_in_any_volume(self):
        data = artifacts.scratch()
        (data / "data/version-2").mkdir(parents=True)
        done = subprocess.run([*self.image.buildah, "run", "--isolation=chroot", f"--volume={data}:/srv/old zoo:ro", self.image.create(),
                               "--", *self.image.config["Entrypoint"], "--print-config"], capture_output=True, text=True)
        self.assertIn("/srv/old zoo/data has data of ZooKeeper", done.stderr)

    def test_tls_follows_a_mounted_openssl_cnf(self):
        files = artifacts.scratch()
        run(harness.EXECUTABLE, "certs", f"--dir={files}", "127.0.0.1")
        (files / "127.0.0.1.pem").chmod(0o644)
        (files / "openssl.cnf").write_text(artifacts.OPENSSL_CNF)
        self.start("/var/lib/troupe", f"--volume={files}:/tls:ro", f"--volume={files}/openssl.cnf:/etc/ssl/openssl.cnf:ro",
                   arguments=["--set=client-port=2141", "--set=client-port-tls=true", "--set=tls-certificate=/tls/127.0.0.1.pem"])
        harness.wait_until(lambda: harness.mode_of(("127.0.0.1", 2141)), "the node serves")
        self.assertEqual(artifacts.negotiated(2141), artifacts.OPENSSL_CNF_RESULT)

    def test_a_command_that_waits_as_process_1_stops_at_sigterm(self):
        config = artifacts.scratch() / "node.conf"
        config.write_text('[troupe]\nid = 1\ndata-dir = "data"\nmembers = [{id = 1, address = "127.0.0.1:2"}]\n')
        with subprocess.Popen(["unshare", "--pid", "--kill-child", harness.EXECUTABLE, "member", "sync", f"--config-file={config}",
                               "--server=127.0.0.1:1", "--wait=60"], stderr=subprocess.PIPE, text=True, start_new_session=True) as waiting:
            self.assertIn("waiting", waiting.stderr.readline())
            os.killpg(waiting.pid, signal.SIGTERM)  # unshare ignores the signal
            self.assertEqual(waiting.wait(), 128 + signal.SIGTERM)

    def test_the_error_for_a_volume_of_another_user_names_its_owner(self):
        data = artifacts.scratch()
        os.chown(data, 1001, 1001)
        done = subprocess.run([*self.image.buildah, "run", "--isolation=chroot", f"--volume={data}:/data", self.image.create(), "--",
                               *self.image.config["Entrypoint"]], stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertIn('user: "1001"', done.stderr)

    def check(self, containers, ports):
        nodes = harness.External(",".join(f"127.0.0.1:{port}" for port in ports))
        harness.wait_until(lambda: all(map(nodes.mode, nodes.nodes)), "all nodes serve")
        self.assertIn("Mode:", run(*containers[0], *self.image.config["Healthcheck"]["Test"][1:]))
        run(*containers[0], "zkCli.sh", "-server", nodes.host(1), "create", "/a", "shared")
        self.assertIn("shared", run(*containers[-1], "troupe", "cli", "-server", nodes.host(len(ports)), "sync /; get /a"))

    def test_without_variables_it_is_one_unprivileged_node(self):
        inside = self.start("/var/lib/troupe")
        self.check([inside], [2181])
        self.assertEqual(run(*inside, "sh", "-c", "id -u; echo ruok | nc -w 30 127.0.0.1 2181").split(), ["10001", "imok"])

    def test_the_variables_of_the_official_image_make_an_ensemble(self):
        servers = " ".join(f"server.{n}=127.0.0.1:{2810 + n}:{3810 + n};{2110 + n}" for n in (1, 2, 3))
        self.check([self.start("/data", ZOO_MY_ID=n, ZOO_SERVERS=servers, ZOO_ADMINSERVER_ENABLED="false") for n in (1, 2, 3)],
                   [2111, 2112, 2113])

    def test_the_variables_of_bitnami_make_an_ensemble(self):
        servers = ",".join(f"127.0.0.1:{2820 + n}:{3820 + n}" for n in (1, 2, 3))
        self.check([self.start("/bitnami/zookeeper", ZOO_SERVER_ID=n, ZOO_SERVERS=servers, ZOO_PORT_NUMBER=2120 + n,
                               ALLOW_ANONYMOUS_LOGIN="yes", ZOO_ADMINSERVER_ENABLED="false")
                    for n in (1, 2, 3)], [2121, 2122, 2123])

    def stopped_zookeeper(self, uid, log_folder):
        zookeeper = FormerImage(uid, log_folder)
        self.addCleanup(zookeeper.close)
        zookeeper.up()
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.host(1), "create /a old")
        zookeeper.kill()
        run("install", "-d", "-o", uid, zookeeper.data(1) / "troupe")
        run(harness.EXECUTABLE, "import", f"--zookeeper={zookeeper.data(1)}", f"--zookeeper-log={zookeeper.path(1, log_folder)}",
            f"--into={zookeeper.data(1)}/troupe")
        return zookeeper

    def go_in_and_back(self, zookeeper, data_dir, start):
        """`start` starts the container that replaces one server."""
        old_logs = set(pathlib.Path(zookeeper.directory).glob("*/*/version-2/log.*"))
        containers = [(start(node), self.container) for node in zookeeper.nodes]
        zookeeper.wait_for_all()
        manual = runbook.Runbook("install.md", "Return to ZooKeeper's image", None, {"/data": data_dir, "super:PASSWORD": zoo_servers.SUPERUSER})
        command = re.search("troupe migrate back [^|]*", manual.block("sh"))[0].split()
        with kept_locks(self, zookeeper.connect):
            run(*containers[-1][0], *command, "--dry-run")
            for inside, _ in containers:
                self.assertNotRegex(run(*inside, *command), "rsync|systemctl")
            self.assertEqual({file.exists() for file in old_logs}, {False})
            self.assertIn("Mode:", run(*inside, *self.image.config["Healthcheck"]["Test"][1:]))
            for _, container in containers:
                container.terminate()
            harness.wait_until(lambda: not any(harness.four_letter_word(one, "srvr") for one in zookeeper.addresses), "the nodes have stopped")
            zookeeper.up()
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.host(len(containers)), "create /b new")
        zookeeper.kill()
        again = subprocess.run([*inside, "timeout", "60", *self.image.config["Entrypoint"]], stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertIn("ZooKeeper has run since", again.stderr)

    def test_clients_keep_their_locks_on_the_way_back_to_the_official_image(self):
        zookeeper = self.stopped_zookeeper(1000, "datalog")
        for folder in "data", "datalog":  # The third container has new volumes.
            shutil.rmtree(zookeeper.path(3, folder, "version-2"))
        self.go_in_and_back(zookeeper, "/data", lambda node: self.start(
            "/data", "--user=1000", f"--volume={zookeeper.path(node, 'datalog')}:/datalog", data=zookeeper.data(node), ZOO_MY_ID=node,
            ZOO_SERVERS=" ".join(map(zookeeper.server_line, zookeeper.nodes)), ZOO_ADMINSERVER_ENABLED="false", JVMFLAGS=SUPERUSER_FLAG))

    def test_clients_keep_their_locks_on_the_way_back_to_bitnamis_image(self):
        zookeeper = self.stopped_zookeeper(1001, "data")
        servers = ",".join(re.search("=(.*);", zookeeper.server_line(node))[1] for node in zookeeper.nodes)
        self.go_in_and_back(zookeeper, "/bitnami/zookeeper/data", lambda node: self.start(
            "/bitnami/zookeeper", "--user=1001", data=zookeeper.path(node), ZOO_PORT_NUMBER=zookeeper.address(node)[1], ZOO_SERVER_ID=node,
            ZOO_SERVERS=servers, ALLOW_ANONYMOUS_LOGIN="yes", ZOO_ADMINSERVER_ENABLED="false", JVMFLAGS=SUPERUSER_FLAG))


if __name__ == "__main__":
    artifacts.main()
