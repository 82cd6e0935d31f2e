"""The findings of ``sengu FILE`` in short form: the harm, its share, an example and causes."""

from collections.abc import Iterable, Iterator, Sequence
from string import ascii_uppercase
from typing import Final

from sengu.experiments.assessment.findings.finding_wording import (
    IDLE_SPLIT,
    list_store_causes,
    name_harm,
)
from sengu.experiments.assessment.incidents.annual_share import (
    AnnualShare,
    combine_shares,
    describe_main_share,
)
from sengu.experiments.assessment.verdict.outcome_wording import name_event
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.outcomes.clauses import describe_fault
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.phrases import join_words
from sengu.experiments.spec.fault_names import is_named_by_user
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.assessment.findings.finding import Finding

_MAX_CAUSES: Final = 3
"""Heuristic: the causes of further data stores are only counted."""


def name_findings(numbers: Iterable[int]) -> list[str]:
    """Return the letters of some findings, by their numbers from 1."""
    return [ascii_uppercase[number - 1] for number in numbers]


def format_brief_findings(findings: Sequence[Finding], design: DesignSpec) -> Iterator[str]:
    """Yield a lettered entry for each finding: its harm, share and example, and then its causes."""
    for letter, finding in zip(ascii_uppercase, findings, strict=False):
        yield from format_fields([Field(letter, [summarise_finding(finding, design)])])
        for cause in describe_causes(finding):
            yield from format_fields([Field(" ", [cause])])


def summarise_finding(finding: Finding, design: DesignSpec) -> str:
    """Return a finding's harm, its share and an example, without a full stop."""
    harm = name_harm(finding)
    if share := _describe_share(finding):
        harm += f" ({share})"
    return f"{harm}, for example when {_describe_example(finding, design)}"


def describe_causes(finding: Finding) -> Iterator[str]:
    """Yield a line for the cause in each data store, with the place of a master that has moved."""
    causes = list_store_causes(finding, brief=True)
    shown = causes if len(causes) <= _MAX_CAUSES else causes[: _MAX_CAUSES - 1]

    # A premise belongs to the store whose master has moved, or else to the first line.
    placement = finding.placement if finding.reason else INITIAL
    moved = [index for index, cause in enumerate(shown) if cause.stores in placement.moves]
    premise_index = moved[0] if len(moved) == 1 else 0

    premise = ""
    if placement.moves and finding.occurs_as_designed:
        premise = f"also after a failover to {join_words(placement.hosts)}, "
    elif placement.moves:
        premise = f"{placement.premise}, "

    lines = []
    for index, (stores, text) in enumerate(shown):
        label = stores or ("Also" if index else "Cause")
        lines.append(f"{label}: {premise if index == premise_index else ''}{text}.")
    if len(shown) < len(causes):
        lines.append(f"--all has {len(causes) - len(shown)} more causes.")
    if finding.is_idle_split:
        lines[-1] += f" {IDLE_SPLIT}"
    yield from lines


def _describe_share(finding: Finding) -> str:
    """Return the largest share of all faults with this cause; empty without an annual figure."""
    if finding.annual is None:
        return ""

    # A fatal loss is a finding however rare it is, so its share would only belittle it.
    is_minor = max(combine_shares(finding.shares).values()) < ANNUAL_SHARE
    if is_minor and finding.fatal_loss:
        return ""

    # "100 %" would deny the other lost writes in the table.
    if finding.loses_all_data and finding.annual.share_of(finding.harm) > 0.99:
        return "over 99 % of the lost writes"
    return describe_main_share(finding.shares)


def _describe_example(finding: Finding, design: DesignSpec) -> str:
    """Name the costliest fault with this cause."""
    annual = finding.annual
    is_single = len(finding.outcome.mode.faults) == 1
    label = name_event(finding.fault, design)
    if annual is None:
        return label if is_single else describe_fault(finding.outcome, design)

    # The fault does this harm only after another, such as the stop of a cluster's node.
    if not is_single and finding.reason and not finding.is_pair:
        return _qualify_event(describe_fault(finding.outcome, design), annual)

    # The profile's fault may be a pair, or spare some hosts of a site.
    is_plain = is_single and not (annual.second_event or annual.group.extent)
    event = label if is_plain and finding.reason else annual.short_event or annual.event
    return _qualify_event(event, annual)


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
