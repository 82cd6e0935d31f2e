"""`Results.figure`: read its options, and choose the estimate to draw."""

from collections.abc import Mapping, Sequence
from typing import Any

lazy from matplotlib.axes import Axes

from sengu.experiments.api.arguments import (
    as_list,
    expose_to_python,
    read_choice,
    read_integer,
)
from sengu.experiments.commands.run.figure_options import check_options, read_edits
from sengu.experiments.commands.run.year_tables import IncidentLike, YearTables
from sengu.experiments.figures.picture import Picture, PlotTarget, make_target
from sengu.experiments.figures.plot_options import PlotOptions, join_metrics
lazy from sengu.experiments.commands.run.figures import (
    KINDS,
    OF_CHOICES,
    OF_WHOLE_YEARS,
    choose_default_figure,
    draw_figure,
)


class DrawableStudy(YearTables):
    """The members of `Results` that draw."""

    @expose_to_python
    def figure(
        self,
        kind: str | None = None,
        *,
        designs: str | Sequence[str] = (),
        profile: str | None = None,
        by: str | None = None,
        metric: str | Sequence[str] | None = None,
        incident: IncidentLike | None = None,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        rows: int | str | Sequence[str] | None = None,
        labels: Mapping[Any, str] | None = None,
        intervals: bool = False,
        title: str = "",
        xlabel: str = "",
        ylabel: str | Sequence[str] = (),
        note: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
        legend: bool | str | Sequence[str] = True,
        xticklabels: Sequence[str] = (),
    ) -> Picture:
        """Draw a figure of the study; ``sengu plot --help`` lists the kinds and their options.

        Args:
            kind: by default the one that suits the study, such as ccdf for one design.
            designs, profile: the names of those to draw; by default all.
            by: for waterfall, "cause", "fault" or "stage". For curve, the parameter on the x-axis.
            metric: the metric to draw. A list gives a curve two panels, and nines up to four;
                both take those of one data store: ["downtime", "split-brain-risk:cache"].
            incident: for timeline and names, as in :meth:`replay`; by default the worst.
            ax: existing matplotlib axes to draw on, as in seaborn; they are cleared first.
            size: "slide", "document" (160 mm wide, with small text), a size such as "120x80mm",
                or (width, height) in inches. A figure grows to fit its rows; a slide stays 16:9.
            rows: for scorecard, its rows in order: metrics, faults as in :func:`inject`, "needs"
                and "slo". A fault that was not tried yet is simulated. For timeline, the maximum
                number of rows; by default eight.
            labels: a new text for any swept value, or any column or row of a scorecard.
            intervals: for scorecard, draw the confidence intervals.
            title, xlabel, ylabel: replace the generated texts. ylabel is the heading above a panel;
                it may list one for each.
            note: for curve, a remark below the title.
            subtitle: a line below the title.
            footnote: replace the generated text; "" removes it.
            legend: for curve, a label for each line; False removes the legend.
            xticklabels: for curve, a label for each swept value, in the order of the sweep.

        Raises ValueError for an unknown kind or an option that the kind does not take, or its
        subclass NotDrawable if data is missing.
        """
        # None selects the generated legend, and no labels remove it.
        legend_labels = None if legend is True else _as_labels(legend or ())
        is_count = kind in ("timeline", "names") or isinstance(rows, int)
        options = PlotOptions(
            designs=tuple(as_list(designs)),
            profile=profile,
            by=by,
            metric=join_metrics(metric),
            incident=None if incident is None else self._resolve_incident_id(incident),
            rows=read_integer("rows", rows, 1, 1000) if is_count and rows is not None else None,
            edits=read_edits(None if is_count else rows, labels, intervals),
            title=title,
            x_label=xlabel,
            y_labels=tuple(as_list(ylabel)),
            note=note,
            subtitle=subtitle,
            footnote=footnote,
            legend=legend_labels,
            x_ticks=_as_labels(xticklabels),
            slo=self.slo_results,
        )
        return self._draw_figure(kind, options, make_target(ax, size))

    def _draw_figure(self, kind: str | None, options: PlotOptions, target: PlotTarget) -> Picture:
        if kind is None:
            kind, options = self._choose_figure(options)
        kind = read_choice("kind", kind, list(KINDS))
        check_options(KINDS, kind, options)

        if kind in OF_WHOLE_YEARS:
            result = self._estimate_from_years()
        else:
            result = self._with_outages if kind in OF_CHOICES else self._stored
        return Picture(draw_figure(kind, result, options, target), KINDS[kind].description)

    def _choose_figure(self, options: PlotOptions) -> tuple[str, PlotOptions]:
        """Return the default kind of figure, and its options."""
        return choose_default_figure(self._stored, options)


def _as_labels(values: str | Sequence[str]) -> tuple[str, ...]:
    return tuple(str(value) for value in as_list(values))
