"""The findings of ``sengu FILE`` in short form: what breaks, when, why, and how much."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import isfinite
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.fmea.annual_share import AnnualShare, describe_shares
from sengu.experiments.fmea.clauses import SLOW_RECOVERY_S, describe_fault
from sengu.experiments.fmea.finding_wording import list_store_causes, name_together
from sengu.experiments.fmea.placements import UNTIL_MOVED, Placement
from sengu.experiments.fmea.wording import PERSON, fault_row
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.spec.fault_names import is_named_by_user, name_profile_fault
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.commands.faults.search.preview import Preview
    from sengu.experiments.fmea.findings import Finding
    from sengu.models.assembly.design.design import DesignSpec

_HEADINGS: Final = {
    "split brain": "two writable masters",
    "lost writes": "acknowledged writes are lost",
    "outage": "users are down",
    "lost redundancy": "redundancy is lost",
}

_MAJOR_PART: Final = 0.2
"""Heuristic: among several, a fault with less of a finding's harm is only counted."""


def format_brief_findings(
    findings: Sequence[Finding], design: DesignSpec, *, with_shares: bool = True
) -> Iterator[str]:
    """Yield a paragraph for each finding. The recommended changes refer to their numbers.

    Without the shares, a finding names only its main fault.
    """
    for number, finding in enumerate(findings, 1):
        faults = [_describe_main_fault(finding, design)]
        shares = []
        if with_shares:
            faults = _add_other_faults(faults[0], finding)
            shares.append(_describe_share(finding))

        fields = [
            Field("When", faults),
            Field("Why", _list_causes(finding)),
            Field("Harm", _list_harms(finding)),
            Field("Share", shares),
            Field("Note", _list_notes(finding)),
        ]
        yield ""
        yield format_heading(f"Finding {number}: {_name_harm(finding)}{_name_stores(finding)}")
        yield from format_fields(fields, indent=2)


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
    yield from format_fields(fields, indent=2, label_width=len("Share"))


def _name_harm(finding: Finding) -> str:
    if finding.loses_all_data:
        return "all data is lost"
    if _stops_writes_until_repair(finding):
        return "nobody can write until the repair"

    is_brief = finding.annual and not any(group.is_severe for group in finding.groups)
    if finding.harm == "outage" and is_brief and not finding.fatal_loss:
        return "users are down briefly"
    return _HEADINGS[finding.harm]


def _name_stores(finding: Finding) -> str:
    """Return the harmed stores as a suffix; empty if the design has only one."""
    stores = finding.outcome.erased if finding.loses_all_data else finding.stores
    if not (stores and finding.outcome.several_stores and finding.known_cause):
        return ""
    return f" ({join_words(sorted(stores))})"


def _stops_writes_until_repair(finding: Finding) -> bool:
    """Return whether its example is a fatal loss that leaves no master until the repair."""
    loss = finding.fatal_loss
    if loss is None or loss.harm != "outage" or not finding.has_example_of(loss):
        return False

    row = fault_row(loss.outcome)
    is_total = bool(loss.outcome.masterless) and row.affects_all_users
    ends_with_repair = row.worst.ends != PERSON and row.worst.seconds < SLOW_RECOVERY_S
    return is_total and ends_with_repair and not row.down.is_brief


def _describe_main_fault(finding: Finding, design: DesignSpec) -> str:
    """Describe the most harmful fault, with its frequency if there is an annual estimate."""
    annual = finding.annual
    if annual is None:
        return describe_fault(finding.outcome, design, finding.placement)

    harm_rate = format_rate(annual.per_year)
    is_whole_fault = not annual.second_event and annual.group.extent is None
    if not is_whole_fault or not isfinite(annual.faults_per_year):
        return _describe_event(annual, f"{annual.group.noun} {harm_rate}")

    # The annual table has the rate of total losses, which must not seem to contradict this one.
    rate = format_rate(annual.faults_per_year)
    if finding.loses_all_data and harm_rate != rate:
        rate += f"; this harm {harm_rate}"
    return _describe_event(annual, rate)


