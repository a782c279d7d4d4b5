"""The lease, Object Lock and versions on real Garage and MinIO."""
import re
import time

import harness
import aws_mock  # harness puts its folder on the path
import s3_services
from s3_repository import S3Test
from status_reads import wait_for_finding


class Buckets(S3Test):
    def start_backups(self, service, keys=', s3-lock-mode = "compliance", s3-lock-for = 1h'):
        self.s3 = service(self)
        self.start_node({"backup": "{%s, archive-every = 100ms%s}" % (self.s3.backup_keys, keys)})
        self.place = f"--config-file={self.node.path(1, 'node.conf')}"
        self.node.server_log().wait_for("has passed its restore test")

    def assert_lease_outlasts_renewals(self):
        leases = set()

        def renewed():
            status, lease = self.s3.request("GET", "troupe/lease.json")
            self.assertEqual(status, 200)
            leases.add(lease)
            return len(leases) > 3
        harness.wait_until(lambda: self.s3.request("GET", "troupe/lease.json")[0] == 200, "there is a lease")
        harness.wait_until(renewed, "the lease is renewed three times")

    def test_garage_keeps_the_lease_and_has_neither_versions_nor_encryption(self):
        self.start_backups(s3_services.garage, "")
        self.assert_lease_outlasts_renewals()
        self.output_of("backup", "verify", self.place)
        self.assertIn("has no effect", self.error_of("backup", "verify", self.place, "--s3-encryption=AES256"))
        self.assertIn("lacks the feature", self.error_of("backup", "list", self.place, "--s3-as-of=1 second ago"))

    def test_a_lock_that_garage_ignores_is_reported_and_the_backups_go_on(self):
        self.start_backups(s3_services.garage)
        self.assertIn("s3-lock-mode has no effect", self.error_of("backup", "verify", self.place))
        wait_for_finding(self.place, "backup-failing", "s3-lock-mode has no effect")
        zxid = self.client.set("/a", b"2").mzxid
        harness.wait_until(lambda: f"{zxid:016x}.log" in self.s3.request("GET")[1], "the write is archived")
        self.node.wait_for_metric(1, "backup_healthy", equal=0)

    def test_minio_locks_the_backups_and_drops_old_leases(self):
        self.start_backups(s3_services.minio)
        self.assert_lease_outlasts_renewals()
        self.assertIn(self.s3.request("GET", query="versions=")[1].count("<Key>troupe/lease.json"), (2, 3))  # The first one stays.
        self.output_of("backup", "verify", self.place)
        self.node.wait_for_metric(1, "backup_healthy", equal=1)
        self.client.stop()
        self.node.down()
        before = aws_mock.utc(time.time())
        key, version = re.search(r"<Key>([^<]*\.backup)<.*?<VersionId>(.*?)<", self.s3.request("GET", query="versions=")[1]).groups()
        self.assertIn("WORM", self.s3.request("DELETE", key, "versionId=" + version)[1])
        self.assertEqual(self.s3.request("DELETE", key)[0], 204)
        self.assertIn("is intact", self.output_of("backup", "verify", self.place, "--s3-as-of=" + before))


harness.main()
