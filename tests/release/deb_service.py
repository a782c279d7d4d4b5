"""The service of the .deb, on machines with systemd."""

import json
import os
import shutil
import unittest

from kazoo.client import KazooClient

import artifacts
import harness
from service import ServicePackage
from systemd_machines import MachinesTest, make_next_package, package
from under_writes import UnderWrites

NODE_CONF = "/etc/troupe/node.conf"
DROP_IN = "/etc/systemd/system/troupe.service.d/test.conf"
FORMER_DEB = os.environ.get("TROUPE_FORMER_DEB")


class DebService(ServicePackage, MachinesTest, UnderWrites):
    def install(self):
        self.machines.install_troupe()

    def upgrade(self, node=1, succeeds=True):
        second = self.machines.share / "second.deb"
        if not second.exists():
            make_next_package(second)
        return self.sh(node, "apt-get install -y /share/second.deb", succeeds=succeeds)

    def failing_upgrade(self):
        return self.upgrade(succeeds=False)

    def finish_upgrade(self):
        self.sh(1, "dpkg --configure troupe")

    def remove(self):
        self.assertIn("stay in /var/lib/troupe", self.sh(1, "apt-get remove -y troupe"))
        self.sh(1, f"test -e {NODE_CONF}")

    def add_key(self, line):
        self.machines.write(1, NODE_CONF, self.sh(1, f"cat {NODE_CONF}") + line + "\n")

    def test_an_ensemble_is_upgraded_under_writes_and_then_purged(self):
        machines = self.boot("zoo1", "zoo2", "zoo3")
        self.install()
        members = ", ".join(f'{{id = {node}, address = "{host}:2681"}}' for node, host in machines.hosts.items())
        for node in machines.nodes:
            machines.write(node, NODE_CONF, f'[troupe]\nid = {node}\ndata-dir = "/var/lib/troupe"\nclient-address = "0.0.0.0"\n'
                                            f'peer-secret-required = false\nmembers = [{members}]\n')
        machines.sh_everywhere("systemctl enable --now troupe")
        machines.wait_for_all()
        client = KazooClient(machines.connect, timeout=10)
        self.addCleanup(harness.close_client, client)
        client.start(harness.PATIENCE_S)
        for node in machines.nodes:
            with self.writes(client):
                self.upgrade(node)
                machines.wait_for_all()
            self.sh(node, f"test /proc/{self.main_pid(node)}/exe -ef /usr/bin/troupe")
        self.remove()
        self.assertIn("Deleting this node's data: /var/lib/troupe", self.sh(1, "apt-get purge -y troupe"))
        self.assertEqual(self.sh(1, "find /etc /var/lib /var/log -name 'troupe*' ! -path '/var/lib/dpkg/*'"), "")

    def test_an_operator_may_restart_a_node_whose_check_has_failed_the_upgrade(self):
        self.start_service()
        self.add_key('backup = {to = "/missing"}')
        self.assertIn("could not take backups", self.failing_upgrade())
        self.sh(1, "systemctl restart troupe")
        before = self.main_pid()
        self.finish_upgrade()
        self.assertEqual(self.main_pid(), before)

    @unittest.skipUnless(FORMER_DEB, "TROUPE_FORMER_DEB does not name the package of the release before")
    def test_node_conf_is_untouched_by_an_upgrade_a_rollback_and_a_second_upgrade(self):
        machines = self.boot("zoo1")
        shutil.copy(FORMER_DEB, machines.share / "former.deb")
        shutil.copy(package(), machines.share / "new.deb")
        make_next_package(machines.share / "next.deb", changes_node_conf=True)
        self.sh(1, "dpkg --install /share/former.deb")
        self.sh(1, "openssl rand -hex 32 | install -m 640 -g troupe /dev/stdin /etc/peer-secret")
        self.add_key('peer-secret = "/etc/peer-secret"')
        self.sh(1, "systemctl start troupe")
        machines.wait_for_output(1, "troupe cli ls /", "zookeeper")
        self.sh(1, "troupe cli create /a kept")
        describe = f"ls -A /etc/troupe && stat --format='%i %a %U %y %z' {NODE_CONF} && cat {NODE_CONF}"
        before = self.sh(1, describe)
        for name in "new", "former", "new", "next", "former", "next":
            self.sh(1, f"dpkg --install /share/{name}.deb")
            self.assertEqual(self.sh(1, describe), before, name)
            self.sh(1, f"test /proc/{self.main_pid()}/exe -ef /usr/bin/troupe")
            machines.wait_for_output(1, "troupe cli get /a", "kept")
        self.assertIn("from 9 to 10", self.sh(1, "troupe raise-feature-level"))
        self.sh(1, "apt-get purge -y troupe && test ! -e /etc/troupe")

    def test_the_restart_check_has_the_credentials_and_the_name_of_the_service(self):
        self.boot("zoo1")
        self.install()
        self.sh(1, "troupe certs --dir=/root/certs --server-auth zoo1 && install -d -o troupe /srv/troupe.service-troupe")
        self.machines.write(1, DROP_IN, "[Service]\nLoadCredential=node.pem:/root/certs/zoo1.pem\nWorkingDirectory=/srv/%n-%N\n")
        self.add_key('client-port = 0\nsecure-client-port = 2281\ntls-certificate = "/run/credentials/troupe.service/node.pem"')
        self.add_key('tls-client-certificates = "none"')
        self.assertIn("would start", self.sh(1, "systemctl daemon-reload && troupe node --check"))
        self.assertIn("would start", self.sh(1, "systemctl start troupe && troupe node --check"))
        self.sh(1, "systemctl stop troupe && echo broken > /root/certs/zoo1.pem")
        self.assertIn("would not start", self.sh(1, "troupe node --check", succeeds=False))

    def test_a_failed_restart_check_does_not_act_on_the_machine(self):
        self.start_service()
        before = self.main_pid()
        self.machines.write(1, DROP_IN, "[Service]\nFailureAction=reboot\n")
        # This folder applies to all services, and so to the check's own unit.
        self.machines.write(1, "/etc/systemd/system/service.d/all.conf", "[Service]\nFailureAction=reboot\nExecStartPre=+/bin/touch /ran\n")
        self.add_key("no-such-key = 1")
        self.assertIn("no-such-key", self.sh(1, "systemctl daemon-reload; troupe node --check || test $? = 2"))
        # A check that systemd cannot start fails as a unit, like one that times out.
        self.machines.write(1, DROP_IN, "[Service]\nFailureAction=reboot\nWorkingDirectory=/missing\n")
        self.assertIn("with the settings of troupe.service", self.sh(1, "systemctl daemon-reload && troupe node --check", succeeds=False))
        self.assertNotIn("stopping", self.sh(1, "systemctl is-system-running || true"))
        self.assertEqual(self.main_pid(), before)
        self.assertEqual(self.sh(1, "find /run -name 'troupe-check-*'; find / -maxdepth 1 -name ran"), "")

    def test_a_purge_empties_a_mounted_data_disk_and_deletes_the_options(self):
        self.boot("zoo1")
        self.install()
        self.sh(1, "touch /mnt/disk/identity && mount --bind /mnt/disk /var/lib/troupe")
        self.machines.write(1, "/etc/default/troupe", "TROUPE_OPTIONS=--zoo-cfg=/etc/troupe/zoo.cfg\n")
        self.sh(1, "apt-get purge -y troupe && test ! -e /etc/default/troupe")
        self.assertEqual(self.sh(1, "ls -A /mnt/disk"), "")

    def test_systemd_restarts_a_node_that_is_killed_or_hangs(self):
        self.start_service()
        self.assertEqual(self.sh(1, "systemd-analyze verify --man=no troupe.service"), "")
        self.sh(1, f"kill -KILL {self.main_pid()}")
        self.machines.wait_for_output(1, "systemctl show --property=NRestarts troupe", "=1")
        self.wait_until_serving()
        self.machines.write(1, "/run/systemd/system/troupe.service.d/soon.conf", "[Service]\nWatchdogSec=5s\n")
        self.sh(1, "systemctl daemon-reload && systemctl restart troupe")
        hanging = self.main_pid()
        self.sh(1, f"kill -STOP {hanging}")
        self.machines.wait_for(lambda: self.main_pid() not in ("0", hanging), "the node is restarted")
        self.assertIn("Watchdog timeout", self.machines.journal(1))
        self.wait_until_serving()

    def test_the_journal_knows_the_priority_of_each_line(self):
        self.start_service()
        self.add_key('backup = {to = "/missing"}')
        for log_format in "text", "json":
            self.sh(1, f"sed -i /^log-format/d {NODE_CONF}")
            self.add_key(f'log-format = "{log_format}"')
            self.sh(1, "systemctl restart troupe")
            this_start = "journalctl --output=cat _SYSTEMD_INVOCATION_ID=" + self.machines.unit_property(1, "troupe", "InvocationID")
            warnings = self.machines.wait_for_output(1, f"{this_start} -p warning", "/missing").splitlines()
            others = self.sh(1, f"{this_start} -p info..info").splitlines()
            level_of = (lambda line: json.loads(line)["level"]) if log_format == "json" else (lambda line: line.split()[1])
            self.assertLessEqual(set(map(level_of, warnings)), {"warning", "error"})
            self.assertEqual(set(map(level_of, others)), {"info"})
        self.add_key("no-such-key = 1")
        self.sh(1, "systemctl restart troupe", succeeds=False)
        self.machines.wait_for_output(1, "journalctl -u troupe -p err", "no-such-key")

    def test_a_repository_command_may_be_written_in_java(self):
        self.start_service()
        self.machines.create_repository("/backups")
        self.add_key('backup = {put = "java -version && cp %p /backups/%f", get = "cp /backups/%f %p", list = "ls /backups", remove = "rm /backups/%f"}')
        self.sh(1, "troupe cli create /a && systemctl restart troupe")
        self.machines.wait_for_output(1, "troupe status", "backups: the newest")


if __name__ == "__main__":
    artifacts.main()
