"""The examples at the top of the public headers compile, and those with a main function run to their end."""

import re

from building import configure, run

EXAMPLE_PORTS = "127.0.0.1:3181,127.0.0.1:3182,127.0.0.1:3183"
EXPECTED_OUTPUT = {
    "blocking": r"hello, once at a time\n",
    "client": r"/hello is there\n",
    "recipes": r"holder \d+\n",
    "typed": r"1 visits\n",
}
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(header_examples LANGUAGES CXX)
find_package(troupe REQUIRED)
add_executable(header_examples headers.cpp)
target_compile_options(header_examples PRIVATE -Wall -Werror)
target_link_libraries(header_examples PRIVATE troupe::troupe)
"""


def source_of(prefix):
    """One source, because most of the compile time is CAF's headers. Its first argument names the example to run."""
    includes, bodies, calls = ["#include <string_view>"], [], []
    for header in sorted((prefix / "include" / "troupe").glob("*.hpp")):
        head = header.read_text().split("\n#include")[0].splitlines()
        code = "".join(line[8:] + "\n" for line in head if line.startswith("///     "))
        name = header.stem
        assert code, "%s has no example" % header.name
        assert ("int main(" in code) == (name in EXPECTED_OUTPUT), "%s: EXPECTED_OUTPUT must list each program" % name
        includes += re.findall(r"^#include .*$", code, re.M)
        code = re.sub(r"^#include .*$", "", code, flags=re.M)
        if name in EXPECTED_OUTPUT:
            assert EXAMPLE_PORTS in code, "%s would not connect to the ensemble of the test" % header.name
            calls.append('if (std::string_view(argv[1]) == "%s") example_%s::run(argv[2]);' % (name, name))
        code = code.replace("int main()", "void run(const char* nodes)").replace('"%s"' % EXAMPLE_PORTS, "nodes")
        code = code.replace("void troupe_plugin(", "void plugin_of_%s(" % name)
        bodies.append("namespace example_%s {\n%s}" % (name, code))
    return "\n".join([*includes, *bodies, "int main(int, char** argv) {", *calls, "}"])


def build(troupe_build, prefix, directory):
    directory.mkdir()
    (directory / "headers.cpp").write_text(source_of(prefix))
    (directory / "CMakeLists.txt").write_text(PROJECT)
    configure(troupe_build, directory, directory / "build", "-DCMAKE_PREFIX_PATH=%s" % prefix)
    run("cmake", "--build", directory / "build")
    return directory / "build" / "header_examples"


def check(program, nodes):
    for name, expected in EXPECTED_OUTPUT.items():
        printed = run(program, name, nodes, timeout=120)
        assert re.fullmatch(expected, printed), "the example of <troupe/%s.hpp> printed %r" % (name, printed)
