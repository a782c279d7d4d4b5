"""What `troupe apply` does on a machine with systemd: it judges each step, goes back, and lets systemd run the restart check."""

import contextlib
import re
import select
import shutil
import socket
import socketserver
import subprocess
import threading

import artifacts
import s3_server
from kazoo.client import KazooClient
from systemd_machines import WORKSTATION, MachinesTest

DROP_IN = "/etc/systemd/system/troupe.service.d/test.conf"


class DeploymentTest(MachinesTest):
    def here(self, script, succeeds=True):
        return self.sh(WORKSTATION, script, succeeds=succeeds)

    def deploy(self, options="", succeeds=True):
        output = self.here(f"troupe deploy --dir=prod --yes {options}", succeeds)
        print(output, flush=True)
        return output

    def configure(self, key, value):
        file = self.machines.home / "prod/common.conf"
        file.write_text(re.sub(rf"(?m)^{key} = .*\n", "", file.read_text()) + f"{key} = {value}\n")

    def pids(self):
        return [self.machines.unit_property(node, "troupe", "MainPID") for node in self.machines.nodes]


class Ensemble(DeploymentTest):
    def test_steps_are_judged(self):
        self.boot("zoo1", "zoo2", "zoo3").install_troupe()
        self.here("troupe init --dir=prod --repository=/backups/prod --set=memory=1GiB zoo1 zoo2 zoo3")
        self.machines.create_repository("/backups/prod")
        self.deploy()
        self.restore_and_replace_a_machine()
        self.restart_a_node_that_runs_with_an_edit()
        self.repair_modes()
        self.change_the_data_directory()
        self.deploy_beside_a_dead_repository()
        self.fill_the_tree()
        self.lower_the_memory_until_writes_are_refused()
        self.lower_the_memory_below_the_tree()
        self.keep_a_revocation()

    @contextlib.contextmanager
    def client(self):
        prod = self.machines.home / "prod"
        client = KazooClient("zoo1:2281,zoo2:2281,zoo3:2281", use_ssl=True, ca=str(prod / "ca.pem"), certfile=str(prod / "admin.pem"),
                             keyfile=str(prod / "admin.pem"))
        client.start(60)
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def restore_and_replace_a_machine(self):
        self.machines.wait_for_output(1, "troupe backup list --config-file=/etc/troupe/node.conf", r"0x[0-9a-f]+")
        self.sh(1, "troupe restore --config-file=/etc/troupe/node.conf --replace --yes")
        self.machines.wait_for_output(1, "troupe status", "3 of 3 voters in sync")
        self.sh(3, "dpkg --purge troupe && rm -rf /etc/troupe && dpkg --install /share/troupe.deb")
        self.here("troupe certs --dir=prod --revoke zoo3")
        self.assertIn("zoo3: install and start", self.deploy())

    def restart_a_node_that_runs_with_an_edit(self):
        self.sh(2, "sed -i 's/^client-port = 0/client-port = 2181/' /etc/troupe/node.conf && systemctl restart troupe")
        self.assertIn(2181, self.machines.listening_ports(2))
        self.machines.write(2, "/root/node.conf", self.here("cat prod/nodes/zoo2/node.conf"))
        self.sh(2, "cat node.conf > /etc/troupe/node.conf && systemctl reload troupe")
        # A flag of the service overrides the file, so it is no reason for a restart.
        self.sh(1, "echo 'TROUPE_OPTIONS=--config-file=/etc/troupe/node.conf --set=tick=1s' > /etc/default/troupe && systemctl restart troupe")
        self.machines.wait_for_output(1, "troupe status", "3 of 3 voters in sync")
        output = self.deploy()
        self.assertIn("the running node: client-port: 2181 -> 0", output)
        self.assertNotIn("zoo1: install", output)
        self.assertNotIn(2181, self.machines.listening_ports(2))
        self.assertIn("Nothing to do", self.deploy())

    def repair_modes(self):
        def modes():
            return self.sh(1, "cd /etc/troupe && find . -type f -printf '%p %m %u:%g\\n' | grep -v .deployed | sort")

        before = modes()
        self.assertIn("./peer-secret 640 root:troupe", before)
        self.sh(1, "chmod 644 /etc/troupe/{node.pem,peer-secret,.history} && chown nobody /etc/troupe/backup.key")
        self.assertIn("peer-secret: mode 0644 -> 0640", self.deploy())
        self.assertEqual(modes(), before)
        # Ansible and Git give each file the mode of the umask.
        self.here("tar -cC prod/nodes/zoo1 . | ssh zoo1 'mkdir files && tar -xC files && chmod -R go+rX files'")
        self.assertEqual(self.sh(1, "troupe apply --from=files --wait"), "No file has changed.\n")
        self.assertEqual(modes(), before)

    def change_the_data_directory(self):
        self.configure("data-dir", '"/mnt/disk/troupe"')
        self.machines.sh_everywhere("install -d -o troupe /mnt/disk/troupe")
        refusal = self.deploy(succeeds=False)
        self.assertIn("a deployment moves no data", refusal)
        self.assertNotIn("stop that process", refusal)
        self.machines.sh_everywhere("systemctl stop troupe")
        self.assertIn("a deployment moves no data", self.deploy("--overwrite", succeeds=False))
        self.machines.sh_everywhere("mv /var/lib/troupe/* /mnt/disk/troupe")
        self.deploy()

    def deploy_beside_a_dead_repository(self):
        """Nobody reads the requests of this FUSE mount, so each access waits, as with a dead NFS server."""
        with open("/dev/fuse", "r+b", buffering=0) as device:
            mount = f"mount -i -t fuse -o fd={device.fileno()},rootmode=40000,user_id=0,group_id=0,allow_other dead /backups/prod"
            subprocess.run(self.machines.command(2, mount), pass_fds=[device.fileno()], check=True)
            self.configure("slow-request", "2s")
            output = self.deploy("--timeout=10")
            self.assertIn("warning: the backup repository has not answered within 10 seconds", output)
            self.sh(2, "grep slow-request /etc/troupe/node.conf")
        self.sh(2, "umount --lazy --no-canonicalize /backups/prod")

    def fill_the_tree(self):
        with self.client() as client:
            for number in range(100):
                client.retry(client.create, f"/large-{number}", bytes(1_000_000))

    def assert_goes_back(self, memory, reason):
        before = self.pids()
        self.configure("memory", memory)
        output = self.deploy("--timeout=60", succeeds=False)
        self.assertRegex(output, reason)
        self.assertRegex(output, r"the former files are installed again, and node \d is in sync")
        self.assertEqual(sum(now != earlier for now, earlier in zip(self.pids(), before)), 1)
        self.machines.sh_everywhere("grep '^memory = .*1GiB' /etc/troupe/node.conf")
        with self.client() as client:
            client.retry(client.create, "/after-" + memory.strip('"'), bytes(1000))
        self.configure("memory", '"1GiB"')

    def lower_the_memory_until_writes_are_refused(self):
        """The tree and the least overhead take 111 MiB. A node refuses writes at 90 % of its memory, and stops at 93 %."""
        self.assert_goes_back('"122MiB"', r"node \d refuses writes: it uses .* of its 122")

    def lower_the_memory_below_the_tree(self):
        before = self.pids()
        self.configure("memory", '"64MiB"')
        self.assertIn("does not fit into 64 MiB of memory", self.deploy(succeeds=False))
        self.assertEqual(self.pids(), before)
        self.configure("memory", '"1GiB"')

    def keep_a_revocation(self):
        self.here("troupe certs --dir=prod --revoke app")
        self.configure("memory", '"122MiB"')
        self.assertIn("the new files stay installed, because this step changes the file ca.crl", self.deploy(succeeds=False))
        self.configure("memory", '"1GiB"')
        self.deploy()
        self.machines.wait_for_output(1, "troupe status", "3 of 3 voters in sync")


