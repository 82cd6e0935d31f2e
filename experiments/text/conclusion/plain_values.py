"""A conclusion as JSON."""

from typing import Any

from sengu.experiments.text.conclusion.facts import describe_caution
from sengu.experiments.text.conclusion.names import Names
from sengu.experiments.text.conclusion.text import write_conclusion
lazy from sengu.experiments.estimate.conclusion.record import Change, Conclusion, Step


def conclusion_to_json(conclusion: Conclusion) -> dict[str, Any]:
    """Return the choice, the step that describes it, the cautions and the text."""
    names = Names(conclusion)
    step = conclusion.main.step
    return {
        "best": conclusion.best,
        "choice": conclusion.leader.name if conclusion.leader else None,
        "outcome": conclusion.outcome,
        "step": _step_to_json(step, conclusion.main.profile) if step else None,
        "cautions": [
            {"kind": caution.kind, "text": describe_caution(caution, names)}
            for caution in conclusion.cautions
        ],
        "text": write_conclusion(conclusion),
    }


def _step_to_json(step: Step, profile: str) -> dict[str, Any]:
    return {
        "from": step.start.name,
        "to": step.end.name,
        "profile": profile,
        "gains": [_change_to_json(change) for change in step.gains],
        "costs": [_change_to_json(change) for change in step.costs],
        "possible_costs": [_change_to_json(change) for change in step.doubts],
        "more_hosts": step.hosts,
        "more_sites": step.sites,
        "fatal_losses": [loss._asdict() for loss in step.fatal],
        "survived_losses": [loss._asdict() for loss in step.survived],
    }


def _change_to_json(change: Change) -> dict[str, Any]:
    """Return a change; a level is None if it is unknown, or if an outage outlasts its trials."""
    before, after = (
        None if value is None or value.needed else value.estimate
        for value in (change.before, change.after)
    )
    return {"metric": change.metric.number, "from": before, "to": after}
