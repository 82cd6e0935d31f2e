"""Labels and number formats, shared by tables, figures and the review page."""

import math
import re
from typing import Final, NamedTuple

from sengu.experiments.results.estimate_text import write_probability
from sengu.experiments.results.formatting import (
    Formatter,
    format_minutes,
    format_percent,
    format_seconds,
    short_number,
)
from sengu.experiments.results.metrics import (
    AVAILABILITY,
    BOTH_WRITTEN,
    CLASS_DOWN,
    COUNTERS,
    DOWNTIME,
    FAILOVER_COUNTERS,
    INTERVENTIONS,
    PAGES,
    REQUEST_SUCCESS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_DOWNTIME,
    SPLIT_BRAIN_RISK,
    STATE_DURATIONS,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import (
    MIN_RELIABLE_EVENTS,
    Interval,
)


class MetricText(NamedTuple):
    """The display text of a summary metric; ``{period}`` is a placeholder for "year" or "run".

    Attributes:
        label: the name and unit.
        meaning: a short definition.
        hide_if_zero: whether tables omit the row if it is 0 for every design.
    """

    label: str
    meaning: str = ""
    hide_if_zero: bool = False


def _texts_of(*metrics: Metric) -> dict[str, MetricText]:
    return {
        metric.number: MetricText(metric.title, metric.meaning, metric.hide_if_zero)
        for metric in metrics
    }


METRICS: Final = {
    AVAILABILITY: MetricText("availability", "the share of time during which users are served"),
    "availability_nines": MetricText(
        "nines", "3 nines are 99.9 %, or 526 minutes a year; 4 nines are 53 minutes"
    ),
    **_texts_of(DOWNTIME),
    f"{DOWNTIME.number}_with_unknown_rates": MetricText(
        "downtime, uncertain rates, min/year", hide_if_zero=True
    ),
    "downtime_min_p50": MetricText(
        "downtime, median {period}, min", "half of all {period}s have more downtime"
    ),
    **_texts_of(WORST_YEAR),
    "downtime_min_p99": MetricText(
        "downtime, p99 {period}, min", "1 {period} in 100 has more downtime"
    ),
    **_texts_of(CLASS_DOWN),
    REQUEST_SUCCESS: MetricText("successful requests", "the share of the requests that succeed"),
    **_texts_of(*FAILOVER_COUNTERS, SPLIT_BRAIN),
    f"{SPLIT_BRAIN.number}_with_unknown_rates": MetricText(
        "split brain, uncertain rates, s/year", hide_if_zero=True
    ),
    **_texts_of(SPLIT_BRAIN_DOWNTIME, BOTH_WRITTEN, SPLIT_BRAIN_RISK),
    "p_split_brain": MetricText("P(any split brain in a {period})"),
    **_texts_of(WRITES_LOST),
    f"{WRITES_LOST.number}_with_unknown_rates": MetricText(
        "acked writes lost/year, uncertain rates", hide_if_zero=True
    ),
    **_texts_of(PAGES, INTERVENTIONS),
    # A metric that is listed above keeps its place.
    **_texts_of(*STATE_DURATIONS, *COUNTERS),
}
"""The metrics of a summary, in table order."""

STAGES: Final[dict[str, str]] = {
    "detect": "detecting the failure",
    "agree": "confirming the failure",
    "elect": "electing a failover leader",
    "promote": "promoting the replica",
    "publish": "updating DNS or proxy",
    "reconnect": "clients reconnecting",
    "repair": "waiting for repair",
    "no-spare": "no replica left",
    "false-alarm": "unneeded failover",
    "path": "network down",
    "backend": "app instance down",
    "planned-swap": "planned switchover",
    "stuck": "clients stuck on the old master",
    "split-brain": "split brain",
}
"""Display names of the stages of an outage."""

CAUSES: Final = {
    "aftermath": "no recent fault",
    "planned-swap": "planned switchover",
    "split-brain": "split brain, cause not stored",
}
"""Display names of the causes that are not faults of a profile."""

_MAX_BOUND_RATIO: Final = 100.0
"""An interval whose bounds differ by this factor is too wide to act on (a design choice)."""


def cause_label(cause: str) -> str:
    """Return the display name of a cause; that of a fault is its key in the profile."""
    return CAUSES.get(cause, cause)


def metric_title(name: str) -> str:
    """Return a metric's title and unit, assuming one-year runs."""
    return METRICS.get(name, MetricText(name)).label.format(period="year")


def metric_name(name: str) -> str:
    """Return `metric_title` without its time unit, for values formatted by `choose_formatter`."""
    return strip_time_unit(metric_title(name))


def strip_time_unit(label: str) -> str:
    """Remove the time unit: ``downtime, min/year`` becomes ``downtime a year``."""
    label = re.sub(r", (min|s)/year$", " a year", label)
    return re.sub(r", (min|s)$", "", label)


def is_probability(name: str) -> bool:
    """Return whether a summary metric is the probability of an event in a period."""
    return name.startswith(("p_", SPLIT_BRAIN_RISK.number))


def choose_formatter(name: str) -> Formatter:
    """Return the formatter for a summary metric, according to the unit in its name."""
    if is_probability(name) or name in (AVAILABILITY, REQUEST_SUCCESS):
        return format_percent
    if "_min_" in name or "_minutes" in name:
        return format_minutes

    is_in_seconds = re.search(r"(?<!_per)_s(_per_year|$)", name)
    return format_seconds if is_in_seconds else short_number


def format_probability(value: Interval | None, gap: str = " ") -> str:
    """Format a probability as ``7.5 % (1.6 to 20 %)``, or as an upper bound if none occurred."""
    return "-" if value is None else write_probability(value).join(gap)


def risk_label(long_split_brain_s: float, period: str = "a year") -> str:
    """Return the label of the split-brain risk: ``split-brain risk (> 60 s in a year)``."""
    return f"split-brain risk (> {long_split_brain_s:,.10g} s in {period})"


def is_informative(low: float | None, high: float | None) -> bool:
    """Return whether the bounds are close enough together to be useful."""
    if low is None or high is None or low == 0:
        return False
    return high / low < _MAX_BOUND_RATIO


def required_sample_size(value: Interval) -> int | None:
    """Return the sample size that an estimate needs, or None if the sample is large enough."""
    if value.needed is not None:
        return value.needed
    if not value.is_rough or is_informative(value.low, value.high):
        return None
    if value.allows_for_unknown_rates or value.allows_for_rare_causes:
        return None  # More years alone would not help.

    needed = value.n * MIN_RELIABLE_EVENTS / max(1, value.events or 0)
    # Round up to one significant digit.
    magnitude = int(10 ** math.floor(math.log10(needed)))
    return math.ceil(needed / magnitude) * magnitude


MAX_STORES: Final = 3
"""Heuristic: of more data stores, only the worst are named."""


def formatter_for(metric: Metric) -> Formatter:
    """Return the formatter for seconds or counts of a metric. It prints negligible values as 0."""
    number = format_seconds if metric.unit_s else short_number
    return lambda value: number(value if value >= 0.005 else 0.0)
