"""The verdict's table: each master's host, each loss that is not survived, and the worst cases."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.clauses import (
    build_clause,
    describe_fault,
    explain_slow_failover,
    hosts_of_masters,
)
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
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.number_table import compact_table
from sengu.experiments.spec.phrases import join_words
from sengu.models.base.spec.host_ranges import compress_names
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.fmea.failure_modes import FailureMode
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

MAX_NAMED: Final = 4
"""Heuristic: more hosts than this are counted, not named."""


class VerdictRow(NamedTuple):
    """The trials of one fault in one placement of the masters; ``remark`` is printed below."""

    label: str
    outcome: FaultOutcome
    placement: Placement = INITIAL
    remark: str = ""

    @property
    def cells(self) -> tuple[str, str, str]:
        """The outage, the split brain and the lost writes."""
        return (
            format_outage(self.outcome) + fault_row(self.outcome).share_suffix or "-",
            "\n".join(list_split_brains(self.outcome)) or "-",
            "\n".join(list_lost_writes(self.outcome)) or "-",
        )

    def add_remark(self, remark: str) -> VerdictRow:
        """Return the row with one more remark."""
        return self._replace(remark=f"{self.remark}; {remark}" if self.remark else remark)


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
) -> VerdictTable:
    """Select and label the rows. A fault after a failover follows the same fault as designed."""
    initial = {outcome.mode: outcome for outcome in outcomes}
    losses = [outcome for outcome in outcomes if outcome.mode.fault.is_loss]
    lasts_ns = losses[0].mode.lasts_ns if losses else REPAIRED_NS
    selected = (
        *_select_masters(design, losses),
        *_select_fatal_losses(design, losses, weaknesses),
        *(VerdictRow("", case.outcome, case.placement, _remark_on(case)) for case in worst_cases),
    )
    by_fault: dict[FailureMode, dict[Placement, VerdictRow]] = defaultdict(dict)
    for row in selected:
        placed = by_fault[row.outcome.mode]
        if row.outcome.mode in initial:
            placed.setdefault(INITIAL, VerdictRow("", initial[row.outcome.mode]))
        if row.remark or row.placement not in placed:
            placed[row.placement] = row
    for row in _list_moved(weaknesses):
        if [*by_fault.get(row.outcome.mode, ())] == [INITIAL]:
            by_fault[row.outcome.mode][row.placement] = row
    rows: list[VerdictRow] = []
    for alike in _group_equal_hosts(design, by_fault):
        first = next(iter(by_fault[alike[0]].values()))
        label = _label_faults(design, first.outcome, alike, lasts_ns)
        rows += _label_placements(label, by_fault[alike[0]])
    return VerdictTable(describe_trials([design], lasts_ns), rows)


def list_stores_by_master(design: DesignSpec) -> dict[str, list[str]]:
    """Return the data stores by the host of their master, or else of their first server."""
    servers = [program for program in design.programs() if program.system.stores_data]
    masters = {server.group: server.host for server in reversed(servers)}
    masters |= {server.group: server.copies for server in servers if server.copies}
    stores: dict[str, list[str]] = {}
    for store, host in sorted(masters.items()):
        stores.setdefault(host, []).append(store)
    return stores


def _select_masters(design: DesignSpec, losses: Sequence[FaultOutcome]) -> list[VerdictRow]:
    """Return the deaths of the masters' hosts; of many, the worst."""
    hosts = list_stores_by_master(design)
    deaths = [loss for loss in losses if loss.mode.fault.host in hosts]
    deaths.sort(key=lambda death: (fault_row(death).is_lasting, death.down_worst_s), reverse=True)
    count = max(MAX_NAMED, sum(fault_row(death).is_lasting for death in deaths))
    rows = [VerdictRow("", death, remark=_remark_on_delay(death)) for death in deaths[:count]]
    if omitted := deaths[count:]:
        longest = max(fault_row(death).worst for death in omitted).text or "0 s"
        remark = f"other hosts with a master ({len(omitted)}): an outage of up to {longest}"
        rows[-1] = rows[-1].add_remark(remark)
    return rows