class Tunnel(socketserver.StreamRequestHandler):
    """A proxy for HTTPS that leads only to the test's S3 server."""

    def handle(self):
        while self.rfile.readline().strip():
            pass
        with socket.create_connection(("127.0.0.1", self.server.s3_port)) as server, contextlib.suppress(OSError):
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            other_end = {server: self.connection, self.connection: server}
            while data := (ready := select.select(other_end, [], [])[0][0]).recv(65536):
                other_end[ready].sendall(data)


class ServiceSettings(DeploymentTest):
    def test_s3_through_a_proxy_with_keys_from_a_drop_in(self):
        s3 = s3_server.start(self)
        self.boot("zoo1").install_troupe()
        proxy = socketserver.ThreadingTCPServer(("192.0.2.100", 0), Tunnel)
        proxy.s3_port, proxy.daemon_threads = s3.port, True
        self.addCleanup(proxy.server_close)
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        shutil.copy(s3.ca, self.machines.share / "s3-ca.pem")
        self.sh(1, "groupadd keys && install -g keys -m 640 /share/s3-ca.pem /etc/s3-ca.pem")
        self.machines.write(1, "/etc/default/troupe", f"https_proxy=http://192.0.2.100:{proxy.server_address[1]}\n")
        self.here("troupe init --dir=prod zoo1")
        self.configure("backup", f'{{to = "{s3.url("prod")}", s3-endpoint = "{s3.endpoint}", s3-ca = "/etc/s3-ca.pem"}}')
        self.assertIn("the backup repository cannot be used", self.deploy(succeeds=False))
        self.machines.write(1, DROP_IN, f"[Service]\nSupplementaryGroups=keys\nEnvironment=AWS_ACCESS_KEY_ID={s3_server.ACCESS_KEY}\n"
                                        f"Environment=AWS_SECRET_ACCESS_KEY={s3_server.SECRET_KEY}\n")
        self.sh(1, "systemctl daemon-reload")
        self.assertIn("zoo1: create the backup repository", self.deploy())
        self.machines.wait_for(lambda: "0x" in self.sh(1, "troupe status | grep 'recovery point' || true"), "the node has written to the bucket")

    def test_the_check_of_an_unpacked_release(self):
        self.boot("zoo1").install_troupe()
        self.sh(1, "dpkg-deb -x /share/troupe.deb 'un packed' && systemctl start troupe")
        self.machines.create_repository("/usr/local/backups")
        self.sh(1, "rm -r /usr/lib/troupe")  # The check must use the libraries of the unpacked release.

        def check(options="", succeeds=True):
            return self.sh(1, f"'un packed/usr/bin/troupe' node --check {options}", succeeds=succeeds)

        self.assertEqual(check(), "/etc/troupe/node.conf: the node would start\n")
        self.assertIn("systemd hides /home", check("--set=data-dir=/home/troupe", succeeds=False))
        self.assertIn("""/home/50%n $HOME ('audit')""", check("--set='audit=/home/50%n $HOME'", succeeds=False))
        backups = """--set='backup={to="/usr/local/backups"}'"""
        self.assertIn("ReadWritePaths", check(backups, succeeds=False))
        # The check must not run the service's other commands, and must not start or stop other units.
        self.machines.write(1, DROP_IN, "[Unit]\nConflicts=ssh.service\n[Service]\nReadWritePaths=/usr/local/backups\nExecStartPre=+/bin/touch /ran\n")
        self.sh(1, "systemctl daemon-reload")
        check(backups)
        self.sh(1, f"test ! -e /ran && systemctl is-active ssh && rm {DROP_IN} && systemctl daemon-reload")

        self.machines.write(1, "/etc/troupe/zoo.cfg", "dataDir=/var/lib/troupe\nclientPort=2181\n")
        self.machines.write(1, "/etc/default/troupe", "TROUPE_OPTIONS=--zoo-cfg=/etc/troupe/zoo.cfg\n")
        self.sh(1, "systemctl stop troupe && rm -r /var/lib/troupe/*")
        check()
        self.sh(1, "echo KAFKA_OPTS=-Dzookeeper.sessionRequireClientSASLAuth=true >> /etc/default/troupe")
        self.assertIn("KAFKA_OPTS", check(succeeds=False))
        self.assertEqual(self.sh(1, "find /run -name 'troupe-check-*'; systemctl list-units --all --no-legend 'troupe-check-*'"), "")


if __name__ == "__main__":
    artifacts.main()
