"""The top of the review page: a one-line title, and the sentences that support it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.api.annual_table import HEADLINE, format_mean
from sengu.experiments.commands.review.annual_figures import format_risk, list_effects
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.contrast import QUOTED, contrast_designs
from sengu.experiments.results.formatting import (
    format_elapsed,
    format_odds,
    format_percent,
    format_range,
    format_seconds,
)
from sengu.experiments.results.metrics import DOWNTIME, HARM, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.wording import cause_label
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.promise import error_budget_s, format_exact_percent

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.study.analysis.promise import Promise
    from sengu.experiments.study.analysis.recommendation import Recommendation

_NOTABLE_RISK: Final = 0.01
"""Heuristic: the title omits a smaller split-brain risk."""


class Verdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


def build_verdict(review: Review) -> Verdict:
    """Return the verdict on a single design or, for several designs, the recommendation."""
    is_comparison = len(review.designs) > 1
    title, lines = _compare_designs(review) if is_comparison else _judge_design(review)
    if is_comparison and review.findings and len(review.profiles) == 1:
        subject = QUOTED.format(review.subject)
        lines += [(label, f"For {subject}: {text}") for label, text in _find_fix(review)]
    slos = [
        ("SLO", describe_slo(slo)) for slo in review.results.slo_results if len(review.annual) == 1
    ]
    return Verdict(title, slos + lines)


def describe_slo(slo: Promise) -> str:
    """Describe how often an SLO is missed, and whether that is acceptable."""
    budget = format_elapsed(error_budget_s("month", slo.share))
    target = f"the monthly SLO of {format_exact_percent(slo.share)} ({budget} of downtime)"
    limit = f"the limit of {format_odds(slo.at_most, 'month')}"
    rate = f"{capitalise_first(slo.rate)} misses {target}"
    if slo.answer == "yes":
        return f"Met. {rate}. That is within {limit}."
    if slo.answer == "no":
        return f"Not met. {rate}. That exceeds {limit}."
    if slo.to_count:
        doubt = f"depends on one uncertain failure rate: {cause_label(slo.to_count)}"
        return f"Undecided. {rate}. Whether it stays within {limit} {doubt}."
    return f"Undecided. {rate}, which is too close to {limit} for this sample."


def describe_contrast(review: Review) -> list[str]:
    """Describe the single faults that distinguish the designs."""
    specs = {name: design.spec for name, design in review.designs.items()}
    outcomes = {name: design.outcomes for name, design in review.designs.items()}
    return [sentence.text for sentence in contrast_designs(specs, outcomes)]


def _judge_design(review: Review) -> Verdict:
    design, years = review.designs[review.subject], [*review.annual.values()]
    if len(years) > 1:
        means_s = [year.mean_of("down_s") for year in years]
        amount = format_range(min(means_s), max(means_s), format_seconds)
        title = f"Expect {amount} of downtime a year, depending on the profile"
    else:
        (year,) = years
        title = f"Expect {format_mean(year, 'down_s')} of downtime a year"
        if (risk := year.risk(review.plan.long_split_brain_s).estimate) >= _NOTABLE_RISK:
            title += f", and a split brain {format_odds(risk, 'year')}"
        elif not year.mean_of("down_s"):
            title = "No simulated fault of this profile causes downtime"
    weaknesses = [
        ("Main weakness", f"{finding.title} The fault occurs {finding.frequency}.")
        for finding in review.findings[:1]
        if finding.per_year and not finding.is_rare
    ]
    outages = (finding for finding in design.findings if finding.harm == "outage")
    outage = next(
        (finding for finding in outages if finding.per_year and not finding.is_rare), None
    )
    if outage and all(finding.title != outage.title for finding in review.findings):
        weaknesses.append(("Main outage", f"{outage.title} Cause: {outage.cause}"))
    return Verdict(
        title, [("Redundancy", design.verdict.survives), *weaknesses, *_find_fix(review)]
    )


def _find_fix(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the fix that leaves the least annual harm, if any of them reduces it."""
    profile = next(iter(review.profiles))
    before = review.annual[review.subject, profile]
    changes = (finding.remedy.change for finding in review.findings if finding.remedy)
    years = {change.text: review.changed[change.settings].annual[profile] for change in changes}
    annual = {text: AnnualEffect(before, year) for text, year in years.items()}
    for instruction, effect in sorted(annual.items(), key=lambda item: -item[1].net_gain_s)[:1]:
        if effect.gains and effect.net_gain_s > 0:
            effects = list_effects(effect, review.plan.long_split_brain_s)
            figures = "; ".join(f"{label} {old}\xa0→\xa0{new}" for label, old, new in effects)
            yield "Best fix", f"{instruction}. Per year: {figures}."


