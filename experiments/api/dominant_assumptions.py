"""Find the assumed and default values that dominate a result.

Downtime is known by stage of the outage, and certain values determine each stage's duration.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.downtime_breakdown import downtime_by_stage
from sengu.experiments.spec.completion import affects_results, leaves
from sengu.experiments.spec.nodes import plain
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.assumed import BOOT
from sengu.sim.clock import parse_duration, to_seconds

if TYPE_CHECKING:
    from sengu.experiments.study.plan import Study, StudyPoint
    from sengu.experiments.study.result import StudyResult

_LEAST_SHARE: Final = 0.1
"""Of the downtime: what a stage, or the starts of hosts, must have for their values to be named."""

_UNATTENDED_SHARE: Final = 0.1
"""Chosen: a design that is not healthy for this share of the time is waiting for an operator."""


def describe_missing_operators(study: Study, result: StudyResult) -> Iterator[str]:
    """Yield a warning for each profile without `people` under which failovers stay unrepaired."""
    unattended = {point.profile_name for point in study.points if point.profile.people is None}
    if not unattended:
        return
    failovers = ["failovers_true", "failovers_false"]
    runs = result.only("runs", ("profile", "status", "good_s", "horizon_s", *failovers)).runs
    for name in sorted(unattended):
        own = runs[(runs["profile"] == name) & (runs["status"] == "ok")]
        share = 1 - own["good_s"].sum() / own["horizon_s"].sum() if len(own) else 0.0
        if share > _UNATTENDED_SHARE and own[failovers].sum().sum():
            yield (
                f"{name} has no `people`, so no operator is on call: the system was down, split or "
                f"without redundancy for {100 * share:.0f} % of the time. Add a `people` block to "
                "the profile, unless that is intended"
            )


def describe_dominant_assumptions(study: Study, result: StudyResult) -> Iterator[str]:
    """Yield a sentence for each short design: which unstated values dominate its downtime."""
    short = {
        point.design_name: point
        for point in study.points
        if point.written and affects_results(point.written.assumptions)
    }
    if not short:
        return
    stages = downtime_by_stage(result.directory)
    for name, point in short.items():
        minutes = stages[stages["design"] == name].groupby("stage")["downtime_min_per_year"].sum()
        found: dict[str, None] = {}
        for stage, spent in minutes.sort_values(ascending=False).items():
            if spent >= _LEAST_SHARE * minutes.sum():
                wanted = (pair for system in SYSTEMS for pair in system.decides.get(str(stage), ()))
                found |= dict.fromkeys(_list_unstated(point, wanted))
        if _estimate_boot_share(point, result) >= _LEAST_SHARE:
            found |= dict.fromkeys(_list_unstated(point, [("hosts", "boot")]))
        if found:
            values = ", ".join(found)
            yield f"much of the downtime of {name} depends on assumed values: {values}"
        else:
            yield f"the values assumed for {name} have little effect on its downtime"


def _estimate_boot_share(point: StudyPoint, result: StudyResult) -> float:
    """Estimate the share of downtime spent booting hosts, at the assumed boot time.

    An outage that is shorter than a start was over before.
    """
    incidents = result.only("incidents", ("design", "cause", "downtime_s")).incidents
    own = incidents[incidents["design"] == point.design_name]
    deaths = [name for name, fault in point.profile.faults.items() if fault.fault == "down"]
    boot_s = to_seconds(parse_duration(BOOT))
    waited = own[own["cause"].isin(deaths) & (own["downtime_s"] > boot_s)]
    return len(waited) * boot_s / max(float(own["downtime_s"].sum()), boot_s)


def _list_unstated(point: StudyPoint, wanted: Iterable[tuple[str, str]]) -> Iterator[str]:
    """Yield the values of these keys that the design does not state."""
    assert point.written is not None
    document, assumptions, _ = point.written
    assumed = {
        path: value
        for assumption in assumptions
        for path, value in leaves(assumption.path, assumption.value)
    }
    said = dict(leaves((), plain(document)))
    dumped = point.design.model_dump(mode="json", by_alias=True)
    for block, key in wanted:
        for path, value in leaves((block,), dumped[block]):
            if path[-1] == key and path in assumed:
                yield f"{key} {assumed[path]} (assumed)"
            elif path[-1] == key and path not in said:
                shown = key if value is None else f"{key} {value}"
                yield f"{shown} (the program's default)"
