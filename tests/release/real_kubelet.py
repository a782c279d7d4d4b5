"""One life of a release of the packaged chart, on a real kubelet with containerd. machine.py runs the pods."""

import contextlib
import json
import logging
import shlex
import time
from typing import Any, Callable, Iterator

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss

import artifacts
import cluster_dns
import harness
import machine
import runbook
from artifacts import VERSION
from control_plane import ControlPlane
from metrics import Metrics
from under_writes import UnderWrites
from waiting import wait_for_value

logging.getLogger("kazoo").setLevel(logging.CRITICAL)

MIB = 1 << 20
DEADLINE_S = 900
# Five nodes share one emulated CPU.
VALUES = {"resources": {"requests": {"cpu": "100m"}, "limits": {"memory": "192Mi"}}, "maxSessionTimeout": 120_000,
          "startupProbe": {"periodSeconds": 5}, "readinessProbe": {"periodSeconds": 5}, "livenessProbe": {"periodSeconds": 30},
          "config": {"peer-timeout": "20s", "sync-timeout": "20s", "peer-heartbeat": "2s", "ping-interval": "2s", "scrub-rate": "0B"}}


@contextlib.contextmanager
def step(name: str) -> Iterator[None]:
    start = time.monotonic()
    print(f"\n{name}: ", end="", flush=True)
    yield
    print(f"{time.monotonic() - start:.0f} s", end="", flush=True)


