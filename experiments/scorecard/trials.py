"""Try the single faults of some designs, and return what their study saves.

One trial screens each fault. Only the losses of the masters and the rows that are shown get more,
in stages, and the rows are chosen again after each stage.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import numpy as np

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.weaknesses import screen_placements
from sengu.experiments.assessment.verdict.evidence import choose_many_seeds
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.assessment.verdict.outcome_wording import has_wait
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.estimate.fault_trials import ComparedFault, FaultTrials, LossVerdicts
from sengu.experiments.estimate.swept_parts import find_swept_stores
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import Harm, TrialSummary
from sengu.experiments.results.margins import LARGE_S, Margin, judge_trials
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.scorecard.incident_cells import label_fault, read_incident
from sengu.experiments.scorecard.incident_rows import KINDS, ComparedCase, choose_cases, list_cases
from sengu.experiments.simulation.trials.waits import FAILURE_DURATION_S
from sengu.experiments.text.outcomes.outcome_rows import DesignTrials, match_rows
from sengu.experiments.text.outcomes.outcome_table import tabulate_outcomes

_IMPRECISE_S: Final = Margin(share=0.25, amount=4.0)
"""Heuristic: a median needs more trials if its interval is this wide, beside its row's longest."""

_MAX_OUTAGE_S: Final = 0.99 * FAILURE_DURATION_S
"""A longer outage has lasted until the repair."""


def screen_faults(evaluators: Sequence[FixEvaluator], *, only_losses: bool) -> list[DesignTrials]:
    """Try each fault that a row may show once, in the placements that any design reaches."""
    placements = [INITIAL]
    if not only_losses:
        placements += sorted({*screen_placements(evaluator) for evaluator in evaluators})

    designs = []
    for evaluator in evaluators:
        cases = [*_screen(evaluator, placement, only_losses) for placement in placements]
        survival = Survival(evaluator.design.spec, cases=tuple(cases))
        designs.append(DesignTrials(evaluator, survival))
    return designs


def _screen(evaluator: FixEvaluator, placement: Placement, only_losses: bool) -> list[FaultCase]:
    scenario = Scenario(placement=placement)
    modes = []
    for fault, mode in evaluator.variants.faults(scenario).items():
        is_shown = fault.is_loss if only_losses else fault.kind in KINDS
        if is_shown and (placement == INITIAL or fault.depends_on_placement):
            modes.append(mode)

    outcomes = evaluator.trials.replay(scenario, modes, evaluator.seeds[:1])
    return [FaultCase(outcome, placement) for outcome in outcomes.values()]


def compare_faults(columns: Mapping[str, DesignTrials]) -> FaultTrials:
    """Return `complete_trials` for designs that have their whole tables of single faults."""
    tabulate_outcomes(columns)  # Its rows get further trials, which the cells must include.
    return complete_trials(columns)


def complete_trials(columns: Mapping[str, DesignTrials], *, with_rows: bool = True) -> FaultTrials:
    """Run the further trials of some designs by name, of which the first is the reference.

    Names with the same design share their `DesignTrials`.
    """
    designs = list(dict.fromkeys(columns.values()))
    _settle_losses(designs)
    cases = _complete_rows(designs) if with_rows else []
    return FaultTrials(
        outages=_measure_outages(columns),
        losses=judge_losses(columns),
        incidents=tuple(_read_row(case, columns, designs) for case in cases),
    )


def _settle_losses(designs: Sequence[DesignTrials]) -> None:
    """Give the usual trials to each loss that is a master's, or fatal in only some designs."""
    losses = [case for case in list_cases(match_rows(designs)) if case.row.fault.is_loss]
    masters = {*hosts_of_masters(trials.design) for trials in designs}

    def is_doubtful(case: ComparedCase) -> bool:
        is_master = case.placement == INITIAL and case.row.fault.host in masters
        return is_master or case.changes_kind

    doubtful = list(filter(is_doubtful, losses))
    for column, trials in enumerate(designs):
        own = [(case.row.faults[column], case.placement) for case in doubtful]
        trials.extend([(fault, placement) for fault, placement in own if fault], many=False)


def _complete_rows(designs: Sequence[DesignTrials]) -> list[ComparedCase]:
    """Return the cases to show, once each of their cells has enough trials."""
    while True:
        cases = choose_cases(list(list_cases(match_rows(designs))), designs[0])
        wanted = [list(_list_wanted(cases, *each)) for each in enumerate(designs)]
        if not any(wanted):
            return cases

        # The cheapest stage comes first, since it may change the choice.
        seeds = min((seeds for own in wanted for _, seeds in own), key=len)
        for column, (trials, own) in enumerate(zip(designs, wanted, strict=True)):
            due = [(case.row.faults[column], case.placement) for case, each in own if each == seeds]
            trials.extend_to([(fault, placement) for fault, placement in due if fault], seeds)


def _list_wanted(
    cases: Sequence[ComparedCase], column: int, design: DesignTrials
) -> Iterator[tuple[ComparedCase, range]]:
    """Yield each case that has too few trials in a design, with the seeds of its next stage."""
    evaluator = design.evaluator
    for case in cases:
        trials = case.trials[column]
        if trials is None:
            continue

        stages = [evaluator.seeds]
        if trials.varies or (has_wait(trials) and trials.longest_wait_s):
            stages.append(choose_failover_seeds(evaluator))
        if _is_imprecise(trials, case):
            stages.append(choose_many_seeds(evaluator))

        if seeds := next((each for each in stages if len(each) > len(trials.outcome.trials)), None):
            yield case, seeds


