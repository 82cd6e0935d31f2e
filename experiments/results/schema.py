"""The columns of a study's tables: the one place where each is named, typed and explained.

`RUNS` has a row a run, `INCIDENTS` a row an incident, `CAUSES` a row for each cause of downtime
or split brain in a run, `LOADS` a row a backend that others call, `STAGES` a row for each stage of
the outage in an incident, `CONTROLS` a row for each kind of draw in a run, `STORES` a row for each
data store and what harmed it in a run. Documentation is made from these lists, and reading and
writing checks against them, so that a column cannot exist undescribed.

Which second counts for what: every second of a run has exactly one class, in the priority
split-brain > down > degraded > unprotected > good, so the five columns of `CLASS_COLUMNS` add up
to `horizon_s`. The headline downtime is `unserved_s`: class down, plus the part of class
split-brain in which users are not served.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final, Literal

from sengu.models.base.errors import SenguError

Kind = Literal["text", "integer", "number"]


class ResultsError(SenguError, ValueError):
    """A table that is damaged or does not fit its schema, or a directory without tables."""


@dataclass(frozen=True)
class Column:
    """One column of a table: its name, kind, unit ("" if it has none) and one line of meaning.

    In pandas, text is `str`, integer `Int64` and number `Float64`: the masked types, because a
    failed run has no measurements, and a NaN is not the same as none.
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
    Column("replication", "integer", "", "number of the run: with the seed it fixes all draws"),
)
"""What identifies a run, and opens every table."""

CLASS_COLUMNS = {
    "good": "good_s",
    "unprotected": "unprotected_s",
    "degraded": "degraded_s",
    "down": "downtime_s",
    "split-brain": "split_brain_s",
}
"""The column of `RUNS` that holds the seconds of each class, from the best to the worst."""

RUNS = (
    *POINT,
    _text("status", "ok, or failed; a failed run has no measurements"),
    _text("error", "where a failed run failed, and its traceback; else empty"),
    _seconds("horizon_s", "simulated time"),
    Column(
        "availability",
        "number",
        "share",
        "share of the requests to the applications that succeeded",
    ),
    _seconds("good_s", "class good: all requests succeed, and a replica is ready"),
    _seconds("unprotected_s", "class unprotected: all requests succeed, and no replica is ready"),
    _seconds("degraded_s", "class degraded: some requests fail or wait"),
    _seconds("downtime_s", "class down: too many requests fail"),
    _seconds("split_brain_s", "class split-brain: two or more masters would accept writes"),
    _seconds("split_brain_unserved_s", "part of split_brain_s in which too many requests fail"),
    _seconds("split_brain_written_s", "time in which two or more masters received writes"),
    _count("failovers_true", "promotions while no other master accepted writes"),
    _count("failovers_false", "promotions while another master accepted writes"),
    _count("failovers_missed", "times that no server accepted writes for too long"),
    _count(
        "failovers_needless",
        "promotions after a silence that was over within 2 min: the master would have been back",
    ),
    _count("swaps", "planned switchovers that were carried out"),
    _count("swaps_skipped", "planned swaps that were put off or given up, as something was wrong"),
    _count("swaps_wrong", "planned swaps that went wrong"),
    _count("split_brains", "split brains that began"),
    Column("writes_acked", "number", "writes", "writes that were acknowledged"),
    Column("writes_lost", "number", "writes", "acknowledged writes that no longer exist"),
    _seconds("name_empty_s", "time in which a published name had no answer"),
    _seconds("name_wrong_s", "time in which a published name led to a host without a master"),
    _seconds("name_double_s", "time in which a published name had two answers or more"),
    _seconds("recovery_debt_s", "time from the end of an outage until a replica is ready again"),
    _count("pages", "times that somebody was called"),
    _count("interventions", "operator actions on the running system"),
    _count("hosts_rewrites", "times that a hosts file was written again, over all hosts"),
    _count("dnsmasq_restarts", "restarts of dnsmasq for that, over all hosts"),
    Column(
        "requests_saved", "number", "requests", "requests that waited in a buffer and were served"
    ),
    Column(
        "requests_failed_late", "number", "requests", "requests that waited in a buffer and failed"
    ),
    _seconds("requests_waited_s", "time spent waiting in buffers, summed over the requests"),
    _count("faults", "faults that began"),
    _count("incidents", "incidents, from a first fault until all is well again"),
    _count("kernel_events", "events that were simulated"),
    _seconds("unserved_s", "the headline downtime: downtime_s plus split_brain_unserved_s"),
    Column(
        "service_year", "integer", "year", "year of the service life, from 1; 1 is a fresh start"
    ),
)

