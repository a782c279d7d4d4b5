"""Roles, Object Lock, encryption, versions and parallel downloads, against a mock of AWS on loopback."""
import os
import random
import threading
import time
import unittest
import unittest.mock

import harness
import aws_mock  # harness puts its folder on the path
from s3_repository import S3Test

URL = f"s3://{aws_mock.BUCKET}/troupe"
PLACE = f"--repository={URL}"


class CloudTest(S3Test):
    def setUp(self):
        super().setUp()
        self.aws = aws_mock.AwsMock(self)
        self.set_environment(HOME=self.dir, **self.aws.environment())

    def set_environment(self, **variables):
        self.enterContext(unittest.mock.patch.dict(os.environ, {name: str(value) for name, value in variables.items()}))

    def start_backups(self, keys=""):
        self.start_node({"backup": '{to = "%s", archive-every = 100ms%s}' % (URL, keys)})
        harness.wait_until(lambda: "troupe/proof.json" in self.aws.versions, "the first backup is verified")

    def write_archived(self, value):
        zxid = self.client.set("/a", value).mzxid
        harness.wait_until(lambda: self.aws.count("PUT", f"{zxid:016x}.log"), "the write is archived")

    def stop_node(self):
        self.client.stop()
        self.node.down()


class Roles(CloudTest):
    def setUp(self):
        super().setUp()
        self.aws.add_version("troupe/repository.id", b"0123456789abcdef\n")  # `backup init` would use up the requests that are counted.

    def test_a_web_identity_is_exchanged_once_and_a_refusal_is_named(self):
        token = self.write(aws_mock.IDENTITY + "\n", "token")
        self.set_environment(AWS_WEB_IDENTITY_TOKEN_FILE=token, AWS_ROLE_ARN="arn:aws:iam::1:role/backups")
        self.output_of("backup", "list", PLACE)
        self.assertEqual(self.aws.count("POST"), 1)
        self.write("wrong", "token")
        self.assertIn("InvalidIdentityToken", self.error_of("backup", "list", PLACE))

    def test_a_credentials_file_from_windows_is_read_and_quotes_are_refused(self):
        file = self.dir / "credentials"
        text = f"[default]\r\nAWS_ACCESS_KEY_ID = fixed\r\naws_secret_access_key = {aws_mock.SECRET}\r\n"
        file.write_text(text, encoding="utf-16")
        self.output_of("backup", "list", PLACE, f"--s3-credentials-file={file}")
        file.write_text(text.replace("fixed", '"fixed"'))
        self.assertIn("without quotes", self.error_of("backup", "list", PLACE, f"--s3-credentials-file={file}"))

    def test_a_line_feed_after_a_key_and_a_comment_after_a_profile_are_ignored(self):
        self.set_environment(AWS_ACCESS_KEY_ID="fixed\n", AWS_SECRET_ACCESS_KEY=aws_mock.SECRET + "\n")
        self.output_of("backup", "list", PLACE)
        file = self.write(f"[default] # comment\naws_access_key_id = fixed\naws_secret_access_key = {aws_mock.SECRET}\n", "credentials")
        self.output_of("backup", "list", PLACE, f"--s3-credentials-file={file}")

    def test_a_long_reply_of_a_role_service_is_refused(self):
        self.set_environment(AWS_CONTAINER_CREDENTIALS_FULL_URI=self.aws.endpoint + "/container")
        self.aws.instead = lambda _: (200, "[" * 65537)
        self.assertIn("64 KiB", self.error_of("backup", "list", PLACE))

    def test_a_busy_container_agent_is_asked_again_and_rejected_keys_are_replaced(self):
        self.set_environment(AWS_CONTAINER_CREDENTIALS_FULL_URI=self.aws.endpoint + "/container",
                             AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=self.write(aws_mock.IDENTITY + "\n", "token"))
        answers = iter([(503, ""), None, aws_mock.error(400, "ExpiredToken"), None, aws_mock.error(400, "TokenRefreshRequired")])
        self.aws.instead = lambda _: next(answers, None)
        self.output_of("backup", "list", PLACE)
        self.assertEqual(self.aws.count("/container"), 4)

    def test_the_instance_is_asked_only_on_request_and_a_node_renews_its_keys(self):
        self.assertIn("s3-instance-role", self.error_of("backup", "list", PLACE))
        self.assertEqual(self.aws.requests, [])
        self.output_of("backup", "list", PLACE, "--s3-instance-role")
        self.aws.role_lifetime_s = 1
        self.start_backups(", s3-instance-role = true")
        issued = len(self.aws.tokens)
        harness.wait_until(lambda: self.client.set("/a", b"") and len(self.aws.tokens) > issued, "new keys")
        self.write_archived(b"2")


