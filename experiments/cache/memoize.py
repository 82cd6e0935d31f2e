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


def cached(
    make_key: Callable[..., object], *, is_cheap: bool = False
) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Cache a function. Its return annotation lists the records that may be read from the disk.

    ``make_key`` takes the same arguments, and returns **everything** that the result depends on,
    apart from sengu's own files. It raises Uncacheable to bypass the cache. An exception of the
    function is never cached. A function that ``is_cheap`` takes less time than opening the cache,
    so it uses the cache only after another function has.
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
            if session is None or (key := hash_call(*args, **kwargs)) is None:
                return function(*args, **kwargs)
            if stored := session.get(key):
                with suppress(LookupError, TypeError, ValueError):
                    return cast("R", _build_decoder(function).decode(json.loads(stored)))
            result = function(*args, **kwargs)
            with suppress(Uncacheable):
                session.put(key, json.dumps(encode(result)).encode())
            return result

        return wrapper

    return decorate


@cache
def _build_decoder(function: Callable[..., object]) -> Decoder:
    return Decoder(get_type_hints(function)["return"])
