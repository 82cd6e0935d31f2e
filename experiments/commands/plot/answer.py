"""Validate the options of `sengu plot`, draw the figure and save it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.arguments import ArgumentError, writing_to
from sengu.experiments.api.display import Verbatim
from sengu.experiments.commands.run.figures import KINDS, METRICS, figure_of
from sengu.experiments.figures.picture import NotDrawable, place_of, save
from sengu.experiments.figures.stored_study import Choice
from sengu.experiments.spec.phrases import join_words
from sengu.models.base.spec.quantities import did_you_mean


class Plotted(Answer):
    """The files to which the figure was saved."""

    def __init__(self, places: Sequence[Path]) -> None:
        self.places = places

    def parts(self) -> Iterable[str]:
        return (Verbatim(f"wrote {path}") for path in self.places)

    def json(self) -> object:
        return {"written": [*map(str, self.places)]}


def plot_study(
    kind: str, directory: Path, choice: Choice, size: str, out: Sequence[Path]
) -> Plotted:
    """Draw a figure of a finished study, and save it to each path in ``out``."""
    if kind not in KINDS:
        hint = did_you_mean(kind, list(KINDS)) or f"; there are {', '.join(KINDS)}"
        raise NotDrawable(f"there is no figure '{kind[:60]}'{hint}")
    for option, value, kinds in (
        ("ID", choice.incident, ("timeline", "names")),
        ("--rows", choice.rows, ("timeline", "names")),
        ("--by", choice.by, ("waterfall", "curve")),
        ("--metric", choice.metric, tuple(METRICS)),
    ):
        if value is not None and kind not in kinds:
            raise NotDrawable(f"{option} is for {join_words(kinds)}; it has no effect on {kind}")
    try:
        place = place_of(None, size)
    except ValueError as error:
        raise ArgumentError("size", str(error)) from None
    figure = figure_of(kind, directory, choice, place)
    for path in out:
        with writing_to("out", path):
            save(figure, path)
    return Plotted(out)
