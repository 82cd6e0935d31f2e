"""The FMEA table as a figure: one row for each fault, one coloured cell for each harm."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import choose_title, ensure_height, set_footnote, set_heading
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
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.table import group_equal_outcomes, group_name
from sengu.experiments.fmea.wording import (
    PERSON,
    REPAIR,
    SOME_TIME,
    FaultRow,
    OutageDuration,
    fault_row,
    headline,
)
from sengu.experiments.study.analysis.materiality import MANY_WRITES

if TYPE_CHECKING:
    from matplotlib.axes import Axes

MAX_ROWS: Final = 40
"""The maximum number of rows that are drawn. Less harmful faults appear only in the table."""

LONGEST_NAME: Final = 48
"""The maximum length of a row label. A group with a longer name is labelled by its first fault."""

ROW_EMS: Final = 1.6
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


def plot_faults(
    outcomes: Sequence[FaultOutcome], ax: Axes, *, design: str, grow: bool = False
) -> Axes:
    """Draw a row for each harmful fault, with a cell for each consequence.

    Args:
        outcomes: the harmful faults, worst first. Faults with the same outcome share a row.
        ax: the axes to draw on, which are returned.
        design: the design's name, for the title.
        grow: resize the figure to fit the rows.

    Raises:
        NotDrawable: if no fault does harm.
    """
    groups = group_equal_outcomes(outcomes)
    if not groups:
        raise NotDrawable(f"no fault of {design} does harm")
    drawn = groups[:MAX_ROWS]
    with figure_style(em(ax)):
        ax.set_xlim(0, len(HEADS))
        ax.set_ylim(len(drawn), 0)
        ax.set_yticks([row + 0.5 for row in range(len(drawn))], [_label(group) for group in drawn])
        ax.tick_params(length=0, labeltop=True, labelbottom=False)
        ax.set_xticks([column + 0.5 for column in range(len(HEADS))], HEADS, weight="bold")
        for side in ax.spines.values():
            side.set_visible(False)
        for row, group in enumerate(drawn):
            for column, cell in enumerate(list_cells(group[0])):
                _draw_cell(ax, row, column, cell)
        summary = headline(outcomes, design)
        title = choose_title(summary, "The harm of each fault")
        set_heading(ax, title, "" if title == summary else summary)
        set_footnote(ax, _footnote(drawn, len(groups) - len(drawn)))
        if grow:
            ensure_height(ax, ROW_EMS * len(drawn), exactly=True)
    return ax


def list_cells(outcome: FaultOutcome) -> tuple[TableCell, ...]:
    """Return the cells of a fault, in the order of `HEADS`."""
    row = fault_row(outcome)
    varies = row.down.text != row.worst.text and row.worst.ends == SOME_TIME
    split = _duration_cell(row.two_masters, suffix=row.stores_suffix)
    loss_colour = LOST_WRITES if row.writes_lost >= MANY_WRITES else AT_RISK
    return (
        _duration_cell(row.worst, "up to " if varies else "", row.share_suffix),
        split._replace(colour=SPLIT_BRAIN) if split.text else split,
        TableCell(row.lost_writes_cell, loss_colour if row.lost_writes_cell else WHITE),
        _recovery_cell(row),
    )


def _duration_cell(duration: OutageDuration, prefix: str = "", suffix: str = "") -> TableCell:
    if not duration.ends:
        return TableCell("", WHITE)
    if duration.ends == PERSON:
        return TableCell(duration.text + suffix, DOWN)
    is_long = duration.ends == REPAIR or duration.seconds >= LONG_S
    return TableCell(prefix + duration.text + suffix, DEGRADED if is_long else AT_RISK)


def _recovery_cell(row: FaultRow) -> TableCell:
    if row.returns == "by a person":
        return TableCell("an operator must act", DOWN)
    if row.unprotected:
        return TableCell("unprotected", AT_RISK)
    return TableCell("" if row.returns == "never gone" else "recovered", WHITE)


def _draw_cell(ax: Axes, row: int, column: int, cell: TableCell) -> None:
    from matplotlib.patches import Rectangle

    box = Rectangle((column + 0.01, row + 0.04), 0.98, 0.92, facecolor=cell.colour, linewidth=0)
    ax.add_patch(box)
    ax.text(column + 0.5, row + 0.5, cell.text, ha="center", va="center", color=cell.foreground,
            fontsize="small")  # fmt: skip


def _label(group: Sequence[FaultOutcome]) -> str:
    name = group_name(group)
    fits = len(name) <= LONGEST_NAME or len(group) == 1
    return name if fits else f"{group[0].fault} and {len(group) - 1} more"


def _footnote(drawn: Sequence[Sequence[FaultOutcome]], left_out: int) -> str:
    note = "Each row shows the worst of several trials."
    if any(cell.text == "unprotected" for group in drawn for cell in list_cells(group[0])):
        note += " Unprotected: until an operator acts, the system may not survive another failure."
    return f"{note} {left_out} less harmful rows are omitted." if left_out else note
