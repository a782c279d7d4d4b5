"""What `troupe migrate in` finds out about the way in which one standalone ZooKeeper server runs, on a machine with systemd."""

import re

import artifacts
import zoo_servers
from in_place import manual_stop_line
from systemd_machines import MachinesTest
from zookeeper_machines import JAVA_FLAGS, jaas_section

ZOO_CFG = "/opt/zookeeper/conf/zoo.cfg"
MIGRATE = f"troupe migrate in --zoo-cfg={ZOO_CFG}"
SWAP = f"{MIGRATE} --swap-services --yes"
CANCEL = f"systemctl disable --now troupe && {MIGRATE} --cancel --yes"
UNIT = "[Service]\nUser=zookeeper\nWorkingDirectory=/opt/zookeeper\nExecStart=/opt/zookeeper/start\n[Install]\nWantedBy=multi-user.target\n"
# The path of the JAAS file begins at the server's working directory.
LOGIN_FLAGS = "-Djava.security.auth.login.config=conf/jaas.conf -Dzookeeper.sessionRequireClientSASLAuth=true"
# A node that has run without the service, and keeps its data in dataDir.
WITHOUT_SERVICE = f"{MIGRATE} --dry-run && systemctl disable --now zookeeper && {MIGRATE} --no-service --yes"


