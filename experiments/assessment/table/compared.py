"""Try the single faults of some designs, and return what their study saves.

One trial screens each fault. Only the losses of the masters and the rows that are shown get more,
in stages, and the rows are chosen again after each stage.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

import numpy as np

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.weaknesses import screen_placements
from sengu.experiments.assessment.table.cases import (
    KINDS,
    ComparedCase,
    changes_harm,
    choose_cases,
    complete_case,
    complete_like_table,
    find_death,
    list_cases,
    list_fatal_cases,
    split_by_placement,
)
from sengu.experiments.assessment.table.rows import match_rows
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.assessment.verdict.evidence import screen_sites
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.estimate.fault_trials import ComparedFault, FaultTrials, LossVerdicts
from sengu.experiments.estimate.swept_parts import find_swept_stores
from sengu.experiments.outcomes.clauses import hosts_of_masters, list_stores_by_master
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placed_results import PlacedResults
from sengu.experiments.outcomes.placements import INITIAL, Placement, join_placements
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.margins import LARGE_S, judge_trials
from sengu.experiments.simulation.trials.waits import FAILURE_DURATION_S

_MAX_OUTAGE_S: Final = 0.99 * FAILURE_DURATION_S
"""A longer outage has lasted until the repair."""


def screen_faults(evaluators: Sequence[FixEvaluator], *, only_losses: bool) -> list[DesignTrials]:
    """Try each fault that a row may show once, in the placements that any design reaches."""
    placements = list_placements(evaluators)

    designs = []
    for evaluator in evaluators:
        cases = [*_screen(evaluator, placement, only_losses) for placement in placements]
        survival = Survival(evaluator.design.spec, cases=tuple(cases))
        designs.append(DesignTrials(evaluator, survival))
    return designs


def list_placements(evaluators: Sequence[FixEvaluator]) -> list[Placement]:
    """Return the initial placement, and those that the failovers of any design lead to."""
    placements = {INITIAL}
    for evaluator in evaluators:
        design = evaluator.design.spec
        reached = screen_placements(evaluator).keys()
        placements.update(reached, join_placements(design, reached))

        for placement in reached:
            temporary = placement._replace(is_temporary=True)
            if temporary.settings(design) != placement.settings(design):
                placements.add(temporary)
    return sorted(placements)


def _screen(evaluator: FixEvaluator, placement: Placement, only_losses: bool) -> list[FaultCase]:
    if placement.others:
        outcomes = screen_sites(evaluator, placement)
        return [FaultCase(outcome, placement) for outcome in outcomes.values()]

    scenario = Scenario(placement=placement)
    modes = []
    for fault, mode in evaluator.variants.faults(scenario).items():
        is_shown = fault.is_loss if only_losses else fault.kind in KINDS
        if is_shown and (placement == INITIAL or fault.depends_on_placement):
            modes.append(mode)

    outcomes = evaluator.trials.replay(scenario, modes, evaluator.seeds[:1])
    return [FaultCase(outcome, placement) for outcome in outcomes.values()]


def complete_trials(
    columns: Mapping[str, DesignTrials], *, with_rows: bool = True, like_table: bool = False
) -> FaultTrials:
    """Run the further trials of some designs by name, of which the first is the reference.

    Names with the same design share their `DesignTrials`. With ``like_table``, the rows have as
    many trials as in an outcome table.
    """
    designs = list(dict.fromkeys(columns.values()))
    _settle_losses(designs)
    trials = FaultTrials(_measure_outages(columns), judge_losses(columns))
    if not with_rows:
        return trials

    assert trials.outages is not None
    death = find_death(designs, trials.outages.host, trials.outages.store)
    if death:
        complete_case(death, designs)
    chosen = dict(zip(designs, choose_cases(designs, death), strict=True))
    if like_table:
        for case in filter(None, (death, *chosen.values())):
            complete_like_table(case, designs)

    compared = [read_case(death, columns)] if death else []
    for case in dict.fromkeys(filter(None, chosen.values())):
        shown_for = [name for name, design in columns.items() if chosen[design] == case]
        compared.append(read_case(case, columns)._replace(shown_for=shown_for))

    fatal = []
    for column, design in enumerate(designs):
        shown = [case.faults[column] for case in (death, chosen[design]) if case]
        names = {name: design for name in columns if columns[name] is design}
        fatal += [
            read_case(case, names, is_attended=False) for case in list_fatal_cases(design, shown)
        ]
    return trials._replace(compared=compared, fatal=fatal)


def read_case(
    case: ComparedCase, columns: Mapping[str, DesignTrials], *, is_attended: bool = True
) -> ComparedFault:
    """Return the record of a case. With ``is_attended``, operators try to end its outages."""
    designs = list(dict.fromkeys(columns.values()))
    faults = dict(zip(designs, case.faults, strict=True))

    results = {}
    for design, cell in zip(designs, case.read(designs), strict=True):
        if cell is None:
            continue

        trials = {placement: summary.detach() for placement, summary in cell.trials.items()}
        if is_attended:
            is_ended = design.yields_to_operator(cell.initial, INITIAL)
            trials[INITIAL] = replace(trials[INITIAL], yields_to_operator=is_ended)
        results[design] = PlacedResults[FaultResult](trials, cell.moved)

    followed = dict(zip(designs, case.list_followed(designs), strict=True))
    own = {name: faults[design] for name, design in columns.items()}
    return ComparedFault(
        fault=case.fault,
        results={name: results[design] for name, design in columns.items() if design in results},
        renamed={name: fault for name, fault in own.items() if fault and fault != case.fault},
        followed={name: followed[design] for name, design in columns.items() if followed[design]},
    )


def _settle_losses(designs: Sequence[DesignTrials]) -> None:
    """Give the usual trials to each loss that is a master's, or fatal in only some designs."""
    masters = {*hosts_of_masters(trials.design) for trials in designs}

    doubtful = []
    for case in list_cases(designs):
        if not case.fault.is_loss:
            continue

        pairs = zip(case.faults, designs, strict=True)
        cells = [trials.read(fault) if fault else None for fault, trials in pairs]
        for placement, results in split_by_placement(cells).items():
            is_master = placement == INITIAL and case.fault.host in masters
            if is_master or changes_harm(results):
                doubtful.append((case.faults, placement))

    for column, trials in enumerate(designs):
        own = [(faults[column], placement) for faults, placement in doubtful]
        trials.extend([(fault, placement) for fault, placement in own if fault], many=False)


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
        name: [each for each in list_fatal_hosts(trials) if each != host]
        for name, trials in columns.items()
    }
    later_fatal_hosts = {name: confirm_later_fatal_hosts(each) for name, each in columns.items()}
    if not host:
        return FailoverOutages("", {}, other_fatal_hosts, later_fatal_hosts=later_fatal_hosts)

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
        later_fatal_hosts=later_fatal_hosts,
    )


