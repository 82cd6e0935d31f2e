"""The top of the review page: a one-line title, and the sentences that support it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.api.annual_table import HEADLINE, format_mean
from sengu.experiments.commands.review.annual_figures import (
    describe_exposure,
    format_risk,
    list_effects,
)
from sengu.experiments.commands.review.best_fix import BestFix, find_deciding_fix, list_best_fixes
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
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.simulation.world.unmodelled import describe_unmodelled_faults
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.promise import error_budget_s, format_exact_percent

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.study.analysis.promise import Promise

_NOTABLE_RISK: Final = 0.01
"""Heuristic: the title omits a smaller split-brain risk."""


class Verdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


def build_verdict(review: Review) -> Verdict:
    """Return the verdict on a single design or, for several designs, the recommendation."""
    if len(review.designs) == 1:
        return _judge_design(review)
    if fix := find_deciding_fix(review):
        return _recommend_fixed_design(review, fix)
    title, lines = _compare_designs(review)
    if len(review.recommendations) == 1 and (fixes := list_best_fixes(review)):
        subject = QUOTED.format(review.subject)
        lines.append(("Best fix", f"For {subject}: {_describe_fix(review, fixes[0])}"))
    return Verdict(title, lines)


def describe_slo(slo: Promise) -> str:
    """Describe how often an SLO is missed, and whether that is acceptable."""
    budget = format_elapsed(error_budget_s("month", slo.share))
    target = f"the monthly SLO of {format_exact_percent(slo.share)} ({budget} of downtime)"
    limit = f"the tolerance of {format_odds(slo.at_most, 'month')}"
    rate = f"{capitalise_first(slo.rate)} misses {target}"
    if slo.answer == "yes":
        return f"Met. {rate}. That is within {limit}."
    if slo.answer == "no":
        return f"Not met. {rate}. That exceeds {limit}."
    doubt = "the sample is too small to be sure"
    if slo.to_count:
        doubt = f"the answer depends on the uncertain rate of {cause_label(slo.to_count)}"
    if not slo.months.seen:
        return f"Undecided. No simulated month misses {target}, but {doubt}."
    side = "is within" if slo.months.share <= slo.at_most else "exceeds"
    return f"Undecided. {rate}. That {side} {limit}, but {doubt}."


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
    lines = [("SLO", describe_slo(slo)) for slo in review.results.slo_results if len(years) == 1]
    lines += [
        *_describe_unmodelled(review),
        ("Redundancy", design.verdict.survives),
        *_describe_weaknesses(review),
    ]
    for label, fix in zip(("Best fix", "Second fix"), list_best_fixes(review), strict=False):
        lines.append((label, _describe_fix(review, fix)))
    return Verdict(title, lines)


def _describe_unmodelled(review: Review) -> Iterator[tuple[str, str]]:
    """Qualify an SLO verdict by the faults that some program's model ignores."""
    for point in review.plan.study.points[:1] if review.results.slo_results else ():
        names = list_targets(point.design)
        if text := describe_unmodelled_faults(point.design, point.profile, names):
            yield "Limit", f"{capitalise_first(text)}."


def _describe_weaknesses(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the first finding and the first outage, unless their faults are rare or unrated."""
    findings = review.findings
    outage = next((finding for finding in findings if finding.harm == "outage"), None)
    for index, finding in enumerate(findings):
        if (not index or finding is outage) and finding.per_year and not finding.is_rare:
            label = "Main outage" if index else "Main weakness"
            rate = f"The fault occurs {finding.frequency}. {describe_exposure(review, finding)}"
            yield label, f"{finding.title} {rate}".rstrip()


def _describe_fix(review: Review, fix: BestFix) -> str:
    effects = list_effects(fix.effect, review.plan.long_split_brain_s)
    figures = "; ".join(f"{label} {old}\xa0→\xa0{new}" for label, old, new in effects)
    cost = f" Cost: {fix.remedy.cost}." * bool(fix.remedy.cost)
    return f"{fix.remedy.change.text}. Per year: {figures}.{cost}"


def _recommend_fixed_design(review: Review, fix: BestFix) -> Verdict:
    beaten, subject = _list_beaten(review), QUOTED.format(review.subject)
    others = [name for name in map(QUOTED.format, review.designs) if name not in beaten]
    sides = [
        f"{name} has {join_words([metric.less for metric in metrics])}"
        for name, metrics in _find_leads(review, others).items()
    ]
    why = (
        f"Unchanged, the designs are a trade-off{': ' * bool(sides)}{'; '.join(sides)}. "
        f"With the fix, which was tried only on {subject}, no other design has a clear advantage."
    )
    defeats = [("Ruled out", _describe_defeat(review, name)) for name in beaten if name != subject]
    title = f"Take {subject} with one fix"
    if len(beaten) == len(defeats) == 1:
        title += f", and rule out {beaten[0]}"
    return Verdict(title, [("The fix", _describe_fix(review, fix)), ("Why", why), *defeats])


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
        title = f"A trade-off: {_describe_sides(review)}"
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


def _describe_sides(review: Review) -> str:
    """Name the main advantage of each of two designs."""
    advice, *other_profiles = review.recommendations.values()
    if other_profiles or len(review.designs) > 2:
        return "no design is best in every respect"
    sides = [wins[0].less for wins in advice.decisive.values() if wins]
    open_sides = (wins for pair, wins in advice.possible.items() if not advice.decisive[pair])
    return ", or ".join([*sides, *(f"perhaps {wins[0].less}" for wins in open_sides)])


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
    winner = advice.list_dominating(name)[0]
    metrics = [metric for metric in HARM if metric in advice.decisive[winner, name]]
    figures = _contrast_means(review, name, [winner], metrics)
    leads = join_words([metric.less for metric in advice.decisive[winner, name]])
    text = f"{name} is worse than {winner}" + (
        f". Per year: {figures}." if figures else f", which has {leads}."
    )
    findings = {QUOTED.format(key): design.findings for key, design in review.designs.items()}
    shared = {finding.title for finding in findings[winner]}
    own = [
        f"{finding.title[:-1]}: {finding.cause}"
        for finding in findings[name][:1]
        if finding.title not in shared
    ]
    return " ".join((text, *own))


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
