"""The type of a map that spreads simulations over workers; ``workers/worker_map.py`` makes one."""

from collections.abc import Callable, Iterable, Sequence
from typing import Protocol


class MapInOrder(Protocol):
    """A map function that returns its results in the order of the items."""

    def __call__[R, T](self, work: Callable[[T], R], items: Iterable[T], /) -> Iterable[R]: ...


def count_local_workers(map_over: MapInOrder) -> int:
    """Return the number of processes for which small items pay; 1 for `map` or a cluster.

    It may decide how work is divided, but never what is computed.
    """
    return getattr(map_over, "workers", 1)


def map_nested[R, T](
    map_over: MapInOrder, work: Callable[..., R], items: Sequence[T]
) -> Iterable[R]:
    """Map ``work``, which can also spread its own parts if it is given the argument ``map_over``.

    Items differ in length, so they occupy the workers evenly only if each gets at least two.
    """
    if len(items) >= 2 * count_local_workers(map_over):
        return map_over(work, items)
    return (work(item, map_over=map_over) for item in items)
