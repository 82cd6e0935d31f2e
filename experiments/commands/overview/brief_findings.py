"""The findings of ``sengu FILE`` in short form: the harm, its cause, its share and an example."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from string import ascii_uppercase
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.fmea.annual_share import combine_shares, describe_main_share
from sengu.experiments.fmea.clauses import build_label, describe_fault
from sengu.experiments.fmea.finding_wording import list_store_causes
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK
from sengu.experiments.spec.fault_names import is_named_by_user
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.commands.faults.search.preview import Preview
    from sengu.experiments.fmea.annual_share import AnnualShare
    from sengu.experiments.fmea.findings import Finding
    from sengu.models.assembly.design.design import DesignSpec

_HEADINGS: Final = {
    "split brain": "Two masters",
    "lost writes": "Writes are lost",
    "outage": "Users are down",
    "lost redundancy": "Redundancy is lost",
}

_MAX_CAUSES: Final = 3
"""Heuristic: the causes of further data stores are only counted."""


def name_findings(numbers: Iterable[int]) -> list[str]:
    """Return the letters of some findings, by their numbers from 1."""
    return [ascii_uppercase[number - 1] for number in numbers]


def format_brief_findings(findings: Sequence[Finding], design: DesignSpec) -> Iterator[str]:
    """Yield a lettered entry for each finding: its cause, and then its share and an example."""
    previous = ""
    for letter, finding in zip(ascii_uppercase, findings, strict=False):
        example = _describe_example(finding, design)
        shown = "Example: the same." if example == previous else example
        previous = example

        evidence = " ".join([*_describe_share(finding), shown])
        yield from format_fields([Field(letter, [_describe_cause(finding)])])
        yield from format_fields([Field(" ", [evidence])])


def format_chain(result: Preview, design: DesignSpec) -> Iterator[str]:
    """Yield the result of the short search for chains, unless it would repeat a single fault."""
    chain = result.chain
    if chain is None:
        yield from ("", result.text)
        return
    if len(chain.outcome.mode.faults) == 1:
        return

    script = chain.outcome.mode.script
    when = describe_fault(chain.outcome, design)
    if span_ns := script[-1].at_ns - script[0].at_ns:
        when += f", all within {format_seconds(to_seconds(span_ns))}"

    fields = [Field("When", [when]), Field("Harm", [chain.effect])]
    if result.crashes:
        fields.append(Field("Note", [f"the simulator failed on {result.crashes} of the chains"]))
    yield ""
    yield format_heading(f"Worst chain in a short search ({result.scope})")
    yield from format_fields(fields, indent=2)


def _describe_cause(finding: Finding) -> str:
    """Return the harm and its cause in each data store, as a sentence."""
    harm = _name_harm(finding)
    causes = list_store_causes(finding, brief=True)
    if len(causes) == 1:
        ((stores, text),) = causes
        return f"{harm} ({stores}): {text}." if stores else f"{harm}: {text}."

    clauses = [f"for {stores}, {text}" if stores else text for stores, text in causes]
    if len(clauses) > _MAX_CAUSES:
        clauses[_MAX_CAUSES - 1 :] = [f"{len(clauses) - _MAX_CAUSES + 1} more causes"]
    return f"{harm}: {'; '.join(clauses)}."


def _name_harm(finding: Finding) -> str:
    if finding.loses_all_data:
        return "All data is lost"

    is_brief = finding.annual and not any(group.is_severe for group in finding.groups)
    if finding.harm == "outage" and is_brief and not finding.fatal_loss:
        return "Users are down briefly"
    return _HEADINGS[finding.harm]


def _describe_share(finding: Finding) -> Iterator[str]:
    """Yield the largest share of all faults with this cause, if the annual figures have it."""
    if finding.annual is None:
        return

    # A fatal loss is a finding however rare it is, and its frequency says more than a tiny share.
    is_minor = max(combine_shares(finding.shares).values()) < ANNUAL_SHARE
    if is_minor and finding.fatal_loss:
        return

    # "100 %" would deny the other lost writes in the table.
    if finding.loses_all_data and finding.annual.share_of(finding.harm) > 0.99:
        yield "Over 99 % of the lost writes."
        return

    share = describe_main_share(finding.shares)
    if finding.harm == "split brain":
        share = share.replace(SPLIT_BRAIN_RISK.name, "risk")
    yield f"{capitalise_first(share)}."


def _describe_example(finding: Finding, design: DesignSpec) -> str:
    """Name the costliest fault with this cause, and how often it does this harm."""
    annual = finding.annual

    # The table has the condition of a loss or a partition.
    needs_condition = finding.reason and not finding.fault.depends_on_placement
    condition = finding.placement.condition if needs_condition else ""
    if annual is None:
        is_single = len(finding.outcome.mode.faults) == 1
        if is_single:
            fault = build_label(finding.fault, design).text
        else:
            fault = describe_fault(finding.outcome, design)
        return f"Example: {fault}{condition}."

    # The profile's fault may spare some hosts of a site, but this example spares none.
    event = annual.short_event or annual.event
    is_whole_loss = finding.outcome.mode.is_loss and annual.targets == [finding.fault.target]
    if is_whole_loss and not (annual.second_event or annual.group.extent):
        event = build_label(finding.fault, design).text
    return f"Example, {format_rate(annual.per_year)}: {_qualify_event(event, annual)}{condition}."


def _qualify_event(event: str, share: AnnualShare) -> str:
    """Add a second fault, the extent of a site's fault, and any name from the user's profile."""
    if share.second_event and share.second_event == share.event:
        event += ", and meanwhile a second such fault occurs"
    elif share.second_event:
        event += f", and meanwhile {share.second_event}"

    extent = share.group.extent
    if extent and extent.spares_instances:
        event += ", and an application instance is spared"
    elif extent:
        event += ", with a whole application"

    own_names = [cause for cause in share.group.causes if is_named_by_user(cause)]
    return f"{event} ({', '.join(own_names)})" if own_names else event
