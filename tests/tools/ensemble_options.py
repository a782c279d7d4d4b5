"""Every command that talks to an ensemble names it, and logs in to it, with the same options."""
import pathlib
import re
import unittest

from kazoo.security import make_digest_acl

import harness

LOGINS = {"--auth", "--sasl", "--kerberos", "--jaas", "--tls-ca", "--tls-certificate"}
OPTIONS = {"--server", "--config-file", "--zoo-cfg", "--dir"} | LOGINS
# It talks only to ZooKeeper, which --from names.
EXEMPT = {("migrate", "check")}


def options_by_command(*command):
    # Only the program itself groups its subcommands by task.
    first_heading = "\nSubcommands:\n" if command else "\nEveryday use:\n"
    own, _, subcommands = harness.run(*command, "--help")[1].partition(first_heading)
    if "\n  --help-all " in own:
        own = harness.run(*command, "--help-all")[1]
    yield command, {name for names in re.findall(r"(?m)^  (-\S+)", own) for name in re.findall(r"--[a-z-]+", names)}
    for name in re.findall(r"(?m)^  ([a-z-]+) ", subcommands):
        yield from options_by_command(*command, name)


class EnsembleOptions(harness.CommandTest):
    def test_no_command_has_only_some_of_the_options(self):
        found = dict(options_by_command())
        self.assertIn("--server", found["member", "add"])
        for command, options in found.items():
            if options & (LOGINS | {"--server"}) and command not in EXEMPT:
                with self.subTest(command):
                    self.assertEqual(OPTIONS - options, set())

    def test_the_shell_does_not_take_an_empty_name_for_the_default_server(self):
        self.assert_refused(harness.run("cli", "--dir=", "help"), "--dir: the value is empty")

    def test_every_command_finds_the_ensemble_in_each_way(self):
        repository = self.dir / "repository"
        repository.mkdir()
        backup = '{to = "%s", archive-every = 100ms}' % repository
        ensemble = harness.Ensemble(1, {"backup": backup, "super-digest": '"%s"' % make_digest_acl("super", "pass").id.id})
        self.addCleanup(ensemble.close)
        harness.wait_until((repository / "proof.json").exists, "the first backup is verified")
        config = pathlib.Path(ensemble.path(1, "node.conf"))
        http_port = re.search(r"http-port = (\d+)", config.read_text())[1]
        zoo_cfg = self.write(f"dataDir={self.dir}\nclientPort={ensemble.base_port}\nadmin.serverPort={http_port}\n", "zoo.cfg")
        ways = ([f"--dir={ensemble.directory}"], [f"--config-file={config}"], [f"--server={ensemble.connect}"],
                [f"--zoo-cfg={zoo_cfg}", f"--set=backup={backup}", f'--set=data-dir="{ensemble.data(1)}"'])
        for number, way in enumerate(ways):
            def expect(text, command, *arguments):
                with self.subTest(command=command, way=way[0]):
                    code, out, err = harness.run(*command.split(), *way, "--auth=super:pass", *arguments)
                    self.assertEqual(code, 0, err)
                    self.assertIn(text, out + err)
                    return out

            path = f"/a{number}"
            source = [f"--repository={repository}"] if way[0].startswith("--server") else []
            expect("standalone", "status")
            expect("node 1", "why")
            expect("REQUESTS/S", "top")
            expect("", "limit list")
            expect("127.0.0.1", "member list")
            expect("node 1", "transfer-leader", "--node=1")
            expect("already", "raise-feature-level")
            expect(path, "cli", "create", path)
            expect("bytes", "backup now")
            expect("restorable", "backup list")
            expect("is intact", "backup verify")
            expect("exists already", "backup init")
            expect("", "backup prune", "--keep=100")
            expect("1 as they were", "undelete", path, "--copy", *source)
            lines = self.write(expect(path, "export", f"--path={path}") or "", "lines")
            expect("1 as they were", "import", lines)
            expect("", "cli", "delete", path)
            expect("1 created", "undelete", path, *source)


if __name__ == "__main__":
    unittest.main()
