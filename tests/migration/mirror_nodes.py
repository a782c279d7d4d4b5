"""Three Troupe nodes that mirror a ZooKeeper ensemble, and `troupe migrate` for them."""

import os
import subprocess

import harness
from zookeeper_ensemble import SUPER_DIGEST, SUPERUSER


class MirrorNodes(harness.Ensemble):
    """The nodes are configured, and not started."""

    def __init__(self, quorum_ports, settings=None):
        super().__init__(3, {"mirror": '"%s"' % quorum_ports, **(settings or {})})

    def _up(self, settings):
        self.base_port = harness.free_ports(2 * self.size)
        self.environment = dict(os.environ, TROUPE_UNUSED_PORT=str(self.base_port + 1500))
        ports = {node: self.base_port + node - 1 for node in range(1, self.size + 1)}
        members = ", ".join('{id = %d, address = "127.0.0.1:%d"}' % (node, port + 500) for node, port in ports.items())
        for node, port in ports.items():
            self.write_configuration(node, {
                "id": node, "data-dir": '"%s"' % self.path(node, "data"), "client-address": '"127.0.0.1"', "client-port": port,
                "members": "[%s]" % members, "super-digest": '"%s"' % SUPER_DIGEST, "max-session-timeout": "120s", **settings})
        return ",".join("127.0.0.1:%d" % port for port in ports.values())

    def start(self, *nodes):
        for node in nodes or self.nodes:
            self.restart(node)

    def begin(self, subcommand, *options):
        """The process of `troupe migrate`."""
        return subprocess.Popen([harness.EXECUTABLE, "migrate", subcommand, "--server=" + self.connect, "--auth=" + SUPERUSER, *options],
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                env=self.environment)

    def attempt(self, subcommand, *options):
        """(exit code, output)"""
        with self.begin(subcommand, *options) as command:
            output = command.stdout.read()
        return command.returncode, output

    def migrate(self, subcommand, *options):
        code, output = self.attempt(subcommand, *options)
        assert code == 0, "troupe migrate %s: exit code %d\n%s" % (subcommand, code, output)
        return output

    def wait_until_ready(self, seconds=2 * harness.PATIENCE_S):
        """They are in sync, or have all taken over."""
        return self.migrate("status", "--wait=%d" % seconds)

    def wait_for_finding(self, finding, exit_code, present=True):
        def is_reported():
            code, out, _ = harness.run("status", "--json", "--server=" + self.connect)
            return code == exit_code and (finding in out) == present

        harness.wait_until(is_reported, "troupe status %s %s" % ("lists" if present else "drops", finding), pause_s=0.2)

    def wait_for_status(self, text, count=1):
        harness.wait_until(lambda: self.attempt("status")[1].count(text) >= count, "the status shows " + text, pause_s=0.1)
