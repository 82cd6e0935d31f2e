"""The annual figures of the review page, and the effect of each fix."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import (
    HEADLINE,
    format_mean,
    format_rate_range,
    formatter_for,
)
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fmea.annual_effect import BAD_YEAR, AnnualEffect, measure_year
from sengu.experiments.fmea.changes import FEW_WRITES
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, WORST_YEAR, Metric
from sengu.experiments.results.wording import cause_label
from sengu.experiments.spec.phrases import join_words, pluralise
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.api.prices import Prices
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.results.formatting import Formatter
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.models.base.system import ProposedChange


class HeadlineNumber(NamedTuple):
    """An annual figure with its confidence interval and an optional remark."""

    label: str
    estimate: str
    interval: str = ""
    remark: str = ""


class Effect(NamedTuple):
    """An annual figure before and after a fix."""

    label: str
    before: str
    after: str
    is_worse: bool


def format_risk(risk: float) -> str:
    """Format a split-brain risk; one that is too small to matter is ``under 0.01 %``."""
    return format_percent(risk) if risk >= 0.0001 else "under 0.01 %" if risk else "none seen"


def list_headline_numbers(review: Review, year: YearlyTotal) -> list[HeadlineNumber]:
    """Return the availability, downtime, split-brain risk and lost writes of a design."""
    downtime, lost = (_build_mean(year, harm) for harm in ("down_s", "writes_lost"))
    risks = year.risk(review.plan.long_split_brain_s)
    risk = build_number("split-brain risk", risks, format_percent)
    risk = risk._replace(estimate=format_risk(risks.estimate))
    if not risks.estimate:
        risk = risk._replace(estimate=f"none over {format_seconds(review.plan.long_split_brain_s)}")
    if (split_s := year.mean_of("split_brain_s")) >= NEGLIGIBLE["split_brain_s"]:
        remark = f"two masters for {format_mean(year, 'split_brain_s')} a year"
        if risks.estimate and (written_s := year.mean_of("split_written_s")) < split_s / 2:
            used = f"both used for {format_seconds(written_s)}"
            remark += f", {used if written_s >= 1 else 'both used for under 1 s'}"
        risk = risk._replace(remark=remark)
    elif unrated := find_unrated_split_brain(review):
        risk = risk._replace(remark=f"excludes finding {unrated}, which has no rate")
    return [_build_availability(year), downtime, risk, lost]


def find_unrated_split_brain(review: Review) -> int | None:
    """Return the number of the first finding of a split brain that no annual figure includes."""
    numbered = enumerate(review.findings, 1)
    return next((n for n, f in numbered if f.harm == "split brain" and not f.frequency), None)


def loses_many_writes(review: Review) -> bool:
    """Return whether any design loses more than a few writes a year."""
    return any(year.mean_of("writes_lost") > FEW_WRITES for year in review.annual.values())


def measure(review: Review, year: YearlyTotal, metric: Metric) -> float:
    """Return the estimate of a headline metric, in its unit."""
    if metric == SPLIT_BRAIN_RISK:
        return year.risk(review.plan.long_split_brain_s).estimate
    if metric == WORST_YEAR:
        return measure_year(year, BAD_YEAR) / 60
    return year.mean_of(HARM_OF[metric]) / metric.scale


def _build_mean(year: YearlyTotal, harm: str) -> HeadlineNumber:
    number = build_number(f"{HEADLINE[harm]} a year", year.interval_of(harm), formatter_for(harm))
    rates = format_rate_range(year, harm)
    return number._replace(remark=rates and f"with uncertain rates: {rates}")


def build_number(label: str, value: Interval, formatter: Formatter) -> HeadlineNumber:
    """Format an estimate and its confidence interval."""
    if not value.estimate:
        bound = f"at most {formatter(value.high)}" if value.high else ""
        return HeadlineNumber(label, "none seen", bound)
    estimate, interval = value.text_parts(formatter, brief=True)
    if interval == "rough":
        interval += f", {value.ci(formatter, brief=True)}"
    return HeadlineNumber(label, estimate, interval)


def _build_availability(year: YearlyTotal) -> HeadlineNumber:
    downtime = year.interval_of("down_s")
    if not downtime.estimate:
        return HeadlineNumber("availability", "100 %", "no downtime seen")
    at_least, at_most = (
        format_percent(1 - (bound or 0.0) / YEAR_S) for bound in (downtime.high, downtime.low)
    )
    interval = f"{at_least.removesuffix(' %')} to {at_most}" if at_least != at_most else ""
    return HeadlineNumber("availability", format_percent(year.availability), interval)


def describe_yearly_cost(year: YearlyTotal, hosts: int, prices: Prices) -> str:
    """Describe the annual cost of downtime and hosts; empty without prices."""
    parts = [f"{prices.format(hosts * prices.host)} for hosts"] if prices.host else []
    if prices.minute:
        cost = year.interval_of("down_s").scaled(prices.minute / 60)
        estimate, interval = cost.text_parts(prices.format_cell, brief=True)
        parts.insert(0, f"{estimate} for downtime" + (f" ({interval})" if interval else ""))
    return join_words(parts)


def list_effects(effect: AnnualEffect, long_s: float) -> list[Effect]:
    """Return the annual figures that a fix changes decisively: its gains, then its losses."""
    harms, years = [*effect.gains, *effect.losses], (effect.before, effect.after)

    def describe(harm: str) -> Effect:
        is_risk = harm == "long_split_brains"
        before, after = (
            format_risk(year.risk(long_s).estimate)
            if is_risk
            else formatter_for(harm)(measure_year(year, harm))
            for year in years
        )
        label = "split-brain risk" if is_risk else HEADLINE.get(harm, WORST_YEAR.name)
        return Effect(label, before, after, harm in effect.losses)

    effects = [
        describe(harm)
        for harm in harms
        if harm != "split_brain_s" or "long_split_brains" not in harms
        if harm != BAD_YEAR or ("down_s" in effect.losses) != (harm in effect.losses)
    ]
    return [figure for figure in effects if figure.before != figure.after]


def list_annual_effects(
    review: Review, change: ProposedChange, *, with_source: bool
) -> Iterator[tuple[str, list[Effect], str]]:
    """Yield the effect of a fix under each profile: (profile, changed figures, remarks)."""
    changed = review.changed[change.settings]
    hosts = len(list_paid_hosts(changed.spec))
    extra_hosts = hosts - len(list_paid_hosts(review.designs[review.subject].spec))
    hosts_note = f"It needs {pluralise(extra_hosts, 'more host')}. " if extra_hosts > 0 else ""
    for profile, after in changed.annual.items():
        effect = AnnualEffect(review.annual[review.subject, profile], after)
        cost = describe_yearly_cost(after, hosts, review.plan.prices)
        remarks = hosts_note + (cost and f"Cost a year: {cost}.")
        if with_source and (gains := [harm for harm in effect.gains if harm != BAD_YEAR]):
            source = _find_source_of_gain(effect, gains[-1])
            remarks = f"The gain comes from other faults, mainly {source}. {remarks}"
        yield profile, list_effects(effect, review.plan.long_split_brain_s), remarks


def _find_source_of_gain(effect: AnnualEffect, harm: str) -> str:
    """Return the cause whose harm a fix reduces most."""
    before, after = (year.intervals_by_cause(harm) for year in effect[:2])
    gains = {cause: float(part) - float(after.get(cause, 0)) for cause, part in before.items()}
    return cause_label(max(gains, key=gains.__getitem__))


def describe_share(review: Review, finding: Finding) -> str:
    """Say what a finding costs in a year, and how often it occurs."""
    if finding.annual is None:
        return "not in the annual figures, since it is too rare or has no rate."
    text = f"{finding.annual.text}; {finding.frequency}."
    shares = review.annual[review.subject, next(iter(review.profiles))].placements
    if finding.placement == INITIAL or not shares:
        return text
    share = finding.placement.share_in(review.designs[review.subject].spec, shares)
    return f"{text} That placement has {format_percent(round(share, 2))} of the time."
