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
    if len(review.recommendations) > 1:
        lines = [(f"Under {name}", advice.text) for name, advice in review.recommendations.items()]
        return PageVerdict(_summarise_profiles(review), lines)

    (advice,) = review.recommendations.values()
    general_reason = ("Why", capitalise_first(advice.reason))

    reasons = []
    for name, rival, source in explain_differences(advice, _name_years(review)):
        reasons.append(("Why", f"{source.describe(name, rival)}."))
    if reasons and advice.cost:
        reasons.append(("Cost", f"{advice.cost}."))

    if advice.design:
        title, omitted_harms = _recommend_design(review, advice)
        return PageVerdict(title, (reasons or [general_reason]) + omitted_harms)
    if advice.outcome != "trade-off":
        return PageVerdict(_summarise_profiles(review), [general_reason])

    sides = "; ".join(_describe_side(review, side) for side in _choose_sides(review, advice))
    for name in _list_beaten(review):
        reasons.append(("Ruled out", _describe_defeat(review, advice, name)))
    return PageVerdict(f"A trade-off: {sides}", reasons)


def _summarise_profiles(review: Review) -> str:
    """Return a title without figures, for the recommendations under all profiles."""
    recommended = {advice.design for advice in review.recommendations.values()}
    if len(recommended) > 1:
        return "The better design depends on the failure profile"
    if any(recommended):
        return f"Take {recommended.pop()}"

    beaten = _list_beaten(review)
    if 0 < len(beaten) < len(review.designs):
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
    """Return the main advantage in a trade-off, and the main one of a rival over that design."""
    years = _name_years(review)

    def rank(side: _Side) -> tuple[bool, int, float, float]:
        """Sort decisive advantages first, then by metric, the best design and the worst rival."""
        harm = measure(review, years[side.name], side.metric)
        rival_harm = measure(review, years[side.other], side.metric)
        return not side.is_decisive, _BY_WEIGHT.index(side.metric), harm, -rival_harm

    all_sides = []
    for (name, other), decisive in advice.decisive.items():
        possible = advice.possible.get((name, other), ())
        for metric in (*decisive, *possible):
            all_sides.append(_Side(name, other, metric, is_decisive=metric in decisive))

    beaten = _list_beaten(review)
    unbeaten = [side for side in all_sides if side.name not in beaten and side.other not in beaten]
    sides = unbeaten or all_sides

    first = min(sides, key=rank)
    opposing = [side for side in sides if side.other == first.name]
    if not opposing:
        return [first]
    second = min(opposing, key=rank)

    # If possible, both sides compare the same two designs.
    first_against_second = first._replace(other=second.name)
    if first_against_second in sides:
        return [first_against_second, second]
    return [first, second]


def _describe_side(review: Review, side: _Side) -> str:
    verb = "has" if side.is_decisive else "may have"
    amounts = _contrast(review, side.name, side.other, side.metric)
    return f"{side.name} {verb} {side.metric.less} ({amounts})"


def _describe_defeat(review: Review, advice: Recommendation, name: str) -> str:
    """Say which design beats another, and by how much."""
    winner = advice.list_dominating(name)[0]
    metrics = sorted(advice.decisive[winner, name], key=_BY_WEIGHT.index)
    leads = [f"{metric.less} ({_contrast(review, winner, name, metric)})" for metric in metrics[:2]]
    return f"{name}, because {winner} has {join_words(leads)}."


def _recommend_design(review: Review, advice: Recommendation) -> PageVerdict:
    """Recommend a design by its leads, and name a harm that the figures omit and a rival avoids."""
    avoided = list_avoided_findings(review)
    max_leads = 1 if avoided else 2
    leads = _list_leads(review, advice)[:max_leads]

    title = f"Take {advice.design}"
    if leads:
        title += f": it {_join_leads(leads)}"
    if avoided:
        finding, _, rivals = avoided[0]
        harm = "a split brain" if finding.harm == "split brain" else "lost writes"
        title += f", but unlike {join_words(rivals)} it has {harm} {lowercase_first(finding.when)}"

    lines = []
    for finding, _, rivals in avoided:
        lines.append(("Not in these figures", f"{finding.title} Not so in {join_words(rivals)}."))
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
    winner = advice.design
    years = _name_years(review)
    rivals = [name for name in years if name != winner]

    leads: list[_Lead] = []
    for metric in _BY_WEIGHT:
        is_another_harm = not leads or metric in (SPLIT_BRAIN_RISK, WRITES_LOST)
        beats_all = all(metric in advice.decisive.get((winner, rival), ()) for rival in rivals)
        if is_another_harm and beats_all:
            _, next_best = min((measure(review, years[rival], metric), rival) for rival in rivals)
            amounts = _contrast(review, winner, next_best, metric)
            leads.append(_Lead(verb="has", advantage=f"{metric.less} ({amounts})"))

    survived = {
        QUOTED.format(name): design.survived_losses for name, design in review.designs.items()
    }
    survived_by_rivals = {loss for rival in rivals for loss in survived[rival]}
    survived_alone = [loss for loss in survived[winner] if loss not in survived_by_rivals]
    if leads and survived_alone:
        losses = " or ".join(survived_alone)
        leads.insert(1, _Lead(verb="survives", advantage=f"the loss of any {losses}"))
    return leads


def _name_years(review: Review) -> dict[str, YearlyTotal]:
    """Return the estimate of each design, by its quoted name."""
    return {QUOTED.format(design): year for (design, _), year in review.annual.items()}


def _contrast(review: Review, name: str, other: str, metric: Metric) -> str:
    """Format a metric of two designs: ``27 s against 44 s a year``."""
    years = _name_years(review)
    amount = measure(review, years[name], metric)
    other_amount = measure(review, years[other], metric)

    formatter = format_risk if metric == SPLIT_BRAIN_RISK else metric.format
    text = f"{write_amount(amount, formatter)} against {formatter(other_amount)}"
    return f"{text} a year" if metric in HARM else text
