"""The DataFrames of a comparison, and their display in Jupyter."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import pandas as pd

from sengu.experiments.study.analysis.paired_comparison import Ranking

_OLD_NAMES: Final = {
    "difference": "more_than_best",
    "difference_low": "low",
    "difference_high": "high",
    "significant": "sure",
}
"""The columns that are repeated under a released name, each with that name."""


class DataFrame(pd.DataFrame):
    """A DataFrame whose HTML omits repeated columns: ``low`` would seem to bound ``estimate``."""

    @property
    def _constructor(self) -> type[DataFrame]:
        return DataFrame

    def _repr_html_(self) -> str | None:
        repeated = [old for name, old in _OLD_NAMES.items() if self._repeats(old, name)]
        shown = pd.DataFrame(self).drop(columns=repeated)
        html: str | None = shown._repr_html_()  # type: ignore[operator]
        return html

    def _repeats(self, column: str, other: str) -> bool:
        return {column, other} <= {*self.columns} and self[column].equals(self[other])


def tabulate_rankings(rankings: Sequence[Ranking]) -> pd.DataFrame:
    """Return the rows of `sengu.Comparison.frame`."""
    rows = [
        {
            "profile": ranking.profile,
            "metric": ranking.metric.label.strip(),
            "rank": standing.rank,
            "design": standing.design,
            "estimate": standing.value.estimate,
            "more_than_best": standing.difference.estimate if standing.difference else None,
            "low": standing.difference.low if standing.difference else None,
            "high": standing.difference.high if standing.difference else None,
            "sure": standing.sure,
            "estimate_low": standing.value.low,
            "estimate_high": standing.value.high,
        }
        for ranking in rankings
        for standing in ranking.standings
    ]
    numbers = ("estimate", "more_than_best", "low", "high", "estimate_low", "estimate_high")
    frame = pd.DataFrame(rows).astype(dict.fromkeys(numbers, "float64"))
    return frame.assign(**{name: frame[old] for name, old in _OLD_NAMES.items()})


def tabulate_differences(rankings: Sequence[Ranking]) -> pd.DataFrame:
    """Return the rows of `sengu.Comparison.differences`."""
    frame = tabulate_rankings(rankings)

    # Each ranking lists its best design first.
    best = frame.groupby(["profile", "metric"])["design"].transform("first")
    frame = frame.assign(best=best)

    columns = ["profile", "metric", "design", "best", *_OLD_NAMES]
    return frame.loc[frame["rank"] > 1, columns].reset_index(drop=True)
