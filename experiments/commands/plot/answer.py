"""Validate the options of `sengu plot`, draw the figure and save it."""

from collections.abc import Iterable, Sequence
from pathlib import Path

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.arguments import ArgumentError, report_write_errors
from sengu.experiments.commands.base.studies import add_outages, open_years
from sengu.experiments.commands.run.figure_options import check_options
from sengu.experiments.commands.run.figures import KINDS, OF_CHOICES, OF_WHOLE_YEARS, draw_figure
from sengu.experiments.display.progress import print_status_once
from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.errors import StudyRefused
from sengu.experiments.estimate.annual_tables import estimate_study
from sengu.experiments.estimate.context import read_context
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.figures.picture import NotDrawable, make_target, save
from sengu.experiments.figures.plot_options import PlotOptions
from sengu.experiments.study.storage import read_document
from sengu.sim.suggestions import did_you_mean


class PlotResult(Answer):
    """The files to which the figure was saved."""

    def __init__(self, paths: Sequence[Path]) -> None:
        self.paths = paths

    def parts(self) -> Iterable[str]:
        return (Verbatim(f"wrote {path}") for path in self.paths)

    def json(self) -> object:
        return {"written": [*map(str, self.paths)]}


def plot_study(
    kind: str, directory: Path, options: PlotOptions, size: str, out: Sequence[Path]
) -> PlotResult:
    """Draw a figure of a finished study, and save it to each path in ``out``."""
    if kind not in KINDS:
        hint = did_you_mean(kind, list(KINDS)) or f"; choose from {', '.join(KINDS)}"
        raise NotDrawable(f"unknown figure '{kind[:60]}'{hint}")
    check_options(KINDS, kind, options)  # Before the study is read, which may simulate.
    try:
        target = make_target(None, size)
    except ValueError as error:
        raise ArgumentError("size", str(error)) from None
    result = _open_result(kind, directory, options)
    figure = draw_figure(kind, result, options, target)
    for note in result.describe_version():
        print_status_once(note)
    for path in out:
        with report_write_errors("out", path):
            save(figure, path)
    return PlotResult(out)


def _open_result(kind: str, directory: Path, options: PlotOptions) -> StudyResult:
    """Read the estimates that a figure needs; raises NotDrawable without a complete study."""
    try:
        read_document(directory)
        years = open_years(directory)
    except StudyRefused as error:
        raise NotDrawable(str(error)) from None
    context = read_context(directory).with_threshold(options.long_split_brain_s)
    if kind in OF_WHOLE_YEARS:
        return StudyResult.from_years(years, context)
    result = estimate_study(years, context)
    return add_outages(result) if kind in OF_CHOICES else result
