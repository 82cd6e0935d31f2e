"""The single faults that a design does not survive; ``survival_wording.py`` has the sentences."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.weaknesses import Tables, measure_severity
from sengu.experiments.assessment.verdict.failovers import Failover, list_failovers
from sengu.experiments.outcomes.consequences import LASTING_RETURNS
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.outcomes import FaultCase, Outcomes
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import TrialSummary, summarise
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec


class FatalFault(NamedTuple):
    """The trials of a fault that is not survived, with the masters in some placement.

    Attributes:
        when: the fault as a clause, as in a `Finding`; only a loss of all data has it.
        per_year: its rate, by which it is ranked; 0 without one.
        is_new: one of its harms is due to the recommended changes.
    """

    outcome: FaultOutcome
    placement: Placement = INITIAL
    when: str = ""
    per_year: float = 0.0
    is_new: bool = False

    @property
    def fault(self) -> Fault:
        """The fault."""
        return self.outcome.mode.fault

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {"fault": self.outcome.fault, "masters": self.placement.moves}


class FatalLosses(NamedTuple):
    """The hosts and sites whose loss a design does not survive.

    Those that are not in ``always`` are fatal only after a failover.
    """

    hosts: list[str]
    sites: list[str]
    always: list[str]


class Survival(NamedTuple):
    """The fatal faults of a design, before or after the recommended changes.

    Attributes:
        losses: the fatal losses of hosts, then of sites, except that of the only site.
        other_faults: the other faults with a lasting outage or split brain, the most severe first.
        limits: further such faults, which sound designs do not survive either.
        data_losses: the faults that lose all data of a store.
        failovers: the losses of the masters' hosts that users wait for, the slowest first.
        slow_losses: the losses with a slow trial, in a placement in which they are not fatal.
        slowest: the slowest of those that are never fatal; that of a host, if there is one.
        cases: all the trials that were judged.
    """

    design: DesignSpec
    losses: tuple[FatalFault, ...] = ()
    other_faults: tuple[FatalFault, ...] = ()
    limits: tuple[FatalFault, ...] = ()
    data_losses: tuple[FatalFault, ...] = ()
    failovers: tuple[Failover, ...] = ()
    slow_losses: tuple[Failover, ...] = ()
    slowest: Failover | None = None
    cases: tuple[FaultCase, ...] = ()

    @property
    def outcomes(self) -> Outcomes:
        """The `cases` as the table of single faults."""
        return Outcomes.of(self.design, self.cases)

    @property
    def has_sites(self) -> bool:
        """Whether the design has several sites. None survives the loss of its only site."""
        return len(self.design.sites) > 1

    @property
    def recovers_from_hosts(self) -> bool:
        """Whether service returns by itself after the loss of any host, however slowly."""
        return all(loss.fault.sort == "site" for loss in self.losses)

    @property
    def unsurvived(self) -> list[Fault]:
        """The losses with a slow or a fatal trial."""
        return [*(loss.fault for loss in self.losses), *(loss.fault for loss in self.slow_losses)]

    @property
    def single_points(self) -> list[str]:
        """The hosts whose loss usually keeps users down, with no master moved."""
        initial = [loss for loss in self.losses if loss.placement == INITIAL]
        down = [loss.fault for loss in initial if TrialSummary(loss.outcome).is_usual(Harm.DOWN)]
        return [fault.host for fault in down if fault.host]

    @property
    def is_fragile(self) -> bool:
        """Whether one of the ``losses`` is fatal with no master moved."""
        return any(loss.placement == INITIAL for loss in self.losses)

    @property
    def fatal_faults(self) -> tuple[FatalFault, ...]:
        """All faults that the design does not survive, except the ``limits``."""
        return *self.losses, *self.other_faults, *self.data_losses

    @property
    def fatal_targets(self) -> FatalLosses:
        """The names of the hosts and sites whose loss is fatal, with that of the only site."""
        only_site = [] if self.has_sites else list(self.design.sites)
        hosts, sites = self.list_targets(loss.fault for loss in self.losses)

        initial = [loss.fault for loss in self.losses if loss.placement == INITIAL]
        initial_hosts, initial_sites = self.list_targets(initial)
        always = initial_hosts + initial_sites + only_site
        return FatalLosses(hosts=hosts, sites=sites + only_site, always=always)

    def list_targets(self, losses: Iterable[Fault]) -> tuple[list[str], list[str]]:
        """Return the hosts and the sites of some losses, except the only site.

        A site with one host has no trials of its own, and is lost with that host.
        """
        design = self.design
        targets = {loss.target for loss in losses}
        hosts = [host for host in design.hosts if host in targets]
        if not self.has_sites:
            return hosts, []

        sizes = Counter(host.site for host in design.hosts.values())
        sites_of_hosts = [design.hosts[host].site for host in hosts]
        targets.update(site for site in sites_of_hosts if sizes[site] == 1)
        return hosts, [site for site in design.sites if site in targets and site not in hosts]


def judge_losses(design: DesignSpec, tables: Tables) -> Survival:
    """Judge the loss of each host and site; `judge_other_faults` completes the result."""
    losses = list(_list_losses(design, tables))
    fatal_losses = _select_fatal(design, losses)

    fatal_in = {loss.fault: loss.placement for loss in fatal_losses}
    survived = [loss for loss in losses if loss.fault not in fatal_in]

    # A loss that is fatal only after a failover may be slow before it.
    slow: dict[Fault, Failover] = {}
    for loss in losses:
        is_fatal = fatal_in.get(loss.fault) in (INITIAL, loss.placement)
        if loss.slow_trials and not is_fatal:
            slow.setdefault(loss.fault, loss)

    cases = [FaultCase(outcome, key) for key, table in tables.items() for outcome in table]
    return Survival(
        design=design,
        losses=fatal_losses,
        failovers=tuple(list_failovers(design, tables.get(INITIAL, ()))),
        slow_losses=tuple(slow.values()),
        slowest=select_slowest(survived),
        cases=tuple(cases),
    )


def judge_other_faults(
    survival: Survival, tables: Tables, flaws: Sequence[Finding], rates: FaultRates | None = None
) -> Survival:
    """Add the fatal faults of the ``flaws``. Any others in ``tables`` are limits."""
    other_faults = _drop_repeats(_list_other_faults(flaws))
    all_lasting = _drop_repeats([*other_faults, *_list_lasting_faults(tables)])
    limits = all_lasting[len(other_faults) :]

    return survival._replace(
        other_faults=tuple(_add_rate(fatal, rates) for fatal in other_faults),
        limits=tuple(_add_rate(fatal, rates) for fatal in limits),
        data_losses=_drop_repeats(_list_data_losses(survival.design, flaws)),
    )


def rank_faults(faults: Iterable[FatalFault]) -> list[FatalFault]:
    """Return each fault once, the most frequent first.

    Of its placements, one in which it is new is preferred, and then the initial one.
    """
    by_fault: dict[Fault, list[FatalFault]] = {}
    for fatal in faults:
        by_fault.setdefault(fatal.fault, []).append(fatal)

    chosen = [
        max(cases, key=lambda fatal: (fatal.is_new, fatal.placement == INITIAL))
        for cases in by_fault.values()
    ]
    return sorted(chosen, key=lambda fatal: -fatal.per_year)


def select_lasting_trials(outcome: FaultOutcome) -> dict[HarmKind, FaultOutcome]:
    """Return each harm that ends only with the repair or by an operator, with those trials."""
    outages = tuple(trial for trial in outcome.trials if trial.serving in LASTING_RETURNS)
    splits = tuple(trial for trial in outcome.trials if trial.one_master in LASTING_RETURNS)

    lasting: dict[HarmKind, FaultOutcome] = {}
    if outages:
        lasting["outage"] = replace(outcome, trials=outages)
    if splits:
        lasting["split brain"] = replace(outcome, trials=splits)
    return lasting


def _add_rate(fatal: FatalFault, rates: FaultRates | None) -> FatalFault:
    if rates is None:
        return fatal
    return fatal._replace(per_year=rates.per_year(fatal.fault))


def _list_lasting_faults(tables: Tables) -> Iterator[FatalFault]:
    """Yield the single faults other than losses whose harm lasts."""
    for placement, table in tables.items():
        for outcome in table:
            is_single = len(outcome.mode.faults) == 1
            if is_single and not outcome.mode.fault.is_loss and select_lasting_trials(outcome):
                yield FatalFault(outcome, placement)


def _list_losses(design: DesignSpec, tables: Tables) -> Iterator[Failover]:
    """Yield the losses that a design should survive; those in temporary placements come last."""
    for placement in sorted(tables, key=lambda placement: placement.is_temporary):
        for outcome in tables[placement]:
            fault = outcome.mode.fault
            is_only_site = fault.sort == "site" and len(design.sites) == 1
            if outcome.mode.is_loss and not is_only_site:
                yield Failover(outcome, placement)


def _select_fatal(design: DesignSpec, losses: Sequence[Failover]) -> tuple[FatalFault, ...]:
    """Return each fatal loss once: as designed, or else where it is usually fatal, if anywhere."""

    def rank(loss: Failover) -> tuple[bool, bool]:
        return loss.placement != INITIAL, not TrialSummary(loss.outcome).is_usually_fatal

    by_target: dict[str, FatalFault] = {}
    for loss in sorted(losses, key=rank):
        if summarise(loss.outcome).is_lasting:
            by_target.setdefault(loss.fault.target, FatalFault(loss.outcome, loss.placement))

    targets = dict.fromkeys([*design.hosts, *design.sites])
    return tuple(by_target[target] for target in targets if target in by_target)


def select_slowest(losses: Iterable[Failover]) -> Failover | None:
    """Return the slowest of the slow losses: if possible of a host, and with no master moved."""

    def rank(loss: Failover) -> tuple[object, ...]:
        is_host = loss.fault.sort == "host"
        has_initial_masters = loss.placement == INITIAL
        return is_host, has_initial_masters, loss.typical

    slow = [loss for loss in losses if loss.slow_trials]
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
