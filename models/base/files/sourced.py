"""Values of a drafted design with their provenance: a file and line, or assumed."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Final

Values = Mapping[tuple[str, ...], str]
"""Time-outs by their paths in a design, such as ``("patroni", "pg", "ttl")``."""

MOST_HOSTS: Final = 500
"""Of one design: more come from a number that is too high."""

ASSUMED: Final = "assumed"
PLACED: Final = "--place"
"""The origin of hosts that the user assigned to a program."""

RESTART: Final = "*restart"
"""YAML alias of the assumed restart delay, which the top of the design defines."""

ASSUMED_HOSTS: Final = ("app1", "app2")
"""The hosts of the assumed application. With one alone, its own failures would be most of a
year's downtime, and hide those of the data store."""


@dataclass(frozen=True)
class Sourced:
    """A value of the design, and the file and line that say it, or that it is assumed."""

    value: Any
    origin: str


def describe_reading(read: Iterable[str], guessed: Iterable[str]) -> str:
    """Format the line that opens every answer made from files: "Read as: ... Guessed: ..."."""
    programs, guesses = "; ".join(read) or "no server of a data store", "; ".join(guessed)
    return f"Read as: {programs}." + f" Guessed: {guesses}." * bool(guesses)


def as_name(word: str) -> str:
    """Sanitise a word to a valid name in a design: letters, digits and a few signs."""
    return re.sub(r"[^A-Za-z0-9_.-]", "-", word).strip("-._") or "unnamed"
