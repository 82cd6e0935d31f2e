"""The note on ``run --years``: a rare overlap of faults may be missing from every simulated year.

The note quotes the annual model only from a table in the study's directory. It never looks in the
cache, because the output must not depend on that.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from sengu.experiments.annual.estimator import may_need_whole_years
from sengu.experiments.results.metrics import HARM, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.annual_tables import read_former_estimates
from sengu.experiments.study.plan import StudyPoint
from sengu.experiments.study.result import StudyResult

_FAR: Final = 2.0
"""Heuristic: an estimate is far above an interval if it exceeds this multiple of its upper end."""


def describe_missed_overlaps(result: StudyResult) -> Iterator[str]:
    """Yield the note for a study that asked for whole years, if the default estimate applies."""
    study = result.study
    years = result.stored_years
    if study is None or years is None or study.estimator != "years":
        return
    if not all(map(_has_default_estimate, study.points)):
        return

    yield (
        "Whole years can miss rare overlapping faults, even with a narrow interval. "
        "The default estimate, without --years, includes them."
    )

    former = read_former_estimates(study, years.directory)
    for point, year in former.items():
        for metric in HARM:
            modelled = year.estimate(metric)
            counted = result.estimates.estimate(point, metric)
            if modelled and _is_far_above(modelled, counted, metric):
                subject = " under ".join(point) if len(former) > 1 else "this study"
                figure = modelled.text(metric.format, brief=True)
                yield f"For {subject}, it gave far more {metric.name}: {figure} a year."


def _has_default_estimate(point: StudyPoint) -> bool:
    return bool(point.profile.faults) and not may_need_whole_years(point.design, point.profile)


def _is_far_above(modelled: Interval, counted: Interval | None, metric: Metric) -> bool:
    if counted is None or counted.high is None:
        return False

    margin = 1 / metric.scale  # One second, or one write.
    return modelled.estimate > _FAR * counted.high + margin
