"""A dict whose error for a wrong key lists the valid ones."""

from __future__ import annotations

from typing import NoReturn, TypeVar

from sengu.models.base.spec.quantities import printable

K = TypeVar("K")
V = TypeVar("V")


class NamedValues(dict[K, V]):
    """Values by the name of a metric or a design."""

    def __missing__(self, key: K) -> NoReturn:
        raise KeyError(f"no {printable(repr(key)[:60])}; choose from {', '.join(map(repr, self))}")
