"""Render the findings and the FMEA table of a design, for a terminal and as rows."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.display import WIDTH, Verbatim, width
from sengu.experiments.api.progress import is_command_line
from sengu.experiments.fmea.changes import Change
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.harm_rules import harms_of
from sengu.experiments.fmea.survey import FaultOutcome, sort_worst_first
from sengu.experiments.fmea.wording import FaultRow, fault_row
from sengu.experiments.results.number_table import number_table
from sengu.experiments.results.wrapping import fill
from sengu.experiments.spec.phrases import pluralise
from sengu.models.script.code import available_files, format_script_args

if TYPE_CHECKING:
    from rich.table import Table

HEADS: Final = ("down (RTO)", "2 masters", "writes lost (RPO)", "service returns")

UNPROTECTED: Final = (
    "Unprotected: there is no failover for the next failure until an operator acts."
)

_MAX_LIVE_ROWS: Final = 10
"""Heuristic: the rows that fit a terminal of 24 lines."""

_MAX_NAME: Final = 30
"""Heuristic: a longer list of faults is abbreviated in the short table."""

BEFORE: Final = "Each `before` row shows only the cells that changed."

ABSENT: Final = " (not there)"
"""The label of a fault whose host, site, link or program the design does not have."""


def select_shown(findings: Sequence[Finding], *, everything: bool) -> Sequence[Finding]:
    """Return the findings to print."""
    return findings if everything else findings[:SHOWN]


def format_findings(
    findings: Sequence[Finding],
    design: Sequence[str] = (),
    *,
    is_rated: bool = True,
    everything: bool = False,
) -> Iterator[str]:
    """Yield the first findings and the number of the others, or else all findings.

    Without an annual estimate, ``is_rated`` is false, and no finding is marked as lacking a rate.
    A pair of faults has its command, if ``design`` gives the arguments that select the design.
    """
    shown = select_shown(findings, everything=everything)
    for number, finding in enumerate(shown, 1):
        yield wrap_item(f"{number}. {finding.heading if is_rated else finding.title}")
        yield from (wrap_item(f"   {label}: {text}") for label, text in finding.details)
        if design and finding.is_pair and finding.reason:
            yield Verbatim(f"   Replay: {finding_command(finding, design)}")
    if others := len(findings) - len(shown):
        yield f"{pluralise(others, 'more finding')} (--all)."


def count_columns() -> int:
    """Return the width to which text is wrapped."""
    return max(40, width() if is_command_line() else WIDTH)


def wrap_item(text: str, columns: int = 0) -> str:
    """Wrap a list item with a hanging indent."""
    columns = columns or count_columns()
    return Verbatim(
        fill(text, columns, subsequent_indent="   ", break_long_words=False, break_on_hyphens=False)
    )


def design_arguments(design: str, settings: Iterable[str] = ()) -> list[str]:
    """Return the command-line arguments that select a design, its overrides and its scripts."""
    sets = (part for setting in settings for part in ("--set", setting))
    return [design, *sets, *format_script_args(available_files())]


def command(outcome: FaultOutcome, design: Iterable[str], seed: int | None = None) -> str:
    """Return the command that replays a trial (by default the worst) of the given design."""
    seed = outcome.worst_seed if seed is None else seed
    words = ["sengu", "inject", *design]
    for order in outcome.orders:
        words += ["--fault", order]
    if outcome.mode.operators:
        words += ["--profile", outcome.mode.operators]
    words += ["--until", outcome.until]
    words += ["--seed", str(seed)] if seed else []
    return shlex.join([*words, "--timeline", "fault.png"])


def finding_command(finding: Finding, design: Iterable[str]) -> str:
    """Return the command that reproduces a finding, given the arguments that select its design."""
    overrides = (word for setting in finding.settings for word in ("--set", setting))
    return command(finding.outcome, [*design, *overrides], finding.seed)


def row_of(outcome: FaultOutcome) -> dict[str, object]:
    """Return a fault's outcome as a row of plain values. Times are in seconds."""
    return {
        "fault": outcome.fault,
        "trials": len(outcome.trials),
        "down_median_s": round(outcome.down_median_s, 3),
        "down_worst_s": round(outcome.down_worst_s, 3),
        "split_brain_worst_s": round(outcome.split_brain_s, 3),
        "writes_lost_worst": round(outcome.writes_lost),
        "service_returns": outcome.service,
        "protection_returns": outcome.protection,
        "unserved_share": outcome.unserved.share if outcome.down_worst_s else 0.0,
        "two_masters_of": ", ".join(outcome.two_masters_of),
        "writes_lost_of": ", ".join(outcome.writes_lost_of),
        "cause": next((outcome.cause_of(harm) for harm in harms_of(outcome)), ""),
    }


