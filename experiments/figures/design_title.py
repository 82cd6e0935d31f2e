"""The title of a figure that compares designs: one short claim that the drawn metrics show.

It renders the `Recommendation` under each profile, so it cannot contradict ``sengu compare``.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import choose_title
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.recommendation import HEADLINE
from sengu.experiments.study.analysis.sweep_metrics import name_briefly

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.recommendation import Recommendation

_MAX_PERCENTAGE: Final = 0.95
"""Heuristic: a larger reduction says more about the sample than about the design."""


class DesignTitle(NamedTuple):
    """A title, and a sentence for the subtitle on what the figure would otherwise hide."""

    text: str
    caveat: str = ""


class _Lead(NamedTuple):
    """A design that is clearly better than all others in some metrics, under every profile.

    Attributes:
        gains: those metrics, in the order of the panels.
        costs: the metrics in which another design is clearly better, under any profile.
        is_cost_general: whether the first drawn cost applies under every profile.
        ratio: the design's value in its best metric, relative to that of the runner-up.
        is_rough: whether a gain rests on a mean of few events.
    """

    design: str
    gains: list[Metric]
    costs: list[Metric]
    is_cost_general: bool
    ratio: float
    is_rough: bool = False


def compose_design_title(
    summaries: Sequence[DesignSummary],
    recommendations: Mapping[str, Recommendation],
    metrics: Sequence[Metric],
) -> DesignTitle:
    """Return the title of a figure of these metrics; ``recommendations`` are by profile."""
    designs = list(dict.fromkeys(summary.design for summary in summaries))
    description = _describe(summaries, metrics)
    if len(designs) == 1:
        return DesignTitle(choose_title(_state_downtime(summaries, metrics), description))

    leads = [_find_lead(design, summaries, recommendations, metrics) for design in designs]
    lead = min((lead for lead in leads if lead.gains), key=lambda lead: lead.ratio, default=None)
    if lead is None:
        return DesignTitle(choose_title(_state_tie(recommendations, metrics), description))

    drawn_costs = [metric for metric in lead.costs if metric in metrics]
    rival = None
    if len(summaries) == 2:
        (rival,) = (design for design in designs if design != lead.design)
    if drawn_costs:
        claims = _word_trade_off(lead, drawn_costs[0], rival)
    else:
        claims = _word_gains(lead, rival)

    title = choose_title(*claims, description)
    if title in claims and lead.costs and not drawn_costs:
        return DesignTitle(title, f"But it does not have the {_least(lead.costs[0])}.")
    return DesignTitle(title)


def _find_lead(
    design: str,
    summaries: Sequence[DesignSummary],
    recommendations: Mapping[str, Recommendation],
    metrics: Sequence[Metric],
) -> _Lead:
    own = {summary.profile: summary for summary in summaries if summary.design == design}
    rivals = [summary for summary in summaries if summary.design != design]
    if any(rival.profile not in own for rival in rivals):
        return _Lead(design=design, gains=[], costs=[], is_cost_general=False, ratio=1.0)

    gains = list(metrics)
    losses: dict[str, set[Metric]] = {profile: set() for profile in own}
    for rival in rivals:
        decisive = recommendations[rival.profile].decisive
        gains = [metric for metric in gains if metric in decisive[design, rival.design]]
        losses[rival.profile].update(decisive[rival.design, design])

    lost = set.union(*losses.values())
    costs = [metric for metric in dict.fromkeys((*metrics, *HEADLINE)) if metric in lost]
    is_cost_general = bool(costs) and all(costs[0] in each for each in losses.values())
    ratios = [
        max(_divide(own[rival.profile], rival, metric) for rival in rivals) for metric in gains
    ]
    return _Lead(
        design=design,
        gains=gains,
        costs=costs,
        is_cost_general=is_cost_general,
        ratio=min(ratios, default=1.0),
        is_rough=any(each.numbers[gain.number].thin for each in summaries for gain in gains),
    )


def _divide(summary: DesignSummary, rival: DesignSummary, metric: Metric) -> float:
    theirs = rival.numbers[metric.number].estimate
    return summary.numbers[metric.number].estimate / theirs if theirs else 1.0


def _word_trade_off(lead: _Lead, cost: Metric, rival: str | None) -> list[str]:
    """Return ever shorter titles that name both sides."""
    gain = lead.gains[0]
    without_names = f"Trade-off: {_less(gain)} or {_less(cost)}"
    if rival is not None:
        return [
            f"“{lead.design}” has {_less(gain)} than “{rival}”, but {_more(cost)}",
            f"“{lead.design}” has {_less(gain)}, but {_more(cost)}",
            without_names,
        ]
    but_not = "but not" if lead.is_cost_general else "but not always"
    return [f"“{lead.design}” has the {_least(gain)}, {but_not} the {_least(cost)}"]


def _word_gains(lead: _Lead, rival: str | None) -> list[str]:
    """Return ever shorter titles for a design that has no drawback in the figure."""
    first = lead.gains[0]
    main = lead.gains[:2]
    if rival is None:
        superlatives = [f"the {_least(metric)}" for metric in main]
        return [
            f"“{lead.design}” has {join_words(superlatives)}",
            f"“{lead.design}” has the {_least(first)}",
        ]

    gains = join_words([_less(metric) for metric in main])
    titles = [f"“{lead.design}” has {gains} than “{rival}”", f"“{lead.design}” has {gains}"]
    # A percentage of a percentage would be ambiguous.
    has_ratio = len(main) == 1 and first != SPLIT_BRAIN_RISK and not lead.is_rough
    if has_ratio and 1 - lead.ratio < _MAX_PERCENTAGE:
        titles.insert(
            0, f"“{lead.design}” has {format_percent(1 - lead.ratio)} {gains} than “{rival}”"
        )
    return [*titles, f"“{lead.design}” has {_less(first)}"]


def _less(metric: Metric) -> str:
    return f"a lower {metric.name}" if metric == SPLIT_BRAIN_RISK else metric.less


def _more(metric: Metric) -> str:
    return f"a higher {metric.name}" if metric == SPLIT_BRAIN_RISK else f"more {metric.name}"


def _least(metric: Metric) -> str:
    return f"lowest {metric.name}" if metric == SPLIT_BRAIN_RISK else metric.least


def _state_tie(recommendations: Mapping[str, Recommendation], metrics: Sequence[Metric]) -> str:
    """Say that no drawn metric differs significantly; "" if one does, or was not compared."""
    if not recommendations or any(metric not in HEADLINE for metric in metrics):
        return ""
    for advice in recommendations.values():
        if advice.outcome == "too few years":
            return "Too few years to tell the designs apart"
        if any(metric in wins for wins in advice.better.values() for metric in metrics):
            return ""
    return f"No clear difference in {join_words([metric.name for metric in metrics], 'or')}"


def _state_downtime(summaries: Sequence[DesignSummary], metrics: Sequence[Metric]) -> str:
    """Say how long a single design is down; "" if the figure does not show that."""
    if DOWNTIME not in metrics:
        return ""
    design = summaries[0].design
    means = [summary.numbers[DOWNTIME.number] for summary in summaries]
    if any(mean.needed for mean in means):
        return f"Too few {summaries[0].period}s to estimate the downtime of “{design}”"
    minutes = [mean.estimate for mean in means]
    if not any(minutes):
        return f"No downtime was seen with “{design}”"

    amount = PanelUnit.fit(DOWNTIME, minutes).range(min(minutes), max(minutes))
    if any(mean.is_rough for mean in means):
        amount = f"about {amount}"
    if len(summaries) > 1:
        return f"“{design}” is down {amount} a year, depending on the profile"
    return f"“{design}” is down {amount} a year"


def _describe(summaries: Sequence[DesignSummary], metrics: Sequence[Metric]) -> str:
    varied = []
    if len({summary.design for summary in summaries}) > 1:
        varied.append("design")
    if len({summary.profile for summary in summaries}) > 1:
        varied.append("profile")
    scope = f" by {join_words(varied)}" if varied else ""
    drawn = capitalise_first(join_words([name_briefly(metric) for metric in metrics]))
    return choose_title(f"{drawn}{scope}", f"Annual estimates{scope}")
