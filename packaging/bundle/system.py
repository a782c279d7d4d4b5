"""Copies files out of a Debian root, with the libraries that they need and the license notices of their packages."""

import re
import shutil
import subprocess
from pathlib import Path


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


class System:
    def __init__(self, root: Path, machine: str) -> None:
        self.root = root.resolve()
        self.triplet = f"{machine}-linux-gnu"
        self.database = self.root / "var/lib/dpkg"
        self.used: dict[str, set[str]] = {}
        # dpkg may list a file with or without /usr.
        self.owners = {file.removeprefix("/usr"): listing.stem for listing in self.database.glob("info/*.list")
                       for file in listing.read_text(errors="replace").splitlines()}

    def library(self, name: str) -> Path:
        for directory in "usr/lib", "lib":
            if (file := self.root / directory / self.triplet / name).exists():
                return file
        raise SystemExit(f"{name} is not among the libraries of {self.root}: install its package")

    def record(self, file: Path, name: str) -> None:
        owner = self.owners.get(f"/{file.resolve().relative_to(self.root)}".removeprefix("/usr"))
        if owner is None:
            raise SystemExit(f"{file} belongs to no package, so its license is unknown: use Debian's build of it")
        self.used.setdefault(owner, set()).add(name)

    def copy(self, file: Path, to: Path, libraries: Path) -> None:
        if to.exists():
            return
        self.record(file, file.name)
        shutil.copy(file, to)
        self.copy_needed(file, libraries)

    def copy_needed(self, program: Path, libraries: Path) -> None:
        # Unlike ldd, this works for another architecture.
        for name in re.findall(r"\(NEEDED\).*\[(.*)\]", output("readelf", "--dynamic", program)):
            self.copy(self.library(name), libraries / name, libraries)

    def write_notices(self, to: Path) -> None:
        # Debian's notices refer to these texts.
        shutil.copytree("/usr/share/common-licenses", to / "licenses/common-licenses")
        lines = ["Debian package\tversion\tsource package\tfiles"]
        for package, files in sorted(self.used.items()):
            name = package.partition(":")[0]
            shutil.copy(self.root / "usr/share/doc" / name / "copyright", to / "licenses" / name)
            columns = output("dpkg-query", f"--admindir={self.database}", "--show",
                             "--showformat=${Package}\t${Version}\t${source:Package}=${source:Version}", package)
            lines.append(f"{columns}\t{' '.join(sorted(files))}")
        (to / "libraries.tsv").write_text("\n".join(lines) + "\n")