def group_equal_outcomes(outcomes: Iterable[FaultOutcome]) -> list[list[FaultOutcome]]:
    """Group the faults of one kind whose table cells are equal."""
    groups: dict[tuple[str, ...], list[FaultOutcome]] = {}
    for outcome in outcomes:
        groups.setdefault((_kind(outcome), *_cells(fault_row(outcome))), []).append(outcome)
    return list(groups.values())


def fault_table(outcomes: Iterable[FaultOutcome], title: str) -> Table:
    """Return the table for a terminal. Faults with the same outcome share a row."""
    return _table(
        title,
        [
            (group_name(group), *_cells(fault_row(group[0])))
            for group in group_equal_outcomes(outcomes)
        ],
    )


def short_table(groups: Iterable[Sequence[FaultOutcome]], title: str) -> Table:
    """Return a compact table that shows the worst trial of each group of faults."""
    table = number_table(title, HEADS[:-1])
    for group in groups:
        row, name = fault_row(group[0]), group_name(group)
        if len(name) > _MAX_NAME and len(group) > 1:
            name = f"{group[0].fault} and {len(group) - 1} more"
        down = row.worst.text.partition(" (")[0] + row.share_suffix
        lost = f"{row.writes_lost:,}" if row.writes_lost else ""
        table.add_row(name, *(cell or "-" for cell in (down, row.two_masters.text, lost)))
    return table


def partial_table(outcomes: Iterable[FaultOutcome]) -> Table | str:
    """Return the partial table that is shown while faults are still being simulated."""
    harmful = sort_worst_first(outcome for outcome in outcomes if not outcome.harmless)
    return fault_table(harmful[:_MAX_LIVE_ROWS], "\nThe worst so far") if harmful else ""


def group_name(group: Sequence[FaultOutcome]) -> str:
    """Return the joint name of faults of one kind: ``kill a1@a01, a2@a02``."""
    targets = ", ".join(outcome.mode.faults[-1].target for outcome in group)
    return f"{_kind(group[0])} {targets}"


def _kind(outcome: FaultOutcome) -> str:
    """Return a fault's name without its last target: ``kill``, ``down a01, then kill``."""
    return outcome.fault.removesuffix(f" {outcome.mode.faults[-1].target}")


def change_table(changes: Iterable[Change], title: str) -> Table:
    """Return a table with two rows for each fault: the new outcome and the previous one."""
    rows = []
    for change in changes:
        usual, worst, *columns, returns, protection = change.columns
        changed = (usual or worst, *columns, returns or protection)
        absent = "" if change.now is not None else ABSENT
        rows.append((f"{change.fault}{absent}", *_cells(fault_row(change.now))))
        old_name = ABSENT if change.before is None else f" ({change.before.fault})"
        label = "  before" if old_name == f" ({change.fault})" else f"  before{old_name}"
        before = zip(_cells(fault_row(change.before)), changed, strict=True)
        rows.append((label, *(cell if moved else "" for cell, moved in before)))
    return _table(title, rows, BEFORE)


def _table(title: str, rows: Sequence[Sequence[str]], *notes: str) -> Table:
    if any("unprotected" in row[-1] for row in rows):
        notes = (*notes, UNPROTECTED)
    table = number_table(title, HEADS, "\n".join(notes) or None)
    for row in rows:
        table.add_row(*row)
    return table


def _cells(row: FaultRow) -> tuple[str, ...]:
    down, split = row.downtime_cell, row.two_masters.text
    texts = (
        down and down + row.share_suffix,
        split and split + row.stores_suffix,
        row.lost_writes_cell,
    )
    return tuple(text or "-" for text in (*texts, row.recovery_cell))
