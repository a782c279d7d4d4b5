"""etcd, the API server and the controller manager of Kubernetes, on the loopback device of the test's own network namespace."""

import json
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request

import harness
from artifacts import BUILD, run, scratch

SERVER = "https://127.0.0.1:6443"
CONTROLLERS = "statefulset,job,disruption,serviceaccount,garbagecollector,pvc-protection"
# `kubectl exec` needs a kubelet's API. The stand-in provides a script for each pod instead.
KUBECTL = """#!/bin/bash
[ "$1" = exec ] || exec %(kubectl)s "$@"
[[ $* =~ ^exec\\ (-it\\ )?(-n\\ default\\ )?([a-z0-9-]+)\\ --\\  ]] || exit 2
while [ "$1" != -- ]; do shift; done
exec /bin/bash %(pods)s/"${BASH_REMATCH[3]}" "${@:2}"
"""


class ControlPlane:
    def __init__(self):
        self.directory = scratch()
        self.token = secrets.token_hex()
        self.processes = []
        self.warnings = []
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=api",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key.pem", "-out", "api.pem", cwd=self.directory)
        self.tls = ssl.create_default_context(cafile=self.directory / "api.pem")
        (self.directory / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        self.config = self.directory / "kubeconfig"
        self.config.touch(0o600)
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": "api.pem"}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        self.exec_scripts = self.directory / "pods"
        self.exec_scripts.mkdir()
        (self.directory / "kubectl").write_text(KUBECTL % {"pods": self.exec_scripts, "kubectl": BUILD / "kubernetes/bin/kubectl"})
        (self.directory / "kubectl").chmod(0o755)
        self._start("etcd", "--unsafe-no-fsync", "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
                    "--listen-peer-urls=http://127.0.0.1:2380")
        self._start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                    "--endpoint-reconciler-type=none", "--tls-cert-file=api.pem", "--tls-private-key-file=key.pem", "--token-auth-file=tokens",
                    "--service-account-key-file=api.pem", "--service-account-signing-key-file=key.pem", f"--service-account-issuer={SERVER}")
        harness.wait_until(self._serves, "the API server serves", 180, 0.5)
        self._start("kube-controller-manager", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false", f"--controllers={CONTROLLERS}")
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
        request = urllib.request.Request(f"{SERVER}/{group}/namespaces/default/{path}".rstrip("/"), body and json.dumps(body).encode(), {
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
