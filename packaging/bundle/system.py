"""Copies files out of a Debian root, with the libraries that they need, and records their packages."""

import glob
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


def installed_package(root: Path, package: str, files: set[str]) -> Package:
    fields = "${Package}\t${Version}\t${Architecture}\t${source:Package}\t${source:Version}\t${Built-Using} ${Static-Built-Using}"
    row = output("dpkg-query", f"--admindir={root / 'var/lib/dpkg'}", "--show", f"--showformat={fields}", package)
    name, version, architecture, source, source_version, static = row.split("\t")
    built_using = sorted(set(re.findall(r"([^\s,]+) \(= (\S+)\)", static)))
    return Package(name, version, architecture, source, source_version, built_using, root / "usr/share/doc" / name / "copyright", files)


class System:
    def __init__(self, root: Path, machine: str) -> None:
        self.root = root.resolve()
        self.triplet = f"{machine}-linux-gnu"
        self.used: dict[str, set[str]] = {}
        self.copies: dict[str, Path] = {}  # Where each copied file is, by its name in `used`.
        # dpkg may list a file with or without /usr.
        self.owners = {file.removeprefix("/usr"): listing.stem for listing in self.root.glob("var/lib/dpkg/info/*.list")
                       for file in listing.read_text(errors="replace").splitlines()}

    def find(self, path: str) -> Path:
        for prefix in self.root / "usr", self.root:
            if (prefix / path).exists():
                return prefix / path
        raise SystemExit(f"{self.root} has neither usr/{path} nor {path}: install its package")

    def library(self, name: str) -> Path:
        return self.find(f"lib/{self.triplet}/{name}")

    def owner(self, file: Path) -> str | None:
        return self.owners.get(f"/{file.resolve().relative_to(self.root)}".removeprefix("/usr"))

    def packaged_version(self, file: Path) -> Path:
        """ldconfig points a library's name to its newest version, which a separately installed compiler may have brought."""
        versions = file, *sorted(file.parent.glob(glob.escape(file.name) + ".[0-9]*"))
        return next((version for version in versions if self.owner(version)), file)

    def record(self, file: Path, name: str) -> None:
        owner = self.owner(file)
        if owner is None:
            raise SystemExit(f"{file} belongs to no package, so its license is unknown: use Debian's build of it")
        self.used.setdefault(owner, set()).add(name)

    def copy(self, file: Path, to: Path, libraries: Path) -> None:
        if to.exists():
            return
        source = self.packaged_version(file)
        self.record(source, file.name)
        shutil.copy(source, to)
        self.copies[file.name] = to
        self.copy_needed(source, libraries)

    def copy_needed(self, program: Path, libraries: Path) -> None:
        # Unlike ldd, this works for another architecture.
        for name in re.findall(r"\(NEEDED\).*\[(.*)\]", output("readelf", "--dynamic", program)):
            self.copy(self.library(name), libraries / name, libraries)

    def packages(self) -> list[Package]:
        return [installed_package(self.root, package, files) for package, files in self.used.items()]
