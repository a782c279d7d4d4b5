"""The archive works for an unprivileged user in a root that has a static shell and no library."""

import os
import shutil
import sys
import unittest

import artifacts
import harness
import runbook
import s3_server
import throwing_plugin
from artifacts import BUILD, MACHINE, VERSION, run


class Archive(unittest.TestCase):
    def setUp(self):
        self.root = artifacts.scratch()
        self.home = self.root / "any: where"
        for directory in self.home, self.root / "tmp", self.root / "bin", self.root / "etc":
            directory.mkdir()
            directory.chmod(0o777)
        for name in "sh", "readlink":
            shutil.copy("/bin/busybox", self.root / "bin" / name)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        artifacts.mount_system(self.root)
        self.archive = artifacts.artifact(f"troupe-{VERSION}-linux-{MACHINE}.tar.gz")
        run("tar", "xf", self.archive, cwd=self.home)
        self.bundle = self.home / f"troupe-{VERSION}"
        (self.root / "bin/troupe").symlink_to(f"/{self.bundle.relative_to(self.root)}/bin/troupe")

    def sh(self, script):
        return run(*artifacts.chroot(self.root, "1234:1234"), "/bin/sh", "-ec", "cd /tmp\n" + script,
                   env={"PATH": "/bin", "AWS_ACCESS_KEY_ID": s3_server.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": s3_server.SECRET_KEY})

    def test_the_commands_of_the_manual_work(self):
        shutil.copy(self.archive, self.root / "tmp")
        (self.root / "bin/troupe").unlink()
        self.assertIn("world", self.sh(runbook.Runbook("install.md", "Any Linux", None, {}).block("sh")))
        self.assertTrue(harness.is_free(2181))

    def test_each_library_has_a_version_and_a_notice(self):
        rows = [line.split("\t") for line in (self.bundle / "libraries.tsv").read_text().splitlines()[1:]]
        listed = {file for package, version, _, files in rows for file in files.split()
                  if version and (self.bundle / "licenses" / package).read_text()}
        self.assertEqual({file.name for file in (self.bundle / "lib").iterdir() if not file.is_symlink()} - listed, set())

    def test_a_plugin_of_gcc_16_passes_the_check_and_throws(self):
        throwing_plugin.copy_to(self.root / "tmp")
        shutil.copy("/bin/busybox", self.root / "bin/grep")
        port = harness.free_ports(1)
        self.sh(f"troupe up --dir=zoo --nodes=1 --base-port={port} --set=plugins=/tmp/throwing.so")
        self.sh(throwing_plugin.CALL.format(cli=f"troupe cli -server 127.0.0.1:{port}"))
        self.assertIn("would start", self.sh("troupe down --dir=zoo; troupe node --check --config-file=zoo/node-1/node.conf"))

    def test_tls_follows_the_hosts_openssl_cnf_as_far_as_the_bundled_openssl_can(self):
        (self.root / "etc/ssl").mkdir()
        (self.root / "etc/ssl/openssl.cnf").write_text(artifacts.OPENSSL_CNF)
        port = harness.free_ports(1)
        up = f"troupe up --dir=zoo --nodes=1 --base-port={port} --set=client-port-tls=true --set=tls-certificate=/tmp/127.0.0.1.pem"
        self.assertNotIn("openssl.cnf", self.sh(f"troupe certs --dir=. --server-auth 127.0.0.1 2>&1; {up}"))
        self.assertEqual(artifacts.negotiated(port), artifacts.OPENSSL_CNF_RESULT)
        self.sh("troupe down --dir=zoo")
        complaints = "troupe node --print-config 2>&1 > /dev/null"
        self.assertRegex(self.sh(complaints), r"\Atroupe: /etc/ssl/openssl.cnf: SignatureAlgorithms is ignored.*\n\Z")
        self.assertEqual(self.sh("OPENSSL_CONF=/dev/null " + complaints), "")
        (self.root / "etc/ssl/openssl.cnf").write_text("[openssl_init]\nno equals sign\n")
        self.assertRegex(self.sh(complaints), "openssl.cnf: the file is ignored: .* in line 2")

    def test_three_nodes_serve_with_tls_and_a_plugin_and_are_restored_from_s3(self):
        s3 = s3_server.start(self)
        files = self.root / "tmp"
        self.sh("troupe certs --dir=. --server-auth 127.0.0.1")
        # This key store needs OpenSSL's legacy module.
        run("openssl", "pkcs12", "-export", "-legacy", "-in", "127.0.0.1.pem", "-out", "old.p12", "-passout", "pass:secret", cwd=files)
        os.chown(files / "old.p12", 1234, 1234)
        shutil.copy(BUILD / "release/examples/request_type/libbank.so", files)
        repository = f"--repository={s3.url('a')} --s3-endpoint={s3.endpoint}"
        trusted = self.root / "etc/pki/tls/certs/ca-bundle.crt"
        trusted.parent.mkdir(parents=True)
        shutil.copy(files / "ca.pem", trusted)
        self.assertRaisesRegex(AssertionError, "certificate", self.sh, f"troupe backup list {repository}")
        shutil.copy(s3.ca, trusted)

        port = harness.free_ports(3)
        self.sh(f"""troupe up --dir=zoo --nodes=3 --base-port={port} --set=plugins=/tmp/libbank.so --set=client-port-tls=true \
                      --set=tls-certificate=/tmp/old.p12 --set=tls-key-password=secret \
                      --set=peer-tls-certificate=/tmp/127.0.0.1.pem --set=peer-tls-ca=/tmp/ca.pem \
                      --set='backup={{to = "{s3.url('a')}", s3-endpoint = "{s3.endpoint}"}}'""")
        nodes = harness.External(",".join(f"127.0.0.1:{port + index}" for index in range(3)))
        nodes.wait_for_all()
        run(sys.executable, harness.SOURCE / "examples/request_type/transfer.py", nodes.connect)
        harness.wait_until(lambda: list(s3.bucket.glob("a/*.backup")), "a node has taken a backup by itself")
        self.sh("troupe backup now --dir=zoo; troupe down --dir=zoo; rm -r zoo/node-*/data")
        self.assertTrue(harness.is_free(port))
        (self.root / "etc/ssl").mkdir()
        trusted.rename(self.root / "etc/ssl/cert.pem")
        self.sh(f"troupe restore {repository} --into=zoo/node-1/data; troupe up --dir=zoo")
        self.assertEqual(self.sh(f"troupe cli --tls-ca=ca.pem -server {nodes.connect} get /example/bank/bob").strip(), "30")
        self.sh("troupe down --dir=zoo")


if __name__ == "__main__":
    artifacts.main()
