"""A throw-away Kerberos KDC on loopback. Its programs are in KERBEROS_KDC, where tests/tools/unpack_kdc has put them."""

import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

import ports
from processes import wait_until

ROOT = pathlib.Path(os.environ.get("KERBEROS_KDC", pathlib.Path(__file__).resolve().parents[2] / "build/kdc"))
REALM = "TROUPE.TEST"


def is_available():
    return (ROOT / "usr/sbin/krb5kdc").exists()


class Kdc:
    """Each principal gets a keytab. `environment` confines MIT's library to this KDC and its directory."""

    def __init__(self, *principals):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="kdc-"))
        self.port = ports.claim(1)
        self.config = self.dir / "krb5.conf"
        self.environment = {"KRB5_CONFIG": str(self.config), "KRB5_KDC_PROFILE": str(self.config),
                            "KRB5CCNAME": f"FILE:{self.dir}/tickets", "KRB5RCACHEDIR": str(self.dir)}
        libraries = [str(folder) for folder in (*ROOT.glob("usr/lib/*-linux-*"), *ROOT.glob("lib/*-linux-*"))]
        self._own_environment = dict(os.environ, **self.environment, LD_LIBRARY_PATH=":".join(libraries))
        self.config.write_text(f"""[libdefaults]
default_realm = {REALM}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
rdns = false
qualify_shortname = ""
udp_preference_limit = 1
[kdcdefaults]
kdc_listen = 127.0.0.1:{self.port}
kdc_tcp_listen = 127.0.0.1:{self.port}
[realms]
{REALM} = {{
  kdc = 127.0.0.1:{self.port}
  database_name = {self.dir}/principals
  key_stash_file = {self.dir}/stash
}}
[dbmodules]
db_module_dir = {libraries[0]}/krb5/plugins/kdb
[logging]
default = FILE:{self.dir}/log
""")
        self._run("sbin/kdb5_util", "create", "-s", "-P", "master password")
        self._run("sbin/kadmin.local", input="".join(f"addprinc -randkey {name}\nktadd -k {self.keytab(name)} {name}\n"
                                                     for name in principals))
        self._process = subprocess.Popen([ROOT / "usr/sbin/krb5kdc", "-n"], env=self._own_environment, stderr=subprocess.DEVNULL)
        try:
            wait_until(self._listens, "the KDC listens")
        except BaseException:
            self.close()
            raise

    def _run(self, program, *arguments, input=""):
        done = subprocess.run([ROOT / "usr" / program, *arguments], env=self._own_environment, input=input, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            raise AssertionError(f"{program}: {done.stdout}")

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def keytab(self, principal):
        return self.dir / (principal.replace("/", "_") + ".keytab")

    def add_key(self, principal):
        self._run("sbin/kadmin.local", input=f"ktadd -k {self.keytab(principal)} {principal}\n")

    def kinit(self, principal):
        self._run("bin/kinit", "-kt", self.keytab(principal), principal)

    def close(self):
        self._process.kill()
        self._process.wait()
        shutil.rmtree(self.dir)
