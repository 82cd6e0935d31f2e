"""Random choices that last a service life, of which whole years draw only one for each life."""

from dataclasses import replace
from math import inf

from sengu.experiments.results.estimates import MINUTES_PER_YEAR, availability_numbers
from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.results.statistics.clustering import widen_for_lasting_choice
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

_LARGEST = {
    DOWNTIME.number: MINUTES_PER_YEAR,
    CLASS_DOWN.number: MINUTES_PER_YEAR,
    SPLIT_BRAIN.number: YEAR_S,
    WRITES_LOST.number: inf,
}
"""The means that allow for such choices, each with the most that a year can have."""


def has_lasting_choice(design: DesignSpec) -> bool:
    """Return whether a design shuffles its hosts lines, or lets UUIDs decide its elections."""
    groups = design.group_replication.values()
    return design.has_shuffled_lines or any(group.has_equal_candidates for group in groups)


def account_for_lasting_choices(summary: DesignSummary, design: DesignSpec) -> DesignSummary:
    """Widen the means of a summary for the choices that none of its service lives made."""
    if not (summary.numbers and has_lasting_choice(design)):
        return summary

    numbers = _widen(dict(summary.numbers))
    stores = {
        name: replace(harm, numbers=_widen(harm.numbers)) for name, harm in summary.stores.items()
    }
    availability = availability_numbers(numbers[DOWNTIME.number])
    return replace(summary, numbers=numbers | availability, stores=stores)


def _widen(numbers: dict[str, Interval]) -> dict[str, Interval]:
    # Incident mode draws the choices for each incident.
    return numbers | {
        name: widen_for_lasting_choice(mean, _LARGEST[name])
        for name, mean in numbers.items()
        if name in _LARGEST and mean.period != INCIDENT
    }