class Bucket(CloudTest):
    def setUp(self):
        super().setUp()
        self.set_environment(AWS_ACCESS_KEY_ID="fixed", AWS_SECRET_ACCESS_KEY=aws_mock.SECRET)

    def test_the_bucket_can_be_part_of_the_host_name(self):
        port = self.aws.server_port  # libcurl itself resolves *.localhost to loopback
        self.output_of("backup", "init", PLACE, f"--s3-endpoint=http://localhost:{port}", "--s3-addressing=virtual-host")
        self.assertIn(f"PUT backups.localhost:{port}/troupe/repository.id", self.aws.requests)

    def test_locked_and_encrypted_backups_are_restored_after_they_were_overwritten_and_deleted(self):
        self.start_backups(', s3-kms-key = "alias/k", s3-lock-mode = "compliance", s3-lock-for = 48h')
        for number in range(9):
            self.client.create(f"/large-{number}", random.Random(number).randbytes(1_000_000))
        self.output_of("backup", "now", f"--config-file={self.node.path(1, 'node.conf')}")
        self.assertGreater(self.aws.count("partNumber=2"), 0)
        self.write_archived(b"saved")
        self.stop_node()
        for key, (first, *_) in self.aws.versions.items():
            self.assertEqual(first.headers["x-amz-server-side-encryption"], "aws:kms")
            self.assertEqual(first.headers["x-amz-server-side-encryption-aws-kms-key-id"], "alias/k")
            locked = key not in ("troupe/lease.json", "troupe/proof.json")
            self.assertEqual(first.headers["x-amz-object-lock-mode"], "COMPLIANCE" if locked else None)
            self.assertEqual(first.headers.get("x-amz-object-lock-retain-until-date", "") > aws_mock.utc(first.time + 47 * 3600), locked)

        before = aws_mock.utc(time.time())
        harness.wait_until(lambda: aws_mock.utc(time.time()) > before, "the next millisecond")
        for key in self.aws.versions:
            self.aws.add_version(key, b"garbage")
            self.aws.add_version(key, None)
        self.assertIn("is not a backup repository", self.error_of("backup", "list", PLACE))
        self.output_of("restore", PLACE, f"--s3-as-of={before}", f"--into={self.dir}/new")
        self.assertIn('/a "saved"', self.output_of("tree", f"--data={self.dir}/new", "--path=/a"))
        self.assertIn("read-only", self.error_of("backup", "prune", "--keep=1", PLACE, f"--s3-as-of={before}"))

    def test_a_listing_beyond_the_limits_is_refused(self):
        for inside in "<a>" * 32 + "</a>" * 32, aws_mock.xml("a" * 257), "<a/>" * 200_001:
            self.aws.instead = lambda _: (200, aws_mock.xml("ListBucketResult", inside))
            self.assertIn("is not S3's", self.error_of("backup", "list", PLACE))

    def test_the_generations_of_google_cloud_storage_are_read_as_versions(self):
        def version(name, generation, created, deleted):
            return aws_mock.xml("Version", Key="troupe/" + name, Generation=generation, LastModified=f"{created}-01-01T00:00:00Z",
                                DeletedTime=f"{deleted}-01-01T00:00:00Z")

        def google(request):
            if "generation" in request.query:
                return 200, '{"proven": 1, "name": "generation %s", "last": "0x1"}' % request.query["generation"]
            if (request.query.get("marker"), request.query.get("generation-marker")) == ("m", "1"):
                return 200, aws_mock.xml("ListBucketResult", version("proof.json", 2, 2021, 2023) + version("proof.json", 3, 2023, 2024) +
                                         version("repository.id", 4, 2020, 2030))
            return 200, aws_mock.xml("ListBucketResult", version("proof.json", 1, 2020, 2021), IsTruncated="true", NextMarker="m", NextGenerationMarker=1)

        self.aws.instead = google
        self.assertIn("generation 2", self.output_of("backup", "list", PLACE, "--s3-as-of=2022-01-01T00:00:00Z"))
        self.assertNotIn("generation", self.output_of("backup", "list", PLACE, "--s3-as-of=2025-01-01T00:00:00Z"))

    def test_without_the_optional_permissions_a_lock_is_unconfirmed_and_a_lost_lease_is_put_back(self):
        def restrict(request):
            if request.command == "DELETE" and "versionId" in request.query:
                return 204, "", self.aws.add_version("troupe/lease.json", None)
            return aws_mock.error(403, "AccessDenied") if {"retention", "versionId"} & set(request.query) else None

        self.aws.instead = restrict
        self.start_backups(', s3-lock-mode = "governance", s3-lock-for = 1h')
        code, _, err = harness.run("backup", "verify", f"--config-file={self.node.path(1, 'node.conf')}")
        self.assertEqual((code, "s3:GetObjectRetention" in err), (0, True), err)
        harness.wait_until(lambda: len(self.aws.versions.get("troupe/lease.json", [])) >= 7, "the lease is renewed")
        leases = [version.body for version in self.aws.versions["troupe/lease.json"][1:]]  # The first is that of the claim.
        self.assertEqual((leases.count(None), leases[3]), (1, leases[1]))

    def test_throttling_by_kms_and_a_conflicting_operation_are_retried(self):
        answers = iter([aws_mock.error(400, "KMS.ThrottlingException"), aws_mock.error(409, "OperationAborted")])
        self.aws.instead = lambda request: next(answers, None) if request.command == "PUT" else None
        self.assertIn("created", self.output_of("backup", "init", PLACE))

    def test_a_dry_run_refuses_options_that_cannot_write(self):
        init = ("backup", "init", PLACE, "--dry-run")
        self.assertIn("read-only", self.error_of(*init, "--s3-as-of=1 minute ago"))
        self.assert_refused(harness.run(*init, "--s3-encryption=AES256", "--s3-kms-key=k"), "s3-kms-key")

    def test_old_leases_are_removed_and_a_missing_lifecycle_rule_is_reported(self):
        self.start_backups()
        harness.wait_until(lambda: self.client.set("/a", b"") and self.aws.count("PUT", "lease.json") >= 4, "the lease is renewed thrice")
        self.assertLessEqual(len(self.aws.versions["troupe/lease.json"][1:]), 2)
        self.assertIn("NoncurrentVersionExpiration", harness.run("backup", "verify", PLACE)[2])
        self.aws.lifecycle = aws_mock.xml("LifecycleConfiguration", aws_mock.xml("Rule", Status="Enabled", NoncurrentVersionExpiration=""))
        self.assertNotIn("versioned", harness.run("backup", "verify", PLACE)[2])

    def test_a_restore_fetches_eight_files_at_once_and_outlasts_an_outage(self):
        self.start_backups()
        for number in range(12):
            self.write_archived(b"%d" % number)
        self.stop_node()
        last = max(key for key in self.aws.versions if key.endswith(".log"))  # it is also read alone, for its time
        outage_ends = []
        together = threading.Barrier(8, lambda: outage_ends.append(time.monotonic() + 3), timeout=20)

        def hold_back(request):
            if not request.path.endswith(".log") or request.path.endswith(last):
                return None
            if not outage_ends:
                together.wait()
            return aws_mock.error(503, "SlowDown") if time.monotonic() < outage_ends[0] else None

        self.aws.instead = hold_back
        self.output_of("restore", PLACE, f"--into={self.dir}/new")
        self.assertTrue(outage_ends)
        self.assertIn('/a "11"', self.output_of("tree", f"--data={self.dir}/new"))
        self.assertGreater(self.aws.count("continuation-token=%2B"), 0)

    def test_contradicting_keys_are_refused(self):
        for keys, word in ((f'to = "{URL}", s3-lock-mode = "governance"', "s3-lock-for"),
                           (f'to = "{URL}", s3-encryption = "AES256", s3-kms-key = "k"', "s3-kms-key"),
                           (f'to = "{URL}", s3-instance-role = true, s3-credentials-file = "f"', "either"),
                           ('to = "backups", s3-encryption = "AES256"', "only S3")):
            file = self.write('[troupe]\nid = 1\ndata-dir = "data"\nbackup = {%s}\n' % keys)
            self.assert_refused(harness.run("backup", "list", f"--config-file={file}"), word)


if __name__ == "__main__":
    unittest.main()
