"""Mappings whose error for a wrong key lists the valid ones."""

from collections.abc import Callable, Iterator, Mapping

from sengu.models.base.spec.quantities import printable


class NamedValues[K, V](dict[K, V]):
    """Values by the name of a metric or a design."""

    def __missing__(self, key: K) -> V:
        raise KeyError(f"no {printable(repr(key)[:60])}; choose from {', '.join(map(repr, self))}")


class LazyValues[K, V](Mapping[K, V]):
    """Named values, of which those given as functions are computed when they are first read."""

    def __init__(self, entries: Mapping[K, V | Callable[[], V]]) -> None:
        self._entries = NamedValues(entries)

    def __getitem__(self, key: K) -> V:
        entry = self._entries[key]
        value = entry() if callable(entry) else entry
        self._entries[key] = value
        return value

    def __contains__(self, key: object) -> bool:
        return key in self._entries

    def __iter__(self) -> Iterator[K]:
        return iter(self._entries)

    def __len__(self) -> int:
        return len(self._entries)

    def __or__(self, other: Mapping[K, V]) -> LazyValues[K, V]:
        return LazyValues({**self._entries, **other})
