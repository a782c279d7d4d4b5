"""The examples and plug-ins of the release before build against this library, and run: releases.py BUILD_DIRECTORY.

The plug-ins run twice: rebuilt, and as binaries that were compiled with the headers and the compiler of that release."""

import hashlib
import json
import os
import pathlib
import sys
import tempfile

from building import SOURCE, actor_ports, cached, run

RELEASE = (SOURCE / "tests/releases.txt").read_text().splitlines()[-1].split()[0]
COMPILER_OF_RELEASE = "g++-12"
PLUGINS = ["examples/request_type/bank.cpp", "examples/node_actor/tally.cpp", "tests/package/outside/plugin.cpp"]
# Only the examples follow the manual. The test programs may use internal headers, so today's versions are built against this library.
REBUILT_PLUGINS = [*PLUGINS[:-1], SOURCE / PLUGINS[-1]]
USERS_OF_PLUGINS = [SOURCE / "tests/package/outside/main.cpp", "examples/node_actor/ask_tally.cpp"]


class Builder:
    def __init__(self, build, directory):
        self.directory = directory
        self.compiler = cached(build, "CMAKE_CXX_COMPILER")
        prefix = directory / "prefix"
        run("cmake", "--install", build, "--prefix", prefix, "--component", "dev")
        environment = dict(os.environ, PKG_CONFIG_PATH=str(next(prefix.rglob("troupe.pc")).parent))
        self.headers = run("pkg-config", "--cflags", "troupe", env=environment).split()
        self.libraries = run("pkg-config", "--libs", "troupe", env=environment).split()
        self.named_libraries = run("pkg-config", "--libs", "troupe-named", env=environment).split()

    def build(self, tree, name, *flags, libraries=None, compiler=None):
        """A source is built once for each set of flags."""
        source = tree / name
        result = self.directory / (source.stem + "-" + hashlib.sha256(source.read_bytes() + repr(flags).encode()).hexdigest()[:8])
        if not result.exists():
            run(compiler or self.compiler, "-std=c++20", *flags, *self.headers, f"-I{tree}", source, *source.parent.glob("*.c++"), "-o", result,
                *(libraries or self.libraries))
        return result

    def plugin(self, tree, name, *flags, compiler=None):
        return self.build(tree, name, "-shared", "-fPIC", *flags, compiler=compiler)


def extract(release, to, *paths):
    to.mkdir()
    run("git", "-C", SOURCE, "archive", "-o", to / "tar", release, *paths)
    run("tar", "xf", "tar", cwd=to)
    return to


def run_programs(programs, plugins):
    import harness
    ensemble = harness.Ensemble(3, {"peer-timeout": "30s", "sync-timeout": "30s", "plugins": json.dumps(list(map(str, plugins))),
                                    "actors": '[{name = "tally", type = "example.tally"}]'})
    failed = True
    try:
        # actor_worker expects this znode.
        ensemble.tool("cli", "--server=" + ensemble.connect, "create /example; create /example/both-count 0")
        for program in programs:
            run(program, actor_ports(ensemble), timeout=180)
        failed = False
    finally:
        ensemble.close(failed)


def check(release, builder):
    tree = extract(release, builder.directory / release, "examples", "tests/package/outside")
    for schema in tree.glob("examples/*/*.capnp"):
        run("capnp", "compile", "-oc++", schema.name, cwd=schema.parent)
    users = [builder.build(tree, name) for name in USERS_OF_PLUGINS]
    examples = [builder.build(tree, source) for source in sorted(tree.glob("examples/*/*.cpp"))
                if not source.with_name("CMakeLists.txt").exists()]
    run_programs(users + examples, [builder.plugin(tree, name) for name in REBUILT_PLUGINS])
    if (scheduler := tree / "examples/job_scheduler").exists():
        run(builder.build(tree, scheduler / "job_scheduler.cpp"), builder.plugin(tree, scheduler / "jobs.cpp"), timeout=180)
    if (office := tree / "examples/box_office").exists():
        program = builder.build(tree, office / "box_office.cpp", libraries=builder.named_libraries)
        sales = run(program, builder.plugin(tree, office / "tickets.cpp"), timeout=180)
        assert "Grace has seat 2" in sales, sales

    headers = extract(release, builder.directory / (release + "-headers"), "actors", "base", "client", "cluster", "include", "schema")
    run_programs(users, [builder.plugin(tree, name, f"-I{headers}", f"-I{headers}/include", compiler=COMPILER_OF_RELEASE) for name in PLUGINS])
    print(f"{release}: {len(users + examples)} programs and {len(PLUGINS)} plug-ins work", flush=True)


def main():
    with tempfile.TemporaryDirectory(prefix="releases-") as name:
        builder = Builder(pathlib.Path(sys.argv[1]), pathlib.Path(name))
        check(RELEASE, builder)


if __name__ == "__main__":
    main()
