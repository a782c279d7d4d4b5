"""Several copies of a directory of `troupe init`, and the ssh side of `troupe deploy`, on machines with systemd and sshd."""

import os
import signal
import subprocess

import artifacts
from systemd_machines import WORKSTATION, MachinesTest

JAAS = 'Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required {}; }};'


class Directory(MachinesTest):
    def test_copies_and_ssh(self):
        self.boot("zoo1", "zoo2", "zoo3").install_troupe()
        self.here("troupe init --dir=prod zoo1 zoo2 zoo3")
        self.deploy("prod")
        self.assertIn("Nothing to do", self.deploy("prod"))
        self.deploy_with_a_greeting_and_a_log_of_sudo()
        self.deploy_from_a_clone()
        self.name_a_frozen_machine()
        self.interrupt_a_waiting_step()
        self.remove_a_user_in_one_copy()
        self.renew_in_one_copy_and_revoke_in_another()
        self.revoke_during_a_rotation()

    def here(self, script, succeeds=True):
        return self.sh(WORKSTATION, script, succeeds=succeeds)

    def deploy(self, directory, options="", succeeds=True):
        return self.here(f"troupe deploy --dir={directory} --yes {options}", succeeds)

    def copy(self):
        self.here("rm -rf copy && cp -a prod copy")

    def update_after_refusal(self, directory):
        command = f"troupe init --dir={directory} --adopt"
        self.assertIn(f"`{command}`", self.deploy(directory, succeeds=False))
        return self.here(command)

    def assert_logins(self, expected):
        """A node applies a revocation list within seconds."""
        def logs_in(file):
            login = f"--tls-ca=prod/ca.pem --tls-certificate={file}"
            return self.machines.run(WORKSTATION, f"troupe cli --server=zoo1:2281 -timeout 2000 {login} ls /").returncode == 0

        for file, is_valid in expected.items():
            self.machines.wait_for(lambda: logs_in(file) == is_valid, f"the login with {file} succeeds: {is_valid}")

    def deploy_with_a_greeting_and_a_log_of_sudo(self):
        self.sh(1, r"""sed -i '1i printf "\\033]0;title\\007"' .bashrc && echo 'Defaults log_input, !compress_io' > /etc/sudoers.d/log""")
        self.here("echo 'RequestTTY force' >> ../ssh_config")
        self.deploy("prod", "--renew")
        self.here("sed -i /RequestTTY/d ../ssh_config")
        self.sh(1, "grep -rq 'troupe apply' /var/log/sudo-io")
        self.assertEqual(self.sh(1, "grep -rl 'PRIVATE KEY' /var/log/sudo-io /dev/shm || true"), "")

    def deploy_from_a_clone(self):
        """Git gives each file the mode 0644."""
        self.here("chmod -R go+rX prod/* prod/.history && echo 'slow-request = 2s' >> prod/common.conf")
        self.deploy("prod")
        readable = self.sh(1, "runuser -u nobody -- find /etc/troupe -type f -readable -printf '%f\\n' 2> /dev/null || true")
        self.assertEqual(set(readable.split()), {"ca.pem", "node.conf"})

    def name_a_frozen_machine(self):
        self.sh(3, "systemctl kill --kill-whom=main --signal=STOP ssh")
        self.assertIn("does not answer. To go on without it, add --skip=zoo3", self.deploy("prod", "--timeout=10", succeeds=False))
        self.sh(3, "systemctl kill --kill-whom=main --signal=CONT ssh")

    def interrupt_a_waiting_step(self):
        """zoo3 stops after the checks, so the step waits until zoo1 is safe to stop."""
        pid = self.machines.unit_property(1, "troupe", "MainPID")
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        command = self.machines.command(WORKSTATION, "exec troupe deploy --dir=prod --restart --skip=zoo2 --skip=zoo3")
        with subprocess.Popen(command, stdin=terminal, stdout=subprocess.PIPE, text=True, process_group=0) as deploy:
            try:
                self.assertIn("Steps:\n", iter(deploy.stdout.readline, ""))
                self.sh(3, "systemctl stop troupe")
                os.write(keyboard, b"y\n")
                self.machines.wait_for_output(1, "pgrep -af '^troupe apply'", "--restart")
            finally:
                os.killpg(deploy.pid, signal.SIGINT)
        self.sh(3, "systemctl start troupe")
        self.machines.wait_for_output(1, "pgrep -f '^troupe apply' || ls -A /dev/shm", r"\A\Z")
        self.machines.wait_for_output(1, "troupe status", "3 of 3 voters in sync")
        self.assertEqual(self.machines.unit_property(1, "troupe", "MainPID"), pid)

    def remove_a_user_in_one_copy(self):
        jaas = self.machines.home / "prod/jaas.conf"
        jaas.write_text(JAAS.format('user_stays="one" user_leaves="two"'))
        self.here("""echo 'sasl-users = "jaas.conf"' >> prod/common.conf""")
        self.deploy("prod")
        self.copy()
        jaas.write_text(JAAS.format('user_stays="one"'))
        self.deploy("prod")
        self.update_after_refusal("copy")
        self.assertIn("Nothing to do", self.deploy("copy"))
        self.assertNotIn("leaves", self.sh(1, "cat /etc/troupe/jaas.conf"))

    def renew_in_one_copy_and_revoke_in_another(self):
        self.copy()
        self.deploy("copy", "--renew")
        self.here("cp copy/admin.pem renewed.pem && troupe certs --dir=copy admin && troupe certs --dir=copy --revoke app")
        self.deploy("copy")
        self.here("cp prod/app.pem old-app.pem && troupe certs --dir=prod billing && troupe certs --dir=prod --revoke admin")
        self.update_after_refusal("prod")
        self.deploy("prod")
        self.assert_logins({"renewed.pem": False, "copy/admin.pem": False, "old-app.pem": False, "prod/admin.pem": True,
                            "copy/app.pem": True, "prod/billing.pem": True})
        self.assertNotIn("revocation-list", self.sh(1, "troupe status"))

    def revoke_during_a_rotation(self):
        self.here("cp prod/admin.pem old-admin.pem")
        for step in "trust", "switch":
            self.here(f"troupe init --dir=prod --rotate-ca={step}")
            self.deploy("prod")
        self.assert_logins({"old-admin.pem": True})
        self.here("cp prod/admin.pem new-admin.pem && troupe certs --dir=prod --revoke admin")
        self.deploy("prod")
        self.assert_logins({"old-admin.pem": False, "new-admin.pem": False, "prod/admin.pem": True, "prod/billing.pem": True})


if __name__ == "__main__":
    artifacts.main()
