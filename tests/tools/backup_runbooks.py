"""Runs the shell blocks of docs/backup.md and of undelete as they are written. tests/release/disaster_runbooks.py has the rest of docs/disaster.md,
tests/tools/snapshot_command.py has the block with curl, and tests/tools/backup_timelines.py retires a timeline."""
import re
import subprocess
import unittest

import harness
from backup_failures import ScheduledBackups


def shell_blocks():
    """The lines of the shell blocks, by the heading above them."""
    blocks = {}
    for page in ("backup.md", "disaster.md"):
        for section in re.split(r"(?m)^##+ ", (harness.SOURCE / "docs" / page).read_text()):
            for block in re.findall(r"```sh\n(.*?)```", section, re.S):
                blocks.setdefault(section.splitlines()[0], []).extend(block.splitlines())
    return blocks


class Runbooks(ScheduledBackups):
    def run_line(self, line, into, zxid):
        ours = {"/etc/troupe/node.conf": self.ensemble.path(1, "node.conf"), "/var/lib/troupe": self.ensemble.data(1),
                "/backups": self.repository, "DIR": self.ensemble.directory, "[NAME]": "",
                "--server=...": f"--server={self.ensemble.host(1)}", "--into=...": f"--into={self.dir}/{into}",
                "0x30000a1f2": hex(zxid), "10 minutes": "0 minutes", "troupe ": f"{harness.EXECUTABLE} "}
        line = re.sub("|".join(map(re.escape, ours)), lambda found: str(ours[found[0]]), line)
        done = subprocess.run(line, shell=True, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=180)
        self.assertEqual(done.returncode, 0, f"{line}\n{done.stdout}{done.stderr}{self.ensemble.server_log().tail()}")

    def follow(self, heading, zxid=0):
        for number, line in enumerate(self.blocks.pop(heading)):
            self.run_line(line, number, zxid)

    def assert_every_node_has(self, data):
        self.ensemble.wait_for_all()
        for node in self.ensemble.nodes:
            client = self.client(node)
            client.sync("/")
            self.assertEqual(client.get("/app/config")[0], data)
            harness.close_client(client)

    def test_one_ensemble_goes_through_all_of_them(self):
        self.blocks = shell_blocks()
        self.start(3)
        client = self.client()
        self.wait_for_restore_test()
        client.create("/app/config", b"good", makepath=True)
        self.follow("List, verify and take backups by hand")
        self.follow("Turn on backups")
        self.follow("Pin a backup")

        undo_deletion, undo_write = self.blocks.pop("Undo a deletion or a bad write")
        client.delete("/app", recursive=True)
        self.run_line(undo_deletion, 0, 0)
        self.assert_every_node_has(b"good")
        bad = client.set("/app/config", b"bad").mzxid
        self.run_line(undo_write, 0, bad)
        self.archive(client)
        harness.close_client(client)
        self.assert_every_node_has(b"good")
        self.follow("Size of the repository")

        elsewhere = {"A node is down", "A disk is full", "No quorum", "Restore the ensemble", "Restore into a directory",
                     "In containers", "A backup as one file", "Two ensembles in one repository", "Encryption and key rotation"}
        self.assertEqual(set(self.blocks), elsewhere, "no test runs these blocks")


if __name__ == "__main__":
    unittest.main()
