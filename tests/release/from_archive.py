"""From ZooKeeper's archive in /opt to the .deb, back, and in again. ZooKeeper has a linked unit, TLS, SASL, and a broker that requires it."""

import re

import artifacts
import harness
import zookeeper_machines
from in_place import InPlaceTest
from systemd_machines import WORKSTATION
from zookeeper_machines import MAX_BUFFER, SASL_PASSWORD, SASL_USER

FOLDERS = "/opt/zookeeper /mnt/disk/zookeeper"


class FromArchive(InPlaceTest):
    zoo_cfg = "/opt/zookeeper/conf/zoo.cfg"

    def hold_locks_with_logins(self):
        """The Java clients use TLS and SASL, and kazoo uses SASL."""
        home = self.machines.home
        (home / "jaas.conf").write_text(zookeeper_machines.jaas_section("Client", f'username="{SASL_USER}" password="{SASL_PASSWORD}"'))
        properties = {"java.security.auth.login.config": home / "jaas.conf", "zookeeper.client.secure": "true",
                      "zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
                      "zookeeper.ssl.keyStore.location": home / "certs/app.pem", "zookeeper.ssl.trustStore.location": home / "certs/ca.pem"}
        self.hold_locks(self.machines.connect.replace("2181", "2281"), java_flags=[f"-D{name}={value}" for name, value in properties.items()],
                        hosts=self.machines.connect, sasl_options={"mechanism": "DIGEST-MD5", "username": SASL_USER, "password": SASL_PASSWORD})

    def assert_serving(self, product):
        """Also checks what only the flags in ZooKeeper's unit ask for."""
        super().assert_serving(product)
        for node in self.machines.nodes:
            self.sh(WORKSTATION, f"troupe cli --server={self.machines.host(node)} -timeout 2000 create /anonymous", succeeds=False)
        kazoo = self.holders.kazoo
        self.assertIsNone(kazoo.retry(kazoo.exists, "/anonymous"))
        kazoo.delete(kazoo.create("/large", bytes(MAX_BUFFER // 2)))

    def brokers(self):
        """The process ids of the brokers, which must run."""
        self.machines.sh_everywhere("systemctl is-active kafka")
        return [self.machines.unit_property(node, "kafka", "MainPID") for node in self.machines.nodes]

    def test_the_manual_leads_in_back_in_again_and_to_the_removal_of_zookeeper(self):
        machines = self.boot("zk1", "zk2", "zk3")
        zookeeper_machines.install_archive(machines)
        machines.install_troupe()
        self.hold_locks_with_logins()
        self.assert_serving("zookeeper")
        ports = machines.listening_ports(machines.wait_for_leader())
        brokers = self.brokers()
        check, migrate = self.lines_of("Steps")

        for node in machines.nodes:
            self.assertIn("kafka.service", self.sh(node, check, succeeds=False))
            refusal = self.sh(node, migrate, succeeds=False)
            self.sh(node, *re.findall(r"(?m)^(?:troupe:)? +(.*daemon-reload.*)$", refusal))
            log_option = re.search(r"--log-dir=/mnt/disk/[\w-]+", self.sh(node, check))[0]
        check, migrate = (line.replace("migrate in", f"migrate in {log_option}") for line in (check, migrate))
        self.sh(1, "troupe certs --dir=other --server-auth zk1")
        self.assertIn("would have no quorum", self.sh(1, f"{migrate} --set=peer-tls-ca=/root/other/ca.pem", succeeds=False))
        self.sh(1, migrate)
        # Only the migrated node can tell that it lacks this secret.
        refusal = self.sh(2, f"seq 32 | tr -d '\\n' > secret && {migrate} --set=peer-secret=/root/secret", succeeds=False)
        self.assertIn("migrated already:\ntroupe: node 1:", refusal)
        self.cancel(1)

        self.fail_after_the_stop(1, migrate)
        self.migrate_in(migrate)
        for node in machines.nodes:
            self.assertLessEqual(machines.listening_ports(node), ports)
            self.sh(node, f"test -s {log_option.partition('=')[2]}/data.mdb")
            readable = f"setpriv --reuid=nobody --regid=nogroup --clear-groups grep -rls -e store-secret -e {SASL_PASSWORD} /etc /var/cache/troupe"
            self.assertEqual(machines.run(node, readable).stdout, "")
        self.follow_checklist()
        self.assertEqual(self.brokers(), brokers)
        self.reboot("troupe")

        brokers = self.brokers()
        self.migrate_back()
        self.migrate_in_again(check, migrate)
        self.assertEqual(self.brokers(), brokers)

        # Ansible's module `file` follows symbolic links, as -L does.
        machines.sh_everywhere(f"chown -R -L zookeeper: {FOLDERS}")
        self.assert_locks_kept()
        self.restart_nodes()
        machines.sh_everywhere(f"rm -r {FOLDERS} /etc/systemd/system/zookeeper.service && userdel zookeeper")
        self.reboot("troupe")
        self.brokers()
        self.assert_checklist_holds()

        # ZooKeeper's settings allow no four-letter word that reports findings.
        self.assertIn("whitelist", harness.four_letter_word(machines.address(1), "mntr"))
        self.sh(1, "chmod 0 /backups")
        machines.wait_for_output(1, "troupe status --strict || echo failed", r"(?s)backup-failing.*\nfailed\n")


if __name__ == "__main__":
    artifacts.main()
