"""The packaged chart, the plain manifest and the image, with Helm and a real control plane. kubelet.py runs the pods."""

import json
import logging
import re
import secrets
import shutil
import subprocess

import yaml
from kazoo.client import KazooClient
from kazoo.handlers.threading import SequentialThreadingHandler

import artifacts
import harness
import runbook
import zoo_servers
from artifacts import VERSION, run
from control_plane import ControlPlane
from image import LoadedImage
from kubelet import GATEWAY, Kubelet
from under_writes import UnderWrites

logging.getLogger("kazoo").setLevel(logging.CRITICAL)

SHARED_VOLUME = {"extraVolumes": [{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}],
                 "extraVolumeMounts": [{"name": "backups", "mountPath": "/backups"}]}


def domain(release):
    return f"{release}-troupe-headless.default.svc.cluster.local"


class ShortConnects(SequentialThreadingHandler):
    """kazoo would dial the former address of a replaced pod until its session expires. Real clients use the service's address."""

    def create_connection(self, *arguments, **options):
        return super().create_connection(*arguments, **{**options, "timeout": 3})


class Chart(UnderWrites):
    @classmethod
    def setUpClass(cls):
        cls.api = ControlPlane()
        cls.kubelet = Kubelet(cls.api, LoadedImage())
        cls.chart = artifacts.artifact(f"troupe-{VERSION}.tgz")

    def run(self, result=None):
        problems = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > problems:
            for pod in list(self.kubelet.history.values())[-8:]:
                print(f"---- {pod.name}", *pod.log.read_text().splitlines()[-15:], sep="\n")
            print(*self.kubelet.errors)

    def setUp(self):
        self.addCleanup(self.uninstall)

    def uninstall(self):
        self.api.shell("for release in $(helm list --short); do helm uninstall $release; done")
        self.wait(lambda: not self.nodes(), "the pods have stopped")

    def nodes(self):
        return [pod for pod in self.kubelet.pods.values() if "lifecycle" in pod.container]

    def wait(self, condition, what):
        harness.wait_until(lambda: self.kubelet.errors or condition(), what, 180, 0.5)
        self.assertEqual(self.kubelet.errors, [])

    def helm(self, release, **values):
        self.api.shell(f"helm upgrade --install --reuse-values {release} {self.chart} --values=-", input=json.dumps(values))

    def troupe(self, pod, *arguments):
        return run(*self.kubelet.pods[pod].inside(), "troupe", *arguments)

    def settle(self, release, size):
        self.settle_set(f"{release}-troupe", size)

    def settle_set(self, name, size):
        def rolled_out():
            found = self.api.call("GET", f"statefulsets/{name}", group="apis/apps/v1")
            counts = {found["status"].get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")}
            return found["status"].get("observedGeneration") == found["metadata"]["generation"] and counts == {size}
        self.wait(rolled_out, f"{name} has {size} current and ready pods")
        status = [*self.kubelet.pods[f"{name}-0"].inside(), "troupe", "status"]
        verdict = f"{size} of {size} voters in sync"
        self.wait(lambda: verdict in subprocess.run(status, stdout=subprocess.PIPE, text=True).stdout, verdict)

    def client(self, release, port=2181, **options):
        return self.connect([f"{release}-troupe-{n}.{domain(release)}:{port}" for n in range(3)], **options)

    def connect(self, hosts, **options):
        client = KazooClient(",".join(hosts), timeout=40, handler=ShortConnects(),
                             connection_retry={"max_tries": -1, "max_delay": 0.5}, **options)
        client.start(60)
        self.addCleanup(harness.close_client, client)
        return client

    def replace(self, name, lose_volume):
        """Returns the log of the new pod."""
        old = self.kubelet.pods[name]
        if lose_volume:
            self.api.call("DELETE", f"persistentvolumeclaims/data-{name}")
        self.api.call("DELETE", f"pods/{name}")
        self.wait(lambda: (new := self.kubelet.pods.get(name, old)) is not old and new.status == ("Running", True), f"{name} is back")
        self.assertEqual(self.kubelet.pods[name].volumes["data"] != old.volumes["data"], lose_volume)
        return self.kubelet.pods[name].log.read_text()

    def test_a_release_is_scaled_and_rolled_under_writes(self):
        self.api.shell(runbook.Runbook("install.md", "Kubernetes", None, {}).block("sh"))
        self.settle("zk", 3)
        with self.writes(self.client("zk")):
            self.api.shell(runbook.Runbook("kubernetes.md", "Scaling", None, {}).block("sh"))
            self.settle("zk", 5)
            for size in 3, 1, 3:
                self.helm("zk", replicaCount=size)
                self.settle("zk", size)
            self.replace("zk-troupe-1", lose_volume=True)
            self.settle("zk", 3)

            self.kubelet.unschedulable.add("zk-troupe-0")
            self.api.call("DELETE", "pods/zk-troupe-0")
            self.wait(lambda: "zk-troupe-0" not in self.kubelet.pods, "pod 0 is down")
            held = self.kubelet.pods["zk-troupe-2"]
            self.helm("zk", logFormat="json")
            self.api.call("DELETE", "pods/zk-troupe-2")
            self.wait(lambda: held.log.read_text().count("is not safe to stop") > 1, "pod 2 is held")
            self.kubelet.unschedulable.clear()
            self.settle("zk", 3)

            self.api.shell("helm rollback zk 4")
            self.settle("zk", 1)

    def test_a_new_single_node_keeps_its_writes_when_it_grows_onto_the_volumes_of_an_older_ensemble(self):
        first, *others = (f"again-troupe-{n}" for n in range(3))
        self.helm("again")
        self.settle("again", 3)
        volume = self.kubelet.pods[first].volumes["data"]
        # The quorum needs the other two pods, which must not hold up the uninstall.
        self.kubelet.unschedulable.add(first)
        self.api.call("DELETE", f"pods/{first}")
        self.wait(lambda: first not in self.kubelet.pods, "pod 0 is down")
        self.uninstall()
        self.kubelet.unschedulable.clear()
        shutil.rmtree(volume / "data")

        def wait_for_log(name, text):
            self.wait(lambda: (pod := self.kubelet.pods.get(name)) and text in pod.log.read_text(), f"{name} logs '{text}'")

        self.helm("again", replicaCount=1)
        self.settle("again", 1)
        self.troupe(first, "cli", "create /new kept")
        self.kubelet.may_exit.update(others)
        self.api.shell(f"helm upgrade again {self.chart} --set=replicaCount=3 --no-hooks")
        for name in others:
            wait_for_log(name, "troupe-pod: different ensembles")

        # While pod 0 is down, nothing tells the old volumes from the right ones.
        self.kubelet.unschedulable.add(first)
        self.api.call("DELETE", f"pods/{first}")
        self.wait(lambda: first not in self.kubelet.pods, "pod 0 is down")
        for name in others:
            self.api.call("DELETE", f"pods/{name}")
        self.wait(lambda: [pod.status for pod in self.nodes()] == [("Running", True)] * 2, "the older ensemble serves")
        self.kubelet.unschedulable.clear()
        wait_for_log(first, "ensemble id mismatch")

        old = [self.kubelet.pods[name] for name in others]
        self.kubelet.unschedulable.update(others)
        for pod in old:
            self.api.call("DELETE", f"persistentvolumeclaims/data-{pod.name}")
            self.api.call("DELETE", f"pods/{pod.name}")
            pod.process.kill()
        self.wait(lambda: len(self.nodes()) == 1, "the older ensemble has stopped")
        self.kubelet.unschedulable.clear()
        self.helm("again")
        self.settle("again", 3)
        self.assertIn("kept", self.troupe(others[0], "cli", "get /new"))

    def test_a_secured_release_is_restored_once_to_a_point_in_time(self):
        files = artifacts.scratch()
        claim = self.api.call("POST", "persistentvolumeclaims", {
            "metadata": {"name": "backups"}, "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}})
        repository = self.kubelet.storage / claim["metadata"]["uid"]
        run("install", "-d", "-m", "777", repository / "old", repository / "new")

        def install(release, **values):
            run(harness.EXECUTABLE, "certs", f"--dir={files}", "*." + domain(release))
            pem = files / f"*.{domain(release)}.pem"
            self.api.call("POST", "secrets", {"metadata": {"name": release}, "stringData": {
                "tls.crt": run("openssl", "x509", "-in", pem), "tls.key": run("openssl", "pkey", "-in", pem), "ca.crt": (files / "ca.pem").read_text()}})
            tls = {"enabled": True, "existingSecret": release}
            password = 'a"b\\c$(d)'
            self.helm(release, tls={"client": {**tls, "auth": "need"}, "quorum": tls}, service={"disableBaseClientPort": True},
                      auth={"client": {"enabled": True, "serverUsers": "ann,bob", "serverPasswords": "x," + password}},
                      actorPort={"enabled": True}, backup={"to": "/backups/" + release}, **SHARED_VOLUME, **values)
            self.settle(release, 3)
            return self.client(release, 3181, use_ssl=True, ca=str(files / "ca.pem"), certfile=str(pem), keyfile=str(pem),
                               sasl_options={"mechanism": "DIGEST-MD5", "username": "bob", "password": password})

        old = install("old")
        self.wait(lambda: list(repository.glob("old/*.backup")), "the first backup")
        moment = old.create("/a", b"good", include_data=True)[1].mtime
        self.wait(lambda: old.set("/", b"").mtime > moment, "the clock has moved on")
        last = old.set("/a", b"bad").mzxid
        self.wait(lambda: max(int(zxid, 16) for zxid in re.findall("0x[0-9a-f]+", self.troupe(
            "old-troupe-0", "backup", "list", "--repository=/backups/old"))) >= last, "the bad write is archived")
        with self.writes(old):
            new = install("new", restore={"from": "/backups/old", "toTime": str(moment)})
        self.assertEqual(new.get("/a")[0], b"good")
        with self.writes(new):
            self.assertIn("already in use", self.replace("new-troupe-0", lose_volume=False))
            self.assertIn("the ensemble exists", self.replace("new-troupe-0", lose_volume=True))
            self.helm("new", replicaCount=2)
            self.settle("new", 2)
        self.assertNotIn("member check", self.kubelet.pods["new-troupe-1"].log.read_text(), "the check must reach pod 0 over TLS")
        self.wait(lambda: list(repository.glob("new/*.backup")), "the restored release takes backups")

    def test_a_release_mirrors_zookeeper_and_takes_over(self):
        zookeeper = zoo_servers.ZooKeeper("reconfigEnabled=true\nskipACL=yes", size=2, ip=str(GATEWAY))
        self.addCleanup(zookeeper.close)
        zookeeper.up()
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.connect, "create /a migrated")
        self.helm("copy", mirror={"servers": zookeeper.quorum_ports.split(",")})
        self.settle("copy", 3)
        client = self.client("copy")
        with self.writes(client):
            self.troupe("copy-troupe-0", "migrate", "cutover", "--config-file=/etc/troupe/node.conf", "--zookeeper=" + zookeeper.connect)
            self.helm("copy", mirror={"servers": []})
            self.settle("copy", 3)
        self.assertEqual(client.get("/a")[0], b"migrated")

    def apply(self, manifest):
        for one in yaml.safe_load_all(manifest):
            group = ("apis/" if "/" in one["apiVersion"] else "api/") + one["apiVersion"]
            kind, name, strict = one["kind"].lower() + "s", one["metadata"]["name"], "?fieldValidation=Strict"
            if not self.api.call("PATCH", f"{kind}/{name}{strict}", one, group):
                self.assertTrue(self.api.call("POST", kind + strict, one, group))
                self.addCleanup(self.api.call, "DELETE", f"{kind}/{name}", group=group)

    def delete_by_force(self, name):
        """The preStop hooks of the last quorum would hold their pods for the whole grace period."""
        pods = self.nodes()
        self.api.call("DELETE", f"statefulsets/{name}", group="apis/apps/v1")
        self.wait(lambda: all(pod.deleted.is_set() for pod in pods), "the pods are deleted")
        for pod in pods:
            pod.process.kill()

    def test_the_plain_manifest_is_rolled_and_grown_under_writes(self):
        manifest = (harness.SOURCE / "packaging/kubernetes/troupe.yaml").read_text()
        self.api.call("POST", "secrets", {"metadata": {"name": "troupe-links"}, "stringData": {"link-secret": secrets.token_hex(32)}})
        self.api.warnings.clear()
        self.apply(manifest)
        self.assertEqual(self.api.warnings, [])
        self.addCleanup(self.delete_by_force, "troupe")
        self.settle_set("troupe", 3)
        service = self.api.call("GET", "services/troupe")["spec"]
        selected = self.api.call("GET", "pods?labelSelector=" + ",".join(map("=".join, service["selector"].items())))["items"]
        hosts = [f"{pod['metadata']['name']}.troupe-peers:{service['ports'][0]['targetPort']}" for pod in selected]
        self.assertEqual(len(hosts), 3)
        with self.writes(self.connect(hosts)):
            old = set(self.nodes())
            restart = {"spec": {"template": {"metadata": {"annotations": {"restarted": "once"}}}}}
            self.api.call("PATCH", "statefulsets/troupe", restart, "apis/apps/v1")
            self.settle_set("troupe", 3)
            self.assertEqual(old & set(self.nodes()), set())

            added = {n + 1: f"troupe-{n}.troupe-peers:2681" for n in (3, 4)}
            members = "".join(f'      {{id = {node}, address = "{address}"}},\n' for node, address in added.items())
            self.apply(manifest.replace("    ]\n", members + "    ]\n").replace("replicas: 3", "replicas: 5"))
            for node, address in added.items():
                self.troupe("troupe-0", "member", "add", node, address, "--config-file=/etc/troupe/node.conf")
            self.settle_set("troupe", 5)


if __name__ == "__main__":
    artifacts.main()
