"""Sentences and a table for the changes that were tried."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import (
    describe_method,
    format_estimate,
    format_mean,
    format_rate_range,
    formatter_for,
)
from sengu.experiments.api.prices import Prices
from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.fmea.differences.annual_effect import measure_year
from sengu.experiments.fmea.differences.regressions import summarise_regressions
from sengu.experiments.fmea.differences.remedy import NO_RATE
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.phrases import capitalise_first, join_words, lowercase_first, pluralise
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_NEEDLESS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.number_table import number_table
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from rich.table import Table

MAX_CAUSES: Final = 3
"""Heuristic: the number of costliest faults that are named."""

_NOTE: Final = (
    "In brackets: 95 % CI of the annual mean. Differences are more precise, as they are paired.\n"
    "A failover is needless if the master would have been back within 2 min."
)

_NAMES: Final = {
    DOWNTIME: "{} of downtime",
    WORST_YEAR: "{} of downtime in a bad year",
    SPLIT_BRAIN_RISK: "{} split brains of over a minute",
    SPLIT_BRAIN: "{} of split brain",
    WRITES_LOST: "{} lost writes",
}


def annual_saving(prices: Prices, variant: Variant, baseline: Variant) -> float:
    """Return the money that a change saves a year; negative if it costs more than it saves."""
    minutes = variant.reduction(DOWNTIME, baseline).estimate / 60
    return prices.minute * minutes - prices.host * (variant.hosts - baseline.hosts)


def describe_baseline(baseline: Variant) -> str:
    """Name the faults that cause the most downtime; the amount follows once it is precise."""
    total_s = baseline.mean_of(DOWNTIME)
    causes = [
        fault.name for fault in baseline.faults if fault.mean_of(DOWNTIME) > ANNUAL_SHARE * total_s
    ]
    if not causes:
        return "No fault costs much downtime."
    return f"Most of the downtime is from {join_words(causes[:MAX_CAUSES])}."


def describe_year(baseline: Variant) -> str:
    """Describe the annual downtime of the unchanged design."""
    downtime = baseline.interval_of(DOWNTIME).text(formatter_for(DOWNTIME))
    reason = f" {describe_method(baseline)}" if baseline.fallback else ""
    rates = format_rate_range(baseline, DOWNTIME)
    uncertain = f" With uncertain rates: {rates}." if rates else ""
    return f"The design has {downtime} of downtime a year.{uncertain}{reason}"


def describe_result(variant: Variant, baseline: Variant, name: str = "") -> str:
    """Describe the benefits and costs of a change; a ``name`` replaces its text."""
    helped = variant.reduced_harms(baseline)
    if not helped and variant.hosts >= baseline.hosts:
        # It has significantly less downtime than the best change alone.
        helped = [DOWNTIME]
    benefits = [
        f"{_format_harm(harm, variant)} a year instead of {_format_amount(harm, baseline)}"
        for harm in helped
    ]
    benefits += [
        f"perhaps also {_format_harm(harm, variant)} instead of {_format_amount(harm, baseline)}"
        for harm in variant.list_possible_gains(baseline)
        if harm not in helped
    ]
    costs = [*describe_costs(variant, baseline)]
    summary = ", ".join(benefits) or "the annual harm stays the same"
    name = name or variant.text
    change = f"{name} (a trade-off)" if variant.is_trade_off(baseline) else name
    return f"{change}: {summary}." + (f" {capitalise_first('; '.join(costs))}." if costs else "")


def describe_costs(variant: Variant, baseline: Variant) -> Iterator[str]:
    """Yield the costs of a change, each in a few words."""
    if added_hosts := variant.hosts - baseline.hosts:
        yield f"{pluralise(abs(added_hosts), 'host')} {'more' if added_hosts > 0 else 'fewer'}"
    if slower_ns := variant.added_latency_ns - baseline.added_latency_ns:
        yield f"each write takes {short_number(slower_ns / NS_PER_S * 1000)} ms longer"
    needless = FAILOVERS_NEEDLESS
    if variant.mean_of(needless) > baseline.mean_of(needless) + 0.05:
        new, old = format_mean(variant, needless), format_mean(baseline, needless)
        yield f"{new} needless failovers a year instead of {old}"
    for harm in (worse := variant.worse(baseline)):
        if harm == WORST_YEAR and DOWNTIME in worse:
            continue
        new, old = _format_amount(harm, variant), _format_amount(harm, baseline)
        comparison = "slightly more than now" if new == old else f"up from {old}"
        period = "" if harm == WORST_YEAR else " a year"
        yield f"{_format_harm(harm, variant)}{period}, {comparison}"
    if variant.regressions:
        yield summarise_regressions(variant.regressions)
    for change in variant.changes:
        if change not in baseline.changes:
            yield from filter(None, (change.price, change.note))


def describe_price(variant: Variant, baseline: Variant, prices: Prices) -> str:
    """Say whether a change pays for itself; empty without prices or a net effect."""
    money = round(annual_saving(prices, variant, baseline))
    amount = f"{abs(money):,} {prices.currency}".strip()
    if money > 0:
        return f" It pays for itself, and saves {amount} a year."
    return f" It costs {amount} a year more than it saves." if money else ""


def describe_dominated(dominated: Sequence[Variant], baseline: Variant) -> str:
    """List the changes that help less than another at no lower cost."""
    entries = []
    for variant in dominated:
        harms, about = variant.list_possible_gains(baseline), "about " if variant.is_rough else ""
        main_harm = about + _format_harm(harms[0], variant) if harms else ""
        risks = (step.text for step in list_steps(baseline.design, variant.design) if step.is_risk)
        remarks = "; ".join(filter(None, (main_harm, *risks)))
        entries.append(f"{lowercase_first(variant.text)} ({remarks})")
    return f"These also help, but less: {'; '.join(entries)}."


def describe_fix(finding: Finding, *remarks: str) -> str:
    """Describe the fix of a finding and its result, with some remarks and its warning."""
    assert finding.remedy is not None
    remedy, when = finding.remedy, lowercase_first(finding.when)
    text = f"{remedy.change.text}. Then, {when}, {remedy.result}."
    return " ".join((text, *remarks, remedy.warning)).rstrip()


def describe_unranked(finding: Finding) -> str:
    """Describe the fix of a finding whose gain the annual figures do not show."""
    is_unrated = finding.remedy and finding.remedy.is_unrated
    reason = NO_RATE if is_unrated else "Its gain is small beside the total."
    return f"Also: {describe_fix(finding, reason)}"


def describe_rejected(
    rejected: Sequence[Variant], moved: Sequence[Variant], baseline: Variant
) -> Iterator[str]:
    """Yield a sentence for the changes without a benefit, and for those whose cost is too high."""
    costly = [variant for variant in rejected if variant.reduced_harms(baseline)]
    useless = [variant for variant in rejected if variant not in costly]
    priced = [f"{each.text} ({', '.join(describe_costs(each, baseline))})" for each in costly]
    for label, texts in (
        ("Not worth their cost", priced),
        ("Only moves a weakness elsewhere", [variant.text for variant in moved]),
        ("No benefit", [variant.text for variant in useless]),
    ):
        if texts:
            yield f"{label}: {'; '.join(texts)}."


def improvement_table(baseline: Variant, variants: Sequence[Variant], prices: Prices) -> Table:
    """Return a table with the annual harm and the costs of each helpful change."""
    heads = ["downtime", "2 masters", "writes lost", "needless\nfailovers", "hosts"]
    is_slower, priced = any(variant.added_latency_ns for variant in variants), any(prices[:2])
    heads += ["slower\nwrites"] if is_slower else []
    heads += ["saves\na year"] if priced else []
    table = number_table("", heads, _NOTE)
    for number, variant in enumerate([baseline, *variants]):
        cells = [format_estimate(variant, harm, "\n") for harm in NEGLIGIBLE]
        cells += [format_mean(variant, FAILOVERS_NEEDLESS), str(variant.hosts)]
        if is_slower:
            slower_ms = variant.added_latency_ns / NS_PER_S * 1000
            cells.append(f"{short_number(slower_ms)} ms" if slower_ms else "-")
        if priced:
            cells.append(f"{annual_saving(prices, variant, baseline):,.0f}" if number else "")
        table.add_row(str(number) if number else "now", *cells)
    return table


def _format_harm(harm: Metric, variant: Variant) -> str:
    return _NAMES[harm].format(_format_amount(harm, variant))


def _format_amount(harm: Metric, variant: Variant) -> str:
    text = formatter_for(harm)(measure_year(variant, harm))
    return "no" if harm == WRITES_LOST and text == "0" else text
