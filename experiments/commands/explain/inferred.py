"""The "Inferred" part of a report: hypotheses with their evidence, and advice."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from sengu.experiments.commands.explain.advice import Advice
from sengu.experiments.commands.explain.causes import LIKELY, LOGGED, POSSIBLE, describe_cause
from sengu.experiments.commands.explain.faults import Clue, InferredFault
from sengu.experiments.commands.explain.incidents import MIN_OUTAGE_S, Incident
from sengu.experiments.commands.explain.local_time import LocalTime
from sengu.experiments.config_files.assembly.instructions import spell_option
from sengu.experiments.config_files.base.instructions import read_duration
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_elapsed


def summarise_cause(incident: Incident) -> str:
    """Return the inferred cause in one sentence."""
    if incident.main is None:
        return "Cause: cannot be determined from the logs."
    other_count = len(incident.faults) - 1
    suffix = f"; {pluralise(other_count, 'other fault')} below" if other_count else ""
    subject = "cause" if incident.affects_writes else "fault"
    return f"Inferred {subject}: {_describe_fault(incident.main)}{suffix}."


def _describe_fault(fault: InferredFault) -> str:
    best = fault.cause
    if best.sure >= LIKELY:
        return f"{'' if best.sure == LOGGED else 'probably '}{describe_cause(best)}"
    candidates = [
        hypothesis.cause for hypothesis in fault.hypotheses if hypothesis.cause.sure >= POSSIBLE
    ] or [best]
    return f"cannot tell; possibly {', or '.join(map(describe_cause, candidates))}"


def list_inferences(incident: Incident, clock: LocalTime) -> Iterator[tuple[str, list[str]]]:
    """Yield a sentence for each fault, with the evidence for and against its hypotheses."""
    for fault in incident.faults:
        best = fault.hypotheses[0]
        details = [f"For: {_format_evidence(best.support, clock)}."]
        details += [f"Against: {_format_evidence(best.against, clock)}."] * bool(best.against)
        for other in fault.hypotheses[1:]:
            if other.cause.sure < POSSIBLE:
                evidence = _format_evidence(other.against, clock)
                details.append(f"Less likely: {describe_cause(other.cause)}. Against: {evidence}.")
        role = "Main fault" if fault is incident.main and len(incident.faults) > 1 else "Fault"
        score = f"heuristic score {best.cause.sure:g}"
        yield (
            f"{role}, first seen at {clock.time(fault.at_s)}: {_describe_fault(fault)} ({score}).",
            details,
        )
    for hypothesis in incident.rejected:
        evidence = _format_evidence(hypothesis.against, clock)
        yield f"A hypothesis ({hypothesis.cause.kind}) was rejected: {evidence}.", []
    if not incident.faults and not incident.rejected:
        yield "No server log line points to a fault.", []
    if incident.lost:
        yield "The master restarted empty and a replica copied it, so earlier writes are lost.", []
    if incident.cause.kind == "network cut" and "promoted" in incident.moments:
        yield "If clients still reached the old primary, writes that it accepted may be lost.", []
    if incident.unseen:
        yield (
            f"No log could be matched to {join_words(incident.unseen)}; evidence may be missing.",
            [],
        )


def _format_evidence(clues: Sequence[Clue], clock: LocalTime) -> str:
    return "; ".join(
        f"{text} ({clock.time(event.at_s)}, {event.position})" if event else text
        for text, event in clues
    )


def describe_advice(advice: Advice) -> str:
    """Describe a recommended change, and its simulated effect."""
    if advice.down_s is None:
        return f"Look at {advice.setting} ({advice.file}): {advice.why}."
    change = f"{advice.setting} {advice.better}".strip()
    was = "" if advice.was in ("not set", "none", "set") else advice.was
    if advice.changes and read_duration(advice.better) is not None:
        settings = [setting.split("=") for setting in advice.changes]
        change = join_words([spell_option(path.split("."), value) for path, value in settings])
        was = spell_option(settings[0][0].split("."), was).rpartition(" ")[2] * (not settings[1:])
    instead = f" instead of {was}" * bool(was)
    effect = f"the outage lasts about {format_elapsed(advice.down_s)}"
    if advice.lost is not None:
        effect = f"{'no' if advice.lost < 1 else 'fewer'} acknowledged writes are lost"
    elif advice.down_s < MIN_OUTAGE_S:
        effect = "there is no outage"
    return f"In a simulation with {change}{instead} ({advice.file}), {effect}: {advice.why}."
