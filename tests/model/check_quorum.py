#!/usr/bin/env python3
"""Checks the models with spin: the present rule must hold in every state, and each weakened rule must fail.

Run as: check_quorum.py [--long] [--trace] [NAME...]"""
import argparse
import dataclasses
import enum
import pathlib
import re
import subprocess
import sys
import tempfile

QUORUM_MODEL = pathlib.Path(__file__).resolve().with_name("quorum.pml")
INSTANCE_MODEL = QUORUM_MODEL.with_name("instances.pml")
EARLY_MODEL = QUORUM_MODEL.with_name("early_commit.pml")
FILE_MODEL = QUORUM_MODEL.with_name("files.pml")
MIGRATION_MODEL = QUORUM_MODEL.with_name("migrate_in.pml")
MEMORY_LIMIT_MB = 3500
DEPTH_LIMIT = 10_000


def constants(group, model=QUORUM_MODEL):
    """The #defines under a heading of the model, so that each constant is declared once."""
    block = re.search(rf"^/\* {group}\b.*\n((?:#define .*\n)+)", model.read_text(), re.M)[1]
    return {name: int(value) for name, value in re.findall(r"#define (\w+) (\d+)", block)}


Files = enum.IntEnum("Files", constants("Files"))
Fault = enum.IntFlag("Fault", constants("Faults"))
Assumption = enum.IntFlag("Assumption", constants("Assumptions"))
Safeguard = enum.IntFlag("Safeguard", constants("Safeguards"))
Property = enum.IntFlag("Property", constants("Properties"))
Replacement = enum.IntFlag("Replacement", constants("Faults", INSTANCE_MODEL))
InstanceAssumption = enum.IntFlag("InstanceAssumption", constants("Assumptions", INSTANCE_MODEL))
InstanceSafeguard = enum.IntFlag("InstanceSafeguard", constants("Safeguards", INSTANCE_MODEL))
InstanceProperty = enum.IntFlag("InstanceProperty", constants("Properties", INSTANCE_MODEL))
EarlySafeguard = enum.IntFlag("EarlySafeguard", constants("Safeguards", EARLY_MODEL))
FileSafeguard = enum.IntFlag("FileSafeguard", constants("Safeguards", FILE_MODEL))
MigrationSafeguard = enum.IntFlag("MigrationSafeguard", constants("Safeguards", MIGRATION_MODEL))

SAFETY = Property.NO_LOST_WRITE | Property.ONE_HISTORY | Property.NO_DELETION
EVERY_FAULT = Fault(sum(Fault))


class Parameters:
    def but(self, **changes):
        return dataclasses.replace(self, **changes)

    def environment(self, tracing=False):
        return {name: str(int(value)) for name, value in {**vars(self), "tracing": tracing}.items()}


@dataclasses.dataclass(frozen=True)
class Search(Parameters):
    """The parameters of quorum.pml, which explains them."""
    model = QUORUM_MODEL
    nodes: int = 3
    founders: int = 3
    founded: bool = True
    elections: int = 2
    writes: int = 1
    changes: int = 0
    change_size: int = 2
    faults: int = 0
    fault_kinds: Fault = Fault.WIPE
    files: Files = Files.ANY_FILES
    auto_bootstrap: bool = True
    introductions: bool = False
    old_rule: bool = False
    not_assumed: Assumption = Assumption(0)
    left_out: Safeguard = Safeguard(0)
    properties: Property = SAFETY


@dataclasses.dataclass(frozen=True)
class InstanceSearch(Parameters):
    """The parameters of instances.pml, which explains them."""
    model = INSTANCE_MODEL
    nodes: int = 3
    founders: int = 3
    machines: int = 2
    elections: int = 1
    writes: int = 0
    changes: int = 0
    faults: int = 2
    fault_kinds: Replacement = Replacement.EMPTY
    max_records: int = 8
    late_return: bool = False
    old_rule: bool = False
    not_assumed: InstanceAssumption = InstanceAssumption(0)
    left_out: InstanceSafeguard = InstanceSafeguard(0)
    properties: Property = Property.NO_LOST_WRITE | Property.ONE_HISTORY


