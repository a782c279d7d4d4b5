"""HAProxy on loopback, out of Debian's package, which tests/tools/unpack_haproxy unpacks."""
import os
import pathlib
import socket
import subprocess
import unittest

from waiting import wait_for_value

_ROOT = pathlib.Path(__file__).resolve().parents[2] / "build/haproxy"
_PROGRAM = _ROOT / "usr/sbin/haproxy"

needs_haproxy = unittest.skipUnless(_PROGRAM.exists(), "no HAProxy: run tests/tools/unpack_haproxy build/haproxy")


def start_haproxy(test: unittest.TestCase, directory: pathlib.Path, port: int, sections: str) -> None:
    """Returns when HAProxy listens at `port`. It ends with the test. `sections` are its frontends and backends, which pass TCP through."""
    settings, log = directory / "haproxy.cfg", directory / "haproxy.log"
    settings.write_text("global\n  maxconn 200\n  nbthread 1\n  log stderr format raw local0\n"
                        "defaults\n  mode tcp\n  log global\n  timeout connect 60s\n  timeout client 60s\n  timeout server 60s\n"
                        "  timeout check 60s\n" + sections)
    libraries = ":".join(map(str, _ROOT.glob("usr/lib/*-linux-*")))
    with open(log, "wb") as output:
        process = subprocess.Popen([_PROGRAM, "-db", "-f", settings], stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                   env=dict(os.environ, LD_LIBRARY_PATH=libraries))
    test.addCleanup(process.wait)
    test.addCleanup(process.kill)

    def is_listening() -> bool:
        test.assertIsNone(process.poll(), log.read_text())
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_for_value(is_listening, bool, "HAProxy listens")
