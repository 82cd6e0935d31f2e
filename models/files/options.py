"""The options of a program's file, as a design has them: each table is made from its spec.

The spec has the name, the type and the unit of each option. A table adds what only the file knows:
how names are written. It serves both ways, from files to a design and back.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cache, cached_property
from pkgutil import resolve_name
from typing import Annotated, Any, Final, Literal, NamedTuple, get_origin

from pydantic import TypeAdapter, ValidationError

from sengu.models.files.directives import Directive
from sengu.models.files.values import on, read_time
from sengu.models.spec.base import StrictModel, file_key
from sengu.models.spec.shapes import shape_of, unit_of
from sengu.sim.clock import format_duration, from_seconds, parse_duration, to_seconds

Read = Callable[[Directive], Any]
"""What a directive says, as a design has it; None if it says nothing of use."""


class Option(NamedTuple):
    """The key of an option in a design, how its value is read, and the unit of its bare number."""

    key: str
    read: Read
    unit: str


_NUMBER: Final = re.compile(r"-?\d{1,18}")
_SIZE: Final = re.compile(r"(\d{1,18})([kmg]b?|b)", re.IGNORECASE)
_BYTES: Final = {
    "b": 1,
    "k": 1000,
    "kb": 1024,
    "m": 10**6,
    "mb": 1 << 20,
    "g": 10**9,
    "gb": 1 << 30,
}
"""Units of ``redis.conf``, as its first lines explain them."""

_OFF: Final = ("no", "false", "off", "0")

_OF_DESIGNS: Final = ("version", "restart")
"""What a design says of a program, and its file does not."""


class Options(Mapping[str, Option]):
    """The options of a spec that are a single value, by their names in the file.

    The spec is loaded when the table is first read: a check of Sentinel's file does not wait for
    the specs of twenty other programs.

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
        return iter(self._table)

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
        spec, table = self.spec, {}
        for name, field in spec.model_fields.items():
            if name in self._but or not (name in self._by_hand or _is_single(field.annotation)):
                continue
            unit = unit_of(file_key(name), (spec,)) or "s"
            read = self._by_hand.get(name) or _reader(spec, name, unit)
            other = name
            for word, instead in self._also.items():
                other = other.replace(word, instead)
            for one in (name, other):
                table[one.replace("_", self._sign)] = Option(file_key(name), read, unit)
        return table


def _is_single(annotation: Any) -> bool:
    shape = shape_of(annotation)
    origins: list[Any] = [get_origin(one) for one in shape]
    return all(
        one in (int, str, bool) or origin is Literal
        for one, origin in zip(shape, origins, strict=True)
    )


def _reader(spec: type[StrictModel], name: str, unit: str) -> Read:
    """The first meaning of the words that the spec takes."""
    is_text = str in shape_of(spec.model_fields[name].annotation)

    def read(found: Directive) -> Any:
        whole = " ".join(found.words[1:])
        meanings = [whole] if is_text else _meanings(found, unit)
        return next((one for one in meanings if _takes(spec, name, one)), None)

    return read


def _meanings(found: Directive, unit: str) -> Iterator[Any]:
    """What the last word can mean in a design; an option without any is switched on."""
    text, word = found.value, found.value.lower()
    if not text or on(found):
        yield from ("yes", "on")
    if word in _OFF:
        yield from ("no", "off")
    if _NUMBER.fullmatch(text):
        yield int(text)
    if (held := duration(text, unit)) is not None:
        yield held
    if size := _SIZE.fullmatch(text):
        yield int(size[1]) * _BYTES[size[2].lower()]
    yield from (text, word, text.upper())


def _takes(spec: type[StrictModel], name: str, value: Any) -> bool:
    try:
        _type_of(spec, name).validate_json(json.dumps(value))
    except ValidationError:
        return False
    return True


@cache
def _type_of(spec: type[StrictModel], name: str) -> TypeAdapter[Any]:
    field = spec.model_fields[name]
    whole: Any = field.annotation
    for one in field.metadata:
        whole = Annotated[whole, one]
    return TypeAdapter(whole, config={"strict": True})


def duration(text: str, unit: str) -> str | None:
    """The time that a word says, whose number alone is in this unit: ``20s``."""
    held_s = read_time(text, unit)
    try:
        held_ns = parse_duration(text) if held_s is None else from_seconds(held_s)
    except ValueError:
        return None
    return format_duration(held_ns)


def in_file(options: Options, spec: StrictModel) -> Iterator[tuple[str, tuple[str, ...]]]:
    """What a spec sets of these options: the key in the design, and the words of the file."""
    said = spec.model_dump(mode="json", by_alias=True, exclude_unset=True)
    names = {option.key: (name, option.unit) for name, option in reversed([*options.items()])}
    for key, (name, unit) in names.items():
        if said.get(key) is not None:
            value = _written(said[key], unit)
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
