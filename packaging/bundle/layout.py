"""The bundle: a directory with Troupe and all its libraries, which runs from any path on any distribution."""

import re
import shutil
import tarfile
from pathlib import Path

from gcc_runtime import GccRuntime
from system import Package, System, installed_package, output

PACKAGING = Path(__file__).resolve().parents[1]
SOURCE = PACKAGING.parent
# OpenSSL loads the first for old key stores, and plug-ins from older systems need the others.
LOADED_LATER = ["ossl-modules/legacy.so", "libdl.so.2", "libpthread.so.0", "librt.so.1"]
HEADER_ONLY = ["CLI/CLI.hpp", "nlohmann/json.hpp"]
CONSOLE_NOTICES = "server/console-licenses.txt"


def console_packages(build: Path) -> list[Package]:
    notices = build / CONSOLE_NOTICES
    names = re.findall(r"(?m)^==== (\S+)$", notices.read_text()) if notices.exists() else []
    if not names:
        raise SystemExit(f"{build} was built without the console: install the libraries that CMake reports as missing, and build again")
    return [installed_package(name, {"(compiled in)"}) for name in names]


def add_program(bundle: Path, executable: Path, runtime: GccRuntime, build: Path, system: System) -> None:
    for directory in "bin", "lib", "libexec", "licenses":
        (bundle / directory).mkdir(parents=True)
    libraries = bundle / "lib"
    shutil.copy(PACKAGING / "bundle/launcher", bundle / "bin/troupe")
    output("strip", "-o", bundle / "libexec/troupe", executable)
    runtime.copy_to(libraries)  # This comes first, or Debian's older libraries would take these names.
    for file in executable, *runtime.libraries:
        system.copy_needed(file, libraries)
    for name in LOADED_LATER:
        system.copy(system.library(name), libraries / Path(name).name, libraries)
    for header in HEADER_ONLY:
        system.record(Path("/usr/include", header), "(compiled in)")
    loader, = libraries.glob("ld-linux*")
    (libraries / "troupe").symlink_to(loader.name)
    shutil.copy(build / CONSOLE_NOTICES, bundle / "licenses")


def add_documents(bundle: Path, executable: Path) -> None:
    documents = bundle / "share/doc/troupe"
    documents.mkdir(parents=True, exist_ok=True)
    names = re.findall(r"(?m)^[^#\n].*", (PACKAGING / "documents.txt").read_text())
    for name in *names, "packaging/node.conf", "packaging/troupe.service":
        if (SOURCE / name).is_dir():
            shutil.copytree(SOURCE / name, documents / name)
        else:
            shutil.copy(SOURCE / name, documents)
    output(executable, f"--write-manual={bundle}/share")


def normalized(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """The builder's user and umask must not reach the artifacts."""
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    entry.mode = 0o755 if entry.mode & 0o100 else 0o644
    return entry
