"""Choose the single faults of a scorecard, and give them enough trials.

A *case* is a fault in every design and placement. A scorecard has the death of the master's host,
and one case whose lasting harm differs. Which one depends on the design that the year will choose,
so each design gets its own.
"""

from collections.abc import Iterator, Sequence
from operator import itemgetter
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.counterparts import Counterparts
from sengu.experiments.assessment.table.rows import Case, match_rows
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.assessment.verdict.evidence import choose_many_seeds
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.assessment.verdict.outcome_wording import hits_moved_master
from sengu.experiments.estimate.fault_trials import MAX_FATAL
from sengu.experiments.outcomes.clauses import hosts_of_masters, list_stores_by_master
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_result import FATAL, FaultResult, Harm
from sengu.experiments.outcomes.gravity import find_lasting_harms, select_gravest
from sengu.experiments.outcomes.placed_results import PlacedResults, place_results
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary, split_at_gaps
from sengu.experiments.results.margins import Margin
from sengu.experiments.results.statistics.quantiles import quantile

KINDS: Final = ("down", "cut", "kill", "partition", "hang")
"""The kinds of fault that a row may show, the most basic first."""

_IMPRECISE_S: Final = Margin(share=0.25, amount=4.0)
"""Heuristic: a median needs more trials if its interval is this wide, beside its row's longest."""


type _Cells = Sequence[PlacedResults[TrialSummary] | None]


class ComparedCase(NamedTuple):
    """A fault with its name in each design; None if that lacks the target."""

    fault: Fault
    faults: tuple[Fault | None, ...]

    def list_followed(self, designs: Sequence[DesignTrials]) -> list[Sequence[str]]:
        """Return the stores whose master it follows: it must be a master's death in each design."""
        stores: list[Sequence[str]] = []
        for fault, trials in zip(self.faults, designs, strict=True):
            if fault is None:
                stores.append(())
            elif fault.is_loss and fault.host in list_stores_by_master(trials.design):
                stores.append(list_stores_by_master(trials.design)[fault.host])
            else:
                return [()] * len(designs)
        return stores

    def list_cases(self, designs: Sequence[DesignTrials]) -> list[list[Case]]:
        """Return the fault of each placement, in each design."""
        columns = zip(self.faults, designs, self.list_followed(designs), strict=True)
        return [each.list_cases(fault, stores) if fault else [] for fault, each, stores in columns]

    def read(self, designs: Sequence[DesignTrials]) -> _Cells:
        """Return its trials so far in each design."""
        columns = zip(self.faults, designs, self.list_followed(designs), strict=True)
        return [each.read(fault, stores) if fault else None for fault, each, stores in columns]

    def read_own(self, designs: Sequence[DesignTrials]) -> _Cells:
        """Return those without a replica's death as master, which the master's row covers."""
        if any(self.list_followed(designs)):
            return self.read(designs)

        cells: list[PlacedResults[TrialSummary] | None] = []
        for fault, cell in zip(self.faults, self.read(designs), strict=True):
            if fault and cell:
                keys = [key for key in cell.trials if not hits_moved_master(fault, key)]
                cells.append(place_results({key: cell.trials[key] for key in keys}))
            else:
                cells.append(None)
        return cells

    def extend(self, designs: Sequence[DesignTrials], seeds: range) -> None:
        """Give it at least these seeds in each design and placement."""
        for cases, trials in zip(self.list_cases(designs), designs, strict=True):
            trials.extend_to(cases, seeds)


def list_cases(designs: Sequence[DesignTrials]) -> Iterator[ComparedCase]:
    """Yield each fault that a row may show."""
    for row in match_rows(designs):
        if row.fault.kind in KINDS:
            yield ComparedCase(row.fault, row.faults)


def list_lasting_harms(results: Sequence[FaultResult | None]) -> list[tuple[object, ...] | None]:
    """Return the usual lasting harms of each design, and whether they stop all users."""
    return [
        (*filter(each.is_usual, FATAL), each.stops_all_users) if each else None for each in results
    ]


