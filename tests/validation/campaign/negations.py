"""Check the printed statements that something is not known, or does not happen.

Each check reads the words that a user sees, and runs trials with meters of its own.
"""

import re
from collections.abc import Iterator
from typing import Final

import sengu
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S, parse_duration
from tests.validation.campaign.cases import Disagreement
lazy from sengu.experiments.assessment.analysis import Analysis
lazy from sengu.experiments.assessment.findings.finding import Finding
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.models.assembly.design.design import DesignSpec

_LARGE: Final = 0.05
"""A finding with this share of a harm must have a cause."""

_SEEDS: Final = range(100, 103)
"""The analysis has used none of these. A statement is false if all of them contradict it."""

_LOSS_S: Final = 1800
_SETTLED_S: Final = 7 * 86_400
"""The duration of a loss, and a time by which the operator's steps after a failover are done."""

_NO_FAILOVER: Final = re.compile(
    "no failover takes place|does not detect|does not replace|is not replaced|a failover needs"
)


def count_unidentified(analysis: Analysis, year: YearlyTotal) -> int:
    """Count the large findings without a cause; only an estimate of whole years may have any."""
    headings = [
        finding.heading
        for finding in analysis.findings
        if finding.annual and max(map(finding.annual.share_of, finding.annual.amounts)) >= _LARGE
        if finding.cause.startswith(("not identified", "unknown"))
    ]
    if headings and isinstance(year.distribution, DrawnYears):
        raise Disagreement("a large harm has no cause", f"{len(headings)}: {' '.join(headings)}")
    return len(headings)


def check_negations(analysis: Analysis, design: sengu.Design) -> int:
    """Check the verdict and the printed findings, and return the number of statements checked."""
    checked = [*_check_survived_losses(analysis, design.spec)]
    checked += _check_losses_after_failover(analysis, design.spec)
    for finding in analysis.findings[:SHOWN]:
        checked += _check_finding(finding, design)
    return len(checked)


def _check_survived_losses(analysis: Analysis, design: DesignSpec) -> Iterator[str]:
    """Check that users recover from each loss that the verdict does not call fatal."""
    fatal = analysis.verdict.fatal
    sites = design.sites if len(design.sites) > 1 else ()
    for target in (*design.hosts, *sites):
        if target in (*fatal.hosts, *fatal.sites):
            continue
        order = f"down {target} at 60s for {_LOSS_S}s"
        if all(_is_down(_run(design, [order], 60 + _LOSS_S - 1, seed)) for seed in _SEEDS):
            raise Disagreement("a loss is not survived", f"{target}: {analysis.verdict.text}")
        yield target


def _check_losses_after_failover(analysis: Analysis, design: DesignSpec) -> Iterator[str]:
    """Check each outage that lasts after a failover, in a world that has had that failover.

    The verdict's row must hold once the operator's steps are done, unless it says otherwise.
    """
    for row in analysis.verdict.survival.losses:
        fault = row.fault
        is_lasting = TrialSummary(row.outcome).is_usual(Harm.DOWN)
        if not is_lasting or row.placement.is_temporary or len(row.placement.moves) != 1:
            continue

        store, host = row.placement.store, row.placement.host
        old_master = next(
            program.copies
            for program in design.programs()
            if program.group == store and program.copies
        )
        failover = f"down {old_master} at 60s for {_LOSS_S}s"
        loss = f"down {fault.target} at {_SETTLED_S}s for {_LOSS_S}s"
        seeds = [
            seed
            for seed in _SEEDS
            if _is_master(_run(design, [failover], _SETTLED_S - 1, seed), store, host)
        ]
        trials = (_run(design, [failover, loss], _SETTLED_S + _LOSS_S - 1, seed) for seed in seeds)
        if len(seeds) > 1 and not any(map(_is_down, trials)):
            raise Disagreement("a loss is survived", fault.target + row.placement.condition)
        yield fault.name + row.placement.condition


def _check_finding(finding: Finding, design: sengu.Design) -> Iterator[str]:
    """Replay the example of a finding, and look for what its sentences deny."""
    if not finding.reason:
        return

    spec = sengu.Design.of(design, finding.settings).spec
    outcome = finding.outcome
    operators = outcome.mode.operators
    config = TrialConfig(
        design=spec,
        faults=parse_script(spec, outcome.orders),
        until_ns=parse_duration(outcome.until),
        seed=finding.seed,
        people=sengu.profile(operators).spec.people if operators else None,
    )
    trial = run_trial(config)
    harms = harm_of(trial)

    # A cause with several phases or stores may deny a failover for only one of them.
    is_simple = "; then" not in finding.cause and not finding.reason.factors
    if is_simple and finding.harm == "outage" and _NO_FAILOVER.search(finding.cause):
        if _has_early_failover(trial, finding.stores):
            raise Disagreement("a failover does take place", f"{finding.title} {finding.cause}")
        yield finding.cause

    if re.search("nothing (fences|stops) the old master", finding.cause):
        if not any(harm.two_masters_s for harm in harms):
            raise Disagreement("the old master is stopped", f"{finding.title} {finding.cause}")
        yield finding.cause

    if "only one is used" in finding.effect:
        if any(harm.two_masters_s and harm.lost >= 2 for harm in harms):
            raise Disagreement("both masters are used", finding.title)
        yield finding.effect


def _has_early_failover(trial: Trial, stores: set[str]) -> bool:
    """Return whether a replica of each store took over in the first half of a long fault."""
    lasts_ns = max(fault.lasts_ns or 0 for fault in trial.config.faults)
    limit_ns = trial.fault_ns + lasts_ns // 2

    def has_failed_over(store: str) -> bool:
        meters = (trial.servers[address] for address in trial.world.stores[store].servers)
        starts_ns = (start for meter in meters for start, _ in meter.accepting_intervals[:1])
        return any(trial.fault_ns < start_ns < limit_ns for start_ns in starts_ns)

    return bool(stores) and all(map(has_failed_over, stores))


def _run(design: DesignSpec, orders: list[str], until_s: int, seed: int) -> Trial:
    script = parse_script(design, tuple(orders))
    return run_trial(TrialConfig(design, script, until_s * NS_PER_S, seed))


def _is_down(trial: Trial) -> bool:
    return bool(trial.world.service.failing_applications)


def _is_master(trial: Trial, store: str, host: str) -> bool:
    """Return whether a trial ends with users served, and with a store's only master on a host."""
    masters = trial.world.stores[store].writable_masters
    return [master.process.host.name for master in masters] == [host] and not _is_down(trial)
