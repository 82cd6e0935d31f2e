"""The fixes that the top of the review page recommends."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.annual_effect import AnnualEffect

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import ChangedDesign, Review
    from sengu.experiments.fmea.findings import Remedy

FIXED: Final = " + fix"
"""The suffix that names a design with the best fix."""


class BestFix(NamedTuple):
    """A fix, with the number of its first finding and the name of the changed design."""

    number: int
    name: str
    remedy: Remedy
    effect: AnnualEffect


def find_best_fix(review: Review) -> BestFix | None:
    """Return the fix that leaves the least annual harm under the first profile, if any helps."""
    return max(_list_helpful(review), key=lambda fix: fix.effect.net_gain_s, default=None)


def find_downtime_fix(review: Review) -> BestFix | None:
    """Return another fix if it leaves less than half the downtime that the best one does."""

    def downtime_s(fix: BestFix) -> float:
        return fix.effect.after.mean_of("down_s")

    fixes = (fix for fix in _list_helpful(review) if "down_s" in fix.effect.gains)
    best, other = find_best_fix(review), min(fixes, key=downtime_s, default=None)
    return other if best and other and downtime_s(other) < downtime_s(best) / 2 else None


def _list_helpful(review: Review) -> list[BestFix]:
    fixes = []
    for number, finding in enumerate(review.findings, 1):
        if remedy := finding.remedy:
            profile, after = next(iter(review.changed[remedy.change.settings].annual.items()))
            effect = AnnualEffect(review.annual[review.subject, profile], after)
            fixes.append(BestFix(number, review.subject + FIXED, remedy, effect))
    return [fix for fix in fixes if fix.effect.gains and fix.effect.net_gain_s > 0]


def find_compared_fix(review: Review) -> BestFix | None:
    """Return the best fix, if it is shown beside several designs under one profile."""
    is_compared = len(review.designs) > 1 and len(review.recommendations) == 1
    fix = find_best_fix(review) if is_compared else None
    return fix if fix and fix.name not in review.designs else None


def list_fixed_designs(review: Review) -> dict[str, ChangedDesign]:
    """Return the subject of a comparison with its best fix, if any, by the name of its row."""
    fix = find_compared_fix(review)
    return {fix.name: review.changed[fix.remedy.change.settings]} if fix else {}
