"""The selection and the labels of a study's plot."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from sengu.experiments.estimate.analysis.promise import Promise


class ScorecardEdits(NamedTuple):
    """The user's rows and labels of a scorecard, and whether it draws the intervals."""

    rows: tuple[str, ...] = ()
    labels: Mapping[str, str] = frozendict()
    intervals: bool = False


UNEDITED: Final = ScorecardEdits()


@dataclass(frozen=True, kw_only=True)
class PlotOptions:
    """The options that select the part of a study to plot, and how to label it.

    Attributes:
        designs: the design names; empty selects all.
        profile: the profile name; None selects all.
        by, metric, incident, rows, note, legend, x_ticks: see the ``options`` of each `FigureKind`.
        long_split_brain_s: the threshold of the split-brain risk; None selects the study's own.
        title, x_label, y_labels: replacements for the generated texts; one y label for each panel.
        subtitle, footnote: see `Captions`.
        renamed: outside a scorecard, the new text for some labels of swept values.
    """

    designs: tuple[str, ...] = ()
    profile: str | None = None
    by: str | None = None
    metric: str | None = None
    incident: str | None = None
    long_split_brain_s: float | None = None
    rows: int | None = None
    title: str = ""
    x_label: str = ""
    y_labels: tuple[str, ...] = ()
    note: str = ""
    subtitle: str | None = None
    footnote: str | None = None
    legend: tuple[str, ...] | None = None
    x_ticks: tuple[str, ...] = ()
    slo: Sequence[Promise] = ()
    edits: ScorecardEdits = UNEDITED
    renamed: Mapping[str, str] = frozendict()

    def list_given(self) -> dict[str, object]:
        """Return the options that not every kind takes, by their names in `Results.figure`."""
        values = {
            "designs": self.designs or None,
            "by": self.by,
            "metric": self.metric,
            "incident": self.incident,
            "rows": self.rows or self.edits.rows or None,
            "labels": self.edits.labels or None,
            "intervals": self.edits.intervals or None,
            "xlabel": self.x_label or None,
            "ylabel": self.y_labels or None,
            "note": self.note or None,
            "legend": self.legend,
            "xticklabels": self.x_ticks or None,
        }
        return {name: value for name, value in values.items() if value is not None}


def join_metrics(metric: str | Sequence[str] | None) -> str | None:
    """Return a list of metrics as ``A,B``; an empty one selects the default."""
    if metric is None or isinstance(metric, str):
        return metric
    return ",".join(map(str, metric)) or None
