"""Installs pinned releases with their usual package managers. The downloads stay in the managers' caches, the rest in build/applications."""

import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2] / "build/applications"
SOURCES = pathlib.Path(__file__).resolve().parents[1] / "applications/programs"
BUILD_CLASSPATH = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath"
# The API is named too, because a library may bring version 1, which finds no logger of version 2.
SLF4J = ("org.slf4j:slf4j-api:2.0.20", "org.slf4j:slf4j-simple:2.0.20")
JAVAC = ("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "--release=25")
# Many POMs name further repositories, which Maven would ask for whatever Maven Central lacks.
ONLY_CENTRAL = """<settings><mirrors><mirror>
<id>only-central</id><mirrorOf>*,!central</mirrorOf><url>file:///nonexistent</url><blocked>true</blocked>
</mirror></mirrors></settings>"""


def _run(*command, **options):
    done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          **options)
    assert done.returncode == 0, f"{command[0]} failed with exit code {done.returncode}:\n{done.stdout[-4000:]}"


def _once(kind, inputs, install, is_complete=lambda folder: True):
    """The folder that `install(folder)` has filled for these inputs, now or in an earlier run."""
    folder = ROOT / f"{kind}-{hashlib.sha256(repr(inputs).encode()).hexdigest()[:12]}"
    ROOT.mkdir(parents=True, exist_ok=True)
    with open(f"{folder}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Tests that run at the same time need the same release.
        if not ((folder / "installed").exists() and is_complete(folder)):
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            install(folder)
            (folder / "installed").touch()
    return folder


def _elements(names, coordinate):
    return "".join(f"<{name}>{value}</{name}>" for name, value in zip(names, coordinate.split(":")))


def maven(*coordinates, without=(), boms=()):
    """The class path of GROUP:ARTIFACT:VERSION[:CLASSIFIER] and their dependencies, without those that are named as GROUP:ARTIFACT."""
    def install(folder):
        names = ("groupId", "artifactId", "version", "classifier")
        exclusions = "".join(f"<exclusion>{_elements(names, one)}</exclusion>" for one in without)
        dependencies = "".join(f"<dependency>{_elements(names, one)}<exclusions>{exclusions}</exclusions></dependency>" for one in coordinates)
        imports = "".join(f"<dependency>{_elements(names, one)}<type>pom</type><scope>import</scope></dependency>" for one in boms)
        (folder / "settings.xml").write_text(ONLY_CENTRAL)
        (folder / "pom.xml").write_text(f"<project><modelVersion>4.0.0</modelVersion>{_elements(names, 'troupe:application:1')}"
                                        f"<dependencyManagement><dependencies>{imports}</dependencies></dependencyManagement>"
                                        f"<dependencies>{dependencies}</dependencies></project>")
        _run("mvn", "--batch-mode", "--quiet", "--global-settings=settings.xml", BUILD_CLASSPATH, "-Dmdep.outputFile=classpath", cwd=folder,
             env=dict(os.environ, MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC " + os.environ.get("MAVEN_OPTS", "")))

    def has_all_jars(folder):
        """They are in Maven's cache, which may have been emptied since."""
        return all(map(os.path.exists, (folder / "classpath").read_text().split(":")))

    return (_once("maven", (coordinates, without, boms), install, has_all_jars) / "classpath").read_text()


def zookeeper(version, *more):
    """The class path of ZooKeeper's server and client, and of further libraries."""
    return maven(f"org.apache.zookeeper:zookeeper:{version}", "io.dropwizard.metrics:metrics-core:4.2.40",
                 "org.xerial.snappy:snappy-java:1.1.10.13", "commons-cli:commons-cli:1.11.0", *SLF4J, *more,
                 without=("ch.qos.logback:*",))


def javac(classpath, *sources):
    """The class path, with the classes of these files of the folder `programs` before it."""
    files = [SOURCES / source for source in sources]
    folder = _once("classes", (JAVAC, classpath, [file.read_text() for file in files]),
                   lambda folder: _run(*JAVAC, "-d", folder, *files, env=dict(os.environ, CLASSPATH=classpath)))
    return f"{folder}:{classpath}"


def pip(*requirements):
    """The folder `bin` of a virtual environment."""
    def install(folder):
        _run(sys.executable, "-m", "venv", folder)
        _run(folder / "bin/pip", "install", *requirements)

    return _once("pip", requirements, install) / "bin"


def debian(*names):
    """The root of these packages' files. They are only unpacked, because an installation would start their services."""
    def install(folder):
        _run("apt-get", "download", *names, cwd=folder)
        for package in list(folder.glob("*.deb")):
            _run("dpkg-deb", "--extract", package, folder)
            package.unlink()

    return _once("debian", names, install)


def go(project):
    """The executable of a module in the folder `programs`."""
    _run("go", "build", "-buildvcs=false", "-o", ROOT / project, cwd=SOURCES / project)
    return ROOT / project


def cargo(project):
    """The executable of a crate in the folder `programs`."""
    copy = shutil.copytree(SOURCES / project, ROOT / project, dirs_exist_ok=True)  # Cargo writes its lock file beside the sources.
    _run("cargo", "build", "--target-dir", ROOT / "cargo", cwd=copy)
    return ROOT / "cargo/debug" / project
