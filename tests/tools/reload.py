"""SIGHUP reloads the configuration. Certificates are in certificates.py."""
import contextlib
import os
import signal
import unittest

import harness
from raw_client import EXISTS, path_and_watch
from single_node import SingleNodeTest


class Reload(SingleNodeTest):
    def test_the_log_level_changes_and_sessions_stay(self):
        self.start()
        self.assertNotIn("[logger]", self.log_file.read_text())
        client = self.session()
        # The level hides the end of this reload. No other key depends on this one, so its warning is the last line.
        self.configure('log-level = "warn"\nsnapshot-distance = 7')
        self.reload("'snapshot-distance' has changed, which needs a restart")
        self.configure('log-level = "info"')
        logged = self.reload()
        self.assertNotIn("needs a restart", logged)
        self.assertEqual(self.log.wait_for("reload complete").count("reload complete"), 1, "the level warn did not suppress the first one")
        self.assertEqual(client.request(EXISTS, path_and_watch("/"))[0], 0)
        self.stop()

    def test_the_keys_of_caf_s_groups_are_named(self):
        self.start('[logger]\nfile-name = "caf.log"')
        self.wait_for_line("the group [logger] has no effect")
        self.configure('[logger]\nfile-name = "caf.log"\n[scheduler]\nmax-threads = 3')
        self.assertNotIn("'logger.", self.reload("'scheduler.max-threads' has changed, which needs a restart"))
        self.stop()
        for command in ("node", f"--config-file={self.configure()}"), ("up", f"--dir={self.dir}/up", f"--base-port={self.port}"):
            self.assert_refused(harness.run(*command, "--set=scheduler.max-threads=3"), "under [scheduler] in the node's configuration file")

    def test_a_reload_while_the_node_first_reads_its_configuration_waits_for_the_start(self):
        pipe = self.dir / "slow.conf"
        os.mkfifo(pipe)
        self.spawn(f"--config-file={pipe}")

        def open_if_read():
            with contextlib.suppress(OSError):
                return os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)

        with open(harness.wait_until(open_if_read, "the node opens its configuration"), "wb", buffering=0) as writer:
            os.replace(self.configure(), pipe)
            writer.write(pipe.read_bytes())
            self.node.send_signal(signal.SIGHUP)
        self.wait_for_line("reload complete")
        self.stop()

    def test_a_bad_file_changes_nothing(self):
        self.start()
        self.configure('log-level = "error"\nmax-conections = 5')
        self.assertIn("unknown key 'max-conections'", self.reload("nothing was changed"))
        (self.dir / "node.conf").unlink()
        self.assertIn("node.conf", self.reload("nothing was changed"))
        log = self.log.from_now()
        self.stop()
        log.wait_for(" info ")


unittest.main()
