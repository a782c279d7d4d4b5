"""Keeps every attempt of a run, judges the attempts, and makes the table."""

import concurrent.futures
import dataclasses
import hashlib
import json
import pathlib
import shutil
import traceback
from collections.abc import Callable, Iterable

CONTROL, TROUPE, MIGRATION = "zookeeper", "troupe", "migration"
SURVIVED, UNAFFECTED, SESSION_LOST, RESTARTED, FAILED = "yes", "no write refused", "session lost", "after a restart", "FAILED"
WORK_LOST = "WORK LOST"
PASSED, CONTROL_FAILED = "passed", "control failed"
NO_FAULT = "no-fault"
# A stall lasts until the client's next ping, a third of its session timeout of 20 seconds. A busy machine adds less than this.
STALL_MARGIN_S = 3
# For each event that the control lacks, its event that does the same to a client.
COMPARABLE = {"full-memory": "full-disks", "zero-bytes-free-pages": "zero-bytes",
              "live-migration": "rolling-restart", "way-back": "rolling-restart"}
# For each harm, the outcomes of the control that are at least as bad.
EXCUSED_BY = {SESSION_LOST: (SESSION_LOST, RESTARTED), RESTARTED: (RESTARTED,)}


@dataclasses.dataclass
class Attempt:
    outcomes: dict[str, str] = dataclasses.field(default_factory=dict)  # by event, up to the first failure
    pauses_s: dict[str, float] = dataclasses.field(default_factory=dict)  # by event
    figures: dict[str, object] = dataclasses.field(default_factory=dict)  # further columns of the table
    reasons: list[str] = dataclasses.field(default_factory=list)


def fingerprint(files: Iterable[pathlib.Path], settings: object) -> str:
    contents = [hashlib.sha256(file.read_bytes()).hexdigest() for file in files]
    return hashlib.sha256(repr((contents, settings)).encode()).hexdigest()[:12]


class Run:
    """One scenario or suite on one server. `inputs` is the fingerprint of all that its result depends on."""

    def __init__(self, root: pathlib.Path, name: str, server: str, inputs: str, control: "Run | None" = None) -> None:
        self.name = name
        self.server = server
        self.inputs = inputs
        self._control = control
        self._file = root / f"{name}-{server}-{inputs}" / "attempts.json"
        self.attempts = [Attempt(**one) for one in json.loads(self._file.read_text())] if self._file.exists() else []
        self.kept = len(self.attempts)

    def logs(self, number: int) -> pathlib.Path:
        return self._file.with_name(f"attempt-{number}")

    def record(self, attempt: Attempt) -> None:
        self.attempts.append(attempt)
        staged = self._file.with_suffix(".new")
        staged.write_text(json.dumps([dataclasses.asdict(one) for one in self.attempts], indent=1))
        staged.replace(self._file)

    def verdict(self, attempt: Attempt) -> str:
        if self.server == CONTROL:
            return CONTROL_FAILED if {FAILED, WORK_LOST} & set(attempt.outcomes.values()) else PASSED
        if self.stall(attempt):
            return FAILED
        return PASSED if all(self._is_acceptable(*entry) for entry in attempt.outcomes.items()) else FAILED

    def stall(self, attempt: Attempt) -> str:
        """Describes a pause without any fault that is clearly longer than the control's. Empty if there is none."""
        controls = self._control.attempts[-1:] if self._control else []
        theirs = next((one.pauses_s[NO_FAULT] for one in controls if NO_FAULT in one.pauses_s), None)
        ours = attempt.pauses_s.get(NO_FAULT, 0)
        if self.server == CONTROL or ours <= (theirs or 0) + STALL_MARGIN_S:
            return ""
        compared = "no control has measured that event" if theirs is None else f"on ZooKeeper for {theirs:.1f} s"
        return f"{NO_FAULT}: the application stalled for {ours:.1f} s; {compared}"

    def _is_acceptable(self, event: str, outcome: str) -> bool:
        controls = self._control.attempts[-1:] if self._control else []
        on_zookeeper = {one.outcomes.get(COMPARABLE.get(event, event)) for one in controls}
        return outcome == SURVIVED or not on_zookeeper.isdisjoint(EXCUSED_BY.get(outcome, ()))

    def has_passed(self) -> bool:
        return bool(self.attempts) and self.verdict(self.attempts[-1]) == PASSED

    def is_final(self) -> bool:
        """No retry may turn lost work into a pass."""
        has_lost_work = any(WORK_LOST in attempt.outcomes.values() for attempt in self.attempts)
        return self.has_passed() or (has_lost_work and self.server != CONTROL)

    def lacks_control(self) -> bool:
        return self._control is not None and not self._control.attempts


def complete(runs: list[Run], perform: Callable[[Run, pathlib.Path], Attempt], jobs: int) -> None:
    """Makes one attempt of each run whose result is not final. `perform` gets an empty folder for the logs."""
    def make_attempt(run: Run) -> None:
        logs = run.logs(len(run.attempts) + 1)
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        try:
            attempt = perform(run, logs)
        except Exception as error:  # A failed installation or a fault of the rig must not cost the other results.
            (logs / "rig.log").write_text(traceback.format_exc())
            attempt = Attempt({"setup": FAILED}, reasons=[f"setup: {type(error).__name__}: {str(error)[:500]}"])
            print(f"{run.name} on {run.server}: {attempt.reasons[0]}", flush=True)
        run.record(attempt)

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        list(pool.map(make_attempt, [run for run in runs if not run.is_final()]))


def _row(run: Run, number: int, attempt: Attempt) -> dict[str, object]:
    cells = {event: f"{outcome}, {attempt.pauses_s[event]:.1f} s" if event in attempt.pauses_s else outcome
             for event, outcome in attempt.outcomes.items()}
    return {"name": run.name, "server": run.server, "attempt": f"{number} (kept)" if number <= run.kept else number,
            "result": run.verdict(attempt), **attempt.figures, **cells}


def table(runs: list[Run]) -> list[str]:
    """A line for each attempt, and then what went wrong in them."""
    attempts = [(run, number, attempt) for run in runs for number, attempt in enumerate(run.attempts, 1)]
    rows = [_row(*one) for one in attempts]
    columns = list(dict.fromkeys(column for row in rows for column in row))
    cells = [columns, *([str(row.get(column, "-")) for column in columns] for row in rows)]
    widths = [max(map(len, column)) for column in zip(*cells)]
    lines = ["  ".join(map(str.ljust, line, widths)).rstrip() for line in cells]
    for run, number, attempt in attempts:
        if run.verdict(attempt) != PASSED or attempt.reasons:
            lines += [f"{run.name} on {run.server}, attempt {number}: the logs are in {run.logs(number)}"]
            lines += ["    " + reason for reason in (*attempt.reasons, run.stall(attempt)) if reason]
            if run.lacks_control() and EXCUSED_BY.keys() & attempt.outcomes.values():
                lines += ["    There is no control to compare with; run the scenario without --server."]
    return lines


def failures(runs: list[Run]) -> list[Run]:
    """The runs that fail the command. No Troupe node takes part in a control."""
    return [run for run in runs if run.server != CONTROL and not run.has_passed()]


def summary(runs: list[Run]) -> str:
    passed = [run for run in runs if run.has_passed()]
    retried = sum(len(run.attempts) > 1 for run in passed)
    failed = len(failures(runs))
    return f"{len(passed)} passed ({retried} only when retried), {failed} failed, {len(runs) - len(passed) - failed} controls failed"
