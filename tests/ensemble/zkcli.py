"""ZooKeeper's own shell, as its users run it."""

import base64
import hashlib
import os
import re
import shutil
import subprocess
import unittest

import harness

ZKCLI = "/usr/share/zookeeper/bin/zkCli.sh"


@unittest.skipUnless(shutil.which("java") and os.path.exists(ZKCLI), "needs java and Debian's package zookeeper")
class ZkCli(harness.EnsembleTest):
    settings = {"container-check-interval": "1s"}

    def shell(self, *commands, node=None):
        """What the shell says to these lines. A JVM takes a second to start: one for many commands."""
        done = subprocess.run([ZKCLI, "-server", self.ensemble.host(node) if node else self.ensemble.connect],
                              input="\n".join(commands + ("quit", "")), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              universal_newlines=True, timeout=120)
        return done.stdout

    def test_create_read_write_delete(self):
        home = self.place(self.client())
        said = self.shell(
            "create %s/a hello" % home, "get %s/a" % home, "set %s/a goodbye" % home, "get -s %s/a" % home,
            "create -e %s/e x" % home, "create -s %s/s- x" % home, "create -s -e %s/s- x" % home, "ls %s" % home,
            "stat %s/a" % home, "delete -v 7 %s/a" % home, "deleteall %s/a" % home, "ls %s" % home, "sync %s" % home,
            "get %s/none" % home)
        for expected in ("Created %s/a" % home, "hello", "goodbye", "dataVersion = 1", "Created %s/e" % home,
                         "Created %s/s-0000000002" % home, "Created %s/s-0000000003" % home,
                         "[a, e, s-0000000002, s-0000000003]", "numChildren = 0", "version No is not valid : %s/a" % home,
                         "[e, s-0000000002, s-0000000003]", "Sync is OK", "Node does not exist: %s/none" % home):
            self.assertIn(expected, said)

    def test_acls_and_digests(self):
        home = self.place(self.client())
        said = self.shell(
            "addauth digest ann:pass", "create %s/x secret auth::cdrwa" % home, "getAcl %s/x" % home, "get %s/x" % home,
            "create %s/y open" % home, "setAcl %s/y world:anyone:r" % home, "getAcl -s %s/y" % home,
            "set %s/y no" % home)
        for expected in ("'digest,'ann:", ": cdrwa", "secret", "'world,'anyone", ": r", "aclVersion = 1",
                         "Insufficient permission : %s/y" % home):
            self.assertIn(expected, said)
        self.assertIn("Insufficient permission : %s/x" % home, self.shell("get %s/x" % home))

    def test_watches_and_ephemerals_of_a_shell_that_ends(self):
        client = self.client()
        home = self.place(client)
        said = self.shell("create -e %s/e x" % home, "ls -w %s" % home, "create %s/n x" % home, "get -w %s/n" % home,
                          "set %s/n y" % home, node=1)
        self.assertRegex(said, re.compile("WatchedEvent.*NodeChildrenChanged.*path:%s( zxid.*)?$" % home, re.M))
        self.assertRegex(said, re.compile("WatchedEvent.*NodeDataChanged.*path:%s/n( zxid.*)?$" % home, re.M))
        client.sync(home)
        self.assertEqual(client.get_children(home), ["n"])

    def test_containers_and_times_to_live(self):
        client = self.client()
        home = self.place(client)
        said = self.shell("create -c %s/c" % home, "create %s/c/x" % home, "delete %s/c/x" % home, "create -t 100 %s/t" % home,
                          "create -t 1000000 %s/later" % home)
        self.assertIn("Created %s/t" % home, said)
        harness.wait_until(lambda: client.get_children(home) == ["later"], "the container and what outlived its time are gone")

    def test_quotas(self):
        home = self.place(self.client())
        said = self.shell("create %s/a abc" % home, "setquota -n 5 %s" % home, "create %s/b abcd" % home, "listquota %s" % home)
        self.assertIn("Output quota for %s count=5,bytes=-1" % home, said)
        self.assertIn("Output stat for %s count=3,bytes=7" % home, said)

    def test_persistent_watches_counts_and_identities(self):
        home = self.place(self.client())
        said = self.shell(
            "addWatch %s" % home, "create %s/a x" % home, "create %s/a/b x" % home, "removewatches %s" % home,
            "create %s/c x" % home, "create -e %s/e x" % home, "getEphemerals %s" % home, "getAllChildrenNumber %s" % home,
            "addauth digest ann:pass", "whoami")
        self.assertRegex(said, "WatchedEvent.*NodeCreated path:%s/a/b" % home)
        self.assertNotRegex(said, "WatchedEvent.*path:%s/c" % home)
        self.assertIn("[%s/e]" % home, said)
        self.assertRegex(said, re.compile("^4$", re.M))
        self.assertRegex(said, re.compile("^digest: ann$", re.M))


@unittest.skipUnless(shutil.which("java") and os.path.exists(ZKCLI), "needs java and Debian's package zookeeper")
@harness.needs_processes
class SuperUser(harness.EnsembleTest):
    size = 1
    settings = {"super-digest": '"super:%s"' % base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()}
    shell = ZkCli.shell

    def test_a_znode_whose_password_is_lost_is_rescued(self):
        home = self.place(self.client())
        said = self.shell("create %s/x kept digest:ann:gone=:cdrwa" % home, "get %s/x" % home, "addauth digest super:secret",
                          "setAcl %s/x world:anyone:r" % home, "get %s/x" % home)
        self.assertIn("Insufficient permission : %s/x" % home, said)
        self.assertRegex(said, re.compile("^kept$", re.M))


@unittest.skipUnless(shutil.which("java") and os.path.exists(ZKCLI), "needs java and Debian's package zookeeper")
@harness.needs_processes
class Reconfig(harness.EnsembleTest):
    settings = SuperUser.settings
    processes = True
    shell = ZkCli.shell

    def test_the_shell_understands_the_members_before_and_after_a_change(self):
        """By the parser that Curator follows an ensemble with, too."""
        self.ensemble.wait_for_all()
        ports = {node: self.ensemble.address(node)[1] for node in (1, 2)}
        lines = ",".join(f"server.{node}=127.0.0.1:{port + 500}:{port + 1500};127.0.0.1:{port}" for node, port in ports.items())
        said = self.shell("config -c", "addauth digest super:secret", "reconfig -remove 3", "config -c",
                          "reconfig -members " + lines, "config -c", node=1)
        self.assertNotIn("Exception", said)
        unasked, given = re.findall(r"(?m)^[0-9a-f]+ (\S+)$", said)[-2:]
        self.assertEqual(unasked, ",")
        self.assertEqual(sorted(given.split(",")), [self.ensemble.host(1), self.ensemble.host(2)])


if __name__ == "__main__":
    harness.main()
