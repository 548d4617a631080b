"""Exports the metrics of managers through prometheus_client."""

import sys
import traceback
from collections.abc import Mapping
from contextlib import suppress
from types import FrameType
from weakref import WeakKeyDictionary

from . import _background, _native
from ._manager import LockManager

try:
    from prometheus_client import REGISTRY, CollectorRegistry, Counter, Metric, values
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        "redlock_native.prometheus needs the package prometheus-client: install it, or install"
        " redlock-native with the extra [prometheus].", name=error.name,
    ) from error

__all__ = ["export"]

_READER = "prometheus_client.multiprocess"
_UNREAD = (
    f"redlock's metrics go only to the files in PROMETHEUS_MULTIPROC_DIR, but {_READER} is not"
    " imported: serve its MultiProcessCollector, import it before export() if another process"
    " does that, or unset the variable for this program"
)
_Labels = tuple[tuple[str, str], ...]  # sorted by name
_Sources = dict[_Labels, _native.Meter]
_Series = tuple[str, ...]  # a counter's name and help text, then each label's name and value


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
        with _background.metrics_mutex():
            self.sources = {key: m for key, m in self.sources.items() if not m.is_detached()}
            sources = list(self.sources.items())
        families: dict[str, Metric] = {}
        for labels, meter in sources:
            for name, text, kind, samples in meter.families(labels):
                family = families.setdefault(name, Metric(name.removesuffix("_total"), text, kind))
                for sample in samples:
                    family.add_sample(*sample)
        return list(families.values())

    describe = collect


def _is_inside_a_counter() -> bool:
    """A signal handler or finalizer may run under prometheus_client's lock, which does not nest."""
    frame: FrameType | None = sys._getframe()
    scope = vars(values)
    while frame and frame.f_globals is not scope:
        frame = frame.f_back
    return frame is not None


def _is_interruption(error: Exception) -> bool:
    """Tells a time limit, which a signal handler or another thread raises, from a failed write."""
    if isinstance(error, OSError) and error.errno:
        return False
    *_, (frame, _) = traceback.walk_tb(error.__traceback__)
    origins = type(error).__module__, frame.f_globals.get("__name__", "")
    writers = sys.stdlib_module_names | {"prometheus_client"}
    return any(module.partition(".")[0] not in writers for module in origins)


class _Mirror:
    """Adds the growth of the managers' counters to Counters, which multiprocess mode can sum."""

    def __init__(self) -> None:
        self.sources: _Sources = {}
        self.families: dict[tuple[str, ...], Counter] = {}  # by name and label names
        self.counters: dict[tuple[_Labels, _Series], Counter] = {}
        self.added: dict[_Labels, dict[_Series, float]] = {}  # by source
        self.depth = _native.fork_depth()
        self.copying_at: int | None = None  # the fork depth of a copy in progress
        self.failed_at: int | None = None  # the fork depth at which a failure was logged
        self.has_warned = False  # of _UNREAD

    def add(self, labels: _Labels, meter: _native.Meter) -> None:
        if not _is_new(self.sources, labels, meter):
            return
        try:
            self.copying_at = _native.fork_depth()
            if labels in self.sources:
                self.copy(labels, self.sources[labels])
                del self.sources[labels], self.added[labels]
            self.copy(labels, meter)  # now, so that the first event is an increase from 0
        finally:
            self.copying_at = None
        self.sources[labels] = meter
        _native.set_end_hook(self.flush_if_idle)
        _background.at_close.add(self.flush)
        _background.repeat(self.tick)

    def counter(self, common: _Labels, series: _Series) -> Counter:
        if (found := self.counters.get((common, series))) is not None:
            return found
        name, text, *own = series
        labels = dict(common) | dict(zip(own[::2], own[1::2], strict=True))
        # Two Counters of one series would overwrite each other's value in the process's file. They
        # are in no registry, where they would repeat what MultiProcessCollector reads from there.
        if (key := (name, *labels)) not in self.families:
            self.families[key] = Counter(name, text, list(labels), registry=None)
        found = self.families[key].labels(*labels.values()) if labels else self.families[key]
        return self.counters.setdefault((common, series), found)

    def copy(self, labels: _Labels, meter: _native.Meter) -> None:
        if self.depth != _native.fork_depth():  # A child's managers count from 0.
            self.depth, self.added = _native.fork_depth(), {}
        before = self.added.setdefault(labels, {})
        for series, value in meter.counts():
            if before.get(series) != value:
                counter = self.counter(labels, series)
                growth, before[series] = value - before.get(series, 0), value
                if growth:  # A master that rejoins a cluster counts from 0 again.
                    counter.inc(growth if growth > 0 else value)

    def copy_all(self) -> None:
        if self.copying_at == _native.fork_depth():  # in a signal handler or a finalizer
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
        if _is_inside_a_counter():  # The next tick writes instead.
            return
        try:
            with _background.metrics_mutex():
                self.copy_all()
        except Exception as error:  # A full disk must fail no call.
            if _is_interruption(error):
                raise
            if self.failed_at != _native.fork_depth():
                self.failed_at = _native.fork_depth()
                _background.logger.warning("cannot write to PROMETHEUS_MULTIPROC_DIR: %s", error)

    def flush_if_idle(self) -> None:
        """A worker may end by os._exit() after any job. A busy one writes at a later end."""
        if _native.settle_if_idle():
            self.flush()

    def tick(self) -> bool:
        with suppress(Exception):  # Nothing must end the package's thread.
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

    In prometheus_client's multiprocess mode, only the counters are exported, and `registry` is not
    used. They are written to PROMETHEUS_MULTIPROC_DIR whenever the process's last acquire or lease
    ends, so it may then call os._exit(). They are also written ten times a second from its first
    operation on, at close(), and at exit. Only a MultiProcessCollector shows them, so a warning is
    logged unless prometheus_client.multiprocess has been imported.
    """
    if not isinstance(manager, LockManager):
        raise TypeError(f"manager must be a LockManager, not {type(manager).__name__}")
    if not isinstance(registry, CollectorRegistry):
        raise TypeError(f"registry must be a CollectorRegistry, not {type(registry).__name__}")
    chosen, meter = _checked({} if labels is None else labels), manager._native.meter()
    # prometheus_client has chosen its mode at its import, whatever the environment says now.
    if getattr(values.ValueClass, "_multiprocess", False):
        with _background.metrics_mutex():
            _mirror.add(chosen, meter)
            is_unread = not _mirror.has_warned and _READER not in sys.modules
            _mirror.has_warned |= is_unread
        if is_unread:
            _background.logger.warning(_UNREAD)
        return
    with _background.metrics_mutex():
        if (collector := _collectors.get(registry)) is None:
            registry.register(collector := _Collector({chosen: meter}))
            _collectors[registry] = collector
        elif _is_new(collector.sources, chosen, meter):
            collector.sources[chosen] = meter
