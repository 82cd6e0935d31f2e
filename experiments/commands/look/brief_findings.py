"""The "What breaks" section of ``sengu FILE``: findings, grouped by the fault behind them.

Each finding states its share of the annual downtime, split brain or lost writes, and its causes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import isfinite
from typing import Final

from sengu.experiments.fmea.annual_share import combine_shares, describe_shares, format_share
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.placements import UNTIL_MOVED
from sengu.experiments.fmea.table import wrap_item
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import format_rate
from sengu.experiments.spec.phrases import capitalise_first, join_first, join_words

_MAX_FAULTS: Final = 2
"""Heuristic: if more faults than this repeat a finding, only the costliest of them is named."""


def format_by_fault(findings: Sequence[Finding]) -> Iterator[str]:
    """Yield a heading for each fault, followed by its findings.

    Findings are numbered in the given order, since the recommended changes refer to those numbers.
    """
    by_fault: dict[str, list[tuple[int, Finding]]] = {}
    for number, finding in enumerate(findings, 1):
        heading = _describe_fault(finding)
        by_fault.setdefault(heading, []).append((number, finding))

    if findings:
        yield "What breaks"
    for heading, numbered_findings in by_fault.items():
        yield wrap_item(f"{heading}:")
        for number, finding in numbered_findings:
            first_line, *further_lines = _explain(finding)
            yield wrap_item(f"{number}. {first_line}")
            for line in further_lines:
                yield wrap_item(f"   {line}")


def _describe_fault(finding: Finding) -> str:
    """Name the fault behind a finding, with its frequency if there is an annual estimate."""
    annual = finding.annual
    if annual is None:
        return f"{finding.when} ({finding.origin})"
    if annual.second_event or not isfinite(annual.faults_per_year):
        return f"{capitalise_first(annual.faults)}, {annual.frequency}"

    rate = format_rate(annual.faults_per_year)
    return f"{capitalise_first(annual.event)} ({annual.group.causes[0]}, {rate})"


def _explain(finding: Finding) -> list[str]:
    """Return a line with the harm and its first cause, and a line for each further cause."""
    harm = _describe_annual_harm(finding) if finding.annual else finding.effect
    first_cause, *further_causes = [f"{label}: {cause}" for label, cause in finding.explanations]
    return [f"{capitalise_first(harm)}. {first_cause}", *further_causes]


def _describe_annual_harm(finding: Finding) -> str:
    """State the share of the heading's fault in the annual harm, then that of all its faults.

    If it includes the loss of a host or site that the design does not survive, also say what
    happens then.
    """
    share = describe_shares(finding.shares[:1])
    if finding.loses_all_data:
        share += f" ({finding.effect})"
    if finding.repeats:
        share += f" (with {_name_other_faults(finding)}: {_describe_total(finding)})"

    loss = finding.fatal_loss
    if loss and finding.has_example_of(loss):
        return f"{_describe_outcome(loss)}: {share}"

    if finding.reason and finding.placement.moves:
        share += f", for example{finding.placement.condition}"
    if loss:
        target = f"{loss.fault.sort} {loss.fault.target}"
        needs_return = loss.harm == "split brain" and "restarted-master" in loss.reason.kinds
        event = "is lost and returns" if needs_return else "is lost"
        return f"{share}. If {target} {event}, {_describe_outcome(loss)}"
    return share


def _describe_total(finding: Finding) -> str:
    """State the shares of all faults; the harms are named only if the other faults add one."""
    total = combine_shares(finding.shares)
    if total.keys() != finding.shares[0].amounts.keys():
        return describe_shares(finding.shares)
    return join_words([format_share(share) for share in total.values()])


def _name_other_faults(finding: Finding) -> str:
    names = list(finding.other_faults)
    if len(names) <= _MAX_FAULTS:
        return join_words(names)
    return join_first(names, _MAX_FAULTS - 1)


def _describe_outcome(loss: Finding) -> str:
    """Describe the lasting harm when a host or site is lost, and the condition for it, if any."""
    outcome = loss.effect
    if loss.harm == "split brain":
        duration = fault_row(loss.outcome).two_masters._replace(seconds=0.0)
        outcome = f"two masters run {duration.text}"

    premise = loss.placement.premise
    if loss.placement.is_temporary:
        premise += f" and {UNTIL_MOVED}"
    return f"{premise}, {outcome}" if premise else outcome
