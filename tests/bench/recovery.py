"""`./dev bench recovery`: options, and the table. recovery_runs.py measures."""
import argparse
import contextlib
import dataclasses
import re
import sys
import time
from collections.abc import Iterator

import recovery_runs
import servers
import tables
from recovery_runs import Figures, Site, Tree

TREES = {
    "1m": Tree("1 M x 100 B", 1_000_000, 100, updates=600_000),
    "250k": Tree("250 k x 1 kB", 250_000, 1000, updates=200_000),
    "10m": Tree("10 M x 100 B", 10_000_000, 100, updates=3_400_000, observers=1, heap_mib=10_240),
}
# Methods of a Site, in the order in which they run.
OPERATIONS = ["restart", "cold", "copy", "replay", "worst", "rewrite", "steady", "join", "backup", "verify", "restore", "recover"]
# These run only if they are named, because they take minutes or add little.
ON_REQUEST = {
    ("250k", "Troupe"): {"cold", "verify", "worst", "rewrite", "steady", "recover"},
    ("250k", "ZooKeeper"): {"cold", "replay", "steady"},
    ("10m", "Troupe"): {"verify", "steady"},
    ("10m", "ZooKeeper"): {"cold", "replay", "steady", "join"},
}
# The floor of an operation is the start that has the same log, plus `copy`.
START_OF_FLOOR = {"rewrite": "worst", "join": "replay", "backup": "replay", "recover": "replay"}
HEADER = ["tree", "operation", "time s", "floor s", "CPU s", "peak MiB", "input MB", "plain read s", "ZooKeeper: time s", "CPU s", "peak MiB"]
TIME, FLOOR = 2, 3
COLUMNS = {"Troupe": (TIME, 4, 5, 6, 7), "ZooKeeper": (8, 9, 10)}


def arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench recovery", description="Restarts, joins, backups and restores of large trees.",
                                     epilog=f"Trees: {' '.join(TREES)}. Operations: {' '.join(OPERATIONS)}. See tests/bench/results.md.")
    parser.add_argument("names", nargs="*", metavar="TREE|OPERATION", help="from the lists below (all trees, with their usual operations)")
    parser.add_argument("--write", action="store_true", help="update tests/bench/results.md after each operation")
    parser.add_argument("--only", choices=("troupe", "zookeeper"), help="measure one server")
    parser.add_argument("--scale", type=float, default=1, help="factor for the numbers of znodes and updates (1)")
    parser.add_argument("--seconds", type=float, default=25, help="duration of `steady` (25)")
    parser.add_argument("--timeout", type=float, default=300, metavar="SECONDS", help="a longer step has failed (300)")
    how = parser.parse_intermixed_args(words)
    for name in set(how.names) - {*TREES, *OPERATIONS}:
        parser.error(f"there is no tree or operation {name}; there are: {' '.join([*TREES, *OPERATIONS])}")
    if "rewrite" in how.names and "worst" not in how.names:
        parser.error("the operation rewrite needs the operation worst")
    if how.write and how.scale != 1:
        parser.error("--write cannot be combined with --scale")
    return how


def operations_of(kind: type[Site], tree: str, how: argparse.Namespace) -> list[str]:
    wanted = set(how.names) - set(TREES) or set(OPERATIONS) - ON_REQUEST.get((tree, kind.name), set())
    return [name for name in OPERATIONS if name in wanted and hasattr(kind, name) and how.only in (None, kind.name.lower())]


def cells(figures: Figures) -> list[str]:
    duration = " / ".join(map(tables.text_of, figures.percentiles_ms)) + " ms" if figures.percentiles_ms else tables.text_of(figures.seconds)
    read = (figures.read_mb, figures.read_s) if figures.read_mb else (None, None)
    return [duration, *map(tables.text_of, (figures.cpu_s, figures.peak_mib, *read))]


def floor_of(rows: dict[tuple[str, ...], list[str]], title: str, operation: str) -> str:
    """Empty unless both of its parts have been measured."""
    try:
        return tables.text_of(sum(tables.number_of(rows[title, part][TIME]) for part in (START_OF_FLOOR[operation], "copy")))
    except (KeyError, tables.Unreadable):
        return ""


