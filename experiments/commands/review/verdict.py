"""The top of the review page: its title, the annual figures, and the annual effect of each fix."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import (
    HEADLINE,
    describe_first_year,
    describe_method,
    format_mean,
    format_rate_range,
    formatter_for,
)
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fmea.contrast import QUOTED, contrast_designs
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK
from sengu.experiments.results.wording import format_probability
from sengu.experiments.spec.phrases import capitalise_first, join_words, pluralise
from sengu.experiments.study.analysis.promise import format_exact_percent
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.api.prices import Prices
    from sengu.experiments.commands.review.review import Review
    from sengu.models.base.system import ProposedChange

_SLO_VERDICTS: Final = {
    "yes": "meets the SLO of {share}.",
    "no": "misses the SLO of {share} in {rate}.",
    "not sure yet": "may or may not meet the SLO of {share}: the result is inconclusive so far.",
}


class Verdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


class HeadlineNumber(NamedTuple):
    """An annual figure with its confidence interval and an optional remark."""

    label: str
    estimate: str
    interval: str
    remark: str = ""


def build_verdict(review: Review) -> Verdict:
    """Return the verdict on a single design or, for several designs, the recommendation."""
    title, lines = review.designs[review.subject].verdict.text, list[tuple[str, str]]()
    if len(review.designs) > 1:
        title, lines = _build_comparison_verdict(review)
    for slo in review.results.promised:
        under = f"Under {slo.profile}, " * (len(review.profiles) > 1)
        met = _SLO_VERDICTS[slo.answer].format(share=format_exact_percent(slo.share), rate=slo.rate)
        lines.append(("SLO", f"{under}{QUOTED.format(slo.design)} {met}"))
    return Verdict(title, lines + [("Decision", text) for text in review.results.decisions])


def _build_comparison_verdict(review: Review) -> Verdict:
    recommendations = review.recommendations
    has_profiles = len(recommendations) > 1
    recommended = {advice.design for advice in recommendations.values()}
    if len(recommended) > 1:
        title = "The better design depends on the failure profile."
    elif any(recommended):
        title = f"Take {recommended.pop()}."
    elif any(advice.outcome == "trade-off" for advice in recommendations.values()):
        title = "No design is better in every respect: it is a trade-off."
    else:
        title = "The simulation does not show that one design is better."
    lines = [
        (f"Under {profile}", advice.text)
        if has_profiles
        else ("Why", capitalise_first(advice.reason))
        for profile, advice in recommendations.items()
    ]
    specs = {name: design.spec for name, design in review.designs.items()}
    outcomes = {name: design.outcomes for name, design in review.designs.items()}
    contrast = " ".join(sentence.text for sentence in contrast_designs(specs, outcomes))
    return Verdict(title, [*lines, ("Difference", contrast)])


def build_headline_numbers(year: YearlyTotal) -> list[HeadlineNumber]:
    """Return the availability, downtime, split brain and lost writes of an annual estimate."""
    numbers = [_build_availability_headline(year)]
    for harm, label in HEADLINE.items():
        value, rates = year.interval_of(harm), format_rate_range(year, harm)
        estimate, interval = value.text_parts(formatter_for(harm))
        remark = f"with uncertain rates: {rates}" if rates else ""
        if not value.estimate:
            estimate, interval = "none seen", ""
        numbers.append(HeadlineNumber(f"{label} a year", estimate, interval, remark))
    return numbers


def _build_availability_headline(year: YearlyTotal) -> HeadlineNumber:
    downtime = year.interval_of("down_s")
    if not downtime.estimate:
        return HeadlineNumber("availability", "no downtime seen", "")
    at_least = format_percent(1 - (downtime.high or 0.0) / YEAR_S)
    at_most = format_percent(1 - (downtime.low or 0.0) / YEAR_S).removesuffix(" %")
    interval = f"95 % CI {at_least.removesuffix(' %')} to {at_most} %"
    bounds_are_equal = at_least == f"{at_most} %"
    return HeadlineNumber(
        "availability", format_percent(year.availability), interval * (not bounds_are_equal)
    )


def describe_year(review: Review, design: str, profile: str) -> str:
    """Describe the split brains and the first year of a design; empty if neither is notable."""
    year, sentences = review.annual[design, profile], []
    if year.mean_of("split_written_s"):
        written = format_mean(year, "split_written_s")
        sentences.append(f"Clients write to both masters for {written} a year.")
    elif year.mean_of("split_brain_s"):
        sentences.append("No client was seen writing to both masters.")
    for summary in review.summaries(design) if sentences else ():
        if summary.profile == profile:
            risk = format_probability(summary.numbers[SPLIT_BRAIN_RISK.number])
            sentences.append(f"{summary.label_of(SPLIT_BRAIN_RISK.number)}: {risk}.")
    return " ".join([*sentences, describe_first_year(year)]).rstrip()


def describe_sample(review: Review) -> str:
    """Describe how the subject's annual figures were estimated."""
    return describe_method(review.annual[review.subject, next(iter(review.profiles))])


def describe_yearly_cost(year: YearlyTotal, hosts: int, prices: Prices) -> str:
    """Describe the annual cost of downtime and hosts; empty without prices."""
    parts = [f"{prices.format(hosts * prices.host)} for hosts"] if prices.host else []
    if prices.minute:
        cost = year.interval_of("down_s").scaled(prices.minute / 60)
        estimate, interval = cost.text_parts(prices.format_cell)
        parts.insert(0, f"{estimate} for downtime" + f" ({interval})" * bool(interval))
    return f"Cost a year: {join_words(parts)}." if parts else ""


def list_annual_effects(
    review: Review, change: ProposedChange
) -> Iterator[tuple[str, list[tuple[str, str, str]], str]]:
    """Yield the effect of a fix under each profile: (profile, [(label, old, new)], cost)."""
    changed = review.changed[change.settings]
    hosts = len(list_paid_hosts(changed.spec))
    extra_hosts = hosts - len(list_paid_hosts(review.designs[review.subject].spec))
    hosts_note = f"It needs {pluralise(extra_hosts, 'more host')}. " if extra_hosts > 0 else ""
    for profile, after in changed.annual.items():
        before = review.annual[review.subject, profile]
        figures = [
            (label, format_mean(before, harm), format_mean(after, harm))
            for harm, label in HEADLINE.items()
            if (reduction := after.reduction(harm, before)).is_significant
            and abs(reduction.estimate) >= NEGLIGIBLE[harm]
        ]
        changed_figures = [(label, old, new) for label, old, new in figures if old != new]
        yield (
            profile,
            changed_figures,
            hosts_note + describe_yearly_cost(after, hosts, review.plan.prices),
        )
