"""Three nodes of the release before (TROUPE_FORMER) become nodes of this one (TROUPE), one by one, while clients write.

No acknowledged write, no session, ephemeral or watch is lost, all trees are equal, and the ensemble gets one identity. ./dev upgrade runs it.
"""

import os
import pathlib
import re
import shutil
import signal
import struct
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402
import raw_client as raw  # noqa: E402
from runbook import Runbook  # noqa: E402
from workload import Workload, check_trees_are_equal  # noqa: E402

FORMER = os.environ.get("TROUPE_FORMER", "")
TODAY = harness.EXECUTABLE


def identity(ensemble, node):
    """The ensemble id in the node's data directory; None if it has none."""
    try:
        with open(ensemble.path(node, "data/members")) as members:
            found = re.search(r"(?m)^# ensemble=([0-9a-f]+)$", members.read())
    except FileNotFoundError:
        return None
    return found and int(found.group(1), 16)


class Watcher:
    """A client as ZooKeeper's own are: it takes its session, and its watch by setWatches, to whatever node serves."""

    def __init__(self, address):
        self.client, self.zxid = raw.RawClient(address), 0
        self.client.connect(timeout_ms=40000)
        self.session, self.password = self.client.session, self.client.password
        for path, flags in (("/watched", 0), ("/mine", 1)):
            self.ask(raw.CREATE, raw.create_body(path, flags=flags))
        self.ask(raw.GET_DATA, raw.path_and_watch("/watched", True))

    def ask(self, op, body, xid=None):
        error, answer, zxid = self.client.reply(self.client.send_request(op, body, xid))
        assert error == 0, error
        self.zxid = max(self.zxid, zxid)
        return answer

    def move(self, address):
        with self.client:
            pass
        self.client = raw.RawClient(address)
        told = self.client.connect(session=self.session, password=self.password, timeout_ms=40000,
                                   last_zxid=self.zxid)
        assert told[1] == self.session, "the session is gone"
        watches = struct.pack(">q", self.zxid) + raw.strings(["/watched"]) + raw.strings([]) + raw.strings([])
        self.ask(raw.SET_WATCHES, watches, raw.SET_WATCHES_XID)
        assert not self.client.events, self.client.events


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name the executable of the release before")
class RollingUpgrade(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        harness.EXECUTABLE = FORMER
        super().setUpClass()

    def install(self, node, release):
        harness.EXECUTABLE = release
        self.ensemble.kill(node)
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.watcher.move(self.ensemble.address(node))

    def raise_level(self, node):
        harness.EXECUTABLE = TODAY
        return harness.run("raise-feature-level", "--config-file=" + self.ensemble.path(node, "node.conf"))

    def check_instance_is_bound(self, node):
        """Only an instance that was bound can be retired."""
        e = self.ensemble
        instance = pathlib.Path(e.data(node), "log/instance").read_text().split()[0]
        e.kill(node)
        shutil.rmtree(e.data(node))
        e.restart(node)
        leader = e.wait_for_all()
        e.server_log(leader).wait_for("instance %s is retired" % instance)
        self.watcher.move(e.address(node))

    def test_one_node_after_the_other_under_constant_writes(self):
        self.watcher = Watcher(self.ensemble.address(1))
        home = self.place(self.client())
        former_level = self.ensemble.fresh_metrics(1)["known_level"]
        with Workload(self.ensemble, self.client(), home) as work:
            work.wait_for_progress()
            self.install(1, TODAY)
            work.wait_for_progress()
            self.install(2, TODAY)
            work.wait_for_progress()
            self.install(1, FORMER)  # the way back, as long as the level was not raised
            work.wait_for_progress()
            self.install(1, TODAY)
            for node in self.ensemble.nodes:
                code, _, errors = self.raise_level(node)
                self.assertEqual(code, 1, errors)
                self.assertRegex(errors, "runs an earlier release|node 3 runs a release that supports only")
            self.install(3, TODAY)
            work.wait_for_progress()
            self.install(3, FORMER)  # the same after a complete upgrade
            self.install(3, TODAY)
            self.assertEqual(self.ensemble.fresh_metrics(1)["ensemble_level"], former_level)
            harness.wait_until(lambda: self.raise_level(1)[0] == 0, "the level is raised")
            level = self.ensemble.wait_for_metric(1, "known_level", at_least=former_level)
            for node in self.ensemble.nodes:
                self.ensemble.wait_for_metric(node, "ensemble_level", equal=level)
            harness.wait_until(lambda: all(identity(self.ensemble, n) for n in (1, 2, 3)), "every node has an identity")
            founded = identity(self.ensemble, 1)
            work.wait_for_progress()
            self.install(self.ensemble.wait_for_leader(), TODAY)  # the next leader keeps it
            work.wait_for_progress()
            self.check_instance_is_bound(2)
            work.wait_for_progress()
        work.check_writers()
        work.report("rolling upgrade")
        work.check(check_trees_are_equal(self))
        self.assertEqual([identity(self.ensemble, n) for n in (1, 2, 3)], [founded] * 3)

        client = self.client()
        self.assertEqual(client.get("/mine")[1].ephemeralOwner, self.watcher.session)
        client.set("/watched", b"now")
        self.assertEqual(self.watcher.client.next_event(), (raw.CHANGED, "/watched"))

        self.watcher.client.socket.close()

        # There is no way back once the level was raised: the former release says so and ends.
        harness.EXECUTABLE = FORMER
        self.ensemble.kill(3)
        self.ensemble.restart(3)
        if level == former_level:
            self.ensemble.wait_for_all()
            return
        harness.wait_until(lambda: not self.ensemble.runs(3), "the former release ends")
        self.assertRegex(self.ensemble.server_log(3).flushed().splitlines()[-1], "newer (version|release)")


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name the executable of the release before")
class Rollback(harness.EnsembleTest):
    """Follows docs/upgrade.md with the page's own commands."""

    processes = True

    @classmethod
    def setUpClass(cls):
        harness.EXECUTABLE = FORMER
        super().setUpClass()

    def section(self, heading, node):
        file = self.ensemble.path(node, "node.conf")
        return Runbook("upgrade.md", heading, self.ensemble.directory, {
            "/etc/troupe/node.conf": file, "unpacked/usr/bin/troupe": TODAY, "=ID": "=%d" % node})

    def leader_last(self):
        return self.ensemble.followers() + [self.ensemble.wait_for_leader()]

    def stop(self, node):
        page = self.section("Rolling upgrade", node)
        command = page.quoted("sudo troupe status").removeprefix("sudo ")
        page.run(command + " --config-file=" + self.ensemble.path(node, "node.conf"), TODAY)
        self.ensemble.signal(node, signal.SIGTERM)
        harness.wait_until(lambda: not self.ensemble.runs(node), "node %d has stopped" % node)

    def start(self, node, release):
        harness.EXECUTABLE = release
        self.ensemble.restart(node)
        self.ensemble.wait_for_all()
        self.work.wait_for_progress()

    def check_with_new_release(self, node):
        page = self.section("Rolling upgrade", node)
        return page.run(page.quoted("unpacked/usr/bin/troupe node --check"))

    def upgrade(self):
        for node in self.leader_last():
            self.assertIn("the node would start", self.check_with_new_release(node))
            self.stop(node)
            self.start(node, TODAY)

    def levels(self):
        return {self.ensemble.fresh_metrics(node)["ensemble_level"] for node in self.ensemble.nodes}

    def roll_back(self):
        for node in self.leader_last():
            page = self.section("Rollback", node)
            self.stop(node)
            page.run(page.quoted("troupe node"), FORMER)
            self.start(node, FORMER)

    def test_a_whole_ensemble_is_upgraded_rolled_back_and_upgraded_for_good(self):
        e = self.ensemble
        client = self.client(timeout=40)
        session = client.client_id[0]
        with Workload(e, self.client(), self.place(client)) as self.work:
            before = self.levels()
            self.upgrade()
            self.roll_back()
            self.upgrade()
            self.assertEqual(self.levels(), before)
            page = self.section("Feature levels", 1)
            page.run(page.quoted("troupe raise-feature-level") + " --dir=" + e.directory, TODAY)
            for node in e.nodes:
                e.wait_for_metric(node, "ensemble_level", equal=e.fresh_metrics(node)["known_level"])
        self.work.check_writers()
        self.work.check(check_trees_are_equal(self))
        self.assertEqual(harness.wait_until(lambda: client.client_id, "the client is connected")[0], session)


if __name__ == "__main__":
    harness.main()
