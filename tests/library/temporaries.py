"""With temporaries, every awaitable call works or fails to compile under g++: temporaries.py GENERATED LIBRARY...

Only temporaries.cpp is built with AddressSanitizer, because the coroutine frames are there."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = HERE.parent.parent
sys.path.insert(0, str(HERE.parent / "ensemble"))
import harness  # noqa: E402

GENERATED, *LIBRARIES = sys.argv[1:]
del sys.argv[1:]
ARGUMENTS = ["-std=c++20", "-I", SOURCE, "-I", SOURCE / "include", "-I", GENERATED, HERE / "temporaries.cpp"]
if subprocess.run(["pkg-config", "--atleast-version=1.0", "capnp"]).returncode != 0:
    ARGUMENTS += ["-I", SOURCE / "cmake/capnp-0.9"]
DEBIAN_COMPILER = "/usr/bin/g++"
# For each macro, the error with which g++ 12 rejects its calls, and how many calls there are.
REJECTED = {"GUARDED": ("static assertion failed: g++ 12 miscompiles", 4),
            "BRACED_OPERATIONS": ("array used as initializer", 1),
            "BRACED_ACL": ("array used as initializer", 1)}


class Temporaries(harness.EnsembleTest):
    size = 1

    def accepted_macros(self, compiler):
        accepted = []
        for macro, (error, count) in REJECTED.items():
            done = subprocess.run([compiler, *ARGUMENTS, "-fsyntax-only", "-D" + macro], stderr=subprocess.PIPE, text=True)
            if done.returncode == 0:
                accepted.append("-D" + macro)
            else:
                self.assertEqual(done.stderr.count(error), count, done.stderr)
        return accepted

    def test_each_call_works_or_fails_to_compile(self):
        accepted = self.accepted_macros("g++")
        if not os.path.samefile(shutil.which("g++"), DEBIAN_COMPILER):
            self.accepted_macros(DEBIAN_COMPILER)  # It cannot link the libraries of a newer compiler, so only its errors are checked.
        program = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "temporaries")
        subprocess.run(["g++", *ARGUMENTS, *accepted, "-fsanitize=address", "-o", program, *LIBRARIES, "-lcapnp", "-lkj", "-lssl", "-lcrypto"],
                       check=True)
        host, port = self.ensemble.addresses[0]
        subprocess.run([program, "%s:%d" % (host, port + 1000)], check=True, timeout=120)


if __name__ == "__main__":
    harness.main()
