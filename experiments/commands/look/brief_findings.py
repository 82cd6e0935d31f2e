"""The findings of the first screen: under each fault, its shares of the harm and their causes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import isfinite
from typing import Final

from sengu.experiments.fmea.annual_share import describe_shares
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.placements import UNTIL_MOVED
from sengu.experiments.fmea.table import wrap_item
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import format_rate
from sengu.experiments.spec.phrases import capitalise_first, join_first, join_words

_MAX_FAULTS: Final = 2
"""Heuristic: of more further faults with the same cause, only the costliest is named."""


def format_by_fault(findings: Sequence[Finding]) -> Iterator[str]:
    """Yield a heading for each fault. Its findings keep their numbers, to which the steps refer."""
    by_fault: dict[str, list[tuple[int, Finding]]] = {}
    for number, finding in enumerate(findings, 1):
        by_fault.setdefault(_describe_fault(finding), []).append((number, finding))
    if findings:
        yield "What breaks"
    for heading, numbered in by_fault.items():
        yield wrap_item(f"{heading}:")
        for number, finding in numbered:
            first, *rest = _explain(finding)
            yield wrap_item(f"{number}. {first}")
            yield from (wrap_item(f"   {text}") for text in rest)


def _describe_fault(finding: Finding) -> str:
    annual = finding.annual
    if annual is None:
        return f"{finding.when} ({finding.origin})"
    if annual.second_event or not isfinite(annual.faults_per_year):
        return f"{capitalise_first(annual.faults)}, {annual.frequency}"
    rate = format_rate(annual.faults_per_year)
    return f"{capitalise_first(annual.event)} ({annual.group.causes[0]}, {rate})"


def _explain(finding: Finding) -> list[str]:
    """Return the harm with its first cause, and a line for each further cause."""
    harm = _describe_annual_harm(finding) if finding.annual else finding.effect
    first, *rest = (f"{label}: {cause}" for label, cause in finding.explanations)
    return [f"{capitalise_first(harm)}. {first}", *rest]


def _describe_annual_harm(finding: Finding) -> str:
    """State the share of all faults of a finding, and the outcome of its fatal loss, if any."""
    share = describe_shares(finding.shares)
    if finding.loses_all_data:
        share += f" ({finding.effect})"
    if finding.repeats:
        share += f" (with {_name_other_faults(finding)})"

    loss = finding.fatal_loss
    if loss and finding.has_example_of(loss):
        return f"{_describe_outcome(loss)}: {share}"

    if finding.reason and finding.placement.moves:
        share += f", for example{finding.placement.condition}"
    if loss:
        return (
            f"{share}. If {loss.fault.sort} {loss.fault.target} is lost, {_describe_outcome(loss)}"
        )
    return share


def _name_other_faults(finding: Finding) -> str:
    names = [*finding.other_faults]
    return join_words(names) if len(names) <= _MAX_FAULTS else join_first(names, _MAX_FAULTS - 1)


def _describe_outcome(loss: Finding) -> str:
    """Describe the lasting harm of a loss, without the details of its other harms."""
    outcome = loss.effect
    if loss.harm == "split brain":
        duration = fault_row(loss.outcome).two_masters._replace(seconds=0.0)
        outcome = f"two masters run {duration.text}"
    premise = loss.placement.premise
    if loss.placement.is_temporary:
        premise += f" and {UNTIL_MOVED}"
    return f"{premise}, {outcome}" if premise else outcome
