"""What the documents say of the tree is true: links lead somewhere, also in the packages, files that are named exist, each folder's
README.md has a map of its files, and quoted programs equal their files. Run as: documents.py ROOT"""
import fnmatch
import os
import pathlib
import re
import sys

SOURCES = (".cpp", ".hpp", ".py", ".capnp")
PATH = re.compile(r"([\w-]+)/[\w./*-]*")
NAMED = re.compile(r"(?<![\w/.$*-])([\w*-][\w./*-]*\.(?:cpp|hpp|py|capnp|md|cmake))(?![\w/*-])")
CODE = re.compile(r"`([^`\n]+)`")
LINK = re.compile(r"\[[^]]*\]\(([^)\s]+)\)")
FENCE = re.compile(r"^```.*?^```", re.M | re.S)
BLOCK = re.compile(r"^```.*?^```|^    [^\n]*$", re.M | re.S)
QUOTE = re.compile(r"(?:^<!-- quoted from (\S+) -->\n)?^```cpp\n(.*?)^```", re.M | re.S)
# What a document may name though it is not in the tree: generated, installed, or made by whoever reads.
FOREIGN = ("caf/scheduled_actor.hpp", "report.cpp", "settings.cpp", "failover_test.cpp", "append.cpp")


def files_of(root):
    """All files of the project: without builds and what begins with a dot."""
    for folder, folders, names in os.walk(root):
        folders[:] = sorted(f for f in folders if not f.startswith(".") and f not in ("build", "__pycache__"))
        for name in sorted(names):
            yield pathlib.Path(folder, name).relative_to(root)


def anchors(text):
    """Headings, as GitHub makes anchors of them, and the anchors that keep the former name of a heading."""
    yield from re.findall(r'<a id="([^"]+)">', text)
    for heading in re.findall(r"^#+ (.*)$", FENCE.sub("", text), re.M):
        yield re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def is_installed(root, path):
    return pathlib.Path(path).parts[0] in (root / "packaging/documents.txt").read_text().splitlines()


def broken_links(root, page, text):
    for link in LINK.findall(FENCE.sub("", text)):
        if re.match(r"[a-z]+:", link):
            continue
        path, _, anchor = link.partition("#")
        target = (root / page).parent / path if path else root / page
        if not target.exists():
            yield f"{page}: the link to {link} leads nowhere"
        elif anchor and anchor not in anchors(target.read_text()):
            yield f"{page}: {path or 'the page'} has no heading for #{anchor}"
        elif is_installed(root, page) and not is_installed(root, os.path.relpath(target, root)):
            yield f"{page}: no package installs {path}; state the fact in place, or name the file as code without a link"


def missing_files(place, text, files, by_name):
    """Files that are named, from the root, from where the text stands, or by their names alone, and that nobody has."""
    for name in sorted(set(NAMED.findall(text))):
        if name.endswith(FOREIGN):
            continue
        beside = os.path.normpath(place.parent / name)
        installed = name.removeprefix("troupe/")  # as programs outside the tree include it
        if "*" in name or "/" not in name:
            found = fnmatch.filter(by_name, name.split("/")[-1])
        else:
            found = {name, beside, installed} & files or any(f.endswith("/" + name) for f in files)
        if not found:
            yield f"{place}: there is no {name}"


def missing_paths(page, text, names):
    """Paths from the root in code, perhaps without what stands behind the dot, that nobody has."""
    folders = {name.split("/")[0] for name in names if "/" in name}
    for path in sorted(set(CODE.findall(text))):
        match = PATH.fullmatch(path)
        if not match or match[1] not in folders:
            continue
        places = (path.rstrip("/"), os.path.normpath(page.parent / path))
        if not any(fnmatch.filter(names, place + end) for place in places for end in ("", "[./]*")):
            yield f"{page}: there is no {path}"


def unnamed_files(page, text, files):
    """Sources beside a README.md of which neither the name nor the stem stands in code, in a command or in a table's first column."""
    first_columns = re.findall(r"^\|([^|]*)\|", text, re.M)
    words = set()
    for piece in CODE.findall(text) + BLOCK.findall(text) + first_columns:
        words.update(re.findall(r"[\w*-]+", re.sub(r"\.(\w+|\*)", " ", piece)))
    for file in files:
        if file.parent == page.parent and file.suffix in SOURCES:
            if not any(fnmatch.fnmatch(file.stem, word) for word in words if word.strip("*")):
                yield f"{page}: its map lacks {file.name}"


def wrong_quotes(root, page, text):
    """A page that quotes a program has no other C++, so every line of its C++ is built and run by the tests of the examples."""
    if "<!-- quoted from " not in text:
        return
    for source, code in QUOTE.findall(text):
        if not source:
            yield f"{page}: a block of C++ lacks the line <!-- quoted from FILE -->"
        elif not (root / source).is_file() or code not in (root / source).read_text():
            yield f"{page}: the quote differs from {source}; copy it again"


def errors(root):
    files = list(files_of(root))
    names = {str(file) for file in files}
    by_name = {file.name for file in files}
    for file in files:
        if file.suffix not in (*SOURCES, ".md", ".txt", ".cmake"):
            continue
        text = (root / file).read_text(errors="replace")
        if file.suffix == ".md":
            yield from broken_links(root, file, text)
            yield from wrong_quotes(root, file, text)
            code = FENCE.sub("", text)
            yield from missing_files(file, " ".join(CODE.findall(code)), names, by_name)
            yield from missing_paths(file, code, names)
        else:
            comments = re.findall(r"(?://|#|^\"\"\").*$", text, re.M)
            yield from missing_files(file, "\n".join(c for c in comments if "include" not in c), names, by_name)
        if file.name == "README.md" and file.parent != pathlib.Path("."):
            yield from unnamed_files(file, text, files)


def main():
    root = pathlib.Path(sys.argv[1])
    found = list(errors(root))
    print("\n".join(found) or "links, quotes, named files and the folders' maps are in order")
    sys.exit(1 if found else 0)


main()
