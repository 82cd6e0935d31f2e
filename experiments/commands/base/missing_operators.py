"""Warn about a profile that has no operators to restore redundancy after a failover."""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.simulation.trials.quiet_minute import is_protected_without_faults
lazy from sengu.experiments.estimate.result import StudyResult
lazy from sengu.experiments.study.plan import Study

_UNATTENDED_SHARE: Final = 0.1
"""The fraction of unhealthy time above which a design is presumed to be waiting for an operator."""


def describe_missing_operators(study: Study, result: StudyResult) -> Iterator[str]:
    """Yield a warning for each profile whose lack of `people` leaves the system unrepaired."""
    unattended = [point for point in study.points if point.profile.people is None]
    years = result.own_years
    if not unattended or years is None:
        return
    failovers = ["failovers_true", "failovers_false"]
    columns = ("design", "profile", "status", "good_s", "unprotected_s", "horizon_s", *failovers)
    all_runs = years.stored.load_columns("runs", columns)
    for name in sorted({point.profile_name for point in unattended}):
        runs = all_runs[(all_runs["profile"] == name) & (all_runs["status"] == "ok")]
        if not runs[failovers].sum().sum():
            continue
        # No operator can restore redundancy that a design never had.
        never_redundant = [
            point.design_name
            for point in unattended
            if point.profile_name == name and not is_protected_without_faults(point.design)
        ]
        by_design_s = runs[runs["design"].isin(never_redundant)]["unprotected_s"].sum()
        share = 1 - (runs["good_s"].sum() + by_design_s) / runs["horizon_s"].sum()
        if share > _UNATTENDED_SHARE:
            yield (
                f"{name} has no `people`, so no operator is on call: the system was down, split or "
                f"without its redundancy for {100 * share:.0f} % of the time. Add a `people` block "
                "to the profile, unless that is intended"
            )
