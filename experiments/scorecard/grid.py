"""The columns, rows and cells of a scorecard, with the texts that every output shows."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from sengu.experiments.estimate.fault_trials import Mark
from sengu.experiments.outcomes.trial_summary import Harm
from sengu.experiments.results.statistics.interval import Interval

MAX_COLUMNS: Final = 6
"""Heuristic: more columns suit neither a slide nor a terminal."""

_MAX_HEADROOM: Final = 1.5
"""Heuristic: a scale ends at this multiple of its largest value, however wide an interval is."""


class GridColumn(NamedTuple):
    """A design, or a combination of swept values.

    Attributes:
        label: its title, or its values.
        notes: that it is today's, that the real program lacks it, and the settings that differ.
        is_reference: whether the others are compared with it.
        is_chosen: whether the headline chooses it.
    """

    label: str
    notes: Sequence[str] = ()
    is_reference: bool = False
    is_chosen: bool = False


class GridCell(NamedTuple):
    """One cell of the scorecard.

    Attributes:
        design: the name of the point in the study.
        text: the value, or the lasting harm.
        remarks: what follows it, and the rarer outcomes.
        value: the length of its bar, in the unit of the row; None if it has none.
        low, high: the 95 % confidence interval of that value, and ``bounds`` its text.
        rate_range, rate_bounds: the same with the uncertainty of the failure rates.
        is_lasting: whether the text names a harm that does not end by itself.
        trials: the number of trials of a fault.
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
    is_lasting: bool = False
    trials: int | None = None

    @property
    def has_two_masters(self) -> bool:
        """Whether its lasting harm includes a split brain."""
        return self.is_lasting and Harm.TWO_MASTERS.value in self.text


class GridRow(NamedTuple):
    """A fault or an annual figure, with a cell for each column.

    Attributes:
        metric: the name of the values: ``outage_s``, or a column of `sengu.Results.frame`.
        fault, placement: for an incident, its names in the rows of `sengu.faults`.
        is_failover: whether the reference replaces a master in that incident.
    """

    label: str
    cells: Sequence[GridCell]
    metric: str = ""
    fault: str = ""
    placement: str = ""
    is_failover: bool = False


class GridSection(NamedTuple):
    """Some rows below a heading, which may be empty."""

    heading: str
    rows: Sequence[GridRow]

    def find_scale(self, row: GridRow) -> float:
        """Return the value of a full bar in a row. The rows of one metric share their scale."""
        cells = [*other.cells for other in self.rows if other.metric == row.metric]
        longest = max((cell.value or 0.0 for cell in cells), default=0.0)
        highest = max((cell.high or 0.0 for cell in cells), default=0.0)
        return max(longest, min(highest, _MAX_HEADROOM * longest)) or 1.0


class Grid(NamedTuple):
    """The table of a scorecard; ``subject`` names what its columns differ in."""

    subject: str
    columns: Sequence[GridColumn]
    sections: Sequence[GridSection]

    @property
    def rows(self) -> list[GridRow]:
        """The rows of all sections."""
        return [*section.rows for section in self.sections]
