"""Curator's recipes that stand on persistent watches, with Debian's Curator."""

import os
import shutil
import subprocess
import unittest

import harness

JARS = ["/usr/share/java/%s.jar" % name
        for name in ("curator-recipes", "curator-framework", "curator-client", "zookeeper", "guava", "slf4j-nop")]
PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "CuratorRecipes.java")


@unittest.skipUnless(shutil.which("javac") and all(map(os.path.exists, JARS)),
                     "needs Java 25 and Debian's package libcurator-recipes-java")
class Curator(harness.EnsembleTest):
    processes = True
    settings = {"container-check-interval": "1s"}  # A PersistentTtlNode is a container, which would stay for a minute.

    def test_its_recipes_work_also_while_a_node_is_killed(self):
        home = self.place(self.client())
        with subprocess.Popen(["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(JARS), PROGRAM, self.ensemble.connect, home],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              universal_newlines=True) as program:
            said = []
            for line in program.stdout:
                said.append(line)
                if line.startswith("kill the node of "):
                    self.ensemble.kill(self.node_of(line.split()[-1]))
                    program.stdin.write("\n")
                    program.stdin.flush()
        self.assertIn("all served\n", said, "".join(said[-40:]))

    def node_of(self, session):
        for node in self.ensemble.nodes:
            if "sid=%s," % session in harness.four_letter_word(self.ensemble.address(node), "cons"):
                return node
        raise AssertionError("no node has a client with the session " + session)


if __name__ == "__main__":
    harness.main()
