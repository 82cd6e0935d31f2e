"""``sengu plot``: a figure of a study, as PNG, SVG or PDF."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import Output
from sengu.experiments.api.question import question

if TYPE_CHECKING:
    from sengu.experiments.commands.plot.answer import Plotted


@question(
    examples=(
        "sengu plot ccdf results --size document --out downtime.pdf",
        "sengu plot curve results --metric detection-time,false-failovers",
    ),
    also=("draw", "graph", "chart"),
    outputs={"out": Output.PICTURE},
    typed={
        "kind": "KIND",
        "directory": "DIR",
        "incident": "ID",
        "out": "--out FILE",
        "size": "--size NAME",
        "designs": "--design NAME",
        "profile": "--profile NAME",
        "by": "--by NAME",
        "metric": "--metric NAME",
        "rows": "--rows N",
    },
)
def plot(
    kind: str,
    directory: Path,
    incident: str | None = None,
    *,
    out: Sequence[str | Path] = (),
    size: str = "slide",
    designs: Sequence[str] = (),
    profile: str | None = None,
    by: str | None = None,
    metric: str | None = None,
    long_split_brain: str = "60s",
    rows: int | None = None,
) -> Plotted:
    """Draw a figure of a study.

    KIND is one of:

    * `nines`: availability, downtime and harm of each design
    * `ccdf`: how bad a year can get
    * `waterfall`: where the downtime comes from, by stage or by cause
    * `timeline`: one incident, second by second; by default the worst
    * `tornado`: which value matters most; needs a sensitivity study
    * `curve`: a metric against a varied value of a sweep, with intervals
    * `heat`: a metric over the two values of a sweep
    * `pareto`: downtime against split brain, with the number of hosts
    * `paired`: how two designs differ, year by year
    * `convergence`: how the mean settles as years are added
    * `names`: how long names had no address, a wrong one, or two
    * `load`: how requests are spread over the instances of an application

    For example:

    Args:
        kind: one of the figures above.
        directory: a study: the --out of sengu run, compare or sweep.
        incident: an incident, for timeline and names.
        out: where to write it: .png, .svg or .pdf. By default KIND.png.
        size: one of slide, document (160 mm wide, with small letters), or another such as 120x80mm.
        designs: only this design.
        profile: only this profile.
        by: for waterfall, its parts: stage or cause. For curve, the varied value on the x-axis; by
            default the first, with a line for each value of the others.
        metric: of what: downtime, split-brain or writes-lost. For heat also worst-year,
            false-failovers, missed-failovers, needless-failovers and pages; for convergence also
            availability and recovery-debt. For curve those of heat, split-brain-risk,
            true-failovers, detection-time, busiest-share, peak-load, overload, or any number of
            the sweep's JSON; two, with a comma between them, show a trade-off.
        rows: for timeline, the most rows to show; by default eight.
    """
    from sengu.experiments.api.arguments import read_integer, read_long_split_brain
    from sengu.experiments.commands.plot.answer import plot_study
    from sengu.experiments.figures.stored_study import Choice

    threshold_s = read_long_split_brain(long_split_brain)
    rows = None if rows is None else read_integer("rows", rows, 1, 1000)
    choice = Choice(tuple(designs), profile, by, metric, incident, threshold_s, rows)
    return plot_study(kind, directory, choice, size, [*map(Path, out or [f"{kind}.png"])])
