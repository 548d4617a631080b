"""Exports the metrics of managers through prometheus_client."""

import os
import sys
import traceback
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, cast
from weakref import WeakKeyDictionary

from . import _background, _native
from ._manager import LockManager

try:
    from prometheus_client import REGISTRY, CollectorRegistry, Metric, values
    from prometheus_client.mmap_dict import mmap_key
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        "redlock_native.prometheus needs the package prometheus-client: install it, or install"
        " redlock-native with the extra [prometheus].", name=error.name,
    ) from error

__all__ = ["export"]

_VARIABLE = "PROMETHEUS_MULTIPROC_DIR"
_READER = "prometheus_client.multiprocess"
_UNREAD = (
    f"redlock's metrics go only to the files in PROMETHEUS_MULTIPROC_DIR, but {_READER} is not"
    " imported: serve its MultiProcessCollector, import it before export() if another process"
    " does that, or unset the variable for this program"
)
_FILE_BYTES = 1 << 15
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


def _is_interruption(error: Exception) -> bool:
    """Tells a time limit, which a signal handler or another thread raises, from a failed write."""
    if isinstance(error, OSError) and error.errno:
        return False
    *_, (frame, _) = traceback.walk_tb(error.__traceback__)
    origins = type(error).__module__, frame.f_globals.get("__name__", "")
    writers = sys.stdlib_module_names | {"prometheus_client"}
    return any(module.partition(".")[0] not in writers for module in origins)


class _Counters:
    """The counters of one process, in files that only this object writes.

    The program's own metrics share one mutex, which a fork may copy while it is locked. Their files
    are sparse, so that a write to a full disk ends the process with SIGBUS.
    """

    def __init__(self) -> None:
        self.known: dict[tuple[_Labels, _Series], Any] = {}
        self.by_labels: dict[tuple[str, _Labels], Any] = {}  # Two of one series would conflict.
        self.room = 0  # the bytes that the newest file has left

    def find(self, common: _Labels, series: _Series) -> Any:  # noqa: ANN401
        if (found := self.known.get((common, series))) is not None:
            return found
        name, text, *own = series
        labels = dict(common) | dict(zip(own[::2], own[1::2], strict=True))
        if (key := (name, tuple(sorted(labels.items())))) not in self.by_labels:
            parts = name.removesuffix("_total"), name, list(labels), list(labels.values()), text
            size = len(mmap_key(*parts)) + 32
            if size > self.room:
                self.add_file(max(size + 8, _FILE_BYTES))
            self.room -= size
            self.by_labels[key] = self.kind("counter", *parts)
        return self.known.setdefault((common, series), self.by_labels[key])

    def add_file(self, size: int) -> None:
        # Processes in several containers may have the same ID.
        name = f"redlock-{os.getpid()}-{os.urandom(4).hex()}"
        folder = os.environ.get(_VARIABLE) or os.environ[_VARIABLE.lower()]  # its older name
        path = Path(folder, f"counter_{name}.db")
        unfinished = path.with_suffix(".new")
        try:
            with unfinished.open("xb") as file:
                os.posix_fallocate(file.fileno(), 0, size)
            unfinished.rename(path)
        finally:
            unfinished.unlink(missing_ok=True)
        self.kind = cast(Any, values).MultiProcessValue(lambda: name)
        self.room = size - 8


class _Mirror:
    """Adds the growth of the managers' counters to files, which multiprocess mode can sum."""

    def __init__(self) -> None:
        self.sources: _Sources = {}
        self.counters = _Counters()
        self.added: dict[_Labels, dict[_Series, float]] = {}  # by source
        self.depth = _native.fork_depth()
        self.copying_at: int | None = None  # the fork depth of a copy in progress
        self.failed_at: int | None = None  # the fork depth at which a failure was logged
        self.has_warned = False  # of _UNREAD

    def add(self, labels: _Labels, meter: _native.Meter) -> None:
        if not _is_new(self.sources, labels, meter):
            return
        self.flush()  # the last counts of a manager that this one replaces
        self.sources[labels], self.added[labels] = meter, {}
        self.flush()  # now, so that the first event is an increase from 0
        _native.set_end_hook(self.flush_if_idle)
        _background.at_close.add(self.flush)
        _background.repeat(self.tick)

    def copy(self, labels: _Labels, meter: _native.Meter) -> None:
        if self.depth != _native.fork_depth():  # A child's managers count from 0.
            self.counters, self.added, self.depth = _Counters(), {}, _native.fork_depth()
        before = self.added.setdefault(labels, {})
        for series, value in meter.counts():
            if before.get(series) != value:
                counter = self.counters.find(labels, series)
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