@dataclasses.dataclass(frozen=True)
class EarlySearch(Parameters):
    """The parameters of early_commit.pml, which explains them."""
    model = EARLY_MODEL
    nodes: int = 3
    records: int = 2
    reads: int = 1
    changes: int = 0
    observer: bool = False
    left_out: EarlySafeguard = EarlySafeguard(0)
    properties: Property = Property.NO_LOST_WRITE | Property.ONE_HISTORY


@dataclasses.dataclass(frozen=True)
class FileSearch(Parameters):
    """The parameters of files.pml."""
    model = FILE_MODEL
    nodes: int = 4
    left_out: FileSafeguard = FileSafeguard(0)
    properties: Property = Property.NO_LOST_WRITE | Property.ONE_HISTORY


@dataclasses.dataclass(frozen=True)
class MigrationSearch(Parameters):
    """The parameters of migrate_in.pml. A fault is a cancel, or the loss of a node's data."""
    model = MIGRATION_MODEL
    nodes: int = 3
    elections: int = 2
    writes: int = 1
    faults: int = 1
    left_out: MigrationSafeguard = MigrationSafeguard(0)
    properties: Property = Property.NO_LOST_WRITE | Property.ONE_HISTORY


@dataclasses.dataclass(frozen=True)
class Counterexample:
    """A search that must fail, with a trace that matches the regular expression `story`."""
    search: Parameters
    story: str = "VIOLATION"

    @property
    def model(self):
        return self.search.model


ROW_1 = Search(nodes=5, files=Files.EARLY_FILES, elections=1, writes=2, introductions=True)
ROW_2 = Search(founders=1, files=Files.STALE_FILES, changes=1, faults=1, elections=1, introductions=True)
ROW_3 = Search(files=Files.STALE_FILES, faults=2, elections=1, writes=2, introductions=True)
FIRST_START = Search(nodes=5, founded=False, faults=1)
WIPES = Search(founded=False, faults=2, elections=3)
REPLACE = Search(nodes=4, changes=1, faults=1, writes=0)
SNAPSHOTS = Search(faults=3, fault_kinds=Fault.SNAPSHOT, elections=1, writes=2)

EMPTY_OR_COPY = Replacement.EMPTY | Replacement.COPY
TWO_VOTERS = InstanceSearch(nodes=2, founders=2)
THREE_VOTERS = InstanceSearch()
FOUR_VOTERS = InstanceSearch(nodes=4, founders=4, faults=3, max_records=2)
FIVE_VOTERS = InstanceSearch(nodes=5, founders=5, faults=3, max_records=2)
# The old machine may take part at any time, which also stands for a promise that it made before its disk was lost.
REBUILT_OF_FIVE = InstanceSearch(nodes=5, founders=5, faults=1, writes=1, not_assumed=InstanceAssumption.OLD_HALF_MEETS_NO_REPLACEMENTS)
COPIES = InstanceSearch(fault_kinds=Replacement.COPY)
EARLIER = InstanceSearch(fault_kinds=Replacement.EMPTY | Replacement.EARLIER, max_records=4)
MACHINES_RETURN = InstanceSearch(late_return=True, writes=2, max_records=4)
# No address keeps an empty caller away from the old machines, so nothing is assumed about whom it meets.
EMPTY_CALLERS = InstanceSearch(not_assumed=InstanceAssumption.OLD_HALF_MEETS_NO_REPLACEMENTS)

EARLY_FIVE = EarlySearch(nodes=5)
EARLY_OBSERVER = EarlySearch(nodes=4, observer=True)
EARLY_CHANGE = EarlySearch(nodes=4, changes=1, records=3)

