#!/usr/bin/env -S python3 -B
"""Plants the bugs of tests/bugs/planted in a copy of the sources, all of them, each behind a switch.

    plant.py check              each plant still applies to the sources (ctest -R bugs/plants)
    plant.py copy DIRECTORY     makes the copy, a tree that builds by itself, or renews what changed in it
    plant.py scripts PROGRAM    runs the script that each bug names, with and without the bug; PROGRAM is the copy's test_scripts
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tomllib

root = pathlib.Path(__file__).resolve().parents[2]
bugs = root / "tests/bugs/planted"
switch = '#include "tests/bugs/planted_bug.hpp"\n'
left_out = {"build"}  # and what begins with a dot


def places_of(find, text):
    """Where `find` stands in `text`: begin and end of each place. How lines are broken and indented does not matter."""
    solid = [at for at, letter in enumerate(text) if not letter.isspace()]
    dense = "".join(text[at] for at in solid)
    wanted = "".join(find.split())
    places = []
    at = dense.find(wanted)
    while at >= 0:
        places.append((solid[at], solid[at + len(wanted) - 1] + 1))
        at = dense.find(wanted, at + 1)
    return places


def planted_sources():
    """The sources that change, by their names, with all bugs in them; and what is wrong with the plants."""
    sources = {}
    problems = []
    for bug in sorted(bugs.glob("*.toml")):
        for plant in tomllib.loads(bug.read_text())["plant"]:
            name = plant["file"]
            where = "tests/bugs/planted/%s: %s" % (bug.name, name)
            if not (root / name).is_file():
                problems.append("%s does not exist any more" % where)
                continue
            text = sources.get(name) or (root / name).read_text()
            places = places_of(plant["find"], text)
            if len(places) != 1:
                problems.append("%s has this %s, but must have it once:\n%s" % (
                    where, "%d times" % len(places) if places else "nowhere", plant["find"].rstrip()))
                continue
            begin, end = places[0]
            sources[name] = text[:begin] + plant["replace"].strip() + text[end:]
    return {name: switch + text for name, text in sources.items()}, problems


def generated_lists():
    """The names for planted_bug.hpp, and the rest for bug_bank.cpp. They are apart so that a new seed recompiles no planted source."""
    names = searches = ""
    for bug in sorted(bugs.glob("*.toml")):
        what = tomllib.loads(bug.read_text())
        names += "PLANTED_BUG(%s)\n" % bug.stem
        if "script" in what and "seeds" not in what:
            continue
        searches += '{planted_bug::%s, "%s", %d, %d, R"(%s)"},\n' % (bug.stem, what["scenario"], what["seed"], what["seeds"], bug)
    return {"tests/bugs/planted_bugs.inc": names, "tests/bugs/searches.inc": searches}


def write(file, content):
    """Only what changed, so that only that is compiled again."""
    if file.is_file() and file.read_bytes() == content:
        return
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)


def copy(to, changed, generated):
    kept = {to / name for name in generated}
    for name, text in generated.items():
        write(to / name, text.encode())
    for top in root.iterdir():
        if top.name in left_out or top.name.startswith("."):
            continue
        for file in [top] if top.is_file() else top.rglob("*"):
            if not file.is_file() or "__pycache__" in file.parts:
                continue
            name = file.relative_to(root)
            kept.add(to / name)
            planted = changed.get(name.as_posix())
            write(to / name, file.read_bytes() if planted is None else planted.encode())
            shutil.copymode(file, to / name)
    for top in to.iterdir():
        for file in [] if top.name == "build" else [top] if top.is_file() else list(top.rglob("*")):
            if file.is_file() and file not in kept:
                file.unlink()


def scripts_by_bug():
    described = {bug.stem: tomllib.loads(bug.read_text()) for bug in sorted(bugs.glob("*.toml"))}
    return {name: what["script"] for name, what in described.items() if "script" in what}


def missing_scripts():
    text = "".join(file.read_text() for file in (root / "tests/simulator/scripts").glob("*.cpp"))
    return ["tests/bugs/planted/%s.toml: no script has the title '%s'" % (name, title)
            for name, title in scripts_by_bug().items() if not places_of('SCRIPT("%s"' % title, text)]


def run_scripts(program):
    """A script finds a bug if it fails with the bug and passes without it."""
    def fails(title, environment):
        command = [program, "--test-case=" + title.replace(",", "?")]  # A comma would separate two filters.
        return subprocess.run(command, env={**os.environ, **environment}, capture_output=True).returncode != 0

    problems = []
    for name, title in scripts_by_bug().items():
        if fails(title, {}):
            problems.append("the script '%s' fails without a planted bug" % title)
        elif fails(title, {"TROUPE_PLANTED_BUG": name}):
            print("%s is found by the script '%s'" % (name, title))
        else:
            problems.append("%s is not found by the script '%s'" % (name, title))
    if problems:
        sys.exit("\n".join(problems))


def main(arguments):
    if arguments != ["check"] and (len(arguments) != 2 or arguments[0] not in ("copy", "scripts")):
        sys.exit(__doc__)
    if missing := missing_scripts():
        sys.exit("\n".join(missing))
    if arguments[0] == "scripts":
        return run_scripts(arguments[1])
    sources, problems = planted_sources()
    if problems:
        sys.exit("\n\n".join(problems) + "\n\nThe source has changed where a bug is planted: say in the bug's file where "
                 "and how it goes wrong now (tests/bugs/README.md).")
    generated = generated_lists()
    if arguments[0] == "copy":
        copy(pathlib.Path(arguments[1]).resolve(), sources, generated)
    else:
        print("%d bugs can be planted in %d files" % (len(list(bugs.glob("*.toml"))), len(sources)))


main(sys.argv[1:])
