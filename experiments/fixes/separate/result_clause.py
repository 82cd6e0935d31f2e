"""Describe what a finding's fault does after its fix."""

from __future__ import annotations

from sengu.experiments.fmea.differences.changes import worsened_harm
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.fmea.trials.clauses import describe_effect, describe_outage
from sengu.experiments.fmea.trials.consequences import LONG_S
from sengu.experiments.fmea.trials.fault_row import fault_row
from sengu.experiments.fmea.trials.survey import FaultOutcome
from sengu.experiments.phrases import join_words


def describe_result(finding: Finding, after: FaultOutcome) -> str:
    """Describe the effect of a finding's fault after a change, as a clause."""
    before = finding.outcome
    if finding.harm == "lost redundancy":
        return "redundancy usually returns" if after.unprotected else "redundancy returns by itself"
    if finding.harm == "outage":
        return _describe_wait(before, after)
    if finding.harm == "lost writes":
        return _append_outage(describe_effect(after, "lost writes"), before, after)

    fixed_stores = [store for store in before.two_masters_of if store not in after.two_masters_of]
    if fixed_stores and not fault_row(after).two_masters.is_brief:
        return f"{join_words(fixed_stores)} has one master; the other stores need their own fix"
    return _append_outage(_describe_masters(after), before, after)


def _describe_wait(before: FaultOutcome, after: FaultOutcome) -> str:
    row = fault_row(after)
    outage = describe_outage(after)
    if row.down.is_brief and not row.worst.is_brief:
        outage = f"the wait is usually {row.down.text or 'negligible'}, but {outage}"
    if worsened_harm(before, after) == "lost writes":
        return f"{outage}, but {describe_effect(after, 'lost writes')}"
    return outage


def _describe_masters(after: FaultOutcome) -> str:
    row = fault_row(after)
    if not row.two_masters.ends:
        if row.writes_lost:
            return f"there is only one master, but {describe_effect(after, 'lost writes')}"
        if min(trial.masterless_s for trial in after.trials) >= LONG_S:
            return "there is no second master"
    return describe_effect(after, "split brain")


def _append_outage(clause: str, before: FaultOutcome, after: FaultOutcome) -> str:
    outage = describe_outage(after)
    if fault_row(after).worst.is_brief:
        return f"{clause}, and {outage}"
    if worsened_harm(before, after) != "outage":
        return f"{clause}; as before, {outage}"

    conjunction = "and" if ", but " in clause else "but"  # Avoid a second "but".
    return f"{clause}, {conjunction} {outage}"
