"""The changes that the findings propose, each once: their names, annual effects and costs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from string import ascii_uppercase
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import HEADLINE
from sengu.experiments.fmea.evaluator import list_costs
from sengu.experiments.spec.phrases import join_words, lowercase_first, pluralise

if TYPE_CHECKING:
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.remedy import Remedy

MAX_NAME: Final = 72
"""Heuristic: a change with a longer sentence is named by its edits."""


class Proposal(NamedTuple):
    """A change, with its letter and the findings that it was replayed on, by their numbers."""

    letter: str
    remedy: Remedy
    findings: dict[int, Finding]

    @property
    def name(self) -> str:
        """The sentence of a small change, or else a few words for each edit."""
        change = self.remedy.change
        if len(change.text) <= MAX_NAME or not change.labels:
            return lowercase_first(change.text)
        return " + ".join(dict.fromkeys(change.labels))

    @property
    def ratios(self) -> list[str]:
        """The rough change of each harm in `HEADLINE`."""
        annual = self.remedy.annual
        return [annual.format_ratio(harm) if annual else "-" for harm in HEADLINE]

    def list_remarks(self) -> Iterator[str]:
        """Yield what the annual figures omit: unrated gains, the main costs, and the warnings."""
        for number, finding in self.findings.items():
            if finding.remedy and not finding.annual:
                verb = "Removes" if finding.remedy.is_complete else "Mitigates"
                yield f"{verb} finding {number}."
        remedy = self.remedy
        if remedy.change.requires:
            yield f"Requires {remedy.change.requires}."
        costs = list_costs(remedy.change, remedy.main_costs)
        counts = {"more host": remedy.added_hosts, "more site": remedy.added_sites}
        if added := [pluralise(count, noun) for noun, count in counts.items() if count > 0]:
            costs = join_words(added), *costs
        if costs:
            yield f"Cost: {'; '.join(costs)}."
        if remedy.warning:
            yield remedy.warning

    def list_details(self) -> Iterator[str]:
        """Yield all its edits, and its result in the trial of each finding."""
        change = self.remedy.change
        yield f"{change.text}."
        if change.note:
            yield f"Note: {change.note}."
        for number, finding in self.findings.items():
            assert finding.remedy is not None
            yield f"In the trial of finding {number}, {finding.remedy.result}."
            if finding.remedy.remains:
                yield f"It does not help when {finding.remedy.remains}."


def list_proposals(findings: Sequence[Finding]) -> list[Proposal]:
    """Return the distinct fixes of some findings, in their order."""
    proposals = dict[frozenset[str], Proposal]()
    for number, finding in enumerate(findings, 1):
        if remedy := finding.remedy:
            new = Proposal(ascii_uppercase[len(proposals)], remedy, {})
            proposals.setdefault(frozenset(remedy.change.settings), new).findings[number] = finding
    return [*proposals.values()]


def describe_unfixed(findings: Sequence[Finding], *, with_reasons: bool = False) -> Iterator[str]:
    """Yield a sentence on the flaws for which the search has found no change worth making."""
    advice = {
        str(number): finding.advice
        for number, finding in enumerate(findings, 1)
        if finding.reason and not (finding.remedy or finding.inherent)
    }
    if with_reasons:
        yield from (f"Fix for finding {number}: {text}" for number, text in advice.items())
    elif advice:
        numbers = join_words([*advice], "or")
        change = "further change" if any(each.remedy for each in findings) else "change"
        yield f"No {change} worth making was found for finding {numbers}; sengu improve tries more."
