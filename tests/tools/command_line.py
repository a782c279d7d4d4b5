import pathlib
import re
import shlex
import subprocess
import time
import unittest

import harness


def help_of_subcommands(*command):
    """Yields the words and the help of each subcommand, at every depth."""
    text = harness.run(*command, "--help")[1]
    if command:
        yield command, text
    # Only the program itself groups its subcommands by task.
    first_heading = "\nSubcommands:\n" if command else "\nEveryday use:\n"
    for name in re.findall(r"(?m)^  ([a-z-]+)[ ,]", text.partition(first_heading)[2]):
        yield from help_of_subcommands(*command, name)


class CommandLine(harness.CommandTest):
    def test_help_names_every_subcommand(self):
        code, out, err = harness.run("--help")
        self.assertEqual((code, err), (0, ""))
        for name in ("node", "up", "down", "status"):
            self.assertIn(f"\n  {name} ", out)
            self.assertEqual(harness.run(name, "--help")[0], 0)

    def test_help_groups_the_subcommands_by_task(self):
        out = harness.run("--help")[1]
        self.assertIn("\nEveryday use:\n  cli ", out)
        self.assertNotIn("\nSubcommands:\n", out)

    def test_each_subcommand_has_examples_whose_arguments_it_accepts(self):
        examples = set()
        for command, text in help_of_subcommands():
            found = re.findall(r"(?m)^    troupe (.*)", text.partition("\nExamples:\n")[2])
            self.assertTrue(found, f"add an example of {command} to tools/commands/manual/examples.cpp")
            examples.update(found)
        self.assertTrue(any(example.startswith("member add ") for example in examples))
        for example in sorted(examples):
            with self.subTest(example):
                words = shlex.split(example.partition(" > ")[0].replace("=/", f"={self.dir}/"))
                # An unknown option keeps the example from running. CLI11 reports it only after all other checks have passed.
                # The shell reports the first unknown option before its command.
                if words[0] == "cli":
                    words.insert(1 + sum(word.startswith("--") for word in words), "--never-run")
                    refusal = "unknown option --never-run "
                else:
                    words.append("--never-run")
                    refusal = "argument was not expected: --never-run\n"
                self.assert_refused(harness.run(*words, cwd=self.dir), refusal)

    def test_a_manual_page_has_a_complete_summary_and_the_examples(self):
        self.assertEqual(harness.run(f"--write-manual={self.dir}")[0], 0)
        page = (self.dir / "man/man1/troupe-undelete.1").read_text()
        self.assertRegex(page, r"\.SH NAME\n.*, or before a bad write\n\.SH SYNOPSIS")
        self.assertRegex(page, r"\.SH EXAMPLES\n\.nf\n.*\n    troupe undelete /app ")

    def test_the_reference_of_subcommands_is_current(self):
        committed = (harness.SOURCE / "docs/commands.md").read_text()
        page = self.write(re.sub(r"(?s)(<!-- generated .*?\n).*?(?=<!-- end)", r"\1", committed), "commands.md")
        self.assertEqual(harness.run(f"--update-reference={page}"), (0, "", ""))
        self.assertEqual(committed, page.read_text(), "run: troupe --update-reference=docs/commands.md")

    def test_no_library_is_loaded_from_the_working_directory(self):
        self.write("not a library", "libc.so.6")
        self.assertEqual(harness.run("--version", cwd=self.dir)[::2], (0, ""))

    def test_version_is_the_projects(self):
        code, out, _ = harness.run("--version")
        wanted = (harness.SOURCE / "CMakeLists.txt").read_text().split("project(troupe VERSION ")[1].split()[0]
        self.assertEqual((code, out), (0, f"troupe {wanted}\n"))

    def test_no_subcommand_is_a_usage_error(self):
        self.assert_refused(harness.run(), "subcommand is required")

    def test_a_missing_subcommand_gets_the_choices_that_the_help_lists(self):
        self.assert_refused(harness.run("member"), "subcommand is required", "list, add, remove")
        self.assert_refused(harness.run("member", f"--dir={self.dir}"), "before any option", "list, add, remove")
        self.assert_refused(harness.run("backup"), "prune, retire, pin, unpin, init (`troupe backup --help`)")

    def test_an_unknown_subcommand_is_named(self):
        self.assert_refused(harness.run("upp"), "'upp'", "cli, status, why, top")

    def test_a_mistyped_subcommand_gets_a_suggestion(self):
        self.assert_refused(harness.run("stauts"), "did you mean 'status'?")
        self.assert_refused(harness.run("member", "lsit"), "`troupe member --help`", "did you mean 'list'?")

    def test_help_is_also_a_subcommand(self):
        for command in ([], ["restore"], ["member", "add"], ["cli"]):
            self.assertEqual(harness.run("help", *command), (0, harness.run(*command, "--help")[1], ""))
        self.assertEqual(harness.run("member", "help", "add"), harness.run("member", "add", "--help"))
        self.assert_refused(harness.run("help", "restor"), "did you mean 'restore'?")

    def test_an_unknown_option_is_named(self):
        self.assert_refused(harness.run("up", f"--dir={self.dir}/e", "--nodez=3"), "--nodez=3")

    def test_the_options_of_the_shell_may_follow_its_command(self):
        ensemble = harness.Ensemble(1)
        self.addCleanup(ensemble.close)
        server = f"--server={ensemble.connect}"
        self.assertEqual(harness.run("cli", "create", "/a", server, "--", "--json")[0], 0)
        for words in (["get", "/a", server], ["get", "-server", ensemble.connect, "/a", "-timeout", "20000"],
                      ["get /a", f"--dir={ensemble.directory}"]):
            self.assertEqual(harness.run("cli", *words), (0, "--json\n", ""))
        self.assertEqual(harness.run("cli", "find", "/", "-data", "-json", server), (0, "/a\n", ""))
        self.assertEqual(harness.run("cli", "get", "/a", "--json", server), harness.run("cli", "--json", server, "get", "/a"))
        self.assertIn("cannot be part of a quoted line", harness.run("cli", server, "get /a " + server)[2])

    def test_the_help_of_the_recovery_commands_has_only_the_usual_options(self):
        def options(*words):
            return set(re.findall(r"(?m)^  (--[a-z0-9-]+)", harness.run(*words)[1]))
        common = {"--help-all", "--config-file", "--zoo-cfg", "--repository", "--dry-run", "--yes"}
        for command, usual in (("restore", {"--to-time", "--to-zxid", "--replace", "--into", "--drill"}),
                               ("recover", {"--use", "--ignore-lease"}), ("undelete", {"--at", "--delete", "--server"})):
            self.assertEqual(options(command, "--help"), common | usual)
            self.assertLess(common | usual | {"--key-file", "--s3-region"}, options(command, "--help-all"))

    def test_a_missing_option_is_named(self):
        for name in ("up", "down"):
            self.assert_refused(harness.run(name), "--dir is required")
        self.assert_refused(harness.run("node"), "--config-file=FILE is missing")

    def test_a_number_that_is_none_is_named(self):
        self.assert_refused(harness.run("up", f"--dir={self.dir}/e", "--nodes=three"), "--nodes")

    def test_down_and_status_refuse_a_directory_without_an_ensemble(self):
        for name in ("down", "status"):
            self.assert_refused(harness.run(name, f"--dir={self.dir}"), "holds no ensemble")

    def test_up_refuses_what_cannot_be_and_creates_nothing(self):
        target = self.dir / "e"
        self.assert_refused(harness.run("up", f"--dir={target}", "--nodes=0"), "--nodes must be from 1 to 255")
        self.assert_refused(harness.run("up", f"--dir={target}", "--base-port=65535"), "65535 to 65537")
        self.assert_refused(harness.run("up", f"--dir={target}", "--set=tick"), "is not KEY=VALUE")
        self.assert_refused(harness.run("up", f"--dir={target}", "--set=tik=1s"), "unknown key 'tik'")
        self.assertFalse(target.exists())

    def test_a_simulation_that_is_ended_ends_its_workers(self):
        simulation = subprocess.Popen([harness.EXECUTABLE, "simulate", "--seeds=1..1000000000", "--jobs=2"], stdout=subprocess.PIPE,
                                      stderr=subprocess.DEVNULL, stdin=subprocess.DEVNULL)
        for end in (simulation.stdout.close, simulation.wait, simulation.kill):  # the last one first
            self.addCleanup(end)
        children = pathlib.Path(f"/proc/{simulation.pid}/task/{simulation.pid}/children")
        deadline = time.monotonic() + 60
        while len(workers := children.read_text().split()) < 2:
            self.assertLess(time.monotonic(), deadline, "no workers")
            time.sleep(0.01)
        simulation.terminate()
        try:
            simulation.communicate(timeout=60)  # its stdout is the workers' as well, and ends with the last of them
        except subprocess.TimeoutExpired:
            for worker in workers:
                subprocess.run(["kill", worker], check=False)
            self.fail("workers still run")


unittest.main()
