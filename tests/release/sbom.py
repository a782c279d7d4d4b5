"""syft finds every library in the image and the archive. The expectations come from their files, the sources and this machine's dpkg."""

import json
import os
import pathlib
import re
import unittest

import artifacts
import harness
from artifacts import BUILD, MACHINE, VERSION, run
from loaded_image import LoadedImage

PRODUCT = ["base", "schema", "cluster", "persistence", "client", "migration", "actors", "server", "tools", "include"]
CONSOLE = {"libjs-chart.js", "libjs-codemirror", "node-diff"}
GCC_RUNTIME = {"libstdc++.so.6", "libgcc_s.so.1"}
PROGRAMS = {"bash", "busybox-static", "curl", "netcat-openbsd", "util-linux", "ca-certificates"}


def scan(*arguments):
    environment = dict(os.environ, SYFT_CHECK_FOR_APP_UPDATE="false", XDG_CACHE_HOME=str(artifacts.scratch()))
    return json.loads(run(BUILD / "syft/bin/syft", "scan", "--output=syft-json", *arguments, env=environment))


def debian_packages(report):
    """Leaves out the second entry that syft makes from a library's own ELF note."""
    return {package["name"]: package for package in report["artifacts"]
            if package["type"] == "deb" and package["foundBy"] in ("dpkg-db-cataloger", "sbom-cataloger")}


def owners(patterns):
    return set(re.findall(r"(?m)^([^\s:]+):", run("dpkg-query", "--search", *patterns)))


def field(name, packages):
    return dict(line.split("\t") for line in run("dpkg-query", "--show", "--showformat=${Package}\t${%s}\n" % name, *packages).splitlines())


def included_sources():
    """The source packages of the headers that the product includes. A header-only or static library leaves no file to look for."""
    names = {name for folder in PRODUCT for file in (harness.SOURCE / folder).rglob("*.[ch]pp")
             for name in re.findall(r"#\s*include <(.*)>", file.read_text())}
    headers = [pathlib.Path("/usr/include", folder, name) for folder in ("", f"{MACHINE}-linux-gnu") for name in names]
    return set(field("source:Package", owners(header for header in headers if header.is_file())).values()) - {"linux"}


class Sbom(unittest.TestCase):
    def assert_complete(self, report, bundle, more=()):
        found = debian_packages(report)
        libraries = owners(f"*/{MACHINE}-linux-gnu/*/{file.name}" if file.name == "legacy.so" else f"*/{MACHINE}-linux-gnu/{file.name}"
                           for file in (bundle / "lib").iterdir() if not file.is_symlink() and file.name not in GCC_RUNTIME)
        self.assertEqual({*libraries, *CONSOLE, *more} - set(found), set())
        found = {name: package for name, package in found.items() if "arch=source" not in package["purl"]}
        self.assertEqual({name: package["version"] for name, package in found.items()}, field("Version", found))
        sources = field("source:Package", found)
        self.assertEqual(included_sources() - set(sources.values()), set())
        for name, package in found.items():
            self.assertIn(f"upstream={sources[name]}%40", package["purl"])
            self.assertIn("distro=debian-", package["purl"])
            self.assertEqual((bundle / "licenses" / name).read_bytes(), pathlib.Path("/usr/share/doc", name, "copyright").read_bytes())

    def test_a_default_scan_of_the_image_and_its_sbom_have_every_library(self):
        bundle = LoadedImage().files / "opt/troupe"
        report = scan("docker-archive:" + str(artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.tar")))
        self.assert_complete(report, bundle, PROGRAMS)
        self.assertEqual([package["purl"] for package in report["artifacts"] if package["foundBy"] != "dpkg-db-cataloger"], [])
        self.assertEqual(report["distro"]["id"], "debian")
        self.assertTrue(debian_packages(report)["libcli11-dev"]["licenses"])
        beside = artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.cdx.json")
        self.assertEqual(beside.read_text(), (bundle / "sbom.cdx.json").read_text())
        report = scan(f"file:{beside}", "--select-catalogers=+sbom-cataloger")
        self.assert_complete(report, bundle, PROGRAMS)
        self.assertIn(f"glibc (= {debian_packages(report)['glibc']['version']})", field("Built-Using", PROGRAMS)["busybox-static"])

    def test_trivy_finds_the_source_package_by_which_it_looks_up_advisories(self):
        image = artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.tar")
        beside = artifacts.artifact(f"troupe-{VERSION}-image-{MACHINE}.cdx.json")
        # Without a scanner for vulnerabilities, Trivy needs no database. In the image it may read the SBOM or status.d.
        for command, *target in ("image", f"--input={image}"), ("sbom", beside):
            report = json.loads(run(BUILD / "trivy/bin/trivy", command, "--scanners=license", "--format=cyclonedx", "--offline-scan",
                                    "--skip-version-check", "--disable-telemetry", f"--cache-dir={artifacts.scratch()}", *target))
            found = {}
            for package in report["components"]:
                if package.get("purl", "").startswith("pkg:deb/") and "arch=source" not in package["purl"]:
                    facts = {one["name"].removeprefix("aquasecurity:trivy:Src"): one["value"] for one in package["properties"]}
                    version = "-".join(facts[part] for part in ("Version", "Release") if part in facts)
                    found[package["name"]] = f"{facts['Name']} {facts['Epoch'] + ':' if 'Epoch' in facts else ''}{version}"
            self.assertLessEqual({"libssl3", "libc6", "zlib1g"}, {name.removesuffix("t64") for name in found})
            self.assertEqual(found, field("source:Package} ${source:Version", found))

    def test_a_scan_of_the_archive_has_every_library(self):
        archive = artifacts.artifact(f"troupe-{VERSION}-linux-{MACHINE}.tar.gz")
        bundle = artifacts.scratch()
        run("tar", "xf", archive, "--strip-components=1", "-C", bundle)
        report = scan(f"file:{archive}", "--select-catalogers=+sbom-cataloger")
        self.assert_complete(report, bundle)
        self.assertIn("pkg:generic/gcc-runtime@" + run("g++", "-dumpfullversion").strip(), [one["purl"] for one in report["artifacts"]])


if __name__ == "__main__":
    artifacts.main()
