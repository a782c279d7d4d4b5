"""Every secret contains a marker, which must not show in process lists, files or outputs."""
import os
import pathlib
import subprocess
import urllib.request

import harness
import secure_port
from single_node import SingleNodeTest

MARKER = f"marker{os.getpid()}x"


class SecretLeaks(SingleNodeTest):
    def assert_no_marker(self, texts):
        self.assertEqual([str(place) for place, text in texts.items() if MARKER.encode() in text], [])

    def files_in(self, *folders):
        return {file: file.read_bytes() for folder in folders for file in (self.dir / folder).rglob("*") if file.is_file()}

    def test_secrets_in_files_and_variables_stay_there(self):
        pem = secure_port.Authority(self.dir).sign("node")
        subprocess.run(["openssl", "pkcs12", "-export", "-in", pem, "-out", self.dir / "node.p12", "-passout", "pass:" + MARKER], check=True)
        self.write('Server { x.DigestLoginModule required user_ann="${word}"; };', "jaas")
        self.write(MARKER * 8, "peer-secret")
        harness.new_repository(self.dir / "repository")
        (self.dir / "seen").mkdir()
        # Each command records the arguments of its shell and of the backup process.
        commands = {"put": "cp %p $to/%f", "get": "cp $to/%f %p", "list": "ls $to", "remove": "rm -f $to/%f"}
        prelude = f"token={MARKER}; to={self.dir}/repository; cat /proc/$$/cmdline /proc/$PPID/cmdline >> {self.dir}/seen/ps"
        backup = ", ".join(f'{name} = "{prelude}; {command}"' for name, command in commands.items())
        config = self.configure(f"""secure-client-port = {self.port + 1}
http-port = {self.port + 2}
tls-certificate = "node.p12"
tls-key-password = "{MARKER}"
peer-secret = "peer-secret"
sasl-users = "jaas"
jaas-properties = ["word={MARKER}"]
audit = "seen/audit"
log-level = "debug"
backup = {{{backup}}}""")
        self.spawn(f"--config-file={config}", env=dict(os.environ, AWS_SECRET_ACCESS_KEY=MARKER, https_proxy=f"ann:{MARKER}@127.0.0.1:{self.port + 3}",
                                                      SERVER_JVMFLAGS=f"-Xmx1g -Dzookeeper.ssl.keyStore.password={MARKER}"))
        self.wait_for_line("node 1 leads epoch")
        place = f"--config-file={config}"
        self.assertEqual(harness.run("cli", place, f"--sasl=ann:{MARKER}", f"--auth=bob:{MARKER}", "create", "/a", "x", "auth::r")[0], 0)
        self.wait_for_line("has passed its restore test")
        texts = {"node": pathlib.Path(f"/proc/{self.node.pid}/cmdline").read_bytes()}
        for command in ("status", "--json"), ("backup", "verify"), ("top",), ("export",):
            texts[command] = "".join(harness.run(*command, place)[1:]).encode()
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for route in "status metrics commands/conf commands/icfg commands/envi commands/sysp console/api/overview console/api/backups".split():
            texts[route] = direct.open(f"http://127.0.0.1:{self.port + 2}/{route}").read()
        self.stop()
        self.assertIn(b"backup\0serve", (self.dir / "seen/ps").read_bytes())
        self.assertIn(b"https_proxy", (self.dir / "data/last-start").read_bytes())
        self.assert_no_marker({**texts, "log": self.log_file.read_bytes(), **self.files_in("data", "repository", "seen")})

    def test_secrets_in_flags_are_not_recorded_and_a_restart_asks_for_them(self):
        jaas = self.write('Server { x.DigestLoginModule required user_ann="${word}"; };', "jaas")
        config = self.write(f"dataDir={self.dir}/data\nclientPort={self.port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n", "zoo.cfg")
        flags = f"-Djava.security.auth.login.config={jaas} -Dzookeeper.ssl.trustStore.password={MARKER}"
        self.spawn(f"--zoo-cfg={config}", "--set=ballast=false", f"--set=tls-key-password={MARKER}", f"-Dword={MARKER}", env=dict(os.environ, JVMFLAGS=flags))
        self.wait_for_line("node 1 leads epoch")
        self.stop()
        self.assert_no_marker({"log": self.log_file.read_bytes(), **self.files_in("data")})
        command = [harness.EXECUTABLE, "node", f"--as-started={self.dir}/data/troupe", "--print-config"]
        exported = {}
        for name, value in ("TROUPE_SECRET_TLS_KEY_PASSWORD", MARKER), ("TROUPE_SECRET_WORD", MARKER), ("JVMFLAGS", "-Xmx1g"), ("JVMFLAGS", flags):
            done = subprocess.run(command, env=exported, capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(name, done.stderr)
            exported[name] = value
        printed = subprocess.check_output(command, env=exported, stderr=subprocess.STDOUT)
        self.assertIn(b"tls-key-password is set", printed)
        self.assert_no_marker({"--print-config": printed})


harness.main()
