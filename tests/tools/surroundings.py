"""What a node's machine and its service manager do to it, and it to them: surroundings.py NAME_SERVER FULL_KERNEL, two libraries."""
import fcntl
import json
import os
import re
import resource
import select
import signal
import socket
import struct
import subprocess
import sys
import unittest
import urllib.request

import harness
from raw_client import CREATE, GET_DATA, RawClient, create_body, path_and_watch

NAME_SERVER = os.path.abspath(sys.argv.pop(1))
FULL_KERNEL = os.path.abspath(sys.argv.pop(1))


def has_ipv6():
    try:
        with socket.socket(socket.AF_INET6) as s:
            s.bind(("::1", 0))
            return True
    except OSError:
        return False


def health(address, port):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return direct.open(f"http://{address}:{port}/healthz", timeout=60).read()


class NodeTest(harness.CommandTest):
    def start(self, text, **more):
        self.log = self.dir / "log"
        with open(self.log, "wb") as log:
            node = subprocess.Popen([harness.EXECUTABLE, "node", f"--config-file={self.write(text)}"], stdin=subprocess.DEVNULL,
                                    stderr=log, **more)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        return node

    def wait_for_line(self, node, *words):
        harness.ServerLog(self.log).wait_until(lambda text: any(all(word in line for word in words) for line in text.splitlines()),
                                               f"a line has {words}", meanwhile=lambda: self.assertIsNone(node.poll()), deadline_s=60)


