"""The selection and the labels of a study's plot."""

from __future__ import annotations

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
