"""Exports the metrics of managers through prometheus_client."""

import os
from collections.abc import Mapping
from contextlib import AbstractContextManager
from weakref import WeakKeyDictionary

from . import _background, _native
from ._callers import unpatched
from ._manager import LockManager

try:
    from prometheus_client import REGISTRY, CollectorRegistry, Counter, Metric
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        "redlock_native.prometheus needs the package prometheus-client: install it, or install"
        " redlock-native with the extra [prometheus].", name=error.name,
    ) from error

__all__ = ["export"]

_MIRROR_EVERY = 1.0  # seconds
_Labels = tuple[tuple[str, str], ...]  # sorted by name
_Sources = dict[_Labels, _native.Meter]
_mutexes: dict[int, AbstractContextManager[object]] = {}


def _mutex() -> AbstractContextManager[object]:
    """Guards this module's state. A forked child gets its own, since the parent's may be locked."""
    return _mutexes.setdefault(_native.fork_depth(), unpatched("RLock")())


def _is_new(sources: _Sources, labels: _Labels, meter: _native.Meter) -> bool:
    known = sources.get(labels)
    if known is not None and known is not meter and known.is_open():
        raise ValueError(f"another open manager is already exported with labels={dict(labels)}")
    return known is not meter


class _Collector:
    """All managers of one registry, since a page may have each family only once."""

    def __init__(self, sources: _Sources) -> None:
        self.sources = sources

    def collect(self) -> list[Metric]:
        with _mutex():
            self.sources = {key: m for key, m in self.sources.items() if not m.is_detached()}
            sources = list(self.sources.items())
        families: dict[str, Metric] = {}
        for labels, meter in sources:
            for name, text, kind, samples in meter.families(labels, False):
                family = families.setdefault(name, Metric(name.removesuffix("_total"), text, kind))
                for sample in samples:
                    family.add_sample(*sample)
        return list(families.values())

    describe = collect


class _Mirror:
    """Adds the growth of the managers' counters to Counters, which multiprocess mode can sum."""

    def __init__(self) -> None:
        self.sources: _Sources = {}
        self.counters: dict[tuple[str, ...], Counter] = {}  # by name and label names
        self.added: dict[_Labels, dict[Counter, float]] = {}  # by source and series
        self.depth = _native.fork_depth()
        self.copying_at: int | None = None  # the fork depth of a copy_all() in progress
        self.due = 0.0
        self.is_failing = False

    def add(self, labels: _Labels, meter: _native.Meter) -> None:
        if not _is_new(self.sources, labels, meter):
            return
        if labels in self.sources:
            self.copy(labels, self.sources[labels])
            del self.added[labels]
        self.copy(labels, meter)  # now, so that the first event is an increase from 0
        self.sources[labels] = meter
        _background.at_close.add(self.flush)
        _background.repeat(self.tick)

    def series(self, name: str, text: str, labels: dict[str, str]) -> Counter:
        # Two Counters of one series would overwrite each other's value in the process's file. They
        # are in no registry, where they would repeat what MultiProcessCollector reads from there.
        if (key := (name, *labels)) not in self.counters:
            self.counters[key] = Counter(name, text, list(labels), registry=None)
        return self.counters[key].labels(*labels.values()) if labels else self.counters[key]

    def copy(self, labels: _Labels, meter: _native.Meter) -> None:
        if self.depth != _native.fork_depth():  # A child's managers count from 0.
            self.depth, self.added = _native.fork_depth(), {}
        before = self.added.setdefault(labels, {})
        for name, text, _, samples in meter.families(labels, True):
            for _, all_labels, value in samples:
                series = self.series(name, text, all_labels)
                growth, before[series] = value - before.get(series, 0), value
                if growth:  # A master that rejoins a cluster counts from 0 again.
                    series.inc(growth if growth > 0 else value)

    def copy_all(self) -> None:
        if self.copying_at == _native.fork_depth():  # A signal handler or finalizer calls close().
            return
        try:
            self.copying_at = _native.fork_depth()
            for labels, meter in list(self.sources.items()):
                is_final = meter.is_detached()
                self.copy(labels, meter)
                if is_final:
                    del self.sources[labels], self.added[labels]
        finally:
            self.copying_at = None

    def flush(self) -> None:
        try:
            with _mutex():
                self.copy_all()
            self.is_failing = False
        except Exception as error:  # A full disk must end neither close() nor the package's thread.
            if not self.is_failing:
                _background.logger.warning("cannot write to PROMETHEUS_MULTIPROC_DIR: %s", error)
            self.is_failing = True

    def tick(self) -> bool:
        if _native.now() >= self.due:
            self.due = _native.now() + _MIRROR_EVERY
            self.flush()
        return bool(self.sources)


_collectors: WeakKeyDictionary[CollectorRegistry, _Collector] = WeakKeyDictionary()
_mirror = _Mirror()


def _checked(labels: Mapping[str, str]) -> _Labels:
    if not isinstance(labels, Mapping) or not all(
        isinstance(text, str) for pair in labels.items() for text in pair
    ):
        raise TypeError(f"labels must be a mapping from str to str, but is {labels!r}")
    if fault := _native.fault_in_labels(tuple(labels.items())):
        raise ValueError(fault)
    # To Prometheus, an empty label is the same as none.
    return tuple(sorted((name, value) for name, value in labels.items() if value))


def export(
    manager: LockManager, labels: Mapping[str, str] | None = None,
    registry: CollectorRegistry = REGISTRY,
) -> None:
    """Adds the manager's metrics to `registry`, for as long as the manager exists.

    `labels` are added to each metric, and must differ between the open managers of a registry.
    Repeating a call has no effect. A closed manager has no gauges, and neither has one that a
    forked child has not used yet.

    With PROMETHEUS_MULTIPROC_DIR, only the counters are exported, and `registry` is not used. They
    are written to that directory each second from the process's first operation on, at close(),
    and at exit.
    """
    if not isinstance(manager, LockManager):
        raise TypeError(f"manager must be a LockManager, not {type(manager).__name__}")
    if not isinstance(registry, CollectorRegistry):
        raise TypeError(f"registry must be a CollectorRegistry, not {type(registry).__name__}")
    chosen, meter = _checked({} if labels is None else labels), manager._native.meter()
    with _mutex():
        if "PROMETHEUS_MULTIPROC_DIR" in os.environ:
            _mirror.add(chosen, meter)
        elif (collector := _collectors.get(registry)) is None:
            registry.register(collector := _Collector({chosen: meter}))
            _collectors[registry] = collector
        elif _is_new(collector.sources, chosen, meter):
            collector.sources[chosen] = meter
