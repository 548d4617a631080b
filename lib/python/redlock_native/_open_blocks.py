"""The open blocks of one Lock, and which of them a call of __exit__ by hand ends."""

from functools import cached_property
from types import CodeType
from weakref import WeakKeyDictionary, ref

from ._block import Block
from ._callers import current_caller
from ._site import ManualSite, Site

NO_ENTRY = "this exit has no entry of its own: the lock was not entered here, or has been left"
_AMBIGUOUS = (
    "cannot tell which of {} open blocks this exit ends, so none was released: use `with` or an"
    " ExitStack, or call release() on the lease"
)


class OpenBlocks(dict[Block, Site]):
    """Maps each block to the site of its entry, oldest first. Any thread may use it.

    An entry is loose unless a living exit is paired with it.
    """

    @cached_property
    def _entering(self) -> dict[type, set[CodeType]]:
        """The methods of wrappers that enter by hand."""
        return {}

    @cached_property
    def _left_early(self) -> list[tuple[Site, Site]]:
        """Each paired entry whose block was left by hand, with the site of that exit."""
        return []

    @cached_property
    def _undecided(self) -> list[list[Block]]:
        """For each ambiguous exit, the blocks that it may have meant."""
        return []

    @cached_property
    def _refused(self) -> WeakKeyDictionary[object, Site]:
        """The callers whose last entry by hand has failed."""
        return WeakKeyDictionary()

    def note_entry(self, entry: ManualSite) -> None:
        """Call this before an entry by hand waits. After an early exit, it resumes that block."""
        if (caller := entry.caller()) is not None:
            self._refused.pop(caller, None)
        for pair in reversed(self._left_early.copy()):
            if (waiting := pair[0].exit()) and pair[1].is_by_caller_of(entry):
                self._left_early.remove(pair)
                entry.partner = ref(waiting)
                return
        if entry.kind and entry.is_method:
            self._entering.setdefault(entry.kind, set()).add(entry.code)

    def note_failure(self, entry: Site) -> None:
        """A `finally` clause or a teardown hook may call __exit__ although the entry has failed."""
        if not entry.exit() and (caller := entry.caller()) is not None:
            self._refused[caller] = entry

    def take(self, exit_site: ManualSite) -> Block:
        """Removes the block that this exit ends. Raises RuntimeError for none or several."""
        self._forget_settled()
        blocks = {entry: block for block, entry in self.copy().items()}
        found = self._candidates(exit_site, blocks)
        if len(found) > 1:
            self._undecided.append([blocks[entry] for entry in found])
            raise RuntimeError(_AMBIGUOUS.format(len(found)))
        if not found or self.pop(blocks[found[0]], None) is None:
            raise RuntimeError(NO_ENTRY)
        if paired := found[0].exit():
            paired.block = None
            self._left_early = [pair for pair in self._left_early if pair[0].exit()]
            self._left_early.append((found[0], exit_site))
        return blocks[found[0]]

    def _candidates(self, site: ManualSite, entries: dict[Site, Block]) -> list[Site]:
        # Another thread's paired block looks loose once it has ended.
        loose = [entry for entry, block in entries.items() if not entry.exit() and block in self]
        paired = [entry for entry in entries if entry.exit()]
        wrapped: list[Site] = [entry for entry in paired if isinstance(entry, ManualSite)]
        caller = site.caller()
        refused = None if caller is None else self._refused.get(caller)
        if refused and not site.is_other_wrapper_than(refused):
            loose = [entry for entry in loose if entry.is_by_caller_of(site)]
        if found := site.select(loose) or site.select(wrapped):
            return found
        if site.kind and site.is_method and self._entering.get(site.kind, set()) - {site.code}:
            # This wrapper enters for itself, so it has no block, unless it was a temporary one.
            loose = [e for e in loose if e.kind is site.kind and e.has_lost_its_wrapper()]
            paired = []
        if own := [entry for entry in loose if entry.is_by_caller_of(site)]:
            return own
        if refused:
            return []
        # A function may leave its caller's block early, but a wrapper's __exit__ never does.
        may_leave = not site.is_in_exit and caller is current_caller()
        own = [entry for entry in paired if may_leave and entry.is_by_caller_of(site)]
        return loose + (site.select(own) or own)

    def _forget_settled(self) -> None:
        """After an ambiguous exit, a lease that has ended stands for that exit."""
        for meant in self._undecided.copy():
            for block in meant:
                if not block.grant.is_held() and self.pop(block, None) is not None:
                    block.end(None)
                    self._undecided.remove(meant)
                    break
