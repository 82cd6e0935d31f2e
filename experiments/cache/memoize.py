"""The `cached` decorator, which keeps the results of a pure function on disk."""

import json
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial, wraps
from typing import cast, get_type_hints

from sengu.experiments.cache.codec import Decoder, Uncacheable, encode
from sengu.experiments.cache.keys import hash_value
from sengu.experiments.cache.session import Session, find_open_session, find_session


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


class Shelf[R]:
    """The place on disk of one result; it stays empty if the cache is off.

    ``make_key`` returns **everything** that the result depends on, apart from sengu's own files.
    It raises Uncacheable to bypass the cache. ``decoder`` returns the `Decoder` of the result.
    """

    def __init__(
        self,
        session: Session | None,
        make_key: Callable[[], object],
        decoder: Callable[[], Decoder],
    ) -> None:
        self._session = session
        self._decoder = decoder
        self._key = None
        if session:
            with suppress(Uncacheable):
                self._key = hash_value(make_key())

    @property
    def is_filled(self) -> bool:
        """Whether a result is stored."""
        return self._fetch() is not None

    def read(self) -> R:
        """Return the stored result; raises LookupError if there is none that can be decoded."""
        if stored := self._fetch():
            with suppress(LookupError, TypeError, ValueError):
                return cast("R", self._decoder().decode(json.loads(stored)))
        raise LookupError(self._key)

    def write(self, result: R) -> None:
        """Store a result, unless it is more than plain data and records."""
        if self._session and self._key:
            with suppress(Uncacheable):
                self._session.put(self._key, json.dumps(encode(result)).encode())

    def _fetch(self) -> bytes | None:
        return self._session.get(self._key) if self._session and self._key else None


def cached[**P, R](
    make_key: Callable[..., object], *, is_cheap: bool = False, records: tuple[type, ...] = ()
) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Cache a function. Its return annotation lists the records that may be read from the disk.

    ``make_key`` takes the same arguments; see `Shelf`. An exception of the function is never
    cached. A function that ``is_cheap`` takes less time than opening the cache, so it uses the
    cache only after another function has. ``records`` are those of the result that a `Decoder`
    cannot find from the annotation.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        name = f"{function.__module__}.{function.__qualname__}"
        decoder = partial(_build_decoder, function, records)

        def find_shelf(*args: P.args, **kwargs: P.kwargs) -> Shelf[R]:
            session = find_open_session() if is_cheap else find_session()
            return Shelf(session, lambda: (name, make_key(*args, **kwargs)), decoder)

        @wraps(function)
        def wrapper(*args: P.args, **kwargs: P.kwargs) -> R:
            shelf = find_shelf(*args, **kwargs)
            with suppress(LookupError):
                stored = shelf.read()
                _Calls.hits += 1
                return stored

            _Calls.misses += 1
            result = function(*args, **kwargs)
            shelf.write(result)
            return result

        vars(wrapper)["find_shelf"] = find_shelf
        return wrapper

    return decorate


def is_cached[**P](function: Callable[P, object], *args: P.args, **kwargs: P.kwargs) -> bool:
    """Return whether the cache has the result of this call of a `cached` function."""
    shelf: Shelf[object] = vars(function)["find_shelf"](*args, **kwargs)
    return shelf.is_filled


@cache
def _build_decoder(function: Callable[..., object], records: tuple[type, ...]) -> Decoder:
    return Decoder(get_type_hints(function)["return"], *records)
