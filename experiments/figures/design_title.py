"""The title of a figure that compares designs: one short claim that the drawn metrics show.

It renders the `Recommendation` under each profile, so it cannot contradict ``sengu compare``.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.decisions.recommendation import HEADLINE
from sengu.experiments.figures.labels import choose_title
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.study.analysis.sweep.metrics import name_briefly

if TYPE_CHECKING:
    from sengu.experiments.decisions.recommendation import Recommendation
    from sengu.experiments.results.summary import DesignSummary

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
        drawbacks: the metrics in which another design is clearly better, under any profile.
        always_has_drawback: whether the first of those applies under every profile.
        ratio: the design's value in its best metric, relative to that of the runner-up.
        is_rough: whether a gain rests on a mean of few events.
    """

    design: str
    gains: list[Metric]
    drawbacks: list[Metric]
    always_has_drawback: bool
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
    leads = [lead for lead in leads if lead.gains]
    if not leads:
        return DesignTitle(choose_title(_state_tie(recommendations, metrics), description))
    lead = min(leads, key=lambda lead: lead.ratio)

    # The other design is named only if there is just one, under one profile.
    rival = None
    if len(summaries) == 2:
        (rival,) = (design for design in designs if design != lead.design)

    drawn_drawbacks = [metric for metric in lead.drawbacks if metric in metrics]
    if drawn_drawbacks:
        claims = _word_trade_off(lead, drawn_drawbacks[0], rival)
    else:
        claims = _word_gains(lead, rival)
    title = choose_title(*claims, description)

    hides_drawback = bool(lead.drawbacks) and not drawn_drawbacks
    if title in claims and hides_drawback:
        return DesignTitle(title, caveat=f"But it does not have the {_least(lead.drawbacks[0])}.")
    return DesignTitle(title)


def _find_lead(
    design: str,
    summaries: Sequence[DesignSummary],
    recommendations: Mapping[str, Recommendation],
    metrics: Sequence[Metric],
) -> _Lead:
    """Compare a design with all others. It has no gains if it lacks one of their profiles."""
    by_profile = {summary.profile: summary for summary in summaries if summary.design == design}
    rivals = [summary for summary in summaries if summary.design != design]
    if any(rival.profile not in by_profile for rival in rivals):
        return _Lead(design=design, gains=[], drawbacks=[], always_has_drawback=False, ratio=1.0)

    gains = list(metrics)
    lost_by_profile: dict[str, set[Metric]] = {profile: set() for profile in by_profile}
    for rival in rivals:
        # `decisive[a, b]` has the metrics in which a is clearly better than b.
        decisive = recommendations[rival.profile].decisive
        gains = [metric for metric in gains if metric in decisive[design, rival.design]]
        lost_by_profile[rival.profile].update(decisive[rival.design, design])

    lost_anywhere = set.union(*lost_by_profile.values())
    lost_everywhere = set.intersection(*lost_by_profile.values())
    drawn_first = dict.fromkeys((*metrics, *HEADLINE))
    drawbacks = [metric for metric in drawn_first if metric in lost_anywhere]

    # In each metric, the runner-up is the rival that gives the highest ratio.
    ratios = []
    for metric in gains:
        ratios.append(max(_ratio(by_profile[rival.profile], rival, metric) for rival in rivals))

    means = [summary.numbers[metric.number] for summary in summaries for metric in gains]
    return _Lead(
        design=design,
        gains=gains,
        drawbacks=drawbacks,
        always_has_drawback=bool(drawbacks) and drawbacks[0] in lost_everywhere,
        ratio=min(ratios, default=1.0),
        is_rough=any(mean.thin for mean in means),
    )


def _ratio(summary: DesignSummary, rival: DesignSummary, metric: Metric) -> float:
    """Return a design's mean relative to that of its rival; 1 if the rival's is zero."""
    rival_mean = rival.numbers[metric.number].estimate
    if not rival_mean:
        return 1.0
    return summary.numbers[metric.number].estimate / rival_mean


def _word_trade_off(lead: _Lead, drawback: Metric, rival: str | None) -> list[str]:
    """Return ever shorter titles that name both sides."""
    gain = lead.gains[0]
    without_names = f"Trade-off: {_less(gain)} or {_less(drawback)}"
    if rival is not None:
        return [
            f"“{lead.design}” has {_less(gain)} than “{rival}”, but {_more(drawback)}",
            f"“{lead.design}” has {_less(gain)}, but {_more(drawback)}",
            without_names,
        ]
    but_not = "but not" if lead.always_has_drawback else "but not always"
    return [f"“{lead.design}” has the {_least(gain)}, {but_not} the {_least(drawback)}"]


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
    reduction = 1 - lead.ratio
    if has_ratio and reduction < _MAX_PERCENTAGE:
        titles.insert(0, f"“{lead.design}” has {format_percent(reduction)} {gains} than “{rival}”")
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
        for won_metrics in advice.better.values():
            if any(metric in won_metrics for metric in metrics):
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
    """Return a title that names what is drawn, and makes no claim."""
    varied = []
    if len({summary.design for summary in summaries}) > 1:
        varied.append("design")
    if len({summary.profile for summary in summaries}) > 1:
        varied.append("profile")
    scope = f" by {join_words(varied)}" if varied else ""
    drawn = capitalise_first(join_words([name_briefly(metric) for metric in metrics]))
    return choose_title(f"{drawn}{scope}", f"Annual estimates{scope}")
