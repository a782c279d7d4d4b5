"""The metrics of a Troupe or ZooKeeper server, from `mntr` or from the page /metrics."""

import operator
import re
import ssl
import urllib.request
from typing import Any, Callable

from processes import PATIENCE_S
from waiting import wait_for_value

Values = dict[str, float]


def parse_metrics(text: str) -> Values:
    """The numeric metrics, without the prefix zk_. Integers stay integers, because a float cannot hold every zxid."""
    pairs = re.findall(r"(?m)^(?:zk_)?(\w.*)[ \t](-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)$", text)
    return {name: int(value) if value.lstrip("-").isdigit() else float(value) for name, value in pairs}


class Metrics:
    """The `options` of the methods are those of `wait_for_value`."""

    def __init__(self, source: str, fetch: Callable[[], str]) -> None:
        self._source = source
        self._fetch = fetch

    @classmethod
    def at_url(cls, url: str, context: ssl.SSLContext | None = None) -> "Metrics":
        def fetch() -> str:
            try:
                with urllib.request.urlopen(url, context=context, timeout=PATIENCE_S) as page:
                    return page.read().decode()
            except OSError:
                return ""

        return cls(url, fetch)

    def wait_until(self, accept: Callable[[Values], object], what: str, **options: Any) -> Values:
        """For a condition on several metrics. Also waits while the server does not answer."""
        return wait_for_value(lambda: parse_metrics(self._fetch()), lambda values: values and accept(values),
                              f"{self._source}: {what}", **options)

    def wait_for(self, name: str, *, equal: float | None = None, above: float | None = None, at_least: float | None = None,
                 **options: Any) -> float:
        """There is no upper limit, because a stale value would satisfy it: see `Servers.fresh_metrics`."""
        limits = (equal, "==", operator.eq), (above, ">", operator.gt), (at_least, ">=", operator.ge)
        [(limit, relation, holds)] = [one for one in limits if one[0] is not None]

        def show(values: Values) -> object:
            return values.get(name, "no such metric" if values else "no metrics")

        return self.wait_until(lambda values: name in values and holds(values[name], limit), f"{name} {relation} {limit}",
                               show=show, **options)[name]
