"""The Debian packages have what they should, each part is accepted by those who read it, and the guide works with them: debian.py BUILD_DIRECTORY"""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

import guide
from building import cached, run

BUILD = pathlib.Path(sys.argv.pop(1))
TROUPE = os.environ["TROUPE"]


class DebianPackage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = pathlib.Path(tempfile.mkdtemp(prefix="troupe-package-"))
        cls.addClassCleanup(shutil.rmtree, cls.dir)
        run("cpack", "-D", "CPACK_PACKAGE_DIRECTORY=%s" % cls.dir, cwd=BUILD)
        cls.package, = cls.dir.glob("troupe_*.deb")
        cls.library, = cls.dir.glob("troupe-dev_*.deb")
        cls.root = cls.dir / "root"
        for package in cls.package, cls.library:
            run("dpkg-deb", "-x", package, cls.root)
        run("dpkg-deb", "-e", cls.package, cls.root / "DEBIAN")

    def test_it_is_named_and_depends_as_debian_wants_it(self):
        self.assertRegex(self.package.name, r"^troupe_[\d.]+-1_\w+\.deb$")
        depends = run("dpkg-deb", "-f", self.package, "Depends")
        for name in ("adduser", "libc6", "libisal2", "liblmdb0", "libsystemd0"):
            self.assertIn(name, depends)
        self.assertNotIn("libstdc++", depends)
        self.assertIn("RUNTIME LIBRARY EXCEPTION", (self.root / "usr/share/doc/troupe/gcc-runtime-license.txt").read_text())

    def test_dpkg_does_not_manage_its_configuration_which_listens_on_this_machine_only(self):
        self.assertFalse((self.root / "DEBIAN" / "conffiles").exists())
        self.assertEqual(list((self.root / "etc/troupe").iterdir()), [])
        printed = run(TROUPE, "node", "--config-file=%s" % (self.root / "usr/share/troupe/node.conf"), "--print-config")
        self.assertIn('client-address = "127.0.0.1"\n', printed)
        self.assertIn('data-dir = "/var/lib/troupe"\n', printed)

    def test_its_scripts_and_completions_are_good_shell(self):
        for script in ("postinst", "prerm", "postrm"):
            self.assertEqual((self.root / "DEBIAN" / script).stat().st_mode & 0o777, 0o755)
            run("sh", "-n", self.root / "DEBIAN" / script)
        completion = self.root / "usr/share/bash-completion/completions/troupe"
        run("bash", "-n", completion)
        self.assertIn("--config-file=", completion.read_text())
        self.assertIn("--config-file=", (self.root / "usr/share/zsh/vendor-completions/_troupe").read_text())

    def test_bash_completes_the_parts_of_a_subcommand_and_their_options(self):
        def offered(line):
            script = '''_init_completion() { words=("${line[@]}"); cword=$((${#words[@]} - 1)); cur=${words[-1]}; prev=${words[-2]}; }
                        compopt() { :; }
                        source "$0"; line=("$@"); _troupe; echo "${COMPREPLY[@]}" '''
            return run("bash", "-c", script, self.root / "usr/share/bash-completion/completions/troupe", *line.split(" ")).split()

        self.assertEqual(offered("troupe node --zoo"), ["--zoo-cfg="])
        self.assertIn("promote", offered("troupe member "))
        self.assertEqual(offered("troupe member add 4 zoo4:2681 --obs"), ["--observer"])
        self.assertNotIn("serve", offered("troupe backup "))

    def test_the_pages_that_messages_name_are_there(self):
        self.assertTrue((self.root / "usr/share/doc/troupe/docs/configuration.md").exists())

    def test_every_subcommand_has_a_manual_page(self):
        pages = {page.name for page in (self.root / "usr/share/man/man1").iterdir()}
        for name in ("node", "up", "down", "status", "simulate"):
            self.assertIn("troupe-%s.1.gz" % name, pages)
        self.assertIn("troupe.1.gz", pages)
        configuration = run("zcat", self.root / "usr/share/man/man5/troupe-node.conf.5.gz")
        self.assertIn("client\\-port = 2181", configuration)

    def test_the_library_depends_on_what_its_headers_need(self):
        depends = run("dpkg-deb", "-f", self.library, "Depends")
        for name in ("libcaf-dev", "libcapnp-dev", "libssl-dev", "pkg-config"):
            self.assertIn(name, depends)

    def test_the_guide_works_with_them(self):
        guide.follow(self.dir / "guide", self.root / "usr" / "bin", CMAKE_PREFIX_PATH=str(self.root / "usr"),
                     CXX=cached(BUILD, "CMAKE_CXX_COMPILER"))

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd is not installed")
    def test_systemd_finds_nothing_wrong_with_the_unit(self):
        unit = self.root / "usr/lib/systemd/system/troupe.service"
        unit.write_text(unit.read_text().replace("/usr/bin/troupe", TROUPE))
        self.assertEqual(run("systemd-analyze", "verify", "--man=no", unit), "")


if __name__ == "__main__":
    unittest.main(verbosity=2)
