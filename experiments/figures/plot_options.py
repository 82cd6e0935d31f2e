"""The selection and the labels of a study's plot."""

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True, kw_only=True)
class PlotOptions:
    """The options that select the part of a study to plot, and how to label it.

    Attributes:
        designs: the design names; empty selects all.
        profile: the profile name; None selects all.
        by: "stage" or "cause" for a waterfall; the parameter on the x-axis for a curve.
        metric: a key of `sengu.experiments.commands.run.figures.METRICS`; None selects downtime.
        incident: the incident id for a timeline; None selects the worst.
        long_split_brain_s: the threshold of the split-brain risk; None selects the study's own.
        rows: the maximum number of rows of a timeline; None means eight.
        title, x_label, y_labels: replacements for the generated texts; one y label for each panel.
        note: a remark below the title of a curve.
        subtitle, footnote: see `Captions`.
        legend: a label for each line of a curve; None keeps the legend, and no label removes it.
        x_ticks: a label for each value on the x-axis of a curve.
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

    def list_curve_texts(self) -> list[str]:
        """Name the given texts that only a curve takes."""
        texts = {
            "a note": self.note or None,
            "legend labels": self.legend,
            "tick labels": self.x_ticks or None,
        }
        return [name for name, text in texts.items() if text is not None]


def join_metrics(metric: str | Sequence[str] | None) -> str | None:
    """Return a list of metrics as ``A,B``; an empty one selects the default."""
    if metric is None or isinstance(metric, str):
        return metric
    return ",".join(map(str, metric)) or None
