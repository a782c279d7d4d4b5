"""The memory of an empty node does not grow with the CPUs of its host. Usage: large_host.py SHIM"""

import os
import pathlib
import re
import sys
from unittest import mock

import harness


class LargeHost(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"memory": '"256MiB"', "ballast": "false"}

    def test_an_empty_node_is_small_on_a_host_with_64_cpus_and_huge_pages(self):
        self.ensemble.kill(1)
        with mock.patch.dict(os.environ, LD_PRELOAD=self.shim):
            self.ensemble.restart(1)
        self.ensemble.wait_for_all()
        status = pathlib.Path("/proc/%d/status" % self.ensemble.pid(1)).read_text()
        resident_kib, threads = (int(re.search(name + r":\s+(\d+)", status)[1]) for name in ("RssAnon", "Threads"))
        print("%d MiB, %d threads" % (resident_kib >> 10, threads))
        self.assertLess(threads, 40)
        self.assertLess(resident_kib, 40 << 10)
        self.client().create("/first")


if __name__ == "__main__":
    LargeHost.shim = sys.argv.pop(1)
    harness.main()
