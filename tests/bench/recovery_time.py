"""How long `troupe recover` takes at a standby site of three observers, after the loss of all three voters.

Run as: TROUPE=EXECUTABLE recovery_time.py ZKLOAD [ZNODES]
"""

import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

import harness  # noqa: E402
import zoo_servers  # noqa: E402


def measure(zkload: str, znodes: int) -> float:
    sites = zoo_servers.Troupe(size=6)
    try:
        sites.observers = {4, 5, 6}
        sites.reset_configuration()
        sites.start()
        sites.wait_for_all()
        subprocess.run([zkload, "--fill", str(znodes), "--clients", "8", "--depth", "128", sites.host(1)],
                       check=True, stdout=subprocess.DEVNULL)
        for node in sites.observers:
            sites.wait_for_metric(node, "znode_count", at_least=znodes)
        sites.kill(1, 2, 3)
        begin = time.monotonic()
        subprocess.run([harness.EXECUTABLE, "recover", f"--zoo-cfg={sites.path(4, 'zoo.cfg')}", "--yes"], check=True)
        seconds = time.monotonic() - begin
        sites.wait_for_metric(5, "znode_count", at_least=znodes)
        return seconds
    finally:
        sites.close()


if __name__ == "__main__":
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 1_000_000
    print(f"{count} znodes: serving {measure(sys.argv[1], count):.1f} s after the command")