def written(text: str, title: str, operation: str, server: str, new_cells: list[str], setup: str) -> str:
    """Other cells stay, if they are of the same releases and kind of CPU."""
    caption = tables.caption({title: setup})
    old = tables.contents(text, "recovery")
    lines = re.findall(r"(?m)^\| (.*) \|$", old) if old.endswith(caption) else []
    rows = {tuple(row[:2]): row for row in (line.split(" | ") for line in lines) if len(row) == len(HEADER)}
    row = rows.setdefault((title, operation), [title, operation] + [""] * (len(HEADER) - 2))
    for column, cell in zip(COLUMNS[server], new_cells):
        row[column] = cell
    for key, one in rows.items():
        one[FLOOR] = floor_of(rows, *key)
    order = [(tree.title, name) for tree in TREES.values() for name in OPERATIONS]
    return tables.replaced(text, "recovery", tables.table(HEADER, [rows[key] for key in order if key in rows]) + caption)


def show(*row: str) -> None:
    print(*(cell.ljust(width) for cell, width in zip(row, (5, 10, 10, 24, 8, 9, 9, 13, 0))), flush=True)


class Run:
    def __init__(self, how: argparse.Namespace) -> None:
        self.how = how
        self.failed: list[str] = []
        self.began = time.monotonic()

    @contextlib.contextmanager
    def attempt(self, what: str) -> Iterator[None]:
        """No failure ends the run, because the trees take minutes to build."""
        try:
            yield
        except Exception as error:
            self.failed.append(what)
            print(f"{what} failed: {type(error).__name__}: {error}", file=sys.stderr, flush=True)

    def measure_site(self, site: Site, name: str) -> None:
        for operation in operations_of(type(site), name, self.how):
            row = ["failed", "", "", "", ""]
            with self.attempt(f"{name} {operation} on {site.name}"):
                if operation == "rewrite" and f"{name} worst on {site.name}" in self.failed:
                    raise servers.Failure("it needs the operation worst")
                row = cells(getattr(site, operation)())
            show(name, operation, site.name, *row, f"{time.monotonic() - self.began:.0f}")
            if self.how.write:
                setup = servers.this_setup(with_zookeeper=True)
                tables.DEVELOPERS_PAGE.write_text(written(tables.DEVELOPERS_PAGE.read_text(), site.tree.title, operation, site.name, row, setup))
        site.kill()

    def measure_tree(self, name: str) -> None:
        sizes = {key: max(1, int(getattr(TREES[name], key) * self.how.scale)) for key in ("znodes", "updates")}
        settings = (dataclasses.replace(TREES[name], **sizes), self.how.seconds, self.how.timeout)
        with self.attempt(f"building {name}"), contextlib.ExitStack() as stack:
            troupe = stack.enter_context(contextlib.closing(recovery_runs.Troupe(*settings)))
            troupe.fill()
            sites: list[Site] = [troupe]
            if operations_of(recovery_runs.ZooKeeper, name, self.how):
                with self.attempt(f"exporting {name} to ZooKeeper"):
                    zookeeper = stack.enter_context(contextlib.closing(recovery_runs.ZooKeeper(*settings)))
                    troupe.export_to(zookeeper)
                    sites.append(zookeeper)
            for site in sites:
                self.measure_site(site, name)


def main(words: list[str]) -> None:
    run = Run(arguments(words))
    if run.how.write:
        tables.contents(tables.DEVELOPERS_PAGE.read_text(), "recovery")  # fails before the measurement if the table has no place
    print(f"Measuring on {servers.this_setup(with_zookeeper=run.how.only != 'troupe')}.\n")
    show(*HEADER[:2], "server", *(HEADER[column] for column in COLUMNS["Troupe"]), "elapsed s")
    with servers.Machine(1, with_zookeeper=False):
        for name in [name for name in run.how.names if name in TREES] or TREES:
            run.measure_tree(name)
    if run.failed:
        sys.exit("Not measured: " + ", ".join(run.failed))