def _select_fatal_losses(
    design: DesignSpec, losses: Sequence[FaultOutcome], weaknesses: Sequence[Finding]
) -> Iterator[VerdictRow]:
    """Yield each loss that is not survived, in the first placement in which it is not."""
    candidates = [VerdictRow("", loss) for loss in losses]
    candidates += _list_moved(weaknesses)
    fatal: dict[str, VerdictRow] = {}
    for row in candidates:
        if row.outcome.mode.fault.is_loss and fault_row(row.outcome).is_lasting:
            fatal.setdefault(row.outcome.mode.fault.target, row)
    sites = design.sites if len(design.sites) > 1 else ()
    return (fatal[target] for target in (*design.hosts, *sites) if target in fatal)


def _list_moved(weaknesses: Sequence[Finding]) -> Iterator[VerdictRow]:
    """Yield the faults that are worse after a failover, the most severe lasting state first."""
    for finding in sorted(weaknesses, key=lambda each: each.placement.is_temporary):
        if finding.placement != INITIAL:
            yield from (VerdictRow("", each, finding.placement) for each in finding.outcomes)


def _remark_on_delay(death: FaultOutcome) -> str:
    cause = explain_slow_failover(death)
    return f"slow: {cause}" if cause else ""


def _remark_on(case: Finding) -> str:
    if case.inherent:
        return f"a usual limit: {case.inherent}"
    return UNPROTECTED if case.harm == "lost redundancy" else ""


def _group_equal_hosts(
    design: DesignSpec, by_fault: Mapping[FailureMode, Mapping[Placement, VerdictRow]]
) -> list[list[FailureMode]]:
    """Group the deaths of hosts without a special role if their rows are equal."""
    groups: dict[object, list[FailureMode]] = defaultdict(list)
    for mode, placed in by_fault.items():
        if _is_host_death(mode) and not _list_roles(design, mode.fault.host):
            texts = tuple((row.placement, row.cells, row.remark) for row in placed.values())
            groups[mode.lasts_ns, texts].append(mode)
        else:
            groups[mode].append(mode)
    return [*groups.values()]


def _is_host_death(mode: FailureMode) -> bool:
    return len(mode.faults) == 1 and mode.fault.is_loss and mode.fault.sort == "host"


def _list_roles(design: DesignSpec, host: str) -> list[str]:
    """Return what else is lost with a host: a store's master, or a site that has no other host."""
    roles = []
    stores = list_stores_by_master(design).get(host, [])
    leader = hosts_of_masters(design).get(host, "server")
    if len(stores) > 1:
        roles.append(f"{len(stores)} stores")
    elif stores:
        roles.append(stores[0] if len(design.stores) > 1 else leader)
    site = design.hosts[host].site
    if len(design.sites) > 1 and sum(each.site == site for each in design.hosts.values()) == 1:
        roles.append(f"site {site}")
    return roles


def _label_faults(
    design: DesignSpec, outcome: FaultOutcome, modes: Sequence[FailureMode], usual_ns: int
) -> str:
    mode = outcome.mode
    if len(mode.faults) > 1:
        return describe_fault(outcome, design)
    template, target = build_clause(mode.fault, design)
    if _is_host_death(mode):
        noun = "pod" if design.hosts[target].pod else "host"
        hosts = compress_names([each.fault.host for each in modes], min_length=MAX_NAMED)
        target = f"{noun} {join_words(hosts, 'or')}"
        if roles := _list_roles(design, mode.fault.host):
            target += f" ({', '.join(roles)})"
    elif template.startswith("{}") and target in design.hosts:
        target = f"host {target}"
    label = template.removeprefix("the ").replace(" are partitioned", " partitioned").format(target)
    if mode.lasts_ns not in (0, usual_ns):
        label += f" for {format_seconds(to_seconds(mode.lasts_ns))}"
    return label


def _label_placements(label: str, placed: Mapping[Placement, VerdictRow]) -> Iterator[VerdictRow]:
    prefix = " " if INITIAL in placed else label
    for placement, row in placed.items():
        placed_row = row._replace(
            label=f"{prefix} {placement.premise}" if placement.moves else label
        )
        yield placed_row.add_remark(f"only {UNTIL_MOVED}") if placement.is_temporary else placed_row
