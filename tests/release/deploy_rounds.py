"""The changes that `troupe deploy` makes in two rounds, and the end of a CA rotation, on machines with systemd while a client writes."""

import re
import shlex
import shutil

import artifacts
import harness
from kazoo.client import KazooClient
from kazoo.retry import KazooRetry
from runbook import Runbook
from systemd_machines import WORKSTATION, MachinesTest
from under_writes import UnderWrites

DEPLOY = "troupe deploy --dir=prod --yes"
PEER_KEYS = "peer-secret", "peer-tls-certificate", "peer-tls-ca"


class Rounds(MachinesTest, UnderWrites):
    write_pause_s = 0.2

    def test_no_change_of_the_peer_connections_or_the_keys_interrupts_the_service(self):
        machines = self.boot("zoo1", "zoo2", "zoo3")
        machines.install_troupe()
        machines.create_repository("/backups")
        self.admin("troupe init --dir=prod --repository=/backups zoo1 zoo2 zoo3")
        secured = (machines.home / "prod/common.conf").read_text()
        self.set_settings(re.sub(rf"(?m)^({'|'.join(PEER_KEYS)}) = .*\n", "", secured) + "peer-secret-required = false\n")
        self.admin(DEPLOY)
        self.set_settings(secured.replace('"/backups"', '"/usr/backups"'))
        self.assertRegex(self.admin(DEPLOY, succeeds=False), "(?s)/usr/backups.*repository was not created.*nothing was changed")
        with self.writes(self.connect("admin")):
            self.turn_on_the_secret_and_tls(secured)
            self.turn_the_secret_off_and_on(secured)
            self.rotate_the_secret_with_an_interruption()
            self.rotate_the_backup_key()
        self.lock_out_a_client_of_the_old_ca()

    def admin(self, script, succeeds=True):
        output = self.sh(WORKSTATION, script, succeeds=succeeds)
        print(f"$ {script}\n{output}", end="", flush=True)
        return output

    def set_settings(self, text):
        (self.machines.home / "prod/common.conf").write_text(text)

    def connect(self, name):
        """The client keeps the certificate that it has now."""
        login = shutil.copy(self.machines.home / f"prod/{name}.pem", self.machines.home / f"connected-{name}.pem")
        client = KazooClient("zoo1:2281,zoo2:2281,zoo3:2281", timeout=40, use_ssl=True, ca=str(self.machines.home / "prod/ca.pem"),
                             certfile=str(login), keyfile=str(login), connection_retry=KazooRetry(max_tries=-1, max_delay=1))
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        return client

    def line_of(self, page, heading):
        return re.search(r"(?m)^.*troupe deploy --dir=prod$", Runbook(page, heading, None, {}).text)[0]

    def assert_final_files(self):
        for node, host in self.machines.hosts.items():
            for name in "node.conf", "peer-secret", "backup.key":
                self.assertEqual(self.sh(node, f"cat /etc/troupe/{name}"), (self.machines.home / "prod/nodes" / host / name).read_text())
        self.assertIn("Nothing to do", self.admin(DEPLOY))

    def turn_on_the_secret_and_tls(self, secured):
        self.set_settings(secured)
        output = self.admin(DEPLOY)
        self.assertRegex(output, r"(?s)Round 1 of 2.*Round 2 of 2.*restart, for peer-secret-required, peer-tls-required")
        self.assert_final_files()
        self.assertIn("is up, with TLS", self.machines.journal(1))
        self.set_settings(re.sub(r"(?m)^peer-tls-.*\n", "", secured))
        self.assertRegex(self.admin(DEPLOY, succeeds=False), "(?s)first deploy `peer-tls-required = false`.*nothing was changed")
        self.set_settings(secured)

    def turn_the_secret_off_and_on(self, secured):
        without = re.sub(r"(?m)^peer-secret = .*\n", "", secured)
        self.set_settings(without)
        for options in "", " --no-peers":
            self.assertRegex(self.admin(DEPLOY + options, succeeds=False), "(?s)To turn the secret off.*nothing was changed")
        for settings in without, secured:
            self.set_settings(settings + "peer-secret-required = false\n")
            self.assertIn("Round 2 of 2", self.admin(DEPLOY))
        self.assertNotIn("peer-secret-required", self.sh(1, "cat /etc/troupe/node.conf"))
        self.set_settings(secured)
        self.admin(DEPLOY)

    def rotate_the_secret_with_an_interruption(self):
        """Each run loses its connection before the second restart, so the rotation is interrupted at each of its states."""
        self.admin("cp -a prod outdated")
        rotate = self.line_of("security.md", "Rotating the secret")
        self.assertIn("Round 1 of 2", self.admin(rotate + " --dry-run"))
        ssh = self.machines.home / "failing/ssh"
        ssh.parent.mkdir()
        ssh.write_text('#!/bin/sh\ncase "$*" in *--restart=always*) mkdir restarted 2> /dev/null || exit 255;; esac\n'
                       f'exec {shlex.quote(str(self.machines.directory))}/bin/ssh "$@"\n')
        ssh.chmod(0o755)
        for restart in range(1, 7):
            output = self.admin(f"rm -rf restarted && PATH={ssh.parent}:$PATH troupe deploy --dir=prod --yes", succeeds=restart == 6)
            self.assertEqual("Round 1 of 2" in output, restart <= 3)
        self.assert_final_files()
        self.assertIn("is another secret", self.admin("troupe deploy --dir=outdated --yes --overwrite", succeeds=False))

    def rotate_the_backup_key(self):
        first, old_key = re.search(r"(\S+) .* key (\w+)", self.sh(1, "troupe backup now")).groups()
        self.admin("cp -a prod careless && openssl rand -hex 32 > careless/backup.key")
        self.assertIn(f"lacks the key {old_key}", self.admin("troupe deploy --dir=careless --yes --overwrite", succeeds=False))
        rotate = self.line_of("backup.md", "Encryption and key rotation")
        output = self.admin(rotate + " --yes")
        self.assertIn("Round 2 of 2", output)
        self.assertNotIn("install and restart", output)
        self.assert_final_files()
        self.machines.wait_for_output(2, "troupe backup list", self.new_key_id())
        self.assertIn("is intact", self.sh(3, f"troupe backup verify {first}"))

    def new_key_id(self):
        return re.search(r"encrypted with the key (\w+)", self.machines.wait_for_output(1, "journalctl --unit=troupe", "encrypted with the key"))[1]

    def lock_out_a_client_of_the_old_ca(self):
        self.connect("app")
        for step in "trust", "switch":
            self.admin(f"troupe init --dir=prod --rotate-ca={step} > /dev/null && troupe deploy --dir=prod --yes")
        self.admin("troupe certs --dir=prod billing")
        self.connect("billing")
        self.admin("troupe init --dir=prod --rotate-ca=finish")
        refusal = self.admin(DEPLOY, succeeds=False)
        self.assertRegex(refusal, r"(?s)CN=admin \(1 connection\); CN=app \(1 connection\)\..*--allow-lockout")
        self.assertIn("Deployed", self.admin(DEPLOY + " --allow-lockout"))
        self.assertIn("3 of 3 voters in sync", self.admin("troupe status --dir=prod"))


if __name__ == "__main__":
    artifacts.main()
