"""The verdict's table: each master's host, each loss that is not survived, and the worst cases."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.clauses import (
    build_clause,
    describe_fault,
    describe_fault_duration,
    hosts_of_masters,
)
from sengu.experiments.fmea.failovers import Failover, find_failover
from sengu.experiments.fmea.failure_modes import REPAIRED_NS
from sengu.experiments.fmea.harm_cells import (
    UNPROTECTED,
    describe_trials,
    format_outage,
    list_lost_writes,
    list_split_brains,
)
from sengu.experiments.fmea.placements import INITIAL, UNTIL_MOVED, Placement
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.phrases import join_words
from sengu.experiments.results.number_table import compact_table
from sengu.models.base.spec.host_ranges import compress_names

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.fmea.failure_modes import FailureMode
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

MAX_NAMED: Final = 4
"""Heuristic: more hosts than this are counted, not named."""


class VerdictRow(NamedTuple):
    """The trials of one fault in one placement of the masters.

    ``remark`` is printed below the row. A row ``is_detail`` if it continues the row of the same
    fault as designed; its label then names only the placement. ``failover`` has more trials of
    the same fault, if it is the death of a master's host.
    """

    label: str
    outcome: FaultOutcome
    placement: Placement = INITIAL
    remark: str = ""
    is_detail: bool = False
    failover: Failover | None = None

    @property
    def cells(self) -> tuple[str, str, str]:
        """The outage, the split brain and the lost writes."""
        timed = self.failover.outcome if self.failover else self.outcome
        outage = format_outage(timed) + fault_row(self.outcome).share_suffix
        split_brains = "\n".join(list_split_brains(self.outcome))
        lost_writes = "\n".join(list_lost_writes(self.outcome))
        return outage or "-", split_brains or "-", lost_writes or "-"

    def add_remark(self, remark: str) -> VerdictRow:
        """Return the row with one more remark."""
        if self.remark:
            remark = f"{self.remark}; {remark}"
        return self._replace(remark=remark)


class VerdictTable(NamedTuple):
    """The single faults that support a verdict."""

    title: str = ""
    rows: Sequence[VerdictRow] = ()

    @property
    def heads(self) -> list[str]:
        """The title, and the heading of each harm."""
        has_shares = any(fault_row(row.outcome).share_suffix for row in self.rows)
        outage = "outage (share of users)" if has_shares else "outage"
        return [self.title, outage, "split brain", "lost writes"]

    def parts(self) -> Iterator[Table]:
        """Yield the table for a terminal, unless it is empty."""
        lines = []
        for row in self.rows:
            lines.append([row.label, *row.cells])
            if row.remark:
                lines.append([f"  {row.remark}"])

        if lines:
            yield compact_table(self.heads, *lines, text_columns=None)


def build_verdict_table(
    design: DesignSpec,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    worst_cases: Sequence[Finding],
    failovers: Sequence[Failover],
) -> VerdictTable:
    """Select and label the rows. A fault after a failover follows the same fault as designed."""
    losses = [outcome for outcome in outcomes if outcome.mode.fault.is_loss]
    usual_ns = losses[0].mode.lasts_ns if losses else REPAIRED_NS
    moved = _list_moved(weaknesses)

    # The rows get their labels last, when it is known which of them are grouped.
    selected = _select_masters(design, losses, failovers)
    selected += _select_fatal_losses(design, losses, moved)
    for case in worst_cases:
        selected.append(VerdictRow("", case.outcome, case.placement, remark=_remark_on(case)))
    by_fault = _collect_placements(selected, outcomes, moved)

    rows: list[VerdictRow] = []
    for modes in _group_equal_hosts(design, by_fault):
        by_placement = by_fault[modes[0]]
        first_row = next(iter(by_placement.values()))
        label = _label_faults(design, first_row.outcome, modes, usual_ns)
        rows += _label_placements(label, by_placement)

    rows = [_add_failover(row, failovers) for row in rows]
    return VerdictTable(title=describe_trials([design], usual_ns), rows=rows)


def _add_failover(row: VerdictRow, failovers: Sequence[Failover]) -> VerdictRow:
    if row.placement != INITIAL:
        return row
    return row._replace(failover=find_failover(row.outcome, failovers))


def _collect_placements(
    selected: Sequence[VerdictRow], outcomes: Sequence[FaultOutcome], moved: Sequence[VerdictRow]
) -> dict[FailureMode, dict[Placement, VerdictRow]]:
    """Return the rows by fault and placement, the initial placement first.

    A fault that is selected only as designed also gets the first of its ``moved`` rows.
    """
    initial_outcomes = {outcome.mode: outcome for outcome in outcomes}

    by_fault: dict[FailureMode, dict[Placement, VerdictRow]] = {}
    for row in selected:
        mode = row.outcome.mode
        by_placement = by_fault.setdefault(mode, {})
        if mode in initial_outcomes:
            by_placement.setdefault(INITIAL, VerdictRow("", initial_outcomes[mode]))
        if row.remark or row.placement not in by_placement:
            by_placement[row.placement] = row

    for row in moved:
        by_placement = by_fault.get(row.outcome.mode, {})
        if list(by_placement) == [INITIAL]:
            by_placement[row.placement] = row
    return by_fault


def list_stores_by_master(design: DesignSpec) -> dict[str, list[str]]:
    """Return the data stores by the host of their master, or else of their first server."""
    master_hosts: dict[str, str] = {}
    for program in design.programs():
        if not program.system.stores_data:
            continue
        if program.copies:
            master_hosts[program.group] = program.copies
        else:
            master_hosts.setdefault(program.group, program.host)

    stores_by_host: dict[str, list[str]] = {}
    for store, host in sorted(master_hosts.items()):
        stores_by_host.setdefault(host, []).append(store)
    return stores_by_host


def _select_masters(
    design: DesignSpec, losses: Sequence[FaultOutcome], failovers: Sequence[Failover]
) -> list[VerdictRow]:
    """Return the deaths of the masters' hosts; of many, the worst and all that are not survived."""
    master_hosts = list_stores_by_master(design)
    deaths = [loss for loss in losses if loss.mode.fault.host in master_hosts]
    deaths.sort(key=lambda death: (fault_row(death).is_lasting, death.down_worst_s), reverse=True)

    fatal = [death for death in deaths if fault_row(death).is_lasting]
    count = max(MAX_NAMED, len(fatal))
    rows = [
        VerdictRow("", death, remark=_remark_on_delay(death, failovers)) for death in deaths[:count]
    ]

    omitted = deaths[count:]
    if omitted:
        longest = max(fault_row(death).worst for death in omitted)
        duration = longest.text or "0 s"
        remark = f"other hosts with a master ({len(omitted)}): an outage of up to {duration}"
        rows[-1] = rows[-1].add_remark(remark)
    return rows


