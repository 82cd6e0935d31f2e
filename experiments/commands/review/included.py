"""``sengu review --include``: saved sweeps and comparisons, each in a section of its own."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.studies import add_outages, load_estimates, open_years
from sengu.experiments.commands.review.repeat_command import format_repeat_command
from sengu.experiments.commands.review.study_baseline import list_baseline_differences
from sengu.experiments.commands.run.metric_names import find_swept_metric
from sengu.experiments.errors import StudyRefused
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.context import read_context
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.phrases import join_words
from sengu.experiments.scorecard.building import ScorecardBuilder
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.storage import read_document

_FEW_ROWS: Final = 8
"""Heuristic: a scorecard with no more rows fills less than a third of a printed page."""


class IncludedStudy(NamedTuple):
    """The scorecard of a saved study, and how that study relates to the reviewed designs.

    Attributes:
        remarks: on the version that computed it.
        scope: its design and profiles, if those are not the review's first: ``under cloud-2015``.
        differences: from its baseline to the nearest reviewed design. With any, it is outdated.
        command: the command that repeats an outdated study; empty if there is none.
    """

    directory: Path
    scorecard: Scorecard
    remarks: list[str]
    scope: str = ""
    differences: Sequence[str] = ()
    command: str = ""

    @property
    def is_short(self) -> bool:
        """Whether it would leave a printed page of its own nearly empty."""
        return len(self.scorecard.grid.rows) <= _FEW_ROWS


def read_included(
    directory: Path,
    designs: Mapping[str, Design],
    profiles: Sequence[Profile],
    execution: Execution,
) -> IncludedStudy:
    """Open a study for a review of some designs, of which the first is today's.

    Raises ArgumentError unless it is a complete sweep or comparison.
    """
    result = _open_study(directory, execution)
    remarks = result.describe_methods()

    differences = {
        name: list_baseline_differences(result, design, profiles)
        for name, design in designs.items()
    }
    nearest = min(differences, key=lambda name: len(differences[name]))
    if differences[nearest]:
        return IncludedStudy(
            directory=directory,
            scorecard=_score(result, baseline="the baseline"),
            remarks=remarks,
            differences=differences[nearest],
            command=format_repeat_command(result, directory, designs[nearest], profiles),
        )

    is_of_today = nearest == next(iter(designs))
    scope = [] if is_of_today else [f"of “{nearest}”"]
    own_profiles = list(dict.fromkeys(point.profile_name for point in result.points))
    if own_profiles != [profiles[0].name]:
        scope.append(f"under {join_words(own_profiles)}")

    scorecard = _score(result, baseline="today" if is_of_today else "the baseline")
    return IncludedStudy(directory, scorecard, remarks, scope=" ".join(scope))


def _open_study(directory: Path, execution: Execution) -> StudyResult:
    try:
        read_document(directory)
        years = open_years(directory, execution)
    except StudyRefused as error:
        raise ArgumentError("include", str(error)) from None

    if len({point["design"] for point in years.document["points"]}) < 2:
        message = f"{directory} has one design; save a sweep or a comparison with --out"
        raise ArgumentError("include", message)

    result = load_estimates(years, read_context(directory), execution)
    if result.known_errors:
        raise ArgumentError("include", f"{directory}: {' '.join(result.known_errors)}")
    return add_outages(result)


def _score(result: StudyResult, baseline: str) -> Scorecard:
    """Return a study's scorecard, in which its unchanged design is called ``baseline``."""
    metrics = [find_swept_metric(name) for name in result.context.metrics]
    builder = ScorecardBuilder.of(result, SweptPoints.of(result), metrics)
    return replace(builder, names=replace(builder.names, baseline=baseline)).scorecard
