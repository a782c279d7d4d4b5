"""Describes the Debian packages and GCC's runtime that an artifact contains: as notices, as an SBOM, and as scanners of images expect them."""

import hashlib
import json
import platform
import re
import shutil
import sys
import time
import uuid
from pathlib import Path
from typing import Any
from urllib.parse import quote

from gcc_runtime import GccRuntime
from system import Package, output

SBOM = "sbom.cdx.json"


def warn_of_updates(packages: list[Package]) -> None:
    policy = output("env", "LC_ALL=C", "apt-cache", "policy", *(package.name for package in packages))
    versions = re.findall(r"(?m)^(\S+):\n +Installed: (\S+)\n +Candidate: (\S+)", policy)
    superseded = {(name, installed) for name, installed, candidate in versions if installed != candidate}
    if names := [package.name for package in packages if (package.name, package.version) in superseded]:
        print(f"Warning: apt has updates of these bundled packages: {' '.join(names)}. "
              "Before you publish, run `apt-get update && apt-get upgrade`, and pack again.", file=sys.stderr)


def write_notices(packages: list[Package], runtime: GccRuntime, bundle: Path) -> None:
    # Debian's notices refer to these texts.
    shutil.copytree("/usr/share/common-licenses", bundle / "licenses/common-licenses")
    lines = ["package\tversion\tsource package\tfiles"]
    for package in packages:
        shutil.copy(package.notice, bundle / "licenses" / package.name)
        lines.append(f"{package.name}\t{package.version}\t{package.source}={package.source_version}\t{' '.join(sorted(package.files))}")
    shutil.copy(runtime.notice, bundle / "licenses" / runtime.name)
    lines.append(f"{runtime.name}\t{runtime.version}\t(gcc.gnu.org)\t{' '.join(file.name for file in runtime.libraries)}")
    (bundle / "libraries.tsv").write_text("\n".join(lines) + "\n")


def distribution() -> tuple[str, str]:
    """Debian testing has no number."""
    release = platform.freedesktop_os_release()
    return release["ID"], release.get("VERSION_ID") or release["VERSION_CODENAME"]


def trivy_source(name: str, version: str) -> list[dict[str, str]]:
    """Trivy ignores the qualifier `upstream`. It takes the source package from these properties, with the version in three parts."""
    epoch, rest = version.split(":", 1) if ":" in version else ("", version)
    upstream, release = rest.rsplit("-", 1) if "-" in rest else (rest, "")
    parts = {"SrcName": name, "SrcEpoch": epoch, "SrcVersion": upstream, "SrcRelease": release}
    return [{"name": f"aquasecurity:trivy:{key}", "value": value} for key, value in parts.items() if value]


def library(name: str, version: str, **qualifiers: str) -> dict[str, Any]:
    vendor, release = distribution()
    qualifiers["distro"] = f"{vendor}-{release}"
    query = "&".join(f"{key}={quote(value)}" for key, value in sorted(qualifiers.items()))
    purl = f"pkg:deb/{vendor}/{quote(name)}@{quote(version)}?{query}"
    return {"type": "library", "bom-ref": purl, "supplier": {"name": vendor}, "name": name, "version": version, "purl": purl}


def runtime_component(runtime: GccRuntime) -> dict[str, Any]:
    purl = f"pkg:generic/{runtime.name}@{runtime.version}"
    return {"type": "library", "bom-ref": purl, "supplier": {"name": "GNU"}, "name": runtime.name, "version": runtime.version, "purl": purl,
            "cpe": f"cpe:2.3:a:gnu:gcc:{runtime.version}:*:*:*:*:*:*:*",
            "externalReferences": [{"type": "license", "url": f"licenses/{runtime.name}"}]}


def write_sbom(packages: list[Package], runtime: GccRuntime, bundle: Path, name: str, version: str) -> None:
    vendor, release = distribution()
    components = {vendor: {"type": "operating-system", "bom-ref": vendor, "name": vendor, "version": release}}
    contents: dict[str, list[str]] = {name: []}

    def add(component: dict[str, Any], parent: str) -> None:
        components[component["bom-ref"]] = component
        contents.setdefault(parent, []).append(component["bom-ref"])

    add(runtime_component(runtime), name)
    for package in packages:
        # Debian's advisories name the source package.
        component = library(package.name, package.version, arch=package.architecture, upstream=f"{package.source}@{package.source_version}")
        component["properties"] = trivy_source(package.source, package.source_version)
        component["externalReferences"] = [{"type": "license", "url": f"licenses/{package.name}"}]
        add(component, name)
        for source, source_version in package.built_using:
            add({**library(source, source_version, arch="source"), "properties": trivy_source(source, source_version)}, component["bom-ref"])
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "serialNumber": uuid.uuid4().urn,
        "version": 1,
        "metadata": {
            "timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
            "component": {"type": "application", "bom-ref": name, "name": name, "version": version},
        },
        "components": list(components.values()),
        "dependencies": [{"ref": parent, "dependsOn": children} for parent, children in contents.items()],
    }
    (bundle / SBOM).write_text(json.dumps(document, indent=2) + "\n")


def write_package_database(packages: list[Package], copies: dict[str, Path], root: Path) -> None:
    """By default a scanner may ignore an SBOM inside an image. It reads status.d, the layout of images without a package manager."""
    for name in "etc/os-release", "etc/debian_version":
        shutil.copy(Path("/", name), root / name)
    database = root / "var/lib/dpkg/status.d"
    database.mkdir(parents=True)
    for package in packages:
        (database / package.name).write_text(
            f"Package: {package.name}\nStatus: install ok installed\nArchitecture: {package.architecture}\n"
            f"Source: {package.source} ({package.source_version})\nVersion: {package.version}\n")
        # A scanner takes a program that no package owns for the upstream release, without Debian's security fixes.
        files = [copies[name] for name in sorted(package.files) if name in copies]
        (database / f"{package.name}.md5sums").write_text("".join(
            f"{hashlib.md5(file.read_bytes(), usedforsecurity=False).hexdigest()}  {file.relative_to(root)}\n" for file in files))
        documents = root / "usr/share/doc" / package.name
        documents.mkdir(parents=True)
        (documents / "copyright").symlink_to(f"../../../../opt/troupe/licenses/{package.name}")
