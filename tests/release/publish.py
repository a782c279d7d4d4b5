"""`./dev publish` against Debian's registry on loopback, in a network namespace that has no route out."""

import itertools
import json
import os
import shutil
import subprocess
import unittest
import unittest.mock

import yaml

import artifacts
import harness
from artifacts import BUILD, MACHINE, VERSION, run
from loaded_image import LoadedImage

HELM = BUILD / "helm/bin/helm"
REGISTRY = BUILD / "registry/usr/bin/docker-registry"
WORKFLOW = harness.SOURCE / ".github/workflows/ci.yml"
CHART = f"troupe-{VERSION}.tgz"
HTPASSWD = "owner:$2b$04$BpeS7NZ7.b8NIqDnQVYFt.WxcGRfTEKRnIbxVfGeRcn9bJ0O6XgCu\n"  # The password is "secret".


class Publish(unittest.TestCase):
    def setUp(self):
        self.home = artifacts.scratch()
        # The tools must neither read nor change the developer's logins.
        environment = {"PATH": os.environ["PATH"], "TMPDIR": os.environ["TMPDIR"], "HOME": str(self.home),
                       "REGISTRY_AUTH_FILE": f"{self.home}/auth.json", "SSL_CERT_FILE": f"{self.home}/ca.pem"}
        self.enterContext(unittest.mock.patch.dict(os.environ, environment, clear=True))
        (self.home / "auth.json").write_text("{}")
        self.packages = artifacts.scratch()
        shutil.copy(artifacts.artifact(CHART), self.packages)
        self.host = f"127.0.0.1:{harness.free_ports(1)}"

    def start_registry(self, secure):
        config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": str(self.home)}}, "http": {"addr": self.host}}
        if secure:
            run(harness.EXECUTABLE, "certs", f"--dir={self.home}", "--server-auth", "127.0.0.1")
            (self.home / "htpasswd").write_text(HTPASSWD)
            config["http"]["tls"] = dict.fromkeys(["certificate", "key"], f"{self.home}/127.0.0.1.pem")
            config["auth"] = {"htpasswd": {"realm": "test", "path": f"{self.home}/htpasswd"}}
        (self.home / "registry.yml").write_text(yaml.safe_dump(config))
        log = self.home / "registry.log"
        with open(log, "w") as file:
            # The registry would take REGISTRY_AUTH_FILE for one of its settings.
            registry = subprocess.Popen([REGISTRY, "serve", self.home / "registry.yml"], stdout=file, stderr=file, env={})
        self.addCleanup(registry.wait)
        self.addCleanup(registry.kill)
        harness.wait_until(lambda: "listening on" in log.read_text() or registry.poll() is not None, "the registry has started")
        self.assertIsNone(registry.poll(), log.read_text())

    def tagged_repositories(self):
        root = self.home / "docker/registry/v2/repositories"
        return {str(tag.parents[2].relative_to(root)) for tag in root.glob("**/_manifests/tags/*")}

    def add_stand_in(self, architecture):
        """An image that has one text file, and needs no cross build."""
        buildah = ["buildah", f"--root={self.home}/root", f"--runroot={self.home}/run", "--storage-driver=vfs"]
        container = run(*buildah, "from", "scratch").strip()
        (self.home / "architecture").write_text(architecture)
        run(*buildah, "copy", container, self.home / "architecture", "/")
        run(*buildah, "config", f"--arch={architecture}", container)
        file = self.packages / f"troupe-{VERSION}-image-{architecture}.tar"
        run(*buildah, "commit", "--format=docker", container, f"docker-archive:{file}")
        shutil.copy(file, self.packages / f"troupe-{VERSION}-root-{architecture}.tar")
        return file

    def publish(self, *arguments):
        return run(harness.SOURCE / "dev", "publish", f"--packages={self.packages}", *arguments)

    def assert_refused(self, message, *arguments):
        self.assertRaisesRegex(AssertionError, message, self.publish, *arguments)

    def image_of(self, charts, *options):
        run(HELM, "pull", f"oci://{charts}/troupe", f"--version={VERSION}", f"--destination={self.home}", *options)
        objects = yaml.safe_load_all(run(HELM, "template", "zk", self.home / CHART))
        pod, = (each["spec"]["template"]["spec"] for each in objects if each and each["kind"] == "StatefulSet")
        name, = {container["image"] for container in pod["containers"]}
        return name

    def test_the_step_of_the_workflow_publishes_a_chart_whose_image_serves(self):
        self.start_registry(secure=True)
        step, = (step for step in yaml.safe_load(WORKFLOW.read_text())["jobs"]["ci"]["steps"] if step.get("name") == "Publish")
        run("sh", "-ec", step["run"], cwd=harness.SOURCE,
            env=dict(os.environ, REGISTRY=f"{self.host}/team", REGISTRY_USER="owner", REGISTRY_PASSWORD="secret"))
        name = self.image_of(f"{self.host}/team/charts")
        self.assertEqual(name, f"{self.host}/team/troupe:{VERSION}")
        image = LoadedImage(f"docker://{name}")
        packed = artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.tar")
        self.assertEqual(f"{image.id}.json", json.loads(run("tar", "xOf", packed, "manifest.json"))[0]["Config"])
        self.assertEqual([image.config["User"], LoadedImage(f"docker://{name}-root").config["User"]], ["10001:10001", "0:0"])

    def test_one_tag_has_each_architecture_of_this_version(self):
        self.start_registry(secure=False)
        self.add_stand_in("s390x").rename(self.packages / "troupe-0.1.0-image-s390x.tar")
        for architecture in "amd64", "arm64":
            self.add_stand_in(architecture)
        self.assertIn("for amd64, arm64.", self.publish(self.host, "--plain-http", f"--charts={self.host}/other"))
        name = self.image_of(f"{self.host}/other", "--plain-http")
        for architecture, suffix in itertools.product(("amd64", "arm64"), ("", "-root")):
            image = LoadedImage("--tls-verify=false", f"--arch={architecture}", f"docker://{name}{suffix}")
            self.assertEqual((image.files / "architecture").read_text(), architecture)

    def test_a_missing_login_is_reported_and_the_command_can_be_repeated(self):
        self.start_registry(secure=True)
        self.add_stand_in("amd64")
        login = ["login", "--username=owner", "--password-stdin", self.host]
        self.assert_refused("the chart was not pushed", self.host)
        run("buildah", *login, input="secret")
        self.assert_refused("The image is published, but", self.host)
        self.assertEqual(self.tagged_repositories(), {"troupe"})
        run(HELM, "registry", *login, input="secret")
        self.publish(self.host)
        self.assertEqual(self.tagged_repositories(), {"troupe", "charts/troupe"})

    def test_nothing_is_published_after_a_mistake(self):
        self.start_registry(secure=False)
        target = self.host, "--plain-http"
        self.assert_refused("required: REGISTRY")
        for wrong in "", "team", f"https://{self.host}", f"{self.host}/Team", f"{self.host}/troupe:1":
            self.assert_refused("is not HOST", wrong)
        self.assert_refused("has no image", *target)
        image = self.add_stand_in("amd64")
        self.assert_refused(r"HTTP response to HTTPS client\s+The push of", self.host)
        self.assert_refused("would replace the image", *target, f"--charts={self.host}/")
        second = shutil.copy(image, self.packages / f"troupe-{VERSION}-image-copy.tar")
        self.assert_refused("root-copy.tar is missing", *target)
        shutil.copy(image, self.packages / f"troupe-{VERSION}-root-copy.tar")
        self.assert_refused("the same architecture", *target)
        os.truncate(second, 1000)
        self.assert_refused("copy.tar cannot be used", *target)
        second.unlink()
        os.truncate(self.packages / f"troupe-{VERSION}-root-amd64.tar", 1000)
        self.assert_refused("root-amd64.tar cannot be used", *target)
        os.truncate(self.packages / CHART, 1000)
        self.assert_refused("tgz cannot be used", *target)
        (self.packages / CHART).unlink()
        self.assert_refused("has no chart", *target)
        self.assertEqual(self.tagged_repositories(), set())

    def test_the_workflow_passes_actionlint(self):
        run(BUILD / "actionlint/bin/actionlint", WORKFLOW)


if __name__ == "__main__":
    artifacts.main()
