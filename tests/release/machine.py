"""The cluster's only machine: a guest of qemu with containerd, the kubelet and kube-proxy. Its files are in guest/."""

import json
import os
import pathlib
import shutil
import subprocess

import artifacts
import harness
from artifacts import BUILD, MACHINE, VERSION, run, scratch
from control_plane import SERVICES, ControlPlane

# These addresses exist only in the test's network namespace.
HOST = "10.78.0.1"
GUEST = "10.78.0.2"
PODS = "10.78.1.0/24"
VOLUMES = 8
# The kernel has the NVMe driver built in, so it needs no initrd. The second line spares an emulated CPU work: with fixed addresses qemu
# reuses the code that it has translated, and coarse timers cause fewer context switches.
KERNEL_OPTIONS = ("root=/dev/nvme0n1 rootwait rw init=/node/init console=ttyS0 quiet panic=-1 "
                  "norandmaps highres=off nohz=off preempt=none mitigations=off init_on_alloc=0 psi=0 audit=0")


def make_network() -> None:
    run("ip", "-batch", "-", input=f"tuntap add guest mode tap\naddress add {HOST}/24 dev guest\nlink set guest up\n"
                                   f"route add {PODS} via {GUEST}\nroute add {SERVICES} via {GUEST}\n")


def make_sandbox_image(archive: pathlib.Path) -> None:
    """Stands in for Kubernetes' image `pause`, which only a registry has."""
    storage = scratch()
    buildah = ["buildah", f"--root={storage}/root", f"--runroot={storage}/run", "--storage-driver=vfs"]
    container = run(*buildah, "from", "scratch").strip()
    run(*buildah, "copy", container, "/bin/busybox", "/busybox")
    # Process 1 gets only the signals that it handles.
    run(*buildah, "config", "--entrypoint", json.dumps(["/busybox", "sh", "-c", "trap exit TERM; /busybox sleep inf & wait"]), container)
    run(*buildah, "commit", container, f"docker-archive:{archive}:localhost/sandbox:latest")


class Machine:
    def __init__(self, api: ControlPlane) -> None:
        self.api = api
        self.directory = scratch()
        self.log = self.directory / "log"
        disk = self._make_disk()
        cpu = ["-accel", "kvm", "-cpu", "host", "-smp", "2"] if os.path.exists("/dev/kvm") else ["-accel", "tcg", "-cpu", "Nehalem"]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([
                "qemu-system-x86_64", "-nodefaults", "-no-reboot", "-display", "none", "-serial", "stdio", "-m", "4G", *cpu,
                "-kernel", BUILD / "guest/boot/vmlinuz", "-append", KERNEL_OPTIONS,
                "-drive", f"id=disk,file={disk},format=raw,if=none,cache=unsafe", "-device", "nvme,drive=disk,serial=disk",
                "-nic", "tap,ifname=guest,script=no,downscript=no,model=virtio-net-pci"], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self._offer_volumes()
        harness.wait_until(self._is_ready, "the machine is ready", 900, 2)

    def _make_disk(self) -> pathlib.Path:
        root = self.directory / "root"
        run("cp", "--archive", BUILD / "guest", root)
        node = shutil.copytree(pathlib.Path(__file__).with_name("guest"), root / "node")
        for file in BUILD / "kubernetes/bin/kubelet", BUILD / "kubernetes/bin/kube-proxy", self.api.config, self.api.certificate:
            shutil.copy(file, node)
        (node / "images").mkdir()
        shutil.copy(artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.tar"), node / "images")
        make_sandbox_image(node / "images/sandbox.tar")
        for number in range(VOLUMES):
            (root / f"volumes/{number}").mkdir(parents=True)
        disk = self.directory / "disk"
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", "-d", root, disk, "16G")
        shutil.rmtree(root)
        return disk

    def _offer_volumes(self) -> None:
        """A volume is never used again after its claim is deleted, so a new claim gets an empty one."""
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["guest"]}]}
        volumes = [{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"}, "spec": {
            "capacity": {"storage": "8Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": f"/volumes/{number}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}}}} for number in range(VOLUMES)]
        self.api.shell("kubectl create --filename=-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": volumes}))

    def log_tail(self) -> str:
        """Without an initrd the kubelet cannot measure the root file system, and logs that every ten seconds."""
        lines = self.log.read_text(errors="replace").splitlines()
        return "\n".join([line for line in lines if "cannot find filesystem info" not in line][-40:])

    def _is_ready(self) -> bool:
        assert self.process.poll() is None, f"the guest has stopped:\n{self.log_tail()}"
        return " Ready " in self.api.shell("kubectl get nodes")
