"""Named actors in programs that are each process 1 of their own namespace, with TLS and logins: containers.py NAMED_TRIAL.

This program moves into a new network namespace. A program either shares that network, as in one pod, or has its own, with a port of
a bridge. The node listens on the loopback address of the test's network, which the other networks reach through the bridge.
The kernel may lack netem, so a slow link leads through VDE's wirefilter.
"""

import collections
import ctypes
import os
import pathlib
import re
import shutil
import socket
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
DELAY_MS = 10

# Runs in the new network of a program, as its process 1. The arguments are the number of the program, the test's process and the bridge.
JOIN_BRIDGE = f"""
ip link add eth0 type veth peer name port$0 netns /proc/$1/ns/net
nsenter --net=/proc/$1/ns/net ip link set port$0 master $2 up
echo 1 > {ROUTE_LOOPBACK}
ip address add 192.0.2.$0/24 dev eth0
ip link set eth0 up
ip route add 127.0.0.1 via 192.0.2.254
shift 2
exec "$@"
"""


def ip(arguments):
    subprocess.run(["ip", *arguments.split()], check=True)


def output_of(command):
    return subprocess.check_output(command.split(), text=True)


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

    def slow_link(self, number):
        """Returns a new bridge that reaches bridge0 with a delay in each direction, at 100 Mbit/s."""
        if not shutil.which("wirefilter") or not shutil.which("vde_switch"):
            self.skipTest("vde-switch and vde-wirefilter are not installed")
        bridge, near, far = (f"{name}{number}" for name in ("slow", "near", "far"))
        ip(f"link add {bridge} up type bridge")
        for tap, master in (near, bridge), (far, "bridge0"):
            ip(f"tuntap add {tap} mode tap")
            ip(f"link set {tap} master {master} up")
        hub = os.path.join(self.directory, bridge)
        self.run_until_end("vde_switch", "--hub", "--tap", near, "--sock", hub)
        # The hub's socket exists before it listens, and wirefilter exits if it is refused.
        wait_until(lambda: hub + "/ctl" in output_of("ss --listening --unix"), "the hub listens")
        self.run_until_end("wirefilter", "-v", f"{hub}:tap://{far}", "-d", str(DELAY_MS), "-b", "12500000")
        for tap in near, far:
            wait_until(lambda: "state forwarding" in output_of(f"bridge link show dev {tap}"), f"the link {tap} is up")
        return bridge

    def run_until_end(self, *command):
        child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        self.addCleanup(child.communicate)
        self.addCleanup(child.kill)

    def start(self, role, *settings, own_network, is_slow=False, tls=True, certificate=None, root=""):
        """With `tls`, the program reaches other programs with `certificate`, or else with the one with which it logs in."""
        type(self).programs += 1
        number = self.programs
        host, port = self.ensemble.address(1)
        command = ["unshare", "--pid", "--kill-child"]
        if own_network:
            bridge = self.slow_link(number) if is_slow else "bridge0"
            command += ["--net", "sh", "-ec", JOIN_BRIDGE, str(number), str(os.getpid()), bridge]
            settings += (f"host=192.0.2.{number}",)
        if tls:
            settings += ("actor-certificate=" + (certificate or self.ensemble.certificate("app")),)
        command += [TRIAL, role, f"{host}:{port + 1000}{self.root}{root}", *settings, "ca=" + self.ensemble.ca,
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
        self.assertIn("middleman.connection-timeout", customer.lines("error")[0])
        handled = [id for _, id, _ in server.lines("handled")]
        self.assertEqual(len(handled), len(set(handled)))

    def start_peers(self):
        """Two programs that will send to each other. Both have slow links, so they learn each other's address at the same time."""
        peers = [self.start("peer", f"own=/{own}", f"other=/{other}", own_network=True, is_slow=True)
                 for own, other in (("office", "printers"), ("printers", "office"))]
        for name in "office", "printers":
            wait_until(lambda: self.admin.get_children(f"{self.root}/{name}"), "the peer is registered")
        return peers

    def test_a_rolling_deployment_over_slow_links_fails_no_request(self):
        old = self.start("server", own_network=True, is_slow=True)
        customer = self.start("customer", own_network=True)
        self.wait_for_service(customer)
        new = self.start("server", own_network=True, is_slow=True)
        wait_until(lambda: new.lines("printed"), "the new server prints")
        self.stop(old)
        self.wait_for_service(customer)
        self.stop(customer)
        self.assertEqual(set(self.check_ends(customer)), {"replied"}, customer.lines("error")[:3])

    def test_a_stop_waits_until_the_last_messages_have_crossed_a_slow_link(self):
        sender, receiver = self.start_peers()
        sender.send(500, 20_000)
        self.stop(sender)
        self.assertEqual(sender.lines("stopped", "log"), [["stopped", "0", "0"]])
        self.stop(receiver)
        self.assertEqual(receiver.lines("received"), [["received", str(id), "20000"] for id in range(1, 501)])

    def test_a_stop_reports_a_receiver_that_has_not_confirmed(self):
        sender, receiver = self.start_peers()
        sender.send(1, 1)
        wait_until(lambda: receiver.lines("received"), "the peers are connected")
        ip(f"link set {receiver.port} down")
        sender.send(1, 1)
        self.stop(sender)
        self.assertEqual(sender.lines("stopped"), [["stopped", "0", "1"]])
        self.assertIn("the stop got no confirmation from 192.0.2.", " ".join(sender.lines("log")[-1]))

    def test_programs_that_dial_each_other_together_connect_after_few_dials(self):
        peers = self.start_peers()
        before = [peer.dials() for peer in peers]
        began = time.monotonic()
        for peer in peers:
            peer.send(1, 1)
        wait_until(lambda: all(peer.lines("received") for peer in peers), "both have a message")
        dials = [peer.dials() - earlier for peer, earlier in zip(peers, before)]
        print(f"connected after {time.monotonic() - began:.1f} s and {dials} dials")
        self.assertLessEqual(max(dials), 3)

    def test_a_program_without_a_certificate_of_the_ca_gets_no_reply_and_disturbs_nobody(self):
        server = self.start("server", own_network=False)
        customer = self.start("customer", own_network=False)
        self.wait_for_service(customer)
        printers = self.root + "/printers"
        entry = self.admin.get(f"{printers}/{self.admin.get_children(printers)[0]}")[0].decode()
        address = harness.parse(re.search(r"address=(.*)", entry)[1])[0]
        for client, is_admitted in ("app", True), (None, False):
            context = self.ensemble.tls_context(client)
            context.check_hostname = False
            with context.wrap_socket(socket.create_connection(address, 60)) as stream:
                if is_admitted:
                    self.assertTrue(stream.recv(1))
                else:
                    self.assertRaises(OSError, stream.recv, 1)

        # A program of release 0.9.0 does not read the line "tls=1", and dials in clear text.
        for name in "office", "printers":
            self.admin.create(f"{self.root}/old/{name}/troupe-x-lease-1", entry.replace("tls=1\n", "").encode(), makepath=True)
        foreign = os.path.join(self.directory, "foreign")
        self.ensemble.tool("certs", "--dir=" + foreign, "--server-auth", "intruder")
        strangers = {"uses TLS, but this program does not": {"tls": False},
                     "if that port uses TLS": {"tls": False, "root": "/old"},
                     "Check the certificate's CA": {"certificate": foreign + "/intruder.pem"}}
        for reason, options in strangers.items():
            stranger = self.start("customer", "buffer-timeout=1", own_network=False, **options)
            wait_until(lambda: [line for line in stranger.lines("error") if reason in " ".join(line)], "an error says: " + reason)
            self.stop(stranger)
            self.assertEqual(set(self.check_ends(stranger)), {"undelivered"})
        self.stop(customer)
        self.assertEqual(set(self.check_ends(customer)), {"replied"}, customer.lines("error")[:3])
        self.assertEqual(len(server.lines("handled")), len(customer.lines("replied")))


if __name__ == "__main__":
    harness.main()
