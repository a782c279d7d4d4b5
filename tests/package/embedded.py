"""A project that takes Troupe from a git URL, by FetchContent, builds what it links to and nothing else: embedded.py BUILD_DIRECTORY.

The URL is that of a repository made of this tree as it is; the project is that of the guide (guide.py), with neighbour/ as a part."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import guide
from building import HERE, SOURCE, actor_ports, cached, run

NODE_ONLY = ("spdlog", "lmdb", "CLI11", "doctest", "nlohmann")


def make_repository(at):
    listed = subprocess.run(["git", "-C", str(SOURCE), "ls-files", "-coz", "--exclude-standard"], stdout=subprocess.PIPE, check=True)
    for name in filter(None, listed.stdout.decode().split("\0")):
        if (SOURCE / name).is_file():  # not one that was just removed
            (at / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(SOURCE / name, at / name)
    run("git", "init", "-q", "-b", "main", at)
    run("git", "-C", at, "add", "-A")
    run("git", "-C", at, "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "-m", "As it is")


def main():
    build = pathlib.Path(sys.argv[1])
    with tempfile.TemporaryDirectory(prefix="embedded-") as name:
        repository, project = pathlib.Path(name, "repository"), pathlib.Path(name, "project")
        make_repository(repository)
        shutil.copytree(HERE / "neighbour", project / "neighbour")
        lists = project / "CMakeLists.txt"
        lists.write_text(guide.fetching("file://%s" % repository))
        guide.follow_without_caf(project, pathlib.Path(os.environ["TROUPE"]).parent, CXX=cached(build, "CMAKE_CXX_COMPILER"),
                                 CXXFLAGS="-O0", CMAKE_BUILD_TYPE="Debug")
        lists.write_text(lists.read_text() + "add_subdirectory(neighbour)\n")
        run("cmake", "-UCAF_CORE_LIBRARY", project / "build")
        run("cmake", "--build", project / "build")
        cache = (project / "build" / "CMakeCache.txt").read_text()
        assert not any(name in cache for name in NODE_ONLY), "it looks for what only nodes and tests need"
        built = {p.name for p in project.rglob("*.a")}
        assert "libtroupe_client.a" in built and "libtroupe_zab.a" not in built, built
        import harness
        ensemble = harness.Ensemble(1)
        failed = True
        try:
            print(run(project / "build" / "neighbour" / "neighbour", actor_ports(ensemble), timeout=120), end="")
            failed = False
        finally:
            ensemble.close(failed)


if __name__ == "__main__":
    main()
