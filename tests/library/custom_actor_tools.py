"""What an operator does with a plug-in: `troupe up` again, `troupe status`, and `ask` in the shell. custom_actor_tools.py REPORTER_PLUGIN"""

import json
import os
import re
import subprocess
import sys
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402

PLUGIN = os.path.abspath(sys.argv.pop(1))


class Tools(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"plugins": '["%s"]' % PLUGIN,
                "actors": '[{name="it", type="test.reporter", callers="world:anyone", client-identity="digest:ann", '
                          'client-password-file="node.conf"}]'}

    def troupe(self, command, *arguments):
        return subprocess.run([harness.EXECUTABLE, command, "--dir=" + self.ensemble.directory, *arguments], capture_output=True, text=True,
                              timeout=90)

    def test_the_command_that_made_an_ensemble_can_be_repeated_but_not_changed(self):
        self.ensemble.up(*("--set=%s=%s" % setting for setting in self.settings.items()))
        changed = self.troupe("up", "--set=plugins=[]")
        self.assertEqual(changed.returncode, 2)
        self.assertIn("without this value of 'plugins'", changed.stderr)

    def test_the_status_lists_plug_ins_and_actors(self):
        name = os.path.basename(PLUGIN)
        expected = [{"kind": "actor", "name": "it", "state": "working", "build": None},
                    {"kind": "plug-in", "name": name, "state": "working", "build": mock.ANY}]
        harness.wait_until(lambda: json.loads(self.troupe("status", "--json").stdout)["nodes"][0]["extensions"] == expected, "the list")
        self.assertRegex(self.troupe("status").stdout, r"\nactor +it +1\nplug-in +%s +1\n" % name)

    def test_the_shell_asks_an_actor(self):
        self.assertEqual(self.troupe("cli", "ask", "it", "pid").stdout, "%d\n" % self.ensemble.pid(1))
        self.assertEqual(json.loads(self.troupe("cli", "--json", "ask", "it", "pid").stdout)["actor"], "it")
        failed = self.troupe("cli", "ask", "it", "refuse")
        self.assertEqual(failed.returncode, 1)
        self.assertRegex(failed.stderr, "(?s)error code -110.*may have acted")
        missing = self.troupe("cli", "ask", "nobody")
        self.assertIn("no actor 'nobody'", missing.stderr)
        self.assertNotIn("may have acted", missing.stderr)

    def test_the_shell_finds_the_actor_port_or_says_what_to_give(self):
        def ask(*options):
            return subprocess.run([harness.EXECUTABLE, "cli", "ask", "it", "pid", *options], capture_output=True, text=True, timeout=90)

        host, port = self.ensemble.addresses[0]
        server = "--server=%s:%d" % (host, port)
        configuration = "--config-file=%s" % self.ensemble.path(1, "node.conf")
        pid = "%d\n" % self.ensemble.pid(1)
        self.assertEqual(ask(configuration).stdout, pid)
        self.assertEqual(ask(server, "-s", "%s:%d" % (host, port + 1000)).stdout, pid)
        self.assertIn("ask -s HOST:PORT", ask(server).stderr)
        self.assertRegex(ask("-s", "%s:%d" % (host, port)).stderr, "(?s)is a client-port.*was not sent")
        self.assertIn("secure-actor-port, which is disabled", ask(configuration, "--tls-ca=ca.pem").stderr)
        self.assertIn("ask -s HOST:PORT", self.troupe("cli", "connect %s:%d\nask it pid" % (host, port + 1)).stderr)

    def test_the_actor_sees_the_identities_of_the_shell(self):
        self.assertIn("digest:bob:", self.troupe("cli", "addauth digest bob:secret; ask it who").stdout)


class WithoutActorPort(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"plugins": Tools.settings["plugins"], "actor-port": 0, "audit": '"log"', "enforce-auth-schemes": '["digest", "x509"]',
                "actors": '[{name="it", type="test.reporter", client-identity="x509:CN=ann"}]'}

    def test_the_client_of_an_actor_needs_no_port(self):
        client = self.client(auth_data=[("digest", "bob:secret")])
        harness.wait_until(lambda: client.exists("/it-1"), "the actor has created its znode")
        self.ensemble.server_log().wait_for(re.compile(r"user=\S*CN=ann\S*\s+ip=127.0.0.1\s+operation=create\s+znode=/it-1"))


if __name__ == "__main__":
    harness.main()
