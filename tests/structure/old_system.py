"""On a system that is too old, ./dev names what it needs before it installs or builds anything, and offers a container."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMPOSE = "docker compose up --build -d"
UBUNTU_22 = """set -eu
. .ci/steps.sh
id() { echo 0; }
dpkg-query() { return 1; }
apt-get() { return 1; }
when_apt_is_free() { echo "$*"; }
require_compiler() { :; }
apt-cache() {
  case $2 in
    libcurl*) echo "  Candidate: 7.81.0-1ubuntu1.20" ;;
    libssl*) echo "  Candidate: 3.0.2-0ubuntu1" ;;
  esac
}
install_build_packages
"""


def dev_on(system, command):
    """Runs a copy of ./dev without nproc, dpkg or a compiler."""
    with tempfile.TemporaryDirectory() as name:
        copy = pathlib.Path(name)
        for folder in ".ci", "packaging":
            (copy / folder).symlink_to(ROOT / folder)
        for program in "bash", "cat", "dirname", "sed", "sort":
            (copy / program).symlink_to(shutil.which(program))
        (copy / "uname").write_text(f"#!/bin/sh\necho {system}\n")
        (copy / "uname").chmod(0o755)
        return subprocess.run([shutil.copy(ROOT / "dev", copy), command], env={"PATH": name}, capture_output=True, text=True)


class OldSystem(unittest.TestCase):
    def test_each_outdated_package_is_named(self):
        done = subprocess.run(["bash", "-c", UBUNTU_22], cwd=ROOT, capture_output=True, text=True)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertEqual(done.stderr.splitlines()[1:-1], ["  libcurl4-openssl-dev 7.88 or later; this system has 7.81.0"])
        self.assertNotIn("install -y", done.stdout)

    def test_old_tools_are_named_before_anything_is_installed(self):
        script = """set -eu; . .ci/steps.sh; unset CXX
            g++() { echo 12; }
            cmake() { echo "cmake version 3.25.1"; }
            install_packages() { echo installed; }
            install_build_packages"""
        done = subprocess.run(["bash", "-c", script], cwd=ROOT, capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
        self.assertEqual(done.stderr.splitlines()[1:3], ["  GCC 16 or later as g++; this system has 12",
                                                         "  CMake 4.4 or later; this system has 3.25.1"])
        self.assertIn("packaging/install-toolchain", done.stderr)

    def test_cmake_refuses_an_old_standard_library(self):
        with tempfile.TemporaryDirectory() as name:
            pathlib.Path(name, "version").write_text("#define _GLIBCXX_RELEASE 12\n")
            done = subprocess.run(["cmake", "-S", ROOT, "-B", f"{name}/build", "-G", "Ninja", f"-DCMAKE_CXX_FLAGS=-I{name}"],
                                  capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(" ".join(done.stderr.split()), "Troupe needs GCC 16 or later.*packaging/install-toolchain")

    def test_the_help_works_on_a_mac(self):
        done = dev_on("Darwin", "help")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn("./dev run", done.stdout)

    def test_a_system_that_cannot_build_gets_the_command_for_containers(self):
        for system, reason in ("Darwin", "needs Linux"), ("Linux", "CMake 4.4 or later"):
            done = dev_on(system, "run")
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(reason, done.stderr)
            self.assertEqual(done.stderr.count(COMPOSE), 1)

    def test_little_memory_limits_the_compilers_unless_the_user_has_chosen(self):
        for gib, chosen, jobs in (1, "", "1"), (8, "", "3"), (64, "", ""), (1, "9", "9"):
            script = f"""set -eu; . .ci/steps.sh; cores=16; export CMAKE_BUILD_PARALLEL_LEVEL={chosen}
                available_memory() {{ echo {gib << 20}; }}
                configure() {{ :; }}
                cmake() {{ printenv CMAKE_BUILD_PARALLEL_LEVEL; }}
                build release"""
            self.assertEqual(subprocess.check_output(["bash", "-c", script], cwd=ROOT, text=True).splitlines()[-1], jobs)


if __name__ == "__main__":
    unittest.main()