def _select_fatal_losses(
    design: DesignSpec, losses: Sequence[FaultOutcome], moved: Sequence[VerdictRow]
) -> list[VerdictRow]:
    """Return each loss that is not survived, in the first placement in which it is not."""
    as_designed = [VerdictRow("", loss) for loss in losses]

    fatal: dict[str, VerdictRow] = {}
    for row in (*as_designed, *moved):
        fault = row.outcome.mode.fault
        if fault.is_loss and fault_row(row.outcome).is_lasting:
            fatal.setdefault(fault.target, row)

    targets = list(design.hosts)
    if len(design.sites) > 1:
        targets += design.sites
    return [fatal[target] for target in targets if target in fatal]


def _list_moved(weaknesses: Sequence[Finding]) -> list[VerdictRow]:
    """Return the faults that are worse after a failover; temporary placements come last."""
    rows = []
    for finding in sorted(weaknesses, key=lambda finding: finding.placement.is_temporary):
        if finding.placement != INITIAL:
            rows += [VerdictRow("", outcome, finding.placement) for outcome in finding.outcomes]
    return rows


def _remark_on_delay(death: FaultOutcome, failovers: Sequence[Failover]) -> str:
    failover = find_failover(death, failovers) or Failover(death)
    if failover.slow_case or not failover.cause:
        return failover.remark
    return f"slow: {failover.cause}"


