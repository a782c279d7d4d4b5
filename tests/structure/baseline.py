#!/usr/bin/env -S python3 -B
"""Decides which files are new for the linters of C++, Go and Java: those whose fingerprint baseline.txt lacks.

Without an option, it reads the names of files from standard input, and prints the names of the new ones."""
import argparse
import hashlib
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
BASELINE = ROOT / "tests/structure/baseline.txt"
ENDINGS = (".cpp", ".hpp", ".go", ".java")
OWN_INCLUDE = re.compile(r'^#include "(.*)".*\n', re.M)


def output_of(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


def fingerprint(text: str) -> str:
    """The same for a file that has moved, or whose included files have."""
    included = sorted(os.path.basename(name) for name in OWN_INCLUDE.findall(text))
    return hashlib.sha256(" ".join(included + OWN_INCLUDE.sub("", text).split()).encode()).hexdigest()[:12]


def new_files(names: Iterable[str]) -> set[str]:
    baseline = set(BASELINE.read_text().partition("\n")[2].split())
    return {name for name in names if fingerprint((ROOT / name).read_text()) not in baseline}


def write_baseline(commit: str) -> None:
    sources = [f"{commit}:{name}" for name in output_of("git", "ls-tree", "-r", "--name-only", commit).splitlines() if name.endswith(ENDINGS)]
    prints = sorted({fingerprint(output_of("git", "show", name)) for name in sources})
    lines = [" ".join(prints[at:at + 9]) for at in range(0, len(prints), 9)]
    BASELINE.write_text(f"# Fingerprints of the sources of {commit}, by `baseline.py --write`: a shallow clone lacks the commit.\n"
                        + "\n".join(lines) + "\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--write", metavar="COMMIT", help="record the sources of that commit as unchanged")
    commit = parser.parse_args().write
    if commit:
        write_baseline(commit)
        return
    for name in sorted(new_files(sys.stdin.read().splitlines())):
        print(name)


if __name__ == "__main__":
    main()
