"""The container image: the bundle, CA certificates, and the programs that the entry point and health checks need."""

import shutil
import tarfile
from pathlib import Path

from layout import PACKAGING, normalized
from system import System, output

USER = 10001
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# A new named volume gets the owner and the mode of the directory at which it is mounted.
WRITABLE = ["var/lib/troupe", "data", "datalog", "conf"]
# As in Bitnami's and Confluent's images, the group root may write too. An engine gives that group to a user such as "1001".
GROUP_WRITABLE = ["backups", "bitnami", "bitnami/zookeeper", "bitnami/zookeeper/data", "var/lib/zookeeper", "var/lib/zookeeper/data",
                  "var/lib/zookeeper/log"]
# BusyBox's nc lacks options that health checks use, and its setpriv cannot change the user.
PROGRAMS = {"bash": "bash", "busybox": "busybox", "curl": "curl", "nc": "nc.openbsd", "setpriv": "setpriv"}
FILES = {
    "etc/passwd": f"root:x:0:0::/:/bin/sh\ntroupe:x:{USER}:{USER}::/var/lib/troupe:/bin/false\n",
    "etc/group": f"root:x:0:\ntroupe:x:{USER}:\n",
    "etc/nsswitch.conf": "hosts: files dns\n",
    "etc/troupe/node.conf": '[troupe]\ndata-dir = "/var/lib/troupe"\nclient-address = "0.0.0.0"\n',
}
LINKS = {
    "bin": "usr/bin",
    "lib": "opt/troupe/lib",
    "lib64": "opt/troupe/lib",
    "usr/bin/sh": "bash",
    "usr/bin/troupe": "/opt/troupe/bin/troupe",
}
SCRIPTS = PACKAGING / "container"


def complete_root(root: Path, system: System) -> None:
    """`root` has the bundle in /opt/troupe."""
    scripts = "usr/share/troupe/container"
    for directory in *WRITABLE, *GROUP_WRITABLE, scripts, "usr/bin", "usr/local/bin", "etc/troupe", "etc/ssl/certs", "tmp":
        (root / directory).mkdir(parents=True)
    for name, text in FILES.items():
        (root / name).write_text(text)
    commands = [line.split() for line in (SCRIPTS / "links.tsv").read_text().splitlines() if not line.startswith("#")]
    for name, target in *LINKS.items(), *commands:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).symlink_to(target)
    for file in SCRIPTS / "entrypoint", SCRIPTS / "troupe-pod", SCRIPTS / "variables.tsv", *SCRIPTS.glob("*.sh"):
        shutil.copy(file, root / scripts)
    for name, program in PROGRAMS.items():
        system.copy(system.find(f"bin/{program}"), root / "usr/bin" / name, root / "opt/troupe/lib")
    for name in set(output("/bin/busybox", "--list").split()) - {*PROGRAMS, "sh"}:
        (root / "usr/bin" / name).symlink_to("busybox")
    # The file in /etc/ssl may also have the builder's private CAs.
    certificates = sorted(system.find("share/ca-certificates/mozilla").glob("*.crt"))
    system.record(certificates[0], "ca-certificates.crt")
    (root / "etc/ssl/certs/ca-certificates.crt").write_text("\n".join(file.read_text() for file in certificates))


def with_permissions(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry = normalized(entry)
    if entry.name.removeprefix("./") in WRITABLE:
        entry.uid = entry.gid = USER
    if entry.name.removeprefix("./") in GROUP_WRITABLE:
        entry.uid = USER
        entry.mode = 0o775
    if entry.name == "./tmp":
        entry.mode = 0o1777
    return entry


def build(root: Path, work: Path, version: str, machine: str, to: Path) -> None:
    """Writes two files into the directory `to`: the image, and its variant that starts as root."""
    context = work / "context"
    context.mkdir()
    with tarfile.open(context / "root.tar", "w") as archive:
        archive.add(root, ".", filter=with_permissions)
    buildah = ["buildah", f"--root={work}/storage", f"--runroot={work}/run", "--storage-driver=vfs"]
    # Only Docker's variant of the format has the health check, and every engine loads it.
    options = ["--quiet", "--isolation=chroot", "--pull-never", "--format=docker", f"--arch={ARCHITECTURES.get(machine, machine)}"]
    tags = {"image": f"troupe:{version}", "root": f"troupe:{version}-root"}
    output(*buildah, "build", *options, f"--tag={tags['image']}", f"--file={SCRIPTS}/Containerfile.minimal", context)
    output(*buildah, "build", *options, f"--tag={tags['root']}", f"--file={SCRIPTS}/Containerfile.root", f"--build-arg=IMAGE={tags['image']}", context)
    for kind, tag in tags.items():
        output(*buildah, "push", "--quiet", tag, f"docker-archive:{work}/{kind}.tar:{tag}")
        # Some engines cannot load a compressed file.
        shutil.move(work / f"{kind}.tar", to / f"troupe-{version}-{kind}-{machine}.tar")
    output(*buildah, "rmi", "--all")
