"""``sengu plot``: a figure of a study, as PNG, SVG or PDF."""

from collections.abc import Sequence
from pathlib import Path

from sengu.experiments.api.argument_types import Output
from sengu.experiments.api.arguments import read_integer, read_threshold_override
from sengu.experiments.commands.base.question import question
from sengu.experiments.figures.plot_options import PlotOptions
lazy from sengu.experiments.commands.base.default_outputs import choose_output
lazy from sengu.experiments.commands.plot.answer import PlotResult, plot_study


@question(
    examples=(
        "sengu plot ccdf results --size document --out downtime.pdf",
        "sengu plot curve results --metric detection-time,false-failovers",
        "sengu plot curve results --metric split-brain-risk:cache,writes-lost:cache",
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
        "title": "--title TEXT",
        "xlabel": "--xlabel TEXT",
        "ylabel": "--ylabel TEXT",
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
    long_split_brain: str | None = None,
    rows: int | None = None,
    title: str = "",
    xlabel: str = "",
    ylabel: Sequence[str] = (),
) -> PlotResult:
    """Draw a figure of a study.

    * `scorecard`: what each design or value changes in one incident and in an average year
    * `nines`: downtime, split-brain risk and lost writes of each design or point
    * `differences`: each design's paired difference from the lowest, in one metric
    * `ccdf`: the distribution of yearly downtime
    * `distributions`: each swept distribution, beside the range of its years
    * `waterfall`: downtime, split brain or lost writes, divided into its largest parts
    * `timeline`: one incident, second by second; by default the worst
    * `tornado`: the effect of each parameter; needs a sensitivity study
    * `curve`: a metric against a parameter of a sweep, with intervals
    * `heat`: a metric over two parameters of a sweep
    * `pareto`: downtime against split brain, its risk or another metric
    * `paired`: one design against another, year by year
    * `convergence`: the running mean as years are added
    * `names`: how long each name resolved to no address, a wrong one, or two
    * `load`: the share of requests that each instance receives

    For example:

    Args:
        kind: one of the figures above.
        directory: a results directory, written by sengu run, compare or sweep with --out.
        incident: the id of an incident, for timeline and names.
        out: the file to write: .png, .svg or .pdf. Default: KIND.png, unless you edited it.
        size: the figure size: slide, document (160 mm wide, small font), or one such as 120x80mm.
        designs: draw only this design.
        profile: draw only this profile.
        by: for waterfall, cause, fault or stage. For curve, the parameter on the x-axis.
        metric: for differences and paired, downtime, split-brain or writes-lost. waterfall adds
            split-brain-risk; convergence adds failed-requests and recovery-debt. curve takes those
            of waterfall, worst-year, pages, false-failovers, missed-failovers, needless-failovers,
            true-failovers, false-removals, detection-time, failover-outage, overload,
            busiest-share, peak-load or a JSON key; A,B draws two. Of the named ones, nines takes
            up to four, and heat and pareto one.
        rows: for timeline and names, the maximum number of rows. Default: 8. The rows of a
            scorecard are chosen in Python.
        title: replace the generated title.
        xlabel: replace the label of the x-axis.
        ylabel: replace the heading above a panel, once for each panel.
    """
    choice = PlotOptions(
        designs=tuple(designs), profile=profile, by=by, metric=metric, incident=incident,
        long_split_brain_s=read_threshold_override(long_split_brain), rows=_read_rows(rows),
        title=title, x_label=xlabel, y_labels=tuple(ylabel),
    )  # fmt: skip
    paths = [*map(Path, out)] or [choose_output(None, f"{kind}.png")]
    return plot_study(kind, directory, choice, size, paths)


def _read_rows(rows: int | None) -> int | None:
    return None if rows is None else read_integer("rows", rows, 1, 1000)
