"""A real S3 server on loopback: `rclone serve s3`, with TLS. It checks signatures, and keeps its objects as files, of which it caches the list.

RCLONE names the program, or PATH has it. ./dev installs it where micromamba is available.
"""
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

import ports
from processes import wait_until

ACCESS_KEY = "troupe-test"
SECRET_KEY = "not/a+secret:at-all"
BUCKET = "backups"

# Neither the developer's keys nor a proxy may take part in a test.
for variable in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
    del os.environ[variable]


class S3Server:
    def __init__(self, program, tls):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="s3-"))
        self.bucket = self.directory / "objects" / BUCKET
        self.bucket.mkdir(parents=True)
        self.port = ports.claim(1)
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"
        self.ca = self.directory / "ca.pem"
        self.credentials = self.directory / "credentials"
        self.credentials.write_text(f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n")
        self.log = self.directory / "log"
        key = self.directory / "key.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=s3",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", self.ca], check=True, capture_output=True)
        command = [program, "serve", "s3", self.bucket.parent, f"--addr=127.0.0.1:{self.port}", f"--auth-key={ACCESS_KEY},{SECRET_KEY}",
                   "--config=", f"--cache-dir={self.directory}/cache"]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(command + ([f"--cert={self.ca}", f"--key={key}"] if tls else []),
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def listens(self):
        assert self.process.poll() is None, "the S3 server has ended: " + self.log.read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def url(self, prefix):
        return f"s3://{BUCKET}/{prefix}"

    def settings(self):
        return {"s3-endpoint": self.endpoint, "s3-ca": self.ca, "s3-credentials-file": self.credentials}

    def backup_keys(self, prefix):
        """For inside the braces of the key `backup`."""
        return ", ".join(f'{key} = "{value}"' for key, value in {"to": self.url(prefix), **self.settings()}.items())

    def options(self, prefix):
        """For the command line."""
        return [f"--repository={self.url(prefix)}", *(f"--{key}={value}" for key, value in self.settings().items())]

    def close(self):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


def start(test, tls=True):
    """A server that ends with the test. Skips the test if there is no rclone that serves S3."""
    program = shutil.which(os.environ.get("RCLONE", "rclone"))
    if not program or "auth-key" not in subprocess.run([program, "serve", "s3", "--help"], capture_output=True, text=True).stdout:
        test.skipTest("no S3 server: needs rclone 1.65 or later, in PATH or in RCLONE")
    server = S3Server(program, tls)
    test.addCleanup(server.close)
    wait_until(server.listens, "the S3 server listens")
    return server
