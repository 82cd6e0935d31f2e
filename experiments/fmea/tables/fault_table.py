"""Render the findings and the FMEA table of a design, for a terminal and as rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.display import WIDTH, Verbatim, width
from sengu.experiments.api.progress import is_command_line
from sengu.experiments.fmea.differences.changes import Change
from sengu.experiments.fmea.findings.finding import SHOWN, Finding
from sengu.experiments.fmea.findings.harm_rules import harms_of
from sengu.experiments.fmea.trials.fault_row import REPAIR, FaultRow, fault_row
from sengu.experiments.fmea.trials.survey import FaultOutcome, sort_worst_first
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.number_table import number_table
from sengu.experiments.results.wrapping import fill
from sengu.models.base import local_shell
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


class _Cells(NamedTuple):
    """The text of a row below each of the `HEADS`."""

    outage: str
    split_brain: str
    lost_writes: str
    recovery: str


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
        heading = finding.heading if is_rated else finding.title
        yield wrap_item(f"{number}. {heading}")

        for label, text in finding.details:
            yield wrap_item(f"   {label}: {text}")
        if design and finding.is_pair and finding.reason:
            yield Verbatim(f"   Replay: {finding_command(finding, design)}")

    omitted = len(findings) - len(shown)
    if omitted:
        yield f"{pluralise(omitted, 'more finding')} (--all)."


def count_columns() -> int:
    """Return the width to which text is wrapped."""
    available = width() if is_command_line() else WIDTH
    return max(40, available)


def wrap_item(text: str, columns: int = 0) -> str:
    """Wrap a list item with a hanging indent."""
    columns = columns or count_columns()
    wrapped = fill(
        text, columns, subsequent_indent="   ", break_long_words=False, break_on_hyphens=False
    )
    return Verbatim(wrapped)


def design_arguments(design: str, settings: Iterable[str] = ()) -> list[str]:
    """Return the command-line arguments that select a design, its overrides and its scripts."""
    return [design, *_set_arguments(settings), *format_script_args(available_files())]


def _set_arguments(settings: Iterable[str]) -> list[str]:
    arguments = []
    for setting in settings:
        arguments += ["--set", setting]
    return arguments


def command(outcome: FaultOutcome, design: Iterable[str], seed: int | None = None) -> str:
    """Return the command that replays a trial (by default the worst) of the given design."""
    if seed is None:
        seed = outcome.worst_seed

    words = ["sengu", "inject", *design]
    for order in outcome.orders:
        words += ["--fault", order]
    if outcome.mode.operators:
        words += ["--profile", outcome.mode.operators]
    words += ["--until", outcome.until]
    if seed:
        words += ["--seed", str(seed)]
    words += ["--timeline", "fault.png"]
    return local_shell.join(words)


def finding_command(finding: Finding, design: Iterable[str]) -> str:
    """Return the command that reproduces a finding, given the arguments that select its design."""
    arguments = [*design, *_set_arguments(finding.settings)]
    return command(finding.outcome, arguments, finding.seed)


def row_of(outcome: FaultOutcome) -> dict[str, object]:
    """Return a fault's outcome as a row of plain values. Times are in seconds."""
    harms = harms_of(outcome)
    main_cause = outcome.cause_of(harms[0]) if harms else ""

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
        "cause": main_cause,
    }


def group_equal_outcomes(outcomes: Iterable[FaultOutcome]) -> list[list[FaultOutcome]]:
    """Group the faults of one kind whose table cells are equal."""
    groups: dict[tuple[str, ...], list[FaultOutcome]] = {}
    for outcome in outcomes:
        key = (_kind(outcome), *_format_cells(fault_row(outcome)))
        groups.setdefault(key, []).append(outcome)
    return list(groups.values())


def fault_table(outcomes: Iterable[FaultOutcome], title: str) -> Table:
    """Return the table for a terminal. Faults with the same outcome share a row."""
    lines = []
    has_unprotected = False
    for group in group_equal_outcomes(outcomes):
        row = fault_row(group[0])
        lines.append([group_name(group), *_format_cells(row)])
        if row.unprotected:
            has_unprotected = True

    notes = [UNPROTECTED] if has_unprotected else []
    return _build_table(title, lines, notes)


