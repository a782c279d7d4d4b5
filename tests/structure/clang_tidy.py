#!/usr/bin/env -S python3 -B
"""Runs clang-tidy with the compile commands of a build; ./dev tidy calls it. Exit code 1 if there is a finding.

Most of the time goes into the headers of CAF, Cap'n Proto and the standard library, so the chosen sources of one compilation are
checked together. A batch without findings is remembered by the content of all that it includes, outside the clone."""
import argparse
import concurrent.futures
import dataclasses
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

from baseline import OWN_INCLUDE, ROOT, new_files, output_of

CLANG_TIDY = "clang-tidy-22"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "troupe" / "clang-tidy"
# Only the copy with planted bugs and the projects outside the tree compile these.
WITHOUT_COMMANDS = ("tests/bugs/", "tests/package/")
NOISE = re.compile(r"warnings? generated|^Suppressed|^Use -header-filter")


@dataclasses.dataclass
class Batch:
    file: pathlib.Path  # includes the sources, and is written when they are checked
    flags: list
    sources: list  # these and `inputs` are relative to the root
    inputs: set  # the sources and all of our headers that they include


def wanted_files(changed_only, folders):
    names = output_of("git", "ls-files", "-co", "--exclude-standard", "*.cpp", "*.hpp").splitlines()
    names = {name for name in names if (ROOT / name).is_file()}
    if folders:
        names = {name for name in names if any(pathlib.PurePath(name).is_relative_to(folder) for folder in folders)}
    return new_files(names) if changed_only else names


@functools.cache
def included_by(name):
    """Our files that a file includes directly. A generated header counts as the file that it is generated from."""
    found = set()
    for header in re.findall(r'^\s*#\s*include\s+["<](.*?)[">]', (ROOT / name).read_text(), re.M):
        header = re.sub(r"\.capnp\.h$", ".capnp", header)
        for folder in (os.path.dirname(name), "", "include", "examples/request_type"):
            for candidate in (header, header + ".in"):
                path = os.path.normpath(os.path.join(folder, candidate))
                if (ROOT / path).is_file():
                    found.add(path)
    return found


def inputs_of(sources):
    inputs, todo = set(), list(sources)
    while todo:
        name = todo.pop()
        if name not in inputs:
            inputs.add(name)
            todo += included_by(name)
    return inputs


def flags_of(command):
    """Of the compiler, without the source, the output and the precompiled header, which only g++ can read."""
    flags = []
    arguments = iter(shlex.split(re.sub(r"-Winvalid-pch -include \S*cmake_pch\.hxx", "", command["command"])))
    for argument in arguments:
        if argument == "-o":
            next(arguments)
        elif argument in ("-isystem", "-include"):
            flags += [argument, next(arguments)]
        elif argument.startswith("-") and argument != "-c" and not argument.startswith("--param"):
            flags.append(argument)
    return flags


def batches_of(build):
    """One for each source. Those of one compilation have the same `file`."""
    for command in json.loads((build / "compile_commands.json").read_text()):
        file = pathlib.Path(command["file"])
        paths = map(pathlib.Path, OWN_INCLUDE.findall(file.read_text())) if file.parent.name == "Unity" else [file]
        sources = [str(path.relative_to(ROOT)) for path in paths
                   if path.suffix == ".cpp" and path.is_relative_to(ROOT) and not path.is_relative_to(build)]
        name = hashlib.sha256(command["output"].removeprefix(str(build)).encode()).hexdigest()[:16]
        for source in sources:
            yield Batch(build / "tidy" / f"{name}.cpp", flags_of(command), [source], inputs_of([source]))


def choose(singles, wanted):
    """Batches that cover the wanted files, and the files that no batch covers. A header is checked with a source that includes it."""
    chosen, left = {}, set(wanted)
    for name in sorted(wanted, key=lambda name: (name.endswith(".hpp"), name)):
        candidates = [single for single in singles if name in single.inputs]
        if name in left and candidates:
            single = min(candidates, key=lambda single: (single.file not in chosen, len(single.inputs)))
            batch = chosen.setdefault(single.file, Batch(single.file, single.flags, [], set()))
            batch.sources = sorted(batch.sources + single.sources)
            batch.inputs |= single.inputs
            left -= single.inputs
    return list(chosen.values()), left


def check(batch, wanted, build, version, gcc_install_dir):
    """The findings in the wanted files, as text; None if the batch is known to be clean."""
    configuration = "tests/.clang-tidy" if batch.sources[0].startswith("tests/") else ".clang-tidy"
    reported = sorted(batch.inputs & wanted)
    command = [CLANG_TIDY, "--quiet", f"--config-file={configuration}", "--warnings-as-errors=*",
               "--checks=-bugprone-suspicious-include",  # a batch includes sources
               "--line-filter=" + json.dumps([{"name": "/" + name} for name in reported]),
               str(batch.file), "--", *batch.flags, f"--gcc-install-dir={gcc_install_dir}", "-Wno-unknown-warning-option",
               "-Wno-cpp"]  # doctest includes <ciso646>
    key = hashlib.sha256((version + " ".join(command).replace(str(build), "").replace(str(ROOT), "")).encode())
    for name in [".clang-tidy", configuration, *sorted(batch.inputs)]:
        key.update(name.encode() + b"\0" + (ROOT / name).read_bytes())
    mark = CACHE / key.hexdigest()
    if mark.exists():
        return None
    batch.file.parent.mkdir(exist_ok=True)
    batch.file.write_text("".join(f'#include "{ROOT / name}"\n' for name in batch.sources))
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        mark.touch()
        return ""
    errors = "".join(line for line in done.stderr.splitlines(True) if not NOISE.search(line))
    return f"{done.stdout}{errors}clang-tidy: exit code {done.returncode} for the batch of {batch.sources[0]}\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--changed", action="store_true", help="only files that are new or changed since the baseline")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", help="the build directory")
    parser.add_argument("--gcc-install-dir", required=True, help="where clang finds the standard library of GCC")
    parser.add_argument("folder", nargs="*", help="only files in these folders")
    options = parser.parse_args()
    build = options.build.resolve()
    wanted = wanted_files(options.changed, options.folder)
    if not wanted and not options.changed:
        sys.exit(f"no sources in {' '.join(options.folder)}")
    batches, left = choose(list(batches_of(build)), wanted)
    for name in sorted(left):
        print(f"{name}: not checked, because no target of {build} compiles it")

    CACHE.mkdir(parents=True, exist_ok=True)
    version = output_of(CLANG_TIDY, "--version").strip().splitlines()[0]  # the other lines name the CPU
    batches.sort(key=lambda batch: -len(batch.inputs))  # the slow ones first
    results = []
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for findings in pool.map(lambda batch: check(batch, wanted, build, version, options.gcc_install_dir), batches):
            print(findings or "", end="", flush=True)
            results.append(findings)
    print(f"{len(wanted) - len(left)} files in {len(batches)} batches: {results.count(None)} batches known to be clean, "
          f"{sum(map(bool, results))} with findings")
    sys.exit(1 if any(results) or any(not name.startswith(WITHOUT_COMMANDS) for name in left) else 0)


main()
