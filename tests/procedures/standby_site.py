"""docs/standby.md with real nodes."""

import itertools
import signal
import threading
import unittest

from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

import harness
import zoo_servers
from remedies import IS_TROUPE, follow_first_remedy
from runbook import Runbook
from scenario import Scenario
from status_reads import wait_for_finding, wait_for_status


class Writer(threading.Thread):
    """Creates children of `parent`, and records those that were acknowledged."""

    def __init__(self, client, parent):
        super().__init__(daemon=True)
        self.client, self.parent = client, parent
        self.acknowledged = []
        self.ends = threading.Event()
        client.create(parent)
        self.start()

    def run(self):
        for name in map(str, itertools.count()):
            if self.ends.wait(0.01):
                return
            try:
                self.client.create_async(f"{self.parent}/{name}").get(timeout=2)
                self.acknowledged.append(name)
            except (KazooException, KazooTimeoutError):
                continue

    def wait_for_more(self):
        wanted = len(self.acknowledged) + 10
        harness.wait_until(lambda: len(self.acknowledged) >= wanted, "more writes are acknowledged")
        return set(self.acknowledged)

    def finish(self):
        self.ends.set()
        self.join()
        harness.close_client(self.client)
        return set(self.acknowledged)


@unittest.skipUnless(IS_TROUPE, "ZooKeeper has no recovery")
class StandbySite(Scenario):
    def place(self, node):
        return f"--zoo-cfg={self.sites.path(node, 'zoo.cfg')}"

    def follow_manual(self, heading, node, options):
        ours = {"--config-file=/etc/troupe/node.conf": f"{self.place(node)} {options}"}
        runbook = Runbook("standby.md", heading, self.sites.directory, ours)
        runbook.run(runbook.block("sh"))

    def wait_for_lag(self, node, accept):
        def has_it(status):
            lag_ms, = (one["standby_lag_ms"] for one in status["nodes"] if one["id"] == node)
            return lag_ms is not None and accept(lag_ms)
        wait_for_status(self.place(node), has_it, "the lag of the standby")

    def assert_has(self, node, parent, names):
        client = self.client(self.sites, node)
        client.sync(parent)
        self.assertLessEqual(names, set(client.get_children(parent)))

    def fail_over_and_back(self, first, second, has_reconfig):
        lines = "reconfigEnabled=true" if has_reconfig else ""
        sites = self.sites = self.machines(lines, size=len(first + second), flags=["--set=read-only-mode=true"])
        sites.observers = set(second)
        sites.reset_configuration()
        sites.up()
        standby = second[0]
        writer = Writer(self.client(sites, 1), "/first")
        replicated = writer.wait_for_more()
        self.assert_has(standby, "/first", replicated)
        self.wait_for_lag(standby, lambda ms: ms < 3000)
        sites.wait_for_metric(standby, "standby_lag_seconds", above=0)
        sites.kill(*first)
        writer.finish()
        self.wait_for_lag(standby, lambda ms: ms > 3000)

        self.follow_manual("Fail over", standby, "--yes")
        writer = Writer(self.client(sites, standby), "/second")
        sites.start(*first)
        for node in first:
            wait_for_finding(self.place(node), "node-fenced", node=node)

        # The fence holds without the second site.
        sites.pause(*second)
        sites.kill(*first)
        logs = [sites.server_log(node).from_now() for node in first]
        sites.start(*first)
        for log in logs:
            log.wait_for("finding [node-fenced]")
        self.assertFalse(any(map(sites.mode, first)))
        sites.signal(signal.SIGCONT, *second)

        for node in first:
            follow_first_remedy(self, sites, node, "node-fenced", f"machine of node {node}")
            sites.wait_for(lambda: sites.mode(node) == "observer", f"node {node} is a standby")
        self.assertIn("/first/0", harness.run("tree", f"--data={sites.data(1)}/troupe/damaged")[1])

        writer.wait_for_more()
        self.follow_manual("Fail back", standby, "--auth=" + zoo_servers.SUPERUSER if has_reconfig else "")
        sites.wait_for(lambda: all(sites.mode(node) == "observer" for node in second), "the second site observes")
        writer.wait_for_more()
        written = writer.finish()
        sites.kill(*second)
        self.assert_has(1, "/first", replicated)
        self.assert_has(1, "/second", written)

    def test_the_first_site_is_lost_under_writes_and_comes_back(self):
        self.fail_over_and_back([1, 2, 3], [4, 5], has_reconfig=False)

    def test_a_single_voter_is_fenced_too(self):
        self.fail_over_and_back([1], [2], has_reconfig=True)


if __name__ == "__main__":
    harness.main()
