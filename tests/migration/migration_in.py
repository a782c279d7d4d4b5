"""`troupe migrate in` on the machines of a real ZooKeeper ensemble, one at a time, while clients hold locks."""

import re
import time

import harness
from lock_holders import LockHolders
from migration_in_place import AUTH, CURATOR_DEFAULT_TIMEOUT_S, Machines
from migration_runbook import RunbookCase
from status_reads import wait_for_finding


class MigratingMachines(Machines):
    def command(self, zoo_cfg):
        """ZooKeeper has a flag that only its process shows."""
        program, *arguments = super().command(zoo_cfg)
        return [program, *(["-Djute.maxbuffer=1048575"] if program != harness.EXECUTABLE else []), *arguments]

    def migrate(self, subcommand, node, *options, code=0):
        found, out, err = harness.run("migrate", subcommand, f"--zoo-cfg={self.path(node, 'zoo.cfg')}", "--yes", *options)
        assert found == code, out + err
        return out + err

    def migrate_in(self, node, after_dry_run=False):
        """The manual's line, without systemd."""
        self.stop(node)
        self.migrate("in", node, "--no-service", *["--no-other-properties"] * (not after_dry_run))
        self.with_troupe.add(node)
        self.start(node)

    def order_with_leader_at(self, position):
        leader = self.wait_for_leader()
        order = [node for node in self.nodes if node != leader and node not in self.observers]
        order.insert(position, leader)
        return order


class DemandsLogin(MigratingMachines):
    FLAG = "-Dzookeeper.sessionRequireClientSASLAuth=true"

    def command(self, zoo_cfg):
        program, *arguments = super().command(zoo_cfg)
        return [program, self.FLAG, "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", *arguments]


class FlagsInFiles(MigratingMachines):
    """The launcher expands the @FILE in its variable, and the JVM then reads the file of options that this one names."""

    def command(self, zoo_cfg):
        arguments, options = zoo_cfg.with_name("arguments"), zoo_cfg.with_name("options")
        arguments.write_text(f"# a comment\n-XX:VMOptionsFile={options}\n")
        options.write_text("-Dzookeeper.maxCnxns=77\n")
        return ["env", f"JDK_JAVA_OPTIONS=@{arguments}", *super().command(zoo_cfg)]


class DynamicLayout(MigratingMachines):
    """Three voters and an observer in a dynamic configuration. The ids begin with 0."""

    def __init__(self, size):
        super().__init__(size)
        self.observers = {size}
        servers = "".join(re.sub(r"^server\.\d+", f"server.{node - 1}", self.server_line(node)) + "\n" for node in self.nodes)
        for node in self.nodes:
            (self.data(node) / "myid").write_text(f"{node - 1}\n")
            self.path(node, "zoo.cfg.dynamic").write_text(servers)
            static = re.sub(r"(?m)^server\..*\n", "", self.path(node, "zoo.cfg").read_text())
            self.path(node, "zoo.cfg").write_text(f"{static}reconfigEnabled=true\ndynamicConfigFile={self.path(node, 'zoo.cfg.dynamic')}\n")


class WayInCase(RunbookCase):
    def start_machines(self, size=3, kind=MigratingMachines):
        machines = kind(size)
        self.addCleanup(lambda: machines.close(failed=not self.passed))
        machines.up()
        self.holders = LockHolders(self, machines.connect, CURATOR_DEFAULT_TIMEOUT_S)
        self.owners = self.holders.owners()
        return machines

    def assert_locks_kept(self):
        self.assertEqual(self.holders.owners(), self.owners)

    def go_in(self, machines, order, between_s=0):
        for node in order:
            machines.migrate_in(node)
            self.assert_locks_kept()
            time.sleep(between_s)
        machines.up()
        self.assert_locks_kept()

    def go_back(self, machines):
        for node in machines.nodes:
            machines.migrate("back", node, "--in-place", AUTH)
        machines.swap(*machines.nodes)
        machines.up()
        self.assert_locks_kept()


