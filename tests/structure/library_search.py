"""CMake copes with other versions of the console's libraries, of CAF, of LMDB and of the compiler than those of Debian 12."""

import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class LibrarySearch(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / name).write_text(text)

    def cmake(self, *arguments):
        done = subprocess.run(["cmake", *arguments], cwd=self.dir, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def configure(self, script, *options):
        self.write("CMakeLists.txt", f"cmake_minimum_required(VERSION 4.4)\nproject(search NONE)\n{script}\n")
        return self.cmake("-GNinja", "-Bbuild", *options)

    def link_libraries_except_diff(self):
        for folder in "doc", "javascript/codemirror", "javascript/chart.js":
            (self.dir / folder).parent.mkdir(exist_ok=True)
            (self.dir / folder).symlink_to("/usr/share/" + folder)

    def test_the_console_is_left_out_until_its_last_library_is_found(self):
        self.link_libraries_except_diff()
        source = self.dir / "build/console_files.cpp"
        printed = self.configure(f'include("{ROOT}/server/http/console_files.cmake")', f"-DTROUPE_JS_DIR={self.dir}")
        self.assertRegex(printed, "(?s)no web console.*nodejs/diff")
        self.assertIn("no web console", source.read_text())
        self.assertNotIn('"/console/', source.read_text())
        self.write("nodejs/diff/dist/diff.js", "// the bundle")
        self.assertNotIn("no web console", self.cmake("--build", "build"))
        self.assertIn("// the bundle\nexport const { diffArrays }", source.read_text())

    def test_the_console_takes_the_separate_modules_of_diff_8(self):
        self.link_libraries_except_diff()
        self.write("nodejs/diff/libesm/diff/array.js", "import Diff from './base.js';")
        self.write("nodejs/diff/libesm/diff/base.js", "export default class Diff {}")
        printed = self.configure(f'include("{ROOT}/server/http/console_files.cmake")', f"-DTROUPE_JS_DIR={self.dir}")
        self.assertNotIn("no web console", printed)
        source = (self.dir / "build/console_files.cpp").read_text()
        self.assertRegex(source, r"/console/lib/diff\.js.*import Diff from './base\.js';\n\)~~~")
        self.assertRegex(source, r"/console/lib/base\.js.*export default class Diff")

    def test_only_lmdb_0_9_is_accepted(self):
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(search NONE)\nfind_package(PkgConfig REQUIRED)\n"
                   f'include("{ROOT}/cmake/lmdb.cmake")\n')
        # Both runs use one build directory, as a user does who follows the advice.
        for version, is_accepted in ("1.0.1", False), ("0.9.33", True):
            self.write("lib/pkgconfig/lmdb.pc", f"Name: lmdb\nDescription: LMDB\nVersion: {version}\n")
            done = subprocess.run(["cmake", "-GNinja", "-Bbuild", f"-DCMAKE_PREFIX_PATH={self.dir}"], cwd=self.dir, capture_output=True, text=True)
            self.assertEqual(done.returncode == 0, is_accepted, done.stderr)
            self.assertEqual("Troupe needs LMDB 0.9" in done.stderr, not is_accepted, done.stderr)

    def test_only_caf_0_17_is_accepted(self):
        script = f'include("{ROOT}/cmake/caf.cmake")\nif(TARGET caf::core)\nmessage("CAF is accepted")\nendif()'
        for version in 1605, 1706, 1800, 11700:
            self.write("caf/config.hpp", f"#define CAF_VERSION {version}\n")
            printed = self.configure(script, f"-DCAF_INCLUDE_DIR={self.dir}", "-DCAF_CORE_LIBRARY=libcaf_core.so")
            self.assertEqual("CAF is accepted" in printed, version == 1706, printed)
            self.assertEqual("is not version 0.17" in printed, version != 1706, printed)

    def test_warnings_of_another_compiler_are_errors_only_in_ci_and_checks(self):
        known = ["ENV{CI}", "CMAKE_CXX_COMPILER_ID GNU", "CMAKE_CXX_COMPILER_VERSION 16.2.0", "CMAKE_SYSTEM_PROCESSOR x86_64", "CMAKE_UNITY_BUILD ON"]
        newer = "CMAKE_CXX_COMPILER_VERSION 17.1.0"
        for expected, *settings in (["ON"], ["OFF", newer], ["OFF", "CMAKE_SYSTEM_PROCESSOR aarch64"], ["OFF", "CMAKE_CXX_FLAGS -Wshadow"],
                                    ["ON", newer, "ENV{CI} true"], ["ON", newer, "CMAKE_BUILD_TYPE Check"],
                                    ["OFF", "ENV{CI} true", "PROJECT_IS_TOP_LEVEL OFF"]):
            script = "".join(f"set({setting})\n" for setting in known + settings) + f'include("{ROOT}/cmake/warnings_as_errors.cmake")'
            self.assertIn(f"TROUPE_WERROR:BOOL={expected}", self.configure(script, "--fresh", "-L"), settings)


if __name__ == "__main__":
    unittest.main()
