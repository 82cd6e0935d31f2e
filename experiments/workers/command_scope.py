"""The scope of a command or a public function: all its parallel maps share their workers.

Every command enters it, so this module imports nothing that is slow to load.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Final

from sengu.experiments.cache.session import flush_cache

if TYPE_CHECKING:
    from sengu.experiments.workers.process_map import ProcessMap

_MAPS: Final = ContextVar["dict[int, ProcessMap] | None"]("maps", default=None)
"""The workers of the outermost public function, which those that it calls must share."""


@contextmanager
def share_workers() -> Iterator[dict[int, ProcessMap]]:
    """Yield the shared maps, by their number of workers.

    The outermost block ends the processes, and saves the new outcomes in the cache.
    """
    maps = _MAPS.get()
    if maps is not None:
        yield maps
        return
    maps = {}
    token = _MAPS.set(maps)
    try:
        yield maps
    finally:
        try:
            stop_shared_workers()
        finally:
            _MAPS.reset(token)
            flush_cache()


def stop_shared_workers() -> None:
    """End the shared processes, which frees their memory. A later map starts new ones."""
    for shared in (_MAPS.get() or {}).values():
        shared.stop()