SAFE = {
    "migrate-in": MigrationSearch(),
    "early-newcomers": ROW_1,
    "stale-file": ROW_2,
    "two-empty-disks": ROW_3,
    "first-start": FIRST_START,
    "wipes": WIPES,
    "every-fault": Search(faults=2, fault_kinds=EVERY_FAULT, introductions=True),
    "five-voters": Search(nodes=5, founders=5, faults=3, fault_kinds=Fault.WIPE | Fault.MOVE, elections=1),
    "replace": REPLACE,
    "grow-from-one": Search(founders=1, changes=1, faults=1, fault_kinds=EVERY_FAULT, writes=0),
    "grow-and-shrink": Search(founders=1, changes=2, faults=1, writes=0),
    "two-changes": Search(nodes=4, changes=2, faults=1, elections=1, writes=0),
    "two-voters": Search(founders=2, changes=1, faults=2, writes=0),
    "grow-to-five": Search(nodes=5, changes=1, faults=1, elections=1, writes=0),
    "shrink-from-five": Search(nodes=5, founders=5, changes=1, faults=1, elections=1, writes=0),
    "no-auto-bootstrap": Search(founders=1, changes=1, faults=2, writes=0, auto_bootstrap=False,
                                not_assumed=Assumption.MEMBER_CALLS),
    "snapshots": SNAPSHOTS,
    "earlier-directory": EARLIER.but(writes=1),
    "earlier-of-two": EARLIER.but(nodes=2, founders=2, faults=3, elections=2),
    "machines-return": MACHINES_RETURN,
    "instances-two": TWO_VOTERS.but(machines=3, elections=2, fault_kinds=EMPTY_OR_COPY),
    "instances-three": THREE_VOTERS.but(faults=3),
    "instances-four": FOUR_VOTERS,
    "rebuilt-of-five": REBUILT_OF_FIVE,
    "instances-copies": THREE_VOTERS.but(machines=3, fault_kinds=EMPTY_OR_COPY),
    "instances-change": InstanceSearch(founders=2, changes=1, faults=1),
    "empty-callers-three": EMPTY_CALLERS.but(writes=1),
    "files-agree": FileSearch(),
    "early-commit-three": EarlySearch(),
    "early-commit-five": EARLY_FIVE.but(records=1),
    "early-commit-observer": EARLY_OBSERVER.but(records=1),
    "early-commit-change": EARLY_CHANGE.but(reads=0),
}

SAFE_LONG = {
    "long-migrate-in": MigrationSearch(elections=3, writes=2),
    "long-migrate-in-four": MigrationSearch(nodes=4, elections=1),
    "long-first-start": FIRST_START.but(elections=3, faults=2),
    "long-every-fault": Search(founded=False, faults=2, fault_kinds=EVERY_FAULT, elections=3),
    "long-five-voters": Search(nodes=5, founders=5, faults=3, elections=3),
    "long-five-copies": Search(nodes=5, founders=5, faults=2, fault_kinds=Fault.WIPE | Fault.OLD_COPY),
    "long-replace": REPLACE.but(writes=1),
    "long-replace-wipes": REPLACE.but(faults=2),
    "long-replace-copies": REPLACE.but(fault_kinds=Fault.OLD_COPY),
    "long-two-changes": Search(nodes=5, changes=2, faults=1, elections=1, writes=0),
    "long-shrink-from-five": Search(nodes=5, founders=5, changes=1, faults=2, writes=0),
    "long-grow-to-five": Search(nodes=5, changes=1, faults=1, writes=0),
    "long-instances-two": TWO_VOTERS.but(machines=3, elections=2, faults=3, fault_kinds=EMPTY_OR_COPY),
    "long-instances-three": THREE_VOTERS.but(elections=2, fault_kinds=EMPTY_OR_COPY),
    "long-instances-write": THREE_VOTERS.but(writes=1, fault_kinds=EMPTY_OR_COPY),
    "long-instances-copies": THREE_VOTERS.but(faults=3, fault_kinds=EMPTY_OR_COPY, max_records=3),
    "long-instances-four": FOUR_VOTERS.but(faults=2, fault_kinds=EMPTY_OR_COPY, max_records=8),
    "long-earlier-directories": EARLIER.but(faults=4),
    "long-instances-five": FIVE_VOTERS.but(not_assumed=EMPTY_CALLERS.not_assumed),
    "long-instances-shrink": THREE_VOTERS.but(changes=1),
    "long-instances-grow": InstanceSearch(nodes=4, changes=1, faults=1),
    "long-empty-callers-three": EMPTY_CALLERS.but(machines=3, faults=3),
    "long-early-commit-three": EarlySearch(records=3),
    "long-early-commit-five": EARLY_FIVE,
    "long-early-commit-observer": EARLY_OBSERVER,
    "long-early-commit-change": EARLY_CHANGE,
}