class FromOneServer(MachinesTest):
    def setUp(self):
        machines = self.boot("zk1")
        machines.install_troupe()
        machines.write(1, ZOO_CFG, "dataDir=/var/lib/zookeeper\nclientPort=2181\nadmin.enableServer=false\npreAllocSize=256\n"
                       "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n")
        machines.write(1, "/opt/zookeeper/conf/jaas.conf", jaas_section("Server", 'user_app="secret"'))
        machines.write(1, "/opt/zookeeper/conf/options", LOGIN_FLAGS)
        machines.write(1, "/opt/zookeeper/zookeeper.service", UNIT)
        machines.write(1, "/root/client.conf", jaas_section("Client", 'username="app" password="secret"'))
        # A disk is mounted exactly at dataDir.
        self.on("useradd --system zookeeper && mkdir /var/lib/zookeeper && echo 'data /var/lib/zookeeper tmpfs size=4g' >> /etc/fstab")
        self.on("mount /var/lib/zookeeper && chown zookeeper: /var/lib/zookeeper && systemctl enable /opt/zookeeper/zookeeper.service")
        self.restart_zookeeper()
        self.on("troupe cli create /kept")

    def on(self, script, **options):
        return self.sh(1, script, **options)

    def restart_zookeeper(self, flags="", before=""):
        self.machines.write(1, "/opt/zookeeper/start", f"#!/bin/sh\n{before}\nexec java {JAVA_FLAGS} {flags} -cp {':'.join(zoo_servers.JARS)} "
                            f"org.apache.zookeeper.server.quorum.QuorumPeerMain {ZOO_CFG}\n")
        self.on("chmod +x /opt/zookeeper/start && systemctl restart zookeeper")
        self.machines.wait_for_all()

    def restart_zookeeper_with_hidden_flags(self):
        """The file is emptied after the JVM has read it, so only the server's behaviour reveals the flags to the command."""
        self.restart_zookeeper("-XX:VMOptionsFile=/tmp/options", before="cat conf/options > /tmp/options")
        self.on("truncate --no-create --size=0 /tmp/options")

    def assert_serving(self, unit, demands_login=False):
        self.machines.wait_for_all()
        self.on(f"systemctl is-active {unit}")
        self.assertIn("kept", self.on(f"troupe cli {'--jaas=/root/client.conf' * demands_login} ls /"))
        self.on("troupe cli -timeout 2000 ls /", succeeds=not demands_login)

    def cancel(self):
        self.on(re.search(r"Next: (.*)", self.on(CANCEL))[1])
        self.machines.wait_for_all()

    def test_the_node_is_never_more_open_than_zookeeper(self):
        self.restart_zookeeper_with_hidden_flags()
        self.assertIn("the node would admit it", self.on(SWAP, succeeds=False))
        self.assert_serving("zookeeper", demands_login=True)

        # The manual stop deletes the link of the unit, and the login was added after the dry run.
        self.restart_zookeeper()
        self.on(f"{MIGRATE} --dry-run")
        flags = LOGIN_FLAGS.replace("=conf", "=/opt/zookeeper/conf")
        self.restart_zookeeper(flags)
        self.assertIn("outdated", self.on(manual_stop_line(ZOO_CFG, "disable"), succeeds=False))
        self.on(f"{MIGRATE} {flags} --no-other-properties --yes")
        self.assertIn("enforce-auth-schemes", self.on("cat /etc/troupe/node.conf"))
        self.cancel()
        self.assert_serving("zookeeper", demands_login=True)

        self.restart_zookeeper(LOGIN_FLAGS)
        self.on(f"{MIGRATE} --dry-run")
        self.assertNotIn("outdated", self.on(manual_stop_line(ZOO_CFG, "disable")))
        self.assert_serving("troupe", demands_login=True)

    def test_the_swap_refuses_before_the_outage_and_names_the_way_out_of_a_later_failure(self):
        self.restart_zookeeper(before="cp /bin/sleep /tmp/broker\n/tmp/broker infinity &")
        self.assertIn("also runs broker", self.on(SWAP, succeeds=False))
        self.restart_zookeeper()

        self.on("systemctl enable troupe && systemctl start --no-block troupe")
        self.assertIn("keeps trying to start", self.on(f"{MIGRATE} --dry-run", succeeds=False))
        self.machines.write(1, "/etc/systemd/system/troupe.service.d/fail.conf", "[Service]\nExecStartPre=/bin/false\n")
        failure = self.on(f"systemctl daemon-reload && {SWAP}", succeeds=False)
        self.on(re.search(r"systemctl disable.*", failure)[0])
        self.assert_serving("zookeeper")
        self.on("rm /etc/systemd/system/troupe.service.d/fail.conf && systemctl daemon-reload")

        plan = self.on(f"{MIGRATE} --dry-run")
        self.on(re.search(r"(?s)findmnt.*?systemctl start \S+", plan)[0] + " && findmnt --fstab /mnt/troupe-disk")
        self.assert_serving("zookeeper")
        self.on("systemctl enable troupe && systemctl start --no-block troupe")
        self.on(f"umask 027 && {SWAP} --set=data-dir=/mnt/troupe-disk/new/nested")
        self.assert_serving("troupe")

    def test_a_swap_that_was_killed_during_the_stop_can_be_undone_or_continued(self):
        self.on("ln -sfr /opt/zookeeper/zookeeper.service /etc/systemd/system && systemctl daemon-reload")
        self.restart_zookeeper_with_hidden_flags()
        # The command gets the signal of a lost SSH connection while systemd stops ZooKeeper, and the next run begins during that stop.
        self.machines.write(1, "/etc/systemd/system/zookeeper.service.d/hang-up.conf",
                            "[Service]\nExecStop=-+/bin/sh -c 'xargs kill -HUP < /run/swap.pid && rm /run/swap.pid && sleep 3'\n")
        with_logins = f"{SWAP} {LOGIN_FLAGS.replace('=conf', '=/opt/zookeeper/conf')}"
        killed = f"systemctl daemon-reload && echo $$ > /run/swap.pid && exec {with_logins} &> /dev/null"

        self.on(killed, succeeds=False)
        failure = self.on(SWAP, succeeds=False)
        self.assertIn("the node would admit it", failure)
        self.on(re.search(r"systemctl unmask.*", failure)[0])
        self.assert_serving("zookeeper", demands_login=True)

        self.on(killed, succeeds=False)
        self.on(with_logins)
        self.assert_serving("troupe", demands_login=True)

    def test_data_in_zookeepers_folder_moves_to_the_service_only_if_the_disk_has_room(self):
        self.on(WITHOUT_SERVICE)
        self.on("mount -t tmpfs -o size=20m small /var/lib/troupe")
        self.assertIn("free, but the node needs", self.on(f"{MIGRATE} --dry-run", succeeds=False))
        self.on("umount /var/lib/troupe")
        self.assertIn("Move the node's data", self.on(f"{MIGRATE} --dry-run"))
        self.on(f"{MIGRATE} --yes && umount /var/lib/zookeeper && systemctl enable --now troupe")
        self.assert_serving("troupe")


if __name__ == "__main__":
    artifacts.main()
