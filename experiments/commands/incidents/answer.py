"""The worst incidents of a study, as a table."""

import json
from collections.abc import Iterable, Mapping
from typing import Any

lazy import pandas as pd
lazy from rich.table import Table
lazy from rich.text import Text

from sengu.experiments.api.answer import Rows
from sengu.experiments.migration.known_errors import INCIDENTS_LACK_DOWNTIME
from sengu.experiments.results.formatting import format_elapsed


class Incidents(Rows):
    """A list of incidents, with all columns of the table ``incidents``."""

    def __init__(self, frame: pd.DataFrame) -> None:
        self._frame = frame

    @property
    def rows(self) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = json.loads(self._frame.to_json(orient="records"))
        return rows

    @property
    def frame(self) -> pd.DataFrame:
        return self._frame

    def parts(self) -> Iterable[Table | str]:
        if self._frame.empty:
            return ["no matching incidents"]
        table = Table(box=None, pad_edge=False, header_style="bold")
        # The id gets its own line so that it can be copied; the cause goes below it.
        table.add_column("id and cause", overflow="fold")
        for heading in ("down", "split brain", "writes lost", "failovers, false"):
            table.add_column(heading, justify="right", no_wrap=True)
        for row in self._frame.to_dict("records"):
            table.add_row(
                Text(f"{row['id']}\n  {row['cause']} {row['target']}".rstrip()),
                _format_downtime(row),
                format_elapsed(row["split_brain_s"]) if row["split_brain_s"] else "-",
                f"{row['writes_lost']:,.0f}" if row["writes_lost"] else "-",
                f"{row['failovers_true'] + row['failovers_false']}, {row['failovers_false']}",
            )
        has_lower_bounds = self._frame["total_downtime_s"].isna().any()
        return [table, INCIDENTS_LACK_DOWNTIME] if has_lower_bounds else [table]


def _format_downtime(row: Mapping[Any, Any]) -> str:
    """Format the downtime, as a lower bound if the study did not store all of it."""
    if row["total_downtime_s"] is None:
        return f"at least {format_elapsed(row['class_down_s'])}"
    return format_elapsed(row["total_downtime_s"]) if row["total_downtime_s"] else "-"
