"""The name, type, unit and description of every column in a study's tables.

`ROWS` describes the rows of each table. The documentation is generated from these lists, and tables
are validated against them on reading and writing, so every column is documented.

Each second of a run has exactly one class, with the priority split-brain > down > degraded >
unprotected > good. The five `CLASS_COLUMNS` therefore add up to `horizon_s`. The headline downtime
is `total_downtime_s`: class down, plus the part of class split-brain in which users are not served.
"""

from dataclasses import dataclass
from typing import Final, Literal

from sengu.experiments.migration.tables import RETIRED_TABLES
from sengu.models.base.errors import SenguError

Kind = Literal["text", "integer", "number"]


class ResultsError(SenguError, ValueError):
    """Raised if a table is damaged or does not match its schema, or a directory has no tables."""


@dataclass(frozen=True)
class Column:
    """A column's name, type, unit (empty if it has none) and one-line description.

    In pandas, text is `str`, integer is `Int64` and number is `Float64`. The nullable types
    distinguish the missing measurements of a failed run from NaN.
    """

    name: str
    kind: Kind
    unit: str
    description: str


def _text(name: str, description: str) -> Column:
    return Column(name, "text", "", description)


def _count(name: str, description: str) -> Column:
    return Column(name, "integer", "count", description)


def _seconds(name: str, description: str) -> Column:
    return Column(name, "number", "s", description)


POINT = (
    _text("design", "name of the design"),
    _text("profile", "name of the profile"),
    Column(
        "replication",
        "integer",
        "",
        "run number, which determines all random draws for a given seed",
    ),
)
"""The columns that identify a run; every table starts with them."""

CLASS_COLUMNS = {
    "good": "good_s",
    "unprotected": "unprotected_s",
    "degraded": "degraded_s",
    "down": "class_down_s",
    "split-brain": "split_brain_s",
}
"""The `RUNS` column for each service class, from best to worst."""

_ESCALATED = _seconds("escalated_s", "part of total_downtime_s that only an escalation ended")

RUNS = (
    *POINT,
    _text("status", "ok or failed; a failed run has no measurements"),
    _text("error", "the phase and traceback of a failed run; otherwise empty"),
    _seconds("horizon_s", "simulated time"),
    Column(
        "request_success_share",
        "number",
        "share",
        "share of all application requests that succeeded",
    ),
    _seconds("good_s", "time in the class 'good': all requests succeed, and a replica is ready"),
    _seconds(
        "unprotected_s",
        "time in the class 'unprotected': all requests succeed, but no replica is ready",
    ),
    _seconds("degraded_s", "time in the class 'degraded': some requests fail or wait"),
    _seconds("class_down_s", "time in the class 'down': too many requests fail"),
    _seconds(
        "split_brain_s", "time in the class 'split-brain': two or more masters would accept writes"
    ),
    _seconds(
        "split_brain_downtime_s", "part of split_brain_s during which too many requests failed"
    ),
    _seconds("split_brain_written_s", "time during which two or more masters received writes"),
    _count("failovers_true", "promotions while no other master accepted writes"),
    _count("failovers_false", "promotions while another master accepted writes"),
    _count("failovers_missed", "write outages that lasted longer than a failover should take"),
    _count(
        "failovers_needless",
        "promotions after a transient fault that ended within 2 min",
    ),
    _count("swaps", "planned switchovers that were carried out"),
    _count("swaps_skipped", "planned switchovers that were postponed or aborted"),
    _count("swaps_wrong", "planned switchovers in which the operator missed a step"),
    _count("split_brains", "split brains that started during the run"),
    Column("writes_acked", "number", "writes", "writes that were acknowledged"),
    Column("writes_lost", "number", "writes", "acknowledged writes that no longer exist"),
    _seconds("name_empty_s", "time during which a published name did not resolve"),
    _seconds(
        "name_wrong_s", "time during which a published name pointed to a host other than the master"
    ),
    _seconds("name_double_s", "time during which a published name resolved to two or more hosts"),
    _seconds("recovery_debt_s", "time from the end of an outage until a replica is ready again"),
    _count("pages", "alerts sent to the on-call operator"),
    _count("interventions", "operator actions on the running system"),
    _count("hosts_rewrites", "rewrites of a hosts file, summed over all hosts"),
    _count("dnsmasq_restarts", "restarts of dnsmasq after a rewrite, summed over all hosts"),
    Column(
        "requests_saved", "number", "requests", "requests that waited in a buffer and were served"
    ),
    Column(
        "requests_failed_late", "number", "requests", "requests that waited in a buffer and failed"
    ),
    _seconds("requests_waited_s", "time spent waiting in buffers, summed over the requests"),
    _count("faults", "faults that started during the run"),
    _count("incidents", "incidents; each lasts from its first fault until full recovery"),
    _count("kernel_events", "events that the simulation kernel processed"),
    _seconds(
        "total_downtime_s",
        "the downtime: class_down_s plus split_brain_downtime_s",
    ),
    Column(
        "service_year",
        "integer",
        "year",
        "year of the service life; year 1 starts in the design's initial state",
    ),
    _count(
        "false_removals",
        "instances that a Consul check removed after a timeout, and that answered within 2 min",
    ),
    _ESCALATED,
    _text("masters", "the masters of all data stores at the end of the run, separated by spaces"),
)

