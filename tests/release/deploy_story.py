"""The life of an ensemble that began as Debian's ZooKeeper, on machines with systemd. After the migration, `troupe deploy` makes all changes."""

import re

import artifacts
import harness
import zookeeper_machines
from in_place import InPlaceTest
from kazoo.client import KazooClient
from kazoo.retry import KazooRetry
from systemd_machines import WORKSTATION, make_next_package

HOSTS = "zoo1", "zoo2", "zoo3", "zoo4"
VOTERS = 1, 2, 3
LOGIN = "--tls-ca=prod/ca.pem --tls-certificate=prod/admin.pem"


class Story(InPlaceTest):
    def test_from_zookeeper_to_a_secured_ensemble_and_through_its_bad_days(self):
        machines = self.boot(*HOSTS)
        machines.nodes = list(VOTERS)
        zookeeper_machines.install_debian(machines)
        # The last machine decides who owns /backups, and on zoo4, which has no ZooKeeper, the user troupe has another id.
        machines.install_troupe(4, *VOTERS)
        self.take_lock()
        _, migrate = self.lines_of("Steps")
        for node in VOTERS:
            if node == 3:
                self.assertIn("zoo3:/etc/troupe/node.conf has no `members`", self.admin("troupe init --dir=prod --adopt zoo1 zoo2 zoo3", succeeds=False))
                self.admin("test ! -e prod")
            self.sh(node, migrate)
        machines.wait_for_all()
        self.assert_locks_kept()

        self.assertIn("lists node 3", self.admin("troupe init --dir=prod --adopt zoo1 zoo2", succeeds=False))
        self.sh(2, """echo 'memory = "1GiB"' >> /etc/troupe/node.conf && troupe status --safe-to-stop=2 --wait && systemctl restart troupe""")
        machines.wait_for_all()
        self.adopt()
        self.assertEqual(self.admin("ls prod/machines && cat prod/machines/zoo2.conf"), 'zoo2.conf\n[troupe]\nmemory = "1GiB"\n')
        self.add_an_observer()
        self.secure()
        self.upgrade()
        self.deploy_a_bad_setting()
        self.restore()
        self.replace_a_machine()
        self.update_an_outdated_copy()
        self.rebuild_the_directory()

    def admin(self, script, succeeds=True):
        output = self.sh(WORKSTATION, script, succeeds=succeeds)
        print(f"$ {script}\n{output}", end="", flush=True)
        return output

    def cli(self, command, login=LOGIN, succeeds=True):
        return self.admin(f"troupe cli --server=zoo1:2281 {login} {command}", succeeds)

    def assert_healthy(self):
        self.machines.wait_for_output(1, "troupe status --strict && echo passed", r"(?s)backups: the newest.*3 of 3 voters in sync.*\npassed\n")

    # ---- the lock

    def take_lock(self):
        again = {"max_tries": -1, "max_delay": 0.5, "ignore_expire": False}
        self.holder = KazooClient(self.machines.connect, timeout=60, connection_retry=KazooRetry(**again), command_retry=KazooRetry(**again))
        self.addCleanup(harness.close_client, self.holder)
        self.holder.start(harness.PATIENCE_S)
        self.session = self.holder.client_id[0]
        self.lock = self.holder.Lock("/lock")
        self.assertTrue(self.lock.acquire(timeout=harness.PATIENCE_S))

    def assert_locks_kept(self):
        self.assertEqual(self.holder.retry(self.holder.set, "/lock/" + self.lock.node, b"").ephemeralOwner, self.session)

    def move_the_holder_to_tls(self):
        """kazoo reads these for each connection, so the holder keeps its session."""
        prod = self.machines.home / "prod"
        self.holder.ca, self.holder.certfile, self.holder.keyfile = (str(prod / name) for name in ("ca.pem", "app.pem", "app.pem"))
        self.holder.use_ssl = True
        self.holder.set_hosts("zoo1:2281,zoo2:2281,zoo3:2281")

    # ---- the story

    def add_an_observer(self):
        """The ensemble still has no secret, and follows the members of its files, as ZooKeeper did."""
        self.admin("echo '4 zoo4 observer' >> prod/members && troupe deploy --dir=prod --yes")
        self.machines.wait_for_output(1, "troupe member list", r"4 +observer +zoo4:2888")
        self.assertIn("Nothing to do", self.admin("troupe deploy --dir=prod"))
        self.admin("sed -i /zoo4/d prod/members && troupe deploy --dir=prod --yes")
        self.machines.wait_for_output(1, "troupe member list", r"(?s)\A(?!.*zoo4).*zoo3")
        self.sh(4, "systemctl disable --now troupe")
        self.assert_locks_kept()

    def secure(self):
        self.follow_recipe("A peer secret, metrics and backups")
        self.assertIn("zoo3:7000", self.admin("cat prod/prometheus.yml"))
        self.follow_recipe("TLS between the nodes")
        self.follow_recipe("TLS for clients", blocks=slice(1))
        self.move_the_holder_to_tls()
        # The holder leaves the plain port only when its connection ends.
        self.follow_recipe("TLS for clients", blocks=slice(1, None), options="--allow-lockout")
        for node in VOTERS:
            self.assertEqual(self.machines.listening_ports(node) & {2181, 2281}, {2281})
            self.assertNotIn("-required = false", self.sh(node, "grep ^peer- /etc/troupe/node.conf"))
        self.assertRegex(self.machines.run(1, "openssl s_client -connect zoo2:2888 -cert /etc/troupe/node.pem").stdout, r"subject=CN ?= ?zoo2")
        self.cli("ls /", login="--tls-ca=prod/ca.pem -timeout 1000", succeeds=False)
        self.assertIn("Nothing to do", self.admin("troupe deploy --dir=prod"))
        self.assert_healthy()

    def upgrade(self):
        (self.machines.home / "new").mkdir()
        make_next_package(self.machines.home / "new/troupe_2.deb", changes_node_conf=True)
        self.admin("troupe deploy --dir=prod --yes --package=new/troupe_2.deb")
        for node in VOTERS:
            self.assertEqual(self.sh(node, "dpkg-query --show --showformat='${Version}' troupe"), artifacts.VERSION + "-2")
        self.assert_healthy()
        self.assertIn("Nothing to do", self.admin("troupe deploy --dir=prod"))
        self.assert_locks_kept()

    def deploy_a_bad_setting(self):
        before = [self.sh(node, "cat /etc/troupe/node.conf") for node in VOTERS]
        output = self.admin("""echo 'min-free-space = "900TiB"' >> prod/common.conf && troupe deploy --dir=prod --yes --timeout=120""", succeeds=False)
        self.assertIn("stopped at", output)
        self.assertEqual([self.sh(node, "cat /etc/troupe/node.conf") for node in VOTERS], before)
        self.assert_healthy()
        self.assert_locks_kept()
        self.admin("sed -i /^min-free-space/d prod/common.conf && troupe deploy --dir=prod --yes")
        self.assert_locks_kept()

    def restore(self):
        self.cli("create /config good")
        zxid = re.search(r"mZxid = (\w+)", self.cli("stat /config"))[1]
        self.cli("set /config bad")
        self.sh(1, "troupe backup now")
        self.assert_locks_kept()
        self.holder.stop()
        self.sh(1, f"troupe restore --config-file=/etc/troupe/node.conf --replace --to-zxid={zxid} --yes")
        self.machines.wait_for_output(WORKSTATION, f"troupe cli --server=zoo2:2281 {LOGIN} get /config", r"\Agood\n")
        self.machines.wait_for_output(WORKSTATION, "troupe deploy --dir=prod --dry-run", "Nothing to do")

    def replace_a_machine(self):
        self.sh(3, "dpkg --purge troupe && rm -rf /etc/troupe* /var/lib/troupe && dpkg --install /share/troupe.deb")
        self.assertIn("zoo3: install and start", self.admin("troupe certs --dir=prod --revoke zoo3 && troupe deploy --dir=prod --yes"))
        self.assertEqual(self.admin(f"troupe cli --server=zoo3:2281 {LOGIN} get /config"), "good\n")
        self.assert_healthy()

    def update_an_outdated_copy(self):
        self.admin("troupe certs --dir=prod billing && cp -a prod copy && cp prod/billing.pem first.pem")
        self.admin("troupe certs --dir=prod billing && echo 'slow-request = 2s' >> prod/common.conf && troupe deploy --dir=prod --yes")
        self.admin("troupe certs --dir=copy --revoke billing && echo 'max-outstanding = 900' >> copy/common.conf")
        self.assertIn("--adopt", self.admin("troupe deploy --dir=copy --yes", succeeds=False))
        self.assertIn("copy/common.conf was replaced", self.admin("troupe init --dir=copy --adopt"))
        self.admin("grep ^max-outstanding copy/before-adopt/*/common.conf >> copy/common.conf && troupe deploy --dir=copy --yes")
        self.sh(3, "grep 'slow-request = 2s' /etc/troupe/node.conf && grep 'max-outstanding = 900' /etc/troupe/node.conf")
        for file in "first.pem", "prod/billing.pem":
            self.cli("ls /", login=f"--tls-ca=prod/ca.pem --tls-certificate={file}", succeeds=False)
        self.admin("troupe init --dir=prod --adopt")
        self.assertIn("Nothing to do", self.admin("troupe deploy --dir=prod"))

    def rebuild_the_directory(self):
        self.admin("mv prod lost")
        self.assertIn("prod/ca.key is missing", self.admin("troupe init --dir=prod --adopt zoo1 zoo2 zoo3"))
        self.admin("for file in common.conf members machines/zoo2.conf peer-secret backup.key ca.pem; do cmp prod/$file lost/$file; done")
        self.assertIn("Nothing to do", self.admin("troupe deploy --dir=prod"))
        for step in "trust", "switch":
            self.admin(f"troupe init --dir=prod --rotate-ca={step} && troupe deploy --dir=prod --yes")
        self.assertEqual(self.cli("get /config"), "good\n")
        self.cli("ls /", login="--tls-ca=prod/ca.pem --tls-certificate=first.pem", succeeds=False)


if __name__ == "__main__":
    artifacts.main()
