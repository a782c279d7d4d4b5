"""On a system that is too old, ./dev names what it needs before it installs or builds anything."""

import pathlib
import subprocess
import unittest

UBUNTU_22 = """set -eu
. .ci/steps.sh
id() { echo 0; }
dpkg-query() { return 1; }
apt-get() { return 1; }
when_apt_is_free() { echo "$*"; }
cmake() { return 127; }
pkg-config() { return 127; }
apt-cache() {
  case $2 in
    cmake) echo "  Candidate: 3.22.1-1ubuntu1" ;;
    g++) echo "  Candidate: 4:11.2.0-1ubuntu1" ;;
    libcurl*) echo "  Candidate: 7.81.0-1ubuntu1.20" ;;
    libssl*) echo "  Candidate: 3.0.2-0ubuntu1" ;;
  esac
}
CXX=false install_packages "${build_packages[@]}"
"""


class OldSystem(unittest.TestCase):
    def test_each_outdated_package_is_named(self):
        done = subprocess.run(["bash", "-c", UBUNTU_22], cwd=pathlib.Path(__file__).parents[2], capture_output=True, text=True)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertEqual(done.stderr.splitlines()[1:-1], ["  cmake 3.25 or later; this system has 3.22.1",
                                                          "  g++ 12 or later; this system has 11.2.0",
                                                          "  libcurl4-openssl-dev 7.88 or later; this system has 7.81.0"])
        self.assertNotIn("install -y", done.stdout)


if __name__ == "__main__":
    unittest.main()