AFTERMATH: Final = "aftermath"
"""The stored cause of an incident that begins while no fault is active; see ``aftermath.py``."""

CAUSES = (
    *POINT,
    _text("cause", "name of the fault to which the time is attributed"),
    _seconds("class_down_s", "time in the class 'down' that is attributed to the cause"),
    _seconds("split_brain_s", "time in the class 'split-brain' that is attributed to the cause"),
    _count("incidents", "incidents that began with this cause"),
    _seconds(
        "total_downtime_s",
        "time during which users were not served, including during a split brain",
    ),
)

LOADS = (
    *POINT,
    _text("application", "name of the application that was called"),
    _text("backend", "name of the instance, such as web1@foo-app01"),
    Column("requests", "number", "requests", "requests that arrived at this instance"),
    Column(
        "share",
        "number",
        "share",
        "the instance's share of the application's requests, according to name resolution",
    ),
    _seconds(
        "overloaded_s", "time during which more requests arrived than the instance could serve"
    ),
    Column(
        "takeover_per_s",
        "number",
        "requests/s",
        "the instance's peak load while another instance was down; 0 if none was down",
    ),
)

INCIDENTS = (
    *POINT,
    _count("incident", "index of the incident within its run, starting at 0"),
    _text("id", "design/profile/replication/incident"),
    _seconds("start_s", "start time of the first fault, measured from the start of the run"),
    _seconds("end_s", "time of full recovery, measured from the start of the run"),
    _seconds("duration_s", "duration of the incident"),
    _text("cause", "name of the first fault"),
    _text("target", "target of the first fault"),
    _count("faults", "faults that started during the incident"),
    _seconds("class_down_s", "time in the class 'down' during the incident"),
    _seconds("split_brain_s", "time in the class 'split-brain' during the incident"),
    _seconds("degraded_s", "time in the class 'degraded' during the incident"),
    _seconds("unprotected_s", "time in the class 'unprotected' during the incident"),
    Column("writes_lost", "number", "writes", "acknowledged writes that were lost in the incident"),
    _count("failovers_true", "promotions while no other master accepted writes"),
    _count("failovers_false", "promotions while another master accepted writes"),
    _seconds(
        "total_downtime_s",
        "time during which users were not served, including during a split brain",
    ),
    _ESCALATED,
    _seconds(
        "longest_split_s",
        "longest split-brain episode of one data store; splits under 15 min apart are summed",
    ),
    _seconds("longest_fault_s", "duration of the longest fault that ended during the incident"),
    _seconds("stale_s", "longest fault that left a running replica behind"),
    Column(
        "writes_missed",
        "number",
        "writes",
        "writes that a stale or dead replica missed during a fault",
    ),
)

STAGES = (
    *POINT,
    _count("incident", "index of the incident within its run, starting at 0"),
    _text("stage", "stage of the outage"),
    Column("class_down_ns", "integer", "ns", "exact time in the class 'down' during the stage"),
    _seconds("class_down_s", "class_down_ns converted to seconds"),
)

CONTROLS = (
    *POINT,
    _text("control", "name of the control variate, such as every/vpn-flap or on-call/stuck/fix"),
    Column(
        "value", "number", "s or count", "the sampled value minus its expected value; 0 on average"
    ),
)

STORES = (
    *POINT,
    _text("store", "name of the data store"),
    _text("cause", "name of the fault that caused the impact; empty if there was no impact"),
    _seconds(
        "split_brain_s", "time during which two or more of the store's masters would accept writes"
    ),
    Column("writes_lost", "number", "writes", "acknowledged writes that the store has lost"),
)

TABLES: dict[str, tuple[Column, ...]] = {
    "runs": RUNS,
    "incidents": INCIDENTS,
    "causes": CAUSES,
    "loads": LOADS,
    "stages": STAGES,
    "controls": CONTROLS,
    "stores": STORES,
}
"""The tables that a study may have, keyed by file name."""

RECORDED_TABLES: Final = tuple(name for name in TABLES if name not in RETIRED_TABLES)
"""The tables that a run records, and that a new study stores."""

ROWS: Final = {
    "runs": "one per run",
    "incidents": "one per incident",
    "causes": "one per cause of downtime or split brain in a run",
    "loads": "one per called backend in a run",
    "stages": "one per outage stage in an incident",
    "controls": "one per control variate in a run; a new study has none",
    "stores": "one per data store and cause in a run; an unaffected store has one row",
}
"""A description of the rows of each table."""


def incident_id(design: str, profile: str, replication: int, incident: int) -> str:
    """Return the id of an incident, for example `deck-redis/cloud-2015/17/3`."""
    return f"{design}/{profile}/{replication}/{incident}"
