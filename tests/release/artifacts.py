"""The artifacts of `./dev release`, and scratch roots to run them in."""

import hashlib
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

import harness

BUILD = harness.SOURCE / "build"
TOOLCHAIN = (BUILD / "toolchain").resolve()  # of packaging/install-toolchain
VERSION = harness.run("--version")[1].split()[1] if harness.EXECUTABLE else None  # A part that compiles in a container has none.
MACHINE = platform.machine()
# In RHEL's manner: strict, with a key, a provider and an algorithm that the bundled OpenSSL does not know.
OPENSSL_CNF = """
openssl_conf = openssl_init
config_diagnostics = 1
[openssl_init]
alg_section = evp_properties
providers = provider_sect
ssl_conf = ssl_module
[evp_properties]
rh-allow-sha1-signatures = no
[provider_sect]
missing = missing_sect
[missing_sect]
activate = 1
[ssl_module]
system_default = crypto_policy
[crypto_policy]
SignatureAlgorithms = ECDSA+SHA256:future
TLS.MinProtocol = TLSv1.2
DTLS.MinProtocol = DTLSv1.2
CipherString = @SECLEVEL=2:ECDHE+CHACHA20:!aNULL
Groups = secp521r1:prime256v1
"""
OPENSSL_CNF_RESULT = "ECDHE-ECDSA-CHACHA20-POLY1305", "secp521r1"


def run(*command, **options):
    options.setdefault("stderr", subprocess.PIPE)
    done = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, timeout=900, **options)
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def negotiated(port):
    """The cipher suite and the key exchange of a TLS 1.2 connection."""
    text = run("openssl", "s_client", "-brief", "-tls1_2", "-groups", "X25519:prime256v1:secp521r1", "-connect", f"127.0.0.1:{port}",
               input="", stderr=subprocess.STDOUT)
    return re.search(r"Ciphersuite: (\S+)", text)[1], re.search(r"Temp Key: (?:ECDH, )?(\w+)", text)[1]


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
