"""Stands in for the scheduler, the kubelet, storage and DNS.

Each pod runs its real commands, probes and hooks in the image's read-only root, as its user, at a new address in a network namespace
of its own. Resource limits, network policies, service addresses and updates of mounted files are not imitated.
"""

import base64
import ipaddress
import os
import pathlib
import socket
import subprocess
import threading
import time
import traceback
import urllib.request

from artifacts import bind, chroot, mount_system, run, scratch

# Only the test's bridge has these addresses.
NETWORK = ipaddress.ip_network("10.77.0.0/16")
GATEWAY = NETWORK[1]
POLL_S = 0.5


class Pod:
    def __init__(self, kubelet, described, number):
        self.kubelet = kubelet
        self.api = kubelet.api
        self.name = described["metadata"]["name"]
        self.uid = described["metadata"]["uid"]
        self.spec = described["spec"]
        self.container, = self.spec["containers"]
        self.device = f"pod{number}"
        self.address = str(NETWORK[2 + number])
        self.directory = scratch()
        self.log = self.directory / "log"
        self.log.touch()
        self.deleted = threading.Event()
        self.volumes = {}
        self.process = None
        self.status = None

    def _connect(self):
        namespace = self.directory / "net"
        namespace.touch()
        run("unshare", f"--net={namespace}", "true")
        run("ip", "link", "add", self.device, "master", "pods", "up", "type", "veth", "peer", "name", "eth0", "netns", namespace)
        run("nsenter", f"--net={namespace}", "ip", "-batch", "-",
            input=f"address add {self.address}/{NETWORK.prefixlen} dev eth0\nlink set eth0 up\nlink set lo up\n")

    def _make_volume(self, volume):
        directory = self.directory / ("volume-" + volume["name"])
        files = {}
        if claim := volume.get("persistentVolumeClaim"):
            while not (found := self.api.call("GET", "persistentvolumeclaims/" + claim["claimName"])) or "deletionTimestamp" in found["metadata"]:
                time.sleep(POLL_S)
            directory = self.kubelet.storage / found["metadata"]["uid"]
        elif secret := volume.get("secret"):
            data = self.api.call("GET", "secrets/" + secret["secretName"])["data"]
            files = {name: (base64.b64decode(value), secret["defaultMode"]) for name, value in data.items()}
        elif config := volume.get("configMap"):
            data = self.api.call("GET", "configmaps/" + config["name"])["data"]
            files = {name: (value.encode(), config["defaultMode"]) for name, value in data.items()}
        directory.mkdir(exist_ok=True)
        os.chown(directory, 0, self.spec["securityContext"]["fsGroup"])
        directory.chmod(0o2775)
        for name, (content, mode) in files.items():
            (directory / name).write_bytes(content)
            (directory / name).chmod(mode)
        return directory

    def _mount(self, container):
        root = self.directory / container["name"]
        bind(self.kubelet.image_root, root)
        with self.kubelet.mounting:
            mount_system(root)
            for name in "etc/hosts", "etc/nsswitch.conf":
                bind("/" + name, root / name)
            for mount in container["volumeMounts"]:
                bind(self.volumes[mount["name"]], root / mount["mountPath"][1:], mount.get("readOnly"))
        run("mount", "-o", "remount,bind,ro", root)

    def inside(self, container=None):
        """The beginning of a command, as for `kubectl exec`."""
        container = container or self.container
        fields = {"metadata.name": self.name}
        variables = [f"{one['name']}={one.get('value') or fields[one['valueFrom']['fieldRef']['fieldPath']]}" for one in container.get("env", [])]
        return ["nsenter", f"--net={self.directory}/net", "env", "-i", *self.kubelet.image.config["Env"], f"HOSTNAME={self.name}", *variables,
                *chroot(self.directory / container["name"], "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"]))]

    def _spawn(self, container, command):
        with open(self.log, "ab") as log:
            return subprocess.Popen([*self.inside(container), *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _passes(self, probe):
        if probe is None:
            return True
        if "exec" in probe:
            command = ["timeout", str(probe["timeoutSeconds"]), *self.inside(), *probe["exec"]["command"]]
            return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True).returncode == 0
        name = (probe.get("httpGet") or probe["tcpSocket"])["port"]
        port, = (port["containerPort"] for port in self.container["ports"] if port["name"] == name)
        try:
            if "tcpSocket" in probe:
                socket.create_connection((self.address, port), probe["timeoutSeconds"]).close()
                return True
            with urllib.request.urlopen(f"http://{self.address}:{port}{probe['httpGet']['path']}", timeout=probe["timeoutSeconds"]):
                return True
        except OSError:
            return False

    def _report(self, phase, ready=False):
        if self.status == (phase, ready):
            return
        self.status = phase, ready
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        self.api.call("PATCH", f"pods/{self.name}/status", {"status": {"phase": phase, "conditions": [condition]}})

    def _run_container(self, container):
        """Returns the exit code, or None once the pod is deleted. Where a kubelet would restart or kill a node, the test fails."""
        self._mount(container)
        self.process = self._spawn(container, [word.replace("$$", "$") for word in container["command"] + container["args"]])
        started = False
        failures = 0
        while not self.deleted.wait(POLL_S):
            if self.process.poll() is not None and not self.deleted.is_set():
                return self.process.returncode
            if container is not self.container:
                continue
            started = started or self._passes(container.get("startupProbe"))
            failures = failures + 1 if started and not self._passes(container.get("livenessProbe")) else 0
            assert not failures or failures < container["livenessProbe"]["failureThreshold"], "the liveness probe fails"
            self._report("Running", started and self._passes(container.get("readinessProbe")))
        if "lifecycle" in container:
            hook = self._spawn(container, container["lifecycle"]["preStop"]["exec"]["command"])
            while hook.poll() is None and self.process.poll() is None:
                time.sleep(POLL_S)
            hook.kill()
            hook.wait()
        self.process.terminate()
        self.process.wait(self.spec["terminationGracePeriodSeconds"])

    def live(self):
        self.volumes = {volume["name"]: self._make_volume(volume) for volume in self.spec["volumes"]}
        self.api.call("POST", f"pods/{self.name}/binding", {"metadata": {"name": self.name}, "target": {"name": "machine"}})
        self._connect()
        for container in *self.spec.get("initContainers", []), self.container:
            if (code := self._run_container(container)) != 0:
                break
        if code is not None and self.name in self.kubelet.may_exit:
            self._report("Running")
        elif code is not None:
            assert self.spec["restartPolicy"] == "Never", f"{self.name}: {container['name']} has exited with code {code}"
            self._report("Succeeded" if code == 0 else "Failed")
        self.deleted.wait()
        run("ip", "link", "delete", self.device)
        self.api.call("DELETE", f"pods/{self.name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})


class Kubelet:
    def __init__(self, api, image):
        self.api = api
        self.image = image
        self.image_root = pathlib.Path(run(*image.buildah, "mount", image.create()).strip())
        self.storage = scratch()
        self.mounting = threading.Lock()
        self.history = {}  # every pod that there has been, by uid
        self.pods = {}
        self.unschedulable = set()
        self.may_exit = set()  # These pods stay unready, as in a crash loop.
        self.errors = []
        self.hosts = self.storage / "hosts"
        self.hosts.touch()
        bind(self.hosts, pathlib.Path("/etc/hosts"))
        run("ip", "-batch", "-", input=f"link add pods address 02:00:00:00:00:01 up type bridge\naddress add {GATEWAY}/{NETWORK.prefixlen} dev pods\n")
        # Unknown names must not be asked of the machine's name servers.
        (self.storage / "nsswitch.conf").write_text("hosts: files\n")
        bind(self.storage / "nsswitch.conf", pathlib.Path("/etc/nsswitch.conf"))
        self._in_background(self._watch)

    def _in_background(self, work):
        def guarded():
            try:
                work()
            except Exception:
                self.errors.append(traceback.format_exc())
        threading.Thread(target=guarded, daemon=True).start()

    def _publish_names(self):
        services = {service["metadata"]["name"] for service in self.api.call("GET", "services")["items"]
                    if service["spec"]["clusterIP"] == "None" and service["spec"].get("publishNotReadyAddresses")}
        lines = [f"{pod.address} {pod.name}.{pod.spec['subdomain']}.default.svc.cluster.local {pod.name}.{pod.spec['subdomain']}\n"
                 for pod in self.pods.values() if pod.spec.get("subdomain") in services]
        # The file is mounted, so it is overwritten in place and never truncated.
        with open(self.hosts, "r+") as file:
            file.write("".join([f"127.0.0.1 localhost {os.uname().nodename}\n", *lines]).ljust(4096, "\n"))

    def _watch(self):
        while True:
            present = {}
            for described in self.api.call("GET", "pods")["items"]:
                metadata = described["metadata"]
                if metadata["uid"] not in self.history:
                    if metadata["name"] in self.unschedulable:
                        continue
                    self.history[metadata["uid"]] = Pod(self, described, len(self.history))
                    self._in_background(self.history[metadata["uid"]].live)
                pod = present[metadata["name"]] = self.history[metadata["uid"]]
                if "deletionTimestamp" in metadata:
                    pod.deleted.set()
            for pod in set(self.pods.values()) - set(present.values()):
                pod.deleted.set()
            self.pods = present
            self._publish_names()
            time.sleep(POLL_S)
