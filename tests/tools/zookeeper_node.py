"""The base of tests that run `troupe node --zoo-cfg`."""
import os
import subprocess

from kazoo.client import KazooClient

import harness


class ZooCfgTest(harness.CommandTest):
    def launch(self, command, environment=None):
        """Starts a process in the test's directory. Its attribute `log` is the file with its output."""
        log = self.dir / f"log-{len(list(self.dir.glob('log-*')))}"
        with open(log, "w") as output:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=self.dir,
                                       env=dict(os.environ, **environment or {}))
        process.log = log
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def wait_until_serving(self, node, port):
        harness.wait_until(lambda: node.poll() is not None or harness.mode_of(("127.0.0.1", port)), f"port {port} serves")
        self.assertIsNone(node.poll(), node.log.read_text())

    def start_node(self, name, port, lines, *flags, environment=None):
        file = self.write(f"dataDir=data-{name}\nclientPort={port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n{lines}\n",
                          f"{name}.cfg")
        return self.launch([harness.EXECUTABLE, "node", f"--zoo-cfg={file}", *flags], environment)

    def standalone(self, lines="", *flags, environment=None):
        self.port = harness.free_ports(1)
        node = self.start_node(self.port, self.port, lines, *flags, environment=environment)
        self.wait_until_serving(node, self.port)
        return node

    def server_lines(self, *ids):
        """Gives each server its port in `self.ports`, and its file myid."""
        base = harness.free_ports(len(ids))
        self.ports = {server: base + i for i, server in enumerate(ids)}
        self.port = base
        for server in ids:
            (self.dir / f"data-{server}").mkdir()
            self.write(f"{server}\n", f"data-{server}/myid")
        return "".join(f"server.{server}=127.0.0.1:{port + 500}:{port + 1000}\n" for server, port in self.ports.items())

    def ensemble(self, lines, *flags):
        """Starts the servers of `server_lines`."""
        nodes = {server: self.start_node(server, port, lines, *flags) for server, port in self.ports.items()}
        for server, node in nodes.items():
            self.wait_until_serving(node, self.ports[server])
        return nodes

    def client(self, port=None, host="127.0.0.1", **options):
        client = KazooClient(f"{host}:{port or self.port}", timeout=40, **options)
        self.addCleanup(harness.close_client, client)
        client.start(timeout=harness.PATIENCE_S)
        return client

    def shell(self, *arguments, host="127.0.0.1"):
        """(exit code, all output)"""
        code, out, err = harness.run("cli", "-server", f"{host}:{self.port}", *arguments, cwd=self.dir)
        return code, out + err