def _is_imprecise(trials: TrialSummary, case: ComparedCase) -> bool:
    """Return whether the usual wait has a wide confidence interval."""
    median = quantile(trials.waits_s[0], 0.5)
    if not has_wait(trials) or median.low is None or median.high is None:
        return False

    longest_s = max(each.wait_s for each in case.trials if each and has_wait(each))
    return _IMPRECISE_S.is_exceeded(median.high - median.low, max(longest_s, median.high))


def _read_row(
    case: ComparedCase, columns: Mapping[str, DesignTrials], designs: Sequence[DesignTrials]
) -> ComparedFault:
    incidents = {}
    for name, design in columns.items():
        column = designs.index(design)
        if trials := case.trials[column]:
            incidents[name] = read_incident(trials, case.marks[column])

    faults = zip(case.row.faults, designs, strict=True)
    targets = [(fault, trials.design) for fault, trials in faults if fault]
    label = label_fault(targets, case.placement)
    is_failover = any(trials and trials.promotes_replica for trials in case.trials[:1])
    return ComparedFault(label, case.row.fault.name, case.placement.name, incidents, is_failover)


def judge_losses(columns: Mapping[str, DesignTrials]) -> dict[str, LossVerdicts]:
    """Judge each loss in the placements that all designs share, so that none wins by omission."""
    designs = list(dict.fromkeys(columns.values()))
    fatal: dict[DesignTrials, list[str]] = {design: [] for design in designs}
    survived: dict[DesignTrials, list[str]] = {design: [] for design in designs}
    for row in match_rows(designs):
        if not row.fault.is_loss:
            continue

        shared = set.intersection(*(set(cell.trials) for cell in row.known_cells))
        for design, cell in zip(designs, row.cells, strict=True):
            if cell is None:
                continue
            if any(cell.trials[placement].is_usually_fatal for placement in shared):
                fatal[design].append(row.fault.target)
            elif not any(trials.harms for trials in cell.trials.values()):
                survived[design].append(row.fault.target)

    return {name: LossVerdicts(fatal[design], survived[design]) for name, design in columns.items()}


# The outage per failover


def _measure_outages(columns: Mapping[str, DesignTrials]) -> FailoverOutages:
    """Try the death of one master's host in full: that of a swept store, if there is one."""
    designs = list(dict.fromkeys(columns.values()))
    swept = find_swept_stores([trials.design for trials in designs])

    masters = []
    for trials in designs:
        stores = [*trials.design.parts_of(store) for store in swept]
        replicas = [each for each in trials.design.programs() if each.copies]
        masters.append(
            {(each.copies, each.group if each.group in stores else "") for each in replicas}
        )

    shared = sorted(set.intersection(*masters))
    candidates = dict([each for each in shared if each[1]] or shared)
    host = max(candidates, key=lambda host: _measure_spread(designs, host), default="")
    other_fatal_hosts = {
        name: [each for each in _list_fatal_hosts(trials) if each != host]
        for name, trials in columns.items()
    }
    if not host:
        return FailoverOutages("", {}, other_fatal_hosts)

    store = candidates[host]
    seconds = {}
    write_seconds = {}
    for name, trials in columns.items():
        seeds = choose_failover_seeds(trials.evaluator)
        trials.extend_to([(lose_host(host), INITIAL)], seeds)
        deaths = trials.outcomes[lose_host(host)][INITIAL].trials

        seconds[name] = np.array([death.before_repair_s for death in deaths])
        if store:
            write_seconds[name] = np.array([death.write_outage_s_of[store] for death in deaths])

    return FailoverOutages(
        host=host,
        seconds=_select_recovering(seconds),
        other_fatal_hosts=other_fatal_hosts,
        store=store,
        write_seconds=_select_recovering(write_seconds),
    )


def _select_recovering(seconds: Mapping[str, Floats]) -> dict[str, Floats]:
    return {name: each for name, each in seconds.items() if np.median(each) < _MAX_OUTAGE_S}


def _measure_spread(designs: Sequence[DesignTrials], host: str) -> tuple[bool, float]:
    """Return a sort key of a host's death: whether the waits differ much, and by what ratio."""
    deaths = [trials.read(lose_host(host)).initial for trials in designs]
    waits_s = [death.wait_s for death in deaths if has_wait(death)] or [0.0]
    longest_s = max(waits_s) if len(waits_s) == len(deaths) else FAILURE_DURATION_S
    is_large = judge_trials(min(waits_s), max(waits_s), LARGE_S) != "small"
    return is_large, longest_s / max(min(waits_s), 1.0) if any(waits_s) else 0.0


def _list_fatal_hosts(trials: DesignTrials) -> list[str]:
    """Return the hosts after whose death users usually stay down until the repair."""
    deaths = {host: lose_host(host) for host in trials.design.hosts}
    tried = {
        host: trials.read(each).initial for host, each in deaths.items() if each in trials.outcomes
    }
    return [
        host
        for host, death in tried.items()
        if death.is_usual(Harm.DOWN) and not death.is_down_after_repair
    ]