class RealKubelet(UnderWrites):
    write_pause_s = 2

    def wait(self, condition: Callable[[], object], what: str) -> None:
        harness.wait_until(condition, what, DEADLINE_S, 2)

    def manual(self, heading: str) -> runbook.Runbook:
        return runbook.Runbook("kubernetes.md", heading, None, {"packaging/helm": self.chart})

    def helm(self, **values: Any) -> None:
        self.api.shell(f"helm upgrade --install --reuse-values zk {self.chart} --values=-", input=json.dumps(values))

    def pods(self) -> list[dict[str, Any]]:
        return self.api.call("GET", "pods")["items"]

    def containers(self) -> list[dict[str, Any]]:
        return [container for pod in self.pods() for container in pod["status"].get("containerStatuses", [])]

    def metrics(self, pod: dict[str, Any]) -> Metrics:
        return Metrics(pod["metadata"]["name"], lambda: harness.four_letter_word((pod["status"]["podIP"], 2181), "mntr", 60))

    def status(self, *options: str) -> str:
        return self.api.shell(f"kubectl exec zk-troupe-0 -- troupe status {shlex.join(options)} || true")

    def wait_for_status(self, text: str) -> None:
        wait_for_value(self.status, lambda status: text in status, f"the status has '{text}'", deadline_s=DEADLINE_S, pause_s=2)

    def settle(self, size: int, memory_mib: int) -> None:
        """The current revision serves under its memory limit, and neither a probe nor the kernel has killed a node."""
        def rolled_out() -> bool:
            found = self.api.call("GET", "statefulsets/zk-troupe", group="apis/apps/v1")
            counts = {found["status"].get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")}
            return found["status"].get("observedGeneration") == found["metadata"]["generation"] and counts == {size}
        self.wait(rolled_out, f"{size} pods are current and ready")
        self.wait_for_status(f"{size} of {size} voters in sync")
        for pod in self.pods():
            self.metrics(pod).wait_for("memory_limit_bytes", equal=memory_mib * MIB, pause_s=1)
        self.assertEqual([container["restartCount"] for container in self.containers()], [0] * size)

    def connect(self) -> KazooClient:
        address = self.api.call("GET", "services/zk-troupe")["spec"]["clusterIP"]
        client = KazooClient(f"{address}:2181", timeout=120, connection_retry={"max_tries": -1, "max_delay": 1})
        client.start(DEADLINE_S)
        self.addCleanup(harness.close_client, client)
        return client

    def fill_memory(self) -> None:
        client = self.connect()
        client.create("/large")
        with self.assertRaises(ConnectionLoss):
            for number in range(512):
                client.create(f"/large/{number}", bytes(MIB // 2))
        harness.close_client(client)
        self.wait_for_status("[memory-low]")

    def stop_held_pod(self) -> None:
        def is_held() -> bool:
            return "stopping" in self.api.shell("kubectl exec zk-troupe-1 -- sh -c 'nc -d -w 2 $POD_IP 2682 | head -n 2' || true")

        def phase() -> str | None:
            return (self.api.call("GET", "pods/zk-troupe-1") or {}).get("status", {}).get("phase")
        self.api.shell("kubectl cordon $(kubectl get nodes --output=name)\n"
                       "kubectl delete pod zk-troupe-2 --grace-period=1\n"
                       "kubectl delete pod zk-troupe-1 --wait=false")
        self.wait(is_held, "the hook of the pod runs")
        self.api.shell(self.manual("Updates").quoted("kubectl exec"))
        # The deadline is half of the grace period, at whose end the kubelet would stop the pod.
        harness.wait_until(lambda: phase() == "Pending", "the pod is replaced", 300, 2)
        self.api.shell("kubectl uncordon $(kubectl get nodes --output=name)")

    def roll_back_bad_revision(self) -> None:
        self.helm(config={"tik": "1s"})
        self.wait(lambda: any("unknown key" in container["lastState"].get("terminated", {}).get("message", "")
                              for container in self.containers()), "a pod is in a crash loop, and its status has the reason")
        self.api.shell(self.manual("Updates").block("sh"))

    def lose_two_volumes_and_recover(self) -> None:
        def remedies() -> list[str]:
            findings = json.loads(self.status("--json") or "{}").get("findings", [])
            return [one["command"] for finding in findings for one in finding["remedies"] if "a new ensemble" in one["text"]]
        self.api.shell("kubectl delete persistentvolumeclaims data-zk-troupe-1 data-zk-troupe-2 --wait=false\n"
                       "kubectl delete pods zk-troupe-1 zk-troupe-2 --grace-period=1")
        self.wait(lambda: [(one["started"], one["ready"]) for one in self.containers()] == [(True, False)] * 3, "no node serves")
        command = wait_for_value(remedies, bool, "the status has a remedy", deadline_s=DEADLINE_S, pause_s=2)[0]
        # The command asks for a confirmation on its terminal.
        self.api.shell(f"script --quiet --return --command {shlex.quote(command)} /dev/null", input="y\n")

    def print_diagnosis(self) -> None:
        print(self.api.shell("kubectl get pods,persistentvolumeclaims,events; kubectl logs --prefix --tail=30 -l app.kubernetes.io/instance=zk || true"))
        print(self.machine.log_tail())

    def live(self) -> None:
        with step("install"):
            self.helm(**VALUES)
            self.settle(3, 192)
            self.api.shell("kubectl exec zk-troupe-1 -- troupe cli create /first kept")
        with step("stop a pod that the quorum needs"):
            self.stop_held_pod()
            self.settle(3, 192)
        client = self.connect()
        with self.writes(client):
            with step("upgrade to a larger memory limit"):
                self.helm(resources={"limits": {"memory": "256Mi"}})
                self.settle(3, 256)
            with step("roll back a bad revision"):
                self.roll_back_bad_revision()
                self.settle(3, 256)
            staying = [pod["metadata"]["uid"] for pod in self.pods()]
            with step("grow to five nodes"):
                self.api.shell(self.manual("Scaling").block("sh"))
                self.settle(5, 256)
            with step("shrink to three nodes"):
                self.helm(replicaCount=3)
                self.settle(3, 256)
            self.assertEqual([pod["metadata"]["uid"] for pod in self.pods()], staying)
        harness.close_client(client)
        with step("lose two volumes and recover"):
            self.lose_two_volumes_and_recover()
            self.settle(3, 256)
            self.assertIn("kept", self.api.shell("kubectl exec zk-troupe-1 -- troupe cli get /first"))
        with step("write until the memory is full"):
            self.fill_memory()
            self.settle(3, 256)
        with step("uninstall"):
            self.api.shell("helm uninstall zk")
            self.wait(lambda: not self.pods(), "the pods have stopped")

    def setUp(self) -> None:
        self.chart = artifacts.artifact(f"troupe-{VERSION}.tgz")
        with step("boot"):
            machine.make_network()
            self.api = ControlPlane(machine.HOST, real_kubelet=True)
            cluster_dns.serve(self.api, machine.HOST)
            self.machine = machine.Machine(self.api)

    def test_a_release_is_installed_filled_upgraded_rolled_back_scaled_and_recovered(self) -> None:
        try:
            self.live()
        except Exception:
            self.print_diagnosis()
            raise


if __name__ == "__main__":
    artifacts.main()
