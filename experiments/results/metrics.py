"""The metrics, each with all its names: column, annual harm, labels, unit and released keys.

Other modules derive their tables from these records. Most metrics are a column of ``runs``, scaled
to a year; those are additive over incidents, and lower is better.
"""

from typing import Final, NamedTuple

from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.sim.suggestions import did_you_mean


class Metric(NamedTuple):
    """The names and the unit of one annual figure. A name that it lacks is empty.

    Attributes:
        column: the column name in ``runs``.
        label: its name and unit.
        scale: column units per reported unit, such as 60 for seconds reported as minutes.
        number: the name of its estimate in data frames, JSON and `DesignSummary.numbers`.
        word: its name on the command line.
        name: its name in sentences.
        unit: the suffix of a formatted mean; empty for counts.
        store: the data store that it is restricted to; its column is then in ``stores``.
        harm: the name of its total in the annual model, as in `YearlyTotal.mean_of`.
        heading: its name and unit in tables, if they differ from ``label``. ``{period}`` is a
            placeholder for "year" or "run".
        meaning: a short definition, for the review page.
        hide_if_zero: whether a summary omits its row if it is 0 for every design.
        is_additive: whether it adds up over a year, although it has no column.
    """

    column: str
    label: str
    scale: float = 1.0
    number: str = ""
    word: str = ""
    name: str = ""
    unit: str = ""
    store: str = ""
    harm: str = ""
    heading: str = ""
    meaning: str = ""
    hide_if_zero: bool = False
    is_additive: bool = False

    def of_store(self, store: str) -> Metric:
        """Return one of `STORE_METRICS` for a single data store: ``split-brain:cache``."""
        return self._replace(
            number=f"{self.number}:{store}",
            word=f"{self.word}:{store}",
            name=f"{self.name} in {store}",
            store=store,
            harm=f"{self.harm}:{store}",
            heading="",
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
        return self.heading or self.label

    @property
    def unit_s(self) -> float | None:
        """The unit of the mean in seconds, or None if it is not a duration."""
        return {" min": 60.0, " s": 1.0}.get(self.unit)

    @property
    def is_per_year(self) -> bool:
        """Whether its mean is an amount a year, unlike a probability or a percentile."""
        return bool(self.column) or self.is_additive

    def format(self, mean: float) -> str:
        """Format a mean with its unit: ``105 min``, ``32,000``."""
        if self.unit_s:
            return format_seconds(mean * self.unit_s)
        return short_number(mean) + self.unit

    @property
    def less(self) -> str:
        """The comparative phrase: ``less downtime``, ``fewer lost writes``."""
        return f"{'fewer' if self.is_count else 'less'} {self.name}"

    @property
    def least(self) -> str:
        """The superlative phrase: ``least downtime``, ``fewest lost writes``."""
        return f"{'fewest' if self.is_count else 'least'} {self.name}"

    @property
    def is_count(self) -> bool:
        """Whether it counts events, so that its name is a plural."""
        return bool(self.column) and not self.unit


LONG_SPLIT_BRAIN_S: Final = 60.0
"""The duration above which a split brain counts as long (a design choice).

Even in a good design, a former master accepts writes for about 10 s after it comes back.
"""

# Downtime ----------------------------------------------------------------------------------------

DOWNTIME: Final = Metric(
    column="total_downtime_s",
    label="downtime, min/year",
    scale=60.0,
    number="downtime_min_per_year",
    word="downtime",
    name="downtime",
    unit=" min",
    harm="total_downtime_s",
    meaning="time during which too few requests succeed, including during a split brain",
)
"""The headline downtime: all time in which users are not served, including split brain."""

WORST_YEAR: Final = Metric(
    column="",
    label=DOWNTIME.label,
    scale=DOWNTIME.scale,
    number="downtime_min_p95",
    word="worst-year",
    name="downtime in a bad year",
    unit=DOWNTIME.unit,
    heading="downtime, p95 {period}, min",
    meaning="1 {period} in 20 has more downtime",
)
"""The downtime that one year in twenty exceeds; it is in summaries, but has no column."""

CLASS_DOWN: Final = Metric(
    column="class_down_s",
    label="downtime outside split brain, min/year",
    scale=60.0,
    number="class_down_min_per_year",
    word="downtime",
    name="downtime outside split brain",
    unit=" min",
    harm="class_down_s",
)
"""The time in the service class "down": the downtime outside a split brain."""

ESCALATED: Final = Metric(
    column="escalated_s",
    label="downtime after an escalation, s/year",
    number="escalated_s_per_year",
    harm="escalated_s",
)

TROUBLE: Final = Metric(column="", label="down or split, s/year", unit=" s", harm="trouble_s")
"""The time in which the service is down or has a split brain; only the annual model has it."""

WEIGHTED_HARM: Final = Metric(
    column="", label="weighted harm, s/year", unit=" s", harm="weighted_harm_s"
)
"""Downtime, split brain and lost writes as seconds of downtime; all advice minimises it."""

STUCK: Final = Metric(column="", label="stuck, s/year", unit=" s", harm="stage:stuck")
"""The downtime in the stage "stuck"; only the annual model has it."""

AVAILABILITY: Final = "availability"
"""The name of the share of the time without downtime."""

REQUEST_SUCCESS: Final = "request_success_share"
"""The name of the share of the requests that succeed, in a summary and in ``runs``."""

FAILED_REQUESTS: Final = "failed-requests"
"""The name of the other requests on the command line."""

# Split brain and lost writes ---------------------------------------------------------------------

SPLIT_BRAIN: Final = Metric(
    column="split_brain_s",
    label="split brain, s/year",
    number="split_brain_s_per_year",
    word="split-brain",
    name="split brain",
    unit=" s",
    harm="split_brain_s",
    meaning="two servers of one store accept writes",
)
SPLIT_BRAIN_RISK: Final = Metric(
    column="",
    label="split-brain risk",
    number="split_brain_risk",
    word="split-brain-risk",
    name="split-brain risk",
    harm="long_split_brains",
    heading="P(long split brain in a {period})",
    meaning="the share of {period}s with such an incident",
)
"""The probability of a long split brain in a year; it is in summaries, but has no column."""

SPLIT_BRAIN_DOWNTIME: Final = Metric(
    column="split_brain_downtime_s",
    label="  while down, s/year",
    number="split_brain_downtime_s_per_year",
    harm="split_brain_downtime_s",
    heading="split brain while down, s/year",
    meaning="a split brain in which too few requests succeed",
    hide_if_zero=True,
)
BOTH_WRITTEN: Final = Metric(
    column="split_brain_written_s",
    label="  both written to, s/year",
    number="split_brain_written_s_per_year",
    name="time with writes to both masters",
    unit=" s",
    harm="split_written_s",
    heading="split brain, both written to, s/year",
    hide_if_zero=True,
)
"""The part of the split brain in which clients write to both masters."""

WRITES_LOST: Final = Metric(
    column="writes_lost",
    label="acked writes lost/year",
    number="writes_lost_per_year",
    word="writes-lost",
    name="lost writes",
    harm="writes_lost",
    meaning="writes that were acknowledged to the client and then lost",
)
DATA_LOST: Final = Metric(column="", label="writes lost with all data/year", harm="data_lost")
"""The writes that a store loses when it loses all its data; use it with `Metric.of_store`."""

DATA_SAVED: Final = Metric(column="", label="writes saved by dumps/year", harm="data_saved")
"""The writes that `DATA_LOST` would also have without the dumps of full resyncs."""

# Failovers ---------------------------------------------------------------------------------------

FAILOVERS_TRUE: Final = Metric(
    column="failovers_true",
    label="failovers/year, true",
    number="failovers_true_per_year",
    word="true-failovers",
    name="true failovers",
    harm="failovers_true",
    meaning="the old master accepted no writes",
)
FAILOVERS_FALSE: Final = Metric(
    column="failovers_false",
    label="failovers/year, false",
    number="failovers_false_per_year",
    word="false-failovers",
    name="false failovers",
    harm="failovers_false",
    meaning="the old master still accepted writes",
)
FAILOVERS_MISSED: Final = Metric(
    column="failovers_missed",
    label="failovers/year, missed",
    number="failovers_missed_per_year",
    word="missed-failovers",
    name="missed failovers",
    harm="failovers_missed",
    meaning="the master had failed, and no replica was promoted in time",
)
FAILOVERS_NEEDLESS: Final = Metric(
    column="failovers_needless",
    label="failovers/year, needless",
    number="failovers_needless_per_year",
    word="needless-failovers",
    name="needless failovers",
    harm="needless_failovers",
    meaning="the master would have recovered on its own within 2 min",
)
DETECTION_TIME: Final = Metric(
    column="",
    label="detection time, s",
    number="detection_time_s",
    word="detection-time",
    name="detection time",
    unit=" s",
)

FAILOVER_COUNTERS: Final = (FAILOVERS_TRUE, FAILOVERS_FALSE, FAILOVERS_MISSED, FAILOVERS_NEEDLESS)

# Time in other states ----------------------------------------------------------------------------

NAME_EMPTY: Final = Metric(
    column="name_empty_s",
    label="name says nothing, s/year",
    number="name_empty_s_per_year",
    heading="DNS has no master, s/year",
    meaning="the published name has no address",
    hide_if_zero=True,
)
NAME_WRONG: Final = Metric(
    column="name_wrong_s",
    label="  leads to the wrong host",
    number="name_wrong_s_per_year",
    heading="DNS has a wrong master, s/year",
    meaning="the published name has the address of another host",
    hide_if_zero=True,
)
NAME_DOUBLE: Final = Metric(
    column="name_double_s",
    label="DNS has two masters, s/year",
    number="name_double_s_per_year",
    meaning="the published name has two addresses",
    hide_if_zero=True,
)
RECOVERY_DEBT: Final = Metric(
    column="recovery_debt_s",
    label="up without a replica, s/year",
    number="recovery_debt_s_per_year",
    word="recovery-debt",
    name="time without a replica",
    unit=" s",
    heading="no replica after outage, s/year",
    meaning="the service works, but the next failure would take it down",
)

STATE_DURATIONS: Final = (SPLIT_BRAIN_DOWNTIME, NAME_EMPTY, NAME_WRONG, NAME_DOUBLE, RECOVERY_DEBT)
"""The times that a summary of whole years estimates, besides downtime and split brain."""

# Other counters ----------------------------------------------------------------------------------

PAGES: Final = Metric(
    column="pages",
    label="pages/year",
    number="pages_per_year",
    word="pages",
    harm="pages",
    meaning="alerts sent to the on-call operator",
)
INTERVENTIONS: Final = Metric(
    column="interventions",
    label="interventions/year",
    number="interventions_per_year",
    harm="interventions",
    heading="manual interventions/year",
)
HOSTS_REWRITES: Final = Metric(
    column="hosts_rewrites",
    label="hosts files written/year",
    number="hosts_rewrites_per_year",
    hide_if_zero=True,
)
DNSMASQ_RESTARTS: Final = Metric(
    column="dnsmasq_restarts",
    label="dnsmasq restarts/year",
    number="dnsmasq_restarts_per_year",
    hide_if_zero=True,
)
FALSE_REMOVALS: Final = Metric(
    column="false_removals",
    label="false removals/year",
    number="false_removals_per_year",
    word="false-removals",
    name="false removals",
    harm="false_removals",
    meaning="a Consul check timed out on an instance that answered again within 2 min",
    hide_if_zero=True,
)

REPORTED_COUNTERS: Final = (FALSE_REMOVALS,)
"""The counters that overviews, sweeps and frames report too. A new counter goes at the end."""

COUNTERS: Final = (PAGES, INTERVENTIONS, HOSTS_REWRITES, DNSMASQ_RESTARTS, *REPORTED_COUNTERS)
"""The counters of a summary, besides failovers."""

# Groups ------------------------------------------------------------------------------------------

HARM: Final = (DOWNTIME, SPLIT_BRAIN, WRITES_LOST)
"""The metrics that measure the impact on users."""

STORE_METRICS: Final = (SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metrics that each data store has too. Downtime belongs to the whole design."""

HARM_COLUMNS: Final = {metric.word: metric.column for metric in HARM}
"""Column names by command-line name; they are the same in ``runs`` and ``incidents``."""

MODELLED_COUNTERS: Final = (
    FAILOVERS_TRUE,
    FAILOVERS_FALSE,
    FAILOVERS_MISSED,
    *(counter for counter in COUNTERS if counter.harm),
)
"""The counters that follow each other in a harm vector; needless failovers come earlier."""

MODELLED: Final = (
    DOWNTIME,
    CLASS_DOWN,
    SPLIT_BRAIN_DOWNTIME,
    BOTH_WRITTEN,
    FAILOVERS_NEEDLESS,
    SPLIT_BRAIN,
    WRITES_LOST,
    ESCALATED,
    *MODELLED_COUNTERS,
)
"""The columns of ``runs`` that the annual model estimates, in the order of its summary."""

ESTIMATED: Final = (*HARM, *FAILOVER_COUNTERS, PAGES)
"""The main means of a year; the first is the default of ``--metric``."""

COMPARED: Final = (
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_DOWNTIME,
    BOTH_WRITTEN._replace(number=""),  # Summaries of whole years do not have its mean.
    WRITES_LOST,
    PAGES,
    INTERVENTIONS,
)
"""The metrics by which designs are ranked."""


def to_word(name: str) -> str:
    """Return the command-line name of a metric's column; any other name is returned unchanged."""
    metrics = (*ESTIMATED, SPLIT_BRAIN_RISK, WORST_YEAR, RECOVERY_DEBT, *REPORTED_COUNTERS)
    matches = (metric.word for metric in metrics if name and name in (metric.number, metric.column))
    return next(matches, name)


def parse_metric(word: str) -> Metric:
    """Return the metric with this command-line name; raises ValueError if there is none."""
    metrics = {metric.word: metric for metric in ESTIMATED}
    if word not in metrics:
        hint = did_you_mean(word, list(metrics))
        raise ValueError(f"expected one of {', '.join(metrics)}; got '{word[:60]}'{hint}")
    return metrics[word]
