"""The choice between several designs, in the title of the review page."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import format_mean
from sengu.experiments.commands.review.annual_figures import (
    find_unrated_split_brain,
    format_risk,
    loses_many_writes,
    measure,
)
from sengu.experiments.commands.review.best_fix import (
    FIXED,
    estimate_fixed_designs,
    find_best_with_fix,
    list_fixed_designs,
)
from sengu.experiments.commands.review.contrast_table import list_avoided_findings
from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.fmea.findings import FEW_WRITES
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.spec.phrases import capitalise_first, join_words, lowercase_first
from sengu.experiments.study.analysis.recommendation import HEADLINE, recommend_by_year

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.study.analysis.recommendation import Recommendation

_BY_WEIGHT: Final = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST, WORST_YEAR, SPLIT_BRAIN)
"""The headline metrics, in the order in which a title prefers them."""

_CLOSE: Final = 3
"""Heuristic: a design is a close rival with less than this multiple of downtime and split brain."""

_NOTABLE_RATIO: Final = 1.25
"""Heuristic: an advantage that is not significant needs this ratio to make a trade-off."""

_MINOR: Final = {DOWNTIME: 0.5, WORST_YEAR: 0.5, WRITES_LOST: FEW_WRITES}
"""Heuristic: among rows with a fix, a disadvantage up to this many minutes or writes is minor."""


class Verdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


class _Side(NamedTuple):
    """A design's advantage over another; unless it is decisive, it is only possible."""

    name: str
    other: str
    metric: Metric
    is_decisive: bool


def choose_design(review: Review) -> Verdict:
    """Return the design to take, or the trade-off, with the reasons."""
    return _decide_with_fix(review) or _compare_designs(review)


def _decide_with_fix(review: Review) -> Verdict | None:
    """Return the verdict on all rows of the table, unless the fix settles nothing."""
    if (best := find_best_with_fix(review)) is None:
        return None
    years = _name_years(review)
    wins = (advice := _recommend(review, years)).decisive
    rivals = [QUOTED.format(other) for other in review.designs if other != best]
    for row, suffix in ((best, ""), (best + FIXED, " with one fix")):
        name = QUOTED.format(row)
        is_costly = any(_has_major_lead(review, advice, other, name) for other in years)
        if not is_costly and all(wins[name, other] for other in rivals):
            prices = _weigh(review, advice, product(rivals, [name]))
            if leads := _list_leads(review, advice, name, rivals):
                return Verdict(f"Take “{best}”{suffix}: {_join_leads(leads)}", prices)
            title = f"Take “{best}”{suffix}: {_describe_year(review, years[name])}"
            return Verdict(title, _weigh(review, advice, product([name], rivals), name) + prices)
    # Compare like with like if possible: each design with the fix, where that applies.
    unfixed = {*map(QUOTED.format, list_fixed_designs(review))}
    like = _recommend(review, {row: year for row, year in years.items() if row not in unfixed})
    offs = (each for each in (like, advice) if each.outcome == "trade-off")
    sides = next((_choose_sides(review, each) for each in offs), [])
    is_clear = len(sides) > 1 and all(side.is_decisive for side in sides)
    return _describe_sides(review, sides) if is_clear else None


def list_shown_fixes(review: Review) -> list[str]:
    """Return the rows with the best fix, except rivals that it leaves behind the subject."""
    if len(rows := [*estimate_fixed_designs(review)]) < 2:
        return rows
    advice, title = _recommend(review, _name_years(review)), choose_design(review).title
    best = QUOTED.format(review.subject + FIXED)
    return [
        row
        for row, name in zip(rows, map(QUOTED.format, rows), strict=True)
        if not advice.decisive.get((best, name))
        or _has_major_lead(review, advice, name, best)
        or name in title
    ]


def _recommend(review: Review, years: dict[str, YearlyTotal]) -> Recommendation:
    long_s = review.plan.long_split_brain_s
    return recommend_by_year(years, long_split_brain_s=long_s, headline=HEADLINE)


def _has_major_lead(review: Review, advice: Recommendation, name: str, other: str) -> bool:
    years = _name_years(review)
    return any(
        measure(review, years[other], m) - measure(review, years[name], m) > _MINOR.get(m, 0)
        for m in advice.decisive.get((name, other), ())
    )


