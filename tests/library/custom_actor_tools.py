"""What an operator does with a plug-in: `troupe up` again, `troupe status`, and `ask` in the shell. custom_actor_tools.py REPORTER_PLUGIN"""

import json
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "ensemble"))
import harness  # noqa: E402

PLUGIN = os.path.abspath(sys.argv.pop(1))


class Tools(harness.EnsembleTest):
    size = 1
    processes = True
    settings = {"plugins": '["%s"]' % PLUGIN,
                "actors": '[{name="it", type="test.reporter", client-identity="digest:ann", client-password-file="node.conf"}]'}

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
        expected = [{"kind": "actor", "name": "it", "state": "working"}, {"kind": "plug-in", "name": name, "state": "working"}]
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


if __name__ == "__main__":
    harness.main()
