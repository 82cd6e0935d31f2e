"""The metric table of `Results.summary`."""

from collections.abc import Iterable, Sequence

lazy import pandas as pd
lazy from rich.table import Table

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.commands.run.data_frames import add_swept_columns
from sengu.experiments.display.rendering import Renderable, format_notes
from sengu.experiments.figures.metrics_table import metrics_table
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.estimates.summary_table import render_summary
from sengu.models.base.unlisted import unlisted


@unlisted("designs", "notes", "of")
class Summary(Renderable):
    """All metrics of the designs, from the same estimate as the results.

    Attributes:
        designs: a summary for each design and profile; its ``numbers`` map metric names to
            ``Interval`` objects.
        notes: the warnings of the results.
    """

    def __init__(self, designs: list[DesignSummary], notes: Sequence[str] = ()) -> None:
        self.designs = designs
        self.notes = tuple(notes)

    @property
    def frame(self) -> pd.DataFrame:
        """A data frame with one row per metric and its 95 % confidence interval.

        Columns: design, profile, runs (the successful ones, or the simulated incidents), period
        (year or run), metric (such as ``downtime_min_per_year``), estimate, low, high, events,
        rough (too few events for a reliable mean), undersampled (the sample may lack most of the
        harm), runs_needed, p_any_high (if no event was seen, the upper bound on the share of
        periods with one), text, and any swept parameters.
        """
        values = {summary.design: summary.swept_values for summary in self.designs}
        return add_swept_columns(metrics_table(self.designs), values)

    def of(self, design: str, profile: str | None = None) -> DesignSummary:
        """Return the summary of one design and profile; raises ValueError if there is none."""
        for summary in self.designs:
            if summary.design == design and profile in (None, summary.profile):
                return summary
        names = ", ".join(dict.fromkeys(summary.design for summary in self.designs))
        profile_note = "" if profile is None else f" under '{str(profile)[:60]}'"
        raise ArgumentError(
            "", f"no design '{str(design)[:60]}'{profile_note}; choose from {names}"
        )

    def parts(self) -> Iterable[Table | str]:
        return [render_summary(self.designs), *format_notes(self.notes)]

    def __repr__(self) -> str:
        return f"<summary of {', '.join(summary.design for summary in self.designs)}>"