def _describe_event(share: AnnualShare, *remarks: str) -> str:
    event = share.event
    if share.second_event == event:
        event += ", and meanwhile a second such fault occurs"
    elif share.second_event:
        event += f", and meanwhile {share.second_event}"

    extent = share.group.extent
    if extent and extent.spares_instances:
        event += ", if an application instance is spared"
    elif extent:
        event += ", if that affects a whole application"

    own_names = [cause for cause in share.group.causes if is_named_by_user(cause)]
    details = ", ".join([*own_names, *remarks])
    return f"{event} ({details})" if details else event


def _weigh_other_faults(finding: Finding) -> dict[str, float]:
    """Return the weighted annual harm of each fault but the main one, by its description."""
    harms_s = defaultdict[str, float](float)
    for share in finding.repeats:
        if not (finding.annual and _is_included(share, finding.annual)):
            harms_s[_describe_event(share)] += share.weighted_s
    return harms_s


def _is_included(share: AnnualShare, main: AnnualShare) -> bool:
    """Return whether the description of the main fault covers some other incidents too."""
    has_own_name = any(map(is_named_by_user, share.group.causes))
    is_lookalike = bool(main.kind) and share.kind == main.kind and not has_own_name
    is_same_fault = is_lookalike or share.group.causes == main.group.causes
    has_same_extent = main.group.extent in (None, share.group.extent)
    if is_same_fault and has_same_extent and set(share.targets) <= set(main.targets):
        return True
    return _describe_event(share) == _describe_event(main)


def _add_other_faults(main_fault: str, finding: Finding) -> list[str]:
    """Return a line for each fault with a major part of the harm; the last counts the others."""
    harms_s = _weigh_other_faults(finding)
    ranked = sorted(harms_s, key=lambda event: -harms_s[event])
    major = [event for event in ranked if harms_s[event] >= _MAJOR_PART * finding.weighted_s]
    named = ranked if len(ranked) == 1 else major

    lines = [main_fault, *(f"or {event}" for event in named)]
    if minor_count := len(ranked) - len(named):
        lines[-1] += f", or {pluralise(minor_count, 'other fault')}"
    return lines


def _list_causes(finding: Finding) -> list[str]:
    """Return the cause for each store. One of them says where the trial has moved a master."""
    causes = list_store_causes(finding)
    premise = _describe_premise(finding.placement) if finding.reason else ""
    moved = [cause for cause in causes if cause.stores in finding.placement.moves]
    conditional = (moved or causes)[0]

    in_heading = name_together(finding.stores, finding.outcome)

    lines = []
    for cause in causes:
        text = premise + cause.text if cause is conditional else cause.text
        lines.append(text if cause.stores in ("", in_heading) else f"{cause.stores}: {text}")
    return lines


def _describe_premise(placement: Placement) -> str:
    """Return the moved masters as the prefix of a clause; it may be empty."""
    if placement.is_temporary:
        return f"{placement.premise} and {UNTIL_MOVED}, "
    return f"{placement.premise}, " if placement.moves else ""


def _list_harms(finding: Finding) -> list[str]:
    """Return the effects that neither the heading nor the share shows."""
    if _stops_writes_until_repair(finding):
        return []
    if finding.annual is None:
        return [finding.effect]

    # The verdict has already named each loss that leaves two masters.
    loss = finding.fatal_loss
    if loss is None or loss.harm == "split brain":
        return []

    target = f"{loss.fault.sort} {loss.fault.target}"
    return [f"if {target} is lost, {_describe_premise(loss.placement)}{loss.effect}"]


def _describe_share(finding: Finding) -> str:
    if finding.annual is None and finding.part_of:
        return f"unknown; the year counts it among {name_profile_fault(finding.part_of)}"
    if finding.annual is None:
        return "not in the annual figures (no rate)"

    # "100 %" would deny the other lost writes in the annual table.
    if finding.loses_all_data and finding.annual.share_of(finding.harm) > 0.99:
        return "over 99 % of the lost writes"

    shares = describe_shares(finding.shares)
    if _weigh_other_faults(finding):
        return f"together, {shares}"

    # Two faults of a profile, such as a short and a long pause, can have the same description.
    has_lookalike = any(share.group.causes != finding.sources for share in finding.repeats)
    return f"with similar faults, {shares}" if has_lookalike else shares


def _list_notes(finding: Finding) -> list[str]:
    notes = []
    if finding.is_shared_limit:
        notes.append("sound designs share this limit")
    if finding.assumed:
        notes.append("it affects only assumed hosts")
    return notes
