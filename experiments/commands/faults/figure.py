"""Each fault of a design against its consequences: what one must know is in the fields."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import ensure_height, set_footnote, set_heading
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
from sengu.experiments.figures.style import house_style
from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.table import alike, name_of
from sengu.experiments.fmea.wording import (
    PERSON,
    REPAIR,
    SOME_TIME,
    FaultRow,
    OutageDuration,
    fault_row,
    headline,
)

if TYPE_CHECKING:
    from matplotlib.axes import Axes

MOST_ROWS: Final = 40
"""The others are less bad; the table has them."""

LONGEST_NAME: Final = 48
"""In letters; of faults that are alike, only the first is named if the line would be longer."""

ROW_EMS: Final = 1.6
"""The height of a line, by the size of letters."""

HEADS: Final = (
    "users are\nnot served",
    "two masters\naccept writes",
    "acknowledged\nwrites lost",
    "afterwards",
)


class TableCell(NamedTuple):
    """One consequence of one fault: its words and its colour."""

    text: str
    colour: str

    @property
    def ink(self) -> str:
        """The colour of its words."""
        return text_colour(self.colour)


def plot_faults(
    findings: Sequence[FaultOutcome], ax: Axes, *, design: str, grow: bool = False
) -> Axes:
    """Draws a line for each fault that does harm, with a field for each consequence.

    Args:
        findings: those that do harm, the worst first. Faults that are alike share a line.
        ax: where to draw; returned.
        design: its name, for the title.
        grow: make the figure as high as the lines.

    Raises:
        NotDrawable: if no fault does harm.
    """
    groups = alike(findings)
    if not groups:
        raise NotDrawable(f"no fault of {design} does harm")
    shown = groups[:MOST_ROWS]
    with house_style(em(ax)):
        ax.set_xlim(0, len(HEADS))
        ax.set_ylim(len(shown), 0)
        ax.set_yticks([row + 0.5 for row in range(len(shown))], [_label(one) for one in shown])
        ax.set_xticks([column + 0.5 for column in range(len(HEADS))], HEADS)
        ax.tick_params(length=0, labeltop=True, labelbottom=False)
        for side in ax.spines.values():
            side.set_visible(False)
        for row, group in enumerate(shown):
            for column, field in enumerate(fields(group[0])):
                _draw(ax, row, column, field)
        set_heading(ax, headline(findings, design))
        set_footnote(ax, _note(len(groups) - len(shown)))
        if grow:
            ensure_height(ax, ROW_EMS * len(shown), exactly=True)
    return ax


def fields(finding: FaultOutcome) -> tuple[TableCell, ...]:
    """The consequences of a fault, in the order of `HEADS`."""
    said = fault_row(finding)
    varies = said.down.text != said.worst.text and said.worst.ends == SOME_TIME
    split = _time(said.two_masters, after=said.rivals)
    many = LOST_WRITES if said.writes_lost >= MANY_WRITES else AT_RISK
    return (
        _time(said.worst, "up to " if varies else "", said.partly),
        split._replace(colour=SPLIT_BRAIN) if split.text else split,
        TableCell(said.lost, many if said.lost else WHITE),
        _afterwards(said),
    )


def _time(wait: OutageDuration, before: str = "", after: str = "") -> TableCell:
    if not wait.ends:
        return TableCell("", WHITE)
    if wait.ends == PERSON:
        return TableCell(wait.text + after, DOWN)
    is_long = wait.ends == REPAIR or wait.seconds >= LONG_S
    return TableCell(before + wait.text + after, DEGRADED if is_long else AT_RISK)


def _afterwards(said: FaultRow) -> TableCell:
    if said.returns == "by a person":
        return TableCell("an operator must act", DOWN)
    if said.unprotected:
        return TableCell("unprotected", AT_RISK)
    return TableCell("" if said.returns == "never gone" else "well", WHITE)


def _draw(ax: Axes, row: int, column: int, field: TableCell) -> None:
    from matplotlib.patches import Rectangle

    box = Rectangle((column + 0.01, row + 0.04), 0.98, 0.92, facecolor=field.colour, linewidth=0)
    ax.add_patch(box)
    ax.text(column + 0.5, row + 0.5, field.text, ha="center", va="center", color=field.ink,
            fontsize="small")  # fmt: skip


def _label(group: Sequence[FaultOutcome]) -> str:
    name = name_of(group)
    few = len(name) <= LONGEST_NAME or len(group) == 1
    return name if few else f"{group[0].fault} and {len(group) - 1} more"


def _note(left_out: int) -> str:
    note = (
        "The worst of several trials of each fault. Unprotected: the next failure may not be "
        "survived until an operator acts."
    )
    return f"{note} {left_out} lines with less harm are left out." if left_out else note
