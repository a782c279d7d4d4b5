"""The control plane of Kubernetes, in the test's own network namespace."""

import json
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request

import harness
from artifacts import BUILD, run, scratch

SERVICES = "10.78.2.0/24"
CONTROLLERS = "statefulset,job,disruption,serviceaccount,garbagecollector,pvc-protection"
# The stand-in for the kubelet does the work of these and of the scheduler.
MACHINE_CONTROLLERS = "nodelifecycle,endpointslice,persistentvolume-binder"
# `kubectl exec` needs a kubelet's API. The stand-in provides a script for each pod instead.
KUBECTL = """#!/bin/bash
[ "$1" = exec ] || exec %(kubectl)s "$@"
[[ $* =~ ^exec\\ (-it\\ )?(-n\\ default\\ )?([a-z0-9-]+)\\ --\\  ]] || exit 2
while [ "$1" != -- ]; do shift; done
exec /bin/bash %(pods)s/"${BASH_REMATCH[3]}" "${@:2}"
"""


class ControlPlane:
    def __init__(self, address: str = "127.0.0.1", real_kubelet: bool = False) -> None:
        self.server = f"https://{address}:6443"
        self.directory = scratch()
        self.token = secrets.token_hex()
        self.processes = []
        self.warnings = []
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=api",
            "-addext", f"subjectAltName=IP:{address}", "-keyout", "key.pem", "-out", "api.pem", cwd=self.directory)
        self.certificate = self.directory / "api.pem"
        self.tls = ssl.create_default_context(cafile=self.certificate)
        (self.directory / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        self.config = self.directory / "kubeconfig"
        self.config.touch(0o600)
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": self.server, "certificate-authority": "api.pem"}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        self.exec_scripts = self.directory / "pods"
        self.exec_scripts.mkdir()
        kubectl = BUILD / "kubernetes/bin/kubectl"
        if real_kubelet:
            (self.directory / "kubectl").symlink_to(kubectl)
        else:
            (self.directory / "kubectl").write_text(KUBECTL % {"pods": self.exec_scripts, "kubectl": kubectl})
            (self.directory / "kubectl").chmod(0o755)
        self._start("etcd", "--unsafe-no-fsync", "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
                    "--listen-peer-urls=http://127.0.0.1:2380")
        self._start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--bind-address={address}", f"--advertise-address={address}",
                    f"--service-cluster-ip-range={SERVICES}", "--kubelet-preferred-address-types=InternalIP",
                    "--kubelet-client-certificate=api.pem", "--kubelet-client-key=key.pem",
                    "--endpoint-reconciler-type=none", "--tls-cert-file=api.pem", "--tls-private-key-file=key.pem", "--token-auth-file=tokens",
                    "--service-account-key-file=api.pem", "--service-account-signing-key-file=key.pem", f"--service-account-issuer={self.server}")
        harness.wait_until(self._serves, "the API server serves", 180, 0.5)
        options = "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false"
        controllers = f"{CONTROLLERS},{MACHINE_CONTROLLERS}" if real_kubelet else CONTROLLERS
        self._start("kube-controller-manager", *options, f"--controllers={controllers}")
        if real_kubelet:
            self._start("kube-scheduler", *options)
        self.call("PATCH", "", {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def _start(self, program, *arguments):
        with open(self.directory / "log", "ab") as log:
            self.processes.append(subprocess.Popen([BUILD / "kubernetes/bin" / program, *arguments], cwd=self.directory, env={}, stdout=log, stderr=log))

    def _serves(self):
        assert all(process.poll() is None for process in self.processes), (self.directory / "log").read_text()
        try:
            return self.call("GET", "")
        except OSError:
            return False

    def call(self, method, path, body=None, group="api/v1"):
        """A request in the namespace `default`. None if the object is gone or was replaced."""
        request = urllib.request.Request(f"{self.server}/{group}/namespaces/default/{path}".rstrip("/"), body and json.dumps(body).encode(), {
            "Authorization": "Bearer " + self.token,
            "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, context=self.tls, timeout=60) as reply:
                self.warnings += reply.headers.get_all("Warning", [])
                return json.load(reply)
        except urllib.error.HTTPError as error:
            if error.code not in (404, 409):
                raise OSError(f"{method} {path}: {error.read()}") from None

    def shell(self, script, **options):
        """For helm and kubectl."""
        return run("/bin/bash", "-ec", script, cwd=harness.SOURCE, **options,
                   env={"PATH": f"{self.directory}:{BUILD}/helm/bin:/usr/bin:/usr/sbin", "HOME": str(self.directory), "KUBECONFIG": str(self.config)})