def _weigh(
    review: Review, advice: Recommendation, pairs: Iterable[tuple[str, str]], chosen: str = ""
) -> list[tuple[str, str]]:
    """Return the main advantage of the first row of each pair: a reason if it is the chosen one."""
    lines = []
    for pair in pairs:
        if wins := advice.decisive[pair]:
            metric = min(wins, key=_BY_WEIGHT.index)
            figures = _contrast(review, *pair, metric)
            if pair[0] == chosen:
                lines.append(("Why", f"It has {metric.less} than {pair[1]} ({figures})."))
            else:
                lines.append(("The price", f"{pair[0]} has {metric.less} ({figures})."))
    return lines


def _describe_year(review: Review, year: YearlyTotal) -> str:
    """Return the downtime, lost writes if a design has many, and a risk that omits no finding."""
    has_many, count = loses_many_writes(review), year.mean_of("writes_lost")
    lost = format_mean(year, "writes_lost") if count > FEW_WRITES else "hardly any"
    downtime = f"{format_mean(year, 'down_s')} of downtime{f' and {lost} lost writes' * has_many}"
    downtime += " a year"
    if find_unrated_split_brain(review):
        return downtime
    if risk := year.risk(long_s := review.plan.long_split_brain_s).estimate:
        return f"{downtime}, and a split-brain risk of {format_risk(risk)}"
    return f"{downtime}, and no split brain over {format_seconds(long_s)}"


def _list_beaten(review: Review) -> list[str]:
    """Return the designs that another one beats under every profile."""
    return [
        name
        for name in map(QUOTED.format, review.designs)
        if all(advice.list_dominating(name) for advice in review.recommendations.values())
    ]


def _compare_designs(review: Review) -> Verdict:
    recommendations = review.recommendations
    recommended = {advice.design for advice in recommendations.values()}
    names = [QUOTED.format(name) for name in review.designs]
    beaten = _list_beaten(review)
    is_trade_off = any(advice.outcome == "trade-off" for advice in recommendations.values())
    if len(recommended) > 1:
        title = "The better design depends on the failure profile"
    elif any(recommended):
        if verdict := _recommend_design(review, name := recommended.pop()):
            return verdict
        title = f"Take {name}"
    elif is_trade_off and len(recommendations) == 1:
        defeats = [("Ruled out", _describe_defeat(review, name)) for name in beaten]
        sides = _choose_sides(review, *recommendations.values())
        title, lines = _hedge(review, sides) or _describe_sides(review, sides)
        return Verdict(title, lines + defeats)
    elif 0 < len(beaten) < len(names):
        title = f"Rule out {join_words(beaten)}; no other design is clearly best"
    elif is_trade_off:
        title = "A trade-off: no design is best in every respect"
    else:
        title = "The simulation does not show that one design is better"
    lines = [
        (f"Under {profile}", advice.text)
        if len(recommendations) > 1
        else ("Why", capitalise_first(advice.reason))
        for profile, advice in recommendations.items()
    ]
    return Verdict(title, lines)


def _choose_sides(review: Review, advice: Recommendation) -> list[_Side]:
    """Return the weightiest advantage in a trade-off, and the weightiest against its holder."""
    years = _name_years(review)
    beaten = {name for name in years if advice.list_dominating(name)}

    def rank(side: _Side) -> tuple[bool, bool, int, float, float]:
        own, others = (measure(review, years[each], side.metric) for each in side[:2])
        weight = _BY_WEIGHT.index(side.metric)
        return not side.is_decisive, _is_slight(review, side), weight, own, -others

    every = [
        _Side(*pair, metric, metric in wins)
        for pair, wins in advice.decisive.items()
        for metric in (*wins, *advice.possible.get(pair, ()))
    ]
    sides = [side for side in every if beaten.isdisjoint(side[:2])] or every
    first = min(sides, key=rank)
    second = min((side for side in sides if side.other == first.name), key=rank, default=None)
    if second and (direct := first._replace(other=second.name)) in sides:
        first = direct
    return [first, second] if second else [first]


def _is_slight(review: Review, side: _Side) -> bool:
    """Return whether an advantage is both small and not significant."""
    own, others = (measure(review, _name_years(review)[each], side.metric) for each in side[:2])
    return not side.is_decisive and others < _NOTABLE_RATIO * own


def _describe_sides(review: Review, sides: list[_Side]) -> Verdict:
    """Name the sides of a trade-off, each with both figures."""
    return Verdict(f"A trade-off: {'; '.join(_describe_side(review, side) for side in sides)}", [])


