"""Refuses to decorate a function that a framework has already registered, and would call unlocked.

Task queues are known by their types. Any other framework shows as a reference to a function that
is being defined, and so has no name yet.
"""

import gc
import sys
import weakref
from types import CodeType, FrameType, FunctionType, ModuleType
from weakref import WeakValueDictionary

from ._layers import layers_of

_ABOVE_A_TASK = (
    "a worker would run this task without the lock: put the lock's decorator below the task's, or"
    " use `with` inside the task"
)
_REGISTERED = (
    "a decorator below the lock's has registered {}, so its callers would not take the lock: put"
    " the lock's decorator directly above the `def`, or use `with` inside the function"
)
# Celery's decorators may return a proxy, which makes its task when it is first used.
_TASK_CLASSES = {
    "celery.app.task.Task", "celery.local.Proxy", "dramatiq.actor.Actor",
    "dramatiq.generic.GenericActor", "huey.api.TaskWrapper",
}
_OBJECTS_MAX = 5000

# By the code and the position of a decoration. Each is searched only once.
_accepted: WeakValueDictionary[tuple[int, int], CodeType] = WeakValueDictionary()


def _is_task(layer: object) -> bool:
    """It reads only the type, since isinstance() would make a proxy evaluate itself."""
    if type(layer) is FunctionType:
        return "call_local" in vars(layer)  # as huey's on_commit_task makes it
    names = (f"{getattr(kind, '__module__', '')}.{kind.__name__}" for kind in type(layer).__mro__)
    return not _TASK_CLASSES.isdisjoint(names)


def _is_being_defined(layer: object, by: FrameType) -> bool:
    if type(layer) is not FunctionType or (code := layer.__code__).co_name == "<lambda>":
        return False
    if not code.co_firstlineno <= by.f_lineno <= max(line or 0 for _, _, line in code.co_lines()):
        return False
    inner = [each for each in by.f_code.co_consts if type(each) is CodeType]
    # A function with type parameters is defined one level down.
    inner += [each for scope in inner if scope.co_name.startswith("<generic")
              for each in scope.co_consts]
    return any(each is code for each in inner)


def _referents(of: object) -> list[object]:
    """Leaves out what a wrapper cannot own, and what cannot lead to a function."""
    return [each for each in gc.get_referents(of) if gc.is_tracked(each)
            and not issubclass(type(each), (type, ModuleType, FrameType))
            and not (type(each) is dict and "__spec__" in each)]


def _graph_from(root: object) -> tuple[list[object], list[list[int]]]:
    """Returns the objects that `root` leads to, and for each the positions of its referents."""
    found, positions, edges = [root], {id(root): 0}, []
    for each in found:
        targets = []
        for target in _referents(each):
            if id(target) not in positions and len(found) < _OBJECTS_MAX:
                positions[id(target)] = len(found)
                found.append(target)
            if id(target) in positions:
                targets.append(positions[id(target)])
        edges.append(targets)
    return found, edges


def _is_known_elsewhere(root: object, roots_references: int, address: int) -> bool:
    """True if the object at `address`, which `root` leads to, can be reached without `root`.

    Like the garbage collector, it subtracts the references within the graph from each count.
    """
    found, edges = _graph_from(root)
    found.append(object())  # Its count shows the references that counting adds.
    *counts, added = map(sys.getrefcount, found)
    outside = [roots_references] + [count - added for count in counts[1:]]
    for targets in edges:
        for target in targets:
            outside[target] -= 1
    # Signals, such as Django's, refer to their receivers weakly.
    reached = [i for i, count in enumerate(outside)
               if count > 0 or (callable(found[i]) and weakref.getweakrefcount(found[i]))]
    seen = set(reached)
    for i in reached:
        reached += [target for target in edges[i] if target not in seen]
        seen.update(edges[i])
    return any(id(found[i]) == address for i in seen)


class _Gauge:
    def __call__(self, function: object) -> int:
        references = sys.getrefcount(function)
        return references


def _references_of_a_call() -> int:
    """Those that a decorator's __call__ sees of a new function. A debugger changes their number."""
    @_Gauge()
    def references() -> None:
        pass

    return references


def refuse_registered(function: object, references: int, caller: FrameType | None) -> None:
    """`references` is sys.getrefcount(function), as the first line of a __call__ by `caller`."""
    if not callable(function):
        raise TypeError(f"a lock decorates a callable, not {type(function).__name__}")
    if any(map(_is_task, layers_of(function))):
        raise TypeError(_ABOVE_A_TASK)
    if caller is None or (place := (id(caller.f_code), caller.f_lasti)) in _accepted:
        return
    # An address, unlike a variable, adds no reference.
    new = [(id(layer), getattr(layer, "__name__", "")) for layer in layers_of(function)
           if _is_being_defined(layer, caller)]
    if new:
        (address, name), references = new[0], references - _references_of_a_call()
        if _is_known_elsewhere(function, references, address):
            before = sys.getrefcount(function)
            gc.collect()  # Garbage may have been all that referred to it.
            references -= before - sys.getrefcount(function)
            if _is_known_elsewhere(function, references, address):
                raise TypeError(_REGISTERED.format(f"{name}()"))
    _accepted[place] = caller.f_code
