"""The names by which the tests of this folder know the harness."""
import harness

TROUPE = harness.EXECUTABLE
SOURCE = harness.SOURCE
TestCase = harness.CommandTest
free_base_port = harness.free_ports
is_free = harness.is_free
run = harness.run