class WayIn(WayInCase):
    def test_clients_keep_their_locks_on_the_way_in_back_and_in_again(self):
        machines = self.start_machines()
        first, second, third = machines.order_with_leader_at(1)
        plan = machines.migrate("in", first, "--no-service", "--dry-run")
        self.assertRegex(plan, "ZooKeeper has these system properties.*jute.maxbuffer")
        self.assertIn("still runs", machines.migrate("in", first, "--no-service", code=2))
        machines.migrate_in(first, after_dry_run=True)
        self.assert_locks_kept()
        zoo_cfg = f"--zoo-cfg={machines.path(first, 'zoo.cfg')}"
        machines.wait_for(lambda: harness.four_letter_word(machines.address(first), "srvr"), "the node answers")
        wait_for_finding(zoo_cfg, "no-quorum", "missing: nodes %d and %d" % tuple(sorted((second, third))))

        # After a reboot ZooKeeper may start first.
        machines.swap(first)
        machines.wait_for(lambda: not machines.runs(first), "ZooKeeper exits")
        machines.swap(first)
        machines.migrate_in(second)
        self.assert_locks_kept()
        wait_for_finding(zoo_cfg, "migration-incomplete", f"node {third}")
        self.go_in(machines, [third])

        self.go_back(machines)
        self.go_in(machines, machines.order_with_leader_at(2))
        self.passed = True


class ServerDown(WayInCase):
    def test_a_step_that_would_stop_the_quorum_needs_an_option(self):
        machines = self.start_machines()
        dry_run = "in", 1, "--no-service", "--dry-run"
        machines.migrate(*dry_run)
        machines.stop(3)
        self.assertRegex(machines.migrate(*dry_run, code=2), "server 3 at .* is down.*--allow-downtime")
        self.assertRegex(machines.migrate(*dry_run, "--allow-downtime"), "server 3 at .* is down")
        self.passed = True


class Flags(WayInCase):
    def test_the_node_must_demand_the_login_that_only_zookeepers_process_shows(self):
        machines = DemandsLogin(2)
        self.addCleanup(lambda: machines.close(failed=not self.passed))
        machines.up()
        refusal = "demand a login by sasl, but a node with these options would not"
        self.assertIn(refusal, machines.migrate("in", 1, "--no-service", "--dry-run", code=2))
        machines.stop(1)
        self.assertIn(refusal, machines.migrate("in", 1, "--no-service", code=2))
        machines.migrate("in", 1, "--no-service", DemandsLogin.FLAG)
        self.assertEqual(list(machines.data(1).glob("*.json")), [])
        self.passed = True

    def test_the_dry_run_reads_the_files_from_which_java_takes_flags(self):
        machines = FlagsInFiles(1)
        self.addCleanup(lambda: machines.close(failed=not self.passed))
        machines.up()
        dry_run = "in", 1, "--no-service", "--dry-run"
        self.assertRegex(machines.migrate(*dry_run), "ZooKeeper has these system properties.*zookeeper.maxCnxns")
        machines.path(1, "options").unlink()
        self.assertIn("put that file back", machines.migrate(*dry_run, code=2))
        self.passed = True


class Permutations(WayInCase):
    def test_the_leader_is_first_and_the_operator_takes_minutes(self):
        machines = self.start_machines()
        self.go_in(machines, machines.order_with_leader_at(0), between_s=CURATOR_DEFAULT_TIMEOUT_S + 10)
        self.passed = True

    def test_a_cancel_returns_the_first_machine_to_zookeeper(self):
        machines = self.start_machines()
        order = machines.order_with_leader_at(0)
        machines.migrate_in(order[0])
        self.assert_locks_kept()
        machines.stop(order[0])
        machines.migrate("in", order[0], "--no-service", "--cancel")
        machines.swap(order[0])
        machines.up()
        self.go_in(machines, reversed(order))
        self.passed = True

    def test_a_dynamic_configuration_with_an_observer_and_a_server_0(self):
        machines = self.start_machines(4, DynamicLayout)
        self.go_in(machines, [4, *machines.order_with_leader_at(1)])
        self.go_back(machines)
        self.go_in(machines, [*machines.order_with_leader_at(0), 4])
        self.passed = True

    def test_the_way_back_works_with_a_machine_that_was_never_migrated(self):
        machines = self.start_machines()
        *migrated, forgotten = machines.order_with_leader_at(2)
        for node in migrated:
            machines.migrate_in(node)
        self.assert_locks_kept()
        for node in migrated:
            machines.migrate("back", node, "--in-place", AUTH)
        machines.swap(*migrated)
        machines.up()
        self.assert_locks_kept()
        self.assertIn(machines.mode(forgotten), ("follower", "leader"))
        self.passed = True

    def test_status_reports_zookeeper_that_starts_again_after_an_import(self):
        machines = self.start_machines()
        machines.move_to_troupe()
        machines.swap(2, 3)
        machines.wait_for_all([2, 3])
        wait_for_finding(f"--zoo-cfg={machines.path(1, 'zoo.cfg')}", "zookeeper-serves")
        self.passed = True


if __name__ == "__main__":
    harness.main()
