"""Each shipped set-up that demands a login is started, and a caller without a credential tries every protocol at every port that it opens.

The znode that the caller looks for has the open ACL, so only the login protects it. tests/ensemble/disclosure.py tests the ACLs."""
import base64
import concurrent.futures
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
import unittest

import harness
import raw_client as raw
import yaml
from kazoo.client import KazooClient
from secured import SecuredEnsemble
from zookeeper_files import write_server
from zookeeper_node import ZooCfgTest

HELM = shutil.which(harness.SOURCE / "build/helm/bin/helm") or shutil.which("helm")
IMAGE_PATH = re.compile(r"(?<![\w/*}])/((var/lib|etc/troupe|opt/bitnami|bitnami|data|datalog|conf|proc|dev/shm)\b|dev/\*)")
SASL = {"sasl_options": {"mechanism": "DIGEST-MD5", "username": "ann", "password": "secret"}}
PARENT, ZNODE, DATA = "/app", "/app/hidden-name", b"hidden data"
LISTENING = "0A"
# The caller knows the path of ZNODE, but not that of its sibling.
SIBLING = "unknown-name"
MARKERS = DATA, base64.b64encode(DATA), SIBLING.encode()

# An HTTP port waits for the end of a request in another protocol, unless that request exceeds its limit for headers.
PADDING = b"x" * 40_000
REQUESTS = [(raw.GET_DATA, raw.path_and_watch(ZNODE)), (raw.GET_CHILDREN, raw.path_and_watch(PARENT)),
            (raw.SET_DATA, raw.string(ZNODE) + raw.string(DATA) + struct.pack(">i", -1)), (raw.CLOSE, PADDING)]
ROUTES = ["/commands/dump", "/commands/watches", "/commands/watches_by_path", "/metrics", "/status", "/top", "/why?lately",
          *(f"/console/api/{name}?path={PARENT}" for name in ("children", "export", "subtrees", "changes", "ephemerals", "top")),
          f"/console/api/znode?path={ZNODE}"]


def actor_frame(text):
    message = subprocess.run(["capnp", "convert", "text:binary", harness.SOURCE / "schema/client.capnp", "FromClient"],
                             input=text.encode(), stdout=subprocess.PIPE, check=True).stdout
    return struct.pack("<IHH", len(message), 5, 0) + message


@functools.cache
def conversations():
    """(protocol, the bytes to send)"""
    frames = [raw.connect_request(), *(struct.pack(">ii", xid, op) + body for xid, (op, body) in enumerate(REQUESTS, 1))]
    calls = ", ".join(f'(call = {call}, op = {op}, body = 0x"{body.hex()}")' for call, (op, body) in enumerate(REQUESTS, 1))
    headers = " HTTP/1.0\r\nHost: 127.0.0.1\r\n"
    return [("ZooKeeper", b"".join(map(raw.string, frames))),
            ("actors", actor_frame("(hello = (timeoutMs = 10000))") + actor_frame(f"(requests = [{calls}])")),
            *(("words", word + b"\r\n\r\n") for word in (b"dump", b"wchc", b"wchp", b"cons", b"diag", b"mntr")),
            *(("HTTP", f"GET {route}{headers}\r\n".encode()) for route in ROUTES),
            ("HTTP", f"POST /console/api/set?path={ZNODE}{headers}Content-Length: {len(DATA)}\r\n\r\n".encode() + DATA)]


def resumptions(session, password):
    """A refused request ends a connection, so the attempt to close the session also gets a connection of its own."""
    for requests in REQUESTS, REQUESTS[-1:]:
        frames = [raw.connect_request(session, password, 40000), *(struct.pack(">ii", xid, op) + body for xid, (op, body) in enumerate(requests, 1))]
        yield b"".join(map(raw.string, frames))


def answer_to(port, context, sent):
    """All that the port sends until it closes the connection."""
    received = b""
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), harness.PATIENCE_S) as plain:
        with context.wrap_socket(plain) if context else plain as caller:
            caller.sendall(sent)
            while piece := caller.recv(65536):
                received += piece
    return received