CAUSES = (
    *POINT,
    _text("cause", "name of the fault to which the seconds are charged"),
    _seconds("downtime_s", "time of class down charged to the cause"),
    _seconds("split_brain_s", "time of class split-brain charged to the cause"),
    _count("incidents", "incidents that the cause began"),
    _seconds("unserved_s", "time in which users were not served, also during a split brain"),
)

LOADS = (
    *POINT,
    _text("application", "name of the application that was called"),
    _text("backend", "its instance, such as web1@foo-app01"),
    Column("requests", "number", "requests", "requests that arrived at this instance"),
    Column(
        "share",
        "number",
        "share",
        "its part of the requests to all instances, by what names resolve to",
    ),
    _seconds("overloaded_s", "time in which more requests arrived than it can serve"),
    Column(
        "takeover_per_s",
        "number",
        "requests/s",
        "its highest load while another instance of the application was dead; 0 if none died",
    ),
)

INCIDENTS = (
    *POINT,
    _count("incident", "number of the incident in its run, from 0"),
    _text("id", "design/profile/replication/incident"),
    _seconds("start_s", "when its first fault began, from the start of the run"),
    _seconds("end_s", "when all was well again, from the start of the run"),
    _seconds("duration_s", "how long it lasted"),
    _text("cause", "name of the first fault"),
    _text("target", "what the first fault struck"),
    _count("faults", "faults that began in the incident"),
    _seconds("downtime_s", "time of class down in the incident"),
    _seconds("split_brain_s", "time of class split-brain in the incident"),
    _seconds("degraded_s", "time of class degraded in the incident"),
    _seconds("unprotected_s", "time of class unprotected in the incident"),
    Column("writes_lost", "number", "writes", "acknowledged writes that the incident lost"),
    _count("failovers_true", "promotions while no other master accepted writes"),
    _count("failovers_false", "promotions while another master accepted writes"),
    _seconds("unserved_s", "time in which users were not served, also during a split brain"),
)

STAGES = (
    *POINT,
    _count("incident", "number of the incident in its run, from 0"),
    _text("stage", "stage of the outage"),
    Column("downtime_ns", "integer", "ns", "time of class down in the stage, exact"),
    _seconds("downtime_s", "the same in seconds"),
)

CONTROLS = (
    *POINT,
    _text("control", "what was drawn, such as every/vpn-flap or on-call/stuck/fix"),
    Column(
        "value", "number", "s, or count", "what was drawn, minus its expected value; 0 on average"
    ),
)

STORES = (
    *POINT,
    _text("store", "name of the data store"),
    _text("cause", "name of the fault to which the harm is charged; empty if there was none"),
    _seconds("split_brain_s", "time in which two or more of its masters would accept writes"),
    Column("writes_lost", "number", "writes", "acknowledged writes that it no longer has"),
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
"""The tables of a study by the name of their file."""

ROWS: Final = {
    "runs": "one a run",
    "incidents": "one an incident",
    "causes": "one for each cause of downtime or split brain in a run",
    "loads": "one a backend that others call, in each run",
    "stages": "one for each stage of the outage in an incident",
    "controls": "one for each kind of draw in a run",
    "stores": "one for each data store and each cause that harmed it in a run; one if none did",
}
"""What a row of each table is."""

ADDED_TABLES: Final = ("stores",)
"""Tables that earlier studies do not have. For the runs that are from then they have no rows."""

ADDED: Final[Mapping[tuple[str, str], float | str | None]] = {
    ("runs", "failovers_needless"): None,
    ("runs", "unserved_s"): None,
    ("runs", "service_year"): 1,
    ("incidents", "unserved_s"): None,
    ("causes", "unserved_s"): None,
    ("loads", "takeover_per_s"): None,
}
"""The value of each added column in studies that were stored without it, by table and column.

Every column that is added to a table needs an entry, so that earlier studies can still be read.
With None it is missing there, and so is its number in their summaries. `unserved_s` is derived
from the other columns where they determine it: in every run, and in the incidents and causes
without a split brain.
"""


def incident_id(design: str, profile: str, replication: int, incident: int) -> str:
    """The id of an incident, for example `deck-redis/cloud-2015/17/3`."""
    return f"{design}/{profile}/{replication}/{incident}"
