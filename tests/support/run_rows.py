"""Result tables built from rows that a test specifies, without simulating."""

from sengu.experiments.estimate.analysis.whole_years import WholeYears
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.tables import Tables, table_from_rows
from tests.support.given_years import given_years

YEAR_S = 31_557_600.0


def run_row(design: str, profile: str, replication: int, down_s: float) -> dict[str, object]:
    return {
        "design": design,
        "profile": profile,
        "replication": replication,
        "status": "ok",
        "error": "",
        "horizon_s": YEAR_S,
        "service_year": 1,
        "request_success_share": 1 - down_s / YEAR_S,
        "good_s": YEAR_S - down_s,
        "class_down_s": down_s,
        "total_downtime_s": down_s,
        **dict.fromkeys(("unprotected_s", "degraded_s", "split_brain_s"), 0.0),
        **dict.fromkeys(
            ("split_brain_downtime_s", "split_brain_written_s", "writes_lost", "writes_acked"), 0.0
        ),
        **dict.fromkeys(("name_empty_s", "name_wrong_s", "name_double_s"), 0.0),
        **dict.fromkeys(("recovery_debt_s", "requests_saved", "requests_failed_late"), 0.0),
        "requests_waited_s": 0.0,
        **dict.fromkeys(("failovers_true", "failovers_false", "failovers_missed"), 0),
        **dict.fromkeys(
            (
                "split_brains",
                "pages",
                "interventions",
                "faults",
                "swaps",
                "swaps_skipped",
                "swaps_wrong",
            ),
            0,
        ),
        **dict.fromkeys(("incidents", "kernel_events", "hosts_rewrites", "dnsmasq_restarts"), 0),
        "false_removals": 0,
    }


def tables(*rows: dict[str, object]) -> Tables:
    empty_tables = (table_from_rows(name, []) for name in list(TABLES)[1:])
    return Tables(table_from_rows("runs", rows), *empty_tables)


def figures_of(*rows: dict[str, object]) -> WholeYears:
    return given_years(table_from_rows("runs", rows))
