"""Waits for the output of `troupe status`. `place` is the option that names the ensemble, such as --dir=DIR."""

import json
from typing import Callable

import harness
from waiting import wait_for_value


def wait_for_status(place: str, accept: Callable[[dict], object], what: str) -> dict:
    """Returns the first accepted JSON. A status without any node's answer has no findings either, so it is never accepted."""
    def read() -> dict:
        _, out, err = harness.run("status", "--json", place)
        assert out, err
        return json.loads(out)

    return wait_for_value(read, lambda status: status["state"] != "unknown" and accept(status), what, show=json.dumps, pause_s=0.3)


def wait_for_finding(place: str, name: str, text: str = "", node: int | None = None) -> dict:
    """Returns the finding with this id, and with `text` in its summary."""
    def matches(status: dict) -> list[dict]:
        return [one for one in status["findings"] if one["id"] == name and text in one["summary"] and node in (None, one["node"])]

    return matches(wait_for_status(place, matches, f"the finding {name} ({text})"))[0]
