"""The single faults that a design does not survive; ``survival_wording.py`` words them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fmea.failovers import Failover
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.placements import INITIAL, Placement
from sengu.experiments.fmea.weaknesses import Tables, measure_severity
from sengu.experiments.fmea.wording import NO_HARM, FaultRow, fault_row

if TYPE_CHECKING:
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec


class FatalFault(NamedTuple):
    """The trials of a fault that is not survived, with the masters in some placement.

    ``when`` is the fault as a clause, as in a `Finding`; only a loss of all data has it.
    """

    outcome: FaultOutcome
    placement: Placement = INITIAL
    when: str = ""

    @property
    def fault(self) -> Fault:
        """The fault."""
        return self.outcome.mode.fault

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {"fault": self.outcome.fault, "masters": self.placement.moves}


class Survival(NamedTuple):
    """The fatal faults of a design, before or after the recommended changes.

    Attributes:
        losses: the fatal losses of hosts, then of sites, except that of the only site.
        other_faults: the other faults with a lasting outage or split brain, the most severe first.
        data_losses: the faults that lose all data of a store.
        has_sites: the design has several sites.
        failovers: the losses of the masters' hosts that users wait for, the slowest first.
        slowest: a loss that it survives only slowly; that of a host, if there is one.
    """

    losses: tuple[FatalFault, ...] = ()
    other_faults: tuple[FatalFault, ...] = ()
    data_losses: tuple[FatalFault, ...] = ()
    has_sites: bool = False
    failovers: tuple[Failover, ...] = ()
    slowest: Failover | None = None

    @property
    def survives_hosts(self) -> bool:
        """Whether the design survives the loss of any host."""
        return all(loss.fault.sort == "site" for loss in self.losses)

    @property
    def fatal_faults(self) -> tuple[FatalFault, ...]:
        """All faults that the design does not survive."""
        return *self.losses, *self.other_faults, *self.data_losses


class FatalLosses(NamedTuple):
    """The hosts and sites whose loss a design does not survive.

    Those that are not in ``always`` are fatal only after a failover.
    """

    hosts: list[str]
    sites: list[str]
    always: list[str]


def select_losses(outcomes: Iterable[FaultOutcome]) -> dict[str, FaultRow]:
    """Return the consequences of losing each host and site."""
    rows = {}
    for outcome in outcomes:
        fault = outcome.mode.fault
        if fault.is_loss:
            rows[fault.target] = fault_row(outcome)
    return rows


def find_fatal_losses(
    design: DesignSpec, rows: Mapping[str, FaultRow], findings: Sequence[Finding]
) -> FatalLosses:
    """Return the hosts and sites whose loss causes a lasting outage or split brain."""
    # The table omits a site with one host, since its loss is that of the host.
    sizes = _count_hosts_by_site(design)
    only_host_of = {host.site: name for name, host in design.hosts.items() if sizes[host.site] == 1}

    always = []
    for target in (*design.hosts, *design.sites):
        row_name = only_host_of.get(target, target)
        if rows.get(row_name, NO_HARM).is_lasting:
            always.append(target)

    fatal = set(always)
    for finding in findings:
        if finding.placement != INITIAL:
            fatal.update(_list_fatal_targets(finding))

    hosts = [host for host in design.hosts if host in fatal]
    fatal.update(site for site, host in only_host_of.items() if host in hosts)
    sites = [site for site in design.sites if site in fatal and site not in design.hosts]
    return FatalLosses(hosts=hosts, sites=sites, always=always)


def _count_hosts_by_site(design: DesignSpec) -> Counter[str]:
    return Counter(host.site for host in design.hosts.values())


def _list_fatal_targets(finding: Finding) -> list[str]:
    """Return the hosts and sites whose loss does lasting harm in the trials of a finding."""
    rows = select_losses(finding.outcomes)
    return [target for target, row in rows.items() if row.is_lasting]


def build_survival(
    design: DesignSpec, tables: Tables, flaws: Sequence[Finding], failovers: Sequence[Failover]
) -> Survival:
    """Judge the losses by their trials in ``tables``, and all other faults by the ``flaws``."""
    losses = list(_list_losses(design, tables))
    fatal_losses = _select_fatal(design, losses)

    # A failover has more trials than the same loss in the table.
    by_case = {(loss.fault, loss.placement): loss for loss in (*losses, *failovers)}
    fatal = {loss.fault for loss in fatal_losses}
    survived = [loss for loss in by_case.values() if loss.fault not in fatal]

    return Survival(
        losses=fatal_losses,
        other_faults=_drop_repeats(_list_other_faults(flaws)),
        data_losses=_drop_repeats(_list_data_losses(design, flaws)),
        has_sites=len(design.sites) > 1,
        failovers=tuple(failovers),
        slowest=select_slowest(survived),
    )


def _list_losses(design: DesignSpec, tables: Tables) -> Iterator[Failover]:
    """Yield the losses that a design should survive; those in temporary placements come last."""
    for placement in sorted(tables, key=lambda placement: placement.is_temporary):
        for outcome in tables[placement]:
            fault = outcome.mode.fault
            is_only_site = fault.sort == "site" and len(design.sites) == 1
            if len(outcome.mode.faults) == 1 and fault.is_loss and not is_only_site:
                yield Failover(outcome, placement)


def _select_fatal(design: DesignSpec, losses: Sequence[Failover]) -> tuple[FatalFault, ...]:
    """Return each fatal loss once, with the first placement in which it is fatal."""
    by_target: dict[str, FatalFault] = {}
    for loss in losses:
        if fault_row(loss.outcome).is_lasting:
            by_target.setdefault(loss.fault.target, FatalFault(loss.outcome, loss.placement))

    targets = dict.fromkeys([*design.hosts, *design.sites])
    return tuple(by_target[target] for target in targets if target in by_target)


def select_slowest(losses: Iterable[Failover]) -> Failover | None:
    """Return the slowest of the slow losses: if possible of a host, and with no master moved."""

    def rank(loss: Failover) -> tuple[object, ...]:
        is_host = loss.fault.sort == "host"
        has_initial_masters = loss.placement == INITIAL
        return is_host, has_initial_masters, loss.typical

    slow = [loss for loss in losses if loss.is_slow]
    return max(slow, key=rank, default=None)


def _list_other_faults(flaws: Sequence[Finding]) -> Iterator[FatalFault]:
    """Yield the faults other than losses whose harm lasts, those of the most severe flaw first."""
    for flaw in sorted(flaws, key=measure_severity, reverse=True):
        for outcome in flaw.outcomes:
            is_single = len(outcome.mode.faults) == 1
            is_lasting = flaw._replace(outcome=outcome).is_lasting
            if is_single and is_lasting and not outcome.mode.fault.is_loss:
                yield FatalFault(outcome, flaw.placement)


def _list_data_losses(design: DesignSpec, flaws: Sequence[Finding]) -> Iterator[FatalFault]:
    """Yield the faults that empty a data store."""
    total_losses = [flaw for flaw in flaws if flaw.loses_all_data]
    for flaw in total_losses:
        yield FatalFault(flaw.outcome, flaw.placement, flaw.when)

        for outcome in flaw.others:
            if outcome.erased:
                when = describe_harm(outcome, flaw.harm, design, flaw.placement).when
                yield FatalFault(outcome, flaw.placement, when)


def _drop_repeats(faults: Iterable[FatalFault]) -> tuple[FatalFault, ...]:
    """Return each fault once for each placement, even if it does several harms."""
    by_case: dict[object, FatalFault] = {}
    for fatal in faults:
        by_case.setdefault((fatal.outcome.fault, fatal.placement), fatal)
    return tuple(by_case.values())
