"""The command that repeats an outdated sweep or comparison with the reviewed design."""

from collections.abc import Sequence
from pathlib import Path

from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.review.inputs import name_inputs
from sengu.experiments.commands.review.study_baseline import find_profile, is_applicable, read_swept
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.spec.shipped import Kind, shipped
from sengu.experiments.study.plan import StudyPoint
from sengu.models.base import local_shell
from sengu.models.script.blocks import format_script_options
from sengu.sim.clock import YEAR_NS, format_duration, from_seconds


def format_repeat_command(
    result: StudyResult, directory: Path, design: Design, profiles: Sequence[Profile]
) -> str:
    """Return the command that replaces a study; empty if it does not apply to the design."""
    if not result.points:
        return ""

    if result.points[0].values:
        command = "sweep"
        designs = [design]
        varied = _format_variations(result, design, find_profile(result.points[0], profiles))
        if not varied:
            return ""
    else:
        command = "compare"
        designs = [design, *_find_rivals(result, design)]
        varied = []
        if len(designs) < 2:
            return ""

    by_profile = {point.profile_name: point for point in result.points}
    rates = [_find_rates(point, design, profiles) for point in by_profile.values()]
    if not all(rates):
        return ""

    inputs = name_inputs(designs, list(filter(None, rates)))
    words = ["sengu", command, *inputs.arguments, *varied, *_format_run_options(result)]
    words += ["--out", str(directory), "--force"]
    scripts = format_script_options(each.spec for each in designs)
    return " && ".join([*inputs.preparations, local_shell.join(words)]) + scripts


def _format_variations(result: StudyResult, design: Design, profile: Profile | None) -> list[str]:
    """Return the options ``--vary`` and ``--metric``; none unless the design has those paths."""
    variations = read_swept(result, design, profile)
    if not is_applicable([f"{each.path}={each.values[0]}" for each in variations], design, profile):
        return []

    words = []
    for variation in variations:
        words += ["--vary", f"{variation.path}={','.join(variation.values)}"]
    if words and result.context.metrics:
        words += ["--metric", ",".join(result.context.metrics)]
    return words


def _find_rivals(result: StudyResult, design: Design) -> list[Design]:
    """Return the other designs of a comparison; none unless all of them can be found."""
    _, *names = dict.fromkeys(point.design_name for point in result.points)
    sources = [_find_source("design", name, design) for name in names if name != design.name]
    return [Design.of(source) for source in sources] if all(sources) else []


def _find_rates(point: StudyPoint, design: Design, profiles: Sequence[Profile]) -> Profile | None:
    if reviewed := find_profile(point, profiles):
        return reviewed

    source = _find_source("profile", point.profile_name, design)
    return Profile.of(source) if source else None


def _find_source(kind: Kind, name: str, design: Design) -> str:
    """Return the argument for an input, of which a study stores only the name; empty if none.

    It is a file beside the reviewed design or in the working directory, or else a shipped one.
    """
    directories = [Path()]
    if design.file:
        directories.insert(0, design.file.parent)

    for directory in directories:
        for suffix in (".yaml", ".yml"):
            file = directory / f"{name}{suffix}"
            if file.is_file():
                return str(file)
    return name if name in shipped(kind) else ""


def _format_run_options(result: StudyResult) -> list[str]:
    study = result.study
    assert study is not None

    words = []
    if study.estimator != "annual" and study.precision is None:
        words += ["--years", str(study.replications)]
    if study.seed:
        words += ["--seed", str(study.seed)]
    if study.horizon_ns != YEAR_NS:
        words += ["--horizon", format_duration(study.horizon_ns)]
    if result.long_split_brain_s != LONG_SPLIT_BRAIN_S:
        words += ["--long-split-brain", format_duration(from_seconds(result.long_split_brain_s))]
    return words
