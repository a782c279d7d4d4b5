"""Backups in S3, against a real server on loopback."""
import http.client
import http.server
import os
import random
import subprocess
import threading
import unittest

from kazoo.client import KazooClient

import harness
import s3_server


class Relay(http.server.ThreadingHTTPServer):
    """Stands before the S3 server, and notes each request. `instead(request)` may give a status and a body to answer with."""

    def __init__(self, test, instead=lambda request: None):
        self.requests = []
        relay = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def pass_on(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                relay.requests.append(f"{self.command} {self.path}")
                answer, etag = instead(relay.requests[-1]), ""
                if answer is None:
                    server = http.client.HTTPConnection("127.0.0.1", test.s3.port)
                    server.request(self.command, self.path, body, dict(self.headers))
                    response = server.getresponse()
                    answer, etag = (response.status, response.read()), response.getheader("ETag", "")
                    server.close()
                self.send_response(answer[0])
                self.send_header("ETag", etag)
                self.send_header("Content-Length", len(answer[1]))
                self.end_headers()
                self.wfile.write(answer[1])

            do_GET = do_PUT = do_POST = do_DELETE = pass_on

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)
        self.options = (f"--repository={test.s3.url('troupe')}", f"--s3-endpoint=http://127.0.0.1:{self.server_port}",
                        f"--s3-credentials-file={test.s3.credentials}")

    def count(self, *words):
        return sum(all(word in request for word in words) for request in self.requests)


class S3Test(harness.CommandTest):
    def start_node(self, settings=None):
        self.node = harness.Ensemble(1, settings)
        self.addCleanup(self.node.close)
        self.client = KazooClient(self.node.connect)
        self.client.start(60)
        self.addCleanup(harness.close_client, self.client)
        self.client.create("/a", b"1")
        self.data = f"--data={self.node.data(1)}"

    def output_of(self, *arguments):
        code, out, err = harness.run(*arguments)
        self.assertEqual(code, 0, err)
        return out

    def error_of(self, *arguments):
        code, _, err = harness.run(*arguments)
        self.assertEqual(code, 1, err)
        return err


