"""No caller of the HTTP ports can take the node's memory, lock out a probe, or keep the node from stopping."""
import gzip
import json
import re
import select
import socket
import unittest

import harness
from raw_client import CREATE, create_body
from single_node import SingleNodeTest

MIB = 1 << 20


def post(path, *headers):
    return "\r\n".join([f"POST {path} HTTP/1.1", "Host: 127.0.0.1", *headers, "", ""]).encode()


class HttpLimits(SingleNodeTest):
    def start(self, more=""):
        self.http = self.port + 1
        super().start(f"http-port = {self.http}\n{more}")

    def exchange(self, *pieces, port=None, half_close=False):
        """(status, body); status 0 if the node closed the connection without a response."""
        with self.connect(port or self.http) as caller:
            try:
                for piece in pieces:
                    caller.sendall(piece)
                if half_close:
                    caller.shutdown(socket.SHUT_WR)
                answer = caller.makefile("rb").read()
            except ConnectionError:
                answer = b""
        return (int(answer.split()[1]), answer.partition(b"\r\n\r\n")[2]) if answer else (0, b"")

    def get(self, path, *headers, **options):
        return self.exchange("\r\n".join([f"GET {path} HTTP/1.1", "Host: 127.0.0.1", *headers, "", ""]).encode(), **options)

    def peak_mib(self):
        with open(f"/proc/{self.node.pid}/status") as status:
            return int(re.search(r"VmHWM:\s*(\d+)", status.read())[1]) // 1024

    def test_large_requests_are_refused_and_not_kept(self):
        self.start()
        block = b"x" * MIB
        packed = gzip.compress(bytes(64 * MIB), 1)
        for name, pieces, statuses in (
                ("length", [post("/x", f"Content-Length: {64 * MIB}"), *[block] * 64], {413}),
                ("chunks", [post("/x", "Transfer-Encoding: chunked"), *[b"100000\r\n" + block + b"\r\n"] * 64, b"0\r\n\r\n"], {413}),
                ("gzip", [post("/x", "Content-Encoding: gzip", f"Content-Length: {len(packed)}"), packed], {415}),
                ("line", [b"GET /", *[block] * 64], {414, 431}),
                ("headers", [b"GET / HTTP/1.1\r\n", *[b"A: " + b"b" * 4000 + b"\r\n"] * 16000], {431})):
            with self.subTest(name):
                before = self.peak_mib()
                status = self.exchange(*pieces, half_close=name in ("line", "headers"))[0]
                self.assertLess(self.peak_mib() - before, 32)
                self.assertIn(status, statuses)

    def test_a_body_may_have_the_size_of_a_request_and_no_more(self):
        self.start('max-request-size = "4KiB"')
        for size, status in (4096, 404), (4097, 413):
            self.assertEqual(self.exchange(post("/x", f"Content-Length: {size}"), bytes(size))[0], status)
            chunk = b"%x\r\n%s\r\n0\r\n\r\n" % (size, bytes(size))
            self.assertEqual(self.exchange(post("/x", "Transfer-Encoding: chunked"), chunk)[0], status)

    def test_unfinished_bodies_have_a_common_limit(self):
        self.start('max-request-size = "4KiB"')
        uploads = [self.connect(self.http) for _ in range(4)]
        for upload in uploads:
            upload.sendall(post("/x", "Content-Length: 4096") + bytes(4095))
        small = post("/x", "Content-Length: 5") + bytes(5)
        harness.wait_until(lambda: self.exchange(small)[0] == 503, "one more body is refused")
        uploads[0].close()
        harness.wait_until(lambda: self.exchange(small)[0] == 404, "a body is accepted again")

    def test_ranges_do_not_multiply_a_response(self):
        self.start()
        self.assertEqual(self.get("/healthz", "Range: bytes=" + ",".join(["0-"] * 500)), (200, b"ok\n"))

    def test_slow_callers_are_displaced_and_hold_up_neither_a_probe_nor_the_stop(self):
        self.start()
        slow = []
        for _ in range(80):
            slow.append(self.connect(self.http))
            slow[-1].sendall(b"GET /healthz HTTP/1.0\r\n")
        self.assertEqual(self.get("/healthz"), (200, b"ok\n"))
        self.assertEqual(select.select(slow[-1:], [], [], 0)[0], [], "the probe had to wait for a timeout")
        self.assertEqual(len(select.select(slow[:17], [], [], 0)[0]), 17, "the port holds more than 64 connections")
        self.node.terminate()

        def has_stopped():
            try:
                slow[-1].sendall(b"A: b\r\n")
            except ConnectionError:
                pass
            return self.node.poll() is not None
        harness.wait_until(has_stopped, "the node stops while a caller keeps sending", pause_s=0.1)
        self.assertEqual(self.node.returncode, 0)

    def test_a_request_has_a_deadline_although_bytes_keep_coming(self):
        self.start()
        slow = self.connect(self.http)
        slow.sendall(b"GET /healthz HTTP/1.0\r\nA: ")

        def is_closed():
            try:
                slow.sendall(b"b")
            except ConnectionError:
                return True
        harness.wait_until(is_closed, "the node closes the connection", pause_s=0.5)

    def test_a_caller_that_has_closed_its_sending_half_gets_its_response(self):
        self.start()
        for _ in range(20):
            self.assertEqual(self.get("/healthz", half_close=True), (200, b"ok\n"))

    def test_probes_need_no_host_and_take_options(self):
        self.start()
        self.assertEqual(self.exchange(b"OPTIONS /readyz HTTP/1.0\r\n\r\n"), (200, b"ok\n"))
        self.assertEqual(self.exchange(b"HEAD /readyz HTTP/1.0\r\n\r\n"), (200, b""))
        status, text = self.exchange(b"GET /commands/ruok HTTP/1.0\r\n\r\n")
        self.assertEqual((status, json.loads(text)), (200, {"command": "ruok", "error": None}))

    def test_a_large_response_arrives_complete(self):
        self.start()
        self.session().request(CREATE, create_body("/large", bytes(1_000_000)))
        status, text = self.get("/console/api/znode?path=/large")
        self.assertEqual((status, len(json.loads(text)["data"])), (200, 1_333_336))

    def test_unread_responses_have_a_common_limit(self):
        self.start('max-request-size = "16MiB"')
        self.session().request(CREATE, create_body("/large", bytes(9 * MIB)))  # 12 MiB in base64
        callers = [self.connect(self.http) for _ in range(3)]
        for caller in callers:
            self.log.assert_lacks("unread responses exceed")
            caller.sendall(b"GET /console/api/znode?path=/large HTTP/1.0\r\nHost: localhost\r\n\r\n")
            self.assertEqual(caller.recv(4), b"HTTP")
        self.wait_for_line("unread responses exceed 32 MiB")
        self.assertEqual([len(caller.makefile("rb").read()) > 12 * MIB for caller in callers], [False, True, True])

    def test_the_metrics_port_opens_beside_the_admin_port_at_its_own_address(self):
        self.start(f'metrics-port = {self.port + 2}\nmetrics-address = "127.0.0.2"\nhttp-commands-path = "/admin"')
        self.assertRaises(ConnectionRefusedError, self.connect, self.port + 2)
        for path, status in ("/metrics", 200), ("/healthz", 200), ("/admin/ruok", 404), ("/", 404), ("/why?slow", 404):
            with socket.create_connection(("127.0.0.2", self.port + 2), timeout=harness.PATIENCE_S) as caller:
                caller.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
                self.assertEqual(int(caller.makefile().read().split()[1]), status, path)
        self.assertEqual([self.get(path)[0] for path in ("/admin/ruok", "/commands/ruok", "/metrics")], [200, 404, 200])

    def test_the_metrics_port_opens_without_the_admin_port(self):
        SingleNodeTest.start(self, f"metrics-port = {self.port + 2}")
        harness.Metrics.at_url(f"http://127.0.0.1:{self.port + 2}/metrics").wait_for("troupe_leading", equal=1)
        self.stop()


unittest.main()
