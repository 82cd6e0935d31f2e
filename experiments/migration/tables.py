"""Convert the tables of whole years, in Parquet files and in chunks, to today's columns."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

lazy import pyarrow as pa
lazy from pyarrow import compute

RETIRED_TABLES: Final = ("controls",)
"""The tables that are no longer stored since format 11; 0.18.0 stored them without rows.

A study that has one keeps it, also when it is resumed or extended. For others, it is read as empty.
"""

ADDED_TABLES: Final = ("stores",)
"""The tables that older studies lack. For such a study, these tables are read as empty."""

RENAMED: Final = {
    "availability": "request_success_share",
    "downtime_ns": "class_down_ns",
    "downtime_s": "class_down_s",
    "split_brain_unserved_s": "split_brain_downtime_s",
    "unserved_s": "total_downtime_s",
}
"""The current name of each column that had another before format 10."""

ADDED: Final[Mapping[tuple[str, str], float | str | None]] = {
    ("runs", "failovers_needless"): None,
    ("runs", "false_removals"): None,
    ("runs", "total_downtime_s"): None,
    ("runs", "service_year"): 1,
    ("incidents", "total_downtime_s"): None,
    ("runs", "escalated_s"): None,
    ("runs", "masters"): None,
    ("incidents", "escalated_s"): None,
    ("incidents", "longest_split_s"): None,
    ("incidents", "longest_fault_s"): None,
    ("incidents", "stale_s"): None,
    ("incidents", "writes_missed"): None,
    ("causes", "total_downtime_s"): None,
    ("loads", "takeover_per_s"): None,
}
"""The value of each added column in studies that were stored without it, by table and column.

Every column that is added to a table needs an entry, so that earlier studies can still be read.
None means that those studies have no value, so their summaries omit the metric. `total_downtime_s`
is derived from the other columns where possible: for every run, and for the incidents and causes
without a split brain.
"""

PARTLY_RECORDED: Final = ("stale_s", "writes_missed")
"""The columns that some versions recorded for long faults alone. They only widen upper bounds."""

_DOWNTIME_FROM: Final = ("class_down_s", "split_brain_s", "split_brain_downtime_s")
"""The columns from which ``total_downtime_s`` is derived in a table that lacks it."""


def migrate_column_name(column: str) -> str:
    """Return today's name of a stored column."""
    return RENAMED.get(column, column)


def may_be_missing(name: str, column: str) -> bool:
    """Return whether the successful runs of a stored study may have no value in a column."""
    return (name, column) in ADDED and ADDED[name, column] is None


def select_stored_columns(name: str, columns: Sequence[str], in_file: Sequence[str]) -> list[str]:
    """Return the stored columns that provide ``columns``; raise ValueError if one is missing."""
    stored = {migrate_column_name(column): column for column in in_file}
    missing = [column for column in columns if column not in stored and (name, column) not in ADDED]
    if missing:
        raise ValueError(f"missing column {', '.join(missing)}")

    needed = list(columns)
    if "total_downtime_s" in columns and "total_downtime_s" not in stored:
        needed += _DOWNTIME_FROM
    return [stored[column] for column in dict.fromkeys(needed) if column in stored]


def migrate_table(name: str, table: Any, schema: Any) -> Any:
    """Return the columns of an Arrow ``schema`` from a stored table; see `RENAMED` and `ADDED`."""
    table = table.rename_columns([*map(migrate_column_name, table.column_names)])
    for column in schema.names:
        if column not in table.column_names and (name, column) in ADDED:
            constant = pa.repeat(ADDED[name, column], table.num_rows)
            values = _derive_downtime(table) if column == "total_downtime_s" else constant
            table = table.append_column(column, values.cast(schema.field(column).type))
    return table.select(schema.names)


def _derive_downtime(table: Any) -> Any:
    """Compute ``total_downtime_s``; it is null where the downtime in a split brain is unknown."""
    if "split_brain_downtime_s" in table.column_names:
        return compute.add(table["class_down_s"], table["split_brain_downtime_s"])

    has_no_split_brain = compute.equal(table["split_brain_s"], 0)
    return compute.if_else(has_no_split_brain, table["class_down_s"], None)


def fill_unrecorded(name: str, column: str, stored: Any, repeated: Any) -> Any:
    """Return the ``stored`` values of a column, with those of ``repeated`` runs in any gaps.

    Runs that were stored before the column existed have no value, so they cannot differ in it.
    """
    return compute.coalesce(stored, repeated) if (name, column) in ADDED else stored