FAILING = {
    "snapshots-serve": Counterexample(SNAPSHOTS.but(properties=Property.SNAPSHOTS_WAIT), "snapshots serve"),
    "earlier-directory-rejoins": Counterexample(EARLIER.but(properties=InstanceProperty.NEVER_REJOINS), "has rejoined"),
    "rebuilt-voter-joins": Counterexample(REBUILT_OF_FIVE.but(properties=InstanceProperty.NEEDS_EVERY_WITNESS), "has admitted"),
    "without-binding-the-rebuilt": Counterexample(REBUILT_OF_FIVE.but(left_out=InstanceSafeguard.BOUND_COMMIT), "is lost"),
    "old-early-newcomers": Counterexample(ROW_1.but(old_rule=True, properties=Property.ONE_HISTORY),
                                          r"node [45] enters epoch \d as leader of \{1 2 3 4 5\}.*two histories serve"),
    "old-stale-file": Counterexample(ROW_2.but(old_rule=True, properties=Property.NO_DELETION),
                                     r"node 1 is wiped.*node 1 enters epoch 1 as leader of \{1\}.*data is deleted"),
    "old-two-empty-disks": Counterexample(ROW_3.but(old_rule=True, properties=Property.NO_LOST_WRITE),
                                          r"is wiped.*is wiped.*with \{1 2 3\}.*write is lost"),
    "limit-no-caller": Counterexample(ROW_2.but(not_assumed=Assumption.MEMBER_CALLS)),
    "limit-unbound-node": Counterexample(WIPES.but(not_assumed=Assumption.MEMBER_CALLS, introductions=True,
                                                   properties=Property.NO_DELETION)),
    "limit-first-lists": Counterexample(FIRST_START.but(not_assumed=Assumption.FIRST_FILES_OVERLAP)),
    "limit-new-newcomers": Counterexample(FIRST_START.but(not_assumed=Assumption.NEW_ONLY_AT_FIRST_START)),
    "limit-founding-window": Counterexample(FIRST_START.but(not_assumed=Assumption.FOUNDING_RECORD_ARRIVES)),
    "limit-old-copies": Counterexample(Search(faults=2, fault_kinds=Fault.OLD_COPY, elections=1,
                                              not_assumed=Assumption.SOME_COPY_IS_CURRENT)),
    "limit-snapshot": Counterexample(Search(faults=1, fault_kinds=Fault.SNAPSHOT, elections=1,
                                            not_assumed=Assumption.SNAPSHOT_IS_NOTICED)),
    "without-voter-witnesses": Counterexample(WIPES.but(left_out=Safeguard.VOTER_WITNESSES)),
    "without-intact-witnesses": Counterexample(WIPES.but(left_out=Safeguard.WITNESSES_REMEMBER)),
    "without-non-voter-witnesses": Counterexample(REPLACE.but(left_out=Safeguard.NON_VOTER_WITNESSES)),
    "without-same-voters": Counterexample(FIRST_START.but(left_out=Safeguard.SAME_VOTERS)),
    "old-machines-return": Counterexample(MACHINES_RETURN.but(old_rule=True, properties=Property.ONE_HISTORY),
                                          r"b starts.*b starts.*records with \{\da \da\}.*two histories serve"),
    "limit-moved-quorum": Counterexample(COPIES.but(not_assumed=InstanceAssumption.MOVED_QUORUM_STAYS_DOWN)),
    "limit-outdated-quorum": Counterexample(COPIES.but(not_assumed=InstanceAssumption.OLD_COPIES_ARE_NO_QUORUM,
                                                       writes=1)),
    "limit-old-half": Counterexample(TWO_VOTERS.but(not_assumed=InstanceAssumption.OLD_HALF_MEETS_NO_REPLACEMENTS)),
    "empty-callers-four": Counterexample(EMPTY_CALLERS.but(nodes=4, founders=4, faults=4, max_records=2), "is lost"),
    "without-bound-discovery": Counterexample(THREE_VOTERS.but(left_out=InstanceSafeguard.BOUND_DISCOVERY)),
    "without-bound-commit": Counterexample(THREE_VOTERS.but(left_out=InstanceSafeguard.BOUND_COMMIT)),
    "without-committed-table": Counterexample(THREE_VOTERS.but(left_out=InstanceSafeguard.COMMITTED_TABLE)),
    "without-later-tables": Counterexample(THREE_VOTERS.but(left_out=InstanceSafeguard.LATER_TABLES |
                                                            InstanceSafeguard.ONLY_AT_ITS_ADDRESS)),
    "without-address": Counterexample(TWO_VOTERS.but(left_out=InstanceSafeguard.ONLY_AT_ITS_ADDRESS)),
    "without-only-copies": Counterexample(THREE_VOTERS.but(left_out=InstanceSafeguard.ONLY_COPIES_MOVE)),
    "without-every-voter": Counterexample(FOUR_VOTERS.but(left_out=InstanceSafeguard.HALF_NEEDS_EVERY_VOTER)),
    "without-leader-syncs": Counterexample(EarlySearch(reads=0, left_out=EarlySafeguard.LEADER_SYNCS), "is lost"),
    "without-origin-syncs": Counterexample(EarlySearch(reads=0, left_out=EarlySafeguard.ORIGIN_SYNCS), "is lost"),
    "without-same-epoch": Counterexample(EARLY_FIVE.but(reads=0, left_out=EarlySafeguard.SAME_EPOCH), "is lost"),
    "without-voters-only": Counterexample(EARLY_OBSERVER.but(reads=0, left_out=EarlySafeguard.VOTERS_ONLY), "is lost"),
    "without-new-members": Counterexample(EARLY_CHANGE.but(reads=0, left_out=EarlySafeguard.NEW_MEMBERS), "is lost"),
    "without-reply-first": Counterexample(EarlySearch(left_out=EarlySafeguard.REPLY_FIRST), "overtakes"),
    "without-last-proposed": Counterexample(EarlySearch(left_out=EarlySafeguard.LAST_PROPOSED), "is stale"),
    "without-half-of-present": Counterexample(FileSearch(left_out=FileSafeguard.HALF_OF_PRESENT, properties=Property.NO_LOST_WRITE)),
    "without-new-voters": Counterexample(FileSearch(left_out=FileSafeguard.NEW_VOTERS), "come to rest"),
    "without-fresh-round": Counterexample(EARLY_FIVE.but(left_out=EarlySafeguard.FRESH_ROUND), "is stale"),
    "without-empty-nodes-wait": Counterexample(MigrationSearch(left_out=MigrationSafeguard.EMPTY_NODES_WAIT), "is lost"),
    "without-current-epoch": Counterexample(MigrationSearch(faults=0, left_out=MigrationSafeguard.CURRENT_EPOCH), "is lost"),
    "without-accepted-epoch": Counterexample(MigrationSearch(faults=0, left_out=MigrationSafeguard.ACCEPTED_EPOCH), "same zxids"),
    "without-fence": Counterexample(MigrationSearch(left_out=MigrationSafeguard.FENCE), "old files.*is lost"),
    "without-early-cancel": Counterexample(MigrationSearch(left_out=MigrationSafeguard.EARLY_CANCEL | MigrationSafeguard.SAME_CURRENT),
                                           "old files.*is lost"),
    "without-same-current": Counterexample(MigrationSearch(elections=3, left_out=MigrationSafeguard.SAME_CURRENT), "old files.*is lost"),
    "without-import-once": Counterexample(MigrationSearch(left_out=MigrationSafeguard.IMPORT_ONCE), "repeated.*is lost"),
    "without-replace-import": Counterexample(MigrationSearch(left_out=MigrationSafeguard.REPLACE_IMPORT), "node stops"),
}


