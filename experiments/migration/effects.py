"""Convert ``sensitivity.csv``, the table of effects of a sensitivity analysis."""

from typing import Final

_RENAMED_NUMBERS: Final = {
    "downtime_minutes_per_year": "downtime_min_per_year",
    "unserved_minutes_per_year": "downtime_min_per_year",
    "p_long_split_brain": "split_brain_risk",
}
"""The current name of each metric that had another before format 10."""


def migrate_metric_name(number: str) -> str:
    """Return today's name for a value of the column ``metric``."""
    return _RENAMED_NUMBERS.get(number, number)
