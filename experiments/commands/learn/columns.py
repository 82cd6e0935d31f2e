"""Detect columns by the headers that pagers, status pages and spreadsheets use.

PagerDuty exports ``created_on``, ``resolved_on`` and ``description``; Opsgenie ``CreatedAt`` and
``Message``; Rootly ``Started At``, ``Mitigated At`` and ``Title``. Statuspage's API has
``created_at``, ``resolved_at`` and ``name``; Datadog's ``customer_impact_start``; Pingdom's
``timefrom`` and ``timeto``. German headers are recognised too.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Final, Literal

from sengu.models.base.local_shell import quote
from sengu.models.base.spec.quantities import format_value

Role = Literal["start", "date", "end", "length", "what", "where"]

_NAMES: Final[dict[Role, tuple[str, ...]]] = {
    "start": (
        *("customer impact start", "impact start", "outage start", "start", "started", "begin"),
        *("began", "beginning", "from", "down at", "down since", "date time", "datetime"),
        *("timefrom", "beginn", "anfang", "ausfall ab"),
        *("timestamp", "triggered", "opened", "detected", "created", "occurred", "when", "time"),
    ),
    "date": ("date", "day", "datum"),
    "length": (
        *("duration", "downtime", "lasted", "length", "how long", "seconds to resolve"),
        *("time to resolve", "close time", "minutes", "mins", "min", "hours", "seconds"),
        *("dauer", "ausfallzeit", "ausfalldauer"),
    ),
    "end": (
        *("customer impact end", "impact end", "outage end", "end", "ended", "finish", "finished"),
        *("until", "till", "to", "up at", "up again", "back", "restored", "recovered"),
        *("mitigated", "resolved", "closed", "timeto", "ende", "bis"),
    ),
    "what": (
        *("cause", "root cause", "reason", "short description", "category", "what"),
        *("what happened", "problem"),
        *("title", "summary", "description", "message", "name", "incident", "event", "type"),
        *("ursache", "grund", "beschreibung", "vorfall", "störung"),
    ),
    "where": (
        *("host", "server", "machine", "zone", "site", "region", "component", "service"),
        *("service name", "system", "monitor", "where", "affected"),
        *("standort", "rechner", "dienst"),
    ),
}
"""The known names for each role, the most specific first."""

ROLES: Final = tuple(_NAMES)

_FILLER_WORDS: Final = {"at", "on", "time", "date", "utc", "local", "the", "of"}
"""Words that add no meaning: ``Started at (UTC)`` is equivalent to ``started``."""

_EXCLUDED_WORDS: Final = {"by", "id", "count", "number", "url", "snoozed"}
"""Words that rule a column out: ``resolved_by`` is a person, ``snoozedUntil`` a reminder."""

_EXACT_ONLY: Final = {"to", "from", "time", "back", "when"}
"""Names that must match exactly, because they mean something else next to other words."""

_UNIT: Final = re.compile(
    r"\b(?:(s|sec|secs|seconds)|(min|mins|minutes)|(h|hrs|hours|std)|(d|days)|(ms))\b"
)


class AmbiguousColumnError(ValueError):
    """Raised if a column is missing, or two columns match the same role."""


def normalise_name(name: str) -> str:
    """Split a column's name into lower-case words: ``CreatedAt`` becomes ``created at``."""
    spaced = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", name)
    return " ".join(re.findall(r"\w+", spaced.replace("_", " ").lower()))


def detect_unit(name: str) -> str:
    """Return the unit in a column's name: ``ms``, ``s``, ``min``, ``h``, ``d``, or empty."""
    match = _UNIT.search(normalise_name(name))
    return (
        dict(enumerate(("", "s", "min", "h", "d", "ms"))).get(match.lastindex or 0, "")
        if match
        else ""
    )


def detect_roles(headers: Sequence[str], user_columns: Mapping[Role, str]) -> dict[Role, int]:
    """Return the column index of each role in a header.

    ``user_columns`` has the column names that the user gave, by role. Raises AmbiguousColumnError
    if one of these does not exist, or if the start or the duration is ambiguous. Any other
    ambiguous role is ignored.
    """
    names = [normalise_name(header) for header in headers]
    roles: dict[Role, int] = {}
    for role, column in user_columns.items():
        if normalise_name(column) not in names:
            available = [format_value(header.strip(), 30) for header in headers if header.strip()]
            raise AmbiguousColumnError(
                f"there is no column {format_value(column)}; "
                f"the columns are {', '.join(available[:12])}"
            )
        roles[role] = names.index(normalise_name(column))
    ambiguity: AmbiguousColumnError | None = None
    for role, known_names in _NAMES.items():
        try:
            index = (
                None if role in roles else _match_column(role, known_names, names, roles, headers)
            )
        except AmbiguousColumnError as error:
            if role == "start":
                raise
            ambiguity = error if role == "length" else ambiguity
            continue
        if index is not None:
            roles[role] = index
    if ambiguity is not None and "end" not in roles:
        raise ambiguity
    return roles


def _match_column(
    role: Role,
    known_names: Sequence[str],
    names: Sequence[str],
    taken: Mapping[Role, int],
    headers: Sequence[str],
) -> int | None:
    free = [
        index
        for index, name in enumerate(names)
        if name and index not in taken.values() and not _EXCLUDED_WORDS & {*name.split()}
    ]
    for matcher in _MATCHERS:
        for known in known_names:
            matches = [index for index in free if matcher(names[index], known)]
            if len(matches) > 1:
                first, other = (headers[index].strip() for index in matches[:2])
                raise AmbiguousColumnError(
                    f"columns {format_value(first)} and {format_value(other)} "
                    f"could both be the {role}; add"
                    f" --column {quote(f'{role}={first}')}"
                )
            if matches:
                return matches[0]
    return None


def _strip_filler(name: str) -> str:
    return " ".join(word for word in name.split() if word not in _FILLER_WORDS)


_MATCHERS: Final[tuple[Callable[[str, str], bool], ...]] = (
    lambda name, word: name == word,
    lambda name, word: word not in _EXACT_ONLY and _strip_filler(name) == word,
    lambda name, word: word not in _EXACT_ONLY and f"{name} ".startswith((f"{word} ", f"{word}s ")),
    lambda name, word: word not in _EXACT_ONLY and word in name.split(),
)
"""Ways to match a column's name against a known one, the strictest first."""
