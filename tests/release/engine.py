"""A Docker daemon with its own socket and data, in the namespaces of `artifacts.main`. It has no route out."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
import uuid

import yaml

import artifacts
import harness
from artifacts import BUILD, run

DEBIAN = "docker.io/library/debian:12-slim"
MICROMAMBA = "docker.io/mambaorg/micromamba:2"


def docker(*arguments, **options):
    return run("docker", *arguments, **options).strip()


def attempt(*arguments, **options):
    """(exit code, all output)"""
    done = subprocess.run(["docker", *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900,
                          stdin=subprocess.DEVNULL, **options)
    return done.returncode, done.stdout


def inspect(container):
    return json.loads(docker("inspect", container))[0]


def start_daemon():
    """For setUpModule. From then on, `docker` in PATH talks to this daemon, also in the commands of a runbook."""
    assert os.environ.get("TROUPE_TEST_ISOLATED"), "the daemon would change this machine's network and mounts"
    home = artifacts.scratch()
    (home / "config/cli-plugins").mkdir(parents=True)
    (home / "config/cli-plugins/docker-compose").symlink_to(BUILD / "compose/bin/docker-compose")
    (home / "config/config.json").write_text("{}")
    (home / "daemon.json").write_text(json.dumps({"deprecated-key-path": str(home / "key.json")}))
    (home / "resolv.conf").write_text("nameserver 127.0.0.1\n")
    run("mount", "--bind", home / "resolv.conf", "/etc/resolv.conf")
    # The daemon and its containerd have fixed paths in /run and /opt.
    for kind, point in ("tmpfs", "/run"), ("sysfs", "/sys"), ("cgroup2", "/sys/fs/cgroup"):
        run("mount", "-t", kind, "none", point)
    # The files in /opt stay visible, because they may include this Python.
    for name in "upper", "work":
        os.mkdir(f"/run/opt-{name}")
    run("mount", "-t", "overlay", "-o", "lowerdir=/opt,upperdir=/run/opt-upper,workdir=/run/opt-work", "none", "/opt")
    for name in [name for name in os.environ if name.startswith(("DOCKER_", "COMPOSE_"))]:
        del os.environ[name]
    os.environ.update(PATH=f"{BUILD}/docker/usr/bin:{BUILD}/docker/usr/sbin:/usr/sbin:/usr/bin", DOCKER_HOST="unix:///run/test-docker.sock",
                      DOCKER_CONFIG=str(home / "config"))
    group = f"troupe-test-{uuid.uuid4().hex}"
    with open(home / "log", "w") as log:
        daemon = subprocess.Popen(["dockerd", "-H", os.environ["DOCKER_HOST"], f"--data-root={home}/data", f"--config-file={home}/daemon.json",
                                   f"--cgroup-parent=/{group}", "--dns=127.0.0.1", f"--init-path={BUILD}/docker/usr/bin/tini-static"],
                                  stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    unittest.addModuleCleanup(subprocess.call, ["find", f"/sys/fs/cgroup/{group}", "-depth", "-type", "d", "-delete"])
    unittest.addModuleCleanup(daemon.wait)
    unittest.addModuleCleanup(daemon.terminate)
    harness.wait_until(lambda: daemon.poll() is not None or attempt("version")[0] == 0, "the daemon answers")
    assert daemon.poll() is None, (home / "log").read_text()


def import_base_images(debian_root, *options):
    """Stand-ins for the images that the Containerfile names. That of micromamba has an empty file, because nothing can be fetched."""
    docker("import", *options, debian_root, DEBIAN)
    docker("build", f"--tag={MICROMAMBA}", "-", input=f"FROM {DEBIAN}\nRUN touch /bin/micromamba\n")


def load_packed_image():
    for kind in "image", "root":
        docker("load", "--input", artifacts.artifact(f"troupe-{artifacts.VERSION}-{kind}-{artifacts.MACHINE}.tar"))
    docker("tag", f"troupe:{artifacts.VERSION}", "troupe")
    docker("tag", f"troupe:{artifacts.VERSION}-root", "troupe:root")


class DockerTest(unittest.TestCase):
    """Each case has a Compose project in `self.dir`. Its containers and volumes end with it, and a failure prints their logs."""

    def setUp(self):
        self.dir = artifacts.scratch() / "project"
        self.dir.mkdir()
        self.addCleanup(self.remove_containers)

    def run(self, result=None):
        self.result = result
        self.failures_before = len(result.failures) + len(result.errors)
        return super().run(result)

    def remove_containers(self):
        containers = docker("ps", "--all", "--format={{.Names}}").split()
        if len(self.result.failures) + len(self.result.errors) > self.failures_before:
            for container in containers:
                print(f"---- {container}\n{attempt('logs', '--tail=25', container)[1]}", file=sys.stderr)
        if containers:
            attempt("rm", "--force", "--volumes", *containers)
        docker("volume", "prune", "--force")
        docker("network", "prune", "--force")

    def write_services(self, services, **more):
        """Declares the named volumes that the services mount."""
        names = {volume.split(":")[0] for service in services.values() for volume in service.get("volumes", ())}
        volumes = {name: {} for name in names if name[0] not in "./"}
        (self.dir / "compose.yaml").write_text(yaml.safe_dump({"version": "3.8", "services": services, "volumes": volumes, **more}))

    def copy_from_source(self, *files):
        for file in files:
            (self.dir / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(harness.SOURCE / file, self.dir / file)

    def compose(self, *arguments):
        return docker("compose", *arguments, cwd=self.dir, stdin=subprocess.DEVNULL)

    def inside(self, service, *command):
        return docker("exec", self.container(service), *command)

    def container(self, service):
        return f"{self.dir.name}-{service}-1"

    def logs(self, service):
        return attempt("logs", self.container(service))[1]

    def user_of_node(self, service):
        """UID:GID of the container's process that runs a node."""
        processes = docker("top", self.container(service), "-ww", "-o", "pid,uid,gid,args").splitlines()
        user, = {":".join(line.split()[1:3]) for line in processes if "troupe node " in line}
        return user

    def passes_health_check(self, service):
        """Runs the container's check now, because the engine waits for an interval first."""
        facts = inspect(self.container(service))
        self.assertTrue(facts["State"]["Running"], self.logs(service))
        kind, *command = facts["Config"]["Healthcheck"]["Test"]
        return attempt("exec", self.container(service), *(command if kind == "CMD" else ["sh", "-c", *command]))[0] == 0

    def wait_until_healthy(self, *services):
        for service in services:
            harness.wait_until(lambda: self.passes_health_check(service), f"{service} is healthy")

    def shell(self, script):
        """Runs a command of the manual or of a remedy on the host."""
        return run("bash", "-ec", script, cwd=self.dir, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT)

    def volume_path(self, name):
        return pathlib.Path(json.loads(docker("volume", "inspect", f"{self.dir.name}_{name}"))[0]["Mountpoint"])
