"""The time-outs of a design that are worth choosing, and the values to try of each.

Each system's ``spec.py`` names them (``tunable``, and ``worth_choosing_beside`` for those of
another block that it waits for), so nothing here names a system. The same option of several blocks
is one choice: people give all sections of a HAProxy one ``inter``.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from math import log
from typing import Final, NamedTuple

from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.blocks import blocks_in
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import NS_PER_S, format_duration, parse_duration

STEPS: Final = (1, 2, 3, 5, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300)
"""The seconds, and the numbers, that people choose from."""

Values = tuple[str, ...]
"""A value for each time-out, as a design file has it."""


class TimeOut(NamedTuple):
    """An option that is one choice.

    Attributes:
        system: the block of the design in which it is, such as ``patroni``.
        key: its name there, such as ``loop-wait``.
        paths: where it stands, key by key.
        today: its value; several where the blocks differ.
        tried: the values to try, in order.
    """

    system: str
    key: str
    paths: tuple[tuple[str, ...], ...]
    today: str
    tried: tuple[str, ...]

    @property
    def names(self) -> tuple[str, str]:
        """By which a user may name it."""
        return self.key, f"{self.system}.{self.key}"


def time_outs_of(design: DesignSpec) -> list[TimeOut]:
    """The time-outs of a design that are worth choosing."""
    found: dict[tuple[str, str], list[tuple[tuple[str, ...], str]]] = {}
    tried: dict[tuple[str, str], tuple[str, ...]] = {}
    for path, block in blocks_in(design):
        own = type(block).tunable.items()
        choices = [((*path, file_key(name)), getattr(block, name), ends) for name, ends in own]
        if hasattr(block, "worth_choosing_beside"):
            choices += block.worth_choosing_beside(design, path[-1])
        for one, value, ends in choices:
            place = one[0], one[-1]
            found.setdefault(place, []).append((one, _text(value, ends)))
            tried[place] = block.tunable_values.get(one[-1]) or steps_between(*ends)
    return [
        TimeOut(
            system,
            key,
            tuple(path for path, _ in there),
            ", ".join(dict.fromkeys(value for _, value in there)),
            tried[system, key],
        )
        for (system, key), there in found.items()
    ]


def steps_between(low: str, high: str) -> tuple[str, ...]:
    """The usual values from one to another, both of which are times or numbers."""
    if low.isdecimal():
        return tuple(str(step) for step in STEPS if int(low) <= step <= int(high))
    ends = parse_duration(low), parse_duration(high)
    steps = (step * NS_PER_S for step in (0, *STEPS))
    return tuple(format_duration(step) for step in steps if ends[0] <= step <= ends[1])


def settings_of(time_outs: Sequence[TimeOut], values: Values) -> list[str]:
    """Return these values as ``--set`` takes them."""
    return [
        f"{'.'.join(path)}={value}"
        for one, value in zip(time_outs, values, strict=True)
        if value != one.today
        for path in one.paths
    ]


def _text(value: int, ends: tuple[str, str]) -> str:
    return str(value) if ends[0].isdecimal() else format_duration(value)


def time_out_at(design: DesignSpec, path: str, tried: tuple[str, ...]) -> TimeOut | None:
    """Any other value of a design as a choice; None if there is no such value."""
    found = _at(design.model_dump(mode="json", by_alias=True), path.split("."))
    if found is None:
        return None
    keys, value = found
    return TimeOut(keys[0], keys[-1], (keys,), value, tried)


def _at(node: object, parts: Sequence[str]) -> tuple[tuple[str, ...], str] | None:
    """The keys of a path, as names may have dots, and the value there."""
    if not parts:
        return None if isinstance(node, dict | list) else ((), _written(node))
    for length in range(len(parts), 0, -1):
        key = ".".join(parts[:length])
        if isinstance(node, dict) and key in node and (found := _at(node[key], parts[length:])):
            return (key, *found[0]), found[1]
    return None


def _written(value: object) -> str:
    return {True: "yes", False: "no"}[value] if isinstance(value, bool) else str(value)


def distance(value: str, other: str) -> float:
    """The distance between two values of one timeout."""
    sizes = _size(value), _size(other)
    return abs(log(sizes[0] / sizes[1])) if all(sizes) else float(value != other)


def _size(value: str) -> float:
    """The magnitude of a value; 0 if it is neither a number nor a duration."""
    first = value.partition(",")[0]
    with suppress(ValueError):
        return float(first) if first.isdecimal() else parse_duration(first) / NS_PER_S
    return 0.0
