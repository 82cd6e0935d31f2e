"""Read the values of a sweep's point from its name, which is all that a study's tables store.

The analysis takes them from `DesignSummary.swept_values`.
"""

from __future__ import annotations

import re


def parse_swept_values(name: str) -> dict[str, str]:
    """Parse a sweep point's name into its parameter values; empty if it is not a sweep point.

    For example, ``down-after-milliseconds=5s, quorum=2`` has two parameters.
    """
    values = {}
    # A value may contain commas, so split only before the next ``key=``.
    for part in re.split(r", (?=[^,=\s]+=)", name):
        key, equals, value = part.partition("=")
        if not equals:
            return {}
        values[key] = value
    return values
