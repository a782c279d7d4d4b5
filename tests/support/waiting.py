"""Waits for a value that a node publishes after its cause. A failure shows the last value."""

from typing import Callable, TypeVar

from processes import PATIENCE_S, wait_until

Value = TypeVar("Value")


def wait_for_value(read: Callable[[], Value], accept: Callable[[Value], object], what: str, *,
                   show: Callable[[Value], object] = str, meanwhile: Callable[[], object] = lambda: None,
                   deadline_s: float = PATIENCE_S, pause_s: float = 0.02) -> Value:
    """Returns the first accepted value. `meanwhile` runs before each read, for a state that needs continued load."""
    last = []

    def is_accepted() -> object:
        meanwhile()
        last[:] = [read()]
        return accept(last[0])

    try:
        wait_until(is_accepted, what, deadline_s, pause_s)
    except AssertionError as error:
        raise AssertionError(f"{error}\nlast seen: {show(last[0]) if last else 'nothing'}") from None
    return last[0]


def wait_for_equal(read: Callable[[], Value], expected: Value) -> None:
    """Polls slowly, so `read` may run a command."""
    wait_for_value(read, lambda value: value == expected, f"the value is {expected!r}", pause_s=0.3)
