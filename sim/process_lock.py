"""Thread safety: a process-wide lock that serialises calls into sengu.

For speed, the kernel stores its current reader in a module global (`state`) and all streams share
one generator (`streams`). Warning filters and matplotlib's style are global too. Every public
function, and every public method of a design, result or picture, therefore holds `PROCESS_LOCK`;
the kernel itself does no locking. Parallelism comes from worker processes.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cached_property, wraps
from inspect import isfunction, isgeneratorfunction
from threading import RLock
from typing import Any, Final, cast

PROCESS_LOCK: Final = RLock()

_LOCK_FREE: Final = ("__eq__", "__hash__")
"""The methods that take no lock, because containers and executors call them from their threads."""


def exclusive[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Decorate a function so that it holds the lock; a generator holds it for each step."""

    @wraps(function)
    def locked(*args: P.args, **kwargs: P.kwargs) -> T:
        with PROCESS_LOCK:
            result = function(*args, **kwargs)
        return cast("T", _step_locked(result)) if is_generator else result

    is_generator = isgeneratorfunction(function)
    vars(locked)["is_exclusive"] = True
    return locked


def _step_locked(steps: Any) -> Iterator[object]:
    while True:
        with PROCESS_LOCK:
            try:
                item = next(steps)
            except StopIteration:
                return
        yield item


@contextmanager
def suspend_lock() -> Iterator[None]:
    """Release the lock completely, at any recursion depth, while this thread waits."""
    depth = 0
    with suppress(RuntimeError):
        while True:
            PROCESS_LOCK.release()
            depth += 1
    try:
        yield
    finally:
        for _ in range(depth):
            PROCESS_LOCK.acquire()


class Exclusive:
    """Base class whose public members hold the lock, because they may run a simulation lazily."""

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        for name, member in list(vars(cls).items()):
            is_private = name.startswith("_") and not name.endswith("_")
            if not is_private and name not in _LOCK_FREE and (locked := _lock_member(member)):
                setattr(cls, name, locked)


class _ExclusiveCachedProperty[T](cached_property[T]):
    """A `cached_property` that holds the lock, so that two threads cannot both compute it."""

    def __get__(self, instance: Any, owner: Any = None) -> Any:
        with PROCESS_LOCK:
            return super().__get__(instance, owner)


def _lock_member(member: object) -> object:
    """Wrap a class member so that it holds the lock; return None for plain data."""
    if isfunction(member):
        return exclusive(member)
    if isinstance(member, (classmethod, staticmethod)):
        return type(member)(exclusive(member.__func__))
    if isinstance(member, property) and member.fget is not None:
        return member.getter(exclusive(member.fget))
    if isinstance(member, cached_property):
        locked = _ExclusiveCachedProperty(member.func)
        locked.attrname = member.attrname
        return locked
    return None
