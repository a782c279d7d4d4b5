"""Every test of the tree runs somewhere, and tests/short_suite.txt names only tests that exist: registration.py BUILD_DIRECTORY"""

import pathlib
import re
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
ROOT = TESTS.parent
# Programs that are not tests, and folders whose own runner finds their files.
NOT_TESTS = ("ensemble/screenshots.py", "migration/pause_of_writes.py", "upgrade/make_data.py", "upgrade/make_ensemble.py", "bench/", "support/",
             "applications/scenarios/", "applications/programs/")
RUNNERS = ("dev", ".ci/run", ".ci/linters.sh", "packaging/release.sh")


def text_of(files):
    return "\n".join(file.read_text(errors="replace") for file in files)


def is_reported_as_skipped(name, ctest_input):
    return re.search(rf"{name.rpartition('.')[0]}\b.*SKIPPED", ctest_input)


def python_problems(ctest_input):
    files = sorted(file for file in TESTS.rglob("*.py") if not file.is_symlink())
    imports = re.findall(r"(?m)^\s*(?:from|import) .*", text_of([*files, *TESTS.glob("*/run")]))
    imported = set(re.findall(r"\w+", " ".join(imports)))
    runners = text_of(ROOT / name for name in RUNNERS)
    for file in files:
        name = file.relative_to(TESTS).as_posix()
        if name.startswith(NOT_TESTS) or f'/tests/{name}"' in ctest_input or re.search(rf"\b{name.removesuffix('.py')}\b", runners):
            continue
        if is_reported_as_skipped(name, ctest_input):
            continue
        if re.search(r"(?m)^(if __name__ ==|(\w+\.)?main\()", file.read_text()):
            yield f"tests/{name} never runs. Call troupe_python_tests for its folder, or add it to NOT_TESTS in this check."
        elif file.stem not in imported:
            yield f"tests/{name} has no `main`, and nothing imports it. End a test with `harness.main()`."


def doctest_problems(build, ctest_input):
    compiled = text_of([build / "compile_commands.json", *(build / "tests").rglob("unity_*.cxx")])
    for file in sorted(TESTS.rglob("*.cpp")):
        name = file.relative_to(TESTS).as_posix()
        if f'/tests/{name}"' in compiled or is_reported_as_skipped(name, ctest_input):
            continue
        if re.search(r"(?m)^TEST_CASE", file.read_text()):
            yield f"tests/{name} is not built. Call troupe_unit_test for its folder, or troupe_doctest and add_test for the file."


def short_suite_problems(ctest_input):
    listed = set(re.findall(r"(?m)^[^#\s]\S*", (TESTS / "short_suite.txt").read_text()))
    for name in sorted(listed - set(re.findall(r'add_test\((?:\[=\[|")?([^\s\]"]+)', ctest_input))):
        yield f"tests/short_suite.txt names {name}, which is not a test."


def main():
    build = pathlib.Path(sys.argv[1])
    ctest_input = text_of((build / "tests").rglob("CTestTestfile.cmake"))  # A nested ctest would overwrite the log of the running one.
    problems = [*python_problems(ctest_input), *doctest_problems(build, ctest_input), *short_suite_problems(ctest_input)]
    if problems:
        sys.exit("\n".join(problems))


if __name__ == "__main__":
    main()
