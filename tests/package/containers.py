"""The container file and the example for Kubernetes say what a node takes, and their probes tell what they should."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import yaml

from building import SOURCE, run
import harness

TROUPE = os.environ["TROUPE"]
CONTAINER = (SOURCE / "packaging" / "container" / "Containerfile").read_text()


def manifest():
    with open(SOURCE / "packaging" / "kubernetes" / "troupe.yaml") as file:
        return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(file)}


def values(printed):
    """What `troupe node --print-config` says."""
    return dict(re.findall(r"(?m)^([\w-]+) = (.*)$", printed))


class Containers(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="containers-")
        self.addCleanup(directory.cleanup)
        self.configuration = pathlib.Path(directory.name) / "node.conf"
        self.objects = manifest()
        self.set = self.objects["StatefulSet", "troupe"]["spec"]
        self.pod = self.set["template"]["spec"]
        self.container, = self.pod["containers"]

    def copy_of_entry_point(self, old, new):
        scripts = SOURCE / "packaging/container"
        for file in scripts / "entrypoint", scripts / "variables.tsv", *scripts.glob("*.sh"):
            self.configuration.with_name(file.name).write_text(file.read_text().replace(old, new))
        return str(self.configuration.with_name("entrypoint"))

    def test_the_image_listens_for_clients_outside(self):
        lines = re.search(r"printf '%s\\n' ((?:'[^']*' ?)+)> /etc/troupe/node.conf", CONTAINER)[1]
        self.configuration.write_text("\n".join(re.findall(r"'([^']*)'", lines)) + "\n")
        entry = json.loads(re.search(r"^ENTRYPOINT (.*)$", CONTAINER, re.M)[1])
        self.assertEqual(entry, ["/usr/share/troupe/container/entrypoint"])
        stand_in = self.configuration.with_name("troupe")
        stand_in.symlink_to("/bin/echo")
        # The machine that runs the test may have a file of its own mounted there.
        started = run("bash", self.copy_of_entry_point("/proc/self/mountinfo", "/dev/null"), "--set=id=2",
                      env={"PATH": "%s:%s" % (stand_in.parent, os.environ["PATH"]), "ZOO_SERVICE_PORT": "2181"})
        self.assertEqual(started.split(), ["node", "--config-file=/etc/troupe/node.conf", "--set=id=2"])
        holds = values(run(TROUPE, "node", "--config-file=%s" % self.configuration, "--print-config"))
        self.assertEqual(holds["client-address"], '"0.0.0.0"')
        self.assertEqual(holds["data-dir"], '"%s"' % re.search(r"^VOLUME (.*)$", CONTAINER, re.M)[1])
        self.assertIn(holds["client-port"], re.search(r"^EXPOSE (.*)$", CONTAINER, re.M)[1].split())

    def test_each_pod_is_a_member_at_its_own_name_and_port(self):
        self.configuration.write_text(self.objects["ConfigMap", "troupe"]["data"]["node.conf"])
        command = self.container["args"][0].replace("/etc/troupe/node.conf", str(self.configuration))
        ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        service = self.objects["Service", self.set["serviceName"]]["spec"]
        self.assertEqual(service["clusterIP"], "None")
        self.assertEqual([port["port"] for port in service["ports"]], [ports["peer"]])
        for i in range(self.set["replicas"]):
            environment = dict(os.environ, HOSTNAME="troupe-%d" % i, PATH="%s:%s" % (pathlib.Path(TROUPE).parent, os.environ["PATH"]))
            printed = run(*self.container["command"], command + " --print-config", env=environment)
            holds = values(printed)
            self.assertEqual((holds["id"], holds["client-port"]), (str(i + 1), str(ports["client"])))
            self.assertIn('{id = %d, address = "troupe-%d.%s:%d"' % (i + 1, i, self.set["serviceName"], ports["peer"]), printed)
        self.assertNotIn("id = %d," % (self.set["replicas"] + 1), printed)

    def test_what_a_pod_mounts_is_there(self):
        volumes = {volume["name"]: volume for volume in self.pod["volumes"] + [c["metadata"] for c in self.set["volumeClaimTemplates"]]}
        mounts = {mount["mountPath"]: volumes[mount["name"]] for mount in self.container["volumeMounts"]}
        holds = self.objects["ConfigMap", "troupe"]["data"]["node.conf"]
        for key in "data-dir", "peer-secret":
            file = re.search(r'(?m)^%s = "(.*)"$' % key, holds)[1]
            self.assertIn(os.path.dirname(file), mounts)
        self.assertEqual(mounts["/etc/troupe"]["configMap"]["name"], "troupe")
        user = re.search(r"^USER (\d+):(\d+)$", CONTAINER, re.M)
        context = self.pod["securityContext"]
        self.assertEqual((context["runAsUser"], context["runAsGroup"], context["fsGroup"]), (int(user[1]), int(user[2]), int(user[2])))

    def test_a_node_without_a_quorum_is_alive_and_not_ready(self):
        alive, ready = (self.container[probe]["exec"]["command"] for probe in ("livenessProbe", "readinessProbe"))
        healthy = json.loads(re.search(r"^HEALTHCHECK .*\\\n +CMD (.*)$", CONTAINER, re.M)[1])
        ensemble = harness.Ensemble(2)
        self.addCleanup(ensemble.close)
        port = str(ensemble.address(1)[1])
        healthy = ["bash", self.copy_of_entry_point("2181", port), *healthy[1:]]

        def succeeds(command):
            return subprocess.run([word.replace("/2181", "/" + port) for word in command], stderr=subprocess.DEVNULL, timeout=60).returncode == 0

        ensemble.wait_for_all()
        self.assertEqual([succeeds(command) for command in (alive, ready, healthy)], [True, True, True])
        ensemble.kill(2)
        harness.wait_until(lambda: not ensemble.mode(1), "node 1 has no quorum")
        self.assertEqual([succeeds(command) for command in (alive, ready, healthy)], [True, False, False])
        ensemble.kill(1)
        self.assertEqual([succeeds(command) for command in (alive, ready, healthy)], [False, False, False])

    def test_a_pod_is_held_while_the_quorum_needs_it(self):
        ensemble = harness.Ensemble(3)
        self.addCleanup(ensemble.close)
        ensemble.kill(1)
        ensemble.wait_for_all([2, 3])
        file = str(ensemble.path(3, "node.conf"))
        command = [word.replace("/etc/troupe/node.conf", file) for word in self.container["lifecycle"]["preStop"]["exec"]["command"]]
        environment = dict(os.environ, HOSTNAME="troupe-2", PATH="%s:%s" % (pathlib.Path(TROUPE).parent, os.environ["PATH"]))
        hook = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True)
        self.addCleanup(hook.kill)
        self.assertIn("node 3 is not safe to stop", hook.stdout.readline())
        ensemble.restart(1)
        self.assertIn("node 3 is safe to stop", hook.communicate(timeout=harness.PATIENCE_S)[0])


if __name__ == "__main__":
    unittest.main()
