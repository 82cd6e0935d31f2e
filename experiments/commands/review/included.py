"""``sengu review --include``: saved sweeps and comparisons, each on a page of its own."""

from pathlib import Path
from typing import NamedTuple

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.commands.base.studies import load_estimates, open_years
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.errors import StudyRefused
from sengu.experiments.estimate.context import read_context
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.storage import read_document


class IncludedStudy(NamedTuple):
    """The scorecard of a saved study, and any remarks on the version that computed it."""

    directory: Path
    scorecard: Scorecard
    remarks: list[str]


def read_included(directory: Path, execution: Execution) -> IncludedStudy:
    """Open a study; raises ArgumentError unless it is a complete sweep or comparison."""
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
    return IncludedStudy(directory, Results(result).scorecard, result.describe_methods())
