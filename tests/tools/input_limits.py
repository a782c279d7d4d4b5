"""Input past the sizes and the nesting of tests/fuzz/README.md is refused. Fuzzers do not reach these limits."""
import contextlib
import http.client
import json
import os
import subprocess

import harness
from single_node import SingleNodeTest


def nested(levels):
    return "[" * levels + "]" * levels


class InputLimits(SingleNodeTest):
    def test_a_deep_configuration(self):
        self.assert_refused(harness.run("node", f"--config-file={self.configure('x = ' + nested(200_000))}"), "32 levels")

    def test_a_large_configuration(self):
        large = self.write("#" * ((16 << 20) + 1))
        for option in "--config-file", "--zoo-cfg":
            self.assert_refused(harness.run("node", f"{option}={large}"), "16 MiB")

    def test_a_deep_manifest(self):
        self.write('{"checksum":"","x":%s}' % nested(32_000), "00000001-0000000100000001.json")
        self.assertIn("32 levels", harness.run("backup", "list", f"--repository={self.dir}")[2])

    def test_a_deep_import_line(self):
        self.start()
        for levels, code in (200_000, 2), (32, 2), (31, 0):
            file = self.write('{"czxid":%s,"path":"/a","data":"\\"%s"}' % (nested(levels), nested(40)), "lines")
            self.assertEqual(harness.run("import", file, f"--server=127.0.0.1:{self.port}")[0], code)

    def import_znodes(self, *znodes):
        file = self.write("".join(json.dumps({"path": path, "data": data}) + "\n" for path, data in znodes), "lines")
        return harness.run("import", file, f"--server=127.0.0.1:{self.port}")

    def test_an_import_line_with_a_deep_path_or_huge_data(self):
        self.assert_refused(self.import_znodes(("/a" * 10_001, "")), "10001 levels")
        self.assert_refused(self.import_znodes(("/a", "x" * ((60 << 20) + 1))), "60 MiB")

    def test_an_import_beyond_the_request_size_names_the_znode_and_changes_nothing(self):
        self.start()
        largest_value = 1048575 - 49  # The rest of a create of /b with the open ACL.
        code, _, errors = self.import_znodes(("/a", ""), ("/b", "x" * (largest_value + 1)))
        self.assertEqual(code, 1)
        self.assertRegex(errors, "/b: needs a request of 1048576 bytes.*max-request-size")
        code, output, errors = self.import_znodes(("/a", ""), ("/b", "x" * largest_value))
        self.assertEqual(code, 0, errors)
        self.assertIn("2 created", output)

    def zeros(self, size, start=b""):
        """A sparse file. Unlike /dev/zero it ends, so a command without a limit does not exhaust the machine's memory."""
        file = self.dir / "zeros"
        file.write_bytes(start)
        os.truncate(file, size)
        return file

    def run_on_input(self, file, *arguments):
        """Returns the exit code, stderr, and the number of bytes that the command has read."""
        with open(file, "rb", buffering=0) as source:
            done = subprocess.run([harness.EXECUTABLE, *arguments], stdin=source, capture_output=True, text=True, timeout=120)
            return done.returncode, done.stderr, source.tell()

    def test_a_file_for_the_shell(self):
        self.start()
        shell = ("cli", f"--server=127.0.0.1:{self.port}")
        for command in ("set", "-f", "-", "/a"), ("create", "-f", "-", "/a"), ("ask", "-f", "-", "a"), ("reconfig", "-file", "-"):
            code, errors, read = self.run_on_input(self.zeros(200 << 20), *shell, *command)
            self.assertEqual((code, read >> 20), (1, 96), errors)
            self.assertIn("larger than 96 MiB", errors)
        for size, refusal in (96 << 20, "has zero bytes"), ((96 << 20) + 1, "larger than 96 MiB"):
            self.assertIn(refusal, harness.run(*shell, "reconfig", "-file", self.zeros(size))[2])

    def test_a_command_of_a_script(self):
        open_quote = self.write('help ls\nset /a "' + ("x" * 1023 + "\n") * (100 << 10), "script")
        for script in self.zeros(200 << 20, b"help ls\n"), open_quote:
            code, errors, read = self.run_on_input(script, "cli", f"--server=127.0.0.1:{self.port}")
            self.assertEqual((code, read >> 20), (2, 96), errors)
            self.assertIn("line 2: the command is longer than 96 MiB", errors)

    def test_an_import_of_zeros(self):
        code, errors, read = self.run_on_input(self.zeros(200 << 20), "import", f"--server=127.0.0.1:{self.port}")
        self.assertEqual((code, read >> 20), (2, 0), errors)
        self.assertIn("line 1: has zero bytes", errors)

    def test_an_import_line_without_an_end(self):
        with subprocess.Popen([harness.EXECUTABLE, "import", f"--server=127.0.0.1:{self.port}"], stdin=subprocess.PIPE,
                              stderr=subprocess.PIPE, bufsize=0) as command:
            with self.assertRaises(BrokenPipeError):
                for _ in range(410):
                    command.stdin.write(b"x" * (1 << 20))
            self.assertIn(b"line 1: is longer than 400 MiB", command.stderr.read())
        self.assertEqual(command.returncode, 2)

    def test_an_answer_without_an_end(self):
        harness.new_repository(self.dir / "backups")
        self.start(f'backup = {{to = "{self.dir}/backups"}}')
        harness.wait_until((self.dir / "backups/proof.json").exists, "the first backup is verified")
        self.stop()
        restore = ("restore", f"--config-file={self.dir}/node.conf", "--replace")
        code, errors, read = self.run_on_input(self.zeros(200 << 20, b"yes"), *restore)
        self.assertEqual((code, read >> 20), (1, 0), errors)
        self.assertIn("Nothing was changed", errors)
        code, errors, _ = self.run_on_input(self.write("y\n", "answer"), *restore)
        self.assertEqual(code, 0, errors)

    def test_a_deep_acl_in_the_console(self):
        self.start(f"http-port = {self.port + 1}")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port + 1)) as web:
            web.request("POST", "/console/api/set-acl?path=/", '[{"a":%s,"b":1}]' % nested(200_000))
            self.assertEqual(web.getresponse().status, 400)


harness.main()
