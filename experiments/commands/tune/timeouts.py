"""The tunable timeouts of a design, and the candidate values of each.

Each system's ``spec.py`` declares its own timeouts in ``tunable``, and the timeouts of other blocks
that it depends on in ``related_tunables``. This module is therefore independent of any system. An
option that several blocks share is tuned as a single value, just as operators give all HAProxy
sections the same ``inter``.
"""

from collections.abc import Sequence
from contextlib import suppress
from math import log
from typing import Final, NamedTuple

from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import NS_PER_S, format_duration, parse_duration

STEPS: Final = (1, 2, 3, 5, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300)
"""The round values, in seconds or as counts, that candidates are taken from."""

Values = tuple[str, ...]
"""One value per timeout, spelled as in a design file."""


class TunableOption(NamedTuple):
    """A tunable option.

    Attributes:
        system: its block in the design, such as ``patroni``.
        key: its name in that block, such as ``loop-wait``.
        paths: the key paths at which it occurs.
        today: its current value; a comma-separated list if the blocks differ.
        tried: its candidate values, in order.
    """

    system: str
    key: str
    paths: tuple[tuple[str, ...], ...]
    today: str
    tried: tuple[str, ...]

    @property
    def names(self) -> tuple[str, str]:
        """The names that select this option on the command line."""
        return self.key, f"{self.system}.{self.key}"


def list_timeouts(design: DesignSpec) -> list[TunableOption]:
    """Return the tunable timeouts of a design."""
    occurrences: dict[tuple[str, str], list[tuple[tuple[str, ...], str]]] = {}
    tried: dict[tuple[str, str], tuple[str, ...]] = {}
    for path, block in iter_blocks(design):
        tunable = type(block).tunable.items()
        choices = [((*path, file_key(name)), getattr(block, name), ends) for name, ends in tunable]
        if hasattr(block, "related_tunables"):
            choices += block.related_tunables(design, path[-1])
        for option_path, value, ends in choices:
            option_key = option_path[0], option_path[-1]
            occurrences.setdefault(option_key, []).append((option_path, _format_value(value, ends)))
            tried[option_key] = block.tunable_values.get(option_path[-1]) or list_round_values(
                *ends
            )
    return [
        TunableOption(
            system,
            key,
            tuple(path for path, _ in entries),
            ", ".join(dict.fromkeys(value for _, value in entries)),
            tried[system, key],
        )
        for (system, key), entries in occurrences.items()
    ]


def list_round_values(low: str, high: str) -> tuple[str, ...]:
    """Return the round values between two durations or two counts."""
    if low.isdecimal():
        return tuple(str(step) for step in STEPS if int(low) <= step <= int(high))
    ends = parse_duration(low), parse_duration(high)
    steps = (step * NS_PER_S for step in (0, *STEPS))
    return tuple(format_duration(step) for step in steps if ends[0] <= step <= ends[1])


def format_settings(timeouts: Sequence[TunableOption], values: Values) -> list[str]:
    """Format the changed values as ``--set`` arguments."""
    return [
        f"{'.'.join(path)}={value}"
        for timeout, value in zip(timeouts, values, strict=True)
        if value != timeout.today
        for path in timeout.paths
    ]


def _format_value(value: int, ends: tuple[str, str]) -> str:
    return str(value) if ends[0].isdecimal() else format_duration(value)


def find_option(design: DesignSpec, path: str, tried: tuple[str, ...]) -> TunableOption | None:
    """Return the design value at a dotted path as a tunable option, or None if not found."""
    resolved = _resolve_path(design.model_dump(mode="json", by_alias=True), path.split("."))
    if resolved is None:
        return None
    keys, value = resolved
    return TunableOption(keys[0], keys[-1], (keys,), value, tried)


def _resolve_path(node: object, parts: Sequence[str]) -> tuple[tuple[str, ...], str] | None:
    """Return the keys of a dotted path, and the value there; a key may itself contain dots."""
    if not parts:
        return None if isinstance(node, dict | list) else ((), _format_scalar(node))
    for length in range(len(parts), 0, -1):
        key = ".".join(parts[:length])
        if (
            isinstance(node, dict)
            and key in node
            and (resolved := _resolve_path(node[key], parts[length:]))
        ):
            return (key, *resolved[0]), resolved[1]
    return None


def _format_scalar(value: object) -> str:
    return {True: "yes", False: "no"}[value] if isinstance(value, bool) else str(value)


def compute_distance(value: str, other: str) -> float:
    """Return the distance between two values of one timeout, on a log scale."""
    sizes = _parse_magnitude(value), _parse_magnitude(other)
    return abs(log(sizes[0] / sizes[1])) if all(sizes) else float(value != other)


def _parse_magnitude(value: str) -> float:
    """Return the magnitude of a value, or 0 if it is neither a number nor a duration."""
    first = value.partition(",")[0]
    with suppress(ValueError):
        return float(first) if first.isdecimal() else parse_duration(first) / NS_PER_S
    return 0.0
