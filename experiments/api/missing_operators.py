"""Warn about a profile that has no operators to restore redundancy after a failover."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from sengu.experiments.study.plan import Study
    from sengu.experiments.study.result import StudyResult

_UNATTENDED_SHARE: Final = 0.1
"""The fraction of unhealthy time above which a design is presumed to be waiting for an operator."""


def describe_missing_operators(study: Study, result: StudyResult) -> Iterator[str]:
    """Yield a warning for each profile whose lack of `people` leaves the system unrepaired."""
    unattended = {point.profile_name for point in study.points if point.profile.people is None}
    if not unattended or result.stored_years is None:
        return
    failovers = ["failovers_true", "failovers_false"]
    runs = result.stored_years.load_columns(
        "runs", ("profile", "status", "good_s", "horizon_s", *failovers)
    )
    for name in sorted(unattended):
        profile_runs = runs[(runs["profile"] == name) & (runs["status"] == "ok")]
        share = (
            1 - profile_runs["good_s"].sum() / profile_runs["horizon_s"].sum()
            if len(profile_runs)
            else 0.0
        )
        if share > _UNATTENDED_SHARE and profile_runs[failovers].sum().sum():
            yield (
                f"{name} has no `people`, so no operator is on call: the system was down, split or "
                f"without redundancy for {100 * share:.0f} % of the time. Add a `people` block to "
                "the profile, unless that is intended"
            )
