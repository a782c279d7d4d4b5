"""Three nodes of an earlier release (TROUPE_FORMER), which speak to each other in the open, become nodes of this one with TLS, one by one,
while clients write. ./dev upgrade runs it.
"""

import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402
from workload import Workload, check_trees_are_equal  # noqa: E402

FORMER = os.environ.get("TROUPE_FORMER", "")
TODAY = harness.EXECUTABLE


@unittest.skipUnless(FORMER, "TROUPE_FORMER does not name the executable of an earlier release")
class Securing(harness.EnsembleTest):
    processes = True

    @classmethod
    def setUpClass(cls):
        harness.EXECUTABLE = FORMER
        super().setUpClass()
        harness.EXECUTABLE = TODAY

    def test_an_open_ensemble_becomes_a_secured_one_node_by_node(self):
        self.ensemble.tool("certs", "--dir=" + self.ensemble.directory + "/certs", "--server-auth", "127.0.0.1")
        client = self.client()
        session = client.client_id[0]
        with Workload(self.ensemble, self.client(), self.place(client)) as work:
            work.wait_for_progress()
            work.restart_each({"peer-tls-certificate": '"../certs/127.0.0.1.pem"', "peer-tls-ca": '"../certs/ca.pem"',
                               "peer-tls-required": "false"})
            work.restart_each({"peer-tls-required": "true"})
        work.check_writers()
        work.check(check_trees_are_equal(self))
        self.assertEqual(client.client_id[0], session)
        links = [line for line in self.ensemble.server_log(3).flushed().splitlines() if " with node " in line and " is up" in line][-2:]
        self.assertEqual([line.endswith(", with TLS") for line in links], [True, True], links)


if __name__ == "__main__":
    harness.main()
