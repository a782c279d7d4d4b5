"""The artifacts of `./dev release`, and scratch roots to run them in."""

import hashlib
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile

import harness

BUILD = harness.SOURCE / "build"
VERSION = harness.run("--version")[1].split()[1]
MACHINE = platform.machine()


def run(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=900, **options)
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def artifact(pattern):
    file, = (BUILD / "release/packages").glob(pattern)
    line = f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}"
    assert line in file.with_name("SHA256SUMS").read_text().splitlines(), f"SHA256SUMS lacks {line}"
    return file


def scratch():
    """Lasts until the program ends."""
    directory = pathlib.Path(tempfile.mkdtemp())
    directory.chmod(0o755)
    return directory


def bind(source, target, read_only=False):
    if not target.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        target.mkdir() if os.path.isdir(source) else target.touch()
    run("mount", "--bind", "-o", "ro" if read_only else "rw", source, target)


def mount_system(root):
    for name in "proc", "dev/null", "dev/urandom":
        bind("/" + name, root / name)


def chroot(root, user):
    return [shutil.which("chroot"), f"--userspec={user}", root]


def main(own_network=True):
    """Runs the tests in namespaces of their own, with which all their processes, mounts and network devices end."""
    if os.environ.get("TROUPE_TEST_ISOLATED"):
        if own_network:
            run("ip", "link", "set", "lo", "up")
        return harness.main()
    with tempfile.TemporaryDirectory(prefix="release-") as directory:
        os.chmod(directory, 0o755)
        environment = {name: value for name, value in os.environ.items() if not (own_network and name.lower().endswith("_proxy"))}
        # The shell is process 1, and reaps orphans.
        command = ["unshare", "--pid", "--mount-proc", "--kill-child", *["--net"] * own_network, "bash", "-c", '"$@"; exit', "init"]
        sys.exit(subprocess.call([*command, sys.executable, "-B", *sys.argv], env={**environment, "TMPDIR": directory, "TROUPE_TEST_ISOLATED": "1"}))