def changes_harm(results: Sequence[FaultResult | None]) -> bool:
    """Return whether the usual lasting harms differ between the designs that have a fault."""
    return len(set(filter(None, list_lasting_harms(results)))) > 1


def split_by_placement(cells: _Cells) -> dict[Placement, list[FaultResult | None]]:
    """Return the result of each design, in each lasting placement that any of them has."""
    placements = sorted({*cell.trials for cell in cells if cell})
    return {
        placement: [cell.trials.get(placement) if cell else None for cell in cells]
        for placement in placements
        if not placement.is_temporary
    }


def find_death(designs: Sequence[DesignTrials], host: str, store: str) -> ComparedCase | None:
    """Return the death of a master's host: of the first design's ``store`` or ``host``, if given.

    In each design, the host that dies is that of its own master.
    """
    first = next((each.design for each in designs if list_stores_by_master(each.design)), None)
    if first is None:
        return None

    masters = list_stores_by_master(first)
    host = host if host in masters else next(iter(masters))
    master = Placement(store if store in masters[host] else masters[host][0], host)

    faults = []
    for trials in designs:
        own = Counterparts(first, trials.design).place(master)
        hosts = list_stores_by_master(trials.design)
        ranked = sorted(hosts, key=lambda each: (own.store not in hosts[each], each != own.host))
        faults.append(lose_host(ranked[0]) if ranked else None)
    return ComparedCase(lose_host(host), tuple(faults))


def choose_cases(
    designs: Sequence[DesignTrials], death: ComparedCase | None
) -> list[ComparedCase | None]:
    """Return the case that best explains the choice of each design, with enough trials."""
    deaths = split_by_placement(death.read(designs)) if death else {}
    known = list_lasting_harms(deaths[INITIAL]) if deaths else None
    cases = {case: case.read_own(designs) for case in list_cases(designs)}
    cases = {
        case: cells for case, cells in cases.items() if not death or case.faults != death.faults
    }
    completed = set()

    def rank_case(case: ComparedCase, column: int) -> tuple[float, ...]:
        """Return the sort key of its most telling placement; empty if it explains nothing."""
        ranks = [
            (rank, *_rank_likelihood(case, placement, designs))
            for placement, results in split_by_placement(cases[case]).items()
            if (rank := _rank_harm(case, results, column)) and list_lasting_harms(results) != known
        ]
        return min(ranks, default=())

    def choose(column: int) -> ComparedCase | None:
        while True:
            ranks = {case: rank for case in cases if (rank := rank_case(case, column))}
            best = min(ranks, key=lambda case: (ranks[case], case.fault), default=None)
            if best is None or best in completed:
                return best

            # The row is about its usual harms, which the usual trials show.
            best.extend(designs, designs[0].evaluator.seeds)
            completed.add(best)
            cases[best] = best.read_own(designs)

    return [choose(column) for column in range(len(designs))]


def _rank_harm(case: ComparedCase, results: Sequence[FaultResult | None], column: int) -> int:
    """Return 1 for a design's split brain, 2 for a loss that it survives, 3 for any other harm.

    The rank is 0 if the lasting harm does not differ between the designs.
    """
    own = results[column]
    is_split = [each.is_usual(Harm.TWO_MASTERS) for each in results if each]
    if own and own.is_usual(Harm.TWO_MASTERS) and (not all(is_split) or None in case.faults):
        return 1
    if not (own and changes_harm(results)):
        return 0
    return 2 if case.fault.is_loss and not own.is_usually_fatal else 3


def _rank_likelihood(
    case: ComparedCase, placement: Placement, designs: Sequence[DesignTrials]
) -> tuple[float, ...]:
    """Return a sort key, by the rate in a design that has the fault and not only its equal."""
    pairs = zip(case.faults, designs, strict=True)
    own = [(fault, each) for fault, each in pairs if fault and fault.sort == case.fault.sort]
    per_year = max((each.rates.per_year(fault) for fault, each in own), default=0.0)
    return not per_year, placement != INITIAL, -per_year, KINDS.index(case.fault.kind)


