"""Sessions with certificates, and the login of commands, beside an earlier release (TROUPE_FORMER). ./dev upgrade runs it."""

import os
import signal
import sys
import unittest
import unittest.mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402
from session_identity import SessionTest  # noqa: E402
from single_node import SingleNodeTest  # noqa: E402

FORMER = os.environ.get("TROUPE_FORMER", "")


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name the executable of an earlier release")
class Sessions(SessionTest):
    @classmethod
    def setUpClass(cls):
        with unittest.mock.patch.object(harness, "EXECUTABLE", FORMER):
            super().setUpClass()

    def install(self, node, release):
        ensemble = self.ensemble
        ensemble.signal(node, signal.SIGTERM)
        harness.wait_until(lambda: not ensemble.runs(node), "the node has stopped")
        with unittest.mock.patch.object(harness, "EXECUTABLE", release):
            ensemble.restart(node)
        ensemble.wait_for_all()

    def test_an_upgrade_and_a_rollback_keep_all_sessions(self):
        sessions = [self.connect(1, "app")]
        for release in harness.EXECUTABLE, FORMER:
            for node in self.ensemble.nodes:
                self.install(node, release)
                sessions.append(self.connect(node, "app"))
                for one in sessions:
                    self.assertEqual(self.resume_everywhere("app", one), [True] * 3)


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name the executable of an earlier release")
class Commands(SingleNodeTest):
    def test_commands_log_in_with_the_peer_secret_at_a_node_of_the_other_release(self):
        self.write("the secret of these nodes", "secret").chmod(0o600)
        for of_node, of_commands in (FORMER, harness.EXECUTABLE), (harness.EXECUTABLE, FORMER):
            with unittest.mock.patch.object(harness, "EXECUTABLE", of_node):
                self.start('peer-secret = "secret"')
            for command in ("limit", "set", "digest:batch", "--requests=5"), ("migrate", "back", "--cancel"):
                with unittest.mock.patch.object(harness, "EXECUTABLE", of_commands):
                    code, output, errors = harness.run(*command, f"--config-file={self.dir}/node.conf")
                self.assertEqual(code, 0, output + errors)
            self.stop()


if __name__ == "__main__":
    harness.main()
