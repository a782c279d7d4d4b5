"""How `troupe status` and `troupe why` find an ensemble, and what they print if they cannot ask it."""

import json
import os
import subprocess

import findings
import harness
from status_reads import wait_for_finding
from waiting import wait_for_equal


class Command(findings.FindingTest):
    def roles(self, *options):
        return sorted(node["role"] for node in self.status(*options)["nodes"])

    def test_every_way_to_name_the_ensemble_shows_all_nodes(self):
        e = self.start()
        follower = e.followers()[0]
        config = "--config-file=" + e.path(follower, "node.conf")
        for options in ([config], ["--server=" + e.host(follower)], ["--server=" + e.connect + "/chroot"]):
            self.wait_for(lambda o=options: all(node["reports"] for node in self.status(*o)["nodes"]), "all have reported")
            wait_for_equal(lambda: self.roles(*options), ["follower", "follower", "leader"])
            wait_for_equal(lambda: harness.run("status", "--strict", *options)[0], 0)
        without_options = subprocess.run([harness.EXECUTABLE, "status"], env=dict(os.environ, TROUPE_OPTIONS=config),
                                         capture_output=True, text=True, check=True)
        self.assertIn(e.host(e.leader()), without_options.stdout)
        self.assertEqual(harness.run("status", config, "--safe-to-stop=9")[0], 2)

        with subprocess.Popen([harness.EXECUTABLE, "status", config, "--watch", "--json"], stdout=subprocess.PIPE) as watch:
            self.addCleanup(watch.kill)
            times = [json.loads(watch.stdout.readline())["now_ms"] for _ in range(2)]
            watch.kill()
        self.assertLess(*times)

        e.down()
        self.assertEqual(self.roles(config), ["down"] * 3)
        self.assertEqual(harness.run("status", config)[0], 1)
        code, _, err = harness.run("status", "--server=" + e.connect)
        self.assertEqual(code, 1)
        self.assertIn("no node answers", err)

    def test_with_only_srvr_allowed_only_the_http_port_gives_the_status(self):
        e = self.start(four_letter_words='["srvr"]')
        config = "--config-file=" + e.path(1, "node.conf")
        self.wait_for(lambda: all(node["reports"] for node in self.status(config)["nodes"]), "the HTTP port has all reports")
        code, out, err = harness.run("status", "--server=" + e.connect)
        self.assertEqual((code, out), (1, ""))
        self.assertIn("lacks diag", err)

    def test_without_diag_and_http_strict_sees_the_findings_on_the_machine_and_fails_elsewhere(self):
        """These are the defaults of Kafka's zookeeper.properties."""
        e = self.start(1, four_letter_words='["srvr"]', http_port=0)
        config = "--config-file=" + e.path(1, "node.conf")
        wait_for_equal(lambda: harness.run("status", "--strict", config)[::2], (0, ""))
        code, _, err = harness.run("status", "--strict", "--server=" + e.connect)
        self.assertEqual(code, 1)
        self.assertIn("the state of the ensemble is unknown", err)

        e.down()
        e.configure(1, {"backup": '{to = "%s/absent"}' % e.directory})
        e.up()
        wait_for_finding(config, "backup-failing")
        code, out, _ = harness.run("status", "--strict", config)
        self.assertEqual(code, 1)
        self.assertIn("backups: unknown", out)

    def test_status_and_why_follow_the_options_of_the_service(self):
        e = self.start(1)
        options = "--config-file %s --set=client-port=%d --set http-port=%s" % (e.path(1, "node.conf"), e.base_port, e.setting(1, "http-port"))
        e.configure(1, {"client-port": harness.free_ports(1), "http-port": 0})
        for command in ("why", "status"):
            self.wait_for(lambda c=command: "[backup-not-configured]" in subprocess.run(
                [harness.EXECUTABLE, c], env=dict(os.environ, TROUPE_OPTIONS=options), capture_output=True, text=True, check=True).stdout,
                command + " lists the findings")
        self.assertIn("set http-port in", harness.run("why", "--config-file=" + e.path(1, "node.conf"))[2])

    def test_nodes_that_cannot_be_asked_are_not_reported_as_down(self):
        e = self.start()
        e.kill(1)
        code, out, err = harness.run("status", "--config-file=" + e.path(1, "node.conf"))
        self.assertEqual((code, out), (1, ""))
        self.assertIn("unknown: nodes 2 and 3 seem to run", err)
        code, out, err = harness.run("status", "--json", "--config-file=" + e.path(1, "node.conf"))
        unknown = json.loads(out)
        self.assertEqual((code, unknown["state"], unknown["serving"]), (1, "unknown", None))
        self.assertIn(unknown.pop("error"), err)
        self.assertEqual(list(unknown), list(self.status()))
        with subprocess.Popen([harness.EXECUTABLE, "status", "--server=" + e.host(1), "--watch", "--json"],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as watch:
            line = watch.stdout.readline()
            watch.kill()
        self.assertEqual(json.loads(line)["state"], "unknown")

    def test_a_voter_that_has_just_frozen_does_not_count_for_a_stop(self):
        e = self.start()
        frozen, other = e.followers()
        self.place = "--server=" + e.host(other)
        self.wait_for(lambda: self.safe_to_stop(other) == 0, "the node may stop")
        e.pause(frozen)
        self.assertEqual(self.safe_to_stop(other), 1)

    def test_the_file_of_a_node_with_only_a_tls_port_is_enough(self):
        certificates = self.dir / "certs"
        harness.run("certs", "--dir=%s" % certificates, "--server-auth", "zoo1", "127.0.0.1")
        e = self.start(2)
        e.down()
        for node, name in ((1, "zoo1"), (2, "127.0.0.1")):
            e.configure(node, {"client-port": 0, "http-port": 0, "secure-client-port": e.address(node)[1], "enforce-auth-schemes": '["x509"]',
                               "tls-certificate": '"%s/%s.pem"' % (certificates, name), "tls-ca": '"%s/ca.pem"' % certificates})
            e.restart(node)
        self.wait_until_healthy()
        first, second = ("--config-file=" + e.path(node, "node.conf") for node in e.nodes)
        self.wait_for(lambda: self.roles(first) == ["follower", "leader"], "node 1 knows both roles")
        e.tool("member", "remove", "1", second)

        trusting = ["--tls-ca=%s/ca.pem" % certificates, "--tls-certificate=%s/zoo1.pem" % certificates]
        self.assertIn("its certificate is for zoo1, not for 127.0.0.1", harness.run("status", "--server=" + e.host(1), *trusting)[2])
        self.assertIn("missing.pem: cannot be read", harness.run("status", first, '--set=tls-certificate="missing.pem"')[2])
        others = self.dir / "others"
        harness.run("certs", "--dir=%s" % others, "--server-auth", "127.0.0.1")
        self.assertIn("its certificate is not trusted", harness.run(
            "status", second, '--set=tls-certificate="%s/zoo1.pem"' % certificates, '--set=tls-ca="%s/ca.pem"' % others)[2])


if __name__ == "__main__":
    harness.main()
