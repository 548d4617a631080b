"""The manager, and what it makes: locks, mutexes, elections and inspections."""

import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, NamedTuple, Self, overload

from . import _background, _native
from ._errors import exception_for, python_terms
from ._habits import explaining_keywords, items_of
from ._holds import Claim
from ._lease import Seconds
from ._lock import Lock
from ._mutex import Mutex
from ._naming import LockByArguments
from ._waiting import finish, finish_async, wait, wait_async

Text = str | bytes
Resource = Text | Iterable[Text]
File = str | os.PathLike[str]


class Holder(NamedTuple):
    """A holder's `label` or `client_name`, and the seconds that it has left unless it renews."""

    name: str
    remaining: float


@dataclass(frozen=True)
class Leader:
    """An observer's view of a leader. Never write with its `term`, which is 0 if unknown."""

    value: str
    term: int
    _token: str = field(repr=False)


def _leader_of(call: _native.Call) -> Leader | None:
    leader = Leader(*call.leader())
    return leader if leader._token else None


def _holders_of(call: _native.Call) -> list[Holder]:
    if isinstance(found := call.holders(), tuple):
        raise exception_for(*found)
    return [Holder(name, milliseconds / 1000) for name, milliseconds in found]


class Election(Lock):
    """A fenced lock whose holder is the leader, and whose fence is the term.

    `with`, `async with` and acquire() campaign, also through outages. A release resigns.
    """

    def __init__(self, candidate: _native.Candidate) -> None:
        super().__init__(lambda _: candidate.acquire(), Claim(*candidate.claim()))
        self._candidate = candidate

    def leader(self) -> Leader | None:
        """Asks who leads. The answer is a hint: a crashed leader is named until its TTL ends."""
        return _leader_of(finish(self._candidate.leader()))

    async def leader_async(self) -> Leader | None:
        """Like leader()."""
        return _leader_of(await finish_async(self._candidate.leader()))

    def next_leader(self, known: Leader | None) -> Leader | None:
        """Waits until the leader or its term differs from `known`, also through outages."""
        return _leader_of(finish(self._await_change(known)))

    async def next_leader_async(self, known: Leader | None) -> Leader | None:
        """Like next_leader()."""
        return _leader_of(await finish_async(self._await_change(known)))

    def _await_change(self, known: Leader | None) -> _native.Call:
        if not isinstance(known, Leader | None):
            raise TypeError(f"known must be a Leader or None, not {type(known).__name__}")
        return self._candidate.next_leader(*((known._token, known.term) if known else ("", 0)))


