"""Stands in for CoreDNS: answers for the pods of headless services, from the EndpointSlices of the namespace `default`."""

import socket
import struct
import threading
import time

from control_plane import ControlPlane

HEADER_BYTES = 12
TYPE_A = 1
AUTHORITATIVE_ANSWER = 0x8580
NO_SUCH_NAME = 3
TTL_S = 5


def addresses(api: ControlPlane) -> dict[str, str]:
    found = {}
    for part in api.call("GET", "endpointslices", group="apis/discovery.k8s.io/v1")["items"]:
        service = part["metadata"]["labels"]["kubernetes.io/service-name"]
        for endpoint in part["endpoints"] or []:
            if "hostname" in endpoint and endpoint["conditions"]["ready"]:
                found[f"{endpoint['hostname']}.{service}.default.svc.cluster.local"] = endpoint["addresses"][0]
    return found


def answer(query: bytes, known: dict[str, str]) -> bytes:
    labels = []
    position = HEADER_BYTES
    while length := query[position]:
        labels.append(query[position + 1:position + 1 + length].decode())
        position += 1 + length
    question = query[HEADER_BYTES:position + 5]
    kind, = struct.unpack_from("!H", query, position + 1)
    address = known.get(".".join(labels))
    record = b""
    if address and kind == TYPE_A:
        # The record's name is a pointer to the question.
        record = struct.pack("!HHHIH", 0xc000 | HEADER_BYTES, TYPE_A, 1, TTL_S, 4) + socket.inet_aton(address)
    flags = AUTHORITATIVE_ANSWER | (0 if address else NO_SUCH_NAME)
    return query[:2] + struct.pack("!5H", flags, 1, bool(record), 0, 0) + question + record


def serve(api: ControlPlane, address: str) -> None:
    """Serves until the program ends. Like CoreDNS's cache, it may give an outdated answer for a few seconds."""
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((address, 53))

    def loop() -> None:
        known: dict[str, str] = {}
        expiry = 0.0
        while True:
            query, client = server.recvfrom(512)
            if time.monotonic() > expiry:
                known = addresses(api)
                expiry = time.monotonic() + TTL_S
            server.sendto(answer(query, known), client)
    threading.Thread(target=loop, daemon=True).start()