def short_table(groups: Iterable[Sequence[FaultOutcome]], title: str) -> Table:
    """Return a compact table that shows the worst trial of each group of faults."""
    table = number_table(title, HEADS[:-1])
    for group in groups:
        name = group_name(group)
        if len(name) > _MAX_NAME and len(group) > 1:
            name = f"{group[0].fault} and {len(group) - 1} more"

        row = fault_row(group[0])
        worst = row.worst
        if worst.ends == REPAIR:  # Omit the time from the repair to the recovery.
            worst = worst._replace(seconds=0.0)

        outage = worst.text + row.share_suffix
        lost_writes = f"{row.writes_lost:,}" if row.writes_lost else ""
        table.add_row(name, outage or "-", row.two_masters.text or "-", lost_writes or "-")
    return table


def partial_table(outcomes: Iterable[FaultOutcome]) -> Table | str:
    """Return the partial table that is shown while faults are still being simulated."""
    harmful = sort_worst_first(outcome for outcome in outcomes if not outcome.harmless)
    if not harmful:
        return ""
    return fault_table(harmful[:_MAX_LIVE_ROWS], "\nThe worst so far")


def group_name(group: Sequence[FaultOutcome]) -> str:
    """Return the joint name of faults of one kind: ``kill a1@a01, a2@a02``."""
    targets = ", ".join(outcome.mode.faults[-1].target for outcome in group)
    return f"{_kind(group[0])} {targets}"


def _kind(outcome: FaultOutcome) -> str:
    """Return a fault's name without its last target: ``kill``, ``down a01, then kill``."""
    return outcome.fault.removesuffix(f" {outcome.mode.faults[-1].target}")


def change_table(changes: Iterable[Change], title: str) -> Table:
    """Return a table with two rows for each fault: the new outcome and the previous one."""
    lines = []
    has_unprotected = False
    for change in changes:
        new = fault_row(change.now)
        label = change.fault + ABSENT if change.now is None else change.fault
        lines.append([label, *_format_cells(new)])

        old = fault_row(change.before)
        old_cells = _blank_unchanged(_format_cells(old), change)
        lines.append([_label_before(change), *old_cells])

        if new.unprotected or (old.unprotected and old_cells.recovery):
            has_unprotected = True

    notes = [BEFORE, UNPROTECTED] if has_unprotected else [BEFORE]
    return _build_table(title, lines, notes)


def _label_before(change: Change) -> str:
    """Return the label of the previous outcome. It names the fault only if that differs."""
    if change.before is None:
        return f"  before{ABSENT}"
    if change.before.fault == change.fault:
        return "  before"
    return f"  before ({change.before.fault})"


def _blank_unchanged(cells: _Cells, change: Change) -> _Cells:
    """Return the cells of the columns that have changed; the others are empty."""
    median_outage, worst_outage, split_brain, lost_writes, recovery, needs_operator = change.columns
    return _Cells(
        outage=cells.outage if median_outage or worst_outage else "",
        split_brain=cells.split_brain if split_brain else "",
        lost_writes=cells.lost_writes if lost_writes else "",
        recovery=cells.recovery if recovery or needs_operator else "",
    )


def _build_table(title: str, lines: Sequence[Sequence[str]], notes: Sequence[str]) -> Table:
    caption = "\n".join(notes) or None
    table = number_table(title, HEADS, caption)
    for line in lines:
        table.add_row(*line)
    return table


def _format_cells(row: FaultRow) -> _Cells:
    """Return the cells of a fault's row, with a dash for no harm."""
    outage = row.downtime_cell
    split_brain = row.two_masters.text
    return _Cells(
        outage=outage + row.share_suffix if outage else "-",
        split_brain=split_brain + row.stores_suffix if split_brain else "-",
        lost_writes=row.lost_writes_cell or "-",
        recovery=row.recovery_cell or "-",
    )
