"""A certificate, a SASL user and a CA are withdrawn while one machine is off. No port of any machine admits them afterwards."""

import shlex

import artifacts
from systemd_machines import WORKSTATION, MachinesTest

JAAS = "Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required {}; }};"
SETTINGS = 'sasl-users = "jaas.conf"\nhttp-address = "0.0.0.0"\nconsole = true\nmax-feature-level = 9\n'
# The login is a certificate, and perhaps a SASL user with the password "secret".
ADMIN = ("prod/admin.pem", None)
STAYS = ("prod/app.pem", "stays")
ALL_PORTS = {"client", "actor", "http"}


class Withdrawal(MachinesTest):
    def test_a_withdrawal_holds_on_a_machine_that_was_off(self):
        self.boot("zoo1", "zoo2", "zoo3").install_troupe()
        self.here("troupe init --dir=prod zoo1 zoo2 zoo3")
        self.here(f"printf %s {shlex.quote(SETTINGS)} >> prod/common.conf")
        self.withdraw_below_level_10()
        self.revoke_a_certificate_of_another_copy()
        self.drop_a_ca()
        self.remove_a_user()
        self.overwrite_a_withdrawal()

    def here(self, script, succeeds=True):
        return self.sh(WORKSTATION, script, succeeds=succeeds)

    def deploy(self, options="", directory="prod"):
        return self.here(f"troupe deploy --dir={directory} --yes {options}")

    def write_users(self, *users):
        lines = " ".join(f'user_{user}="secret"' for user in users)
        (self.machines.home / "prod/jaas.conf").write_text(JAAS.format(lines))

    def admitting_ports(self, node, login):
        certificate, user = login
        host = self.machines.hosts[node]
        cli = f"troupe cli --server={host}:2281 -timeout 3000 --tls-ca=trusted.pem --tls-certificate={certificate}"
        curl = f"curl --silent --fail --cacert trusted.pem --cert {certificate}"
        if user:
            cli += f" --sasl={user}:secret"
            curl += f" --user {user}:secret"
        probes = {
            "client": f"{cli} ls /",
            "actor": f"{cli} ask -s {host}:3281 missing 2>&1 | grep 'no actor .missing. of this node'",
            "http": f"{curl} 'https://{host}:3681/console/api/znode?path=/'",
        }
        return {port for port, probe in probes.items() if self.machines.run(WORKSTATION, probe).returncode == 0}

    def withdraw(self, login, change, valid=ADMIN):
        self.here("cp prod/ca.pem trusted.pem")
        self.assertEqual(self.admitting_ports(3, login), ALL_PORTS)
        self.sh(3, "systemctl stop troupe ssh")
        change()
        self.assertIn("serves no clients until you deploy to it: zoo3", self.deploy("--skip=zoo3"))
        self.machines.reboot(3)
        self.machines.wait_for_output(1, "troupe status", "node 3 serves no clients")
        self.machines.wait_for_output(1, "troupe status", "3 of 3 voters in sync")
        self.sh(1, "troupe status --strict", succeeds=False)
        for node in self.machines.nodes:
            self.assertEqual(self.admitting_ports(node, login), set())
        self.assertEqual(self.admitting_ports(3, valid), set())

        # The machine only catches up, so the machine that this deployment skips stays open.
        self.here("echo '; A comment.' >> prod/common.conf")
        self.deploy("--skip=zoo2")
        self.assertEqual(self.admitting_ports(3, login), set())
        for node in 2, 3:
            self.assertEqual(self.admitting_ports(node, valid), ALL_PORTS)

    def withdraw_below_level_10(self):
        self.write_users("stays", "leaves", "first")
        self.deploy()
        self.write_users("stays", "leaves")
        self.assertRegex(self.deploy("--skip=zoo3"), "below feature level 10, so these machines still admit .* zoo3")
        self.here("sed -i /^max-feature-level/d prod/common.conf")
        self.deploy()
        self.machines.wait_for_output(1, "troupe raise-feature-level", "from 9 to 10|level 10 already")

    def revoke_a_certificate_of_another_copy(self):
        self.here("cp -a prod copy && troupe certs --dir=copy admin")
        self.withdraw(("copy/admin.pem", None), lambda: self.here("troupe certs --dir=prod --revoke admin"))

    def drop_a_ca(self):
        self.here("cp prod/app.pem old-app.pem")
        for step in "trust", "switch":
            self.here(f"troupe init --dir=prod --rotate-ca={step}")
            self.deploy()
        self.withdraw(("old-app.pem", None), lambda: self.here("troupe init --dir=prod --rotate-ca=finish"))

    def remove_a_user(self):
        """The console knows SASL users only where SASL is enforced."""
        self.here("sed -i '/^enforce-auth-schemes/s/x509/sasl/' prod/common.conf")
        self.deploy()
        self.withdraw(("prod/app.pem", "leaves"), lambda: self.write_users("stays"), STAYS)

    def overwrite_a_withdrawal(self):
        """The nodes must not lock themselves out with the files of a copy that lacks the stored withdrawal."""
        self.here("rm -r copy && cp -a prod copy")
        self.write_users("another")
        self.deploy()
        self.assertIn("undo a deployment from another copy", self.deploy("--overwrite", "copy"))
        for node in self.machines.nodes:
            self.assertEqual(self.admitting_ports(node, STAYS), ALL_PORTS)
        self.assertIn("Nothing to do", self.deploy(directory="copy"))


if __name__ == "__main__":
    artifacts.main()
