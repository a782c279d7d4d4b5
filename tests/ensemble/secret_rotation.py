"""Secrets change node by node while clients write. With TROUPE_FORMER, the nodes begin as that release."""

import os
import pathlib
import tempfile
import unittest.mock

import harness
from workload import Workload, check_trees_are_equal

OLD, NEW = "a1" * 32, "b2" * 32


@harness.needs_processes
class SecretRotation(harness.EnsembleTest):
    @classmethod
    def setUpClass(cls):
        cls.secrets = cls.enterClassContext(tempfile.TemporaryDirectory())

    @classmethod
    def tearDownClass(cls):
        """Each test has its own ensemble."""

    def file(self, name, text, encoding="utf-8"):
        path = pathlib.Path(self.secrets, name)
        path.write_bytes(text.encode(encoding))
        return f'"{path}"'

    def rotate(self, first, *steps):
        with unittest.mock.patch.object(harness, "EXECUTABLE", os.environ.get("TROUPE_FORMER") or harness.EXECUTABLE):
            self.ensemble = harness.Ensemble(3, first)
        self.addCleanup(self.ensemble.close)
        client = self.client()
        with Workload(self.ensemble, client, self.place(client)) as work:
            work.wait_for_progress()
            for settings in steps:
                work.restart_each(settings)
        work.check_writers()
        work.check(check_trees_are_equal(self))

    def test_the_peer_secret_is_replaced(self):
        old, new = self.file("old", OLD), self.file("new", NEW)
        self.rotate({"peer-secret": old}, {"peer-secret-alternative": new},
                    {"peer-secret": new, "peer-secret-alternative": old}, {"peer-secret-alternative": None})
        self.ensemble.kill(1)
        self.ensemble.configure(1, {"peer-secret": old})
        log = self.ensemble.server_log(1).from_now()
        self.ensemble.restart(1)
        log.wait_for("has a different secret")
        self.assertEqual(self.ensemble.mode(1), "")

    def test_one_quorum_user_in_common_is_enough(self):
        def with_users(names):
            users = " ".join(f'user_{name}="password {name}"' for name in names)
            return {"peer-secret": self.file(names, f"QuorumServer {{ x.DigestLoginModule required {users}; }};"),
                    "peer-secret-section": '"QuorumServer"'}

        self.rotate(*map(with_users, ("a", "ab", "bc", "c")))

    def test_the_encoding_of_the_file_does_not_change_the_secret(self):
        self.rotate(*({"peer-secret": self.file(encoding, OLD + "\r\n", encoding)}
                      for encoding in ("utf-8-sig", "utf-8-sig", "utf-16", "utf-8")))


if __name__ == "__main__":
    harness.main()
