"""The client archive, outside the checkout, with GCC 16 and clang 22. CLIENT_ARCHIVE replaces what `./dev release` makes."""

import os
import pathlib
import re
import shutil
import tempfile
import unittest

import harness
from artifacts import MACHINE, VERSION, artifact, run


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

    def test_both_compilers_build_by_pkg_config_and_the_program_takes_the_archives_runtime(self):
        gcc = pathlib.Path(run("g++", "-print-libgcc-file-name").strip()).parent
        for compiler in ["g++"], ["clang++-22", f"--gcc-install-dir={gcc}"]:
            self.compile(*compiler, "app.cpp", "-Wl,-rpath,$ORIGIN/../lib/troupe")
            (self.prefix / "bin").mkdir(exist_ok=True)
            program = (self.dir / "app").rename(self.prefix / "bin/app")
            self.check(program)
            for name in "libstdc++.so.6", "libgcc_s.so.1":
                self.assertIn(f"{self.prefix}/bin/../lib/troupe/{name}", run("ldd", program))

    def test_cmake_builds_without_the_headers_of_other_libraries(self):
        run("cmake", "-G", "Ninja", "-S", self.dir, "-B", self.dir / "build", f"-DCMAKE_PREFIX_PATH={self.prefix}")
        run("cmake", "--build", self.dir / "build")
        self.assertNotRegex(run("ninja", "-C", self.dir / "build", "-t", "deps"), "/(capnp|kj|caf|openssl|spdlog|fmt|nlohmann)/")
        self.check(self.dir / "build/app")

    def test_the_test_of_the_guide_works_under_googletest_with_the_capn_proto_of_the_program(self):
        guide = (harness.SOURCE / "docs/build-on-troupe.md").read_text()
        code = re.search(r"## Test with real nodes.*?```cpp\n(.*?)```", guide, re.S)[1]
        code = code.replace("int main()", "TEST(app, failover)").replace("build/libbank.so", os.environ["BANK_PLUGIN"])
        (self.dir / "test.cpp").write_text("#include <gtest/gtest.h>\n" + code)
        shutil.copy(harness.SOURCE / "examples/request_type/bank.capnp", self.dir)
        run("capnp", "compile", "-oc++", "bank.capnp", cwd=self.dir)
        self.compile("g++", f"-isystem{self.prefix}/lib/cmake/troupe/capnp-0.9", "test.cpp", "bank.capnp.c++",
                     "-lgtest_main", "-lgtest", "-lcapnp", "-lkj")
        self.assertIn("ann has 70\nstill held\n", run(self.dir / "app"))


if __name__ == "__main__":
    harness.main()
