"""Troupe, installed, is enough to build and run programs outside its tree: package.py BUILD_DIRECTORY.

Installs to a temporary prefix from a build that lacks a library, as after ./dev run, builds against it by find_package, and runs
against an ensemble of the installed executable:
  outside/    every operation, recipes and request types,
              with a copy of examples/request_type; the nodes load its two plug-ins. A copy of examples/box_office shows its failover
  neighbour/  a program with folders named as Troupe's, whose client is a part of a shared library
It also runs the examples of the headers, and follows the guide (guide.py)."""

import os
import pathlib
import sys
import tempfile

import guide
import header_examples
from building import HERE, SOURCE, actor_ports, cached, configure, run


def installed_files(prefix):
    return {str(p.relative_to(prefix)) for p in prefix.rglob("*") if p.is_file()}


def install(build, directory):
    library = build / "client" / "libtroupe_recipes.a"
    library.unlink()
    prefix = directory / "prefix"
    run("cmake", "--install", build, "--prefix", prefix)
    assert library.exists(), "the install did not build what was missing"
    whole = installed_files(prefix)
    assert "bin/troupe" in whole and "include/troupe/client.hpp" in whole, whole
    exported = run("nm", "--dynamic", "--demangle", prefix / "bin" / "troupe")
    assert "node_actor_setup::client" in exported and " troupe::client::" not in exported, "a plug-in would call the node's client library"
    assert "Library runpath: [$ORIGIN/../lib/troupe]" in run("readelf", "--dynamic", prefix / "bin" / "troupe")
    for name in "libstdc++.so.6", "libgcc_s.so.1":
        assert f"{prefix}/bin/../lib/troupe/{name}" in run("ldd", prefix / "bin" / "troupe"), f"the node takes the system's {name}"
    # Each component alone, for packages of them.
    parts = []
    for component in "troupe", "dev":
        part = directory / component
        run("cmake", "--install", build, "--prefix", part, "--component", component)
        parts.append(installed_files(part))
    assert "bin/troupe" in parts[0] and not any(f.startswith("include/") for f in parts[0]), parts[0]
    assert parts[0] | parts[1] == whole and not parts[0] & parts[1], "the components are not the whole"
    return prefix


def main():
    build = pathlib.Path(sys.argv[1])
    with tempfile.TemporaryDirectory(prefix="package-") as name:
        directory = pathlib.Path(name)
        prefix = install(build, directory)
        # A copy, so that nothing of the tree is found by a relative path.
        source, outside = directory / "source", directory / "outside"
        run("cp", "-r", HERE / "outside", source)
        run("cp", "-r", SOURCE / "examples" / "request_type", SOURCE / "examples" / "box_office", source)
        neighbour = directory / "neighbour"
        for project, to in (source, outside), (HERE / "neighbour", neighbour):
            configure(build, project, to, "-DCMAKE_PREFIX_PATH=%s" % prefix)
            run("cmake", "--build", to)
        examples = header_examples.build(build, prefix, directory / "headers")
        os.environ["TROUPE"] = str(prefix / "bin" / "troupe")
        assert "caf_io" not in run("ninja", "-C", outside, "-t", "commands", "outside"), "only named actors may need caf_io"
        run(outside / "request_type" / "bank_test")
        sales = run(outside / "box_office" / "box_office", outside / "box_office" / "libtickets.so", timeout=120)
        assert "Grace has seat 2" in sales, sales
        guide.follow_without_caf(directory / "guide", prefix / "bin", CMAKE_PREFIX_PATH=str(prefix), CXX=cached(build, "CMAKE_CXX_COMPILER"))
        import harness
        plugins = [outside / "liboutside_plugin.so", outside / "request_type" / "libbank.so"]
        # Patient links: nobody dies here, and a machine that stands still for some seconds must not look like it.
        ensemble = harness.Ensemble(3, {"peer-timeout": "30s", "sync-timeout": "30s", "plugins": "[%s]" % ", ".join('"%s"' % p for p in plugins)})
        failed = True
        try:
            for program in outside / "outside", neighbour / "neighbour":
                print(run(program, actor_ports(ensemble), timeout=120), end="")
            header_examples.check(examples, actor_ports(ensemble))
            failed = False
        finally:
            ensemble.close(failed)


if __name__ == "__main__":
    main()