class Failure(Exception):
    pass


def run(command, directory, environment=None):
    done = subprocess.run(command, cwd=directory, env=environment, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)} ended with status {done.returncode}:\n{done.stdout}")
    return done.stdout


class Verifier:
    """The program that spin generates from the model. It stores every state in full: no hash stands for a state."""

    def __init__(self, directory, model):
        self.directory = directory
        directory.mkdir()
        (directory / model.name).write_text(model.read_text())
        # -o2 keeps variables that only the embedded C code reads.
        run(["spin", "-o2", "-a", model.name], directory)
        run(["gcc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-DNOFAIR", "-DNOCOMP", f"-DMEMLIM={MEMORY_LIMIT_MB}",
             "-o", "pan", "pan.c"], directory)

    def search(self, search, depth_limit=DEPTH_LIMIT):
        """The number of states, and a counterexample in words or None. Raises if states may have been left out."""
        report = run(["./pan", "-n", f"-m{depth_limit}", "-w18"], self.directory, search.environment())
        result = re.search(r"errors: (\d+)\n\s*(\S+) states, stored", report)
        if not result:
            raise Failure(f"the verifier printed no result:\n{report}")
        states = int(float(result[2]))
        if result[1] != "0":
            return states, self.trace(search)
        cut_short = re.search(r"Search not completed|depth too small|MEMLIM|out of memory", report)
        if cut_short or "Full statespace search" not in report:
            raise Failure(f"the search was not exhaustive; lower the bounds or raise the limits:\n{report}")
        return states, None

    def trace(self, search):
        replay = subprocess.run(["./pan", "-r", "-S"], cwd=self.directory, env=search.environment(tracing=True),
                                text=True, capture_output=True).stdout
        steps = re.match(r".*?VIOLATION[^\n]*", replay, re.S)
        if not steps:
            raise Failure(f"the model itself failed, perhaps because the bounds allow over 8 records:\n{replay}")
        return re.sub(r"\{([\w ]*)\}", lambda nodes: "{" + " ".join(sorted(nodes[1].split())) + "}", steps[0])


