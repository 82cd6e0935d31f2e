"""The title of a page on several designs: the recommendation of `compare`, and its reasons."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.commands.review.avoided_findings import list_avoided_findings
from sengu.experiments.decisions.recommendation_reasons import CAN_LEAVE_DOWN, describe_gap
from sengu.experiments.phrases import QUOTED, join_words
from sengu.experiments.results.metrics import HARM
from sengu.experiments.study.analysis.difference_sources import explain_differences

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.decisions.recommendation import Recommendation


class PageVerdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


def choose_design(review: Review) -> PageVerdict:
    """Return the largest clear difference as the title, and the fields of `compare` below it."""
    if len(review.recommendations) > 1:
        by_profile = review.recommendations.items()
        lines = [(f"Under {name}", advice.brief) for name, advice in by_profile]
        return PageVerdict(_summarise_profiles(review), lines)

    (advice,) = review.recommendations.values()
    years = {QUOTED.format(design): year for (design, _), year in review.annual.items()}

    lines = [("Result", " ".join([f"{advice.headline}.", *advice.remarks]))]
    if advice.fields:
        lines.append(("Compared", f"{advice.lead.alternative} instead of {advice.lead.reference}"))
    lines += [(label, "; ".join(facts)) for label, facts in advice.fields.items()]
    lines += [("Cause", source) for source in explain_differences(advice, years)]
    if losses := _list_losses_survived_alone(review, advice.lead.leader):
        lines.append(
            (f"Only {advice.lead.leader}", f"survives the loss of any {' or '.join(losses)}")
        )

    avoided = list_avoided_findings(review) if advice.design else []
    for finding, _, rivals in avoided:
        lines.append(("Not in these figures", f"{finding.title} Not so in {join_words(rivals)}."))

    title = _state_lead(advice, omits_harm=bool(avoided))
    return PageVerdict(title or _summarise_profiles(review), lines)


def _state_lead(advice: Recommendation, *, omits_harm: bool) -> str:
    """State the largest clear difference, if any. Figures that omit a harm give no advice."""
    lead = advice.lead
    if advice.outcome not in ("take", "trade-off"):
        return ""
    if lead.alternative in advice.unsafe and lead.better:
        gain = lead.better[0].metric.less
        return f"{lead.alternative} has {gain} than {lead.reference}, but {CAN_LEAVE_DOWN}"

    sides = [(lead.alternative, lead.better), (lead.reference, lead.worse)]
    if lead.leader == lead.reference:
        sides.reverse()
    (leader, gains), (rival, losses) = sides
    if not gains:
        return ""
    if lead.is_trade_off and losses:
        return f"A trade-off: {leader} has {gains[0].metric.less}, {rival} {losses[0].metric.less}"

    is_advised = advice.design and not omits_harm
    period = " a year" if gains[0].metric in HARM else ""
    change = describe_gap(gains[0]) + period
    if leader != lead.reference:
        return f"Take {leader}: it cuts {change}" if is_advised else f"{leader} cuts {change}"

    opening = f"Take {leader}" if is_advised else f"{leader} leads"
    if rival in advice.unsafe:
        return f"{opening}: {rival} {CAN_LEAVE_DOWN}"
    return f"{opening}: {rival} raises {change}"


def _list_losses_survived_alone(review: Review, leader: str) -> list[str]:
    """Return the kinds of loss that only the leader survives, since a mean hides that."""
    survived = {QUOTED.format(name): each.survived_losses for name, each in review.designs.items()}
    own = survived.pop(leader)
    return [loss for loss in own if not any(loss in losses for losses in survived.values())]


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
    if any(advice.lead.is_trade_off for advice in review.recommendations.values()):
        return "A trade-off: no design is best in every respect"
    if any(advice.outcome == "trade-off" for advice in review.recommendations.values()):
        return "No design is clearly best"
    return "The simulation does not show that one design is better"


def _list_beaten(review: Review) -> list[str]:
    """Return the designs that another one beats under every profile."""
    return [
        name
        for name in map(QUOTED.format, review.designs)
        if all(advice.list_dominating(name) for advice in review.recommendations.values())
    ]
