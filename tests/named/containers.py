"""Named actors in programs that are each process 1 of their own namespace, with TLS and logins: containers.py NAMED_TRIAL.

This program moves into a new network namespace. A program either shares that network, as in one pod, or has its own, with a port of
a bridge. The node listens on the loopback address of the test's network, which the other networks reach through the bridge.
"""

import collections
import ctypes
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import harness
import secured
from harness import wait_until
from kazoo.security import make_acl
from trial_process import Process

TRIAL = sys.argv.pop(1)
CLONE_NEWNET = 0x40000000
ROUTE_LOOPBACK = "/proc/sys/net/ipv4/conf/all/route_localnet"
IDS_PER_CUSTOMER = 21_000_000  # A multiple of the numbers of proxies and keys in trial.cpp.
ENDS = ("replied", "confused", "unknown", "undelivered")
CURE = "troupe::named::prepare"

# Runs in the new network of a program, as its process 1. The arguments are the number of the program, and the test's process.
JOIN_BRIDGE = f"""
ip link add eth0 type veth peer name port$0 netns /proc/$1/ns/net
nsenter --net=/proc/$1/ns/net ip link set port$0 master bridge0 up
echo 1 > {ROUTE_LOOPBACK}
ip address add 192.0.2.$0/24 dev eth0
ip link set eth0 up
ip route add 127.0.0.1 via 192.0.2.254
shift
exec "$@"
"""


def ip(arguments):
    subprocess.run(["ip", *arguments.split()], check=True)


class Containers(secured.SecuredTest):
    size = 1

    @classmethod
    def setUpClass(cls):
        os.environ["PATH"] += ":/usr/sbin"
        if not shutil.which("ip"):
            raise unittest.SkipTest("iproute2 is not installed")
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0 or subprocess.call("ip link set lo up".split()) != 0 \
                or not os.access(ROUTE_LOOPBACK, os.W_OK):
            raise unittest.SkipTest("no right to a network of one's own")
        pathlib.Path(ROUTE_LOOPBACK).write_text("1")
        ip("link add bridge0 address 02:00:00:00:00:01 up type bridge")
        ip("address add 192.0.2.254/24 dev bridge0")
        super().setUpClass()
        cls.programs = 0

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="named-")
        self.addCleanup(directory.cleanup)
        self.directory = directory.name
        self.admin = self.client(login="admin")
        self.acl = [make_acl("x509", "CN=app", all=True)]
        self.root = self.place(self.admin)
        for name in "office", "printers", "ledger":
            self.admin.create(f"{self.root}/{name}", acl=self.acl)

    def start(self, role, *settings, own_network):
        type(self).programs += 1
        number = self.programs
        host, port = self.ensemble.address(1)
        command = ["unshare", "--pid", "--kill-child"]
        if own_network:
            command += ["--net", "sh", "-ec", JOIN_BRIDGE, str(number), str(os.getpid())]
            settings += (f"host=192.0.2.{number}",)
        command += [TRIAL, role, f"{host}:{port + 1000}{self.root}", *settings, "ca=" + self.ensemble.ca,
                    "certificate=" + self.ensemble.certificate("app"), f"first-id={number * IDS_PER_CUSTOMER}",
                    "session-timeout=20", "buffer-timeout=600", "reply-timeout=600"]
        process = Process(command, os.path.join(self.directory, str(number)))
        process.port = f"port{number}"
        self.addCleanup(process.kill)
        _, pid, process.node_id = wait_until(lambda: process.lines("identity"), "the program has started")[0]
        self.assertEqual(pid, "1")
        return process

    def stop(self, process):
        process.child.stdin.close()
        self.assertEqual(process.child.wait(timeout=120), 0)

    def wait_for_service(self, *customers):
        """Each of the three proxies of each customer gets a reply to a request that is sent from now on."""
        for customer in customers:
            last = max((int(id) for _, id in customer.lines("sent")), default=0)
            wait_until(lambda: len({int(id) % 3 for _, id in customer.lines("replied") if int(id) > last}) == 3, "all proxies serve")

    def check_ends(self, customer):
        """Returns how many requests had each kind of end."""
        ends = customer.lines(*ENDS)
        self.assertEqual(sorted(int(id) for _, id in ends), [int(id) for _, id in customer.lines("sent")])
        self.assertEqual(customer.lines("confused"), [])
        return collections.Counter(end for end, _ in ends)

    def test_a_rolling_deployment_in_one_pod_fails_no_request_and_keeps_keys_in_order(self):
        servers = [self.start("server", own_network=False) for _ in range(2)]
        customers = [self.start("customer", own_network=False) for _ in range(2)]
        for old in list(servers):
            self.wait_for_service(*customers)
            servers.append(self.start("server", own_network=False))
            wait_until(lambda: servers[-1].lines("printed"), "the new server prints")
            self.stop(old)
        self.wait_for_service(*customers)
        for path in self.root + "/office", self.root + "/printers":
            self.assertEqual([self.admin.get_acls(f"{path}/{name}")[0] for name in self.admin.get_children(path)], [self.acl] * 2)
        for process in customers + servers[2:]:
            self.stop(process)

        for customer in customers:
            self.assertEqual(set(self.check_ends(customer)), {"replied"}, customer.lines("error")[:3])
        keys = collections.defaultdict(list)
        for _, id in sorted((int(at), int(id)) for server in servers for _, id, at in server.lines("printed")):
            if id % 3 == 2:
                keys[id // IDS_PER_CUSTOMER, id % 7].append(id)
        self.assertTrue(keys)
        for ids in keys.values():
            self.assertEqual(ids, sorted(ids))

    def test_programs_with_equal_node_ids_get_their_own_replies_or_the_cure(self):
        self.start("server", own_network=False)
        settings = ("prepare=no", "buffer-timeout=2", "reply-timeout=2")
        first = self.start("customer", *settings, own_network=False)
        self.wait_for_service(first)
        last_served = max(int(id) for _, id in first.lines("replied"))

        def later_errors():
            return [" ".join(line) for line in first.lines("error") if int(line[1]) > last_served]

        second = self.start("customer", *settings, own_network=False)
        self.assertEqual(first.node_id, second.node_id)
        self.wait_for_service(second)
        wait_until(later_errors, "the first customer misses a reply")
        for customer in first, second:
            self.stop(customer)
            self.check_ends(customer)
        self.assertEqual([line for line in later_errors() if CURE not in line], [])

    def test_a_cut_network_is_noticed_and_the_server_is_reached_again(self):
        """Both programs keep their sessions, and no timeout of a proxy passes, so only the heartbeats can end a request."""
        server = self.start("server", own_network=True)
        customer = self.start("customer", own_network=True)
        self.wait_for_service(customer)
        for process in server, customer:
            ip(f"link set {process.port} type bridge_slave isolated on")
        cut_at = time.monotonic()
        wait_until(lambda: customer.lines("unknown"), "the customer notices the cut")
        print(f"noticed after {time.monotonic() - cut_at:.1f} s")
        ip(f"link set {server.port} type bridge_slave isolated off")
        restored_at = time.monotonic()
        self.wait_for_service(customer)
        print(f"reached again after {time.monotonic() - restored_at:.1f} s")
        self.stop(customer)
        self.assertEqual(set(self.check_ends(customer)), {"replied", "unknown"})
        handled = [id for _, id, _ in server.lines("handled")]
        self.assertEqual(len(handled), len(set(handled)))


if __name__ == "__main__":
    harness.main()
