"""The limits of tenants and of watches, with ZooKeeper's Java client and Curator. The scenarios are in LimitedClients.java."""

import os
import shutil
import subprocess
import tempfile
import unittest

import harness
from curator import JARS

PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "LimitedClients.java")


@unittest.skipUnless(shutil.which("javac") and all(map(os.path.exists, JARS)),
                     "needs Java 25 and Debian's package libcurator-recipes-java")
class JavaLimits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.classes = tempfile.mkdtemp(prefix="java-limits-")
        cls.addClassCleanup(shutil.rmtree, cls.classes)
        subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-cp", ":".join(JARS), "-d", cls.classes, PROGRAM], check=True)

    def start(self, size, settings=None):
        self.ensemble = harness.Ensemble(size, {"ballast": "false", "four-letter-words": '["*"]', **(settings or {})})
        self.addCleanup(self.ensemble.close)
        return self.ensemble.wait_for_all()

    def limit(self, *words):
        self.ensemble.tool("limit", *words, "--dir=" + self.ensemble.directory)

    def play(self, scenario, nodes, **actions):
        """The scenario's clients are the tenant digest:SCENARIO."""
        actions["unlimit"] = lambda: self.limit("remove", "digest:" + scenario)
        command = ["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(JARS + [self.classes]), "LimitedClients", scenario,
                   *map(self.ensemble.host, nodes)]
        output = []
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as program:
            for line in program.stdout:
                output.append(line)
                if line.startswith("do "):
                    actions[line.split()[1]]()
                    print(file=program.stdin, flush=True)
        self.assertTrue("passed\n" in output, "".join(output[-40:]))

    def test_large_reads_behind_a_write_do_not_starve_the_tenants_other_client(self):
        leader = self.start(2, {"peer-timeout": "60s", "sync-timeout": "60s"})
        follower, = self.ensemble.followers()
        self.limit("set", "digest:pipeline", "--bytes=1MiB")

        def resume():
            self.ensemble.metrics(leader).wait_until(lambda now: now["throttled_connections"] or now["outstanding_requests"] > 250,
                                                     "the reads wait behind the write")
            self.ensemble.resume(follower)

        self.play("pipeline", [leader], pause=lambda: self.ensemble.pause(follower), resume=resume)

    def test_a_throttled_client_that_never_pings_keeps_its_connection(self):
        self.start(1)
        self.limit("set", "digest:neverPings", "--bytes=100B")
        self.play("neverPings", [1])

    def test_a_lock_holder_moves_with_its_watches_to_a_node_where_its_tenant_is_at_the_limits(self):
        leader = self.start(3)
        stopped = self.ensemble.followers()[0]

        def kill():
            self.limit("set", "digest:failover", "--watches=800", "--connections=1")
            self.ensemble.kill(stopped)

        self.play("failover", [leader, stopped], kill=kill)

    def test_a_tree_cache_watches_140000_znodes(self):
        self.start(1)
        self.play("treeCache", [1], count=lambda: self.ensemble.wait_for_metric(1, "watch_count", above=280_000))
        self.ensemble.wait_for_metric(1, "watch_count", equal=0)


if __name__ == "__main__":
    harness.main()