def complete_case(case: ComparedCase, designs: Sequence[DesignTrials]) -> None:
    """Give a case enough trials to time its outages, and to establish its rarer harms."""
    evaluator = designs[0].evaluator
    case.extend(designs, evaluator.seeds)

    stages = (choose_failover_seeds(evaluator), choose_many_seeds(evaluator))
    for seeds, is_first in zip(stages, (True, False), strict=True):
        results = [cell.initial if cell else None for cell in case.read(designs)]
        known = list(filter(None, results))
        longest_s = max((each.wait_s for each in known if each.has_wait), default=0.0)

        # A harm of a few trials may be chance, or be missed in the other designs that recover.
        is_doubtful = any(map(_has_doubtful_harm, known))
        for fault, trials, result in zip(case.faults, designs, results, strict=True):
            if not (fault and result):
                continue
            is_timed = is_first and (result.varies or (result.has_wait and result.longest_wait_s))
            needs_share = result.has_wait and (is_doubtful or _has_slow_minority(result))
            if is_timed or needs_share or _is_imprecise(result, longest_s):
                trials.extend_to([(fault, INITIAL)], seeds)

    # After a failover, a harm of only some trials needs its share in every design.
    cells = list(filter(None, case.read(designs)))
    varying = {key for cell in cells for key, each in cell.trials.items() if each.varies} - {
        INITIAL
    }
    for cases, trials in zip(case.list_cases(designs), designs, strict=True):
        trials.extend_to([(fault, key) for fault, key in cases if key in varying], stages[0])


def complete_like_table(case: ComparedCase, designs: Sequence[DesignTrials]) -> None:
    """Give a case the trials of an outcome table: many in every design, if those of any differ."""
    if not any(cell and cell.initial.varies for cell in case.read(designs)):
        return
    for fault, trials in zip(case.faults, designs, strict=True):
        if fault:
            trials.extend([(fault, INITIAL)], many=True)


def _has_slow_minority(result: FaultResult) -> bool:
    return result.is_notable(Harm.SLOW) and not result.is_usual(Harm.SLOW)


def _has_doubtful_harm(result: FaultResult) -> bool:
    return any(result.is_notable(harm) and not result.is_established(harm) for harm in FATAL)


def _is_imprecise(result: FaultResult, longest_s: float) -> bool:
    """Return whether the usual wait has a wide confidence interval."""
    if not result.has_wait:
        return False

    usual_s, *_ = split_at_gaps(each for each in result.waits_s if each is not None)
    median = quantile(usual_s, 0.5)
    low_s, high_s = median.low or usual_s[0], median.high or usual_s[-1]
    return _IMPRECISE_S.is_exceeded(high_s - low_s, max(longest_s, high_s))


def list_fatal_cases(trials: DesignTrials, shown: Sequence[Fault | None]) -> list[ComparedCase]:
    """Return the gravest and the likeliest lasting harm of one design, apart from those ``shown``.

    No design survives the loss of its only site.
    """
    has_sites = len(trials.design.sites) > 1
    cases = [
        case
        for case in list_cases([trials])
        if trials.rates.per_year(case.fault) and (has_sites or case.fault.sort != "site")
        if case.fault not in shown
    ]

    # One trial misses half of the races between a master's restart and its failover.
    seeds = trials.evaluator.seeds
    completed = {case for case in cases if _restarts_master(case.fault, trials)}
    for case in sorted(completed):
        case.extend([trials], seeds)

    while True:
        harms = {}
        for case in cases:
            (cell,) = case.read_own([trials])
            assert cell is not None
            for harm in find_lasting_harms(cell, trials.rates.per_year(case.fault)):
                harms[case, harm.harm] = harm

        selected = [case for case, _ in select_gravest(harms, MAX_FATAL, itemgetter(0))]
        if completed.issuperset(selected):
            return selected
        for case in selected:
            case.extend([trials], seeds)
        completed.update(selected)


def _restarts_master(fault: Fault, trials: DesignTrials) -> bool:
    """Return whether a fault is the crash of a server that a replica could replace."""
    if fault.kind != "kill" or fault.host not in hosts_of_masters(trials.design):
        return False
    servers = [each for each in trials.design.programs() if each.system.stores_data]
    return any((each.process, each.host) == fault.names for each in servers)