def _compare_designs(review: Review) -> Verdict:
    recommendations = review.recommendations
    recommended = {advice.design for advice in recommendations.values()}
    names = [QUOTED.format(name) for name in review.designs]
    beaten = [
        name
        for name in names
        if all(_list_winners(name, advice) for advice in recommendations.values())
    ]
    is_trade_off = any(advice.outcome == "trade-off" for advice in recommendations.values())
    if len(recommended) > 1:
        title = "The better design depends on the failure profile"
    elif any(recommended):
        title = f"Take {(name := recommended.pop())}{_describe_lead(review, name)}"
    elif 0 < len(beaten) < len(names):
        rest = "the others are a trade-off" if is_trade_off else "no other design is clearly best"
        title = f"Rule out {join_words(beaten)}; {rest}"
        others = [name for name in names if name not in beaten]
        if len(leads := _find_leads(review, others)) == len(others) > 1:
            reasons = [("Ruled out", _describe_defeat(review, name)) for name in beaten]
            return Verdict(title, [*reasons, *_describe_choices(review, leads)])
    elif is_trade_off:
        leads = _find_leads(review, names)
        sides = ", or ".join(metrics[0].less for metrics in leads.values())
        title = f"A trade-off: {sides if len(leads) == 2 else 'no design is best in every respect'}"
        if len(leads) == len(names):
            return Verdict(title, [*_describe_choices(review, leads)])
    else:
        title = "The simulation does not show that one design is better"
    lines = [
        (f"Under {profile}", advice.text)
        if len(recommendations) > 1
        else ("Why", capitalise_first(advice.reason))
        for profile, advice in recommendations.items()
    ]
    return Verdict(title, lines)


def _find_leads(review: Review, names: Sequence[str]) -> dict[str, list[Metric]]:
    """Return the metrics in which each design beats all others; nothing for several profiles."""
    advice, *other_profiles = review.recommendations.values()
    leads = {
        name: [
            metric
            for metric in HARM
            if all(metric in advice.decisive[name, other] for other in names if other != name)
        ]
        for name in names
    }
    return {name: metrics for name, metrics in leads.items() if metrics and not other_profiles}


def _describe_choices(review: Review, leads: dict[str, list[Metric]]) -> Iterator[tuple[str, str]]:
    """Say what speaks for each side of a trade-off."""
    for name, metrics in leads.items():
        priority = "availability" if DOWNTIME in metrics else "data integrity"
        figures = _contrast_means(
            review, name, [other for other in leads if other != name], metrics
        )
        yield f"For {priority}", f"Take {name}. Per year: {figures}."


def _describe_defeat(review: Review, name: str) -> str:
    """Say which design beats another, and by how much."""
    (advice,) = review.recommendations.values()
    winner = _list_winners(name, advice)[0]
    metrics = [metric for metric in HARM if metric in advice.decisive[winner, name]]
    figures = _contrast_means(review, name, [winner], metrics)
    return f"{name} has no clear advantage over {winner}." + f" Per year: {figures}." * bool(
        figures
    )


def _contrast_means(
    review: Review, name: str, others: Sequence[str], metrics: Sequence[Metric]
) -> str:
    """Compare a design with the best of some others: ``downtime 27 s against 44 s``."""
    years = {QUOTED.format(design): year for (design, _), year in review.annual.items()}

    def contrast(harm: str) -> str:
        best = min((years[other] for other in others), key=lambda year: year.mean_of(harm))
        return (
            f"{HEADLINE[harm]} {format_mean(years[name], harm)} against {format_mean(best, harm)}"
        )

    return "; ".join(contrast(HARM_OF[metric]) for metric in metrics)


def _describe_lead(review: Review, name: str) -> str:
    """Quantify the recommended design's lead over all others, if it has one under one profile."""
    advice, *other_profiles = review.recommendations.values()
    years = {QUOTED.format(design): year for (design, _), year in review.annual.items()}
    own, long_s = years.pop(name), review.plan.long_split_brain_s
    leads = set.intersection(*({*advice.decisive.get((name, other), ())} for other in years))
    if SPLIT_BRAIN_RISK in leads and not other_profiles:
        risks = [year.risk(long_s).estimate for year in years.values()]
        others = format_range(min(risks), max(risks), format_percent)
        risk = own.risk(long_s).estimate
        own_text = f"a split-brain risk of {format_risk(risk)}" if risk else "no split brain seen"
        return f": {own_text}, against {others}"
    if DOWNTIME in leads and not other_profiles:
        means_s = [year.mean_of("down_s") for year in years.values()]
        others = format_range(min(means_s), max(means_s), format_seconds)
        return f": {format_mean(own, 'down_s')} of downtime a year, against {others}"
    return ""


def _list_winners(name: str, advice: Recommendation) -> list[str]:
    """Return the designs that are decisively better in some metric, and worse in none."""
    return [
        other
        for (other, loser), wins in advice.decisive.items()
        if loser == name and wins and not advice.decisive[name, other]
    ]
