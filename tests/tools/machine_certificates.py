"""`troupe certs` in two copies of a deployed directory. Each machine is a folder; tests/release/deploy_withdrawal.py has real ones."""

import os
import shutil
import subprocess

import harness

HOSTS = "zoo1", "zoo2", "zoo3"
# The host and the command are the last arguments.
SSH = """#!/bin/bash
host=${@: -2:1} line=${@: -1}
[ -e "$MACHINES/$host.down" ] && exit 255
echo -n 'Welcome'
line=${line//sudo /}
exec sh -c "${line//\\/etc\\/troupe/$MACHINES/$host}"
"""


class MachineCertificates(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.write(SSH, "ssh").chmod(0o700)
        self.machines = self.dir / "etc"
        self.troupe("init", "--dir=prod", *HOSTS)
        self.troupe("certs", "--dir=prod", "billing")
        self.deploy("prod")
        shutil.copytree(self.dir / "prod", self.dir / "copy")

    def run_troupe(self, *arguments):
        environment = {"PATH": f"{self.dir}:{os.environ['PATH']}", "MACHINES": str(self.machines)}
        command = os.path.abspath(harness.EXECUTABLE), *arguments
        done = subprocess.run(command, cwd=self.dir, env=environment, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    def troupe(self, *arguments):
        code, output, errors = self.run_troupe(*arguments)
        self.assertEqual(code, 0, errors)
        return output

    def deploy(self, directory):
        """Leaves the files of a deployment."""
        (self.dir / directory / "served").touch()
        self.troupe("init", f"--dir={directory}")
        shutil.copytree(self.dir / directory / "nodes", self.machines, dirs_exist_ok=True)

    def only_down(self, *hosts):
        for host in HOSTS:
            (self.machines / f"{host}.down").unlink(missing_ok=True)
        for host in hosts:
            (self.machines / f"{host}.down").touch()

    def is_valid(self, file):
        command = "openssl", "verify", "-crl_check", "-CAfile", "prod/ca.pem", "-CRLfile", "prod/ca.crl", file
        return subprocess.run(command, cwd=self.dir, capture_output=True, check=False).returncode == 0

    def test_a_revocation_covers_what_another_copy_has_issued_and_never_deployed(self):
        self.only_down("zoo1")
        self.assertEqual(self.troupe("certs", "--dir=copy", "billing"), "copy/billing.pem\ncopy/ca.pem\n")
        self.only_down("zoo2")
        self.troupe("certs", "--dir=prod", "--revoke", "billing")
        files = "prod/billing.pem", "copy/billing.pem", "prod/app.pem"
        self.assertEqual(list(map(self.is_valid, files)), [False, False, True])

    def test_a_certificate_that_follows_a_deployed_revocation_stays_valid(self):
        self.troupe("certs", "--dir=prod", "--revoke", "billing")
        self.deploy("prod")
        self.troupe("certs", "--dir=copy", "billing")
        self.troupe("certs", "--dir=prod", "--revoke", "app")
        self.assertEqual(list(map(self.is_valid, ("prod/billing.pem", "copy/billing.pem"))), [False, True])

    def test_without_most_machines_only_a_file_can_be_revoked(self):
        self.only_down("zoo1", "zoo2")
        for arguments, outcome in (["shop"], "was not issued"), (["--revoke", "billing"], "nothing was revoked"):
            code, _, errors = self.run_troupe("certs", "--dir=prod", *arguments)
            self.assertEqual(code, 1)
            self.assertIn(outcome + ", because only 1 of the 3 machines", errors)
        self.assertFalse((self.dir / "prod/shop.pem").exists() or (self.dir / "prod/ca.crl").exists())
        self.troupe("certs", "--dir=prod", "--revoke", "prod/billing.pem")
        self.assertEqual(list(map(self.is_valid, ("prod/billing.pem", "prod/app.pem"))), [False, True])

    def test_a_certificate_that_too_few_machines_have_stored_is_not_written(self):
        for host in "zoo1", "zoo2":
            (self.machines / f"{host}.issued").touch()
        self.assertIn("was not issued", self.run_troupe("certs", "--dir=prod", "shop")[2])
        self.assertFalse((self.dir / "prod/shop.pem").exists())

    def test_a_list_that_the_nodes_would_not_read_is_an_error(self):
        with open(self.dir / "prod/common.conf", "a") as file:
            print('tls-crl = "/etc/ssl/company.crl"', file=file)
        code, _, errors = self.run_troupe("certs", "--dir=prod", "--revoke", "billing")
        self.assertEqual(code, 1)
        self.assertIn("the revocation takes no effect on zoo1", errors)


if __name__ == "__main__":
    harness.main()
