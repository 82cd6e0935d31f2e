"""Map the options of a configuration file to keys of a design; the tables derive from the specs.

The spec has the name, the type and the unit of each option. A table adds what only the file knows:
how names are written. It serves both ways, from files to a design and back.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cached_property
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import parse_duration, to_seconds

if TYPE_CHECKING:
    from sengu.models.base.spec.base import StrictModel

Read = Callable[[Directive], Any]
"""Converts a directive to its value in a design; None if it has no usable value."""


class Option(NamedTuple):
    """The key of an option in a design, how its value is read, and the unit of its bare number."""

    key: str
    read: Read
    unit: str


_OF_DESIGNS: Final = ("version", "restart")
"""Keys of a design that have no option in the program's file."""


class Options(Mapping[str, Option]):
    """The options of a spec that are a single value, by their names in the file.

    The spec is loaded when the table is first read: a check of files waits for no spec, and a
    draft for those of its own programs only.

    Args:
        spec: has the options as its fields; its folder and class, such as ``etcd.EtcdSpec``. A time
            that is a number alone is in seconds, unless its ``units`` say otherwise.
        sign: stands between the words of a name.
        also: words that older or newer versions have in place of others, in all names.
        but: fields that are no option of the file, or that are read elsewhere.
        by_hand: readers of single options whose values are written in a way of their own.
    """

    def __init__(
        self,
        spec: str,
        *,
        sign: str = "-",
        also: Mapping[str, str] | None = None,
        but: Collection[str] = (),
        **by_hand: Read,
    ) -> None:
        self._spec, self._sign = spec, sign
        self._also, self._but, self._by_hand = also or {}, (*_OF_DESIGNS, *but), by_hand

    def __getitem__(self, name: str) -> Option:
        return self._table[name]

    def __iter__(self) -> Iterator[str]:
        yield from self._table

    def __len__(self) -> int:
        return len(self._table)

    @property
    def spec(self) -> type[StrictModel]:
        """The class whose fields the options are."""
        folder, name = self._spec.split(".")
        found: type[StrictModel] = resolve_name(f"sengu.models.{folder}.spec:{name}")
        return found

    @cached_property
    def _table(self) -> dict[str, Option]:
        from sengu.models.base.files.option_values import is_single, reader
        from sengu.models.base.spec.shapes import unit_of

        spec, table = self.spec, {}
        for name, field in spec.model_fields.items():
            if name in self._but or not (name in self._by_hand or is_single(field.annotation)):
                continue
            unit = unit_of(file_key(name), (spec,)) or "s"
            read = self._by_hand.get(name) or reader(spec, name, unit)
            other = name
            for word, instead in self._also.items():
                other = other.replace(word, instead)
            for spelling in (name, other):
                table[spelling.replace("_", self._sign)] = Option(file_key(name), read, unit)
        return table


def file_options(options: Options, spec: StrictModel) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the options that a spec sets: the key in the design, and the words of the file."""
    values = spec.model_dump(mode="json", by_alias=True, exclude_unset=True)
    names = {option.key: (name, option.unit) for name, option in reversed([*options.items()])}
    for key, (name, unit) in names.items():
        if values.get(key) is not None:
            value = _written(values[key], unit)
            yield key, (name, value) if value else (name,)


def _written(value: Any, unit: str) -> str:
    """A time as a number alone, and a switch in the word that all programs take."""
    if isinstance(value, bool):
        return str(value).lower()
    try:
        held_s = to_seconds(parse_duration(str(value)))
    except ValueError:
        return str(value)
    return f"{held_s * 1000 if unit == 'ms' else held_s:.15g}"
