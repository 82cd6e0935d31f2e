"""The head of the review page: its title, the headline numbers, and what a change is worth."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fmea.contrast import QUOTED, contrast_designs
from sengu.experiments.results.formatting import format_minutes, format_seconds, short_number
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.spec.phrases import capital, join_words, pluralise
from sengu.experiments.study.analysis.promise import percent

if TYPE_CHECKING:
    from sengu.experiments.api.prices import Prices
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.findings import Finding, Remedy
    from sengu.experiments.results.summary import DesignSummary

HEADLINE_METRICS: Final = (
    (DOWNTIME, "downtime", format_minutes),
    (SPLIT_BRAIN, "split brain", format_seconds),
    (WRITES_LOST, "lost writes", short_number),
)
_SLO_VERDICTS: Final = {
    "yes": "meets the SLO of {share}.",
    "no": "misses the SLO of {share} in {rate}.",
    "not sure yet": "may or may not meet the SLO of {share}: the simulation cannot decide it yet.",
}


class Verdict(NamedTuple):
    """The title of the page, and the lines below it, each with a label such as "Why"."""

    title: str
    lines: list[tuple[str, str]]


class HeadlineNumber(NamedTuple):
    """A harm a year: its name, its estimate and its confidence interval."""

    label: str
    estimate: str
    interval: str


class ChangeRow(NamedTuple):
    """A proposed change, and its result on each finding that it helps against, by number."""

    remedy: Remedy
    results: list[tuple[int, str]]


def verdict_of(review: Review) -> Verdict:
    """The first finding of a single design, or the recommendation among several."""
    title, lines = _compare(review) if len(review.designs) > 1 else _first_finding(review)
    for slo in review.results.promised:
        under = f"Under {slo.profile}, " * (len(review.profiles) > 1)
        met = _SLO_VERDICTS[slo.answer].format(share=percent(slo.share), rate=slo.rate)
        lines.append(("SLO", f"{under}{QUOTED.format(slo.design)} {met}"))
    return Verdict(title, lines + [("Decision", text) for text in review.results.decisions])


def _first_finding(review: Review) -> Verdict:
    if not review.findings:
        return Verdict("No single fault causes an outage, a split brain or lost writes.", [])
    first = review.findings[0]
    is_safe = all(finding.harm == "outage" for finding in review.designs[review.subject].findings)
    title = "No single fault loses data. " * is_safe + first.title
    change = first.advice.replace("`", "")
    if first.remedy is None and (rows := change_rows(review.findings)):
        remedy, ((number, _), *_) = rows[0]
        change += f" For finding {number}: {remedy.text}"
    return Verdict(title, [("Why", first.cause), ("Change", change)])


def _compare(review: Review) -> Verdict:
    recommendations = review.recommendations
    several = len(recommendations) > 1
    taken = {found.design for found in recommendations.values()}
    if len(taken) > 1:
        title = "The better design depends on the failure profile."
    elif any(taken):
        title = f"Take {taken.pop()}."
    elif any(found.outcome == "trade-off" for found in recommendations.values()):
        title = "No design is better in every respect: it is a trade-off."
    else:
        title = "The simulated years do not show which design is better."
    lines = [
        (f"Under {profile}", found.text) if several else ("Why", capital(found.reason))
        for profile, found in recommendations.items()
    ]
    specs = {name: design.spec for name, design in review.designs.items()}
    outcomes = {name: design.outcomes for name, design in review.designs.items()}
    contrast = " ".join(sentence.text for sentence in contrast_designs(specs, outcomes))
    return Verdict(title, [*lines, ("Difference", contrast)])


def headline_numbers(summary: DesignSummary) -> list[HeadlineNumber]:
    """Downtime, split brain and lost writes a year; the intervals include uncertain rates."""
    return [
        HeadlineNumber(label, *value.text_parts(formatter))
        for metric, label, formatter in HEADLINE_METRICS
        if (value := summary.told(metric.number)) is not None
    ]


def yearly_cost(summary: DesignSummary, hosts: int, prices: Prices) -> str:
    """What downtime and hosts cost a year; empty without prices."""
    parts = [f"{prices.format(hosts * prices.host)} for hosts"] if prices.host else []
    downtime = summary.told(DOWNTIME.number)
    if prices.minute and downtime is not None:
        estimate, interval = downtime.scaled(prices.minute).text_parts(prices.format_cell)
        parts.insert(0, f"{estimate} for downtime ({interval})")
    return f"Cost a year: {join_words(parts)}." if parts else ""


def change_rows(findings: Sequence[Finding]) -> list[ChangeRow]:
    """The remedies of the findings; a change that helps against several is listed once."""
    rows: dict[tuple[str, ...], ChangeRow] = {}
    for number, finding in enumerate(findings, start=1):
        if remedy := finding.remedy:
            row = rows.setdefault(remedy.change.settings, ChangeRow(remedy, []))
            row.results.append((number, remedy.result))
    return [*rows.values()]


def years_with_change(
    review: Review,
) -> Iterator[tuple[str, list[tuple[HeadlineNumber, HeadlineNumber]], str]]:
    """Yield each profile, the numbers that the first change moves (old, new), and its cost."""
    if review.changed is None:
        return
    hosts = len(list_paid_hosts(review.changed.spec))
    more = hosts - len(list_paid_hosts(review.designs[review.subject].spec))
    needs = f"It needs {pluralise(more, 'more host')}. " if more > 0 else ""
    before = {summary.profile: summary for summary in review.summaries(review.subject)}
    for after in review.changed.stored.summaries():
        if after.runs and after.profile in before:
            pairs = zip(
                headline_numbers(before[after.profile]), headline_numbers(after), strict=True
            )
            moved = [(old, new) for old, new in pairs if old.estimate != new.estimate]
            yield after.profile, moved, needs + yearly_cost(after, hosts, review.plan.prices)
