"""The `cached` decorator, which keeps the results of a pure function on disk."""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from functools import cache, wraps
from typing import ParamSpec, TypeVar, cast, get_type_hints

from sengu.experiments.cache.codec import Decoder, Uncacheable, encode
from sengu.experiments.cache.keys import hash_value
from sengu.experiments.cache.session import find_open_session, find_session

P = ParamSpec("P")
R = TypeVar("R")


class _Calls:
    """The calls of cached functions in this process, by where their results came from."""

    hits = 0
    misses = 0


class CallCounter:
    """An observer of the calls of cached functions, from its creation on."""

    def __init__(self) -> None:
        self._hits = _Calls.hits
        self._misses = _Calls.misses

    @property
    def has_only_hits(self) -> bool:
        """Whether there were calls, and the cache had all their results."""
        return _Calls.hits > self._hits and _Calls.misses == self._misses


def cached(
    make_key: Callable[..., object], *, is_cheap: bool = False, records: tuple[type, ...] = ()
) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Cache a function. Its return annotation lists the records that may be read from the disk.

    ``make_key`` takes the same arguments, and returns **everything** that the result depends on,
    apart from sengu's own files. It raises Uncacheable to bypass the cache. An exception of the
    function is never cached. A function that ``is_cheap`` takes less time than opening the cache,
    so it uses the cache only after another function has. ``records`` are those of the result
    that a `Decoder` cannot find from the annotation.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        name = f"{function.__module__}.{function.__qualname__}"

        def hash_call(*args: P.args, **kwargs: P.kwargs) -> str | None:
            with suppress(Uncacheable):
                return hash_value((name, make_key(*args, **kwargs)))
            return None

        @wraps(function)
        def wrapper(*args: P.args, **kwargs: P.kwargs) -> R:
            session = find_open_session() if is_cheap else find_session()
            key = hash_call(*args, **kwargs) if session else None
            if session and key and (stored := session.get(key)):
                with suppress(LookupError, TypeError, ValueError):
                    decoded = _build_decoder(function, records).decode(json.loads(stored))
                    _Calls.hits += 1
                    return cast("R", decoded)

            _Calls.misses += 1
            result = function(*args, **kwargs)
            if session and key:
                with suppress(Uncacheable):
                    session.put(key, json.dumps(encode(result)).encode())
            return result

        vars(wrapper)["hash_call"] = hash_call
        return wrapper

    return decorate


def is_cached(function: Callable[P, object], *args: P.args, **kwargs: P.kwargs) -> bool:
    """Return whether the cache has the result of this call of a `cached` function."""
    session = find_session()
    if session is None:
        return False
    key = vars(function)["hash_call"](*args, **kwargs)
    return key is not None and session.get(key) is not None


@cache
def _build_decoder(function: Callable[..., object], records: tuple[type, ...]) -> Decoder:
    return Decoder(get_type_hints(function)["return"], *records)
