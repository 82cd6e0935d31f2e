"""A kind of figure with the options that it takes; it refuses the others."""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.api.arguments import ArgumentError, as_list, read_choice
from sengu.experiments.figures.picture import NotDrawable, PlotTarget
from sengu.experiments.figures.plot_options import PlotOptions, ScorecardEdits
from sengu.experiments.figures.stored_study import StoredStudy
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import to_word

if TYPE_CHECKING:
    from matplotlib.axes import Axes


class FigureOption(NamedTuple):
    """The meaning of an option for one kind of figure, and its values if they are fixed."""

    meaning: str
    choices: Sequence[str] = ()


class FigureKind(NamedTuple):
    """A kind of figure.

    Attributes:
        description: what it shows, in one line.
        draw: the function that draws it.
        options: the options that only some kinds take, by their names in `Results.figure`.
        lacks: the options that all other kinds take, each with the reason why this one does not.
    """

    description: str
    draw: Callable[[StoredStudy, PlotTarget], Axes]
    options: Mapping[str, FigureOption] = frozendict()
    lacks: Mapping[str, str] = frozendict()


def check_options(kinds: Mapping[str, FigureKind], name: str, options: PlotOptions) -> None:
    """Raise ArgumentError or NotDrawable for an option that the named kind cannot use."""
    kind = kinds[name]
    for option, value in options.list_given().items():
        takers = [other for other, each in kinds.items() if option in each.options]
        if option in kind.lacks:
            raise ArgumentError(option, f"{name} {kind.lacks[option]}")

        if takers and name not in takers:
            problem = f"applies only to {join_words(takers)}, not to {name}"
            if option == "incident":  # The command line takes it as an argument.
                raise NotDrawable(f"an incident {problem}")
            raise ArgumentError(option, problem)

        if takers and (choices := kind.options[option].choices):
            read_choice(option, to_word(str(value)), choices)


def read_edits(rows: object, labels: object, intervals: bool) -> ScorecardEdits:
    """Check the arguments of a scorecard's figure that have these names; raises ArgumentError."""
    names = [] if rows is None else as_list(rows)
    if rows is not None and not (names and all(isinstance(name, str) for name in names)):
        raise ArgumentError("rows", "expected metrics and faults, such as ['downtime', 'down a']")
    if not isinstance(labels, Mapping | None):
        raise ArgumentError("labels", "expected a dict from the present labels to the new ones")

    distinct = dict.fromkeys(" ".join(str(name).split()) for name in names)
    texts = {str(key): str(text) for key, text in (labels or {}).items()}
    return ScorecardEdits(tuple(distinct), texts, intervals)
