"""Copies files of this Debian system, with the libraries that they need, and records their packages."""

import platform
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


@dataclass(order=True)
class Package:
    name: str
    version: str
    architecture: str
    source: str
    source_version: str
    built_using: list[tuple[str, str]]  # The source packages that Debian has linked into it statically, with their versions.
    notice: Path
    files: set[str]


def installed_package(package: str, files: set[str]) -> Package:
    fields = "${Package}\t${Version}\t${Architecture}\t${source:Package}\t${source:Version}\t${Built-Using} ${Static-Built-Using}"
    row = output("dpkg-query", "--show", f"--showformat={fields}", package)
    name, version, architecture, source, source_version, static = row.split("\t")
    built_using = sorted(set(re.findall(r"([^\s,]+) \(= (\S+)\)", static)))
    return Package(name, version, architecture, source, source_version, built_using, Path("/usr/share/doc", name, "copyright"), files)


class System:
    def __init__(self) -> None:
        self.used: dict[str, set[str]] = {}
        self.copies: dict[str, Path] = {}  # Where each copied file is, by its name in `used`.
        # dpkg may list a file with or without /usr.
        self.owners = {file.removeprefix("/usr"): listing.stem for listing in Path("/var/lib/dpkg/info").glob("*.list")
                       for file in listing.read_text(errors="replace").splitlines()}

    def find(self, path: str) -> Path:
        for prefix in Path("/usr"), Path("/"):
            if (prefix / path).exists():
                return prefix / path
        raise SystemExit(f"This system has neither /usr/{path} nor /{path}: install its package")

    def library(self, name: str) -> Path:
        return self.find(f"lib/{platform.machine()}-linux-gnu/{name}")

    def record(self, file: Path, name: str) -> None:
        owner = self.owners.get(str(file.resolve()).removeprefix("/usr"))
        if owner is None:
            raise SystemExit(f"{file} belongs to no package, so its license is unknown: use Debian's build of it")
        self.used.setdefault(owner, set()).add(name)

    def copy(self, file: Path, to: Path, libraries: Path) -> None:
        if to.exists():
            return
        self.record(file, file.name)
        shutil.copy(file, to)
        self.copies[file.name] = to
        self.copy_needed(file, libraries)

    def copy_needed(self, program: Path, libraries: Path) -> None:
        """Leaves the libraries that the directory already has."""
        for name in re.findall(r"\(NEEDED\).*\[(.*)\]", output("readelf", "--dynamic", program)):
            self.copy(self.library(name), libraries / name, libraries)

    def packages(self) -> list[Package]:
        return [installed_package(package, files) for package, files in self.used.items()]
