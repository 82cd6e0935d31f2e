"""Detect studies whose whole years would take hours, such as with an MTBF of 1 s."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from sengu.experiments.errors import StudyRefused
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.plan import Study, StudyPoint

MAX_FAULTS_PER_YEAR: Final = 100_000
"""Heuristic: with so many faults, one simulated year takes minutes."""

_MANY_FAULTS_PER_YEAR: Final = 10_000
"""Heuristic: more than the shipped profiles give 500 hosts, so a rate is probably mistyped."""

_FAULT_S: Final = 0.001
"""Measured: the CPU time of a crash in a design with two hosts; larger designs take longer."""


def describe_frequent_faults(
    point: StudyPoint, limit: int = _MANY_FAULTS_PER_YEAR
) -> Iterator[str]:
    """Yield a warning, with an estimate of the time, if a year has more faults than a limit."""
    per_year = defaultdict[str, float](float)
    for source in list_sources(point.design, point.profile):
        per_year[source.cause] += source.per_year

    total = sum(per_year.values())
    if total <= limit:
        return

    suspects = f"the mtbf of '{max(per_year, key=per_year.__getitem__)}'"
    scale = point.profile.scale
    if scale > 1:
        is_only_scale = total / scale <= _MANY_FAULTS_PER_YEAR
        suspects = f"its scale of {scale:,.10g}" + ("" if is_only_scale else f" and {suspects}")

    yield (
        f"{point.profile_name} implies about {float(f'{total:.2g}'):,.0f} faults a year in "
        f"{point.design_name}; check {suspects}. Each simulated year may take "
        f"{format_seconds(total * _FAULT_S)} of CPU time, or more"
    )


def list_excessive_faults(study: Study) -> list[str]:
    """Return a warning for each point above the limit, unless whole years were asked for."""
    if study.estimator != "annual":
        return []
    return [*describe_frequent_faults(point, MAX_FAULTS_PER_YEAR) for point in study.points]


def refuse_frequent_faults(study: Study) -> None:
    """Raise StudyRefused if whole years would take hours, unless the user has asked for them."""
    for warning in list_excessive_faults(study):
        raise StudyRefused(
            f"{warning}. The limit is {MAX_FAULTS_PER_YEAR:,} a year, except in sengu run with "
            "--years or --horizon"
        )

    for point in study.points if study.estimator == "annual" else ():
        if splits_without_faults(point.design):
            raise StudyRefused(
                f"{point.design_name} has no annual figures, because it has split brains without "
                "any fault: a client that renews its connection (max-lifetime) may reach a "
                "writable replica. Send clients only to the master, or make replicas read-only"
            )
