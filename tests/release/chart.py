"""The packaged chart, the plain manifest and the image, with Helm and a real control plane. kubelet.py runs the pods."""

import json
import logging
import re
import secrets
import shlex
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
from chart_templates import released_chart
from cluster_ip import ClusterIp
from control_plane import ControlPlane
from kept_locks import kept_locks
from kubelet import GATEWAY, ZOOKEEPER_IMAGE, Kubelet
from loaded_image import LoadedImage
from under_writes import UnderWrites

logging.getLogger("kazoo").setLevel(logging.CRITICAL)

SHARED_VOLUME = {"extraVolumes": [{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}],
                 "extraVolumeMounts": [{"name": "backups", "mountPath": "/backups"}]}


def domain(release):
    return f"{release}-troupe-headless.default.svc.cluster.local"


def claim_named(name):
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}}


def pod_like_bitnamis(zookeeper):
    """It has Bitnami's user and paths, and also needs the file myid in a volume that is not empty."""
    lines = ["dataDir=/bitnami/zookeeper/data", *zoo_servers.COMMON_LINES.split(),
             *(f"server.{n}=zk-zookeeper-{n - 1}.zk-zookeeper-headless.default.svc.cluster.local:2888:3888;2181" for n in zookeeper.nodes)]
    script = f"printf '%s\\n' {shlex.join(lines)} > /tmp/zoo.cfg && exec {shlex.join(zookeeper.command('/tmp/zoo.cfg'))}"
    probe = "exec 3<> /dev/tcp/127.0.0.1/2181 && echo ruok >&3 && grep imok <&3"
    return {"securityContext": {"runAsNonRoot": True, "runAsUser": 1001, "runAsGroup": 1001, "fsGroup": 1001,
                                "seccompProfile": {"type": "RuntimeDefault"}},
            "volumes": [{"name": "tmp", "emptyDir": {}}],
            "containers": [{"name": "zookeeper", "image": ZOOKEEPER_IMAGE, "command": ["bash", "-c"], "args": [script],
                            "ports": [{"name": "client", "containerPort": 2181}],
                            "readinessProbe": {"exec": {"command": ["bash", "-c", probe]}, "timeoutSeconds": 5},
                            "volumeMounts": [{"name": "data", "mountPath": "/bitnami/zookeeper"}, {"name": "tmp", "mountPath": "/tmp"}],
                            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}]}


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
        self.addCleanup(self.clean_up)

    def uninstall(self):
        self.api.shell("for release in $(helm list --short); do helm uninstall $release; done")
        self.wait(lambda: not self.nodes(), "the pods have stopped")

    def clean_up(self):
        self.kubelet.errors.clear()
        self.uninstall()
        self.kubelet.unschedulable.clear()
        self.kubelet.may_exit.clear()
        self.kubelet.updates_files = True
        self.api.shell("kubectl delete persistentvolumeclaims --all")

    def manual(self, heading, **ours):
        return runbook.Runbook("kubernetes.md", heading, None, {"packaging/helm": self.chart, **ours})

    def follow_notes(self, release):
        command, = re.findall("helm upgrade .*", self.api.shell(f"helm get notes {release}"))
        self.api.shell(command.replace("CHART", str(self.chart)))

    def values(self, release):
        return json.loads(self.api.shell(f"helm get values {release} --output=json"))

    def wait_for_log(self, name, text):
        self.wait(lambda: (pod := self.kubelet.pods.get(name)) and text in pod.log.read_text(), f"{name} logs '{text}'")

    def remedy(self, pod, text):
        """The command that `troupe status` prints in the pod, for the remedy that has this text."""
        found = []

        def is_printed():
            status = subprocess.run([*self.kubelet.pods[pod].inside(), "troupe", "status", "--json"], capture_output=True, text=True)
            findings = json.loads(status.stdout or "{}").get("findings", [])
            found.extend(one["command"] for finding in findings for one in finding["remedies"] if text in one["text"])
            return found
        self.wait(is_printed, f"the status has the remedy '{text}'")
        self.assertIn(" -n default ", found[0])
        return found[0]

    def nodes(self):
        return [pod for pod in self.kubelet.pods.values() if pod.spec["restartPolicy"] == "Always"]

    def wait(self, condition, what):
        harness.wait_until(lambda: self.kubelet.errors or condition(), what, 180, 0.5)
        self.assertEqual(self.kubelet.errors, [])

    def helm(self, release, **values):
        self.api.shell(f"helm upgrade --install --reuse-values {release} {self.chart} --values=-", input=json.dumps(values))

    def assert_refused(self, refusal, values):
        self.assertRaisesRegex(AssertionError, refusal, self.api.shell, f"helm upgrade zk {self.chart} --set='{values}'")

    def create_tls_secret(self, release, files):
        """The secret has the name of the release. Returns the file with its certificate and key."""
        run(harness.EXECUTABLE, "certs", f"--dir={files}", "--server-auth", "*." + domain(release))
        pem = files / f"*.{domain(release)}.pem"
        self.api.call("POST", "secrets", {"metadata": {"name": release}, "stringData": {
            "tls.crt": run("openssl", "x509", "-in", pem), "tls.key": run("openssl", "pkey", "-in", pem), "ca.crt": (files / "ca.pem").read_text()}})
        return pem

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
            first = self.kubelet.pods["zk-troupe-0"]
            self.api.shell(self.manual("Scaling").block("sh"))
            self.settle("zk", 5)
            self.helm("zk", replicaCount=3)
            self.settle("zk", 3)

            self.kubelet.updates_files = False
            held = self.kubelet.pods["zk-troupe-1"]
            self.helm("zk", replicaCount=1)
            self.wait(lambda: len(self.nodes()) == 2 and "is not safe to stop" in held.log.read_text(), "pod 1 waits for its removal")
            self.kubelet.updates_files = True
            self.settle("zk", 1)
            for size in 2, 1, 3:
                self.helm("zk", replicaCount=size)
                self.settle("zk", size)
            self.assertIs(self.kubelet.pods["zk-troupe-0"], first)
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

            self.api.shell("helm rollback zk 4")  # Another size and another log format at once.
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

        self.helm("again", replicaCount=1)
        self.settle("again", 1)
        self.troupe(first, "cli", "create /new kept")
        self.kubelet.may_exit.update(others)
        self.helm("again", replicaCount=3)
        for name in others:
            self.wait_for_log(name, "troupe-pod: different ensembles")

        # While pod 0 is down, nothing tells the old volumes from the right ones.
        self.kubelet.unschedulable.add(first)
        self.api.call("DELETE", f"pods/{first}")
        self.wait(lambda: first not in self.kubelet.pods, "pod 0 is down")
        for name in others:
            self.api.call("DELETE", f"pods/{name}")
        self.wait(lambda: [pod.status for pod in self.nodes()] == [("Running", True)] * 2, "the older ensemble serves")
        self.kubelet.unschedulable.clear()
        self.wait_for_log(first, "ensemble id mismatch")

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
        claim = self.api.call("POST", "persistentvolumeclaims", claim_named("backups"))
        repository = self.kubelet.storage / claim["metadata"]["uid"]
        run("install", "-d", "-m", "777", repository / "old", repository / "new")
        for release in "old", "new":
            harness.new_repository(repository / release)

        def install(release, **values):
            pem = self.create_tls_secret(release, files)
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
            before = self.values("new")
            self.follow_notes("new")
            self.settle("new", 3)
            self.assertEqual({**self.values("new"), "restore": None}, {**before, "restore": None})
            self.assertNotIn("initContainers", self.kubelet.pods["new-troupe-0"].spec)
            self.helm("new", replicaCount=2)
            self.settle("new", 2)
        self.assertNotIn("member check", self.kubelet.pods["new-troupe-1"].log.read_text(), "the check must reach pod 0 over TLS")
        self.wait(lambda: list(repository.glob("new/*.backup")), "the restored release takes backups")

    def test_a_release_that_requires_client_certificates_shrinks_to_one_pod(self):
        tls = {"enabled": True, "autoGenerated": True}
        self.helm("tls", tls={"client": {**tls, "auth": "need"}, "quorum": tls}, service={"disableBaseClientPort": True})
        self.settle("tls", 3)
        self.troupe("tls-troupe-2", "cli", "create /before kept")
        self.helm("tls", replicaCount=1)
        self.wait(lambda: len(self.nodes()) == 1, "two pods have stopped")
        self.settle("tls", 1)
        self.troupe("tls-troupe-0", "cli", "create /after")
        self.assertIn("kept", self.troupe("tls-troupe-0", "cli", "get /before"))

    def test_a_release_mirrors_zookeeper_and_takes_over(self):
        zookeeper = zoo_servers.DebianZooKeeper("reconfigEnabled=true\nskipACL=yes", size=2, ip=str(GATEWAY))
        self.addCleanup(zookeeper.close)
        zookeeper.up()
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.connect, "create /a migrated")
        self.helm("copy", mirror={"servers": zookeeper.quorum_ports.split(",")}, config={"mirror-clients": zookeeper.connect})
        self.settle("copy", 3)
        client = self.client("copy")
        with self.writes(client):
            self.troupe("copy-troupe-0", "migrate", "cutover", "--config-file=/etc/troupe/node.conf", "--zookeeper=" + zookeeper.connect)
            self.follow_notes("copy")
            self.settle("copy", 3)
        self.assertNotIn("mirror =", self.api.shell("kubectl exec copy-troupe-0 -- cat /etc/troupe/node.conf"))
        self.assertEqual(client.get("/a")[0], b"migrated")

    def test_a_bad_revision_leaves_the_old_pods_alone_and_is_rolled_back(self):
        self.helm("zk")
        self.settle("zk", 3)
        self.kubelet.may_exit.add("zk-troupe-2")
        with self.writes(self.client("zk")):
            self.helm("zk", config={"tik": "1s"}, tls={"client": {"enabled": True, "autoGenerated": True}})
            self.wait_for_log("zk-troupe-2", "unknown key")
            old = self.kubelet.pods["zk-troupe-0"]
            old.crash()
            self.wait(lambda: not old.crashed.is_set() and old.status == ("Running", True), "the old pod serves again")
            self.api.shell(self.manual("Updates").block("sh"))
            self.settle("zk", 3)

    def test_rendered_manifests_apply_in_a_new_cluster_and_while_the_ensemble_is_down(self):
        def sync(*values):
            self.api.shell(f"helm template argo {self.chart} --set=auth.peer.existingSecret=argo "
                           f"{' '.join(values)} | kubectl apply -f -")
        self.api.call("POST", "secrets", {"metadata": {"name": "argo"}, "stringData": {"peer-secret": secrets.token_hex(32)}})
        self.addCleanup(self.api.shell, "kubectl delete services,statefulsets -l app.kubernetes.io/instance=argo")
        self.kubelet.may_exit.update(f"argo-troupe-{n}" for n in range(3))
        sync("--set=config.tik=1s")
        self.wait_for_log("argo-troupe-0", "unknown key")
        sync()
        self.api.shell(self.manual("Updates", **{"instance=zk": "instance=argo"}).quoted("kubectl delete pod -l"))
        self.settle("argo", 3)
        self.assertEqual(self.api.call("GET", "jobs", group="apis/batch/v1")["items"], [])

    def test_all_pods_stop_and_the_ensemble_survives_snapshots_and_the_loss_of_two_volumes(self):
        for volume in self.stopped_volumes():
            (volume / "data").rename(volume / "saved")
            run("cp", "-a", volume / "saved", volume / "data")
        self.helm("zk", replicaCount=3)
        self.settle("zk", 3)
        self.assertIn("kept", self.troupe("zk-troupe-1", "cli", "get /a"))

        self.api.shell("kubectl delete persistentvolumeclaims data-zk-troupe-1 data-zk-troupe-2 --wait=false")
        self.crash_and_delete("zk-troupe-1", "zk-troupe-2")
        self.wait(lambda: len(self.nodes()) == 3 and all(pod.status == ("Running", False) for pod in self.nodes()), "no node serves")
        self.api.shell(self.remedy("zk-troupe-0", "make the running nodes a new ensemble") + " --yes")
        self.settle("zk", 3)
        self.assertIn("kept", self.troupe("zk-troupe-1", "cli", "get /a"))

    def stopped_volumes(self):
        """Those of a release with the znode /a."""
        self.helm("zk")
        self.settle("zk", 3)
        volumes = [self.kubelet.pods[f"zk-troupe-{n}"].volumes["data"] for n in range(3)]
        self.troupe("zk-troupe-0", "cli", "create /a kept")
        self.kubelet.updates_files = False
        self.api.shell(self.manual("Maintenance").quoted("helm upgrade"))
        self.wait(lambda: not self.nodes(), "no pod holds another")
        return volumes

    def switch_diagnostic_mode(self, enabled):
        self.helm("zk", diagnosticMode={"enabled": enabled})
        self.api.shell(self.manual("Updates").quoted("kubectl delete pod -l"))
        self.wait(lambda: [(pod.status, "lifecycle" not in pod.container) for pod in self.nodes()] == [(("Running", True), enabled)] * 3,
                  "all pods have the new mode")

    def test_corrupt_volumes_are_recovered_in_diagnostic_mode(self):
        volumes = self.stopped_volumes()
        for volume in volumes[1:]:
            (volume / "data/state/data.mdb").write_bytes(b"corrupt" * 10000)
        self.helm("zk", replicaCount=3)
        self.wait(lambda: [pod.status for pod in self.nodes()] == [("Running", False)] * 3, "no node serves")
        command = self.remedy("zk-troupe-0", "damaged` from the data directory of nodes 2 and 3")
        self.switch_diagnostic_mode(True)
        for node in 2, 3:
            ours = {"zk-troupe-1": f"zk-troupe-{node - 1}", "damaged-2": f"damaged-{node}", "exec -i ": "exec -it "}
            self.api.shell(self.manual("Recovery of corrupt volumes", **ours).block("sh"))
        self.api.shell(command)
        self.api.shell("kubectl delete persistentvolumeclaims data-zk-troupe-1 data-zk-troupe-2 --wait=false")
        self.switch_diagnostic_mode(False)
        self.settle("zk", 3)
        self.assertIn("kept", self.troupe("zk-troupe-1", "cli", "get /a"))

    def start_copy_of_release(self, size):
        volumes = self.stopped_volumes()
        self.kubelet.unschedulable.update(f"drill-troupe-{n}" for n in range(size))
        # The kubelet has one namespace. So the copy gets other addresses by its release name, and the name of the original's ensemble.
        manifest = self.api.shell(f"helm template drill {self.chart} --namespace=production --set=replicaCount={size}")
        manifest = manifest.replace('namespace: "production"', "namespace: default").replace(r'ensemble = \"drill', r'ensemble = \"zk')
        self.addCleanup(self.api.shell, "kubectl delete -f -", input=manifest)
        self.api.shell("kubectl apply -f -", input=manifest)
        for n in range(size):
            run("chown", "-R", "10001", self.fill_claim(f"drill-troupe-{n}", volumes[n] / "data"))
        self.kubelet.unschedulable.clear()

    def test_a_copy_of_one_volume_serves_standalone(self):
        self.start_copy_of_release(1)
        self.wait(lambda: [pod.status for pod in self.nodes()] == [("Running", True)], "the clone serves")
        self.assertIn("kept", self.troupe("drill-troupe-0", "cli", "get /a"))

    def test_a_copy_of_a_release_in_another_namespace_is_a_clone(self):
        self.start_copy_of_release(2)
        self.wait(lambda: [pod.status for pod in self.nodes()] == [("Running", True)] * 2, "the clones serve")
        self.assertNotIn("production", self.api.shell("kubectl exec drill-troupe-0 -- cat /etc/troupe/node.conf"))
        self.settle("drill", 2)
        self.assertIn("kept", self.troupe("drill-troupe-1", "cli", "get /a"))

    def test_the_api_server_accepts_the_values_of_platforms(self):
        extra = {"image": "a", "securityContext": yaml.safe_load(self.api.shell(f"helm show values {self.chart}"))["containerSecurityContext"]}
        del extra["securityContext"]["enabled"]
        values = {
            "commonAnnotations": {"owner": "a"}, "sidecars": [{"name": "a", **extra}], "initContainers": [{"name": "b", **extra}],
            "networkPolicy": {"allowExternal": False, "allowExternalEgress": False, "extraEgress": [{"ports": [{"port": 443}]}],
                              "ingressNSMatchLabels": {"a": "b"}, "ingressNSPodMatchLabels": {"c": True}},
            "service": {"type": "LoadBalancer", "loadBalancerSourceRanges": ["192.0.2.0/24"]}, "containerPorts": {"client": 2182},
            "livenessProbe": {"enabled": True, "initialDelaySeconds": 30, "probeCommandTimeout": 3}, "startupProbe": {"enabled": False},
            "resources": {"requests": {"memory": "2Gi"}, "limits": {"cpu": "250m"}}, "persistence": {"enabled": False},
            "updateStrategy": {"type": "OnDelete"}, "metrics": {"enabled": True, "dashboard": {"enabled": True}},
            "global": {"compatibility": {"openshift": {"adaptSecurityContext": "force"}}},
            "extraDeploy": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "{{ .Release.Name }}"}}]}
        self.kubelet.unschedulable.update(f"zk-troupe-{n}" for n in range(3))
        self.helm("zk", **values)
        self.wait(lambda: self.api.call("GET", "pods/zk-troupe-0"), "the pod is admitted")
        self.api.shell("helm uninstall zk --cascade=foreground --wait")

    def crash_and_delete(self, *names):
        pods = [self.kubelet.pods[name] for name in names]
        for pod in pods:
            self.api.call("DELETE", f"pods/{pod.name}")
        self.wait(lambda: all(pod.deleted.is_set() for pod in pods), "the pods are deleted")
        for pod in pods:
            pod.process.kill()
        self.wait(lambda: not set(pods) & set(self.nodes()), "the pods are gone")

    def test_a_single_node_gets_new_passwords_a_larger_volume_and_maintenance(self):
        def set_passwords(text):
            self.apply(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "logins"}, "stringData": {"server-password": text}}))

        def can_log_in(password):
            command = [*self.kubelet.pods["zk-troupe-0"].inside(), "troupe", "cli", f"--sasl=bob:{password}", "ls /"]
            return subprocess.run(command, capture_output=True).returncode == 0
        set_passwords('x,a"b\\c')
        self.helm("zk", replicaCount=1, auth={"client": {"enabled": True, "serverUsers": "ann,bob", "existingSecret": "logins"}})
        self.settle("zk", 1)
        pod = self.kubelet.pods["zk-troupe-0"]
        self.assertTrue(can_log_in('a"b\\c'))
        set_passwords("x,new")
        self.wait(lambda: can_log_in("new"), "the new password is accepted")
        self.assertFalse(can_log_in('a"b\\c'))

        self.assertRaisesRegex(AssertionError, "--cascade=orphan", self.helm, "zk", persistence={"size": "20Gi"})
        # Only a storage driver can grow the claims, which the first command asks for.
        self.api.shell(self.manual("Volumes").block("sh").split("\n", 1)[1])
        self.settle("zk", 1)
        self.assertIs(self.kubelet.pods["zk-troupe-0"], pod)

        self.helm("zk", diagnosticMode={"enabled": True}, updateStrategy={"type": "OnDelete"})
        self.api.shell(self.manual("Updates").quoted("kubectl delete pod -l"))
        self.wait(lambda: (new := self.kubelet.pods.get(pod.name, pod)) is not pod and new.status == ("Running", True), "the pod idles")
        self.api.shell(self.manual("Maintenance").block("sh"))

    def test_a_release_of_the_former_chart_is_upgraded_under_writes(self):
        self.api.shell(f"helm install zk {released_chart(artifacts.scratch())}")
        self.settle("zk", 3)
        with self.writes(self.client("zk")):
            self.helm("zk")
            self.settle("zk", 3)
            self.helm("zk", replicaCount=4)
            self.settle("zk", 4)

    def fill_claim(self, pod, data):
        """Returns the volume."""
        claim = f"persistentvolumeclaims/data-{pod}"
        self.wait(lambda: self.api.call("GET", claim), "the claim exists")
        volume = self.kubelet.storage / self.api.call("GET", claim)["metadata"]["uid"]
        shutil.copytree(data, volume / "data")
        return volume

    def install_like_bitnami(self, zookeeper):
        """A release with the names and the selector of Bitnami's chart, and with the files of these servers in its claims."""
        size = len(zookeeper.nodes)
        labels = {"app.kubernetes.io/name": "zookeeper", "app.kubernetes.io/instance": "zk", "app.kubernetes.io/component": "zookeeper"}
        objects = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "zk-zookeeper" + suffix, "labels": labels},
                    "spec": {"selector": labels, "ports": [{"name": "tcp-client", "port": 2181, "targetPort": "client"}], **more}}
                   for suffix, more in (("", {}), ("-headless", {"clusterIP": "None", "publishNotReadyAddresses": True}))]
        claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "8Gi"}}}}
        objects.append({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "zk-zookeeper"}, "spec": {
            "replicas": size, "serviceName": "zk-zookeeper-headless", "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
            "volumeClaimTemplates": [claim], "template": {"metadata": {"labels": labels}, "spec": pod_like_bitnamis(zookeeper)}}})
        chart = artifacts.scratch()
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: zookeeper, version: 1.0.0}")
        (chart / "templates").mkdir()
        (chart / "templates/all.yaml").write_text(yaml.safe_dump_all(objects))
        self.kubelet.unschedulable.update(f"zk-zookeeper-{n}" for n in range(size))
        self.api.shell(f"helm install zk {chart}")
        volumes = [self.fill_claim(f"zk-zookeeper-{node - 1}", zookeeper.data(node)) for node in zookeeper.nodes]
        run("chown", "-R", "1001:1001", *volumes)
        return volumes

    def take_over(self, size):
        values = self.kubelet.storage / "values.yaml"
        manual = self.manual("Replace Bitnami's chart", **{"values.yaml": values})
        values.write_text(manual.block("yaml") + f"replicaCount: {size}\nheapSize: 512\n")
        upgrade, stop, repeat = manual.block("sh").splitlines()
        self.assertRaisesRegex(AssertionError, "all checks have passed", self.api.shell, upgrade)
        self.assertEqual(self.api.call("GET", "services/zk-zookeeper")["spec"]["selector"]["app.kubernetes.io/component"], "zookeeper")
        self.api.shell(stop)
        self.assert_refused("bitnamiLabels: true", "nameOverride=zookeeper")
        self.kubelet.unschedulable.clear()
        self.api.shell(repeat)
        self.settle_set("zk-zookeeper", size)

    def test_the_newest_history_in_the_volumes_of_bitnamis_ensemble_is_taken_over(self):
        zookeeper = zoo_servers.DebianZooKeeper()
        self.addCleanup(zookeeper.close)
        zookeeper.up()
        zookeeper.kill(1)  # It has no transaction log yet.
        zookeeper.wait_for_all([2, 3])
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.host(2), "create /a newest")
        zookeeper.kill()
        volumes = self.install_like_bitnami(zookeeper)
        self.assert_refused("set fullnameOverride=zk-zookeeper", "heapSize=512")
        self.assert_refused("set takeOver=true", "nameOverride=zookeeper")
        self.apply(json.dumps(claim_named("data-zk-zookeeper-3")))
        for refusal, values in (("all 3 servers", "replicaCount=1"), ("no server uses the claim data-zk-zookeeper-3", "replicaCount=5"),
                                ("image still name", "image.tag=3.9"), ("image still name", "image.repository=zookeeper"),
                                ("extraEnvVars has JVMFLAGS", "extraEnvVars[0].name=JVMFLAGS")):
            self.assert_refused(refusal, "nameOverride=zookeeper,takeOver=true," + values)
        self.take_over(3)
        self.assertIn("newest", self.troupe("zk-zookeeper-0", "cli", "get /a"))
        self.follow_notes("zk")
        self.settle_set("zk-zookeeper", 3)
        for node, volume in enumerate(volumes, 1):
            run("diff", "-r", zookeeper.data(node), volume / "data")
        for values in "replicaCount=3", "fullnameOverride=zk-zookeeper":
            self.assert_refused("set fullnameOverride=zk-zookeeper,nameOverride=zookeeper", values)

    def return_to_bitnami(self, size, restarted):
        """The container of the pod `restarted` dies between the export and the rollback."""
        dry_run, export, *rollback = self.manual("Return to Bitnami's chart", REVISION=1).block("sh").splitlines()
        service = ClusterIp(self.kubelet, "zk-zookeeper")
        self.addCleanup(service.close)
        with kept_locks(self, service.host):
            printed = self.api.shell(dry_run + export.removesuffix("&&"))
            self.assertIn("kubectl delete statefulset", printed)
            self.assertNotRegex(printed, "rsync|systemctl")
            pod = self.kubelet.pods[restarted]
            pod.crash()
            self.wait(lambda: not pod.crashed.is_set() and pod.status == ("Running", True), "the node serves beside its export")
            self.api.shell("\n".join(rollback))
            self.wait(lambda: [(one.container["image"], bool(harness.mode_of((one.address, 2181)))) for one in self.nodes()]
                      == [(ZOOKEEPER_IMAGE, True)] * size, "all servers of ZooKeeper serve")

    def test_clients_keep_their_locks_on_the_way_back_to_bitnamis_ensemble(self):
        zookeeper = zoo_servers.DebianZooKeeper()
        self.addCleanup(zookeeper.close)
        zookeeper.up()
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.connect, "create /a old")
        zookeeper.kill()
        self.install_like_bitnami(zookeeper)
        self.take_over(3)
        self.replace("zk-zookeeper-1", lose_volume=True)  # ZooKeeper has never used the new volume.
        self.return_to_bitnami(3, restarted="zk-zookeeper-1")

    def take_over_standalone_server(self, size):
        zookeeper = zoo_servers.DebianZooKeeper(size=1)
        self.addCleanup(zookeeper.close)
        zookeeper.up()
        run(harness.EXECUTABLE, "cli", "-server", zookeeper.connect, "create /a alone")
        zookeeper.kill()
        volume, = self.install_like_bitnami(zookeeper)
        self.take_over(size)
        self.assertIn("alone", self.troupe(f"zk-zookeeper-{size - 1}", "cli", "get /a"))
        return volume

    def test_bitnamis_standalone_server_becomes_three_nodes_and_returns(self):
        self.take_over_standalone_server(3)
        self.return_to_bitnami(1, restarted="zk-zookeeper-0")

    def test_bitnamis_standalone_server_is_taken_over_and_outdated_data_is_refused(self):
        volume = self.take_over_standalone_server(1)
        self.follow_notes("zk")
        self.settle_set("zk-zookeeper", 1)

        self.kubelet.may_exit.add("zk-zookeeper-0")
        (volume / "data/version-2/log.ffff").touch()
        self.crash_and_delete("zk-zookeeper-0")
        self.wait_for_log("zk-zookeeper-0", "ZooKeeper has run since")
        shutil.rmtree(volume / "troupe")
        self.crash_and_delete("zk-zookeeper-0")
        self.wait_for_log("zk-zookeeper-0", "set takeOver=true")

        self.kubelet.unschedulable.add("zk-zookeeper-0")
        self.api.shell(self.manual("Return to Bitnami's chart", REVISION=1).block("sh").split("\n", 2)[2])  # without an export
        restored = self.api.call("GET", "statefulsets/zk-zookeeper", group="apis/apps/v1")["spec"]["selector"]["matchLabels"]
        self.assertEqual(self.api.call("GET", "services/zk-zookeeper")["spec"]["selector"], restored)

    def apply(self, manifest):
        for one in yaml.safe_load_all(manifest):
            group = ("apis/" if "/" in one["apiVersion"] else "api/") + one["apiVersion"]
            kind, name, strict = one["kind"].lower() + "s", one["metadata"]["name"], "?fieldValidation=Strict"
            if not self.api.call("PATCH", f"{kind}/{name}{strict}", one, group):
                self.assertTrue(self.api.call("POST", kind + strict, one, group))
                self.addCleanup(self.api.call, "DELETE", f"{kind}/{name}", group=group)

    def test_the_plain_manifest_is_rolled_and_grown_under_writes(self):
        manifest = (harness.SOURCE / "packaging/kubernetes/troupe.yaml").read_text()
        self.api.call("POST", "secrets", {"metadata": {"name": "troupe-links"}, "stringData": {"link-secret": secrets.token_hex(32)}})
        self.api.warnings.clear()
        self.apply(manifest)
        self.assertEqual(self.api.warnings, [])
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

        self.kubelet.unschedulable.update(("troupe-3", "troupe-4"))
        self.api.shell("kubectl delete pod troupe-3 troupe-4")  # The quorum now needs every other pod.
        self.api.shell(self.manual("Without Helm").quoted("kubectl delete"))
        self.wait(lambda: not self.nodes(), "no pod holds another")


if __name__ == "__main__":
    artifacts.main()
