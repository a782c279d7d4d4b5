"""The client archive, outside the checkout, with three compilers. CLIENT_ARCHIVE and GXX14_PREFIX replace what `./dev release` makes."""

import os
import pathlib
import re
import shutil
import tempfile
import unittest

import harness
from artifacts import BUILD, MACHINE, VERSION, artifact, run

GXX14 = pathlib.Path(os.environ.get("GXX14_PREFIX", BUILD / "gxx14"))


class ClientArchive(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run("tar", "xf", os.environ.get("CLIENT_ARCHIVE") or artifact(f"troupe-client-{VERSION}-{MACHINE}.tar.gz"), "-C", self.dir)
        self.prefix = self.dir / f"troupe-client-{VERSION}"
        shutil.copytree(harness.SOURCE / "tests/release/client", self.dir, dirs_exist_ok=True)

    def compile(self, compiler, *arguments):
        flags = run("pkg-config", "--cflags", "--libs", "troupe-async", env=dict(os.environ, PKG_CONFIG_PATH=self.prefix / "lib/pkgconfig"))
        run(compiler, "-std=c++20", "-Wall", "-Werror", "-o", "app", *arguments, *flags.split(), cwd=self.dir)

    def check(self, program):
        self.assertEqual(run(program), "hello\nNONODE\n")
        self.assertNotRegex(run("readelf", "--dynamic", program), "libcapnp|libkj|libcaf")

    def test_the_compilers_of_the_system_build_by_pkg_config(self):
        for compiler in "g++", "clang++":
            self.compile(compiler, "app.cpp")
            self.check(self.dir / "app")

    def test_gcc_14_builds_by_cmake_with_an_older_c_library_and_without_the_headers_of_the_system(self):
        run("cmake", "-G", "Ninja", "-S", self.dir, "-B", self.dir / "build", f"-DCMAKE_CXX_COMPILER={GXX14}/bin/g++",
            f"-DCMAKE_PREFIX_PATH={self.prefix};{GXX14}", f"-DOPENSSL_ROOT_DIR={GXX14}")
        run("cmake", "--build", self.dir / "build")
        self.assertNotRegex(run("ninja", "-C", self.dir / "build", "-t", "deps"), r" /usr/include|/openssl/")
        self.check(self.dir / "build/app")

    def test_the_test_of_the_guide_works_under_googletest_with_the_capn_proto_of_the_program(self):
        guide = (harness.SOURCE / "docs/build-on-troupe.md").read_text()
        code = re.search(r"## Test with real nodes.*?```cpp\n(.*?)```", guide, re.S)[1]
        code = code.replace("int main()", "TEST(app, failover)").replace("build/libbank.so", os.environ["BANK_PLUGIN"])
        (self.dir / "test.cpp").write_text("#include <gtest/gtest.h>\n" + code)
        shutil.copy(harness.SOURCE / "examples/request_type/bank.capnp", self.dir)
        run("capnp", "compile", "-oc++", "bank.capnp", cwd=self.dir)
        # The program brings Debian's Cap'n Proto, which does not compile with a newer g++ in PATH.
        self.compile("/usr/bin/g++", "test.cpp", "bank.capnp.c++", "-lgtest_main", "-lgtest", "-lcapnp", "-lkj")
        self.assertIn("ann has 70\nstill held\n", run(self.dir / "app"))


if __name__ == "__main__":
    harness.main()
