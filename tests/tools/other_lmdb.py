"""A node and the commands with another major release of LMDB: other_lmdb.py LMDB_1_0, a library that reports that release."""
import os
import pathlib
import sys
import unittest.mock

import harness

LMDB_1_0 = os.path.abspath(sys.argv.pop(1))


class OtherLmdb(harness.CommandTest):
    def test_the_data_is_left_alone(self):
        ensemble = harness.Ensemble(1)
        self.addCleanup(ensemble.close)
        self.assertEqual(harness.run("down", f"--dir={ensemble.directory}")[0], 0)
        data = pathlib.Path(ensemble.data(1))

        def files():
            return {path: path.stat().st_mtime_ns for path in data.rglob("*")}

        before = files()
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=LMDB_1_0):
            for command, option in (("check", f"--data={data}"), ("tree", f"--data={data}"), ("up", f"--dir={ensemble.directory}"),
                                    ("node", "--config-file=" + ensemble.path(1, "node.conf"))):
                self.assert_refused(harness.run(command, option), "needs LMDB 0.9", "has loaded LMDB 1.0.1")
            self.assertEqual(harness.run("--version")[0], 0)
        self.assertEqual(files(), before)


if __name__ == "__main__":
    unittest.main()
