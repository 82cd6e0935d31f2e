"""The columns, rows and cells of a scorecard, with the texts that every output shows."""

from collections.abc import Mapping, Sequence
from typing import Final, Literal, NamedTuple

from sengu.experiments.outcomes.comparison import Mark
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.results.statistics.interval import Interval

MAX_COLUMNS: Final = 6
"""Heuristic: more columns suit neither a slide nor a terminal."""

DASH: Final = "\N{EN DASH}"
"""The cell of a fault that a design lacks."""

_MAX_HEADROOM: Final = 1.5
"""Heuristic: a scale ends at this multiple of its largest value, however wide an interval is."""


class GridColumn(NamedTuple):
    """A design, or a combination of swept values.

    Attributes:
        label: its title, or its values.
        notes: that it is today's, that the real program lacks it, and the settings that differ.
        is_reference: whether the others are compared with it.
        is_chosen: whether the headline chooses it.
        design: its name in the study.
    """

    label: str
    notes: Sequence[str] = ()
    is_reference: bool = False
    is_chosen: bool = False
    design: str = ""


class GridCell(NamedTuple):
    """One cell of the scorecard.

    Attributes:
        design: the name of the point in the study.
        text: the value, or the lasting harm.
        remarks: what follows it, and the rarer outcomes.
        value: the length of its bar, in the unit of the row; None if it has none.
        low, high: the 95 % confidence interval of that value, and ``bounds`` its text.
        rate_range, rate_bounds: the same with the uncertainty of the failure rates.
        harm: the gravest harm that the text names, if that does not end by itself.
        trials: the number of trials of a fault.
        fault: the fault of its row, if this design has another name for it.
        end: the words on what ends its harm, with which the first remark begins.
        is_trade_off: whether it is marked as worse although it also has a gain.
    """

    design: str
    text: str
    remarks: Sequence[str] = ()
    mark: Mark = ""
    value: float | None = None
    low: float | None = None
    high: float | None = None
    bounds: str = ""
    rate_range: Interval | None = None
    rate_bounds: str = ""
    harm: Harm | None = None
    trials: int | None = None
    fault: str = ""
    end: str = ""
    is_trade_off: bool = False


class GridRow(NamedTuple):
    """A fault or an annual figure, with a cell for each column.

    Attributes:
        kind: a single fault, an annual total, a part of that, or any other text.
        metric: the name of the values: ``outage_s``, or a column of `sengu.Results.frame`.
        part_of: for an item, the ``metric`` of its total.
        frequency: how often its fault happens.
        fault, placement: for an incident, its names in the rows of `sengu.faults`.
        is_failover: whether the reference replaces a master in that incident.
        period: the words after the label of a total, where no heading says "an average year".
        note: for the rest of a total, the fault that makes most of it.
    """

    label: str
    cells: Sequence[GridCell]
    kind: Literal["incident", "total", "item", "text"] = "text"
    metric: str = ""
    part_of: str = ""
    frequency: str = ""
    fault: str = ""
    placement: str = ""
    is_failover: bool = False
    period: str = ""
    note: str = ""

    @property
    def aside(self) -> str:
        """The small text beside its label."""
        return self.frequency or self.note

    @property
    def scale(self) -> float:
        """The value of a full bar, which leaves room for the intervals."""
        longest = max((cell.value or 0.0 for cell in self.cells), default=0.0)
        highest = max((cell.high or 0.0 for cell in self.cells), default=0.0)
        return max(longest, min(highest, _MAX_HEADROOM * longest)) or 1.0


class GridSection(NamedTuple):
    """Some rows below a heading, which may be empty. A slide has only one that ``is_qualified``."""

    heading: str
    rows: Sequence[GridRow]
    is_qualified: bool = False


class Grid(NamedTuple):
    """The table of a scorecard; ``subject`` names what its columns differ in."""

    subject: str
    columns: Sequence[GridColumn]
    sections: Sequence[GridSection]

    @property
    def rows(self) -> list[GridRow]:
        """The rows of all sections."""
        return [*section.rows for section in self.sections]

    def omit_items(self) -> Grid:
        """Return the grid without the parts of its totals."""
        sections = [
            section._replace(rows=[row for row in section.rows if row.kind != "item"])
            for section in self.sections
        ]
        return self._replace(sections=sections)

    def relabel(self, labels: Mapping[str, str]) -> Grid:
        """Replace the labels of columns and rows, given by their labels or their names.

        Raises KeyError with the first key that names neither.
        """
        unused = dict(labels)

        def find(*names: str) -> str | None:
            keys = [name for name in names if name and name in labels]
            for key in keys:
                unused.pop(key, None)
            return labels[keys[0]] if keys else None

        def relabel_row(row: GridRow) -> GridRow:
            metric = row.metric if row.kind == "total" else ""
            label = find(row.label, f"{row.label} {row.period}", row.fault, metric)
            return row if label is None else row._replace(label=label, period="", note="")

        columns = []
        for column in self.columns:
            label = find(column.label, column.design)
            columns.append(column if label is None else column._replace(label=label))

        subject = find(self.subject)
        sections = [each._replace(rows=[*map(relabel_row, each.rows)]) for each in self.sections]
        if unused:
            raise KeyError(next(iter(unused)))
        return Grid(self.subject if subject is None else subject, columns, sections)
