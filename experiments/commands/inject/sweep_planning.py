"""Plan the trials of ``inject --vary``: the same seeds for each combination of the values."""

from collections.abc import Sequence
from math import prod
from typing import Final, NamedTuple

from sengu.experiments.api.argument_types import Varied
from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
    attribute_errors_to,
    read_duration,
    read_integer,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile, caption_design
from sengu.experiments.commands.base.current_values import find_current
from sengu.experiments.commands.base.variations import read_variations, refuse_conflicts
from sengu.experiments.commands.inject.planning import MAX_TRIALS, plan_trials
from sengu.experiments.estimate.analysis.sweep.grid import GridPoint, Variation, list_points
from sengu.experiments.phrases import abbreviate
from sengu.experiments.simulation.trials.fault_script import remove_duration, set_duration
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.text.parameter_names import FAULT_LASTS

MAX_POINTS: Final = 100
"""Heuristic: more rows fit no table or figure, and their trials take minutes."""


class PlannedPoint(NamedTuple):
    """A combination of values, and its trials. See `FaultPoint` for ``is_current``."""

    swept: GridPoint
    design: Design
    configs: Sequence[TrialConfig]
    is_current: bool


class SweepPlan(NamedTuple):
    """The points of a sweep, the paths that it varies, and its design and faults in words."""

    points: Sequence[PlannedPoint]
    paths: Sequence[str]
    subject: str


def plan_sweep(
    source: DesignLike,
    faults: str | Sequence[str],
    vary: Varied,
    *,
    trials: int,
    until: str | None,
    seed: int,
    settings: Sequence[str],
    profile: ProfileLike | None,
) -> SweepPlan:
    """Validate every point, and return its trials. Arguments and errors are those of `inject`."""
    variations = read_variations(vary)
    paths = [variation.path for variation in variations]
    _check_variations(variations)
    refuse_conflicts(settings, paths)
    grid = list_points(variations)
    read_integer("trials", trials, 1, MAX_TRIALS // len(grid))

    base = Design.of(source)
    texts = [str(fault) for fault in as_list(faults)]
    of_design = [variation for variation in variations if variation.path != FAULT_LASTS]
    current = find_current(base, Profile.of(profile or "no-faults"), of_design, settings)

    points = []
    for swept in grid:
        changes = dict(zip(paths, swept.settings, strict=True))
        lasts = changes.pop(FAULT_LASTS, None)
        with attribute_errors_to("--vary", paths):
            design, configs = plan_trials(
                base,
                _apply_duration(texts, lasts) if lasts else texts,
                trials=trials,
                until=until,
                seed=seed,
                settings=[*settings, *changes.values()],
                profile=profile,
            )
        values = dict(zip(paths, swept.values.values(), strict=True))
        is_current = bool(changes) and all(values[path] == current.get(path) for path in changes)
        points.append(PlannedPoint(swept, design, configs, is_current))

    script = "; ".join(map(remove_duration, texts) if FAULT_LASTS in paths else texts)
    caption = caption_design(base, settings) or base.title
    return SweepPlan(points, paths, f"{abbreviate(caption, 60)}: {script}")


def _check_variations(variations: Sequence[Variation]) -> None:
    """Raise ArgumentError for a path without effect, a repetition, or too many points."""
    paths = [variation.path for variation in variations]
    for variation in variations:
        path = variation.path[:60]
        block, _, _ = path.partition(".")
        if block in ("fault", "faults") and path != FAULT_LASTS:
            raise ArgumentError("vary", f"'{path}': of a fault, only {FAULT_LASTS} can vary")
        if block == "profile" and not path.startswith("profile.people"):
            raise ArgumentError("vary", f"'{path}': of a profile, a trial uses only profile.people")
        if paths.count(variation.path) > 1:
            raise ArgumentError("vary", f"'{path}' is given twice")
        if not variation.values or len(set(variation.values)) < len(variation.values):
            raise ArgumentError("vary", f"'{path}': expected values that differ")

    count = prod(len(variation.values) for variation in variations)
    if count > MAX_POINTS:
        raise ArgumentError("vary", f"{count:,} combinations; at most {MAX_POINTS} are run at once")


def _apply_duration(faults: Sequence[str], setting: str) -> str:
    """Return the only fault, with the duration of a setting such as ``fault.lasts=10s``."""
    if len(faults) != 1:
        problem = f"{FAULT_LASTS} needs exactly one fault, not {len(faults)}"
        raise ArgumentError("vary", problem)

    duration = setting.removeprefix(f"{FAULT_LASTS}=")
    try:
        read_duration(FAULT_LASTS, duration)
        return set_duration(faults[0], duration)
    except ValueError as error:
        raise ArgumentError("vary", str(error)) from None
