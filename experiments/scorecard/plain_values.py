"""The decision of a scorecard as JSON."""

from typing import Any

from sengu.experiments.estimate.conclusion.record import Change, Conclusion, OptionStep
from sengu.experiments.scorecard.cautions import describe_caution


def conclusion_to_json(conclusion: Conclusion) -> dict[str, Any]:
    """Return the choice, the step that describes it, and the cautions."""
    step = conclusion.main.step
    return {
        "best": conclusion.best,
        "choice": conclusion.leader.name if conclusion.leader else None,
        "outcome": conclusion.outcome,
        "step": _step_to_json(step, conclusion.main.profile) if step else None,
        "cautions": [
            {"kind": caution.kind, "text": describe_caution(caution, conclusion)}
            for caution in conclusion.cautions
        ],
    }


def _step_to_json(step: OptionStep, profile: str) -> dict[str, Any]:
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
        None if value is None or value.is_undersampled else value.estimate
        for value in (change.before, change.after)
    )
    return {"metric": change.metric.number, "from": before, "to": after}
