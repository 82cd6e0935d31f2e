"""Keep the current directory off the module search path of child processes.

`multiprocessing` starts its workers and its resource tracker with ``python -c``, which searches the
current directory first. An application's ``types.py`` would run in place of the standard module.
Python's option ``-P`` prevents that. Once started, a worker adopts its parent's ``sys.path``, so it
can import whatever the parent can.

``PYTHONSAFEPATH`` would not do: children inherit the option ``-E``, which disables it, and other
programs that the caller starts would see it. `multiprocessing` has no public way to add an option.
"""

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from multiprocessing import util
from typing import Final

_HOOK: Final = "_args_from_interpreter_flags"
"""The source of a child's options in ``multiprocessing/spawn.py`` and ``resource_tracker.py``."""

_inherited_options: Final[Callable[[], list[str]]] = getattr(util, _HOOK)


class _Blocks:
    """The number of `safe_path` blocks that are open, in all threads."""

    lock = threading.Lock()
    count = 0


@contextmanager
def safe_path() -> Iterator[None]:
    """Give the option ``-P`` to the processes that `multiprocessing` starts during the block."""
    with _Blocks.lock:
        _Blocks.count += 1
        setattr(util, _HOOK, _list_safe_options)
    try:
        yield
    finally:
        with _Blocks.lock:
            _Blocks.count -= 1
            if not _Blocks.count:
                setattr(util, _HOOK, _inherited_options)


def _list_safe_options() -> list[str]:
    return [*_inherited_options(), "-P"]
