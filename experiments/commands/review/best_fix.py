"""The fix that the top of the review page recommends, and whether it settles a trade-off."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.study.analysis.recommendation import HEADLINE, recommend_by_year

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.findings import Remedy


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
            fixes.append(BestFix(number, f"{review.subject} + fix", remedy, effect))
    return [fix for fix in fixes if fix.effect.gains and fix.effect.net_gain_s > 0]


def find_deciding_fix(review: Review) -> BestFix | None:
    """Return the best fix if it settles a trade-off: the changed design beats all the others."""
    outcomes = [advice.outcome for advice in review.recommendations.values()]
    fix = find_best_fix(review)
    if outcomes != ["trade-off"] or review.results.decisions or not fix:
        return None
    years = {name: year for (name, _), year in review.annual.items()}
    candidates = {name: year for name, year in years.items() if name != review.subject}
    candidates[fix.name] = fix.effect.after
    winner = recommend_by_year(candidates, review.plan.long_split_brain_s, HEADLINE).design
    return fix if winner == fix.name and fix.name not in years else None
