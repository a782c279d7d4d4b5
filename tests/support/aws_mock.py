"""What rclone lacks, on one loopback port: a versioned bucket with Object Lock, STS, a container agent and IMDSv2.

The bucket checks every signature, session token and Content-MD5. Its listings have pages of five, with a plus in the continuation token.
"""
import base64
import collections
import contextlib
import datetime
import hashlib
import hmac
import http.server
import json
import re
import threading
import time
import urllib.parse
import uuid

from s3_server import BUCKET  # importing it also removes the developer's AWS variables and proxies

Version = collections.namedtuple("Version", "id time body headers")  # a delete marker has no body
SECRET = "mock/secret"
IDENTITY = "identity+token="


def utc(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def xml(name, inside="", **fields):
    return f"<{name}>{inside}{''.join(xml(key, value) for key, value in fields.items())}</{name}>"


def error(status, code):
    return status, xml("Error", Code=code)


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(ConnectionError):  # tests kill their nodes
            super().handle()

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.url = urllib.parse.urlsplit(self.path)
        self.query = dict(urllib.parse.parse_qsl(self.url.query, keep_blank_values=True))
        answer = self.server.instead(self)
        with self.server.lock:
            self.server.requests.append(f"{self.command} {self.headers['Host']}{self.path}")
            status, body, *version = answer or self.server.serve_role(self) or self.server.refusal(self) or self.server.serve_bucket(self)
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        if version:
            self.send_header("x-amz-version-id", version[0])
        if self.headers["x-amz-server-side-encryption"]:
            self.send_header("x-amz-server-side-encryption", self.headers["x-amz-server-side-encryption"])
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def signature(self, scope, names):
        query = urllib.parse.urlencode(sorted(self.query.items()), quote_via=urllib.parse.quote)
        headers = "".join(f"{name}:{self.headers[name]}\n" for name in names.split(";"))
        canonical = "\n".join((self.command, self.url.path, query, headers, names, hashlib.sha256(self.body).hexdigest()))
        text = "\n".join(("AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()))
        key = ("AWS4" + SECRET).encode()
        for step in (*scope.split("/"), text):
            key = hmac.digest(key, step.encode(), "sha256")
        return key.hex()

    def log_message(self, *_):
        pass


class AwsMock(http.server.ThreadingHTTPServer):
    request_queue_size = 32

    def __init__(self, test):
        super().__init__(("127.0.0.1", 0), Request)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.requests = []
        self.instead = lambda request: None  # may return a status and a body
        self.versions = {}  # by key, oldest first
        self.uploads = {}
        self.lifecycle = None
        self.tokens = {"fixed": None}  # by access key
        self.role_lifetime_s = 3600
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def environment(self):
        """With these variables no request can go to a real address."""
        return dict.fromkeys(("AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_STS", "AWS_EC2_METADATA_SERVICE_ENDPOINT"), self.endpoint)

    def count(self, *words):
        return sum(all(word in request for word in words) for request in self.requests)

    def add_version(self, key, body, headers=None):
        version = Version(f"{uuid.uuid4()}+", time.time(), body, headers)
        self.versions.setdefault(key, []).append(version)
        return version.id

    def issue(self, token_name):
        key = uuid.uuid4().hex
        self.tokens[key] = f"token/{key}+"
        return {"AccessKeyId": key, "SecretAccessKey": SECRET, token_name: self.tokens[key], "Expiration": utc(time.time() + self.role_lifetime_s)}

    def serve_role(self, request):
        roles = "/latest/meta-data/iam/security-credentials/"
        if (request.command, request.path) == ("POST", "/"):
            form = dict(urllib.parse.parse_qsl(request.body.decode()))
            if (form["Action"], form["WebIdentityToken"]) != ("AssumeRoleWithWebIdentity", IDENTITY):
                return 400, xml("ErrorResponse", xml("Error", Code="InvalidIdentityToken"))
            return 200, xml("AssumeRoleWithWebIdentityResponse", AssumeRoleWithWebIdentityResult=xml("Credentials", **self.issue("SessionToken")))
        if request.path == "/container":
            return (200, json.dumps(self.issue("Token"))) if request.headers["Authorization"] == IDENTITY else (401, "")
        if (request.command, request.path) == ("PUT", "/latest/api/token"):
            return (200, IDENTITY) if request.headers["X-aws-ec2-metadata-token-ttl-seconds"] else (400, "")
        if request.path not in (roles, roles + "backups"):
            return None
        if request.headers["X-aws-ec2-metadata-token"] != IDENTITY:
            return 401, ""
        return 200, "backups" if request.path == roles else json.dumps(self.issue("Token"))

    def refusal(self, request):
        key, scope, names, signature = re.search(r"Credential=(\w+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)", request.headers["Authorization"]).groups()
        if signature != request.signature(scope, names) or any(name.startswith("x-amz-") and name not in names for name in request.headers):
            return error(403, "SignatureDoesNotMatch")
        if self.tokens.get(key, "revoked") != request.headers["x-amz-security-token"]:
            return error(400, "ExpiredToken")
        if request.command == "PUT" and request.headers["Content-MD5"] != base64.b64encode(hashlib.md5(request.body).digest()).decode():
            return error(400, "InvalidRequest")
        return None

    def serve_bucket(self, request):
        key = request.url.path.removeprefix("/" if request.headers["Host"].startswith(BUCKET + ".") else f"/{BUCKET}/")
        if not key:
            return self.describe_bucket(request.query)
        if "uploads" in request.query or "uploadId" in request.query:
            return self.serve_upload(request, key)
        if request.command == "PUT":
            return 200, "", self.add_version(key, request.body, request.headers)
        wanted = request.query.get("versionId")
        if request.command == "DELETE" and not wanted:
            return 204, "", self.add_version(key, None)
        found = [version for version in self.versions.get(key, []) if wanted in (None, version.id)]
        if not found or found[-1].body is None:
            return error(404, "NoSuchKey")
        if "retention" in request.query:
            return 200, xml("Retention", Mode=found[-1].headers["x-amz-object-lock-mode"])
        if request.command == "GET":
            return 200, found[-1].body
        if found[-1].headers["x-amz-object-lock-mode"]:
            return error(403, "AccessDenied")
        self.versions[key].remove(found[-1])
        return 204, ""

    def serve_upload(self, request, key):
        if "uploads" in request.query:
            self.uploads[key] = (bytearray(), request.headers)
            return 200, xml("InitiateMultipartUploadResult", UploadId="1")
        if request.headers["x-amz-server-side-encryption"]:
            return error(400, "InvalidArgument")
        if request.command == "PUT":
            self.uploads[key][0].extend(request.body)
            return 200, ""
        return 200, xml("CompleteMultipartUploadResult"), self.add_version(key, *self.uploads.pop(key))

    def describe_bucket(self, query):
        if "versioning" in query:
            return 200, xml("VersioningConfiguration", Status="Enabled")
        if "lifecycle" in query:
            return (200, self.lifecycle) if self.lifecycle else error(404, "NoSuchLifecycleConfiguration")
        if "uploads" in query:
            return 200, xml("ListMultipartUploadsResult")
        if "versions" in query:
            return 200, xml("ListVersionsResult", "".join(
                xml("DeleteMarker" if one.body is None else "Version", Key=key, VersionId=one.id, LastModified=utc(one.time))
                for key, versions in sorted(self.versions.items()) for one in reversed(versions)))
        after = query.get("continuation-token", "")[1:]
        keys = sorted(key for key, versions in self.versions.items() if key > after and versions[-1].body is not None)
        more = {"IsTruncated": "true", "NextContinuationToken": "+" + keys[4]} if keys[5:] else {}
        return 200, xml("ListBucketResult", "".join(xml("Contents", Key=key, Size=len(self.versions[key][-1].body)) for key in keys[:5]), **more)