def _remark_on(case: Finding) -> str:
    if case.is_shared_limit:
        return f"a usual limit: {case.inherent}"
    return UNPROTECTED if case.harm == "lost redundancy" else ""


def _group_equal_hosts(
    design: DesignSpec, by_fault: Mapping[FailureMode, Mapping[Placement, VerdictRow]]
) -> list[list[FailureMode]]:
    """Group the deaths of hosts without a special role if their rows are equal."""
    groups: dict[object, list[FailureMode]] = defaultdict(list)
    for mode, by_placement in by_fault.items():
        is_ordinary_death = _is_host_death(mode) and not _list_roles(design, mode.fault.host)
        if is_ordinary_death:
            contents = tuple(
                (row.placement, row.cells, row.remark) for row in by_placement.values()
            )
            groups[mode.lasts_ns, contents].append(mode)
        else:
            groups[mode].append(mode)
    return list(groups.values())


def _is_host_death(mode: FailureMode) -> bool:
    return len(mode.faults) == 1 and mode.fault.is_loss and mode.fault.sort == "host"


def _list_roles(design: DesignSpec, host: str) -> list[str]:
    """Return what else is lost with a host: a store's master, or a site that has no other host."""
    roles = []

    stores = list_stores_by_master(design).get(host, [])
    if len(stores) > 1:
        roles.append(f"{len(stores)} stores")
    elif stores and len(design.stores) > 1:
        roles.append(stores[0])
    elif stores:
        roles.append(hosts_of_masters(design).get(host, "server"))

    site = design.hosts[host].site
    hosts_at_site = [other for other in design.hosts.values() if other.site == site]
    if len(design.sites) > 1 and len(hosts_at_site) == 1:
        roles.append(f"site {site}")
    return roles


def _label_faults(
    design: DesignSpec, outcome: FaultOutcome, modes: Sequence[FailureMode], usual_ns: int
) -> str:
    """Return the label of the faults that share a row; ``outcome`` is that of the first."""
    mode = outcome.mode
    if len(mode.faults) > 1:
        return describe_fault(outcome, design)

    template, target = build_clause(mode.fault, design, is_short=True)
    if _is_host_death(mode):
        noun = "pod" if design.hosts[target].pod else "host"
        hosts = compress_names([alike.fault.host for alike in modes], min_length=MAX_NAMED)
        target = f"{noun} {join_words(hosts, 'or')}"
        roles = _list_roles(design, mode.fault.host)
        if roles:
            target += f" ({', '.join(roles)})"
    elif template.startswith("{}") and target in design.hosts:
        target = f"host {target}"

    label = template.format(target)
    if mode.lasts_ns != usual_ns:
        label += describe_fault_duration(mode)
    return label


def _label_placements(label: str, by_placement: Mapping[Placement, VerdictRow]) -> list[VerdictRow]:
    """Label the rows of one fault. Below its row as designed, the others are only indented."""
    has_initial_row = INITIAL in by_placement
    prefix = " " if has_initial_row else label

    rows = []
    for placement, row in by_placement.items():
        row_label = f"{prefix} {placement.premise}" if placement.moves else label
        is_detail = has_initial_row and bool(placement.moves)
        labelled = row._replace(label=row_label, is_detail=is_detail)
        if placement.is_temporary:
            labelled = labelled.add_remark(f"only {UNTIL_MOVED}")
        rows.append(labelled)
    return rows
