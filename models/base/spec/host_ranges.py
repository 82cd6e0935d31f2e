"""Host name ranges such as `app[01-20]`, as in pdsh, ClusterShell and Ansible inventories.

Leading zeros are preserved. Several ranges expand to their product, with the last one varying
fastest. `[1-3,7]` is a list and `[a-c]` a range of letters. Ansible's `[01:20]` is accepted too.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import product
from typing import Any, Final

from sengu.models.base.spec.quantities import format_value

MAX_NAMES: Final = 10_000
"""The maximum number of names that one range may expand to."""

MIN_RANGE_HOSTS: Final = 5
"""The minimum number of identical hosts that are written as one range."""

_BRACKETS: Final = re.compile(r"\[([^][]*)\]")
_NUMBERED: Final = re.compile(r"(.*?)([0-9]{1,9})([^0-9]*)")
"""Splits a name into a prefix, its last number and a suffix."""

_SPAN: Final = re.compile(r"(.*?)([0-9]+-[0-9]+)([^0-9]*)")
_PART: Final = re.compile(r"([0-9]{1,9}|[a-z]|[A-Z])(?:[-:]([0-9]{1,9}|[a-z]|[A-Z]))?")


def is_range(text: object) -> bool:
    """Return whether a value looks like a range: a single word that contains a bracket."""
    is_word = isinstance(text, str) and " " not in re.sub(r"\[[^]]*\]?", "", text)
    return is_word and ("[" in str(text) or "]" in str(text))


def expand_range(text: str) -> list[str]:
    """Expand a range into its names, in order. A plain name expands to itself.

    Raises ValueError if the range is malformed or has more than `MAX_NAMES` names.
    """
    parts = _BRACKETS.split(text)
    if any(is_range(literal) for literal in parts[::2]):
        raise _syntax_error(text)
    choices = [
        [part] if index % 2 == 0 else _expand_brackets(part, text)
        for index, part in enumerate(parts)
    ]
    count = 1
    for options in choices:
        count *= len(options)
    if count > MAX_NAMES:
        raise ValueError(
            f"{format_value(text)} expands to {count:,} names; the limit is {MAX_NAMES:,}"
        )
    return ["".join(combination) for combination in product(*choices)]


def _expand_brackets(inside: str, text: str) -> list[str]:
    values: list[str] = []
    for part in inside.split(","):
        ends = _PART.fullmatch(part.strip())
        if ends is None:
            raise _syntax_error(text)
        first, last = ends[1], ends[2] or ends[1]
        values += _expand_span(first, last, text)
        if len(values) > MAX_NAMES:
            raise ValueError(f"{format_value(text)} expands to more than {MAX_NAMES:,} names")
    return values


def _syntax_error(text: str) -> ValueError:
    return ValueError(f"{format_value(text)}: write a range as app[01-20] or app[1-3,7]")


def _expand_span(first: str, last: str, text: str) -> list[str]:
    if first.isdigit() != last.isdigit() or first.isupper() != last.isupper():
        raise ValueError(f"{format_value(text)}: a range needs two numbers or two letters")
    if not first.isdigit():
        values = [chr(code) for code in range(ord(first), ord(last) + 1)]
    elif first.startswith("0") and len(first) > 1 and len(first) != len(last):
        raise ValueError(
            f"{format_value(text)}: {first} and {last} must have the same length, as in [01-20]"
        )
    elif int(last) - int(first) >= MAX_NAMES:
        raise ValueError(f"{format_value(text)} expands to more than {MAX_NAMES:,} names")
    else:
        values = [f"{number:0{len(first)}}" for number in range(int(first), int(last) + 1)]
    if not values:
        raise ValueError(
            f"{format_value(text)}: the range ends before it begins; write [{last}-{first}]"
        )
    return values


def natural_key(name: str) -> list[tuple[int, str]]:
    """Return a natural sort key, which puts db2 before db10."""
    return [(int(part) if part.isdigit() else 0, part) for part in re.split(r"([0-9]+)", name)]


def compress_names(names: Iterable[str], min_length: int = 3) -> list[str]:
    """Compress each run of at least ``min_length`` consecutive names into a range.

    The order is preserved, so expanding the result gives the same names.
    """
    return [*compress_table(dict.fromkeys(names), min_length)]


def compress_table(table: Mapping[str, Any], min_length: int = 3) -> dict[str, Any]:
    """Merge the entries of consecutive names with equal values, as in `app[01-20]: fra`.

    Values that are consecutive names themselves become a range too.
    """
    runs: list[list[str]] = []
    for name, value in table.items():
        earlier = [table[member] for member in runs[-1]] if runs else []
        if (
            earlier
            and _continues_run(runs[-1], name)
            and (_is_constant(earlier, value) or _continues_values(earlier, value))
        ):
            runs[-1].append(name)
        else:
            runs.append([name])
    merged: dict[str, Any] = {}
    for run in runs:
        values = [table[name] for name in run]
        if len(run) < min_length:
            merged |= zip(run, values, strict=True)
        else:
            merged[_format_range(run)] = (
                values[0] if _is_constant(values, values[-1]) else _format_range(values)
            )
    return merged


def _is_constant(values: Sequence[object], value: object) -> bool:
    return values[0] == value and values[-1] == value


def _continues_values(values: Sequence[object], value: object) -> bool:
    names = [earlier for earlier in values if isinstance(earlier, str)]
    return (
        isinstance(value, str)
        and len({*names}) == len(values)
        and names[-1] != value
        and _continues_run(names, value)
    )


def _continues_run(run: Sequence[str], name: str) -> bool:
    """Return whether ``name`` has the next number after the names in ``run``."""
    first_match, name_match = _NUMBERED.fullmatch(run[0]), _NUMBERED.fullmatch(name)
    if (
        first_match is None
        or name_match is None
        or first_match.group(1, 3) != name_match.group(1, 3)
    ):
        return False
    first = first_match[2]
    has_zeros = first.startswith("0") and len(first) > 1
    is_next = name_match[2] == f"{int(first) + len(run):0{len(first)}}"
    return is_next and not (has_zeros and len(name_match[2]) > len(first))


def _format_range(run: Sequence[str]) -> str:
    # Use the last number in a name, which is the one that varies in 192.0.2.1.
    first, last = _NUMBERED.fullmatch(run[0]), _NUMBERED.fullmatch(run[-1])
    assert first is not None
    assert last is not None
    return f"{first[1]}[{first[2]}-{last[2]}]{first[3]}"


def format_host_range(names: Iterable[str]) -> str:
    """Format names compactly for a figure or table, in natural order: `app[01-06,08]`.

    The result is for display only, and may not parse as a range.
    """
    numbers: dict[tuple[str, str], list[str]] = {}
    for name in compress_names(sorted({*names}, key=natural_key), min_length=2):
        bare = name.replace("[", "").replace("]", "")
        match = _SPAN.fullmatch(bare) if bare != name else _NUMBERED.fullmatch(name)
        stem, number, end = match.groups() if match else (name, "", "")
        numbers.setdefault((stem, end), []).append(number)
    return ", ".join(
        f"{stem}[{','.join(spans)}]{end}"
        if len(spans) > 1 or "-" in spans[0]
        else f"{stem}{spans[0]}{end}"
        for (stem, end), spans in numbers.items()
    )
