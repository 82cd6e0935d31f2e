"""Detect studies whose whole years would take hours, such as with an MTBF of 1 s."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from sengu.experiments.annual.sources import list_sources
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.plan import Study, StudyPoint

MAX_FAULTS_PER_YEAR: Final = 100_000
"""Heuristic: with so many faults, one simulated year takes minutes."""


def describe_frequent_faults(point: StudyPoint) -> Iterator[str]:
    """Yield a warning if so many faults occur that a rate is probably mistyped."""
    per_year = defaultdict[str, float](float)
    for source in list_sources(point.design, point.profile):
        per_year[source.cause] += source.per_year
    if (total := sum(per_year.values())) > MAX_FAULTS_PER_YEAR:
        cause = max(per_year, key=per_year.__getitem__)
        yield (
            f"{point.profile_name} implies about {float(f'{total:.2g}'):,.0f} faults a year in "
            f"{point.design_name}, which is very slow to simulate; check the mtbf of '{cause}'"
        )


def refuse_frequent_faults(study: Study) -> None:
    """Raise StudyRefused if whole years would take hours, unless the user has asked for them."""
    for point in study.points if study.estimator == "annual" else ():
        for warning in describe_frequent_faults(point):
            raise StudyRefused(
                f"{warning}. The limit is {MAX_FAULTS_PER_YEAR:,} a year, except in sengu run with "
                "--years or --horizon"
            )
        if splits_without_faults(point.design):
            raise StudyRefused(
                f"{point.design_name} has no annual figures, because it has split brains without "
                "any fault: a client that renews its connection (max-lifetime) may reach a "
                "writable replica. Send clients only to the master, or make replicas read-only"
            )