def listening_ports(pid):
    """The TCP ports of a process and of its descendants."""
    process = pathlib.Path(f"/proc/{pid}")
    sockets, ports = set(), set()
    for descriptor in (process / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(os.readlink(descriptor))
    for table in filter(pathlib.Path.exists, (process / "net/tcp", process / "net/tcp6")):
        for fields in map(str.split, table.read_text().splitlines()[1:]):
            if fields[3] == LISTENING and f"socket:[{fields[9]}]" in sockets:
                ports.add(int(fields[1].rpartition(":")[2], 16))
    for children in process.glob("task/*/children"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            ports.update(*map(listening_ports, children.read_text().split()))
    return ports


class EveryPort(ZooCfgTest):
    def admits_as_peer(self, port, ensemble):
        """Whether node 1 at this port accepts a node that knows only the name of the ensemble."""
        own = harness.free_ports(2)
        file = self.write(f'[troupe]\nid = 9\nensemble = "{ensemble}"\ndata-dir = "stranger"\nclient-port = {own}\n'
                          f'members = [{{id = 1, address = "127.0.0.1:{port}"}}, {{id = 9, address = "127.0.0.1:{own + 1}"}}]\n', "stranger.conf")
        code, verdict, errors = harness.run("node", "--check", f"--config-file={file}")
        self.assertNotEqual(code, 2, errors)
        return "accepted by node 1" in verdict

    def open_doors(self, pid, client_port, ensemble="troupe", **login):
        """The protocols in which a caller without a credential reads or changes a znode at node 1, and the number of that node's ports."""
        def connect():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", client_port)):
                return True

        harness.wait_until(connect, "the client port is open")
        owner = KazooClient(f"127.0.0.1:{client_port}", timeout=40, **login)
        self.addCleanup(harness.close_client, owner)
        owner.start(harness.PATIENCE_S)
        owner.ensure_path(PARENT)
        owner.create(ZNODE, DATA)
        owner.get(owner.create(f"{PARENT}/{SIBLING}", ephemeral=True), watch=lambda event: None)

        # This client does not reconnect, because it would take its session back in the middle of the caller's attempt.
        victim = KazooClient(f"127.0.0.1:{client_port}", timeout=40, connection_retry={"max_tries": 1}, **login)
        self.addCleanup(harness.close_client, victim)
        victim.start(harness.PATIENCE_S)

        without_certificate = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        without_certificate.check_hostname = False
        without_certificate.verify_mode = ssl.CERT_NONE
        ports = listening_ports(pid)
        with concurrent.futures.ThreadPoolExecutor(8) as callers:
            answers = [(protocol, callers.submit(answer_to, port, context, sent))
                       for protocol, sent in conversations() for port in ports for context in (None, without_certificate)]
        found = {protocol for protocol, answer in answers if any(marker in answer.result() for marker in MARKERS)}
        lock, stolen = victim.create(f"{PARENT}/lock", ephemeral=True), victim.client_id
        resumed = [answer_to(port, context, sent) for sent in resumptions(*stolen) for port in ports for context in (None, without_certificate)]
        owner.sync(lock)
        if not owner.exists(lock) or any(marker in answer for marker in MARKERS for answer in resumed):
            found.add("resumed session")
        if any(self.admits_as_peer(port, ensemble) for port in ports):
            found.add("peers")
        owner.sync(ZNODE)
        if owner.get(ZNODE)[1].version != 0:
            found.add("writes")
        return found, len(ports)

    def certificate_of(self, file, ca):
        return {"use_ssl": True, "ca": str(ca), "certfile": str(file), "keyfile": str(file)}

    def test_the_caller_finds_every_door_of_an_open_node(self):
        port = harness.free_ports(4)
        file = self.write(f'[troupe]\ndata-dir = "data"\nballast = false\nclient-port = {port}\nactor-port = {port + 1}\nhttp-port = {port + 2}\n'
                          f'members = [{{id = 1, address = "127.0.0.1:{port + 3}"}}]\nfour-letter-words = ["*"]\n')
        node = self.launch([harness.EXECUTABLE, "node", "--new", f"--config-file={file}"])
        self.assertEqual(self.open_doors(node.pid, port), ({"ZooKeeper", "actors", "words", "HTTP", "peers", "resumed session", "writes"}, 4))

    def test_init(self):
        port = harness.free_ports(5)
        keys = "secure-client-port", "secure-actor-port", "http-port", "secure-metrics-port"
        places = {**{key: port + index for index, key in enumerate(keys)}, "peer-address": f"127.0.0.1:{port + 4}",
                  "client-address": "127.0.0.1", "metrics-address": "127.0.0.1"}
        code, _, errors = harness.run("init", "--dir=prod", "127.0.0.1", *(f"--set={key}={value}" for key, value in places.items()), cwd=self.dir)
        self.assertEqual(code, 0, errors)
        node = self.launch([harness.EXECUTABLE, "node", "--new", "--config-file=prod/nodes/127.0.0.1/node.conf", f"--set=data-dir={self.dir}/data"])
        login = self.certificate_of(self.dir / "prod/admin.pem", self.dir / "prod/ca.pem")
        self.assertEqual(self.open_doors(node.pid, port, **login), (set(), 5))

    def test_up_secure(self):
        ensemble = SecuredEnsemble(1, {"ballast": "false"})
        self.addCleanup(ensemble.close)
        self.assertEqual(self.open_doors(ensemble.pid(1), ensemble.base_port, **ensemble.kazoo_options("admin")), (set(), 5))

    def test_the_image(self):
        """As in container_entrypoint.py, the test's directory stands for the container's root."""
        root = self.dir.resolve()
        for directory in "proc/self", "etc/troupe", "conf", "dev/shm", "var/lib/troupe":
            (root / directory).mkdir(parents=True)
        self.write(f'[troupe]\ndata-dir = "{root}/var/lib/troupe"\n', "etc/troupe/node.conf")
        self.write(f"1 0 0:1 / / rw - overlay overlay rw\n2 1 8:1 /volume {root}/var/lib/troupe rw - ext4 disk rw\n", "proc/self/mountinfo")
        for file in filter(pathlib.Path.is_file, (harness.SOURCE / "packaging/container").iterdir()):
            self.write(IMAGE_PATH.sub(rf"{root}/\1", file.read_text()), file.name).chmod(0o700)
        port = harness.free_ports(2)
        node = self.launch([root / "entrypoint"], {
            "PATH": f"{pathlib.Path(harness.EXECUTABLE).parent}:{os.environ['PATH']}", "ZOO_DATA_DIR": f"{root}/var/lib/troupe/data",
            "ZOO_PORT_NUMBER": str(port), "ZOO_CFG_clientPortAddress": "127.0.0.1", "ZOO_4LW_COMMANDS_WHITELIST": "*",
            "ZOO_ADMIN_SERVER_PORT_NUMBER": str(port + 1), "ZOO_ADMIN_SERVER_ADDRESS": "127.0.0.1",
            "ZOO_ENABLE_AUTH": "yes", "ALLOW_ANONYMOUS_LOGIN": "no", "ZOO_SERVER_USERS": "ann", "ZOO_SERVER_PASSWORDS": "secret"})
        self.wait_until_serving(node, port)
        self.assertEqual(self.open_doors(node.pid, port, **SASL), (set(), 2))

    def start_chart(self, values):
        """Starts the rendered configuration with the rendered secrets, at free ports of loopback. Returns the process and the client port."""
        text = subprocess.run([HELM, "template", "zk", harness.SOURCE / "packaging/helm", "--values=-", "--kubeconfig=/dev/null"], text=True,
                              input=json.dumps({"replicaCount": 1, "actorPort": {"enabled": True}, "console": {"enabled": True}, **values}),
                              stdout=subprocess.PIPE, check=True).stdout
        objects = list(filter(None, yaml.safe_load_all(text)))
        secrets = {one["metadata"]["name"]: one["data"] for one in objects if one["kind"] == "Secret"}
        pod, = (one["spec"]["template"]["spec"] for one in objects if one["kind"] == "StatefulSet")
        for volume in (one for one in pod["volumes"] if "secret" in one):
            (self.dir / volume["name"]).mkdir()
            for name, content in secrets[volume["secret"]["secretName"]].items():
                (self.dir / volume["name"] / name).write_bytes(base64.b64decode(content))
        conf, = (one["value"] for one in pod["containers"][0]["env"] if one["name"] == "NODE_CONF")
        conf += '\nmembers = [{id = 1, address = "127.0.0.1:2681"}]\nballast = false\n'
        conf = conf.replace("/etc/troupe-chart", str(self.dir)).replace("/var/lib/troupe", str(self.dir)).replace("0.0.0.0", "127.0.0.1")
        port_number = re.compile(r"(?:(?<=-port = )|(?<=127\.0\.0\.1:))[1-9]\d*")
        fixed = sorted(set(port_number.findall(conf)))
        first = harness.free_ports(len(fixed))
        conf = port_number.sub(lambda found: str(first + fixed.index(found[0])), conf)
        node = self.launch([harness.EXECUTABLE, "node", "--new", f"--config-file={self.write(conf)}"])
        return node, int(re.search(r"client-port = ([1-9]\d*)", conf)[1])

    @unittest.skipUnless(HELM, "Helm is not installed")
    def test_the_chart_with_passwords(self):
        node, port = self.start_chart({"auth": {"client": {"enabled": True, "required": True, "serverUsers": "ann", "serverPasswords": "secret"}}})
        self.assertEqual(self.open_doors(node.pid, port, "zk-troupe", **SASL), (set(), 5))

    @unittest.skipUnless(HELM, "Helm is not installed")
    def test_the_chart_with_client_certificates(self):
        node, port = self.start_chart({"tls": {"client": {"enabled": True, "autoGenerated": True, "auth": "need"}},
                                       "service": {"disableBaseClientPort": True}})
        files = self.dir / "client-tls"
        login = {"use_ssl": True, "verify_certs": False, "certfile": str(files / "tls.crt"), "keyfile": str(files / "tls.key")}
        self.assertEqual(self.open_doors(node.pid, port, "zk-troupe", **login), (set(), 5))

    def start_migrated(self, port, lines, *flags):
        """A single server that has a peer port, and the admin port on loopback."""
        write_server(self.dir / "data", 1, [b"/imported"])
        self.write("1\n", "data/myid")
        self.write(f"dataDir={self.dir}/data\nstandaloneEnabled=false\nserver.1=127.0.0.1:{port + 1}:{port + 2}\n4lw.commands.whitelist=*\n"
                   f"admin.serverPort={port + 3}\nadmin.serverAddress=127.0.0.1\n{lines}", "zoo.cfg")
        code, out, errors = harness.run("migrate", "in", "--zoo-cfg=zoo.cfg", "--no-service", "--no-other-properties", "--yes", *flags, cwd=self.dir)
        self.assertEqual(code, 0, out + errors)
        return self.launch([harness.EXECUTABLE, "node", "--zoo-cfg=zoo.cfg", *flags])

    def test_a_migrated_zoo_cfg_with_sasl_leaves_only_its_peer_port_as_open_as_zookeepers(self):
        port = harness.free_ports(4)
        jaas = self.write('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };', "jaas.conf")
        node = self.start_migrated(port, f"clientPort={port}\nclientPortAddress=127.0.0.1\nsessionRequireClientSASLAuth=true\n",
                                   f"-Djava.security.auth.login.config={jaas}")
        self.assertEqual(self.open_doors(node.pid, port, **SASL), ({"peers"}, 3))

    def test_a_migrated_zoo_cfg_with_client_certificates(self):
        port = harness.free_ports(4)
        self.assertEqual(harness.run("certs", f"--dir={self.dir}", "--server-auth", "127.0.0.1", "app")[0], 0)
        stores = "".join(f"{keys}.keyStore.location={self.dir}/127.0.0.1.pem\n{keys}.trustStore.location={self.dir}/ca.pem\n"
                         for keys in ("ssl", "ssl.quorum"))
        node = self.start_migrated(port, f"secureClientPort={port}\nsecureClientPortAddress=127.0.0.1\nsslQuorum=true\n{stores}")
        self.assertEqual(self.open_doors(node.pid, port, **self.certificate_of(self.dir / "app.pem", self.dir / "ca.pem")), (set(), 3))


if __name__ == "__main__":
    harness.main()
