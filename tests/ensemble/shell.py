"""`troupe cli`. shell/zkcli_output.txt is what zkCli 3.8 said to shell/script.txt, on ZooKeeper 3.8: without SLF4J's lines, times and numbers
that name something replaced by shell.py itself (plain)."""

import json
import os
import pty
import random
import re
import select
import subprocess
import tempfile
import unittest

import harness

HERE = os.path.dirname(os.path.abspath(__file__))


def plain(said):
    return re.sub(r"(?m)^([cm]time) = .*$", r"\1", re.sub(r"0x[0-9a-f]+", "0x", said))


class Typed:
    """A shell on a terminal."""

    def __init__(self, command, environment):
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.execve(command[0], command, environment)
        self.said = ""

    def wait_for(self, text):
        """Until it was said, behind what was waited for before."""
        def there():
            while text not in self.said and select.select([self.terminal], [], [], 0)[0]:
                self.said += os.read(self.terminal, 65536).decode()
            return text in self.said
        harness.wait_until(there, "the shell says " + text)
        self.said = self.said.split(text, 1)[1]

    def type(self, keys):
        os.write(self.terminal, keys.encode())

    def end(self):
        """Its exit code."""
        status = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        os.close(self.terminal)
        return status


@unittest.skipUnless(harness.EXECUTABLE, "TROUPE does not name the executable")
class Shell(harness.EnsembleTest):
    size = 1

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.environment = dict(os.environ, HOME=self.folder, TZ="UTC", LC_ALL="C.UTF-8", TERM="xterm")
        self.environment.pop("XDG_STATE_HOME", None)

    def command(self, *words):
        return [harness.EXECUTABLE, "cli", "-server", self.ensemble.connect, *words]

    def run_shell(self, *words, script="", code=0, **environment):
        """(stdout, stderr)"""
        done = subprocess.run(self.command(*words), input=script.encode(), env=dict(self.environment, **environment),
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=60)
        self.assertEqual(done.returncode, code, done.stderr.decode())
        return done.stdout.decode(), done.stderr.decode()

    def test_a_script_of_zkcli_gets_what_zkcli_says(self):
        link = os.path.join(self.folder, "zkCli.sh")
        os.symlink(harness.EXECUTABLE, link)
        with open(HERE + "/shell/script.txt", "rb") as script:
            done = subprocess.run([link, "-server", self.ensemble.connect, "-timeout", "10000"], stdin=script, env=self.environment,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
        with open(HERE + "/shell/zkcli_output.txt") as f:
            self.assertEqual(plain(done.stdout.decode()).replace(self.ensemble.connect, "SERVER"), f.read())
        self.assertEqual(done.returncode, 0)

    def test_scripts_as_people_save_them(self):
        out, err = self.run_shell(script="\ufeff# made on Windows\r\ncreate -p /saved/a x=1;y=2; get /saved/a\r\n\r\nget /saved/b\r\nls /saved")
        self.assertEqual(out, "x=1;y=2\n[a]\n")
        self.assertIn("Node does not exist: /saved/b\n  /saved has a\n", err)
        self.run_shell("--stop-at-error", script="get /saved/b\nls /saved", code=1)
        self.run_shell("get", "/saved/b", code=1)
        self.run_shell("gte", "/saved/b", code=127)

    def test_a_quoted_value_of_several_lines_is_stored_whole(self):
        client = self.client(1)
        path = self.place(client)
        self.addCleanup(client.delete, path, recursive=True)
        value = "a = 1\n\n# it's a comment\nls /\n"
        script = f'set {path} "{value}"\ncreate {path}/next'
        for way in {"script": script}, {"script": script.replace("\n", "\r\n")}, {}:
            self.run_shell(*([] if way else [script]), **way)
            self.assertEqual(client.get(path)[0].decode(), value)
            client.delete(path + "/next")
            client.set(path, b"before")
        _, err = self.run_shell(script=f'ls /\nset {path} "never closed\ncreate {path}/next', code=2)
        self.assertIn('line 2: the quote " is never closed', err)
        self.assertEqual((client.get(path)[0], client.get_children(path)), (b"before", []))

    def test_a_script_means_the_same_with_any_line_ends(self):
        client = self.client(1)
        path = self.place(client)
        self.addCleanup(client.delete, path)
        lines = ["# a comment", f'set {path} "one', "", 'two"', "", f"get {path}"] * 20
        draw = random.Random(158)
        # CR and then an empty line that ends with LF would be one line end.
        mixed = "".join(line + draw.choice(["\r", "\r\n", "\n"] if line else ["\r", "\r\n"]) for line in lines)
        for script in "\r".join(lines), mixed:
            self.assertEqual(self.run_shell(script=script)[0], "one\n\ntwo\n" * 20)
            self.assertEqual(self.run_shell(script)[0], "one\n\ntwo\n" * 20)
        folder = os.open(self.folder, os.O_RDONLY)
        self.addCleanup(os.close, folder)
        done = subprocess.run(self.command(), stdin=folder, capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, "cannot read the script" in done.stderr), (2, True))

    def test_a_command_with_a_slip_is_refused_and_changes_nothing(self):
        client = self.client(1)
        top = self.place(client)
        self.addCleanup(client.delete, top, recursive=True)
        for name in "a", "b", "b/c":
            client.create(f"{top}/{name}", b"data")
        a, b, acl = f"{top}/a", f"{top}/b", "world:anyone:cdrwa"
        commands = [["deleteall", b], ["rmr", b], ["delete", "-v", "0", a], ["rm", "-rf", a, b], ["set", "-v", "0", a, "x"], ["edit", a],
                    ["setAcl", "-R", b, acl], ["create", "-p", a + "/x/y", "x", acl], ["cp", "-r", b, a + "/copy"], ["setquota", "-n", "5", b]]
        draw = random.Random(158)
        lines = [f"setAcl {a} {acl},sasl:ann", f"setAcl {a} world:anyone:READ", f"create -e=false {a}/x", f"set -v 7 -v 0 {a} x",
                 f'rm -rf "{a}"{b}', f"get {a} {b}", f"get -b -x {a}", "printwatches of", "addauth digest ann:her password",
                 "addauth digest", 'addauth digest ""']
        for words in commands * 10:
            slipped = list(words)
            if words[0] == "rm" or draw.random() < 0.5:
                slipped[draw.choice([i for i, word in enumerate(words) if word.startswith("/")])] += "/"
            else:
                slipped.insert(draw.randint(len(words) - 1, len(words)), draw.choice([a, "0", "# comment", acl]))
            lines.append(" ".join(slipped))
        before = harness.tree_through(client)
        out, err = self.run_shell("--json", script="\n".join(lines), code=1, EDITOR="sed -i s/data/edited/")
        self.assertEqual((out, sum(line.startswith('{"error"') for line in err.splitlines())), ("", len(lines)))
        self.assertEqual(harness.tree_through(client), before)
        self.assertIn("as with an empty variable", self.run_shell("deleteall", top + "/", code=1)[1])
        self.assertIn("Schemes are in lower case", self.run_shell("setAcl", a, "WORLD:anyone:r", code=1)[1])
        self.assertEqual(self.run_shell(f"ls {b}/; create -s {b}/; get {a} true")[0], "[c]\ndata\n")

    def test_a_misspelled_line_in_a_file_of_members_removes_no_server(self):
        _, err = self.run_shell("reconfig", "-file", "-", script="server.1=127.0.0.1:1:2\nsever.2=127.0.0.1:3:4\n", code=1)
        self.assertIn("-:2: sever.2 is not a server", err)

    def test_a_wrong_name_does_not_list_a_large_directory(self):
        client = self.client(1)
        many = client.transaction()
        for path in ["/large"] + ["/large/%d" % i for i in range(1001)]:
            many.create(path)
        many.commit()
        self.assertIn("/large has 1001 other children", self.run_shell("get", "/large/none", code=1)[1])
        self.run_shell("deleteall", "/large")

    def test_subtrees(self):
        self.run_shell(script="create -p /sub/from/a one\ncreate /sub/from/b two\ncreate -e /sub/from/mine x\ncp -r /sub/from /sub/to\n")
        self.assertEqual(self.run_shell("tree", "/sub")[0],
                         "/sub\n├── from\n│   ├── a  3 bytes\n│   └── b  3 bytes\n└── to\n    ├── a  3 bytes\n    └── b  3 bytes\n")
        self.assertEqual(self.run_shell("find", "/sub", "-name", "[b-z]", "-data", "two")[0], "/sub/from/b\n/sub/to/b\n")
        self.assertIn("/sub/to and 2 znodes below it", self.run_shell("rm", "-r", "/sub/to", code=1)[1])
        self.run_shell("rm -r -f /sub/to; deleteall /sub/from")
        self.assertEqual(self.run_shell("ls", "/sub")[0], "[]\n")

    def test_an_edit_does_not_undo_a_change_of_somebody_else(self):
        self.run_shell("create", "/edited", "colour=red")
        _, err = self.run_shell("edit", "/edited", EDITOR="sed -i s/red/blue/")
        self.assertEqual((err, self.run_shell("get", "/edited")[0]), ("Changed /edited\n", "colour=blue\n"))
        other = "%s set /edited other #" % " ".join(self.command())
        _, err = self.run_shell("edit", "/edited", code=1, EDITOR="f() { echo mine > \"$1\"; %s\n}; f" % other, TMPDIR=self.folder)
        kept = re.search(r"Your text is in (\S+)", err).group(1)
        with open(kept) as f:
            self.assertEqual(f.read(), "mine\n")
        self.assertEqual(self.run_shell("get", "/edited")[0], "other\n")

    def test_json(self):
        self.run_shell(script="create /json text\ncreate /json/n 1\n")
        answer = json.loads(self.run_shell("--json", "get", "/json")[0])
        self.assertEqual((answer["path"], answer["data"], answer["stat"]["numChildren"]), ("/json", "text", 1))
        self.assertEqual(json.loads(self.run_shell("ls", "/json", "--json")[0])["children"], ["n"])
        self.assertEqual(json.loads(self.run_shell("--json", "get", "/none", code=1)[1])["code"], -101)

    def test_a_session_outlives_its_connection(self):
        shell = subprocess.Popen(self.command(), env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                 stderr=subprocess.DEVNULL)
        def ask(line):
            shell.stdin.write(line + "\n")
            shell.stdin.flush()
            return shell.stdout.readline()
        owner = json.loads(ask("create -e /mine x; stat --json /mine"))["stat"]["ephemeralOwner"]
        self.ensemble.kill(1)
        self.ensemble.restart(1)
        self.assertEqual(json.loads(ask("stat --json /mine"))["stat"]["ephemeralOwner"], owner)
        shell.communicate()
        self.assertEqual(self.run_shell("find", "/", "-name", "mine")[0], "")

    def test_a_terminal(self):
        self.run_shell(script="create /typed\ncreate /typed/first 1\n" + "".join("create /typed/n%d\n" % i for i in range(100)))
        typed = Typed(self.command(), self.environment)
        typed.wait_for("(CONNECTED) 0] ")
        typed.type("get -w /typed/f\t\r")
        typed.wait_for("\r\n1\r\n")
        typed.wait_for("] ")
        self.run_shell("set", "/typed/first", "2")
        typed.wait_for("WatchedEvent state:SyncConnected type:NodeDataChanged path:/typed/first")
        typed.type("tree /typed\r")
        typed.wait_for("-- Enter: more, a: all, q: enough --")
        typed.type("q")
        typed.wait_for("] ")
        typed.type("watch /typed\r")
        typed.wait_for("Ctrl-C ends it")
        typed.type("\x03")
        typed.wait_for("] ")
        typed.type("rm -r /typed\r")
        typed.wait_for("Delete /typed and 101 znodes below it? [y/N] ")
        typed.type("y\r")
        typed.wait_for("] ")
        typed.type("quit\r")
        self.assertEqual(typed.end(), 0)
        self.assertEqual(self.run_shell("find", "/", "-name", "typed")[0], "")

    def test_what_tab_completes_runs_and_one_long_line_comes_in_pages(self):
        self.run_shell(script='create -p "/keys/two words" blank\ncreate /keys/long %s\n' % ("x" * 20_000))
        typed = Typed(self.command(), self.environment)
        typed.wait_for("(CONNECTED) 0] ")
        typed.type("get /keys/t\t\r")
        typed.wait_for("\r\nblank\r\n")
        typed.wait_for("] ")
        typed.type("et /keys/long" + "\x1b[1;5D" * 3 + "g\r")  # Ctrl and the left arrow: back by words
        typed.wait_for("-- Enter: more, a: all, q: enough --")
        typed.type("q")
        typed.wait_for("] ")
        typed.type("deleteall /keys; quit\r")
        self.assertEqual(typed.end(), 0)


if __name__ == "__main__":
    harness.main()
