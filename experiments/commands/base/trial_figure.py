"""Run one trial, and draw its timeline below a title with its impact."""

from dataclasses import replace
from typing import Final

from sengu.experiments.figures.labels import (
    choose_title,
)
from sengu.experiments.figures.picture import Picture, PlotTarget, to_picture
from sengu.experiments.figures.timeline import MAX_ROWS, NO_IMPACT, draw_timeline, harm_title
from sengu.experiments.phrases import abbreviate, capitalise_first
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig
from sengu.sim.clock import format_duration, to_seconds

_MAX_FAULTS: Final = 4
"""The number of faults that a footnote has room for."""


def draw_trial(
    config: TrialConfig,
    design_title: str,
    target: PlotTarget,
    rows: int = MAX_ROWS,
    which: str = "",
) -> Picture:
    """Run a trial and draw its timeline, titled with its impact, its faults and ``which`` it is."""
    trial, timeline = record_timeline(config)

    title = _write_trial_title(trial)
    source = f"{abbreviate(design_title)}: {_describe_faults(config)}"
    if which:
        source += f" ({which})"

    from_fault = replace(timeline, origin_s=to_seconds(trial.fault_ns))
    ax = draw_timeline(
        from_fault, target, title=capitalise_first(title), rows=rows, shorten=True, source=source
    )
    return to_picture(ax, source)


def _write_trial_title(trial: Trial) -> str:
    """Describe the impact of a trial. A split brain that outlasts it has no duration."""
    service = trial.world.service
    downtime_s = trial.total_downtime_s
    split_brain_s = trial.class_seconds().get("split-brain", 0.0)
    writes_lost = sum(harm.lost for harm in harm_of(trial))

    endings = []
    if service.failing_applications:
        endings.append("not recovered")
    if service.availability_class == "split-brain":
        split_brain_s = 0.0
        endings.append("two masters remain")

    titles = []
    for brief in (False, True):
        harms = harm_title(
            downtime_s, split_brain_s, writes_lost, trial.downtime_by_share_s, brief=brief
        )
        ended = [] if endings and harms == NO_IMPACT else [harms]
        titles.append("; ".join([*ended, *endings]))
    return choose_title(*titles)


def _describe_faults(config: TrialConfig) -> str:
    """Describe the faults of a trial, in the syntax of ``--fault``."""
    descriptions = []
    for fault in config.faults:
        text = f"{fault.kind} {fault.target} at {format_duration(fault.at_ns)}"
        if fault.lasts_ns:
            text += f" for {format_duration(fault.lasts_ns)}"
        descriptions.append(text)
    if len(descriptions) > _MAX_FAULTS:
        descriptions[_MAX_FAULTS - 1 :] = [f"{len(descriptions) - _MAX_FAULTS + 1} more faults"]
    return "; ".join(descriptions)
