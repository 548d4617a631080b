"""A held lock."""

from datetime import timedelta

from . import _native
from ._errors import exception_for
from ._holds import Hold
from ._native import Call
from ._waiting import finish, finish_async, wait, wait_async

Seconds = float | timedelta


class Lease:
    """A granted lock, which renews itself until it is released. Any thread may use it.

    If you drop it, it stays held until the thread or task that acquired it has ended, or until
    `max_hold`. The former gives a RuntimeWarning. A forked child does not hold it.
    """

    def __init__(self, grant: _native.Grant, hold: Hold | None = None) -> None:
        self._grant, self._hold = grant, hold

    def _ending(self, release: Call) -> Call:
        if self._hold and not self._grant.is_held():  # A refused release_after() ends nothing.
            self._hold.forget()
        return release

    def __bool__(self) -> bool:
        return self.held

    def __repr__(self) -> str:
        return f"<Lease held={self.held} fence={self.fence}>"

    @property
    def held(self) -> bool:
        """True while the lease is valid by this machine's clock. Check it before each effect."""
        if not (is_held := self._grant.held()):
            _native.note_end()
        return is_held

    @property
    def remaining(self) -> float:
        """The seconds until the lease expires unless it is renewed, or 0 if it is not held."""
        if not (nanoseconds := self._grant.remaining()):
            _native.note_end()
        return nanoseconds / 1e9

    @property
    def fence(self) -> int | None:
        """The fencing token or the election's term, or None without `fenced`."""
        return self._grant.fence()

    @property
    def token(self) -> str:
        """The value that the nodes store. With it, LockManager.release() frees the lock."""
        return self._grant.token()

    @property
    def why(self) -> Exception | None:
        """The reason for the stop signal, or None before it. After a release, it is NotHeld."""
        if not (failure := self._grant.why()):
            return None
        _native.note_end()
        return exception_for(*failure)

    def wait_stopped(self, timeout: Seconds | None = None) -> bool:
        """Waits for the stop signal: a loss, `stop_margin` or a release. False after `timeout`."""
        seconds = None if timeout is None else _native.timeout(timeout)
        wait(self._grant.stopped(), seconds)
        return self.why is not None

    async def wait_stopped_async(self) -> None:
        """Like wait_stopped(). Use asyncio.timeout() to limit it."""
        await wait_async(self._grant.stopped())
        _native.note_end()

    def renew(self, ttl: Seconds | None = None) -> None:
        """Restarts the TTL now. A failure, such as NoQuorum, does not shorten the lease.

        Another `ttl` needs `renew_every=0`, and an exclusive lock on one resource without `owner`.
        """
        finish(self._grant.renew(ttl))

    async def renew_async(self, ttl: Seconds | None = None) -> None:
        """Like renew()."""
        await finish_async(self._grant.renew(ttl))

    def release(self) -> None:
        """Ends the lease at once, and waits for a quorum. Raises LockLost, NotHeld or NoQuorum."""
        finish(self._ending(self._grant.release()))

    async def release_async(self) -> None:
        """Like release(). Cancelling it does not stop the release."""
        await finish_async(self._ending(self._grant.release()))

    def release_after(self, delay: Seconds) -> None:
        """Ends the lease now, but keeps others out for `delay`, and at least the rest of the TTL.

        It needs an exclusive lock on one resource, without `owner`.
        """
        finish(self._ending(self._grant.release_after(delay)))

    async def release_after_async(self, delay: Seconds) -> None:
        """Like release_after()."""
        await finish_async(self._ending(self._grant.release_after(delay)))
