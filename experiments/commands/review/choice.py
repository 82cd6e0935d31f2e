"""The title of a page on several designs: the recommendation of `compare`, and its reasons."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.commands.review.annual_figures import format_risk, measure
from sengu.experiments.commands.review.contrast_table import list_avoided_findings
from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.results.estimate_text import write_amount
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
from sengu.experiments.study.analysis.difference_sources import explain_differences

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.study.analysis.recommendation import Recommendation

_BY_WEIGHT: Final = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST, WORST_YEAR, SPLIT_BRAIN)
"""The headline metrics, in the order in which a title prefers them."""


class PageVerdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


class _Side(NamedTuple):
    """A design's advantage over another; unless it is decisive, it is only possible."""

    name: str
    other: str
    metric: Metric
    is_decisive: bool


class _Lead(NamedTuple):
    """An advantage over all rivals, as a verb and its object: "has", "less downtime"."""

    verb: str
    advantage: str


def choose_design(review: Review) -> PageVerdict:
    """Return the design to take, or the trade-off, with the reasons."""
    advice, *other_profiles = review.recommendations.values()
    if other_profiles:
        lines = [(f"Under {name}", each.text) for name, each in review.recommendations.items()]
        return PageVerdict(_summarise_profiles(review), lines)
    differences = explain_differences(advice, _name_years(review))
    reasons = [("Why", f"{source.describe(name, rival)}.") for name, rival, source in differences]
    if reasons and advice.cost:
        reasons.append(("Cost", f"{advice.cost}."))
    if advice.design:
        title, lines = _recommend_design(review, advice)
        return PageVerdict(title, (reasons or [("Why", capitalise_first(advice.reason))]) + lines)
    if advice.outcome != "trade-off":
        return PageVerdict(_summarise_profiles(review), [("Why", capitalise_first(advice.reason))])
    sides = "; ".join(_describe_side(review, side) for side in _choose_sides(review, advice))
    defeats = [
        ("Ruled out", _describe_defeat(review, advice, name)) for name in _list_beaten(review)
    ]
    return PageVerdict(f"A trade-off: {sides}", reasons + defeats)


def _summarise_profiles(review: Review) -> str:
    """Return a title without figures, for the recommendations under all profiles."""
    recommended = {advice.design for advice in review.recommendations.values()}
    if len(recommended) > 1:
        return "The better design depends on the failure profile"
    if any(recommended):
        return f"Take {recommended.pop()}"
    if 0 < len(beaten := _list_beaten(review)) < len(review.designs):
        return f"Rule out {join_words(beaten)}; no other design is clearly best"
    if any(advice.outcome == "trade-off" for advice in review.recommendations.values()):
        return "A trade-off: no design is best in every respect"
    return "The simulation does not show that one design is better"


def _list_beaten(review: Review) -> list[str]:
    """Return the designs that another one beats under every profile."""
    return [
        name
        for name in map(QUOTED.format, review.designs)
        if all(advice.list_dominating(name) for advice in review.recommendations.values())
    ]


def _choose_sides(review: Review, advice: Recommendation) -> list[_Side]:
    """Return the weightiest advantage in a trade-off, and the weightiest against its holder."""
    years, beaten = _name_years(review), {*_list_beaten(review)}

    def rank(side: _Side) -> tuple[bool, int, float, float]:
        own, others = (measure(review, years[each], side.metric) for each in side[:2])
        return not side.is_decisive, _BY_WEIGHT.index(side.metric), own, -others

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


def _describe_side(review: Review, side: _Side) -> str:
    verb = "has" if side.is_decisive else "may have"
    return f"{side.name} {verb} {side.metric.less} ({_contrast(review, *side[:3])})"


def _describe_defeat(review: Review, advice: Recommendation, name: str) -> str:
    """Say which design beats another, and by how much."""
    winner = advice.list_dominating(name)[0]
    leads = [
        f"{metric.less} ({_contrast(review, winner, name, metric)})"
        for metric in sorted(advice.decisive[winner, name], key=_BY_WEIGHT.index)[:2]
    ]
    return f"{name}, because {winner} has {join_words(leads)}."


def _recommend_design(review: Review, advice: Recommendation) -> PageVerdict:
    """Recommend a design by its leads, and name a harm that the figures omit and a rival avoids."""
    title, avoided = f"Take {advice.design}", list_avoided_findings(review)
    leads = _list_leads(review, advice)[: 1 if avoided else 2]
    if leads:
        title += f": it {_join_leads(leads)}"
    for finding, _, rivals in avoided[:1]:
        harm = "a split brain" if finding.harm == "split brain" else "lost writes"
        title += f", but unlike {join_words(rivals)} it has {harm} {lowercase_first(finding.when)}"
    lines = [
        ("Not in these figures", f"{each.finding.title} Not so in {join_words(each.rivals)}.")
        for each in avoided
    ]
    return PageVerdict(title, lines)


def _join_leads(leads: list[_Lead]) -> str:
    """Join leads with "and", without repeating a verb."""
    phrases = []
    previous_verb = ""
    for verb, advantage in leads:
        phrases.append(advantage if verb == previous_verb else f"{verb} {advantage}")
        previous_verb = verb
    return " and ".join(phrases)


def _list_leads(review: Review, advice: Recommendation) -> list[_Lead]:
    """Return the advantages of the recommended design over all rivals.

    The first is a metric, against the next best rival. The second is a loss that only this design
    survives, since a mean hides that, or else another kind of harm.
    """
    name, years, leads = advice.design, _name_years(review), list[_Lead]()
    rivals = [other for other in years if other != name]
    for metric in _BY_WEIGHT:
        is_new = not leads or metric in (SPLIT_BRAIN_RISK, WRITES_LOST)
        if is_new and all(metric in advice.decisive.get((name, other), ()) for other in rivals):
            _, rival = min((measure(review, years[other], metric), other) for other in rivals)
            amounts = _contrast(review, name, rival, metric)
            leads.append(_Lead(verb="has", advantage=f"{metric.less} ({amounts})"))
    survived = {QUOTED.format(each): own.survived_losses for each, own in review.designs.items()}
    only = [kind for kind in survived[name] if all(kind not in survived[each] for each in rivals)]
    if leads and only:
        leads.insert(1, _Lead(verb="survives", advantage=f"the loss of any {' or '.join(only)}"))
    return leads


def _name_years(review: Review) -> dict[str, YearlyTotal]:
    """Return the estimate of each design, by its quoted name."""
    return {QUOTED.format(design): year for (design, _), year in review.annual.items()}


def _contrast(review: Review, name: str, other: str, metric: Metric) -> str:
    """Format a metric of two designs: ``27 s against 44 s a year``."""
    years = _name_years(review)
    number = format_risk if metric == SPLIT_BRAIN_RISK else metric.format
    own, others = (measure(review, years[each], metric) for each in (name, other))
    text = f"{write_amount(own, number)} against {number(others)}"
    return f"{text} a year" if metric in HARM else text