def check_safe(verifier, search):
    states, trace = verifier.search(search)
    if trace:
        raise Failure(f"counterexample:\n{trace}")
    # A model in which nothing can happen would be safe too.
    _, trace = verifier.search(search.but(properties=Property.NO_PROGRESS))
    if not trace:
        raise Failure("no run uses up the bounds and still commits, so the search covers less than it claims")
    return f"safe in {states:,} states", trace


def check_failing(verifier, expected):
    _, trace = verifier.search(expected.search)
    if not trace:
        raise Failure("the expected counterexample was not found")
    if not re.search(expected.story, trace, re.S):
        raise Failure(f"the counterexample does not match {expected.story}:\n{trace}")
    return "fails as expected: " + trace.rpartition("VIOLATION: ")[2], trace


def check_cut_search(verifier, search):
    try:
        verifier.search(search, depth_limit=30)
    except Failure as failure:
        if "not exhaustive" in str(failure):
            return "rejected as expected", ""
        raise
    raise Failure("a search that hit its depth limit passed as exhaustive")


def main():
    checks = {name: (check_safe, search) for name, search in {**SAFE, **SAFE_LONG}.items()}
    checks.update({name: (check_failing, expected) for name, expected in FAILING.items()})
    checks["cut-search"] = (check_cut_search, WIPES)

    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--long", action="store_true", help="run the searches with larger bounds instead")
    parser.add_argument("--trace", action="store_true", help="print each counterexample, or a run of a safe search")
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only these: " + ", ".join(checks))
    options = parser.parse_args()
    if unknown := set(options.names) - set(checks):
        parser.error(f"unknown searches: {', '.join(sorted(unknown))}; --help lists the searches")
    names = options.names or [name for name in checks if (name in SAFE_LONG) == options.long]

    failed = False
    with tempfile.TemporaryDirectory() as directory:
        try:
            models = {checks[name][1].model for name in names}
            verifiers = {model: Verifier(pathlib.Path(directory, model.stem), model) for model in models}
        except FileNotFoundError as missing:
            sys.exit(f"{missing.filename} was not found: install the Debian packages spin and gcc")
        for name in names:
            check, subject = checks[name]
            try:
                result, trace = check(verifiers[subject.model], subject)
                print(f"{name}: {result}" + (f"\n{trace}\n" if options.trace else ""), flush=True)
            except Failure as failure:
                print(f"{name}: FAILED: {failure}\n", flush=True)
                failed = True
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
