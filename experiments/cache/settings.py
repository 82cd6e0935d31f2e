"""Whether the cache is on, and where it is. The environment decides, and a worker's caller."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final, NamedTuple

NO_CACHE_VARIABLE: Final = "SENGU_NO_CACHE"
DIRECTORY_VARIABLE: Final = "SENGU_CACHE_DIR"

_FALSE: Final = ("", "0", "false", "no", "off")


class Settings(NamedTuple):
    """The user's choice. An empty ``directory`` stands for the default of each machine."""

    is_enabled: bool
    directory: str = ""


DISABLED: Final = Settings(is_enabled=False)

_INHERITED: Final = ContextVar[Settings | None]("cache settings", default=None)
"""In a worker, its caller's settings. They are no argument, since arguments form a cache key."""


def read_settings() -> Settings:
    """Return the settings of this worker's caller, or else those of the environment."""
    if inherited := _INHERITED.get():
        return inherited
    if os.environ.get(NO_CACHE_VARIABLE, "").lower() not in _FALSE:
        return DISABLED
    if directory := os.environ.get(DIRECTORY_VARIABLE, ""):
        try:
            directory = os.path.abspath(os.path.expanduser(directory))
        except OSError:  # The current directory was deleted.
            return DISABLED
    return Settings(is_enabled=True, directory=directory)


@contextmanager
def inherit_settings(settings: Settings) -> Iterator[None]:
    """Make a worker use the settings of its caller, whatever its own environment says."""
    token = _INHERITED.set(settings)
    try:
        yield
    finally:
        _INHERITED.reset(token)


@contextmanager
def disable_cache() -> Iterator[None]:
    """Turn the cache off in all threads of this process, and in its workers."""
    previous = os.environ.get(NO_CACHE_VARIABLE)
    os.environ[NO_CACHE_VARIABLE] = "1"
    try:
        yield
    finally:
        if previous is None:
            del os.environ[NO_CACHE_VARIABLE]
        else:
            os.environ[NO_CACHE_VARIABLE] = previous
