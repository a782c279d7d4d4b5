"""The services of compose.yaml under buildah, with an image that is compiled from this clone, using the compiler cache in CCACHE_DIR.

The test stands in for the engine: it gives each service a network namespace, a host name, its volume and its published ports."""

import ctypes
import json
import os
import pathlib
import subprocess
import unittest
import urllib.request

import yaml

import artifacts
import harness
from artifacts import run

CLONE_NEWNET = 0x40000000
SERVICES = yaml.safe_load((harness.SOURCE / "compose.yaml").read_text())["services"]
# Only the test's bridge has these addresses.
GATEWAY = "10.78.0.1"
ADDRESSES = {name: f"10.78.0.{number}" for number, name in enumerate(SERVICES, 2)}


def fetch(url):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=harness.PATIENCE_S) as response:
        return response.read().decode()


class Compose(unittest.TestCase):
    def setUp(self):
        self.dir = artifacts.scratch()
        self.buildah = ["buildah", f"--root={self.dir}/root", f"--runroot={self.dir}/run", "--storage-driver=vfs"]
        self.inside = {}
        self.build_image()
        # The build needed the host's network, but the compose file has fixed ports.
        self.assertEqual(ctypes.CDLL(None).unshare(CLONE_NEWNET), 0)
        run("ip", "-batch", "-", input=f"link set lo up\nlink add services up type bridge\naddress add {GATEWAY}/24 dev services\n")
        for name in SERVICES:
            self.connect(name)

    def build_image(self):
        # A minimal root stands for Debian's image, so that the test needs no registry.
        base = run(*self.buildah, "from", "scratch").strip()
        root = pathlib.Path(run(*self.buildah, "mount", base).strip())
        run("mmdebstrap", "--variant=apt", "--dpkgopt=force-unsafe-io", "bookworm", root)
        (root / "etc/dpkg/dpkg.cfg.d/slim").write_text("path-exclude /usr/share/doc/*\npath-include /usr/share/doc/*/copyright\n")
        # ccache hashes the locale.
        run(*self.buildah, "config", "--env=LANG=C.UTF-8", base)
        run(*self.buildah, "commit", "--rm", base, "docker.io/library/debian:12-slim")
        service, = (service for service in SERVICES.values() if "build" in service)
        options = ["--isolation=chroot", "--pull-never", f"--tag={service['image']}", f"--file={service['build']['dockerfile']}"]
        if cache := os.environ.get("CCACHE_DIR"):
            options.append(f"--volume={cache}:/root/.cache/ccache")
        subprocess.run([*self.buildah, "build", *options, "."], cwd=harness.SOURCE / service["build"]["context"], check=True)

    def spawn(self, *command):
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return process

    def connect(self, name):
        namespace = self.dir / f"{name}.net"
        namespace.touch()
        run("unshare", f"--net={namespace}", "true")
        run("ip", "link", "add", name, "master", "services", "up", "type", "veth", "peer", "name", "eth0", "netns", namespace)
        run("nsenter", f"--net={namespace}", "ip", "-batch", "-",
            input=f"address add {ADDRESSES[name]}/24 dev eth0\nlink set eth0 up\nlink set lo up\n")
        for mapping in SERVICES[name]["ports"]:
            host, published, port = mapping.split(":")
            self.assertEqual(host, "127.0.0.1")
            self.spawn("socat", f"-lf{self.dir}/socat.log", f"TCP-LISTEN:{published},bind={host},fork", f"TCP:{ADDRESSES[name]}:{port}")

    def start(self, name):
        service = SERVICES[name]
        hosts = [f"--add-host={host}:{address}" for host, address in ADDRESSES.items()]
        container = run(*self.buildah, "from", "--pull-never", *hosts, service["image"]).strip()
        volume, path = service["volumes"][0].split(":")
        if not (self.dir / volume).exists():
            run("cp", "--archive", run(*self.buildah, "mount", container).strip() + path, self.dir / volume)
        # buildah would choose at random between our volume and an anonymous one.
        run(*self.buildah, "config", f"--volume={path}-", container)
        self.inside[name] = ["nsenter", f"--net={self.dir}/{name}.net", *self.buildah, "run", "--isolation=chroot",
                             *(f"--env={variable}={value}" for variable, value in service["environment"].items()),
                             f"--cap-drop={','.join(service['cap_drop'])}", f"--volume={self.dir / volume}:{path}", container, "--"]
        return self.spawn(*self.inside[name], *service["entrypoint"], *service["command"])

    def test_three_nodes_serve_clients_and_the_console_and_keep_their_data(self):
        ensemble = harness.External("127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183")
        for command in "create /a kept; get /a", "get /a":
            containers = [self.start(name) for name in SERVICES]
            ensemble.wait_for_all()
            self.assertIn("kept", run(*self.inside["zoo1"], "troupe", "cli", command))
            self.assertIn("zoo3", run(*self.inside["zoo1"], "troupe", "status"))
            run(*self.inside["zoo1"], "troupe", "why")
            run(*self.inside["zoo1"], *SERVICES["zoo1"]["healthcheck"]["test"][1:])
            run(*self.inside["zoo1"], "ls", "/usr/share/doc/troupe/console-licenses.txt")
            for node in ensemble.nodes:
                console = f"http://localhost:{3680 + node}"
                self.assertIn("console.js", fetch(console))
                status = json.loads(fetch(console + "/status"))
                self.assertEqual((status["node"], len(status["nodes"])), (node, 3))
            for container in containers:
                container.terminate()
                container.wait()
            harness.wait_until(lambda: subprocess.call(["pgrep", "--exact", "troupe"], stdout=subprocess.DEVNULL) == 1, "the nodes have exited")


if __name__ == "__main__":
    artifacts.main(own_network=False)
