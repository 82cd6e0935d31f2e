"""The findings of the first screen: under each fault, its shares of the harm and their causes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import isfinite
from typing import TYPE_CHECKING

from sengu.experiments.fmea.table import wrap_item
from sengu.experiments.results.formatting import format_rate
from sengu.experiments.spec.phrases import capitalise_first

if TYPE_CHECKING:
    from sengu.experiments.fmea.findings import Finding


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
    harm = finding.annual.share if finding.annual else finding.effect
    if finding.annual and finding.loses_all_data:
        harm += f" ({finding.effect})"
    if finding.annual and finding.reason and finding.placement.moves:
        harm += f", for example{finding.placement.condition}"
    first, *rest = (f"{label}: {cause}" for label, cause in finding.explanations)
    return [f"{capitalise_first(harm)}. {first}", *rest]