class Surroundings(NodeTest):
    def test_the_http_port_accepts_again_after_an_error_of_accept(self):
        base = harness.free_ports(2)
        no_memory = self.dir / "no-memory"
        no_memory.touch()
        node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {base}\nhttp-port = {base + 1}\n',
                          env=dict(os.environ, LD_PRELOAD=FULL_KERNEL, NO_MEMORY=str(no_memory)))
        self.wait_for_line(node, "node 1 leads epoch")
        with socket.create_connection(("127.0.0.1", base + 1)):
            self.wait_for_line(node, "HTTP port: cannot accept connections: Cannot allocate memory")
        no_memory.unlink()
        self.assertEqual(health("127.0.0.1", base + 1), b"ok\n")

    def test_a_file_system_without_shared_memory_maps_is_named(self):
        node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {harness.free_ports(1)}\n',
                          env=dict(os.environ, LD_PRELOAD=FULL_KERNEL, NO_SHARED_MAPS=str(self.dir)))
        self.assertNotEqual(node.wait(harness.PATIENCE_S), 0)
        kind = subprocess.check_output(["df", "--output=fstype", self.dir], text=True).split()[-1]
        self.assertRegex(self.log.read_text(), rf"\({kind} at /.*shared memory maps.*ext4")

    def test_one_wildcard_certificate_fits_the_short_names_of_pods(self):
        base = harness.free_ports(4)
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "--server-auth", "*.late")[0], 0)
        members = f'members = [{{id = 1, address = "pod-0.late:{base + 2}"}}, {{id = 2, address = "pod-1.late:{base + 3}"}}]'
        for n in 1, 2:
            node = self.start(f'[troupe]\nid = {n}\ndata-dir = "data{n}"\nballast = false\nclient-port = {base + n - 1}\n{members}\n'
                              'peer-tls-certificate = "*.late.pem"\npeer-tls-ca = "ca.pem"\n',
                              env=dict(os.environ, LD_PRELOAD=NAME_SERVER, LATE_NAMES=str(self.dir)))
            self.wait_for_line(node, "listening for peers at ")
            if n == 1:
                self.log.rename(self.dir / "first-log")
        self.wait_for_line(node, "connection with node 1", "is up, with TLS")

    def test_a_node_waits_for_its_own_name_to_be_known(self):
        base = harness.free_ports(1)
        known = self.dir / "known"
        node = self.start(f'''[troupe]
data-dir = "data"
ballast = false
client-port = {base}
peer-secret-required = false
http-address = "me.late"
http-port = {base + 1000}
members = [{{id = 1, address = "me.late:{base + 500}"}}, {{id = 2, address = "other.late:{base + 501}", role = "observer"}}]
''', env=dict(os.environ, LD_PRELOAD=NAME_SERVER, LATE_NAMES=str(known)))
        self.wait_for_line(node, "the host of 'peer-address' (me.late) is unknown", "waiting until the name resolves")
        known.touch()
        self.wait_for_line(node, "listening for peers at ", "127.0.0.1")
        self.wait_for_line(node, "peers on other machines cannot reach this node", "which is what me.late resolves to")
        for address in ("127.0.0.1", "::1") if has_ipv6() else ("127.0.0.1",):
            socket.create_connection((address, base + 500), timeout=10).close()
            self.assertEqual(health(f"[{address}]" if ":" in address else address, base + 1000), b"ok\n")

    def test_a_node_waits_while_its_name_has_its_old_address_and_logs_that_as_json(self):
        updated = self.dir / "updated"
        elsewhere = "192.0.2.1"  # The node only tries to bind it.
        text = f'[troupe]\ndata-dir = "da\\"ta"\nballast = false\nclient-port = {harness.free_ports(1)}\nlog-format = "json"\n'
        self.assert_refused(harness.run("node", f"--config-file={self.write(text)}", f"--set=client-address={elsewhere}"), "cannot listen")
        node = self.start(text + 'client-address = "me.late"\n',
                          env=dict(os.environ, LD_PRELOAD=NAME_SERVER, LATE_NAMES=str(updated), OLD_ADDRESS=elsewhere))
        self.wait_for_line(node, "(me.late) has no address of this machine")
        updated.touch()
        self.wait_for_line(node, "node 1 leads epoch")
        node.terminate()
        self.assertEqual(node.wait(), 0)
        lines = [json.loads(line) for line in self.log.read_text().splitlines()]
        self.assertEqual({tuple(line) for line in lines}, {("time", "level", "message")})
        self.assertEqual(lines[0]["level"], "warning")
        self.assertTrue(any('da"ta' in line["message"] for line in lines), lines)

    def test_a_kernel_without_room_costs_the_links_that_it_refuses_and_nothing_else(self):
        base = harness.free_ports(2)
        no_watches, no_memory = self.dir / "no-watches", self.dir / "no-memory"
        node = self.start(f'''[troupe]
id = 2
data-dir = "data"
ballast = false
client-port = {base}
members = [{{id = 1, address = "127.0.0.1:{base + 500}"}}, {{id = 2, address = "127.0.0.1:{base + 501}"}}]
''', env=dict(os.environ, LD_PRELOAD=FULL_KERNEL, NO_WATCHES=str(no_watches), NO_MEMORY=str(no_memory)))
        self.wait_for_line(node, f"cannot connect to node 1 (127.0.0.1:{base + 500})")
        no_watches.touch()
        self.wait_for_line(node, "cannot connect to", "cannot add the connection to epoll")
        with socket.create_connection(("127.0.0.1", base + 501), timeout=60) as refused:
            self.assertEqual(refused.recv(1), b"")
        no_memory.touch()
        with socket.create_connection(("127.0.0.1", base + 501), timeout=60):
            self.wait_for_line(node, "peer port: Cannot allocate memory")
        no_watches.unlink()
        no_memory.unlink()
        with socket.create_connection(("127.0.0.1", base), timeout=60) as s:
            s.sendall(b"ruok")
            self.assertEqual(s.recv(16), b"imok")

    def test_all_addresses_are_those_of_ipv6_too(self):
        if not has_ipv6():
            self.skipTest("this machine has no IPv6")
        port = harness.free_ports(1)
        # In a network of its own, whose only addresses are those of loopback.
        inside = subprocess.run(["unshare", "--net", sys.executable, "-B", __file__, NAME_SERVER, FULL_KERNEL, "AllAddresses"],
                                env=dict(os.environ, PORT=str(port)), stderr=subprocess.PIPE, text=True)
        if "unshare" in inside.stderr.split("\n")[0]:
            self.skipTest("no right to a network of one's own")
        self.assertEqual(inside.returncode, 0, inside.stderr)

    def test_clients_that_ask_for_much_leave_a_node_within_its_memory(self):
        port, memory = harness.free_ports(1), 256 << 20
        node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {port}\nmemory = "{memory}B"\n'
                          'max-client-connections = 0\n')
        self.wait_for_line(node, "node 1 leads epoch")

        def connected():
            client = RawClient(("127.0.0.1", port))
            self.addCleanup(client.socket.close)
            client.connect(timeout_ms=30000)
            return client

        def ask_often(client, times):
            return [client.send_request(GET_DATA, path_and_watch("/megabyte")) for _ in range(times)]

        reader = connected()
        self.assertEqual(reader.request(CREATE, create_body("/megabyte", bytes(1000000)))[0], 0)
        for xid in ask_often(reader, 128):
            self.assertEqual(reader.reply(xid)[0], 0)
        greedy = [connected() for _ in range(200)]
        harness.pause_and_wait(node.pid)  # so that it finds all their requests at once
        for client in greedy:
            ask_often(client, 10)
        node.send_signal(signal.SIGCONT)
        for client in greedy:
            select.select([client.socket], [], [], 60)
        self.assertEqual(connected().request(GET_DATA, path_and_watch("/megabyte"))[0], 0)
        with open(f"/proc/{node.pid}/status") as status:
            most = int(re.search(r"VmHWM:\s*(\d+) kB", status.read())[1]) << 10
        self.assertLess(most, memory)

    def test_a_limit_of_file_sizes_is_named(self):
        def small_files():
            resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, 1 << 20))

        node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {harness.free_ports(1)}\n',
                          preexec_fn=small_files)
        self.assertEqual(node.wait(60), 2)
        self.assertIn("File too large", self.log.read_text())
        self.assertIn("ulimit -f", self.log.read_text())

    def test_a_service_manager_hears_that_the_node_is_ready_lives_and_ends(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(self.dir / "notify"))
            manager.settimeout(60)
            node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {harness.free_ports(1)}\n',
                              env=dict(os.environ, NOTIFY_SOCKET=str(self.dir / "notify"), WATCHDOG_USEC="200000"))
            while (first := manager.recv(4096).decode().splitlines()) == ["WATCHDOG=1"]:
                pass
            self.assertEqual(first[:2], ["READY=1", "WATCHDOG=1"])
            while "STATUS=leading" not in manager.recv(4096).decode():
                pass
            node.send_signal(signal.SIGTERM)
            while manager.recv(4096) != b"STOPPING=1":
                pass
            self.assertEqual(node.wait(60), 0)

    def test_a_node_pings_the_watchdog_while_it_waits_for_its_name(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(self.dir / "notify"))
            manager.settimeout(60)
            node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {harness.free_ports(1)}\nclient-address = "me.late"\n',
                              env=dict(os.environ, NOTIFY_SOCKET=str(self.dir / "notify"), WATCHDOG_USEC="200000", LD_PRELOAD=NAME_SERVER,
                                       LATE_NAMES=str(self.dir / "never")))
            self.wait_for_line(node, "waiting until the name resolves")
            for _ in range(20):  # More than the socket can hold.
                self.assertEqual(manager.recv(4096), b"WATCHDOG=1")


@unittest.skipUnless("PORT" in os.environ, "run by test_all_addresses_are_those_of_ipv6_too")
class AllAddresses(NodeTest):
    def test_both_families(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            up_and_running = 0x41
            fcntl.ioctl(s, 0x8914, struct.pack("16sh14x", b"lo", up_and_running))  # SIOCSIFFLAGS
        port = int(os.environ["PORT"])
        node = self.start(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-address = "0.0.0.0"\nclient-port = {port}\n'
                          f'http-address = "0.0.0.0"\nhttp-port = {port + 1000}\n')
        self.wait_for_line(node, "node 1 leads epoch")
        for address in ("127.0.0.1", "[::1]"):
            self.assertEqual(health(address, port + 1000), b"ok\n")
        for address in ("127.0.0.1", "::1"):
            with socket.create_connection((address, port), timeout=10) as s:
                s.sendall(b"ruok")
                self.assertEqual(s.recv(16), b"imok")


unittest.main()
