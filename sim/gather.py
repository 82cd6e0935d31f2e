"""Read a value of many entities, so that a change in one does not read all the others again."""

from collections.abc import Callable, Sequence
from functools import partial
from math import isqrt
from typing import Final

from sengu.sim.engine import Kernel
from sengu.sim.state import Derived

_MIN_ITEMS: Final = 9
"""Heuristic: fewer items are read faster without a cache."""


def gather[T, V](
    kernel: Kernel, path: str, items: Sequence[T], read: Callable[[T], V]
) -> Callable[[], tuple[V, ...]]:
    """Return a function that returns ``read`` of each item; ``read`` follows the rules of a guard.

    The values of n items are cached in groups of sqrt(n). They stay in order, so a sum of floats
    has the same rounding as without the cache.
    """

    def read_all(group: Sequence[T]) -> tuple[V, ...]:
        return tuple([read(item) for item in group])

    if len(items) < _MIN_ITEMS:
        return partial(read_all, items)
    size = isqrt(len(items))
    groups = tuple(
        Derived(kernel, f"{path}/{first}", partial(read_all, tuple(items[first : first + size])))
        for first in range(0, len(items), size)
    )

    def read_groups() -> tuple[V, ...]:
        values: list[V] = []
        for group in groups:
            values += group.value
        return tuple(values)

    return read_groups