class OverTls(S3Test):
    def setUp(self):
        super().setUp()
        self.s3 = s3_server.start(self)

    def test_a_node_backs_up_into_an_empty_prefix_and_every_command_reads_it(self):
        prefix = "a b+c/ü"
        self.start_node({"backup": "{%s, archive-every = 200ms}" % self.s3.backup_keys(prefix)})
        place = self.s3.options(prefix)
        harness.wait_until(lambda: "restorable" in self.output_of("backup", "list", *place), "the first backup")
        last = self.client.set("/a", b"2").mzxid
        harness.wait_until(lambda: f"{last:#x} " in self.output_of("log", *place), "the log in S3")
        self.assertIn('/a "2"', self.output_of("tree", f"--repository={self.node.path(1, 'node.conf')}"))
        self.output_of("backup", "verify", *place)
        self.output_of("restore", *place, f"--into={self.dir}/new")
        self.assertIn('/a "2"', self.output_of("tree", f"--data={self.dir}/new"))
        self.output_of("backup", "now", self.data, *place)
        self.assertIn("removed", self.output_of("backup", "prune", "--keep=1", *place))
        self.assertEqual(len(list((self.s3.bucket / prefix).glob("*.backup"))), 1)

    def test_the_environment_gives_the_settings_and_wrong_ones_are_named(self):
        good = {"AWS_ENDPOINT_URL": self.s3.endpoint, "AWS_CA_BUNDLE": str(self.s3.ca), "AWS_REGION": "eu-west-1", "HOME": str(self.dir),
                "AWS_ACCESS_KEY_ID": s3_server.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": s3_server.SECRET_KEY}

        def listing(url=self.s3.url("troupe"), **changed):
            done = subprocess.run([harness.EXECUTABLE, "backup", "list", f"--repository={url}"], env={**os.environ, **good, **changed},
                                  capture_output=True, text=True)
            return done.returncode, done.stderr

        self.assertIn("troupe backup init", listing()[1])
        self.output_of("backup", "init", *self.s3.options("troupe"))
        self.assertEqual(listing()[0], 0)
        indented = self.dir / "indented.pem"
        indented.write_text("".join("  " + line for line in self.s3.ca.read_text().splitlines(keepends=True)))
        self.assertEqual(listing(AWS_CA_BUNDLE=str(indented))[0], 0)
        for (code, err), words in ((listing(AWS_SECRET_ACCESS_KEY="wrong"), "check the credentials"),
                                   (listing(AWS_ACCESS_KEY_ID=""), "no credentials for S3"),
                                   (listing(AWS_CA_BUNDLE=""), "check s3-ca"),
                                   (listing(AWS_CA_BUNDLE=str(self.dir / "missing.pem")), "missing.pem: cannot be read"),
                                   (listing("s3://missing/troupe"), "create the bucket")):
            self.assertEqual(code, 1, err)
            self.assertIn(words, err)


class ThroughRelay(S3Test):
    def setUp(self):
        super().setUp()
        self.s3 = s3_server.start(self, tls=False)
        harness.new_repository(self.s3.bucket / "troupe")  # the server has not looked at it yet
        self.start_node()

    def test_a_listing_of_several_pages_is_read_to_its_end(self):
        relay = Relay(self)
        directory = self.s3.bucket / "troupe"
        name = self.output_of("backup", "now", self.data, f"--repository={directory}").split()[0]
        for number in range(1000):
            (directory / f"0-foreign-{number}").touch()  # these come first
        self.assertIn(name, self.output_of("backup", "list", *relay.options))
        self.assertGreater(relay.count("continuation-token="), 0)

    def test_a_large_backup_goes_in_parts_which_are_retried_and_aborted(self):
        for number in range(9):
            self.client.create(f"/large-{number}", random.Random(number).randbytes(1_000_000))
        failing = Relay(self, lambda request: (403, b"") if "partNumber=2" in request else None)
        self.assertIn("HTTP 403", self.error_of("backup", "now", self.data, *failing.options))
        self.assertEqual((failing.count("partNumber=2"), failing.count("DELETE", "uploadId=")), (1, 1))

        once = {"partNumber=2": (503, b""), "?uploadId=": (200, b" <Error><Code>InternalError</Code></Error>")}
        relay = Relay(self, lambda request: next((once.pop(word) for word in list(once) if word in request), None))
        self.output_of("backup", "now", self.data, *relay.options)
        self.assertEqual((relay.count("partNumber=2"), relay.count("POST", "?uploadId=")), (2, 2))
        self.output_of("backup", "verify", *relay.options)

    def test_an_outage_or_a_web_page_is_not_an_empty_repository(self):
        down = Relay(self, lambda _: (503, b""))
        self.assertRegex(self.error_of("backup", "list", *down.options), r"failed \d+ times: HTTP 503")
        page = Relay(self, lambda _: (200, b"<html>Welcome</html>"))
        self.assertIn("check s3-endpoint", self.error_of("backup", "list", *page.options))

    def test_an_archived_id_is_written_again_and_an_archived_backup_is_named(self):
        archived = set()

        def lifecycle_rule(request):
            method, name = request.split()[0], request.rpartition("/")[2]
            if method == "PUT":
                archived.discard(name)
            return (403, b"<Error><Code>InvalidObjectState</Code></Error>") if method == "GET" and name in archived else None
        relay = Relay(self, lifecycle_rule)
        self.start_node({"backup": f'{{to = "{self.s3.url("troupe")}", s3-endpoint = "http://127.0.0.1:{relay.server_port}", '
                                   f's3-credentials-file = "{self.s3.credentials}", archive-every = 200ms}}'})
        self.node.wait_for_metric(1, "backup_healthy", equal=1)
        archived.add("repository.id")
        self.node.wait_for_metric(1, "backup_archived_zxid", at_least=self.client.set("/a", b"2").mzxid)
        self.assertEqual(archived, set())
        archived.update(file.name for file in self.s3.bucket.glob("troupe/*.backup"))
        error = self.error_of("backup", "verify", *relay.options)
        self.assertIn("lifecycle rule", error)
        self.assertNotIn("credentials", error)

    def test_only_our_own_old_multipart_uploads_are_aborted(self):
        ours = "troupe/00000001-0000000100000001.backup"
        uploads = "".join(f"<Upload><Key>{key}</Key><UploadId>{name}</UploadId><Initiated>{year}-01-01T00:00:00.000Z</Initiated></Upload>"
                          for key, name, year in ((ours, "old", 2020), (ours, "running", 2999), ("troupe/photos.tar", "foreign", 2020)))
        listing = f"<ListMultipartUploadsResult>{uploads}</ListMultipartUploadsResult>".encode()
        relay = Relay(self, lambda request: (200, listing) if request.endswith("&uploads=") else None)
        self.output_of("backup", "now", self.data, *relay.options)
        self.assertEqual({request.split("=")[1] for request in relay.requests if "uploadId=" in request}, {"old"})


if __name__ == "__main__":
    unittest.main()
