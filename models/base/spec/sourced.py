"""Values of a drafted design with their provenance: a file and line, or assumed."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Final

Values = Mapping[tuple[str, ...], str]
"""Timeouts by their paths in a design, such as ``("patroni", "pg", "ttl")``."""

MAX_HOSTS: Final = 500
"""The maximum number of hosts in a draft. More than this suggests a wrong number in the files."""

DRAFT_FORMAT: Final = 2
"""The value of ``provenance.format``. Such a draft states each absence, as in ``restart: null``."""

SOURCES_HEADING: Final = "# From your files; each comment gives the source."
"""The comment above those values of a draft that its files state."""

ASSUMED: Final = "assumed"
PLACED: Final = "--place"
"""The origin of hosts that the user assigned to a program."""

DECISIVE: Final = " [decisive]"
"""The suffix of a guess that decides whether clients can write after the loss of a server."""

RESTART: Final = "*restart"
"""The YAML alias of the assumed restart delay, which is defined at the top of the design."""

ASSUMED_HOSTS: Final = ("app1", "app2")
"""The hosts of the assumed application.

With a single host, that host's failures would dominate the downtime and hide the effect of data
store failures.
"""


@dataclass(frozen=True)
class Sourced:
    """A value of a design with its origin: a file and line, or "assumed"."""

    value: Any
    origin: str


@dataclass(frozen=True)
class AssumedFix:
    """A lint error that a draft assumes to be fixed: its rule, and its values and position."""

    rule: str
    evidence: str

    @property
    def guess(self) -> str:
        """Its entry in ``provenance``. Saved drafts have this form, so it must not change."""
        return f"that an error is corrected ({self.evidence}) [{self.rule}]"

    @classmethod
    def parse(cls, guess: str) -> AssumedFix | None:
        """Read an entry of ``provenance``; None if it is another kind of guess."""
        match = re.fullmatch(r"that an error is corrected \((.*)\) \[([a-z0-9-]+)\]", guess)
        return cls(rule=match[2], evidence=match[1]) if match else None


@dataclass(frozen=True)
class OtherStore:
    """A data store that runs on some hosts of a draft, which lacks it."""

    name: str
    hosts: tuple[str, ...]

    @property
    def entry(self) -> str:
        """Its entry in ``provenance``. Saved drafts have this form, so it must not change."""
        return f"{self.name}, which shares these hosts: {', '.join(self.hosts)}"

    @classmethod
    def parse(cls, entry: str) -> OtherStore | None:
        """Read an entry of ``provenance``; None if it is about something else."""
        match = re.fullmatch(r"(.+), which shares these hosts: (.+)", entry)
        return cls(name=match[1], hosts=tuple(match[2].split(", "))) if match else None


def describe_reading(read: Iterable[str], guessed: Iterable[str]) -> str:
    """Format the "Read as: ... Guessed: ..." line shown above results from configuration files."""
    programs = "; ".join(read) or "no data store servers"
    guesses = "; ".join(guessed)
    return f"Read as: {programs}. Guessed: {guesses}." if guesses else f"Read as: {programs}."


def as_name(text: str) -> str:
    """Convert a word to a valid name in a design: letters, digits, ``_``, ``.`` and ``-``."""
    return re.sub(r"[^A-Za-z0-9_.-]", "-", text).strip("-._") or "unnamed"
