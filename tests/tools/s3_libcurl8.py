"""The tests of S3 again, with libcurl 8 in place of Debian 12's. LIBCURL8 names its directory; ./dev installs it from conda-forge."""
import os
import shlex
import subprocess
import unittest
import unittest.mock

import harness
import s3_cloud
import s3_repository


class WithLibcurl8(harness.CommandTest):
    def setUp(self):
        super().setUp()
        libraries = os.environ.get("LIBCURL8", "")
        if not libraries:
            self.skipTest("no libcurl 8: LIBCURL8 must name its directory")
        # Only Troupe gets these libraries, which include another OpenSSL.
        variable = f"LD_LIBRARY_PATH={libraries}"
        loaded = subprocess.run(["env", variable, "ldd", harness.EXECUTABLE], capture_output=True, text=True).stdout
        self.assertIn(f"{libraries}/libcurl.so", loaded)
        wrapper = self.write(f'#!/bin/sh\nexec {shlex.join(["env", variable, harness.EXECUTABLE])} "$@"\n', "troupe")
        wrapper.chmod(0o755)
        self.enterContext(unittest.mock.patch.object(harness, "EXECUTABLE", str(wrapper)))


class OverTls(WithLibcurl8, s3_repository.OverTls):
    pass


class Roles(WithLibcurl8, s3_cloud.Roles):
    pass


class Bucket(WithLibcurl8, s3_cloud.Bucket):
    pass


if __name__ == "__main__":
    unittest.main()
