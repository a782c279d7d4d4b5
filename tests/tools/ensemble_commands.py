import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import time
import unittest

import harness

# As a node that was killed while one of its threads waits for the disk: the first thread is gone, the lock is not.
HALF_DEAD = """
import ctypes, fcntl, os, sys, threading
lock = open(sys.argv[1], "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
print(os.getpid(), file=lock, flush=True)
threading.Thread(target=lambda: (sys.stdin.read(), os._exit(0))).start()
ctypes.CDLL(None).pthread_exit(None)
"""


def ask(port, word):
    with socket.create_connection(("127.0.0.1", port), timeout=5) as s:
        s.sendall(word.encode())
        answer = b""
        while True:
            part = s.recv(65536)
            if not part:
                return answer.decode()
            answer += part


class EnsembleCommands(harness.CommandTest):
    def setUp(self):
        super().setUp()
        self.ensemble = self.dir / "e"

    def up(self, nodes=None, base=None, *more):
        """Starts it, checks the contract, returns the base port."""
        arguments = ["up", f"--dir={self.ensemble}", *more]
        if nodes is not None:
            self.nodes, self.base = nodes, base or harness.free_ports(nodes)
            arguments += [f"--nodes={nodes}", f"--base-port={self.base}"]
        self.addCleanup(harness.run, "down", f"--dir={self.ensemble}")
        code, out, err = harness.run(*arguments)
        self.assertEqual(code, 0, err)
        self.assertEqual(out.splitlines()[-1], ",".join(f"127.0.0.1:{self.base + i}" for i in range(self.nodes)))

    def pid(self, i):
        return int((self.ensemble / f"node-{i}" / "pid").read_text())

    def status(self):
        """{node: [address, pid, role, epoch, zxid, sessions]} and the exit code."""
        code, out, _ = harness.run("status", f"--dir={self.ensemble}")
        rows = [line.split() for line in out.splitlines() if line.startswith("node-")]
        return {int(r[0].split("-")[1]): r[1:] for r in rows}, code

    def wait_until_serves(self, port):
        harness.wait_until(lambda: harness.mode_of(("127.0.0.1", port)), f"port {port} serves", deadline_s=60)

    def kill(self, *nodes):
        for i in nodes:
            os.kill(self.pid(i), signal.SIGKILL)

    def test_three_nodes_serve_after_up_and_are_gone_after_down(self):
        self.up(3)
        rows, code = self.status()
        self.assertEqual(code, 0)
        self.assertEqual(sorted(rows[i][2] for i in rows), ["follower", "follower", "leader"])
        for i in (1, 2, 3):
            node = self.ensemble / f"node-{i}"
            self.assertTrue((node / "node.conf").is_file() and (node / "log").is_file())
            self.assertEqual(rows[i][:2], [f"127.0.0.1:{self.base + i - 1}", str(self.pid(i))])
            self.assertGreaterEqual(int(rows[i][3]), 1)
            self.assertTrue(rows[i][4].startswith("0x"))
            self.assertTrue(rows[i][5].isdigit(), rows[i])
            self.assertIn("Mode: ", ask(self.base + i - 1, "srvr"))
        pids = [self.pid(i) for i in (1, 2, 3)]
        self.assertEqual(harness.run("down", f"--dir={self.ensemble}"), (0, "", ""))
        for pid in pids:
            self.assertFalse(pathlib.Path(f"/proc/{pid}/cmdline").exists()
                             and pathlib.Path(f"/proc/{pid}/cmdline").read_bytes())
        self.assertEqual(self.status()[1], 1)

    def test_every_node_has_an_actor_port(self):
        self.up(2)
        for i in (1, 2):
            self.assertIn(f"actor-port = {self.base + 1000 + i - 1}\n", (self.ensemble / f"node-{i}" / "node.conf").read_text())
            socket.create_connection(("127.0.0.1", self.base + 1000 + i - 1), timeout=5).close()

    def test_ports_can_be_chosen_and_all_are_shown(self):
        self.nodes, self.base = 2, harness.free_ports(4)
        actors, peers, pages = self.base + 1002, self.base + 502, self.base + 1502
        self.addCleanup(harness.run, "down", f"--dir={self.ensemble}")
        code, out, err = harness.run("up", f"--dir={self.ensemble}", "--nodes=2", f"--base-port={self.base}",
                                     f"--set=actor-port={actors}", f"--set=http-port={pages}", f"--peer-base-port={peers}")
        self.assertEqual((code, err), (0, ""))
        self.assertEqual(out.splitlines(), [f"peers:  127.0.0.1:{peers},127.0.0.1:{peers + 1}",
                                            f"actors: 127.0.0.1:{actors},127.0.0.1:{actors + 1}",
                                            f"console: http://127.0.0.1:{pages} http://127.0.0.1:{pages + 1}",
                                            f"127.0.0.1:{self.base},127.0.0.1:{self.base + 1}"])
        socket.create_connection(("127.0.0.1", actors + 1), timeout=5).close()

    def test_a_node_may_go_without_an_actor_port(self):
        self.up(1, None, "--actor-base-port=0", '--set=client-address="127.0.0.1"', "--set=max-client-connections=7")
        conf = (self.ensemble / "node-1" / "node.conf").read_text()
        self.assertIn("actor-port = 0\n", conf)
        self.assertEqual(conf.count("max-client-connections"), 1)

    def test_settings_that_each_node_has_for_itself_are_refused_with_what_to_do(self):
        for setting in ("id=4", "client-port=7", 'data-dir="d"'):
            self.assert_refused(harness.run("up", f"--dir={self.ensemble}", f"--set={setting}"), "this key differs for each node; --base-port")
        self.assert_refused(harness.run("up", f"--dir={self.ensemble}", "--set=actor-port=x"), "'actor-port' must be")
        self.assert_refused(harness.run("up", f"--dir={self.ensemble}", "--set=tik=1s"), "troupe: --set: unknown key 'tik'")
        self.assertFalse(self.ensemble.exists())

    def test_one_node_is_standalone(self):
        self.up(1)
        rows, code = self.status()
        self.assertEqual((code, rows[1][2]), (0, "standalone"))

    def test_up_again_at_once_after_kill_9_of_all_starts_all(self):
        self.up(3)
        for _ in range(3):
            self.kill(1, 2, 3)
            self.up()
            self.assertEqual(self.status()[1], 0)

    def test_up_again_leaves_alone_what_runs_and_starts_what_does_not(self):
        self.up(3)
        before = [self.pid(i) for i in (1, 2, 3)]
        self.kill(2)
        self.up()
        after = [self.pid(i) for i in (1, 2, 3)]
        self.assertEqual((before[0], before[2]), (after[0], after[2]))
        self.assertNotEqual(before[1], after[1])

    def test_a_stale_pid_file_counts_as_not_running(self):
        self.up(1)
        self.kill(1)
        (self.ensemble / "node-1" / "pid").write_text(f"{os.getpid()}\n")
        self.assertEqual(self.status()[0][1][2], "down")
        self.up()
        self.assertNotEqual(self.pid(1), os.getpid())

    def test_a_node_restarted_by_hand_is_known_to_status_and_down(self):
        self.up(1)
        self.kill(1)
        child = subprocess.Popen([harness.EXECUTABLE, "node", f"--config-file={self.ensemble}/node-1/node.conf"])
        self.addCleanup(child.kill)
        self.wait_until_serves(self.base)
        self.assertEqual(self.status()[0][1][1:3], [str(child.pid), "standalone"])
        self.assertEqual(self.pid(1), child.pid)
        harness.run("down", f"--dir={self.ensemble}")
        child.wait(30)
        self.assertEqual(self.status()[1], 1)

    def test_a_node_waits_for_the_end_of_the_one_that_was_killed_before_it(self):
        self.up(1)
        harness.run("down", f"--dir={self.ensemble}")
        node = self.ensemble / "node-1"
        with subprocess.Popen([sys.executable, "-c", HALF_DEAD, node / "data/lock"], stdin=subprocess.PIPE) as former:
            while ") Z " not in pathlib.Path(f"/proc/{former.pid}/stat").read_text():
                time.sleep(0.01)
            child = subprocess.Popen([harness.EXECUTABLE, "node", f"--config-file={node}/node.conf"], stderr=subprocess.PIPE, text=True)
            self.addCleanup(child.communicate)
            self.addCleanup(child.kill)
            self.assertIn(f"waiting for the exit of process {former.pid}", child.stderr.readline())
        self.wait_until_serves(self.base)

    def test_a_second_start_by_hand_hides_no_node_from_status_and_down(self):
        self.up(1)
        pid, conf = self.pid(1), self.ensemble / "node-1" / "node.conf"
        text = conf.read_text()
        # As if the node did not listen yet: the second one gets as far as the lock of the data.
        other = harness.free_ports(1)
        elsewhere = text
        for key, above in (("client-port", 0), ("actor-port", 1000), ("http-port", 1500)):
            elsewhere = elsewhere.replace(f"{key} = {self.base + above}\n", f"{key} = {other + above}\n")
        elsewhere = elsewhere.replace(f':{self.base + 500}"', f':{other + 500}"')  # the peer port
        conf.write_text(elsewhere)
        self.assert_refused(harness.run("node", f"--config-file={conf}"), f"in use by process {pid}")
        conf.write_text(text)
        self.assertNotEqual(self.pid(1), pid)
        self.assertEqual(self.status()[0][1][1:3], [str(pid), "standalone"])
        self.assertEqual(harness.run("down", f"--dir={self.ensemble}"), (0, "", ""))
        self.assertTrue(harness.is_free(self.base))

    @unittest.skipUnless(os.path.exists("/proc/2/comm") and pathlib.Path("/proc/2/comm").read_text() == "kthreadd\n",
                         "no kernel threads in this container")
    def test_a_kernel_thread_with_the_id_of_a_node_is_not_waited_for(self):
        self.up(1)
        self.kill(1)
        (self.ensemble / "node-1" / "pid").write_text("2\n")
        self.assertEqual(harness.run("down", f"--dir={self.ensemble}"), (0, "", ""))

    def test_a_connect_string_that_cannot_be_written_makes_up_fail(self):
        self.up(1)
        with open("/dev/full", "w") as full:
            up = subprocess.run([harness.EXECUTABLE, "up", f"--dir={self.ensemble}"], stdout=full, timeout=120)
        self.assertEqual(up.returncode, 1)

    def test_an_existing_ensemble_keeps_its_size_and_its_ports(self):
        self.up(1)
        self.assert_refused(harness.run("up", f"--dir={self.ensemble}", "--nodes=3"), "holds an ensemble of 1")
        self.assert_refused(harness.run("up", f"--dir={self.ensemble}", f"--base-port={self.base + 1}"), f"at {self.base}")

    def test_a_taken_port_is_refused_and_next_free_goes_around_it(self):
        base = harness.free_ports(2)
        with socket.socket() as s:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind(("127.0.0.1", base))
            s.listen()
            result = harness.run("up", f"--dir={self.ensemble}", "--nodes=1", f"--base-port={base}")
            self.assert_refused(result, f"127.0.0.1:{base} ('client-port') is in use", "--next-free")
            self.assertFalse(self.ensemble.exists())
            self.addCleanup(harness.run, "down", f"--dir={self.ensemble}")
            code, out, err = harness.run("up", f"--dir={self.ensemble}", "--nodes=1", f"--base-port={base}", "--next-free")
            self.assertEqual(code, 0, err)
            self.assertGreater(int(out.strip().rsplit(":", 1)[1]), base)

    def test_next_free_goes_around_a_taken_actor_port(self):
        base = harness.free_ports(2)
        with socket.socket() as s:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind(("127.0.0.1", base + 1000))
            s.listen()
            result = harness.run("up", f"--dir={self.ensemble}", "--nodes=1", f"--base-port={base}")
            self.assert_refused(result, f"127.0.0.1:{base + 1000} ('actor-port') is in use")
            self.addCleanup(harness.run, "down", f"--dir={self.ensemble}")
            code, out, err = harness.run("up", f"--dir={self.ensemble}", "--nodes=1", f"--base-port={base}", "--next-free")
            self.assertEqual(code, 0, err)
            self.assertGreater(int(out.strip().rsplit(":", 1)[1]), base)

    def test_two_new_ensembles_that_look_for_free_ports_at_once_both_come_up(self):
        base = harness.free_ports(2)
        directories = [self.dir / "1", self.dir / "2"]
        for d in directories:
            self.addCleanup(harness.run, "down", f"--dir={d}")
        started = [subprocess.Popen([harness.EXECUTABLE, "up", f"--dir={d}", "--nodes=1", f"--base-port={base}", "--next-free"],
                                    stdout=subprocess.PIPE) for d in directories]
        said = [up.communicate(timeout=120)[0] for up in started]
        self.assertEqual([up.returncode for up in started], [0, 0])
        self.assertNotEqual(said[0], said[1])

    def test_of_two_new_ensembles_at_the_same_ports_one_comes_up(self):
        base = harness.free_ports(1)
        came_up = 0
        for attempt in range(3):
            directories = [self.dir / f"{attempt}-{i}" for i in (1, 2)]
            started = [subprocess.Popen([harness.EXECUTABLE, "up", f"--dir={d}", "--nodes=1", f"--base-port={base}"],
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) for d in directories]
            for d in directories:
                self.addCleanup(harness.run, "down", f"--dir={d}")
            good = [d for d, up in zip(directories, started) if up.communicate(timeout=120) and up.returncode == 0]
            self.assertLessEqual(len(good), 1)
            came_up += len(good)
            for d in directories:
                self.assertEqual(harness.run("status", f"--dir={d}")[0] == 0, d in good)
                harness.run("down", f"--dir={d}")
        self.assertGreater(came_up, 0)  # each may find the port taken by the other

    def test_a_node_whose_port_is_served_by_another_does_not_count_as_serving(self):
        self.up(1)
        first, served = self.ensemble, self.base
        self.addCleanup(harness.run, "down", f"--dir={first}")
        self.ensemble = self.dir / "other"
        self.up(1)
        conf = self.ensemble / "node-1" / "node.conf"
        conf.write_text(conf.read_text().replace(f"client-port = {self.base}\n", f"client-port = {served}\n"))
        rows, code = self.status()
        self.assertEqual((code, rows[1][2]), (1, "not-serving"))
        names = {re.search("ensemble = .*", (d / "node-1" / "node.conf").read_text())[0] for d in (first, self.ensemble)}
        self.assertEqual(len(names), 2, "they would take each other for peers")

    def test_a_node_that_cannot_start_makes_up_fail_with_the_end_of_its_log(self):
        self.up(1)
        harness.run("down", f"--dir={self.ensemble}")
        conf = self.ensemble / "node-1" / "node.conf"
        conf.write_text(re.sub("ensemble = .*", 'ensemble = "another"', conf.read_text()))
        code, out, err = harness.run("up", f"--dir={self.ensemble}")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("node-1 ended (exit code 2)", err)
        self.assertIn("the end of", err)

    def test_a_node_that_ends_at_its_start_makes_up_fail_with_its_reason_though_the_others_serve(self):
        self.up(3)
        harness.run("down", f"--dir={self.ensemble}")
        conf = self.ensemble / "node-2" / "node.conf"
        conf.write_text(re.sub("ensemble = .*", 'ensemble = "another"', conf.read_text()))
        code, out, err = harness.run("up", f"--dir={self.ensemble}")
        self.assertEqual(code, 1)
        self.assertIn("node-2 ended (exit code 2): ", err)
        self.assertIn("belongs to node 2 of ensemble", err)
        self.assertEqual(out.splitlines()[-1], ",".join(f"127.0.0.1:{self.base + i}" for i in range(3)))


unittest.main()
