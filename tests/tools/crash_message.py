"""What a node says that dies of a signal: LMDB, which trusts its files, may do that on damaged ones."""
import signal
import unittest

from single_node import SingleNodeTest


class CrashMessage(SingleNodeTest):
    def dies_of(self, number):
        node = self.start()
        self.session()  # Its transaction follows those of the start, whose lines must not come after the message.
        self.log.flushed()
        node.send_signal(number)
        self.assertEqual(node.wait(60), -number)
        last = self.log.flushed().splitlines()[-1]
        self.assertIn(signal.Signals(number).name, last)
        self.assertIn(str(self.dir / "data"), last)
        self.assertIn("Start it again", last)
        self.assertNotRegex(last, "disk|move", "nothing shows that the disk is to blame")

    def test_a_node_that_dies_of_a_memory_fault_says_so_without_blaming_the_disk(self):
        self.dies_of(signal.SIGSEGV)
        self.dies_of(signal.SIGBUS)

    def test_so_does_one_that_fails_an_assertion(self):
        self.dies_of(signal.SIGABRT)


if __name__ == "__main__":
    unittest.main()
