"""Cache functions per design, since thousands of worlds are built from one design."""

from collections.abc import Callable
from functools import wraps
from weakref import ref


def cache_per_design[T, R](function: Callable[[T], R]) -> Callable[[T], R]:
    """Cache a function of a frozen model for as long as that model is alive.

    Models are keyed by identity, because comparing two designs costs more than most such functions.
    """
    cache: dict[int, tuple[ref[T], R]] = {}

    @wraps(function)
    def wrapper(design: T) -> R:
        key = id(design)
        # Ctrl-C can interrupt the callback that removes an entry. A new model may then get the
        # address of the dead one, so the address alone does not identify it.
        if key not in cache or cache[key][0]() is not design:
            cache[key] = ref(design, lambda dead_ref: cache.pop(key, None)), function(design)
        return cache[key][1]

    return wrapper
