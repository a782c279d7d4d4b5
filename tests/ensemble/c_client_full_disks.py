"""Runs the program of c_client_full_disks.cpp at a node whose disk counts as full: c_client_full_disks.py PROGRAM"""

import contextlib
import subprocess
import sys

import harness


def main():
    with contextlib.closing(harness.Ensemble(1, {"ballast": "false"})) as ensemble:
        # A node creates no data directory below min-free-space.
        ensemble.down()
        ensemble.configure(1, {"min-free-space": '"1000TiB"'})
        ensemble.tool("up", "--dir=" + ensemble.directory)
        subprocess.run(sys.argv[1:], env=harness.environment_of_client({"TROUPE_CONNECT": ensemble.connect}), check=True)


if __name__ == "__main__":
    main()