class LockManager:
    """The connections to one set of nodes. Share it between threads, loops and forked children.

    `nodes` is a list of URIs, or a text like that of REDLOCK_NODES, which is the default. The other
    options have the meanings and defaults of redlock's C API, but times are in seconds.
    """

    def __init__(
        self, nodes: str | Iterable[str] | None = None, *,
        key_prefix: Text | None = None, client_name: Text | None = None,
        password_file: File | None = None, sentinel_password_file: File | None = None,
        tls_ca_file: File | None = None, sentinel_tls_ca_file: File | None = None,
        tls_certificate_file: File | None = None, sentinel_tls_certificate_file: File | None = None,
        tls_key_file: File | None = None, sentinel_tls_key_file: File | None = None,
        tls_server_name: str | None = None, sentinel_tls_server_name: str | None = None,
        tls_accept_announced_ip: bool = False, quorum: int | None = None,
        node_timeout: Seconds | None = None, connect_timeout: Seconds | None = None,
        hung_timeout: Seconds | None = None, long_wait: Seconds | None = None,
        max_ttl: Seconds | None = None, max_clock_offset: Seconds | None = None,
        drift_ppm: int | None = None, max_locks: int | None = None,
        restart_guard: bool = True, clock_guard: bool = True, require_noeviction: bool = False,
        fairness: bool = True, wakeups: bool = True, batching: bool = True,
    ) -> None:
        given = dict(locals())
        if (uris := items_of(nodes)) is not None:
            given["nodes"] = uris
        given |= {name: os.fspath(v) for name, v in given.items() if isinstance(v, os.PathLike)}
        with python_terms():
            self._native = _native.Manager(given)
        _background.note_level()

    @overload
    def lock(
        self, resource: Resource, *, ttl: Seconds = ...,
        wait: Seconds | None = ..., fenced: bool = ..., shared: bool = ...,
        permits: int | None = ..., owner: Text | None = ..., label: str | None = ...,
        renew_every: Seconds | None = ..., max_hold: Seconds | None = ...,
        stop_margin: Seconds | None = ..., min_validity: Seconds | None = ...,
        max_attempts: int | None = ..., give_up_after: Seconds | None = ...,
        retry_delay: Seconds | None = ..., retry_max: Seconds | None = ...,
    ) -> Lock: ...

    @overload
    def lock(
        self, resource: Callable[..., Resource], *, ttl: Seconds = ...,
        wait: Seconds | None = ..., fenced: bool = ..., shared: bool = ...,
        permits: int | None = ..., owner: Text | None = ..., label: str | None = ...,
        renew_every: Seconds | None = ..., max_hold: Seconds | None = ...,
        stop_margin: Seconds | None = ..., min_validity: Seconds | None = ...,
        max_attempts: int | None = ..., give_up_after: Seconds | None = ...,
        retry_delay: Seconds | None = ..., retry_max: Seconds | None = ...,
    ) -> LockByArguments: ...

    @explaining_keywords
    def lock(
        self, resource: Resource | Callable[..., Resource], *, ttl: Seconds = 10,
        wait: Seconds | None = None, fenced: bool = False, shared: bool = False,
        permits: int | None = None, owner: Text | None = None, label: str | None = None,
        renew_every: Seconds | None = None, max_hold: Seconds | None = None,
        stop_margin: Seconds | None = None, min_validity: Seconds | None = None,
        max_attempts: int | None = None, give_up_after: Seconds | None = None,
        retry_delay: Seconds | None = None, retry_max: Seconds | None = None,
    ) -> Lock | LockByArguments:
        """Returns the Lock on a resource, or on all of up to 64. It acquires nothing yet.

        If `resource` is a function, the result is a decorator that takes each call's resource from
        it. That function may take any of the decorated one's parameters, by their names.

        ttl: the time after which the nodes drop the lock of a dead holder; at most `max_ttl`.
        wait: the longest wait. None has no limit, and 0 tries once.
        give_up_after: the longest time that each acquire may take, with its connections, queues
            and attempts. It then raises HeldByOther, NoQuorum or TooSlow. None has no limit.
            With 0 or less, it raises TooSlow at once.
        fenced: gives the lease a `fence`, which grows with each exclusive grant.
        shared, permits: a read lock, or a semaphore of 1 to 64.
        owner: a re-entrant lock. It admits every thread, task and process with that name at once.
            A reused name can give an outdated fence. Where fences matter, use no owner, or a new
            name for each outermost acquire, retries included.
        label: the holder's name for others, in place of the manager's `client_name`.
        renew_every: by default a third of the TTL. With 0, only Lease.renew() renews.
        max_hold: the longest time that renewals keep the lock.
        stop_margin: the stop signal comes this long before an unrenewed lease expires.
        min_validity: the validity that a grant must have left.
        max_attempts, retry_delay, retry_max: the number of attempts, and the pauses between them.
        """
        options = locals()
        if not callable(resource):
            return self._lock(resource, options)
        self._lock("", options)  # checks them now
        return LockByArguments(resource, partial(self._lock, options=options))

    def _lock(self, resource: object, options: dict[str, Any]) -> Lock:
        names = None if type(resource) is str else items_of(resource)
        request = _native.Request([resource] if names is None else names, options)
        return Lock(partial(self._native.acquire, request), Claim(*self._native.claim(request)))

    @explaining_keywords
    def mutex(
        self, name: Text, *, ttl: Seconds = 10, fenced: bool = False, permits: int | None = None,
        owner: Text | None = None, label: str | None = None,
        renew_every: Seconds | None = None, max_hold: Seconds | None = None,
        stop_margin: Seconds | None = None, min_validity: Seconds | None = None,
        retry_delay: Seconds | None = None, retry_max: Seconds | None = None,
    ) -> Mutex:
        """Returns a Mutex, for code that was written for threading.Lock or redis-py's lock.

        The options are those of lock(), but each acquire() says how long it waits.
        """
        options = locals() | dict.fromkeys(["wait", "give_up_after", "max_attempts", "shared"])
        return Mutex(self._native, _native.Request([name], options))

    def election(
        self, name: Text, *, value: Text | None = None, ttl: Seconds = 10,
        max_hold: Seconds | None = None, stop_margin: Seconds | None = None,
        poll_interval: Seconds | None = None,
    ) -> Election:
        """Returns a candidate or observer. Observers see `value`, and poll every `poll_interval`.

        The other options are those of lock(), but `stop_margin` is by default a fifth of the TTL.
        """
        with python_terms():
            return Election(_native.Candidate(self._native, locals()))

    def release(self, resource: Text, token: Text) -> None:
        """Frees the lock that has this `token`, as after another process's release_after().

        Raises LockLost if the lock has another token or none, and NoQuorum if that is unknown. A
        lease that still has the token notices only at its next renewal.
        """
        finish(self._native.release(resource, token))

    async def release_async(self, resource: Text, token: Text) -> None:
        """Like release()."""
        await finish_async(self._native.release(resource, token))

    def inspect(self, resource: Text) -> list[Holder]:
        """Returns the holders, as a hint. Raises NoQuorum if too few nodes reply to tell."""
        return _holders_of(finish(self._native.inspect(resource)))

    async def inspect_async(self, resource: Text) -> list[Holder]:
        """Like inspect()."""
        return _holders_of(await finish_async(self._native.inspect(resource)))

    def close(self) -> None:
        """Ends all waits with ShutDown, and releases all leases. Keys on silent nodes expire."""
        wait(self._native.close())
        _background.run_at_close()

    async def close_async(self) -> None:
        """Like close()."""
        await wait_async(self._native.close())
        _background.run_at_close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *thrown: object) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *thrown: object) -> None:
        await self.close_async()
