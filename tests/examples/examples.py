"""Every example runs as its README.md says, and prints what stands there (transcripts.py). The addresses of ./dev run are replaced by those
of an ensemble of this test's own, build/release by the build that is tested."""

import os
import subprocess
import sys
import unittest

SOURCE = os.environ["TROUPE_SOURCE"]
BUILD = os.environ["EXAMPLES_BUILD"]
sys.path.insert(0, os.path.join(SOURCE, "tests", "ensemble"))
import harness  # noqa: E402
from transcripts import blocks_of, local, pattern_of


class Examples(harness.EnsembleTest):
    processes = True
    settings = {
        "plugins": "[%s]" % ", ".join('"%s"' % os.path.join(os.path.abspath(BUILD), "examples", *plugin) for plugin in
                                      (("request_type", "libbank.so"), ("node_actor", "libtally.so"))),
        "actors": '[{name="tally", type="example.tally"}]',
    }

    def run_example(self, folder):
        with open(os.path.join(SOURCE, "examples", folder, "README.md")) as f:
            blocks = list(blocks_of(f.read()))
        self.assertTrue(blocks, "no console block")
        for command, expected in blocks:
            here = local(command, self.ensemble.base_port).replace("build/release", BUILD).replace("python3 ", sys.executable + " ")
            done = subprocess.run(here, shell=True, cwd=SOURCE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  universal_newlines=True, timeout=60)
            self.assertEqual(done.returncode, 0, "%s\n%s" % (command, done.stdout))
            self.assertRegex(done.stdout, pattern_of(expected), command)

    def test_work_queue_again(self):
        """No job of one run is left to the workers of the next."""
        for _ in range(2):
            self.run_example("work_queue")

    def test_teller_is_offered_until_it_gets_sigterm(self):
        client = self.client()
        nodes = local("127.0.0.1:3181", self.ensemble.base_port)
        with subprocess.Popen([os.path.join(BUILD, "examples", "request_type", "teller"), "--troupe.nodes=" + nodes]) as teller:
            try:
                harness.wait_until(lambda: client.exists("/tellers") and client.get_children("/tellers"), "the teller is offered")
            finally:
                teller.terminate()
            self.assertEqual(teller.wait(60), 0)
        self.assertEqual(client.get_children("/tellers"), [])

    def run_zookeeper_client(self, *command):
        return subprocess.check_output([*command, "127.0.0.1:%d" % self.ensemble.base_port], cwd=SOURCE, text=True, timeout=60)

    def test_kazoo_lock(self):
        self.assertEqual(self.run_zookeeper_client(sys.executable, "examples/lock.py"), "counter: 40, expected 40\n")

    def test_c_client(self):
        program = os.path.join(BUILD, "examples", "member")
        if not os.path.exists(program):
            self.skipTest("needs libzookeeper-mt-dev")
        self.assertRegex(self.run_zookeeper_client(program), r"^joined as /members/(m-\d+)\nmember: \1\n$")


def test_of(folder):
    return lambda self: self.run_example(folder)


for name in sorted(os.listdir(os.path.join(SOURCE, "examples"))):
    if os.path.exists(os.path.join(SOURCE, "examples", name, "README.md")):
        setattr(Examples, "test_" + name, test_of(name))


if __name__ == "__main__":
    unittest.main(verbosity=2)
