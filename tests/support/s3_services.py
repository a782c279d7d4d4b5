"""Garage and MinIO on loopback, each with one bucket. GARAGE and MINIO name the programs, or PATH has them; ./dev installs both."""
import contextlib
import datetime
import hashlib
import hmac
import http.client
import os
import shutil
import subprocess

import ports
from processes import wait_until
from s3_server import BUCKET  # importing it also removes the developer's AWS variables and proxies

ACCESS_KEY = "GK" + "0" * 24
SECRET_KEY = "1" * 64


class Service:
    def __init__(self, test, name):
        self.test = test
        self.program = shutil.which(os.environ.get(name.upper(), name))
        if not self.program:
            test.skipTest(f"needs {name}, in PATH or in {name.upper()}")
        self.port = ports.claim(2)
        credentials = test.write(f"aws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n", "credentials")
        self.backup_keys = f'to = "s3://{BUCKET}/troupe", s3-endpoint = "http://127.0.0.1:{self.port}", s3-credentials-file = "{credentials}"'

    def start(self, *arguments, **variables):
        log = self.test.dir / "service.log"
        with open(log, "wb") as output:
            process = subprocess.Popen([self.program, *arguments], stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                       env={"HOME": str(self.test.dir), **variables})
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)

        def answers():
            assert process.poll() is None, log.read_text()
            with contextlib.suppress(ConnectionError):
                return self.request("GET")[0] != 503
        wait_until(answers, "the S3 service answers")

    def request(self, method, key="", query="", more_headers=()):
        """(status, body). The query must be in canonical form."""
        now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y%m%dT%H%M%SZ")
        empty = hashlib.sha256().hexdigest()
        headers = dict(sorted([("host", f"127.0.0.1:{self.port}"), ("x-amz-content-sha256", empty), ("x-amz-date", now), *more_headers]))
        path, names, scope = f"/{BUCKET}/{key}", ";".join(headers), now[:8] + "/us-east-1/s3/aws4_request"
        canonical = "\n".join((method, path, query, *map(":".join, headers.items()), "", names, empty))
        signature = ("AWS4" + SECRET_KEY).encode()
        for step in *scope.split("/"), "\n".join(("AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest())):
            signature = hmac.digest(signature, step.encode(), "sha256")
        headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, f"{path}?{query}", headers=headers)
            response = connection.getresponse()
            return response.status, response.read().decode()


def garage(test):
    service = Service(test, "garage")
    config = test.write(f"""metadata_dir = "{test.dir}/garage-meta"
data_dir = "{test.dir}/garage-data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:{service.port + 1}"
rpc_public_addr = "127.0.0.1:{service.port + 1}"
rpc_secret = "{SECRET_KEY}"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:{service.port}"
""", "garage.toml")
    service.start("-c", config, "server")

    def run(command):
        done = subprocess.run([service.program, "-c", config, *command.split()], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout
    run("layout assign -z here -c 1G " + run("node id -q")[:16])
    run("layout apply --version 1")
    run(f"key import --yes {ACCESS_KEY} {SECRET_KEY}")
    run(f"bucket create {BUCKET}")
    run(f"bucket allow --read --write {BUCKET} --key {ACCESS_KEY}")
    return service


def minio(test):
    """Its bucket has Object Lock, and therefore versions."""
    service = Service(test, "minio")
    # --quiet and MINIO_UPDATE keep it from looking for a newer release.
    service.start("server", "--quiet", f"--address=127.0.0.1:{service.port}", test.dir / "minio",
                  MINIO_ROOT_USER=ACCESS_KEY, MINIO_ROOT_PASSWORD=SECRET_KEY, MINIO_BROWSER="off", MINIO_UPDATE="off")
    wait_until(lambda: service.request("PUT", more_headers=[("x-amz-bucket-object-lock-enabled", "true")])[0] == 200, "the bucket is created")
    return service