def _select_recovering(seconds: Mapping[str, Floats]) -> dict[str, Floats]:
    return {name: each for name, each in seconds.items() if np.median(each) < _MAX_OUTAGE_S}


def _measure_spread(designs: Sequence[DesignTrials], host: str) -> tuple[bool, float]:
    """Return a sort key of a host's death: whether the waits differ much, and by what ratio."""
    deaths = [trials.read(lose_host(host)).initial for trials in designs]
    waits_s = [death.wait_s for death in deaths if death.has_wait] or [0.0]
    longest_s = max(waits_s) if len(waits_s) == len(deaths) else FAILURE_DURATION_S
    is_large = judge_trials(min(waits_s), max(waits_s), LARGE_S) != "small"
    return is_large, longest_s / max(min(waits_s), 1.0) if any(waits_s) else 0.0


def list_fatal_hosts(trials: DesignTrials) -> list[str]:
    """Return the hosts after whose death users usually stay down until the repair."""
    deaths = {host: lose_host(host) for host in trials.design.hosts}
    tried = {
        host: trials.read(each).initial for host, each in deaths.items() if each in trials.outcomes
    }
    return [host for host, death in tried.items() if _leaves_users_down(death)]


def confirm_later_fatal_hosts(trials: DesignTrials) -> list[str]:
    """Return the hosts whose death does that only after a failover, by the usual trials.

    A store whose first failover fails has no second one to lose.
    """
    fatal = list_fatal_hosts(trials)
    stuck = {*list_stores_by_master(trials.design).get(host, ()) for host in fatal}

    def is_fatal(host: str, placement: Placement) -> bool:
        return _leaves_users_down(TrialSummary(trials.outcomes[lose_host(host)][placement]))

    suspects = [
        (host, placement)
        for host in trials.design.hosts
        for placement in trials.outcomes.get(lose_host(host), ())
        if host not in fatal and not placement.is_temporary and stuck.isdisjoint(placement.moves)
        if is_fatal(host, placement)
    ]
    trials.extend([(lose_host(host), placement) for host, placement in suspects], many=False)
    return sorted({host for host, placement in suspects if is_fatal(host, placement)})


def _leaves_users_down(death: FaultResult) -> bool:
    return death.is_usual(Harm.DOWN) and not death.is_down_after_repair
