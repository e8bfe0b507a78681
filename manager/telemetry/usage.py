"""The metrics that show which parents consume the most."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from heapq import nlargest
from time import monotonic

from prometheus_client.core import CounterMetricFamily
from prometheus_client.registry import Collector

from copyhold.apis.meta import Ref
from copyhold.manager.common.turns import Usage

TOP = 20
"""How many parents have a series in each metric."""

WINDOW = 600.0
"""They are the largest consumers of the last one to two windows, in seconds."""

_HELP = {
    "requests": "Requests to the API server, for the parents with the most recent requests",
    "render_seconds": "Time in render workers, for the parents with the most recent time",
    "source_bytes": "Bytes of sources that were read, for the parents with the most recent bytes",
}


class ParentUsage(Collector):
    """The reconciles count into `Usage`, so a scrape also shows one that has not ended."""

    def __init__(self, kind_word: Callable[[Ref], str], clock: Callable[[], float] = monotonic) -> None:
        self._kind_word = kind_word
        self._clock = clock
        self._usage: dict[Ref, Usage] = {}
        self._baseline: dict[Ref, Usage] = {}
        self._next_baseline: dict[Ref, Usage] = {}
        self._window_start = clock()

    def of(self, parent: Ref) -> Usage:
        """The counters of a parent."""
        return self._usage.setdefault(parent, Usage())

    def forget(self, parent: Ref) -> None:
        """Remove the series of a parent."""
        for known in (self._usage, self._baseline, self._next_baseline):
            known.pop(parent, None)

    def describe(self) -> Iterator[CounterMetricFamily]:
        """The metrics, for the registry."""
        return self.collect()

    def collect(self) -> Iterator[CounterMetricFamily]:
        """The series of the largest consumers."""
        usage = self._usage.copy()  # a scrape runs in another thread
        if self._clock() - self._window_start >= WINDOW:
            self._window_start = self._clock()
            self._baseline = self._next_baseline
            self._next_baseline = {parent: replace(counters) for parent, counters in usage.items()}

        for name, text in _HELP.items():
            totals = {parent: total for parent, counters in usage.items() if (total := getattr(counters, name))}
            recent = {parent: total - getattr(self._baseline.get(parent), name, 0) for parent, total in totals.items()}
            family = CounterMetricFamily(f"copyhold_parent_{name}", text, labels=["kind", "namespace", "name"])
            for parent in nlargest(TOP, recent, key=recent.__getitem__):
                family.add_metric([self._kind_word(parent), parent.namespace, parent.name], totals[parent])
            yield family