def _describe_side(review: Review, side: _Side) -> str:
    verb = "has" if side.is_decisive else "may have"
    return f"{side.name} {verb} {side.metric.less} ({_contrast(review, *side[:3])})"


def _hedge(review: Review, sides: list[_Side]) -> Verdict | None:
    """Prefer one of two remaining designs if the other's advantage is small and uncertain."""
    first, has_one_rival = sides[0], len(review.designs) - len(_list_beaten(review)) == 2
    if not (has_one_rival and first.is_decisive and _is_slight(review, sides[-1])):
        return None
    (advice,) = review.recommendations.values()
    leads = _list_leads(review, advice, first.name, [first.other])
    doubt = f"{_describe_side(review, sides[-1])}; the difference is not significant."
    verb = "Take" if len(leads) > 1 else "Probably take"
    return Verdict(f"{verb} {first.name}: {_join_leads(leads)}", [("The doubt", doubt)])


def _describe_defeat(review: Review, name: str) -> str:
    """Say which design beats another, and by how much."""
    (advice,) = review.recommendations.values()
    winner = advice.list_dominating(name)[0]
    leads = [
        f"{metric.less} ({_contrast(review, winner, name, metric)})"
        for metric in sorted(advice.decisive[winner, name], key=_BY_WEIGHT.index)[:2]
    ]
    return f"{name}, because {winner} has {join_words(leads)}."


def _recommend_design(review: Review, name: str) -> Verdict | None:
    """Recommend a design by its lead, with the harms that the figures omit and a rival avoids.

    If that rival is close, the title names both sides. Returns None if no one metric leads, or
    if there are several profiles.
    """
    advice, *other_profiles = review.recommendations.values()
    others = [other for other in map(QUOTED.format, review.designs) if other != name]
    if other_profiles or not (leads := _list_leads(review, advice, name, others)):
        return None
    avoided, years = list_avoided_findings(review), _name_years(review)
    avoided.sort(key=lambda each: each.finding.harm != "lost writes")
    lines = [
        ("Not in these figures", f"{each.finding.title} Not so in {join_words(each.rivals)}.")
        for each in avoided
    ]
    for finding, _, rivals in avoided:
        for rival in rivals:
            if years[rival].in_trouble_s < _CLOSE * years[name].in_trouble_s:
                harm = "a split brain" if finding.harm == "split brain" else "lost writes"
                cost = f"{rival} avoids {harm} {lowercase_first(finding.when)}"
                return Verdict(f"A trade-off: {name} {leads[0]}; {cost}", lines)
    return Verdict(f"Take {name}: {_join_leads(leads)}", lines)


def _list_leads(review: Review, advice: Recommendation, name: str, rivals: list[str]) -> list[str]:
    """Return up to two advantages of a row over all rivals, each as a predicate.

    The first is a metric, against the next best rival. The second is a loss that only this design
    survives, since a mean hides that, or else another kind of harm.
    """
    years, leads = _name_years(review), list[str]()
    for metric in _BY_WEIGHT:
        is_new = not leads or metric in (SPLIT_BRAIN_RISK, WRITES_LOST)
        if is_new and all(metric in advice.decisive.get((name, other), ()) for other in rivals):
            _, rival = min((measure(review, years[other], metric), other) for other in rivals)
            leads.append(f"has {metric.less} ({_contrast(review, name, rival, metric)})")
    survived = {QUOTED.format(each): own.survived_losses for each, own in review.designs.items()}
    only = [kind for kind in survived.get(name, ()) if all(kind not in survived[r] for r in rivals)]
    if leads and only:
        leads.insert(1, f"survives the loss of any {' or '.join(only)}")
    return leads[:2]


def _join_leads(leads: list[str]) -> str:
    return f"it {' and '.join(leads)}".replace(") and has ", ") and ")


def _name_years(review: Review) -> dict[str, YearlyTotal]:
    """Return the estimate of each row of the table, by its quoted name."""
    years = {design: year for (design, _), year in review.annual.items()}
    years |= estimate_fixed_designs(review)
    return {QUOTED.format(name): year for name, year in years.items()}


def _contrast(review: Review, name: str, other: str, metric: Metric) -> str:
    """Format a metric of two designs: ``27 s against 44 s a year``."""
    years = _name_years(review)
    number = format_risk if metric == SPLIT_BRAIN_RISK else metric.format
    own, others = (measure(review, years[each], metric) for each in (name, other))
    text = f"{number(own) if own else 'none seen'} against {number(others)}"
    return text + " a year" * (metric in HARM)
