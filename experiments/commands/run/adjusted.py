"""Tables of means adjusted by control variates."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from itertools import groupby
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.api.answer import Rows
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import ADJUSTED, CLASS_DOWN, DOWNTIME
from sengu.experiments.results.number_table import ROUGH_NOTE, number_cell, number_table
from sengu.experiments.results.wording import strip_time_unit
from sengu.experiments.study.analysis.adjusted_means import adjusted_means
from sengu.experiments.study.storage import require_complete

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.study.analysis.adjusted_means import AdjustedMean


class Adjusted(Rows):
    """The adjusted means of a stored study."""

    def __init__(self, directory: Path) -> None:
        require_complete(directory)
        self._directory = directory
        self.means = adjusted_means(directory)

    @property
    def rows(self) -> list[dict[str, Any]]:
        """The rows that earlier releases returned, followed by rows for the total downtime.

        In the former, downtime excludes the time in split brain.
        """
        released_metrics = (CLASS_DOWN.with_label(DOWNTIME.label), *ADJUSTED[1:])
        released_means = adjusted_means(self._directory, released_metrics)
        rows = [build_adjusted_row(mean) for mean in released_means]

        for mean in self.means:
            if mean.metric == DOWNTIME:
                rows.append(build_adjusted_row(mean) | {"metric": "unserved, min/year"})
        return rows

    def parts(self) -> Iterable[Table | str]:
        if not self.means:
            yield "no events occurred in this study, so there is no mean to adjust"
            return
        for _, group in groupby(self.means, lambda mean: (mean.profile, mean.design, mean.against)):
            yield build_adjusted_table(list(group))
        yield ADJUSTED_CAPTION


ADJUSTED_CAPTION: Final = (
    "In brackets: 95 % CI. Adjusted: corrected for chance variation in the number and length of\n"
    "faults and repairs (control variates). Gain: how many times more years the same precision\n"
    "would need without the adjustment; 1 means no gain. "
    f"{ROUGH_NOTE}"
)


def build_adjusted_table(adjusted: Sequence[AdjustedMean]) -> Table:
    """Return the table for one design or one pair of designs, laid out for 100 columns."""
    first = adjusted[0]
    title = first.design if not first.against else f"{first.design} minus {first.against}"
    table = number_table(
        f"{title}, under {first.profile}, {first.plain.n:,} years",
        ("as simulated", "adjusted", "gain"),
    )
    for mean in adjusted:
        label = strip_time_unit(mean.metric.title)
        plain_cell = number_cell(mean.plain, number=mean.metric.format)
        adjusted_cell = number_cell(mean.adjusted, number=mean.metric.format)
        table.add_row(label, plain_cell, adjusted_cell, _format_gain(mean.factor))
    return table


def _format_gain(factor: float | None) -> str:
    if factor is None:
        return ""
    return "exact" if math.isinf(factor) else f"{short_number(factor)} x"


def build_adjusted_row(mean: AdjustedMean) -> dict[str, object]:
    """Return an adjusted mean as a row for JSON or a data frame, in the metric's unit."""
    return {
        "design": mean.design,
        "profile": mean.profile,
        "less": mean.against,
        "metric": mean.metric.label.strip(),
        "years": mean.plain.n,
        "plain": mean.plain.estimate,
        "plain_low": mean.plain.low,
        "plain_high": mean.plain.high,
        "adjusted": mean.adjusted.estimate,
        "adjusted_low": mean.adjusted.low,
        "adjusted_high": mean.adjusted.high,
        # JSON has no infinity.
        "variance_factor": None if mean.factor == math.inf else mean.factor,
        "thin": mean.adjusted.thin,
    }
