"""The metrics that comparisons, sensitivity analyses and estimators report.

Each is a column of ``runs``, scaled to a year. All are additive over incidents, and lower is
better.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Final, NamedTuple

from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.results.wording import METRICS
from sengu.models.base.spec.quantities import did_you_mean


class Metric(NamedTuple):
    """A column of ``runs``, with the names and the unit of its annual mean.

    Attributes:
        column: the column name in ``runs``.
        label: the name and unit in JSON output, which must remain stable across releases.
        scale: column units per reported unit, such as 60 for seconds reported as minutes.
        number: the key of its mean in `DesignSummary.numbers`, if any.
        word: its name on the command line, if any.
        name: its name in sentences, if any.
        unit: the suffix of a formatted mean; empty for counts.
        store: the data store that it is restricted to, if any; its column is then in ``stores``.
    """

    column: str
    label: str
    scale: float = 1.0
    number: str = ""
    word: str = ""
    name: str = ""
    unit: str = ""
    store: str = ""

    def of_store(self, store: str) -> Metric:
        """Return one of `STORE_METRICS` for a single data store: ``split-brain:cache``."""
        return self._replace(
            number=f"{self.number}:{store}",
            word=f"{self.word}:{store}",
            name=f"{self.name} in {store}",
            store=store,
        )

    @property
    def total(self) -> Metric:
        """The same metric for all data stores together."""
        if not self.store:
            return self
        return next(metric for metric in STORE_METRICS if metric.column == self.column)

    @property
    def title(self) -> str:
        """The name and unit shown in tables and figures."""
        wording = METRICS.get(self.number or f"{self.column}_per_year")
        return self.label.strip() if wording is None else wording.label

    @property
    def unit_s(self) -> float | None:
        """The unit of the mean in seconds, or None if it is not a duration."""
        return {" min": 60.0, " s": 1.0}.get(self.unit)

    def format(self, mean: float) -> str:
        """Format a mean with its unit: ``1 h 45 min``, ``32,000``."""
        return format_seconds(mean * self.unit_s) if self.unit_s else short_number(mean) + self.unit

    @property
    def less(self) -> str:
        """The comparative phrase: ``less downtime``, ``fewer lost writes``."""
        return f"{'fewer' if self._is_count else 'less'} {self.name}"

    @property
    def least(self) -> str:
        """The superlative phrase: ``least downtime``, ``fewest lost writes``."""
        return f"{'fewest' if self._is_count else 'least'} {self.name}"

    @property
    def _is_count(self) -> bool:
        return bool(self.column) and not self.unit


DOWNTIME: Final = Metric(
    column="unserved_s",
    label="downtime, min/year",
    scale=60.0,
    number="unserved_minutes_per_year",
    word="downtime",
    name="downtime",
    unit=" min",
)
"""The headline downtime: all time in which users are not served, including split brain."""

WORST_YEAR: Final = DOWNTIME._replace(
    column="", number="unserved_minutes_p95", word="worst-year", name="downtime in a bad year"
)
"""The downtime that one year in twenty exceeds; it is in summaries, but has no column."""

CLASS_DOWN: Final = Metric(
    column="downtime_s",
    label="downtime outside split brain, min/year",
    scale=60.0,
    number="downtime_minutes_per_year",
    word="downtime",
    name="downtime outside split brain",
    unit=" min",
)
"""The time in the class "down" only, as in the columns and JSON keys named ``downtime_*``."""

SPLIT_BRAIN: Final = Metric(
    column="split_brain_s",
    label="split brain, s/year",
    number="split_brain_s_per_year",
    word="split-brain",
    name="split brain",
    unit=" s",
)
SPLIT_BRAIN_RISK: Final = Metric(
    column="",
    label="split-brain risk",
    number="p_long_split_brain",
    word="split-brain-risk",
    name="split-brain risk",
)
"""The probability of a long split brain in a year; it is in summaries, but has no column."""

LONG_FAULT_S: Final = 6 * 3600.0
"""Heuristic: the intervals of whole years allow for unseen overlaps with faults this long."""

LONG_SPLIT_BRAIN_S: Final = 60.0
"""The duration above which a split brain counts as long (a design choice).

Even in a good design, a former master accepts writes for about 10 s after it comes back.
"""

WRITES_LOST: Final = Metric(
    column="writes_lost",
    label="acked writes lost/year",
    number="writes_lost_per_year",
    word="writes-lost",
    name="lost writes",
)
FAILOVERS_TRUE, FAILOVERS_FALSE, FAILOVERS_MISSED, FAILOVERS_NEEDLESS = (
    Metric(
        f"failovers_{kind}",
        f"failovers/year, {kind}",
        1.0,
        f"failovers_{kind}_per_year",
        f"failovers-{kind}",
        f"{kind} failovers",
    )
    for kind in ("true", "false", "missed", "needless")
)
PAGES: Final = Metric("pages", "pages/year", 1.0, "pages_per_year", "pages")
NAME_EMPTY: Final = Metric(
    "name_empty_s", "name says nothing, s/year", number="name_empty_s_per_year"
)
NAME_WRONG: Final = Metric(
    "name_wrong_s", "  leads to the wrong host", number="name_wrong_s_per_year"
)

DETECTION_TIME: Final = Metric(
    column="",
    label="detection time, s",
    number="detection_time_s",
    word="detection-time",
    name="detection time",
    unit=" s",
)

HARM: Final = (DOWNTIME, SPLIT_BRAIN, WRITES_LOST)
"""The metrics that measure the impact on users."""

STORE_METRICS: Final = (SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metrics that each data store has too. Downtime belongs to the whole design."""

HARM_COLUMNS: Final = {metric.word: metric.column for metric in HARM}
"""Column names by command-line name; they are the same in ``runs`` and ``incidents``."""

ESTIMATED: Final = (
    *HARM,
    *(FAILOVERS_TRUE, FAILOVERS_FALSE, FAILOVERS_MISSED, FAILOVERS_NEEDLESS, PAGES),
)
"""The metrics that incident mode and splitting can estimate; the first is the default."""

COMPARED: Final = (
    DOWNTIME,
    SPLIT_BRAIN,
    Metric(
        column="split_brain_unserved_s",
        label="  split, unserved, s/year",
        number="split_brain_unserved_s_per_year",
    ),
    Metric("split_brain_written_s", "  both written to, s/year"),
    WRITES_LOST,
    PAGES,
    Metric("interventions", "interventions/year", 1.0, "interventions_per_year"),
)
"""The metrics by which designs are ranked."""

ADJUSTED: Final = (
    *COMPARED,
    FAILOVERS_TRUE,
    FAILOVERS_FALSE._replace(label="  false"),
    NAME_EMPTY,
    NAME_WRONG,
    Metric("recovery_debt_s", "up without a replica, s/year", number="recovery_debt_s_per_year"),
)
"""The metrics that ``sengu adjust`` reports."""


def canonical_spelling(word: str, known: Collection[str]) -> str:
    """Return the spelling in ``known``, accepting ``false-failovers`` for ``failovers-false``."""
    first, _, second = word.partition("-")
    swapped = f"{second}-{first}"
    return swapped if swapped in known else word


def parse_metric(word: str) -> Metric:
    """Return the metric with this command-line name; raises ValueError if there is none."""
    metrics = {metric.word: metric for metric in ESTIMATED}
    word = canonical_spelling(word, metrics)
    if word not in metrics:
        hint = did_you_mean(word, list(metrics))
        raise ValueError(f"expected one of {', '.join(metrics)}; got '{word[:60]}'{hint}")
    return metrics[word]
