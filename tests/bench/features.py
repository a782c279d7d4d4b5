"""`./dev bench features`: options, and the table. feature_cases.py has the features."""
import argparse
import contextlib
import dataclasses
import itertools
import os
import resource
import shutil
import sys
import textwrap
import time

import servers
import tables
from feature_cases import CASES, NOT_TIMED
from feature_meter import Figures
from feature_site import Site
from servers import harness

GROWTH = 10
TOLERANCE = 1.5  # Sorting and cache misses alone grow a little faster than the input.
# Each measure has its field of Figures, and the value below which growth is noise.
MEASURES = {"CPU": ("cpu_ms", 100), "memory": ("peak_mib", 30), "stall": ("stall_ms", 100)}
FEATURES = [feature for features in CASES for feature in features]


def chosen_features(names: list[str]) -> list[str]:
    """A name stands for the features that begin with its words, or with its parts of a route."""
    beginnings = tuple(beginning for name in names for beginning in (name + " ", name.rstrip("/") + "/"))
    return [feature for feature in FEATURES if not names or f"{feature} ".startswith(beginnings)]


def arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./dev bench features", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Runs every subcommand, HTTP route and C++ interface at a usual size and at ten times that.",
        epilog=textwrap.fill("Features: " + ", ".join(FEATURES), 120, break_on_hyphens=False))
    parser.add_argument("names", nargs="*", metavar="FEATURE", help="the beginning of a name, such as cli, /console or 'backup verify' (all)")
    parser.add_argument("--against", metavar="EXECUTABLE", type=os.path.abspath, help="also measure another troupe executable")
    parser.add_argument("--runs", type=int, default=1, help="the lowest figures of so many runs count; use it to confirm a mark (1)")
    parser.add_argument("--seed", type=int, default=1, help="gives the shape of the trees (1)")
    parser.add_argument("--scale", type=float, default=1, help="factor for all sizes; the usual tree has 20,000 znodes (1)")
    how = parser.parse_intermixed_args(words)
    for name in how.names:
        if not chosen_features([name]):
            parser.error(f"no feature begins with {name}; --help lists them")
    if how.runs < 1 or how.scale <= 0:
        parser.error("--runs and --scale must be above 0")
    if how.against and not shutil.which(how.against):
        parser.error(f"--against: {how.against} is not an executable file")
    return how


def faster_than_input(usual: Figures, large: Figures) -> list[str]:
    """The measures that have grown so."""
    return [title for title, (field, noise) in MEASURES.items()
            if (getattr(large, field) or 0) > max(noise, GROWTH * TOLERANCE * (getattr(usual, field) or 0))]


def lowest(runs: list[dict[str, Figures]], feature: str) -> Figures | None:
    """Other work on the machine only ever raises a figure. None if a run has failed."""
    if not all(feature in run for run in runs):
        return None
    by_field = zip(*(dataclasses.astuple(run[feature]) for run in runs))
    return Figures(*(None if None in values else min(values) for values in by_field))


def show(name: str, cells: list[str], mark: str = "") -> None:
    print(f"{name:42}{''.join(cell.rjust(10) for cell in cells)}  {mark}".rstrip())


def show_feature(name: str, usual: Figures | None, large: Figures | None) -> None:
    if not usual or not large:
        return show(name, ["failed"])
    values = [getattr(figures, field) for field, _ in MEASURES.values() for figures in (usual, large)]
    grown = faster_than_input(usual, large)
    show(name, ["-" if value is None else tables.text_of(round(value, 1)) for value in values], "GROWS: " + ", ".join(grown) if grown else "")


def measure(executable: str, scale: float, seed: int, features: list[str], failed: list[str]) -> dict[str, Figures]:
    """No failure ends the run. The names of the features without figures are added to `failed`."""
    harness.EXECUTABLE = executable
    with contextlib.closing(Site(scale, seed)) as site:
        print(f"Measuring {executable} with {site.znodes:,} znodes.", file=sys.stderr, flush=True)
        for listed, case in CASES.items():
            if set(listed).isdisjoint(features):
                continue
            try:
                case(site)
            except Exception as error:
                print(f"{', '.join(listed)}: {type(error).__name__}: {error}", file=sys.stderr, flush=True)
        failed += [feature for feature in features if feature not in site.figures]
        return site.figures


def main(words: list[str]) -> None:
    how = arguments(words)
    features, failed, began = chosen_features(how.names), [], time.monotonic()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)  # for the idle clients
    print(f"Measuring on {servers.this_setup(with_zookeeper=False)}, with seed {how.seed} and scale {how.scale:g}.", flush=True)
    sides = [(title, executable, {1: [], GROWTH: []}) for title, executable in (("", harness.EXECUTABLE), ("  the other", how.against)) if executable]
    with servers.Machine(1, with_zookeeper=False):
        for _, factor, (_, executable, runs) in itertools.product(range(how.runs), (1, GROWTH), sides):
            runs[factor].append(measure(executable, how.scale * factor, how.seed, features, failed))
    print()
    show("feature", [cell for title in ("CPU ms", "peak MiB", "stall ms") for cell in (title, f"at {GROWTH}x")])
    for feature in features:
        for title, _, runs in sides:
            show_feature(title or feature, lowest(runs[1], feature), lowest(runs[GROWTH], feature))
    for feature, reason in NOT_TIMED.items() if not how.names else ():
        print(f"{feature} is not timed: {reason}.")
    print(f"\nThe run took {time.monotonic() - began:.0f} s.")
    if failed:
        sys.exit("Not measured: " + ", ".join(dict.fromkeys(failed)))
