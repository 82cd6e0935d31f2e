"""Convert ``spec.json`` from any earlier format; ``docs/reference/study-files.md`` lists them."""

import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Final

from sengu.experiments.errors import StudyRefused
from sengu.experiments.migration.design import migrate_keys
from sengu.experiments.migration.stopping import migrate_goal
from sengu.experiments.version import program_version

FORMAT: Final = 13
"""The format that this version writes. Files from sengu 0.1.0 state none, and have format 1."""


def parse_point_name(name: str) -> dict[str, str]:
    """Return the values in a name such as ``pings=3, quorum=2``; empty if it has another form."""
    values = {}
    # A value may contain commas, so split only before the next ``key=``.
    for part in re.split(r", (?=[^,=\s]+=)", name):
        key, equals, value = part.partition("=")
        if not equals:
            return {}
        values[key] = value
    return values


def _migrate_format_9(document: dict[str, Any]) -> dict[str, Any]:
    """Give the points of a sweep their values, which only their names had."""
    try:
        if "precision" in document:
            document = {**document, "precision": migrate_goal(document["precision"])}
        points = [
            {**point, "values": parse_point_name(point["design"])} for point in document["points"]
        ]
        variants = {(tuple(point["values"]), point["profile"]) for point in points}
    except KeyError, TypeError:
        return document  # `study_from_document` reports the damage.

    is_sweep = len(points) > 1 and len(variants) == 1 and points[0]["values"]
    return {**document, "points": points} if is_sweep else document


MIGRATIONS: Final[Mapping[int, Callable[[dict[str, Any]], dict[str, Any]]]] = {
    1: dict,
    2: dict,
    3: dict,
    4: lambda document: {**document, "life_runs": 1},
    5: lambda document: {**document, "estimator": "years"},
    6: dict,
    7: dict,
    8: dict,
    9: _migrate_format_9,
    10: dict,
    11: dict,
    12: dict,
}
"""Functions that convert a document of format n to format n + 1, by n.

A release that adds design or profile options needs the next `FORMAT` and an entry here, so that
earlier versions report that they cannot read the new files. The entry can be the identity if the
defaults match the earlier behaviour. An option that few designs set may instead be stored only if
it is set; see ``study/serialization.py``. Additions to the tables need no new format,
but a retired table does; see ``tables.py``.
"""


def migrate(document: dict[str, Any], directory: Path) -> dict[str, Any]:
    """Convert a document from any earlier version to the current format.

    Raises StudyRefused, naming the required version, if the format is newer.
    """
    number = document.get("format", 1)
    if not isinstance(number, int) or number > FORMAT:
        raise StudyRefused(
            f"{directory} has storage format {str(number)[:20]}, but sengu {program_version()} "
            f"only reads formats up to {FORMAT}; upgrade to sengu "
            f"{str(document.get('version'))[:20]} or later"
        )
    for earlier in range(number, FORMAT):
        document = MIGRATIONS[earlier](document)

    designs = document.get("designs")
    if isinstance(designs, dict) and all(isinstance(design, dict) for design in designs.values()):
        migrated = {name: migrate_keys(design) for name, design in designs.items()}
        document = {**document, "designs": migrated}
    return {**document, "format": FORMAT}
