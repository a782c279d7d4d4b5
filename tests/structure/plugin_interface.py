"""What passes between a node and its plug-ins is what TROUPE_PLUGIN_INTERFACE stands for: plugin_interface.py COMPILER [--write].

plugin_interface.txt has the virtual members, in their order, and the size of each class, as of that number. Where they differ,
plug-ins that were built before may crash the node: raise the number in actors/extension/abi.hpp, then write the file anew. Without another
number it can only be written where nothing that was there has moved: new classes, and members at the end of what the node gives to
plug-ins."""

import pathlib
import re
import subprocess
import sys
import tempfile

TREE = pathlib.Path(__file__).parent.parent.parent
KNOWN = pathlib.Path(__file__).with_suffix(".txt")
HEADERS = ("actors/extension/plugin_registry.hpp", "cluster/extension/request_type.hpp", "actors/extension/node_actor.hpp",
           "actors/extension/abstract_view.hpp", "client/messages.hpp")


def virtual_members():
    for header in HEADERS:
        code = re.sub(r"//.*", "", (TREE / header).read_text())
        for member in re.findall(r"\bvirtual\b[^;]*;", code):
            yield " ".join(member.split())


def sizes(compiler, standard="c++20"):
    """As GCC lays them out. Of what the headers include, only ACLs pass."""
    with tempfile.TemporaryDirectory() as directory:
        source, out = pathlib.Path(directory, "source.cpp"), pathlib.Path(directory, "classes")
        source.write_text("".join('#include "%s"\n' % h for h in HEADERS))
        subprocess.run([compiler, "-std=" + standard, "-fsyntax-only", "-fdump-lang-class=%s" % out, "-I%s" % TREE, str(source)], check=True)
        for name, size in re.findall(r"^Class (troupe::(?!jute|tree|zk::stat)[\w:]+)\n +size=(\d+)", out.read_text(), re.M):
            yield "%s: %s bytes" % (name, size)


def check_text(compiler):
    """What a plug-in says of itself tells apart the flags that change what passes, and no other ones."""
    def text(*flags):
        source = '#include "actors/extension/abi.hpp"\nTROUPE_PLUGIN_ABI\n'
        done = subprocess.run([compiler, "-std=c++20", *flags, "-E", "-P", "-I%s" % TREE, "-x", "c++", "-"], input=source,
                              stdout=subprocess.PIPE, universal_newlines=True, check=True)
        return done.stdout.splitlines()[-1]

    usual = text()
    joined = "".join(re.findall(r'"(.*?)"', usual))
    assert joined.partition(", ")[2] == "C++ 202002L, libstdc++ with strings of ABI 1", "released plug-ins would be refused by: " + joined
    for flag in "-D_GLIBCXX_DEBUG", "-fno-exceptions", "-D_GLIBCXX_USE_CXX11_ABI=0":
        assert text(flag) != usual, "a plug-in built with %s is taken for one that fits: %s" % (flag, usual)
    for flag in "-O3", "-g", "-DNDEBUG", "-fPIC", "-std=c++23":
        assert text(flag) == usual, "a plug-in built with %s is refused" % flag


def by_class(lines):
    """What each class has, by its name: virtual members begin with the destructor."""
    classes, name = {}, ""
    for line in lines[1:]:
        begins = re.match(r"virtual ~(\w+)|([\w:]+): \d+ bytes", line)
        name = (begins[1] or begins[2]) if begins else name
        classes.setdefault(name, []).append(line)
    return classes


def what_has_moved(known, now):
    """Of what plug-ins know by its place or its size."""
    now = by_class(now)
    for name, lines in by_class(known).items():
        may_grow = name in ("plugin_registry", "request_context")
        if now.get(name, [])[:len(lines) if may_grow else None] != lines:
            yield name


def main():
    number = re.search(r"#define TROUPE_PLUGIN_INTERFACE (\d+)", (TREE / "actors/extension/abi.hpp").read_text())[1]
    now = ["interface " + number, *virtual_members(), *sorted(sizes(sys.argv[1]))]
    known = KNOWN.read_text().splitlines()
    if "--write" in sys.argv:
        moved = known[0] == now[0] and ", ".join(what_has_moved(known, now))
        if moved:
            sys.exit("Plug-ins that were built before would find something else in %s: raise the number." % moved)
        KNOWN.write_text("\n".join(now) + "\n")
        known = now
    if now != known:
        changes = ["- " + l for l in known if l not in now] + ["+ " + l for l in now if l not in known]
        sys.exit("%s\nThe interface of plug-ins is another one. %s" % ("\n".join(changes) or "another order", __doc__))
    assert sorted(sizes(sys.argv[1], "c++23")) == sorted(sizes(sys.argv[1])), "a node in C++23 has other classes than a plug-in in C++20"
    check_text(sys.argv[1])


if __name__ == "__main__":
    version = subprocess.run([sys.argv[1], "--version"], stdout=subprocess.PIPE, universal_newlines=True).stdout
    if "Free Software Foundation" in version:
        main()
    else:
        print("only GCC shows how it lays out classes")
