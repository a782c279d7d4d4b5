"""docs/build-on-troupe.md, step by step: its files are written as they stand there, its commands are run, and print what it says."""

import atexit
import os
import re
import subprocess
import sys

from building import HERE, SOURCE, run

sys.path.insert(0, str(HERE.parent / "examples"))
from transcripts import blocks_of, local, pattern_of  # noqa: E402

GUIDE = SOURCE / "docs" / "build-on-troupe.md"


def files_of(text):
    """Each block that is no console stands behind its file's name."""
    files = {}
    for block in re.finditer(r"^```(\w+)\n(.*?)^```", text, re.M | re.S):
        names = re.findall(r"`([\w-]+\.(?:txt|cpp|capnp|py))`", text[:block.start()])
        if block[1] != "console" and names:
            files[names[-1]] = block[2]
    return files


def fetching(url):
    """The guide's CMakeLists.txt, with the lines that it offers in place of find_package."""
    text = GUIDE.read_text()
    fetch = re.search(r"^```cmake\n(include\(FetchContent\).*?)^```", text, re.M | re.S)[1]
    whole, replaced = re.subn(r"^find_package.*\n", fetch, files_of(text)["CMakeLists.txt"], flags=re.M)
    assert replaced == 1 and "https://example.org/troupe.git" in whole
    return whole.replace("https://example.org/troupe.git", url)


def follow(directory, executables, **environment):
    """In a new directory, with `troupe` on the PATH. Files that are there already stay as they are."""
    import harness
    text = GUIDE.read_text()
    directory.mkdir(exist_ok=True)
    files = files_of(text)
    plugin = GUIDE.with_name("request-types.md").read_text()
    files.update(files_of(plugin[:plugin.index("## 3.")]))
    for name, content in files.items():
        if not (directory / name).exists():
            (directory / name).write_text(content)
    environment = dict(os.environ, PATH="%s:%s" % (executables, os.environ["PATH"]), **environment)
    # Once released, the guard would also kill the commands that the caller runs in this directory afterwards.
    atexit.register(os.close, harness.start_guard(str(directory)))
    port = harness.free_ports(3)
    try:
        for command, expected in blocks_of(text):
            done = subprocess.run(local(command, port), shell=True, cwd=str(directory), env=environment, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, universal_newlines=True, timeout=1500)
            # On stderr clients say that they found a node dead, if they happen to ask it first.
            if done.returncode != 0 or not re.match(pattern_of(expected), done.stdout):
                sys.exit("%s: exit code %d, not what %s says:\n%s%s" % (command, done.returncode, GUIDE.name, done.stdout, done.stderr))
    finally:
        harness.end_processes_of(str(directory))
    print("the guide works as it stands there: %s" % ", ".join(files))


def follow_without_caf(directory, executables, **environment):
    """CMake does not find CAF, and nothing that is built includes or links it."""
    directory.mkdir(exist_ok=True)
    toolchain = directory / "toolchain"
    toolchain.write_text('set(CAF_CORE_LIBRARY OFF CACHE FILEPATH "")\n')
    follow(directory, executables, CMAKE_TOOLCHAIN_FILE=str(toolchain), CMAKE_GENERATOR="Ninja", **environment)
    toolchain.write_text("")
    headers = run("ninja", "-C", directory / "build", "-t", "deps")
    assert "troupe/async.hpp" in headers and "/caf/" not in headers, "the guide's programs include CAF"
    assert "libcaf" not in run("ldd", directory / "build" / "failover_test"), "the guide's programs link to CAF"
