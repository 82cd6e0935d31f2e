"""The table of single faults as a figure, with a coloured cell for each harm."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Rectangle

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.labels import apply_layout, choose_title, set_footnote, set_heading
from sengu.experiments.figures.palette import (
    AT_RISK,
    DEGRADED,
    DOWN,
    LOST_WRITES,
    SPLIT_BRAIN,
    WHITE,
    text_colour,
)
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.text_size import wrap_text
from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.outcomes.durations import NO_TIME, PERSON, REPAIR, SOME_TIME
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FaultResult
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.result_words import (
    write_duration,
    write_lost_writes,
    write_share_suffix,
    write_stores_suffix,
    write_worst_outage,
)
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import abbreviate, pluralise
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.text.outcomes.headline import headline

LONGEST_NAME: Final = 48
"""The maximum length of a row label. A group with a longer name is labelled by its first fault."""

ROW_EMS: Final = 2.8
"""The height of a row, relative to the font size."""

HEADS: Final = ("Downtime", "Split brain", "Lost writes", "Afterwards")


class TableCell(NamedTuple):
    """The text and fill colour of a cell."""

    text: str
    colour: str

    @property
    def foreground(self) -> str:
        """The colour of the cell's text."""
        return text_colour(self.colour)


EMPTY_CELL: Final = TableCell("", WHITE)
UNPROTECTED_CELL: Final = TableCell("unprotected", AT_RISK)


def plot_faults(
    cases: Sequence[FaultCase], ax: Axes, *, design: str, rows: int, grow: bool = False
) -> Axes:
    """Draw a row for each harmful fault, with a cell for each consequence.

    Args:
        cases: the harmful rows, worst first. Faults with the same outcome share a row.
        ax: the axes to draw on, which are returned.
        design: the design's name, for the title.
        rows: the maximum number of rows.
        grow: enlarge the figure to fit the rows.

    Raises:
        NotDrawable: if no fault does harm.
    """
    groups = _group_equal(cases)
    if not groups:
        raise NotDrawable(f"no fault of {design} does harm")
    drawn = groups[:rows]

    with figure_style(em(ax)):
        _set_up_grid(ax, row_labels=[_label(group) for group in drawn])
        titles = [headline(_select_worst(cases), subject) for subject in (design, "The design")]
        set_heading(ax, choose_title(*titles, "The most harmful faults"))
        notes = _list_notes(drawn, omitted_count=len(groups) - len(drawn))
        set_footnote(ax, *notes, source=f"Design: {abbreviate(design, 80)}.")
        if grow:
            fit_rows(ax, ROW_EMS)
        apply_layout(ax)

        for row, group in enumerate(drawn):
            for column, cell in enumerate(list_cells(group[0].outcome)):
                _draw_cell(ax, row, column, cell)
    return ax


def _set_up_grid(ax: Axes, row_labels: Sequence[str]) -> None:
    """Make the axes a table in which each cell is a unit square, with the first row on top."""
    name_rows(ax, row_labels)
    ax.set_xlim(0, len(HEADS))
    ax.tick_params(length=0, labeltop=True, labelbottom=False, labelsize=em(ax))
    ax.set_xticks([column + 0.5 for column in range(len(HEADS))], HEADS, weight="bold")
    ax.spines[:].set_visible(False)


def list_cells(outcome: FaultOutcome) -> tuple[TableCell, ...]:
    """Return the cells of a fault, in the order of `HEADS`."""
    row = summarise(outcome)
    return (
        _downtime_cell(row),
        _split_brain_cell(row, outcome),
        _lost_writes_cell(row, outcome),
        _recovery_cell(row),
    )


def _downtime_cell(row: FaultResult) -> TableCell:
    """Return the downtime of the worst trial; "up to" marks that the median trial differs."""
    worst = row.worst_outage
    if worst.ends == NO_TIME:
        return EMPTY_CELL

    text = write_worst_outage(row) + write_share_suffix(row)
    if worst.ends == SOME_TIME and write_duration(row.median_outage) != write_duration(worst):
        text = f"up to {text}"

    if worst.ends == PERSON:
        return TableCell(text, DOWN)
    is_long = worst.ends == REPAIR or worst.seconds >= LONG_S
    return TableCell(text, DEGRADED if is_long else AT_RISK)


def _split_brain_cell(row: FaultResult, outcome: FaultOutcome) -> TableCell:
    if row.worst_split_brain.ends == NO_TIME:
        return EMPTY_CELL
    return TableCell(
        write_duration(row.worst_split_brain) + write_stores_suffix(outcome), SPLIT_BRAIN
    )


def _lost_writes_cell(row: FaultResult, outcome: FaultOutcome) -> TableCell:
    if not row.most_writes_lost:
        return EMPTY_CELL
    colour = LOST_WRITES if row.most_writes_lost >= MANY_WRITES else AT_RISK
    return TableCell(write_lost_writes(outcome), colour)


def _recovery_cell(row: FaultResult) -> TableCell:
    if row.recovery == "by a person":
        return TableCell("an operator must act", DOWN)
    if row.is_unprotected:
        return UNPROTECTED_CELL
    if row.recovery == "never gone":
        return EMPTY_CELL
    return TableCell("recovered", WHITE)


def _draw_cell(ax: Axes, row: int, column: int, cell: TableCell) -> None:
    box = Rectangle((column + 0.01, row - 0.46), 0.98, 0.92, facecolor=cell.colour, linewidth=0)
    ax.add_patch(box)
    ax.text(
        column + 0.5,
        row,
        "\n".join(wrap_text(cell.text, ax.bbox.width / len(HEADS), ax)),
        ha="center",
        va="center",
        color=cell.foreground,
        in_layout=False,
    )


def _select_worst(cases: Sequence[FaultCase]) -> list[FaultOutcome]:
    """Return each fault in its worst placement, which comes first."""
    worst: dict[str, FaultOutcome] = {}
    for outcome, _ in cases:
        worst.setdefault(outcome.fault, outcome)
    return list(worst.values())


def _group_equal(cases: Sequence[FaultCase]) -> list[list[FaultCase]]:
    """Group the faults of one kind and placement whose cells are equal."""
    groups: dict[object, list[FaultCase]] = {}
    for case in cases:
        key = _name_kind(case.outcome), case.placement, list_cells(case.outcome)
        groups.setdefault(key, []).append(case)
    return list(groups.values())


def _name_kind(outcome: FaultOutcome) -> str:
    """Return a fault's name without its last target: ``kill``, ``down a01, then kill``."""
    *earlier, last = outcome.mode.faults
    return ", then ".join([*(fault.name for fault in earlier), last.kind])


def _label(group: Sequence[FaultCase]) -> str:
    """Return the label of some faults with equal outcomes: ``kill a1@a01, a2@a02``."""
    first, placement = group[0]
    targets = ", ".join(case.outcome.mode.faults[-1].target for case in group)
    name = f"{_name_kind(first)} {targets}"
    if len(name) > LONGEST_NAME and len(group) > 1:
        name = f"{first.fault} and {len(group) - 1} more"
    return placement.qualify(name, names_stores=first.several_stores)


def _list_notes(drawn: Sequence[Sequence[FaultCase]], omitted_count: int) -> Iterator[str]:
    if omitted_count:
        yield f"Omitted: {pluralise(omitted_count, 'less harmful row')}."
    yield "Each row shows the worst of several trials."
    if any(UNPROTECTED_CELL in list_cells(group[0].outcome) for group in drawn):
        yield "Unprotected: the system may not survive another failure."
